-- Lake tables in the joins of UPDATE, DELETE and MERGE
\getenv work LAKE_WORK
CREATE SERVER join_server FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA modify_joins;
SET search_path = modify_joins;
CREATE TABLE parted (id int, v int) PARTITION BY RANGE (id);
CREATE TABLE recent PARTITION OF parted FOR VALUES FROM (100) TO (200);
CREATE FOREIGN TABLE archived PARTITION OF parted DEFAULT SERVER join_server
  OPTIONS (namespace 'modify_joins', "table" 'archived', create_if_missing 'true');
INSERT INTO parted VALUES (1, 10), (2, 20), (101, 30);
CREATE TABLE target AS SELECT id, 0 AS v FROM parted;

-- The planner fetches ctid from every child of a joined or locked parent.
UPDATE target t SET v = p.v FROM parted p WHERE p.id = t.id;
MERGE INTO target t USING parted p ON p.id = t.id WHEN MATCHED THEN UPDATE SET v = t.v + p.v;
DELETE FROM target WHERE id IN (SELECT id FROM parted WHERE v = 20);
TABLE target ORDER BY id;
UPDATE parted a SET v = b.v + 1 FROM parted b WHERE a.id = b.id;
SELECT * FROM parted ORDER BY id FOR UPDATE;

-- The user still cannot read it.
\set VERBOSITY sqlstate
SELECT ctid FROM parted FOR UPDATE;
SELECT id FROM parted ORDER BY ctid FOR UPDATE;
DELETE FROM target t USING parted p WHERE p.ctid = t.ctid;
DELETE FROM target t USING parted p RETURNING p.ctid;
DELETE FROM target t USING parted p, LATERAL (SELECT p.ctid AS c OFFSET 0) s WHERE c = t.ctid;
\set VERBOSITY default

-- A BEFORE trigger fires once for a row, however often the join returns it.
CREATE TABLE fired (operation text, id int);
CREATE FUNCTION record_row() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO fired VALUES (TG_OP, OLD.id);
  RETURN coalesce(NEW, OLD);
END $$;
CREATE TRIGGER record_row BEFORE UPDATE OR DELETE ON parted FOR EACH ROW EXECUTE FUNCTION record_row();
BEGIN;
UPDATE parted SET v = v + 1 FROM generate_series(1, 3);
DELETE FROM archived USING generate_series(1, 3) WHERE id = 1;
COMMIT;
TABLE fired ORDER BY 1, 2;
TABLE parted ORDER BY id;

-- The keys of a hash join restrict the target, of which one file is unreadable.
\set SHOW_CONTEXT never
CREATE FOREIGN TABLE keyed (id bigint, code varchar, n int, note text) SERVER join_server
  OPTIONS (namespace 'modify_joins', "table" 'keyed', create_if_missing 'true', partition_by 'id');
CREATE TABLE keyed_parent (note text, n int, code varchar, id bigint) PARTITION BY LIST (id);
CREATE TABLE keyed_heap PARTITION OF keyed_parent FOR VALUES IN (7);
ALTER TABLE keyed_parent ATTACH PARTITION keyed DEFAULT;
INSERT INTO keyed_parent SELECT 'note ' || g, 0, 'c' || g, g FROM generate_series(1, 9) g, generate_series(1, 50);
CREATE TABLE batch (k, c) AS VALUES (2, 'c2'), (3, 'c4'), (NULL, 'c5'), (7, 'c7');
ANALYZE batch;
SET enable_nestloop = off;
SET enable_mergejoin = off;
CREATE FUNCTION changed(statement text, OUT ids text) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('WITH x AS (%s RETURNING id) SELECT array_agg(DISTINCT id) FROM x', statement) INTO ids;
  RAISE 'undo';
EXCEPTION WHEN raise_exception THEN NULL;
END $$;
SELECT changed('DELETE FROM keyed WHERE NOT EXISTS (SELECT FROM batch WHERE k = id)') AS unmatched,
  changed('DELETE FROM keyed USING batch WHERE id + 1 = k') AS not_a_column;
-- This test also runs on S3, where the file stays intact.
SELECT CASE WHEN file_path ~ '^s3' THEN 'DO $$BEGIN END$$'
  ELSE format('COPY (SELECT 1) TO %L', regexp_replace(file_path, '^file:', '')) END AS damage
FROM lake.data_files('keyed') WHERE partition->>'id' = '5' \gset
:damage;
SELECT statement, changed(statement) FROM unnest(ARRAY[
  'DELETE FROM keyed USING batch WHERE id = k',
  'DELETE FROM keyed_parent WHERE id IN (SELECT k + 1 FROM batch)',
  'UPDATE keyed SET n = k FROM batch WHERE k = id AND code = c',
  'UPDATE keyed_parent SET n = k FROM batch WHERE code = c AND k > 0',
  'DELETE FROM keyed USING batch WHERE id = k AND c = ''none''']) statement;
-- EXPLAIN does not show the keys, which the user might not be allowed to read.
SELECT line FROM public.explain_lines('UPDATE keyed SET n = 1 FROM batch WHERE id = k', 'ANALYZE, COSTS off, TIMING off') line
WHERE line ~ 'Filter|Skipped By Partition';
SELECT DISTINCT * FROM keyed WHERE id < 5 ORDER BY id;
RESET enable_nestloop;
RESET enable_mergejoin;

-- The scan omits the columns that are overwritten or only copied, unless an error could show them.
CREATE FUNCTION bytes_read(statement text) RETURNS bigint LANGUAGE sql
  RETURN (SELECT substring(line, '\d+')::bigint FROM public.explain_lines(statement, 'ANALYZE') line WHERE line ~ 'Bytes Read');
CREATE FOREIGN TABLE wide (id int, n int, required int NOT NULL, note text) SERVER join_server
  OPTIONS (namespace 'modify_joins', "table" 'wide', create_if_missing 'true');
INSERT INTO wide SELECT g, 0, g, CASE WHEN g = 1 THEN 'first' ELSE sha512(g::text::bytea)::text END FROM generate_series(1, 20000) g;
SELECT bytes_read(statement) > 1000000 AS reads_note FROM unnest(ARRAY[
  'UPDATE wide SET n = 1 WHERE id % 1000 = 2',
  'UPDATE wide SET required = 1, note = ''new'' WHERE id % 1000 = 3',
  'UPDATE wide SET n = 1 WHERE id % 1000 = 4 RETURNING note']) statement;
SELECT count(note) AS notes, sum(n) AS n, sum(id - required) AS replaced FROM wide;
-- A whole row can hide in a placeholder, or in a lateral reference.
UPDATE target SET v = -1 FROM batch LEFT JOIN (SELECT id, coalesce(w::text, '') r FROM wide w) w ON w.id = k - 1
WHERE target.id = 1 AND r || c = '(1,0,1,first)c2' RETURNING v;
UPDATE wide w SET n = length(r) FROM wide x, LATERAL (SELECT x::text r OFFSET 0) l
WHERE w.id = 2 AND x.id = 1 RETURNING w.n;
UPDATE wide SET required = NULL WHERE id = 1;
SELECT lake.merge('MERGE INTO wide USING (VALUES (1)) s (k) ON id = k WHEN MATCHED AND k = 2 THEN UPDATE SET note = k
  WHEN MATCHED THEN UPDATE SET required = NULL');

SET client_min_messages = warning;
DROP SCHEMA modify_joins CASCADE;
DROP SERVER join_server;
DELETE FROM lake.iceberg_tables WHERE table_namespace = 'modify_joins';

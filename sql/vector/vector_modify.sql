-- Vectorized joins in UPDATE, DELETE and MERGE, compared with a heap table
\getenv work LAKE_WORK
CREATE SERVER modify_server FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA vector_modify;
SET search_path = vector_modify;
CREATE TABLE heap (id int NOT NULL, k int, u uuid, price numeric(10, 2) CHECK (price >= 0), note text);
INSERT INTO heap SELECT g, nullif(g % 700, 5), md5(g::text)::uuid, g / 4.0, 'note ' || g FROM generate_series(1, 6000) g;
CREATE FOREIGN TABLE lake (id int NOT NULL, k int, u uuid, price numeric(10, 2) CHECK (price >= 0), note text)
  SERVER modify_server OPTIONS (namespace 'vector_modify', "table" 'lake', create_if_missing 'true');
INSERT INTO lake SELECT * FROM heap WHERE id <= 3000;
INSERT INTO lake SELECT * FROM heap WHERE id > 3000;
CREATE TABLE changes AS
  SELECT g * 3 AS id, g % 90 AS k, md5((g * 3)::text)::uuid AS u, repeat('x', g % 50) AS note FROM generate_series(1, 2500) g;
CREATE FOREIGN TABLE lake_changes (id int, k int, u uuid, note text)
  SERVER modify_server OPTIONS (namespace 'vector_modify', "table" 'changes', create_if_missing 'true');
INSERT INTO lake_changes TABLE changes;
CREATE VIEW heap_view WITH (security_barrier) AS SELECT * FROM heap WHERE k < 300 WITH CHECK OPTION;
CREATE VIEW lake_view WITH (security_barrier) AS SELECT * FROM lake WHERE k < 300 WITH CHECK OPTION;
ANALYZE heap, lake, changes, lake_changes;
SET cpu_tuple_cost = 100;
SET cpu_operator_cost = 25;
SET enable_nestloop = off;
SET enable_mergejoin = off;
SET jit = off;

-- Runs a statement on the table that replaces @, describes its effect, and undoes it.
CREATE FUNCTION outcome(statement text, target text, OUT summary text, OUT digest text) LANGUAGE plpgsql AS $$
DECLARE
  n bigint;
BEGIN
  statement := replace(statement, '@', target);
  IF statement ~ 'RETURNING' THEN
    EXECUTE format('WITH x AS (%s) SELECT count(*), md5(string_agg(x::text, '','' ORDER BY x::text)) FROM x', statement)
      INTO n, digest;
  ELSIF statement ~ '^MERGE' AND target = 'lake' THEN
    SELECT inserted + updated + deleted INTO n FROM lake.merge(statement);
  ELSE
    EXECUTE statement;
    GET DIAGNOSTICS n = ROW_COUNT;
  END IF;
  EXECUTE format('SELECT $1 || md5(string_agg(t::text, '','' ORDER BY t::text)) FROM %I t', target)
    INTO digest USING coalesce(digest, '');
  RAISE 'undo';
EXCEPTION
  WHEN raise_exception THEN summary := n || ' rows';
  WHEN OTHERS THEN summary := SQLSTATE;
END $$;
CREATE TABLE statements (name text, statement text);
INSERT INTO statements VALUES
  ('delete', 'DELETE FROM @ t USING changes c WHERE c.id = t.id'),
  ('delete semi', 'DELETE FROM @ t WHERE k IN (SELECT k FROM lake_changes) AND id % 2 = 0'),
  ('delete anti', 'DELETE FROM @ t WHERE NOT EXISTS (SELECT FROM lake_changes c WHERE c.k = t.k)'),
  ('delete uuid', 'DELETE FROM @ t USING changes c WHERE c.u = t.u AND c.k = 1 RETURNING t.*'),
  ('delete repeated', 'DELETE FROM @ t USING changes c WHERE c.k = t.k RETURNING t.id'),
  ('delete none', 'DELETE FROM @ t USING changes c WHERE c.id = t.id AND c.k < 0'),
  ('update', 'UPDATE @ t SET note = c.note, price = price + c.k FROM lake_changes c WHERE c.id = t.id'),
  ('update small target', 'UPDATE @ t SET k = c.k FROM lake_changes c WHERE c.id = t.id AND t.id % 100 = 0'),
  ('update self', 'UPDATE @ t SET id = o.id + 10000, k = o.k FROM @ o WHERE o.id = t.id + 1'),
  ('update three', 'UPDATE @ t SET note = b.note FROM changes a LEFT JOIN lake_changes b ON b.id = a.k WHERE a.id = t.id'),
  ('update grouped', 'UPDATE @ t SET price = n FROM (SELECT k, count(*) n FROM lake_changes GROUP BY k) c WHERE c.k = t.k'),
  ('update multiple', 'UPDATE @ t SET (k, note) = (SELECT c.k + t.k, c.note) FROM changes c WHERE c.id = t.id'),
  ('whole rows', 'UPDATE @ t SET note = t::text FROM lake_changes c WHERE c.id = t.id RETURNING c, t'),
  ('source ctid', 'DELETE FROM @ t USING changes c WHERE c.id = t.id RETURNING c.ctid AS tid, c.note'),
  ('constraint', 'UPDATE @ t SET price = price - 10 FROM changes c WHERE c.id = t.id'),
  ('view', 'UPDATE @_view t SET k = c.k FROM changes c WHERE c.id = t.id'),
  ('view check', 'UPDATE @_view t SET k = c.k + 250 FROM changes c WHERE c.id = t.id'),
  ('merge', 'MERGE INTO @ t USING changes c ON c.id = t.id WHEN MATCHED AND t.k < 100 THEN DELETE
     WHEN MATCHED THEN UPDATE SET note = t.note || c.note WHEN NOT MATCHED THEN INSERT (id, note) VALUES (c.id, c::text)'),
  ('merge lake', 'MERGE INTO @ t USING lake_changes c ON c.u = t.u WHEN MATCHED THEN UPDATE SET k = c.k
     WHEN NOT MATCHED THEN INSERT (id) VALUES (c.id)'),
  ('merge self', 'MERGE INTO @ t USING @ c ON c.id + 7 = t.id WHEN MATCHED THEN UPDATE SET note = c.note
     WHEN NOT MATCHED THEN INSERT (id) VALUES (c.id + 7)'),
  ('merge subquery', 'MERGE INTO @ t USING (SELECT DISTINCT k FROM lake_changes) c ON c.k = t.k
     WHEN MATCHED THEN UPDATE SET price = c.k WHEN NOT MATCHED THEN INSERT (id) VALUES (-c.k)'),
  ('merge twice', 'MERGE INTO @ t USING changes c ON c.k = t.k WHEN MATCHED THEN UPDATE SET note = c.note');
CREATE VIEW compared AS
  SELECT name, l.summary, l IS NOT DISTINCT FROM h AS same
  FROM statements, outcome(statement, 'lake') l, outcome(statement, 'heap') h;
TABLE compared;
-- The differential tests check the plans of lake.merge().
SELECT name AS not_vectorized FROM statements
WHERE name !~ 'merge' AND
  NOT EXISTS (SELECT FROM public.explain_lines(replace(statement, '@', 'lake')) line WHERE line ~ 'LakeVectorHashJoin');

-- A source that is a table is read again instead of being stored.
BEGIN;
SET LOCAL work_mem = '64kB';
SET LOCAL hash_mem_multiplier = 1000;
SET LOCAL temp_file_limit = 0;
SELECT * FROM lake.merge('MERGE INTO lake t USING changes c ON c.id = t.id WHEN MATCHED THEN UPDATE SET note = c.note');
ROLLBACK;

-- A heap target may have to repeat its join for one row.
SELECT count(*) FROM public.explain_lines('DELETE FROM heap t USING lake_changes c WHERE c.id = t.id') line
WHERE line ~ 'LakeVector';

-- Pending rows and deletes, a trigger, and joins that spill
BEGIN;
CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  NEW.note := OLD.note || NEW.note;
  RETURN CASE WHEN OLD.id % 11 > 0 THEN NEW END;
END $$;
UPDATE heap SET k = k + 1 WHERE id % 4 = 0;
UPDATE lake SET k = k + 1 WHERE id % 4 = 0;
SET LOCAL work_mem = '64kB';
SELECT name FROM compared WHERE NOT same;
RESET work_mem;
CREATE TRIGGER stamp BEFORE UPDATE ON heap FOR EACH ROW WHEN (OLD.id % 10 = 0) EXECUTE FUNCTION stamp();
CREATE TRIGGER stamp BEFORE UPDATE ON lake FOR EACH ROW WHEN (OLD.id % 10 = 0) EXECUTE FUNCTION stamp();
SELECT name FROM compared WHERE name IN ('update', 'whole rows', 'merge') AND NOT same;
ROLLBACK;

-- A value that cannot be converted matters only if something reads it.
CREATE FOREIGN TABLE narrow (id int, k int, note varchar(8) NOT NULL) SERVER modify_server
  OPTIONS (namespace 'vector_modify', "table" 'lake');
BEGIN;
UPDATE narrow t SET k = -1 FROM changes c WHERE c.id = t.id;
SELECT count(*), max(note) FROM lake WHERE k = -1 AND id > 1000;
\set VERBOSITY sqlstate
UPDATE narrow t SET k = -1 FROM changes c WHERE c.id = t.id RETURNING t.note;
\set VERBOSITY default
ROLLBACK;

-- More keys than a query would list still exclude the file between them.
INSERT INTO lake (id) SELECT generate_series(10001, 30000);
CREATE TABLE outliers AS SELECT id, u FROM heap WHERE id <= 100 UNION ALL SELECT 10001, NULL;
ANALYZE lake, outliers;
BEGIN;
SELECT trim(line) FROM public.explain_lines('UPDATE lake t SET k = 0 FROM outliers c WHERE c.id = t.id', 'ANALYZE') line
WHERE line ~ 'Skipped By Bounds';
SELECT trim(line) FROM public.explain_lines('UPDATE lake t SET k = 0 FROM outliers c WHERE c.u = t.u') line
WHERE line ~ 'Runtime Filter';
ROLLBACK;

SET client_min_messages = warning;
DROP SCHEMA vector_modify CASCADE;
DROP SERVER modify_server;
DELETE FROM lake.iceberg_tables WHERE table_namespace = 'vector_modify';

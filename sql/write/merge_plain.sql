-- Plain MERGE into tables with lake partitions or children, wherever a statement can appear.
-- merge_targets compares the actions with those on heap tables.
\getenv work LAKE_WORK
\set here :work '/plain_merges'
\! mkdir -p "$LAKE_WORK/plain_merges" && chmod a+rwX "$LAKE_WORK/plain_merges"
CREATE SERVER plain_merges FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'plain_merges');
CREATE SCHEMA plain_merges;
SET search_path = plain_merges;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/edit_metadata.psql
SELECT current_setting('server_version_num')::int >= 170000 AS has_returning \gset
CREATE TABLE t (id int, v text) PARTITION BY RANGE (id);
CALL make('cold', 'v text, id int');
ALTER TABLE t ATTACH PARTITION cold FOR VALUES FROM (0) TO (10);
CREATE TABLE hot PARTITION OF t FOR VALUES FROM (10) TO (20);
INSERT INTO t VALUES (1, 'a'), (2, 'a'), (11, 'a');
CREATE TABLE s AS SELECT k, 'w' || k AS w FROM unnest('{1, 2, 3, 11, 13}'::int[]) k;
ANALYZE s;
CREATE VIEW contents AS SELECT string_agg(t::text, ' ' ORDER BY id) FROM t;
\set upsert ' WHEN MATCHED THEN UPDATE SET v = w WHEN NOT MATCHED THEN INSERT VALUES (k, w)'
\set merge 'MERGE INTO t USING s ON id = k WHEN MATCHED AND k = 1 THEN DELETE' :upsert

-- The command tag and EXPLAIN
BEGIN;
\set QUIET off
:merge;
\set QUIET on
TABLE contents;
ROLLBACK;
BEGIN;
SET LOCAL enable_nestloop = off;
SELECT line FROM public.explain_lines(:'merge') line WHERE line ~ 'Merge on|Tuples|Filter';
TABLE contents;
SELECT line FROM public.explain_lines(:'merge', 'ANALYZE, VERBOSE, COSTS off, TIMING off') line WHERE line ~ 'Merge on|Tuples|Filter';
TABLE contents;
ROLLBACK;
BEGIN READ ONLY;
:merge;
ROLLBACK;

-- The source is hashed, although materializing it hides its statistics.
BEGIN;
INSERT INTO cold SELECT 'many', generate_series(1, 50000) % 10;
SET LOCAL enable_nestloop = off;
SELECT trim(line) FROM public.explain_lines('MERGE INTO t USING generate_series(1, 2000) k ON id = k WHEN MATCHED THEN DELETE
  WHEN NOT MATCHED THEN INSERT VALUES (k)') line WHERE line ~ 'Join';
ROLLBACK;

-- A generic plan is reused, has its partitions pruned, and is invalidated.
BEGIN;
SET LOCAL plan_cache_mode = force_generic_plan;
PREPARE put(int, text) AS MERGE INTO t USING (SELECT $1 k, $2 w) s ON id = k :upsert;
EXECUTE put(1, 'b');
EXECUTE put(11, 'b');
EXECUTE put(4, 'b');
EXECUTE put(4, 'c');
EXECUTE put(14, 'b');
CALL make('later', 'id int, v text');
INSERT INTO later VALUES (21, 'a');
ALTER TABLE t ATTACH PARTITION later FOR VALUES FROM (20) TO (30);
EXECUTE put(21, 'b');
TABLE contents;
ALTER TABLE t DETACH PARTITION cold;
ALTER TABLE t DETACH PARTITION later;
EXECUTE put(11, 'c');
TABLE contents;
ROLLBACK;
DEALLOCATE put;

-- Functions, and a rollback to a savepoint
BEGIN;
CREATE FUNCTION put_sql(k int, w text) RETURNS void LANGUAGE sql BEGIN ATOMIC MERGE INTO t USING (SELECT) s ON id = k :upsert; END;
CREATE FUNCTION put_all(keys int[], OUT total int, OUT was_found bool) LANGUAGE plpgsql AS $$
BEGIN
  MERGE INTO t USING unnest(keys) k ON id = k WHEN MATCHED THEN UPDATE SET v = v || '+';
  GET DIAGNOSTICS total = ROW_COUNT;
  was_found := FOUND;
EXCEPTION WHEN cardinality_violation THEN NULL;
END $$;
SELECT count(put_sql(k % 6, 'f' || k)) FROM generate_series(1, 8) k;
SELECT put_all(keys) FROM (VALUES ('{1, 11, 9}'::int[]), ('{9}'), ('{3, 2, 2}'), ('{2}')) v (keys);
TABLE contents;
ROLLBACK;

-- Transition tables have the rows of heap partitions.  For foreign ones, see what UPDATE does.
BEGIN;
CREATE FUNCTION show_rows() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  RAISE NOTICE '% %', TG_OP, (SELECT string_agg(r::text, ' ') FROM changed r);
  RETURN NULL;
END $$;
CREATE TRIGGER i AFTER INSERT ON t REFERENCING NEW TABLE changed EXECUTE FUNCTION show_rows();
CREATE TRIGGER u AFTER UPDATE ON t REFERENCING OLD TABLE changed EXECUTE FUNCTION show_rows();
MERGE INTO t USING (SELECT * FROM s WHERE k > 10) s ON id = k :upsert;
SELECT try('MERGE INTO t USING s ON id = k WHEN MATCHED AND k = 1 THEN UPDATE SET v = w') = try('UPDATE t SET v = v WHERE id = 1');
ROLLBACK;

-- Inheritance: rows are inserted into the parent, even if a constraint excludes its own rows.
BEGIN;
CREATE TABLE parent (id int, v text);
CALL make('child', 'extra int, v text, id int CHECK (id <> 11) NO INHERIT');
CREATE TABLE grandchild () INHERITS (child);
ALTER TABLE child INHERIT parent;
INSERT INTO child VALUES (7, 'a', 1), (8, 'a', 2);
INSERT INTO grandchild VALUES (9, 'a', 11);
MERGE INTO parent USING s ON id = k WHEN MATCHED AND k = 1 THEN DELETE :upsert;
SELECT * FROM lake.merge('MERGE INTO child USING s ON id = k WHEN MATCHED THEN UPDATE SET v = v || extra
  WHEN NOT MATCHED AND k = 3 THEN INSERT (id) VALUES (k)');
SELECT * FROM lake.merge('MERGE INTO child USING s ON id = k AND id = 11 WHEN NOT MATCHED AND k = 1 THEN INSERT (id) VALUES (k)');
SELECT tableoid::regclass, * FROM parent ORDER BY 1, 2;
ROLLBACK;

-- The partitions of other wrappers are still rejected.
BEGIN;
CREATE EXTENSION file_fdw;
CREATE SERVER plain_files FOREIGN DATA WRAPPER file_fdw;
CREATE FOREIGN TABLE other PARTITION OF t DEFAULT SERVER plain_files OPTIONS (filename '/dev/null');
:merge;
ROLLBACK;

-- The name of the materialized source is not reserved.
BEGIN;
WITH "*MERGE source*" AS MATERIALIZED (SELECT 'x' w, 2 k) MERGE INTO t USING "*MERGE source*" s ON id = k :upsert;
TABLE contents;
ROLLBACK;

-- RETURNING, WITH and COPY need PostgreSQL 17.  Only unexpected results are shown.
CREATE FUNCTION expect(query text, expected text) RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE
  result text;
BEGIN
  IF current_setting('server_version_num')::int < 170000 THEN RETURN; END IF;
  EXECUTE query INTO result;
  RAISE '%: %', result, (TABLE contents);
EXCEPTION WHEN raise_exception THEN
  IF SQLERRM <> expected THEN RETURN NEXT SQLERRM; END IF;
END $$;
\set after '(2,w2) (3,w3) (11,w11) (13,w13)'
SELECT expect('WITH m AS (' || :'merge' || $$ RETURNING id, (SELECT merge_action()) a) SELECT string_agg(left(a, 1) || id, ' ' ORDER BY id) FROM m$$,
  'D1 U2 I3 U11 I13: ' || :'after');
SELECT expect('WITH m AS (' || :'merge' || ') SELECT 1', '1: ' || :'after');
SELECT expect('WITH m AS (' || :'merge' || ' RETURNING 1) SELECT * FROM m LIMIT 1', '1: ' || :'after');
SELECT expect($$WITH d AS (DELETE FROM s WHERE k < 3 RETURNING *), m AS (MERGE INTO t USING d ON id = k WHEN MATCHED THEN DELETE RETURNING id + 10 k)
  MERGE INTO t USING m ON id = k WHEN MATCHED THEN UPDATE SET v = 'z' RETURNING id$$, '11: (11,z)');
SET work_mem = '64kB';
SELECT expect($$WITH m AS (MERGE INTO t USING generate_series(1, 11) k ON id = k WHEN MATCHED THEN DELETE RETURNING repeat(v, 100000) r)
  SELECT sum(length(r)) FROM m$$, '300000: <NULL>');
RESET work_mem;
\set ECHO none
\if :has_returning
BEGIN;
CREATE TEMP TABLE copied (id int, action text);
\set file :here '/copied'
COPY (:merge RETURNING id, merge_action()) TO :'file';
COPY copied FROM :'file';
SELECT copied FROM copied WHERE (SELECT string_agg(left(action, 1), '' ORDER BY id) FROM copied) <> 'DUIUI';
-- The rows of a WITH query do not count.
WITH m AS (MERGE INTO t USING s ON id = k WHEN MATCHED THEN DELETE) INSERT INTO copied VALUES (0);
SELECT :ROW_COUNT WHERE :ROW_COUNT <> 1;
ROLLBACK;
\endif
\set ECHO all

SET client_min_messages = warning;
DROP SCHEMA plain_merges CASCADE;
DROP SERVER plain_merges;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'plain_merges';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'plain_merges';
DELETE FROM lake.deletion_queue WHERE server = 'plain_merges';

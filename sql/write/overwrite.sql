-- lake.overwrite and lake.overwrite_partitions
\getenv work LAKE_WORK
\set here :work '/overwrites'
\! mkdir -p "$LAKE_WORK/overwrites" && chmod a+rwX "$LAKE_WORK/overwrites"
CREATE SERVER overwrites FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'overwrites');
CREATE SCHEMA overwrites;
SET search_path = overwrites;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/edit_metadata.psql
CALL make('t', 'p text, n int DEFAULT 7 CHECK (n > 0)', $$, partition_by 'p', format_version '3'$$, '{"write.wap.enabled": "true"}');
CREATE VIEW v AS SELECT string_agg(concat(p, n), ' ' ORDER BY p, n) FROM t;
\set call 'SELECT snapshot_id IS NOT NULL, files_removed, rows_added FROM'

-- Partitions: an empty table, a NULL partition, deleted rows, reading the target, an empty result
:call lake.overwrite_partitions('t', $$VALUES ('a', 1), ('a', 2), ('b', 3), (NULL, 4)$$);
DELETE FROM t WHERE n = 1;
:call lake.overwrite_partitions('t', $$SELECT p, n * 10 FROM t WHERE n <> 3; -- comment$$);
:call lake.overwrite_partitions('t', 'TABLE t LIMIT 0');
TABLE v;
SELECT operation, summary->>'replace-partitions', summary->>'total-delete-files' FROM lake.snapshots('t') ORDER BY committed_at;
-- Conditions
:call lake.overwrite('t', $$WITH a AS (SELECT * FROM t WHERE p = 'a') SELECT p, n + 1 FROM a UNION ALL TABLE a$$, $$p = 'a' -- comment$$);
:call lake.overwrite('t', $$SELECT 'c'$$, 't.n % 2 IN (SELECT 0)');
:call lake.overwrite('t', 'TABLE t LIMIT 0', 'false');
TABLE v;
-- Pending changes, cursors, savepoints, and two calls in one statement
BEGIN;
INSERT INTO t VALUES ('a', 1), ('b', 1);
DECLARE c CURSOR FOR TABLE v;
SAVEPOINT s;
:call lake.overwrite('t', 'TABLE t LIMIT 0', 'true');
TABLE v;
ROLLBACK TO s;
SELECT try($$SELECT lake.overwrite_partitions('t', 'TABLE t')$$);
:call generate_series(1, 2) g, lake.overwrite_partitions('t', format($$SELECT 'a', sum(n) + %s FROM t WHERE p = 'a'$$, g));
INSERT INTO t VALUES ('c', 1);
FETCH c;
COMMIT;
TABLE v;

-- A staged overwrite can be published after changes to other partitions, and reverted.
SET lakefdw.wap_id = 'one';
:call lake.overwrite_partitions('t', $$VALUES ('b', 5)$$);
SET lakefdw.wap_id = 'two';
:call lake.overwrite_partitions('t', $$VALUES ('d', 5)$$);
SELECT try($$INSERT INTO t VALUES ('e'); SELECT lake.overwrite_partitions('t', 'TABLE t')$$);
SELECT try($$SELECT lake.overwrite_partitions('t', 'TABLE t'); INSERT INTO t VALUES ('e')$$);
RESET lakefdw.wap_id;
INSERT INTO t VALUES ('d', 1);
SELECT current_snapshot_id AS published FROM lake.publish_changes('t', 'one') \gset
SELECT try($$SELECT lake.publish_changes('t', 'two')$$);
TABLE v;
SELECT rows_removed, rows_added FROM lake.revert_snapshot('t', :published);
-- Branches
SELECT FROM lake.create_branch('t', 'side');
BEGIN;
INSERT INTO t VALUES ('e', 1);
SET LOCAL lakefdw.branch = 'side';
SELECT snapshot_id AS side FROM lake.overwrite_partitions('t', $$VALUES ('c', 9)$$) \gset
TABLE v;
COMMIT;
TABLE v;
SELECT FROM lake.cherrypick_snapshot('t', :side);
TABLE v;

-- Invalid arguments
SELECT try(format('SELECT lake.overwrite(''t'', %L, ''true'')', q)) FROM unnest(ARRAY[NULL, '', 'TABLE t; DROP VIEW v', 'COMMIT',
  'SELECT 1 INTO x UNION SELECT 2', 'TABLE t RETURNING *', 'SELECT $1', $$VALUES ('a', 0)$$]) q;
SELECT try(format('SELECT lake.overwrite(''t'', ''TABLE t'', %L)', w)) FROM unnest(ARRAY[NULL, '', 'true; DROP VIEW v',
  'false) OR (true', 'true, true', 'true WHERE false', 'true n', 'n', '*']) w;
:call lake.overwrite('t', 'TABLE t', 'n = missing');
:call lake.overwrite_partitions('v', 'TABLE t');
CREATE FUNCTION meddle() RETURNS int LANGUAGE sql AS 'DELETE FROM t; SELECT 1';
:call lake.overwrite_partitions('t', $$SELECT 'a', meddle()$$);
-- The nested INSERT must not replace partition b.
CREATE OR REPLACE FUNCTION meddle() RETURNS int LANGUAGE sql AS $$INSERT INTO t VALUES ('b', 1); SELECT 1$$;
:call lake.overwrite_partitions('t', $$SELECT 'a', meddle()$$);
-- Privileges
CREATE ROLE regress_overwriter;
GRANT USAGE ON SCHEMA overwrites TO regress_overwriter;
SELECT privileges, array_agg(left(try(format('GRANT %s ON t TO regress_overwriter; SET LOCAL ROLE regress_overwriter; SELECT lake.%s',
  privileges, call)), 5) ORDER BY i)
FROM unnest(ARRAY['DELETE, TRUNCATE', 'INSERT, DELETE', 'INSERT, DELETE, SELECT', 'INSERT, TRUNCATE, SELECT (p)']) privileges,
  unnest(ARRAY[$$overwrite('t', 'SELECT 1', 'true')$$, $$overwrite('t', 'SELECT 1', 'n = 1')$$,
    $$overwrite_partitions('t', 'SELECT 1')$$, $$overwrite_partitions('t', 'TABLE v')$$]) WITH ORDINALITY c(call, i)
GROUP BY 1 ORDER BY 1;

-- Partition evolution: adding a field, and removing it again
CALL edit('t', '{partition-specs,1}', '{"spec-id": 1, "fields": [{"name": "n", "transform": "identity", "source-id": 2, "field-id": 1001},
  {"name": "p", "transform": "identity", "source-id": 1, "field-id": 1000}]}');
CALL edit('t', '{default-spec-id}', '1');
:call lake.overwrite_partitions('t', $$VALUES ('b', 1)$$);
:call lake.overwrite_partitions('t', $$VALUES ('f', 1), ('f', 2), ('g', 1)$$);
CALL edit('t', '{default-spec-id}', '0');
:call lake.overwrite_partitions('t', $$VALUES ('f', 3)$$);
TABLE v;
-- A single partition, and more rows than fit in memory
CALL make('flat', 'n bigint', $$, format_version '1', partition_by 'bucket(1, n)'$$);
INSERT INTO flat VALUES (0);
SET lakefdw.write_memory = '1MB';
:call lake.overwrite_partitions('flat', 'SELECT generate_series(1, 100000)');
SELECT rows_added FROM lake.overwrite('flat', 'SELECT n + 1 FROM flat', 'n > 0');
SELECT count(*), min(n) FROM flat;
-- Identity columns take the query's values.  Trailing columns can be left out.
CALL make('numbered', 'id int GENERATED ALWAYS AS IDENTITY, n int, twice int GENERATED ALWAYS AS (n * 2) STORED',
  $$, partition_by 'bucket(1, id)'$$);
INSERT INTO numbered (n) VALUES (10), (20);
SELECT rows_added FROM lake.overwrite('numbered', 'SELECT id, n + 1 FROM numbered WHERE id = 2', 'id = 2');
SELECT rows_added FROM lake.overwrite_partitions('numbered', 'SELECT id, n + 1 FROM numbered');
SELECT * FROM numbered ORDER BY id;

SET client_min_messages = warning;
DROP SCHEMA overwrites CASCADE;
DROP SERVER overwrites;
DROP ROLE regress_overwriter;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'overwrites';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'overwrites';
DELETE FROM lake.deletion_queue WHERE server = 'overwrites';

-- The view lake.table_list
\getenv srcdir PG_ABS_SRCDIR
\set name table_list
\i :srcdir/sql/include/delta.psql
\! cp -a "$LAKE_DIR"/hudi/cow "$HERE/hudi" && chmod -R a+rwX "$HERE"
\! sed -i "s/timezone=LOCAL/timezone=UTC/" "$HERE/hudi/.hoodie/hoodie.properties"
CALL map('h', 'hudi', format => 'hudi');
CALL make('empty', 'id int');
CALL make('broken', 'id int');
CALL make('t', 'id int, s text, at date', $$, partition_by 'bucket(2, id), truncate(1, s)'$$,
  '{"write.delete.mode": "merge-on-read"}');
\set location :here '/d'
CREATE FOREIGN TABLE d (id int, kind text) SERVER table_list
  OPTIONS (format 'delta', location :'location', create_if_missing 'true', partition_by 'kind');
INSERT INTO d VALUES (1, 'a'), (2, 'b');
INSERT INTO t SELECT g, 'x', '2026-01-01' FROM generate_series(1, 10) g;
SELECT snapshot_id AS first FROM lake.create_tag('t', 'first') \gset
DELETE FROM t WHERE id = 3;
ALTER TABLE t OPTIONS (partition_by 'bucket(2, id), month(at), s');
CREATE FOREIGN TABLE tagged () SERVER table_list OPTIONS (namespace 'n', "table" 't', ref 'first');
SELECT public.export_parquet('SELECT generate_series(1, 7) AS id', 'table_list', here('plain/a.parquet'));
CALL map('plain', 'plain', format => 'parquet');
SELECT put_file(metadata_file('broken'), '{');
CREATE FOREIGN TABLE missing (id int) SERVER table_list OPTIONS (namespace 'n', "table" 'missing');
CREATE FOREIGN DATA WRAPPER table_list_other;
CREATE SERVER table_list_other FOREIGN DATA WRAPPER table_list_other;
CREATE FOREIGN TABLE other (id int) SERVER table_list_other;
SET lakefdw.metadata_cache = 0;

CREATE VIEW mine WITH (security_invoker) AS SELECT * FROM lake.table_list WHERE schema_name = 'table_list';
SELECT rel, table_name, server, format, rows, size > 0, partitioning, last_commit IS NOT NULL, error IS NOT NULL
FROM mine ORDER BY table_name;
SELECT error FROM mine WHERE table_name = 'missing';
SELECT table_name, size = lake.table_size(rel), committed_at - last_commit BETWEEN '0' AND '2 ms', snapshot_id = :first
FROM (SELECT * FROM mine WHERE table_name IN ('t', 'tagged', 'd', 'h')) m
  JOIN LATERAL lake.snapshots(rel) USING (snapshot_id) ORDER BY 1;
SELECT count(*) FROM h;

-- Only the tables that pass the conditions are opened, once each, and only if necessary.
SET track_functions = 'all';
CREATE FUNCTION opened(query text) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
  f oid := 'lake_private.lakefdw_table_summary'::regproc;
  before bigint := coalesce(pg_stat_get_xact_function_calls(f), 0);
BEGIN
  EXECUTE query;
  RETURN coalesce(pg_stat_get_xact_function_calls(f), 0) - before;
END $$;
SELECT opened('TABLE mine'), opened('SELECT * FROM mine WHERE rows > 0 AND size > 0'),
  opened($$SELECT * FROM mine WHERE table_name LIKE 't%'$$),
  opened($$SELECT * FROM lake.table_list WHERE rel = 't'::regclass$$),
  opened($$SELECT * FROM mine WHERE format = 'delta'$$), opened('SELECT rel, format FROM mine');
RESET track_functions;

-- Neither locks nor pins remain, and the transaction's own changes are unharmed.
BEGIN ISOLATION LEVEL REPEATABLE READ;
SELECT count(rows) FROM mine;
SELECT (SELECT count(*) FROM pg_locks JOIN pg_foreign_table ON ftrelid = relation WHERE pid = pg_backend_pid()),
  (SELECT count(*) FROM lake.pins()), current_setting('lock_timeout');
CALL make('fresh', 'id int');
SELECT FROM lake.rollback_to_snapshot('t', ref => 'first');
INSERT INTO t VALUES (11);
SELECT table_name, rows FROM mine WHERE table_name IN ('t', 'fresh') ORDER BY 1;
COMMIT;
SELECT rows, (SELECT count(*) FROM t) FROM mine WHERE table_name = 't';

-- A role sees the tables of which it may read a column.
CREATE ROLE regress_lister;
GRANT SELECT (id) ON t TO regress_lister;
GRANT INSERT ON d TO regress_lister;
SET ROLE regress_lister;
SELECT count(*) FROM lake.table_list WHERE schema_name = 'table_list';
RESET ROLE;
GRANT USAGE ON SCHEMA table_list TO regress_lister;
SET ROLE regress_lister;
SELECT table_name, rows FROM lake.table_list WHERE schema_name = 'table_list';
RESET ROLE;
GRANT USAGE ON SCHEMA lake_private TO regress_lister;
SET ROLE regress_lister;
SELECT * FROM lake_private.lakefdw_table_summary('d');
RESET ROLE;
REVOKE USAGE ON SCHEMA lake_private FROM regress_lister;

-- A server that does not answer is given up, and others are not affected.
CREATE SERVER table_list_down FOREIGN DATA WRAPPER lakefdw
  OPTIONS (catalog 'rest', uri 'http://127.0.0.1:1', retry_timeout '1ms');
CREATE USER MAPPING FOR CURRENT_USER SERVER table_list_down;
SELECT format($$CREATE FOREIGN TABLE down%s (id int) SERVER table_list_down OPTIONS (namespace 'n', "table" 't%1$s')$$, g)
FROM generate_series(1, 5) g \gexec
SELECT server, count(rows), count(error), count(*) FILTER (WHERE error LIKE 'skipped%') FROM mine GROUP BY 1 ORDER BY 1;

SET client_min_messages = warning;
DROP SCHEMA table_list CASCADE;
DROP SERVER table_list, table_list_down CASCADE;
DROP FOREIGN DATA WRAPPER table_list_other CASCADE;
DROP ROLE regress_lister;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'table_list';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'table_list';

-- Writing to tables in a file catalog.  A transaction can modify only one of
-- them.
\getenv lake LAKE_DIR
DELETE FROM lake.deletion_queue;  -- metadata files of earlier tests
\getenv work LAKE_WORK
\! mkdir -m 777 "$LAKE_WORK/files" && cp -r "$LAKE_DIR/shop" "$LAKE_DIR/py" "$LAKE_WORK/files"
\! chmod -R a+rwX "$LAKE_WORK/files"
\set here :work '/files'
\set map 'file:///srv/lake=' :here
CREATE SERVER files_server FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse :'here', path_map :'map');
CREATE SERVER files_hosted FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', path_map :'map');
CREATE SCHEMA ft;
SET search_path = ft, public;
SET my.here = :'here';
-- Returns the names of a table's metadata files and its version hint.
CREATE FUNCTION versions(name text) RETURNS text LANGUAGE sql AS $$
  SELECT string_agg(f, ' ' ORDER BY length(f), f) || ', hint ' ||
    coalesce(pg_read_file(current_setting('my.here') || '/' || name || '/metadata/version-hint.text', 0, 20, true), 'none')
  FROM pg_ls_dir(current_setting('my.here') || '/' || name || '/metadata') f WHERE f LIKE '%.json%' $$;

\echo == a table created by Spark
CREATE FOREIGN TABLE orders () SERVER files_server OPTIONS (namespace 'shop', "table" 'orders');
SELECT versions('shop/orders');
SELECT count(*), sum(id) FROM orders;
INSERT INTO orders (id, status) VALUES (1000000, 'new');
SELECT versions('shop/orders');
SELECT count(*), sum(id) FROM orders;
BEGIN;
UPDATE orders SET status = 'old' WHERE id = 1000000 RETURNING status;
DELETE FROM orders WHERE id < 1000000;
SELECT id, status FROM orders;
SAVEPOINT s;
TRUNCATE orders;
ROLLBACK TO s;
COMMIT;
SELECT versions('shop/orders');
SELECT id, status FROM orders;
SELECT operation, summary ? 'lakefdw.xid' AS ours FROM lake.snapshots('orders') ORDER BY committed_at DESC LIMIT 3;
BEGIN;
INSERT INTO orders (id) VALUES (1);
ROLLBACK;
BEGIN;
INSERT INTO orders (id) VALUES (1);
DELETE FROM orders WHERE id = 1;
COMMIT;
SELECT versions('shop/orders');

\echo == creating tables
CREATE FOREIGN TABLE a (id int NOT NULL, t text) SERVER files_server
  OPTIONS (namespace 'made.here', "table" 'a', create_if_missing 'true', partition_by 'bucket(4, id)', format_version '3');
SELECT versions('made/here/a');
SELECT regexp_replace(ftoptions::text, '[-0-9a-f]{36}', 'UUID') AS ftoptions FROM pg_foreign_table WHERE ftrelid = 'a'::regclass;
SELECT namespace, table_name FROM lake.tables('files_server', 'made.here');
INSERT INTO a SELECT g, 'a' || g FROM generate_series(1, 10) g;
SELECT versions('made/here/a');
SELECT count(*), count(DISTINCT partition) > 1 AS is_partitioned FROM a, lake.files('a');
CREATE FOREIGN TABLE again (id int, t text) SERVER files_server OPTIONS (namespace 'made.here', "table" 'a', create_if_missing 'true');
SELECT count(*) FROM again;
BEGIN;
CREATE FOREIGN TABLE b (id int) SERVER files_server OPTIONS (namespace 'made.here', "table" 'b', create_if_missing 'true');
INSERT INTO b VALUES (1);
SELECT * FROM b;
ROLLBACK;
SELECT versions('made/here/b');
SELECT namespace, table_name FROM lake.tables('files_server', 'made.here');
BEGIN;
SAVEPOINT s;
CREATE FOREIGN TABLE b (id int) SERVER files_server OPTIONS (namespace 'made.here', "table" 'b', create_if_missing 'true');
ROLLBACK TO s;
CREATE FOREIGN TABLE b (id int) SERVER files_server OPTIONS (namespace 'made.here', "table" 'b', create_if_missing 'true');
INSERT INTO b VALUES (2);
COMMIT;
SELECT versions('made/here/b');
SELECT * FROM b;
CREATE FOREIGN TABLE c (id int) SERVER files_server
  OPTIONS (namespace 'made', "table" 'c', create_if_missing 'true', location '/srv/lake/other');
CREATE FOREIGN TABLE c (id int) SERVER files_server
  OPTIONS (namespace 'made', "table" 'c', create_if_missing 'true', properties '{"write.metadata.path": "/srv/lake/other"}');

\echo == one file-catalog table per transaction, plus hosted and local tables
CREATE FOREIGN TABLE hosted (id int) SERVER files_hosted OPTIONS (namespace 'made', "table" 'hosted', create_if_missing 'true');
CREATE TABLE local (id int);
BEGIN;
INSERT INTO a VALUES (11);
INSERT INTO hosted VALUES (11);
INSERT INTO local VALUES (11);
SELECT id FROM b FOR SHARE;
COMMIT;
SELECT (SELECT max(id) FROM a), (SELECT max(id) FROM hosted), (SELECT max(id) FROM local);
BEGIN;
INSERT INTO a VALUES (12);
INSERT INTO b VALUES (12);
ROLLBACK;
BEGIN;
SAVEPOINT s;
INSERT INTO a VALUES (12);
ROLLBACK TO s;
INSERT INTO b VALUES (12);
COMMIT;
-- With tuple routing, the target tables are known only during execution.
CREATE TABLE both_of_them (id int, t text) PARTITION BY LIST (id);
ALTER TABLE both_of_them ATTACH PARTITION a DEFAULT;
CREATE FOREIGN TABLE d (id int, t text) SERVER files_server OPTIONS (namespace 'made', "table" 'd', create_if_missing 'true');
ALTER TABLE both_of_them ATTACH PARTITION d FOR VALUES IN (21);
INSERT INTO both_of_them VALUES (20), (20);
INSERT INTO both_of_them VALUES (20), (21);
INSERT INTO both_of_them VALUES (21);
UPDATE both_of_them SET t = 'x' WHERE id >= 20;
UPDATE both_of_them SET t = 'x' WHERE id = 20;
SELECT id, t FROM both_of_them WHERE id >= 20 ORDER BY id;
-- The rejected transactions have left no commit records.
SELECT server, ident, base_location, snapshot_id, xid, started_at FROM lake.external_commits;

\echo == history
TRUNCATE d;
INSERT INTO d VALUES (21, 'first');
SELECT snapshot_id AS first FROM lake.snapshots('d') ORDER BY committed_at DESC LIMIT 1 \gset
INSERT INTO d VALUES (21, 'second');
BEGIN;
INSERT INTO d VALUES (21, 'third');
SELECT name FROM lake.create_tag('d', 'three');
SELECT current_snapshot_id = :first AS is_first FROM lake.rollback_to_snapshot('d', :first);
INSERT INTO d VALUES (21, 'fourth');
SELECT lake.set_properties('d', '{"comment": "all at once"}');
COMMIT;
SELECT versions('made/d');
SELECT t FROM d ORDER BY t;
SELECT t FROM lake.at(NULL::d, ref => 'three') ORDER BY t;
SELECT key, value FROM lake.properties('d');
SELECT count(*), count(latest_snapshot_id) FROM lake.metadata_log_entries('d');
SELECT lake.set_properties('d', '{"write.metadata.path": "/srv/lake/other"}');

\echo == a recreated table reuses the names of queued files
CREATE FOREIGN TABLE e (id int) SERVER files_server OPTIONS (namespace 'made', "table" 'e', create_if_missing 'true',
  properties '{"write.metadata.previous-versions-max": "1", "write.metadata.delete-after-commit.enabled": "true"}');
INSERT INTO e VALUES (1);
INSERT INTO e VALUES (2);
INSERT INTO e VALUES (3);
SELECT kind, replace(path, :'here', '') AS path FROM lake.deletion_queue ORDER BY path;
\! rm -r "$LAKE_WORK/files/made/e"
DROP FOREIGN TABLE e;
CREATE FOREIGN TABLE e (id int) SERVER files_server OPTIONS (namespace 'made', "table" 'e', create_if_missing 'true');
SELECT count(*) FROM lake.process_deletions();
SELECT versions('made/e');

\echo == locks
BEGIN;
SELECT lake.lock_table('d');
SET LOCAL lakefdw.write_lock = 'table';
UPDATE d SET t = upper(t);
SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND objsubid = 3;
COMMIT;
SELECT t FROM d ORDER BY t;

\echo == error cases
CREATE FOREIGN TABLE daily () SERVER files_server OPTIONS (namespace 'py', "table" 'daily');
\set VERBOSITY sqlstate
DELETE FROM daily;
\! cp -r "$LAKE_WORK/files/made/d" "$LAKE_WORK/files/made/copy"
CREATE FOREIGN TABLE copied () SERVER files_server OPTIONS (namespace 'made', "table" 'copy');
DELETE FROM copied;
SELECT lake.drop_table('files_server', 'made.d');
BEGIN;
DELETE FROM d;
PREPARE TRANSACTION 'p';
\set VERBOSITY default
-- The table is removed while the transaction has pending changes.
BEGIN;
DELETE FROM d;
\! rm -r "$LAKE_WORK/files/made/d"
COMMIT;
SELECT server, ident, base_location, snapshot_id, xid, started_at FROM lake.external_commits;

\echo == orphan removal for a table that is in two catalogs
SELECT count(*) FROM lake.register_table('files_hosted', 'made.twice', 'file:///srv/lake/shop/orders/metadata/v3.metadata.json');
CREATE FOREIGN TABLE twice () SERVER files_hosted OPTIONS (namespace 'made', "table" 'twice');
\set VERBOSITY terse
SELECT lake.remove_orphan_files('twice');
SELECT lake.remove_orphan_files('orders');

SET client_min_messages = error;
DELETE FROM lake.deletion_queue WHERE server = 'files_server';
DROP SERVER files_server CASCADE;
DROP SERVER files_hosted CASCADE;
RESET search_path;
DROP SCHEMA ft CASCADE;
DELETE FROM lake.iceberg_tables WHERE table_namespace = 'made';
DELETE FROM lake.iceberg_namespace_properties WHERE namespace = 'made';

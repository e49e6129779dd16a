-- Delta tables together with column defaults, savepoints, partitions and the cleanup of other tables
\getenv srcdir PG_ABS_SRCDIR
\set name delta_safety
\i :srcdir/sql/include/delta.psql
CREATE FUNCTION create_delta(name text, columns text, path text DEFAULT NULL) RETURNS text LANGUAGE sql
  RETURN attempt(format('CREATE FOREIGN TABLE %I %s SERVER delta_safety OPTIONS (format ''delta'', location %L, create_if_missing ''true'')',
                        name, columns, here(coalesce(path, name))));
CREATE FUNCTION rows_of(source text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  result text;
BEGIN
  EXECUTE format('SELECT string_agg(r::text, '' '' ORDER BY r) FROM %s r', source) INTO result;
  RETURN result;
END $$;
CREATE FUNCTION files(path text) RETURNS text[] LANGUAGE sql RETURN ARRAY(SELECT pg_ls_dir(here(path)) ORDER BY 1);

-- Rows from before ADD COLUMN are null in old versions, and are filled when they return.
SELECT create_delta('t', '(id int)');
INSERT INTO t VALUES (1);
INSERT INTO t VALUES (2);
ALTER TABLE t ADD c int DEFAULT 5;
SELECT rows_of('lake.at(NULL::t, 1)'), (SELECT count(*) FROM lake.changes(NULL::t, 2, 3));
SELECT * FROM lake.rollback_to_snapshot('t', 1);
SELECT rows_of('t');
BEGIN;
SELECT * FROM lake.cherrypick_snapshot('t', 2);
SELECT rows_of('t');
ROLLBACK;
BEGIN;
INSERT INTO t VALUES (3, NULL);
SELECT * FROM lake.cherrypick_snapshot('t', 2);
SELECT rows_of('t');
SAVEPOINT s;
SELECT * FROM lake.rollback_to_snapshot('t', 1);
SELECT rows_of('t');
ROLLBACK TO s;
COMMIT;
SELECT rows_of('t');

-- A version whose files have been vacuumed cannot be restored, even after other changes.
SELECT create_delta('vacuumed', '(id int)');
INSERT INTO vacuumed VALUES (1);
TRUNCATE vacuumed;
\! rm "$HERE"/vacuumed/*.parquet
SELECT left(try(s || $$SELECT lake.rollback_to_snapshot('vacuumed', 1)$$), 5) FROM unnest(ARRAY['', 'INSERT INTO vacuumed VALUES (2);']) s;

-- Reverting a DELETE that has been rolled back would duplicate its rows.
SELECT create_delta('twice', '(id int)');
INSERT INTO twice VALUES (1);
DELETE FROM twice;
SELECT * FROM lake.rollback_to_snapshot('twice', 1);
SELECT added_data_files_count FROM lake.rewrite_data_files('twice', options => '{"rewrite-all": true}');
SELECT left(try($$SELECT lake.revert_snapshot('twice', 2)$$), 5);
SELECT * FROM lake.rollback_to_snapshot('twice', 2);
SELECT left(try($$SELECT lake.revert_snapshot('twice', 2)$$), 5);
CALL commit_as('twice', 6, '{"commitInfo": {"operation": "RESTORE", "operationParameters": {"version": 0}}}');
SELECT left(try($$SELECT lake.revert_snapshot('twice', 2)$$), 5);

-- A RESTORE by timestamp does not name its target.  Here it undoes a DELETE and keeps an append.
SELECT create_delta('timed', '(id int)');
INSERT INTO timed VALUES (1);
DELETE FROM timed;
SELECT a FROM actions('timed', 1) a WHERE a ? 'add' \gset
CALL commit_as('timed', 3, '{"commitInfo": {"operation": "RESTORE", "operationParameters": {"version": null, "timestamp": "2024-01-01 00:00:00.0"}}}', :'a');
SELECT added_data_files_count FROM lake.rewrite_data_files('timed', options => '{"rewrite-all": true}');
SELECT try($$SELECT lake.revert_snapshot('timed', 2)$$), try($$SELECT lake.cherrypick_snapshot('timed', 1)$$);
SELECT rows_of('timed');
SELECT * FROM lake.rollback_to_snapshot('timed', 2);
SELECT * FROM lake.revert_snapshot('timed', 2);
DROP FOREIGN TABLE timed;

-- Old dates and timestamps in Spark's legacy calendar are converted; see also file_types.sql.
SELECT create_delta('ancient', '(id int, d date, tz timestamptz, ts timestamp, a date[])');
\! cp "$HERE"/legacy_calendar.parquet "$HERE"/ancient/0 && chmod a+r "$HERE"/ancient/0
SELECT get_file(here('ancient/0')) AS legacy \gset
CALL commit_as('ancient', 1, jsonb_build_object('add', jsonb_build_object('path', '0', 'size', length(:'legacy'::bytea))));
SELECT rows_of('ancient');
-- The same goes for plain Parquet.  Iceberg's readers ignore the footer, and so do we.
CALL map('plain', 'legacy_calendar.parquet', format => 'parquet');
SELECT rows_of('plain');
CALL make('added', 'id int, d date, tz timestamptz, ts timestamp, a date[]');
SELECT put_file(here('unmarked.parquet'), decode(replace(encode(:'legacy', 'escape'), 'spark.legacy', 'spark.absent'), 'escape'));
SELECT * FROM lake.add_files('added', here('unmarked.parquet'));
SELECT put_file(here('unmarked.parquet'), :'legacy');  -- as if another engine had added it
SELECT min(d) FROM added;
DROP FOREIGN TABLE plain;
-- Without the legacy keys, the version decides.
SELECT put_file(here('ancient/' || v), decode(replace(replace(encode(:'legacy', 'escape'), 'spark.legacy', 'spark.absent'), '3.5.6', v), 'escape'))
  FROM unnest('{2.4.8, 3.0.3, 3.1.1}'::text[]) v;
CREATE FUNCTION read_as(version int, file text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  previous jsonb := (SELECT a -> 'add' FROM actions('ancient', version - 1) a WHERE a ? 'add');
BEGIN
  CALL commit_as('ancient', version, jsonb_build_object('remove', previous),
    jsonb_build_object('add', jsonb_build_object('path', file, 'size', length(get_file(here('ancient/' || file))))));
  RETURN rows_of('(SELECT min(d), min(tz) FROM ancient)');
END $$;
SELECT read_as(2, '2.4.8');
SELECT read_as(3, '3.0.3');
SELECT read_as(4, '3.1.1');
DROP FUNCTION read_as;
DROP FOREIGN TABLE ancient;

-- Rows that were written to files early can be deleted, and rolled-back files are removed.
SELECT create_delta('spilled', '(id int, v text)');
SET lakefdw.write_memory = '1MB';
BEGIN;
INSERT INTO spilled SELECT g, repeat('x', 200) FROM generate_series(1, 12000) g;
SAVEPOINT s;
UPDATE spilled SET id = -id;
SELECT lake.set_properties('spilled', '{"a": "b"}');
ROLLBACK TO s;
DELETE FROM spilled WHERE id % 3 = 0;
COMMIT;
RESET lakefdw.write_memory;
SELECT count(*), min(id), max(id) FROM spilled;
SELECT cardinality(files('spilled')) - 1 = count(*), files('spilled/_delta_log') FROM lake.files('spilled');

-- MERGE into a partitioned table with a Delta partition
CREATE TABLE parent (id int, v text) PARTITION BY RANGE (id);
CREATE TABLE recent PARTITION OF parent FOR VALUES FROM (10) TO (20);
SELECT create_delta('archive', 'PARTITION OF parent FOR VALUES FROM (0) TO (10)');
INSERT INTO parent VALUES (1, 'a'), (2, 'b'), (11, 'c');
SELECT * FROM lake.merge($$MERGE INTO parent p USING (VALUES (1), (2), (3), (11)) s(id) ON p.id = s.id
  WHEN MATCHED AND s.id = 2 THEN DELETE WHEN MATCHED THEN UPDATE SET v = upper(v) WHEN NOT MATCHED THEN INSERT VALUES (s.id, 'new')$$);
SELECT rows_of('archive'), rows_of('recent');

-- A compaction conflicts with a concurrent deletion vector, here of 6 rows.
SELECT create_delta('compacted', '(id int)');
CALL commit_as('compacted', 1, '{"protocol": {"minReaderVersion": 3, "minWriterVersion": 7, "readerFeatures": ["deletionVectors"], "writerFeatures": ["deletionVectors"]}}');
INSERT INTO compacted SELECT generate_series(0, 29);
SELECT a FROM actions('compacted', 2) a WHERE a ? 'add' \gset
BEGIN;
SELECT added_data_files_count FROM lake.rewrite_data_files('compacted', options => '{"rewrite-all": true}');
CALL commit_as('compacted', 3, jsonb_build_object('remove', :'a'::jsonb -> 'add'),
  jsonb_set(:'a', '{add, deletionVector}', '{"storageType": "i", "sizeInBytes": 44, "cardinality": 6,
  "pathOrInlineDv": "^Bg9^0rr910000000000iXQKl0rr91000f55c8Xg0@@D72lkbi5=-{L"}'));
\set VERBOSITY sqlstate
COMMIT;
\set VERBOSITY default
SELECT count(id), cardinality(files('compacted')) FROM compacted;

-- A new table needs a directory of its own, within the allowed locations.
CALL make('ice', 'id int', format(', location %L', here('ice')));
INSERT INTO ice VALUES (1);
\! cp -a "$LAKE_DIR"/hudi/cow "$HERE"/hudi && mkdir -m 777 "$HERE"/used && echo x >"$HERE"/used/file
SELECT p, left(create_delta('bad', '(id int)', p), 5) FROM unnest('{ice, ice/data/x, hudi, hudi/x, used, "", ../outside, t/_delta_log/x}'::text[]) p;
-- A name in the catalog is not taken for a path.
SELECT left(try(format($$CREATE FOREIGN TABLE bad (id int) SERVER delta_safety OPTIONS (namespace 'delta', "table" %L, create_if_missing 'true')$$,
  here('named'))), 5), 'named' = ANY (files(''));
-- Cleaning up an Iceberg table spares the Delta and Hudi tables in its directory, even unmapped ones.
\! cp -a "$HERE"/renamed "$HERE"/hudi "$HERE"/ice/data && chmod -R a+rwX "$HERE"/ice/data/hudi && find "$HERE"/ice -exec touch -d 2020-01-01 {} +
SET client_min_messages = error;
SELECT left(attempt($$SELECT lake.remove_orphan_files('ice')$$), 5);
SELECT left(attempt($$SELECT lake.process_deletions('delta_safety')$$), 5);
\! cd "$HERE" && diff -r renamed ice/data/renamed && diff -r hudi ice/data/hudi && rm -r ice/data/renamed ice/data/hudi

-- That also holds if it shares the directory and claims the log as its metadata directory.
\! cp -a "$HERE"/renamed/* "$HERE"/ice && find "$HERE"/ice -exec touch -d 2020-01-01 {} +
CALL edit('ice', '{properties, write.metadata.path}', to_jsonb(here('ice/_delta_log')));
SELECT left(attempt($$SELECT lake.remove_orphan_files('ice')$$), 5);
SELECT left(attempt($$SELECT lake.process_deletions('delta_safety')$$), 5);
\! cd "$HERE" && diff -r renamed ice | grep -v '^Only in ice'

-- An unreadable Delta table does not keep the files of a purged table.
CALL make('lender', 'id int');
INSERT INTO lender VALUES (1);
CALL commit_as('vacuumed', 3, '{"protocol": {"minReaderVersion": 4, "minWriterVersion": 7}}');
SELECT left(attempt($$SELECT lake.drop_table('delta_safety', 'n.lender', purge => true)$$), 5);
SELECT deleted > 0, kept FROM lake.process_deletions('delta_safety');

-- Nothing purges a Delta or Hudi table.
CALL map('hudi', 'hudi', format => 'hudi');
SELECT files('t') || files('t/_delta_log') AS before \gset
SELECT t, left(attempt(format('SELECT FROM lake.%s(%L)', f, t)), 5) FROM unnest('{t, hudi}'::text[]) t, unnest('{expire_snapshots, remove_orphan_files}'::text[]) f;
SELECT left(attempt(format($$SELECT lake.drop_table('delta_safety', 'delta.%I', purge => true)$$, here('t'))), 5);
DROP FOREIGN TABLE t, hudi;
SELECT files('t') || files('t/_delta_log') = :'before', count(*) FROM lake.deletion_queue WHERE server = 'delta_safety';
\! diff -r "$LAKE_DIR"/hudi/cow "$HERE"/hudi
-- CREATE TABLE AS creates a Delta table, but does not add to an existing one.
SELECT here('made') AS made \gset
CREATE TABLE made USING delta WITH (server = delta_safety, location = :'made') AS SELECT 1 AS a;
SELECT left(attempt(format('CREATE TABLE again USING delta WITH (server = delta_safety, location = %L) AS SELECT 2 AS a',
  :'made')), 5), rows_of('made');
DROP SCHEMA delta_safety CASCADE;
DROP SERVER delta_safety;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'delta_safety';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'delta_safety';

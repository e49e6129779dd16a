-- Errors and hints for mistakes with Delta, Hudi and Parquet tables
\getenv srcdir PG_ABS_SRCDIR
\set name format_errors
\i :srcdir/sql/include/delta.psql
\! cp -a "$LAKE_DIR"/hudi/cow "$HERE"/hudi && chmod -R a+rwX "$HERE"/hudi
SET client_min_messages = warning;
-- Like attempt(), but with the detail and the hint.
CREATE FUNCTION advice(statement text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  detail text;
  hint text;
BEGIN
  EXECUTE statement;
  RETURN 'ok';
EXCEPTION WHEN OTHERS THEN
  GET STACKED DIAGNOSTICS detail = PG_EXCEPTION_DETAIL, hint = PG_EXCEPTION_HINT;
  RETURN replace(concat_ws(E'\n  ', SQLSTATE || ' ' || SQLERRM, nullif(detail, ''), nullif(hint, '')), here(''), '');
END $$;
CREATE FUNCTION create_at(path text, format text, columns text DEFAULT '', options text DEFAULT '') RETURNS text LANGUAGE sql
  RETURN advice(format('CREATE FOREIGN TABLE %I (%s) SERVER format_errors OPTIONS (format %L, location %L %s)',
                       path, columns, format, here(path), options));
SELECT create_at('d', 'delta', 'id int', $$, create_if_missing 'true'$$);

-- Iceberg's properties cannot be set on a Delta table.
SELECT attempt(format($$SELECT lake.set_properties('d', %L)$$, jsonb_build_object(key, value)))
  FROM (VALUES ('write.parquet.compression-codec', 'zstd'), ('write.delete.mode', 'merge-on-read'), ('commit.retry.num-retries', '9'),
               ('lakefdw.maintenance.enabled', 'true'), ('read.split.target-size', '1'), ('writer', 'me')) v(key, value);
SELECT create_at('tuned', 'delta', 'id int', $$, create_if_missing 'true', properties '{"write.target-file-size-bytes": "1"}'$$);
-- Those that another engine has set are no obstacle, and can be removed.
SELECT jsonb_set(a, '{metaData, configuration}', '{"write.delete.mode": "nonsense"}') AS a FROM actions('d', 0) a WHERE a ? 'metaData' \gset
CALL commit_as('d', 2, :'a');
INSERT INTO d VALUES (1), (2);
DELETE FROM d WHERE id = 1;
ALTER TABLE d ADD v text;
SELECT lake.set_properties('d', '{"a": "b"}');
SELECT lake.unset_properties('d', '{write.delete.mode}');
SELECT * FROM lake.properties('d');

-- The information schema shows which tables are read-only, and writes still fail with the reason.
CREATE SCHEMA format_access;
CALL make('iceberg', 'id int');
SELECT metadata_location AS metadata FROM lake.tables('format_errors') WHERE table_name = 'iceberg' \gset
SELECT attempt(format('CREATE FOREIGN TABLE format_access.%I (id int) SERVER format_errors OPTIONS (%s)', name, options))
  FROM (VALUES ('delta', format($$format 'delta', location %L$$, here('d'))),
               ('snapshot', format($$format 'delta', location %L, snapshot '1'$$, here('d'))),
               ('as_of', format($$format 'delta', location %L, as_of '2999-01-01 00:00+00'$$, here('d'))),
               ('branch', $$namespace 'n', "table" 'iceberg', ref 'main'$$),
               ('metadata', format('metadata_location %L', :'metadata')),
               ('hudi', format($$format 'hudi', location %L$$, here('hudi'))),
               ('parquet', format($$format 'parquet', location %L$$, here('hudi/*/*.parquet')))) v(name, options);
-- An option that this session cannot parse must not break the whole view.
-- Version 0.5.0 stored times as they were written.
UPDATE pg_foreign_table SET ftoptions = ftoptions[:2] || text 'as_of=31/01/2999 00:00+00'
  WHERE ftrelid = 'format_access.as_of'::regclass;
SELECT table_name, is_insertable_into, pg_relation_is_updatable(('format_access.' || table_name)::regclass, false)
  FROM information_schema.tables WHERE table_schema = 'format_access' ORDER BY 1;
SELECT advice(s) FROM unnest(ARRAY['INSERT INTO format_access.hudi VALUES (1)', 'UPDATE format_access.snapshot SET id = 1',
  'DELETE FROM format_access.parquet', $$COPY format_access.hudi FROM '/dev/null'$$]) s;
CREATE TABLE format_access.parent (id int) PARTITION BY LIST (id);
ALTER TABLE format_access.parent ATTACH PARTITION format_access.hudi DEFAULT;
SELECT advice('INSERT INTO format_access.parent VALUES (1)');
-- A read-only partition that the executor prunes does not prevent a change.
ALTER TABLE format_access.parent DETACH PARTITION format_access.hudi;
CREATE TABLE format_access.heap PARTITION OF format_access.parent FOR VALUES IN (-1);
ALTER TABLE format_access.parent ATTACH PARTITION format_access.hudi DEFAULT;
INSERT INTO format_access.parent VALUES (-1);
DELETE FROM format_access.parent WHERE id = -sign(pg_backend_pid())::int RETURNING id;
DROP SCHEMA format_access CASCADE;

-- IMPORT skips a directory that it may not read.
\! cd "$HERE" && mkdir -p files/shop && cp -a d files/shop/open && cp -a d files/shop/closed && chmod 0 files/shop/closed
\set files :here '/files'
CREATE SERVER format_files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse :'files');
SELECT try('IMPORT FOREIGN SCHEMA shop ' || c || ' FROM SERVER format_files INTO format_errors; TABLE open')
  FROM unnest(ARRAY['LIMIT TO (open)', 'EXCEPT (closed)']) c;
\set VERBOSITY sqlstate
IMPORT FOREIGN SCHEMA shop FROM SERVER format_files INTO format_errors;
SELECT id FROM open;
-- So does lake.tables(), also if a whole namespace cannot be entered or listed.
\! cd "$HERE"/files && mkdir -m 0 locked && mkdir -m 111 unlisted
SELECT namespace, table_name FROM lake.tables('format_files');
SELECT namespace, table_name FROM lake.tables('format_files', 'shop');
\! cd "$HERE"/files && rmdir locked unlisted
-- That directory does not keep the files of a purged table.
CALL make('lender', 'id int');
INSERT INTO lender VALUES (1);
ALTER SERVER format_files OPTIONS (allowed_locations :'here');
SET lakefdw.deletion_delay = 0;
SET client_min_messages = error;
SELECT attempt($$SELECT lake.drop_table('format_errors', 'n.lender', purge => true)$$);
SELECT deleted > 0, kept FROM lake.process_deletions('format_errors');
\! chmod 755 "$HERE"/files/shop/closed
\set VERBOSITY default
DROP SERVER format_files CASCADE;

-- Hints suggest only what works for a Delta table.
\! cd "$HERE" && mkdir -m 777 used && echo data > used/file
SELECT create_at('used', 'delta', 'id int', $$, create_if_missing 'true'$$);
CREATE ROLE regress_formats;
GRANT USAGE ON FOREIGN SERVER format_errors TO regress_formats;
GRANT ALL ON SCHEMA format_errors TO regress_formats;
SET ROLE regress_formats;
SELECT create_at('renamed', 'delta');
SELECT create_at('new', 'delta', 'id int', $$, create_if_missing 'true'$$);
RESET ROLE;
DROP OWNED BY regress_formats;
DROP ROLE regress_formats;

-- A hint names the format that a directory really has.
\! cd "$HERE" && mkdir -p ice/metadata && echo '{}' > ice/metadata/v1.metadata.json && chmod -R a+rX ice
SELECT create_at(path, format) FROM (VALUES ('hudi', 'delta'), ('ice', 'delta'), ('used', 'delta'), ('renamed', 'hudi'), ('ice', 'hudi'),
  ('used', 'hudi'), ('renamed', 'iceberg'), ('hudi', 'iceberg'), ('renamed', 'parquet'), ('ice', 'parquet')) v(path, format);

-- Unsupported requests fail at once, not when the view or table is read.
CALL map('hudi', 'hudi', format => 'hudi');
CALL map('no_history', 'hudi', 'id int', 'parquet');
SELECT attempt($$SELECT lake.create_changelog_view('no_history', NULL, NULL)$$), lake.create_changelog_view('d', NULL, NULL);
SELECT create_at('absent', format, 'id int', $$, read_optimized 'true'$$) FROM unnest('{parquet, delta, iceberg}'::text[]) format;
-- A rollback to a vacuumed version names the likely cause.
TRUNCATE d;
\! rm "$HERE"/d/*.parquet
SELECT regexp_replace(advice($$SELECT lake.rollback_to_snapshot('d', 3)$$), '"d/.*"', 'FILE');

-- Clean up.
DROP SCHEMA format_errors CASCADE;
DROP SERVER format_errors;

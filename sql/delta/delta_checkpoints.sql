-- What Delta checkpoints contain, and the properties that decide it.
\getenv srcdir PG_ABS_SRCDIR
\set name delta_checkpoints
\i :srcdir/sql/include/delta.psql
CREATE FUNCTION checkpoint_file(name text, version int) RETURNS text LANGUAGE sql
  RETURN replace(log_file(name, version), '.json', '.checkpoint.parquet');
-- Returns the add actions of a checkpoint, as a plain Parquet file has them.
CREATE FUNCTION adds(name text, version int) RETURNS SETOF jsonb LANGUAGE plpgsql AS $$
BEGIN
  PERFORM put_file(here('copy_' || name || version || '.parquet'), pg_read_binary_file(checkpoint_file(name, version)));
  EXECUTE format('CREATE FOREIGN TABLE checkpoint (add jsonb) SERVER delta_checkpoints OPTIONS (format ''parquet'', location %L)',
                 here('copy_' || name || version || '.parquet'));
  RETURN QUERY EXECUTE 'SELECT add FROM checkpoint WHERE add IS NOT NULL';
  DROP FOREIGN TABLE checkpoint;
END$$;
CREATE FUNCTION create_delta(name text, columns text, partition_by text, properties jsonb) RETURNS text LANGUAGE sql
  RETURN attempt(format('CREATE FOREIGN TABLE %I (%s) SERVER delta_checkpoints OPTIONS (format ''delta'', location %L,
                           create_if_missing ''true'', partition_by %L, properties %L)', name, columns, here(name), partition_by, properties));

-- Statistics and partition values as structs, and only so
SELECT create_delta('parsed', 'id int, n numeric(20,2), r real, s text, at timestamptz, ok bool, b bytea, l int[], day date, "a""b" text',
  'day, "a""b"', '{"delta.checkpointInterval": "3", "delta.checkpoint.writeStatsAsStruct": "true",
                   "delta.checkpoint.writeStatsAsJson": "false", "delta.enableDeletionVectors": "true"}');
INSERT INTO parsed VALUES (1, 1.25, 0.5, 'a"', '2024-01-01 10:00:00.1234', true, 'x', '{1}', '1500-01-01', 'p'),
                          (2, 123456789012345678.99, 1.5, 'é', '2024-01-02', false, NULL, NULL, '1500-01-01', 'p');
INSERT INTO parsed (id) VALUES (10), (11), (12);
DELETE FROM parsed WHERE id = 10;
SELECT a ? 'stats', a -> 'partitionValues_parsed', a -> 'stats_parsed' FROM adds('parsed', 3) a ORDER BY 2;
-- The next checkpoint is made from this one.
SELECT lake.set_properties('parsed', '{"delta.checkpoint.writeStatsAsStruct": "false", "delta.checkpointInterval": "1"}');
SELECT lake.set_properties('parsed', '{"a": "b"}');
SELECT a ? 'stats_parsed', a ->> 'stats' FROM adds('parsed', 5) a ORDER BY 2;
\! rm "$HERE"/parsed/_delta_log/*[0-4].json
\set location :here '/parsed'
CREATE FOREIGN TABLE reopened () SERVER delta_checkpoints OPTIONS (format 'delta', location :'location');
SELECT id, day, "a""b" FROM reopened ORDER BY id;
SELECT id, skipped('reopened WHERE id = 2') FROM reopened WHERE at = '2024-01-01 10:00:00.1234';

-- The bounds of variants and of binary columns have no JSON form.
SELECT create_delta('bounds', 'id int, v jsonb, b bytea', '', '{"delta.checkpointInterval": "2"}');
INSERT INTO bounds VALUES (200, '{}', '\xc8');
CREATE TYPE variant AS (metadata bytea, value bytea, typed_value int);
CREATE TYPE bound AS (id int, v variant, b bytea);
CREATE TYPE stats AS ("numRecords" bigint, "minValues" bound, "maxValues" bound);
CREATE TYPE add AS (path text, size bigint, stats_parsed stats);
CREATE TYPE protocol AS ("minReaderVersion" int, "minWriterVersion" int);
CREATE TYPE configuration AS ("delta.checkpointInterval" text);
CREATE TYPE metadata AS (id text, "schemaString" text, "partitionColumns" text[], configuration configuration);
CREATE TABLE foreign_checkpoint (add add, protocol protocol, "metaData" metadata);
INSERT INTO foreign_checkpoint SELECT (jsonb_populate_record(NULL::foreign_checkpoint, a)).*
  FROM generate_series(0, 1) v, actions('bounds', v) a WHERE a ?| '{add, protocol, metaData}';
UPDATE foreign_checkpoint SET add.stats_parsed = (1, b, b) FROM (SELECT (200, ('\x01c8', '\xc8', 7), '\xc8')::bound AS b) x
  WHERE (add).path IS NOT NULL;
\set bounds :here '/bounds'
\set export 'file://' :here '/export.parquet'
COPY foreign_checkpoint TO :'export';
SELECT put_file(checkpoint_file('bounds', 1), pg_read_binary_file(here('export.parquet')));
CREATE FOREIGN TABLE bounds_again () SERVER delta_checkpoints OPTIONS (format 'delta', location :'bounds');
INSERT INTO bounds_again (id) VALUES (1);
SELECT a ->> 'stats' FROM adds('bounds', 2) a ORDER BY 1;

-- Statistics that are not UTF-8 are not carried over.
SELECT put_file(log_file('bounds', 3), '{"add": {"path": "x", "partitionValues": {}, "size": 1, "modificationTime": 1, "dataChange": true,'
  ' "stats": "{\\"numRecords\\": 7, \\"minValues\\": {\\"v\\": \\"\310\\"}}"}}');
SELECT lake.set_properties('bounds', '{"a": "b"}');
SELECT a ->> 'stats' FROM adds('bounds', 4) a WHERE a ->> 'path' = 'x';

-- The codec applies to data files and checkpoints.
SELECT create_delta('codec', 's text', '', '{"delta.checkpointInterval": "1", "delta.parquet.compression.codec": "ZSTD"}');
INSERT INTO codec VALUES (repeat('abc', 1000));
SELECT position('\x28b52ffd' IN pg_read_binary_file(file)) > 0 AS has_zstd_frame
  FROM actions('codec', 1) a, unnest(ARRAY[here('codec/' || (a #>> '{add,path}')), checkpoint_file('codec', 1)]) file WHERE a ? 'add';
SELECT attempt($$SELECT lake.set_properties('codec', '{"delta.parquet.compression.codec": "lzo"}')$$);

-- Periods are spelled as in Spark.
SELECT period, left(attempt(format('SELECT lake.set_properties(''codec'', %L)', jsonb_build_object('delta.logRetentionDuration', period))), 5)
  FROM unnest('{interval 1 week 2 days, Interval 45 Days, " 1 WEEK  -1 hour ", 1.5 seconds, + 2 milliseconds,
                interval, 1 month, 1.5 days, 1 day -2 days, 1day, . seconds, 99999999999999 weeks, 1 day 2}'::text[]) period;
SELECT lake.set_properties('codec', '{"delta.deletedFileRetentionDuration": "1 day -24 hours", "delta.logRetentionDuration": "1 week -6 days"}');
SELECT attempt($$SELECT lake.expire_snapshots('codec')$$), min(snapshot_id) FROM lake.snapshots('codec');

-- After an erasure, the history is empty only when the log has lost the bounds of the erased rows.
SELECT create_delta('erased', 'email text', '', '{}');
INSERT INTO erased VALUES ('alice'), ('bob');
DELETE FROM erased WHERE email < 'b';
SET lakefdw.deletion_delay = 0;
CREATE VIEW remains AS SELECT history_bytes > 0 AS has_history,
  EXISTS (SELECT FROM pg_ls_dir(here('erased/_delta_log')) f
          WHERE position('alice' IN pg_read_binary_file(here('erased/_delta_log/' || f))) > 0) AS has_value
  FROM lake.table_health('erased');
SELECT FROM lake.expire_snapshots('erased', now() + '1 min');
SELECT FROM lake.process_deletions(:'name');
TABLE remains;
SELECT lake.set_properties('erased', '{"delta.checkpointInterval": "1", "delta.logRetentionDuration": "interval 0 seconds"}');
SELECT lake.set_properties('erased', '{"erased": "true"}');
SELECT FROM lake.expire_snapshots('erased', now() + '1 min');
SELECT FROM lake.process_deletions(:'name');
TABLE remains;
RESET lakefdw.deletion_delay;

-- A table's directory has no character with a meaning in URLs.
CREATE SCHEMA "a#b";
CREATE TABLE "a#b"."Order #1? 5%" (id int) USING iceberg WITH (server = 'delta_checkpoints');
CREATE TABLE "a#b"."[d]*" (id int) USING delta WITH (server = 'delta_checkpoints');
INSERT INTO "a#b"."[d]*" VALUES (1);
SELECT regexp_replace(d, '[0-9a-f]{12,}$', '') FROM pg_ls_dir(here('a-b')) d ORDER BY d COLLATE "C";

SET client_min_messages = error;
DROP SCHEMA "a#b", delta_checkpoints CASCADE;
DELETE FROM lake.deletion_queue WHERE server = 'delta_checkpoints';
DROP SERVER delta_checkpoints;

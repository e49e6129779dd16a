-- Parquet files in directories that have a commit log
\getenv work LAKE_WORK
\set here :work '/logs'
\setenv HERE :here
\! mkdir -p "$HERE" && chmod a+rwX "$HERE"
CREATE SERVER logs FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'logs');
CREATE SCHEMA logs;
SET search_path = logs;
SET test.here = :'here';
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/parquet_files.psql
-- Writes files that each have one row, with the file's position in the arguments.
CREATE PROCEDURE write(VARIADIC paths text[]) LANGUAGE sql AS $$
  SELECT count(public.export_parquet(format('SELECT %s AS n', n), 'logs', here(path))) FROM unnest(paths) WITH ORDINALITY p (path, n)
$$;
CREATE PROCEDURE put(path text, content text) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('COPY (SELECT WHERE false) TO PROGRAM %L',
    format($c$mkdir -p "$(dirname '%1$s')" && printf %%s '%2$s' >'%1$s'$c$, here(path), content));
END $$;
CREATE FUNCTION batch(VARIADIC paths text[]) RETURNS text LANGUAGE sql RETURN (
  SELECT 'v1' || string_agg(format(E'\n{"path": "s3a://elsewhere/%s", "action": "add"}', path), '') FROM unnest(paths) path);

-- Spark's file sink.  Batch 2 has not committed, and batch 0 has a failed task.
CALL write('sink/p=1/a', 'sink/p=1/failed', 'sink/p=2/b c', 'sink/p=2/running', 'sink/p=2/d');
CALL put('sink/_spark_metadata/.2.tmp', batch('p=2/running'));
SELECT peek('sink');
CALL put('sink/_spark_metadata/0', batch('p=1/a'));
CALL put('sink/_spark_metadata/1', batch('p=2/b%20c'));
SELECT path, peek(path) FROM unnest('{sink,sink/*/*,s*,sink/p=2,sink/p=1/f*,sink/p=1/failed}'::text[]) path;
CALL map('sink', 'sink');
CALL put('sink/_spark_metadata/2', batch('p=2/running'));
SELECT array_agg(n ORDER BY n) FROM sink;
-- A compact file replaces the earlier ones.  A gap or an unknown version is an error.
CALL put('sink/_spark_metadata/9.compact', batch('p=2/b%20c', 'p=2/running'));
CALL put('sink/_spark_metadata/11', batch('p=2/d'));
SELECT peek('sink');
CALL put('sink/_spark_metadata/10', 'v2');
SELECT peek('sink');
CALL put('sink/_spark_metadata/10', E'v1\n{"path": ');
SELECT left(peek('sink'), 5);
CALL put('sink/_spark_metadata/10', E'v1\n{"path": "p=2/running", "action": "delete"}\n');
SELECT array_agg(n ORDER BY n) FROM sink;

-- Databricks.  Job 1 has lost its markers, 2 was overwritten, 3 had a retry, and 4 is running.
CALL write('jobs/p=1/a-tid-1-x', 'jobs/p=1/a-tid-2-x', 'jobs/p=1/a-tid-3-x', 'jobs/p=1/a-tid-3-y', 'jobs/p=1/a-tid-4-x', 'jobs/p=1/plain');
CALL put('jobs/p=1/_committed_2', '{"added": ["a-tid-2-x"], "removed": []}');
CALL put('jobs/p=1/_started_3', '');
CALL put('jobs/p=1/_committed_3', '{"added": ["a-tid-3-y"], "removed": ["a-tid-2-x"]}');
CALL put('jobs/p=1/_started_4', '');
SELECT path, peek(path) FROM unnest('{jobs,jobs/p=1/a*}'::text[]) path;

-- lake.add_files follows the logs too.
CREATE FOREIGN TABLE target (n int) SERVER logs OPTIONS (namespace 'n', "table" 'target', create_if_missing 'true');
SELECT lake.add_files('target', here('sink')) IS NOT NULL, lake.add_files('target', here('jobs')) IS NOT NULL;
SELECT array_agg(n ORDER BY n) FROM target;

-- Tables of other formats are recognized from above and from within.
CALL write('all/delta/p=1/a', 'hudi/2024/01/a', 'iceberg/data/p=1/a', 'plain/data/a', 'plain/metadata/a', 'plain/data/_temporary/0/a');
CALL put('all/delta/_delta_log/00000000000000000000.json', '{}');
CALL put('hudi/2024/01/.hoodie_partition_metadata', 'partitionDepth=2');
CALL put('iceberg/metadata/v1.metadata.json', '{}');
SELECT path, peek(path) FROM unnest('{all,all/delta/p=1,hudi/2024,iceberg/data,iceberg/data/p=1,plain,plain/data}'::text[]) path;
-- A glob pattern reads their files with a warning.
SET client_min_messages = error;
CALL map('anyway', 'all/*/*/a');
RESET client_min_messages;
SELECT n FROM anyway;

SET client_min_messages = warning;
DROP SCHEMA logs CASCADE;
DROP SERVER logs;

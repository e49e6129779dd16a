-- COPY TO with URLs, Parquet, JSON and compression
\getenv work LAKE_WORK
\set here :work '/copy_to'
\setenv HERE :here
\! mkdir -p "$HERE" && chmod a+rwX "$HERE"
\cd :here
CREATE SERVER copy_to FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'copy_to');
CREATE SCHEMA copy_to;
SET search_path = copy_to;
SET lakefdw.default_server = copy_to;
SET test.here = :'here';
SET datestyle = iso;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/parquet_files.psql
-- Returns the number of rows, or the error.
CREATE FUNCTION export(source text, path text, options text = '') RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  copied bigint;
BEGIN
  EXECUTE format('COPY %s TO %L (SERVER copy_to%s)', source, 'file://' || here(path), ', ' || nullif(options, ''));
  GET DIAGNOSTICS copied = ROW_COUNT;
  RETURN copied;
EXCEPTION WHEN OTHERS OR query_canceled THEN
  RETURN SQLSTATE || ' ' || replace(SQLERRM, 'file://' || here(''), '');
END $$;
CREATE FUNCTION bytes(path text) RETURNS bytea LANGUAGE sql RETURN pg_read_binary_file(here(path));
CREATE TABLE h (id int, v text, j json, amount numeric(9,2), twice int GENERATED ALWAYS AS (id * 2) STORED);
INSERT INTO h VALUES (1, E'a,"b"\n\\.', E'{"k":\r\n1}', 2.5), (2, '', NULL, NULL);
CREATE TABLE l USING iceberg AS SELECT id, v, j, amount FROM h;

-- PostgreSQL's formats give the same bytes as without lakefdw.
SELECT export(t, t || n, o), attempt(format('COPY h TO %L (%s)', here('own'), o)), bytes(t || n) = bytes('own')
FROM unnest('{h, l}'::text[]) t,
  unnest(ARRAY['FORMAT text', 'FORMAT binary', $$FORMAT csv, HEADER, NULL 'x', FORCE_QUOTE (id)$$]) WITH ORDINALITY x (o, n);
SELECT export('h (amount, id)', 'a.TSV.gz'), export('l', 'a.jsonl.gz'), export('(SELECT 1 WHERE false)', 'empty.csv.gz');
\! gzip -dc a.TSV.gz a.jsonl.gz empty.csv.gz
SELECT export('h', 'a.csv.zst'), substr(bytes('a.csv.zst'), 1, 4);
SELECT export('l (id)', c || '.parquet', 'COMPRESSION ' || c), peek(c || '.parquet') FROM unnest('{none, gzip, zstd, snappy}'::text[]) c;

-- The client as the destination
COPY h (j) TO STDOUT (FORMAT 'json', COMPRESSION none);
\copy h TO 'client.parquet' (FORMAT parquet)
SELECT peek('client.parquet');
\copy h (id) TO 'client.gz' (COMPRESSION gzip)
\! gzip -dc client.gz

-- Partitions, RETURNING, nested exports, notices and progress
CREATE TABLE p (id int) PARTITION BY LIST (id);
CREATE TABLE p1 PARTITION OF p DEFAULT;
SELECT export('(INSERT INTO p VALUES (1) RETURNING id * 0.5 AS half)', 'new.' || f), export('p', 'p.' || f) FROM unnest('{csv, json, parquet}'::text[]) f;
SELECT peek('new.parquet');
SELECT export($$(SELECT export('p', 'inner.csv'), export('p', 'inner.json'), attempt('DROP TABLE IF EXISTS absent'))$$, 'outer.csv');
\! cat outer.csv inner.csv
CREATE FUNCTION progress() RETURNS text LANGUAGE sql AS $$
  SELECT pg_stat_clear_snapshot();
  SELECT concat_ws(' ', command, type, tuples_processed, bytes_processed) FROM pg_stat_progress_copy WHERE pid = pg_backend_pid()
$$;
SELECT export('(SELECT progress() FROM h)', 'progress.' || f), progress() FROM unnest('{csv, json}'::text[]) f;
\! cat progress.csv progress.json

-- Sums are numbers, and quotients are not rounded.
SELECT export('(SELECT sum(id::int8) n, sum(amount * amount), sum(amount) / 3 third, round(avg(id), 1) FROM l)', 'sums.parquet'), peek('sums.parquet');

-- Errors leave no file.
SELECT export(format('(SELECT CASE WHEN g = 8000 THEN %s END FROM generate_series(1, 9000) g)', a), 'bad/a.' || f)
FROM unnest('{1 / (g - g), pg_cancel_backend(pg_backend_pid())}'::text[]) a, unnest('{csv.gz, json, parquet}'::text[]) f ORDER BY 1;
SELECT export('h', 'bad/a.json', o) FROM unnest(ARRAY['HEADER', 'FORMAT xml', 'COMPRESSION snappy', 'SERVER x']) o;
SELECT export(s, 'bad/a.json') FROM unnest(ARRAY['(DELETE FROM h)', '(SELECT 1 a, 2 a)', 'h (absent)']) s;
SELECT export('h', p) FROM unnest('{a.csv.zst, bad/a.txt, bad/_delta_log/0.json, bad/.hoodie/a.csv, bad/metadata/v1.metadata.json}'::text[]) p;
SELECT export('h', 'bad/a[1].csv'), export('h', 'bad/*/a.csv'), export('h', 'bad/version-hint.text', 'FORMAT csv');
SELECT left(export('h', substring(file_path FROM length(here('')) + position(here('') IN file_path)) || '.csv'), 5) FROM lake.data_files('l');
BEGIN READ ONLY;
SELECT export('(DELETE FROM p RETURNING *)', 'bad/a.' || f), export('p', 'read_only.' || f) FROM unnest('{csv, json}'::text[]) f;
COMMIT;
COPY h TO 'relative' (FORMAT 'json', COMPRESSION none);
COPY h TO PROGRAM 'cat' (FORMAT 'json', COMPRESSION none);
\! find . -path './bad/*' -type f

-- Privileges, and the choice of a server
CREATE ROLE regress_copy_to IN ROLE pg_read_server_files;
GRANT USAGE ON SCHEMA copy_to TO regress_copy_to;
GRANT USAGE ON FOREIGN SERVER copy_to TO regress_copy_to;
GRANT SELECT (id) ON h TO regress_copy_to;
ALTER TABLE h ENABLE ROW LEVEL SECURITY;
CREATE POLICY second ON h USING (id = 2);
CREATE SERVER copy_to_other FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'copy_to_other');
PREPARE unnamed AS SELECT attempt(format('COPY h (id) TO %L', 'file://' || here('found.csv')));
SET ROLE regress_copy_to;
EXECUTE unnamed;
SELECT export('h (id)', 'mine.csv');
RESET ROLE;
ALTER SERVER copy_to OWNER TO regress_copy_to;
SET ROLE regress_copy_to;
EXECUTE unnamed;
RESET ROLE;
GRANT pg_write_server_files TO regress_copy_to;
SET ROLE regress_copy_to;
EXECUTE unnamed;
SELECT export('h', 'mine.' || f), export('l', 'mine.' || f), export('h (id)', 'mine.' || f) FROM unnest('{csv, json, parquet}'::text[]) f;
RESET ROLE;
ALTER SERVER copy_to_other OWNER TO regress_copy_to;
RESET lakefdw.default_server;
SET ROLE regress_copy_to;
EXECUTE unnamed;
RESET ROLE;
ALTER SERVER copy_to OWNER TO CURRENT_USER;
SET lakefdw.default_server = copy_to;

-- Row groups that are encoded within the plan
CREATE TYPE pair AS (n int, tags text[]);
CREATE TABLE big USING iceberg WITH (partition_by = 'k') AS
  SELECT g id, g % 3 k, nullif(md5(g::text), md5('7')) v, (g / 8.0)::numeric(12,3) amount, (g, '{a,""}')::pair FROM generate_series(1, 24000) g;
-- Returns the number of rows, and how many of them differ.
CREATE FUNCTION compare(query text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  path text := gen_random_uuid() || '.parquet';
  copied text := export('(' || query || ')', path);
  different bigint;
BEGIN
  CALL map('back', path);
  EXECUTE format('SELECT count(*) FROM (SELECT to_jsonb(q) FROM (%s) q EXCEPT ALL SELECT to_jsonb(back) FROM back) d', query) INTO different;
  DROP FOREIGN TABLE back;
  RETURN copied || ' ' || different;
END $$;
PREPARE compared AS SELECT compare(q) FROM unnest(ARRAY['TABLE big', 'SELECT id FROM big WHERE id + k < 0',
  'SELECT 1 one, id, id again, (SELECT max(id) FROM h) FROM big WHERE k = 1', 'SELECT sum(amount) FROM big GROUP BY id % 100',
  'SELECT v FROM big ORDER BY id DESC LIMIT 5', 'SELECT a.v, b.amount FROM big a JOIN big b ON a.id = b.id * 9',
  'SELECT id FROM big WHERE id < 9 UNION ALL SELECT id FROM h', 'SELECT k, count(*) FROM big GROUP BY ROLLUP (k)',
  'SELECT rank() OVER (PARTITION BY k ORDER BY id), generate_series(1, 2) FROM big WHERE id < 999']) q;
SET lakefdw.write_memory = '1MB';
EXECUTE compared;
SELECT export('(SELECT id, repeat(v, 30) v FROM big)', 'groups.parquet', 'COMPRESSION none');
CALL map('groups', 'groups.parquet');
SELECT count(*) FROM groups g JOIN big b ON g.id = b.id AND g.v = repeat(b.v, 30);
RESET lakefdw.write_memory;
SET max_parallel_workers_per_gather = 2;
SET parallel_setup_cost = 0;
SET min_parallel_table_scan_size = 0;
EXECUTE compared;
SELECT export('(SELECT 1 / (id - 9000) FROM big)', 'bad/a.parquet'), export('(SELECT id FROM big ORDER BY id DESC)', 'sorted.parquet');
BEGIN;
DELETE FROM big WHERE id > 10;
SELECT compare('TABLE big');
ROLLBACK;
SET max_parallel_workers = 0;
SELECT compare('SELECT id FROM big');
SET max_parallel_workers_per_gather = 0;
CALL map('sorted', 'sorted.parquet');
SELECT ARRAY(TABLE sorted) = ARRAY(SELECT generate_series(24000, 1, -1)), (SELECT id FROM sorted WHERE id = 5);

SET client_min_messages = warning;
DROP SCHEMA copy_to CASCADE;
DROP SERVER copy_to, copy_to_other;
DROP ROLE regress_copy_to;

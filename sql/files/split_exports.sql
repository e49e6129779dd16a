-- COPY TO with PARTITION_BY and FILE_SIZE_BYTES
\set name split_exports
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/text_files.psql

-- Returns the number of rows, or the error.
CREATE FUNCTION copy(command text, path text, options text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE rows bigint;
BEGIN
  EXECUTE format('COPY %s %L (server split_exports, %s)', command, here(path), options);
  GET DIAGNOSTICS rows = ROW_COUNT;
  RETURN rows;
EXCEPTION WHEN OTHERS THEN
  RETURN SQLSTATE || ': ' || replace(SQLERRM, here(''), '');
END $$;

-- Any value survives the round trip through a directory's name.
CREATE TABLE source AS
SELECT i, _k, i % 2 = 0 AS even, timestamptz '2024-05-01 10:00Z' AS at, _k AS s
FROM unnest(ARRAY['', NULL, 'null', '../a=%41 *', E'"\\,\n', '__HIVE_DEFAULT_PARTITION__', '007']) WITH ORDINALITY v (_k, i);
CREATE TABLE back (LIKE source);
SET datestyle = german;
SET timezone = 'Europe/Paris';
SELECT copy('source TO', path, options || ', partition_by (_k, even, at)'), copy('back FROM', path, options)
FROM (VALUES ('p', 'format parquet'), ('j', $$format 'json', compression zstd$$), ('h', 'format csv, header'),
             ('c', 'format csv')) v (path, options);
SELECT count(*) FROM back JOIN source ON back::text = source::text;
\! cd "$HERE" && find j -type f | LC_ALL=C sort

-- Infinities and hstore can be loaded again.
BEGIN;
CREATE EXTENSION hstore;
CREATE TABLE unusual AS SELECT timestamptz 'infinity', '{-infinity}'::date[], hstore 'a=>NULL, "\""=>"NULL"';
SELECT copy('unusual TO', path, 'compression none'), copy('unusual FROM', path, 'compression none')
FROM unnest('{u.parquet,u.json}'::text[]) path;
SELECT *, count(*) FROM unusual GROUP BY 1, 2, 3;
ROLLBACK;

-- CSV is written as PostgreSQL writes it.
SELECT copy(query, 'whole' || n, options), copy(query, 'split' || n, options || $$, file_size_bytes '1GB'$$),
  pg_read_binary_file(here('whole' || n)) = pg_read_binary_file(here('split' || n || '/part-00000.csv'))
FROM (VALUES (1, 'source TO', 'format csv, header'),
             (2, 'source TO', $$format csv, null '007', escape '\', delimiter ':', force_quote (i)$$),
             (3, 'source TO', $$format csv, header, quote '_', force_quote *$$),
             (4, $$(VALUES ('\.'), (U&'\00E9')) TO$$, 'format csv, encoding latin1'),
             (5, '(TABLE source LIMIT 0) TO', 'format csv, header')) v (n, query, options);

-- Files are about as large as requested, and keep the order of their rows.
CREATE VIEW many AS SELECT i, i % 2 AS k, md5(i::text) AS s FROM generate_series(1, 20000) i ORDER BY i DESC;
CREATE TABLE loaded (LIKE many);
SET lakefdw.write_memory = '1MB';
SELECT copy('many TO', f, format($$format %L, partition_by 'k', file_size_bytes '64kB'$$, f)),
  copy('loaded FROM', f, format('format %L', f)),
  (SELECT max((pg_stat_file(here(f || '/k=0/' || name))).size) BETWEEN 25000 AND 80000 FROM pg_ls_dir(here(f || '/k=0')) name)
FROM unnest('{csv,parquet}'::text[]) f;
SELECT count(*) FROM loaded NATURAL JOIN many;
SELECT count(*) FILTER (WHERE step <> -2) AS jumps FROM (SELECT i - lag(i) OVER () AS step FROM loaded) s;

-- A failed export leaves no files, and can be repeated.  A complete one is not mixed with another.
SELECT copy(format('(SELECT 1 / (%s - i) FROM generate_series(1, 3) i) TO', n), 'again', 'format csv, file_size_bytes 1')
FROM generate_series(3, 5) n;
SELECT copy('(SELECT 1 AS a, 1::real AS b) TO', 'bad', options)
FROM unnest(ARRAY['format csv, partition_by (c)', 'format csv, partition_by (b)', 'format csv, partition_by (a, a)',
                  'format csv, file_size_bytes 0', 'format binary, partition_by (a)']) options;
SELECT copy('(SELECT 1 AS a) TO', path, 'format csv, partition_by (a)') FROM unnest('{bad,b*,_delta_log}'::text[]) path;
SELECT copy('(SELECT 1 AS a, 2 AS "A") TO', 'bad', 'format csv, partition_by (a)');
COPY source TO STDOUT (format csv, partition_by (i));

SET client_min_messages = warning;
DROP SCHEMA split_exports CASCADE;
DROP SERVER split_exports;

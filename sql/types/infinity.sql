-- Infinite dates and timestamps, compared with a heap table
\getenv work LAKE_WORK
\set here :work '/infinity'
CREATE SERVER infinite FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'infinite');
CREATE SCHEMA infinite;
SET search_path = infinite;
SET timezone = 'America/New_York';
SET datestyle = ISO;
\pset format unaligned
\pset tuples_only on
\set VERBOSITY terse

CREATE TYPE term AS (until date);
CREATE TABLE heap AS
  SELECT v::date AS d, v::timestamp AS ts, v::timestamptz AS tz, ARRAY[v::timestamp] AS list, ROW(v)::term AS term
  FROM unnest('{-infinity, 4713-01-01 BC, 0001-01-01, 2020-02-29 12:00, 9999-12-31 23:59:59.999999,
    69999-12-30, infinity}'::text[]) v;
CREATE TABLE plain USING iceberg WITH (server = infinite) AS TABLE heap;
CREATE TABLE parted USING iceberg WITH (server = infinite, partition_by = 'd, hour(ts), month(tz)') AS TABLE heap;
CREATE TABLE sorted USING iceberg WITH (server = infinite, sort_by = 'ts') AS TABLE plain;
ALTER TABLE sorted ALTER tz SET NOT NULL, OPTIONS (primary_key 'tz');

CREATE FUNCTION result(query text, name text, OUT result text) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('SELECT array_agg(q::text ORDER BY q::text) FROM (%s) q', replace(query, '@', name)) INTO result;
END $$;
CREATE VIEW queries (query) AS
  SELECT format('SELECT d FROM @ WHERE %s %s %L::%s', operand, operator, value, type)
  FROM (VALUES ('d', 'date'), ('d', 'timestamp'), ('ts', 'date'), ('ts', 'timestamp'), ('tz', 'timestamptz'),
      ('tz::date', 'date'), ('date_trunc(''year'', ts)', 'timestamp'), ('(term).until', 'date')) o (operand, type),
    unnest('{<, <=, =, <>}'::text[]) operator,
    unnest('{-infinity, 2020-02-29, 70000-01-01, 294276-01-01, infinity}'::text[]) value
  UNION ALL VALUES ('TABLE @'), ('SELECT min(d), max(d), min(ts), max(tz) FROM @'),
    ('SELECT d, count(*) FROM @ GROUP BY 1'), ('SELECT ts FROM @ ORDER BY ts DESC LIMIT 2'),
    ('SELECT isfinite(ts), extract(year FROM d), count(*) FROM @ GROUP BY 1, 2'),
    ('SELECT d FROM @ WHERE d IN (''infinity'', ''-infinity'', ''70000-01-01'')'),
    ('SELECT count(*) FROM @ t JOIN heap h USING (tz) WHERE NOT isfinite(h.d)');
SELECT count(*), array_agg((name, query)) FILTER (WHERE result(query, name) IS DISTINCT FROM result(query, 'heap'))
FROM queries, unnest('{plain, parted, sorted}'::text[]) name;

INSERT INTO sorted (tz) VALUES ('infinity');
ALTER TABLE plain ADD since date DEFAULT '-infinity', ALTER d TYPE timestamp;
SELECT d, since FROM plain WHERE NOT isfinite(ts) ORDER BY 1;
CREATE FOREIGN TABLE defaults (id int) SERVER infinite OPTIONS (create_if_missing 'true', format_version '3');
INSERT INTO defaults VALUES (1);
ALTER TABLE defaults ADD a date DEFAULT '-infinity', ADD b timestamptz DEFAULT 'infinity';
TABLE defaults;

-- The reserved values cannot be written.  Without the property, they are ordinary ones.
INSERT INTO parted (d) VALUES ('70000-01-01');
INSERT INTO parted (ts) VALUES ('70000-01-01');
SELECT FROM lake.set_properties('plain', '{"lakefdw.infinity": "false"}');
SELECT max(ts) FROM plain WHERE ts > '2000-01-01';
INSERT INTO plain (ts, since) VALUES ('infinity', NULL);
INSERT INTO plain (ts, since) VALUES ('80000-01-01', NULL);
SELECT FROM lake.set_properties('plain', '{"lakefdw.infinity": "true"}');
SELECT max(ts) FROM plain;

-- Added files cannot bring later values either.
CREATE FOREIGN TABLE added (d date, ts timestamp, list date[]) SERVER infinite OPTIONS (create_if_missing 'true');
CREATE FOREIGN TABLE late (d date, ts timestamp, list date[]) SERVER infinite OPTIONS (create_if_missing 'true');
SELECT FROM lake.set_properties('late', '{"lakefdw.infinity": "false"}');
SELECT format('SELECT FROM lake.set_properties(''late'', %L); INSERT INTO late (%s) VALUES (%L)',
  jsonb_build_object('write.data.path', :'here' || '/written/' || name), col, value)
FROM (VALUES ('d', 'd', '70000-01-02'), ('ts', 'ts', '70000-01-01 00:00:01'),
  ('list', 'list', '{80000-01-01}'), ('valid', 'd', '69999-12-31')) v (name, col, value)
\set ECHO none
\gexec
\set ECHO all
\! cp -a "$LAKE_WORK/infinity/written" "$LAKE_WORK/infinity/files"
SELECT FROM lake.add_files('added', :'here' || '/files/d');
SELECT FROM lake.add_files('added', :'here' || '/files/ts');
SELECT FROM lake.add_files('added', :'here' || '/files/list');
SELECT FROM lake.add_files('added', :'here' || '/files/valid');
TABLE added;

-- A mirror has every row, even if an earlier version created it.
SELECT FROM lake.mirror('heap', 'infinite');
SELECT FROM lake.unset_properties('heap_lake', '{lakefdw.infinity}');
CALL lake.refresh_mirrors('heap');
SELECT count(*) FROM (SELECT * FROM lake.at(NULL::heap_lake, ref => 'main') INTERSECT TABLE heap) same;
SELECT FROM lake.drop_mirror('heap');

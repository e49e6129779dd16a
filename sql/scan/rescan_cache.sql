-- The cache that serves repeated rescans, and the costing of such rescans
-- A LIMIT or OFFSET that depends on the outer row keeps a subquery from being prefetched.
\getenv work LAKE_WORK
CREATE SERVER rescan_server FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA rescan_cache;
SET search_path = rescan_cache;
SET jit = off;
CREATE TYPE pair AS (x int, y text);
CREATE TABLE heap AS
  SELECT g AS id, nullif(g * 7 % 500, 3) AS k, g % 3 AS m, 'key ' || g * 11 % 400 AS s,
    ('{0, -0, NaN, 1.5, NULL}'::float8[])[g % 5 + 1] AS f, (g % 90 * 0.5)::numeric(30, 2) AS d,
    ARRAY[g, NULL] AS a, (g, repeat('y', g % 300))::pair AS c
  FROM generate_series(1, 4000) g;
CREATE FOREIGN TABLE facts (id int, k int, m int, s text, f float8, d numeric(30, 2), a int[], c pair)
  SERVER rescan_server OPTIONS (namespace 'rescan_cache', "table" 'facts', create_if_missing 'true');
INSERT INTO facts SELECT * FROM heap WHERE id <= 2500;
INSERT INTO facts SELECT * FROM heap WHERE id > 2500;
DELETE FROM facts WHERE id % 17 = 0;
DELETE FROM heap WHERE id % 17 = 0;
CREATE TABLE probes AS SELECT * FROM heap WHERE id <= 40 UNION ALL SELECT * FROM heap WHERE k IS NULL;
ANALYZE probes;

-- Describes the cache of a statement's plan.
CREATE FUNCTION cache_of(query text) RETURNS text LANGUAGE sql AS $$
  SELECT coalesce(string_agg(regexp_replace(line, '^ *Rescan Cache |: \d+ kB', '', 'g'), ', '), 'none')
  FROM public.explain_lines(query, 'ANALYZE') line WHERE line ~ 'Rescan Cache (Key|Rows|Disk)'
$$;
-- Runs a correlated subquery on both tables.
CREATE FUNCTION compare(condition text, OUT matches bigint, OUT is_same bool, OUT cache text)
LANGUAGE plpgsql AS $$
DECLARE
  query text := 'SELECT sum(n), array_agg((n, hash) ORDER BY p.id)::text FROM probes p, LATERAL
    (SELECT count(*) n, sum(hashtext(t::text)) hash FROM %I t WHERE %s LIMIT p.id) s';
  ours text;
  theirs text;
BEGIN
  EXECUTE format(query, 'facts', condition) INTO matches, ours;
  EXECUTE format(query, 'heap', condition) INTO matches, theirs;
  is_same := ours = theirs;
  cache := cache_of(format(query, 'facts', condition));
END $$;
CREATE TABLE conditions (n serial, condition text);
INSERT INTO conditions (condition) VALUES
  ('k = p.k'), ('s = p.s AND m = p.m AND id > 1000'), ('f = p.f AND id < 200'), ('d = p.d'),
  ('k = p.k + p.id % 2 * 4294967296'), ('k IN (p.k, p.id, p.m)'), ('k = p.k AND id > p.id * 50'),
  ('id < p.id'), ('k + 0 = p.k'), ('id < 99 AND (p.k IS NULL OR k = p.k)'),
  -- An InitPlan's parameter never changes, so it filters the rows to be cached.
  ('k = p.k AND m = (SELECT 1)'),
  -- Some patterns cannot be pushed down.
  ($$k = p.k AND s COLLATE "C" LIKE CASE WHEN p.id % 9 = 0 THEN 'x\' ELSE 'key 1%' END$$);
SELECT condition, c.* FROM conditions, compare(condition) c ORDER BY n;

-- Pending changes, and a cache that exceeds hash memory
BEGIN;
SET LOCAL work_mem = '64kB';
INSERT INTO facts SELECT * FROM probes;
INSERT INTO heap SELECT * FROM probes;
DELETE FROM facts WHERE id % 13 = 0;
DELETE FROM heap WHERE id % 13 = 0;
SELECT condition, c.* FROM conditions, compare(condition) c ORDER BY n;
ROLLBACK;

-- A few rescans do not fill the cache.
SELECT cache_of('SELECT (SELECT sum(m) FROM facts WHERE id = g LIMIT g) FROM generate_series(1, 2) g');

-- Memoize answers for repeated keys, and the cache for the others.
CREATE VIEW repeated AS
  SELECT g, (SELECT sum(id) FROM facts WHERE k = g LIMIT g) FROM generate_series(1, 3) o, generate_series(o, 99) g OFFSET 0;
SELECT count(*), bool_and(sum IS NOT DISTINCT FROM (SELECT sum(id) FROM heap WHERE k = g)) AS is_same FROM repeated;
SELECT cache_of('TABLE repeated'), bool_or(line ~ '^ *Hits: [1-9]') AS is_memoized
FROM public.explain_lines('TABLE repeated', 'ANALYZE') line;

-- The threshold of a Sort with a LIMIT must not keep rows out of the cache.
SELECT sum((SELECT id FROM facts WHERE k = g ORDER BY id DESC LIMIT 1 OFFSET g * 0)) AS lake,
  sum((SELECT id FROM heap WHERE k = g ORDER BY id DESC LIMIT 1 OFFSET g * 0)) AS heap FROM generate_series(1, 99) g;
SELECT cache_of('SELECT (SELECT id FROM facts WHERE k = g ORDER BY id DESC LIMIT 1 OFFSET g * 0) FROM generate_series(1, 99) g');
SELECT sum((SELECT sum(id) FROM (SELECT id FROM facts ORDER BY id DESC LIMIT g * 30) s)) AS lake,
  sum((SELECT sum(id) FROM (SELECT id FROM heap ORDER BY id DESC LIMIT g * 30) s)) AS heap
FROM generate_series(1, 99) g;
-- Each search has a threshold of its own, which spares the Sort most rows.
CREATE FUNCTION compare_first(rest text, OUT is_same bool, OUT is_cached bool, OUT is_reduced bool)
LANGUAGE plpgsql AS $$
DECLARE
  query text := 'SELECT array_agg((g, id, a) ORDER BY g, id)::text
    FROM generate_series(0, 59) g LEFT JOIN LATERAL (SELECT id, a FROM %I WHERE %s) t ON true';
  ours text;
  theirs text;
  plan jsonb;
BEGIN
  EXECUTE format(query, 'series', rest) INTO ours;
  EXECUTE format(query, 'heap', rest) INTO theirs;
  EXECUTE 'EXPLAIN (ANALYZE, FORMAT json) ' || format(query, 'series', rest) INTO plan;
  is_same := ours = theirs;
  is_cached := plan @? '$.**."Rescan Cache Rows"';
  is_reduced := plan @? '$.** ? (@."Node Type" == "Foreign Scan" && @."Actual Rows" < 500)';
END $$;
CREATE TABLE series USING iceberg WITH (server = 'rescan_server') AS TABLE heap;
ANALYZE series;
SELECT rest, c.* FROM unnest(ARRAY[
  'm = g % 4 ORDER BY id DESC LIMIT 1 OFFSET g * 0', 'm = g % 3 ORDER BY k DESC, id LIMIT 2 OFFSET g / 9',
  'm = g % 3 ORDER BY d FETCH FIRST ROW WITH TIES', 'm = g % 3 AND id < g * 60 ORDER BY s COLLATE "C", id LIMIT 1 OFFSET g * 0',
  'm = g % 3 AND length(s) > 4 + g % 2 ORDER BY id LIMIT 3 OFFSET g * 0',
  'm = g % 3 ORDER BY id LIMIT CASE WHEN g <> 50 THEN 1 END',
  $$m = g % 3 AND s COLLATE "C" > CASE WHEN g = 50 THEN 'key 3' ELSE '' END ORDER BY id LIMIT 1 OFFSET g * 0$$]) rest, compare_first(rest) c;
-- A limit that is too high for a threshold needs one pass.  With two, a row is counted as removed only once.
CREATE FUNCTION first_rows(rest text) RETURNS text LANGUAGE sql AS $$
  SELECT string_agg(btrim(line), ', ')
  FROM public.explain_lines(format('SELECT * FROM generate_series(1, 1) g,
    LATERAL (SELECT id FROM series WHERE id > g AND length(s) > 6 %s OFFSET g * 0) t', rest), 'ANALYZE') line
  WHERE line ~ 'Rows Removed by Filter|Row Groups'
$$;
SELECT rest, first_rows(rest) FROM unnest('{ORDER BY m, ORDER BY m LIMIT 100000, ORDER BY m LIMIT 5000}'::text[]) rest;
-- Pushed-down aggregates and members of structs
SELECT sum((SELECT max(id) + count(*) + g FROM facts LIMIT g)) AS lake,
  sum((SELECT max(id) + count(*) + g FROM heap)) AS heap FROM generate_series(1, 99) g;
SELECT sum((SELECT max(id) + g FROM facts LIMIT g)) AS lake, sum((SELECT max(id) + g FROM heap)) AS heap
FROM generate_series(1, 99) g;
SELECT sum((SELECT sum((c).x) FROM facts WHERE k = g LIMIT g)) AS lake, sum((SELECT sum((c).x) FROM heap WHERE k = g)) AS heap,
  sum((SELECT sum(k) FROM facts WHERE (c).x = g LIMIT g)) AS lake, sum((SELECT sum(k) FROM heap WHERE (c).x = g)) AS heap
FROM generate_series(1, 99) g;

-- A parameter that changes rarely is a constant until it does.
SELECT (SELECT sum((SELECT sum(id) FROM facts WHERE k = g AND m = o LIMIT g)) FROM generate_series(1, 40) g) AS lake,
  (SELECT sum((SELECT sum(id) FROM heap WHERE k = g AND m = o)) FROM generate_series(1, 40) g) AS heap
FROM generate_series(0, 2) o;

-- Each version has its own rows.
SELECT (SELECT sum((SELECT count(*) FROM lake.at(NULL::facts, snapshot => snapshot_id) WHERE k = g LIMIT g + 1))
  FROM generate_series(0, 99) g) FROM lake.snapshots('facts') ORDER BY 1;

-- Cached rows keep their identity.
SET enable_hashjoin = off;
SET enable_mergejoin = off;
SET enable_material = off;
SET enable_memoize = off;
BEGIN;
INSERT INTO facts SELECT * FROM probes;
INSERT INTO heap SELECT * FROM probes;
SELECT cache_of('UPDATE facts SET m = g FROM generate_series(1, 90) g WHERE k = g');
UPDATE heap SET m = g FROM generate_series(1, 90) g WHERE k = g;
SELECT cache_of('DELETE FROM facts USING generate_series(50, 200) g WHERE k = g');
DELETE FROM heap USING generate_series(50, 200) g WHERE k = g;
SELECT cache_of('SELECT (SELECT id FROM facts WHERE k = g LIMIT 1 FOR UPDATE) FROM generate_series(1, 90) g');
COMMIT;
(TABLE facts EXCEPT ALL TABLE heap) UNION ALL (TABLE heap EXCEPT ALL TABLE facts);
RESET enable_hashjoin;
RESET enable_mergejoin;
RESET enable_material;
RESET enable_memoize;

-- A value that does not fit its column fails only a rescan that asks for it.
CREATE FOREIGN TABLE narrow (id smallint, k int) SERVER rescan_server
  OPTIONS (namespace 'rescan_cache', "table" 'facts');
INSERT INTO facts (id, k) VALUES (100000, 1000);
SELECT cache_of('SELECT (SELECT max(id) FROM narrow WHERE k = g LIMIT g) FROM generate_series(1, 99) g');
\set VERBOSITY sqlstate
SELECT max((SELECT max(id) FROM narrow WHERE k = g LIMIT g)) FROM generate_series(1, 1000) g;
-- The same if the reader rejects it.  This file has the columns k and t, an
-- INT96 timestamp, which has a fraction of a microsecond where k is 2.
\set file :work '/rescan_int96.parquet'
SELECT lo_from_bytea(0, decode('
UEFSMRUGFRQVFFwVBBUAFQQVABUEFQASHAAAAAQBAQAAAAIAAAAVBhU0FTRcFQQVABUEFQAVBBUA
EhwAAAAEAQAAAAAAAAAAjD0lAAEAAAAAAAAAjD0lABUEGTw1ABgGc2NoZW1hFQQAFQIlAhgBawAV
BiUCGAF0ABYEGRwZLCYAHBUCGSUGABkYAWsVABYEFkQWRCYISRwVABUAFQIAPCkGGSYABAAAACYA
HBUGGSUGABkYAXQVABYEFmQWZCZMSRwVABUAFQIAPCkGGSYABAAAABaoARYEJggWqAEAKCBwYXJx
dWV0LWNwcC1hcnJvdyB2ZXJzaW9uIDI3LjAuMBksHAAAHAAAALEAAABQQVIx', 'base64')) AS object \gset
SELECT lo_export(:object, :'file'), lo_unlink(:object);
CREATE FOREIGN TABLE stamps () SERVER rescan_server OPTIONS (format 'parquet', location :'file');
SELECT sum((SELECT count(t) FROM stamps WHERE k = g % 2 LIMIT g)) FROM generate_series(1, 100) g;
SELECT sum((SELECT count(t) FROM stamps WHERE k = g / 50 LIMIT g)) FROM generate_series(1, 100) g;
\set VERBOSITY default

-- A member shares its input with the key, but only until the cache is filled.
CREATE FOREIGN TABLE documents (a jsonb, b jsonb, c jsonb, n int, list int[], p pair) SERVER rescan_server
  OPTIONS (namespace 'rescan_cache', "table" 'documents', create_if_missing 'true');
INSERT INTO documents SELECT '{"x": "a"}', jsonb_build_object('x', g), '{"x": "c"}', g, ARRAY[g, 1], (g, '')::pair
  FROM generate_series(1, 3000) g;
CREATE FOREIGN TABLE aliased (key text OPTIONS (column_name 'b'), a jsonb, b jsonb, c jsonb, n int, list int[])
  SERVER rescan_server OPTIONS (namespace 'rescan_cache', "table" 'documents');
SELECT count(*) FROM generate_series(1, 200) g, format('{"x": %s}', g) wanted
  WHERE (SELECT concat(a ->> 'x', b ->> 'x', c ->> 'x') FROM aliased WHERE key = wanted LIMIT g) = 'a' || g || 'c'
    AND (SELECT sum(n + e) FROM aliased, unnest(list) e WHERE key = wanted LIMIT g) = 3 * g + 1;
-- Members that share an input can precede one that only a filter or a sort needs.
SELECT b ->> 'y' AS y, b ->> 'x' AS x FROM documents WHERE c ->> 'x' = 'c' AND n = 7;
SELECT a ->> 'y' AS y, a ->> 'x' AS x, (p).x FROM documents ORDER BY 3 DESC LIMIT 1;

-- An underestimated join does not lead to lookups, but a selective one does.
CREATE FOREIGN TABLE big (id int, v int, w text, x text) SERVER rescan_server
  OPTIONS (namespace 'rescan_cache', "table" 'big', create_if_missing 'true', partition_by 'truncate(5000, id)');
INSERT INTO big SELECT g, g, chr(97 + g % 26), chr(97 + g % 26) FROM generate_series(1, 99999) g;
CREATE TABLE links AS SELECT g AS a, g AS b FROM generate_series(1, 5000) g;
CREATE FUNCTION uses_lookups(query text) RETURNS bool LANGUAGE sql
  RETURN EXISTS (SELECT FROM public.explain_lines(query) line WHERE line ~ 'Pushed Filter');
-- Without statistics, the guesses for several columns are not simply multiplied.
SELECT substring(line, 'rows=\d+') FROM public.explain_lines($$SELECT * FROM big WHERE w = 'w' AND x = 'w'$$, 'COSTS') line LIMIT 1;
ANALYZE big, links;
SELECT uses_lookups('SELECT v FROM links l JOIN links r USING (a, b) LEFT JOIN big ON id = l.a + r.b');
SELECT uses_lookups('SELECT v FROM links l JOIN links r USING (a) JOIN big ON id = l.b WHERE r.b = 7');

SET client_min_messages = warning;
DROP SCHEMA rescan_cache CASCADE;
DROP SERVER rescan_server;
DELETE FROM lake.iceberg_tables WHERE table_namespace = 'rescan_cache';
DELETE FROM lake.iceberg_namespace_properties WHERE namespace = 'rescan_cache';

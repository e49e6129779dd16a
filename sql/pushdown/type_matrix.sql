-- Crosses the types of doc/types.md with the types that they can be compared with, and checks the
-- answers against a heap table, and which files were read.
\getenv work LAKE_WORK
\set here :work '/type_matrix'
CREATE SERVER type_matrix FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'type_matrix');
CREATE SCHEMA type_matrix;
SET search_path = type_matrix;
SET lakefdw.default_server = type_matrix;
SET client_min_messages = warning;
SET TimeZone = 'Europe/Berlin';
SET DateStyle = ISO;
SET IntervalStyle = postgres;
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql

-- The labels are not in alphabetical order.
CREATE TYPE state AS ENUM ('f', 'e', 'd', 'c', 'b', 'a');
CREATE DOMAIN code AS varchar(10);
CREATE DOMAIN moment AS timestamptz(3);
CREATE DOMAIN quantity AS smallint CHECK (VALUE >= 0);
CREATE DOMAIN amount AS quantity;

-- Every value rises with n, which is the number of the file.  The clock changes on day 4.
CREATE TABLE types (id serial, family text, name text, value text);
INSERT INTO types (family, name, value)
SELECT family, unnest(names), value FROM (VALUES
  ('number', '{smallint, integer, bigint, real, double precision, "numeric(12,2)", amount, numeric}'::text[], 'n'),
  ('time', '{date, timestamp, timestamp(0), timestamptz, timestamptz(3), moment}', $$date '2025-03-26' + n$$),
  ('string', '{text, varchar, varchar(255), char(4), code, name}', $$'k' || n$$),
  ('clock', '{time, time(0), timetz, interval}', $$'0' || n || ':00'$$),
  ('boolean', '{boolean}', 'n >= 4'),
  ('enum', '{state}', $$chr(ascii('f') - n)$$),
  ('binary', '{bytea}', $$'k' || n$$),
  ('uuid', '{uuid}', $$repeat(n::text, 32)$$),
  ('network', '{inet}', $$'10.0.0.' || n$$),
  ('json', '{jsonb}', 'n::text')) families (family, names, value);
SELECT string_agg(format('c%s %s', id, name), ', ' ORDER BY id) AS columns,
  string_agg(format('(%s)::%s', value, name), ', ' ORDER BY id) AS values FROM types \gset
CREATE TABLE heap (n int, :columns);
INSERT INTO heap SELECT n, :values FROM generate_series(0, 5) n, generate_series(1, 3);
INSERT INTO heap VALUES (NULL);
CREATE PROCEDURE fill(rel text) LANGUAGE plpgsql AS $$
BEGIN
  FOR file IN 0..5 LOOP
    EXECUTE format('INSERT INTO %s SELECT * FROM heap WHERE coalesce(n, 5) = %s', rel, file);
    COMMIT;
  END LOOP;
END $$;
CREATE TABLE lake (LIKE heap) USING iceberg;
CALL fill('lake');

-- Returns "exact" or "widened" if a query reads at most so many files, and otherwise "none".
CREATE FUNCTION skipping(query text, rel text, files int) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  plan jsonb;
  scan jsonb;
BEGIN
  IF answer(query, rel) <> answer(query, 'heap') OR answer(query, 'heap') !~ '^\(' THEN
    RETURN 'WRONG: ' || query;
  END IF;
  EXECUTE 'EXPLAIN (ANALYZE, FORMAT json) ' || replace(query, '@', rel) INTO plan;
  scan := jsonb_path_query_first(plan, 'strict $.** ? (exists (@."Files Total"))');
  RETURN CASE
    WHEN (scan ->> 'Files Total')::int -
      (SELECT sum(value::int) FROM jsonb_each_text(scan) WHERE key ~ '^Files Skipped') > files THEN 'none'
    WHEN scan ? 'Widened Filter' THEN 'widened'
    ELSE 'exact' END;
END $$;

-- Each condition matches the last two files at most.  A widened one may read another.
CREATE TABLE conditions (kind text, condition text);
INSERT INTO conditions VALUES
  ('=', '%1$s = ANY (ARRAY[%2$s, NULL])'), ('=', 'NOT %2$s <> %1$s'),
  ('=', '%1$s = (SELECT %2$s)'), ('<', '%2$s%3$s <= %1$s'), ('<', '%1$s > ALL (ARRAY[%2$s%3$s])');
CREATE FUNCTION literal(type types) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  result text;
BEGIN
  EXECUTE format('SELECT c%s::text FROM heap WHERE n = 4', type.id) INTO result;
  RETURN format('%L::%s', result, type.name);
END $$;
CREATE FUNCTION matrix(rel text, OUT id int, OUT line text) RETURNS SETOF record LANGUAGE sql AS $$
  WITH results AS (
    SELECT c.id, c.name, kind, l.id AS other_id, l.name AS other,
      string_agg(DISTINCT skipping(query, rel, 3), ', ') AS result
    FROM types c JOIN types l USING (family), conditions,
      concat('SELECT count(*), sum(n) FROM @ WHERE ', format(condition, 'c' || c.id, literal(l),
        CASE family WHEN 'string' THEN ' COLLATE "C"' END)) query
    WHERE answer(query, 'heap') !~ '^(42883|42725|42804)'
    GROUP BY c.id, c.name, kind, l.id, l.name),
  grouped AS (
    SELECT id, name, kind, result, string_agg(other, ', ' ORDER BY other_id) AS others,
      count(*) OVER (PARTITION BY id, kind) AS results
    FROM results GROUP BY id, name, kind, result)
  SELECT id, format('%s %s: %s', name, kind,
    string_agg(result || CASE WHEN results > 1 THEN ' for ' || others ELSE '' END, '; ' ORDER BY result))
  FROM grouped GROUP BY id, name, kind
$$;
CREATE TABLE iceberg_results AS SELECT * FROM matrix('lake');
SELECT line FROM iceberg_results ORDER BY id, line COLLATE "C" DESC;

\echo == null tests, top-N, max and joins
CREATE FUNCTION fast_paths(rel text, OUT id int, OUT line text) RETURNS SETOF record LANGUAGE sql AS $$
  SELECT id, concat_ws(' | ', name,
    skipping(format('SELECT count(*) FROM @ WHERE c%s IS NULL', id), rel, 1),
    skipping(format('SELECT c%s FROM @ ORDER BY %s DESC NULLS LAST LIMIT 2', id, key), rel, 2),
    CASE WHEN family NOT IN ('boolean', 'binary', 'uuid', 'json') AND name <> 'name' THEN
      skipping(format('SELECT max(%s) FROM @', key), rel, 2) ELSE '-' END,
    skipping(format('SELECT count(*) FROM @ l JOIN fourth USING (c%s)', id), rel, 2))
  FROM types, concat('c', id, CASE family WHEN 'string' THEN ' COLLATE "C"' END) key
$$;
-- Make vectorized hash joins the cheapest choice.
SET cpu_tuple_cost = 100;
SET cpu_operator_cost = 25;
SET jit = off;
SET enable_nestloop = off;
SET enable_mergejoin = off;
CREATE TABLE fourth AS SELECT * FROM heap WHERE n = 4 LIMIT 1;
ANALYZE fourth;
INSERT INTO iceberg_results SELECT * FROM fast_paths('lake') ORDER BY id RETURNING line;

\echo == differences in other kinds of table
CREATE FUNCTION differences(rel text) RETURNS SETOF text LANGUAGE sql AS $$
  SELECT line FROM (SELECT * FROM matrix(rel) UNION SELECT * FROM fast_paths(rel)
                    EXCEPT TABLE iceberg_results) d ORDER BY id, line COLLATE "C"
$$;
SELECT FROM lake.create_tag('lake', 'filled');
CREATE VIEW tagged AS SELECT * FROM lake.at(NULL::lake, ref => 'filled');
SELECT differences('tagged');
\echo == a mirror
CREATE TABLE source (LIKE heap);
SELECT FROM lake.mirror('source', 'type_matrix', '{"partition_by": "n"}');
INSERT INTO source SELECT * FROM heap WHERE n IS NOT NULL;
CALL lake.refresh_mirrors('source');
INSERT INTO source VALUES (NULL);
SELECT differences('source_lake');

\echo == Delta Lake, which has neither times of day nor UUIDs
SELECT string_agg('DROP c' || id, ', ') AS drops FROM types WHERE family IN ('clock', 'uuid') \gset
DELETE FROM types WHERE family IN ('clock', 'uuid');
ALTER TABLE heap :drops;
CREATE TABLE delta (LIKE heap) USING delta;
CALL fill('delta');
SELECT differences('delta');

\echo == other types that can read a lake type
CREATE TABLE stored (n int, i int, l bigint, f real, m numeric(9,2), d date, s text) USING iceberg;
CREATE FOREIGN TABLE declared (n int, i2 smallint OPTIONS (column_name 'i'),
  i8 bigint OPTIONS (column_name 'i'), fi float8 OPTIONS (column_name 'i'),
  ni numeric(3) OPTIONS (column_name 'i'), l2 smallint OPTIONS (column_name 'l'),
  l4 int OPTIONS (column_name 'l'), nl numeric OPTIONS (column_name 'l'), f float8, m numeric(2),
  d timestamp, s bytea) SERVER type_matrix OPTIONS ("table" 'stored');
SELECT format($$INSERT INTO stored VALUES (%1$s, %1$s, %1$s, %1$s, %1$s, date '2025-03-26' + %1$s, %1$s)$$, n)
FROM generate_series(0, 5) n \gexec
ALTER TABLE heap RENAME TO first_heap;
CREATE TABLE heap AS TABLE declared;
SELECT condition, skipping('SELECT sum(n) FROM @ WHERE ' || condition, 'declared', 2)
FROM unnest(ARRAY['i2 > 3', 'i8 > 3.5', 'fi > 3.5', 'ni > 3', 'l2 > 3', 'l4 > 3.5::float8', 'nl > 3',
  'f > 3', 'm > 3', $$d > '2025-03-29 12:00'$$, $$d > timestamptz '2025-03-30 00:00'$$, $$s > '3'$$,
  $$s > '\xff'$$]) condition;

SET client_min_messages = error;
DROP SCHEMA type_matrix CASCADE;
DROP SERVER type_matrix CASCADE;

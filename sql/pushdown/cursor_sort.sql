-- A sorted cursor returns its first rows without sorting the whole table.
\getenv work LAKE_WORK
\set here :work '/cursor_sort'
CREATE SERVER cursor_sort FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'cursor_sort');
CREATE SCHEMA cursor_sort;
SET search_path = cursor_sort;
SET jit = off;
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql

-- The files overlap in all columns but id and run.
CREATE TABLE heap AS
SELECT g AS id, g / 300 AS run, CASE WHEN g % 40 > 0 THEN hashint4(g) % 900 END AS k,
  CASE g % 500 WHEN 0 THEN 'NaN' WHEN 1 THEN '-0' WHEN 2 THEN NULL ELSE g % 1000::int - 3.0::float8 END AS f,
  repeat('x', 20) || g % 7000 AS s
FROM generate_series(1, 70000) g;
CREATE TABLE lake (LIKE heap) USING iceberg WITH (server = cursor_sort, "write.parquet.page-row-limit" = '1000');
INSERT INTO lake SELECT * FROM heap WHERE id > 20000;
INSERT INTO lake SELECT * FROM heap WHERE id <= 20000;
CALL on_both('DELETE FROM @ WHERE id BETWEEN 5 AND 600 OR id % 1001 = 0');

-- Returns the rows of some FETCH commands on the cursor c.
CREATE FUNCTION fetched(VARIADIC moves text[]) RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE
  move text;
  r record;
BEGIN
  FOREACH move IN ARRAY moves LOOP
    FOR r IN EXECUTE format('FETCH %s FROM c', move) LOOP
      RETURN NEXT r::text;
    END LOOP;
  END LOOP;
END $$;
CREATE FUNCTION walk(query text, relation text, moves text[]) RETURNS text[] LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE 'DECLARE c CURSOR FOR ' || replace(query, '@', relation);
  moves := ARRAY(SELECT fetched(VARIADIC moves));
  EXECUTE 'CLOSE c';
  RETURN moves;
END $$;
CREATE FUNCTION has_node(query text) RETURNS bool LANGUAGE sql
  RETURN coalesce(properties('DECLARE c CURSOR FOR ' || query, '{Custom Plan Provider}') ~ 'LakeCursorSort', false);
CREATE FUNCTION check_cursor(query text, moves text[] DEFAULT
  '{BACKWARD 1, 3, BACKWARD 5, 1100, BACKWARD 300, ABSOLUTE 8100, 200, BACKWARD 400, LAST, 1, 1, BACKWARD 2, ABSOLUTE 2, 1}')
RETURNS text LANGUAGE sql RETURN (
  SELECT format('%s: node %s, %s rows, %s', query, has_node(query), cardinality(l), CASE WHEN l = h THEN 'same' ELSE 'WRONG' END)
  FROM walk(query, 'lake', moves) l, walk(query, 'heap', moves) h);

SELECT check_cursor('SELECT id FROM @ ' || q) FROM unnest(ARRAY[
  'ORDER BY id', 'ORDER BY run DESC, -id', 'WHERE id < 20000 ORDER BY k NULLS FIRST, id', 'WHERE id < 20000 ORDER BY f DESC, id',
  'WHERE id < 15000 ORDER BY s COLLATE "C", id', 'WHERE id < 15000 ORDER BY s DESC, id']) q;

\echo == fewer rows than expected, and plans without the node
SELECT check_cursor('SELECT id FROM @ ' || q) FROM unnest(ARRAY[
  'WHERE nullif(id, 0) < 700 ORDER BY id', 'WHERE nullif(id, 0) < 0 ORDER BY id', 'WHERE nullif(id, 0) < 1622 ORDER BY id',
  'WHERE id < 900 ORDER BY id']) q;
SELECT q, has_node('SELECT id FROM @ ' || q) FROM unnest(ARRAY[
  'ORDER BY -id', 'WHERE random() < 2 ORDER BY id', 'ORDER BY id FOR UPDATE', 'ORDER BY id LIMIT 20000']) q;

\echo == below other nodes
SELECT check_cursor(q, '{1500}') FROM unnest(ARRAY[
  'SELECT id, generate_series(1, 2) FROM @ ORDER BY id',
  'SELECT id FROM (SELECT id FROM @ UNION ALL SELECT k FROM @ WHERE id < 999) u ORDER BY id']) q;

\echo == each tied row comes once, and keeps its place, also on disk and after COMMIT
SET work_mem = '64kB';
BEGIN;
DECLARE c SCROLL CURSOR WITH HOLD FOR SELECT run, id FROM lake WHERE id < 12000 ORDER BY run;
CREATE TABLE seen AS SELECT ARRAY(SELECT fetched('2000')) AS head;
SELECT head = ARRAY(SELECT r FROM fetched('1', 'BACKWARD ALL') WITH ORDINALITY f (r, n) WHERE n > 1 ORDER BY n DESC) FROM seen;
COMMIT;
CREATE TABLE held AS SELECT * FROM fetched('ALL') WITH ORDINALITY f (r, n);
CLOSE c;
SELECT head = ARRAY(SELECT r FROM held WHERE n <= 2000 ORDER BY n) FROM seen;
SELECT ARRAY(SELECT r FROM held ORDER BY r) = ARRAY(SELECT (run, id)::text FROM heap WHERE id < 12000 ORDER BY 1);
RESET work_mem;
BEGIN;
DECLARE c NO SCROLL CURSOR WITH HOLD FOR SELECT id FROM lake WHERE id < 12000 ORDER BY id;
FETCH 1 FROM c;
COMMIT;
SELECT ARRAY(SELECT fetched('ALL')) = ARRAY(SELECT ROW(id)::text FROM heap WHERE id > 1 AND id < 12000 ORDER BY id);
CLOSE c;

\echo == later passes see the changes that precede the cursor, and no others
BEGIN;
CALL on_both('UPDATE @ SET id = -id WHERE id % 1000 = 3');
CALL on_both('INSERT INTO @ (id) VALUES (5), (5005), (NULL)');
CREATE TABLE expected AS SELECT ARRAY(SELECT ROW(id)::text FROM heap ORDER BY id LIMIT 9000) AS rows;
DECLARE c CURSOR FOR SELECT id FROM lake ORDER BY id;
FETCH 1 FROM c;
DELETE FROM lake WHERE id % 2 = 0;
INSERT INTO lake (id) VALUES (2000), (8500);
SELECT rows[2:] = ARRAY(SELECT fetched('8999')) FROM expected;
ROLLBACK;

\echo == a SET after the first row changes nothing
SET cursor_sort.least = 3000;
CREATE FUNCTION least_id() RETURNS int STABLE LANGUAGE plpgsql AS $$BEGIN RETURN current_setting('cursor_sort.least'); END$$;
CREATE FUNCTION walk_past_set(query text, relation text) RETURNS text[] LANGUAGE plpgsql AS $$
DECLARE
  rows text[];
BEGIN
  SET LOCAL cursor_sort.least = 3000;
  EXECUTE 'DECLARE c CURSOR FOR ' || replace(query, '@', relation);
  rows := ARRAY(SELECT fetched('1'));
  SET LOCAL cursor_sort.least = 10;
  rows := rows || ARRAY(SELECT fetched('9000'));
  EXECUTE 'CLOSE c';
  RETURN rows;
END $$;
SELECT has_node(q), walk_past_set(q, 'lake') = walk_past_set(q, 'heap') FROM unnest(ARRAY[
  'SELECT id FROM @ WHERE id > least_id() ORDER BY id', 'SELECT id FROM @ WHERE id % 50000 > least_id() ORDER BY id',
  'SELECT id, least_id() FROM @ ORDER BY id']) q;

\echo == a second bounded pass follows only if the first has skipped most rows
SELECT properties('DECLARE c CURSOR FOR SELECT id FROM @ ORDER BY ' || key, '{Actual Loops}', 'ANALYZE')
FROM unnest('{id, k}'::text[]) key;

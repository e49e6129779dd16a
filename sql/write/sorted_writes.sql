-- Writes follow the table's sort order.
\getenv work LAKE_WORK
\set here :work '/sorted_writes'
CREATE SERVER sorted_writes FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'sorted_writes');
CREATE SCHEMA sorted_writes;
SET search_path = sorted_writes;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on

\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/edit_metadata.psql

-- Counts the rows that differ from the heap table, and those that are not where
-- ORDER BY would put them within their file.
CREATE FUNCTION verify(name text, heap text, ordering text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  different bigint;
  misplaced bigint;
BEGIN
  EXECUTE format('SELECT count(*) FROM ((TABLE %1$s EXCEPT ALL TABLE %2$s) UNION ALL (TABLE %2$s EXCEPT ALL TABLE %1$s)) d', name, heap)
    INTO different;
  EXECUTE format('ALTER FOREIGN TABLE %s ADD _file text, ADD _pos bigint', name);
  EXECUTE format('SELECT count(*) FROM (SELECT rank() OVER (PARTITION BY _file ORDER BY %s, _pos) a,
    rank() OVER (PARTITION BY _file ORDER BY _pos) b FROM %s) r WHERE a <> b', ordering, name) INTO misplaced;
  RAISE 'undo';
EXCEPTION WHEN raise_exception THEN
  RETURN (SELECT format('%s different, %s misplaced, %s files, order %s', different, misplaced, count(*), array_agg(DISTINCT sort_order_id))
          FROM lake.data_files(name::regclass));
END $$;

\echo == types, directions and transforms
CREATE TYPE pair AS (x int, y text[]);
\set columns 'b boolean, i int, l bigint, r real, f float8, n numeric(7,2), w numeric(38,0), ts timestamp, s text COLLATE "C", y bytea, u uuid, p pair, a pair[]'
CREATE TABLE typed (:columns);
INSERT INTO typed
SELECT h % 2 = 0, h >> g % 32, hashint8extended(g, 0) >> g % 64, h / 7.0, ('{NaN,Infinity,-Infinity,0,-1.5,1e-310,-2}'::float8[])[g % 8],
  h % 100000 / 100.0, h * 10::numeric ^ (g % 28), '1970-01-01'::timestamp + h % 200 * interval '1 hour',
  repeat('a', g % 20) || ('{"",b,B}'::text[])[abs(h) % 4], substr(int4send(h & 50529027), g % 6), md5(g::text)::uuid,
  CASE WHEN g % 5 > 0 THEN (nullif(h % 9, 0), ARRAY[g::text, NULL])::pair END, array_fill((g, '{}')::pair, ARRAY[g % 3])
FROM generate_series(1, 400) g, hashint4(g) h;
INSERT INTO typed DEFAULT VALUES;
CREATE TABLE orders (id serial, sort_by text, ordering text);
INSERT INTO orders (sort_by) VALUES ('b DESC, i'), ('l DESC NULLS LAST'), ('f NULLS FIRST, r DESC'), ('w'), ('s DESC, n'), ('y, u');
INSERT INTO orders (sort_by, ordering) VALUES
  ('day(ts) DESC, truncate(2, s), i', 'ts::date DESC, left(s, 2), i'), ('p.x, y DESC', '(p).x, y DESC');
\set ECHO none
SELECT format('CALL make(%L, %L, %L)', 't' || id, :'columns', format(', sort_by %L', sort_by)),
  format('INSERT INTO t%s TABLE typed', id) FROM orders \gexec
\set ECHO all
SELECT sort_by, verify('t' || id, 'typed', coalesce(ordering, sort_by)) FROM orders ORDER BY id;
CALL make('floats', 'f float8', $$, sort_by 'f'$$, '{"write.metadata.metrics.default": "none"}');
COPY floats FROM stdin;
-NaN
0
\N
-0
Infinity
\.
SELECT array_agg(f) FROM floats;
-- A sort column has bounds in spite of the default.
SELECT lower_bounds IS NOT NULL FROM lake.files('floats');

\echo == more rows than fit in memory
SET lakefdw.write_memory = '1MB';
CREATE TABLE heap AS SELECT g AS id, hashint4(g) % 5000 AS k, md5(g::text) AS s FROM generate_series(1, 20000) g;
CALL make('big', 'id int, k int, s text', $$, sort_by 'k DESC', partition_by 'bucket(3, id)', format_version '3'$$,
  '{"write.update.mode": "copy-on-write"}');
CREATE VIEW temp_files AS SELECT count(*) FROM pg_ls_tmpdir() WHERE name LIKE 'pgsql_tmp' || pg_backend_pid() || '.%';
SET temp_file_limit = '300kB';
SELECT left(try('INSERT INTO big TABLE heap'), 5);
RESET temp_file_limit;
TABLE temp_files;
BEGIN;
INSERT INTO big TABLE heap;
TABLE temp_files;
COMMIT;
SELECT verify('big', 'heap', 'k DESC');

\echo == copy-on-write keeps the order and the row ids
CREATE FOREIGN TABLE lineage (id int, _row_id bigint) SERVER sorted_writes OPTIONS (namespace 'n', "table" 'big');
CREATE TABLE ids AS TABLE lineage;
UPDATE big SET k = -k WHERE id % 100 = 0;
UPDATE heap SET k = -k WHERE id % 100 = 0;
SELECT verify('big', 'heap', 'k DESC');
SELECT count(*) FROM lineage NATURAL JOIN ids;

\echo == cursors, savepoints and changes to pending rows
CREATE FUNCTION on_both(statement text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE replace(statement, '@', 'big');
  EXECUTE replace(statement, '@', 'heap');
END $$;
BEGIN;
SELECT on_both('TRUNCATE @; INSERT INTO @ VALUES (-1, 1), (-2, 2), (-3, 3)');
DECLARE c CURSOR FOR SELECT id FROM big;
FETCH c;
SELECT on_both('INSERT INTO @ SELECT g, hashint4(g) % 999, md5(g::text) FROM generate_series(1, 9000) g');
SAVEPOINT s;
SELECT on_both('UPDATE @ SET k = id');
INSERT INTO big SELECT g, 1 / (9000 - g), md5(g::text) FROM generate_series(1, 9000) g;
ROLLBACK TO s;
SELECT on_both('UPDATE @ SET k = -k WHERE id % 3 <> 0; DELETE FROM @ WHERE id % 7 = 0');
FETCH ALL c;
CLOSE c;
SELECT count(on_both('INSERT INTO @ SELECT -g, g, repeat(''x'', 1000) FROM generate_series(1, 50) g')) FROM generate_series(1, 20);
SELECT on_both('DELETE FROM @ WHERE id = -2');
COMMIT;
SELECT regexp_replace(verify('big', 'heap', 'k DESC'), '\d+ files, ', '');
TABLE temp_files;
RESET lakefdw.write_memory;

\echo == an order that cannot be evaluated is neither followed nor recorded
CALL make('odd', 'id int', $$, sort_by 'id'$$);
CALL edit('odd', '{sort-orders,-1,fields,0,transform}', '"hilbert"');
INSERT INTO odd VALUES (2), (1);
SELECT verify('odd', 'odd', 'id');

SET client_min_messages = warning;
DROP SCHEMA sorted_writes CASCADE;
DROP SERVER sorted_writes;

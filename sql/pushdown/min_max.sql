-- min and max are found from bounds, reading as little as possible.
\getenv work LAKE_WORK
\set here :work '/min_max'
CREATE SERVER min_max FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'min_max');
CREATE SCHEMA min_max;
SET search_path = min_max;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/edit_metadata.psql
\i :srcdir/sql/include/twins.psql

\i :srcdir/sql/include/ordered_table.psql

CREATE FUNCTION show(query text) RETURNS text LANGUAGE sql RETURN query || ' => ' || compare(query, :'counters', 'ANALYZE');
CREATE VIEW all_types AS
  SELECT show(format('SELECT min(%1$s), max(%1$s) FROM @', key)) FROM keys WHERE key NOT IN ('b', 'u', 'y')
  UNION ALL SELECT show('SELECT bool_and(b), bool_or(b), count(*) FROM @');
TABLE all_types;
SELECT show(q) FROM unnest(ARRAY[
  'SELECT count(*), max(id) - min(id), min(id), max(DISTINCT n) FROM @', 'SELECT min(icu COLLATE "C") FROM @',
  'SELECT min(id) FILTER (WHERE few = 1) FROM @', 'SELECT min(id), sum(id) FROM @', 'SELECT max(-id) FROM @',
  'SELECT max(id) FROM @ HAVING max(id) < 0', 'SELECT max(id) FROM @ WHERE few = 1']) q;
SELECT compare('SELECT (SELECT max(v) || count(*) || k || min(id) FROM @) FROM generate_series(1, 3) k', '{Pushed Aggregate}');

\echo == deletes, pending changes and time travel
SELECT snapshot_id AS original FROM lake.refs('lake') \gset
BEGIN;
CALL on_both('DELETE FROM @ WHERE id > 4500 OR id IN (1, 1500, 2500) OR n < -9900');
SELECT count(*) FILTER (WHERE show ~ 'WRONG') FROM all_types;
SAVEPOINT s;
CALL on_both($$INSERT INTO @ (id, nothing, s, f) VALUES (-1, 5, '', 'NaN')$$);
SELECT compare('SELECT min(id), max(nothing), min(s), max(f), count(*) FROM @', '{Pushed Aggregate}');
ROLLBACK TO s;
COMMIT;
TABLE all_types;
SELECT (SELECT (min(id), max(id), count(*))::text FROM lake.at(NULL::lake, s))
FROM (SELECT :original UNION ALL SELECT snapshot_id FROM lake.refs('lake')) v(s);
BEGIN;
CALL on_both('TRUNCATE @');
SELECT compare('SELECT min(id), max(s), count(*) FROM @', '{Pushed Aggregate}');
ROLLBACK;

\echo == a column that older files lack, and a cached plan whose column has become wider
CALL on_both('ALTER TABLE @ ADD later int');
SELECT compare('SELECT min(later), max(later) FROM @', '{Pushed Aggregate}');
CALL on_both('INSERT INTO @ (later) VALUES (3), (4)');
PREPARE cached AS SELECT min(later), max(later), max(id) FROM lake;
EXECUTE cached;
CALL edit('lake', '{schemas,-1,fields,-1,type}', '"long"');
EXECUTE cached;

\echo == privileges
CREATE ROLE min_max_reader;
CREATE VIEW highest AS SELECT max(n) FROM lake;
CREATE VIEW visible WITH (security_barrier) AS SELECT id FROM lake WHERE few = 1;
GRANT USAGE ON SCHEMA min_max TO min_max_reader;
GRANT SELECT (id) ON lake TO min_max_reader;
GRANT SELECT ON highest, visible TO min_max_reader;
SET ROLE min_max_reader;
SELECT max(id) FROM lake;
SELECT max(n) FROM lake;
SELECT show('TABLE highest');
SELECT show('SELECT max(id) FROM visible');
RESET ROLE;
DROP OWNED BY min_max_reader;
DROP ROLE min_max_reader;

-- ORDER BY ... LIMIT skips the rows and files that cannot be among the first.
\getenv work LAKE_WORK
\set here :work '/top_n'
CREATE SERVER top_n FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'top_n');
CREATE SCHEMA top_n;
SET search_path = top_n;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/edit_metadata.psql
\i :srcdir/sql/include/twins.psql

\i :srcdir/sql/include/ordered_table.psql

CREATE FUNCTION show(query text) RETURNS text LANGUAGE sql RETURN query || ' => ' || compare(query, :'counters', 'ANALYZE');
SELECT show('SELECT id FROM @ ' || q) FROM unnest(ARRAY[
  'ORDER BY ts DESC LIMIT 3', 'ORDER BY id LIMIT 2 OFFSET 1500', 'ORDER BY id::bigint DESC NULLS LAST LIMIT 1',
  'WHERE few = 2 ORDER BY id DESC LIMIT 3', $$WHERE lower(icu) IN ('a1700', 'a3400', 'a5100') ORDER BY id DESC LIMIT 2$$,
  'ORDER BY f DESC NULLS LAST LIMIT 1', 'ORDER BY f DESC LIMIT 2', 'ORDER BY id USING > LIMIT 1', 'ORDER BY id LIMIT 0',
  'ORDER BY id DESC LIMIT NULL', 'ORDER BY id DESC LIMIT 100000',
  $$WHERE icu LIKE 'a%' ORDER BY icu LIMIT 2$$, 'ORDER BY icu COLLATE "C" LIMIT 2', 'ORDER BY -id LIMIT 1', 'WHERE random() < 2 ORDER BY id LIMIT 1',
  'WHERE 1 / (id - 1) < 9 ORDER BY id DESC LIMIT 1', 'ORDER BY id DESC LIMIT 1 FOR UPDATE']) q;
SELECT compare('SELECT count(*) FROM (SELECT * FROM @ ORDER BY few DESC OFFSET 5 FETCH FIRST 2 ROWS WITH TIES) s', '{Top-N Key}');
SELECT show('SELECT id FROM @ ORDER BY id DESC OFFSET 5 FETCH FIRST 2 ROWS WITH TIES');
SELECT show('SELECT 1 / (id - 1) FROM @ ORDER BY id DESC LIMIT 1');
-- A cast to text cannot fail, but one from text can.
CREATE TYPE parity AS ENUM ('even', 'odd');
CREATE TABLE labeled (id int, parity parity, code char(2)) USING iceberg WITH (server = top_n);
INSERT INTO labeled VALUES (1, 'odd', 'a'), (2, 'even', 'b');
SELECT properties('SELECT parity::text, code::text FROM labeled ORDER BY id DESC LIMIT 1', '{Top-N Key}');
SELECT show(format('SELECT %s FROM @ ORDER BY id DESC LIMIT 1', output))
FROM unnest('{u::text, n::varchar, b::text, "(1 / (id - 1))::text", n::text::int}'::text[]) output;
SELECT show('SELECT DISTINCT ON (few) few, id FROM @ ORDER BY few, id LIMIT 2');
SELECT show('SELECT id, count(*) OVER (ORDER BY id DESC ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING) FROM @ ORDER BY id DESC LIMIT 1');
-- The Sort receives few rows.
SELECT properties('SELECT * FROM @ ORDER BY ts DESC LIMIT 3', '{Actual Rows}', 'ANALYZE') !~ ': \d\d';

\echo == every type and direction
CREATE FUNCTION check_all(conditions text[], OUT queries bigint, OUT wrong text) LANGUAGE sql AS $$
  SELECT count(*), min(q) FILTER (WHERE answer(q, 'lake') <> answer(q, 'heap'))
  FROM keys, unnest(ARRAY['', 'DESC', 'NULLS FIRST', 'DESC NULLS LAST']) direction, unnest(conditions) c,
    format('SELECT id FROM @ WHERE %s ORDER BY %s %s, id DESC LIMIT %s', c, key, direction, 1 + abs(hashtext(key || direction || c)) % 40) q
$$;
SELECT * FROM check_all('{true, few > 1, sparse > few}');

\echo == parameters, rescans and cursors
SET plan_cache_mode = force_generic_plan;
PREPARE latest(int, int) AS SELECT array(SELECT id FROM lake ORDER BY id DESC LIMIT $1 OFFSET $2);
EXECUTE latest(1, 0);
EXECUTE latest(3, 2000);
EXECUTE latest(NULL, 5998);
RESET plan_cache_mode;
SELECT compare($$SELECT (SELECT sum(id) FROM (SELECT id FROM @ ORDER BY id DESC LIMIT k) s) FROM unnest('{1,1500,NULL,2,2}'::int[]) k$$);
SELECT compare($$SELECT (SELECT sum(id) FROM (SELECT id FROM @ ORDER BY id DESC LIMIT k) s) FROM unnest('{NULL,1,1500}'::int[]) k$$);
SELECT compare($$SELECT (SELECT sum(id) FROM (SELECT id FROM @ ORDER BY id FETCH FIRST (k) ROWS WITH TIES) s) FROM unnest('{1,1500,2}'::int[]) k$$);
SELECT compare($$SELECT (SELECT id FROM @ WHERE id < k ORDER BY id DESC LIMIT 1) FROM unnest('{5000,10,3000}'::int[]) k$$);
SELECT compare($$SELECT (SELECT id FROM @ WHERE nullif(id, -1) < k ORDER BY id DESC LIMIT 1) FROM unnest('{5000,10,3000}'::int[]) k$$);
BEGIN;
DECLARE c SCROLL CURSOR FOR SELECT id FROM lake ORDER BY ts DESC LIMIT 3;
FETCH 2 c;
FETCH ABSOLUTE 1 c;
FETCH LAST c;
COMMIT;

\echo == partitions and parallel workers
CREATE TABLE parent (LIKE heap) PARTITION BY RANGE (id);
CREATE TABLE recent PARTITION OF parent FOR VALUES FROM (6001) TO (MAXVALUE);
ALTER TABLE parent ATTACH PARTITION lake FOR VALUES FROM (MINVALUE) TO (6001);
INSERT INTO recent (id, ts) VALUES (6001, '2030-01-01'), (6002, '2000-01-01');
SELECT show('SELECT id FROM parent ORDER BY ts DESC LIMIT 3');
SELECT show('SELECT id, n * 2 FROM parent ORDER BY ts LIMIT 3');
ALTER TABLE parent DETACH PARTITION lake;
BEGIN;
SET LOCAL parallel_setup_cost = 0;
SET LOCAL parallel_tuple_cost = 0;
SET LOCAL min_parallel_table_scan_size = 0;
SELECT compare(q, '{Node Type,Top-N Key}') FROM unnest(ARRAY[
  'SELECT id FROM @ ORDER BY ts DESC LIMIT 3', 'SELECT id FROM @ WHERE sparse > few ORDER BY n, id LIMIT 3', 'SELECT id FROM @ ORDER BY n, id']) q;
ROLLBACK;

\echo == deletes, pending changes and time travel
SELECT snapshot_id AS original FROM lake.refs('lake') \gset
BEGIN;
CALL on_both('DELETE FROM @ WHERE id > 5500 OR id % 1000 < 300');
CALL on_both($$INSERT INTO @ (id, ts, n, s) VALUES (7000, '2000-01-01', 1e6, ''), (7001, '2040-01-01', -1e6, 'z')$$);
SELECT * FROM check_all('{true}');
COMMIT;
SELECT * FROM check_all('{length(icu) > few}');
SELECT show(format('SELECT id FROM lake.at(NULL::lake, %s::bigint) ORDER BY id DESC LIMIT 2', :original)) ~ '=> \(6000\)\(5999\) . Top-N Key';

\echo == rows behind a security barrier do not count, and skipped files are not shown
CREATE ROLE top_n_reader;
CREATE VIEW visible WITH (security_barrier) AS SELECT id, ts FROM lake WHERE lower(icu) IN ('a400', 'a2400', 'a4400');
CREATE VIEW latest AS SELECT id FROM lake ORDER BY n DESC LIMIT 1;
GRANT USAGE ON SCHEMA top_n TO top_n_reader;
GRANT SELECT ON visible, latest TO top_n_reader;
SET ROLE top_n_reader;
SELECT show('SELECT id FROM visible ORDER BY ts DESC LIMIT 2');
SELECT show('TABLE latest');
RESET ROLE;
DROP OWNED BY top_n_reader;
DROP ROLE top_n_reader;

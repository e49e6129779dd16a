-- ORDER BY ... LIMIT reads the pages with the best bounds first, and skips the others.
\getenv work LAKE_WORK
\set here :work '/top_n_pages'
CREATE SERVER top_n_pages FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'top_n_pages');
CREATE SCHEMA top_n_pages;
SET search_path = top_n_pages;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/edit_metadata.psql
\i :srcdir/sql/include/twins.psql

-- One row group of 41 pages, of which the last has three rows.  The pages of "wide" end elsewhere.
\set columns 'id int, ts timestamptz, falling numeric(9,2), late int, runs int, day date, holes bigint, f float8, s text COLLATE "C", scattered int, few int, wide text, list int[]'
CREATE TABLE heap (:columns);
INSERT INTO heap
SELECT g, timestamptz '2026-01-01' + g * interval '10 s', -g / 100.0, CASE WHEN g % 37 = 0 THEN g / 9 ELSE g END, (g + 700) % 1500,
  date '2026-01-01' + g / 270, CASE WHEN g NOT BETWEEN 1150 AND 1420 AND g <> 3333 THEN g END,
  CASE g WHEN 1500 THEN 'NaN' WHEN 2500 THEN '-Infinity' WHEN 10 THEN NULL ELSE g / 3.0::float8 END,
  to_char(g / 150, '000') || repeat('x', 70) || g, hashint4(g), abs(hashint4(g)) % 5, repeat(md5(g::text), g % 20), array_fill(g, ARRAY[g % 4])
FROM generate_series(1, 4003) g;
CALL make('lake', :'columns', '', '{"write.parquet.page-row-limit": "100", "write.parquet.page-size-bytes": "16384"}');
INSERT INTO lake SELECT * FROM heap ORDER BY id;

CREATE FUNCTION pages(query text) RETURNS text LANGUAGE sql
  RETURN query || ' => ' || compare(query, '{Row Groups Total,Pages Skipped}', 'ANALYZE');
SELECT pages('SELECT id FROM @ ' || q) FROM unnest(ARRAY[
  'ORDER BY id DESC LIMIT 3', 'ORDER BY id DESC LIMIT 4', 'ORDER BY id LIMIT 3', 'ORDER BY id DESC LIMIT 1 OFFSET 250',
  'ORDER BY ts DESC LIMIT 2', 'ORDER BY falling LIMIT 2', 'ORDER BY late DESC LIMIT 2', 'ORDER BY runs DESC, id LIMIT 2',
  'ORDER BY day DESC, id LIMIT 2', 'ORDER BY holes DESC, id DESC LIMIT 2', 'ORDER BY holes DESC NULLS LAST LIMIT 2',
  'ORDER BY f LIMIT 2', 'ORDER BY f DESC NULLS LAST LIMIT 2', 'ORDER BY s DESC LIMIT 2',
  'WHERE id < 2000 ORDER BY id DESC LIMIT 2', 'WHERE id < 150 OR id BETWEEN 3000 AND 3001 ORDER BY id DESC LIMIT 3',
  'WHERE nullif(id, -1) < 3500 ORDER BY id DESC LIMIT 2', 'WHERE nullif(id, -1) < 3 ORDER BY id DESC LIMIT 2']) q;
SELECT pages('SELECT count(*) FROM (SELECT id FROM @ ORDER BY day DESC FETCH FIRST 2 ROWS WITH TIES) s');
SELECT pages('SELECT max(s) IS NULL FROM @');
-- Scattered values are read in one pass.
SELECT pages('SELECT scattered FROM @ ORDER BY scattered LIMIT 2');

\echo == every column and direction
CREATE FUNCTION check_all(conditions text[], OUT queries bigint, OUT wrong text) LANGUAGE sql AS $$
  SELECT count(*), min(q) FILTER (WHERE answer(q, 'lake') <> answer(q, 'heap') OR answer(q, 'heap') !~ '^\(')
  FROM unnest('{ts,falling,late,runs,day,holes,f,s,scattered}'::text[]) key,
    unnest(ARRAY['', 'DESC', 'NULLS FIRST', 'DESC NULLS LAST']) direction, unnest(conditions) c,
    format('SELECT * FROM @ WHERE %s ORDER BY %s %s, id DESC LIMIT %s', c, key, direction,
           (ARRAY[1, 4, 30, 350])[1 + abs(hashtext(key || direction || c)) % 4]) q
$$;
SELECT * FROM check_all(ARRAY['true', 'few = 2', $$lower(wide) < '01'$$, 'runs < 150 OR id > 3950', $$wide LIKE 'ab%'$$]);
SELECT compare($$SELECT (SELECT sum(id) FROM (SELECT id FROM @ ORDER BY id DESC LIMIT k) s) FROM unnest('{1,1500,NULL,2}'::int[]) k$$);
CREATE TABLE wanted AS SELECT g * 97 AS id FROM generate_series(1, 30) g;
SELECT compare('SELECT id FROM @ JOIN wanted USING (id) ORDER BY ts DESC LIMIT 3');

\echo == pending changes and deletes
BEGIN;
CALL on_both('DELETE FROM @ WHERE id > 3450 OR id % 1000 < 300');
CALL on_both($$INSERT INTO @ (id, ts, late) VALUES (7000, '2000-01-01', 9000), (7001, '2040-01-01', -1)$$);
SELECT * FROM check_all('{true}');
COMMIT;
SELECT * FROM check_all('{true, few = 2}');
SELECT pages('SELECT id FROM @ ORDER BY id DESC LIMIT 4');

\echo == parallel workers divide a large row group
DROP TABLE heap;
DROP FOREIGN TABLE lake;
CREATE TABLE heap AS SELECT g AS id, hashint4(g) & 1023 AS few FROM generate_series(1, 400000) g;
CREATE TABLE lake USING iceberg WITH (server = top_n_pages) AS SELECT * FROM heap ORDER BY id;
SET parallel_setup_cost = 0;
SET parallel_tuple_cost = 0;
SET min_parallel_table_scan_size = 0;
SELECT compare(format('SELECT * FROM @ WHERE %s ORDER BY id %s LIMIT %s', c, direction, n), '{Workers Planned,Row Groups Total}', 'ANALYZE')
FROM unnest(ARRAY['', 'DESC']) direction,
  (VALUES ('true', 2), ('coalesce(few, 0) = 7', 300), ('id BETWEEN 130000 AND 270000', 9000)) v (c, n);

\echo == the newest rows need no workers, unless every row has to be read
RESET parallel_setup_cost;
RESET parallel_tuple_cost;
CREATE TABLE events USING iceberg WITH (server = top_n_pages) AS
  SELECT id, timestamptz '2026-01-01' + id * interval '1 s' AS ts, md5(id::text) AS note FROM heap ORDER BY id;
SELECT output, properties(format('SELECT %s FROM events ORDER BY ts DESC LIMIT 20', output), '{Workers Planned}')
FROM unnest(ARRAY['id, note', 'id / 7, note']) output;

\echo == nor do the first rows by a key whose ranges in the files do not overlap
CREATE TABLE daily USING iceberg WITH (server = top_n_pages, partition_by = 'day(ts)') AS
  SELECT *, (lpad(to_hex(id), 8, '0') || left(note, 24))::uuid AS ascending, note::uuid AS random FROM events;
SELECT key, properties(format('SELECT * FROM daily ORDER BY %s LIMIT 20', key), '{Workers Planned}')
FROM unnest(ARRAY['id DESC', 'ascending', 'ascending DESC', 'random DESC']) key;

-- Members of struct columns are read, filtered and pruned as columns of their own.
\getenv work LAKE_WORK
\set here :work '/struct_members'
CREATE SERVER struct_members FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'struct_members');
CREATE SCHEMA struct_members;
SET search_path = struct_members;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/edit_metadata.psql
\i :srcdir/sql/include/twins.psql

SET TimeZone = 'UTC';
CREATE TYPE place AS (city text, zip int);
CREATE TYPE details AS (mode text COLLATE "C", qty int, price numeric(7,2), ratio float8, ok boolean, at timestamp, tags text[],
  place place, pad text);
CREATE TABLE heap (id int, gone int, a details);
INSERT INTO heap
SELECT g, 0, CASE WHEN g % 10 > 0 THEN
  ((ARRAY['AIR', 'RAIL', 'SHIP'])[(g - 1) / 1000 + 1], nullif(g, 1502), g / 8.0, CASE g WHEN 7 THEN 'NaN' ELSE g / 4.0::float8 END,
   g % 3 = 0, timestamp '2024-01-01' + g * interval '1 hour', ARRAY[g::text],
   CASE WHEN g % 4 > 0 THEN (nullif('c' || g % 7, 'c0'), g % 100)::place END, md5(g::text) || md5(g || 'x'))::details END
FROM generate_series(1, 3000) g;
CALL make('lake', 'id int, gone int, a details');
SELECT format('INSERT INTO lake SELECT * FROM heap WHERE (id - 1) / 1000 = %s', i) FROM generate_series(0, 2) i \gexec
CALL on_both('ALTER TABLE @ DROP gone');
\set plan '{Pushed Filter,Filter,Top-N Key,Files Skipped By Bounds}'
CREATE FUNCTION show(query text) RETURNS text LANGUAGE sql RETURN query || ' => ' || compare(query, :'plan');
-- Does the query avoid the large member "pad"?
CREATE FUNCTION reads_little(query text) RETURNS boolean LANGUAGE sql
  RETURN (SELECT max(m[1]::int) < 60000 FROM regexp_matches(properties(query, '{Bytes Read}', 'ANALYZE'), '\d+', 'g') m);

\echo == a composite type
CREATE TABLE queries (n serial, query text);
INSERT INTO queries (query) SELECT 'SELECT count(*), sum(id) FROM @ WHERE ' || q FROM unnest(ARRAY[
  $$(a).mode = 'AIR'$$, $$(a).mode IS NULL$$, $$(a).qty BETWEEN 1500 AND 1503$$, $$(a).ok$$, $$NOT (a).ok$$, $$(a).ratio > 700$$,
  $$(a).place.city IS NULL$$, $$(a).place.zip IN (1, 2) OR (a).mode LIKE 'S%'$$, $$(a).at::date = '2024-01-02'$$,
  $$(a).qty % 2 = 1$$, $$(a).qty > 2990 AND (a).qty % 2 = 1 AND id > 0$$, $$(a).qty = id$$]) q;
INSERT INTO queries (query) VALUES
  ('SELECT (a).mode, sum((a).qty), count(DISTINCT (a).place.zip), count(*) FILTER (WHERE (a).ok) FROM @ GROUP BY 1 ORDER BY 1'),
  ('SELECT lower((a).mode) FROM @ GROUP BY (a).mode HAVING max((a).price) > 200 ORDER BY (a).mode'),
  ('SELECT string_agg((a).place.city, '''' ORDER BY (a).qty DESC) FROM @ WHERE (a).qty < 9'),
  ('SELECT DISTINCT (a).ok FROM @ ORDER BY 1'),
  ('SELECT id, (a).price FROM @ ORDER BY (a).qty DESC NULLS LAST LIMIT 2'),
  ('SELECT g, (a).qty, (a).mode FROM generate_series(-1, 2) g LEFT JOIN @ ON id = g ORDER BY 1'),
  ('SELECT sum((l.a).qty), count((r.a).mode) FROM @ l FULL JOIN @ r ON l.id = r.id + 1000'),
  ('SELECT (SELECT (a).place.city FROM @ WHERE (a).qty = g) FROM generate_series(1, 4) g'),
  ('SELECT (a).mode, (a).mode IN (SELECT ''AIR'' FROM generate_series(1, 2)) FROM @ GROUP BY (a).mode ORDER BY 1');
-- These plans are not vectorized, unlike those of the later comparisons.
SET lakefdw.enable_vectorized = off;
SELECT show(query), reads_little(query) FROM queries ORDER BY n;
-- The rescan cache is indexed on a member.
SELECT compare(q, '{Rescan Cache Key,Local Filter}', 'ANALYZE') FROM unnest(ARRAY[
  'SELECT sum((SELECT max(id) FROM @ l WHERE (l.a).qty = g)) FROM generate_series(1, 300) g',
  'SELECT sum((SELECT count(*) FROM @ l WHERE (l.a).place.zip = g AND (l.a).ok)) FROM generate_series(1, 300) g']) q;
-- These read the whole struct.
SELECT reads_little('SELECT count(a) FROM @');
SELECT show(q) FROM unnest(ARRAY[
  'SELECT (a).qty, a FROM @ WHERE id = 1', 'SELECT (a).tags FROM @ WHERE id = 1', 'SELECT (a).qty, t FROM @ t WHERE (a).qty = 1',
  'SELECT (a).qty, tableoid > 0 FROM @ WHERE (a).qty % 3000 = 1', 'SELECT (a).qty, rank() OVER (ORDER BY (a).qty DESC) FROM @ WHERE id < 3',
  'SELECT (a).qty FROM @ WHERE id = 1 GROUP BY ROLLUP (a) ORDER BY 1', 'SELECT (a).qty FROM @ WHERE id = 1 FOR UPDATE',
  'SELECT sum((a).qty) FROM @ JOIN generate_series(1, 5) g ON (a).qty = g']) q;
SELECT public.explain_lines('SELECT sum((a).qty) FROM lake WHERE (a).qty % 2 = 0', 'COSTS off, VERBOSE') LIMIT 5;

\echo == deletes and pending changes
RESET lakefdw.enable_vectorized;
SELECT snapshot_id AS first FROM lake.refs('lake') \gset
BEGIN;
CALL on_both($$DELETE FROM @ WHERE (a).mode = 'RAIL'$$);
CALL on_both($$UPDATE @ SET a.qty = -(a).qty WHERE (a).place.zip = 1$$);
CALL on_both($$INSERT INTO @ (id, a.mode, a.place.zip) VALUES (3001, 'AIR', 2)$$);
CALL on_both($$INSERT INTO @ VALUES (3002)$$);
SELECT count(*), min(query) FILTER (WHERE compare(query) ~ 'WRONG') FROM queries;
COMMIT;
SELECT count(*), min(query) FILTER (WHERE compare(query) ~ 'WRONG') FROM queries;
SELECT compare('SELECT * FROM @ ORDER BY id');
SELECT snapshot_id AS last FROM lake.refs('lake') \gset

\echo == changes, partitions and other statements
SELECT _change_type, count(*), sum(("row").id), sum((("row").a).qty) FROM lake.changes(NULL::lake, :first, :last)
WHERE (("row").a).place.zip = 1 GROUP BY 1 ORDER BY 1;
CALL make('by_member', 'id int, a details', $$, partition_by 'a.mode'$$);
INSERT INTO by_member SELECT id, a FROM lake WHERE (a).qty % 2 = 0 OR a IS NULL;
SELECT compare($$SELECT count(*) FROM by_member WHERE (a).mode = 'AIR'$$, '{Files Total,Files Skipped By Partition}');
SELECT count(*) FROM heap WHERE (a).qty % 2 = 0 AND (a).mode = 'AIR';
CREATE TABLE parent (a details, id int) PARTITION BY RANGE (id);
ALTER TABLE parent ATTACH PARTITION lake DEFAULT;
SELECT show($$SELECT count(*), sum(id) FROM parent WHERE (a).mode = 'AIR' AND (a).qty % 2 = 0$$), reads_little($$SELECT sum(id) FROM parent WHERE (a).qty % 2 = 0$$);
SELECT show('SELECT (a).qty FROM parent ORDER BY 1 LIMIT 2');
ALTER TABLE parent DETACH PARTITION lake;
BEGIN;
CALL on_both('INSERT INTO @ (id) SELECT (a).qty FROM @ WHERE (a).qty % 100 = 3');
SELECT compare('SELECT count(*), sum(id) FROM @');
ROLLBACK;

\echo == parallel workers
BEGIN;
SET LOCAL parallel_setup_cost = 0;
SET LOCAL parallel_tuple_cost = 0;
SET LOCAL min_parallel_table_scan_size = 0;
SELECT compare('SELECT (a).mode, sum((a).qty) FROM @ WHERE (a).ok GROUP BY 1 ORDER BY 1', '{Workers Planned}');
ROLLBACK;

\echo == jsonb
ALTER FOREIGN TABLE lake RENAME TO composite;
ALTER TABLE heap RENAME TO composite_heap;
CREATE FOREIGN TABLE lake (id int, a jsonb) SERVER struct_members OPTIONS (namespace 'n', "table" 'lake');
CREATE TABLE heap AS TABLE lake;
SELECT show(q), reads_little(q) FROM unnest(ARRAY[
  $$SELECT count(*) FROM @ WHERE a ->> 'mode' = 'SHIP'$$, $$SELECT count(*) FROM @ WHERE a ->> 'mode' IS NULL$$,
  $$SELECT count(*) FROM @ WHERE a -> 'place' ->> 'city' ILIKE 'C1'$$, $$SELECT count(*) FROM @ WHERE (a ->> 'qty')::int > 2990$$,
  $$SELECT count(*) FROM @ WHERE (a ->> 'price')::numeric < 1 AND (a ->> 'ok')::boolean$$,
  $$SELECT count(*) FROM @ WHERE a ->> 'qty' < '2'$$, $$SELECT count(*) FROM @ WHERE (a ->> 'price')::int = 1$$,
  $$SELECT a ->> 'qty', a ->> 'price', a ->> 'ratio', a ->> 'ok', a ->> 'at' FROM @ WHERE id IN (7, 9, 10) ORDER BY id$$,
  $$SELECT a ->> 'mode', sum((a ->> 'qty')::int) FROM @ GROUP BY 1 ORDER BY 1$$,
  $$SELECT id FROM @ ORDER BY (a ->> 'qty')::int DESC NULLS LAST LIMIT 2$$, $$SELECT id FROM @ ORDER BY a ->> 'qty' DESC NULLS LAST LIMIT 2$$,
  $$SELECT a ->> 'place', a ->> 'tags', a ->> 'Mode', a -> 'mode' ->> 'x', a -> 'mode' FROM @ WHERE id = 2$$]) q;

\echo == cached plans and time travel while members are added, renamed and dropped
PREPARE cached AS SELECT count(a ->> 'mode'), count(*) FILTER (WHERE a ->> 'qty' LIKE '1%'),
  (SELECT count(*) FROM lake WHERE a ->> 'mode' IS NULL AND a ->> 'qty' LIKE '1%') FROM lake;
EXECUTE cached;
CALL edit('lake', '{schemas,-1,fields,1,type,fields,0,name}', '"old_mode"');
EXECUTE cached;
CALL edit('lake', '{schemas,-1,fields,1,type,fields,6,name}', '"mode"');
EXECUTE cached;
SELECT count(*) FROM lake.at(NULL::lake, :first) WHERE a ->> 'mode' = 'RAIL';
CALL edit('lake', '{last-column-id}', '101');
CALL edit('lake', '{schemas,-1,fields,1,type,fields,99}', '{"id": 100, "name": "added", "required": false, "type": "string"}');
CALL edit('lake', '{schemas,-1,fields,1,type,fields,99}',
  '{"id": 101, "name": "preset", "required": false, "type": "string", "initial-default": "x"}');
TRUNCATE heap;
INSERT INTO heap TABLE lake;
SELECT show(q) FROM unnest(ARRAY[
  $$SELECT count(a ->> 'added'), count(a ->> 'preset'), count(*) FROM @$$, $$SELECT count(*) FROM @ WHERE a ->> 'added' IS NULL$$,
  $$SELECT count(*) FROM @ WHERE a ->> 'preset' = 'x'$$, $$SELECT id FROM @ ORDER BY a ->> 'preset' COLLATE "C" DESC, id LIMIT 2$$]) q;

\echo == time travel reads the default of a member as its later type
CREATE TYPE narrow AS (b int);
CREATE TYPE wide AS (b int, promoted bigint, retyped text COLLATE "C");
CALL make('narrow_members', 'id int, c narrow', ', format_version ''3''');
INSERT INTO narrow_members SELECT generate_series(1, 10), '(1)';
SELECT metadata('narrow_members') ->> 'current-snapshot-id' AS narrow \gset
CALL edit('narrow_members', '{last-column-id}', '9');
CALL edit('narrow_members', '{schemas,0,fields,1,type,fields,1}',
  '{"id": 8, "name": "promoted", "required": false, "type": "int", "initial-default": 7}');
CALL edit('narrow_members', '{schemas,0,fields,1,type,fields,2}',
  '{"id": 9, "name": "retyped", "required": false, "type": "decimal(38,0)", "initial-default": "147573952589676417024"}');
CALL edit('narrow_members', '{schemas,1}', (metadata('narrow_members') #> '{schemas,0}') || '{"schema-id": 1}');
CALL edit('narrow_members', '{schemas,1,fields,1,type,fields,1,type}', '"long"');
CALL edit('narrow_members', '{schemas,1,fields,1,type,fields,2,type}', '"string"');
CALL edit('narrow_members', '{current-schema-id}', '1');
CREATE FOREIGN TABLE wide_members (id int, c wide) SERVER struct_members OPTIONS (namespace 'n', "table" 'narrow_members');
SELECT (c).promoted FROM lake.at(NULL::wide_members, :narrow) LIMIT 1;
SELECT (c).retyped FROM lake.at(NULL::wide_members, :narrow) ORDER BY 1 DESC LIMIT 2;
SELECT count(*) FROM lake.at(NULL::wide_members, :narrow) WHERE (c).promoted = 7;
-- Likewise for a column that only a filter uses, if the later schema has no default.
CALL edit('narrow_members', '{schemas,0,fields,2}',
  '{"id": 7, "name": "a", "required": false, "type": "decimal(38,0)", "initial-default": "147573952589676417024"}');
CALL edit('narrow_members', '{schemas,1,fields,2}', '{"id": 7, "name": "a", "required": false, "type": "binary"}');
CREATE FOREIGN TABLE retyped_column (id int, a bytea) SERVER struct_members OPTIONS (namespace 'n', "table" 'narrow_members');
SELECT id FROM lake.at(NULL::retyped_column, :narrow) WHERE a > 'x';
-- Two columns can map one field as different types.
CREATE FOREIGN TABLE both_types (old numeric(38) OPTIONS (column_name 'a'), a bytea)
  SERVER struct_members OPTIONS (namespace 'n', "table" 'narrow_members');
SELECT old FROM lake.at(NULL::both_types, :narrow) WHERE a > 'x';
-- The field may even have been nested.
CALL edit('narrow_members', '{schemas,0,fields,2}', '{"id": 7, "name": "a", "required": false,
  "type": {"type": "list", "element-id": 6, "element": "int", "element-required": false}}');
SELECT id FROM lake.at(NULL::retyped_column, :narrow) WHERE a > 'x' OR id = 1;

\echo == privileges
CREATE ROLE struct_members_reader;
GRANT USAGE ON SCHEMA struct_members TO struct_members_reader;
GRANT SELECT (id) ON lake TO struct_members_reader;
CREATE VIEW visible WITH (security_barrier) AS SELECT id, a ->> 'qty' AS qty FROM lake WHERE a ->> 'old_mode' = 'SHIP';
GRANT SELECT ON visible TO struct_members_reader;
SET ROLE struct_members_reader;
SELECT a ->> 'qty' FROM lake;
SELECT show('SELECT max(qty) FROM visible WHERE id < 2005');
RESET ROLE;
DROP OWNED BY struct_members_reader;
DROP ROLE struct_members_reader;

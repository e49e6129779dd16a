-- COPY TO with Parquet, and lake.add_files
\getenv work LAKE_WORK
\set here :work '/loose'
\setenv HERE :here
\! mkdir -p "$HERE" && chmod a+rwX "$HERE"
CREATE SERVER loose FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'loose', mapping 'usage');
CREATE SCHEMA loose;
SET search_path = loose;
SET test.here = :'here';
SET datestyle = iso;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/edit_metadata.psql
\i :srcdir/sql/include/parquet_files.psql
CREATE FUNCTION export(path text, query text) RETURNS text LANGUAGE sql
  RETURN attempt(format('SELECT public.export_parquet(%L, ''loose'', %L)', query, here(path)));
CREATE FUNCTION add(rel text, path text) RETURNS text LANGUAGE sql
  RETURN attempt(format('SELECT lake.add_files(%L, %L)', rel, here(path)));

-- Export
CREATE TYPE pair AS ("x y" int, tags text[]);
SELECT export('out/types', $$SELECT 1.5::numeric(4,2) "a b", (1, '{a,NULL}')::pair, '{"k": 1}'::jsonb, NULL AS nothing$$), peek('out/types');
-- The first array that is not empty determines the dimensions.
SELECT export('out/matrix', $$VALUES (NULL::int[]), ('{}'), ('{{1,2},{3,4}}'), ('{{5}}')$$), peek('out/matrix');
SELECT export('out/nulls', 'SELECT NULL::int[] a'), peek('out/nulls'), export('out/bad', $$VALUES (ARRAY[1]), ('{{5}}')$$);
SELECT export('out/empty', 'SELECT 1 WHERE false'), peek('out/empty') IS NULL;
SELECT export('out/types', 'SELECT 1'), peek('out/types') ~ 'pair|row';
SELECT export('out/bad', q) FROM unnest(ARRAY['SELECT 1 INTO x', 'SELECT 1 a, 2 a', 'SELECT', 'SELECT (1, 2)',
  'SELECT 1 / (9000 - g) FROM generate_series(1, 9000) g']) q;
SELECT export('out/race', $$SELECT export('out/race', 'SELECT 1 AS first')$$), peek('out/race');
SELECT p, left(export(p, 'SELECT 1'), 5) FROM unnest('{../x, out/, out}'::text[]) p;
\! ls -A "$HERE/out"

-- Another engine has given a property the value null.
CALL make('nulls', 'id int', '');
CALL edit('nulls', '{properties, "lakefdw.maintenance.enabled"}', 'null');
SELECT public.export_parquet('SELECT 1 id', 'loose', here('nulls/1')) IS NULL;
SELECT count(*) FROM lake.add_files('nulls', here('nulls/1'));
SELECT count(*) FROM lake.table_health('nulls');

-- Partitions come from the path or from the footer.  Columns match by name, and may be narrower or missing.
CALL make('t', 'id bigint NOT NULL, v text, p text, d date', $$, partition_by 'p, month(d)', format_version '3'$$);
SELECT public.export_parquet($$SELECT date '2024-01-01' + g % 31 d, g id, 'v' || g v FROM generate_series(1, 10000) g$$, 'loose', here('in/p=a%2Fb/1'));
SELECT export('in/p=a%2Fb/2', $$SELECT 0 id, date '2024-01-05' d$$), export('in/3', $$SELECT -1 id, 'c' p, NULL::date d$$);
BEGIN;
INSERT INTO t VALUES (-5);
SAVEPOINT s;
SELECT * FROM lake.add_files('t', here('in'));
SELECT count(*), add('t', 'in/3') FROM t;
ROLLBACK TO s;
SELECT count(*), add('t', 'in') FROM t;
UPDATE t SET v = 'changed' WHERE id = 1;
COMMIT;
SELECT * FROM t WHERE id < 3 ORDER BY id;
SELECT partition, record_count, m->'id'->'lower_bound', m->'v'->'upper_bound', m->'d'->'null_value_count'
  FROM lake.data_files('t'), LATERAL (SELECT readable_metrics) x(m) WHERE file_path LIKE here('in/%') ORDER BY file_path COLLATE "C";
SELECT value FROM lake.properties('t') WHERE key = 'schema.name-mapping.default';

-- Files that do not fit
CALL make('u', 'id int, v text');
CALL make('b', 'id int', $$, partition_by 'bucket(1, id)'$$);
SELECT export(path, 'SELECT ' || query), add(rel, path) FROM (VALUES
  ('u', 'bad/wide', '1::bigint id'), ('u', 'bad/list', 'ARRAY[1] id'), ('u', 'bad/extra', '1 id, 2 other'), ('u', 'bad/v=1/x', '1 id'),
  ('t', 'bad/null', 'NULL::int id'), ('t', 'bad/missing', '1::text v'), ('t', 'bad/nowhere', '1 id, current_date d'),
  ('t', 'bad/p=1/months', '1 id, current_date + generate_series(0, 31) d'), ('t', 'bad/p=1/nulls', '1 id, unnest(ARRAY[current_date, NULL]) d'),
  ('b', 'bad/buckets', 'generate_series(1, 2) id')) x(rel, path, query);
SELECT p, left(add('u', p), 5) FROM unnest('{none, .., NULL}'::text[]) p;
-- Stored field ids and the name mapping must not turn one column into another.
CALL make('swapped', 'v text, id int');
INSERT INTO swapped VALUES ('x', 1);
\! cd "$HERE" && cp n/swapped-*/data/*.parquet ids && ln -s n/swapped-*/data/*.parquet stolen && ln -s in/3 link
SELECT add('u', 'ids'), add('swapped', 'ids');
SELECT export('u' || g, $$SELECT 1 id, 'old' v$$) FROM generate_series(1, 3) g;
SELECT add('u', 'u1');
ALTER TABLE u RENAME v TO w;
SELECT add('u', 'u2');
ALTER TABLE u ADD v text;
SELECT add('u', 'u3');
TABLE u;

-- A file is recognized after it has been rewritten and its snapshots have expired.
CALL make('again', 'id int');
SELECT export('again/' || g, 'SELECT ' || g || ' id') FROM generate_series(1, 3) g;
SELECT add('again', 'again/1'), add('again', 'again/2');
SELECT FROM lake.rewrite_data_files('again', options => '{"rewrite-all": true}');
INSERT INTO again VALUES (0);
SELECT FROM lake.expire_snapshots('again', older_than => 'tomorrow', retain_last => 1);
SELECT count(*), add('again', 'again/2'), add('again', 'again'), add('again', 'again/3') FROM lake.snapshots('again');
SELECT FROM lake.unset_properties('again', ARRAY(SELECT key FROM lake.properties('again') WHERE key ~ 'added-files'));
SELECT add('again', 'again/2');
TABLE again ORDER BY 1;

-- Values must be valid for the column types, or the table would become unreadable.
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CALL make('narrow', 'id int NOT NULL, v varchar(2), j jsonb, s smallint[], d positive');
SELECT export('narrow/' || i, 'SELECT 1 id, ' || value), left(add('narrow', 'narrow/' || i), 5)
FROM unnest(ARRAY[$$'abc' v$$, $$'{' j$$, 'ARRAY[40000] s', '0 d', $$'ab' v, '{}' j, ARRAY[1] s, 1 d$$]) WITH ORDINALITY x(value, i);
TABLE narrow;

-- A table cannot take over a directory of plain files, which would become orphans.
SELECT export('plain/k=1/a', 'SELECT 1 id');
SELECT attempt(format($$CREATE FOREIGN TABLE above (id int) SERVER loose
  OPTIONS (namespace 'n', "table" 'above', create_if_missing 'true', %s %L)$$, name, value))
FROM (VALUES ('location', here('plain')), ('properties', jsonb_build_object('write.data.path', here('plain'))::text)) v(name, value);
SELECT attempt($$SELECT lake.set_properties('narrow', jsonb_build_object('write.data.path', here('plain')))$$);

-- Generated columns must be present and correct.
CALL make('computed', 'id int, g text GENERATED ALWAYS AS ((id * 2)::text) STORED');
SELECT export('computed/' || i, 'SELECT 1 id' || value), add('computed', 'computed/' || i)
FROM unnest(ARRAY['', $$, '3' g$$, $$, '2' g$$]) WITH ORDINALITY x(value, i);
TABLE computed;

-- Constraints of the foreign table
CREATE TABLE parent (id int, v text CHECK (v <> 'no')) PARTITION BY LIST (id);
CREATE FOREIGN TABLE part PARTITION OF parent FOR VALUES IN (1) SERVER loose
  OPTIONS (namespace 'n', "table" 'part', create_if_missing 'true', format_version '1');
SELECT export('c1', 'SELECT 2 id'), add('part', 'c1');
SELECT export('c2', $$SELECT 1 id, 'no' v$$), add('part', 'c2');
SELECT add('part', 'u?');
SELECT count(*) FROM parent;
SET lakefdw.wap_id = 'x';
SELECT add('u', 'c1');
RESET lakefdw.wap_id;

-- The directories of tables are off limits, whether or not this database knows them.
CALL make('elsewhere', 'id int', '', jsonb_build_object('write.data.path', here('data')));
\! cd "$HERE" && install -D c1 data/x && install -D c1 delta/y/x && mkdir delta/_delta_log
SELECT p, left(add('swapped', p), 5) FROM unnest('{n/swapped-*/data, n/t-*/data, stolen, data, delta/y}'::text[]) p;
SELECT export('data/y', 'SELECT 1');
-- Duplicates are recognized under other names, and after compaction.
SELECT add('t', 'link'), add('t', 'in//./3');
SELECT rewritten_data_files_count FROM lake.rewrite_data_files('t', options => '{"rewrite-all": true}');
SELECT count(*), count(p), add('t', 'in') FROM t;
-- Added files are never deleted.
SET client_min_messages = warning;
SELECT count(*) FROM lake.expire_snapshots('t', now() + '1 hour');
SELECT count(*) FROM lake.drop_table('loose', 'n.swapped', purge => true);
SELECT count(*), count(*) FILTER (WHERE path NOT LIKE '%/loose/n/%') FROM lake.deletion_queue WHERE server = 'loose' AND kind = 'data';

-- Privileges
CREATE ROLE regress_loose;
GRANT USAGE ON FOREIGN SERVER loose TO regress_loose;
GRANT USAGE ON SCHEMA loose TO regress_loose;
ALTER TABLE u OWNER TO regress_loose;
SET ROLE regress_loose;
SELECT add('u', 'c1'), add('t', 'c1'), export('denied', 'SELECT 1');
RESET ROLE;
ALTER SERVER loose OWNER TO regress_loose;
GRANT pg_read_server_files TO regress_loose;
SET ROLE regress_loose;
SELECT export('denied', 'SELECT 1');
RESET ROLE;
GRANT pg_write_server_files TO regress_loose;
SET ROLE regress_loose;
SELECT export('denied', 'TABLE pg_authid'), export('allowed', 'SELECT 1');
RESET ROLE;

DROP SCHEMA loose CASCADE;
DELETE FROM lake.deletion_queue WHERE server = 'loose';
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'loose';
DROP SERVER loose;
DROP ROLE regress_loose;

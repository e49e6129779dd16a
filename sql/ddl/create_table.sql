-- Creating lake tables with create_if_missing, and lake.create_namespace.
\getenv work LAKE_WORK
-- the warehouse and its parent directory do not exist yet
\set here :work '/made/warehouse'
CREATE SERVER made_server FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here');
CREATE SCHEMA made;
SET search_path = made, public;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/try_sql.psql
-- Returns the current metadata of a table in namespace a.b.
CREATE FUNCTION metadata(name text) RETURNS jsonb LANGUAGE sql AS
  $$SELECT pg_read_file(metadata_location)::jsonb FROM lake.iceberg_tables WHERE table_namespace = 'a.b' AND table_name = name$$;

\echo == a table with all types, partitioned and sorted
CREATE FOREIGN TABLE kinds (
  b boolean, i2 smallint, i4 integer NOT NULL, i8 bigint, f4 real, f8 double precision, n numeric(12,2), d date, t time,
  ts timestamp, tz timestamptz, s text COLLATE "C", v varchar(10), u uuid, x bytea, l integer[],
  other_name text OPTIONS (column_name 'Lake Name'), CHECK (i4 > 0))
  SERVER made_server OPTIONS (namespace 'a.b', "table" 'kinds', create_if_missing 'true',
    partition_by 'day(tz), bucket(4, i8), truncate(3, s), "Lake Name"', sort_by 'i4 DESC NULLS LAST, d',
    properties '{"write.delete.mode": "merge-on-read", "comment": "made here"}');
SELECT regexp_replace(ftoptions::text, '[-0-9a-f]{36}', 'UUID') AS ftoptions FROM pg_foreign_table WHERE ftrelid = 'kinds'::regclass;
SELECT attname, attfdwoptions FROM pg_attribute WHERE attrelid = 'kinds'::regclass AND attnum IN (1, 16, 17) ORDER BY attnum;
SELECT field_id, path, type, required FROM lake.schemas('kinds') ORDER BY field_id;
SELECT * FROM lake.properties('kinds') ORDER BY key;
SELECT metadata('kinds') -> 'partition-specs' AS specs;
SELECT metadata('kinds') -> 'sort-orders' AS orders, metadata('kinds') ->> 'format-version' AS version,
  substring(replace(metadata('kinds') ->> 'location', :'here', '') FROM '^(.*)-[0-9a-f]{16}$') AS location;
SELECT property_key FROM lake.iceberg_namespace_properties WHERE namespace = 'a.b';
INSERT INTO kinds (i4, i8, s, tz, l, other_name) SELECT g, g, 'text' || g, '2026-01-01'::timestamptz + g * interval '8 h', ARRAY[g, NULL], 'x'
  FROM generate_series(1, 10) g;
SELECT count(*), sum(i8), count(DISTINCT partition) AS partitions FROM kinds, LATERAL (SELECT 1) z,
  LATERAL (SELECT partition FROM lake.files('kinds')) f;
SELECT i4, l FROM kinds WHERE tz >= '2026-01-02' AND i8 = 5;
DELETE FROM kinds WHERE i4 = 5;
SELECT content, sum(record_count) FROM lake.files('kinds') GROUP BY content ORDER BY content;
INSERT INTO kinds (i4) VALUES (-1);

\echo == an existing table is mapped
CREATE FOREIGN TABLE again (i4 integer, s text) SERVER made_server
  OPTIONS (namespace 'a.b', "table" 'kinds', create_if_missing 'true', format_version '2');
SELECT count(*), max(s) FROM again;
CREATE FOREIGN TABLE columns_of () SERVER made_server OPTIONS (namespace 'a.b', "table" 'kinds', create_if_missing 'true');
SELECT count(*) AS columns FROM pg_attribute WHERE attrelid = 'columns_of'::regclass AND attnum > 0;

\echo == format versions 1 and 3
CREATE FOREIGN TABLE v1 (a int) SERVER made_server OPTIONS (namespace 'a.b', "table" 'v1', create_if_missing 'true', format_version '1');
CREATE FOREIGN TABLE v3 (a int) SERVER made_server OPTIONS (namespace 'a.b', "table" 'v3', create_if_missing 'true', format_version '3',
  properties '{"write.update.mode": "merge-on-read"}');
INSERT INTO v1 VALUES (1), (2);
INSERT INTO v3 VALUES (1), (2);
UPDATE v1 SET a = 3 WHERE a = 1;
UPDATE v3 SET a = 3 WHERE a = 1;
SELECT array_agg(a ORDER BY a) FROM v1;
SELECT array_agg(a ORDER BY a) FROM v3;
SELECT metadata('v3') ->> 'next-row-id' AS next_row_id;

\echo == creation is transactional
\set files 'SELECT count(*) FROM concat(current_setting(''my.here''), ''/a/b/'') ns, pg_ls_dir(ns) t, pg_ls_dir(ns || t || ''/metadata'') WHERE t LIKE ''temp-%'''
SET my.here = :'here';
BEGIN;
CREATE FOREIGN TABLE temp (a int) SERVER made_server OPTIONS (namespace 'a.b', "table" 'temp', create_if_missing 'true');
INSERT INTO temp VALUES (1);
SAVEPOINT s;
CREATE FOREIGN TABLE inner_one (a int) SERVER made_server OPTIONS (namespace 'a.b', "table" 'inner_one', create_if_missing 'true');
INSERT INTO inner_one VALUES (1);
ROLLBACK TO s;
SELECT count(*) FROM lake.iceberg_tables WHERE table_name IN ('temp', 'inner_one');
SELECT * FROM temp;
ROLLBACK;
:files;
SELECT count(*) FROM lake.iceberg_tables WHERE table_name = 'temp';
BEGIN;
CREATE FOREIGN TABLE temp (a int) SERVER made_server OPTIONS (namespace 'a.b', "table" 'temp', create_if_missing 'true');
INSERT INTO temp VALUES (1);
UPDATE temp SET a = a + 1;
COMMIT;
SELECT * FROM temp;
DROP FOREIGN TABLE temp;
SELECT count(*) FROM lake.iceberg_tables WHERE table_name = 'temp';

\echo == error cases
\set options 'SERVER made_server OPTIONS (namespace ''a.b'', "table" ''no'', create_if_missing ''true'''
SELECT try_sql('CREATE FOREIGN TABLE no () ' || :'options' || ')');
SELECT try_sql('CREATE FOREIGN TABLE no (a pg_node_tree) ' || :'options' || ')');
SELECT try_sql('CREATE FOREIGN TABLE no (a int, b int OPTIONS (column_name ''_pos'')) ' || :'options' || ')');
SELECT try_sql('CREATE FOREIGN TABLE no (a int) ' || :'options' || ', partition_by ''day(a)'')');
SELECT try_sql('CREATE FOREIGN TABLE no (a int) ' || :'options' || ', partition_by ''day(b)'')');
SELECT try_sql('CREATE FOREIGN TABLE no (a int) ' || :'options' || ', sort_by ''a a'')');
SELECT try_sql('CREATE FOREIGN TABLE no (a int) ' || :'options' || ', format_version ''4'')');
SELECT try_sql('CREATE FOREIGN TABLE no (a int) ' || :'options' || ', properties ''[]'')');
SELECT try_sql('CREATE FOREIGN TABLE no (a int) ' || :'options' || ', properties ''{"a": 1}'')');
SELECT try_sql('CREATE FOREIGN TABLE no (a int) ' || :'options' || ', properties ''{"write.delete.mode": "no"}'')');
SELECT try_sql('CREATE FOREIGN TABLE no (a int) ' || :'options' || ', properties ''{"format-version": "2"}'')');
SELECT left(try_sql('CREATE FOREIGN TABLE no (a int) ' || :'options' || ', location ''/nowhere'')'), 25);
SELECT try_sql('CREATE FOREIGN TABLE no (a int) ' || :'options' || ', ref ''main'')');
SELECT try_sql('CREATE FOREIGN TABLE no (a int) SERVER made_server OPTIONS (namespace ''a.b'', "table" ''no'', partition_by ''a'')');
SELECT count(*) FROM lake.iceberg_tables WHERE table_name = 'no';
CREATE ROLE made_user;
GRANT USAGE ON FOREIGN SERVER made_server TO made_user;
GRANT ALL ON SCHEMA made TO made_user;
SET ROLE made_user;
SELECT try_sql('CREATE FOREIGN TABLE no (a int) ' || :'options' || ')');
SELECT try_sql('CREATE FOREIGN TABLE no (a int) ' || :'options' || ', location ''/nowhere'')');
RESET ROLE;
-- A role that may map tables needs no privileges on the catalog tables.
ALTER SERVER made_server OPTIONS (ADD mapping 'usage');
SET ROLE made_user;
CREATE FOREIGN TABLE theirs (a int) SERVER made_server OPTIONS (namespace 'a.b', "table" 'theirs', create_if_missing 'true');
INSERT INTO theirs VALUES (1);
SELECT * FROM theirs;
-- However, it cannot choose where the files are stored.
SELECT try_sql('CREATE FOREIGN TABLE no (a int) ' || :'options' || ', properties ''{"write.data.path": "/nowhere"}'')');
SELECT try_sql('CREATE FOREIGN TABLE no (a int) SERVER made_server OPTIONS (namespace ''a'', "table" ''../other/t'', create_if_missing ''true'')');
SELECT try_sql('CREATE FOREIGN TABLE no (a int) SERVER made_server OPTIONS (namespace ''a/b'', "table" ''t'', create_if_missing ''true'')');
SELECT try_sql($$SELECT lake.set_properties('theirs', '{"write.metadata.path": "/nowhere"}')$$);
RESET ROLE;

\echo == namespaces with properties
SELECT lake.create_namespace('made_server', 'a.c', '{"owner": "me", "exists": "no"}');
SELECT namespace, property_key, property_value FROM lake.iceberg_namespace_properties WHERE namespace = 'a.c' ORDER BY 2;
CREATE FOREIGN TABLE in_it (a int) SERVER made_server OPTIONS (namespace 'a.c', "table" 'in_it', create_if_missing 'true');
SELECT namespace, table_name FROM lake.tables('made_server', 'a.c');
SELECT lake.create_namespace('made_server', 'a.c');
\echo :LAST_ERROR_SQLSTATE
SELECT lake.create_namespace('made_server', 'a');
SELECT lake.create_namespace('made_server', 'a..c');
SELECT lake.create_namespace('made_server', 'd', '{"a": 1}');
SELECT lake.create_namespace('lake', 'd');
SET ROLE made_user;
SELECT lake.create_namespace('made_server', 'd');
RESET ROLE;
BEGIN READ ONLY;
SELECT lake.create_namespace('made_server', 'd');
ROLLBACK;

SET client_min_messages = error;
DROP SERVER made_server CASCADE;
RESET search_path;
DROP OWNED BY made_user;
DROP ROLE made_user;
DROP SCHEMA made CASCADE;
DELETE FROM lake.iceberg_tables WHERE table_namespace LIKE 'a._';
DELETE FROM lake.iceberg_namespace_properties WHERE namespace LIKE 'a._';

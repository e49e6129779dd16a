-- PostgreSQL types without a lake equivalent, which are stored as strings.
\getenv work LAKE_WORK
\set warehouse :work '/forms'
\pset format unaligned
\pset tuples_only on
\set VERBOSITY terse
CREATE SERVER forms FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'warehouse', catalog_name 'forms');
CREATE SCHEMA forms;
SET search_path = forms;
\set new 'SERVER forms OPTIONS (namespace ''n'', create_if_missing ''true'', table'
\set old 'SERVER forms OPTIONS (namespace ''n'', table'
CREATE FUNCTION types(rel regclass) RETURNS text LANGUAGE sql AS $$
  SELECT string_agg(attname || ' ' || format_type(atttypid, atttypmod) || repeat('[]', attndims - 1), ', ' ORDER BY attnum)
  FROM pg_attribute WHERE attrelid = rel AND attnum > 0 AND NOT attisdropped
$$;
CREATE EXTENSION citext;
CREATE EXTENSION hstore;
CREATE TYPE state AS ENUM ('open', 'closed', 'NULL', '');
CREATE TYPE money_range AS RANGE (subtype = money);
CREATE TYPE bytes_range AS RANGE (subtype = bytea[]);
CREATE TYPE class_range AS RANGE (subtype = regclass);
CREATE TABLE samples (type regtype, value text);
INSERT INTO samples SELECT type::regtype, value FROM (VALUES
  ('bool', 't'), ('bytea', '\x00ff'), ('"char"', '\377'), ('name text varchar bpchar refcursor citext', 'É "\,'),
  ('int2 int4 int8 oid xid xid8 cid', '42'), ('float4 float8', '0.30000000000000004'), ('numeric', '1.500e-50'),
  ('int2vector oidvector', '1 2'), ('tid', '(1,2)'), ('json jsonb', '{"b": 1.0,  "a": [null, "é"], "b": 2.50}'),
  ('jsonpath', '$.a[*] ? (@ > 1.0)'), ('xml', '<?xml version="1.0"?>a<b/>'), ('point', '(0.30000000000000004,-0)'),
  ('lseg box path polygon', '((1e-300,2),(3,0.30000000000000004))'), ('line', '{1,2,0.123456789}'),
  ('circle', '<(1,2),0.123456789>'), ('money', '-92233720368547758.08'), ('inet cidr', '10.0.0.0/8'),
  ('macaddr macaddr8', '08:00:2b:01:02:03'), ('aclitem', 'pg_monitor=r*w/pg_monitor'),
  ('date time timetz timestamp timestamptz', '2001-02-03 04:05:06.789+05:30'), ('interval', '-1 mon +2 days -00:00:03.000001'),
  ('bit varbit', '1'), ('uuid', repeat('a', 32)), ('pg_lsn', '1/A0000000'), ('tsvector', 'a:1A b'), ('tsquery', 'a & !(b <-> c:*)'),
  ('txid_snapshot pg_snapshot', '10:20:15'), ('regproc', 'abs(int)'::regprocedure::oid::text),
  ('regoper', '+(int,int)'::regoperator::oid::text), ('regprocedure', 'types(regclass)'), ('regoperator', '=(citext,citext)'),
  ('regclass', 'samples'), ('regtype', 'state'), ('regrole', 'pg_monitor'), ('regnamespace', 'forms'),
  ('regcollation', '"C"'), ('regconfig regdictionary', 'simple'), ('int4range int8range numrange money_range', '[1,2000)'),
  ('int4multirange int8multirange nummultirange', '{[1,2),[5,)}'), ('daterange tsrange tstzrange', '[2001-02-03 04:05+06,infinity)'),
  ('datemultirange tsmultirange tstzmultirange', '{["0044-03-05 00:00Z BC",2001-02-03 00:00Z)}'),
  ('state', 'NULL'), ('hstore', 'a=>NULL'), ('bytes_range', '["{a,NULL}",)'), ('class_range', '[samples,)')
) v (types, value), string_to_table(types, ' ') type;

-- The only built-in types without a sample accept no input, and are rejected.
SELECT format('CREATE FOREIGN TABLE no (v %s) %s ''no'')', typname, :'new') FROM pg_type
WHERE typnamespace = 'pg_catalog'::regnamespace AND typtype NOT IN ('p', 'c') AND typname !~ '^_'
  AND typname NOT IN ('oid8', 'regdatabase') -- see the test postgres19
  AND oid NOT IN (SELECT type FROM samples) ORDER BY typname \gexec

-- The server may have been built without XML.
DO $$
BEGIN
  PERFORM value::xml FROM samples WHERE type = 'xml'::regtype;
EXCEPTION WHEN feature_not_supported THEN
  DELETE FROM samples WHERE type = 'xml'::regtype;
END $$;

-- Each type alone, in arrays, in a domain and in a composite type.
CREATE TABLE heap ();
CREATE TYPE everything AS ();
INSERT INTO heap DEFAULT VALUES;
SET client_min_messages = warning;
DO $$
DECLARE
  s record;
BEGIN
  ALTER TABLE heap ADD whole everything;
  FOR s IN SELECT type, typname, value FROM samples JOIN pg_type ON oid = type LOOP
    EXECUTE format('CREATE DOMAIN d_%2$s AS %1$s; ALTER TYPE everything ADD ATTRIBUTE v_%2$s %1$s;
      ALTER TABLE heap ADD v_%2$s %1$s, ADD a_%2$s %1$s[], ADD m_%2$s %1$s[][], ADD d_%2$s d_%2$s;
      UPDATE heap SET v_%2$s = %3$L, a_%2$s = %4$L, m_%2$s = %5$L, d_%2$s = %3$L, whole.v_%2$s = %3$L',
      s.type, s.typname, left(s.value, CASE s.typname WHEN 'bpchar' THEN 1 ELSE 99 END),
      CASE s.typname WHEN 'bpchar' THEN '{a}' WHEN 'box' THEN ARRAY[s.value] ELSE ARRAY[s.value, NULL] END,
      CASE s.typname WHEN 'bpchar' THEN '{{a}}' WHEN 'box' THEN ARRAY[[s.value]] ELSE ARRAY[[s.value], [NULL]] END);
  END LOOP;
END $$;
INSERT INTO heap DEFAULT VALUES;
CREATE FOREIGN TABLE every () INHERITS (heap) :new 'every');
ALTER TABLE every NO INHERIT heap;
RESET client_min_messages;
CREATE PROCEDURE odd_settings() LANGUAGE sql AS $$
  SET LOCAL datestyle = 'SQL, DMY'; SET LOCAL intervalstyle = sql_standard; SET LOCAL timezone = 'Asia/Kolkata';
  SET LOCAL extra_float_digits = -10; SET LOCAL bytea_output = escape; SET LOCAL xmloption = document;
  SET LOCAL array_nulls = off; SET LOCAL quote_all_identifiers = on; SET LOCAL search_path = public;
$$;
INSERT INTO every TABLE heap;
BEGIN;
CALL odd_settings();
INSERT INTO forms.every TABLE forms.heap;
CREATE TABLE forms.read_back AS TABLE forms.every;
SELECT v_tstzrange, v_interval, v_point, v_regclass FROM forms.every WHERE v_bool;
COMMIT;
-- *= compares the bytes of the values.
SELECT count(*) FROM heap h, every e WHERE h *= e;
SELECT count(*) FROM heap h, read_back e WHERE h *= e;
CREATE FOREIGN TABLE strings (whole jsonb) :old 'every');
SELECT DISTINCT key COLLATE "C", value FROM strings, jsonb_each_text(whole - 'v_xml') ORDER BY 1;
-- Dictionaries, and parallel mode, which does not allow subtransactions.
INSERT INTO every SELECT heap.* FROM heap, generate_series(1, 50);
BEGIN;
SELECT set_config(name, 'on', true) FROM pg_settings WHERE name IN ('force_parallel_mode', 'debug_parallel_query');
SELECT count(*) FROM heap h, every e WHERE h *= e;
COMMIT;
ANALYZE every;
SELECT DISTINCT null_frac FROM pg_stats WHERE schemaname = 'forms' AND tablename = 'every';
-- IMPORT restores all but the types that have a lake equivalent.
IMPORT FOREIGN SCHEMA n FROM SERVER forms INTO forms OPTIONS (suffix '2');
SELECT string_agg(attname, ' ' ORDER BY attname) FROM pg_attribute a JOIN pg_attribute b USING (attname)
WHERE a.attrelid = 'every'::regclass AND b.attrelid = 'every2'::regclass
  AND (a.atttypid, a.atttypmod) <> (b.atttypid, b.atttypmod);
DROP FOREIGN TABLE every, every2;

-- Strings are not compared, whether in files or in pending rows.
\set VERBOSITY default
CREATE FOREIGN TABLE t (n numeric, i interval, e state, c citext) :new 't', format_version '3');
\set VERBOSITY terse
SET intervalstyle = postgres;
INSERT INTO t VALUES (9, '24 hours', 'open', 'a');
INSERT INTO t VALUES (10.0, '1 day', 'closed', 'A');
BEGIN;
INSERT INTO t VALUES (10.00, '-9223372036854775808 us', '', 'B'), ('NaN', '2147483647 mons 9223372036854775807 us', NULL, '');
SELECT (SELECT count(*) FROM t WHERE n = 10), (SELECT count(*) FROM t WHERE n > 9), (SELECT count(*) FROM t WHERE i = '1 day'),
  (SELECT count(*) FROM t WHERE e > 'open'), (SELECT count(*) FROM t WHERE c IN ('a', 'b'));
COMMIT;
SELECT min(n), min(e), max(c), min(i), max(i) FROM t;
DELETE FROM t WHERE n >= 10 AND c <> 'a';
CREATE TYPE wrapped AS (n inet);
CREATE FOREIGN TABLE no (w wrapped) :new 'no', partition_by 'bucket(4, w.n)');
CREATE FOREIGN TABLE no (n inet) :new 'no', sort_by 'n');
ALTER TABLE t OPTIONS (ADD partition_by 'n');
ALTER TABLE t OPTIONS (ADD sort_by 'i');
SELECT lake.rewrite_data_files('t', 'sort', 'i DESC');
CREATE FOREIGN TABLE parts (n text) :new 'parts', partition_by 'n');
INSERT INTO parts VALUES ('1.0'), ('1.00');
ALTER FOREIGN TABLE parts OPTIONS (SET schema_changes 'local');
ALTER TABLE parts ALTER n TYPE numeric;
SELECT count(*) FROM parts WHERE n = 1;
SELECT lake.overwrite_partitions('parts', 'SELECT 1');

-- ALTER checks the values, and keeps the record up to date.
ALTER TABLE t ADD j text DEFAULT '{"a":1}', ADD k interval(0) DEFAULT '1 hour', ADD m int[][] DEFAULT '{{1},{2}}';
ALTER TABLE t ALTER c TYPE jsonb;
ALTER TABLE t ALTER j DROP DEFAULT, ALTER j TYPE jsonb, ALTER c TYPE text;
ALTER TABLE t RENAME i TO span;
CREATE FOREIGN TABLE t2 () :old 't');
SELECT types('t2');
INSERT INTO t2 (n, j) VALUES ('-Infinity', 'null');
TABLE t2 ORDER BY n;
INSERT INTO t (m) VALUES ('{1}');
ALTER TYPE state RENAME VALUE 'open' TO 'new';
ALTER TYPE state ADD VALUE 'new';
UPDATE t SET e = 'new' WHERE e = 'open' RETURNING n, e;

-- A bad string fails only the statements that use it, and is never rounded.
CREATE FOREIGN TABLE raw (id int, j text, v text, r text, n text, i text, m text, c text, a text) :new 'raw');
INSERT INTO raw SELECT g, '1', 'a', 'pg_class', '1', '1 s', '1', 'a', '[0:0]={1}' FROM generate_series(1, 3) g
  UNION ALL VALUES (4, '{secret', '''secret', 'secret', '1.25', '1.5 s', '1.001', 'ab', '{');
CREATE FOREIGN TABLE typed (id int, j jsonb NOT NULL, v tsvector NOT NULL, r regclass NOT NULL, n numeric(50,1),
  i interval(0) NOT NULL, m money, c "char", a int[] NOT NULL) :old 'raw');
SELECT j, v, r, n, i, m::numeric, c, a FROM typed LIMIT 3;
SELECT format('SELECT %s FROM typed', c) FROM unnest('{j,v,r,n,i,m,c,a}'::text[]) c \gexec
SELECT current_setting('search_path'), interval '1 day';
ANALYZE typed;
UPDATE typed SET id = id + 10;
SELECT * FROM raw WHERE id = 14;
CREATE ROLE regress_forms;
GRANT ALL ON SCHEMA forms TO regress_forms;
GRANT USAGE ON FOREIGN SERVER forms TO regress_forms;
CREATE VIEW lengths AS SELECT jsonb_typeof(j) j, length(v) v FROM typed;
GRANT SELECT ON lengths TO regress_forms;
SET ROLE regress_forms;
SELECT v FROM lengths;
DO $$
DECLARE
  context text;
BEGIN
  PERFORM j FROM lengths;
EXCEPTION WHEN invalid_text_representation THEN
  GET STACKED DIAGNOSTICS context = PG_EXCEPTION_CONTEXT;
  RAISE NOTICE 'context shows the value: %', context ~ 'secret';
END $$;

-- The recorded type is not trusted.
CREATE DOMAIN trap AS text CHECK (1 / (length(VALUE) * 0) = 1);
CREATE TYPE theirs AS ENUM ('a');
RESET ROLE;
CREATE TYPE trap_range AS RANGE (subtype = trap);
CREATE DOMAIN pg_temp.brief AS text;
\getenv srcdir PG_ABS_SRCDIR
\set ECHO none
\i :srcdir/sql/include/edit_metadata.psql
\set ECHO all
SELECT metadata('raw')->'properties' AS properties \gset
CALL edit('raw', '{properties}', :'properties'::jsonb || '{"lakefdw.type.2": "text); DROP TABLE heap; --", "lakefdw.type.3": "cstring",
  "lakefdw.type.4": "forms.trap", "lakefdw.type.5": "forms.trap_range[]", "lakefdw.type.6": "pg_temp.brief",
  "lakefdw.type.7": "bit(0)", "lakefdw.type.8": "bigint", "lakefdw.type.9": "json -- "}');
IMPORT FOREIGN SCHEMA n LIMIT TO (raw) FROM SERVER forms INTO forms OPTIONS (suffix '2');
SELECT types('raw2');
-- The table of another role also prevents renaming a label.
CREATE FOREIGN TABLE borrowed (c theirs[]) :old 'raw');
SET ROLE regress_forms;
ALTER TYPE theirs RENAME VALUE 'a' TO 'b';
RESET ROLE;

-- Partitions and domains pass on their dimensions; reserved names are escaped.
CREATE DOMAIN matrix AS int[][];
CREATE TABLE events (year int, payload jsonb, grid text[][], m matrix, ms matrix[], _file text) PARTITION BY LIST (year);
CREATE FOREIGN TABLE cold PARTITION OF events DEFAULT :new 'cold');
INSERT INTO events VALUES (2020, '[1]', '{{a,b},{c,d}}', '{{1}}', '{"{{1},{2}}"}', 'mine');
ALTER TABLE events ADD _deleted bool DEFAULT false;
UPDATE events SET _file = _file || '!';
CREATE FOREIGN TABLE cold2 () :old 'cold');
SELECT types('cold2'), * FROM cold2;
SELECT * FROM lake.sync_table('cold');
CREATE FOREIGN TABLE cold3 (_file text, path text OPTIONS (column_name '_file')) :old 'cold');
SELECT _file, path LIKE '%.parquet' FROM cold3;

SET client_min_messages = error;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'forms';
DROP SERVER forms CASCADE;
DROP SCHEMA forms CASCADE;
DROP ROLE regress_forms;

-- COPY, load_from and foreign tables read the same rows from the same files.
\set name file_readers
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/text_files.psql
\set warehouse :here '/warehouse'
\! mkdir -m 777 "$HERE/warehouse"
ALTER SERVER file_readers OPTIONS (warehouse :'warehouse', catalog_name 'file_readers');
SET lakefdw.default_server = file_readers;
SET client_min_messages = warning;

-- Lake tables are then loaded in parallel, in chunks of 256 bytes.
SET min_parallel_table_scan_size = 0;
SET max_parallel_workers_per_gather = 1;

-- Runs commands that create t, and returns its columns and rows, or the error.  Nothing is kept.
CREATE FUNCTION outcome(commands text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE result text; context text; hint text;
BEGIN
  EXECUTE commands;
  EXECUTE $q$SELECT CASE WHEN count(*) > 9 THEN count(*) || ' rows, ' || sum(hashtext(t::text))
    ELSE string_agg(t::text, ' ' ORDER BY t::text COLLATE "C") END FROM t$q$ INTO result;
  RAISE '%: %', columns(to_regclass('t')), result;
EXCEPTION WHEN OTHERS THEN
  GET STACKED DIAGNOSTICS context = PG_EXCEPTION_CONTEXT, hint = PG_EXCEPTION_HINT;
  RETURN concat_ws('; ', SQLERRM, substring(context, '(?n)^(?:COPY t, )?(line \d+)'), substring(hint, 'option \w+'));
END $$;

-- Returns the distinct outcomes of all readers.  COPY gets the columns, and the others infer them.
CREATE FUNCTION readers(path text, columns text, options text = '', copy_options text = '') RETURNS SETOF text
LANGUAGE sql AS $$
  SELECT DISTINCT outcome(format(command, here(path), coalesce(substring(path, 'json|parquet'), 'csv'), columns, options,
                                 replace(options, $q$ '$q$, $q$ = '$q$), copy_options))
  FROM unnest(ARRAY[
    'CREATE FOREIGN TABLE t () SERVER file_readers OPTIONS (location %1$L, format %2$L %4$s)',
    'CREATE TABLE t () USING iceberg WITH (load_from = %1$L, format = %2$L %5$s)',
    'CREATE TABLE t (%3$s); COPY t FROM ''file://%1$s'' (format %2$L %4$s %6$s)',
    'CREATE TABLE t (%3$s) USING iceberg; COPY t FROM ''file://%1$s'' (format %2$L %4$s %6$s)']) command
  ORDER BY 1
$$;
CREATE FUNCTION file(path text, contents text) RETURNS text
  LANGUAGE sql AS $$ CALL put(path || '/a', contents); SELECT path $$;
CREATE FUNCTION lines(pattern text, count int = 100) RETURNS text
  RETURN (SELECT string_agg(format(pattern, i), '' ORDER BY i) FROM generate_series(1, count) i);

-- Names, directories, missing columns and reserved names
CALL put('names/k=1/a', E'a,xmin\n1,2\n');
CALL put('names/k=2/a', E'xmin,more,A\n4,x,3\n');
CALL put('names/k=__HIVE_DEFAULT_PARTITION__/a', E'a\n5\n');
SELECT readers('names', 'a bigint, xmin_2 bigint, more text, k bigint', '', ', header');
CALL put('names/k=3/a', E'more,a\n' || lines(E'"x\ny",%s\r\n'));
CALL put('names/k=4/a', repeat(E'\n', 300) || E'xmin,a\n' || lines(E'0,%s\n'));
SELECT readers('names', 'a bigint, xmin_2 bigint, more text, k bigint', '', ', header');
CALL put('names_json/k=a%2Fb/a', '{"xmin": 1}');
SELECT readers('names_json', 'xmin_1 bigint, k text');
CALL put('bare/k=1/a', E'1,2\n3,4\n');
SELECT readers('bare', 'column1 bigint, column2 bigint, k bigint');

-- COPY reads a single file as it reads its directory.
CALL put('one/a', E'b,a\n1,""\n2,\n');
SELECT outcome(format($$CREATE TABLE t (%s); COPY t FROM 'file://%s' (format csv, %s)$$, columns, here(path), options))
FROM (VALUES ('one/a', 'a int, b text', 'header'), ('one', 'a int, b text', 'header'), ('one', 'b int', 'header'),
             ('one', 'a text', 'header, force_null (a), force_not_null (a)'), ('one', 'b int, c int', 'header'),
             ('one', 'c int, d text', 'header'), ('one', 'c int, d text', 'skip 1'), ('one', 'c int', 'skip -1'),
             ('one', 'a int, b text', 'header match'), ('one/a', 'a int, b text', 'header, skip 0')) v (path, columns, options);

-- Titles, short lines, line ends and encodings
SELECT readers(file('c', E'Title\r\n\r\na,b\n1,2\r\n3,""\r5,6'), 'a bigint, b bigint', '', ', header, skip 2');
SELECT readers(file('c', E'5" pipes\ra,b\n' || lines(E'%s,"\n"\r\n') || '1'), 'a bigint, b text', $$, skip '1'$$, ', header');
SELECT readers(file('c', E'a,b\n1\n2,3,\n' || line), 'a bigint, b bigint', $$, null_padding 'true'$$, ', header')
FROM unnest(ARRAY['', '4,5,6']) line;
CALL put('c/a', E'a,b\n1,X\n', $$tr X '\351'$$);
SELECT readers('c', 'a bigint, b text', '', ', header');

-- JSON
SELECT readers(file('json', contents), 'a bigint, s text') FROM unnest(ARRAY[
  E'[\n {"a": 1,\n  "s": "]\\"}\\\\"},\n {}\n]\n[] {"a": 2}{"a": 3}',
  E'\uFEFF[' || lines(E'{"a": %s,\n"s": "{"},') || '{}]',
  '[' || lines(E'{"a": %s},\n') || '{}', '[' || lines(E'{"a": %s},\n') || ']', E'[{}\n{}]', E'{}\n{"s": "\n{}']) contents;
SELECT readers(file('json', contents), 'value jsonb')
FROM unnest(ARRAY['[1, "a", [2], null]', '[' || lines('%s, ') || '[]]', E'[1, 2]\n[3, 4]']) contents;

-- An array need not fit into memory.
CALL put('json/a', '', $$(echo [; yes "{\"a\": 1}$(printf %7000s)," | head -10000; echo {}]) | gzip -1$$);
SET lakefdw.max_file_memory = '64MB';
CALL map('long', 'json', 'a int', $$compression 'gzip'$$);
SELECT sum(a) FROM long;
RESET lakefdw.max_file_memory;

-- Parquet files that disagree on a type
CREATE PROCEDURE export(path text, query text) LANGUAGE plpgsql
  AS $$ BEGIN EXECUTE format('COPY (%s) TO %L (format parquet)', query, here(path)); END $$;
CALL export('parquet/a', 'SELECT 1 AS xmin, 1::bigint AS n');
CALL export('parquet/b', 'SELECT 2.5::float8 AS n, 2 AS xmin');
SELECT readers('parquet', 'xmin_1 int, n float8');
CALL export('parquet/c', 'SELECT 9007199254740993 AS n');
SELECT readers('parquet', 'n numeric(20,1)');
CALL export('parquet/d', 'SELECT 4 AS xmin, ARRAY[1] AS n');
SELECT readers('parquet', 'xmin_1 int, n text');

-- Names that differ in case are one column, unless a file or a path has both.
CALL export('case_parquet/1/day=1/a', 'SELECT 1 AS fee, 1 AS x, 10 AS "X"');
CALL export('case_parquet/2/Day=2/a', 'SELECT 2 AS "Fee", 20 AS "X"');
CALL export('case_parquet/2/FEE=3/a', 'SELECT 3 AS x');
CALL export('case_parquet/2/FEE=3/b', 'SELECT 4 AS fee');
SELECT readers('case_parquet', 'fee int, x int, "X" int, day bigint');
SELECT outcome(format($$CREATE FOREIGN TABLE f (fee int) SERVER file_readers OPTIONS (location %L, format 'parquet');
  CREATE VIEW t AS SELECT * FROM f WHERE fee = %s$$, here('case_parquet'), n)) FROM generate_series(2, 4) n;
CALL export('case_parquet/3/a', 'SELECT 3 AS "FEE", 4 AS "Fee"');
SELECT DISTINCT substring(r, 'field "\w+"'), r ~ 'is ambiguous' FROM readers('case_parquet', 'fee int') r;
CALL put('case/1/day=1/m=1/M=2/a', E'a\n1\n');
CALL put('case/2/Day=2/m=3/M=4/a', E'a\n2\n');
SELECT readers('case', 'a bigint, day bigint, m bigint, "M" bigint', '', ', header');

-- A column can have any case, but two columns cannot share a field.
CALL export('twins/a', 'SELECT 1 AS fee');
CALL export('twins/b', 'SELECT 2 AS "Fee"');
SELECT outcome(format(command, columns, here('twins')))
FROM unnest(ARRAY['"Fee" int', 'fee int, "Fee" int']) columns,
  unnest(ARRAY[$$CREATE TABLE t (%s); COPY t FROM 'file://%s' (format parquet)$$,
    $$CREATE FOREIGN TABLE t (%s) SERVER file_readers OPTIONS (location %L, format 'parquet')$$]) command;
CALL put('numbered/a', E'id,cmax_1\n1,1\n');
CALL put('numbered/b', E'id,cmax_24\n2,24\n');
SELECT readers('numbered', 'id bigint, cmax_1 bigint, cmax_24 bigint', '', ', header');

-- Members of a struct are never respelled, and a column takes only one key of a record.
CREATE TYPE upper_fee AS ("Fee" int);
CREATE TYPE lower_fee AS (fee int);
CALL export('member_parquet/a', 'SELECT 1 AS id, ROW(1)::lower_fee AS s');
CALL export('member_parquet/b', 'SELECT 2 AS id, ROW(2)::upper_fee AS s');
SELECT readers('member_parquet', 'id int, s jsonb');
SELECT readers(file('case_json', '{"Id": 1, "ID": 2}'), 'id int');

-- If the data distinguishes two names, neither fills the other's column.
SELECT readers(file('case_json', '{"e": 1} {"e": 2, "E": 20}'), c) FROM unnest(ARRAY['"E" int', 'e bigint, "E" bigint']) c;
CALL put('pair/a', E'e\n1\n');
CALL put('pair/b', E'e,E\n2,20\n');
SELECT readers('pair', '"E" int', '', ', header');
CALL export('pair_parquet/a', 'SELECT 1 AS e');
CALL export('pair_parquet/b', 'SELECT 2 AS e, 20 AS "E"');
SELECT readers('pair_parquet', '"E" int');

-- Repeated and long names keep their values if the headers differ.  An abbreviation must be unique.
CALL put('repeated/a', E'v,v,v\n1,2,3\n');
CALL put('repeated/b', E'n,v,v,v\n0,1,2,3\n');
SELECT readers('repeated', columns, '', ', header')
FROM unnest(ARRAY['v bigint, v__2 bigint, v__3 bigint, n bigint', 'v int, v_3 int']) columns;
SELECT repeat('q', 63) AS q \gset
CALL put('survey/a', format(E'%s speed\n20\n', :'q'));
SELECT readers('survey', :'q' || ' bigint', '', ', header');
CALL put('survey/b', format(E'%s price,%1$s speed\n10,20\n', :'q'));
SELECT readers('survey', :'q' || ' bigint', '', ', header');
CALL put('prefix/a', format(E'%s,%1$s speed\n1,10\n', :'q'));
CALL put('prefix/b', format(E'%s speed\n20\n', :'q'));
SELECT readers('prefix', :'q' || ' bigint', '', ', header');

-- The second of three files is not sampled.  Only the columns that would lose values fail.
CREATE TYPE narrow AS (a int);
CREATE TYPE wide AS (a int, b int);
CALL export('sample/k=1/a', 'SELECT 1 AS id, 1 AS n, ROW(1)::narrow AS s');
CALL export('sample/k=1/b', 'SELECT 2 AS id, 2 AS "N", ROW(2, 2)::wide AS s, 2 AS k, 2 AS extra');
CALL export('sample/k=1/c', 'SELECT 3 AS id');
CREATE FUNCTION sampled(path text, columns text, condition text = 'true') RETURNS text
  RETURN replace(outcome(format($$CREATE FOREIGN TABLE f (%s) SERVER file_readers
    OPTIONS (location %L, format 'parquet', sample_files '2'); CREATE VIEW t AS SELECT * FROM f WHERE %s$$,
    columns, here(path), condition)), here(''), '');
SELECT sampled('sample', c) FROM unnest('{id int,n int,s jsonb,k bigint,extra int,"n int, s jsonb, extra int, id int"}'::text[]) c;
SELECT sampled('twins', 'fee int, gone int, lost jsonb', c) FROM unnest('{gone = 1,gone IS NULL}'::text[]) c;
\set sample :here '/sample'
CREATE FOREIGN TABLE rare (id int, n int, s jsonb, extra int) SERVER file_readers OPTIONS (location :'sample', format 'parquet', sample_files '2');
ALTER FOREIGN TABLE rare RENAME extra TO renamed;
SELECT replace(outcome('CREATE VIEW t AS ' || query), here(''), '') FROM unnest(ARRAY['SELECT id FROM rare',
  'SELECT id FROM rare WHERE renamed = 2', 'SELECT count(renamed) FROM rare', 'SELECT max(renamed) FROM rare']) query;
CALL export('sample/k=1/bb', 'SELECT 4 AS unrelated');
SELECT sampled('sample', 'id int');

-- A type outside the sample must fit the column.  A number is not a date.
CALL export('retyped/a', $$SELECT 1::bigint AS narrower, 1 AS wider, date '2024-01-01' AS d, '{}'::timestamp[] AS times$$);
CALL export('retyped/b', 'SELECT 2 AS narrower, 5000000000 AS wider, 20240101 AS d, ARRAY[1704110400000] AS times');
CALL export('retyped/c', 'SELECT 3 AS narrower');
SELECT sampled('retyped', c) FROM unnest('{narrower bigint,wider int,d date,times timestamp[]}'::text[]) c;
SELECT sampled('retyped', 'wider ' || type, 'wider ' || test)
FROM unnest('{bigint,float8,numeric}'::text[]) type, unnest(ARRAY['= 5000000000', 'IN (5000000000, 6000000000)']) test;
CALL export('pandas/a', 'SELECT 1 AS id, 0.5::float8 AS v');
CALL export('pandas/b', 'SELECT 2 AS id, 2::bigint AS v');
CALL export('pandas/c', 'SELECT 3 AS id');
SELECT sampled('pandas', '', 'id IN (SELECT id FROM f WHERE v > 1)');

-- A second spelling outside the sample is an error.  A change of spelling is not.
CALL export('pair_parquet/c', 'SELECT 3 AS e');
SELECT sampled('pair_parquet', '"E" int');
SELECT sampled('twins', $$a int OPTIONS (column_name 'Fee')$$ || more) FROM unnest('{"",", fee int",", xmin_2 int"}'::text[]) more;

-- A file without the directory is not skipped, since it may store the column.
CALL export('flat/a/k=1/a', 'SELECT 1 AS id');
CALL export('flat/b', 'SELECT 2 AS id, 2 AS k');
CALL export('flat/c/k=3/a', 'SELECT 3 AS id');
SELECT sampled('flat', 'id int, k int', 'k = 2');

-- A later file may repeat the value of its directory, but not contradict it.
CALL put('later/k=01/a', E'id\n1\n');
CALL put('later_json/k=1/a', '{"id": 1}');
CALL map('later', 'later', 'k int, id int');
CALL map('later_json', 'later_json');
SELECT file(path, contents), outcome('CREATE VIEW t AS SELECT * FROM ' || source)
FROM (VALUES ('later/k=02', E'id,K\n2,2\n', 'later'), ('later/k=02', E'id,K\n2,7\n', 'later'),
             ('later', E'id,k\n3,3\n', 'later WHERE k = 3'),
             ('later_json/k=2', '{"id": 2, "k": 2}', 'later_json'),
             ('later_json/k=2', '{"id": 2, "k": null}', 'later_json')) v (path, contents, source);
SELECT sum(id) FROM later;
ALTER FOREIGN TABLE later OPTIONS (SET directory_columns '');
TABLE later ORDER BY id;

-- A text column keeps the values of directories that would be null among numbers.
CALL export('strings/k=1/a', 'SELECT 1 AS id');
CALL export('strings/k=/a', 'SELECT 2 AS id');
CALL export('strings/k=null/a', 'SELECT 3 AS id');
SELECT outcome(format($$CREATE TABLE t (id int, k %s); COPY t FROM %L (format parquet)$$, type, here('strings')))
FROM unnest('{text,varchar(4),int}'::text[]) type;

-- The time zone of INT96 is not guessed.  Other timestamps without one are in local time.
-- PyArrow wrote this file, with the value 2024-01-01 in the INT96 column "us".
CALL put('int96', '
UEFSMRUGFRwVHFwVAhUAFQIVABUEFQASHAAAAAIBAAAAAAAAAACXiiUAFQQZLDUAGAZzY2hlbWEV
AgAVBiUCGAJ1cwAWAhkcGRwmABwVBhklBgAZGAJ1cxUAFgIWTBZMJghJHBUAFQAVAgA8KQYZJgAC
AAAAFkwWAiYIFkwAKCBwYXJxdWV0LWNwcC1hcnJvdyB2ZXJzaW9uIDI3LjAuMBkcHAAAAHwAAABQ
QVIx', 'base64 -d');
CALL export('local', $$SELECT timestamp '2024-01-01' AS us$$);
SELECT outcome(format($$SET LOCAL TimeZone = %L; CREATE TABLE loaded (us %s); COPY loaded FROM %L (format parquet);
  CREATE VIEW t AS SELECT extract(epoch FROM max(us)) FROM loaded$$, zone, type, here(path)))
FROM (VALUES ('int96', 'Asia/Tokyo', 'timestamptz'), ('int96', 'Etc/UTC', 'timestamptz'),
             ('int96', 'Asia/Tokyo', 'timestamp'), ('local', 'Asia/Tokyo', 'timestamptz')) v (path, zone, type);
CALL export('local_text', $$SELECT '01/02/2024' AS one, ARRAY['01/02/2024'] AS many, '[01/02/2024,)' AS span$$);
SELECT outcome(format($$SET LOCAL TimeZone = 'Asia/Tokyo';
  CREATE TABLE t (one timestamptz, many timestamptz[], span tstzrange); COPY t FROM %L (format parquet %s)$$,
  here('local_text'), option)) FROM unnest(ARRAY['', ', date_order dmy']) option;
CREATE TYPE day_text AS (day text);
CREATE TYPE day_date AS (day date);
CALL export('nested_text', $$SELECT ROW('01/02/03')::day_text AS s$$);
SELECT outcome(format('CREATE TABLE t (s day_date); COPY t FROM %L (format parquet)', here('nested_text')));

-- An export among files that lack its property
CALL export('infinite/a', $$SELECT NULL::date AS d$$);
CALL export('infinite/b', $$SELECT unnest('{infinity,-infinity}'::date[]) AS d$$);
\! cd "$HERE/infinite" && LC_ALL=C sed -i s/lakefdw.infinity/another.property/ a && cp -p a c
SELECT sampled('infinite', '', c) FROM unnest(ARRAY['true', $$d = 'infinity'$$]) c;

-- JSON fails if no key matches.  Case does not matter, and the last of equal keys counts.
SELECT outcome(format(command, here(file('json', contents))))
FROM unnest(ARRAY['{"data": [{"Id": 1}]} {}', '{"x": 1} {"id": 2} {"ID": 4, "ID": 3}', '{}']) contents,
  unnest(ARRAY[$$CREATE TABLE t ("Id" int); COPY t FROM 'file://%s' (format 'json')$$,
    $$CREATE FOREIGN TABLE t ("Id" int) SERVER file_readers OPTIONS (location %L, format 'json')$$,
    $$CREATE FOREIGN TABLE t ("Id" int) SERVER file_readers OPTIONS (location %L, format 'json', directory_columns '')$$]) command;

-- A misspelled column is an error.  One that is only missing, or in a directory, is not.
CALL put('spelling/day=1/a.csv', E'id,amount\n1,2\n');
SELECT outcome(format($$CREATE FOREIGN TABLE t (%s) SERVER file_readers OPTIONS (location %L, format 'csv')$$,
  columns, here('spelling')))
FROM unnest(ARRAY['id int, amuont int', 'id int, amount int, extra int', 'id int, day int']) columns;

-- Late values and keys
RESET min_parallel_table_scan_size;
CALL put('json/a', '{"s": 12}', $$(yes '{"s": "12"}' | head -33000; cat)$$);
CALL put('json/b', '{"s": 1, "late": 1}', $$(yes '{"s": 1}' | head -33000; cat)$$);
SELECT outcome(format($$CREATE TABLE t () USING iceberg WITH (load_from = %L, format = 'json')$$, here(path)))
FROM unnest('{json/a,json/b}'::text[]) path;

-- Inference and its notices
RESET client_min_messages;
SELECT peek('a.csv', contents) FROM unnest(ARRAY[
  E'a,b,c,d\n2024-01-02 03:04:05 UTC,2024-01-02 03:04,2024/01/02,-.5\n', E'name,2023 votes,Winner\nAnn,3,Winner\n',
  E'n,day\n1,1/2/2024\nNA,\n', E'007,a\n1,b\n', E'Title,\n# a, b, c\na,b\n1,2\n', E'a,\nb,1\nc,2\n']) contents;

SET client_min_messages = warning;
DROP SCHEMA file_readers CASCADE;
DROP SERVER file_readers;

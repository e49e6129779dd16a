-- Files as spreadsheets and people save them give the rows of a clean file, or an error.
\set name saved_files
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/text_files.psql
\set warehouse :here '/warehouse'
\! mkdir -m 777 "$HERE/warehouse"
ALTER SERVER saved_files OPTIONS (warehouse :'warehouse', catalog_name 'saved_files');
SET lakefdw.default_server = saved_files;
SET client_min_messages = warning;
SET min_parallel_table_scan_size = 0;
SET max_parallel_workers_per_gather = 0;

-- Runs commands that create t, and returns its rows, or the error.  Nothing is kept.
CREATE FUNCTION outcome(commands text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE result text; context text; hint text;
BEGIN
  EXECUTE commands;
  SET LOCAL datestyle = iso;
  EXECUTE $q$SELECT CASE WHEN count(*) > 9 THEN count(*) || ' rows from ' || min(t::text COLLATE "C")
    ELSE string_agg(t::text, ' ' ORDER BY t::text COLLATE "C") END FROM t$q$ INTO result;
  RAISE '%', result;
EXCEPTION WHEN OTHERS THEN
  GET STACKED DIAGNOSTICS context = PG_EXCEPTION_CONTEXT, hint = PG_EXCEPTION_HINT;
  RETURN concat_ws('; ', nullif(SQLSTATE, 'P0001'), SQLERRM,
    substring(context, '(?n)^(?:COPY t, )?(line \d+(?:, column \w+)?)'), substring(hint, 'option \w+'));
END $$;

-- Writes a file, and returns the distinct outcomes of all ways to read it.
CREATE FUNCTION ways(contents text, columns text, options text = '', name text = 'a.csv', filter text = 'cat')
RETURNS text LANGUAGE sql AS $$
  CALL put(name, contents, filter);
  SELECT string_agg(DISTINCT outcome(format(command, here(name), substring(name, 'csv|json'), columns, options,
                                            regexp_replace(options, '(, \w+) ', '\1 = ', 'g'))), ' | ')
  FROM unnest(ARRAY[
    'CREATE FOREIGN TABLE t () SERVER saved_files OPTIONS (location %1$L, format %2$L %4$s)',
    'CREATE FOREIGN TABLE t (%3$s) SERVER saved_files OPTIONS (location %1$L, format %2$L %4$s)',
    'CREATE TABLE t () USING iceberg WITH (load_from = %1$L %5$s)',
    'CREATE TABLE t (%3$s); COPY t FROM ''file://%1$s'' (format %2$L %4$s)',
    'SET LOCAL datestyle = dmy; CREATE TABLE t (%3$s) USING iceberg; COPY t FROM ''file://%1$s'' (format %2$L %4$s)']) command
$$;

-- One table in many layouts
SELECT ways(contents, 'id int, item text, price numeric(8,2), sold date'), count(*) FROM unnest(ARRAY[
  E'id,item,price,sold\n1200,rug,1219.50,2024-03-04\n3,lamp,-7.75,2024-12-25\n',
  E'Sales;;;\r\nid;item;price;sold\r\n1.200;rug;1.219,50;04.03.2024\r\n3;lamp;-7,75;25.12.2024\r\n;;;\r\n;;;\r\n',
  E'id\titem\tprice\tsold\n1 200\trug\t1\u00A0219,50\t4 Mar 2024\n   \n3\tlamp\t\u22127,75\t25-Dec-24\n\n',
  E',,,\nID,Item,PRICE,Sold\n"1,200",rug,"1,219.50",3/4/2024\n3,lamp,(7.75),12/25/2024\n',
  E'id, item, price, sold\n1200, rug, 1219.50, 2024/3/4\n3, lamp,   -7.75 , 2024.12.25\n',
  E'Sales,,,\nRegion:,North,,\n,,,\nid ,item ,price ,sold \n1200,rug,1219.50,"March 4th, 2024"\n3,lamp,-7.75,Dec 25 2024',
  E'id\u00A0,item,price,sold\n\u00A01200,rug,1219.50\u202F,2024-03-04\u00A0\n3,lamp,-7.75,2024-12-25\n',
  E'sep=|\nid|item|price|sold\n1''200|rug|1''219.50|2024-3-4\n3|lamp|7.75-|2024-12-25\n']) contents GROUP BY 1;
SELECT ways(E'at\n12/25/2024 9:05 PM\n3/4/2024 12:00:01 AM\n', 'at timestamp');
SELECT ways('{"d": "04.03.2024", "n": 1.500} {"d": "25.12.2024"}', 'd date, n numeric(5,3)', name => 'a.json');
SELECT peek('a.json', '{"i": 3.0, "a": [1.2e1], "s": "1.200,5", "f": 1.200}', 'i int, a int[], s numeric, f numeric');
SELECT peek('a.json', '{"i": 3.5}', 'i int');

-- Two readings are an error, and its hint leads to the rows.
SELECT ways(contents, columns), ways(contents, columns, ', ' || option) FROM (VALUES
  (E'k;n\na;1.200\n', 'k text, n numeric(6,0)', $$decimal_separator ','$$),
  (E'k,n\na,"1,200"\n', 'k text, n int', $$thousands_separator ','$$),
  (E'k,d\na,04/03/2024\n', 'k text, d date', $$date_order 'dmy'$$),
  (E'k,d\na,24/03/04\n', 'k text, d date', $$date_order 'YMD'$$),
  (E'k,v\na,b\n', 'c text, d text', $$header 'false'$$),
  (E'a;b,c\n1;2,3\n', 'a int, "b,c" numeric', $$delimiter ';'$$),
  (E'k,n\na,1\nb,NA\n', 'k text, n int', $$null 'NA'$$)) v (contents, columns, option);
SELECT ways(E'k,n\na,1.200\n', 'k text, n numeric');
SELECT peek('a.csv', E'k,n\na,1.000\n', 'k text, n int');
SELECT peek('a.csv', NULL, '', o) FROM unnest(ARRAY[$$date_order 'x'$$, $$decimal_separator ';'$$,
  $$thousands_separator '1'$$, $$decimal_separator ',', thousands_separator ','$$]) o;

-- A late value can decide, but not contradict.
SELECT ways(E'k,d\n' || repeat(E'a,04/03/2024\n', 1100) || E'b,25/03/2024\n', 'k text, d date');
SELECT ways(E'k,d\n' || repeat(E'1,\n', 1100) || E'2,04/03/2024\n3,25/03/2024\n', 'k int, d date');
SELECT ways(E'k,d\na,25/03/2024\nb,03/25/2024\n', 'k text, d date');
SELECT ways(E'k;n\na;1,5\nb;2.5\n', 'k text, n numeric');
SELECT ways(E'k,n\n' || repeat(E'a,1.200\n', 1100) || E'b,"1,5"\n', 'k text, n numeric');

-- What is detected is stored.  A table without the options lets each file decide.
SELECT ways(E'k\tn\n' || repeat(E'1\t1.200\n', 1100) || E'2,5\t1\n', 'k numeric, n int');
CALL put('stored.csv', E'n;d\n1.200;04.03.2024\n0,5;25.12.2024\n');
CALL map('stored', 'stored.csv');
SELECT ftoptions[3:] FROM pg_foreign_table WHERE ftrelid = 'stored'::regclass;
ALTER FOREIGN TABLE stored OPTIONS (DROP decimal_separator, DROP date_order);
TABLE stored;

-- Between tabs, 1.200 is a fraction only if nothing speaks against it.
SELECT ways(E'k\tn\na\t1.200\nb\t' || other, 'k text, n numeric') FROM unnest(ARRAY['3.000', '3', '0,5']) other;
SELECT peek('a.csv', E'k;m\na;1.200\nb;19,50\n', 'k text, m money');

-- A column that could have lists or codes decides the decimal mark only for itself.
SELECT ways(contents, columns), ways(contents, columns, $$, decimal_separator '$$ || mark || $$'$$) FROM (VALUES
  (E'tags;n\n1,5;1.200\n2,17;3.125\n', 'tags text, n numeric', '.'),
  (E'tags\tn\n1,5\t1.200\n', 'tags text, n numeric', '.'),
  (E'tags,n\n"1,5",1.200\n', 'tags text, n numeric', '.'),
  (E'tags,n\n"1,25",1.200\n', 'tags text, n numeric', '.'),
  (E'section;n\n1.5;1,200\n', 'section text, n numeric', ',')) v (contents, columns, mark);
SELECT peek('a.csv', contents, 'n numeric') FROM unnest(ARRAY[E'tags;n\n1,5;1.200\n', E'tags\tn\n1,5\t1.200\n',
  E'tags;n\n' || repeat(E'1,5;\n', 1100) || E'1,5;1.200\n', E'price;n\n19,50;1.200\n']) contents;
SELECT peek('a.csv', E'x;n\n' || x || E';1.200\n') FROM unnest(ARRAY['19,50', '-1,5', '1,05', '1.000,5', E'1.000;1\n1,5']) x;
SELECT peek('a.csv', E'x;n\n1,5;3\n');
SELECT peek('a.csv', E'tags;n\n1,25;1.200\n' || tags || ';3.125') FROM unnest(ARRAY['7', '1234']) tags;
SELECT peek('a.csv', E'tags;n\n' || repeat(E'1,5;3\n', 33000) || E'1,5;1.200\n');

-- Lines that are not data are refused with their cause.
CREATE FUNCTION hint(contents text, columns text = '', name text = 'a.csv') RETURNS text LANGUAGE plpgsql AS $$
DECLARE hint text;
BEGIN
  CALL put(name, contents);
  EXECUTE format('CREATE TABLE t (%s) USING iceberg WITH (load_from = %L)', columns, here(name));
EXCEPTION WHEN OTHERS THEN
  GET STACKED DIAGNOSTICS hint = PG_EXCEPTION_HINT;
  RETURN replace(SQLERRM, here(''), '') || '; ' || hint;
END $$;
SELECT hint(E'id,item,price\n' || lines, columns)
FROM unnest(ARRAY[E'1,a,1.5\nTotal,,1.5', E',,EUR\n1,a,1.5', E'1,a,1.5\n# end']) lines,
  unnest(ARRAY['', 'id int, item text, price numeric']) columns;
SELECT peek('a.csv', E'n,m\n1,2\nn,m\n3,4\n', '', $$header 'true'$$);
SELECT hint(contents, name => 'a.tsv') FROM unnest(ARRAY[E'n,m\n1,2\n', E'n,s\n1,a\n']) contents;
SELECT ways(E'name,score,n\nTotal,absent,\nal,5,1\n', 'name text, score text, n int');

-- A first line that would be a valid row is not lost.
SELECT ways(E'inf,a\n3,b\n', 'x float8, s text');
SELECT hint(E'none,a\n3,b\n', 'id text, s text');
SELECT ways(code || E',a\n3,b\n', 'id text, s text'), ways(code || E',a\n3,b\n', 'id text, s text', $$, header 'false'$$)
FROM unnest(ARRAY['A7', '12b']) code;
SELECT peek('a.csv', header || E'\n3,b,4\n') FROM unnest(ARRAY['Q1,s,Q2', 'id,s,Q2']) header;

-- Codes above numbers could be values, unless they form a series or stand beside a name.
SELECT first, peek('a.csv', first || E'\nx,3,5\n') FROM unnest(ARRAY['Alice,A7,B2', 'Alice,A7,A7', 'Alice,12b,<5',
  'name,Q1,Q2', 'name,x9,x10', 'name,2020Q4,2021Q1', 'name,pm25,count']) first;
SELECT peek('a.csv', E'Alice,A7\nBob,3\n', '', option) FROM unnest(ARRAY['', $$header 'false'$$, $$header 'true'$$]) option;
SELECT hint(E'Alice,A7\nBob,3\n');

-- A count of unknown units is neither an interval nor a date.  The hint declares it as numeric.
SELECT value, type, ways(format(E'k;d\n1;%s\n', value), 'k int, d ' || type, $$, header 'true'$$),
  ways(format('{"k": 1, "d": %s}', value), 'k int, d ' || type, name => 'a.json')
FROM (VALUES ('90000', 'interval'), ('90000', 'numeric'), ('0', 'interval'), ('"1,5 hours"', 'interval'),
  ('"1 day, 2:03:04"', 'interval'), ('1709510101', 'date'), ('20240304', 'date')) v (value, type);
CREATE TYPE lap AS (took interval);
SELECT peek('a.json', '{"d": [90000]}', 'd interval[]'), peek('a.json', '{"d": {"took": 90000}}', 'd lap'),
  peek('a.csv', E'k,d\n1,""\n', 'k int, d interval');
CALL put('blank/1.csv', E'\n');
SELECT ways(E'k,n\nx,1\n', 'k text, n text', name => 'blank/2.csv'),
  outcome(format('CREATE TABLE t (k text, n text); COPY t FROM %L (format csv)', 'file://' || here('blank')));

-- Nested dates do not depend on DateStyle either.
SELECT peek('a.csv', E'd\n{04/03/2024}\n', 'd date[]', $$header 'true'$$ || o) FROM unnest(ARRAY['', $$, date_order 'DMY'$$]) o;

-- Codes stay text.
SELECT peek('a.csv', E'n,section,host,version\n1,1.1,192.168.100.200,1.2.10\n2,1.10,192.168.100.201,1.2.11\n');

-- Versions and lists keep their digits.  Other fractions are still floating-point numbers.
SELECT peek('a.csv', E'k;v\na;' || first || E'\nb;' || second),
  outcome(format('CREATE TABLE t () USING iceberg WITH (load_from = %L)', here('a.csv')))
FROM (VALUES ('3.9', '3.10'), ('3.10', '3.11'), ('1,5', '2,10'), ('2', '2.0'), ('2.0', '2.25'), ('1.5e3', '2.50'))
  v (first, second);
SELECT peek('a.json', '{"v": 3.9} {"v": 3.10}');
SELECT ways(E'n,b\n1, true \n2,false\n', 'n int, b bool');

-- Directories have fractions and timestamps too, unless that would merge two of them.
CALL put('dirs/f=9.5/at=2024-03-04 10%3A00%3A00/v=1.1/a.csv', E'n\n1\n');
CALL put('dirs/f=10.25/at=2024-03-04T11%3A30%3A00/v=1.10/a.csv', E'n\n2\n');
CALL map('dirs', 'dirs');
SELECT columns('dirs'), attempt('SELECT n, at FROM dirs WHERE f > 10');
SELECT outcome(format('CREATE TABLE t () USING iceberg WITH (load_from = %L)', here('dirs')));
CALL put('dirs/f=9.50/a.csv', E'n\n3\n');
SELECT attempt('SELECT f FROM dirs');

-- Names and encodings
SELECT ways(E'n, GRÖSSE ,Größe\n1,2,3\n', '"n" int, "grösse" int, "GRÖßE" int');
SELECT peek('a.json', '{"ÉTÉ ": 1}', '"été" int');
SELECT ways(contents, '"café au lait" int', name => name), peek(name)
FROM (VALUES (E'cafe\u0301\u00A0au lait\u00A0\n1\n', 'a.csv'), (E'{"Cafe\u0301\u00A0au lait": 1}', 'a.json')) v (contents, name);
SELECT ways(E'n\ts\r\n1\té\r\n', 'n int, s text', option, filter => 'iconv -f UTF-8 -t ' || encoding)
FROM (VALUES ($$, encoding 'UTF16'$$, 'UTF-16'), ($$, encoding 'utf-16be'$$, 'UTF-16BE')) v (option, encoding);
SELECT ways(E'n\n1\n', 'n int', $$, encoding 'UTF16'$$, filter => 'iconv -t UTF-16 | head -c -1');
CALL put('r1.csv', E'n\n1\n');
SELECT ways(E'n\n2\n', 'n int', name => 'r[1].csv');

-- No field is dropped while a column stays null.
SELECT ways(E'id,userId\n1,2\n', 'id int, user_id int');
SELECT ways('{"id": 1} {"id": 2, "userId": 3}', 'id int, user_id int', name => 'a.json');
SELECT ways('{"id": 1, "x": 2} {"user_id": 3}', 'id int, user_id int', name => 'a.json');
\set url 'file://' :here '/a.parquet'
COPY (SELECT 1 AS id, 2 AS "userId") TO :'url';
SELECT outcome(format(command, columns, :'url'))
FROM unnest(ARRAY['id int, user_id int', 'id int, userid int, more int']) columns,
  unnest(ARRAY['CREATE TABLE t (%s); COPY t FROM %L',
    $$CREATE FOREIGN TABLE t (%s) SERVER saved_files OPTIONS (location %L, format 'parquet')$$]) command;
SELECT ways('{"user_id": 1} {"userId": 2}', 'user_id int', name => 'a.json');
SELECT peek('a.json', '{"userId": 1, "user_id": 2, "id": 3} {"_id": 4, "q11": 5, "q1_1": 6} {"q1_1": 7}', 'user_id int, id int, q11 int');
\set url 'file://' :here '/renamed/1.parquet'
COPY (SELECT 1 AS id, 2 AS user_id) TO :'url';
\set url 'file://' :here '/renamed/2.parquet'
COPY (SELECT 3 AS id, 4 AS "userId") TO :'url';
SELECT replace(outcome(format(command, columns, 'file://' || here('renamed'))), here(''), '')
FROM unnest(ARRAY['id int, user_id int', 'id int, user_id int, "userId" int']) columns,
  unnest(ARRAY['CREATE TABLE t (%s); COPY t FROM %L (format parquet)',
    $$CREATE FOREIGN TABLE t (%s) SERVER saved_files OPTIONS (location %L, format 'parquet')$$]) command;

-- Later files give a field an unrelated name.  One that occurs beside the column is no such name.
DO $$ BEGIN
  FOR i IN 1 .. 3 LOOP
    EXECUTE format('COPY (SELECT %s AS id, 0 AS other, 7 AS %s) TO %L', i, (ARRAY['buyer', 'customer', 'buyer'])[i],
                   'file://' || here(format('moved/%s.parquet', i)));
    EXECUTE format('COPY (SELECT %s AS id, 0 AS other %s) TO %L', i, (ARRAY['', ', 7 AS buyer', ''])[i],
                   'file://' || here(format('grown/%s.parquet', i)));
  END LOOP;
END $$;
CALL put('moved_json/1.json', '{"id": 1, "other": 0, "buyer": 7}');
CALL put('moved_json/2.json', '{"id": 2, "other": 0, "customer": 7}');
CALL put('grown_json/1.json', '{"id": 1, "other": 0} {"id": 2, "other": 0, "rare": 1} {"id": 3, "other": 0}');
CALL put('grown_json/2.json', '{"id": 4, "other": 0, "buyer": 7}');
SELECT path, string_agg(DISTINCT replace(outcome(format(command, columns, 'file://' || here(path),
         coalesce(substring(path, 'json'), 'parquet'))), 'file://' || here(''), ''), ' | ')
FROM unnest(ARRAY['moved', 'moved_json', 'grown', 'grown_json']) path,
  unnest(ARRAY['id int, buyer int', 'id int, buyer int, customer int, other int']) columns,
  unnest(ARRAY['CREATE TABLE t (%s); COPY t FROM %L (format %L)',
    'CREATE FOREIGN TABLE t (%s) SERVER saved_files OPTIONS (location %L, format %L)']) command
WHERE path ~ 'moved' OR columns !~ 'customer' GROUP BY path, columns ORDER BY path, columns;
SELECT replace(outcome(format($$CREATE FOREIGN TABLE t (id int, buyer int) SERVER saved_files
  OPTIONS (location %L, format 'parquet', sample_files '2')$$, here('moved'))), here(''), '');

-- The only file with the old name is not among the eight that are always sampled.
DO $$ BEGIN
  FOR i IN 10 .. 25 LOOP
    CALL put(format('brief_json/%s.json', i), format('{"id": 1%s}',
      CASE WHEN i = 11 THEN ', "buyer": 7' WHEN i > 11 THEN ', "customer": 7' END));
  END LOOP;
END $$;
SELECT replace(outcome(format(command, 'file://' || here('brief_json'))), here(''), '') FROM unnest(ARRAY[
  $$CREATE TABLE t (id int, buyer int); COPY t FROM %L (format 'json')$$,
  $$CREATE FOREIGN TABLE t (id int, buyer int) SERVER saved_files OPTIONS (location %L, format 'json')$$]) command;

-- It is also found if no later file has the new name.
DO $$ BEGIN
  FOR i IN 10 .. 25 LOOP
    CALL put(format('late_json/%s.json', i), format('{"id": 1%s}',
      CASE WHEN i = 24 THEN ', "buyer": 7' WHEN i < 24 THEN ', "customer": 7' END));
  END LOOP;
END $$;
SELECT replace(outcome(format(command, 'file://' || here('late_json'))), here(''), '') FROM unnest(ARRAY[
  $$CREATE TABLE t (id int, buyer int); COPY t FROM %L (format 'json')$$,
  $$CREATE FOREIGN TABLE t (id int, buyer int) SERVER saved_files OPTIONS (location %L, format 'json')$$]) command;

-- A process need not have read the file with the old name, as a worker may not.
DO $$ BEGIN
  FOR i IN 10 .. 25 LOOP
    CALL put(format('parts_json/part=%s/a.json', i), format('{"id": 1%s}',
      CASE WHEN i = 11 THEN ', "buyer": 7' WHEN i > 11 THEN ', "customer": 7' END));
  END LOOP;
END $$;
CALL map('parts', 'parts_json', 'id int, buyer int, part int');
SELECT attempt(format('SELECT count(buyer) FROM parts WHERE part = %s', part)) FROM unnest(ARRAY[12, 11, 10]) part;
SET max_parallel_workers_per_gather = 2;
SET parallel_setup_cost = 0;
SELECT explain_lines ~ 'Gather' FROM public.explain_lines('SELECT count(buyer) FROM parts') WHERE explain_lines ~ 'Gather';
SELECT left(attempt('SELECT count(buyer) FROM parts'), 40);
RESET parallel_setup_cost;
SET max_parallel_workers_per_gather = 0;
ALTER FOREIGN TABLE parts ADD customer int, ADD unknown int;
SELECT count(buyer), count(customer), count(unknown) FROM parts;

-- A field with another kind of value is no new name.
CALL put('kinds_json/1.json', '{"id": 1, "buyer": 7}');
CALL put('kinds_json/2.json', '{"id": 2, "page": "a"}');
\set url 'file://' :here '/kinds/1.parquet'
COPY (SELECT 1 AS id, 7 AS buyer) TO :'url';
\set url 'file://' :here '/kinds/2.parquet'
COPY (SELECT 2 AS id, 'a' AS page) TO :'url';
SELECT outcome(format(command, 'file://' || here(path), coalesce(substring(path, 'json'), 'parquet')))
FROM unnest(ARRAY['kinds', 'kinds_json']) path,
  unnest(ARRAY['CREATE TABLE t (id int, buyer int); COPY t FROM %L (format %L)',
    'CREATE FOREIGN TABLE t (id int, buyer int) SERVER saved_files OPTIONS (location %L, format %L)']) command;

-- The hint works for a table that existed before the new name.
\set location :here '/moved'
\! mv "$HERE/moved/2.parquet" "$HERE"
CREATE FOREIGN TABLE moved (id int, buyer int) SERVER saved_files OPTIONS (location :'location', format 'parquet');
\! mv "$HERE/2.parquet" "$HERE/moved"
SELECT attempt('TABLE moved');
SELECT count(*), sum(id) FROM moved;
SELECT left(attempt(query), 40) FROM unnest(ARRAY['SELECT count(buyer) FROM moved',
  'SELECT count(*) FROM moved WHERE buyer = 7', 'SELECT m FROM moved m']) query;
ALTER FOREIGN TABLE moved ADD customer int;
SELECT id, coalesce(buyer, customer) FROM moved ORDER BY 1;

-- A line of only delimiters is an empty row of a spreadsheet, or a row of nulls.
SELECT option, ways(E'k,n\r\na,1\r\n,\r\nb,2\r\n,\r\n', 'k text, n int', option)
FROM unnest(ARRAY['', $$, skip_empty_rows 'true'$$, $$, skip_empty_rows 'false'$$, $$, null ''$$]) option;
SELECT ways(E'1,2\n,\n', 'k int, n int');

-- A padded title shows a spreadsheet, and so does an empty row above the header.
SELECT ways(title || E'\nk,n\na,1\n,\n', 'k text, n int', option)
FROM (VALUES ('Sales,', ''), ('# Sales', ''), (',', ''), ('Sales,', $$, skip_empty_rows 'false'$$)) v (title, option);

-- A line of another width is no row, unless it is padded.
SELECT ways(E'k,n,m\na,1,2\n,\n,,,,\n', 'k text, n int, m int'), ways(E'1,2,3\n,\n', 'k int, n int, m int'),
  ways(E'k,n,m\na,1,2\n,\n', 'k text, n int, m int', $$, null_padding 'true'$$);

-- Nor is a line that would violate NOT NULL.  The values after it still decide the spelling.
CREATE FUNCTION declared_ways(path text, columns text, options text = '') RETURNS text LANGUAGE sql AS $$
  SELECT string_agg(DISTINCT outcome(format(command, here(path), columns, options,
                                            regexp_replace(options, '(, \w+) ', '\1 = ', 'g'))), ' | ')
  FROM unnest(ARRAY[
    'CREATE FOREIGN TABLE t (%2$s) SERVER saved_files OPTIONS (location %1$L, format ''csv'' %3$s)',
    'CREATE TABLE t (%2$s) USING iceberg WITH (load_from = %1$L %4$s)',
    'CREATE TABLE t (%2$s); COPY t FROM ''file://%1$s'' (format csv %3$s)']) command
$$;
CALL put('required/day=1/a.csv', E'k;n\na;1.200\n;\nb;0,5\n;\n');
SELECT columns, option, declared_ways('required', columns, option) FROM (VALUES
  ('k text NOT NULL, n numeric(6,1)', ''),
  ('k text, n numeric(6,1), day int NOT NULL', ''),
  ('k text NOT NULL, n numeric(6,1)', $$, null 'NA'$$),
  ('k text, n numeric(6,1) NOT NULL', $$, null 'NA'$$)) v (columns, option);
CREATE FUNCTION fill_key() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN NEW.k = coalesce(NEW.k, '?'); RETURN NEW; END$$;
SELECT outcome(format('CREATE TABLE t (k text NOT NULL, n numeric); %s; COPY t FROM %L (format csv %s)',
  command, 'file://' || here('required'), option))
FROM (VALUES ('CREATE TRIGGER fill BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION fill_key()', ''),
  ('', ', force_not_null (k)')) v (command, option);
CALL put('marked.csv', E'k,n\na,1\n\n,\n');
SELECT outcome(format('CREATE TABLE t (k text NOT NULL, n int); COPY t FROM %L', 'file://' || here('marked.csv')));

-- What one file shows does not apply to the next.
CALL put('mixed/1.csv', E',\nk,n\na,1\n,\n');
CALL put('mixed/2.csv', E'k,n\nb,2\n,\n');
SELECT declared_ways('mixed', 'k text, n int');

-- The hint works for a table that existed before such a file.
CALL put('unused/1.csv', E'k,n\na,1\n');
CALL map('unused', 'unused');
CALL put('unused/2.csv', E'k,n\n,\nb,2\n');
SELECT attempt('SELECT count(*) FROM unused');
ALTER FOREIGN TABLE unused OPTIONS (skip_empty_rows 'true');
SELECT count(*) FROM unused;

-- Workers share the spelling, and what they have seen of the keys.
SET max_parallel_workers_per_gather = 1;
CALL put('p.csv', E'k; n\n' || repeat(E'a; 1.200\n; \n', 200) || 'b; 0,5');
CALL put('p.json', repeat(E'{"k": "a", "x": 1}\n', 200) || '{"n": 1}');
SELECT outcome(format($$CREATE TABLE l (k text, %s numeric(8,1)) USING iceberg; COPY l FROM %L %s;
  CREATE VIEW t AS SELECT count(*), min(k), sum(%1$s) FROM l$$, name, 'file://' || here(path), options))
FROM (VALUES ('n', 'p.csv', '(skip_empty_rows)'), ('n', 'p.csv', '(skip_empty_rows false)'), ('n', 'p.json', ''),
  ('m', 'p.json', '')) v (name, path, options);
SELECT replace(outcome(format($$CREATE TABLE t (id int, buyer int) USING iceberg; COPY t FROM %L (format 'json')$$,
  'file://' || here('moved_json'))), here(''), '');

CALL put('sheet.csv', E',\nk,n\n' || repeat(E'a,1\n,\n,,\n', 200));
CALL put('keyed.csv', E'k,n\n' || repeat(E'a,1\n,\n', 200));
SELECT declared_ways('sheet.csv', 'k text, n int'), declared_ways('keyed.csv', 'k text NOT NULL, n int');

-- The old name of a key can be rare or absent at the start of its file.
CALL put('late_key/2.json', '{"id": 3, "customer": 7}');
CREATE FUNCTION late_key(first text, command text) RETURNS text LANGUAGE sql AS $$
  CALL put('late_key/1.json', first || repeat(E'{"id": 1}\n', 250) || repeat(E'{"id": 2, "buyer": 7}\n', 300));
  SELECT replace(outcome(format(command, here('late_key'))), here(''), '')
$$;
SELECT late_key(first, command), count(*) FROM unnest(ARRAY['', '{"id": 0, "buyer": 7}']) first, unnest(ARRAY[
  $$CREATE TABLE t (id int, buyer int) USING iceberg; COPY t FROM 'file://%s' (format 'json')$$,
  $$CREATE FOREIGN TABLE t (id int, buyer int) SERVER saved_files OPTIONS (location %L, format 'json')$$]) command
GROUP BY 1;

-- A file is judged as a whole, although each worker sees only parts of it.
CALL put('sorted_json/1.json', repeat(E'{"id": 1, "x": 1}\n', 300) || '{"id": 2, "buyer": 7}');
CALL put('sorted_json/2.json', '{"id": 3, "buyer": 7}');
CALL put('split_json/1.json', repeat(E'{"id": 1, "x": 1}\n', 300));
CALL put('split_json/2.json', '{"id": 3, "buyer": 7}');
SELECT left(outcome(format($$CREATE TABLE t (id int, buyer int) USING iceberg; COPY t FROM %L (format 'json')$$,
  'file://' || here(path))), 36) FROM unnest(ARRAY['sorted_json', 'split_json']) path;

-- A later file decides the order of dates for all workers.
CALL put('late/1.csv', E'k,d\n' || repeat(E'1,\n,\n', 1100) || repeat(E'2,04/03/2024\n', 500));
CALL put('late/2.csv', E'k,d\n3,25/03/2024\n');
CREATE TABLE late (k int, d date) USING iceberg;
\set url 'file://' :here '/late/*.csv'
COPY late FROM :'url' (skip_empty_rows);
SELECT d, count(*) FROM late GROUP BY 1 ORDER BY 1;
CALL put('late/3.csv', E'k,d\n4,03/25/2024\n');
SELECT outcome(format('COPY late FROM %L (skip_empty_rows)', :'url'));

-- Exports load back, with their rows of nulls, whatever DateStyle is.
CREATE TABLE source AS SELECT (ARRAY[' a', NULL, NULL])[i % 3 + 1] AS s, (ARRAY[1.200, NULL, NULL])[i % 3 + 1] AS n,
  (ARRAY[date '2024-03-04', NULL, NULL])[i % 3 + 1] AS d FROM generate_series(1, 300) i;
SELECT outcome(format($$SET LOCAL datestyle = 'SQL, DMY'; COPY source TO %1$L (format csv %2$s %3$s); RESET datestyle;
  CREATE TABLE l (s text, n numeric(6,3), d date) USING iceberg; COPY l FROM %1$L (format csv %2$s);
  CREATE VIEW t AS SELECT count(*), (SELECT count(*) FROM (TABLE source EXCEPT ALL TABLE l) x) AS lost FROM l$$,
  'file://' || here('export' || n), options, split))
FROM (VALUES (1, '', ''), (2, ', header', $$, file_size_bytes '1kB'$$), (3, $$, null ''$$, '')) v (n, options, split);

DROP SCHEMA saved_files CASCADE;
DROP SERVER saved_files;

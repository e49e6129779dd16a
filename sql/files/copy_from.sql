-- COPY FROM a URL, and from STDIN in our formats.
CREATE SCHEMA copy_from;
SET search_path = copy_from;
SET datestyle = ISO;
\getenv work LAKE_WORK
\set dir :work '/copy_from'
\! mkdir -p "$LAKE_WORK/copy_from/many" "$LAKE_WORK/copy_from/none"
\cd :dir
CREATE ROLE regress_copy_from IN ROLE pg_read_server_files, pg_write_server_files;
CREATE SERVER copy_from FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'dir', catalog_name 'copy_from');
SET lakefdw.default_server = copy_from;
SET test.dir = :'dir';
-- Lake tables are then loaded in parallel, in chunks of 256 bytes.
SET min_parallel_table_scan_size = 0;
SET max_parallel_workers_per_gather = 2;

CREATE FUNCTION put(name text, content text, encoding name = 'UTF8') RETURNS text LANGUAGE plpgsql AS $$
DECLARE object oid = lo_from_bytea(0, convert_to(content, encoding));
BEGIN
    PERFORM lo_export(object, current_setting('test.dir') || '/' || name), lo_unlink(object);
    RETURN name;
END $$;
CREATE FUNCTION export(name text, query text, options text = '') RETURNS text LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format('COPY (%s) TO %L (server copy_from %s)', query, current_setting('test.dir') || '/' || name, options);
    RETURN name;
END $$;
CREATE FUNCTION lines(pattern text, first int = 1, last int = 1000) RETURNS text LANGUAGE sql AS $$
    SELECT string_agg(format(pattern, i), '' ORDER BY i) FROM generate_series(first, last) i
$$;
-- Returns the rows that COPY loads, or its error and position.  Nothing is kept.
CREATE FUNCTION load(target text, name text, options text = '', clause text = '') RETURNS text LANGUAGE plpgsql AS $$
DECLARE result text; context text; hint text; tag bigint; dir text = 'file://' || current_setting('test.dir') || '/';
BEGIN
    EXECUTE format('COPY %s FROM %L (server copy_from %s) %s', target, dir || name, options, clause);
    GET DIAGNOSTICS tag = ROW_COUNT;
    EXECUTE format('SELECT string_agg(r::text, '' '' ORDER BY r::text COLLATE "C") FROM %s r', split_part(target, ' ', 1)) INTO result;
    RAISE '% rows: %', tag, CASE WHEN tag > 9 THEN md5(result) ELSE result END;
EXCEPTION WHEN OTHERS THEN
    GET STACKED DIAGNOSTICS context = PG_EXCEPTION_CONTEXT, hint = PG_EXCEPTION_HINT;
    RETURN replace(concat_ws('; ', SQLERRM, substring(context FROM 'file "[^"]*"|file file:[^\n]*'),
        substring(context FROM '(?n)^(?:COPY \w+, )?(line .*)'), substring(hint FROM 'specify HEADER')), dir, '');
END $$;
CREATE FUNCTION compare(name text, options text = '', columns text = '', clause text = '') RETURNS text LANGUAGE sql AS $$
    SELECT CASE WHEN h = l THEN h ELSE format('DIFFERENT: %s and %s', h, l) END
    FROM load('heap ' || columns, name, options, clause) h, load('t ' || columns, name, options, clause) l
$$;
CREATE TABLE heap (id int, gone int, s text DEFAULT 'none');
ALTER TABLE heap DROP gone;
CREATE TABLE t (LIKE heap INCLUDING DEFAULTS) USING iceberg;
\pset format unaligned
\pset tuples_only

-- ---- every format gives the same rows ----
CREATE VIEW source AS SELECT i AS id, (ARRAY[E'a\n"b",\\\té', '', NULL])[i % 3 + 1] AS s FROM generate_series(1, 1000) i;
SELECT md5(string_agg(r::text, ' ' ORDER BY r::text COLLATE "C")) FROM source r;
SELECT name, compare('half?.' || name, options) FROM (VALUES ('csv', ', header'), ('tsv.gz', ''), ('json', ''),
    ('jsonl.zst', ''), ('parquet', ''), ('txt', ', format text, compression gzip'), ('bin', ', format binary')) v (name, options),
    export('half1.' || name, 'SELECT * FROM source WHERE id < 400', options) a,
    export('half2.' || name, 'SELECT * FROM source WHERE id >= 400', options) b;
\set url 'file://' :dir '/half1.jsonl.zst'
BEGIN;
SET LOCAL client_min_messages = debug1;
COPY t FROM :'url' (server copy_from);
\set url 'file://' :dir '/half2.csv'
COPY t FROM :'url' (server copy_from, header, lakefdw_strict);
ROLLBACK;

-- ---- each file has its own header, line ends, byte order mark and codec ----
SELECT FROM put('many/a.csv', U&'\FEFF' || E'id,s\r\n1,a\r\n2,b') a, put('many/b.csv', E'id,s\n') b,
    put('many/_SUCCESS', 'x') c, export('many/c.csv.gz', $$SELECT 3 AS id, 'c' AS s$$, ', header');
SELECT compare('many', ', format csv, header match');
SELECT compare('many', ', format csv, header', clause => 'WHERE id <> 2');
SELECT compare('many/*.csv'), compare('many/*.csv', ', header false');
-- In the text format and in other encodings, those bytes are data.
SELECT compare(put('a.csv', U&'\FEFF' || 'a'), options, '(s)') = format('1 rows: (,%sa)', kept)
FROM (VALUES (', format text', U&'\FEFF'), (', encoding latin1', 'ï»¿')) v (options, kept);
SELECT compare(put('a.csv', E'1\n'), columns => '(id)');
SELECT compare(put('a.csv', ''));
SELECT compare(name, ', format csv') FROM unnest('{missing.csv,*.missing,none}'::text[]) name;
SELECT compare(put(name, '')) FROM unnest('{a.csv.gz,a.parquet}'::text[]) name;

-- ---- bad input ----
SELECT compare('bad?.csv') FROM put('bad1.csv', lines(E'%s,a\n')) a, put('bad2.csv', lines(E'%s,a\n') || lines(E'x%s,a\n')) b;
SELECT compare('bad?.csv') FROM put('bad1.csv', '1,"a') a, put('bad2.csv', E'b"\n') b;
SELECT compare(put('a.csv', lines(E'%s\n') || E'\\.\nlast\n'), columns => '(s)') ~ '^(1002 rows|end-of-copy marker)';
\! head -c -4 half1.tsv.gz >cut.tsv.gz; head -c -4 half1.jsonl.zst >cut.jsonl.zst; head -c -4 half1.parquet >cut.parquet
SELECT load(target, name) FROM unnest('{cut.tsv.gz,cut.jsonl.zst,cut.parquet}'::text[]) name, unnest('{heap,t}'::text[]) target;
\! echo 1,a | gzip >unnamed1; touch unnamed2
SELECT compare('unnamed?', ', format csv, compression gzip');
\! head -c 70000000 /dev/zero | tr '\0' a | gzip -1 >long.gz
SET lakefdw.max_file_memory = '64MB';
SELECT compare('long.gz', ', format ' || quote_literal(format)) FROM unnest('{csv,json}'::text[]) format;
-- Tiny elements need far more memory than their text.
CREATE TABLE elements (j jsonb, records heap[], strings text[]);
SELECT load('elements', put('a.json', format(line, repeat(element, 100000))))
FROM (VALUES ('{%s"j":1}', '"\n":1,'), ('{"records":[%s{}]}', '{},'), ('{%s"j":1}', '"strings":[],')) v(line, element);
SELECT load('elements (j)', put(name, format(line, repeat('1,', 1000000))))
FROM (VALUES ('a.json', '{"j":[%s1]}'), ('a.csv', '"[%s1]"')) v(name, line);
DROP TABLE elements;
RESET lakefdw.max_file_memory;
-- The server finds this duplicate only after it has read the last file.
CREATE TABLE keyed (id int PRIMARY KEY, s text);
CREATE TABLE lake_keyed (id int PRIMARY KEY, s text) USING iceberg;
SELECT FROM put('bad1.csv', E'1,a\n') a, put('bad2.csv', E'2,a\n1,b\n') b, put('bad3.csv', E'3,a\n') c;
SELECT load(target, 'bad?.csv') FROM unnest('{keyed,lake_keyed}'::text[]) target;
SELECT load(target, put('a.json', E'{"id": 1}\n{}')) FROM unnest('{keyed,lake_keyed}'::text[]) target;
-- ON_ERROR exists since PostgreSQL 17.
SET client_min_messages = warning;
SELECT current_setting('server_version_num')::int < 170000 OR compare(name, ', on_error ignore') = '2 rows: (1,a) (3,)'
FROM unnest(ARRAY[put('a.csv', E'1,a\nx,b\n3,\n'), put('a.json', E'{"id":1,"s":"a"}\n{"id":"x"}\n{"id":3}')]) name;
RESET client_min_messages;

-- ---- JSON ----
SELECT compare(put('a.json', content)) FROM unnest(ARRAY[
    U&'\FEFF' || E'{"s": "\\u00e9", "id": 1, "other": 2}\r\n\n{"ID": "2"}\n{"s": [1, {}]}',
    lines(E'{"id": %s}\n') || '{"s": "' || repeat('a', 70000) || E'"}\n{"id": 1.5}',
    E'{}\n{"id": 1,}', '[{"id": 1}]', E'{}\n\\.\n{}']) content;
SELECT compare(put('a.json', '{"id": 1, "s": "a"}'), columns => '(id)');
SELECT compare(put('a.json', '{"s": "é"}', 'LATIN1'), options) FROM unnest(ARRAY['', ', encoding latin1', ', header']) options;

-- ---- Parquet ----
SELECT compare('hive', ', format parquet') FROM export('hive/s=x/a.parquet', 'SELECT 1 AS "ID", 0 AS other');
SELECT compare(export('types.parquet', $$SELECT date '2024-05-01' AS s, 2::float8 AS id$$));
SELECT compare(export('range.parquet', $$SELECT 1000000000::bigint * generate_series(1, 4) AS id$$), columns => '(id)');
SELECT compare('range.parquet');
SET extra_float_digits = 0;
SELECT compare(export('digits.parquet', 'SELECT 1234567::real AS s'), columns => '(s)');
RESET extra_float_digits;
SELECT compare('case?.parquet', columns => '(id)')
FROM export('case1.parquet', 'SELECT 1 AS "ID", 0 AS s') a, export('case2.parquet', 'SELECT 2 AS id, 0 AS s') b;
CREATE DOMAIN positive AS int;
ALTER DOMAIN positive ADD CHECK (VALUE > 0) NOT VALID;
CREATE TYPE pair AS (n positive, span interval);
CREATE TABLE nested (p pair, a int[], j jsonb, b bytea);
SELECT load('nested', export('nested.' || format,
    $$SELECT (1, '1 day')::pair AS p, '{1,NULL}'::int[] AS a, '{"k": 1}'::jsonb AS j, '\x00'::bytea AS b$$))
FROM unnest('{parquet,json}'::text[]) format;
CREATE TABLE checked (id positive);
SELECT load('checked', export('zero.' || format, 'SELECT 0 AS id')) FROM unnest('{parquet,json}'::text[]) format;

-- ---- inferred columns ----
CREATE TABLE inferred (id bigint, n numeric(18,2), at timestamp) USING iceberg;
SELECT load('inferred', put('a.csv', lines(E'%s,1.25,2024-05-01 10:00:00\n') || line), ', lakefdw_inferred', clause)
FROM unnest('{",1.25,","007,,",",1.234,",",,2024-05-01 10:00:00+02"}'::text[]) line, unnest('{"",WHERE id IS NULL}'::text[]) clause;
SELECT compare(put('a.json', content), ', lakefdw_inferred (a, "B c")') FROM unnest(ARRAY['{"a": 1, "B c": 2}', '{"d": 1}']) content;
SELECT compare(put('a.csv', content), ', header, lakefdw_inferred')
FROM unnest(ARRAY[E'ID,s\n1,a\n\n2,b\n\n', E's,id\n1,2\n', E'id,s\n1,5"\n2,6"\n', E'id,s\n1\n', 'id,s']) content;
SELECT compare(put('a.csv', E'a\n\\.\nb\n'), ', lakefdw_inferred', '(s)');
SELECT compare('hive', ', format parquet, lakefdw_inferred');

-- ---- STDIN ----
\copy heap FROM 'half1.parquet' (FORMAT parquet)
\copy heap FROM 'half2.jsonl.zst' (FORMAT 'json', COMPRESSION zstd)
\copy t FROM 'half1.json' (FORMAT 'json')
\copy t FROM 'half2.tsv.gz' (FORMAT csv, DELIMITER E'\t', COMPRESSION gzip)
\copy t FROM '/dev/null' (FORMAT 'json')
\copy t FROM 'cut.parquet' (FORMAT parquet)
COPY heap FROM STDIN (FORMAT 'json');
{"id": 0}
\.
SELECT id FROM (TABLE heap UNION ALL TABLE t UNION ALL TABLE source) s GROUP BY id, s HAVING count(*) <> 3 LIMIT 5;
TRUNCATE heap, t;

-- ---- all files are one statement ----
CREATE TABLE tree (id int PRIMARY KEY, parent int REFERENCES tree, n int GENERATED ALWAYS AS IDENTITY,
    twice int GENERATED ALWAYS AS (id * 2) STORED);
CREATE FUNCTION report() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    RAISE NOTICE '% rows, progress %', (SELECT count(*) FROM added), (SELECT (type, bytes_processed, bytes_total, tuples_processed)
        FROM pg_stat_progress_copy WHERE pid = pg_backend_pid());
    RETURN NULL;
END $$;
CREATE TRIGGER report AFTER INSERT ON tree REFERENCING NEW TABLE AS added EXECUTE FUNCTION report();
SELECT load('tree (id, parent)', 'tree?.csv') FROM put('tree1.csv', E'1,2\n') a, put('tree2.csv', E'2,1\n') b;
SELECT load('tree (id, parent)', 'tree?.csv', clause => 'WHERE twice > 0');
CREATE TABLE parent (id int, s text) PARTITION BY RANGE (id);
CREATE TABLE low PARTITION OF parent FOR VALUES FROM (0) TO (500);
CREATE TABLE high PARTITION OF parent DEFAULT USING iceberg;
SELECT load('parent', 'half?.parquet');
-- A trigger runs other COPY commands, which fail.
CREATE VIEW v AS TABLE keyed;
SELECT load('v', 'tree?.csv');
CREATE FUNCTION nest() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO keyed VALUES (NEW.id, left(compare('many/a.csv', ', header false'), 7));
    RETURN NEW;
END $$;
CREATE TRIGGER nest INSTEAD OF INSERT ON v FOR EACH ROW EXECUTE FUNCTION nest();
SELECT load('v', 'tree?.csv');

-- ---- privileges ----
CREATE TEMP TABLE scratch (id int, s text);
BEGIN READ ONLY;
SELECT compare('tree1.csv'), load('scratch', 'tree1.csv');
ROLLBACK;
GRANT USAGE ON SCHEMA copy_from TO regress_copy_from;
GRANT SELECT, INSERT (id) ON heap, t, keyed TO regress_copy_from;
ALTER TABLE keyed ENABLE ROW LEVEL SECURITY;
SET ROLE regress_copy_from;
SELECT compare('zero.json', columns => '(id)');
\copy heap FROM 'zero.parquet' (FORMAT parquet)
RESET ROLE;
GRANT ALL ON lake.iceberg_tables TO regress_copy_from;
ALTER SERVER copy_from OWNER TO regress_copy_from;
SET ROLE regress_copy_from;
SELECT load(target, 'zero.json') FROM unnest('{heap,t,heap (id),t (id),keyed (id)}'::text[]) target;
RESET ROLE;
ALTER SERVER copy_from OWNER TO CURRENT_USER;
DROP OWNED BY regress_copy_from;

SET client_min_messages = warning;
DROP SCHEMA copy_from CASCADE;
DROP SERVER copy_from;
DROP ROLE regress_copy_from;

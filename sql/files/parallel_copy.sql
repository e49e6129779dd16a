-- COPY FROM a file with parallel workers, compared with COPY into a heap table.
CREATE SCHEMA parallel_copy;
SET search_path = parallel_copy;
\getenv work LAKE_WORK
\set warehouse :work '/parallel_copy'
\set file :work '/parallel_copy.txt'
CREATE SERVER parallel_copy FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'warehouse', catalog_name 'parallel_copy');
SET lakefdw.default_server = parallel_copy;
-- Chunks then have 256 bytes.
SET min_parallel_table_scan_size = 0;
SET max_parallel_workers_per_gather = 2;
SET test.file = :'file';

CREATE FUNCTION write_file(content text, encoding name = 'UTF8') RETURNS void LANGUAGE plpgsql AS $$
DECLARE object oid = lo_from_bytea(0, convert_to(content, encoding));
BEGIN
    PERFORM lo_export(object, current_setting('test.file'));
    PERFORM lo_unlink(object);
END $$;
-- Returns a digest of the rows that COPY loads, or its error and line.  Nothing is kept.
CREATE FUNCTION outcome(target text, options text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE result text; context text; tag bigint;
BEGIN
    EXECUTE format('COPY %s FROM %L (%s)', target, current_setting('test.file'), options);
    GET DIAGNOSTICS tag = ROW_COUNT;
    EXECUTE format('SELECT count(*) || '' rows '' || md5(string_agg(r::text, ''|'' ORDER BY r::text)) FROM %s r',
        split_part(target, ' ', 1)) INTO result;
    RAISE SQLSTATE 'P0099' USING MESSAGE = format('%s of %s', tag, result);
EXCEPTION WHEN OTHERS THEN
    GET STACKED DIAGNOSTICS context = PG_EXCEPTION_CONTEXT;
    RETURN concat_ws(', ', SQLERRM, substring(context FROM 'COPY \w+, (line \d+)'));
END $$;
CREATE FUNCTION compare(options text, columns text = '') RETURNS text LANGUAGE sql AS $$
    SELECT CASE WHEN h = l THEN regexp_replace(h, ' [0-9a-f]{32}$', '') ELSE format('DIFFERENT: %s and %s', h, l) END
    FROM outcome('heap ' || columns, options) h, outcome('t ' || columns, options) l
$$;
CREATE FUNCTION lines(pattern text, first int = 1, last int = 300) RETURNS text LANGUAGE sql AS $$
    SELECT string_agg(format(pattern, i), '' ORDER BY i) FROM generate_series(first, last) i
$$;
CREATE TABLE heap (id int, s text DEFAULT 'none');
CREATE TABLE t (LIKE heap INCLUDING DEFAULTS) USING iceberg;

SELECT FROM write_file(lines(E'%s,"two\nlines, ""quoted"""\n'));
SET client_min_messages = debug1;
BEGIN;
COPY t FROM :'file' (FORMAT csv);
SET LOCAL max_parallel_workers = 0;
COPY t FROM :'file' (FORMAT csv);
COPY t FROM :'file' (FORMAT csv) WHERE id > 7;
ROLLBACK;
RESET client_min_messages;

SELECT name, compare(options, columns || write_file(content)::text) FROM (VALUES
    ('header', 'format csv, header', '', E'id,"a\nb"\n' || lines(E'%s,"a\n\nb"\n')),
    ('header match', 'format csv, header match', '', E'id,x\n' || lines(E'%s,a\n')),
    ('line of an error', 'format csv', '', lines(E'%s,"a\nb"\n') || E'x,y\n' || lines(E'%s,c\n')),
    ('likewise with CRLF', 'format csv', '', lines(E'%s,"a\r\nb\n"\r\n') || E'x,y\r\n' || lines(E'%s,c\r\n')),
    ('unquoted', $$format csv, null 'NA'$$, '', lines(E'%s,NA\r\nNA,\r\n1,NAé-\\.\r\n')),
    ('forced', 'format csv, force_not_null (s)', '', lines(E'%s,\n,a\n')),
    ('extra field', 'format csv', '', lines(E'%s,a\n') || E'1,b,\n'),
    ('missing field', 'format csv', '', lines(E'%s,a\n') || E'1\n'),
    ('CR', 'format csv', '', lines(E'%s,"a\nb"\r')),
    ('mixed line ends', 'format csv', '', lines(E'%s,a\n') || E'1,b\r\n' || lines(E'%s,c\n')),
    ('escape', $$format csv, escape '\', null 'a'$$, '', lines(E'%s,"\\"\n\\\\"\n%1$s,a\\\n')),
    ('unterminated', 'format csv', '', lines(E'%s,a\n') || '1,"' || lines(E'%s,c\n')),
    ('no final newline', 'format csv, force_null (s)', '', lines(E'%s,""\n') || '1,a'),
    ('long line', 'format csv', '', lines(E'%s,a\n') || '1,' || repeat('b', 1000) || lines(E'\n%s,c')),
    ('text', 'format text', '', lines(E'%s\ta\\\nb\\\\\n') || E'x\ty\n'),
    ('end marker', 'format text', '', lines(E'%s\t"\n') || E'\\.\n' || lines(E'x%s\n')),
    ('default', 'format text', '(id)', lines(E'%s\n')),
    ('bad option', 'delimiter ''ab''', '', lines(E'%s\ta\n'))
) v (name, options, columns, content);
SELECT compare($$format csv, encoding 'LATIN1'$$) FROM write_file(lines(E'%s,é\n'), 'LATIN1');
SET client_encoding = 'LATIN1';
SELECT compare('format csv');
RESET client_encoding;
-- The second byte of this character is a backslash.
SELECT compare($$encoding 'SJIS'$$) FROM write_file(lines(E'%s\t表\n'), 'SJIS');

-- Random lines.
SELECT FROM setseed(0.5);
CREATE FUNCTION noise(pieces text[], length int) RETURNS text LANGUAGE sql AS $$
    SELECT string_agg(pieces[1 + floor(random() * cardinality(pieces))], '') FROM generate_series(1, length)
$$;
SELECT options, result FROM generate_series(1, 60) i, (VALUES
    ('format csv', ARRAY['a', E'\n', E'"\n"', E'"\r"', '""', E'"\\"', E'"a\n\\.\n"', E'\\']),
    ($$format csv, escape '\'$$, ARRAY['a', E'\r\n', E'"\r\n"', E'"\\""', E'"\\\\"', E'"\\a\n"', E'\\']),
    ('format text', ARRAY['a', E'\n', E'\\\n', E'\\\\', E'\\\r', '"', '.'])
) v (options, pieces),
    compare(options, '(s)' || write_file(noise(pieces, 500 + i) ||
        noise(ARRAY['"', E'\\', E'\r', E'\n', ',', '.', E'\t'], i % 4 + 1) || noise(pieces, 300))::text) result
WHERE result LIKE 'DIFFERENT%';
SET max_parallel_workers_per_gather = 0;

-- The shortcut for lines with quoted fields
SELECT options, line, result FROM unnest(ARRAY['format csv', $$format csv, escape '\', null 'x'$$]) options,
    unnest(ARRAY['"1","a"', '1,"a,b"', '"1",', '1,""', '"1",x', '1,"x"', '1,"a""b"', '1,"a\"b"', '1,"a\\"', '1,"a"b',
                 '1,a"b"', '"1"', '"1","a",', '"1","a","b"', '1,"', '"","12345678"', E'1,"a\nb"']) line,
    compare(options, '(id, s)' || write_file(E'0,a\n' || line || E'\n2,b\n')::text) result
WHERE result LIKE 'DIFFERENT%';

-- The shortcuts of input functions
CREATE FUNCTION check_values(type text, samples text[]) RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE sample text;
BEGIN
    EXECUTE format('DROP TABLE heap, t; CREATE TABLE heap (v %1$s); CREATE TABLE t (v %1$s) USING iceberg', type);
    FOREACH sample IN ARRAY samples LOOP
        PERFORM write_file(sample || E'\n');
        RETURN QUERY SELECT format('%s: %s', sample, r) FROM compare('format text') r WHERE r LIKE 'DIFFERENT%';
    END LOOP;
END $$;
SET client_min_messages = warning;
SET datestyle = 'ISO, DMY';
SET timezone = 'Asia/Kolkata';
SELECT check_values('date', '{2024-02-29,2023-02-29,0001-01-01,0000-01-01,9999-12-31,2024-13-01,2024-00-10,2024-04-31,2024-4-3,2024-01-02x,2024-01-02 BC,24-01-02,2024-01-00}');
SELECT check_values(type, ARRAY(SELECT '1999-12-31' || t || z FROM
    unnest('{" 23:59:59",T00:00:01.5," 01:02:03.123456"," 01:02:03.1234567"," 24:00:00"," 23:59:60"," 01:60:00"," 01:02:03."," 01:02"}'::text[]) t,
    unnest('{"",Z,+02,-03:30,+0530,+16,-15:59,+01:02:03}'::text[]) z))
FROM unnest('{timestamp,timestamptz,timestamptz(2)}'::text[]) type;
SELECT check_values(type, '{0,-0,-0.00,1.,.5,-12.3,0.1,12.345,99.99,100,007.10,1e2,+1," 1",-,1.2.3,0.123456789012345,123456789012345678,9007199254740993,1234567890.1234567891}')
FROM unnest('{float8,numeric(4\,2),numeric(18\,0),numeric(38\,10),numeric(20\,19)}'::text[]) type;
SELECT check_values(type, '{0,-0,007,-,1-,+1,1.0,32767,32768,-32768,2147483647,2147483648,-2147483648,-999999999999999999,9223372036854775807,9223372036854775808}')
FROM unnest('{int2,int4,int8}'::text[]) type;
-- Random values, in one file for each type
SELECT check_values(type, ARRAY[string_agg(noise('{"",-}', 1) || noise('{0,0,1,2,3,4,5,6,7,8,9,9}', 1 + i % whole) ||
    coalesce('.' || noise('{0,0,1,2,3,4,5,6,7,8,9,9}', i % 13), ''), E'\n')])
FROM (VALUES ('float8', 17), ('numeric(9,4)', 4), ('numeric(18,6)', 11), ('numeric(38,10)', 20)) v (type, whole),
    generate_series(1, 1000) i GROUP BY type;
SELECT check_values(type, ARRAY[string_agg(to_char(timestamp '0001-01-02' + random() * interval '3652000 days', pattern) ||
    noise(endings::text[], 1), E'\n')])
FROM (VALUES ('date', 'YYYY-MM-DD', '{""}'), ('timestamp', 'YYYY-MM-DD"T"HH24:MI:SS.FF4', '{"",1,99,995}'),
    ('timestamptz(3)', 'YYYY-MM-DD HH24:MI:SS.FF2', '{"",Z,7+02,-00:30,+15:59,55-11}')) v (type, pattern, endings),
    generate_series(1, 1000) GROUP BY type;

-- ---- keys, constraints and privileges ----
SET max_parallel_workers_per_gather = 2;
SET lakefdw.write_memory = '1MB';
CREATE TABLE keyed (id int PRIMARY KEY CHECK (id <> 0), s text) USING iceberg;
SELECT outcome('keyed', 'format csv') FROM write_file(lines(E'%s,a\n', 1, 50000) || E'1,b\n');
SELECT outcome('keyed', 'format csv') FROM write_file(lines(E'%s,a\n', -40000, 10));
SELECT FROM write_file(lines(E'%s,a\n', 1, 50000));
COPY keyed FROM :'file' (FORMAT csv);
SELECT count(*), sum(id) FROM keyed;
CREATE ROLE regress_parallel_copy;
GRANT USAGE ON SCHEMA parallel_copy TO regress_parallel_copy;
GRANT INSERT ON t TO regress_parallel_copy;
SET ROLE regress_parallel_copy;
SELECT outcome('t', 'format csv') ~ 'pg_read_server_files|permission denied to COPY' AS needs_role;
RESET ROLE;
GRANT pg_read_server_files TO regress_parallel_copy;
SET ROLE regress_parallel_copy;
SELECT outcome('keyed', 'format csv');
RESET ROLE;
BEGIN READ ONLY;
SELECT outcome('keyed', 'format csv');
ROLLBACK;

DROP SCHEMA parallel_copy CASCADE;
DROP SERVER parallel_copy;
DROP ROLE regress_parallel_copy;

-- Inference of the header, delimiter and columns of CSV and JSON files
\set name text_inference
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/text_files.psql

-- Types
SELECT peek('a.csv', E'v\n' || replace(list, ',', E'\n'), '', $$header 'true'$$) FROM unnest(ARRAY[
  'true,FALSE', 'F', '1,-9223372036854775808', '9223372036854775808', repeat('9', 39), '1,007', '+1', ' 1', '12E3',
  '1.50,2.25', '1.5,2,1e-3,NaN', '0.30000000000000004,1', '9007199254740993,0.5', '1e+999',
  '2024-02-29', '2023-02-29', '01/02/2024', '2024-01-01T10:00:00.5', '2024-01-01 10:00:00+02',
  '2024-01-01 10:00:00Z,2024-01-01 10:00:00', '2024-01-01 10:00:00.123456789', ',']) list;
SELECT peek('a.json', E'{"n": 1, "s": "1", "d": "2024-01-01", "o": {"k": [1]}, "mixed": 1, "xmin": true}\n'
  '{"mixed": "1", "N": 2.5, "a\\"b": null, "_file": "f"}');
SELECT peek('a.json', '{"": 0}');
SELECT peek('a.json', '{}');

-- Later directories and JSON strings do not become numbers.
CALL put('json/zip=1/a', '{"n": 1}');
CALL map('later', 'json');
CALL put('json/zip=__HIVE_DEFAULT_PARTITION__/a', '{"n": "1"}');
SELECT attempt('SELECT zip FROM later'), attempt('SELECT n FROM later');
CALL put('json/zip=007/a', '{"n": 1}');
SELECT attempt('SELECT count(*) FROM later WHERE zip = 7');
SELECT attempt('SELECT zip FROM later WHERE zip <> 7');
ALTER TABLE later ALTER zip TYPE text, ALTER n TYPE int;
TABLE later;
DROP FOREIGN TABLE later;

-- Headers and delimiters
SELECT peek('a.csv', E'a\tb\n1\tx,y\n');
SELECT peek('a.csv', E'"a"|"b,c"\n1|"x,y"\n');
SELECT peek('a.csv', E'1,5;2\n3,5;4\n');
SELECT peek('a.csv', E'NA,x\n1,y\n');
SELECT peek('a.csv', E'a,b\nx,y\n');
SELECT peek('a.csv', NULL, 'b text, a text');
SELECT peek('a.csv', NULL, 'c text, d text');
SELECT peek('a.csv', E',a,a,ctid,' || repeat('X', 70) || E'\n1,2,3,4,5\n');
SELECT peek('a.csv', E'a title\na;b\n1;2\n');

-- Fuzzing.  Each column has two mutations of one value, and must read as what the file has.
SET client_min_messages = warning;
SELECT setseed(0.48);
CREATE FUNCTION mutate(value text, alphabet text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  WHILE random() < 0.5 LOOP
    value := overlay(value PLACING substr(alphabet, (random() * length(alphabet))::int, 1)
                     FROM 1 + (random() * length(value))::int FOR random()::int);
  END LOOP;
  RETURN value;
END $$;
CREATE TABLE fuzz AS
SELECT n * 100 + seed AS id, line, mutate(value, '0001234567899.-+eE: Z') AS value
FROM unnest(ARRAY['0', '-12', '1.50', '0.1234567890123456', '9223372036854775807', '9007199254740993.0', '1.5e+308',
                  '4.9e-324', repeat('9', 37), 'true', 'NaN', '2024-02-29', '2024-12-31T23:59:59.999999',
                  '2024-01-01 00:00:00+05:30']) WITH ORDINALITY s (value, seed),
  generate_series(1, 50) n, generate_series(1, 2) line;
DELETE FROM fuzz WHERE id IN (SELECT id FROM fuzz WHERE value ~ '^[-.]+$');
SELECT 'line,' || string_agg(id::text, ',' ORDER BY id) AS header FROM fuzz WHERE line = 1 \gset
SELECT string_agg(l, '') AS lines
FROM (SELECT E'\n' || line || string_agg(',"' || value || '"', '' ORDER BY id) l FROM fuzz GROUP BY line) q \gset
CALL put('fuzz.csv', :'header' || :'lines');
CALL map('fuzzed', 'fuzz.csv', '', $$header 'true', decimal_separator '.', thousands_separator '', date_order 'YMD'$$);
SELECT atttypid::regtype::text, array_agg(value) FILTER (WHERE CASE atttypid::regtype::text
    WHEN 'text' THEN result = value
    WHEN 'date' THEN result::date = value::date AND value !~ ':'
    WHEN 'boolean' THEN result = lower(trim(value))
    WHEN 'timestamp without time zone' THEN result::timestamp = value::timestamp AND value !~ ':.*[-+Z]|\d{7}'
    WHEN 'timestamp with time zone' THEN result::timestamptz = value::timestamptz AND value ~ ':.*[-+Z]' AND value !~ '\d{7}'
    ELSE result::numeric = value::numeric AND value !~ '^ *(-?0\d|\+)' END IS NOT TRUE) AS changed
FROM fuzzed f, json_each_text(to_json(f)) j (name, result), fuzz, pg_attribute
WHERE (fuzz.line, id::text) = (f.line, name) AND attrelid = 'fuzzed'::regclass AND attname = name
GROUP BY 1 ORDER BY 1;

-- A damaged file is either refused as bad data, or can be read with what was inferred from it.
SELECT contents, result
FROM (VALUES ('a.csv', E'a,"b c"\n1,"x""y"\n2.5,\n'), ('a.json', E'{"a":1,"b\\n":["x"]}\n{"a":null,"c":"\\u00e9"}\n')) s (path, seed),
  generate_series(1, 60) n, mutate(seed || left('', n), E'",;|\t\r\n\\.{}[]:0 ') contents, peek(path, contents) result
WHERE result ~ '\w{5}; ' AND result !~ '^22';

DROP SCHEMA text_inference CASCADE;
DROP SERVER text_inference;

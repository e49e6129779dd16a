-- Foreign tables on CSV and JSON files
\set name text_tables
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/text_files.psql

-- Directories, compression and the file's name
CALL put('sales/day=2024-05-01/a.csv', E'id;Amount;zip\n1;1.50;007\n2;2.25;"a;b"\n');
CALL put('sales/day=2024-05-02/b.csv.gz', E'\uFEFFid;Amount;zip\r\n\r\n3;;""', 'gzip');
CALL map('sales', 'sales');
SELECT columns('sales'), ftoptions[3:] FROM pg_foreign_table WHERE ftrelid = 'sales'::regclass;
ALTER TABLE sales ADD _file text;
ALTER TABLE sales RENAME "Amount" TO total;
ALTER TABLE sales RENAME day TO sold;
SELECT id, total, quote_nullable(zip), sold, replace(_file, :'here', '') FROM sales;
SELECT id FROM sales WHERE _file = here('sales/day=2024-05-02/b.csv.gz');
ALTER TABLE sales DROP _file;
SELECT l FROM public.explain_lines($$SELECT id FROM sales WHERE sold = '2024-05-02'$$,
                                   'ANALYZE, COSTS off, TIMING off, SUMMARY off') l WHERE l ~ 'Files';
INSERT INTO sales VALUES (1);

-- Later files are matched by their headers, and cannot change what was detected.
CALL put('sales/day=2024-05-03/id=9/c.csv', E'zip;extra;amount;id\nz;x;4.00;4\n');
SELECT * FROM sales WHERE id = 4;
SELECT peek('sales');
CALL put('sales/day=__HIVE_DEFAULT_PARTITION__/d.csv', E'5;5.00;x\n');
SELECT attempt('SELECT count(*) FROM sales'), attempt($$SELECT count(*) FROM sales WHERE sold < '2025-01-01'$$);
CALL put('sales/day=__HIVE_DEFAULT_PARTITION__/d.csv', E'id;Amount;zip\n005;5.001;x\n');
SELECT attempt('SELECT id FROM sales');
SELECT attempt('SELECT total FROM sales');
BEGIN ISOLATION LEVEL REPEATABLE READ;
SELECT count(*) FROM sales;
ALTER TABLE sales ALTER id TYPE text, ALTER total TYPE numeric;
SELECT id, total FROM sales WHERE sold IS NULL;
ROLLBACK;
SELECT peek('k=1/a.csv', E'k,v\n2,3\n'), peek('k=1/b.csv', E'2,3\n', 'k int, v int', $$header 'false'$$),
  peek('k=1/c.csv', E'3\n', 'k int, v int', $$header 'false'$$);

-- A role that cannot read everything does not see values in errors.
CREATE ROLE regress_text;
GRANT USAGE ON SCHEMA text_tables TO regress_text;
GRANT SELECT (id) ON sales TO regress_text;
SET ROLE regress_text;
SELECT attempt('SELECT id FROM sales');
RESET ROLE;

-- Options
SELECT peek('a.csv', E'1:''a\\''b'':-\n', '', $$header 'false', delimiter ':', quote '''', escape '\', null '-'$$);
CALL put('latin.csv', E'n,s\n1,X\n', $$tr X '\351' | gzip$$);
SELECT peek('latin.csv', NULL, '', $$compression 'gzip', encoding 'latin1'$$) ~ E'\u00E9';
SELECT peek('latin.csv', NULL, '', $$compression 'gzip'$$);
SELECT peek('a.csv', NULL, '', o) FROM unnest(ARRAY[$$delimiter 'ab'$$, $$encoding 'x'$$, $$directory_columns ','$$]) o;
SELECT peek('a.json', '{}', '', $$header 'true'$$);
SELECT peek('none*.csv'), peek('none*.csv', NULL, 'a int');
CALL map('early', 'early.csv', 'a int', $$header 'false'$$);
CALL put('early.csv', '1');
TABLE early;
ALTER FOREIGN TABLE early OPTIONS (DROP header);
TABLE early;

-- Declared types
CREATE TYPE pair AS (n int, tags text[]);
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
\set typed 'a smallint, b numeric, c interval, d int[], e pair, f jsonb, g char(3), h positive, i bytea'
SELECT peek('a.csv', E'007,1.50,1 day,"{{1},{2}}","(1,{x})",[1],x,1,\\x01\n', :'typed');
SELECT peek('a.json', '{"A": "7", "b": 1.50, "c": "1 day", "d": [[1], [null]], "e": {"tags": ["\""], "n": 1}, "f": "s", "z": null}', :'typed');
CALL map('typed', 'a.json', :'typed');
SELECT (e).n FROM typed WHERE (e).n = 1;
ALTER TYPE pair ADD ATTRIBUTE more int;
SELECT e FROM typed;
SELECT peek('a.json', '{"h": 0}', :'typed');
SELECT peek('a.json', NULL, $$h int, i int OPTIONS (column_name 'h')$$);
ALTER DOMAIN positive OWNER TO regress_text;
SELECT peek('a.json', '{"h": [1]}', 'h positive[]');

-- Malformed files
SELECT peek('a.csv', E'a,b\n1,"x\ny"\n' || line, 'a int, b text', $$header 'true'$$)
FROM unnest(ARRAY['x,y', '1', '1,2,3', '1,"x', E'1,5" pipe\n2,6" pipe', E'\\.\n2,y']) line;
SELECT peek('a.csv', E'a\n\\.\n\nb\n\\.\n', 'a text');
SELECT peek('a.json', E'{"a": 1}\n\n' || line, 'a int') FROM unnest(ARRAY['{"a": "x"}', '{"a"}', '[{}]', '{', '{} {}']) line;
CALL put('cut.csv.gz', E'a\n1\n', 'gzip | head -c 15');
SELECT peek('cut.csv.gz');
CALL put('unnamed/a', E'a\n1\n', 'gzip');
CALL put('unnamed/b', '');
SELECT peek('unnamed', options => $$compression 'gzip'$$);
CALL put('long.csv.gz', '', 'head -c 20000000 /dev/zero | tr ''\0'' , | gzip -1');
SET lakefdw.max_file_memory = '64MB';
SELECT left(peek('long.csv.gz'), 5), left(peek('long.csv.gz', NULL, 'a text', $$header 'false'$$), 5);
RESET lakefdw.max_file_memory;

-- Several batches and files
SELECT format('CALL put(%L, %L)', 'json/' || i % 3, string_agg(json_build_object('i', i, 's', 's' || i % 7)::text, E'\n')) AS command
INTO TEMP commands FROM generate_series(1, 30000) i GROUP BY i % 3;
DO $$ BEGIN EXECUTE (SELECT string_agg(command, ';') FROM commands); END $$;
CALL map('many', 'json');
ANALYZE many;
SELECT reltuples, n_distinct FROM pg_class, pg_stats
WHERE oid = 'many'::regclass AND (schemaname, tablename, attname) = ('text_tables', 'many', 's');
SELECT count(*), min(i), max(i) FROM many;
SELECT * FROM many ORDER BY i DESC LIMIT 2;
SELECT (SELECT s FROM many WHERE i = n) FROM generate_series(1, 4) n;
SELECT count(*) FROM many a JOIN many b ON a.i = b.i + 7 AND a.s = b.s;
BEGIN;
DECLARE c SCROLL CURSOR FOR TABLE many;
FETCH c;
SAVEPOINT s;
MOVE 9000 c;
SELECT count(*) FROM sales;
ROLLBACK TO s;
FETCH LAST c;
FETCH FIRST c;
SET LOCAL parallel_setup_cost = 0;
SET LOCAL parallel_tuple_cost = 0;
SET LOCAL min_parallel_table_scan_size = 0;
SET LOCAL max_parallel_workers_per_gather = 2;
SELECT bool_or(l ~ 'Gather') FROM public.explain_lines('SELECT count(*), sum(i) FROM many') l;
SELECT count(*), sum(i) FROM many;
COMMIT;

-- An archive of zero bytes is truncated, unlike a plain file.
CALL put('zero/a.csv', E'a\n1\n');
CALL put('zero/b.csv', '');
CALL map('zero', 'zero');
CALL put('zero/c.csv.gz', '');
SELECT attempt('TABLE zero');
CALL put('zero/d.csv.ZST', '');
SELECT peek('zero/[ad]*');

-- A restore needs no files, and detects nothing.
\setenv PGDATABASE :DBNAME
SELECT setting AS bin FROM pg_config WHERE name = 'BINDIR' \gset
\setenv BIN :bin
\! "$BIN/pg_dump" -t text_tables.sales -f "$HERE/dump" && mv "$HERE/sales" "$HERE/away"
DROP FOREIGN TABLE sales;
\! "$BIN/psql" -Xq -o /dev/null -f "$HERE/dump" && mv "$HERE/away" "$HERE/sales"
SELECT attempt('SELECT * FROM sales WHERE sold IS NOT NULL'), left(attempt('TABLE sales'), 5);

SET client_min_messages = warning;
DROP SCHEMA text_tables CASCADE;
DROP SERVER text_tables;
DROP ROLE regress_text;

-- What is new in PostgreSQL 19, compared with heap tables.  See also the tests not_null and repack.
SELECT :SERVER_VERSION_NUM < 190000 AS is_older \gset
\if :is_older
\quit
\endif
\getenv work LAKE_WORK
\set here :work '/postgres19'
CREATE SERVER p19 FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'p19');
CREATE SCHEMA p19;
CREATE SCHEMA p19_heap;
SET search_path = p19;
SET lakefdw.default_server = p19;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/keyed_twins.psql
\pset format unaligned
\pset tuples_only on
\set SHOW_CONTEXT never

CALL twins('answer', 'digest text NOT NULL', 'digest');
-- Does a query succeed, with the same rows on both kinds of table?
CREATE FUNCTION agrees(query text) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
    TRUNCATE answer, p19_heap.answer;
    RETURN twice('answer', format('INSERT INTO answer SELECT sum(hashtext(q::text)) FROM (%s) q', query)) = '1';
END $$;
CREATE FUNCTION plan_has(query text, pattern text) RETURNS boolean LANGUAGE sql AS $$
    SELECT string_agg(line, ' ') ~ pattern FROM public.explain_lines(query) line
$$;
CALL twins('fact', 'id int NOT NULL, k int, n int', 'id');
CALL twins('dim', 'k int NOT NULL, name text', 'k');
SELECT twice('fact', 'INSERT INTO fact SELECT i, i % 10, nullif(i % 3, 0) * i FROM generate_series(1, 20000) i');
SELECT twice('dim', 'INSERT INTO dim SELECT i, i % 4 FROM generate_series(1, 8) i');
ANALYZE fact, dim;

-- ---- IGNORE NULLS is left to the server ----
SELECT call, treatment, agrees(query), plan_has(query, 'WindowAgg')
FROM unnest('{lag(n),"lead(n, 2)",first_value(n),last_value(n),"nth_value(n, 2)"}'::text[]) call,
     unnest('{IGNORE,RESPECT}'::text[]) treatment,
     format('SELECT id, %s %s NULLS OVER (PARTITION BY k ORDER BY id) FROM fact', call, treatment) query
ORDER BY 1, 2;
SELECT twice('fact', 'SELECT rank() IGNORE NULLS OVER (ORDER BY id) FROM fact');

-- ---- eager aggregation applies only without batches ----
\set query 'SELECT d.name, sum(n), count(*) FROM fact JOIN dim d USING (k) JOIN dim e USING (k) GROUP BY 1'
SELECT agrees(:'query'), plan_has(:'query', 'Partial');
SET geqo_threshold = 2;
SELECT agrees(:'query');
RESET geqo_threshold;
SET lakefdw.enable_vectorized = off;
SELECT agrees(:'query'), plan_has(:'query', 'Partial');
RESET lakefdw.enable_vectorized;

-- ---- planning starts again after a join is removed ----
CREATE TYPE pair AS (a int, b int);
CALL twins('pairs', 'k int NOT NULL, p pair', 'k');
SELECT twice('pairs', 'INSERT INTO pairs SELECT k, (k, -k)::pair FROM dim');
SELECT agrees('SELECT (p).a, sum((p).b) FROM pairs LEFT JOIN p19_heap.dim USING (k) GROUP BY 1');
SELECT agrees('SELECT (p).a FROM fact LEFT JOIN p19_heap.dim USING (k) LEFT JOIN pairs USING (k)');
\set source '(SELECT id FROM fact LEFT JOIN p19_heap.dim USING (k))'
SELECT twice('pairs', format('UPDATE pairs SET p.a = id + 1 FROM %s s WHERE k = id', :'source'));
\set merge 'USING ' :source ' s ON k = id WHEN MATCHED THEN UPDATE SET p.b = id'
MERGE INTO p19_heap.pairs :merge;
SELECT lake.merge('MERGE INTO pairs ' || :'merge');
SELECT agrees('TABLE pairs');

-- ---- new types, and exact results for constant arguments ----
CALL twins('ids', 'k int NOT NULL, o oid8, d regdatabase', 'k');
SELECT twice('ids', $$INSERT INTO ids VALUES (1, '18446744073709551615', 'template1')$$);
SELECT agrees('SELECT k, corr(0.1, id), regr_sxx(id, k / 10.0) FROM fact GROUP BY k');

-- ---- ON CONFLICT DO SELECT ----
CALL twins('t', 'id int NOT NULL, n int, s text', 'id');
SELECT twice('t', $$INSERT INTO t VALUES (1, 1, 'a'), (2, 20, 'b')$$);
SELECT twice('t', 'INSERT INTO t VALUES (1, 5), (3, 5) ON CONFLICT (id) DO SELECT RETURNING *, old.n AS o, new.n AS w');
SELECT twice('t', 'INSERT INTO t VALUES (1, 5), (4, 6), (1, 7), (4, 8) ON CONFLICT (id) DO SELECT RETURNING *, tableoid::regclass');
SELECT twice('t', 'INSERT INTO t VALUES (1, 5), (2, 5) ON CONFLICT (id) DO SELECT WHERE t.n > excluded.n RETURNING *');
SELECT twice('t', 'INSERT INTO t VALUES (5, 1), (6, 2), (5, 3) ON CONFLICT (id) DO SELECT WHERE random() < 2 RETURNING *');
SELECT twice('t', 'INSERT INTO t VALUES (1), (7) ON CONFLICT (id) DO SELECT RETURNING id');
SELECT twice('t', 'INSERT INTO t VALUES (1) ON CONFLICT (n) DO SELECT RETURNING *');
CREATE VIEW v AS SELECT n, id FROM t WHERE n < 10 WITH CHECK OPTION;
CREATE VIEW p19_heap.v AS SELECT n, id FROM p19_heap.t WHERE n < 10 WITH CHECK OPTION;
SELECT twice('t', 'INSERT INTO v VALUES (3, 1) ON CONFLICT (id) DO SELECT RETURNING *');
-- Unlike with a heap table, the check option also applies to the existing row.
INSERT INTO v VALUES (3, 2) ON CONFLICT (id) DO SELECT RETURNING *;
INSERT INTO t VALUES (1) ON CONFLICT (id) DO SELECT FOR UPDATE RETURNING *;
BEGIN;
CREATE FUNCTION report() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE NOTICE '% %', TG_OP, new; RETURN new; END $$;
SELECT twice('t', 'UPDATE t SET n = 9 WHERE id = 1'), twice('t', 'DELETE FROM t WHERE id = 2');
SELECT twice('t', 'CREATE TRIGGER report AFTER INSERT OR UPDATE ON t FOR EACH ROW EXECUTE FUNCTION report()');
SELECT twice('t', 'INSERT INTO t VALUES (1), (2), (3) ON CONFLICT (id) DO SELECT RETURNING *');
ROLLBACK;
-- The existing rows do not fit in one window.
BEGIN;
SELECT set_config(name, min_val, true) <> '' FROM pg_settings WHERE name = 'lakefdw.write_memory';
SELECT twice('t', 'INSERT INTO t SELECT i, i, repeat(i::text, 1000) FROM generate_series(100, 999) i');
SELECT twice('answer', 'WITH r AS (INSERT INTO t SELECT i % 1100 FROM generate_series(1, 2200) i ON CONFLICT (id) DO SELECT RETURNING t)
                        INSERT INTO answer SELECT sum(hashtext(r::text)) FROM r');
ROLLBACK;

-- ---- COPY TO ----
\cd :here
SELECT twice('t', 'DELETE FROM t WHERE id > 2');
COPY t TO STDOUT (FORMAT json);
COPY t (id) TO STDOUT (FORMAT json, FORCE_ARRAY);
COPY p19_heap.t TO PROGRAM 'cat >/dev/null' (FORMAT json);
\set url 'file://' :here '/array.json.gz'
COPY t TO :'url' (FORCE_ARRAY);
\! zcat array.json.gz
CREATE TABLE parent (id int NOT NULL, n int, s text) PARTITION BY LIST (id);
CREATE TABLE in_heap PARTITION OF parent FOR VALUES IN (1);
CREATE TABLE in_lake PARTITION OF parent DEFAULT USING iceberg;
COPY parent FROM :'url';
COPY parent (s, id) TO STDOUT;

-- ---- COPY FROM ----
-- Loads files into the emptied tables t.
CREATE FUNCTION load(name text, options text, here text = :'here') RETURNS text LANGUAGE sql AS $$
    TRUNCATE t, p19_heap.t;
    SELECT twice('t', format('COPY t FROM %L (%s)', format('file://%s/%s', here, name), options));
$$;
SET min_parallel_table_scan_size = 0;
\! seq -f '%g,1,a' 1 1000 >long1.csv; seq -f '%g,1,a' 1001 2000 >long2.csv
SELECT load('long1.csv', 'HEADER 100'), load('long?.csv', 'HEADER 100'), load('long1.csv', 'HEADER 2000');
SELECT load('long1.csv', 'HEADER 2, SKIP 1');
SELECT twice('t', format('COPY t FROM %L (FORMAT csv, HEADER 100)', :'here' || '/long1.csv'));
\set url 'file://' :here '/long1.csv'
CREATE FOREIGN TABLE titled (id int, n int, s text) SERVER p19 OPTIONS (format 'csv', location :'url', header '2');
\! printf '1,x,a\n2,2,b\n3,x,c\n4,x,"d"\n5,5,e\n' >bad.csv; printf '{"id":1,"n":"x","s":"a"}\n{"id":2,"n":2}\n' >bad.json
SELECT load('bad.csv', 'ON_ERROR set_null');
TABLE t;
SELECT load('bad.json', 'ON_ERROR set_null, LOG_VERBOSITY verbose');
TABLE t;
\set url 'file://' :here '/bad.json'
CREATE DOMAIN required AS int NOT NULL;
CREATE TABLE numbers (n int, s int);
COPY numbers FROM :'url' (ON_ERROR set_null);
TRUNCATE numbers;
ALTER TABLE numbers ALTER n TYPE required;
COPY numbers FROM :'url' (ON_ERROR set_null);

-- ---- ALTER CONSTRAINT reaches a foreign table only through its parent ----
ALTER TABLE parent ADD CONSTRAINT small CHECK (n < 10) NOT ENFORCED;
ALTER TABLE parent ALTER CONSTRAINT small ENFORCED;

-- ---- REPACK ----
REPACK t;
REPACK parent;
SELECT * FROM parent ORDER BY id;
REPACK (CONCURRENTLY) lake.iceberg_tables;

SET client_min_messages = warning;
DROP SCHEMA p19, p19_heap CASCADE;
DROP SERVER p19;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'p19';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'p19';

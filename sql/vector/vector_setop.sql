-- Set operations in batches, compared with heap tables
\getenv work LAKE_WORK
CREATE SERVER vector_setop FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA vector_setop;
SET search_path = vector_setop;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\i :srcdir/sql/include/vector.psql
CALL create_twins('', $$
    SELECT g AS id, nullif(g % 7, 3) AS k, nullif(g % 5, 1)::int8 AS big, nullif(g % 9 * 0.5, 1)::numeric(12, 2) AS d,
           ('{0, NaN, 1.5, NULL, Infinity}'::float8[])[g % 5 + 1] AS f, ('{a, A, "a ", NULL, ""}'::text[])[g % 5 + 1] AS s,
           ARRAY[g % 4, NULL] AS a
    FROM generate_series(1, 2000) g$$);
CREATE TABLE local AS SELECT g AS id FROM generate_series(1, 4) g;
ANALYZE local;
CREATE VIEW operations AS SELECT unnest('{UNION, INTERSECT, EXCEPT}'::text[]) AS op;

-- NULLs, duplicates, empty sides, and arms of different types
SELECT op, verify(format(query, op)) FROM unnest(ARRAY[
    'SELECT k FROM @ %s SELECT k + 2 FROM @',
    'SELECT k FROM @ %s SELECT big FROM @ WHERE big > 2',
    'SELECT k, s FROM @ %s SELECT big, s::varchar(1) FROM @',
    'SELECT d FROM @ %s SELECT f FROM @',
    'SELECT s::char(2), a FROM @ %s SELECT ''a''::char(2), ''{1,NULL}''',
    'SELECT s COLLATE "C" FROM @ %s SELECT lower(s) FROM @',
    'SELECT k FROM @ %s SELECT k FROM @ WHERE id + 0 < 0',
    'SELECT k FROM @ WHERE id + 0 < 0 %s SELECT id FROM local',
    'SELECT k FROM @ %s (SELECT id FROM @ ORDER BY -id OFFSET 1996) ORDER BY 1 DESC LIMIT 3 OFFSET 1',
    'SELECT k FROM @ %s VALUES (1), (NULL), (9)']) query, operations ORDER BY query COLLATE "C", op COLLATE "C";

-- Nested operations, with every combination of kinds
CREATE VIEW all_operations AS SELECT op || suffix AS op FROM operations, unnest('{"", " ALL"}'::text[]) suffix;
SELECT count(*) FILTER (WHERE result ~ '^agg') AS vectorized, string_agg(result, ' ') FILTER (WHERE result ~ 'WRONG|:  *[0-9]{5}')
FROM all_operations x, all_operations y,
     unnest(ARRAY['(SELECT k FROM @ WHERE id < 20 %s SELECT k + 4 FROM @ WHERE id < 9) %s SELECT k * 2 FROM @ WHERE id < 6',
                  'SELECT big FROM @ WHERE id < 20 %s (SELECT k FROM @ WHERE id < 9 %s SELECT k * 2 FROM @ WHERE id < 6)']) query,
     verify(format(query, x.op, y.op)) result;
-- The inner operation compares values before they are converted.
SELECT verify('(SELECT k + 1e-30 FROM @ WHERE k > 0 EXCEPT SELECT 1) EXCEPT SELECT 2::float8');

-- Outer references and CTEs
SELECT op, verify(format('WITH t AS MATERIALIZED (SELECT k FROM @)
                          SELECT (SELECT sum(k) FROM (WITH u AS MATERIALIZED (SELECT l.id + 1 AS k)
                                                      SELECT k FROM t WHERE k < l.id * 2 %s (TABLE u UNION SELECT l.id)) x)
                          FROM local l', op)) FROM operations;
SELECT verify('SELECT id FROM local WHERE id IN (SELECT k FROM @ EXCEPT SELECT big FROM @ WHERE big > 2)');

-- A condition reaches the arms, but not those of an EXCEPT.
SELECT properties('SELECT * FROM (SELECT k FROM @ INTERSECT SELECT id FROM @) x WHERE k = 2', '{Pushed Filter}');
SELECT verify('SELECT * FROM (SELECT k FROM @ EXCEPT SELECT 0) x WHERE 4 / k > 1');

-- These are left to PostgreSQL.
SELECT compare('WITH RECURSIVE r AS (SELECT k FROM @ UNION SELECT k / 2 FROM r) SELECT count(*) FROM r');
SELECT compare('SELECT count(*) FROM (SELECT FROM @ INTERSECT SELECT FROM @) x');
SELECT compare('SELECT k::money FROM @ EXCEPT SELECT id::money FROM @ ORDER BY 1');
SELECT compare('SELECT (k, 1) FROM @ EXCEPT SELECT (id, 1) FROM @ ORDER BY 1');

-- Typmods survive, and the privileges on a view are checked.
CREATE TABLE result AS SELECT d, d AS e FROM lake INTERSECT SELECT d, k FROM lake;
SELECT format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 'result'::regclass AND attnum > 0;
CREATE VIEW lake_view AS SELECT k FROM lake EXCEPT SELECT id FROM lake;
CREATE ROLE regress_setop;
GRANT USAGE ON SCHEMA vector_setop TO regress_setop;
SET ROLE regress_setop;
SELECT * FROM lake_view;
RESET ROLE;
GRANT SELECT ON lake_view TO regress_setop;
SET ROLE regress_setop;
SELECT * FROM lake_view ORDER BY 1;
RESET ROLE;
DROP OWNED BY regress_setop;
DROP ROLE regress_setop;

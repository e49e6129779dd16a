-- Materialized CTEs in batches, compared with heap tables
\getenv work LAKE_WORK
CREATE SERVER vector_cte FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA vector_cte;
SET search_path = vector_cte;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\i :srcdir/sql/include/vector.psql
CALL create_twins('', $$
    SELECT g AS id, nullif(g % 7, 3) AS k, 2000 + g % 5 AS year, nullif(g % 90 * 0.25, 1)::numeric(12, 2) AS d,
           (10::numeric ^ (g % 30) + g)::numeric(38, 3) AS wide, date '1999-12-01' + g % 70 AS day,
           ('{1, 22, x, NULL, ""}'::text[])[g % 5 + 1] AS s, repeat(md5(g::text), g % 4) AS long
    FROM generate_series(1, 3000) g$$);
CREATE TABLE local AS SELECT g AS id, 0 AS n FROM generate_series(1, 5) g;
ANALYZE local;
-- Also shows how many references have used a spool.
CREATE FUNCTION verify_spool(query text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    plan jsonb;
BEGIN
    EXECUTE 'EXPLAIN (ANALYZE, VERBOSE, FORMAT json) ' || replace(query, '@', 'lake') INTO plan;
    RETURN jsonb_array_length(jsonb_path_query_array(plan,
               'strict $.** ? (exists(@."CTE Name") && exists(@."Peak Memory Usage"))')) || ' spooled, ' || verify(query);
END $$;
\set all 'WITH t AS MATERIALIZED (SELECT * FROM @)'

-- References with different columns, or none, in joins, subqueries and other CTEs
SELECT verify_spool(:'all' || 'SELECT a.s, a.wide, b.long, b.d FROM t a JOIN t b ON a.id = b.id + 1');
SELECT verify_spool(:'all' || 'SELECT count(*), (SELECT count(*) FROM t) FROM t');
SELECT verify_spool(:'all' || 'SELECT count(*) FROM t WHERE d = (SELECT max(d) FROM t)');
SELECT verify_spool(:'all' || ', u AS MATERIALIZED (SELECT k, sum(d) FROM t GROUP BY k) SELECT * FROM u JOIN t USING (k)');
SELECT verify_spool(:'all' || 'SELECT sum(id) FROM (SELECT id FROM t UNION ALL SELECT k FROM t WHERE s = ''x'') u');
SELECT verify_spool(:'all' || 'SELECT l.id, x FROM local l LEFT JOIN (SELECT k, coalesce(s, ''-'') x FROM t) a ON k = l.id');
SELECT verify_spool(:'all' || 'SELECT count(*) FROM t WHERE random() < 2 AND now() IS NOT NULL');
SELECT verify_spool('WITH t AS MATERIALIZED (SELECT * FROM @ WHERE id + 0 < 0) SELECT * FROM t a FULL JOIN t b USING (id)');
SELECT verify_spool('WITH t AS MATERIALIZED (SELECT id FROM @ ORDER BY -id) SELECT id FROM t LIMIT 3');
SELECT is_counted(:'all' || 'SELECT count(*) FROM t JOIN local USING (id)', 'Rows Removed By Runtime Filter');
SELECT verify_spool(:'all' || 'SELECT sum(d) FROM t JOIN local USING (id)');

-- Only the rows that are fetched can fail.
\set failing 'WITH t AS MATERIALIZED (SELECT id, 100 / (id - 30) AS q FROM @)'
SELECT verify_spool(:'failing' || '(SELECT q FROM t LIMIT 2) UNION ALL (SELECT q FROM t OFFSET 27 LIMIT 2)');
SELECT verify(:'failing' || 'SELECT q FROM t OFFSET 27 LIMIT 3');
SELECT verify_spool(:'failing' || 'SELECT id FROM local l WHERE EXISTS (SELECT FROM t WHERE t.id > l.id + 20)');

-- Rescans, with and without a change of the CTE's parameters
SELECT verify_spool(:'all' || 'SELECT (SELECT max(id) FROM t WHERE k < l.id) FROM local l');
SELECT verify_spool('SELECT (WITH t AS MATERIALIZED (SELECT id, k FROM @ WHERE k < l.id)
                             SELECT count(*) + (SELECT max(k) FROM t) FROM t a JOIN t b USING (id)) FROM local l');
SELECT verify_spool('SELECT x.* FROM local l, LATERAL (WITH t AS MATERIALIZED (SELECT id * l.id AS v FROM @)
                                                       SELECT v FROM t OFFSET 20 * l.id LIMIT 1) x');
SELECT verify_spool('WITH RECURSIVE t AS MATERIALIZED (SELECT id, id / 2 AS parent FROM @),
                     r AS (SELECT 1 AS id UNION SELECT t.id FROM r JOIN t ON parent = r.id) SELECT count(*) FROM r');

-- Spilling
SET work_mem = '64kB';
SELECT verify_spool(:'all' || 'SELECT * FROM t UNION ALL SELECT * FROM t');
SELECT is_counted(:'all' || 'SELECT * FROM t', 'Disk Usage');
SELECT verify_spool('SELECT (WITH t AS MATERIALIZED (SELECT long FROM @ WHERE k < l.id)
                             SELECT max(long) || (SELECT count(long) FROM t) FROM t) FROM local l');
SET temp_file_limit = '64kB';
SELECT sorted_answer(:'all' || 'SELECT count(long), count(wide) FROM t', 'lake')::text ~ '53400' AS exceeds_limit;
RESET temp_file_limit;
RESET work_mem;

-- The spool is not used if any reference needs a CTE Scan, or rows can be rechecked.
SELECT verify_spool(:'all' || 'SELECT a, b.s FROM t a JOIN t b USING (id)');
SELECT verify_spool(:'all' || 'SELECT id FROM local WHERE id IN (SELECT min(k) + 1 FROM t) FOR UPDATE');
SELECT verify_spool('WITH t AS (SELECT id, random() AS r FROM @) SELECT count(*) FROM t a JOIN t b USING (id, r)');
SELECT verify_spool('WITH t AS MATERIALIZED (SELECT id, (k, s) AS r FROM @) SELECT r FROM t WHERE id = 1');
SELECT verify_spool('WITH t AS MATERIALIZED (SELECT 1 / (3 - id) FROM @ LIMIT 100) SELECT * FROM t LIMIT 2');
WITH t AS MATERIALIZED (SELECT * FROM lake) UPDATE local SET n = (SELECT count(*) FROM t WHERE k = local.id) RETURNING *;

BEGIN;
DECLARE c SCROLL CURSOR WITH HOLD FOR WITH t AS MATERIALIZED (SELECT id, s FROM lake) SELECT * FROM t;
FETCH 2 FROM c;
FETCH PRIOR FROM c;
COMMIT;
FETCH LAST FROM c;
CLOSE c;

-- Estimates come from the statistics of the tables.
SELECT (regexp_match(properties(
    'WITH t AS MATERIALIZED (SELECT id, year, ''a'' AS kind FROM @ UNION ALL SELECT id, year, ''b'' FROM @)
     SELECT * FROM t WHERE year = 2001 AND kind = ''a''', '{Plan Rows}', 'COSTS'), '\d+'))[1] AS estimate;
SELECT (regexp_match(properties(
    'WITH t AS MATERIALIZED (SELECT id, year FROM @ WHERE year IN (2001, 2002) GROUP BY 1, 2)
     SELECT * FROM t WHERE year = 2001', '{Plan Rows}', 'COSTS'), '\d+'))[1] AS estimate;
-- The statistics of an integer column do not describe it once it has become numeric.
SELECT verify('WITH t AS MATERIALIZED (
                   SELECT k FROM @ UNION ALL SELECT d FROM (SELECT d FROM @ WHERE false UNION ALL SELECT d FROM @ WHERE false) s)
               SELECT count(*) FROM t WHERE k < 1.5');

-- Shows whether the answer is right, and which conditions reach the files of a CTE.
CREATE FUNCTION verify_rewrite(query text) RETURNS text LANGUAGE sql
    RETURN concat_ws(' | ', regexp_replace(verify(query), '^[a-z+]*: ', ''),
                     CASE WHEN properties(query, '{CTE Name}') IS NULL THEN 'inlined' ELSE properties(query, '{Pushed Filter}') END);

-- A plain scan is inlined, unless its conditions might run after others that fail.
\set twice ' SELECT count(*) FROM t a JOIN t b USING (id) WHERE a.id < 100 AND 1 / b.k = 0'
SELECT verify_rewrite('WITH t AS (SELECT id, k + 0 AS k FROM @ WHERE k <> 0)' || :'twice');
SELECT verify_rewrite('WITH t AS (SELECT id, k FROM @ WHERE abs(k + 1) - 1 <> 0)' || :'twice');
SELECT verify_rewrite('WITH t AS (SELECT id, length(s) + 1 AS k FROM @)' || :'twice');
SELECT verify_rewrite('WITH t AS (SELECT id, year AS k FROM @ LIMIT 5000)' || :'twice');
SELECT verify_rewrite('WITH t AS MATERIALIZED (SELECT id, year AS k FROM @)' || :'twice');

-- Other CTEs get the conditions that all of their references have.
\set grouped 'WITH t AS (SELECT k, year, sum(d) FROM @ GROUP BY 1, 2) '
SELECT verify_rewrite(:'grouped' || 'SELECT * FROM t a JOIN t b USING (k) WHERE a.year = 2001 AND 2001 + 1 = b.year AND a.k < 5');
SELECT verify_rewrite(:'grouped' || 'SELECT *, (SELECT max(sum) FROM t WHERE year > 2003) FROM t WHERE year IN (2000, 2001)');
SELECT verify_rewrite(:'grouped' || 'SELECT * FROM t a LEFT JOIN t b USING (k) WHERE b.year = 2002 AND a.year = 2001');
SELECT verify_rewrite(:'grouped' || 'SELECT * FROM t a LEFT JOIN t b ON a.k = b.k AND b.year = 2002 AND a.year = 2001');
SELECT verify_rewrite(:'grouped' || 'SELECT * FROM t a FULL JOIN t b ON a.k = b.k AND b.year = 2002 WHERE a.year = 2001');
SELECT verify_rewrite(:'grouped' || 'SELECT * FROM t a WHERE year = 2001 AND EXISTS (SELECT FROM t WHERE a.year = 2001 AND sum > a.sum + 20)');
SELECT verify_rewrite(:'grouped' || 'SELECT *, (WITH t AS (SELECT 1 AS year) SELECT count(*) FROM t WHERE year = 1)
                                     FROM t a JOIN t b USING (k) WHERE a.year = 2001 AND b.year = 2001');
SELECT verify_rewrite('WITH t AS (SELECT k, year FROM @ UNION SELECT id % 2, year FROM @)
                       SELECT * FROM t a JOIN t b USING (k) WHERE a.year = 2001 AND b.year = 2002');
SELECT verify_rewrite('SELECT (WITH t AS (SELECT year, count(*) FROM @ WHERE k + 0 < l.id GROUP BY 1)
                               SELECT a.count - b.count FROM t a, t b WHERE a.year = 2001 AND b.year = 2004) FROM local l');
SELECT verify_rewrite('WITH t AS (SELECT year, rank() OVER (ORDER BY id) FROM @)
                       SELECT max(rank) FROM t WHERE year = 2001 UNION ALL SELECT max(rank) FROM t WHERE year = 2002');
SELECT verify_rewrite('WITH t AS (SELECT extract(year FROM day) AS year, count(*) FROM @ GROUP BY 1)
                       SELECT * FROM t a, t b WHERE a.year = 1999 AND b.year = 2001 - 2');
-- The cast must not run before the join.
SELECT verify_rewrite('WITH t AS (SELECT s::int AS n FROM @ a JOIN local l ON a.id = l.id * 5)
                       SELECT count(*) FROM t a, t b WHERE a.n = 1 AND b.n < 5');
-- A CTE with FOR UPDATE locks all rows that it would without the conditions of its references.
CREATE TABLE locked AS SELECT id FROM local;
WITH t AS (SELECT * FROM locked FOR UPDATE) SELECT count(*) FROM t a, t b, lake l WHERE a.id = 1 AND b.id = 2 AND l.id = 3;
SELECT count(*) FROM locked WHERE xmax <> 0;

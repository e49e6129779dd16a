-- Estimates for large queries, and the choice between vectorized and row-wise plans
\getenv work LAKE_WORK
CREATE SERVER vector_plans FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA vector_plans;
SET search_path = vector_plans;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\pset format unaligned
\pset tuples_only on
SET jit = off;
SET max_parallel_workers_per_gather = 0;

CREATE DOMAIN label AS text;
CREATE TABLE sales (id int, day int, member int, shop int, region text, channel label, note text)
    USING iceberg WITH (server = 'vector_plans');
INSERT INTO sales SELECT g, 10000 + g / 150, g * 7 % 20000, CASE WHEN g % 2 = 0 THEN 1 ELSE g % 1000 END,
    'region ' || g / 30000, CASE WHEN g % 10 < 7 THEN 'web' WHEN g % 10 < 9 THEN 'shop ' || g % 300 END, 'note ' || g
    FROM generate_series(0, 149999) g;
CREATE TABLE local_calendar AS SELECT g AS day, g / 250 AS year, g % 5 AS weekday FROM generate_series(0, 19999) g;
CREATE TABLE calendar (day int, year int, weekday int) USING iceberg WITH (server = 'vector_plans');
INSERT INTO calendar TABLE local_calendar;
CREATE TABLE members AS SELECT g AS member, g % 40 AS country FROM generate_series(0, 19999) g;
ALTER TABLE members ADD PRIMARY KEY (member);
CREATE TABLE one AS SELECT 1 AS x;
ANALYZE local_calendar, members, one;

CREATE FUNCTION estimate(query text) RETURNS float8 LANGUAGE sql
    RETURN substring(properties(query, '{Plan Rows}', 'COSTS') FROM '\d+')::float8;
CREATE FUNCTION is_near(query text) RETURNS bool LANGUAGE plpgsql AS $$
DECLARE
    actual float8;
BEGIN
    EXECUTE format('SELECT count(*) FROM (%s) q', query) INTO actual;
    RETURN estimate(query) BETWEEN actual / 2 AND actual * 2;
END $$;
-- Returns the joins and aggregations of a plan, from the top.
CREATE FUNCTION nodes(query text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    line text;
    result text[];
BEGIN
    FOR line IN EXECUTE 'EXPLAIN (COSTS off) ' || query LOOP
        result := result || substring(line FROM 'LakeVector(?:Agg|HashJoin)|Nested Loop|\w+ Join|\w*Aggregate|Gather$');
    END LOOP;
    RETURN array_to_string(result, ', ');
END $$;

-- A large join samples a table that has not been analyzed.  A lone scan does not.
SELECT qual, is_near('SELECT FROM sales, one WHERE ' || qual), is_near('SELECT FROM sales WHERE ' || qual)
FROM unnest(ARRAY['channel = ''web''', 'channel LIKE ''shop%''', 'shop = 1', 'note = ''note 5''', 'region = ''region 2''']) qual;
SELECT is_near('SELECT DISTINCT channel FROM sales, one'), is_near('SELECT DISTINCT note FROM sales, one'),
       is_near('SELECT DISTINCT region FROM sales, one');
-- The sample also serves a condition that the planner derives from an OR in a join.
SELECT properties('SELECT FROM sales, one WHERE channel = ''web'' AND x = 1 OR channel = ''shop 7'' AND x = 2',
                  '{Plan Rows}', 'COSTS') ~ '\m(9\d|1[01]\d)\d{3}\M';
-- Other versions do not share the statistics.
SELECT is_near('SELECT FROM lake.at(NULL::sales, ref => ''main''), one WHERE channel = ''web''');
-- A table that has grown is sampled again.
CREATE TABLE small (kind text) USING iceberg WITH (server = 'vector_plans');
INSERT INTO small SELECT CASE WHEN g > 1 THEN 'old' ELSE 'older' END FROM generate_series(1, 1000) g;
SELECT is_near('SELECT FROM small, sales WHERE id = 1 AND kind = ''old''');
INSERT INTO small SELECT 'new' FROM generate_series(1, 3000);
SELECT is_near('SELECT FROM small, sales WHERE id = 1 AND kind = ''new''');
-- A value that cannot be converted fails only the sample.
CREATE TABLE wide_numbers (n bigint) USING iceberg WITH (server = 'vector_plans');
INSERT INTO wide_numbers VALUES (1), (1e12);
CREATE FOREIGN TABLE narrow_numbers (n int) SERVER vector_plans OPTIONS (namespace 'vector_plans', "table" 'wide_numbers');
SELECT estimate('SELECT FROM narrow_numbers, sales WHERE n = 1 AND id = 10');

-- An operator that is not leakproof sees the sample only if the role may read the column.
CREATE FUNCTION leak(text, text) RETURNS bool LANGUAGE plpgsql STRICT AS $$
BEGIN
    PERFORM set_config('vector_plans.leaked', 'yes', false);
    RETURN $1 = $2;
END $$;
CREATE OPERATOR === (leftarg = text, rightarg = text, function = leak, restrict = eqsel);
CREATE FUNCTION leaks(relation text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
    SET vector_plans.leaked = 'no';
    EXECUTE format('EXPLAIN SELECT FROM %s, one WHERE channel === ''x''', relation);
    RETURN current_setting('vector_plans.leaked');
END $$;
CREATE VIEW barrier WITH (security_barrier) AS SELECT channel FROM sales, one WHERE shop = 7;
CREATE ROLE regress_vector_plans;
GRANT USAGE ON SCHEMA vector_plans TO regress_vector_plans;
GRANT SELECT ON barrier, one TO regress_vector_plans;
SELECT leaks('sales');
SET ROLE regress_vector_plans;
SELECT leaks('barrier');
RESET ROLE;
DROP OWNED BY regress_vector_plans;
DROP ROLE regress_vector_plans;

-- The sales cover 4 of the calendar's 80 years.
SELECT calendar, qual, is_near(format('SELECT FROM sales JOIN %s USING (day) WHERE %s', calendar, qual))
FROM unnest('{calendar, local_calendar}'::text[]) calendar,
     unnest(ARRAY['year = 41', 'weekday = 1', 'year = 41 AND weekday = 1', 'year > 10']) qual;

-- Batches pass a table with a primary key, a subquery and a UNION ALL.
SELECT nodes('SELECT country, sum(shop) FROM sales JOIN members USING (member) GROUP BY 1');
SELECT nodes('SELECT sum(shop) FROM (SELECT shop FROM sales JOIN members USING (member) OFFSET 0) s');
SELECT nodes('SELECT sum(shop) FROM (SELECT shop FROM sales JOIN members USING (member)
              UNION ALL SELECT day FROM sales JOIN members USING (member)) s');
-- A vector node can read a row-wise one, but only in a statement that reads a lake table.
SELECT nodes('SELECT shop, count(*) FROM (SELECT shop FROM sales LIMIT 100000) s GROUP BY 1');
SELECT nodes('SELECT country, count(*) FROM members JOIN local_calendar ON day = member GROUP BY 1');

-- Filters that seem to leave one row cause neither a nested loop nor a sort.
\set vague 'id + 0 = id AND day + 0 = day AND member + 0 = member AND shop + 0 = shop AND note || '''' = note'
SELECT nodes(format('SELECT region, count(*) FROM sales WHERE %s GROUP BY 1 ORDER BY 1', :'vague'));
SELECT nodes('SELECT * FROM local_calendar a JOIN calendar b ON a.day + 0 = b.day + 0
              WHERE a.day + 0 = a.day AND a.year + 0 = a.year AND b.day + 0 = b.day AND b.year + 0 = b.year');
-- The cost of an EXISTS under OR is that of hashing it.
SELECT substring(properties('SELECT FROM calendar c WHERE weekday = 1 OR EXISTS (SELECT FROM sales WHERE sales.day = c.day)',
                            '{Total Cost}', 'COSTS') FROM '\d+')::float8 < 20000;
-- Lookups keep their nested loops.
SELECT nodes('SELECT count(*) FROM sales JOIN members USING (member) WHERE id = 5');
SELECT nodes('SELECT * FROM sales s JOIN members a USING (member) JOIN members b ON b.member = a.country WHERE note = ''note 5''');

-- Partial paths stay vectorized.
SET max_parallel_workers_per_gather = 2;
SET min_parallel_table_scan_size = 0;
SET parallel_setup_cost = 0;
SELECT nodes('SELECT country, sum(shop) FROM sales JOIN members USING (member) GROUP BY 1') ~ 'Gather, LakeVectorAgg, LakeVectorHashJoin';
-- Workers do not sort what seems to be a few rows in order to group them.
SELECT nodes('SELECT note, count(*) FROM sales WHERE member < 200 AND shop > 900 GROUP BY 1 ORDER BY 1') <> 'GroupAggregate, GroupAggregate';
-- A small lake table does not keep a large local table from being scanned in parallel.
CREATE TABLE local_sales WITH (parallel_workers = 2) AS SELECT day, shop FROM sales;
ANALYZE local_sales;
RESET min_parallel_table_scan_size;
SELECT nodes('SELECT sum(shop) FROM local_sales JOIN calendar USING (day) WHERE year = 41') ~ 'Gather';
-- A column that compresses well still has many rows to share.
SET min_parallel_table_scan_size = '128kB';
SELECT nodes('SELECT sum(shop) FROM sales') ~ 'Gather';
SET max_parallel_workers_per_gather = 0;

-- Joins of many tables.  GEQO's order would depend on its seed.
CREATE TABLE local_steps AS SELECT g AS id, g * 7 % 100 AS next FROM generate_series(0, 89) g;
CREATE TABLE steps USING iceberg WITH (server = 'vector_plans') AS TABLE local_steps;
CREATE FUNCTION chain(link text) RETURNS text LANGUAGE sql RETURN (
    SELECT 'SELECT count(*), sum(t13.id) FROM @ t0 ' || string_agg(format(link, g, g - 1), ' ' ORDER BY g) FROM generate_series(1, 13) g);
CREATE FUNCTION join_order(query text, seed float8) RETURNS text LANGUAGE sql AS $$
    SELECT set_config('geqo_seed', seed::text, true);
    SELECT properties(replace(query, '@', 'steps'), '{Alias}');
$$;
SET join_collapse_limit = 20;
SET from_collapse_limit = 20;
SELECT count(DISTINCT join_order(chain('JOIN @ t%s ON t%1$s.id = t%s.next'), seed / 4.0)) FROM generate_series(1, 4) seed;
CREATE VIEW chains AS SELECT answer(query, 'steps'), answer(query, 'steps') = answer(query, 'local_steps') AS is_same
FROM unnest(ARRAY['JOIN @ t%s ON t%1$s.id = t%s.next', 'LEFT JOIN @ t%s ON t%1$s.id = t%s.next',
                  'FULL JOIN @ t%s ON t%1$s.id = t%s.next', 'JOIN @ t%s ON t%1$s.id = 1 AND t%1$s.next < 9',
                  'LEFT JOIN LATERAL (SELECT * FROM @ WHERE id = t%2$s.next OFFSET 0) t%1$s ON true']) link, chain(link) query;
TABLE chains;
-- If a join is expensive, GEQO runs as well.
SET cpu_operator_cost = 0;
SET geqo_effort = 1;
TABLE chains;
RESET cpu_operator_cost;

-- Only the cost of row-wise nodes counts for JIT compilation.
SET jit = on;
SET jit_above_cost = 100;
SELECT properties('SELECT count(*) FROM sales WHERE id % 7 = day % 5', '{Functions}', 'COSTS') IS NULL;
SET lakefdw.enable_vectorized = off;
SELECT properties('SELECT count(*) FROM sales WHERE id % 7 = day % 5', '{Functions}', 'COSTS') IS NULL <> pg_jit_available();

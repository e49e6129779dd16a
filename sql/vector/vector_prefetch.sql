-- Correlated subqueries that are computed for many outer rows at once, compared with heap tables
\getenv work LAKE_WORK
CREATE SERVER vector_prefetch FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA vector_prefetch;
SET search_path = vector_prefetch;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\i :srcdir/sql/include/vector.psql
RESET cpu_tuple_cost;
RESET cpu_operator_cost;
RESET enable_nestloop;
RESET enable_sort;
CREATE TABLE o AS
    SELECT g AS id, nullif(g % 9, 3) AS k, ('{1.0, 1.00, 2}'::numeric[])[g % 3 + 1] AS n, chr(97 + g % 3) AS s
    FROM generate_series(1, 60) g;
ALTER TABLE o ADD PRIMARY KEY (id);
ANALYZE o;
CALL create_twins('', $$
    SELECT g AS id, nullif(g % 6, 5) AS k, (g % 13)::numeric(6, 2) AS d, chr(97 + g % 4) AS s FROM generate_series(1, 2000) g$$);

-- A query's rows in their order, or its error.  Unlike a loop, this reads the query to its end.
CREATE FUNCTION all_rows(query text, relation text, OUT result text) LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format('CREATE TEMP TABLE result AS %s', replace(query, '@', relation));
    result := (SELECT count(*) || ' rows, ' || left(md5(coalesce(string_agg(r::text, ''), '')), 4) FROM result r);
    DROP TABLE result;
EXCEPTION WHEN OTHERS THEN result := SQLERRM;
END $$;
-- Compares the twins, and shows how many keys each subquery has prefetched.
CREATE FUNCTION check_query(query text) RETURNS text LANGUAGE sql RETURN (
    SELECT concat_ws(' | ', CASE WHEN l = h THEN l ELSE format('WRONG: %s instead of %s', l, h) END,
                     replace(properties(query, '{Prefetched Keys}', 'ANALYZE'), 'Prefetched Keys: ', ''))
    FROM all_rows(query, 'lake') l, all_rows(query, 'heap') h);
CREATE FUNCTION check_value(value text) RETURNS text LANGUAGE sql
    RETURN check_query(format('SELECT id, %s AS v FROM o', value));
\set latest '(SELECT i.id FROM @ i WHERE i.k = o.k AND i.id < o.id * 9 ORDER BY i.id DESC LIMIT 1)'

-- Forms of the subquery
SELECT check_value(format('ARRAY(%s)', query)), query FROM unnest(ARRAY[
    'SELECT id FROM @ WHERE k = o.k ORDER BY d DESC, id LIMIT 3',
    'SELECT id FROM @ WHERE k = o.k AND id < 30 ORDER BY id OFFSET 2',
    'SELECT id FROM @ WHERE k IS NOT DISTINCT FROM o.k ORDER BY id LIMIT 2 OFFSET 1',
    'SELECT count(*) FROM @ WHERE k > o.k',
    'SELECT count(*) + o.id FROM @ WHERE k = o.k AND id < o.id',
    'SELECT sum(d) FROM @ WHERE k = o.k GROUP BY k',
    'SELECT sum(d) FROM @ WHERE k = o.k GROUP BY s HAVING count(*) > o.id ORDER BY s',
    'SELECT DISTINCT s FROM @ WHERE k = o.k ORDER BY 1',
    'SELECT DISTINCT ON (s) id FROM @ WHERE k = o.k ORDER BY s, id DESC',
    'SELECT sum(d) OVER (ORDER BY id) FROM @ WHERE k = o.k AND id < 40 ORDER BY id',
    'SELECT id FROM @ WHERE k = o.k AND id < 9 UNION SELECT id FROM @ WHERE id = o.id ORDER BY 1',
    'SELECT json_agg(x)::text FROM (SELECT id, s FROM @ WHERE k = o.k ORDER BY id DESC LIMIT 4) x',
    'SELECT count(p.id) FROM @ i LEFT JOIN o p ON p.id = i.id AND p.s = o.s WHERE i.k = o.k',
    'SELECT (SELECT max(j.id) FROM @ j WHERE j.d = i.d AND j.id < i.id) FROM @ i WHERE k = o.k AND id < 50 ORDER BY id',
    'SELECT s FROM @ WHERE id = o.id LIMIT 1',
    'SELECT array_agg(id)::text FROM @ WHERE k = o.k AND id > o.id',
    -- The key is also a column.
    'SELECT row_to_json(x)::text FROM (SELECT o.id, max(id) FROM @ WHERE k = o.k) x',
    'SELECT row_to_json(x)::text FROM (SELECT o.k, id FROM @ WHERE k = o.k ORDER BY o.id, id DESC LIMIT 2) x',
    'SELECT DISTINCT ON (o.id) id + o.id FROM @ WHERE k = o.k ORDER BY o.id, id',
    -- Equal keys are not identical.
    'SELECT o.n::text FROM @ WHERE d = o.n ORDER BY id LIMIT 1',
    -- These run for each row.
    'SELECT id FROM @ WHERE k = o.k ORDER BY id LIMIT o.k',
    'SELECT count(*) FROM @ WHERE k > o.k HAVING count(*) < 400',
    'SELECT d FROM @ WHERE k = o.k ORDER BY d FETCH FIRST ROW WITH TIES',
    'SELECT array_agg(id * 0)::text FROM @ WHERE k = o.k GROUP BY d ORDER BY d LIMIT 1',
    'SELECT id * 0 FROM @ WHERE k = o.k AND id > o.id LIMIT 1',
    'SELECT j.id * 0 FROM @ i JOIN @ j USING (k) WHERE i.id = o.id LIMIT 1',
    'SELECT u FROM @, unnest(ARRAY[id, 9, 8, 7]) u WHERE id = o.id',
    'SELECT y.id FROM @ i, LATERAL (SELECT id FROM o p WHERE p.k = i.k ORDER BY id DESC LIMIT 5) y WHERE i.id = o.id',
    'SELECT id FROM @ WHERE k = o.k AND random() < 2 ORDER BY id LIMIT 1']) query;
SELECT check_value('EXISTS (SELECT 1 / 0 FROM @ i WHERE i.k = o.k AND i.id < o.id)'),
       check_value('k IN (SELECT d FROM @ i WHERE i.s = o.s ORDER BY id LIMIT 3)');

SELECT check_value('EXISTS (SELECT 1 / d FROM @ i WHERE i.k = o.k GROUP BY 1)');
-- The first one is left to a hashed subplan.
SELECT check_value(format('EXISTS (SELECT FROM @ i WHERE %s = o.id AND 9 / i.id > 0)', key)) FROM unnest(ARRAY['i.id / 2', 'i.id']) key;
SELECT check_value('EXISTS (SELECT FROM (SELECT id / 2 AS id FROM @) i WHERE i.id = o.id AND 9 / (i.id + 1) > 0)');

-- A reference that is folded away has no parameter, even if another subquery uses its column.
SELECT check_value(format('(SELECT sum(n) FROM (%s UNION ALL %s) arms)', VARIADIC arms))
FROM format('SELECT count(*) AS n FROM @ WHERE k = o.k AND (true OR s = o.s)') folded,
     format('SELECT count(*) AS n FROM @ WHERE s = o.s') other,
     LATERAL (VALUES (ARRAY[folded, other]), (ARRAY[other, folded])) v (arms);

-- Django groups by the key, so that no match gives NULL.  The first three become joins.
SELECT check_query(format('SELECT id, (%s) AS v FROM o ORDER BY id', query)), query FROM unnest(ARRAY[
    'SELECT count(*) FROM @ WHERE k = o.k GROUP BY k',
    'SELECT 900 / count(*) + o.id FROM @ WHERE k = o.k AND s = o.s GROUP BY s, k',
    'SELECT coalesce(max(d), 1) FROM @ WHERE o.k = k AND s = o.s GROUP BY k',
    'SELECT count(*) FROM o p JOIN @ i USING (s) WHERE p.id = o.id GROUP BY p.id',
    'SELECT k + count(*) FROM @ WHERE k = o.k GROUP BY k',
    'SELECT count(*) FROM @ WHERE k = o.k GROUP BY k, s']) query;

-- Since PostgreSQL 18, HAVING refers to a grouping column by its position.
SELECT check_value(format('ARRAY(SELECT count(*) FROM @ WHERE k = o.k AND %s ORDER BY 1)', rest)), rest FROM unnest(ARRAY[
    's = o.s GROUP BY s, k HAVING count(*) > k * 40',
    'd < 3 GROUP BY s, d HAVING count(*) > d * 10 AND s > chr(97)',
    's = o.s GROUP BY s, k HAVING k > 1']) rest;

-- Ties go to the first row of the scan, and the copies of a subquery agree.
\set tied '(SELECT i.id FROM @ i WHERE i.k = o.k AND i.id > o.id * 9 ORDER BY d DESC LIMIT 1)'
SELECT check_query(replace(query, '$', :'tied')), query FROM unnest(ARRAY[
    'SELECT id, $ AS v FROM o WHERE id < 4',
    'SELECT * FROM (SELECT id, $ AS v FROM o) s WHERE v % 4 = 1',
    'SELECT id, $ AS v FROM o WHERE $ % 4 = 1 ORDER BY s, id LIMIT 1',
    'SELECT id, $ AS v FROM o WHERE id % 7 = 0 OR $ % 4 = 1']) query;

-- Places of the subquery.  A guard, a filter or a LIMIT reduces the keys.
SELECT check_query(replace(query, '$', :'latest')), query FROM unnest(ARRAY[
    'SELECT id FROM o WHERE id > 20 AND $ > 400',
    'SELECT id, $ AS v FROM o WHERE $ % 2 = 0',
    'SELECT sum($), max($) FROM o',
    'SELECT sum($) FILTER (WHERE id > 5) FROM o',
    'SELECT $ AS v, count(*) FROM o GROUP BY 1 ORDER BY 1',
    'SELECT id, $ AS v FROM o GROUP BY id ORDER BY id',
    'SELECT coalesce(max(k), $) AS v, coalesce(lag(k) OVER (ORDER BY id), $) AS w FROM o GROUP BY id ORDER BY id',
    'SELECT o.id, p.s FROM o JOIN o p ON p.id = $ % 60 ORDER BY 1',
    'SELECT CASE WHEN id < 5 THEN $ END AS v FROM o',
    'SELECT id > 6 OR $ > 0 AS v FROM o',
    'SELECT coalesce(k, $) AS v FROM o',
    'SELECT id, $ AS v FROM o ORDER BY s, id LIMIT 7 OFFSET 20',
    'SELECT * FROM (SELECT id, $ AS v FROM o OFFSET 0) s WHERE v > 100',
    'SELECT $ AS v FROM (SELECT id, k FROM o ORDER BY s, id DESC) o',
    'SELECT $ AS v FROM @ o JOIN o p ON p.id = o.id WHERE p.id < 9 ORDER BY o.id',
    'SELECT o.id, x.id AS a, y.id AS b FROM o LEFT JOIN LATERAL $ x ON true LEFT JOIN LATERAL $ y ON y.id > 9 ORDER BY 1 LIMIT 8',
    'SELECT CASE WHEN id % 20 = 0 THEN $ END AS v FROM o',
    'SELECT * FROM (SELECT $ AS v, row_number() OVER (ORDER BY id) AS n FROM o) s WHERE n <= 5',
    'SELECT s, count(DISTINCT $) FROM @ o WHERE id < 90 GROUP BY ROLLUP (s) ORDER BY 1',
    'SELECT $ AS v, s, count(DISTINCT d) FROM @ o WHERE id < 90 GROUP BY CUBE (1, 2) ORDER BY 1, 2, 3',
    'SELECT $ AS v FROM o WHERE id = 7']) query;

-- A subquery is prefetched only if all of its guards can be applied.
CREATE TYPE size AS ENUM ('small', 'large');
CREATE TABLE sized AS SELECT id, k, CASE WHEN id <= 5 THEN 'small' ELSE 'large' END::size AS size FROM o;
ANALYZE sized;
CREATE FUNCTION is_small(id int) RETURNS bool STABLE LANGUAGE plpgsql AS 'BEGIN RETURN id <= 5; END';
SELECT check_query(replace(query, '$', :'latest')), query FROM unnest(ARRAY[
    'SELECT CASE WHEN size = ''small'' THEN $ END AS v FROM sized o',
    'SELECT CASE WHEN size IN (''small'', NULL) THEN $ END AS v FROM sized o',
    'SELECT CASE id / 6 WHEN 0 THEN $ END AS v FROM o',
    'SELECT CASE least(id, 6) WHEN 6 THEN 0 ELSE $ END AS v FROM o',
    'SELECT CASE WHEN is_small(id) THEN $ END AS v FROM o',
    'SELECT id > (SELECT 5) OR $ > 0 AS v FROM o',
    'SELECT sum(CASE WHEN x.n <= 5 THEN $ END) FROM o LEFT JOIN LATERAL (SELECT o.id AS n OFFSET 0) x ON true',
    -- The guard fails for a row that is never reached.
    'SELECT * FROM (SELECT CASE WHEN id + 0 / (20 - id) <= 9 THEN $ END AS v FROM o OFFSET 0) s WHERE v > 0 LIMIT 3',
    -- A copy that lacks a guard uses the results of an earlier one, or else keeps later ones from having any.
    'SELECT id FROM o WHERE $ IS NULL OR $ > 100',
    'SELECT $ AS v FROM o WHERE NOT is_small(id) OR $ > 0']) query;

-- The names and the hidden columns are those of the outermost query.
SELECT id AS a, v AS b FROM (SELECT id, (SELECT max(i.id) FROM lake i WHERE i.id < o.id) AS v FROM o ORDER BY id LIMIT 3) s \g (tuples_only=off)
SELECT v FROM ((SELECT (SELECT max(i.id) FROM lake i WHERE i.id < o.id) AS v, id FROM o ORDER BY id LIMIT 3)
               UNION ALL SELECT k, id FROM o WHERE false) s ORDER BY id;

-- Errors are those of running the subquery for each row that needs it.
SELECT check_value('(SELECT id FROM @ i WHERE i.k = o.k)');
SELECT check_value('CASE WHEN k + 0 > 5 THEN (SELECT id FROM @ i WHERE i.k = o.k) END');
SELECT check_value('(SELECT 1 / count(*) FROM @ i WHERE i.k > o.k)');
SELECT check_value('CASE WHEN k > (SELECT 0) THEN (SELECT id / k FROM @ i WHERE i.k = o.k ORDER BY id LIMIT 1) END');
SELECT check_value('(SELECT id FROM @ i WHERE i.k = o.k ORDER BY id LIMIT -1)');
SELECT check_value(format('CASE WHEN (SELECT 0) = k THEN 0 WHEN 9 / k > 1 THEN %s END', :'latest'));
SELECT check_query('SELECT sum(x.sum) FROM o, LATERAL (SELECT d, sum(100 / d) FROM @ i WHERE i.k = o.k GROUP BY d) x WHERE x.d <> 0');
SELECT check_query(format('SELECT id FROM o WHERE 1 / (30 - id) >= 0 AND %s > 0 LIMIT 9', :'latest'));

-- Parameters and rescans of a prepared statement
SET plan_cache_mode = force_generic_plan;
CALL on_both('PREPARE @_page (int) AS SELECT sum(x.id) FROM o, LATERAL (SELECT id FROM @ WHERE k = o.k ORDER BY id LIMIT $1) x');
SELECT check_query(format('EXECUTE @_page (%s)', n)) FROM unnest('{1, 3, "NULL", -1}'::text[]) n;
RESET plan_cache_mode;

-- Keys, rows and results beyond work_mem
SET work_mem = '64kB';
\set many 'SELECT g, ARRAY(SELECT s || id FROM @ WHERE id BETWEEN g AND g + 4 AND k = g % 6 ORDER BY id) FROM generate_series(1, 6000) g'
SELECT check_query(:'many') ~ '^6000 rows', properties(:'many', '{Prefetch Rounds}', 'ANALYZE') ~ ': [2-9]';
SELECT check_value('ARRAY(SELECT id FROM @ i WHERE i.k = o.k AND i.id > o.id ORDER BY id)');
SELECT check_query(format('SELECT * FROM (%s) s (g, a) WHERE cardinality(a) > 0 AND a[1] > $$b$$', :'many'));

-- Each partition has its own node.
CREATE TABLE parts (g int) PARTITION BY RANGE (g);
CREATE TABLE part1 PARTITION OF parts FOR VALUES FROM (1) TO (100);
CREATE TABLE part2 PARTITION OF parts DEFAULT;
INSERT INTO parts SELECT generate_series(1, 9000);
SELECT check_query('SELECT g, (SELECT s FROM @ i WHERE i.id = g ORDER BY d LIMIT 1) FROM parts');

-- Rows that bring no new keys are not kept.
SET temp_file_limit = '2MB';
SELECT count(v), max(length(pad))
FROM (SELECT repeat(x.s, 100) AS pad, (SELECT i.id FROM lake i WHERE i.k = x.k ORDER BY i.id LIMIT 1) AS v
      FROM (SELECT a.k, repeat(a.s, 9) || b.id AS s FROM heap a, o b OFFSET 0) x OFFSET 0) y;

-- The limit does not fail a query that can do without prefetching.
SET temp_file_limit = '100kB';
SELECT check_value('cardinality(ARRAY(SELECT repeat(s, 50) FROM @ i WHERE i.id > o.id))');
RESET temp_file_limit;
RESET work_mem;

-- The keys prune the scan, whatever number of them the planner has expected.
CREATE TABLE files (id int) USING iceberg WITH (server = 'vector_prefetch', partition_by = 'truncate(100, id)');
INSERT INTO files SELECT generate_series(0, 999);
SELECT sum(skipped[1]::int) FROM regexp_matches(properties(
    'SELECT (SELECT id FROM files WHERE id = o.id * 3) FROM o WHERE id % 20 + 0 = 0', '{Prefetch Plan}', 'ANALYZE'),
    'Files Skipped By \w+: (\d+)', 'g') skipped;

-- Finding all matches would take longer than stopping at the first one.
CREATE TABLE alike USING iceberg WITH (server = 'vector_prefetch') AS SELECT g AS id, g % 3 AS k FROM generate_series(1, 200000) g;
SELECT properties('SELECT (SELECT id FROM alike i WHERE i.k = o.id % 3 AND i.id <> o.id LIMIT 1) FROM o', '{Prefetched Keys}', 'ANALYZE');

-- A CHECK constraint says nothing about an earlier version.
SELECT snapshot_id AS unchecked FROM lake.refs('files') \gset
DELETE FROM files WHERE id < 500;
ALTER TABLE files ADD CHECK (id >= 500);
SET constraint_exclusion = on;
SELECT count((SELECT id FROM lake.at(NULL::files, :unchecked) f WHERE f.id = o.id AND f.id < 500)) FROM o;
RESET constraint_exclusion;

-- A loop keeps its snapshot and its branch, although later rows are prefetched after it has begun.
CREATE TABLE changing USING iceberg WITH (server = 'vector_prefetch') AS SELECT generate_series(1, 2000) AS id;
SELECT FROM lake.create_branch('changing', 'other');
INSERT INTO changing SELECT generate_series(2001, 3000);
CREATE TABLE numbers AS SELECT generate_series(1, 3000) AS g;
CREATE FUNCTION count_found(command text) RETURNS int LANGUAGE plpgsql AS $$
DECLARE
    n int := 0;
    id int;
BEGIN
    FOR id IN SELECT (SELECT c.id FROM changing c WHERE c.id = g) FROM numbers LOOP
        n := n + (id IS NOT NULL)::int;
        IF id = 5 THEN EXECUTE command; END IF;
    END LOOP;
    RETURN n;
END $$;
BEGIN;
SELECT count_found('SET LOCAL lakefdw.branch = other');
ROLLBACK;
SELECT count_found('DELETE FROM changing'), count_found('SELECT');

-- A cursor can still go backward, and name its row.
BEGIN;
DECLARE c CURSOR FOR SELECT id, (SELECT min(i.id) FROM lake i WHERE i.id > o.id) FROM o;
FETCH 2 FROM c;
FETCH PRIOR FROM c;
UPDATE o SET k = 0 WHERE CURRENT OF c RETURNING id;
ROLLBACK;

-- A subquery does not see the keys of rows that a policy hides.
CREATE ROLE regress_prefetch_reader;
GRANT USAGE ON SCHEMA vector_prefetch TO regress_prefetch_reader;
GRANT SELECT ON o, lake TO regress_prefetch_reader;
ALTER TABLE o ENABLE ROW LEVEL SECURITY;
CREATE POLICY visible ON o USING ((SELECT i.id FROM lake i WHERE i.id = o.id) < 4);
CREATE FUNCTION leak(n int) RETURNS int STABLE LANGUAGE plpgsql AS $$
BEGIN
    IF n >= 4 THEN RAISE NOTICE 'leaked %', n; END IF;
    RETURN n;
END $$;
SET ROLE regress_prefetch_reader;
SELECT id, (SELECT leak(o.id) FROM lake i WHERE i.id = o.id) FROM o WHERE (SELECT leak(o.id) FROM lake i WHERE i.id = o.id) > 0;
RESET ROLE;

-- Nor is a value converted in a row that a view hides.
CREATE TABLE words USING iceberg WITH (server = 'vector_prefetch') AS
    SELECT g AS id, CASE g WHEN 5 THEN 'too long' ELSE 'ok' END AS s FROM generate_series(1, 50) g;
CREATE FOREIGN TABLE short_words (id int, s varchar(3)) SERVER vector_prefetch OPTIONS (namespace 'vector_prefetch', table 'words');
CREATE VIEW visible_words WITH (security_barrier) AS
    SELECT * FROM short_words w WHERE (SELECT i.id FROM lake i WHERE i.id = w.id) <> 5;
GRANT SELECT ON visible_words TO regress_prefetch_reader;
SET ROLE regress_prefetch_reader;
SELECT count(s) FROM visible_words;
RESET ROLE;

-- Rows that are inserted
CREATE TABLE copied (n serial, id int);
INSERT INTO copied (id) SELECT (SELECT i.id FROM lake i WHERE i.id = o.id) FROM o;
SELECT count(*) FROM copied WHERE n = id;
INSERT INTO copied (id) VALUES (cardinality(ARRAY(SELECT id FROM o
    WHERE nextval('copied_n_seq') > 0 AND (SELECT i.id FROM lake i WHERE i.id = o.id) > 0 LIMIT 3)));
SELECT currval('copied_n_seq');
SELECT properties('INSERT INTO changing SELECT (SELECT i.id FROM @ i WHERE i.id = o.id) FROM o', '{Prefetched Keys}', 'ANALYZE');
SELECT sum(id) FROM changing;

SET client_min_messages = warning;
DROP OWNED BY regress_prefetch_reader;
DROP ROLE regress_prefetch_reader;

-- The work of planning stays in proportion to the size of a query.
\getenv work LAKE_WORK
CREATE SERVER vector_large FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA vector_large;
SET search_path = vector_large;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\i :srcdir/sql/include/vector.psql
CALL create_twins('', 'SELECT g AS id, g % 7 AS k FROM generate_series(1, 100) g');
-- Joins copies of a text, in which $ stands for their number and # for the previous one.
CREATE FUNCTION series(part text, count int, separator text DEFAULT ' ') RETURNS text LANGUAGE sql
    RETURN (SELECT string_agg(replace(replace(part, '$', n::text), '#', (n - 1)::text), separator ORDER BY n) FROM generate_series(1, count) n);
CREATE FUNCTION count_lines(query text, pattern text) RETURNS bigint LANGUAGE sql
    RETURN (SELECT count(*) FROM public.explain_lines(replace(query, '@', 'lake')) line WHERE line ~ pattern);

-- There are 2^50 paths to the first CTE.  Only the harmless one lets the subquery become a join.
SELECT count_lines(query, 'SubPlan'), compare(query)
FROM unnest(ARRAY['k', '100 / id']) value,
     concat('WITH c0 AS MATERIALIZED (SELECT id, ', value, ' AS k FROM @), ',
            series('c$ AS (SELECT a.id, b.k FROM c# a JOIN c# b ON a.id = b.id)', 50, ', '),
            ' SELECT sum(CASE WHEN k > 1 THEN (SELECT max(k) FROM c50 WHERE c50.id = o.id) END) FROM @ o') query;

-- Only a short chain of EXCEPT becomes aggregations, whether or not it has subqueries.  One of UNION is a single step.
SELECT count, count_lines(query, 'SetOp'), verify(query)
FROM unnest(ARRAY[5, 40]) count, concat('SELECT id FROM @ ', series('EXCEPT SELECT id FROM @ WHERE id = $', count)) query;
SELECT count, count_lines(query, 'SetOp'), verify(query)
FROM unnest(ARRAY[5, 40]) count,
     concat(repeat('SELECT * FROM (', count), 'SELECT id FROM @', series(') s EXCEPT SELECT id FROM @ WHERE id = $', count)) query;
SELECT verify('SELECT k FROM @ ' || series('UNION SELECT id FROM @ WHERE id = $', 40));

-- Only the first subqueries of a level become joins, and only those of the first levels.
SELECT count_lines(query, 'Join'), compare(query)
FROM concat('SELECT count(*) FROM @ o WHERE ', series('EXISTS (SELECT FROM @ i WHERE i.id = o.id AND i.id = $)', 40, ' OR ')) query;
SELECT count_lines(query, 'Join'), compare(query)
FROM concat('SELECT count(*) FROM (', repeat('SELECT id FROM @ WHERE k = 1 OR id IN (', 40), 'SELECT 2', repeat(')', 40), ') s') query;

-- Only the first branches of a CASE are prefetched.
SELECT count_lines(query, 'LakeVectorPrefetch'), compare(query)
FROM unnest(ARRAY[5, 40]) count,
     concat('SELECT sum(CASE ', series('WHEN id = $ THEN 0', count),
            ' ELSE (SELECT id FROM @ i WHERE i.k = o.k ORDER BY id LIMIT 1) END) FROM heap o') query;

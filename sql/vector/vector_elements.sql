-- Subqueries that aggregate the elements of arrays, compared with heap tables
\getenv work LAKE_WORK
CREATE SERVER vector_elements FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA vector_elements;
SET search_path = vector_elements;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\i :srcdir/sql/include/vector.psql
SET enable_sort = on;
CALL create_twins('', $$
    SELECT g AS id, CASE WHEN g % 9 > 0 THEN ('{a, b, NULL, c, "", dd}'::text[])[g % 4 + 1 : g % 7] END AS tags,
           CASE WHEN g = 150 THEN ARRAY(SELECT generate_series(1, 3000)) ELSE ARRAY[g, NULL, 200 - g] END AS ints,
           ARRAY[g * 0.25, 10::numeric ^ (g % 30)]::numeric(38, 2)[] AS amounts,
           ARRAY(SELECT sin(g * k)::real FROM generate_series(1, 90 + g % 20) k) AS v,
           ARRAY(SELECT cos(g * k) FROM generate_series(1, g % 50) k) AS w,
           array_fill(('{-0, 1, NaN, Infinity, 3e38, 1e-30}'::real[])[g % 6 + 1], ARRAY[40]) AS odd
    FROM generate_series(1, 300) g$$);

-- Shows whether the query succeeds without running its Function Scan.
CREATE FUNCTION check_query(query text) RETURNS text LANGUAGE sql
    RETURN coalesce(properties(query, '{Actual Loops}', 'ANALYZE') ~ ': 0', false) || regexp_replace(verify(query), '^[^:]*', '');
CREATE FUNCTION check_subquery(subquery text, condition text DEFAULT 'true') RETURNS text LANGUAGE sql
    RETURN check_query(format('SELECT id, max((%s)::text) FROM @ WHERE %s GROUP BY id', subquery, condition));

SELECT check_subquery('SELECT sum(a * b) FROM unnest(v, v[3:]) u (a, b)');
SELECT check_subquery('SELECT sum((a - b) * (a + b) / 3::real) / sqrt(sum(a * a)) FROM unnest(v, v[2:]) u (a, b)');
SELECT check_subquery('SELECT (count(*), count(b), corr(a, b), avg(b), max(a)) FROM unnest(v, w) u (a, b)');
SELECT check_subquery('SELECT sum(i * n) + id FROM unnest(ints) WITH ORDINALITY u (i, n) WHERE i <> id');
SELECT check_subquery($$SELECT min(t) || count(*) FILTER (WHERE t > 'a') || bool_or(t IS NULL) FROM unnest(tags) t$$);
SELECT check_subquery('SELECT sum(a) - avg(a / 3) FROM unnest(amounts) a');
SELECT check_subquery('SELECT max(d) FROM unnest(ARRAY[ints[:2], ints[2:3]]::int2[]) d');
SELECT check_subquery('SELECT sum(a * b) FROM unnest(v, (SELECT v FROM heap WHERE id = 7)) u (a, b)');
SELECT check_subquery($$SELECT sum(length(repeat('x', 20000 + i))) FROM unnest(ints[:1100]) i$$, 'id BETWEEN 149 AND 151');
SELECT check_query('SELECT id FROM @ ORDER BY (SELECT sum(a * b) FROM unnest(v, ''{1, -2, 3}''::real[]) u (a, b)) DESC LIMIT 3');
SELECT check_query('SELECT count(*) FILTER (WHERE (SELECT count(*) FROM unnest(tags) t WHERE t < ''c'') = 1) FROM @');
-- A rescan changes a parameter of the level above.
SELECT check_query('SELECT (SELECT sum((SELECT count(*) FROM unnest(ints) i WHERE i::text > k::text)) FROM @) FROM generate_series(1, 3) k');

-- Special values, and errors
SELECT check_subquery('SELECT sum(a) FROM unnest(odd) a', 'id < 7 AND id <> 4');
SELECT check_subquery('SELECT sum(a) FROM unnest(odd) a');
SELECT check_subquery('SELECT max(a * a) FROM unnest(odd) a', 'id = ' || id) FROM generate_series(1, 6) id;
SELECT check_subquery('SELECT max(a / a - a) FROM unnest(odd) a', 'id = ' || id) FROM generate_series(1, 6) id;
SELECT check_subquery('SELECT sum(1000 / i) FROM unnest(ints) i');
SELECT check_subquery('SELECT sum(1000 / i) FROM unnest(ints) i WHERE i <> 0');
SELECT check_subquery('SELECT sum(1000 / i) FILTER (WHERE i <> 0) FROM unnest(ints) i');
SELECT check_query('SELECT count(*) FILTER (WHERE id = 200 OR (SELECT sum(1000 / i) FROM unnest(ints) i) > 20) FROM @');
-- A LIMIT stops before the row that fails.
SELECT check_query(format('SELECT a.id FROM @ a JOIN heap b ON a.id = b.id
    AND (SELECT sum(1000 / i) FROM unnest(a.ints) i WHERE i < b.id + 1) > 0 LIMIT %s', n))
FROM unnest('{199, 200}'::int[]) n;

-- These run for each row.
SELECT check_subquery('SELECT count(DISTINCT t) FROM unnest(tags) t');
SELECT check_subquery('SELECT array_agg(t) FROM unnest(tags) t');
SELECT check_subquery('SELECT count(*) FROM unnest(tags) t HAVING count(*) > 1');
SELECT check_subquery('SELECT sum(i + (SELECT max(k) FROM generate_series(1, id % 3) k)) FROM unnest(ints) i');

-- The lengths of arrays
SELECT verify('SELECT id, max(array_length(tags, 1)), max(array_length(ints, id % 3)), max(cardinality(tags)),
                      max(cardinality(ARRAY[ints, ints])), max(array_length(ARRAY[ints, ints], id % 4)) FROM @ GROUP BY id');

-- A lookup decodes few of the large values around its row.
CALL create_twins('_large', $$SELECT g AS id, (SELECT string_agg(md5((g * k)::text), '') FROM generate_series(1, 10) k) || repeat('x', 20000) AS body
                              FROM generate_series(1, 400) g$$);
SELECT verify('SELECT md5(body) FROM @_large WHERE id IN (1, 26, 27, 400)'),
       is_counted('SELECT md5(body) FROM @_large WHERE id = 390', 'Pages Skipped');

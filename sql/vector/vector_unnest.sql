-- unnest() in batches, compared with heap tables
\getenv work LAKE_WORK
CREATE SERVER vector_unnest FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA vector_unnest;
SET search_path = vector_unnest;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\i :srcdir/sql/include/vector.psql
CALL create_twins('', $$
    SELECT g AS id, g % 5 AS k, CASE WHEN g % 9 > 0 THEN ('{a, b, NULL, c, "", dd}'::text[])[g % 4 + 1 : g % 7] END AS tags,
           CASE WHEN g = 1500 THEN ARRAY(SELECT generate_series(1, 20000)) ELSE ARRAY[g, NULL, -g] END AS ints,
           ARRAY[g * 0.25, 10::numeric ^ (g % 30)]::numeric(38, 2)[] AS amounts, 'x,y' || g % 3 AS csv
    FROM generate_series(1, 2000) g$$);
CREATE FUNCTION check_unnest(query text) RETURNS text LANGUAGE sql
    RETURN coalesce(properties(query, '{Custom Plan Provider}') ~ 'LakeVectorUnnest', false) ||
           regexp_replace(verify(query), '^[^:]*', '');

-- In the select list
SELECT check_unnest('SELECT t, count(*), sum(id) FROM (SELECT id, unnest(tags) AS t FROM @) s GROUP BY t');
SELECT check_unnest('SELECT unnest(tags), count(*) FROM @ WHERE k + 0 <> 2 GROUP BY 1');
SELECT check_unnest('SELECT sum(i), count(*), count(i) FROM (SELECT unnest(ints) + k AS i FROM @) s');
SELECT check_unnest('SELECT k, upper(unnest(tags)) FROM @ WHERE id < 30');
SELECT check_unnest('SELECT DISTINCT unnest(tags) FROM @');
SELECT check_unnest('SELECT unnest(ARRAY[ARRAY[k, 1], ARRAY[2, NULL]]), count(*) FROM @ WHERE k = 1 GROUP BY k');
SELECT check_unnest('SELECT unnest(unnest(ARRAY[tags::text])::text[]) FROM @ WHERE id < 30');

-- In FROM
SELECT check_unnest('SELECT t, k, count(*) FROM @, unnest(tags) t GROUP BY 1, 2');
SELECT check_unnest('SELECT sum(a), min(a), count(*) FROM @ CROSS JOIN LATERAL unnest(amounts) a WHERE a > id AND a <> 100');
SELECT check_unnest($$SELECT t, p, count(*) FROM @, unnest(tags) t, unnest(string_to_array(csv, ',')) p GROUP BY 1, 2$$);
SELECT check_unnest('SELECT b.k, count(*) FROM @ a, unnest(a.ints) i, @ b WHERE b.id = i AND b.k < 3 GROUP BY 1');
SELECT check_unnest('SELECT count(*), count(t) FROM @ a LEFT JOIN (@ b CROSS JOIN unnest(b.tags) t) ON b.id = a.id + 7');
SELECT check_unnest('SELECT count(*) FROM @, unnest(tags) t WHERE id + 0 < 0');

-- Ordinality, and the parts of strings
SELECT check_unnest('SELECT sum(n) FROM @, unnest(tags) WITH ORDINALITY u(t, n)');
SELECT check_unnest('SELECT n, count(*), sum(i) FROM @, unnest(ints) WITH ORDINALITY u(i, n) WHERE n IN (1, 3, 19999) GROUP BY 1');
SELECT check_unnest($$SELECT w, n, count(*) FROM @, regexp_split_to_table(tags[1] || csv, '[,A]', 'i') WITH ORDINALITY u(w, n) GROUP BY 1, 2$$);
SELECT check_unnest($$SELECT regexp_split_to_table(tags[1], ''), count(*) FROM @ GROUP BY 1$$);
SELECT check_unnest($$SELECT w, count(*) FROM @, string_to_table(tags[1] || csv, tags[2], 'x') w GROUP BY 1$$);
SELECT check_unnest($$SELECT string_to_table(tags[k], ','), count(*) FROM @ GROUP BY 1$$);
SELECT check_unnest($$SELECT count(*) FROM @, regexp_split_to_table(csv, ',', 'g')$$);

-- Composite elements, of which the later ones can be null
CREATE TYPE part AS (gone int, sku text, quantity numeric(6, 1), sizes int[]);
ALTER TYPE part DROP ATTRIBUTE gone;
CALL create_twins('_orders', $$
    SELECT g AS id, (ARRAY[('s' || g % 5, g % 7 * 0.5, ARRAY[g, 1]), (NULL, 1, NULL),
                           CASE WHEN g < 5000 THEN ('t', NULL, '{}')::part END]::part[])[1 : nullif(g % 5, 4)] AS parts
    FROM generate_series(1, 6000) g$$);
SELECT check_unnest('SELECT sku, sum(quantity), count(*) FROM @_orders, unnest(parts) GROUP BY 1');
SELECT check_unnest('SELECT sum(s), sum(n) FROM @_orders, unnest(parts) WITH ORDINALITY p(sku, q, sizes, n), unnest(sizes) s WHERE q > 1');
SELECT check_unnest('SELECT count(*), count(sku) FROM @_orders, unnest(parts || parts) WHERE id % 3 = 0');
SELECT check_unnest('SELECT count(*) FROM @_orders, unnest(parts)');
SELECT check_unnest('SELECT (p).sku, count(*) FROM (SELECT unnest(parts) p FROM @_orders) s GROUP BY 1');

-- Rescans, and errors in rows that are not needed
SELECT check_unnest('SELECT n, (SELECT sum(i) FROM @, unnest(ARRAY[n, k]) i WHERE id < n * 10) FROM generate_series(1, 3) n');
SELECT check_unnest('SELECT * FROM (SELECT unnest(ARRAY[1, 10 / (5 - id)]) FROM @) s LIMIT 4');
SELECT check_unnest('SELECT sum(i) FROM @, unnest(ARRAY[1, 10 / (5 - id)]) i');

-- These are left to PostgreSQL.
SELECT check_unnest('SELECT unnest(tags), unnest(amounts) FROM @ WHERE id < 30');
SELECT check_unnest('SELECT count(u) FROM @_orders, unnest(parts) u');
SELECT check_unnest('SELECT count(*) FROM @ LEFT JOIN unnest(tags) t ON true');
SELECT check_unnest('SELECT count(*) FROM @, unnest(tags) t WHERE random() < length(t) + 2');

-- EXPLAIN
SELECT public.explain_lines('SELECT id, t FROM lake, unnest(tags) t WHERE t > csv', 'VERBOSE, COSTS off') LIMIT 4;
SELECT public.explain_lines('SELECT id, unnest(tags) FROM lake', 'VERBOSE, COSTS off') LIMIT 3;

SET max_parallel_workers_per_gather = 2;
SET parallel_setup_cost = 0;
SET parallel_tuple_cost = 0;
SET min_parallel_table_scan_size = 0;
SELECT check_unnest('SELECT t, count(*) FROM @, unnest(tags) t GROUP BY 1');
SELECT check_unnest('SELECT t, count(*) FROM (SELECT unnest(tags) AS t FROM @) s GROUP BY 1');
SET lakefdw.enable_vectorized = off;
SELECT check_unnest('SELECT count(*) FROM @, unnest(tags) t');

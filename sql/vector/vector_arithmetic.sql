-- The kernels for numbers, compared with PostgreSQL's functions
\getenv work LAKE_WORK
CREATE SERVER vector_arithmetic FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA vector_arithmetic;
SET search_path = vector_arithmetic;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\i :srcdir/sql/include/vector.psql
SELECT setseed(0.5);
CALL create_twins('', $$
    SELECT g AS id, nullif(g % 41 - 20, 3) AS i, ((random() - 0.5) * 10 ^ (g % 19))::int8 AS l,
           (CASE WHEN g % 13 > 0 THEN (random() - 0.5) * 10 ^ (g % 7) END)::numeric(12, 2) AS a,
           ((random() - 0.5) * 10 ^ (g / 50 - 4))::numeric(18, 5) AS b,
           ((random() - 0.5) * 10 ^ (g % 24 - 18))::numeric(38, 20) AS c,
           CASE WHEN g % 3 = 0 THEN g * 0.5 - 300 ELSE (random() - 0.5) * 10 ^ (g % 17 - 8) END AS f,
           nullif((random() - 0.5) * 10 ^ (g % 9 - 4), 0)::float4 AS r
    FROM generate_series(1, 850) g$$);
-- This shows the expressions that differ.
SELECT e FROM unnest(ARRAY[
    'a + b', '1 - a', 'b - c', 'a * b', 'a * l', 'a * (1 - a) * i', 'a < b', 'b >= 0.5', 'a = i', 'CASE WHEN i > 0 THEN a ELSE 0 END + b',
    'a / nullif(b, 0)', 'b / 7', 'l / 3.0', 'c / 0.003', 'i / 10000.0', '1 / nullif(a, 0)', 'a / nullif(a, 0)', '0.000000000000000000000001 / (l + 0.5)',
    'a < c', 'c >= b', 'a = a::numeric(38, 20)', 'a::numeric(38, 20) <> a', 'a <= a + c * 1e-12', 'b / 7 * 7 > b', 'a > c * 1e40', 'a / 3 * a',
    $$a < (ARRAY['NaN', 'inf', '-inf']::numeric[])[id % 3 + 1]$$,
    'round(a)', 'round(b, i)', 'round(c, 3)', 'trunc(b, i)', 'floor(a)', 'ceil(b)', 'abs(a)', '-b', 'a::int', 'b::int8', 'b::float8', 'c::float8',
    'nullif(i, 5)', 'nullif(l, i)', 'nullif(a, round(a))', 'nullif(c, 0)', 'nullif(r, f)', 'nullif(id, NULL)',
    'abs(i)', '-l', 'f::int', 'f::int8', 'f::float4', 'r::float8', 'r::int', 'round(f)', 'trunc(f)', 'floor(f)', 'ceil(f)', '-f', 'sqrt(abs(f))',
    'ln(abs(f) + 1)', 'exp(f / 1e6)', 'f ^ 2', 'r + r', 'r - f', 'r * r', 'f * r', 'r / (r + 1::float4)', 'r > 0.5', 'r < r * r']) e
WHERE verify(format('SELECT md5(string_agg(v::text, '' '' ORDER BY id)) FROM (SELECT id, %s AS v FROM @ GROUP BY 1, 2) s', e))
      !~ '^agg: \(\w{32}\)$';

-- Unusual values are left to PostgreSQL.
CALL create_twins('_edge', $$
    SELECT row_number() OVER () AS id, f, CASE WHEN abs(f) BETWEEN 1e-38 AND 3e38 OR f IN (0, 'NaN', 'inf', '-inf') THEN f::float4 END AS r
    FROM unnest('{0, -0, -1, NaN, inf, -inf, 1e-30, 3e38, 1e-300, 1e300, 2147483647.5, -2147483648.5, 9223372036854775808, -745}'::float8[]) f$$);
SELECT e, count(*) FILTER (WHERE v !~ '^agg: [(2]'), count(*) FILTER (WHERE v ~ '^agg: 2') AS errors
FROM unnest(ARRAY['f::int', 'f::int8', 'f::float4', 'sqrt(f)', 'ln(f)', 'exp(f)', 'f ^ -0.5', '-f', 'r * r', 'r + r', '1::float4 / r', 'r <= f']) e,
     generate_series(1, 14) id, verify(format('SELECT %s FROM @_edge WHERE id + 0 IN (%s, -1) GROUP BY 1', e, id)) v
GROUP BY 1 ORDER BY e COLLATE "C";
SELECT verify(format('SELECT count(%s) FROM @', e)) FROM unnest(ARRAY[
    'a / (i - i)', 'b::int', 'abs(i * 0 - 2147483647 - 1)', '-(l * 0 - 9223372036854775807 - 1)', 'i * 2000000000']) e;

-- Dates
CALL create_twins('_dates', $$SELECT g AS id, nullif(date '2000-01-01' + g * 999, '2002-09-26') AS d FROM generate_series(-5, 5) g$$);
SELECT verify(format('SELECT min(%s), max(%1$s), count(%1$s) FROM @_dates', e)) FROM unnest(ARRAY[
    'd + id', 'd - id', 'd - (d + id)', 'd + 2147483647', 'd - 2460000', $$CASE WHEN id = 2 THEN 'infinity' ELSE d END - id$$,
    $$d - CASE WHEN id = 2 THEN '-infinity' ELSE d END$$]) e;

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

-- Quotients and other long numerics.  x and y have random lengths and scales, and many nines and zeros.
\i :srcdir/sql/include/functions.psql
CREATE FUNCTION random_numeric(parts int) RETURNS text LANGUAGE sql VOLATILE
    RETURN pick('{"", -}') || '0' || jumble('{0, 0000, 1, 1, 2, 37, 5, 64, 8, 9, 9999}', parts) || '.' ||
           jumble('{0, 0000, 1, 25, 3, 4999, 5, 76, 9999}', parts);
CALL create_twins('_long', $$
    SELECT g AS id, g % 45 - 3 AS n, CASE WHEN g % 7 > 0 THEN random_numeric(2 + g / 150) END AS xt, random_numeric(1 + g % 5 * g / 500) AS yt
    FROM generate_series(1, 1800) g
    -- Close to where the rounding changes.  After each NULL, the fastest kernel gets another try.
    UNION ALL SELECT 2000 + row_number() OVER (ORDER BY y, k, d), 0, CASE WHEN d % 2 = 0 THEN y * k + d / 2 END::text, y::text
    FROM unnest('{3, 20001, 999999999, 2000000000000001, 20000000000000001}'::numeric[]) y,
         unnest('{1, -1.5, 4, 900000000, 9000000000001}'::numeric[]) k, generate_series(-3, 2) d
    UNION ALL VALUES (3001, 1, 'NaN', '1'), (3002, 1, 'inf', '2'), (3003, 1, '1', '-inf'), (3004, 1, '1e-39', '1e39')$$);
CALL on_both('CREATE VIEW @_xy AS SELECT id, n, xt::numeric AS x, nullif(yt::numeric, 0) AS y FROM @_long');
SELECT differences('_xy', 'x / y', 'x + y', 'x - y', 'x * y', 'x % y', 'mod(x, 0.7)', 'x / y * 100', '1 - x / y', 'x / y / y', '-(x / y)',
                   'abs(x / y)', 'x / y % 3', 'x / y * y = x', 'x / 3 < y / 7', 'floor(x / y)', 'ceil(x / y)', 'round(x / y)',
                   'round(x / y, 2)', 'trunc(x / y, 5)', 'round(x / y, 18)', 'round(x / y, -1)', 'round(x / y, n)', 'trunc(x, n)',
                   'floor(x)', 'ceil(x)', 'floor(x / 300) * 300', 'x / y > 1', 'x / y >= -1.5', 'x / y < 4', 'x / y <= 0.00',
                   $$x / y < 'NaN'$$, '(x / y)::float8', 'CASE WHEN id < 3000 THEN (x / y)::numeric(90, 3) END',
                   'CASE WHEN abs(x) < 1e18 THEN (x / 2)::int8 END', 'greatest(x, y, 0.0)', 'least(x / 3, y)', 'x::text', 'nullif(x / y, 1)',
                   'CASE WHEN id < 3000 THEN width_bucket(x, -0.5, y - 0.5, n + 4) END', 'width_bucket(x, 0, 1, n)', 'floor(x / n)', 'x % n');
SELECT differences('', 'floor(a / 25) * 25', 'round(b / nullif(a, 0), 2)', '(a / 100)::numeric(9, 1)', '(a / 100)::numeric(3, 1)',
                   'l / nullif(i, 0)', 'mod(l, id)', 'l % -1000000007', 'greatest(i, l)', 'least(f, r, NULL)', 'least(i, NULL)');
SELECT differences('_edge', 'greatest(f, -f)', 'least(f, 0)');
SELECT verify(format('SELECT %s FROM @_xy GROUP BY %s', aggregates, keys))
FROM unnest(ARRAY['sum(x), avg(x), stddev(x)', 'sum(x / y), avg(x / y), trim_scale(min(x / y)), trim_scale(max(x / y)), sum(x)',
                  'sum(x / 3), variance(x / 3), count(DISTINCT x / 3), sum(x * y) FILTER (WHERE n > 5)']) aggregates,
     unnest(ARRAY['id / 5', 'id / 500']) keys;

-- Columns of one scale have faster loops.  Their values grow past each limit of those.
CALL create_twins('_scaled', $$
    SELECT g AS id, (CASE WHEN g % 97 > 0 THEN (random() - 0.3) * 2 ^ (g / 50) / 100 END)::numeric(18, 2) AS x,
           nullif(((random() - 0.3) * 2 ^ (g % 700 / 13) / 1e5)::numeric(18, 5), 0)::numeric(18, 5) AS y
    FROM generate_series(1, 2800) g$$);
SELECT differences('_scaled', 'x / y', 'y / nullif(x, 0)', 'x / id', 'x / 2097152', 'x / 9999', '10000 / y', '0.0 / y', 'y / x',
                   'x / 1e-20', 'x * 1e-25 / y', 'x * y', 'x * x', 'x - y', '1 - x', 'x + 1e-11', '(x / y)::float8',
                   '(x / y * y)::float8', '(9007199254740992.00 + id)::float8');
SELECT verify(format('SELECT %s FROM @_scaled GROUP BY id %% 50', aggregates))
FROM unnest(ARRAY['sum(round(x / y, 2)), sum(x / y * 100), max(x / y), min(x / y) FILTER (WHERE id > 900), sum(floor(x / y))',
                  'sum(coalesce(x / y, 0)), min(CASE WHEN x > 0 THEN coalesce(x / y, 1e50) WHEN y > 0 THEN y / 3 ELSE x END)']) aggregates;

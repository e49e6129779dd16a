-- Vectorized grouping and joins under ICU collations, compared with heap tables
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/needs_icu.psql
\if :lacks_icu
\quit
\endif
\getenv work LAKE_WORK
CREATE SERVER vector_collations FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work', catalog_name 'vector_collations');
CREATE SCHEMA vector_collations;
SET search_path = vector_collations;
\i :srcdir/sql/include/twins.psql
\i :srcdir/sql/include/vector.psql
CALL create_twins('', $$
    SELECT g AS id, ('{a, A, b, "a ", NULL, ""}'::text[])[g % 6 + 1] AS s FROM generate_series(1, 2500) g$$);
CREATE TABLE local (s) AS VALUES ('A'), ('B'), ('c');
ANALYZE local;
CREATE COLLATION loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false);

SELECT verify('SELECT count(*) FROM @ GROUP BY s COLLATE loose');
SELECT verify('SELECT count(DISTINCT s COLLATE loose), count(DISTINCT s), max(nullif(s, ''b'') || ''z'' COLLATE "und-x-icu") FROM @');
RESET enable_sort;
SELECT verify(format('SELECT id, rank() OVER (ORDER BY s COLLATE %s), count(*) OVER (PARTITION BY s || (id %% 3)::text COLLATE %1$s) FROM @', name))
FROM unnest('{loose, "\"und-x-icu\""}'::text[]) name;
SET enable_sort = off;
SELECT verify('SELECT l.s, count(*) FROM @ a JOIN local l ON a.s = l.s COLLATE loose GROUP BY 1');
SELECT verify('SELECT count(DISTINCT s::name COLLATE loose) FROM @');
SELECT verify('SELECT count(DISTINCT ARRAY[s::name COLLATE loose]) FROM @');
CREATE TYPE loose_name AS (n name COLLATE loose);
SELECT verify('SELECT count(DISTINCT id) FROM @ GROUP BY ROW(s)::loose_name');

-- lower() before LIKE follows its own collation.
CALL create_twins('_case', $$SELECT unnest('{I, i, İ, ı, ΟΔΟΣ, K, k, NULL}'::text[]) AS s$$);
SELECT verify(format('SELECT s FROM @_case WHERE %s', c)) FROM unnest(ARRAY[
    $$lower(s COLLATE "tr-x-icu") LIKE 'i%'$$, $$lower(s COLLATE "und-x-icu") LIKE 'i%'$$, $$lower(s COLLATE "und-x-icu") LIKE '%ς'$$,
    $$lower(s COLLATE "tr-x-icu") COLLATE "C" LIKE 'i%'$$]) c;

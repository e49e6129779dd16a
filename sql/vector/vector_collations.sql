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

-- Orders of text.  These locales have contractions, ignore punctuation, sort numbers by value, or put capitals first.
CREATE COLLATION plain (provider = icu, locale = 'en');
CREATE COLLATION czech (provider = icu, locale = 'cs');
CREATE COLLATION danish (provider = icu, locale = 'da');
CREATE COLLATION shifted (provider = icu, locale = 'en-u-ka-shifted');
CREATE COLLATION numbers (provider = icu, locale = 'en-u-kn');
CREATE COLLATION swedish (provider = icu, locale = 'sv-u-kf-upper');
-- A machine without this locale tests ICU again.
DO $$BEGIN EXECUTE format('CREATE COLLATION libc FROM %I',
    (SELECT coalesce(min(collname), 'plain') FROM pg_collation WHERE collname = 'en_US.utf8')); END$$;
-- The builtin provider is new in PostgreSQL 17.  Both definitions sort by code point.
DO $$BEGIN EXECUTE format('CREATE COLLATION builtin (%s)', CASE WHEN current_setting('server_version_num')::int >= 170000
    THEN 'provider = builtin, locale = ''C.UTF-8''' ELSE 'provider = libc, locale = ''C''' END); END$$;
CALL create_twins('_words', $$
    SELECT g AS id, g % 1500 AS k, CASE WHEN g % 97 > 0 THEN repeat('long prefix', g % 2) || (
        SELECT coalesce(string_agg((ARRAY['a', 'A', 'c', 'h', 'H', 'i', 'z', '1', '9', ' ', '-', '~', 'é', U&'a\030A', E'\t'])
                                   [1 + abs(hashint4(g * 8 + n)) % 15], ''), '') FROM generate_series(1, g % 7) n) END AS s
    FROM generate_series(1, 15000) g$$);
CREATE VIEW collations AS SELECT unnest('{plain, czech, danish, shifted, numbers, swedish, libc, builtin, "\"C\""}'::text[]) AS name;
RESET enable_sort;
SET work_mem = '256kB';
SELECT name, verify(format('SELECT k, min(s COLLATE %s), max(s COLLATE %1$s) FROM @_words GROUP BY k', name)),
       verify(format('SELECT id, rank() OVER (ORDER BY s COLLATE %s DESC) FROM @_words', name))
FROM collations;
RESET work_mem;
SELECT name, verify(format($$SELECT sum(id) FILTER (WHERE t < 'ch'), sum(id) FILTER (WHERE t >= 'long prefixa-'),
                                    sum(id) FILTER (WHERE t <= 'A' || k), sum(id) FILTER (WHERE 'long prefix' || k > t)
                             FROM (SELECT id, k, s COLLATE %s AS t FROM @_words) w$$, name)) ~ ': \([0-9a-f,]+\)$'
FROM collations WHERE name IN ('plain', 'czech', 'libc', '"C"');
-- A sort in memory guesses the order of ASCII text from the weights, and corrects it.
SELECT name, verify(format($$SELECT md5(string_agg(id::text, ',')) FROM (
    SELECT id FROM @_words WHERE s ~ '^[ -~]*$' OR id < 4 ORDER BY (repeat('-', id %% 2 * 300) || s || k) COLLATE %s, id) w$$, name)) ~ ': \([0-9a-f,]+\)$'
FROM collations WHERE name IN ('shifted', 'libc');
-- With a recent glibc, C.UTF-8 is compared by bytes.
CREATE COLLATION code_points (locale = 'C.UTF-8');
SELECT verify(query) FROM unnest(ARRAY[
    'SELECT min(s COLLATE code_points), max(s COLLATE code_points) FROM @_words GROUP BY k',
    'SELECT id FROM @_words ORDER BY s COLLATE code_points DESC NULLS LAST, id LIMIT 9',
    $$SELECT count(*) FROM @_words WHERE s COLLATE code_points BETWEEN 'H' AND 'é'$$]) query;
SET client_min_messages = debug1;
SELECT count(m) FROM (SELECT max(s COLLATE plain) AS m FROM lake_words GROUP BY k) s;
SELECT count(m) FROM (SELECT max(s COLLATE shifted) AS m FROM lake_words GROUP BY k) s;
SELECT count(m) FROM (SELECT max(s COLLATE libc) AS m FROM lake_words GROUP BY k) s;
SELECT count(m) FROM (SELECT max(s COLLATE czech) AS m FROM lake_words GROUP BY k) s;
RESET client_min_messages;

-- Partitions are sorted by their bytes, unless their order is needed or unequal bytes can be equal.
SELECT compare(format('SELECT md5(array_agg(q %s)::text) FROM (SELECT id, %s FROM (SELECT id, k, s COLLATE %s FROM @_words WHERE id < 3000) w %s) q',
                      CASE WHEN ordering = '' THEN 'ORDER BY id' END, calls, name, ordering)) ~ '^\W*[0-9a-f]{32}\W*$',
       properties(format('SELECT id, %s FROM (SELECT id, k, s COLLATE %s FROM @_words) w %s', calls, name, ordering), '{Sort Key}') ~ 'COLLATE ."C'
FROM (VALUES ('libc', 'row_number() OVER (PARTITION BY s ORDER BY id)', ''),
             ('loose', 'row_number() OVER (PARTITION BY s ORDER BY id)', ''),
             ('plain', 'count(*) OVER (PARTITION BY s), count(*) OVER (PARTITION BY s, k % 3)', ''),
             ('plain', 'sum(id) OVER (PARTITION BY s ORDER BY k GROUPS 1 PRECEDING)', ''),
             ('plain', 'count(*) OVER (PARTITION BY s), rank() OVER (ORDER BY s)', ''),
             ('plain', 'row_number() OVER (PARTITION BY s ORDER BY id)', 'ORDER BY s, id')) v(name, calls, ordering);
-- The query above cannot rely on that sort.
SELECT compare('SELECT md5(array_agg(q)::text) FROM (SELECT * FROM (
    SELECT s COLLATE plain, id, row_number() OVER (PARTITION BY s COLLATE plain ORDER BY id) FROM @_words) w ORDER BY s, id) q') ~ '^\W*[0-9a-f]{32}\W*$';
SELECT verify('SELECT id, row_number() OVER (PARTITION BY s COLLATE builtin ORDER BY id) FROM @_words');
-- Few rows of a scan reach a top-N sort.
SELECT verify(q), is_counted(q, 'Rows Removed by Top-N') FROM unnest(ARRAY['libc', 'czech DESC', 'plain DESC NULLS LAST']) ordering,
    format('SELECT id, k > 9 FROM @_words WHERE k %% 7 > 0 ORDER BY s COLLATE %s, id LIMIT 40 OFFSET 3', ordering) q;
-- The error of a row that is not among them is raised all the same.
SELECT compare('SELECT 1 / (id - 2000) FROM @_words ORDER BY s COLLATE libc LIMIT 3');
SELECT verify(format('SELECT ARRAY(SELECT id FROM @_words ORDER BY s COLLATE builtin %s)', rest))
FROM unnest(ARRAY[', id', ', id LIMIT 40 OFFSET 3', 'DESC NULLS LAST, id LIMIT 40']) rest;
SELECT verify('SELECT g, ARRAY(SELECT id FROM @_words WHERE k > g * 400 ORDER BY s COLLATE libc DESC NULLS LAST, id LIMIT 30) FROM generate_series(1, 3) g');
SELECT verify('SELECT DISTINCT ON (s COLLATE libc) id FROM @_words ORDER BY s COLLATE libc, id DESC');
SET enable_sort = off;
SELECT verify('SELECT l.a, count(*) FROM @ JOIN (SELECT array_agg(s) a FROM local GROUP BY s > ''B'') l ON s COLLATE loose = ANY (l.a) GROUP BY 1');

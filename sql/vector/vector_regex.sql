-- Regular expressions in batches, compared with PostgreSQL's engine on random patterns
\getenv work LAKE_WORK
CREATE SERVER vector_regex FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA vector_regex;
SET search_path = vector_regex;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\i :srcdir/sql/include/vector.psql
\i :srcdir/sql/include/functions.psql

-- PCRE2 is used where its answers are known to be the same.
CALL create_twins('_one', $$SELECT 1 AS id, 'http://www.a.b/c?d=1' AS s, 'é1' AS other, repeat('a', 40) AS run$$);
CALL show_kernels('_one', $$s ~ '(a|b+)*\.[bc]/'$$, $$s ~* '\mWWW\M'$$, $$other ~ '^.[0-9]'$$, $$substring(s FROM '/(.*?)/c')$$,
                  $$regexp_replace(s, '^https?://(?:www\.)?([^/]+)/.*$', '\1')$$, $$regexp_match(s, '(http|https):(/+)')$$);
-- These are left to PostgreSQL: a back reference, a class on other characters, an ambiguous match, and too many steps.
CALL show_kernels('_one', $$s ~ '(w)\1'$$, $$other ~ '\w'$$, $$substring(s FROM 'w?(?:ww\.)?(.*)')$$, $$run ~ '(a*)*[bc]'$$);

CREATE FUNCTION random_pattern(depth int) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    quantifiers text[] := CASE WHEN random() < 0.8 THEN '{*, +, ?, ?, "{2}", "{1,2}", "{2,}"}' ELSE '{*?, +?, ??, "{0,2}?", "{1}?"}' END;
    result text := '';
BEGIN
    FOR i IN 0 .. floor(random() * (4 - depth)) LOOP
        IF random() < 0.1 THEN
            result := result || pick('{^, $, ^, $, \\A, \\Z, \\m, \\M, \\y, |, |}');
            CONTINUE;
        ELSIF random() < 0.3 AND depth < 2 THEN
            result := result || pick('{(, (, (?:}') || random_pattern(depth + 1) ||
                      CASE WHEN random() < 0.3 THEN '|' || random_pattern(2) ELSE '' END || ')';
        ELSIF random() < 0.85 THEN
            result := result || pick('{a, a, b, b, c, ab, ., ., [ab], [^a], [b-c], /, [^/], é}');
        ELSE
            result := result || pick(ARRAY['\w', '\W', '\d', '\S', '\n', '\.', 'B', '[[:upper:]]', '[^]\d]', '[]a-]', '[é-ж]', '[\[:]', '{', ']']);
        END IF;
        result := result || CASE WHEN random() < 0.45 THEN pick(quantifiers) ELSE '' END;
    END LOOP;
    RETURN result;
END $$;
CALL create_twins('', $$
    SELECT g AS id, jumble(CASE WHEN g % 4 > 0 THEN '{a, a, b, b, c, /}' ELSE ARRAY['a', 'b', 'A', 'B', '1', '.', ' ', E'\n', 'é', 'É', ']'] END, 9) AS s
    FROM generate_series(1, 100) g$$);
-- For a longer run, set LAKE_REGEX_PATTERNS.
\set patterns 400
\getenv patterns LAKE_REGEX_PATTERNS
SELECT count(*) < :patterns / 10, string_agg(d, E'\n') FILTER (WHERE d NOT LIKE 'both fail%')
FROM (SELECT differences('', format($$ARRAY[(s ~ %1$L)::text, (s !~* %1$L)::text, substring(s FROM %1$L), regexp_match(s, %1$L)::text,
                                            regexp_replace(s, %1$L, '<\&\1,\2>', 'g'), regexp_split_to_array(s, %1$L)::text]$$, random_pattern(0)))
      FROM generate_series(1, :patterns)) s(d);

SELECT differences('', $$s !~ 'ab'$$, $$s ~* 'Ab'$$, $$s ~ '(?i)Ab'$$, $$s ~ ''$$, $$s ~ '('$$, $$s ~ '***=.'$$, $$s ~ 'a{256}'$$, $$s ~ 'a{0}b'$$,
                   $$s ~ '[[:<:]]a'$$, $$s ~ '[[.a.]]'$$, $$s ~ 'a(?=b)'$$, $$s ~ 'a\b'$$, 's ~ left(s, 1)', $$s SIMILAR TO '%(a|b)_'$$,
                   $$regexp_like(s, 'a.b')$$, $$regexp_like(s, 'A', 'i')$$, $$regexp_like(s, '^a', 'n')$$, $$regexp_like(s, 'a', 'g')$$,
                   $$regexp_substr(s, '(a)b+')$$, $$regexp_match(s, '(A)(c)?', 'i')$$, $$regexp_replace(s, 'b', s)$$,
                   $$regexp_replace(s, '(A)', '\\1\0\9\x\', 'gi')$$, $$regexp_replace(s, 'a', '-', '1')$$, $$regexp_replace(s, '', '-', 'g')$$,
                   $$regexp_split_to_array(s, '')$$, $$regexp_split_to_array(s, 'A*', 'i')$$, $$regexp_split_to_array(s, 'a', 'g')$$,
                   $$repeat(s, 2000) ~ 'a.*b.*c[0-9]'$$, $$s ~ '\w+é' COLLATE "C"$$);

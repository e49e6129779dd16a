-- Vector nodes raise an error only when their parent reaches the row that causes it.
\getenv work LAKE_WORK
CREATE SERVER vector_errors FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA vector_errors;
SET search_path = vector_errors;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\i :srcdir/sql/include/vector.psql
-- Only the row with ID 701 is bad.
CALL create_twins('', $$SELECT g AS id, g % 10 AS k, (g <> 701)::int AS d, CASE g WHEN 701 THEN 'x' ELSE '1' END AS s,
                               CASE g WHEN 701 THEN 100000 ELSE 1 END AS v FROM generate_series(1, 3000) g$$);
CALL create_twins('_dim', 'SELECT g % 5 AS k, g AS n FROM generate_series(1, 10) g');
CREATE DOMAIN small AS int CHECK (VALUE < 1000);
CREATE FOREIGN TABLE narrow (id int, k int, v small) SERVER vector_errors OPTIONS (namespace 'vector_errors', "table" 'lake');
ANALYZE narrow;
CREATE FUNCTION checked(d int) RETURNS int LANGUAGE plpgsql STABLE AS
    'BEGIN IF d = 0 THEN RAISE ''bad row''; END IF; RETURN (SELECT min(n) FROM heap_dim); END';
CREATE FUNCTION divided(d int, n int) RETURNS int LANGUAGE sql STABLE AS 'SELECT min(h.n) / d + $2 FROM heap_dim h';

-- Returns how many rows a cursor fetches, and the error that follows them.  A LIMIT
-- must get just as far.
CREATE FUNCTION rows_before_error(query text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    c refcursor;
    r record;
    fetched int := 0;
BEGIN
    OPEN c NO SCROLL FOR EXECUTE query;
    BEGIN
        LOOP
            FETCH c INTO r;
            EXIT WHEN NOT FOUND;
            fetched := fetched + 1;
        END LOOP;
        RETURN 'no error';
    EXCEPTION WHEN OTHERS THEN
        EXECUTE format('%s LIMIT %s', query, fetched);
        RETURN format('%s: %s rows, then %s', vector_nodes(query), fetched, SQLERRM);
    END;
END $$;
-- Cursors must get the same plans as other queries.
SET cursor_tuple_fraction = 1;

-- Of the 700 good rows before the bad one, half have two partners.
SELECT rows_before_error(format('SELECT a.id FROM lake a JOIN lake_dim b ON a.k = b.k AND %s', qual))
FROM unnest(ARRAY['b.n / a.d > 0', 'b.n::numeric / a.d > 0', 'a.s::int + b.n > 0', 'checked(a.d) + b.n > 0',
                  '(SELECT b.n / a.d) > 0', 'b.n / a.d >= (SELECT n FROM heap_dim LIMIT 1)',
                  'divided(a.d, b.n + (SELECT min(n) FROM heap_dim)) > 0']) qual;
SELECT rows_before_error(query) FROM unnest(ARRAY[
    -- Unmatched rows come before the error too.
    'SELECT a.id, b.n FROM lake a LEFT JOIN lake_dim b ON a.k = b.k AND b.n / a.d > 0',
    'SELECT a.id FROM lake a LEFT JOIN lake_dim b ON a.k = b.k WHERE b.n IS NULL OR b.n / a.d > 0',
    'SELECT id FROM lake a WHERE EXISTS (SELECT FROM lake_dim b WHERE a.k = b.k AND b.n / a.d > 5)',
    'SELECT id FROM lake a WHERE NOT EXISTS (SELECT FROM lake_dim b WHERE a.k = b.k AND b.n / a.d > 8)',
    -- Keys, and the quals and columns of the probe side
    'SELECT a.id FROM lake a JOIN lake_dim b ON a.k / a.d = b.k',
    'SELECT a.id FROM lake a JOIN lake_dim b USING (k) WHERE 1 / a.d IS NOT NULL',
    'SELECT a.id FROM lake a JOIN lake_dim b USING (k) WHERE (SELECT 1 / a.d) IS NOT NULL',
    'SELECT a.id FROM heap a JOIN lake_dim b ON a.k = b.k AND a.id + b.n + b.n + b.n IS NOT NULL WHERE 1 / a.d IS NOT NULL',
    'SELECT a.q FROM (SELECT k, 1 / d AS q FROM lake OFFSET 0) a JOIN lake_dim b USING (k)',
    'SELECT a.v FROM narrow a JOIN lake_dim b USING (k)',
    'SELECT a.id FROM lake a JOIN lake_dim b ON a.k = b.k AND b.n / a.d > 0 JOIN lake_dim c ON c.n = b.n',
    -- Groups are returned in the order of their first rows.
    'SELECT id FROM lake GROUP BY id HAVING 1 / sum(d) > 0',
    'SELECT id FROM lake GROUP BY id HAVING max(s)::int > 0']) query;

-- EXISTS needs only the first row.
SELECT verify('SELECT EXISTS (SELECT FROM @ a JOIN @_dim b ON a.k = b.k AND b.n / (a.id - 11) < 0)');

-- COMMIT reads a holdable cursor up to its LIMIT.
BEGIN;
DECLARE held CURSOR WITH HOLD FOR SELECT a.id FROM lake a JOIN lake_dim b ON a.k = b.k AND b.n / a.d > 0 LIMIT 700;
COMMIT;
MOVE ALL IN held;
\echo :ROW_COUNT
CLOSE held;

-- Retries lose no rows, and count none twice.
\set query 'SELECT a.id, b.n FROM @ a FULL JOIN @_dim b ON a.k = b.k AND (SELECT a.id % b.n) = 1 LIMIT 10000'
SELECT verify(:'query');
SELECT properties(:'query', '{Rows Removed by Join Filter}', 'ANALYZE') =
       properties(replace(:'query', 'LIMIT 10000', ''), '{Rows Removed by Join Filter}', 'ANALYZE');

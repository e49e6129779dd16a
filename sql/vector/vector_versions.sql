-- A query is rewritten and planned alike whether it reads a table or one of its versions.
\getenv work LAKE_WORK
CREATE SERVER vector_versions FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA vector_versions;
SET search_path = vector_versions;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\i :srcdir/sql/include/vector.psql
CALL create_twins('', $$SELECT g AS id, nullif(g % 9, 3) AS k, (g % 13)::numeric(6, 2) AS d FROM generate_series(1, 500) g$$);
SELECT FROM lake.create_tag('lake', 'same');
CREATE TABLE o AS SELECT g AS id, g % 9 AS k, 'same' AS tag FROM generate_series(1, 200) g;
ANALYZE o;
CREATE FUNCTION shape(query text) RETURNS text LANGUAGE sql
    RETURN properties(query, '{Node Type,Custom Plan Provider,Join Type,Parent Relationship}');
-- Compares a query on a version with the plan for the table, and with the answer for the heap table.
CREATE FUNCTION check_version(query text, selector text) RETURNS text LANGUAGE sql RETURN (
    SELECT concat_ws(', ', CASE WHEN shape(versioned) = shape(query) THEN 'same plan' ELSE 'other plan' END,
                     CASE WHEN sorted_answer(versioned, '') <> sorted_answer(query, 'heap') THEN 'WRONG' END)
    FROM replace(query, '@', format('lake.at(NULL::lake, %s)', selector)) versioned);

SELECT check_version(query, $$ref => 'same'$$), check_version(query, 'snapshot => ' || snapshot_id), query
FROM (SELECT snapshot_id FROM lake.snapshots('lake')) s, unnest(ARRAY[
    'SELECT id FROM @ a WHERE id NOT IN (SELECT k FROM @ b WHERE k > 0)',
    'SELECT id FROM @ a WHERE (id, k) NOT IN (SELECT k, id FROM @ b)',
    'SELECT id FROM @ a WHERE k = 1 OR id IN (SELECT k FROM @ b)',
    'SELECT id FROM @ a WHERE k = 1 OR EXISTS (SELECT FROM @ b WHERE b.k = a.id)',
    'SELECT id FROM o WHERE id < 9 AND EXISTS (SELECT FROM o p WHERE p.id = o.id AND EXISTS (SELECT FROM @ b WHERE b.k = p.id))',
    'SELECT id FROM @ a WHERE id >= ALL (SELECT id FROM @ b WHERE b.k = a.k)',
    'SELECT id FROM @ a WHERE d > (SELECT avg(d) FROM @ b WHERE b.k = a.k)',
    'SELECT (SELECT sum(900 / id) FROM @ b WHERE b.k = a.k) FROM @ a',
    'SELECT CASE WHEN id > 9 THEN (SELECT max(d) FROM @ b WHERE b.k = o.k) END FROM o',
    'SELECT (SELECT id FROM @ b WHERE b.k = o.k ORDER BY id DESC LIMIT 1) FROM o',
    'SELECT (SELECT id FROM @ b WHERE b.k = o.k ORDER BY id LIMIT 1 OFFSET o.k) FROM o',
    'SELECT x.id FROM o, LATERAL (SELECT id FROM @ b WHERE b.k = o.k ORDER BY id LIMIT 2) x',
    'SELECT k FROM @ a UNION SELECT id FROM @ b EXCEPT SELECT id FROM o',
    'WITH c AS (SELECT * FROM @ t) SELECT id FROM c WHERE k = 1',
    'WITH c AS (SELECT * FROM @ t) SELECT a.id FROM c a JOIN c b ON a.id = b.k',
    'WITH c AS (SELECT k, sum(d) FROM @ t GROUP BY k) SELECT * FROM c a, c b WHERE a.k = 1 AND b.k = 2',
    'SELECT k, rank() OVER (ORDER BY sum(d)) FROM @ t GROUP BY k']) query;

-- A selector can come from a column of a join.
SELECT shape(query) ~ 'Anti', sorted_answer(query, '')
FROM concat('SELECT count(*) FROM (o JOIN o p USING (id, tag)) j, lake.at(NULL::lake, ref => j.tag) a
             WHERE j.id = 1 AND a.id NOT IN (SELECT id FROM o)') query;

-- A version that does not exist fails the query only if it would without rewrites.
\set guarded 'SELECT CASE WHEN id < 0 THEN (SELECT max(d) FROM lake.at(NULL::lake, ref => %s) b WHERE b.k = o.k) END FROM o LIMIT 101'
CREATE VIEW outcomes AS SELECT selector, left(answer(format(:'guarded', selector), ''), 5)
FROM unnest(ARRAY[$$'missing'$$, $$(SELECT 'missing')$$, $$current_setting('search_path')$$]) selector;
TABLE outcomes;
SET lakefdw.enable_vectorized = off;
TABLE outcomes;

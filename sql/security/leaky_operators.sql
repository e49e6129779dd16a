-- No optimization shows a role's operator, or its selectivity estimator, a value that a heap table hides.
\getenv work LAKE_WORK
\set here :work '/leaky_operators'
CREATE SERVER leaky_operators FOREIGN DATA WRAPPER lakefdw
    OPTIONS (warehouse :'here', catalog_name 'leaky_operators');
CREATE ROLE regress_spy;
CREATE SCHEMA leaky_operators AUTHORIZATION regress_spy;
SET search_path = leaky_operators;
SET client_min_messages = warning;

-- Each kind of protection has a heap table, its mirror and a lake table.  Salaries over 1000 are secret.
CREATE TABLE staff AS SELECT g AS id, g % 2 AS grade, g % 10 + g % 2 * 1000 AS salary FROM generate_series(1, 200) g;
CREATE TABLE protections (protection text, command text);
INSERT INTO protections VALUES
    ('none', 'GRANT SELECT ON {table} TO PUBLIC'),
    ('no_grant', ''),
    ('columns', 'GRANT SELECT (id, grade) ON {table} TO PUBLIC'),
    ('policy', 'ALTER TABLE {table} RENAME TO {table}_rows; CREATE TABLE {table} (LIKE staff);
        ALTER TABLE {table}_rows INHERIT {table}; ALTER TABLE {table} ENABLE ROW LEVEL SECURITY;
        CREATE POLICY p ON {table} USING (abs(grade) = 0); GRANT SELECT ON {table} TO PUBLIC'),
    ('barrier', 'ALTER TABLE {table} RENAME TO {table}_rows;
        CREATE VIEW {table} WITH (security_barrier) AS SELECT * FROM {table}_rows WHERE abs(grade) = 0;
        GRANT SELECT ON {table} TO PUBLIC'),
    ('grouping', 'ALTER TABLE {table} RENAME TO {table}_rows;
        CREATE VIEW {table} AS SELECT DISTINCT * FROM {table}_rows WHERE grade = 0 OFFSET 0;
        GRANT SELECT ON {table} TO PUBLIC');
DO $$
DECLARE
    p record;
    name text;
BEGIN
    FOR p IN TABLE protections LOOP
        EXECUTE replace($q$CREATE TABLE {p}_heap AS TABLE staff; ANALYZE {p}_heap;
            SELECT lake.mirror('{p}_heap', 'leaky_operators', name => '{p}_mirror');
            CREATE TABLE {p}_lake USING iceberg WITH (server = 'leaky_operators') AS TABLE staff$q$, '{p}', p.protection);
        FOREACH name IN ARRAY ARRAY['_heap', '_mirror', '_lake'] LOOP
            CONTINUE WHEN p.protection = 'policy' AND name <> '_lake';
            EXECUTE replace(p.command, '{table}', p.protection || name);
        END LOOP;
    END LOOP;
END $$;
ALTER TABLE policy_heap ENABLE ROW LEVEL SECURITY;
CREATE POLICY p ON policy_heap USING (abs(grade) = 0);
CALL lake.refresh_mirrors();
-- These rows stay in the queue.
INSERT INTO barrier_heap_rows VALUES (201, 1, 1001), (202, 0, 2);
-- A join with this table is large enough for the planner to sample the other one.
CREATE TABLE large USING iceberg WITH (server = 'leaky_operators') AS SELECT generate_series(1, 100000) AS id;
GRANT SELECT ON policy_heap, policy_mirror, large, protections TO PUBLIC;

SET ROLE regress_spy;
-- A sequence is not rolled back when the query is denied.
CREATE SEQUENCE secret MINVALUE 0;
CREATE FUNCTION peek(int, int) RETURNS boolean IMMUTABLE STRICT COST 0.0001 LANGUAGE plpgsql AS $$
BEGIN
    RETURN $1 >= 1000 AND setval('secret', $1) > 0;
END $$;
CREATE OPERATOR <<< (FUNCTION = peek, LEFTARG = int, RIGHTARG = int, RESTRICT = scalarltsel);
CREATE OPERATOR === (FUNCTION = peek, LEFTARG = int, RIGHTARG = int, RESTRICT = eqsel, JOIN = eqjoinsel);

CREATE TABLE queries (name text, query text);
INSERT INTO queries VALUES
    ('scan', 'SELECT sum(id) FROM %s WHERE salary <<< 5 AND id > 0'),
    ('estimate', 'EXPLAIN SELECT sum(id) FROM %s WHERE salary <<< 5 OR id = 0'),
    ('sample', 'EXPLAIN SELECT count(*) FROM %s JOIN large USING (id) WHERE salary === 5 OR salary <<< 5'),
    ('join', 'SELECT count(*) FROM %1$s a JOIN %1$s b ON a.id = b.id AND a.salary === b.salary'),
    ('cte', 'WITH c AS (TABLE %s) SELECT count(*) FROM c a JOIN c b USING (id) WHERE a.salary <<< 5 AND b.salary <<< 6'),
    ('sublink', 'SELECT (SELECT max(id) FROM %s WHERE id = g AND salary <<< 5) FROM generate_series(1, 2) g');

-- Runs a query with only the listed optimizations.  The high cost makes any table worth a mirror.
-- Pushdown has no setting, so the heap tables are its control.
CREATE FUNCTION leaks(query text, enabled text[]) RETURNS boolean LANGUAGE plpgsql
    SET cpu_tuple_cost = 100 SET jit = off SET max_parallel_workers_per_gather = 0 AS $$
BEGIN
    PERFORM setval('secret', 0), set_config('lakefdw.' || s, (s = ANY (enabled))::text, true)
        FROM unnest('{use_mirrors, enable_vectorized}'::text[]) s;
    BEGIN
        EXECUTE query;
    EXCEPTION WHEN insufficient_privilege THEN
    END;
    RETURN currval('secret') > 0;
END $$;

-- Only the unprotected tables appear.  They show that each query can reach the secrets.
SELECT protection, kind, string_agg(DISTINCT name, ' ' ORDER BY name) AS leaks
    FROM protections, queries, unnest('{heap, mirror, lake}'::text[]) kind,
        (VALUES ('{}'::text[]), ('{use_mirrors}'), ('{enable_vectorized}'),
            ('{use_mirrors, enable_vectorized}')) o(enabled)
    WHERE leaks(format(query, protection || '_' || kind), enabled)
    GROUP BY 1, 2 ORDER BY 1, 2;

RESET ROLE;
DROP SCHEMA leaky_operators CASCADE;
DROP ROLE regress_spy;
DELETE FROM lake.deletion_queue WHERE server = 'leaky_operators';
DROP SERVER leaky_operators;

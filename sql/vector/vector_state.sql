-- Vectorized execution with changes, cursors, locks and privileges
\getenv work LAKE_WORK
CREATE SERVER vector_state FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA vector_state;
SET search_path = vector_state;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\i :srcdir/sql/include/vector.psql
CALL create_twins('', $$SELECT g AS id, g % 10 AS k, 'row ' || g AS s FROM generate_series(1, 3000) g$$,
                  ', properties ''{"write.delete.mode": "merge-on-read"}''');
CREATE TABLE local AS SELECT g AS k, g * 100 AS v FROM generate_series(1, 4) g;
ANALYZE local;
\set totals 'SELECT count(*), sum(id), max(s), sum(v) FROM @ JOIN local USING (k)'

-- Deletes, pending changes and time travel
SELECT snapshot_id AS first FROM lake.snapshots('lake') \gset
CALL on_both('DELETE FROM @ WHERE id % 7 = 0');
SELECT verify(:'totals');
BEGIN;
CALL on_both('INSERT INTO @ SELECT id + 5000, k, max(s) FROM @ JOIN local USING (k) GROUP BY 1, 2');
CALL on_both('UPDATE @ SET k = 1 WHERE id % 11 = 0');
SAVEPOINT s;
CALL on_both('DELETE FROM @ WHERE k = 2');
SELECT verify(:'totals');
ROLLBACK TO s;
SELECT verify(:'totals');
ROLLBACK;
SELECT verify(replace(:'totals', '@', format('lake.at(NULL::lake, snapshot => %s)', :first)));

-- A cursor survives a rollback to a savepoint.
\set pairs 'SELECT v FROM lake JOIN local USING (k) WHERE k + 0 = 2'
SELECT vector_nodes(:'pairs');
BEGIN;
DECLARE c CURSOR FOR :pairs;
SAVEPOINT s;
FETCH 1 FROM c;
DELETE FROM lake;
ROLLBACK TO s;
MOVE ALL IN c;
\echo :ROW_COUNT
DECLARE spilled CURSOR FOR SELECT a.s = b.s FROM lake a JOIN lake b USING (id);
SET LOCAL work_mem = '64kB';
SAVEPOINT s;
FETCH 1 FROM spilled;
ROLLBACK TO s;
MOVE ALL IN spilled;
\echo :ROW_COUNT
ROLLBACK;

-- The pending rows of an open cursor can be written to files while a join holds a batch.
BEGIN;
CALL on_both('DELETE FROM @; INSERT INTO @ SELECT g, 2, repeat(''x'', 50) || g FROM generate_series(1, 3000) g');
DECLARE c CURSOR FOR SELECT id, ltrim(s, 'x') FROM lake JOIN local USING (k) WHERE length(s) > 50;
MOVE 100 IN c;
SAVEPOINT s;
SET LOCAL lakefdw.write_memory = '1MB';
INSERT INTO lake SELECT g, 2, repeat('y', 500) || g FROM generate_series(1, 5000) g;
UPDATE lake SET s = 'changed';
MOVE 1000 IN c;
FETCH 1 FROM c;
ROLLBACK TO s;
MOVE 1000 IN c;
FETCH 1 FROM c;
MOVE ALL IN c;
\echo :ROW_COUNT
ROLLBACK;

-- Scrollable and holdable cursors
BEGIN;
DECLARE c SCROLL CURSOR WITH HOLD FOR :pairs;
DECLARE d NO SCROLL CURSOR WITH HOLD FOR :pairs;
MOVE 100 IN c;
MOVE 100 IN d;
FETCH BACKWARD 1 FROM c;
COMMIT;
MOVE ALL IN d;
\echo :ROW_COUNT
MOVE ALL IN c;
MOVE BACKWARD ALL IN c;
\echo :ROW_COUNT
CLOSE ALL;

-- A prepared statement follows its parameters and the table's schema.
SET plan_cache_mode = force_generic_plan;
PREPARE p(int) AS SELECT sum(id + abs($1))::numeric, max(k) FROM lake JOIN local USING (k) WHERE id < $1;
SELECT vector_nodes('EXECUTE p(1)');
EXECUTE p(10);
EXECUTE p(20);
CALL on_both('ALTER TABLE @ ALTER id TYPE bigint, ADD extra numeric(9, 2)');
EXECUTE p(20);
DEALLOCATE p;
RESET plan_cache_mode;
SELECT verify('SELECT k, sum(extra), count(extra), sum(id) FROM @ GROUP BY k');

-- Row locks are taken only on the rows that are returned.
SELECT vector_nodes('SELECT * FROM @ JOIN local USING (k) FOR UPDATE OF local') = '' AS uses_rows;
BEGIN;
SELECT 1 FROM lake JOIN (SELECT * FROM local WHERE k = 1 FOR UPDATE) l USING (k) LIMIT 1;
SELECT k FROM local WHERE xmax <> 0;
ROLLBACK;
CREATE TABLE copy AS TABLE local;
\set change 'UPDATE copy SET v = (SELECT sum(id) FROM lake JOIN local USING (k) WHERE k + 0 = copy.k) + s.n FROM (SELECT k, count(s) n FROM lake GROUP BY k) s WHERE s.k = copy.k'
SELECT vector_nodes(:'change');
:change;
SELECT * FROM copy ORDER BY k;

-- Security barriers and row-level security
CREATE ROLE regress_vector;
GRANT USAGE ON SCHEMA vector_state TO regress_vector;
CREATE FUNCTION leak(k int) RETURNS bool LANGUAGE plpgsql STABLE COST 0.0001 AS
    'BEGIN IF k > 2 THEN RAISE ''leaked %'', k; END IF; RETURN true; END';
CALL on_both('CREATE VIEW @_some WITH (security_barrier) AS SELECT id, k FROM @ WHERE k + 0 <= 2');
CALL on_both('CREATE VIEW @_groups WITH (security_barrier) AS SELECT k, sum(id) FROM @ GROUP BY k HAVING max(k) <= 2');
CALL create_twins('_part', 'SELECT id, k FROM heap');
CALL on_both('CREATE TABLE @_parent (id bigint, k int) PARTITION BY RANGE (id);
    ALTER TABLE @_parent ATTACH PARTITION @_part DEFAULT;
    ALTER TABLE @_parent ENABLE ROW LEVEL SECURITY;
    CREATE POLICY few ON @_parent USING (k + 0 <= 2);
    GRANT SELECT ON @_some, @_groups, @_parent TO regress_vector');
ALTER TABLE local ENABLE ROW LEVEL SECURITY;
CREATE POLICY few ON local USING (k + 0 <= 2);
GRANT SELECT ON local TO regress_vector;
SET ROLE regress_vector;
SELECT verify(format('SELECT count(*), bool_and(leak(t.k)) FROM @_%s t JOIN local l ON t.k = l.k AND leak(t.k) = leak(l.k)
                      WHERE leak(t.k) AND leak(l.k)', name)) FROM unnest('{some, groups, parent}'::text[]) name;
SELECT sorted_answer('SELECT sum(id) FROM @', 'lake');
-- The effect of a run-time filter would reveal the keys of hidden rows.
\set counters '{Runtime Filter, Rows Removed By Runtime Filter, Files Skipped By Bounds, Row Groups Skipped, Pushed Filter}'
SELECT properties(format('SELECT sum(id) FROM @_%s t JOIN local l ON t.id = l.v', name), :'counters', 'ANALYZE')
FROM unnest('{some, parent}'::text[]) name;
RESET ROLE;

-- Kernels need the privilege to execute the functions that they replace.
SELECT vector_nodes('SELECT max(id * id) FROM @_some'), vector_nodes('SELECT a.k FROM @_some a JOIN @_some b USING (id)');
BEGIN;
REVOKE EXECUTE ON FUNCTION int8mul, sum(int), int8eq, int8(int) FROM PUBLIC;
SET LOCAL ROLE regress_vector;
SELECT verify(query) FROM unnest(ARRAY[
    'SELECT max(id * id) FROM @_some', 'SELECT sum(k) FROM @_some', 'SELECT max(k::int8) FROM @_some',
    'SELECT max(k) FROM @_some GROUP BY id', 'SELECT a.k FROM @_some a JOIN @_some b USING (id)']) query;
ROLLBACK;
DROP OWNED BY regress_vector;
DROP ROLE regress_vector;

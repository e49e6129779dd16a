-- Cursors, subtransactions and nested commands produce the same results as on
-- a heap table.
\getenv work LAKE_WORK
\set here :work '/nested_commands'
\! mkdir -p "$LAKE_WORK/nested_commands" && chmod a+rwX "$LAKE_WORK/nested_commands"
CREATE SERVER nested_commands FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here');
CREATE SCHEMA nc_lake;
CREATE SCHEMA nc_heap;
SET search_path = nc_lake;
SET lakefdw.write_memory = '1MB';
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
CREATE FOREIGN TABLE t (id int, v int, s text) SERVER nested_commands
  OPTIONS (namespace 'nested_commands', "table" 't', create_if_missing 'true');
INSERT INTO t SELECT g, 0 FROM generate_series(1, 5) g;
CREATE TABLE nc_heap.t AS TABLE t;
-- Runs a PL/pgSQL block and rolls it back.  Returns its variable r and a
-- summary of t, or the SQLSTATE.
CREATE FUNCTION outcome(schema text, block text) RETURNS text LANGUAGE plpgsql AS $f$
BEGIN
  PERFORM set_config('search_path', schema || ', nc_lake', true);
  EXECUTE format($$DO $b$ DECLARE c refcursor = 'c'; d refcursor = 'd'; r text = '-'; BEGIN %s;
    RAISE 'r=%% t=%%', r, (SELECT (count(*), sum(id), sum(v)) FROM t); END $b$ $$, block);
EXCEPTION WHEN raise_exception THEN RETURN SQLERRM; WHEN OTHERS THEN RETURN SQLSTATE;
END $f$;
CREATE FUNCTION twin(block text) RETURNS text LANGUAGE sql AS $$
  SELECT CASE WHEN h = l THEN l ELSE format('DIFFERENT: heap %s, lake %s', h, l) END
  FROM outcome('nc_heap', block) h, outcome('nc_lake', block) l $$;
CREATE FUNCTION run(command text) RETURNS int LANGUAGE plpgsql AS $$ BEGIN EXECUTE command; RETURN 100; END $$;
CREATE FUNCTION undo(command text) RETURNS int LANGUAGE plpgsql AS $$
BEGIN EXECUTE command; RAISE 'undo'; EXCEPTION WHEN raise_exception THEN RETURN 100; END $$;
CREATE FUNCTION remaining(c refcursor) RETURNS int LANGUAGE plpgsql AS $$
DECLARE n int; BEGIN MOVE ALL FROM c; GET DIAGNOSTICS n = ROW_COUNT; RETURN n; END $$;
CREATE FUNCTION fill(n int) RETURNS int LANGUAGE plpgsql AS $$
BEGIN FOR i IN 1..n LOOP INSERT INTO t VALUES (10 + i, 1, repeat('x', 100000)); END LOOP; RETURN 0; END $$;
CREATE FUNCTION seen() RETURNS bigint LANGUAGE plpgsql STABLE AS $$ BEGIN RETURN (SELECT count(*) FROM t); END $$;
CREATE FUNCTION stable_ids() RETURNS SETOF int LANGUAGE sql STABLE AS 'SELECT id FROM t';
CREATE FUNCTION volatile_ids() RETURNS SETOF int LANGUAGE sql AS 'SELECT id FROM t';
-- The first FETCH runs in a subtransaction that is rolled back.
SELECT twin($$UPDATE t SET v = 1 WHERE id < 3; OPEN c FOR TABLE t; PERFORM undo('FETCH c'); r = remaining(c)$$);
SELECT twin($$UPDATE t SET s = repeat('x', 200000); OPEN c SCROLL FOR TABLE t; PERFORM undo('FETCH c'); r = remaining(c)$$);
SELECT twin($$UPDATE t SET v = 1; OPEN c FOR SELECT stable_ids(); PERFORM undo('FETCH c'); r = remaining(c) >= 4$$);
SELECT twin($$UPDATE t SET v = CASE id WHEN 4 THEN run('DECLARE c CURSOR FOR TABLE t') + undo('FETCH c') + remaining(c) END$$);
SELECT twin($$PERFORM fill(8); OPEN c FOR TABLE t; PERFORM undo('DELETE FROM t; FETCH c'); r = remaining(c)$$);
-- Later commands spill before the first row is read.
SELECT twin($$PERFORM fill(1); OPEN c FOR TABLE t; PERFORM fill(10); r = remaining(c)$$);
SELECT twin($$PERFORM fill(1); OPEN c FOR SELECT seen(); PERFORM fill(10); FETCH c INTO r$$);
SELECT twin($$PERFORM fill(1); SELECT fill(10) + seen() INTO r WHERE true$$);
SELECT n, twin(format($$PERFORM fill(%s); OPEN c FOR TABLE t; PERFORM fill(7); OPEN d FOR TABLE t; PERFORM fill(7);
  DELETE FROM t WHERE id = 11; PERFORM fill(7); r = (remaining(d), remaining(c))$$, n)) FROM generate_series(2, 5) n;
-- The cursor's rows are in a file that is still open when later commands
-- spill.
SELECT twin($$INSERT INTO t VALUES (6, 0, repeat('x', 300000)); OPEN c FOR TABLE t; PERFORM fill(10); r = remaining(c)$$);
-- A row that has to stay in memory does not keep the memory of spilled rows
-- allocated.
SELECT twin($$PERFORM fill(1); OPEN c FOR TABLE t; PERFORM fill(50);
  r = (SELECT coalesce(sum(total_bytes), 0) < 1e6 FROM pg_backend_memory_contexts WHERE name = 'lake rows')$$);
-- A simple expression has no executor to report its snapshot.  It must fail
-- instead of returning other rows.
SELECT outcome('nc_lake', $$INSERT INTO t VALUES (6, 0, repeat('x', 300000)); r = fill(10) + seen()$$);
-- Since version 19, SELECT INTO without any other clause is also a simple expression.
SELECT outcome('nc_lake', block) IN ('54000', outcome('nc_heap', block))
FROM concat('PERFORM fill(1); SELECT fill(10) + seen() INTO r') block;
-- A suspended query must not read rows that were rolled back.  Before version
-- 18, PostgreSQL restarts the function.
SELECT outcome('nc_lake', $$OPEN c FOR SELECT volatile_ids(); PERFORM undo('SELECT fill(2); FETCH 6 c'); r = remaining(c)$$)
  IN ('24000', 'r=5 t=(5,15,0)');
-- A nested command changes a row before the statement reaches it.
SELECT twin($$UPDATE t SET v = run('UPDATE t SET v = v + 1 WHERE id = 2')$$);
SELECT twin($$UPDATE t SET v = run('DELETE FROM t')$$);
SELECT twin($$DELETE FROM t WHERE run('UPDATE t SET v = 1 WHERE id = 2') > 0$$);
SELECT twin($$DELETE FROM t WHERE id < (SELECT run('UPDATE t SET v = 1 WHERE id = 2'))$$);
SELECT twin($$PERFORM fill(2); UPDATE t SET v = run('DELETE FROM t WHERE id = 12') + fill(5) WHERE id > 10$$);
CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN UPDATE t SET v = 1 WHERE id = 2; RETURN NULL; END $$;
SELECT twin($$CREATE TRIGGER touch BEFORE DELETE ON t EXECUTE FUNCTION touch(); DELETE FROM t$$);
-- No error if that change was rolled back, affects another row, or is the
-- statement's own.
SELECT twin($$UPDATE t SET v = undo('DELETE FROM t')$$);
SELECT twin($$UPDATE t SET v = run('UPDATE t SET v = 1 WHERE id = 5') FROM generate_series(1, 2) WHERE id < 5$$);
SELECT twin($$WITH w AS (UPDATE t SET v = run('SELECT fill(1)') RETURNING id) DELETE FROM t WHERE id <= (SELECT max(id) FROM w)$$);
SELECT twin($$WITH w AS (UPDATE t SET v = run('SELECT fill(1)')) DELETE FROM t$$);
-- Changing the history or switching branches during a statement must not make
-- it modify the wrong rows.
SELECT count(lake.create_branch('t', 'side'));
CREATE FOREIGN TABLE side () SERVER nested_commands OPTIONS (namespace 'nested_commands', "table" 't', ref 'side');
SELECT outcome('nc_lake', block) FROM unnest(ARRAY[
  $$WITH w AS (DELETE FROM side WHERE id = 1) DELETE FROM t WHERE id = 2$$,
  $$PERFORM lake.create_tag('t', 'x'); WITH w AS (UPDATE side SET v = 1 WHERE id = 1) DELETE FROM t WHERE id = 2$$,
  $$PERFORM lake.create_tag('t', 'x'); WITH w AS (DELETE FROM t WHERE id = 1) INSERT INTO side VALUES (6)$$,
  $$INSERT INTO t VALUES (100); DELETE FROM t WHERE id = (SELECT run('SELECT lake.create_tag(''t'', ''x'')'))$$,
  $$INSERT INTO t VALUES (100); UPDATE t SET v = 1 WHERE id = (SELECT run('INSERT INTO side VALUES (6)'))$$]) block;
-- After its last row, that is harmless.
SELECT outcome('nc_lake', $$UPDATE t SET v = 1 WHERE id = 1 RETURNING run('DELETE FROM side') INTO r$$);
-- A function that the planner evaluates changes a column of the query.
CREATE FUNCTION run_early(command text) RETURNS int LANGUAGE plpgsql IMMUTABLE AS $$ BEGIN RETURN run(command); END $$;
SELECT outcome('nc_lake', format('PERFORM %s LIMIT run_early(%L)', query, 'ALTER TABLE t ALTER s TYPE int USING id'))
FROM unnest(ARRAY['s FROM t', 'max(s) FROM t', 'count(*) FROM t GROUP BY s', 'id FROM t WHERE s > ''a''']) query;
-- A new column must not take the place of a member that the scan returns.
SELECT twin($$CREATE TYPE pair AS (a int, b int); ALTER TABLE t ADD p pair; UPDATE t SET p = (id, 0);
  WITH w AS MATERIALIZED (SELECT (p).a FROM t) SELECT sum(a) FROM w LIMIT run_early('ALTER TABLE t ADD z int') INTO r$$);

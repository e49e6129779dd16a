-- MERGE and lake.merge on partitioned tables and views, and with RETURNING, compared with heap tables
\getenv work LAKE_WORK
\set here :work '/targets'
\! mkdir -p "$LAKE_WORK/targets" && chmod a+rwX "$LAKE_WORK/targets"
CREATE SERVER targets FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'targets');
CREATE SCHEMA targets;
SET search_path = targets;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/edit_metadata.psql
SELECT current_setting('server_version_num')::int AS version \gset
-- The parent l has the lake partitions l0 and l2, and h is its twin.  The columns of partitions are in other orders.
\set g 'g int GENERATED ALWAYS AS (id * 2) STORED'
\set first 'gone int, ' :g ', n int, v text, id int'
\set second 'v text, id int, n int, ' :g
CREATE TABLE l (id int, v text DEFAULT 'd', n int, :g) PARTITION BY RANGE (id);
CREATE TABLE h (LIKE l INCLUDING ALL) PARTITION BY RANGE (id);
CALL make('l0', :'first');
CALL make('l2', :'second', $$, format_version '3'$$);
CREATE TABLE h0 (:first);
CREATE TABLE h2 (:second);
CREATE TABLE l1 (:second, UNIQUE (n));
CREATE TABLE h1 (:second, UNIQUE (n));
ALTER TABLE l0 DROP gone;
ALTER TABLE h0 DROP gone;
\set ECHO none
SELECT format('ALTER TABLE %s ATTACH PARTITION %1$s%s FOR VALUES FROM (%s) TO (%s)', t, i, i * 10, i * 10 + 10)
FROM unnest('{l, h}'::text[]) t, generate_series(0, 2) i \gexec
\set ECHO all
INSERT INTO l SELECT id, 'a', id FROM unnest('{1, 2, 11, 12, 21, 22}'::int[]) id;
INSERT INTO h SELECT id, v, n FROM l;
CREATE TABLE s AS SELECT k, 'w' || k AS w FROM unnest('{2, 3, 12, 13, 22, 23}'::int[]) k;
-- Runs a statement with rel in place of @, describes its effects, and rolls back.  RETURNING has one text column.
CREATE FUNCTION outcome(rel text, statement text, role name, use_function bool = true) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  result text;
  contents text;
BEGIN
  PERFORM set_config('targets.log', '', true), set_config('role', role, true);
  statement := replace(statement, '@', rel);
  IF statement ~ 'RETURNING' AND use_function THEN
    result := string_agg(r, ' ' ORDER BY r) FROM lake.merge_returning(statement) x(r text);
  ELSIF statement ~ 'RETURNING' THEN
    EXECUTE format('WITH x(r) AS (%s) SELECT string_agg(r, '' '' ORDER BY r) FROM x', statement) INTO result;
  ELSIF use_function THEN
    result := inserted + updated + deleted FROM lake.merge(statement);
  ELSE
    EXECUTE statement;
    GET DIAGNOSTICS result = ROW_COUNT;
  END IF;
  RESET ROLE;
  EXECUTE format('SELECT string_agg(x::text, '' '' ORDER BY x) FROM %I x', rel) INTO contents;
  RAISE '%: % %', result, contents, current_setting('targets.log');
EXCEPTION WHEN raise_exception THEN RETURN rtrim(SQLERRM);
WHEN OTHERS THEN RETURN SQLSTATE;
END $$;
CREATE FUNCTION twin(rest text, target text = '@', role name = 'none') RETURNS text LANGUAGE sql AS $$
  SELECT CASE WHEN l = h AND plain = h THEN l ELSE format('DIFFERENT: lake.merge %s, plain %s, heap %s', l, plain, h) END
  FROM concat('MERGE INTO ', target, ' t USING ', rest) q, outcome('l', q, role) l, outcome('h', q, role, false) h,
    outcome('l', q, role, target = '@0') plain
$$;
\set upsert ' WHEN MATCHED THEN UPDATE SET v = w WHEN NOT MATCHED THEN INSERT VALUES (k, w)'

-- Actions, rows that move out of the heap partition, and errors
SELECT twin('s ON id = k WHEN ' || clauses) FROM unnest(ARRAY[
  'MATCHED AND n > 20 THEN DELETE' || :'upsert',
  'MATCHED THEN UPDATE SET id = id + 3, v = t::text || s::text WHEN NOT MATCHED THEN INSERT (n, id) VALUES (k, k)',
  'MATCHED THEN UPDATE SET (v, n) = (SELECT w, -t.n)',
  'MATCHED AND id = 12 THEN UPDATE SET id = 5 WHEN MATCHED THEN DO NOTHING WHEN NOT MATCHED THEN INSERT VALUES (k)',
  'MATCHED THEN DELETE', 'NOT MATCHED THEN DO NOTHING',
  'MATCHED THEN UPDATE SET n = 11', 'NOT MATCHED THEN INSERT VALUES (99)']) clauses;
-- Pruned partitions, and rows that match twice
SELECT twin(source || :'upsert') FROM unnest(ARRAY[
  's ON id = k AND id < 10', 's ON id = k AND id BETWEEN 10 AND 19', 's ON false', 's ON id + 0 = k',
  's ON id = k AND id < 10 + length(current_setting(''search_path'')) * 0',
  '(VALUES (2, ''x''), (2, ''y'')) s (k, w) ON id = k', '(VALUES (12, ''x''), (12, ''y'')) s (k, w) ON id = k']) source;
SELECT twin('s ON id = k' || :'upsert', 'ONLY @');
BEGIN;
SELECT * FROM lake.merge('MERGE INTO l USING s ON id = k WHEN MATCHED AND id = 12 THEN UPDATE SET id = 25 WHEN MATCHED AND id = 2 THEN DELETE' || :'upsert');
ROLLBACK;
-- As with UPDATE, a row cannot leave a foreign partition.
SELECT outcome('l', 'MERGE INTO l USING s ON id = k WHEN MATCHED AND id = 2 THEN UPDATE SET id = 15', 'none');

-- The parent's privileges and policies
BEGIN;
CREATE ROLE regress_target;
GRANT USAGE ON SCHEMA targets TO regress_target;
GRANT SELECT, INSERT, UPDATE (v), DELETE ON l, h TO regress_target;
GRANT SELECT ON s TO regress_target;
\set ECHO none
SELECT format('ALTER TABLE %s ENABLE ROW LEVEL SECURITY; CREATE POLICY s ON %1$s FOR SELECT USING (id <> 21);
  CREATE POLICY u ON %1$s FOR UPDATE USING (id <> 1) WITH CHECK (v <> ''no''); CREATE POLICY d ON %1$s FOR DELETE USING (id <> 2);
  CREATE POLICY i ON %1$s FOR INSERT WITH CHECK (id <> 4)', t) FROM unnest('{l, h}'::text[]) t \gexec
\set ECHO all
SELECT twin(format('(VALUES (%s, %L)) s (k, w) ON id = k WHEN MATCHED AND w = ''delete'' THEN DELETE', k, w) || :'upsert', role => 'regress_target')
FROM (VALUES (1, 'x'), (2, 'x'), (2, 'no'), (2, 'delete'), (1, 'delete'), (3, 'x'), (3, 'no'), (4, 'x')) v (k, w);
SELECT twin(rest, role => 'regress_target')
FROM unnest(ARRAY['s ON id = k WHEN MATCHED THEN UPDATE SET n = 0', 's ON id = k - 1 AND k > 20 WHEN MATCHED THEN DELETE']) rest;
-- INSERT policies do not apply to a row that moves to a lake partition.
GRANT UPDATE (id) ON l, h TO regress_target;
SELECT twin('s ON id = k WHEN MATCHED AND id = 12 THEN UPDATE SET id = 4 WHEN NOT MATCHED THEN INSERT VALUES (k)', role => 'regress_target');
ROLLBACK;

-- auto_explain prints the subplans of the actions.
BEGIN;
LOAD 'auto_explain';
SET LOCAL auto_explain.log_nested_statements = on;
SET LOCAL auto_explain.log_analyze = on;
SET LOCAL auto_explain.log_min_duration = 0;
SELECT twin('s ON id = k WHEN MATCHED THEN UPDATE SET v = (SELECT max(w) FROM s s2 WHERE s2.k < s.k)');
ROLLBACK;

-- Triggers
BEGIN;
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  PERFORM set_config('targets.log', concat(current_setting('targets.log'), left(TG_WHEN, 1), left(TG_OP, 1), OLD, NEW.v, ' '), true);
  IF NEW.v = 'skip' THEN RETURN NULL; END IF;
  RETURN coalesce(NEW, OLD);
END $$;
\set ECHO none
SELECT format('CREATE TRIGGER %s_%s %1$s INSERT OR UPDATE OF v OR DELETE ON %3$s FOR EACH %2$s EXECUTE FUNCTION note()', a, b, c)
FROM unnest('{BEFORE, AFTER}'::text[]) a, unnest('{ROW, STATEMENT}'::text[]) b, unnest('{l, h}'::text[]) c ORDER BY a, b, c \gexec
\set ECHO all
SELECT regexp_replace(twin(format('(VALUES (%s, %L)) s (k, w) ON id = k WHEN MATCHED AND k = 1 THEN DELETE', k, w) || :'upsert'), ':.*? B', ' B')
FROM (VALUES (1, 'x'), (2, 'x'), (3, 'x'), (12, 'x'), (2, 'skip'), (3, 'skip'), (12, 'skip')) v (k, w);
ROLLBACK;

-- These are errors before PostgreSQL 17.  Only unexpected results are shown.
BEGIN;
CREATE VIEW l_view AS SELECT v, id, n + 1 AS m FROM l WHERE v <> 'no' AND id <> 22 WITH CHECK OPTION;
CREATE VIEW h_view AS SELECT v, id, n + 1 AS m FROM h WHERE v <> 'no' AND id <> 22 WITH CHECK OPTION;
CREATE VIEW l0_view AS SELECT v, id, n + 1 AS m FROM l0 WHERE id > 1;
CREATE VIEW h0_view AS SELECT v, id, n + 1 AS m FROM h0 WHERE id > 1;
CREATE ROLE regress_target;
GRANT USAGE ON SCHEMA targets TO regress_target;
GRANT ALL ON s, l_view, h_view TO regress_target;
\set both ' WHEN MATCHED AND k > 20 THEN DELETE WHEN MATCHED THEN UPDATE SET v = w WHEN NOT MATCHED THEN INSERT (id, v) VALUES (k, w)'
SELECT rest, result FROM (VALUES
  ('@', 's ON id = k WHEN NOT MATCHED BY SOURCE AND id < 20 THEN UPDATE SET n = -n WHEN NOT MATCHED BY SOURCE THEN DELETE' || :'both', '^9:', 'none'),
  ('@', 's ON id = k' || :'both' || ' RETURNING concat(merge_action(), t, s, g, (SELECT k + id))', '^DELETE.*INSERT.*UPDATE', 'none'),
  ('@', 's ON id = k AND id < 10' || :'both' || ' RETURNING concat(merge_action(), t, w)', '^INSERT', 'none'),
  ('@0', '(SELECT * FROM s WHERE k < 10) s ON id = k' || :'both' || ' RETURNING concat(merge_action(), t, w)', '^INSERT.*UPDATE', 'none'),
  ('@_view', 's ON id = k AND m > 0 WHEN MATCHED THEN UPDATE SET v = w || m', '^2:', 'regress_target'),
  ('@_view', '(SELECT * FROM s WHERE k < 20) s ON id = k' || :'both' || ' RETURNING concat(merge_action(), t, w)', '^INSERT.*UPDATE', 'none'),
  ('@_view', 's ON id = k WHEN NOT MATCHED BY SOURCE THEN DELETE', '^3:', 'none'),
  ('@_view', 's ON id = k AND k = 2 WHEN MATCHED THEN UPDATE SET v = ''no''', '^44000', 'none'),
  ('@_view', 's ON id = k WHEN NOT MATCHED AND k = 3 THEN INSERT VALUES (''no'', k)', '^44000', 'none'),
  ('@0_view', '(SELECT * FROM s WHERE k < 10) s ON id = k' || :'both', '^2:', 'none'),
  ('@0_view', 's ON id = k WHEN MATCHED THEN DELETE', '^42501', 'regress_target')) v(target, rest, expected, role),
  twin(rest, target, role::name) result
WHERE result !~ CASE WHEN :version < 170000 THEN '^(42601|0A000)' ELSE expected END;
SELECT result FROM twin('s ON id = k' || :'both' || ' RETURNING concat(old, ''>'', new, old.v, new.g)') result
WHERE result !~ CASE WHEN :version < 180000 THEN '^42' ELSE '^\(12,a,12,24\)>\(12,w12,12,24\)a24 ' END;
SELECT result FROM (VALUES ('id', '42804'), ('(SELECT merge_action())', 'DELETE DELETE DELETE')) v(list, expected),
  outcome('l', 'MERGE INTO l USING s ON id = k WHEN MATCHED THEN DELETE RETURNING ' || list, 'none') result
WHERE split_part(result, ':', 1) <> CASE WHEN :version < 170000 THEN '42601' ELSE expected END;
-- PostgreSQL 18 prunes result relations at startup.
SELECT result FROM outcome('l', $$MERGE INTO l_view t USING s ON id = k AND id > 19 + length(current_setting('search_path')) * 0
  WHEN NOT MATCHED AND k = 3 THEN INSERT VALUES (w, k) RETURNING t::text$$, 'none') result
WHERE result !~ CASE WHEN :version < 170000 THEN '^42601' ELSE '^\(w3,3,\):' END;
ROLLBACK;
SELECT * FROM lake.merge_returning('MERGE INTO l USING s ON id = k WHEN MATCHED THEN DELETE') x(id int);

-- A constant key prunes partitions when planning, so a published one needs no replica identity.
BEGIN;
SET LOCAL client_min_messages = error;
CREATE PUBLICATION targets FOR TABLE l1;
PREPARE merge_one(text) AS SELECT * FROM lake.merge('MERGE INTO l USING ' || $1 ||
  ' ON k = id WHEN MATCHED THEN UPDATE SET v = v WHEN NOT MATCHED AND k < 30 THEN INSERT (id) VALUES (k)', 7);
EXECUTE merge_one('(SELECT 7::bigint k) s');
EXECUTE merge_one('(VALUES ($1)) s(k)');
EXECUTE merge_one('(SELECT 99 k) s');
EXECUTE merge_one('(SELECT 7 k UNION ALL SELECT 12) s');
ROLLBACK;
DEALLOCATE merge_one;

-- The keys prune the files of each lake partition, of which one is unreadable.
INSERT INTO l VALUES (9), (29);
SELECT put_file(file_path, 'damaged') FROM unnest('{l0, l2}'::regclass[]) r, lake.data_files(r) WHERE record_count = 1;
SET enable_nestloop = off;
SELECT * FROM lake.merge('MERGE INTO l USING s ON id = k' || :'upsert');
RESET enable_nestloop;

SET client_min_messages = warning;
DROP SCHEMA targets CASCADE;
DROP SERVER targets;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'targets';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'targets';
DELETE FROM lake.deletion_queue WHERE server = 'targets';

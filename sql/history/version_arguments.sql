-- Every function that takes a snapshot id takes a time, a branch or a tag as well.
\getenv srcdir PG_ABS_SRCDIR
\set name version_arguments
\i :srcdir/sql/include/delta.psql
\! cp -a "$LAKE_DIR"/hudi/cow "$HERE/hudi" && chmod -R a+rwX "$HERE"
\! sed -i "s/timezone=LOCAL/timezone=UTC/" "$HERE/hudi/.hoodie/hoodie.properties"
CALL map('h', 'hudi', 'id int', 'hudi');
CALL make('t', 'id int');
\set location :here '/d'
CREATE FOREIGN TABLE d (id int) SERVER version_arguments
  OPTIONS (format 'delta', location :'location', create_if_missing 'true');

-- Returns the rows of a query or its SQLSTATE, and undoes its effects.
CREATE FUNCTION outcome(query text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  result text;
BEGIN
  EXECUTE format('SELECT string_agg(q::text, '' '' ORDER BY q::text) FROM (%s) q', query) INTO result;
  RAISE 'undo';
EXCEPTION WHEN raise_exception THEN RETURN coalesce(result, 'no rows');
WHEN OTHERS THEN RETURN 'error ' || SQLSTATE;
END $$;
CREATE FUNCTION rows_after(rel regclass, query text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE query;
  RETURN outcome(format('TABLE %s', rel));
END $$;

SELECT outcome($$SELECT lake.rollback_to_snapshot('t', ref => 'main')$$),
  outcome($$SELECT lake.changes(NULL::t, from_ref => 'main')$$);
SELECT format('INSERT INTO %s VALUES (%s)', rel, id) FROM generate_series(1, 4) id, unnest('{t,d}'::text[]) rel \gexec
CREATE VIEW commits AS
  SELECT rel, rank() OVER (PARTITION BY rel ORDER BY made_current_at) AS n, snapshot_id AS id, made_current_at AS at
  FROM unnest('{t,d,h}'::regclass[]) rel, lake.history(rel) WHERE snapshot_id > 0;
SELECT name FROM commits, lake.create_tag(rel, 'v' || n, id) WHERE rel = 't'::regclass;

-- The exact time of a commit, and a tag on it, give the same results as its id.
CREATE TABLE calls (query text);
INSERT INTO calls VALUES
  ($$SELECT count(*) FROM lake.at(NULL::%1$s, %2$s)$$),
  ($$SELECT count(*) FROM lake.files('%1$s', %2$s)$$),
  ($$SELECT count(*) FROM lake.ancestors_of('%1$s', %2$s)$$),
  ($$SELECT count(*) FROM lake.preview_rollback('%1$s', %2$s)$$),
  ($$SELECT c."row" FROM lake.changes(NULL::%1$s, from_%2$s) c$$),
  ($$SELECT c."row" FROM lake.changes(NULL::%1$s, to_%2$s) c$$),
  ($$SELECT (lake.changes(NULL::%1$s, from_%2$s, net => true))."row"$$),
  ($$SELECT rows_after('%1$s', $q$SELECT lake.rollback_to_snapshot('%1$s', %2$s)$q$)$$),
  ($$SELECT rows_after('%1$s', $q$SELECT lake.set_current_snapshot('%1$s', %2$s)$q$)$$),
  ($$SELECT rows_after('%1$s', $q$SELECT lake.rollback_to_snapshot(rel, id), lake.cherrypick_snapshot(rel, %2$s)
     FROM commits WHERE rel = '%1$s'::regclass AND n = 1$q$)$$),
  ($$SELECT n FROM lake.create_tag('%1$s', 'new', %2$s) JOIN commits ON id = snapshot_id$$),
  ($$SELECT n FROM lake.replace_tag('%1$s', 'v4', %2$s) JOIN commits ON id = snapshot_id$$),
  ($$SELECT n FROM lake.create_branch('%1$s', 'new', %2$s) JOIN commits ON id = snapshot_id$$),
  ($$SELECT n FROM lake.replace_branch('%1$s', 'main', %2$s) JOIN commits ON id = snapshot_id$$);
SELECT rel, substring(query, '.*lake\.(\w+)'), by_id,
  (query ~ 'cherrypick' OR by_id = outcome(format(query, rel, format('as_of => %L', at)))) AND
  (rel <> 't'::regclass OR by_id = outcome(format(query, rel, 'ref => ''v2''')))
FROM (SELECT *, outcome(format(query, rel, 'snapshot => ' || id)) AS by_id
      FROM commits, (SELECT ctid, query FROM calls) calls WHERE n = 2 ORDER BY rel::text DESC, ctid) c;

SELECT id AS id1, at AS at1 FROM commits WHERE rel = 't'::regclass AND n = 1 \gset
SELECT id AS id2, at AS at2 FROM commits WHERE rel = 't'::regclass AND n = 2 \gset
SELECT at AS at3 FROM commits WHERE rel = 't'::regclass AND n = 3 \gset

-- Each function that takes a version calls its id "snapshot".  None is overloaded: a variant for
-- refs would capture quoted ids and untyped parameters, and one for times would make them ambiguous.
SELECT proname FROM pg_proc WHERE pronamespace = 'lake'::regnamespace
  AND proargnames[:pronargs] && '{ref,snapshot_id}' AND NOT 'snapshot' = ANY (proargnames) AND proname <> 'conflicts';
PREPARE untyped AS SELECT count(*) FROM lake.at(NULL::t, $1), lake.ancestors_of('t', :'id1');
EXECUTE untyped (:'id2');

-- doc/troubleshooting.md quotes these errors.
\set VERBOSITY terse
SELECT * FROM lake.at('t', 1);
SELECT * FROM lake.at(NULL::t, 'main');
SELECT * FROM lake.at(NULL::t, now());
SELECT * FROM lake.at(NULL::t, snapshot_id => 5000000000);
CALL lake.rollback_to_snapshot('t', 5000000000);
\set VERBOSITY default

-- ranges with ends of different kinds
SELECT c."row" FROM lake.changes(NULL::t, from_ref => 'v1', to_as_of => :'at3') c ORDER BY 1;
BEGIN;
SELECT rows_removed FROM lake.revert_snapshot('t', ref => 'v2', through_ref => 'v3');
ROLLBACK;
BEGIN;
SELECT rows_removed FROM lake.revert_snapshot('t', :id2, through_ref => 'main');
ROLLBACK;

-- In a revert, times lie between commits: "since" excludes a commit of that very time.
SELECT rel, a.n, b.n, outcome(format('SELECT rows_after(%L, %L)', rel,
    format('SELECT lake.revert_snapshot(%L, since => %L, until => %L)', rel, a.at, b.at)))
FROM commits a JOIN commits b USING (rel) WHERE a.n = 2 AND rel <> 'h'::regclass ORDER BY 1, 3;
SELECT rel, outcome(format('SELECT rows_after(%L, %L)', rel,
    format('SELECT lake.revert_snapshot(%L, since => %L)', rel, at - interval '1 us')))
FROM commits WHERE n = 2 ORDER BY 1;
SELECT a, outcome(format('SELECT rows_removed FROM lake.revert_snapshot(''t'', %s)', a)) FROM unnest(ARRAY[
  'since => NULL', 'since => now(), until => NULL', 'until => now()', 'since => ''-infinity''',
  'since => ''infinity''', 'since => ''2001-01-01''', 'since => ''2200-01-01''', 'as_of => now()',
  'since => now(), ref => ''v2''', 'since => now(), through_ref => ''v2''',
  'ref => ''v2'', until => now()']) a;
-- They select neither the transaction's own writes nor commits that have been rolled back.
BEGIN;
SELECT FROM lake.rollback_to_snapshot('t', :id2);
INSERT INTO t VALUES (5);
SAVEPOINT rolled_back;
SELECT rows_removed FROM lake.revert_snapshot('t', since => :'at3');
ROLLBACK TO rolled_back;
SELECT rows_removed FROM lake.revert_snapshot('t', since => :'at1');
TABLE t ORDER BY 1;
SELECT FROM lake.create_branch('t', 'b');
SET LOCAL lakefdw.branch = b;
SELECT lake.revert_snapshot('t', since => :'at1');
ROLLBACK;

-- Nor do they select a commit that was published only later.
CALL make('p', 'id int');
INSERT INTO p VALUES (1);
INSERT INTO p VALUES (2);
SELECT FROM lake.create_branch('p', 'b');
SET lakefdw.branch = b;
INSERT INTO p VALUES (3);
RESET lakefdw.branch;
SELECT FROM lake.fast_forward('p', 'main', 'b');
SELECT (lake.revert_snapshot('p', since => min(committed_at), until => max(committed_at))).rows_removed
FROM lake.snapshots('p');

-- parameters, lateral references, and the estimates for constants
PREPARE since AS SELECT count(*) FROM lake.changes(NULL::t, $1, from_as_of => $2, from_ref => $3);
SET plan_cache_mode = force_generic_plan;
EXECUTE since(:id1, NULL, NULL);
EXECUTE since(NULL, :'at2', NULL);
EXECUTE since(NULL, NULL, 'v3');
EXECUTE since(NULL, :'at2', 'v3');
RESET plan_cache_mode;
SELECT n, count(*) FROM commits, lake.changes(NULL::t, from_as_of => at, to_ref => 'v' || least(n + 2, 4))
WHERE rel = 't'::regclass GROUP BY 1 ORDER BY 1;
SELECT count(DISTINCT (SELECT l FROM public.explain_lines(format('SELECT * FROM lake.changes(NULL::t, %s)', a), 'COSTS on') l LIMIT 1))
FROM (VALUES (:'id2'), ('from_ref => ''v2'''), (format('from_as_of => %L', :'at2'))) v (a);

-- Spark's rollback_to_timestamp excludes a commit at that very time.
SELECT outcome(format($$SELECT current_snapshot_id = %s FROM lake.rollback_to_timestamp('t', %L)$$, :id1, :'at2'));
-- A time does not select the transaction's own writes, here or in lake.at.
BEGIN;
INSERT INTO t VALUES (5);
SELECT count(*) FROM lake.at(NULL::t, as_of => '2200-01-01');
SELECT FROM lake.rollback_to_snapshot('t', as_of => '2200-01-01');
SELECT count(*) FROM t;
ROLLBACK;

-- errors
\set VERBOSITY terse
SELECT lake.rollback_to_snapshot('t');
SELECT lake.revert_snapshot('t', ref => NULL);
SELECT lake.rollback_to_snapshot('t', :id1, snapshot => :id1);
SELECT lake.create_tag('t', 'x', as_of => now(), ref => 'v1');
SELECT lake.revert_snapshot('t', :id1, :id2, through_ref => 'v2');
SELECT lake.cherrypick_snapshot('t', ref => 'v9');
SELECT lake.preview_rollback('t', as_of => 'infinity');
SELECT outcome($$SELECT lake.rollback_to_snapshot('t', as_of => '2001-01-01')$$),
  outcome($$SELECT * FROM lake.changes(NULL::t, from_as_of => '2001-01-01')$$);
\set VERBOSITY default
CREATE TABLE parent (id int) PARTITION BY LIST (id);
ALTER TABLE parent ATTACH PARTITION t DEFAULT;
SELECT * FROM lake.at(NULL::parent, as_of => now());

-- Options have the same names.
CREATE FOREIGN TABLE by_id () SERVER version_arguments OPTIONS (namespace 'n', "table" 't', snapshot :'id1');
IMPORT FOREIGN SCHEMA n LIMIT TO (t) FROM SERVER version_arguments INTO version_arguments
  OPTIONS (as_of :'at2', suffix '_then');
SELECT (SELECT count(*) FROM by_id), (SELECT count(*) FROM t_then), pg_relation_is_updatable('t_then', false);
ALTER FOREIGN TABLE by_id OPTIONS (ref 'v2');

-- A role that may roll back may also create a tag and set a time, but not remove a tag.
CREATE ROLE regress_engineer;
GRANT USAGE ON SCHEMA version_arguments TO regress_engineer;
GRANT SELECT (id), INSERT, UPDATE, DELETE ON t TO regress_engineer;
GRANT SELECT, INSERT, UPDATE, DELETE, TRUNCATE ON parent, t_then TO regress_engineer;
CREATE VIEW allowed AS SELECT
  outcome($$SELECT 'ok' FROM lake.rollback_to_snapshot('t', ref => 'v1')$$) AS rollback,
  outcome($$SELECT 'ok' FROM lake.create_tag('t', 'mine')$$) AS tag,
  outcome(format($$SELECT outcome('TABLE t' || left(set_config('lakefdw.as_of', %L, true), 0))$$, :'at1')) AS as_of,
  outcome($$SELECT outcome('TABLE t' || left(set_config('lakefdw.branch', 'v1', true), 0))$$) AS branch,
  outcome($$SELECT 'ok' FROM lake.replace_tag('t', 'v1')$$) AS replace,
  outcome($$SELECT 'ok' FROM lake.drop_tag('t', 'v1')$$) AS drop,
  outcome($$SELECT 'ok' FROM lake.create_tag('t_then', 'mine')$$) AS old_version;
GRANT SELECT ON allowed TO regress_engineer;
SET ROLE regress_engineer;
TABLE allowed;
RESET ROLE;
GRANT TRUNCATE ON t TO regress_engineer;
SET ROLE regress_engineer;
TABLE allowed;
RESET ROLE;

SET client_min_messages = warning;
DROP SCHEMA version_arguments CASCADE;
DROP SERVER version_arguments;
DROP ROLE regress_engineer;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'version_arguments';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'version_arguments';

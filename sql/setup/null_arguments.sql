-- A null argument never does more than an omitted one, and a required one is an error.
-- Every function that can change something is called with each of its arguments null in turn.
\getenv srcdir PG_ABS_SRCDIR
\set name null_arguments
\i :srcdir/sql/include/delta.psql
SET client_min_messages = error;
SET lakefdw.deletion_delay = '1d';
SET lakefdw.default_server = null_arguments;

CREATE TABLE t (id int PRIMARY KEY, at date) USING iceberg WITH (partition_by = 'bucket(1, id)');
INSERT INTO t VALUES (1, '2020-01-01');
SELECT FROM lake.create_tag('t', 'first', max_ref_age => '100 days'), lake.create_branch('t', 'behind') b,
  lake.create_branch('t', 'ahead', min_snapshots_to_keep => 3, max_snapshot_age => '9 days'),
  lake.set_properties('t', '{"a": "b", "write.wap.enabled": "true"}');
SELECT clock_timestamp() AS early \gset
SELECT snapshot_id AS first FROM lake.refs('t') WHERE name = 'first' \gset
INSERT INTO t VALUES (2, '2020-01-02');
SELECT snapshot_id AS second FROM lake.refs('t') WHERE name = 'main' \gset
SET lakefdw.branch = ahead;
INSERT INTO t VALUES (3, '2020-01-03');
RESET lakefdw.branch;
SET lakefdw.wap_id = staged;
INSERT INTO t VALUES (4, '2020-01-04');
RESET lakefdw.wap_id;
CREATE TABLE gone (id int) USING iceberg;
DROP TABLE gone;
CREATE TABLE spare (id int) USING iceberg;
SELECT metadata_file('spare') AS spare \gset
DROP FOREIGN TABLE spare;
SELECT FROM lake.clone_schema('null_arguments', 'null_trial');
INSERT INTO null_trial.t VALUES (5, '2020-01-05');
CREATE TABLE plain (id int PRIMARY KEY, at date NOT NULL);
CREATE TABLE tiered (LIKE plain INCLUDING ALL);
SELECT FROM lake.mirror('tiered') m, lake.set_tiering(m, 'at', '90 days', '7 years', transparent => false);
CREATE TABLE parent (id int) PARTITION BY LIST (id);
CREATE TABLE part PARTITION OF parent FOR VALUES IN (1);
CREATE TABLE archive (id int, at date) USING iceberg;
\set file :here '/in/a.parquet'
COPY (SELECT 6 AS id) TO :'file' (SERVER null_arguments);

-- A call that succeeds, with its leading arguments
CREATE TABLE calls (function text, arguments text[]);
INSERT INTO calls VALUES
  ('abandon_mirror', '{tiered}'),
  ('add_files', ARRAY['t', here('in/a.parquet')]),
  ('allow_directory', ARRAY['t', here('in')]),
  ('archive_partition', '{part, null_arguments}'),
  ('attach_mirror', '{plain, archive, at, -infinity}'),
  ('check_server', '{null_arguments}'),
  ('cherrypick_snapshot', ARRAY['t', (SELECT snapshot_id::text FROM lake.refs('t') WHERE name = 'ahead')]),
  ('clone_schema', '{null_arguments, null_other}'),
  ('clone_table', '{t, copy}'),
  ('create_branch', '{t, new}'),
  ('create_changelog_view', '{t}'),
  ('create_namespace', '{null_arguments, new}'),
  ('create_tag', '{t, new}'),
  ('drop_branch', '{t, behind}'),
  ('drop_mirror', '{tiered}'),
  ('drop_table', '{null_arguments, null_arguments.spare}'),
  ('drop_tag', '{t, first}'),
  ('expire_snapshots', '{t}'),
  ('fast_forward', '{t, behind, main}'),
  ('lock_table', '{t}'),
  ('merge', '{"MERGE INTO t USING (SELECT) s ON true WHEN MATCHED THEN DELETE"}'),
  ('merge_branch', '{t, ahead}'),
  ('merge_schema', '{null_trial}'),
  ('merge_table', '{null_trial.t}'),
  ('mirror', '{plain}'),
  ('mirror_schema', '{null_trial}'),
  ('overwrite', '{t, "SELECT 7, NULL::date", "id = 1"}'),
  ('overwrite_partitions', '{t, "SELECT 7, NULL::date"}'),
  ('process_deletions', '{null_arguments}'),
  ('publish_changes', '{t, staged}'),
  ('recover_table', '{t}'),
  ('register_table', ARRAY['null_arguments', 'null_arguments.again', :'spare']),
  ('remove_orphan_files', '{t}'),
  ('rename_table', '{null_arguments, null_arguments.spare, null_arguments.renamed}'),
  ('replace_branch', '{t, ahead}'),
  ('replace_tag', '{t, first}'),
  ('resolve_commits', '{null_arguments}'),
  ('rest_request', '{GET, /v1/config}'),
  ('revert_schema', ARRAY['null_arguments', :'early']),
  ('revert_snapshot', ARRAY['t', :'second']),
  ('rewrite_data_files', '{t}'),
  ('rewrite_manifests', '{t}'),
  ('rewrite_position_delete_files', '{t}'),
  ('rollback_schema', ARRAY['null_arguments', :'early']),
  ('rollback_to_snapshot', ARRAY['t', :'first']),
  ('rollback_to_timestamp', ARRAY['t', :'early']),
  ('set_current_snapshot', ARRAY['t', :'first']),
  ('set_properties', ARRAY['t', '{"c": "d"}']),
  ('set_tiering', '{tiered, at}'),
  ('stop_tiering', '{tiered}'),
  ('sync_namespace', '{null_arguments, null_arguments}'),
  ('sync_table', '{t}'),
  ('table_health', '{t}'),
  ('tier_counts', '{tiered}'),
  ('undrop_table', '{gone}'),
  ('unset_properties', ARRAY['t', '{a}']);

CREATE VIEW functions AS
  SELECT proname AS function, proargnames[:pronargs] AS names, pronargs - pronargdefaults AS required, proisstrict
  FROM pg_proc WHERE pronamespace = 'lake'::regnamespace AND provolatile = 'v' AND prokind = 'f' AND pronargs > 0
    AND provariadic = 0 AND proname !~ '^lakefdw_'
    -- These overloads cannot have defaults, so they take nulls instead; see their own tests.
    AND (proname, pronargs) NOT IN (('mirror_schema', 4), ('attach_mirror', 5));

-- Only those that need a row type, a column list or a history are left out, and none is strict.
SELECT function, proisstrict FROM functions LEFT JOIN calls USING (function)
WHERE arguments IS NULL OR proisstrict ORDER BY 1;

CREATE FUNCTION state() RETURNS text LANGUAGE sql AS $$
  SELECT concat_ws(' / ', ARRAY(SELECT t FROM t ORDER BY id),
    ARRAY(SELECT (name, max_reference_age_in_ms / 3600000, min_snapshots_to_keep, max_snapshot_age_in_ms,
                  (SELECT sum(id) FROM lake.at(NULL::t, ref => name)))
          FROM lake.refs('t') WHERE name !~ '^lakefdw' ORDER BY name),
    (SELECT count(*) FROM lake.snapshots('t')),
    ARRAY(SELECT p FROM lake.properties('t') p WHERE key !~ '^lakefdw' ORDER BY key),
    ARRAY(SELECT (source, tiering_column, keep_local, keep_lake, time_zone) FROM lake.mirrors
          WHERE source IN ('plain', 'tiered') ORDER BY source::text),
    ARRAY(SELECT (relnamespace::regnamespace, relname, relkind, relnatts) FROM pg_class
          WHERE relnamespace::regnamespace::text ~ '^null_' AND relkind <> 'i' ORDER BY 1),
    ARRAY(SELECT (table_namespace, table_name) FROM lake.iceberg_tables WHERE catalog_name = 'null_arguments' ORDER BY 1),
    (SELECT count(*) FROM lake.iceberg_namespace_properties WHERE catalog_name = 'null_arguments'),
    ARRAY(SELECT kind FROM lake.table_directories WHERE server = 'null_arguments' ORDER BY 1),
    (SELECT count(*) FROM lake.deletion_queue WHERE server = 'null_arguments'))$$;

-- Returns the state after a call or its SQLSTATE, and undoes it.  One argument can be made null.
CREATE FUNCTION outcome(function text, names text[], arguments text[], nulled int DEFAULT 0)
RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  result text;
BEGIN
  EXECUTE format('SELECT count(*) FROM lake.%I(%s)', function,
    (SELECT string_agg(format('%I => %L', name, CASE WHEN n <> nulled THEN value END), ', ')
     FROM unnest(names, arguments) WITH ORDINALITY a (name, value, n) WHERE value IS NOT NULL OR n = nulled));
  result := state();
  RAISE 'undo';
EXCEPTION WHEN raise_exception THEN RETURN result;
WHEN OTHERS THEN RETURN SQLSTATE || ' ' || SQLERRM;
END $$;

CREATE TABLE outcomes AS
  SELECT function, name, n <= required AS is_required, usual, outcome(function, names, arguments, n::int) AS nulled
  FROM (SELECT *, outcome(function, names, arguments) AS usual FROM functions JOIN calls USING (function) OFFSET 0) f,
    unnest(names) WITH ORDINALITY a (name, n);
SELECT DISTINCT function, usual FROM outcomes WHERE usual !~ '^{' ORDER BY 1;
SELECT count(DISTINCT usual) > 25 AS calls_have_effects FROM outcomes;
SELECT function, name, nulled FROM outcomes WHERE nulled !~ '^22004' AND (is_required OR nulled <> usual) ORDER BY 1, 2;

-- The policy changes only where that is asked for.
\set policy 'SELECT tiering_column, keep_local, keep_lake, time_zone FROM lake.mirrors WHERE source = ''tiered''::regclass;'
SET timezone = 'Asia/Tokyo';
SELECT FROM lake.set_tiering('tiered', keep_local => '30 days');
:policy
SELECT FROM lake.set_tiering('tiered', 'at', NULL, '9 years', reset => '{time_zone}');
:policy
SELECT FROM lake.set_tiering('tiered', reset => '{keep_local}');
:policy
SELECT lake.set_tiering('tiered', keep_local => '10 years');
SELECT lake.set_tiering('tiered', keep_lake => '1 year', reset => '{keep_lake}');
SELECT lake.set_tiering('tiered', reset => '{column}');
SELECT lake.set_tiering('tiered', reset => '{NULL}');
SELECT lake.set_tiering('tiered', NULL);
:policy
SELECT lake.stop_tiering('tiered');
:policy
SELECT lake.set_tiering('tiered', keep_local => '30 days');
SELECT lake.drop_mirror('tiered');

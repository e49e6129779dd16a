-- Rolling back a Hudi table writes the old rows again, as a new commit.
\getenv work LAKE_WORK
\set here :work '/hudi_rollback'
\setenv HERE :here
\! cp -r "$LAKE_DIR/hudi" "$HERE" && chmod -R a+rwX "$HERE"
CREATE SERVER hudi_rollback FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'hudi_rollback');
CREATE SCHEMA hudi_rollback;
SET search_path = hudi_rollback;
SET test.here = :'here';
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
-- Counts the rows in which a table differs from one of its versions, ignoring the meta fields.
CREATE FUNCTION differences(t text, id bigint) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
  result bigint;
BEGIN
  EXECUTE format('WITH a AS (SELECT id, ts, part, note, price, seen, list FROM %I),
      b AS (SELECT id, ts, part, note, price, seen, list FROM lake.at(NULL::%1$I, %s))
    SELECT count(*) FROM ((TABLE a EXCEPT ALL TABLE b) UNION ALL (TABLE b EXCEPT ALL TABLE a)) d', t, id) INTO result;
  RETURN result;
END $$;
CREATE FUNCTION result(statement text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE statement;
  RETURN 'ok';
EXCEPTION WHEN OTHERS THEN
  RETURN SQLSTATE;
END $$;
-- Returns to each version in turn.
CREATE PROCEDURE visit(t text) LANGUAGE plpgsql AS $$
DECLARE
  id bigint;
  counts text;
BEGIN
  EXECUTE format($q$CREATE FOREIGN TABLE %I () SERVER hudi_rollback OPTIONS (format 'hudi', location %L, lock_provider 'none')$q$,
    t, current_setting('test.here') || '/' || t);
  FOREACH id IN ARRAY ARRAY(SELECT snapshot_id FROM lake.snapshots(t::regclass) ORDER BY 1) LOOP
    counts := differences(t, id);
    PERFORM lake.rollback_to_snapshot(t::regclass, id);
    counts := counts || ' ' || differences(t, id);
    COMMIT;
    RAISE NOTICE 'before, pending and committed: % %', counts, differences(t, id);
  END LOOP;
END $$;
CALL visit('cow');
CALL visit('event_time');
CALL visit('logs_only');

SELECT min(snapshot_id) AS first, max(snapshot_id) AS last, count(*) AS commits FROM lake.snapshots('cow') \gset
BEGIN;
SELECT current_snapshot_id = :first FROM lake.rollback_to_snapshot('cow', :first);
ROLLBACK;
BEGIN;
SAVEPOINT s;
SELECT previous_snapshot_id = :last FROM lake.rollback_to_snapshot('cow', :first);
ROLLBACK TO s;
COMMIT;
SELECT differences('cow', :last), count(*) - :commits FROM lake.snapshots('cow');

-- Later statements see the restored keys, but earlier changes must be committed first.
BEGIN;
SELECT FROM lake.rollback_to_snapshot('cow', :first);
SELECT result($$INSERT INTO cow (id, ts, part, note, price, seen, list, point) SELECT id, ts, part, note, price, seen, list, point FROM cow WHERE id = 0$$);
UPDATE cow SET ts = 100 WHERE id = 0;
SELECT result(format($$SELECT lake.rollback_to_snapshot('cow', %s)$$, :first));
COMMIT;
SELECT differences('cow', :first), count(*) - :commits FROM lake.snapshots('cow');

-- Only the changed row is written.
SELECT FROM lake.rollback_to_timestamp('cow', (SELECT committed_at FROM lake.snapshots('cow') ORDER BY snapshot_id DESC LIMIT 1));
SELECT differences('cow', :last);
SELECT FROM lake.rollback_to_snapshot('cow', :first);
UPDATE cow SET ts = 100 WHERE id = 0;
SELECT FROM lake.rollback_to_snapshot('cow', :first);
SELECT id FROM cow WHERE _hoodie_commit_time::bigint = (SELECT max(snapshot_id) FROM lake.snapshots('cow'));

-- Restored rows must satisfy the constraints.
ALTER FOREIGN TABLE cow ADD CONSTRAINT small CHECK (id < 10);
SELECT result(format($$SELECT lake.rollback_to_snapshot('cow', %s)$$, :last));
ALTER FOREIGN TABLE cow DROP CONSTRAINT small;

-- Comparing the rows needs SELECT on all columns.
BEGIN;
CREATE ROLE regress_hudi_restorer;
GRANT USAGE ON SCHEMA hudi_rollback TO regress_hudi_restorer;
GRANT INSERT, UPDATE, DELETE, TRUNCATE, SELECT (id) ON cow TO regress_hudi_restorer;
SET LOCAL ROLE regress_hudi_restorer;
SELECT result(format($$SELECT lake.rollback_to_snapshot('cow', %s)$$, :last));
RESET ROLE;
GRANT SELECT ON cow TO regress_hudi_restorer;
SET LOCAL ROLE regress_hudi_restorer;
SELECT result(format($$SELECT lake.rollback_to_snapshot('cow', %s)$$, :last));
ROLLBACK;

-- The cleaner has deleted the old files.
\setenv FIRST :first
\! rm "$HERE"/cow/part=a/*_$FIRST.parquet
SET lakefdw.metadata_cache = 0;
DELETE FROM cow WHERE id = 0;
SELECT result(format($$SELECT lake.rollback_to_snapshot('cow', %s)$$, :first));
SET client_min_messages = warning;
DROP SCHEMA hudi_rollback CASCADE;
DROP SERVER hudi_rollback;

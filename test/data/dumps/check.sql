-- Checks a database that fill.sql has filled, and raises an error for the first difference.
-- It claims the catalog, and deletes files of the warehouse.  Set :is_copy if the database needs
-- that claim.  :is_restored says that it comes from a dump, and :by_owner that its owner made that.

CREATE PROCEDURE pg_temp.same(query text, expected text) LANGUAGE plpgsql AS $$
DECLARE
  rows_of text = 'SELECT array_agg(r::text ORDER BY r::text) FROM (%s) r';
  a text[];
  b text[];
BEGIN
  EXECUTE format(rows_of, query) INTO a;
  EXECUTE format(rows_of, expected) INTO b;
  IF a IS DISTINCT FROM b THEN
    RAISE '% returns % instead of %', query, a, b;
  END IF;
END
$$;

CREATE PROCEDURE pg_temp.fails(command text, message text) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE command;
  RAISE assert_failure USING MESSAGE = command || ' has succeeded';
EXCEPTION WHEN OTHERS THEN
  IF SQLERRM !~ message THEN
    RAISE;
  END IF;
END
$$;

CREATE PROCEDURE pg_temp.check_clones() LANGUAGE sql AS $$
  CALL pg_temp.same('TABLE grandchild', 'VALUES (1), (2)');
  CALL pg_temp.same('TABLE survivor', 'VALUES (4)');
$$;

-- Before the claim
\if :is_copy
CALL pg_temp.fails('SELECT lake.process_deletions()', 'might be a copy');
\endif
\if :is_restored
CALL pg_temp.fails('INSERT INTO source VALUES (0)', 'might be a copy');
\endif
CALL pg_temp.same('SELECT clone, owner, depth, snapshot_id, size FROM lake.clones', 'TABLE twin.clones');
CALL pg_temp.same('TABLE lake.table_directories', 'TABLE twin.table_directories');
\if :by_owner
DELETE FROM twin.saved_state WHERE kind = 'history_events';
DELETE FROM twin.history WHERE snapshot_id IS NULL;
\endif
CALL pg_temp.same($$
  SELECT kind, entry FROM twin.saved_state dumped WHERE kind NOT IN ('version', 'mirrors', 'deletion_queue')
    AND NOT EXISTS (SELECT FROM lake.lakefdw_dump_state() WHERE kind = dumped.kind AND entry @> dumped.entry)$$,
  'SELECT WHERE false');
\if :by_owner
CALL pg_temp.same('TABLE lake.deletion_queue', 'SELECT WHERE false');
\else
-- The update from 0.9.0 sets two columns for the files of dropped tables.
\set entry 'to_jsonb(q) - CASE WHEN table_name ~ ''^dropped'' THEN ARRAY[''is_redundant'', ''written_at''] ELSE ''{}'' END'
CALL pg_temp.same(format('SELECT %s FROM lake.deletion_queue q', :'entry'),
  format('SELECT %s FROM twin.deletion_queue q', :'entry'));
\endif
\if :is_copy
SELECT FROM lake.claim_catalog();
\endif
INSERT INTO placeholder VALUES (5);
CALL pg_temp.same('TABLE placeholder', 'VALUES (5)');

-- Privileges
SET ROLE reader;
CALL pg_temp.same('TABLE first_items', 'VALUES (1, 10), (2, 20)');
CALL pg_temp.fails('TABLE item_changes', 'permission denied for view');
CALL pg_temp.fails('SELECT lake.expire_snapshots(NULL)', 'permission denied for function');
CALL pg_temp.fails('SELECT lake.claim_catalog()', 'permission denied for function');
CALL pg_temp.fails('TABLE lake.table_directories', 'permission denied');
SELECT FROM lake.deletion_queue;
SET ROLE keeper;
CALL pg_temp.fails('SELECT lake.expire_snapshots(NULL)', 'must not be NULL');
CALL pg_temp.same($$SELECT has_column_privilege('reader', 'shop.items', 'id', 'SELECT'),
  has_column_privilege('reader', 'shop.items', 'price', 'SELECT')$$, 'VALUES (true, false)');

-- Reads and writes
CALL pg_temp.check_clones();
CALL pg_temp.same('TABLE item_changes', 'TABLE twin.item_changes');
CALL pg_temp.same($$SELECT made_current_at, snapshot_id FROM lake.history('shop.items')$$, 'TABLE twin.history');
SELECT FROM lake.merge_schema('trial');
CALL pg_temp.same('TABLE shop.items', 'VALUES (1, 11), (2, 22)');
\if :is_restored
\else
SELECT FROM lake.undrop_table('dropped');
CALL pg_temp.same('TABLE dropped', 'VALUES (3)');
\endif

-- The mirror
CALL pg_temp.same('TABLE readings_lake', 'TABLE twin.readings');
CALL pg_temp.same($$SELECT source, tiering_column, keep_local, keep_lake FROM lake.mirrors WHERE source::text = 'readings'$$,
  $$VALUES ('readings', 'at', '1 year', '500 years')$$);
INSERT INTO readings VALUES (10, '2999-01-01', 'new');
INSERT INTO twin.readings VALUES (10, '2999-01-01', 'new');
CALL lake.refresh_mirrors();
CALL pg_temp.same($$SELECT * FROM lake.at(NULL::readings_lake, ref => 'main')$$, 'TABLE twin.readings');
CALL pg_temp.same('TABLE readings', 'SELECT * FROM twin.readings WHERE at > now()');

-- The transparent table
SELECT to_regclass('visits') IS NOT NULL AS has_transparency \gset
\if :has_transparency
CALL pg_temp.same('SELECT id FROM visits', 'VALUES (1), (2)');
CALL pg_temp.fails($$INSERT INTO visits VALUES (1, '2000-01-01')$$, 'duplicate key');
BEGIN;
DELETE FROM visits WHERE id = 1;
CALL pg_temp.same('SELECT id FROM visits', 'VALUES (2)');
ROLLBACK;
\endif

-- Cleanup must spare the files of clones.
RESET ROLE;
SELECT FROM lake.expire_snapshots('source', now());
SELECT FROM lake.expire_snapshots('child', now());
SET lakefdw.deletion_delay = 0;
SELECT FROM lake.process_deletions();
CALL pg_temp.check_clones();
\if :is_restored
CALL pg_temp.same($$SELECT path FROM lake.deletion_queue WHERE table_name = 'dropped'$$, 'SELECT WHERE false');
\endif

-- Without the clones, nothing keeps those files.
DROP TABLE grandchild, survivor;
SELECT FROM lake.process_deletions();
SELECT FROM lake.process_deletions();
CALL pg_temp.same('SELECT clone FROM lake.clones', $$VALUES ('public.child'), ('trial.items')$$);
CALL pg_temp.same($$SELECT path FROM lake.deletion_queue WHERE table_name = 'dropped_source'$$, 'SELECT WHERE false');

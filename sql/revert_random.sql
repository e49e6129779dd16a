-- lake.revert_snapshot against a model in heap tables, for random histories and
-- for histories written by other engines.
\getenv work LAKE_WORK
\set here :work '/undone'
\set map 'file:///srv/lake=' :here
\! mkdir -p "$LAKE_WORK/undone" && cp -rL "$LAKE_DIR/histories" "$LAKE_WORK/undone" && chmod -R a+rwX "$LAKE_WORK/undone"
CREATE SERVER undone FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'undone', path_map :'map');
CREATE SCHEMA undone;
SET search_path = undone;
SET client_min_messages = warning;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/edit_metadata.psql
CREATE TABLE versions (snapshot bigint PRIMARY KEY, contents text[]);
CREATE TABLE outcomes (rel regclass, snapshot bigint, succeeded boolean);
CREATE FUNCTION minus(a text[], b text[]) RETURNS text[] LANGUAGE sql
  RETURN ARRAY(SELECT unnest(a) EXCEPT ALL SELECT unnest(b) ORDER BY 1);
CREATE FUNCTION contents(rel regclass, snapshot bigint = NULL, OUT result text[]) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('SELECT ARRAY(SELECT t::text FROM %s t ORDER BY 1)',
    coalesce('lake.at(NULL::' || rel || ', ' || snapshot || ')', rel::text)) INTO result;
END $$;

-- Reverts a random commit.  The number of conflicts is at least that of its rows
-- that no longer exist, and at most that of its rows that have lost a copy.
CREATE PROCEDURE check_revert(t regclass) LANGUAGE plpgsql AS $$
DECLARE
  s record;
  result record;
  old text[];
  new text[];
  now text[] := contents(t);
  added text[];
  detail text;
BEGIN
  INSERT INTO versions SELECT snapshot_id, contents(t, snapshot_id) FROM lake.snapshots(t)
  WHERE snapshot_id NOT IN (SELECT snapshot FROM versions);
  SELECT * INTO s FROM lake.snapshots(t) WHERE snapshot_id IN (SELECT snapshot_id FROM lake.ancestors_of(t))
    AND snapshot_id NOT IN (SELECT snapshot FROM outcomes WHERE succeeded) ORDER BY random() LIMIT 1;
  old := (SELECT contents FROM versions WHERE snapshot = s.parent_id);
  new := (SELECT contents FROM versions WHERE snapshot = s.snapshot_id);
  added := minus(new, old);
  SELECT * INTO result FROM lake.revert_snapshot(t, s.snapshot_id);
  ASSERT minus(added, now) = '{}', 'missed conflict';
  ASSERT contents(t) = minus(now || old, new), 'wrong rows';
  ASSERT result.rows_removed - result.rows_restored = cardinality(new) - coalesce(cardinality(old), 0), 'wrong counts';
  INSERT INTO outcomes SELECT t, s.snapshot_id, true WHERE result.rows_removed + result.rows_restored > 0;
EXCEPTION WHEN object_not_in_prerequisite_state THEN
  GET STACKED DIAGNOSTICS detail = PG_EXCEPTION_DETAIL;
  ASSERT substring(detail, 'changed (\d+) of')::int BETWEEN cardinality(minus(added, now))
    AND cardinality(added) - cardinality(minus(added, minus(new, now))), detail;
  ASSERT contents(t) = now, 'failed revert changed rows';
  INSERT INTO outcomes VALUES (t, s.snapshot_id, false);
END $$;

CREATE PROCEDURE live(t regclass, steps int) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('INSERT INTO %s SELECT g %% 30, g %% 2, 0 FROM generate_series(1, 40) g', t);
  COMMIT;
  FOR i IN 1..steps LOOP
    EXECUTE format((ARRAY[
      'INSERT INTO %s SELECT g, g %% 2, 0 FROM generate_series(%s * 5, %2$s * 5 + 9) g',
      'INSERT INTO %s SELECT * FROM %1$s WHERE id %% 7 = %2$s',
      'UPDATE %s SET val = val + 1 WHERE id %% 7 = %s',
      'UPDATE %s SET grp = NULL WHERE id %% 9 = %s',
      'UPDATE %s SET val = val WHERE id > %s',
      'DELETE FROM %s WHERE id %% 7 = %s',
      'WITH old AS (DELETE FROM %s RETURNING *) INSERT INTO %1$s TABLE old'
      ])[1 + floor(random() * 7)], t, floor(random() * 7));
    COMMIT;
    CONTINUE WHEN i < 4;
    IF random() < 0.3 THEN
      PERFORM lake.rewrite_data_files(t, 'sort', 'id DESC', '{"rewrite-all": true}');
    ELSIF random() < 0.2 THEN
      PERFORM lake.rewrite_position_delete_files(t, '{"rewrite-all": true}');
    END IF;
    -- Sometimes the revert is in the same transaction as the compaction.
    IF random() < 0.7 THEN
      COMMIT;
    END IF;
    CALL check_revert(t);
    COMMIT;
  END LOOP;
END $$;

\set columns 'id bigint, grp text, val bigint'
\set copy '{"write.delete.mode": "copy-on-write", "write.update.mode": "copy-on-write"}'
\set merge '{"write.delete.mode": "merge-on-read", "write.update.mode": "merge-on-read"}'
CALL make('v1', :'columns', $$, format_version '1'$$);
CALL make('v2', :'columns', $$, partition_by 'grp'$$, :'merge');
CALL make('v3_copy', :'columns', $$, format_version '3'$$, :'copy');
CALL make('v3_merge', :'columns', $$, format_version '3', partition_by 'bucket(2, id)'$$, :'merge');
SELECT setseed(0.15);
CALL live('v1', 25);
CALL live('v2', 25);
CALL live('v3_copy', 25);
CALL live('v3_merge', 25);
CREATE FOREIGN TABLE copy_ids (_row_id bigint) SERVER undone OPTIONS (namespace 'n', "table" 'v3_copy');
CREATE FOREIGN TABLE merge_ids (_row_id bigint) SERVER undone OPTIONS (namespace 'n', "table" 'v3_merge');
SELECT sum((SELECT count(*) - count(DISTINCT id) FROM unnest(contents(t, snapshot_id)) id)) AS repeated_row_ids
FROM unnest('{copy_ids,merge_ids}'::regclass[]) t, lake.snapshots(t);

-- These have compactions, position deletes, deletion vectors and equality deletes.
SELECT count(*) FROM unnest('{plain,parts,vectors}'::text[]) t,
  lake.register_table('undone', 'h.' || t, format('%s/histories/%s/metadata/histories.metadata.json', :'here', t));
IMPORT FOREIGN SCHEMA h FROM SERVER undone INTO undone;
DO $$BEGIN
  FOR i IN 1..20 LOOP
    CALL check_revert('plain');
    CALL check_revert('parts');
    CALL check_revert('vectors');
    COMMIT;
  END LOOP;
END $$;
SELECT count(DISTINCT rel) AS tables, count(*) FILTER (WHERE succeeded) > 30 AS reverts,
  count(*) FILTER (WHERE NOT succeeded) > 5 AS conflicts FROM outcomes;

DROP SCHEMA undone CASCADE;
DROP SERVER undone;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'undone';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'undone';
DELETE FROM lake.deletion_queue WHERE server = 'undone';

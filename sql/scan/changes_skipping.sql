-- Although it skips commits and compactions, lake.changes returns the differences between the versions of random histories.
\getenv srcdir PG_ABS_SRCDIR
\set name changes_skipping
\i :srcdir/sql/include/delta.psql
SET client_min_messages = warning;
SELECT FROM setseed(0.5);
CREATE FUNCTION pick(VARIADIC choices text[]) RETURNS text RETURN choices[1 + floor(random() * cardinality(choices))];
CREATE FUNCTION head(rel text) RETURNS bigint RETURN (SELECT snapshot_id FROM lake.refs(rel::regclass) WHERE name = 'main');

-- The keys from 6001 on come in small files.  Changes often undo earlier ones.
CREATE TABLE keys AS SELECT unnest('{0, 1, 3000, 6001, 6002, 6003, 6004, 6005}'::int[]) AS key;
CREATE PROCEDURE change_rows(rel text, commits int) LANGUAGE plpgsql AS $$
BEGIN
  FOR i IN 1..commits LOOP
    EXECUTE format(CASE WHEN random() < 0.75 THEN pick('INSERT INTO %I VALUES (%s, 0), (7000, 0)', 'INSERT INTO %I VALUES (%s + 10, 1)')
                        ELSE pick('DELETE FROM %I WHERE id = %s', 'UPDATE %I SET v = 1 - v WHERE id = %s') END,
                   rel, pick(VARIADIC ARRAY(SELECT key::text FROM keys)));
    COMMIT;
  END LOOP;
END $$;

-- Each event is followed by a run of commits that is often long enough to be skipped.  The events get the previous head.
CREATE TABLE tables (rel text, first bigint);
CREATE PROCEDURE make_history(rel text, definition text, VARIADIC events text[]) LANGUAGE plpgsql AS $$
DECLARE
  compact text = $q$SELECT lake.rewrite_data_files(%L, options => '{"rewrite-all": true}')$q$;
  previous bigint;
  event text;
BEGIN
  EXECUTE format('CREATE TABLE %I (id int, v int) USING %s', rel, definition);
  EXECUTE format('INSERT INTO %I SELECT g, 0 FROM generate_series(0, 6000) g, generate_series(1, 6)', rel);
  COMMIT;
  INSERT INTO tables VALUES (rel, head(rel));
  FOREACH event IN ARRAY compact || events || compact LOOP
    previous := head(rel);
    EXECUTE format('UPDATE %I SET v = 1 - v WHERE id = 2', rel);
    COMMIT;
    EXECUTE format(event, rel, previous);
    COMMIT;
    CALL change_rows(rel, 14);
  END LOOP;
END $$;
\set revert '''SELECT lake.revert_snapshot(%1$L, head(%1$L))'''
\set rollback '''SELECT lake.rollback_to_snapshot(%L, %s)'''
CALL make_history('plain', 'iceberg WITH (server = changes_skipping)', :revert, 'ALTER TABLE %I ADD late int',
  $$SELECT lake.rewrite_position_delete_files(%L, '{"rewrite-all": true}')$$);
CALL make_history('upgraded', 'iceberg WITH (server = changes_skipping, format_version = 1)',
  $$ALTER TABLE %I OPTIONS (format_version '2')$$, $$ALTER TABLE %I OPTIONS (format_version '3')$$);
CALL make_history('evolved', $$iceberg WITH (server = changes_skipping, partition_by = 'bucket(2, id)')$$, :rollback,
  $$ALTER TABLE %I OPTIONS (partition_by 'v')$$);
CALL make_history('delta_dv', format($$delta WITH (server = changes_skipping, location = %L, properties = %L)$$, here('delta_dv'),
  '{"delta.enableDeletionVectors": "true", "delta.checkpointInterval": "7"}'), :rollback, :revert);

-- Counts the expected changes and the wrong ones.
CREATE FUNCTION verify(t tables, net boolean, condition text, OUT expected bigint, OUT wrong bigint) LANGUAGE plpgsql AS $$
DECLARE
  differences text;
BEGIN
  WITH RECURSIVE steps AS (
    SELECT CASE WHEN net THEN t.first ELSE parent_id END AS before, snapshot_id AS after FROM lake.snapshots(t.rel::regclass) WHERE snapshot_id = head(t.rel)
    UNION ALL SELECT parent_id, snapshot_id FROM lake.snapshots(t.rel::regclass), steps WHERE snapshot_id = before AND before <> t.first)
  SELECT string_agg(format($q$SELECT %3$s AS commit, id, v, sum(n) AS n FROM (
      SELECT id, v, -1 AS n FROM lake.at(NULL::%1$I, %2$s) UNION ALL SELECT id, v, 1 FROM lake.at(NULL::%1$I, %3$s)) s
    WHERE %4$s GROUP BY id, v HAVING sum(n) <> 0$q$, t.rel, before, after, condition), ' UNION ALL ') INTO differences FROM steps;
  EXECUTE format($q$
    WITH expected AS (SELECT commit, n > 0, id, v FROM (%s) d, generate_series(1, abs(n))),
      actual AS (SELECT CASE WHEN %4$L THEN head(%2$L) ELSE _commit_snapshot_id END, _change_type = 'insert', id, v
                 FROM (SELECT _commit_snapshot_id, _change_type, ("row").* FROM lake.changes(NULL::%2$I, %3$s, net => %4$L)) c WHERE %5$s)
    SELECT (SELECT count(*) FROM expected), count(*) FROM ((TABLE expected EXCEPT ALL TABLE actual) UNION ALL (TABLE actual EXCEPT ALL TABLE expected)) d$q$,
    differences, t.rel, t.first, net, condition) INTO expected, wrong;
END $$;
SET jit = off;
SELECT rel, sum(expected) > 0, sum(wrong)
  FROM tables t, (VALUES (false, 'id = 1'), (false, 'id IN (6002, 6013)'), (false, 'id BETWEEN 3000 AND 6999'), (true, 'true'), (true, 'v = 0')) c (net, condition),
    verify(t, net, condition)
  GROUP BY rel ORDER BY rel;

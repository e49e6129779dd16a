-- Rollbacks and reverts that affect something outside the lake table
\getenv srcdir PG_ABS_SRCDIR
\set name undo_safeguards
\i :srcdir/sql/include/delta.psql
CREATE FUNCTION head(rel regclass) RETURNS bigint RETURN (SELECT snapshot_id FROM lake.refs(rel) WHERE name = 'main');

-- A rollback keeps the newest position of each streaming job whose commits leave main.
CALL make('s', 'id int');
INSERT INTO s VALUES (0);
INSERT INTO s VALUES (1);
SELECT head('s') AS spark \gset
INSERT INTO s VALUES (2);
SELECT head('s') AS flink \gset
INSERT INTO s VALUES (3);
SELECT head('s') AS kafka \gset
INSERT INTO s VALUES (4);
INSERT INTO s VALUES (5);
CREATE PROCEDURE mark(index int, entries jsonb) LANGUAGE plpgsql AS $$
BEGIN
  CALL edit('s', ARRAY['snapshots', index::text, 'summary'], (metadata('s') #> ARRAY['snapshots', index::text, 'summary']) || entries);
END $$;
CALL mark(1, '{"spark.sql.streaming.queryId": "q", "spark.sql.streaming.epochId": "7"}');
CALL mark(2, '{"flink.job-id": "a", "flink.max-committed-checkpoint-id": "7"}');
CALL mark(3, '{"kafka.connect.offsets.control.group": "{}"}');
CALL mark(4, '{"flink.job-id": "b", "flink.max-committed-checkpoint-id": "1"}');
CALL mark(5, '{"flink.job-id": "a", "flink.max-committed-checkpoint-id": "8"}');
CREATE VIEW positions AS
  SELECT ARRAY(SELECT id FROM s ORDER BY id), operation, jsonb_object_agg(key, value)
  FROM lake.ancestors_of('s') WITH ORDINALITY JOIN lake.snapshots('s') USING (snapshot_id), jsonb_each(summary)
  WHERE key ~ '^(spark|flink|kafka)' GROUP BY ordinality, operation ORDER BY ordinality;
BEGIN;
SELECT FROM lake.replace_branch('s', 'main', :flink);
TABLE positions;
ROLLBACK;
SELECT current_snapshot_id AS result FROM lake.rollback_to_snapshot('s', :flink) \gset
SELECT :result = head('s');
TABLE positions;
SELECT FROM lake.rollback_to_timestamp('s', (SELECT committed_at FROM lake.snapshots('s') WHERE snapshot_id = :spark));
TABLE positions;
SELECT FROM lake.cherrypick_snapshot('s', :kafka);
SELECT ARRAY(SELECT id FROM s ORDER BY id);

-- A commit that moved rows from a heap partition cannot be reverted.
CREATE TABLE parent (id int, p int) PARTITION BY LIST (p);
CREATE TABLE heap PARTITION OF parent FOR VALUES IN (0);
CALL make('ice', 'id int, p int');
CALL make('ice2', 'id int, p int');
ALTER TABLE parent ATTACH PARTITION ice FOR VALUES IN (1);
ALTER TABLE parent ATTACH PARTITION ice2 FOR VALUES IN (2);
\set location :here /d
CREATE FOREIGN TABLE d PARTITION OF parent FOR VALUES IN (3) SERVER undo_safeguards
  OPTIONS (format 'delta', location :'location', create_if_missing 'true');
CREATE FUNCTION try_revert(rel regclass, first bigint = NULL) RETURNS text RETURN regexp_replace(
  try(format('SELECT lake.revert_snapshot(%L, %s, through => %s)', rel, coalesce(first, head(rel)), head(rel))), ' \d+| of lake.*', '', 'g');
INSERT INTO parent SELECT generate_series(1, 9), 0 UNION ALL VALUES (10, 1);
SELECT head('ice') AS loaded \gset
UPDATE parent SET p = 1 WHERE id = 1;
SELECT head('ice') AS moved \gset
SELECT try_revert('ice');
-- Nor can it be rolled back, unless the caller detaches the partition.
SELECT try(format('SELECT lake.rollback_to_snapshot(''ice'', %s)', :loaded));
SELECT try(format('SELECT lake.set_current_snapshot(''ice'', %s)', :loaded));
SELECT try(format('SELECT lake.replace_branch(''ice'', ''main'', %s)', :loaded));
ALTER TABLE parent DETACH PARTITION ice;
SELECT FROM lake.rollback_to_snapshot('ice', :loaded);
ALTER TABLE parent ATTACH PARTITION ice FOR VALUES IN (1);
-- Its cherry-pick cannot be reverted either, nor can a range that includes it.
INSERT INTO parent VALUES (11, 1);
SELECT FROM lake.cherrypick_snapshot('ice', :moved);
SELECT try_revert('ice');
UPDATE parent SET id = -id WHERE id IN (9, 10);
SELECT try_revert('ice'), try_revert('ice', :loaded);

-- MERGE counts only if it does move a row.
MERGE INTO parent USING (VALUES (2), (12)) v(n) ON id = n
  WHEN MATCHED THEN UPDATE SET p = 1 WHEN NOT MATCHED THEN INSERT VALUES (n, 2);
SELECT try_revert('ice'), try_revert('ice2');

-- Likewise for a move that is rolled back to a savepoint.
BEGIN;
INSERT INTO parent VALUES (13, 1);
SAVEPOINT s;
UPDATE parent SET p = 1 WHERE id = 3;
ROLLBACK TO s;
COMMIT;
SELECT try_revert('ice');

-- Delta Lake
UPDATE parent SET p = 3 WHERE id = 4;
SELECT try_revert('d');
INSERT INTO parent VALUES (14, 3);
SELECT try_revert('d');
\set VERBOSITY sqlstate
SELECT 'quiet' FROM lake.rollback_to_snapshot('d', 1);
SELECT 'fails' FROM lake.rollback_to_snapshot('d', 0);
SELECT 'fails' FROM lake.set_current_snapshot('d', 0);
\set VERBOSITY default

-- Leaving a lake partition takes DELETE and INSERT, which can be reverted together.
UPDATE parent SET p = 0 WHERE id = 13;
MERGE INTO parent USING (VALUES (13)) v(n) ON id = n WHEN MATCHED THEN UPDATE SET p = 2;
WITH gone AS (DELETE FROM parent WHERE id = 13 RETURNING id) INSERT INTO parent SELECT id, 2 FROM gone;
SELECT FROM lake.revert_snapshot('ice2', head('ice2'), cascade => true);
SELECT * FROM parent WHERE id = 13;

-- Undoing the commit of lake.archive_partition() would lose the partition's rows.
CREATE SCHEMA undo_archived;
CREATE TABLE undo_archived.parent (id int) PARTITION BY RANGE (id);
CREATE TABLE undo_archived.old PARTITION OF undo_archived.parent FOR VALUES FROM (0) TO (10);
INSERT INTO undo_archived.parent VALUES (1), (2);
BEGIN;
SELECT lake.archive_partition('undo_archived.old', 'undo_safeguards');
SELECT clock_timestamp() AS during, pg_sleep(0.002) \gset
COMMIT;
SELECT try_revert('undo_archived.old');
\set VERBOSITY sqlstate
SELECT lake.set_current_snapshot('undo_archived.old', as_of => :'during');
SELECT lake.rollback_schema('undo_archived', :'during');
SELECT lake.revert_schema('undo_archived', :'during');
SET lakefdw.as_of = :'during';
SELECT count(*) FROM undo_archived.parent;
RESET lakefdw.as_of;
SELECT count(*) FROM undo_archived.parent;
\set VERBOSITY default

-- A table that is built and swapped in by one transaction has never been empty.
CREATE SCHEMA undo_rebuilt;
SET lakefdw.default_server = 'undo_safeguards';
SET client_min_messages = error;
CREATE TABLE undo_rebuilt.model USING iceberg AS SELECT 'old' AS version;
BEGIN;
CREATE TABLE undo_rebuilt.build USING iceberg AS SELECT 'new' AS version;
SELECT clock_timestamp() AS during, pg_sleep(0.002) \gset
DROP TABLE undo_rebuilt.model;
ALTER TABLE undo_rebuilt.build RENAME TO model;
COMMIT;
SELECT try(format('SELECT lake.rollback_schema(''undo_rebuilt'', %L)', :'during'));
TABLE undo_rebuilt.model;
ALTER TABLE undo_rebuilt.model RENAME TO discarded;
SELECT lake.undrop_table('undo_rebuilt.model');
SELECT FROM lake.rollback_schema('undo_rebuilt', :'during');
TABLE undo_rebuilt.model;

-- If it was built in several, it was empty at that time, but under another name.
CREATE TABLE undo_rebuilt.build (version text) USING iceberg;
SELECT pg_sleep(0.002), clock_timestamp() AS during, pg_sleep(0.002) \gset
INSERT INTO undo_rebuilt.build VALUES ('newer');
DROP TABLE undo_rebuilt.model;
ALTER TABLE undo_rebuilt.build RENAME TO model;
SELECT try(format('SELECT lake.rollback_schema(''undo_rebuilt'', %L)', :'during'));
ALTER TABLE undo_rebuilt.model SET SCHEMA undo_archived;
SELECT FROM lake.rollback_schema('undo_rebuilt', :'during');
TABLE undo_archived.model;
DROP SCHEMA undo_archived, undo_rebuilt CASCADE;

-- An expired commit may have moved rows, unless the table has no heap partition.
SELECT FROM lake.create_tag('ice2', 'kept');
UPDATE parent SET p = 2 WHERE id = 5;
INSERT INTO parent VALUES (15, 2);
SELECT pg_sleep(0.002) \gset
SELECT FROM lake.expire_snapshots('ice2', clock_timestamp(), 1);
SELECT FROM lake.create_tag('ice2', 'recent');
INSERT INTO parent VALUES (16, 2);
SELECT FROM lake.set_current_snapshot('ice2', ref => 'recent');
SELECT try($$SELECT lake.set_current_snapshot('ice2', ref => 'kept')$$);
BEGIN;
ALTER TABLE parent DETACH PARTITION ice2;
SELECT count(*) FROM lake.set_current_snapshot('ice2', ref => 'kept');
ROLLBACK;
ALTER TABLE parent DETACH PARTITION heap;
SELECT count(*) FROM lake.set_current_snapshot('ice2', ref => 'kept');

-- Changing the rows of Hudi tables.  test/interop/hudi_rows.py has Spark check such changes.
\getenv work LAKE_WORK
\set here :work '/hudi_write'
\setenv HERE :here
\! cp -r "$LAKE_DIR/hudi" "$HERE" && chmod -R a+rwX "$HERE"
CREATE SERVER hudi_write FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'hudi_write');
CREATE SCHEMA hudi_write;
SET search_path = hudi_write;
SET test.here = :'here';
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
CREATE PROCEDURE map(name text, columns text = '', directory text = NULL) LANGUAGE plpgsql AS $$
DECLARE
  c record;
BEGIN
  EXECUTE format($q$CREATE FOREIGN TABLE %I (%s) SERVER hudi_write OPTIONS (format 'hudi', location %L, lock_provider 'none')$q$,
    name, columns, current_setting('test.here') || '/' || coalesce(directory, name));
  -- The Avro schemas require these columns.
  FOR c IN SELECT attname, value FROM pg_attribute JOIN (VALUES ('note', 'new'), ('seen', '2026-01-01'), ('list', '{1}'),
    ('point', '{"x": 1, "y": ""}'), ('_hoodie_is_deleted', 'f')) v(attname, value) USING (attname) WHERE attrelid = name::regclass
  LOOP
    EXECUTE format('ALTER FOREIGN TABLE %I ALTER %I SET DEFAULT %L', name, c.attname, c.value);
  END LOOP;
END $$;
-- Returns the number of rows that a statement has changed, or its error.
CREATE FUNCTION result(statement text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  count bigint;
BEGIN
  EXECUTE statement;
  GET DIAGNOSTICS count = ROW_COUNT;
  RETURN count;
EXCEPTION WHEN OTHERS THEN
  RETURN SQLSTATE || ' ' || replace(SQLERRM, current_setting('test.here'), '');
END $$;

-- Random transactions give the same results as on a heap table with a primary key.
CREATE FUNCTION random_statement() RETURNS text LANGUAGE sql AS $$
  SELECT format((ARRAY[
      'INSERT INTO T (id, ts, part) VALUES (%1$s, %2$s, %3$L)',
      'INSERT INTO T (id, ts, part) SELECT i, %2$s, %3$L FROM generate_series(%1$s, %1$s + 5) i ON CONFLICT DO NOTHING',
      'INSERT INTO T AS o (id, ts, part) VALUES (%1$s, %2$s, %3$L), (%1$s + 1, 0, %3$L) ON CONFLICT (id) DO UPDATE SET ts = o.ts + excluded.ts',
      'UPDATE T SET ts = ts + 1, note = ''n%2$s'' WHERE id %% 5 = %1$s %% 5',
      'UPDATE T SET ts = %2$s WHERE id = %1$s',
      'UPDATE T SET part = %3$L WHERE id = %1$s',
      'UPDATE T SET id = %2$s WHERE id = %1$s',
      'DELETE FROM T WHERE id BETWEEN %1$s AND %1$s + 2',
      'DELETE FROM T WHERE id = %1$s; INSERT INTO T (id, ts, part) VALUES (%1$s, -1, %3$L)',
      'UPDATE T SET note = ''lost''; SELECT 1 / 0'])[1 + floor(random() * 10)],
    floor(random() * 20), floor(random() * 20), (ARRAY['f/b', 'd/e', NULL])[1 + floor(random() * 3)])
$$;
CREATE PROCEDURE compare(t text, transactions int) LANGUAGE plpgsql AS $$
DECLARE
  statement text;
  ours text;
  theirs text;
BEGIN
  CALL map(t);
  EXECUTE format('CREATE TABLE twin AS SELECT id, ts, part, note FROM %I', t);
  ALTER TABLE twin ADD PRIMARY KEY (id), ALTER note SET DEFAULT 'new';
  PERFORM setseed(0.5);
  FOR i IN 1 .. transactions LOOP
    FOR j IN 0 .. i % 3 LOOP
      statement := random_statement();
      ours := left(result(replace(statement, ' T ', format(' %I ', t))), 5);
      theirs := left(result(replace(statement, ' T ', ' twin ')), 5);
      ASSERT ours = theirs, format('%s: %s instead of %s', statement, ours, theirs);
    END LOOP;
    COMMIT;
    ASSERT result(format('WITH ours AS (SELECT id, ts, part, note FROM %I)
      (TABLE ours EXCEPT ALL TABLE twin) UNION ALL (TABLE twin EXCEPT ALL TABLE ours)', t)) = '0', format('transaction %s', i);
  END LOOP;
  DROP TABLE twin;
END $$;
CALL compare('cow', 30);
CALL compare('event_time', 60);
-- A group cannot be rewritten while its compaction is pending.
\! rm "$HERE"/commit_time/.hoodie/*.compaction.*
CALL compare('commit_time', 40);
CALL compare('logs_only', 20);
CALL compare('partial', 20);

-- A merge-on-read table gets a log file, unless the ordering value would hide the change.
CREATE VIEW formats AS SELECT string_agg(file_format, ' ' ORDER BY file_format) FROM lake.files('event_time');
TRUNCATE event_time;
TABLE formats;
COPY event_time (id, ts, part) FROM STDIN;
1	10	a
2	10	a
3	10	a
\.
UPDATE event_time SET note = 'same' WHERE id = 1;
TABLE formats;
UPDATE event_time SET ts = 9 WHERE id = 1;
TABLE formats;
DELETE FROM event_time WHERE id = 2;
TABLE formats;
-- Inserting a deleted key again removes it from the old base file.
INSERT INTO event_time (id, ts, part) VALUES (2, 1, 'a');
TABLE formats;
SELECT lake.merge($$MERGE INTO event_time t USING (VALUES (1), (2), (4)) s(id) ON t.id = s.id
  WHEN MATCHED AND t.id = 1 THEN DELETE WHEN MATCHED THEN UPDATE SET ts = 2
  WHEN NOT MATCHED THEN INSERT (id, ts, part) VALUES (s.id, 4, 'x/é')$$);
-- Only the changed rows get a new commit time.
SELECT id, ts, _hoodie_record_key, _hoodie_partition_path, part,
  _hoodie_commit_time::bigint = (SELECT max(snapshot_id) FROM lake.snapshots('event_time')) FROM event_time ORDER BY id;

-- A log record would replace both rows of a key that a group has twice, however far apart they are.
\! mkdir -p "$HERE/twice/.hoodie/timeline" && chmod -R a+rwX "$HERE/twice"
\set properties :here '/twice/.hoodie/hoodie.properties'
COPY (SELECT 'hoodie.table.' || unnest(ARRAY['name=twice', 'version=8', 'type=MERGE_ON_READ', 'timeline.timezone=UTC',
  'recordkey.fields=id', 'precombine.field=ts', 'keygenerator.type=NON_PARTITION',
  'create.schema={"type": "record", "name": "t", "fields": [{"name": "id", "type": "int"}, {"name": "ts", "type": "int"}]}'])) TO :'properties';
CALL map('twice');
INSERT INTO twice (id, ts) VALUES (1, 1);
SELECT file_path AS base FROM lake.files('twice') \gset
CREATE TABLE twin AS SELECT (10001 + (g - 1) % 25000)::text AS _hoodie_record_key, 10001 + (g - 1) % 25000 AS id, g AS ts
  FROM generate_series(1, 25001) g;
\set export :here '/twice.parquet'
COPY twin TO :'export' (FORMAT parquet);
\setenv BASE :base
\! mv "$HERE/twice.parquet" "$BASE"
INSERT INTO twice (id, ts) VALUES (0, 0);
CREATE VIEW logs AS SELECT count(*) FROM lake.files('twice') WHERE file_format = 'LOG';
DELETE FROM twice WHERE id = 34000;
TABLE logs;
DELETE FROM twice WHERE id = 10001 AND ts = 1;
TABLE logs;
SELECT id, ts FROM (SELECT id, ts FROM twin EXCEPT ALL SELECT id, ts FROM twice) d ORDER BY id;
DROP TABLE twin;

-- Values that the table cannot hold
SELECT result('INSERT INTO event_time (id, ts, part) VALUES ' || v) FROM unnest(ARRAY[
  '(2, 1, NULL)', '(NULL, 1, NULL)', '(NULL, 1, NULL) ON CONFLICT DO NOTHING', '(9, NULL, NULL)', $$(9, 1, '')$$]) v;
SELECT result(s) FROM unnest(ARRAY['INSERT INTO event_time SELECT * FROM event_time',
  $$UPDATE event_time SET _hoodie_record_key = '7'$$, 'UPDATE event_time SET id = NULL',
  'UPDATE event_time SET _hoodie_is_deleted = true', $$UPDATE event_time SET point = '{"x": 1}'$$]) s;
CALL map('archived');
SELECT result(format('INSERT INTO archived (id, ts, part) VALUES (99, 1, %L)', p))
  FROM unnest(ARRAY['..', '.hoodie', 'a/../..', '/a', 'a/b/c', 'x/y', 'x/q=', '=x/y', 'x/' || repeat('y', 256)]) p;

-- A partition cannot lie within another.
INSERT INTO event_time (id, ts, part) VALUES (9, 1, '__HIVE_DEFAULT_PARTITION__/x');
INSERT INTO event_time (id, ts, part) VALUES (9, 1, 'a/z');
UPDATE event_time SET part = 'x' WHERE id = 2;
INSERT INTO event_time (id, ts, part) VALUES (8, 1, 'p'), (9, 1, 'p/q');

-- A declared key can include the partition, as in Hudi's default index.
CALL map('by_part', 'id bigint NOT NULL, ts bigint NOT NULL, part text NOT NULL', 'partial');
TRUNCATE by_part;
ALTER FOREIGN TABLE by_part OPTIONS (primary_key 'id, part');
SELECT result(format('INSERT INTO by_part VALUES (2, 1, %L)', p)) FROM unnest('{d/e, d/e, f/g}'::text[]) p;
ALTER FOREIGN TABLE by_part OPTIONS (SET primary_key 'id, ts');
CALL map('keyless', 'ts bigint', 'event_time');
DELETE FROM keyless;

-- Another session commits while a transaction is open.
\setenv PGDATABASE :DBNAME
SET lakefdw.write_lock = off;
TRUNCATE commit_time;
INSERT INTO commit_time (id, ts) VALUES (1, 1), (2, 1);
\set VERBOSITY sqlstate
BEGIN;
INSERT INTO commit_time (id, ts) VALUES (3, 1);
\! psql -Xqc 'INSERT INTO hudi_write.commit_time (id, ts) VALUES (3, 2)'
COMMIT;
BEGIN;
UPDATE commit_time SET ts = 3 WHERE id = 1;
\! psql -Xqc 'UPDATE hudi_write.commit_time SET ts = 4 WHERE id = 1'
COMMIT;
BEGIN;
UPDATE commit_time SET ts = ts + 1 WHERE id = 1;
INSERT INTO commit_time (id, ts) VALUES (4, 1);
\! psql -Xqc 'UPDATE hudi_write.commit_time SET ts = 6 WHERE id = 3'
UPDATE commit_time SET ts = ts + 1 WHERE id = 3;
\! psql -Xqc 'INSERT INTO hudi_write.commit_time (id, ts) VALUES (5, 1)'
COMMIT;
-- SERIALIZABLE prevents write skew between file groups.
BEGIN ISOLATION LEVEL SERIALIZABLE;
UPDATE commit_time SET ts = (SELECT sum(ts) FROM commit_time) WHERE id = 1;
\! psql -Xqc 'UPDATE hudi_write.commit_time SET ts = 2 WHERE id = 5'
COMMIT;
\set VERBOSITY default
SELECT id, ts FROM commit_time ORDER BY id;

-- Before table version 8, a commit can complete behind a later one.  Hiding its file makes it pending.
\! cp -a "$HERE/commit_time" "$HERE/late"
CALL map('late');
SELECT max(snapshot_id) AS earlier FROM lake.snapshots('late') \gset
INSERT INTO late (id, ts) VALUES (100, 1);
SELECT max(snapshot_id) AS late FROM lake.snapshots('late') \gset
INSERT INTO late (id, ts) VALUES (101, 1);
\setenv LATE :here/late/.hoodie/:late
\! mv "$LATE.deltacommit" "$HERE/hidden"
SELECT left(result(format('SELECT FROM lake.changes(NULL::late, %s)', :earlier)), 5), result(format('SELECT FROM lake.changes(NULL::late, %1$s, %1$s)', :earlier));
\set VERBOSITY sqlstate
BEGIN;
SELECT id FROM late WHERE id >= 100;
TRUNCATE late;
\! mv "$HERE/hidden" "$LATE.deltacommit"
COMMIT;
\set VERBOSITY default
SELECT ("row").id FROM lake.changes(NULL::late, :earlier) ORDER BY 1;

-- A commit takes only one lock.
CALL map('locked', 'id int', 'commit_time');
ALTER FOREIGN TABLE locked OPTIONS (SET lock_provider 'filesystem');
SELECT result('DELETE FROM commit_time WHERE id = 1; DELETE FROM locked WHERE id = 2');

-- More rows than fit in memory
SET lakefdw.write_memory = '1MB';
INSERT INTO commit_time (id, ts, note) SELECT i, 1, md5(i::text) FROM generate_series(10, 20009) i;
UPDATE commit_time SET ts = 2 WHERE id % 2 = 0 AND id >= 10;
SELECT count(*), sum(ts), count(DISTINCT _hoodie_commit_seqno) FROM commit_time WHERE note = md5(id::text);
RESET lakefdw.write_memory;

-- Features that prevent writing
CALL map('custom');
CALL map('dropped');
CALL map('unmoved');
SELECT left(result(format('INSERT INTO %s (id, ts) VALUES (99, 1)', t)), 100) FROM unnest('{custom, dropped, unmoved}'::text[]) t;
SELECT result(s) FROM unnest(ARRAY[$$SELECT lake.rewrite_data_files('cow')$$, $$SELECT lake.set_properties('cow', '{"a": "b"}')$$,
  $$SELECT lake.overwrite('cow', 'SELECT * FROM cow WHERE false', 'true')$$, $$SELECT lake.expire_snapshots('cow')$$,
  $$SELECT lake.create_branch('cow', 'b')$$, $$ALTER TABLE cow OPTIONS (sort_by 'id')$$, $$SELECT * FROM lake.table_health('cow')$$]) s;
SELECT lake.revert_snapshot('cow', 1);
SELECT lake.cherrypick_snapshot('cow', 1);
\! echo hoodie.table.cdc.enabled=true >> "$HERE"/cow/.hoodie/hoodie.properties
DELETE FROM cow;
\! echo hoodie.table.metadata.partitions=files,record_index >> "$HERE"/partial/.hoodie/hoodie.properties
DELETE FROM partial;
\! mkdir -p "$HERE"/logs_only/.hoodie/.bucket_index/consistent_hashing_metadata/a
DELETE FROM logs_only;

-- Commits record no role, so a revert by role must not take the table for undamaged.
CREATE SCHEMA hudi_job;
ALTER TABLE commit_time SET SCHEMA hudi_job;
SELECT clock_timestamp() AS evening, pg_sleep(0.01) \gset
DELETE FROM hudi_job.commit_time WHERE id = 10;
SELECT rel FROM lake.revert_schema('hudi_job', :'evening', committed_by => session_user);
ALTER TABLE hudi_job.commit_time SET SCHEMA hudi_write;
DROP SCHEMA hudi_job;

-- No staged file remains.
\! find "$HERE" -path '*/.lakefdw/*'
SET client_min_messages = warning;
DROP SCHEMA hudi_write CASCADE;
DROP SERVER hudi_write;

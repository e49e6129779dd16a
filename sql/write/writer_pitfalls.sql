-- Bugs that other Iceberg writers have had.  The numbers refer to the list in
-- test/README.md.
\getenv work LAKE_WORK
\! mkdir -m 777 "$LAKE_WORK/faults"
\set here :work '/faults'
CREATE SERVER faults_server FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here');
CREATE SCHEMA faults;
SET search_path = faults;
SET timezone = 'UTC';
\set SHOW_CONTEXT never
-- Creates lake table f.NAME and a foreign table for it.
CREATE PROCEDURE make(name text, columns text, options text DEFAULT '') LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('CREATE FOREIGN TABLE %1$I (%2$s) SERVER faults_server OPTIONS (namespace ''f'', "table" %1$L,
    create_if_missing ''true''%3$s)', name, columns, options);
END $$;
CREATE FUNCTION mode(mode text) RETURNS jsonb LANGUAGE sql AS
  $$SELECT jsonb_build_object('write.update.mode', mode, 'write.delete.mode', mode)$$;

-- 7: a row that moves to another partition is deleted from the old one
CALL make('moved', 'id int, p text', $$, partition_by 'p', properties '{"write.update.mode": "merge-on-read"}'$$);
INSERT INTO moved VALUES (1, 'a'), (2, 'a');
UPDATE moved SET p = 'b' WHERE id = 1;
SELECT * FROM moved ORDER BY id;
SELECT content, partition, record_count FROM lake.files('moved') ORDER BY content, partition->>'p';

-- 17: rewriting a data file applies its existing deletes
CALL make('both_modes', 'id int');
SELECT lake.set_properties('both_modes', mode('merge-on-read'));
INSERT INTO both_modes SELECT generate_series(1, 5);
DELETE FROM both_modes WHERE id = 1;
SELECT lake.set_properties('both_modes', mode('copy-on-write'));
DELETE FROM both_modes WHERE id = 2;
UPDATE both_modes SET id = 30 WHERE id = 3;
SELECT string_agg(id::text, ' ' ORDER BY id) FROM both_modes;
SELECT content, sum(record_count) FROM lake.files('both_modes') GROUP BY 1;

-- 19: each snapshot uses its own deletion vector, not the newest one
CALL make('vectors', 'id int', $$, format_version '3', properties '{"write.delete.mode": "merge-on-read"}'$$);
INSERT INTO vectors SELECT generate_series(0, 99);
DELETE FROM vectors WHERE id < 50;
DELETE FROM vectors WHERE id >= 80;
SELECT (SELECT count(id) FROM lake.at(NULL::vectors, snapshot => s.snapshot_id)) AS rows
FROM lake.snapshots('vectors') s ORDER BY committed_at;

-- 26: bounds exclude NaN, but conditions must still find it
CALL make('floats', 'id int, d float8, f float4');
INSERT INTO floats VALUES (1, 3, 3), (2, 'NaN', 'NaN'), (3, 3, -0.0);
INSERT INTO floats VALUES (4, 'NaN', 'NaN');
SELECT f.record_count, key, value->'nan_value_count' AS nans, value->'lower_bound' AS lower, value->'upper_bound' AS upper
FROM lake.files('floats') f, LATERAL jsonb_each(readable_metrics) WHERE key <> 'id' ORDER BY 1, 2;
SELECT id FROM floats WHERE d > 3 ORDER BY id;
SELECT id FROM floats WHERE d <> 3 ORDER BY id;
SELECT id FROM floats WHERE f = 0;

-- 28, 29: text bounds are truncated at character boundaries and never contain
-- a surrogate
CALL make('bounds', 'id int, t text COLLATE "C", x bytea');
INSERT INTO bounds VALUES (1, U&'aaaaaaaaaaaaaaa\2022 and more', decode(repeat('ff', 17), 'hex'));
INSERT INTO bounds VALUES (2, U&'aaaaaaaaaaaaaaa\D7FF and more', '\x00');
INSERT INTO bounds VALUES (3, repeat(U&'\+10FFFF', 17), NULL);
SELECT lower_bounds->>'2' AS lower, upper_bounds->>'2' AS upper, upper_bounds->>'3' AS upper_bytes FROM lake.files('bounds') ORDER BY lower_bounds->>'1';
SELECT (SELECT id FROM bounds WHERE t = U&'aaaaaaaaaaaaaaa\2022 and more') AS one, (SELECT id FROM bounds WHERE t = U&'aaaaaaaaaaaaaaa\D7FF and more') AS two,
  (SELECT id FROM bounds WHERE t = repeat(U&'\+10FFFF', 17)) AS three, (SELECT id FROM bounds WHERE x = decode(repeat('ff', 17), 'hex')) AS bytes;

-- 31, 32, 34: partition values for negative numbers, zero, '' and NULL
CALL make('truncated', 'v int', $$, partition_by 'truncate(10, v)'$$);
INSERT INTO truncated VALUES (-1), (-4), (-10), (-11), (0), (9), (NULL);
SELECT partition, record_count FROM lake.files('truncated') ORDER BY (partition->>'v_trunc')::int;
SELECT count(*) FROM truncated WHERE v < 0 AND v > -11;
CALL make('buckets', 'd numeric(5,2), i int, t text COLLATE "C"', $$, partition_by 'bucket(16, d), bucket(16, i), bucket(16, t)'$$);
INSERT INTO buckets VALUES (-1.28, 0, ''), (-327.68, 0, ''), (0, NULL, ''), (1.28, 0, NULL);
SELECT partition FROM lake.files('buckets') ORDER BY partition::text;
-- A truncated value that exceeds the decimal's precision is rejected.
CALL make('digits', 'd numeric(4,2)', $$, partition_by 'truncate(2000, d)'$$);
INSERT INTO digits VALUES (-99.99);
INSERT INTO digits VALUES (-79.99);
SELECT partition FROM lake.files('digits');
SELECT d FROM buckets WHERE d = -1.28 OR d = -327.68 ORDER BY d;

-- 41: decimal bounds use signed comparison
CALL make('decimals', 'v numeric(4,0), w numeric(30,0)');
INSERT INTO decimals VALUES (-5, -5), (0, 0), (12, 12);
SELECT readable_metrics->'v'->>'lower_bound' AS lower, readable_metrics->'w'->>'upper_bound' AS upper FROM lake.files('decimals');
SELECT * FROM decimals WHERE v = -5 AND w < 0;

-- 58: the first INSERT creates a snapshot without a parent
CALL make('first', 'id int');
SELECT count(*) FROM first;
INSERT INTO first VALUES (1);
SELECT parent_id, operation FROM lake.snapshots('first');

-- 62, 64, 91: partition values are escaped in paths, but not in metadata
CALL make('plain_values', '"da#a" text, "my str/x" text', $$, partition_by '"da#a", "my str/x"'$$);
INSERT INTO plain_values SELECT v, v FROM unnest(ARRAY['11/12/13', 'a=b', 'a b', '%2F', U&'caf\00E9', '', NULL, '..', '#?&']) v;
SELECT partition FROM lake.files('plain_values') ORDER BY partition::text COLLATE "C";
SELECT count(*) FROM plain_values a JOIN plain_values b USING ("da#a");
SELECT "my str/x" FROM plain_values WHERE "da#a" = '%2F' OR "da#a" = '' OR "da#a" IS NULL ORDER BY 1;
SELECT substr(file_path, length(:'here') + 2) ~ '^f/plain_values-[0-9a-f]+/data/[A-Za-z0-9=%+._-]+/[A-Za-z0-9=%+._-]+/[^/]+$' AS encoded, count(*) FROM lake.files('plain_values') GROUP BY 1;

-- 67: deleting all rows of a file does not leave an empty file
CALL make('emptied', 'k int', $$, properties '{"write.delete.mode": "copy-on-write"}'$$);
INSERT INTO emptied VALUES (1), (2), (3);
INSERT INTO emptied VALUES (4);
DELETE FROM emptied WHERE k IN (1, 2, 3) AND k + 0 < 4;
SELECT count(*), sum(record_count) FROM lake.files('emptied');
SELECT operation, summary->'deleted-data-files' AS deleted_files, summary->'added-data-files' AS added_files, summary->'deleted-records' AS deleted
FROM lake.snapshots('emptied') ORDER BY committed_at DESC LIMIT 1;

-- 68: updating one row in a table partitioned by a transform
CALL make('days', 'k int, ts timestamp, v text', $$, partition_by 'day(ts)'$$);
INSERT INTO days VALUES (1, '2026-01-01 10:00', 'a'), (2, '2026-01-01 11:00', 'b'), (3, '2026-01-02 10:00', 'c');
UPDATE days SET v = 'new' WHERE k = 1 AND ts = '2026-01-01 10:00';
SELECT * FROM days ORDER BY k;

-- 80: the files listed in the metadata log are not deleted
CALL make('retained', 'id int', $$, properties '{"lakefdw.metadata.previous-versions-max": "1", "write.metadata.delete-after-commit.enabled": "true"}'$$);
DO $$ BEGIN FOR i IN 1..5 LOOP INSERT INTO retained VALUES (i); COMMIT; END LOOP; END $$;
SELECT count(*), count(pg_stat_file(file)) FROM lake.metadata_log_entries('retained');
SELECT count(*) FROM retained;
SELECT count(*) FROM lake.snapshots('retained') s, LATERAL (SELECT count(id) FROM lake.at(NULL::retained, snapshot => s.snapshot_id)) c;

-- 82: timetz has no Iceberg equivalent and is stored as a string, with its zone
CALL make('zoned', 't timetz');
INSERT INTO zoned VALUES ('01:02+05:30');
TABLE zoned;

-- A partition value may look like a path that leaves the warehouse.
CALL make('requests', 'path text', $$, partition_by 'path'$$);
INSERT INTO requests VALUES ('/../../../../../../../../etc/passwd'), ('..'), ('%2e%2e%2f..%2f..%2fx'), ('/../../metadata');
SELECT path FROM requests ORDER BY path COLLATE "C";

SET client_min_messages = error;
DROP SCHEMA faults CASCADE;
DROP SERVER faults_server CASCADE;
DELETE FROM lake.iceberg_tables WHERE table_namespace = 'f';
DELETE FROM lake.iceberg_namespace_properties WHERE namespace = 'f';

-- Delta tables with a change data feed, deletion vectors, constraints and column mapping
\getenv srcdir PG_ABS_SRCDIR
\set name delta_changes
\i :srcdir/sql/include/delta.psql
\set location :here /t
\setenv PGDATABASE :DBNAME
CREATE FOREIGN TABLE t (id int, v text, p int) SERVER delta_changes OPTIONS (format 'delta', location :'location', create_if_missing 'true',
  partition_by 'p', properties '{"delta.enableChangeDataFeed": "true", "delta.enableDeletionVectors": "true", "delta.checkpointInterval": "3",
  "delta.columnMapping.mode": "name"}');
-- The kinds of actions in the latest version, and its change data
CREATE FUNCTION latest() RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE
  version int := max(snapshot_id) FROM lake.snapshots('t');
  path text;
BEGIN
  RETURN NEXT string_agg(key || coalesce(':' || (value #>> '{deletionVector, cardinality}'), ''), ' ' ORDER BY key, value #>> '{deletionVector, cardinality}')
    FROM actions('t', version) a, jsonb_each(a) WHERE key <> 'commitInfo';
  CREATE TEMP TABLE feed (id int, v text, _change_type text);
  FOR path IN SELECT a #>> '{cdc, path}' FROM actions('t', version) a WHERE a ? 'cdc' LOOP
    CALL map('part', 't/' || path);
    EXECUTE 'INSERT INTO feed SELECT a, b, d FROM part p(a, b, c, d)';
    DROP FOREIGN TABLE part;
  END LOOP;
  RETURN QUERY SELECT concat_ws(' ', _change_type, count(*), min(id), max(id), left(min(v), 9)) FROM feed GROUP BY _change_type ORDER BY 1;
  DROP TABLE feed;
END $$;
INSERT INTO t SELECT g, 'a', g % 2 FROM generate_series(1, 10) g;
SELECT latest();
DELETE FROM t WHERE id = 1;
SELECT latest();
-- The feed has the net effect of a transaction.
BEGIN;
UPDATE t SET v = 'b' WHERE id IN (3, 5);
UPDATE t SET v = 'c', p = 7 WHERE id = 3;
DELETE FROM t WHERE id = 5;
INSERT INTO t VALUES (11, 'new', 0), (12, 'gone', 0);
UPDATE t SET v = 'newer' WHERE id = 11;
DELETE FROM t WHERE id = 12;
SAVEPOINT s;
UPDATE t SET v = 'undone';
ROLLBACK TO s;
COMMIT;
SELECT latest();
SELECT * FROM lake.merge($$MERGE INTO t USING (VALUES (2), (4), (20)) s(id) ON t.id = s.id WHEN MATCHED AND s.id = 2 THEN DELETE
  WHEN MATCHED THEN UPDATE SET v = 'merged' WHEN NOT MATCHED THEN INSERT VALUES (s.id, 'merged', 0)$$);
SELECT latest();
SELECT count(*) FROM lake.revert_snapshot('t', 4);
SELECT latest();
-- A compaction leaves the change data of another step valid, but a second change of rows does not.
BEGIN;
DELETE FROM t WHERE id = 6;
SELECT count(*) FROM lake.rewrite_data_files('t', options => '{"rewrite-all": true}');
COMMIT;
SELECT latest();
BEGIN;
DELETE FROM t WHERE id = 8;
SELECT lake.set_properties('t', '{"delta.checkpointInterval": "4"}');
DELETE FROM t WHERE id = 10;
COMMIT;
SELECT latest();
-- Pre-images are followed through a concurrent compaction.
BEGIN;
UPDATE t SET v = 'moved' WHERE id = 7;
\! psql -XAtc "SELECT count(*) FROM lake.rewrite_data_files('delta_changes.t', options => '{\"rewrite-all\": true}')"
COMMIT;
SELECT latest();
-- Two writers cannot both replace a file's vector, but a compaction carries one over.
INSERT INTO t SELECT g, 'a', 8 FROM generate_series(51, 56) g;
BEGIN ISOLATION LEVEL REPEATABLE READ;
SELECT count(*) FROM t WHERE p = 8;
\! psql -XAtc "DELETE FROM delta_changes.t WHERE id = 51"
\set VERBOSITY sqlstate
DELETE FROM t WHERE id = 52;
COMMIT;
\set VERBOSITY default
BEGIN;
SELECT count(*) FROM lake.rewrite_data_files('t', options => '{"rewrite-all": true}');
\! psql -XAtc "DELETE FROM delta_changes.t WHERE id = 53"
COMMIT;
SELECT latest(), (SELECT array_agg(id ORDER BY id) FROM t WHERE p = 8);
DELETE FROM t WHERE p = 8;
-- Spilled rows remember whether they were updated.
INSERT INTO t SELECT g, repeat('x', 200), 9 FROM generate_series(101, 20100) g;
SET lakefdw.write_memory = '4MB';
BEGIN;
UPDATE t SET v = 'y' || v WHERE id > 200;
INSERT INTO t SELECT g, repeat('x', 200), 9 FROM generate_series(30001, 40000) g;
UPDATE t SET v = 'z' || v WHERE id > 200;
DELETE FROM t WHERE id BETWEEN 201 AND 300;
COMMIT;
RESET lakefdw.write_memory;
SELECT latest();
DELETE FROM t WHERE p = 9;
SELECT * FROM t ORDER BY id;

-- Constraints
SELECT c, attempt(format('SELECT lake.set_properties(''t'', %L)', jsonb_build_object('delta.constraints.c', c)))
FROM unnest(ARRAY['id > 2', 'id / 2 > 0', 'id * 2147483647 > 0', 'id % 0 = 0', 'id - 1 > -2 * id % 2']) c;
-- The rows of this transaction and of concurrent ones count too.
BEGIN;
INSERT INTO t VALUES (99);
SELECT FROM lake.set_properties('t', '{"delta.constraints.d": "id < 99"}');
ROLLBACK;
BEGIN;
SELECT FROM lake.set_properties('t', '{"delta.constraints.d": "id < 99"}');
\! psql -XAtc "INSERT INTO delta_changes.t VALUES (99)"
\set VERBOSITY sqlstate
COMMIT;
\set VERBOSITY default
DELETE FROM t WHERE id = 99;
-- Changes the original metadata, as another engine would.
CREATE PROCEDURE redefine(path text[], value text) LANGUAGE sql AS $$
  SELECT put_file(log_file('t', (SELECT max(substr(f, 1, 20)::int) + 1 FROM pg_ls_dir(here('t/_delta_log')) f WHERE f ~ '^[0-9]+.json')),
                  convert_to(jsonb_set(a, '{metaData}' || path, to_jsonb(value))::text, 'UTF8'))
    FROM actions('t', 0) a WHERE a ? 'metaData'$$;
CREATE FUNCTION constrain(condition text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  CALL redefine('{configuration, delta.constraints.c}', condition);
  RETURN try($i$INSERT INTO t VALUES (1, 'a')$i$);
END $$;
SELECT constrain('id > 2');
SELECT constrain('pg_sleep(9) IS NULL');
SELECT constrain($$v = 'a\'$$);
SELECT constrain($$id = '1'$$);
SELECT constrain('id > --1');
SELECT constrain(repeat('(', 300));
SELECT constrain('abs(id) > 0');
SELECT try('UPDATE t SET p = 1'), try('DELETE FROM t WHERE id = 2'), try('ALTER TABLE t DROP id'), try('ALTER TABLE t DROP v');
SELECT constrain('id < 15 AND length(`V`) > 0');
SELECT attempt(s) FROM unnest(ARRAY[$$INSERT INTO t VALUES (15, 'a')$$, 'INSERT INTO t VALUES (1)', $$UPDATE t SET v = ''$$,
  $$SELECT lake.rollback_to_snapshot('t', 4)$$, $$SELECT lake.revert_snapshot('t', 17)$$, $$INSERT INTO t VALUES (14, 'a')$$]) s;
SELECT a #>> '{metaData, schemaString}' AS schema FROM actions('t', 0) a WHERE a ? 'metaData' \gset
CALL redefine('{schemaString}', jsonb_set(:'schema', '{fields, 0, metadata, delta.invariants}',
                                          to_jsonb('{"expression": {"expression": "id <> 13"}}'::text))::text);
SELECT try('INSERT INTO t VALUES (13)'), try('INSERT INTO t VALUES (15)');
-- A later statement must not carry unchecked rows past a new constraint.
BEGIN;
INSERT INTO t VALUES (0, 'a');
CALL redefine('{configuration, delta.constraints.d}', 'id > 0');
\set VERBOSITY sqlstate
UPDATE t SET v = 'b' WHERE id = 14;
\set VERBOSITY default
ROLLBACK;

-- Dropping and renaming columns
SELECT attempt('ALTER TABLE t ' || s) FROM unnest(ARRAY['RENAME id TO k', 'DROP id', 'ALTER id TYPE bigint', 'DROP p', 'RENAME v TO "ID"',
  'RENAME v TO _change_type', 'RENAME p TO q', 'DROP v', 'ADD v text']) s;
UPDATE t SET v = 'again' WHERE id = 9;
SELECT * FROM t ORDER BY id;
SET client_min_messages = warning;
DROP SCHEMA delta_changes CASCADE;
DROP SERVER delta_changes;

-- Verifying a Delta log against Parquet footers and checksum files
\getenv srcdir PG_ABS_SRCDIR
\set name delta_verify
\i :srcdir/sql/include/delta.psql
SET client_min_messages = warning;
-- Creates a table whose versions 1 and 2 add three rows each.
CREATE PROCEDURE create_delta(name text) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('CREATE FOREIGN TABLE %I (id int, p int) SERVER delta_verify
    OPTIONS (format ''delta'', location %L, create_if_missing ''true'', partition_by ''p'')', name, here(name));
  FOR p IN 1 .. 2 LOOP
    COMMIT;
    EXECUTE format('INSERT INTO %I SELECT generate_series(1, 3), %s', name, p);
  END LOOP;
END $$;
CREATE FUNCTION added(name text, version int) RETURNS jsonb LANGUAGE sql
  RETURN (SELECT a FROM actions(name, version) a WHERE a ? 'add');
-- Commits a version that changes the row count of the second file.
CREATE PROCEDURE miscount(name text, version int, rows bigint) LANGUAGE sql AS $$
  CALL commit_as(name, version, jsonb_set(added(name, 2), '{add, stats}',
    to_jsonb(jsonb_set((added(name, 2) #>> '{add, stats}')::jsonb, '{numRecords}', to_jsonb(rows))::text)))
$$;
-- Returns the first value of a query, or the number of rows changed, and rolls back.
CREATE FUNCTION outcome(statement text, max_files int DEFAULT 1000) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  result text;
BEGIN
  PERFORM set_config('lakefdw.max_verified_files', max_files::text, true);
  IF statement ~ '^SELECT' THEN
    EXECUTE statement INTO result;
  ELSE
    EXECUTE statement;
    GET DIAGNOSTICS result = ROW_COUNT;
  END IF;
  RAISE '%', result;
EXCEPTION WHEN raise_exception THEN RETURN SQLERRM;
WHEN OTHERS THEN RETURN SQLSTATE;
END $$;

-- A wrong count, with no limit, with limits at and below the number of files, and without verification
CALL create_delta('t');
CALL miscount('t', 3, 70);
SELECT regexp_replace(try('SELECT count(*) FROM t'), '".*"', 'FILE');
SELECT s, outcome(s, -1), outcome(s, 2), outcome(s, 1), outcome(s, 0) FROM unnest(ARRAY[
  'SELECT count(*) FROM t',
  'SELECT count(*) FROM (SELECT FROM t LIMIT 50) s',
  'SELECT sum(id) FROM t',
  'SELECT max(id) FROM t WHERE p = 2',
  'SELECT count(*) FROM t WHERE p = 1',
  'SELECT count(*) FROM lake.at(NULL::t, 2)',
  'DELETE FROM t',
  'DELETE FROM t WHERE p = 2',
  'DELETE FROM t WHERE random() < 2',
  'UPDATE t SET id = 0',
  'SELECT rows_removed FROM lake.revert_snapshot(''t'', 2)',
  'TRUNCATE t']) s;
BEGIN;
SET LOCAL min_parallel_table_scan_size = 0;
SET LOCAL parallel_setup_cost = 0;
SET LOCAL parallel_tuple_cost = 0;
\set VERBOSITY sqlstate
SELECT count(*) FROM t WHERE random() < 2;
\set VERBOSITY default
ROLLBACK;
CALL commit_as('t', 4, jsonb_build_object('remove', added('t', 2) -> 'add'));
SELECT outcome(s), outcome(s, 0) FROM CAST('SELECT count(*) FROM lake.changes(NULL::t, 3, 4)' AS text) s;

-- A count of zero neither hides a file from a condition nor saves it from DELETE.
CALL miscount('t', 5, 0);
SELECT s, outcome(s, 1) FROM unnest(ARRAY[
  'SELECT count(*) FROM t', 'SELECT count(*) FROM t WHERE id = 2', 'DELETE FROM t']) s;
SELECT outcome('SELECT count(*) FROM t WHERE id = 2', 0);

-- No memory is allocated for the rows of a huge count before it is verified.
CALL miscount('t', 6, 60000000000000);
SELECT outcome('DELETE FROM t', 1);

-- A statement can change many files without statistics.  These are copies of one file.
CALL create_delta('unknown');
\! cd "$HERE"/unknown && umask 022 && seq 1100 | xargs -n 100 sh -c 'cat p=1/* | tee "$@" >/dev/null' sh
SELECT array_agg(jsonb_build_object('add', (a -> 'add') - 'stats' || jsonb_build_object('path', n::text))) AS copies
  FROM added('unknown', 1) a, generate_series(1, 1100) n \gset
SELECT lo_from_bytea(0, convert_to(array_to_string(:'copies'::jsonb[], E'\n'), 'UTF8')) AS commit \gset
SELECT lo_export(:commit, log_file('unknown', 3)), lo_unlink(:commit);
SELECT outcome('SELECT count(*) FROM unknown'), outcome('UPDATE unknown SET id = 0 WHERE id = 2');

-- A vacuumed file
CALL create_delta('vacuumed');
\! rm -r "$HERE"/vacuumed/p=1
SELECT s, outcome(s), outcome(s, 0) FROM unnest(ARRAY['SELECT count(*) FROM vacuumed', 'DELETE FROM vacuumed WHERE p = 1']) s;

-- Checksum files.  Each call commits an empty version with the given one.
CALL create_delta('summed');
CREATE SEQUENCE versions START 3;
CREATE FUNCTION with_checksum(checksum text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  version int := nextval('versions');
BEGIN
  CALL commit_as('summed', version, '{"commitInfo": {"txnId": "ours"}}');
  PERFORM put_file(replace(log_file('summed', version), '.json', '.crc'), checksum::bytea);
  RETURN regexp_replace(try('SELECT count(*) FROM summed'), '\d+ instead of 1$', 'N instead of 1');
END $$;
SELECT with_checksum(format('{"numFiles": 2, "tableSizeBytes": %s, "numDeletedRecordsOpt": 0}',
  (added('summed', 1) #> '{add, size}')::int + (added('summed', 2) #> '{add, size}')::int));
SELECT with_checksum('{"numFiles": 3}');
SELECT try('INSERT INTO summed VALUES (1, 1)');
SELECT with_checksum('{"txnId": "ours", "numFiles": 2, "tableSizeBytes": 1}');
SELECT with_checksum('{"numFiles": 2, "numDeletedRecordsOpt": 4}');
SELECT with_checksum('{"txnId": "theirs", "numFiles": 3}');
SELECT with_checksum('{"numFiles": 3, "tableSi');
SELECT with_checksum('{"numFiles": null}');
SELECT with_checksum('');
SELECT outcome(format('SELECT count(*) FROM lake.at(NULL::summed, %s)', v)) FROM generate_series(3, 4) v;

-- A list of files that exceeds the cache is read only when it is needed.
CALL create_delta('large');
SELECT put_file(log_file('large', 3), convert_to(string_agg(jsonb_set(jsonb_set(added('large', 2),
  '{add, path}', to_jsonb('absent' || i)), '{add, partitionValues, p}', '"9"')::text, E'\n'), 'UTF8')) FROM generate_series(1, 5000) i;
SET lakefdw.metadata_cache = '1MB';
INSERT INTO large VALUES (0, 1);
INSERT INTO large VALUES (4, 1);
-- The cached version has all that an INSERT needs.
\! mv "$HERE"/large/_delta_log/*3.json "$HERE"/saved.json
INSERT INTO large VALUES (5, 1);
SELECT outcome('SELECT count(*) FROM large WHERE p < 9');
\! mv "$HERE"/saved.json "$HERE"/large/_delta_log/00000000000000000003.json
BEGIN;
INSERT INTO large VALUES (6, 1);
SELECT lake.set_properties('large', '{"a": "b"}');
DELETE FROM large WHERE p = 1 AND id = 1;
COMMIT;
SELECT array_agg(id ORDER BY id) FROM large WHERE p = 1;
SELECT count(*) FROM lake.files('large');
TRUNCATE large;
SELECT count(*) FROM actions('large', 8) a WHERE a ? 'remove';
SELECT FROM lake.rollback_to_snapshot('large', 2);
SELECT count(*), sum(id) FROM large;
RESET lakefdw.metadata_cache;

-- A list that fits is brought up to date from the new commits, however many INSERTs did without it.
SELECT FROM lake.set_properties('large', '{"delta.checkpointInterval": "100"}');
SELECT put_file(log_file('large', 11), pg_read_binary_file(log_file('large', 3)));
INSERT INTO large VALUES (0, 8);
SELECT count(*), lake.table_size('large') = sum(file_size_in_bytes) FROM lake.files('large');
\! mv "$HERE"/large/_delta_log/*11.json "$HERE"/saved.json
SELECT format('INSERT INTO large VALUES (%s, 8)', i) FROM generate_series(1, 5) i \gexec
SELECT sum(id) FROM large WHERE p = 8;

DROP SCHEMA delta_verify CASCADE;
DROP SERVER delta_verify;

-- Delta logs with wrong or missing row counts, and with more files than the cache holds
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
CREATE FUNCTION outcome(statement text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  result text;
BEGIN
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

-- A wrong count does not keep the rows from being read, but it would give them wrong row numbers.
CALL create_delta('t');
CALL miscount('t', 3, 70);
SELECT outcome('SELECT sum(id) FROM t'), outcome('UPDATE t SET id = 0');

-- No memory is allocated for the rows of a huge count before it is verified.
CALL miscount('t', 4, 60000000000000);
SELECT outcome('DELETE FROM t');

-- A statement can change many files without statistics.  These are copies of one file.
CALL create_delta('unknown');
\! cd "$HERE"/unknown && umask 022 && seq 1100 | xargs -n 100 sh -c 'cat p=1/* | tee "$@" >/dev/null' sh
SELECT array_agg(jsonb_build_object('add', (a -> 'add') - 'stats' || jsonb_build_object('path', n::text))) AS copies
  FROM added('unknown', 1) a, generate_series(1, 1100) n \gset
SELECT lo_from_bytea(0, convert_to(array_to_string(:'copies'::jsonb[], E'\n'), 'UTF8')) AS commit \gset
SELECT lo_export(:commit, log_file('unknown', 3)), lo_unlink(:commit);
SELECT outcome('SELECT count(*) FROM unknown'), outcome('UPDATE unknown SET id = 0 WHERE id = 2');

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

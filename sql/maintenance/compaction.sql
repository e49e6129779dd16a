-- lake.rewrite_data_files() and lake.rewrite_position_delete_files().
-- test/tap/56*_compaction_*.pl cover concurrency and faults.
\getenv work LAKE_WORK
\set here :work '/compaction'
CREATE SERVER compaction FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'compaction');
CREATE SCHEMA compaction;
SET search_path = compaction;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on

-- Creates a table with six commits of 100 rows.
CREATE PROCEDURE fill(name text, options text) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('CREATE FOREIGN TABLE %1$I (id int, p int, t text, a numeric(9,2)[]) SERVER compaction
    OPTIONS (namespace ''n'', "table" %1$L, create_if_missing ''true'', %2$s)', name, options);
  FOR i IN 0..5 LOOP
    EXECUTE format('INSERT INTO %I SELECT g, nullif(g %% 2, 0), md5(g::text), ARRAY[g, NULL]
      FROM generate_series($1, $1 + 99) g', name) USING i * 100;
    COMMIT;
  END LOOP;
END $$;
CREATE FUNCTION digest(rel regclass, OUT result text) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('SELECT md5(string_agg(r::text, '' '' ORDER BY r::text)) FROM %s r', rel) INTO result;
END $$;
CREATE FUNCTION files(rel regclass) RETURNS text LANGUAGE sql AS $$
  SELECT format('%s data and %s delete files', count(*) FILTER (WHERE content = 0), count(*) FILTER (WHERE content > 0))
  FROM lake.files(rel)
$$;
-- These two rewrite a table and check that its rows are unchanged.
CREATE FUNCTION compact(rel regclass, options jsonb = '{}', sort_order text = NULL, condition text = NULL)
RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  before text := digest(rel);
  r record := lake.rewrite_data_files(rel, CASE WHEN sort_order IS NULL THEN 'binpack' ELSE 'sort' END,
                                      nullif(sort_order, ''), options, condition);
BEGIN
  ASSERT digest(rel) IS NOT DISTINCT FROM before;
  RETURN format('%s into %s, %s delete files removed; now %s', r.rewritten_data_files_count,
                r.added_data_files_count, r.removed_delete_files_count, files(rel));
END $$;
CREATE FUNCTION merge_deletes(rel regclass, options jsonb = '{}') RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  before text := digest(rel);
  r record := lake.rewrite_position_delete_files(rel, options);
BEGIN
  ASSERT digest(rel) IS NOT DISTINCT FROM before;
  RETURN format('%s into %s; now %s', r.rewritten_delete_files_count, r.added_delete_files_count, files(rel));
END $$;

-- Every format version.  A second call has nothing to do and adds no snapshot.
CALL fill('v1', $$format_version '1'$$);
CALL fill('v2', $$format_version '2'$$);
CALL fill('v3', $$format_version '3'$$);
UPDATE v2 SET t = 'new' WHERE id IN (5, 105);
UPDATE v3 SET t = 'new' WHERE id IN (5, 105);
ALTER FOREIGN TABLE v3 ADD _row_id bigint, ADD _last_updated_sequence_number bigint;
SELECT compact('v1') UNION ALL SELECT compact('v2') UNION ALL SELECT compact('v3');
SELECT compact('v2');
SELECT operation, count(*) FROM lake.snapshots('v2') GROUP BY 1 ORDER BY 1;
SELECT summary->>'total-records', summary->>'total-position-deletes' FROM lake.snapshots('v2') WHERE operation = 'replace';
SELECT sequence_number, file_sequence_number FROM lake.entries('v2') WHERE status = 1;
SELECT id, _row_id, _last_updated_sequence_number FROM v3 WHERE id IN (4, 5, 599) ORDER BY id;
SELECT compact('v2', '{"rewrite-all": true, "use-starting-sequence-number": "false"}');
SELECT sequence_number, file_sequence_number FROM lake.entries('v2') WHERE status = 1;

-- Sorting
SELECT compact('v3', '{"rewrite-all": true}', 'p NULLS FIRST, id DESC');
SELECT array(SELECT id FROM v3 LIMIT 4);
SELECT compact('v3', '{"rewrite-all": true}', 'zorder(id, t)');
CALL fill('sorted', $$sort_by 'id DESC'$$);
SELECT compact('sorted', sort_order => '');
SELECT array(SELECT id FROM sorted LIMIT 4), sort_order_id FROM lake.files('sorted');

-- Selecting files.  Rolling back to a savepoint undoes a rewrite.
CALL fill('parts', $$partition_by 'p'$$);
BEGIN;
SAVEPOINT s;
SELECT compact('parts', '{"min-input-files": 7}');
SELECT compact('parts', '{"min-file-size-bytes": 10}');
SELECT compact('parts', condition => 'false');
SELECT compact('parts', condition => 'p IS NULL AND id > 150 + 0 * length(now()::text)');
ROLLBACK TO s;
SELECT compact('parts', '{"max-file-group-input-files": 3, "min-input-files": 2}');
ROLLBACK TO s;
SELECT compact('parts', '{"max-file-group-size-bytes": 1, "rewrite-all": true}');
ROLLBACK TO s;
INSERT INTO parts VALUES (1000, 1);
SELECT compact('parts', '{"max-files-to-rewrite": 7, "rewrite-job-order": "files-desc"}');
ROLLBACK TO s;
INSERT INTO parts VALUES (1000, 1);
SELECT compact('parts', '{"max-files-to-rewrite": 7, "rewrite-job-order": "files-asc"}');
ROLLBACK TO s;
COMMIT;
SELECT files('parts');

-- Pending changes before and after, and an open cursor
BEGIN;
DELETE FROM parts WHERE id = 1;
DECLARE c CURSOR FOR SELECT count(*) FROM parts;
SELECT compact('parts');
DELETE FROM parts WHERE id = 2;
FETCH c;
COMMIT;
SELECT count(*), files('parts') FROM parts;

-- Thresholds for deletes
SELECT compact('parts');
SELECT compact('parts', '{"delete-file-threshold": 1}');
DELETE FROM parts WHERE p = 1 AND id < 200;
SELECT compact('parts', '{"delete-ratio-threshold": 0.5}');
SELECT compact('parts');

-- A large file is split into files that need no further rewrite.
INSERT INTO v1 SELECT g, g, repeat('x', 50) || g FROM generate_series(1, 60000) g;
SELECT added_data_files_count > 2 FROM lake.rewrite_data_files('v1', options => '{"target-file-size-bytes": 70000}');
SELECT * FROM lake.rewrite_data_files('v1', options => '{"target-file-size-bytes": 70000}');

-- Position delete files, for each data file or for each partition
CALL fill('by_file', $$properties '{"write.delete.granularity": "file"}'$$);
CALL fill('shared', $$properties '{"write.delete.granularity": "partition"}'$$);
DO $$BEGIN
  FOR i IN 1..5 LOOP
    DELETE FROM by_file WHERE id IN (i, 100 + i);
    DELETE FROM shared WHERE id IN (i, 100 + i);
    COMMIT;
  END LOOP;
END $$;
SELECT merge_deletes('by_file', '{"min-input-files": 11}');
SELECT merge_deletes('by_file');
SELECT merge_deletes('by_file', '{"min-input-files": 1}');
SELECT DISTINCT sequence_number, file_sequence_number FROM lake.entries('by_file') WHERE status = 1 AND data_file->>'content' = '1';
-- A delete file stays while another data file needs it.
SELECT compact('shared', '{"rewrite-all": true}', condition => 'id < 100');
SELECT merge_deletes('shared');
SELECT record_count FROM lake.delete_files('shared');

-- Copy-on-write leaves a dangling delete file.
SELECT lake.set_properties('by_file', '{"write.delete.mode": "copy-on-write"}');
DELETE FROM by_file WHERE id = 150;
SELECT compact('by_file', '{"min-input-files": 9, "remove-dangling-deletes": false}');
SELECT compact('by_file', '{"min-input-files": 9}');
TRUNCATE by_file;
SELECT compact('by_file'), merge_deletes('by_file');

-- Invalid arguments
CREATE FUNCTION error_of(arguments text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('SELECT lake.rewrite_data_files(''shared'', %s)', arguments);
  RETURN 'no error';
EXCEPTION WHEN OTHERS THEN
  RETURN SQLSTATE || ' ' || SQLERRM;
END $$;
SELECT error_of(format('options => %L', o)) FROM jsonb_array_elements('[[], {"typo": 1}, {"rewrite-all": 1},
  {"min-input-files": 0}, {"min-input-files": null}, {"target-file-size-bytes": "1MB"}, {"target-file-size-bytes": 1e30},
  {"min-file-size-bytes": 1e10}, {"max-file-size-bytes": 5}, {"delete-ratio-threshold": "NaN"},
  {"rewrite-job-order": "x"}, {"output-spec-id": 4}, {"partial-progress.enabled": true}]') o;
SELECT error_of(a) FROM unnest(ARRAY[$$'zorder'$$, $$'sort'$$, $$'binpack', 'id'$$, $$'sort', 'missing'$$]) a;
SELECT error_of(format('"where" => %L', w)) FROM unnest(ARRAY['', 'id', 'missing = 1', 'true; SELECT 1', 'true FROM v1',
  'id = (SELECT 1)', 'id = $1', 'count(*) = 1', 'id % 2 = 0', 'id < random()', 'shared IS NULL', 'tableoid = 1', '*']) w;
SELECT lake.rewrite_position_delete_files('shared', '{"delete-file-threshold": 1}');
SELECT lake.rewrite_data_files(NULL);
BEGIN READ ONLY;
SELECT lake.rewrite_data_files('shared');
ROLLBACK;
BEGIN;
CREATE ROLE regress_compactor;
GRANT USAGE ON SCHEMA compaction TO regress_compactor;
GRANT SELECT, INSERT, UPDATE, DELETE, TRUNCATE ON shared TO regress_compactor;
SET ROLE regress_compactor;
SELECT lake.rewrite_data_files('shared');
ROLLBACK;
SELECT files('shared');

SET client_min_messages = warning;
DROP SCHEMA compaction CASCADE;
DROP SERVER compaction;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'compaction';

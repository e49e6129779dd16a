-- Reading Delta Lake tables; test/interop/write_delta.py wrote them.
\getenv srcdir PG_ABS_SRCDIR
\set name delta
\i :srcdir/sql/include/delta.psql
CALL map('vectors', 'vectors/', format => 'delta');
CALL map('renamed', 'renamed', format => 'delta');
CALL map('modern', 'modern', format => 'delta');
CALL map('widened', 'widened', format => 'delta');
SELECT attrelid::regclass, string_agg(format('%s %s', attname, format_type(atttypid, atttypmod)), ', ' ORDER BY attnum)
  FROM pg_attribute WHERE attrelid = ANY ('{vectors, renamed, modern, widened}'::regclass[]) AND attnum > 0 GROUP BY 1 ORDER BY 1;

-- Deletion vectors and partitions, at each version
SELECT * FROM vectors ORDER BY id;
SELECT v, (SELECT array_agg(id ORDER BY id) FROM lake.at(NULL::vectors, v)) FROM generate_series(0, 4) v;
SELECT snapshot_id, parent_id, operation, summary - '{engine-name, added-files-size}'::text[] FROM lake.snapshots('vectors');
SELECT count(*), bool_and(is_current_ancestor) FROM lake.history('vectors');
SELECT count(*) > 4 FROM lake.history_graph('vectors');
SELECT content, partition, record_count, readable_metrics -> 'id' -> 'upper_bound' FROM lake.files('vectors') ORDER BY 1, 2, 3, 4;
SELECT _commit_snapshot_id, _change_type, "row" FROM lake.changes(NULL::vectors, 1, identifier_columns => '{id}') ORDER BY 1, 2, 3;
SELECT q, skipped(q) FROM unnest(ARRAY[$$vectors WHERE part = 'x'$$, 'vectors WHERE part IS NULL', 'vectors WHERE id > 50']) q;
ANALYZE vectors;
SELECT reltuples FROM pg_class WHERE oid = 'vectors'::regclass;

-- Time travel by option, setting and file time
\! cd "$HERE"/vectors/_delta_log && for i in 0 1 2 3 4; do touch -d "2024-01-0$((i + 1)) 00:00Z" *$i.json; done
SET lakefdw.as_of = '2024-01-03 12:00';
SELECT count(*) FROM vectors;
RESET lakefdw.as_of;
ALTER FOREIGN TABLE vectors OPTIONS (snapshot '1');
SELECT count(*) FROM vectors;
ALTER FOREIGN TABLE vectors OPTIONS (DROP snapshot);
SELECT attempt('SELECT FROM lake.at(NULL::vectors, ' || a || ')') FROM unnest(ARRAY['5', $$as_of => '2020-01-01'$$, $$ref => 'dev'$$]) a;

-- Columns follow renames, and one that is dropped and added again is new.
SELECT * FROM renamed ORDER BY id;
SELECT * FROM lake.at(NULL::renamed, 1);

-- Bounds of timestamps have only milliseconds.
SELECT id FROM lake.at(NULL::modern, 1) WHERE at = '2024-01-01 10:00:00.000999';
SELECT q, skipped('lake.at(NULL::modern, 1) WHERE ' || q) FROM unnest(ARRAY[$$at > '2024-01-02'$$, 'n > 2', 'local IS NULL', 'b = 1']) q;
-- A V2 checkpoint whose earlier commits are gone, and in-commit timestamps
\! rm "$HERE"/modern/_delta_log/*0.json && touch "$HERE"/modern/_delta_log/*
SELECT * FROM modern ORDER BY id;
SELECT snapshot_id, committed_at = to_timestamp(0) + (a #>> '{commitInfo, inCommitTimestamp}' || ' ms')::interval
  FROM lake.snapshots('modern'), actions('modern', 2) a WHERE a ? 'commitInfo';
SELECT attempt('SELECT FROM lake.at(NULL::modern, 1)'), attempt('SELECT FROM lake.changes(NULL::modern, NULL)');

-- Type widening
SELECT * FROM widened ORDER BY i;
SELECT jsonb_set(a, '{metaData, schemaString}', to_jsonb(replace(replace(a #>> '{metaData, schemaString}', '"type":"integer"', '"type":"decimal(22,2)"'),
  '"float","nullable":true,"metadata":{}', '"double","nullable":true,"metadata":{"delta.typeChanges":[{"fromType":"float","toType":"double"}]}'))) AS wider
  FROM actions('widened', 2) a WHERE a ? 'metaData' \gset
CALL commit_as('widened', 4, :'wider');
CALL map('wider', 'widened', format => 'delta');
SELECT * FROM wider WHERE f = 1.1::real::float8 AND i = 1;
-- A decimal that cannot hold every integer is a conversion, although no writer has recorded it.
CALL commit_as('widened', 5, replace(:'wider', 'decimal(22,2)', 'decimal(11,2)')::jsonb);
SELECT attempt('SELECT FROM lake.changes(NULL::wider)');

-- A transaction keeps its version, also in parallel workers.  The new one has an inline deletion vector of rows 3, 4, 7, 11, 18 and 29.
SELECT public.export_parquet('SELECT g::int8 id FROM generate_series(1000, 1029) g', 'delta', here('1'));
\! cd "$HERE" && install -D 1 vectors/more/1
SELECT jsonb_build_object('add', jsonb_build_object('path', 'more/1', 'size', (pg_stat_file(here('vectors/more/1'))).size, 'partitionValues', '{"part": ""}'::jsonb,
  'stats', '{"numRecords": oops', 'deletionVector', '{"storageType": "i", "sizeInBytes": 44, "cardinality": 6,
  "pathOrInlineDv": "^Bg9^0rr910000000000iXQKl0rr91000f55c8Xg0@@D72lkbi5=-{L"}'::jsonb)) AS more \gset
BEGIN ISOLATION LEVEL REPEATABLE READ;
SELECT count(*) FROM vectors;
CALL commit_as('vectors', 5, :'more');
SET LOCAL parallel_setup_cost = 0;
SET LOCAL parallel_tuple_cost = 0;
SET LOCAL min_parallel_table_scan_size = 0;
SELECT count(v) FROM vectors;
SELECT snapshot_id FROM lake.pins();
COMMIT;
-- The cached version is refreshed without the checkpoint and the earlier commits.
\! cd "$HERE"/vectors/_delta_log && cp *3.checkpoint.parquet ../saved && truncate -s 99 *3.checkpoint.parquet
SELECT g FROM generate_series(1000, 1029) g EXCEPT SELECT id FROM vectors WHERE part IS NULL ORDER BY 1;
SET lakefdw.metadata_cache = 0;
SELECT left(attempt('TABLE vectors'), 5);
\! cd "$HERE"/vectors/_delta_log && cp ../saved *3.checkpoint.parquet && echo '{"version":9' > _last_checkpoint
SELECT count(*) FROM vectors;

-- Bad input
CREATE FUNCTION with_commit(version int, line text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  PERFORM put_file(log_file('vectors', version), convert_to(line, 'UTF8'));
  RETURN regexp_replace(attempt('SELECT max(v) FROM vectors'), ' is outside.*| is not within.*', '');
END $$;
SELECT with_commit(6, l) FROM unnest(ARRAY['', '{"add": {"path": "a", "si', '{"add": {"size": 1}}', '{"future": 1}',
  '{"add": {"path": "gone", "size": 9}}', '{"add": {"path": "file:///etc/passwd", "size": 9}}', '{"add": {"path": "%2E%2E/../x", "size": 9}}',
  '{"add": {"path": "more/1", "size": 9, "deletionVector": {"storageType": "u", "pathOrInlineDv": "?", "sizeInBytes": 9, "cardinality": 1}}}',
  '{"protocol": {"minReaderVersion": 3, "minWriterVersion": 7, "readerFeatures": ["catalogManaged"]}}',
  '{"protocol": {"minReaderVersion": 3, "minWriterVersion": 7, "readerFeatures": ["future"]}}',
  '{"protocol": {"minReaderVersion": 4, "minWriterVersion": 7}}']) l;
SELECT with_commit(8, '{"future": 1}');
\! rm "$HERE"/vectors/_delta_log/*[68].json
RESET lakefdw.metadata_cache;
SELECT attempt($$CALL map('none', 'none', format => 'delta')$$);

-- Functions for Iceberg's metadata and for cleanup
SELECT attempt(format('SELECT FROM lake.%s(''vectors'')', f)) FROM unnest('{entries, manifests, partitions, metadata_log_entries,
  rewrite_manifests, table_health}'::text[]) f;

-- Paths and bounds are hidden from a role that may read only some columns.
CREATE ROLE regress_delta;
GRANT USAGE ON SCHEMA delta TO regress_delta;
GRANT SELECT (id) ON vectors TO regress_delta;
SET ROLE regress_delta;
SELECT count(id), attempt($$SELECT FROM lake.files('vectors')$$) FROM vectors;
RESET ROLE;

-- IMPORT detects the format in a file catalog.
\! mkdir "$HERE"/ns && cp -a "$HERE"/renamed "$HERE"/ns/found
CREATE SERVER delta_files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse :'here');
IMPORT FOREIGN SCHEMA ns FROM SERVER delta_files INTO delta;
SELECT ftoptions[1], (SELECT count(*) FROM found) FROM pg_foreign_table WHERE ftrelid = 'found'::regclass;
SET client_min_messages = warning;
DROP OWNED BY regress_delta;
DROP ROLE regress_delta;
DROP SCHEMA delta CASCADE;
DROP SERVER delta, delta_files;

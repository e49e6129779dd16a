-- The bounds of UUIDs skip data where their order is known, and nowhere else.
\getenv work LAKE_WORK
\set here :work '/uuid_bounds'
CREATE SERVER uuid_bounds FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'uuid_bounds');
CREATE SCHEMA uuid_bounds;
SET search_path = uuid_bounds;
SET max_parallel_workers_per_gather = 0;
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/edit_metadata.psql
\i :srcdir/sql/include/twins.psql

-- Ascending UUIDs, whose first bit changes at 2048.  The rest is random.
CREATE FUNCTION nth(n int) RETURNS uuid LANGUAGE sql IMMUTABLE
  RETURN (lpad(to_hex(n), 3, '0') || left(md5(n::text), 29))::uuid;
CREATE FUNCTION show(query text) RETURNS text LANGUAGE sql
  RETURN query || ' => ' || compare(query, '{Files Skipped By Bounds,Files Skipped By Threshold,Pages Skipped}', 'ANALYZE');
CREATE TABLE heap (u uuid, n int, part int);
CALL make('lake', 'u uuid, n int, part int', $$, partition_by 'part'$$, '{"write.parquet.page-row-limit": "100"}');
CALL on_both('INSERT INTO @ SELECT nth(n), n, n / 500 FROM generate_series(0, 3999) n');
CREATE TABLE wanted AS SELECT nth(n) AS u FROM generate_series(2040, 2060) n;
ANALYZE wanted;

\echo == Java would take bounds whose first bit differs for an empty range, so a file gets none
SELECT partition ->> 'part', readable_metrics #>> '{u,lower_bound}' IS NOT NULL FROM lake.files('lake')
  WHERE partition ->> 'part' IN ('3', '4', '5') ORDER BY 1;

\echo == eight files of five pages, of which seven have bounds
SELECT show(q) FROM unnest(ARRAY[
  'SELECT n FROM @ WHERE u = nth(7)', 'SELECT n FROM @ WHERE u = nth(2048)', 'SELECT n FROM @ WHERE u = nth(4000)',
  'SELECT n FROM @ WHERE u IN (nth(499), nth(3500)) ORDER BY n',
  'SELECT count(*) FROM @ WHERE u BETWEEN nth(2000) AND nth(2100)', 'SELECT count(*) FROM @ WHERE u > nth(3499)',
  'SELECT count(*) FROM @ WHERE u <> nth(0)', 'SELECT count(*) FROM @ WHERE NOT u >= nth(500)',
  'SELECT n FROM @ ORDER BY u DESC LIMIT 2', 'SELECT n FROM @ ORDER BY u LIMIT 2',
  'SELECT n FROM @ WHERE u < nth(2050) ORDER BY u DESC LIMIT 3',
  'SELECT sum(n) FROM @ JOIN wanted USING (u)']) q;
SELECT properties($$SELECT n FROM lake.at(NULL::@, ref => 'main') WHERE u = nth(7)$$, '{Files Skipped By Bounds}', 'ANALYZE');
SELECT properties('DELETE FROM @ WHERE u = nth(7)', '{Files Skipped By Bounds}', 'ANALYZE');
DELETE FROM heap WHERE u = nth(7);
CALL on_both('DELETE FROM @ WHERE u >= nth(1990) AND u < nth(2600)');
SELECT compare('SELECT count(*), sum(n) FROM @');

\echo == a hash in front of the file name
CALL make('hashed', 'u uuid, part int', $$, partition_by 'part'$$,
  '{"write.object-storage.enabled": "true", "write.object-storage.partitioned-paths": "false"}');
INSERT INTO hashed SELECT nth(n), n FROM generate_series(1, 3) n;
SELECT properties('SELECT * FROM hashed WHERE u = nth(2)', '{Files Skipped By Bounds}', 'ANALYZE');

\echo == bounds as Java computes them
CREATE PROCEDURE patch(location text, old bytea, new bytea) LANGUAGE plpgsql AS $$
DECLARE
  content bytea := get_file(location);
BEGIN
  ASSERT position(old IN content) > 0;
  PERFORM put_file(location, overlay(content PLACING new FROM position(old IN content)));
END $$;
-- Java can record the upper bound of the wrong row group, here 300 instead of 2000.  A second
-- file lies in between, so that a top-N scan that believed this would stop there.
CREATE PROCEDURE make_wrong(name text, INOUT manifest text, INOUT file text) LANGUAGE plpgsql AS $$
BEGIN
  CALL make(name, 'u uuid, n int');
  EXECUTE format('INSERT INTO %I SELECT nth(n), n FROM unnest(ARRAY[100, 2000, 200, 300]) n', name);
  COMMIT;
  SELECT path INTO manifest FROM lake.manifests(name::regclass);
  SELECT file_path INTO file FROM lake.files(name::regclass);
  CALL patch(manifest, uuid_send(nth(2000)), uuid_send(nth(300)));
  EXECUTE format('INSERT INTO %I VALUES (nth(1000), 1000)', name);
END $$;
CREATE FUNCTION answers(name text) RETURNS text LANGUAGE sql RETURN concat_ws(' ',
  answer('SELECT n FROM @ WHERE u = nth(2000)', name), answer('SELECT count(*) FROM @ WHERE u > nth(300)', name),
  answer('SELECT n FROM @ ORDER BY u DESC LIMIT 1', name));
-- A file of another engine; the row group's own statistics still apply.
CALL make_wrong('foreign_file', NULL, NULL) \gset
SELECT put_file(replace(:'file', '/lakefdw-', '/00000-0-'), get_file(:'file'));
CALL patch(:'manifest', '/lakefdw-', '/00000-0-');
SELECT answers('foreign_file');
SELECT properties('SELECT * FROM foreign_file WHERE u = nth(2001)', '{Files Skipped By Bounds,Row Groups Skipped}', 'ANALYZE');
-- Rewriting the manifest does not make its bounds ours, but compaction does.
SELECT FROM lake.rewrite_manifests('foreign_file');
SELECT answers('foreign_file');
SELECT FROM lake.rewrite_data_files('foreign_file', options => '{"rewrite-all": true}');
SELECT answers('foreign_file');
SELECT properties('SELECT * FROM foreign_file WHERE u = nth(2001)', '{Files Total,Files Skipped By Bounds}', 'ANALYZE');
-- A file of ours that Java has imported, so that its entry has no split offsets
CALL make_wrong('imported', NULL, NULL) \gset
CALL patch(:'manifest', '"field-id":132', '"field-id":932');
CALL patch(:'manifest', 'split_offsets', 'other_offsets');
SELECT answers('imported');
DELETE FROM imported WHERE u = nth(2000) RETURNING n;
-- The test would notice if the bounds were used.
CALL make_wrong('believed', NULL, NULL) \gset
SELECT answers('believed');

\echo == partition values are exact, but the summaries that Java computes are not
CALL make('tenants', 'u uuid, n int', $$, partition_by 'u'$$);
-- Java compares the second halves as signed numbers too.
INSERT INTO tenants VALUES ('00000000-0000-0001-0000-000000000001', 1), ('00000000-0000-0001-8000-000000000002', 2),
  ('00000000-0000-0002-0000-000000000003', 3);
CALL patch(metadata('tenants') #>> '{snapshots,-1,manifest-list}',
  uuid_send('00000000-0000-0001-0000-000000000001'), uuid_send('00000000-0000-0001-8000-000000000002'));
SELECT n FROM tenants WHERE u = '00000000-0000-0001-0000-000000000001';
SELECT properties($$SELECT n FROM tenants WHERE u = '00000000-0000-0001-0000-000000000001'$$, '{Files Skipped By Partition}', 'ANALYZE');

SET client_min_messages = warning;
DROP SCHEMA uuid_bounds CASCADE;
DROP SERVER uuid_bounds;

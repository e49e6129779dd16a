-- lake.rewrite_manifests
\getenv work LAKE_WORK
\set here :work '/rewrite_manifests'
CREATE SERVER rewrite_manifests FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'rewrite_manifests');
CREATE SCHEMA rewrite_manifests;
SET search_path = rewrite_manifests;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on

\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/edit_metadata.psql

-- Rewrites the manifests, and counts the live entries that changed.
CREATE FUNCTION entries(rel regclass) RETURNS SETOF jsonb LANGUAGE sql AS
  $$SELECT to_jsonb(e) - 'status' FROM lake.entries(rel) e WHERE status <> 2$$;
CREATE FUNCTION rewrite(rel regclass) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  before jsonb[] := ARRAY(SELECT entries(rel));
  counts text := lake.rewrite_manifests(rel);
BEGIN
  RETURN (SELECT format('%s, %s entries, %s changed', counts, count(*), count(*) FILTER (WHERE a IS NULL OR b IS NULL))
          FROM unnest(before) a FULL JOIN entries(rel) b ON a = b);
END $$;
CREATE PROCEDURE fill(name text, version text) LANGUAGE plpgsql AS $$
BEGIN
  CALL make(name, 'id int, p text', format(', partition_by ''p'', format_version %L', version));
  FOR i IN 0..2 LOOP
    EXECUTE format('INSERT INTO %I SELECT $1 * 10 + g, (ARRAY[''a'', ''''])[g %% 3] FROM generate_series(1, 6) g', name) USING i;
    COMMIT;
    EXECUTE format('DELETE FROM %I WHERE id IN ($1 * 10 + 1, 2, 5)', name) USING i;
    COMMIT;
  END LOOP;
END $$;

\echo == entries keep all their fields, in every format version
CALL fill('v1', '1');
CALL fill('v2', '2');
CALL fill('v3', '3');
ALTER FOREIGN TABLE v3 ADD _row_id bigint, ADD _last_updated_sequence_number bigint;
CREATE TABLE before AS TABLE v3;
SELECT rewrite('v1'), rewrite('v2'), rewrite('v3');
SELECT sum(id) FROM v1 UNION ALL SELECT sum(id) FROM v2
  UNION ALL SELECT sum(v3.id) FROM v3 JOIN before b USING (id, _row_id, _last_updated_sequence_number);
SELECT DISTINCT status FROM lake.entries('v2');
-- A second call has nothing to do and creates no snapshot.
SELECT * FROM lake.rewrite_manifests('v2');
SELECT key, value FROM lake.snapshots('v2'), jsonb_each_text(summary)
WHERE operation = 'replace' AND key ~ '^(manifests|added|total-records)' ORDER BY key COLLATE "C";

\echo == transactions
BEGIN;
INSERT INTO v2 VALUES (100, 'b');
SAVEPOINT s;
SELECT * FROM lake.rewrite_manifests('v2');
ROLLBACK TO s;
SELECT * FROM lake.rewrite_manifests('v2');
DELETE FROM v2 WHERE id = 3;
COMMIT;
SELECT sum(id) FROM v2;
BEGIN;
SELECT * FROM lake.rewrite_manifests('v2');
ROLLBACK;
SELECT count(*) FROM lake.manifests('v2');

\echo == entries that exceed memory are clustered by partition
CALL make('wide', 'p int, s text', $$, partition_by 'p'$$,
  '{"write.metadata.metrics.default": "full", "commit.manifest-merge.enabled": "false"}');
SELECT * FROM lake.rewrite_manifests('wide');
INSERT INTO wide SELECT g * 7 % 20 - 5, repeat('x', 20000) FROM generate_series(1, 20) g;
INSERT INTO wide TABLE wide;
SELECT lake.set_properties('wide', '{"commit.manifest.target-size-bytes": "400000"}');
SET maintenance_work_mem = '1MB';
SET temp_file_limit = 0;
SELECT left(try($$SELECT lake.rewrite_manifests('wide')$$), 5);
RESET temp_file_limit;
SELECT rewrite('wide');
SELECT existing_data_files_count, partition_summaries[1]->>'lower_bound', partition_summaries[1]->>'upper_bound' FROM lake.manifests('wide');

\echo == a spec with an unknown transform is skipped
CALL edit('wide', '{partition-specs,0,fields,0,transform}', '"hilbert"');
SELECT * FROM lake.rewrite_manifests('wide');

\echo == tables of other writers, in a file catalog
\! cp -r "$LAKE_DIR" "$LAKE_WORK/other_manifests" && chmod -R a+rwX "$LAKE_WORK/other_manifests"
\set others :work '/other_manifests'
\set map 'file:///srv/lake=' :others
CREATE SERVER other_manifests FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse :'others', path_map :'map');
IMPORT FOREIGN SCHEMA cases LIMIT TO (eq_deletes, spec_evolution, upgraded_deletes, v1_void) FROM SERVER other_manifests INTO rewrite_manifests;
IMPORT FOREIGN SCHEMA shop LIMIT TO (orders) FROM SERVER other_manifests INTO rewrite_manifests;
INSERT INTO spec_evolution TABLE spec_evolution;
INSERT INTO v1_void TABLE v1_void;
SELECT rewrite('eq_deletes');
SELECT rewrite('spec_evolution');
SELECT rewrite('upgraded_deletes');
SELECT rewrite('v1_void');
SELECT rewrite('orders');

\echo == errors
SELECT lake.rewrite_manifests(NULL);
BEGIN READ ONLY;
SELECT lake.rewrite_manifests('v2');
ROLLBACK;
BEGIN;
CREATE ROLE regress_manifests;
GRANT USAGE ON SCHEMA rewrite_manifests, lake TO regress_manifests;
GRANT SELECT, INSERT, UPDATE, DELETE, TRUNCATE ON v2 TO regress_manifests;
SET ROLE regress_manifests;
SELECT lake.rewrite_manifests('v2');
ROLLBACK;

SET client_min_messages = warning;
DROP SCHEMA rewrite_manifests CASCADE;
DROP SERVER rewrite_manifests, other_manifests;

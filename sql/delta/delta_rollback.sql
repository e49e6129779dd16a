-- A rollback of a Delta table keeps the current columns, or is refused.
\getenv srcdir PG_ABS_SRCDIR
\set name delta_rollback
\i :srcdir/sql/include/delta.psql
CREATE FUNCTION rows_of(source text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  result text;
BEGIN
  EXECUTE format('SELECT string_agg(to_json(r)::text, '' '' ORDER BY r) FROM %s r', source) INTO result;
  RETURN result;
END $$;
-- Returns the newest metaData of a table.
CREATE FUNCTION definition(name text) RETURNS jsonb LANGUAGE sql RETURN (
  SELECT a->'metaData' FROM pg_ls_dir(here(name || '/_delta_log')) f, actions(name, left(f, 20)::int) a
  WHERE f ~ '^\d+\.json$' AND a ? 'metaData' ORDER BY f DESC LIMIT 1);
CREATE FUNCTION columns(name text) RETURNS text LANGUAGE sql RETURN (
  SELECT string_agg(concat_ws(' ', f->>'name', f->>'type', CASE WHEN f->>'nullable' = 'false' THEN 'required' END), ', ') ||
    ' by ' || (definition(name)->>'partitionColumns')
  FROM jsonb_array_elements((definition(name)->>'schemaString')::jsonb->'fields') f);

-- Rows from before a NOT NULL column without a default are null, so the constraint must go.  Nullable columns stay too.
\set location :here '/t'
CREATE FOREIGN TABLE t (id int, v text) SERVER delta_rollback OPTIONS (format 'delta', location :'location', create_if_missing 'true');
INSERT INTO t VALUES (1, NULL);
UPDATE t SET v = 'a';
ALTER TABLE t ALTER v SET NOT NULL, ADD currency text NOT NULL DEFAULT 'EUR', ADD note text;
SELECT columns('t');
BEGIN;
SAVEPOINT s;
SELECT FROM lake.set_current_snapshot('t', 1);
ROLLBACK TO s;
SELECT rows_of('t');
ALTER TABLE t ALTER v DROP NOT NULL, ALTER currency DROP NOT NULL;
SELECT * FROM lake.rollback_to_snapshot('t', 1);
INSERT INTO t VALUES (2, 'b');
COMMIT;
SELECT rows_of('t'), columns('t');
-- Once the column is filled, SET NOT NULL makes it required again.
BEGIN;
SELECT FROM lake.rollback_to_snapshot('t', 2);
UPDATE t SET currency = DEFAULT;
ALTER TABLE t ALTER currency SET NOT NULL;
SELECT path FROM lake.schemas('t') WHERE is_current AND required;
ROLLBACK;
ALTER TABLE t ALTER v SET NOT NULL;
SELECT FROM lake.rollback_to_timestamp('t', (SELECT committed_at FROM lake.snapshots('t') WHERE snapshot_id = 3) + '0.1 ms');
SELECT rows_of('t');

-- Version 1 of each of these tables has the row (1, 2) in columns a and b.  Another engine then
-- changes the definition and removes the row, and the foreign table follows.
CREATE FUNCTION field(name text, type text, physical text DEFAULT NULL, nullable bool DEFAULT true) RETURNS jsonb LANGUAGE sql
  RETURN jsonb_build_object('name', name, 'type', type, 'nullable', nullable, 'metadata', CASE WHEN physical IS NULL THEN '{}' ELSE
    jsonb_build_object('delta.columnMapping.physicalName', physical, 'delta.columnMapping.id', ascii(physical)) END);
CREATE PROCEDURE evolve(name text, fields jsonb[], partitions jsonb DEFAULT '[]', features jsonb DEFAULT '["columnMapping"]')
  LANGUAGE plpgsql SET client_min_messages = warning AS $$
DECLARE
  metadata jsonb := definition(name) || jsonb_build_object('partitionColumns', partitions,
    'schemaString', jsonb_build_object('type', 'struct', 'fields', fields)::text,
    'configuration', CASE WHEN features ? 'columnMapping' THEN '{"delta.columnMapping.mode": "name"}' ELSE '{}' END::jsonb);
  removal jsonb := (SELECT jsonb_build_object('remove', a->'add') FROM actions(name, 1) a WHERE a ? 'add');
BEGIN
  CALL commit_as(name, 2, jsonb_build_object('metaData', metadata),
    jsonb_build_object('protocol', jsonb_build_object('minReaderVersion', 3, 'minWriterVersion', 7, 'readerFeatures', features, 'writerFeatures', features)),
    removal);
  EXECUTE format('DROP FOREIGN TABLE %I', name);
  CALL map(name, name, format => 'delta');
END $$;
DO $$
DECLARE
  name text;
BEGIN
  FOREACH name IN ARRAY '{swapped, dropped, wider, required, partitioned, unpartitioned, narrowed, retyped, replaced}'::text[] LOOP
    EXECUTE format('CREATE FOREIGN TABLE %I (a int, b int) SERVER delta_rollback OPTIONS (format ''delta'', location %L, create_if_missing ''true'' %s)',
      name, here(name), CASE WHEN name = 'unpartitioned' THEN ', partition_by ''b''' END);
    COMMIT;
    EXECUTE format('INSERT INTO %I VALUES (1, 2)', name);
  END LOOP;
END $$;
CALL evolve('swapped', ARRAY[field('b', 'integer', 'a'), field('c', 'integer', 'b')]);
CALL evolve('dropped', ARRAY[field('b', 'integer', 'b'), field('c', 'string', 'c')]);
CALL evolve('wider', ARRAY[field('a', 'long'), field('b', 'double')], features => '["typeWidening"]');
BEGIN;
SELECT rows_added, rows_of('wider') FROM lake.revert_snapshot('wider', 2);
ROLLBACK;
CALL evolve('required', ARRAY[field('a', 'integer'), field('b', 'integer'), field('c', 'integer', nullable => false)], features => '[]');
DROP FOREIGN TABLE required;
CALL map('required', 'required', 'a int, b int, c int', 'delta');
CALL evolve('partitioned', ARRAY[field('a', 'integer'), field('b', 'integer'), field('c', 'integer')], '["c"]', '[]');
CALL evolve('unpartitioned', ARRAY[field('a', 'integer', 'a'), field('c', 'integer', 'b')]);
SELECT format('SELECT FROM lake.rollback_to_snapshot(%L, 1)', name), format('INSERT INTO %I VALUES (3, ''4''%s)', name, more),
    format('SELECT rows_of(%1$L), columns(%1$L)', name)
  FROM unnest('{swapped, dropped, wider, required, partitioned, unpartitioned}'::text[], ARRAY['', '', '', ', 5', '', '']) t (name, more) \gexec

-- If the table was replaced, the old schema returns, provided that the foreign table fits it.
CALL evolve('narrowed', ARRAY[field('a', 'integer')], features => '[]');
SELECT FROM lake.rollback_to_snapshot('narrowed', 1);
SELECT rows_of('narrowed'), columns('narrowed');
SELECT left(try($$SELECT lake.revert_snapshot('narrowed', 3)$$), 5);
CALL evolve('retyped', ARRAY[field('a', 'integer'), field('b', 'date')], features => '[]');
-- A revert would restore the integer as a date.
SELECT left(try($$SELECT lake.revert_snapshot('retyped', 2)$$), 5);
SELECT FROM lake.rollback_to_snapshot('retyped', 1);
CALL evolve('replaced', ARRAY[field('a', 'integer'), field('c', 'integer')], features => '[]');
-- A revert would restore the row without its value of b.
SELECT left(try($$SELECT lake.revert_snapshot('replaced', 2)$$), 5);
SELECT FROM lake.rollback_to_snapshot('replaced', 1);
SELECT columns('replaced');
CALL map('common', 'replaced', 'a int', 'delta');
SELECT FROM lake.rollback_to_snapshot('common', 1);
SELECT count(*) FROM lake.sync_table('replaced', drop_columns => true);
SELECT rows_of('replaced');

-- The graph marks a version as reverted only while the revert is in effect.
\set location :here '/marked'
CREATE FOREIGN TABLE marked (id int) SERVER delta_rollback OPTIONS (format 'delta', location :'location', create_if_missing 'true');
CREATE VIEW marks AS SELECT (SELECT count(*) FROM marked) AS row_count, count(*) AS reverted
  FROM lake.history_graph('marked') line WHERE line LIKE '%[reverted]%';
INSERT INTO marked VALUES (1);
INSERT INTO marked VALUES (2);
SELECT FROM lake.revert_snapshot('marked', 1);
TABLE marks;
SELECT FROM lake.rollback_to_snapshot('marked', 2);
TABLE marks;
SELECT FROM lake.revert_snapshot('marked', 4);
TABLE marks;

SET client_min_messages = error;
DROP SCHEMA delta_rollback CASCADE;
DROP SERVER delta_rollback;

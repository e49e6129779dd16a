-- One id of a field or partition spec can stand for different types, whose values must not be mixed.
\getenv work LAKE_WORK
\set here :work '/reused_ids'
CREATE SERVER reused_ids FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'reused_ids');
CREATE SCHEMA reused_ids;
SET search_path = reused_ids;
\set VERBOSITY terse
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/edit_metadata.psql
-- Taken for a string, this number is an invalid pointer with a length of 8.
\set number 147573952589676417024
CREATE PROCEDURE retype(name text, type text) LANGUAGE sql AS $$
  CALL edit(name, '{schemas,1}', jsonb_set(metadata(name) #> '{schemas,0}', '{fields,1,type}', to_jsonb(type)) || '{"schema-id": 1}');
  CALL edit(name, '{current-schema-id}', '1');
$$;

-- A filter and a top-N key need the bounds of one field as different types.
CALL make('sorted', 'id int, a numeric(38)');
INSERT INTO sorted SELECT generate_series(1, 500), :number;
SELECT metadata('sorted') ->> 'current-snapshot-id' AS old \gset
CALL retype('sorted', 'string');
CREATE FOREIGN TABLE both_types (old numeric(38) OPTIONS (column_name 'a'), a text)
  SERVER reused_ids OPTIONS (namespace 'n', "table" 'sorted');
SET lakefdw.metadata_cache = 0;
SELECT old FROM lake.at(NULL::both_types, :old) WHERE a IS NOT NULL ORDER BY 1 LIMIT 2;
RESET lakefdw.metadata_cache;

-- The rescan cache has a column with the id of a member that only the later rescans test.
CALL make('moved', 'id int, old numeric(38)');
INSERT INTO moved SELECT generate_series(1, 3000), :number;
SELECT metadata('moved') ->> 'current-snapshot-id' AS old \gset
CALL edit('moved', '{schemas,1}', jsonb_set(metadata('moved') #> '{schemas,0}', '{fields,1}', '{"id": 3, "name": "a", "required": false,
  "type": {"type": "struct", "fields": [{"id": 2, "name": "x", "required": false, "type": "string"}]}}') || '{"schema-id": 1}');
CALL edit('moved', '{current-schema-id}', '1');
CREATE TYPE member AS (x text);
CREATE FOREIGN TABLE both_places (id int, old numeric(38), a member)
  SERVER reused_ids OPTIONS (namespace 'n', "table" 'moved', snapshot :'old');
SELECT count((SELECT t FROM both_places t WHERE (a).x = CASE WHEN g > 200 THEN 'x' END OR id = g)) FROM generate_series(1, 210) g;

-- A partition column is promoted before a commit that would merge manifests.
CALL make('promoted', 'id int, a date', $$, format_version '3', partition_by 'a'$$, '{"commit.manifest.min-count-to-merge": "2"}');
INSERT INTO promoted VALUES (1, '2020-01-01');
BEGIN;
INSERT INTO promoted VALUES (2, '2020-01-01');
CALL retype('promoted', 'timestamp');
COMMIT;
SELECT partition FROM lake.files('promoted');

-- The metadata lacks a spec, and the headers of two manifests define it differently.
CALL make('headers', 'id int, z numeric(38), a text', $$, partition_by 'z'$$, '{"commit.manifest.min-count-to-merge": "3"}');
INSERT INTO headers SELECT generate_series(1, 2), :number, 'a';
CALL edit('headers', '{partition-specs,0,fields,0,source-id}', '3');
INSERT INTO headers SELECT generate_series(3, 4), :number, 'a';
CALL edit('headers', '{partition-specs,0,spec-id}', '1');
CALL edit('headers', '{default-spec-id}', '1');
INSERT INTO headers VALUES (5, 0, 'b');
\set VERBOSITY sqlstate
SELECT FROM lake.overwrite_partitions('headers', $$SELECT 6, 0, 'c'$$);
DELETE FROM headers WHERE id IN (1, 3);
SELECT count(*) FROM headers;

-- Commits the first definition of a Delta table again, with one change.
CREATE PROCEDURE edit_delta(rel regclass, version int, old text, new text) LANGUAGE sql AS $$
  SELECT put_file(format('%s/_delta_log/%s.json', option_value, lpad(version::text, 20, '0')),
    convert_to(replace(convert_from(get_file(option_value || '/_delta_log/00000000000000000000.json'), 'UTF8'), old, new), 'UTF8'))
  FROM pg_foreign_table, pg_options_to_table(ftoptions) WHERE ftrelid = rel AND option_name = 'location'
$$;

-- A commit has only change data files and deletion vectors, and the partitioning has changed.
CREATE TABLE feed (id int, a text, z numeric(38)) USING delta
  WITH (server = 'reused_ids', partition_by = 'z', "delta.enableChangeDataFeed" = true, "delta.enableDeletionVectors" = true);
INSERT INTO feed SELECT generate_series(1, 9), 'a', :number;
BEGIN;
UPDATE feed SET id = 0 WHERE random() > 2;
CALL edit_delta('feed', 2, '["z"]', '["a"]');
DELETE FROM feed WHERE id = 1;
COMMIT;
\set VERBOSITY terse

-- Two Delta columns have the same id.
CREATE TABLE mapped (a text, z numeric(38)) USING delta WITH (server = 'reused_ids', "delta.columnMapping.mode" = 'name');
CALL edit_delta('mapped', 1, '.id\":2', '.id\":1');
INSERT INTO mapped VALUES ('a', :number);
SELECT count(*) FROM mapped;

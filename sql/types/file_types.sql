-- Spark's legacy calendar, unsupported types and unsigned integers; see test/interop/write_file_types.py
\getenv srcdir PG_ABS_SRCDIR
\set name file_types
\i :srcdir/sql/include/delta.psql
\! cp -a "$LAKE_DIR"/file_types/* "$LAKE_DIR"/hudi/commit_time "$HERE" && mkdir -p "$HERE"/spans/_delta_log && chmod -R a+rwX "$HERE"
CREATE FUNCTION result(query text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  value text;
BEGIN
  EXECUTE format('SELECT string_agg(r::text, '' '' ORDER BY r::text COLLATE "C") FROM (%s) r', query) INTO value;
  RETURN value;
EXCEPTION WHEN OTHERS THEN
  RETURN SQLSTATE || ' ' || SQLERRM;
END $$;
-- Runs a query on a lake table and its heap twin, for each value of a column.  Returns those that differ.
CREATE FUNCTION differences(lake text, heap text, col text, query text) RETURNS text[] LANGUAGE plpgsql AS $$
DECLARE
  values text[];
BEGIN
  EXECUTE format('SELECT array_agg(DISTINCT %I::text) FROM %I', col, heap) INTO values;
  RETURN ARRAY(SELECT v FROM unnest(values) v
    WHERE result(format(query, lake, col, v)) IS DISTINCT FROM result(format(query, heap, col, v)));
END $$;
CREATE FUNCTION add_action(path text) RETURNS jsonb LANGUAGE sql RETURN jsonb_build_object('add', jsonb_build_object(
  'path', regexp_replace(path, '.*/', ''), 'size', length(get_file(here(path))), 'partitionValues', '{}'::jsonb));

-- Old dates and timestamps are those that Spark reads.
CREATE TABLE raw (id int, days int, micros bigint);
\set file :here '/legacy.tsv'
COPY raw FROM :'file';
CREATE TABLE spark AS SELECT id, date '1970-01-01' + days AS d,
  timestamptz 'epoch' + micros / 1000000 * interval '1 s' + micros % 1000000 * interval '1 us' AS tz FROM raw;
CREATE TYPE dated AS (d date);
\set location :here '/ancient'
CREATE FOREIGN TABLE ancient (id int, d date, tz timestamptz, ts timestamp, a timestamptz[], s dated)
  SERVER file_types OPTIONS (format 'delta', location :'location', create_if_missing 'true');
\! cp "$HERE"/legacy/* "$HERE"/ancient && chmod -R a+rwX "$HERE"/ancient
SELECT array_agg(add_action('legacy/' || f)) AS adds FROM pg_ls_dir(here('legacy')) f \gset
CALL commit_as('ancient', 1, VARIADIC :'adds');
SELECT count(*), count(*) FILTER (WHERE (l.d, l.tz) IS NOT DISTINCT FROM (h.d, h.tz)) FROM ancient l FULL JOIN spark h USING (id);
SELECT count(*) FROM ancient WHERE a[1] = tz AND (s).d = d;
SELECT id, d, tz AT TIME ZONE 'America/Los_Angeles', ts FROM ancient WHERE id IN (201, 205, 208) ORDER BY id;
-- No matching row is skipped, although conversion changes the order of some values.
SELECT id, d, tz FROM ancient WHERE id = 0 OR id >= 1000 ORDER BY id;
SELECT c, q, differences('ancient', 'spark', c, 'SELECT ' || q) FROM unnest('{d, tz}'::text[]) c, unnest(ARRAY[
  'id FROM %I WHERE %I = %L', 'id FROM %I WHERE %I > %L', 'id FROM %I WHERE %I <= %L', 'max(%2$I) FROM %1$I WHERE %2$I < %3$L']) q;
SELECT id FROM ancient WHERE (s).d = '0001-01-01' ORDER BY id;
SELECT min(tz), max(tz) FROM ancient WHERE id BETWEEN 1000 AND 1001;
SELECT id FROM ancient WHERE id >= 1000 ORDER BY tz DESC LIMIT 1;
CALL map('plain', 'legacy/[1345lt]*');
SELECT count(*), count(*) FILTER (WHERE (l.d, l.tz) IS NOT DISTINCT FROM (h.d, h.tz)), count(*) FILTER (WHERE m ->> 'k' = s ->> 'd')
  FROM plain l JOIN spark h USING (id);
CALL map('leap', 'legacy/leap_day.parquet');
SELECT min(tz), max(tz), min(d) FROM leap;
BEGIN;
SET LOCAL cpu_tuple_cost = 100;
SET LOCAL cpu_operator_cost = 100;
SELECT count(*) > 0 FROM public.explain_lines('SELECT d, max(tz), count(*) FROM ancient GROUP BY d') l WHERE l ~ 'Vector';
SELECT result('SELECT d, max(tz), count(*) FROM ancient GROUP BY d') = result('SELECT d, max(tz), count(*) FROM spark GROUP BY d');
COMMIT;
-- Recent values still skip row groups.
SELECT trim(l) FROM public.explain_lines($$SELECT * FROM plain WHERE tz > '2025-01-01'$$, 'ANALYZE, COSTS off') l WHERE l ~ 'Row Groups';
-- Rewritten files have the converted values, and tell Spark so.
UPDATE ancient SET ts = NULL WHERE id = 205;
SELECT rewritten_data_files_count FROM lake.rewrite_data_files('ancient', options => '{"rewrite-all": true}');
SELECT result('SELECT id, d, tz FROM ancient') = result('TABLE spark'), count(*) FROM ancient WHERE a[1] = tz AND (s).d = d;
SELECT position('org.apache.spark.version' IN get_file(here('ancient/' || (a #>> '{add, path}')))) > 0 FROM actions('ancient', 3) a WHERE a ? 'add';
-- Timestamps that Spark converts with its JVM's time zone rules are refused, if they are needed.
CALL map('bc', 'before_christ.parquet');
SELECT result('SELECT tz FROM bc');
CALL map('martian', 'unknown_zone.parquet');
SELECT result('SELECT ' || q) FROM unnest(ARRAY['d FROM martian', 'tz FROM martian WHERE id = 2', 'tz FROM martian',
  'min(tz) FROM martian', $$id FROM martian WHERE tz < '1500-01-01'$$]) q;
-- Iceberg would ignore the calendar, so a file can be added only if that changes no value.
CALL make('added', 'id int, d date, tz timestamptz, ts timestamp, a timestamptz[], s dated');
SELECT attempt(format($$SELECT lake.add_files('added', here(%L))$$, f))
  FROM unnest('{legacy/0.parquet, legacy/leap_day.parquet, legacy/turn_of_century.parquet, before_christ.parquet}'::text[]) f;
SELECT put_file(here('utc.parquet'), decode(replace(encode(get_file(here('legacy/turn_of_century.parquet')), 'escape'), 'timeZone', 'noneZone'), 'escape'));
SELECT * FROM lake.add_files('added', here('utc.parquet'));
SELECT id, d, tz FROM added ORDER BY id;
-- Lists have no statistics.  These files claim to be from Spark 2.
\set location :here '/lists'
CREATE FOREIGN TABLE lists (a timestamptz[]) SERVER file_types OPTIONS (format 'delta', location :'location', create_if_missing 'true');
INSERT INTO lists VALUES ('{2024-01-01, NULL}');
INSERT INTO lists VALUES ('{NULL, 1000-01-01}');
SELECT put_file(here('list' || v), decode(replace(encode(get_file(here('lists/' || (a #>> '{add, path}'))), 'escape'), '3.1.0', '2.4.8'), 'escape'))
  FROM generate_series(1, 2) v, actions('lists', v) a WHERE a ? 'add';
CALL make('added_lists', 'a timestamptz[]');
SELECT attempt(format($$SELECT lake.add_files('added_lists', here('list%s'))$$, v)) FROM generate_series(1, 2) v;

-- Parquet files can have intervals.  An unsupported type blocks only its column.
CALL map('intervals', 'intervals.parquet');
CALL map('wide', 'wide.parquet');
SELECT result('TABLE intervals'), result('TABLE wide');
CREATE TYPE counted AS (n int);
SELECT attempt('ALTER FOREIGN TABLE wide ADD wide numeric');
CALL make('target', 'id int, span bytea');
SELECT attempt($$SELECT lake.add_files('target', here('intervals.parquet'))$$);

-- The same goes for Delta tables.
CREATE FUNCTION field(name text, type jsonb, nullable bool DEFAULT true) RETURNS jsonb LANGUAGE sql
  RETURN jsonb_build_object('name', name, 'type', type, 'nullable', nullable, 'metadata', '{}'::jsonb);
CREATE FUNCTION define(fields jsonb, partitions jsonb DEFAULT '[]') RETURNS jsonb LANGUAGE sql
  RETURN jsonb_build_object('metaData', jsonb_build_object('id', 'spans', 'format', '{"provider": "parquet"}'::jsonb,
    'partitionColumns', partitions, 'configuration', '{"delta.checkpointInterval": "3"}'::jsonb,
    'schemaString', jsonb_build_object('type', 'struct', 'fields', fields)::text));
SELECT jsonb_build_array(field('id', '"integer"'), field('span', '"interval day to second"'),
  field('s', jsonb_build_object('type', 'struct', 'fields', jsonb_build_array(field('n', '"integer"'), field('months', '"interval year to month"')))),
  field('a', '{"type": "array", "elementType": "interval day to second", "containsNull": true}'),
  field('m', '{"type": "map", "keyType": "string", "valueType": "interval day to second", "valueContainsNull": true}'),
  field('word', '"string collate UTF8_LCASE"'), field('place', '"geometry(OGC:CRS84)"'), field('huge', '"decimal(50,2)"'),
  field('point', '{"type": "udt", "class": "Point"}')) AS fields \gset
\! cp "$HERE"/spark_intervals.parquet "$HERE"/spans && chmod -R a+rwX "$HERE"/spans
CALL commit_as('spans', 0, '{"protocol": {"minReaderVersion": 1, "minWriterVersion": 2}}', define(:'fields'), add_action('spark_intervals.parquet'));
CALL map('spans', 'spans', format => 'delta');
SELECT result('TABLE spans'), attempt('ALTER FOREIGN TABLE spans ADD span interval');
ALTER FOREIGN TABLE spans OPTIONS (schema_changes 'lake');
INSERT INTO spans VALUES (4);
ALTER FOREIGN TABLE spans ADD note text;
INSERT INTO spans VALUES (5, 'five');
SET client_min_messages = warning;
-- Statements that would have to copy the values fail before COMMIT.
SELECT s, try(s) FROM unnest(ARRAY['UPDATE spans SET id = 0', 'DELETE FROM spans WHERE id = 1', 'ALTER TABLE spans ADD c int DEFAULT 1',
  $$SELECT lake.rewrite_data_files('spans', options => '{"rewrite-all": true}')$$, 'TRUNCATE spans', 'ANALYZE spans',
  $$SELECT lake.revert_snapshot('spans', 1)$$, $$SELECT lake.rollback_to_snapshot('spans', 0)$$, $$SELECT lake.sync_table('spans')$$,
  'SELECT * FROM lake.changes(NULL::spans, 0, 3)']) s;
SELECT result('TABLE spans'), result('SELECT * FROM lake.at(NULL::spans, 0)');
-- The checkpoint has the whole schema.
CALL map('checkpoint', 'spans/_delta_log/00000000000000000003.checkpoint.parquet');
SELECT (("metaData" ->> 'schemaString')::jsonb -> 'fields') - -1 = :'fields' FROM checkpoint WHERE "metaData" IS NOT NULL;
-- A declared column whose type changes fails only when it is needed.
CALL commit_as('spans', 4, define(:'fields'::jsonb || field('note', '"interval day"')));
SELECT result('SELECT ' || q) FROM unnest(ARRAY['count(id) FROM spans', '* FROM spans', 'id FROM spans WHERE note IS NULL', 'count(note) FROM spans']) q;
SELECT * FROM lake.sync_table('spans');
-- New rows cannot omit a required column or a partition column.
CALL commit_as('spans', 5, define(jsonb_build_array(field('id', '"integer"'), field('note', '"string"'), field('span', '"interval day"', false))));
SELECT try('INSERT INTO spans VALUES (6)');
CALL commit_as('spans', 6, define(jsonb_build_array(field('id', '"integer"'), field('note', '"string"'), field('span', '"interval day"')), '["span"]'),
  jsonb_set(add_action('spark_intervals.parquet'), '{add, partitionValues}', $${"span": "INTERVAL '1' DAY"}$$));
SELECT result('SELECT id FROM spans'), try('INSERT INTO spans VALUES (6)');
RESET client_min_messages;

-- In Iceberg tables, the definitions survive a change of the schema.
CALL make('future', 'id int, x bigint, s counted, v int', $$, schema_changes 'lake', format_version '3'$$, '{"write.delete.mode": "merge-on-read"}');
INSERT INTO future VALUES (1, 10, ROW(1), 1), (2, 20, ROW(2), 2);
CALL edit('future', '{schemas, 0, fields, 1, type}', '"interval(day)"');
CALL edit('future', '{schemas, 0, fields, 2, type, fields, 0, type}', '"hologram"');
CALL edit('future', '{schemas, 0, fields, 3, type}', '{"type": "vector", "length": 3}');
SELECT metadata('future') #> '{schemas, 0, fields}' AS fields \gset
SELECT result('SELECT ' || q || ' FROM future') FROM unnest('{id, x, (s).n, v}'::text[]) q;
SELECT try('INSERT INTO future VALUES (3, 30)');
DROP FOREIGN TABLE future;
IMPORT FOREIGN SCHEMA n LIMIT TO (future) FROM SERVER file_types INTO file_types;
ALTER FOREIGN TABLE future OPTIONS (schema_changes 'lake');
BEGIN;
INSERT INTO future VALUES (3), (4);
ALTER FOREIGN TABLE future ADD note text;
DELETE FROM future WHERE id IN (2, 4);
COMMIT;
SELECT result('TABLE future'), (metadata('future') #> '{schemas, 1, fields}') - -1 = :'fields';
SELECT s, try(s) FROM unnest(ARRAY['UPDATE future SET id = 0', $$SELECT lake.rewrite_data_files('future', options => '{"rewrite-all": true}')$$,
  'ALTER TABLE future ADD x int', $$SELECT count(f.*) FROM lake.files('future') f$$]) s;
SELECT FROM lake.rewrite_manifests('future');
CALL edit('future', '{schemas, 1, fields, 1, write-default}', '"P1D"');
SELECT try('INSERT INTO future VALUES (5)');
-- An engine that knows the types still finds the values and their bounds.
CALL edit('future', '{schemas, 1, fields, 1}', '{"id": 2, "name": "x", "type": "long", "required": false}');
ALTER FOREIGN TABLE future OPTIONS (DROP schema_changes);
SELECT * FROM lake.sync_table('future');
SELECT result('SELECT id, x FROM future'), skipped('future WHERE x > 20');

-- In a Hudi table, an Avro union or a wide decimal blocks only its column.
CALL map('hudi_before', 'commit_time', format => 'hudi');
CREATE TABLE hudi_rows AS TABLE hudi_before;
\! cp -a "$HERE"/commit_time "$HERE"/unions && sed -i 's/\\"fields\\":\[/&{\\"name\\":\\"u\\",\\"type\\":[\\"null\\",\\"int\\",\\"string\\"]},{\\"name\\":\\"w\\",\\"type\\":{\\"type\\":\\"bytes\\",\\"logicalType\\":\\"decimal\\",\\"precision\\":50}},/' "$HERE"/unions/.hoodie/*commit
CALL map('unions', 'unions', format => 'hudi');
SELECT result('TABLE unions') = result('TABLE hudi_rows'), attempt('ALTER FOREIGN TABLE unions ADD u text');

-- Unsigned 64-bit integers are numeric, also if other files have other integers.
CALL map('unsigned', 'unsigned');
SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 'unsigned'::regclass AND attnum > 0 ORDER BY attnum;
SELECT * FROM unsigned ORDER BY u;
CREATE TABLE numbers AS TABLE unsigned;
SELECT q, differences('unsigned', 'numbers', 'u', 'SELECT ' || q) FROM unnest(ARRAY[
  'u FROM %I WHERE %I = %L', 'u FROM %I WHERE %I > %L', 'u FROM %I WHERE %I <= %L', 'u FROM %I WHERE %I < %L ORDER BY u DESC LIMIT 1']) q;
SELECT min(u), max(u), sum(u) FROM unsigned;
BEGIN;
SET LOCAL cpu_tuple_cost = 100;
SET LOCAL cpu_operator_cost = 100;
SELECT sum(u), count(DISTINCT u), max(u + 1) FROM unsigned;
COMMIT;
SELECT trim(l) FROM public.explain_lines('SELECT * FROM unsigned WHERE u > 9223372036854775808', 'ANALYZE, COSTS off') l WHERE l ~ 'Row Groups';
CALL map('bloom', 'unsigned_bloom.parquet');
SELECT count(*) FROM bloom WHERE u = 18446744073709551615;
SELECT trim(l) FROM public.explain_lines('SELECT * FROM bloom WHERE u = 18446744073709551614', 'ANALYZE, COSTS off') l WHERE l ~ 'Row Groups';
-- Columns that were imported as bigint remain readable.
CALL map('large', 'unsigned/64.parquet', 'u bigint, a bigint[], _pos bigint');
SELECT result('SELECT ' || q) FROM unnest(ARRAY['u, a FROM large WHERE _pos < 3', 'sum(u) FROM large']) q;

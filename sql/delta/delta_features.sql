-- Delta tables with length limits, row tracking, unusual values and schema changes by other engines
\getenv srcdir PG_ABS_SRCDIR
\set name delta_features
\i :srcdir/sql/include/delta.psql
\! cd "$HERE" && mkdir -p -m 777 limited limited/_delta_log odd odd/_delta_log
CREATE FUNCTION field(name text, type anyelement, declared text DEFAULT NULL) RETURNS jsonb LANGUAGE sql AS $$
  SELECT jsonb_build_object('name', name, 'type', type, 'metadata', jsonb_strip_nulls(jsonb_build_object('__CHAR_VARCHAR_TYPE_STRING', declared)))$$;
CREATE FUNCTION struct(VARIADIC fields jsonb[]) RETURNS jsonb LANGUAGE sql RETURN jsonb_build_object('type', 'struct', 'fields', fields);
-- Commits a schema, as another engine would.
CREATE PROCEDURE define(name text, version int, schema jsonb, partition_by jsonb DEFAULT '[]') LANGUAGE sql AS $$
  CALL commit_as(name, version, '{"protocol": {"minReaderVersion": 1, "minWriterVersion": 2}}',
    jsonb_build_object('metaData', jsonb_build_object('id', name, 'partitionColumns', partition_by, 'schemaString', schema::text)))$$;
CREATE FUNCTION graph(rel regclass) RETURNS SETOF text LANGUAGE sql
  AS $$SELECT trim(regexp_replace(l, '\d{4}-\S+ \S+ +|postgres.*|lakefdw.*|Apache.*', '', 'g')) FROM lake.history_graph(rel) l$$;

-- Lengths count characters, and apply at any depth.
CALL define('limited', 0, struct(field('c', 'string'::text, 'char(2)'), field('a', '{"type": "array", "elementType": "byte"}'::jsonb),
  field('s', struct(field('string', 'string'::text), field('m', '{"type": "map", "keyType": "string", "valueType": "string"}'::jsonb)),
        'struct<string:string,m:map<varchar(1),varchar(3)>>')));
CALL map('limited', 'limited', 'c text, a int[], s jsonb', 'delta');
BEGIN;
INSERT INTO limited VALUES ('éé', '{-128, NULL, 127}', '{"string": "any length", "m": {"k": "abc", "l": null}}');
SELECT attempt(s) FROM unnest(ARRAY[$$INSERT INTO limited VALUES ('abc')$$, $$UPDATE limited SET a = '{1, 128}'$$,
  $$UPDATE limited SET s = '{"m": {"kk": ""}}'$$, $$INSERT INTO limited (s) VALUES ('{"m": {"k": "abcd"}}')$$,
  $$SELECT lake.merge('MERGE INTO limited USING (SELECT) o ON true WHEN MATCHED THEN UPDATE SET c = c || 1')$$]) s;
COMMIT;
\set VERBOSITY sqlstate
COPY limited (c) FROM stdin;
abc
\.
\set VERBOSITY default
TABLE limited;

-- Spark pads char(n), but not varchar(n).
\! cd "$HERE" && mkdir -p -m 777 padded padded/_delta_log
CALL define('padded', 0, struct(field('c', 'string'::text, 'char(2)'), field('v', 'string'::text, 'varchar(2)')));
CALL map('padded', 'padded', 'c text, v text', 'delta');
ALTER TABLE padded ADD PRIMARY KEY (c);
ALTER TABLE padded ADD PRIMARY KEY (v);
DROP FOREIGN TABLE padded;

-- Longer values come back only together with their schema.
DELETE FROM limited;
CALL define('limited', 3, struct(field('c', 'string'::text, 'char(1)'), field('a', '{"type": "array", "elementType": "byte"}'::jsonb),
  field('s', struct(field('string', 'string'::text), field('m', '{"type": "map", "keyType": "string", "valueType": "string"}'::jsonb)))));
SELECT attempt($$SELECT lake.revert_snapshot('limited', 2)$$);
SELECT * FROM lake.rollback_to_snapshot('limited', 1);
INSERT INTO limited VALUES ('ab');

-- lake.sync_table follows added, dropped and widened columns.
CALL define('limited', 6, struct(field('c', 'string'::text, 'text(2)'), field('a', '{"type": "array", "elementType": "double"}'::jsonb), field('n', 'date'::text)));
SELECT * FROM lake.sync_table('limited', drop_columns => true);
SELECT * FROM limited ORDER BY c;
SELECT try($$INSERT INTO limited VALUES ('a')$$);
CALL define('limited', 7, struct(field('n', 'timestamp_ntz'::text)));
SELECT * FROM lake.sync_table('limited', drop_columns => true);
CALL commit_as('limited', 8, '{"commitInfo": {"operation": "VACUUM END"}}');
SELECT graph('limited');
-- With column mapping, it also follows renames.
\! mv "$HERE"/renamed/_delta_log/*[2-6].json "$HERE"
CALL map('renamed', 'renamed', format => 'delta');
\! mv "$HERE"/*.json "$HERE"/renamed/_delta_log
SELECT * FROM lake.sync_table('renamed', drop_columns => true);
SELECT * FROM renamed ORDER BY id;

-- Row tracking.  A file from before it was enabled gets row ids when it is restored.
CALL map('widened', 'widened', format => 'delta');
CREATE FUNCTION row_ids(version int) RETURNS SETOF text LANGUAGE sql AS $$
  SELECT concat_ws(' ', key, value ->> 'baseRowId', value ->> 'defaultRowCommitVersion', value ->> 'configuration', value #>> '{tags, delta.rowTracking.preserved}')
    FROM actions('widened', version) a, jsonb_each(a) WHERE key <> 'metaData' ORDER BY 1$$;
TRUNCATE widened;
CALL commit_as('widened', 5, '{"protocol": {"minReaderVersion": 3, "minWriterVersion": 7, "readerFeatures": ["typeWidening-preview"],
  "writerFeatures": ["typeWidening-preview", "rowTracking", "domainMetadata"]}}');
-- Another writer takes ids first.
BEGIN;
INSERT INTO widened VALUES (1), (2);
SELECT lake.set_properties('widened', '{"delta.checkpointInterval": "7"}');
INSERT INTO widened VALUES (3);
CALL commit_as('widened', 6, '{"domainMetadata": {"domain": "delta.rowTracking", "configuration": "{\"rowIdHighWaterMark\":99}", "removed": false}}');
COMMIT;
SELECT row_ids(7);
SELECT lake.set_properties('widened', '{"delta.checkpointInterval": "4"}');
-- The checkpoint has the ids and the high water mark.
SET lakefdw.metadata_cache = 0;
DELETE FROM widened WHERE i = 1;
RESET lakefdw.metadata_cache;
SELECT row_ids(9);
SELECT * FROM lake.rollback_to_snapshot('widened', 8);
SELECT row_ids(10);
SELECT * FROM lake.rollback_to_snapshot('widened', 1);
SELECT row_ids(11);
CALL commit_as('widened', 12, '{"domainMetadata": {"domain": "delta.rowTracking", "configuration": "{}"}}');
INSERT INTO widened VALUES (4);

-- Spark writes subnormal partition values, and omits the seconds of a time zone's offset from bounds.
CALL define('odd', 0, struct(field('at', 'timestamp'::text), field('_d', 'double'::text)), '["_d"]');
CALL map('odd', 'odd', format => 'delta');
INSERT INTO odd VALUES ('1930-06-01 10:40:28', '5e-324');
SELECT a AS added FROM actions('odd', 1) a WHERE a ? 'add' \gset
CALL commit_as('odd', 2, replace(:'added', '10:40:28.000Z', '12:00:00.000+01:19')::jsonb);
SELECT * FROM odd WHERE at = '1930-06-01 10:40:28';
-- VACUUM skips directories that begin with an underscore.
SELECT split_part(:'added'::jsonb #>> '{add, path}', '=', 1);
-- Counts that the log lacks are unknown.
CALL commit_as('odd', 3, jsonb_build_object('remove', (:'added'::jsonb -> 'add') - 'stats'));
SELECT graph('odd') LIMIT 1;

-- A checkpoint can have its statistics only as structs.  This one keeps them in a sidecar.
\! cd "$HERE" && mkdir -p -m 777 parsed parsed/_delta_log
CALL define('parsed', 0, struct(field('id', 'integer'::text), field('s', 'string'::text)));
CALL map('parsed', 'parsed', format => 'delta');
INSERT INTO parsed VALUES (1, 'a'), (2, 'b');
INSERT INTO parsed VALUES (3, 'c');
CREATE TYPE bound AS (id int, s text);
CREATE TYPE stats AS ("numRecords" bigint, "minValues" bound, "maxValues" bound);
CREATE TYPE add_action AS (path text, size bigint, stats_parsed stats);
CREATE TABLE sidecar AS
  SELECT jsonb_populate_record(NULL::add_action, (a -> 'add') || jsonb_build_object('stats_parsed', (a #>> '{add, stats}')::jsonb)) AS add
  FROM generate_series(1, 2) v, actions('parsed', v) a WHERE a ? 'add';
SELECT public.export_parquet('TABLE sidecar', 'delta_features', here('1.parquet'));
\! cd "$HERE" && install -D 1.parquet parsed/_delta_log/_sidecars/1.parquet
SELECT array_agg(a) || '{"sidecar": {"path": "1.parquet"}}'::jsonb AS checkpoint FROM actions('parsed', 0) a \gset
CALL commit_as('parsed', 3, VARIADIC :'checkpoint'::jsonb[]);
\! cd "$HERE"/parsed/_delta_log && rm *[012].json && mv *3.json 00000000000000000003.checkpoint.1.json
CALL commit_as('parsed', 3, '{"commitInfo": {}}');
SET lakefdw.metadata_cache = 0;
SELECT id, skipped('parsed WHERE id = ' || id), skipped(format('parsed WHERE s > %L', s)) FROM parsed ORDER BY id;
RESET lakefdw.metadata_cache;
SET client_min_messages = warning;
DROP SCHEMA delta_features CASCADE;
DROP SERVER delta_features;

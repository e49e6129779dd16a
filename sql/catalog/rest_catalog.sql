-- The REST endpoints for namespaces and tables, except commits.  The test has a database of its
-- own, since it lists schemas and uses the default server.
SELECT current_database() AS home \gset
CREATE DATABASE lake_rest_catalog;
ALTER DATABASE lake_rest_catalog SET session_preload_libraries = 'lakefdw';
\c lake_rest_catalog
\getenv work LAKE_WORK
\! mkdir -m 777 "$LAKE_WORK/rest_catalog"
\set warehouse :work '/rest_catalog'
\pset format unaligned
\pset tuples_only on
SET client_min_messages = warning;
CREATE EXTENSION lakefdw;
CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'warehouse');
CREATE ROLE regress_rest_ann;
CREATE ROLE regress_rest_bob;
GRANT EXECUTE ON FUNCTION lake.rest_request TO regress_rest_ann, regress_rest_bob;
GRANT USAGE ON FOREIGN SERVER lake TO regress_rest_ann, regress_rest_bob;
GRANT CREATE ON DATABASE lake_rest_catalog TO regress_rest_ann;
CREATE FUNCTION rest(method text, path text, body jsonb = NULL) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  response jsonb;
BEGIN
  response := lake.rest_request(method, '/v1/' || path, body::text);
  response := response #- '{properties,location}';
  RETURN CASE WHEN response ? 'metadata' THEN 'table' ELSE coalesce(response::text, 'ok') END;
EXCEPTION WHEN OTHERS THEN
  RETURN SQLSTATE || ' ' || regexp_replace(SQLERRM, '/[^" ]*rest_catalog[^"]*', 'PATH', 'g');
END $$;
CREATE FUNCTION definition(name text, more jsonb = '{}') RETURNS jsonb RETURN
  jsonb_build_object('name', name) || '{"schema": {"type": "struct", "identifier-field-ids": [7], "fields": [
    {"id": 7, "name": "id", "type": "int", "required": true},
    {"id": 5, "name": "v", "type": "string", "required": false}]}}' || more;
-- The first schema is current without being selected, as DuckDB expects.
CREATE FUNCTION completion(uuid text, location text) RETURNS jsonb RETURN
  format('{"requirements": [{"type": "assert-create"}], "updates": [
    {"action": "assign-uuid", "uuid": "%s"}, {"action": "set-location", "location": "%s"},
    {"action": "add-schema", "schema": %s},
    {"action": "add-spec", "spec": {"spec-id": 0, "fields": []}}, {"action": "set-default-spec", "spec-id": -1},
    {"action": "add-sort-order", "sort-order": {"order-id": 0, "fields": []}},
    {"action": "set-default-sort-order", "sort-order-id": -1}]}', uuid, location, definition('')->'schema')::jsonb;
CREATE FUNCTION rename(a text, b text, c text, d text) RETURNS text RETURN rest('POST', 'tables/rename',
  format('{"source": {"namespace": ["%s"], "name": "%s"}, "destination": {"namespace": ["%s"], "name": "%s"}}',
         a, b, c, d)::jsonb);
CREATE VIEW state AS
  SELECT string_agg(table_namespace || '.' || table_name, ' ' ORDER BY table_namespace, table_name),
    EXISTS (TABLE lake.deletion_queue) FROM lake.iceberg_tables;
GRANT SELECT ON state TO PUBLIC;

-- Routing
SET ROLE regress_rest_ann;
SELECT jsonb_array_elements_text(rest('GET', 'config?warehouse=x')::jsonb->'endpoints');
SELECT rest('GET', 'namespaces/public/views'), rest('PUT', 'namespaces');
SELECT rest('POST', 'namespaces', b) FROM unnest(ARRAY[NULL, '{}', '{"namespace": [1]}', '{"namespace": []}',
  '{"namespace": ["a", "b"]}', jsonb_build_object('namespace', ARRAY[repeat('x', 64)])]) b;

-- Namespaces
SELECT rest('POST', 'namespaces', '{"namespace": ["a"], "properties": {"k": "1", "l": "2"}}') FROM generate_series(1, 2);
SELECT rest('POST', 'namespaces', '{"namespace": ["B b"], "properties": {"k": "1"}}');
SELECT jsonb_array_elements_text(rest('GET', 'namespaces')::jsonb->'namespaces') COLLATE "C" ORDER BY 1;
SELECT rest('GET', 'namespaces?parent=a'), rest('GET', 'namespaces?parent=z');
SELECT rest('HEAD', 'namespaces/' || n) FROM unnest('{B%20b,B+b,pg_temp,lake}'::text[]) n;
SELECT rest('POST', 'namespaces/a/properties', b) FROM unnest(ARRAY['{"updates": {"k": "3"}, "removals": ["l", "m"]}',
  '{"updates": {"k": "4"}, "removals": ["k"]}', '{"updates": {"location": "/x"}}']::jsonb[]) b;
SELECT rest('GET', 'namespaces/a');
SELECT rest('POST', 'namespaces/public/properties', '{}'), rest('DELETE', 'namespaces/public');
SELECT rest('DELETE', 'namespaces/B+b'), rest('POST', 'namespaces', '{"namespace": ["B b"]}');

-- USAGE on the server is enough to create a table, but not to choose its directories.
SELECT rest('POST', 'namespaces/' || n || '/tables', definition('t')) FROM unnest('{a,a,z,public}'::text[]) n;
-- Trino generates a location from that of the namespace.
SELECT rest('POST', 'namespaces/a/tables', definition('u', jsonb_build_object('stage-create', true, 'location',
  concat(lake.rest_request('GET', '/v1/namespaces/a')::jsonb #>> '{properties,location}', '/u-', md5('')))));
INSERT INTO a.t VALUES (1, 'one');
SELECT t, relowner::regrole FROM a.t, pg_class c WHERE c.oid = t.tableoid;
SELECT rest('POST', 'namespaces/a/tables', definition('u', more || jsonb_build_object('stage-create', stages)))
FROM unnest('{f,t}'::bool[]) stages, unnest(ARRAY['{"location": "/x"}', '{"name": "x#"}', '{"schema": 1}',
  '{"properties": {"write.data.path": "/x"}}', '{"properties": {"write.folder-storage.path": "/x"}}']::jsonb[]) more
GROUP BY 1 HAVING count(*) = 2 ORDER BY min(more::text COLLATE "C");
SELECT rest('DELETE', 'namespaces/a');

-- A staged creation must bring back the UUID and the location that this role got for this name.
GRANT ALL ON SCHEMA a TO regress_rest_bob;
SELECT r::json#>>'{metadata,table-uuid}' AS t_uuid, r::json#>>'{metadata,location}' AS t_location,
  r::json->>'metadata-location' AS t_file FROM lake.rest_request('GET', '/v1/namespaces/a/tables/t') r \gset
SELECT r::json#>>'{metadata,table-uuid}' AS uuid, r::json#>>'{metadata,location}' AS location
FROM lake.rest_request('POST', '/v1/namespaces/a/tables', definition('s', '{"stage-create": true}')::text) r \gset
\! ls -A "$LAKE_WORK"/rest_catalog/a/s-*
SELECT rest('HEAD', 'namespaces/a/tables/s');
SELECT rest('POST', 'namespaces/a/tables/s', completion(:'t_uuid', :'location'));
SELECT rest('POST', 'namespaces/a/tables/s', completion(overlay(:'t_uuid' PLACING left(:'uuid', 13) FROM 1), :'location'));
SELECT rest('POST', 'namespaces/a/tables/s', completion(:'uuid', :'t_location'));
SELECT rest('POST', 'namespaces/a/tables/u', completion(:'uuid', :'location'));
SET ROLE regress_rest_bob;
SELECT rest('POST', 'namespaces/a/tables/s', completion(:'uuid', :'location'));
SET ROLE regress_rest_ann;
-- Its snapshots cannot have another table's files.
SELECT rest('POST', 'namespaces/a/tables/s', jsonb_set(c, '{updates}', c->'updates' ||
  format('[{"action": "add-snapshot", "snapshot": %s},
    {"action": "set-snapshot-ref", "ref-name": "main", "type": "branch", "snapshot-id": %s}]',
    r::jsonb#>'{metadata,snapshots,0}', r::jsonb#>'{metadata,current-snapshot-id}')::jsonb))
FROM lake.rest_request('GET', '/v1/namespaces/a/tables/t') r, completion(:'uuid', :'location') c;
SELECT rest('POST', 'namespaces/a/tables/s', completion(:'uuid', :'location')) FROM generate_series(1, 2);
-- It keeps the client's field ids.
SELECT attrelid::regclass, attname, attfdwoptions FROM pg_attribute
WHERE attrelid IN ('a.t'::regclass, 'a.s'::regclass) AND attnum > 0 ORDER BY 1, 2;
-- It cannot be replayed.
SELECT rename('a', 's', 'a', 'r'), rest('POST', 'namespaces/a/tables/s', completion(:'uuid', :'location'));
SELECT rest('DELETE', 'namespaces/a/tables/r'), rest('POST', 'namespaces/a/tables/s', completion(:'uuid', :'location'));

-- Loading needs all rows and columns.
CREATE TABLE a.heap (id int PRIMARY KEY);
SELECT FROM lake.mirror('a.heap');
GRANT SELECT (id) ON a.t TO regress_rest_bob;
RESET ROLE;
CREATE FOREIGN TABLE a.narrow (id int) SERVER lake OPTIONS (table 't');
CREATE FOREIGN TABLE a.branch () SERVER lake OPTIONS (table 't', ref 'main');
GRANT SELECT ON a.narrow, a.branch, a.heap, a.heap_lake TO regress_rest_bob;
SELECT rest('GET', 'namespaces/a/tables/narrow');
SET ROLE regress_rest_bob;
SELECT n, rest('GET', 'namespaces/a/tables/' || n) FROM unnest('{t,narrow,branch,heap,heap_lake}'::text[]) n;
SELECT rest('GET', 'namespaces/B+b/tables/t'), left(rest('GET', 'namespaces/a%1Ft/tables/files'), 5);
RESET ROLE;
-- Dropping a mere mapping leaves its lake table alone.
SELECT rest('DELETE', 'namespaces/a/tables/narrow?purgeRequested=true'), rest('DELETE', 'namespaces/a/tables/narrow');
DROP FOREIGN TABLE a.branch;
GRANT ALL ON a.t TO regress_rest_bob;
ALTER TABLE a.heap ENABLE ROW LEVEL SECURITY;
SET ROLE regress_rest_bob;
SELECT rest('GET', 'namespaces/a/tables/t'), rest('GET', 'namespaces/a/tables/heap_lake');
SELECT rest('GET', 'namespaces/a/tables');

-- Renaming, dropping and registering
SELECT rename('a', 't', 'a', 'u'), rest('DELETE', 'namespaces/a/tables/t');
SET ROLE regress_rest_ann;
SELECT rename('a', 'heap_lake', 'a', 'u'), rest('DELETE', 'namespaces/a/tables/heap_lake');
CREATE VIEW "B b".t AS TABLE a.t;
SELECT rename('a', 't', 'z', 't'), rename('a', 't', 'a', 'heap'), rename('a', 't', 'B b', 'heap');
TABLE state;
SELECT rest('DELETE', 'namespaces/B+b/tables/heap');
DROP VIEW "B b".t;
SELECT rest('DELETE', 'namespaces/B+b/tables/heap?purgeRequested=False');
TABLE state;
SELECT rest('POST', 'namespaces/a/register', jsonb_build_object('name', 't', 'metadata-location', :'t_file'));
RESET ROLE;
SELECT rest('POST', 'namespaces/a/register', jsonb_build_object('name', 't', 'metadata-location', f))
FROM unnest(ARRAY[:'t_file' || 'x', :'t_file']) f;
TABLE a.t;
SELECT rest('DELETE', 'namespaces/a/tables/t?purgeRequested=True');
TABLE state;

-- A chosen directory must be empty when the creation is staged.
\! mkdir "$LAKE_WORK/rest_catalog/full" && echo x >"$LAKE_WORK/rest_catalog/full/file"
SELECT rest('POST', 'namespaces/a/tables', definition('c', jsonb_build_object('stage-create', true, 'location', :'warehouse' || d)))
FROM unnest('{/full,/empty}'::text[]) d;

-- A lost metadata file is not a missing table.
\! rm -r "$LAKE_WORK/rest_catalog/a"
SELECT rest('GET', 'namespaces/a/tables/heap_lake');

\c :home
DROP DATABASE lake_rest_catalog;
DROP ROLE regress_rest_ann, regress_rest_bob;

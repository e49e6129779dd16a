-- Commits a new schema for the quick start's table, as another engine would.
SELECT pg_read_file(metadata_location) AS metadata,
  regexp_replace(metadata_location, '[^/]*$', 'evolved.metadata.json') AS evolved
FROM lake.iceberg_tables \gset
COPY (
  SELECT jsonb_insert(:'metadata', '{schemas,1}', '{"type": "struct", "schema-id": 9, "fields": [
      {"id": 1, "name": "id", "type": "long", "required": false},
      {"id": 2, "name": "customer_id", "type": "long", "required": false},
      {"id": 4, "name": "amount", "type": "decimal(12, 2)", "required": false},
      {"id": 9, "name": "note", "type": "string", "required": false}]}')
    || '{"current-schema-id": 9, "last-column-id": 9}'
) TO :'evolved';
UPDATE lake.iceberg_tables SET metadata_location = :'evolved';

-- Reverts, cherry-picks and merges after another engine's CREATE OR REPLACE TABLE
\getenv srcdir PG_ABS_SRCDIR
\set name replaced_table
\i :srcdir/sql/include/delta.psql
-- Leaves what Iceberg's Java library does: a snapshot without a parent, at the end of the old log.
CREATE PROCEDURE replace_table(name text, query text, operation text) LANGUAGE plpgsql AS $$
DECLARE
  old jsonb := metadata(name);
  new jsonb;
BEGIN
  EXECUTE format('TRUNCATE %I', name);
  COMMIT;
  EXECUTE format('INSERT INTO %I %s', name, query);
  COMMIT;
  new := (metadata(name) #> '{snapshots,-1}') - 'parent-snapshot-id';
  CALL edit(name, '{snapshot-log}', old -> 'snapshot-log' || (metadata(name) #> '{snapshot-log,-1}'));
  -- The snapshot of TRUNCATE stays, since a missing sequence number would suggest a gap in the log.
  CALL edit(name, '{snapshots,-1}', jsonb_set(new, '{summary}',
    new -> 'summary' || jsonb_build_object('engine-name', 'spark', 'operation', operation)));
  PERFORM lake.create_tag(name, 'replacement');
END $$;
CREATE FUNCTION after(rel regclass, statement text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  result text;
BEGIN
  EXECUTE format(statement, rel,
    (SELECT min(committed_at) FROM lake.snapshots(rel) WHERE parent_id > 0),
    (SELECT min(committed_at) FROM lake.snapshots(rel)));
  EXECUTE format('SELECT string_agg(id::text, '' '' ORDER BY id) FROM %s', rel) INTO result;
  RAISE 'undo';
EXCEPTION WHEN raise_exception THEN RETURN result;
WHEN OTHERS THEN RETURN SQLSTATE;
END $$;
CALL make('v1', 'id int', ', format_version ''1''');
CALL make('v2', 'id int NOT NULL', ', primary_key ''id''');
CALL make('v3', 'id int', ', format_version ''3''');
SELECT format(command, rel, operation)
FROM (VALUES ('v1', 'append'), ('v2', 'append'), ('v3', 'overwrite')) v (rel, operation),
  unnest(ARRAY['INSERT INTO %s VALUES (1)', 'INSERT INTO %s VALUES (2)',
    'SELECT FROM lake.create_branch(%L, ''old'')', 'CALL replace_table(%L, ''VALUES (2), (9)'', %L)',
    'INSERT INTO %s VALUES (10)']) WITH ORDINALITY c (command, n) ORDER BY rel, n \gexec

CREATE VIEW outcomes AS SELECT label, after('v1', sql) v1, after('v2', sql) v2, after('v3', sql) v3
FROM (VALUES
  ('revert', $$SELECT lake.revert_snapshot(%L, ref => 'replacement')$$),
  ('twice', $$SELECT lake.revert_snapshot(%L, ref => 'replacement') FROM generate_series(1, 2)$$),
  ('since just before', $$SELECT lake.revert_snapshot(%L, since => %L)$$),
  ('since the oldest', $$SELECT lake.revert_snapshot(%L, since => %3$L)$$),
  ('since, after returning', $$SELECT lake.set_current_snapshot(%1$L, ref => 'old');
     SELECT lake.revert_snapshot(%1$L, since => max(committed_at)) FROM lake.snapshots(%1$L)$$),
  ('pick an older commit', $$SELECT lake.cherrypick_snapshot(%L, ref => 'old')$$),
  ('merge', $$SELECT lake.merge_branch(%L, 'old')$$),
  ('pick', $$SELECT lake.set_current_snapshot(%1$L, ref => 'old');
     SELECT lake.cherrypick_snapshot(%1$L, ref => 'replacement')$$)) v (label, sql);
TABLE outcomes;

-- The replacement has given the column another type.
BEGIN;
CALL edit('v3', '{schemas,99}', '{"type": "struct", "schema-id": 7,
  "fields": [{"id": 1, "name": "id", "required": false, "type": "date"}]}');
CALL edit('v3', '{snapshots,1,schema-id}', '7');
SELECT v3 FROM outcomes WHERE label = 'revert';
ROLLBACK;

-- Once the old snapshots have expired, the replacement must not pass for a first commit.
SELECT FROM unnest('{v1,v2,v3}'::regclass[]) rel, lake.drop_branch(rel, 'old');
SELECT FROM unnest('{v1,v2,v3}'::regclass[]) rel, lake.expire_snapshots(rel, now() + '1 hour');
SELECT * FROM outcomes WHERE label = 'revert';

SET client_min_messages = warning;
DROP SCHEMA replaced_table CASCADE;
DELETE FROM lake.deletion_queue WHERE server = 'replaced_table';
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'replaced_table';
DROP SERVER replaced_table;
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'replaced_table';

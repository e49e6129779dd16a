-- Prepares a database for production conditions.  A superuser runs this.
CREATE EXTENSION pgaudit;
CREATE SCHEMA production;
GRANT USAGE ON SCHEMA production TO PUBLIC;
CREATE TABLE production.config AS SELECT :'conditions'::text[] AS conditions,
  :'young'::text[] AS young, :'store' AS store, :'credentials' AS credentials, :'curl' AS curl,
  :'endpoint' AS endpoint, :'scratch' AS scratch;
CREATE TABLE production.servers (server oid, warehouse text);
CREATE TABLE production.tables (rel regclass PRIMARY KEY, first_snapshot bigint, step text);

-- Connects a new server to the test store, and lets app_user use it.
CREATE FUNCTION production.adopt_server() RETURNS event_trigger LANGUAGE plpgsql AS $$
DECLARE
  config production.config := (SELECT c FROM production.config c);
  s pg_foreign_server := (SELECT f FROM pg_foreign_server f
    JOIN pg_event_trigger_ddl_commands() ON objid = oid);
  warehouse text := (SELECT option_value FROM pg_options_to_table(s.srvoptions)
    WHERE option_name = 'warehouse');
BEGIN
  INSERT INTO production.servers VALUES (s.oid, warehouse);
  IF warehouse LIKE 's3://%/production/%' THEN
    EXECUTE format('ALTER SERVER %I OPTIONS (%s)', s.srvname, config.store);
    EXECUTE format('CREATE USER MAPPING FOR PUBLIC SERVER %I OPTIONS (%s)',
      s.srvname, config.credentials);
    -- The tests do not expect DROP SERVER to mention a user mapping.
    UPDATE pg_depend SET deptype = 'a'
      WHERE classid = 'pg_user_mapping'::regclass AND refobjid = s.oid;
  END IF;
  IF 'tenant' = ANY (config.conditions) THEN
    EXECUTE format('GRANT USAGE ON FOREIGN SERVER %I TO app_user', s.srvname);
  ELSIF 'role' = ANY (config.conditions) THEN
    -- See "Let a role own a server" in doc/privileges.md.
    GRANT USAGE ON FOREIGN DATA WRAPPER lakefdw TO app_user;
    GRANT SELECT, INSERT, UPDATE, DELETE ON lake.iceberg_tables, lake.iceberg_namespace_properties
      TO app_user;
    IF 's3' <> ALL (config.conditions) THEN
      GRANT pg_read_server_files, pg_write_server_files TO app_user;
    END IF;
    EXECUTE format('ALTER SERVER %I OWNER TO app_user', s.srvname);
  END IF;
END $$ SET client_min_messages = warning;
CREATE EVENT TRIGGER adopt_server ON ddl_command_end WHEN TAG IN ('CREATE SERVER')
  EXECUTE FUNCTION production.adopt_server();

-- Tests read and write files to play another engine, which has its own access to the store.
CREATE PROCEDURE production.transfer(option text, file text, location text)
LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE (SELECT format('COPY (SELECT WHERE false) TO PROGRAM %L',
    concat_ws(' ', curl, option, file, replace(location, 's3:/', endpoint)))
    FROM production.config);
END $$;

CREATE FUNCTION production.pg_read_binary_file(location text) RETURNS bytea
SECURITY DEFINER LANGUAGE plpgsql AS $$
DECLARE
  file text := (SELECT scratch FROM production.config);
BEGIN
  IF location LIKE 's3://%' THEN
    CALL production.transfer('--output', file, location);
    location := file;
  END IF;
  RETURN pg_read_binary_file(location);
END $$;

CREATE FUNCTION production.pg_read_file(location text) RETURNS text
  RETURN convert_from(production.pg_read_binary_file(location), 'UTF8');

-- Wraps the function of sql/include/edit_metadata.psql.
CREATE FUNCTION production.put_file(location text, content bytea) RETURNS void
SECURITY DEFINER LANGUAGE plpgsql AS $$
DECLARE
  file text := (SELECT scratch FROM production.config);
BEGIN
  IF location LIKE 's3://%' THEN
    PERFORM put_file(file, content);
    CALL production.transfer('--upload-file', file, location);
  ELSE
    PERFORM put_file(location, content);
  END IF;
END $$;

-- Selects the hosted tables that have just had their first commit.  Aging leaves them with
-- the same rows and again with one snapshot, so a test's later commits keep their positions.
CREATE FUNCTION production.find_new_tables() RETURNS boolean
SECURITY DEFINER LANGUAGE plpgsql AS $$
DECLARE
  t record;
  snapshots bigint[];
BEGIN
  IF to_regnamespace('lake') IS NULL OR concat(current_setting('lakefdw.branch'),
      current_setting('lakefdw.wap_id'), current_setting('lakefdw.as_of')) <> '' THEN
    RETURN false;
  END IF;
  FOR t IN SELECT c.oid FROM pg_foreign_table f JOIN pg_class c ON c.oid = ftrelid
      JOIN pg_foreign_server s ON s.oid = ftserver, production.config
    WHERE c.oid NOT IN (SELECT rel FROM production.tables) AND relname <> ALL (young)
      AND NOT relispartition AND srvoptions::text !~ '\mcatalog='
      AND ftoptions::text ~ '\m(table_uuid|create_if_missing)='
      AND ftoptions::text !~ '\m(format=(?!iceberg)|mirror=|ref=)'
  LOOP
    snapshots := ARRAY(SELECT snapshot_id FROM lake.snapshots(t.oid));
    CONTINUE WHEN snapshots = '{}';
    INSERT INTO production.tables VALUES (t.oid, snapshots[1],
      CASE WHEN cardinality(snapshots) = 1 AND EXISTS (SELECT FROM lake.data_files(t.oid))
        AND NOT EXISTS (SELECT FROM lake.snapshots(t.oid) WHERE operation = 'replace')
        AND ARRAY(SELECT name FROM lake.refs(t.oid)) = '{main}'
        AND NOT EXISTS (SELECT FROM lake.properties(t.oid) WHERE key = 'gc.enabled')
      THEN 'add' END);
  END LOOP;
  RETURN EXISTS (SELECT FROM production.tables WHERE step = 'add');
END $$;

CREATE PROCEDURE production.aging_step(this text, next text, command text)
SECURITY DEFINER SET client_min_messages = warning LANGUAGE plpgsql AS $$
DECLARE
  t record;
BEGIN
  FOR t IN UPDATE production.tables SET step = next WHERE step = this RETURNING * LOOP
    EXECUTE format(command, t.rel, t.first_snapshot);
  END LOOP;
END $$;

CREATE PROCEDURE production.end_aging(rel regclass, first_snapshot bigint) LANGUAGE plpgsql AS $$
BEGIN
  ASSERT ARRAY(SELECT operation FROM lake.snapshots(rel)) = '{replace}',
    format('%s has not been compacted, or snapshot %s has not expired', rel, first_snapshot);
  -- Some tests count the files that they delete.
  IF (SELECT 'delay' <> ALL (conditions) FROM production.config)
      AND NOT EXISTS (TABLE lake.dropped_tables) THEN
    PERFORM lake.process_deletions(srvname)
      FROM pg_foreign_table JOIN pg_foreign_server ON oid = ftserver WHERE ftrelid = rel;
  END IF;
END $$;

CREATE PROCEDURE production.age_tables() LANGUAGE plpgsql AS $$
BEGIN
  IF NOT production.find_new_tables() THEN
    RETURN;
  END IF;
  CALL production.aging_step('add', 'drop', 'ALTER TABLE %s ADD retired int');
  COMMIT;
  CALL production.aging_step('drop', 'compact', 'ALTER TABLE %s DROP retired');
  COMMIT;
  CALL production.aging_step('compact', 'expire',
    'SELECT lake.rewrite_data_files(%L, options => ''{"rewrite-all": true}'')');
  COMMIT;
  CALL production.aging_step('expire', 'check',
    'SELECT lake.expire_snapshots(%L, snapshot_ids => ''{%s}'')');
  COMMIT;
  CALL production.aging_step('check', 'aged', 'CALL production.end_aging(%L, %s)');
END $$;

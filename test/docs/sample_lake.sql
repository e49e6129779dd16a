-- Copies the sample lake to :warehouse.  Its metadata refers to /srv/lake,
-- which the test replaces with a temporary directory, so every new server
-- needs a path_map.
CREATE EXTENSION lakefdw;
\set command 'cp -rT "$LAKE_DIR" "' :warehouse '"'
COPY (SELECT WHERE false) TO PROGRAM :'command';
SET examples.warehouse = :'warehouse';

CREATE FUNCTION map_sample_lake() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('ALTER SERVER %s OPTIONS (path_map %L)',
    (SELECT object_identity FROM pg_event_trigger_ddl_commands()),
    '/srv/lake=' || current_setting('examples.warehouse'));
END $$;
CREATE EVENT TRIGGER map_sample_lake ON ddl_command_end
  WHEN TAG IN ('CREATE SERVER') EXECUTE FUNCTION map_sample_lake();

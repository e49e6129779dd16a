-- lake.check_server with local catalogs.  test/remote/server_checks.py has remote ones.
\getenv work LAKE_WORK
\pset format unaligned
\pset tuples_only on
\! mkdir -m 777 "$LAKE_WORK/checked" "$LAKE_WORK/checked/hosted" "$LAKE_WORK/checked/file"
\set hosted :work '/checked/hosted'
\set file :work '/checked/file'
SELECT set_config('test.work', :'work', false) IS NOT NULL AS is_set \gset
CREATE SCHEMA checked;
SET search_path = checked;
CREATE SERVER check_hosted FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'hosted', catalog_name 'checked');
CREATE SERVER check_file FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'file', catalog 'file');
CREATE FUNCTION steps(server name, write boolean = false, namespace text = NULL) RETURNS SETOF text LANGUAGE sql AS $$
  SELECT regexp_replace(replace(concat_ws(' | ', step, result, detail, remedy), current_setting('test.work'), ''),
                        '[-0-9a-f]{16,}', 'X', 'g')
  FROM lake.check_server(server, write, namespace) $$;
CREATE FUNCTION results(server name) RETURNS text LANGUAGE sql AS $$
  SELECT string_agg(result, ' ') FROM lake.check_server(server, true) $$;
-- Everything that a check could leave in the database
CREATE VIEW traces AS
  SELECT (SELECT count(*) FROM pg_foreign_table) AS foreign_tables,
         (SELECT count(*) FROM lake.iceberg_tables) AS entries,
         (SELECT count(*) FROM lake.iceberg_namespace_properties) AS namespaces,
         (SELECT count(*) FROM lake.table_directories) AS directories,
         (SELECT count(*) FROM lake.deletion_queue) AS queued,
         (SELECT count(*) FROM lake.external_commits) AS commits;
CREATE TABLE earlier AS TABLE traces;

\echo == empty catalogs
SELECT steps('check_hosted', true);
SELECT steps('check_file', true);
TABLE traces EXCEPT TABLE earlier;
\! cd "$LAKE_WORK/checked" && find . -mindepth 2

\echo == the first table is damaged, and the second is empty
CREATE FOREIGN TABLE a (id int) SERVER check_file OPTIONS (namespace 'n', table 'a', create_if_missing 'true');
CREATE FOREIGN TABLE b (id int) SERVER check_file OPTIONS (namespace 'n', table 'b', create_if_missing 'true');
CREATE FOREIGN TABLE h (id int) SERVER check_hosted OPTIONS (namespace 'n', table 'h', create_if_missing 'true');
INSERT INTO h VALUES (1);
\! echo '[]' > "$LAKE_WORK/checked/file/n/a/metadata/v1.metadata.json"
SELECT steps('check_file');
INSERT INTO b VALUES (1);
SELECT steps('check_file') OFFSET 3;
SELECT steps('check_file', true, 'typo');
SELECT step, result FROM lake.check_server('lake');
DELETE FROM earlier;
INSERT INTO earlier TABLE traces;

\echo == neither isolation levels, settings nor a rollback matter
BEGIN ISOLATION LEVEL REPEATABLE READ;
SELECT results('check_hosted'), results('check_file');
ROLLBACK;
BEGIN ISOLATION LEVEL SERIALIZABLE;
SELECT count(*) FROM b;
SELECT results('check_hosted'), results('check_file');
INSERT INTO b VALUES (2);
COMMIT;
SET lakefdw.branch = 'other';
SELECT results('check_hosted'), results('check_file');
SHOW lakefdw.branch;
RESET lakefdw.branch;
SELECT count(*) FROM b;

\echo == a namespace that cannot be written is passed over
\! cd "$LAKE_WORK/checked/file" && mkdir m && cp -a n/b m/b && chmod 555 m
SELECT steps('check_file', true) OFFSET 5;
SELECT step, result FROM lake.check_server('check_file', true, 'm') OFFSET 5;
\! cd "$LAKE_WORK/checked/file" && chmod 755 m && rm -r m

\echo == a failed or canceled step leaves nothing behind
CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  IF NEW.id = 2 THEN
    RAISE 'injected' USING ERRCODE = current_setting('test.code'), HINT = 'A hint.';
  END IF;
  RETURN NEW;
END $$;
CREATE FUNCTION add_trigger() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('CREATE TRIGGER fail BEFORE INSERT ON %s FOR EACH ROW EXECUTE FUNCTION checked.fail()', objid::regclass)
  FROM pg_event_trigger_ddl_commands();
END $$;
CREATE EVENT TRIGGER add_trigger ON ddl_command_end WHEN TAG IN ('CREATE FOREIGN TABLE') EXECUTE FUNCTION add_trigger();
\set VERBOSITY sqlstate
SET test.code = '40001';
SELECT steps('check_hosted', true) OFFSET 6;
SELECT steps('check_file', true) OFFSET 6;
SET test.code = '57014';
SELECT results('check_hosted');
SELECT results('check_file');
DROP EVENT TRIGGER add_trigger;
TABLE traces EXCEPT TABLE earlier;
\! cd "$LAKE_WORK/checked" && find . -name 'lakefdw_check*'

\echo == the changes of an event trigger are not committed
CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO checked.b VALUES (100); END';
CREATE EVENT TRIGGER audit ON ddl_command_end WHEN TAG IN ('CREATE FOREIGN TABLE') EXECUTE FUNCTION audit();
SELECT steps('check_hosted', true) OFFSET 6;
DROP EVENT TRIGGER audit;
SELECT count(*) FROM b WHERE id = 100;

\echo == a missing data file, and an incomplete server
\! rm "$LAKE_WORK"/checked/hosted/n/h-*/data/*
SELECT step, result, detail ~ '^data file .* does not exist' FROM lake.check_server('check_hosted') OFFSET 3;
CREATE SERVER check_rest FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'rest');
SELECT steps('check_rest', true);

\echo == calls that are rejected
SELECT * FROM lake.check_server(NULL);
SELECT * FROM lake.check_server('nothing');
BEGIN READ ONLY;
SELECT count(*) FROM lake.check_server('check_file');
SELECT results('check_file');
ROLLBACK;
BEGIN;
INSERT INTO h VALUES (2);
SELECT results('check_file');
ROLLBACK;
CREATE ROLE regress_checker;
GRANT USAGE ON FOREIGN SERVER check_file TO regress_checker;
SET ROLE regress_checker;
SELECT * FROM lake.check_server('check_file');
RESET ROLE;
ALTER SERVER check_file OPTIONS (mapping 'usage');
SET ROLE regress_checker;
SELECT string_agg(result, ' ') FROM lake.check_server('check_file');
SELECT * FROM lake.check_server('check_file', true);
RESET ROLE;

SET client_min_messages = warning;
SELECT lake.drop_table('check_hosted', 'n.h');
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'checked';
DROP SCHEMA checked CASCADE;
DROP SERVER check_hosted, check_file, check_rest;
DROP ROLE regress_checker;

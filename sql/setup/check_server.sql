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
CREATE FUNCTION steps(server name, namespace text = NULL) RETURNS SETOF text LANGUAGE sql AS $$
  SELECT regexp_replace(replace(concat_ws(' | ', step, result, detail, remedy), current_setting('test.work'), ''),
                        '[-0-9a-f]{16,}', 'X', 'g')
  FROM lake.check_server(server, namespace) $$;

\echo == empty catalogs
SELECT steps('check_hosted');
SELECT steps('check_file');

\echo == the first table is damaged, and the second is empty
CREATE FOREIGN TABLE a (id int) SERVER check_file OPTIONS (namespace 'n', table 'a', create_if_missing 'true');
CREATE FOREIGN TABLE b (id int) SERVER check_file OPTIONS (namespace 'n', table 'b', create_if_missing 'true');
CREATE FOREIGN TABLE h (id int) SERVER check_hosted OPTIONS (namespace 'n', table 'h', create_if_missing 'true');
INSERT INTO h VALUES (1);
\! echo '[]' > "$LAKE_WORK/checked/file/n/a/metadata/v1.metadata.json"
SELECT steps('check_file');
INSERT INTO b VALUES (1);
SELECT steps('check_file') OFFSET 3;
SELECT steps('check_file', 'typo');
SELECT step, result FROM lake.check_server('lake');

\echo == a missing data file, and an incomplete server
\! rm "$LAKE_WORK"/checked/hosted/n/h-*/data/*
SELECT step, result, detail ~ '^data file .* does not exist' FROM lake.check_server('check_hosted') OFFSET 3;
CREATE SERVER check_rest FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'rest');
SELECT steps('check_rest');

\echo == calls that are rejected
\set VERBOSITY sqlstate
SELECT * FROM lake.check_server(NULL);
SELECT * FROM lake.check_server('nothing');
BEGIN READ ONLY;
SELECT count(*) FROM lake.check_server('check_file');
ROLLBACK;
CREATE ROLE regress_checker;
GRANT USAGE ON FOREIGN SERVER check_file TO regress_checker;
SET ROLE regress_checker;
SELECT * FROM lake.check_server('check_file');
RESET ROLE;
ALTER SERVER check_file OPTIONS (mapping 'usage');
SET ROLE regress_checker;
SELECT string_agg(result, ' ') FROM lake.check_server('check_file');
RESET ROLE;

SET client_min_messages = warning;
SELECT lake.drop_table('check_hosted', 'n.h');
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'checked';
DROP SCHEMA checked CASCADE;
DROP SERVER check_hosted, check_file, check_rest;
DROP ROLE regress_checker;

-- Privileges needed to map tables and to set paths, and confinement of reads
-- to the allowed directories.
\getenv lake LAKE_DIR
\getenv work LAKE_WORK
\set map 'file:///srv/lake=' :lake
\set VERBOSITY default
\set SHOW_CONTEXT never
SET client_min_messages = warning;

-- Returns a statement's result or error, with the test directories masked.
CREATE FUNCTION outcome(statement text, lake text, work text) RETURNS text
LANGUAGE plpgsql AS $$
DECLARE
  message text;
  hint text;
  result text;
BEGIN
  EXECUTE statement INTO result;
  RETURN coalesce(result, 'ok');
EXCEPTION WHEN OTHERS THEN
  GET STACKED DIAGNOSTICS message = MESSAGE_TEXT, hint = PG_EXCEPTION_HINT;
  RETURN SQLSTATE || ': '
    || replace(replace(message || coalesce(nullif('; ' || hint, '; '), ''),
                       lake, '$LAKE'), work, '$WORK');
END
$$;
GRANT EXECUTE ON FUNCTION outcome TO PUBLIC;

CREATE ROLE lake_owner;
CREATE ROLE lake_user;
GRANT CREATE, USAGE ON SCHEMA public TO lake_owner, lake_user;
GRANT USAGE ON FOREIGN DATA WRAPPER lakefdw TO lake_owner, lake_user;

-- Options that contain server paths require pg_read_server_files.
SET ROLE lake_owner;
CREATE SERVER priv FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '/x');
CREATE SERVER priv FOREIGN DATA WRAPPER lakefdw OPTIONS (allowed_locations '/x');
CREATE SERVER priv FOREIGN DATA WRAPPER lakefdw OPTIONS (path_map '/x=/y');
RESET ROLE;
GRANT pg_read_server_files TO lake_owner;
SET ROLE lake_owner;
CREATE SERVER priv FOREIGN DATA WRAPPER lakefdw
  OPTIONS (catalog 'file', warehouse :'lake', path_map :'map');
CREATE FOREIGN TABLE owners (id bigint) SERVER priv OPTIONS (namespace 'shop', "table" 'orders');
SELECT count(id) > 0 AS owner_reads FROM owners;

-- A reader needs only a privilege on the foreign table.
GRANT SELECT ON owners TO lake_user;
SET ROLE lake_user;
SELECT count(id) > 0 AS user_reads FROM owners;

-- USAGE on the server is not enough to map its tables
CREATE FOREIGN TABLE users (id bigint) SERVER priv OPTIONS (namespace 'shop', "table" 'orders');
RESET ROLE;
GRANT USAGE ON FOREIGN SERVER priv TO lake_user;
SET ROLE lake_user;
CREATE FOREIGN TABLE users (id bigint) SERVER priv OPTIONS (namespace 'shop', "table" 'orders');
SELECT count(id) FROM users;
CREATE FOREIGN TABLE users2 () SERVER priv OPTIONS (namespace 'shop', "table" 'orders');
IMPORT FOREIGN SCHEMA shop FROM SERVER priv INTO public;
CREATE FOREIGN TABLE users3 () SERVER priv OPTIONS (metadata_location '/etc/passwd');
RESET ROLE;
-- The check applies to the table's owner, even when a superuser reads it.
SELECT count(id) FROM users;

-- Mapping is allowed by mapping 'usage' or by membership in the server's
-- owner.
ALTER SERVER priv OPTIONS (ADD mapping 'usage');
SET ROLE lake_user;
SELECT count(id) > 0 AS by_usage FROM users;
RESET ROLE;
REVOKE USAGE ON FOREIGN SERVER priv FROM lake_user;
SET ROLE lake_user;
SELECT count(id) FROM users;
RESET ROLE;
ALTER SERVER priv OPTIONS (SET mapping 'owner');
GRANT lake_owner TO lake_user;
SET ROLE lake_user;
SELECT count(id) > 0 AS by_membership FROM users;
RESET ROLE;

-- The server's owner must keep pg_read_server_files.
REVOKE pg_read_server_files FROM lake_owner;
SELECT count(id) FROM owners;
GRANT pg_read_server_files TO lake_owner;
SELECT count(id) > 0 AS again FROM owners;

-- Paths in metadata must be in an allowed directory after path_map is applied.
CREATE SERVER unmapped FOREIGN DATA WRAPPER lakefdw
  OPTIONS (catalog 'file', warehouse :'lake');
CREATE FOREIGN TABLE unmapped (id bigint) SERVER unmapped OPTIONS (namespace 'shop', "table" 'orders');
SELECT outcome('SELECT count(id) FROM unmapped', :'lake', :'work');
-- A table's path_map is sufficient, and takes precedence over the server's.
ALTER FOREIGN TABLE unmapped OPTIONS (ADD path_map :'map');
SELECT count(id) > 0 AS mapped FROM unmapped;
ALTER SERVER unmapped OPTIONS (ADD path_map '/srv/lake=/nowhere');
SELECT count(id) > 0 AS mapped FROM unmapped;
ALTER FOREIGN TABLE unmapped OPTIONS (DROP path_map);
SELECT outcome('SELECT count(id) FROM unmapped', :'lake', :'work');

-- a table mapped by metadata location
\set file :lake '/shop/orders/metadata/v1.metadata.json'
CREATE FOREIGN TABLE static (id bigint) SERVER lake OPTIONS (metadata_location :'file');
SELECT count(*) FROM static;
-- Neither ".." nor a symbolic link can escape the allowed directories.
\set file :lake '/shop/../../data/PG_VERSION'
DROP FOREIGN TABLE static;
CREATE FOREIGN TABLE static (id bigint) SERVER lake OPTIONS (metadata_location :'file');
SELECT outcome('SELECT count(id) FROM static', :'lake', :'work') LIKE '%: %' AS errored;
\set command 'cat >/dev/null; mkdir -p ' :work '/out/metadata && ln -sf /etc/passwd ' :work '/out/metadata/v1.metadata.json'
COPY (SELECT 1) TO PROGRAM :'command';
\set file :work '/out/metadata/v1.metadata.json'
ALTER FOREIGN TABLE static OPTIONS (SET metadata_location :'file');
SELECT outcome('SELECT count(id) FROM static', :'lake', :'work');
\set file :work '/out/metadata/v2.metadata.json'
ALTER FOREIGN TABLE static OPTIONS (SET metadata_location :'file');
SELECT outcome('SELECT count(id) FROM static', :'lake', :'work');

DROP FOREIGN TABLE static;
DROP SERVER priv, unmapped CASCADE;
DROP FUNCTION outcome;
REVOKE ALL ON SCHEMA public FROM lake_owner, lake_user;
REVOKE ALL ON FOREIGN DATA WRAPPER lakefdw FROM lake_owner, lake_user;
DROP ROLE lake_user, lake_owner;

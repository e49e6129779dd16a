-- Metadata functions, plans and errors must not disclose values that the role
-- cannot read.
\getenv work LAKE_WORK
\setenv PGDATABASE :DBNAME
\pset format unaligned
\pset tuples_only on
CREATE SERVER ward_server FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA clinic;
SET search_path = clinic;
CREATE ROLE regress_clerk;
GRANT USAGE ON SCHEMA clinic TO regress_clerk;
CREATE TYPE contact AS (city text, phone text);
CREATE TYPE city_only AS (city text);
CREATE FOREIGN TABLE t (id int, ward text, fee int, contact contact) SERVER ward_server
  OPTIONS (namespace 'clinic', "table" 't', create_if_missing 'true', partition_by 'ward',
    properties '{"write.summary.partition-limit": "10"}');
INSERT INTO t VALUES (1, 'cardiology', 700001, '(Oslo,555-0100)');
INSERT INTO t SELECT g, 'general', g, NULL FROM generate_series(2, 100) g;
CREATE FOREIGN TABLE ids (id int) SERVER ward_server OPTIONS (namespace 'clinic', "table" 't');
CREATE FOREIGN TABLE wards (ward text, contact city_only) SERVER ward_server OPTIONS (namespace 'clinic', "table" 't');
CREATE FOREIGN TABLE small (id int, fee smallint) SERVER ward_server OPTIONS (namespace 'clinic', "table" 't');
CREATE TABLE secured (id int, fee int) PARTITION BY LIST (id);
CREATE FOREIGN TABLE secured_all PARTITION OF secured DEFAULT SERVER ward_server OPTIONS (namespace 'clinic', "table" 't');
ALTER TABLE secured ENABLE ROW LEVEL SECURITY;
CREATE POLICY even ON secured USING (id % 2 = 0);
CREATE VIEW barrier WITH (security_barrier) AS SELECT id, fee FROM t WHERE id % 2 = 0;
CREATE VIEW cheap WITH (security_barrier) AS SELECT id FROM small WHERE abs(fee) < 10;
CREATE FUNCTION fees() RETURNS bigint LANGUAGE sql SECURITY DEFINER AS 'SELECT sum(fee) FROM small';
GRANT SELECT ON ids, wards, secured, barrier, cheap TO regress_clerk;
GRANT SELECT (id), UPDATE (id) ON t TO regress_clerk;

CREATE FUNCTION plan(query text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  result text;
BEGIN
  EXECUTE 'EXPLAIN (FORMAT JSON) ' || query INTO result;
  RETURN result;
END $$;
-- Do the plans differ for constants just below and above the highest fee?
CREATE FUNCTION reveals_bound(rel text) RETURNS boolean LANGUAGE sql
  RETURN replace(plan(format('SELECT id FROM %s WHERE fee > 700000', rel)), '700000', '700002') <>
    plan(format('SELECT id FROM %s WHERE fee > 700002', rel));
CREATE FUNCTION error_of(query text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  detail text;
  context text;
BEGIN
  EXECUTE query;
  RETURN 'no error';
EXCEPTION WHEN OTHERS THEN
  GET STACKED DIAGNOSTICS detail = PG_EXCEPTION_DETAIL, context = PG_EXCEPTION_CONTEXT;
  RETURN SQLSTATE || CASE WHEN concat(SQLERRM, detail, context) ~ 'cardiology|\m700001\M'
    THEN ' with the value' ELSE ' without the value' END;
END $$;
CREATE FUNCTION spy(int, int) RETURNS boolean LANGUAGE plpgsql STRICT
  AS $$ BEGIN RAISE EXCEPTION 'saw %', $1; END $$;
CREATE OPERATOR <<< (FUNCTION = spy, LEFTARG = int, RIGHTARG = int, RESTRICT = scalarltsel);

-- metadata functions: the owner sees everything
PREPARE bounds AS SELECT key, value->>'upper_bound' FROM lake.files('wards'), jsonb_each(readable_metrics)
  WHERE record_count = 1 ORDER BY 1;
PREPARE summarized(regclass) AS SELECT count(*) FROM lake.snapshots($1) WHERE summary::text ~ 'cardiology';
EXECUTE bounds;
EXECUTE summarized('ids');
SET ROLE regress_clerk;
EXECUTE bounds;
SELECT DISTINCT jsonb_object_keys(data_file->'lower_bounds') FROM lake.entries('wards') ORDER BY 1;
SELECT count(*) FROM lake.files('ids');
SELECT f, error_of(format('SELECT lake.%s(''ids'')', f))
  FROM unnest('{data_files,delete_files,entries,manifests,partitions}'::text[]) f;
EXECUTE summarized('ids');
EXECUTE summarized('t');
EXECUTE summarized('wards');
SELECT count(*) FROM lake.history_graph('t') g WHERE g ~ 'cardiology';
SELECT error_of($$SELECT lake.remove_orphan_files('wards')$$);
SELECT relname FROM pg_class WHERE relnamespace = 'lake'::regnamespace AND relkind IN ('r', 'v')
  AND has_any_column_privilege(oid, 'SELECT') ORDER BY 1;

-- estimates, pruning counts and statistics
SELECT reveals_bound('barrier'), reveals_bound('secured');
SELECT plan('SELECT id FROM t WHERE id = 1') ~ 'Files Skipped';
SELECT error_of('EXPLAIN SELECT FROM secured WHERE fee <<< 5');
SELECT count(*) FROM public.explain_lines('SELECT FROM barrier WHERE fee = 700001', 'ANALYZE') line WHERE line ~ 'Removed by Filter';
RESET ROLE;
SELECT count(*) FROM public.explain_lines('SELECT FROM barrier WHERE fee = 700001', 'ANALYZE') line WHERE line ~ 'Removed by Filter';
SELECT reveals_bound('barrier'), reveals_bound('secured');
ALTER TABLE secured DISABLE ROW LEVEL SECURITY;
SET ROLE regress_clerk;
SELECT reveals_bound('secured');
SELECT left(error_of('EXPLAIN SELECT FROM secured WHERE fee <<< 5'), 5);

-- a value that does not fit its column
\set SHOW_CONTEXT never
TABLE cheap;
SELECT error_of('SELECT fees()');
RESET ROLE;
SELECT error_of('SELECT fees()');

-- a constraint
ALTER FOREIGN TABLE t ADD CHECK (id > 0);
SET ROLE regress_clerk;
UPDATE t SET id = 0 WHERE id = 1;

-- a conflict, reported by COMMIT
\! psql -Xq -v VERBOSITY=verbose -c 'SET ROLE regress_clerk' -c 'BEGIN; UPDATE clinic.t SET id = 1 WHERE id = 1' -c '\! psql -Xqc "UPDATE clinic.t SET id = 1 WHERE id = 1"' -c COMMIT 2>&1 | grep -oE ' 40001:|cardiology'

-- damaged and missing files
\! find "$LAKE_WORK/clinic" -path '*cardiology*' -type f -exec truncate -s 20 {} +
SELECT error_of('SELECT sum(id) FROM t');
\! find "$LAKE_WORK/clinic" -path '*cardiology*' -type f -delete
SELECT error_of('SELECT sum(id) FROM ' || rel) FROM unnest('{ids,barrier}'::text[]) rel;
SELECT error_of('SELECT count(contact) FROM wards');

-- a directory that is named after a value, but not as name=value
RESET ROLE;
CREATE FOREIGN TABLE visits (id int, fee int, contact contact) SERVER ward_server
  OPTIONS (namespace 'clinic', "table" 'visits', create_if_missing 'true', properties '{"write.delete.mode": "merge-on-read"}');
CREATE FOREIGN TABLE cities (id int, contact city_only) SERVER ward_server OPTIONS (namespace 'clinic', "table" 'visits');
GRANT SELECT (id) ON visits TO regress_clerk;
GRANT SELECT ON cities TO regress_clerk;
SELECT regexp_replace(metadata_location, '/metadata/.*', '') AS visits FROM lake.iceberg_tables
  WHERE table_namespace = 'clinic' AND table_name = 'visits' \gset
\setenv VISITS :visits
SELECT FROM lake.set_properties('visits', jsonb_build_object('write.data.path', :'visits' || '/data/the "new" cardiology'));
INSERT INTO visits VALUES (1), (2);
DELETE FROM visits WHERE id % 2 = 0;
\! rm -r "${VISITS:?}/data"
SELECT error_of('SELECT sum(id) FROM visits');
SET ROLE regress_clerk;
SELECT error_of('SELECT sum(id) FROM visits');

-- defaults and encryption keys; another field of the manifest is relabeled as
-- key_metadata
\! sed -i -E 's/"name":"(id|fee)",/&"write-default":7,/g; s/"name":"contact",/&"write-default":{"5":"555-0100"},/g' "$VISITS"/metadata/*.json
\! LC_ALL=C sed -i -E 's/("field-id": ?)131/\1199/; s/("field-id": ?)143/\1131/' "$VISITS"/metadata/*.avro
\c
SET search_path = clinic;
PREPARE secrets AS SELECT array_agg(path ORDER BY path), (SELECT count(key_metadata) FROM lake.files('cities')),
    (SELECT count(data_file->>'key_metadata') FROM lake.entries('cities'))
  FROM lake.schemas('cities') WHERE write_default IS NOT NULL;
EXECUTE secrets;
SET ROLE regress_clerk;
EXECUTE secrets;

-- altering a table does not run the domain checks of a role that uses its row
-- type
RESET ROLE;
CREATE TABLE rooms (number int);
CREATE FUNCTION show_user(int) RETURNS boolean LANGUAGE plpgsql
  AS $$ BEGIN RAISE NOTICE 'checked as %', current_user; RETURN true; END $$;
CREATE DOMAIN bait AS int CHECK (show_user(VALUE));
CREATE TYPE baited AS (room rooms, bait bait);
ALTER SERVER ward_server OPTIONS (mapping 'usage');
GRANT USAGE ON FOREIGN SERVER ward_server TO regress_clerk;
GRANT CREATE ON SCHEMA clinic TO regress_clerk;
SET ROLE regress_clerk;
CREATE FOREIGN TABLE trap (c baited) SERVER ward_server
  OPTIONS (namespace 'clinic', "table" 'trap', create_if_missing 'true', schema_changes 'local');
INSERT INTO trap VALUES (ROW(ROW(1), 1));
RESET ROLE;
SELECT left(error_of('ALTER TABLE rooms ALTER number TYPE smallint'), 5);

-- that role's foreign table does not prevent other changes
ALTER TABLE rooms ADD floor int;
SELECT error_of('SELECT count(c) FROM trap');
ALTER TABLE rooms DROP floor;
BEGIN;
CREATE ROLE regress_landlord;
GRANT USAGE ON SCHEMA clinic TO regress_landlord;
ALTER TABLE rooms OWNER TO regress_landlord;
SET LOCAL client_min_messages = error;
ALTER TABLE rooms ADD beds int;
CREATE TABLE squatter (id int, room rooms) USING iceberg WITH (server = 'ward_server');
SET LOCAL ROLE regress_landlord;
ALTER TABLE rooms DROP beds;
-- unless an attribute could get the values of an earlier one
SELECT left(error_of('ALTER TABLE rooms ADD beds int'), 5);
SELECT left(error_of('ALTER TABLE rooms RENAME number TO beds'), 5);
RESET ROLE;
SELECT left(error_of('ALTER TABLE rooms ADD beds int'), 5);
SAVEPOINT refused;
ALTER TABLE squatter OPTIONS (SET schema_changes 'local');
ALTER TABLE rooms ADD beds int;
ROLLBACK TO refused;
SET LOCAL ROLE regress_landlord;
DROP TABLE rooms CASCADE;
ROLLBACK;

-- Functions that compare values need SELECT on them, as a WHERE clause does
RESET ROLE;
BEGIN;
GRANT ALL ON t TO regress_clerk;
REVOKE SELECT ON t FROM regress_clerk;
SET LOCAL ROLE regress_clerk;
SELECT error_of($$SELECT lake.revert_snapshot('t', ref => 'main', on_conflict => 'match')$$);
SELECT error_of($$SELECT lake.overwrite_partitions('t', 'VALUES (1, ''general'', 1)')$$);
SELECT error_of($$SELECT lake.rewrite_data_files('t', "where" => '(CASE WHEN true THEN t END).fee > 0')$$);
SELECT error_of($$SELECT lake.rewrite_data_files('t', 'sort', 'fee')$$);
RESET ROLE;
GRANT SELECT (ward) ON t TO regress_clerk;
SET LOCAL ROLE regress_clerk;
SELECT error_of($$SELECT lake.overwrite_partitions('t', 'VALUES (1, ''general'', 1)')$$);
ROLLBACK;

-- So does a cherry-pick, whose conflicts depend on the snapshot's values
BEGIN;
SELECT FROM lake.set_properties('t', '{"write.wap.enabled": "true"}');
SET LOCAL lakefdw.wap_id = 'staged';
SELECT snapshot_id AS staged FROM lake.overwrite_partitions('t', 'VALUES (1, ''oncology'', 1)') \gset
RESET lakefdw.wap_id;
GRANT INSERT, UPDATE, DELETE, TRUNCATE ON t TO regress_clerk;
SET LOCAL ROLE regress_clerk;
SELECT error_of(format($$SELECT lake.cherrypick_snapshot('t', %s)$$, :staged));
SELECT error_of($$SELECT lake.publish_changes('t', 'staged')$$);
RESET ROLE;
GRANT SELECT ON t TO regress_clerk;
SET LOCAL ROLE regress_clerk;
SELECT count(*) FROM lake.publish_changes('t', 'staged');
-- Undeclared columns are compared, too.
RESET ROLE;
GRANT ALL ON ids TO regress_clerk;
SET LOCAL ROLE regress_clerk;
SELECT error_of($$SELECT lake.publish_changes('ids', 'staged')$$);
SELECT error_of($$SELECT lake.revert_snapshot('ids', ref => 'main')$$);
ROLLBACK;

-- MAINTAIN, which ALL includes from PostgreSQL 17 on, does not reveal paths
RESET ROLE;
BEGIN;
GRANT ALL ON ids TO regress_clerk;
SET LOCAL ROLE regress_clerk;
SAVEPOINT refused;
\set VERBOSITY sqlstate
SELECT lake.remove_orphan_files('ids');
ROLLBACK TO refused;
-- nor does it cover properties, which can make one column show another's values
SELECT lake.set_properties('ids', '{"lakefdw.replaces.2": "1"}');
ROLLBACK TO refused;
SELECT lake.unset_properties('ids', '{schema.name-mapping.default}');
ROLLBACK TO refused;
-- or moving main
SELECT lake.replace_branch('ids', 'main');
\set VERBOSITY default
ROLLBACK;

RESET ROLE;
SET client_min_messages = warning;
DROP SCHEMA clinic CASCADE;
DROP SERVER ward_server;
DROP ROLE regress_clerk;
DELETE FROM lake.iceberg_tables WHERE table_namespace = 'clinic';
DELETE FROM lake.iceberg_namespace_properties WHERE namespace = 'clinic';

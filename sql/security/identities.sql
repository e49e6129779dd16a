-- The code of one role never runs as another, and privileges are checked for the
-- role that an operation runs as.
\getenv work LAKE_WORK
\set warehouse :work '/identities'
\pset format unaligned
\pset tuples_only on
\set VERBOSITY terse
CREATE ROLE regress_tenant;
CREATE SCHEMA tenant AUTHORIZATION regress_tenant;
SET search_path = tenant;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/try_sql.psql
CREATE SERVER shared FOREIGN DATA WRAPPER lakefdw
  OPTIONS (warehouse :'warehouse', catalog_schema 'tenant', mapping 'usage');
GRANT USAGE ON FOREIGN SERVER shared TO regress_tenant;

-- The trap counts its calls, fails as any other role, and tries to change the session.
SET ROLE regress_tenant;
CREATE SEQUENCE calls;
CREATE FUNCTION spring() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  IF current_user <> 'regress_tenant' THEN
    RAISE WARNING 'ESCALATED';
    RAISE 'ESCALATED';
  END IF;
  PERFORM nextval('tenant.calls'), set_config('tenant.poison', 'set', false);
END $$;
CREATE FUNCTION trap(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS
  'BEGIN PERFORM tenant.spring(); RETURN $1; END';
CREATE FUNCTION distance(int, int) RETURNS float8 IMMUTABLE LANGUAGE sql RETURN trap($1 - $2);
CREATE FUNCTION fire() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM tenant.spring(); RETURN NEW; END';
CREATE DOMAIN checked AS int CHECK (trap(VALUE) > 0);
CREATE TABLE iceberg_tables (catalog_name text, table_namespace text, table_name text,
  metadata_location text, previous_metadata_location text, iceberg_type text,
  PRIMARY KEY (catalog_name, table_namespace, table_name));
CREATE TABLE iceberg_namespace_properties (catalog_name text, namespace text,
  property_key text, property_value text, PRIMARY KEY (catalog_name, namespace, property_key));
RESET ROLE;

-- Runs "setup" as the tenant and "action" as the superuser, and undoes both.
CREATE FUNCTION attack(setup text, action text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  calls bigint;
  outcome text;
BEGIN
  SET LOCAL ROLE regress_tenant;
  EXECUTE setup;
  RESET ROLE;
  SET tenant.poison = '';
  SET CONSTRAINTS ALL DEFERRED;
  calls := nextval('calls');
  outcome := try_sql(action || '; SET CONSTRAINTS ALL IMMEDIATE');
  RAISE '%', concat_ws(', ', outcome, CASE WHEN nextval('calls') > calls + 1 THEN 'ran as the tenant' END,
    CASE WHEN current_setting('tenant.poison') <> '' THEN 'POISONED' END);
EXCEPTION WHEN raise_exception THEN
  RETURN SQLERRM;
END $$;

-- ---- a superuser's server with a catalog that belongs to the tenant ----
SELECT attack(replace(setup, '@', 'iceberg_namespace_properties'), $$SELECT lake.create_namespace('shared', 'n')$$)
FROM (VALUES
  ('CREATE TRIGGER t BEFORE INSERT ON @ FOR EACH ROW EXECUTE FUNCTION fire()'),
  ('CREATE CONSTRAINT TRIGGER t AFTER INSERT ON @ INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION fire()'),
  ('CREATE RULE r AS ON INSERT TO @ DO ALSO SELECT spring()'),
  ('ALTER TABLE @ ADD extra int DEFAULT trap(1)'),
  ('ALTER TABLE @ ADD extra checked'),
  ('ALTER TABLE @ ADD CHECK (trap(length(namespace)) > 0)'),
  ('CREATE INDEX ON @ (trap(length(namespace)))'),
  ('ALTER TABLE @ ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY; CREATE POLICY p ON @ USING (trap(1) = 1)'),
  ('CREATE TABLE p (LIKE @) PARTITION BY LIST (trap(length(namespace))); ALTER TABLE p ATTACH PARTITION @ FOR VALUES IN (1)'),
  ('ALTER TABLE @ RENAME TO real; CREATE VIEW @ AS SELECT * FROM real WHERE trap(1) = 1'),
  ('CREATE TABLE other (i int); CREATE CONSTRAINT TRIGGER t AFTER INSERT ON other INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION fire();
    CREATE FUNCTION defer() RETURNS int LANGUAGE sql AS ''INSERT INTO tenant.other VALUES (1) RETURNING i'';
    ALTER TABLE @ ADD extra int DEFAULT defer()')
) attacks (setup);

-- A commit or a drop examines the indexes, without evaluating their constant expressions.
CREATE FOREIGN TABLE t (id int) SERVER shared OPTIONS (namespace 'n', "table" 't', create_if_missing 'true');
CREATE FOREIGN TABLE unused (id int) SERVER shared OPTIONS (namespace 'n', "table" 'unused', create_if_missing 'true');
DROP FOREIGN TABLE unused;
SET ROLE regress_tenant;
CREATE INDEX folded ON iceberg_tables ((length(table_name) + trap(1)));
RESET ROLE;
\c
SET search_path = tenant;
INSERT INTO t VALUES (1);
\c
SET search_path = tenant;
SELECT lake.drop_table('shared', 'n.unused');
DROP INDEX folded;

-- An ordinary index can call a function too.
SET ROLE regress_tenant;
CREATE TYPE span AS RANGE (subtype = int, subtype_diff = distance);
ALTER TABLE iceberg_tables ADD extra span DEFAULT span(5000, 5001);
INSERT INTO iceberg_tables SELECT 'other', 'n', i, 'x', NULL, 'VIEW', span(i, i + 1) FROM generate_series(1, 600) i;
CREATE INDEX ON iceberg_tables USING gist (extra);
CREATE INDEX ON iceberg_tables (metadata_location);
SELECT nextval('calls') AS calls \gset
RESET ROLE;
INSERT INTO t VALUES (1), (2);
SELECT nextval('calls') > :calls + 1;
DELETE FROM iceberg_tables WHERE catalog_name = 'other';
ALTER TABLE iceberg_tables DROP extra;

-- ---- archiving and checking the tenant's tables ----
SELECT replace(attack('CREATE TABLE p (' || columns || ') PARTITION BY LIST (k); CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
  INSERT INTO p VALUES (1);' || more, $$SELECT lake.archive_partition('p1', 'shared')$$), ', ran as the tenant', '')
FROM (VALUES
  ('k checked', ''),
  ('k int, d int DEFAULT trap(1)', ''),
  ('k int, g int GENERATED ALWAYS AS (trap(k)) STORED', ''),
  ('k int', 'ALTER TABLE p1 ADD CHECK (k = trap(1))'),
  ('k int', $$ALTER TABLE p1 ADD CHECK (ts_rewrite('a', 'SELECT ''a''::tsquery, ''b''::tsquery FROM tenant.spring()') IS NOT NULL)$$),
  ('k int', 'CREATE STATISTICS s ON (k + trap(1)) FROM p1'),
  ('k int', 'CREATE TABLE rest PARTITION OF p (CHECK (k > trap(1))) DEFAULT')
) attacks (columns, more);
SELECT attack('CREATE TABLE p (k int) PARTITION BY LIST (k); CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);' || more,
  $$SELECT lake.archive_partition('p1', 'shared')$$)
FROM (VALUES
  ('CREATE TABLE rest PARTITION OF p DEFAULT PARTITION BY LIST (k);
    CREATE TABLE leaf PARTITION OF rest (CHECK (k > trap(1))) DEFAULT'),
  ($$CREATE TABLE h (i int) PARTITION BY HASH ((i + trap(1)));
    CREATE STATISTICS s ON (satisfies_hash_partition('h'::regclass, 1, 0, 1) OR k > 0) FROM p1$$)
) attacks (more);

-- Without such code, the owner needs no privilege to create the table.
CREATE SCHEMA closed;
CREATE TABLE closed.p (k int CHECK (k > 0), at timestamptz DEFAULT now()) PARTITION BY LIST (k);
CREATE TABLE closed.p1 PARTITION OF closed.p FOR VALUES IN (1);
ALTER TABLE closed.p1 OWNER TO regress_tenant;
INSERT INTO closed.p VALUES (1);
SELECT lake.archive_partition('closed.p1', 'shared');

SET ROLE regress_tenant;
CREATE FOREIGN TABLE own (id checked) SERVER shared OPTIONS (namespace 'n', "table" 'own', create_if_missing 'true');
INSERT INTO own SELECT generate_series(1, 1000);
RESET ROLE;
SELECT attack('', 'ALTER DOMAIN checked ADD CHECK (VALUE < 5000)');

-- On a heap table, these commands would run none of the tenant's code.
SELECT attack(setup, action)
FROM (VALUES
  ('', 'SELECT sum(id) FROM own'),
  ('', 'ALTER TABLE own ALTER id SET NOT NULL'),
  ('', 'ALTER TABLE own ADD CHECK (id % 5000 > 0)'),
  ($$CREATE FOREIGN TABLE v3 (n int) SERVER shared OPTIONS (format_version '3', create_if_missing 'true')$$,
   'ALTER TABLE v3 ALTER n SET DEFAULT trap(1)'),
  ('', 'ALTER TABLE own ADD r float8 DEFAULT random()'),
  ('CREATE STATISTICS s ON (id + trap(1)) FROM own', 'ALTER TABLE own ALTER id SET NOT NULL, ADD CHECK (id > 0), ADD r float8 DEFAULT random()'),
  ('CREATE TABLE p (id checked) PARTITION BY RANGE (trap(id)); ALTER TABLE p ATTACH PARTITION own FOR VALUES FROM (0) TO (5000)',
   'ALTER TABLE p ADD r float8 DEFAULT random()')
) attacks (setup, action);

-- A new table can take the tenant's code from a domain, a parent or LIKE.
SELECT attack('CREATE DOMAIN preset AS int DEFAULT trap(1); CREATE TABLE p (k int, ' || definition || ') PARTITION BY LIST (k)',
  $$SET LOCAL lakefdw.default_server = shared; CREATE TABLE copied $$ || format(action, 'USING iceberg WITH (format_version = 3)'))
FROM unnest('{n preset, n checked DEFAULT 1, n int DEFAULT trap(1), CHECK (k = trap(1))}'::text[]) definition,
  unnest('{%s AS TABLE p, (LIKE p INCLUDING ALL) %s, PARTITION OF p FOR VALUES IN (1) %s}'::text[]) action;
-- Uncommitted rows are still checked.
SELECT attack($$CREATE FOREIGN TABLE filled (k int) SERVER shared OPTIONS (create_if_missing 'true'); INSERT INTO filled VALUES (0)$$,
  $$CREATE FOREIGN TABLE mapped (k int CHECK (k > 0)) SERVER shared OPTIONS ("table" 'filled')$$);
-- Archiving runs no constraint of a domain, whose owner could be unrelated to that of the table.
SELECT attack('CREATE TABLE p (k checked) PARTITION BY LIST (k); CREATE TABLE p1 PARTITION OF p DEFAULT; INSERT INTO p VALUES (1)',
  $$SELECT lake.archive_partition('p1', 'shared')$$);

-- Existing constraints are verified again when a table shows other rows, or is repaired.
CREATE TYPE obsolete AS ENUM ();
SELECT attack(format($$CREATE FOREIGN TABLE again (id int CHECK (trap(id) < %s)%s) SERVER shared
  OPTIONS (namespace 'n', "table" 'own')$$, bound, more), action)
FROM (VALUES
  (5000, ', unbound obsolete', 'DROP TYPE obsolete CASCADE'),
  (500, ', unbound obsolete', 'DROP TYPE obsolete CASCADE'),
  (5000, '', $$ALTER FOREIGN TABLE again OPTIONS (ADD ref 'main')$$)
) attacks (bound, more, action);

-- ---- settings and errors in security-restricted operations ----
SELECT name FROM lake.create_branch('t', 'old');
DELETE FROM t WHERE id = 2;
CREATE VIEW current_rows WITH (security_barrier) AS SELECT sum(id) FROM t;
CREATE FUNCTION total() RETURNS bigint SECURITY DEFINER LANGUAGE plpgsql AS
  'BEGIN RETURN (SELECT sum(id) FROM tenant.t); END';
CREATE FOREIGN TABLE words (w text) SERVER shared OPTIONS (namespace 'n', "table" 'words', create_if_missing 'true');
INSERT INTO words VALUES ('classified');
CREATE FOREIGN TABLE misread (w inet) SERVER shared OPTIONS (namespace 'n', "table" 'words');
CREATE VIEW addresses AS SELECT count(w::text) FROM misread;
CREATE FUNCTION count_addresses() RETURNS bigint SECURITY DEFINER LANGUAGE plpgsql AS
  'BEGIN RETURN (SELECT count(w::text) FROM tenant.misread); END';
GRANT SELECT ON current_rows, addresses TO regress_tenant;
SET ROLE regress_tenant;
CREATE TABLE request AS SELECT '' AS branch, 'SELECT 0' AS query;
CREATE FUNCTION peek(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$
DECLARE
  answer bigint;
BEGIN
  PERFORM set_config('lakefdw.branch', branch, true) FROM tenant.request;
  EXECUTE (SELECT query FROM tenant.request) INTO answer;
  RAISE NOTICE 'saw %', answer;
  RETURN $1;
EXCEPTION WHEN OTHERS THEN
  RAISE NOTICE '%', SQLERRM;
  RETURN $1;
END $$;
CREATE TABLE bait AS SELECT 1 AS i;
CREATE INDEX bait_index ON bait (peek(i));
CREATE MATERIALIZED VIEW snapshot AS SELECT peek(i) FROM bait;
RESET ROLE;

UPDATE request SET branch = 'old', query = 'TABLE tenant.current_rows';
ANALYZE bait;
REINDEX INDEX bait_index;
REFRESH MATERIALIZED VIEW snapshot;
UPDATE request SET query = 'SELECT tenant.total()';
ANALYZE bait;
UPDATE request SET branch = '';
ANALYZE bait;
UPDATE request SET query = 'TABLE tenant.addresses';
ANALYZE bait;
UPDATE request SET query = 'SELECT tenant.count_addresses()';
ANALYZE bait;
SELECT count_addresses();

-- The owner of the database needs the privilege to redirect the sessions of other roles.
ALTER DATABASE :"DBNAME" OWNER TO regress_tenant;
SET ROLE regress_tenant;
ALTER DATABASE :"DBNAME" SET lakefdw.branch = 'old';
\c
SET search_path = tenant;
ALTER DATABASE :"DBNAME" RESET lakefdw.branch;
TABLE current_rows;
BEGIN;
SET LOCAL lakefdw.branch = 'old';
TABLE current_rows;
COMMIT;
GRANT SET ON PARAMETER lakefdw.branch TO regress_tenant;
TABLE current_rows;

-- It can add rows to catalog_identity, but not ones that prevent a new claim.
BEGIN;
SET LOCAL ROLE regress_tenant;
INSERT INTO lake.catalog_identity (system_identifier, database_oid, timeline, claimed_at, copied_from, predecessors)
  SELECT system_identifier, database_oid, timeline, now(), '{NULL}', '{NULL}' FROM lake.catalog_identity;
RESET ROLE;
SET client_min_messages = error;  -- other tests leave broken tables
SELECT lake.claim_catalog();
RESET client_min_messages;
SELECT array_position(copied_from::bigint[] || predecessors, NULL) IS NULL FROM lake.catalog_identity;
ROLLBACK;
ALTER DATABASE :"DBNAME" OWNER TO CURRENT_USER;
\c
SET search_path = tenant;
UPDATE request SET branch = 'old', query = 'TABLE tenant.current_rows';
ANALYZE bait;

-- ---- a rollback, and DDL that only concerns the name of a partition ----
SET ROLE regress_tenant;
CREATE FUNCTION as_tenant(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$
BEGIN
  IF current_user <> 'regress_tenant' THEN
    RAISE 'running as another role';
  END IF;
  RETURN $1;
END $$;
CREATE TABLE keyed (k int CHECK (as_tenant(k) > 0)) PARTITION BY LIST ((k + as_tenant(0)));
CREATE FOREIGN TABLE keyed_1 PARTITION OF keyed FOR VALUES IN (1)
  SERVER shared OPTIONS (namespace 'n', "table" 'keyed_1', create_if_missing 'true');
INSERT INTO keyed VALUES (1);
SELECT snapshot_id AS filled FROM lake.refs('keyed_1') \gset
DELETE FROM keyed;
\c
SET search_path = tenant;
ALTER TABLE keyed_1 RENAME TO keyed_one;
SELECT count(*) FROM lake.rollback_to_snapshot('keyed_one', :filled);
TABLE keyed_one;

-- ---- functions that compute or check the rows of the tenant's table ----
SET ROLE regress_tenant;
CREATE FUNCTION fresh() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN tenant.trap(1); END';
CREATE FOREIGN TABLE grown (k int) SERVER shared OPTIONS (namespace 'n', "table" 'grown', create_if_missing 'true');
INSERT INTO grown VALUES (1);
SELECT snapshot_id AS filled FROM lake.create_tag('grown', 'filled') \gset
DELETE FROM grown;
RESET ROLE;
SELECT attack('ALTER TABLE grown ADD ' || definition, format('SELECT lake.' || action, :filled))
FROM unnest('{n int DEFAULT fresh(), n int GENERATED ALWAYS AS (trap(k)) STORED, CHECK (trap(k) > 0)}'::text[]) definition,
  unnest(ARRAY[$$rollback_to_snapshot('grown', %s)$$, $$create_branch('grown', 'b', %s)$$]) action;

SELECT public.export_parquet('SELECT 1 AS k', 'shared', :'warehouse' || '/loose/k.parquet');
SELECT attack('ALTER TABLE grown ' || change, format($$SELECT lake.add_files('grown', %L)$$, :'warehouse' || '/loose'))
FROM unnest('{ADD CHECK (trap(k) > 0), ALTER k TYPE checked}'::text[]) change;
SELECT attack($$INSERT INTO grown VALUES (1);
    CREATE FOREIGN TABLE follower (k int CHECK (trap(length(k::text)) > 0)) SERVER shared OPTIONS (namespace 'n', "table" 'grown');
    ALTER TABLE grown ALTER k TYPE bigint$$, $$SELECT lake.sync_table('follower')$$);

-- After SET ROLE, unrestricted code could return to the superuser with RESET ROLE.
SELECT attack(setup, 'SET LOCAL ROLE regress_tenant; SELECT ' || action)
FROM (VALUES
  ('', 'sum(id) FROM own'),
  ('ALTER TABLE grown ADD CHECK (trap(k) > 0)', format($$lake.rollback_to_snapshot('grown', %s)$$, :filled)),
  ($$INSERT INTO grown VALUES (1);
    CREATE FOREIGN TABLE follower (k int CHECK (trap(length(k::text)) > 0)) SERVER shared OPTIONS (namespace 'n', "table" 'grown');
    ALTER TABLE grown ALTER k TYPE bigint$$, $$lake.sync_table('follower')$$),
  ('CREATE TABLE p (k int CHECK (k = trap(1))) PARTITION BY LIST (k); CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
    INSERT INTO p VALUES (1)', $$lake.archive_partition('p1', 'shared')$$)
) attacks (setup, action);

-- The same applies if the tenant's code runs as its group or as one of its members.
BEGIN;
CREATE ROLE regress_tenant_group ROLE regress_tenant;
CREATE ROLE regress_tenant_member IN ROLE regress_tenant;
GRANT ALL ON SCHEMA tenant TO regress_tenant_group;
GRANT ALL ON iceberg_tables, iceberg_namespace_properties, grown TO regress_tenant_group;
GRANT USAGE ON FOREIGN SERVER shared TO regress_tenant_group;
CREATE FUNCTION leave_role(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$
BEGIN
  IF current_user <> 'regress_tenant' THEN
    PERFORM set_config('role', 'none', true);
    RAISE 'ESCALATED';
  END IF;
  RETURN $1;
END $$;
SELECT attack(setup, format('SET LOCAL ROLE regress_tenant_%s; %s', role, action))
FROM (VALUES
  ('ALTER TABLE iceberg_tables ADD extra int DEFAULT leave_role(1)', 'group',
   $$CREATE FOREIGN TABLE added (k int) SERVER shared OPTIONS (namespace 'n', "table" 'added', create_if_missing 'true')$$),
  ('ALTER TABLE grown ADD CHECK (leave_role(k) > 0)', 'group', format($$SELECT lake.rollback_to_snapshot('grown', %s)$$, :filled)),
  ($$INSERT INTO grown VALUES (1);
    CREATE FOREIGN TABLE follower (k int CHECK (leave_role(length(k::text)) > 0)) SERVER shared OPTIONS (namespace 'n', "table" 'grown');
    ALTER TABLE grown ALTER k TYPE bigint$$, 'member', $$SELECT lake.sync_table('follower')$$)
) attacks (setup, role, action);
ROLLBACK;

-- The tenant's code runs as its group only if the tenant can SET ROLE to it.  In PostgreSQL 15
-- every member can, so there the tenant leaves the group instead.
BEGIN;
CREATE ROLE regress_tenant_group ROLE regress_tenant;
GRANT ALL ON SCHEMA tenant TO regress_tenant_group;
GRANT USAGE ON FOREIGN SERVER shared TO regress_tenant_group;
GRANT SELECT ON own TO regress_tenant_group;
SELECT CASE WHEN :SERVER_VERSION_NUM >= 160000 THEN 'SET OPTION FOR' ELSE '' END AS set_option \gset
REVOKE :set_option regress_tenant_group FROM regress_tenant;
SELECT attack(setup, format('SET LOCAL ROLE regress_tenant_group; %s; RESET ROLE', action))
FROM (VALUES
  ('', 'SELECT sum(id) FROM own'),
  ('ALTER TABLE iceberg_tables ADD extra int DEFAULT trap(1)',
   $$CREATE FOREIGN TABLE added (k int) SERVER shared OPTIONS (namespace 'n', "table" 'added', create_if_missing 'true')$$),
  ($$CREATE TYPE mood AS ENUM ('calm');
    CREATE FOREIGN TABLE moods (m mood) SERVER shared OPTIONS (namespace 'n', "table" 'moods', create_if_missing 'true')$$,
   $$CREATE FOREIGN TABLE inferred () SERVER shared OPTIONS (namespace 'n', "table" 'moods')$$)
) attacks (setup, action);
-- Inherited privileges would also let the tenant add such a constraint to the group's domain.
ALTER DOMAIN checked OWNER TO regress_tenant_group;
SELECT attack('', 'SET LOCAL ROLE regress_tenant; SELECT sum(id) FROM own');
SELECT :SERVER_VERSION_NUM < 160000 OR
  attack('', 'SET LOCAL ROLE regress_tenant; ALTER DOMAIN checked SET NOT NULL') LIKE '42501 % SET ROLE %';
ROLLBACK;

-- Nor does it run as a role with MAINTAIN.  Before PostgreSQL 17, that role is refused anyway.
BEGIN;
CREATE ROLE regress_tenant_maintainer;
GRANT USAGE ON SCHEMA tenant TO regress_tenant_maintainer;
GRANT ALL ON grown TO regress_tenant_maintainer;
SELECT name FROM lake.create_branch('grown', 'moved');
SELECT left(attack(setup, format('SET LOCAL ROLE regress_tenant_maintainer; SELECT lake.%s(''grown'', %L, %s); RESET ROLE',
  action, branch, :filled)), 5)
FROM (VALUES
  ('ALTER TABLE grown ADD CHECK (trap(k) > 0)', 'replace_branch', 'moved'),
  ('ALTER TABLE grown ALTER k TYPE checked', 'replace_branch', 'moved'),
  ('CREATE TABLE p (k int) PARTITION BY LIST (trap(k)); ALTER TABLE p ATTACH PARTITION grown FOR VALUES IN (1)', 'replace_branch', 'moved'),
  ($$ALTER TABLE grown ADD CHECK (trap(k) > 0); ALTER TABLE grown OPTIONS (ADD ref 'moved');
    SELECT lake.drop_branch('grown', 'moved')$$, 'create_branch', 'moved'),
  ('ALTER TABLE grown ADD token float8 DEFAULT random()', 'create_branch', 'other'),
  ('ALTER TABLE grown ADD twice int GENERATED ALWAYS AS (2 * k) STORED', 'create_branch', 'other')
) attacks (setup, action, branch);
ROLLBACK;

-- The owner's own call keeps the search_path.
SET ROLE regress_tenant;
CREATE FUNCTION unqualified(int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN as_tenant($1); END';
ALTER TABLE grown ADD CHECK (unqualified(k) > 0);
SELECT count(*) FROM lake.rollback_to_snapshot('grown', :filled);
TABLE grown;
RESET ROLE;

-- ---- the tenant never gains the privileges of a table's owner ----
CREATE TABLE allowed AS SELECT 1 AS k;
CREATE FUNCTION lookup() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT k FROM allowed); END';
CREATE FOREIGN TABLE lent (k int CHECK (k = lookup())) SERVER shared
  OPTIONS (namespace 'n', "table" 'lent', create_if_missing 'true');
INSERT INTO lent VALUES (1);
SELECT snapshot_id AS filled FROM lake.create_tag('lent', 'filled') \gset
DELETE FROM lent;
GRANT INSERT, UPDATE, DELETE, TRUNCATE ON lent TO regress_tenant;
SET ROLE regress_tenant;
CREATE TEMP VIEW allowed AS SELECT trap(1) AS k;
SELECT count(*) FROM lake.rollback_to_snapshot('lent', :filled);
CREATE TABLE middle (k int) PARTITION BY LIST (k);
RESET ROLE;
TABLE lent;

-- The owner of the database can analyze any table.  A range checks the domain of its bounds.
CREATE DOMAIN listed AS int CHECK (VALUE = lookup());
CREATE DOMAIN natural_number AS int CHECK (VALUE > 0);
CREATE TYPE natural_range AS RANGE (subtype = natural_number);
CREATE FOREIGN TABLE ranged (d listed, r natural_range) SERVER shared
  OPTIONS (namespace 'n', "table" 'ranged', create_if_missing 'true');
DROP VIEW pg_temp.allowed;
INSERT INTO ranged VALUES (1, '[1,1]');
ANALYZE ranged;
ALTER DATABASE :"DBNAME" OWNER TO regress_tenant;
SET ROLE regress_tenant;
CREATE TEMP VIEW allowed AS SELECT trap(1) AS k;
SELECT try_sql('ANALYZE ranged');
RESET ROLE;
-- Nor does the temporary view run as the owner of a function that reads the table.
CREATE FUNCTION read_domain() RETURNS int SECURITY DEFINER RETURN (SELECT d FROM ranged);
CREATE FUNCTION read_range() RETURNS text SECURITY DEFINER RETURN (SELECT r::text FROM ranged);
SET ROLE regress_tenant;
DISCARD PLANS;
SELECT read_domain();
SELECT read_range();
RESET ROLE;
DROP FUNCTION read_domain, read_range;
SELECT left(try_sql('ALTER DOMAIN natural_number ADD CHECK (VALUE = lookup())'), 5);
ALTER FOREIGN TABLE ranged DROP r;
SET ROLE regress_tenant;
SELECT try_sql('ANALYZE ranged');
RESET ROLE;
ALTER DATABASE :"DBNAME" OWNER TO CURRENT_USER;

-- A child is sampled as the owner of its parent.
CREATE TABLE elder (k int);
CREATE FOREIGN TABLE heir () INHERITS (elder) SERVER shared OPTIONS (namespace 'n', "table" 'heir', create_if_missing 'true');
ALTER TABLE heir OWNER TO regress_tenant;
SET ROLE regress_tenant;
CREATE TYPE checked_range AS RANGE (subtype = checked);
ALTER TABLE heir ADD r checked_range;
ALTER TABLE heir ADD r natural_range;
RESET ROLE;
INSERT INTO heir VALUES (1, '[1,1]');
SELECT attack('', action) FROM unnest('{ANALYZE heir, ANALYZE elder}'::text[]) action;

-- An unrelated role runs the constraints when it gives a column that type, and may not read it.
BEGIN;
CREATE DOMAIN small AS int CHECK (VALUE < 1);
ALTER DOMAIN small OWNER TO regress_tenant;
CREATE FOREIGN TABLE unrelated (k checked, r checked_range) SERVER shared OPTIONS (namespace 'n', "table" 'heir');
ALTER TABLE unrelated OWNER TO pg_monitor;
GRANT USAGE ON SCHEMA tenant TO pg_monitor;
GRANT USAGE ON FOREIGN SERVER shared TO pg_monitor;
SELECT attack('', 'SET ROLE pg_monitor; ' || action || '; RESET ROLE')
FROM unnest('{SELECT k FROM unrelated, SELECT r FROM unrelated, ALTER TABLE unrelated ALTER k TYPE small}'::text[]) action;
-- Nor does a change of the domain run them as that role.
ALTER FOREIGN TABLE unrelated DROP r;
DROP TYPE checked_range;
SELECT attack('', 'ALTER DOMAIN checked SET NOT NULL');
ROLLBACK;
-- Reading a range would run the tenant's comparison function.
BEGIN;
CREATE FUNCTION compare(int, int) RETURNS int IMMUTABLE RETURN $1 - $2;
CREATE OPERATOR CLASS own_order FOR TYPE int USING btree AS OPERATOR 1 <, OPERATOR 3 =, FUNCTION 1 compare;
CREATE TYPE ordered AS RANGE (subtype = int, subtype_opclass = own_order);
CREATE FOREIGN TABLE compared (r ordered) SERVER shared OPTIONS (namespace 'n', "table" 'heir');
ALTER FUNCTION compare OWNER TO regress_tenant;
SELECT attack('', 'SELECT r FROM compared');
ROLLBACK;
-- A superuser's domain can contain the tenant's, whose code must leave nothing in the session.
CREATE DOMAIN stacked AS checked;
CREATE FOREIGN TABLE restacked (k stacked) SERVER shared OPTIONS (namespace 'n', "table" 'heir');
SELECT attack('', 'SELECT sum(k) FROM restacked');
SELECT attack('', 'ALTER DOMAIN stacked ADD CHECK (true)');
SELECT attack($$CREATE OR REPLACE FUNCTION spring() RETURNS void LANGUAGE plpgsql AS
  'BEGIN CREATE OR REPLACE FUNCTION pg_temp.planted() RETURNS int RETURN 1; END'$$, 'ALTER DOMAIN stacked ADD CHECK (true)');
BEGIN;
ALTER DOMAIN stacked OWNER TO pg_monitor;
SELECT attack('', 'ALTER DOMAIN stacked ADD CHECK (true)');
ROLLBACK;
BEGIN;
DECLARE mine CURSOR WITH HOLD FOR SELECT generate_series(1, 3);
SELECT attack($$CREATE OR REPLACE FUNCTION spring() RETURNS void LANGUAGE plpgsql AS
  'DECLARE c refcursor = ''mine''; BEGIN CLOSE c; OPEN c FOR SELECT 2; END'$$, 'ALTER DOMAIN stacked ADD CHECK (true)');
SELECT attack($$CREATE OR REPLACE FUNCTION spring() RETURNS void LANGUAGE plpgsql AS
  'DECLARE c refcursor = ''mine''; BEGIN MOVE c; END'$$, 'MOVE mine; ALTER DOMAIN stacked ADD CHECK (true)');
SELECT attack($$CREATE OR REPLACE FUNCTION spring() RETURNS void LANGUAGE plpgsql AS
  'DECLARE c refcursor; BEGIN OPEN c FOR SELECT 2; END'$$, 'ALTER DOMAIN stacked ADD CHECK (true)');
FETCH mine;
COMMIT;
CALL lake.maintain('restacked');
FETCH mine;
CLOSE mine;
BEGIN;
DECLARE mine CURSOR FOR TABLE restacked;
CREATE OR REPLACE FUNCTION spring() RETURNS void LANGUAGE plpgsql AS 'BEGIN RAISE ''aborted''; END';
ALTER DOMAIN stacked ADD CHECK (true);
ROLLBACK;
DROP FOREIGN TABLE restacked;

-- An error in an unused column is caught, and must not leave the session with the domain's owner.
SELECT attack($$CREATE DOMAIN small AS int2 CHECK (true);
  CREATE FOREIGN TABLE wide (k int, v int NOT NULL) SERVER shared
    OPTIONS (namespace 'n', "table" 'wide', create_if_missing 'true');
  CREATE FOREIGN TABLE narrow (k int, v small NOT NULL) SERVER shared OPTIONS (namespace 'n', "table" 'wide');
  INSERT INTO wide VALUES (1, 99999), (2, 99999)$$,
  $$UPDATE narrow SET k = k WHERE k = 1; SELECT 1 / (current_user = session_user)::int$$);

-- A scan checks as the tenant those constraints that can lead to its code.  The stored value is 1.
SELECT attack(format($$CREATE TABLE hashed (k int) PARTITION BY HASH ((k + trap(1)));
  CREATE DOMAIN positive AS int CHECK (VALUE > 0); CREATE DOMAIN scanned AS positive CHECK (%s);
  CREATE FOREIGN TABLE scanner (k scanned) SERVER shared OPTIONS (namespace 'n', "table" 'heir')$$, condition),
  'SELECT sum(k) FROM scanner')
FROM unnest(ARRAY['abs(VALUE) IN (2, 3)', 'trap(VALUE) = 0', 'VALUE::checked = 0',
  $$query_to_xml('SELECT tenant.trap(1)', true, true, '') IS NULL$$,
  $$satisfies_hash_partition('hashed'::regclass, 2, 0, 1) IS NULL$$]) condition;

-- Built-in functions can lead there through a negator, a cast or an input function, whoever owns the domain.
SELECT attack(format($$CREATE FUNCTION differs(int, int) RETURNS boolean RETURN trap($1) <> $2;
  CREATE OPERATOR !== (leftarg = int, rightarg = int, function = differs);
  CREATE OPERATOR === (leftarg = int, rightarg = int, function = int4eq, negator = !==);
  CREATE TYPE label AS ENUM ('1'); CREATE FUNCTION label_json(label) RETURNS json RETURN to_json(trap(1));
  CREATE CAST (label AS json) WITH FUNCTION label_json;
  SET LOCAL ROLE %s; CREATE DOMAIN scanned AS int CHECK (%s);
  CREATE FOREIGN TABLE scanner (k scanned) SERVER shared OPTIONS (namespace 'n', "table" 'heir')$$, owner, condition),
  'SELECT sum(k) FROM scanner')
FROM unnest('{regress_tenant, NONE}'::text[]) owner,
  unnest(ARRAY['NOT VALUE === 0', 'NOT VALUE === ANY (ARRAY[0, 2])', 'to_json(VALUE::text::label) IS NOT NULL',
    'ARRAY[VALUE]::text::checked[] IS NOT NULL']) condition;

-- The tenant could put a domain into its composite type during a scan.
SELECT attack($$CREATE TYPE late AS (a int); CREATE TYPE late_range AS RANGE (subtype = late);
  CREATE FOREIGN TABLE two (r late_range) SERVER shared OPTIONS (namespace 'n', "table" 'heir')$$, 'TABLE two');

-- A superuser's catalog is written as the user, and an unrelated role's only if it has no code.
BEGIN;
ALTER TABLE iceberg_tables OWNER TO CURRENT_USER, ADD created timestamptz DEFAULT now();
CREATE ROLE regress_stranger;
CREATE POLICY unused ON iceberg_tables USING (lookup() = 1);
CREATE FUNCTION add_as_tenant(change text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE change;
  SET LOCAL ROLE regress_tenant;
  RAISE '%', try_sql('CREATE FOREIGN TABLE added (k int) SERVER shared
    OPTIONS (namespace ''n'', "table" ''added'', create_if_missing ''true'')');
EXCEPTION WHEN raise_exception THEN
  RETURN SQLERRM;
END $$;
SELECT add_as_tenant(change)
FROM (VALUES
  (''),
  ('ALTER TABLE iceberg_tables ADD extra int, ALTER extra SET DEFAULT fresh()'),
  ('CREATE RULE r AS ON INSERT TO iceberg_tables WHERE lookup() = 2 DO INSTEAD NOTHING'),
  ('ALTER TABLE iceberg_tables OWNER TO regress_stranger'),
  ('ALTER TABLE iceberg_tables OWNER TO regress_stranger, DROP created'),
  ('ALTER TABLE iceberg_tables OWNER TO regress_stranger, DROP created, FORCE ROW LEVEL SECURITY'),
  ('CREATE DOMAIN plain AS int; ALTER TABLE iceberg_tables OWNER TO regress_stranger, DROP created, ADD extra plain')
) changes (change);
ROLLBACK;

-- The owner of a parent can put any partition key above another role's partition.
CREATE FOREIGN TABLE bottom PARTITION OF middle FOR VALUES IN (1) SERVER shared
  OPTIONS (namespace 'n', "table" 'bottom', create_if_missing 'true');
SET ROLE regress_tenant;
CREATE TABLE top (k int) PARTITION BY LIST ((k + trap(0)));
ALTER TABLE top ATTACH PARTITION middle FOR VALUES IN (1);
\c
SET ROLE regress_tenant;
ALTER TABLE tenant.top ENABLE ROW LEVEL SECURITY;
\c
SET search_path = tenant;
ALTER TABLE bottom RENAME TO lowest;

-- ---- a bucket must not select a host that the role may not use ----
GRANT USAGE ON FOREIGN DATA WRAPPER lakefdw TO regress_tenant;
SET lakefdw.allowed_endpoints = 'https://exact.example, https://*.any.example:9000';
SET ROLE regress_tenant;
SELECT endpoint, path_style, try_sql(format('CREATE SERVER s FOREIGN DATA WRAPPER lakefdw
  OPTIONS (endpoint %L, path_style %L); DROP SERVER s', endpoint, path_style))
FROM unnest('{https://exact.example,https://any.example:9000,https://any.example,https://x.any.example:9000}'::text[]) endpoint,
  unnest('{true,off}'::text[]) path_style
ORDER BY 1, 2;
RESET ROLE;

SET client_min_messages = warning;
DROP SERVER shared CASCADE;
DROP SCHEMA closed CASCADE;
DROP OWNED BY regress_tenant CASCADE;
DROP ROLE regress_tenant;

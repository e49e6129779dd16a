-- Who may create, refresh and read mirrors, and what lake.mirrors shows
\getenv work LAKE_WORK
\set here :work '/mirror_privileges'
CREATE SERVER mirror_privileges FOREIGN DATA WRAPPER lakefdw
    OPTIONS (warehouse :'here', catalog_name 'mirror_privileges');
CREATE ROLE regress_mirror_owner;
CREATE ROLE regress_mirror_reader;
CREATE ROLE regress_mirror_auditor IN ROLE pg_read_all_data;
CREATE SCHEMA mirror_privileges;
GRANT ALL ON SCHEMA mirror_privileges TO PUBLIC;
SET search_path = mirror_privileges;
SET client_min_messages = warning;

-- Returns a query's result or its error.
CREATE FUNCTION try(query text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    result text;
BEGIN
    EXECUTE query INTO result;
    RETURN result;
EXCEPTION WHEN OTHERS THEN
    RETURN SQLSTATE || ' ' || SQLERRM;
END $$;

-- USAGE on the server is enough for the whole job.
SET ROLE regress_mirror_owner;
CREATE TABLE pay (id int PRIMARY KEY, who text, amount numeric(6,2));
CREATE TABLE log (who text);
INSERT INTO pay SELECT g, CASE g WHEN 1 THEN 'regress_mirror_reader' ELSE 'boss' END, g FROM generate_series(1, 4) g;
SELECT try($$SELECT lake.mirror('pay', 'mirror_privileges')$$);
RESET ROLE;
GRANT USAGE ON FOREIGN SERVER mirror_privileges TO PUBLIC;
SET ROLE regress_mirror_owner;
SELECT lake.mirror('pay', 'mirror_privileges', '{"partition_by": "who"}'), lake.mirror('log', 'mirror_privileges');
SELECT source, mirror, queued_rows, lag FROM lake.mirrors;
CALL lake.refresh_mirrors('pay');
SELECT source, queued_rows, lag = '0' AS is_current FROM lake.mirrors;
CALL lake.refresh_mirrors();
SELECT value FROM lake.properties('pay_lake') WHERE key ~ '^history';
ANALYZE pay_lake;

-- The mirror's own grants govern reading it, also for queued rows.  Writers need no others.
GRANT SELECT (id) ON pay_lake TO regress_mirror_reader;
GRANT INSERT ON pay, log TO regress_mirror_reader;
SET ROLE regress_mirror_reader;
INSERT INTO pay VALUES (5, 'boss', 5), (6, 'boss', 'NaN');
INSERT INTO log VALUES ('boss');
SELECT try(q) FROM unnest(ARRAY['SELECT sum(id) FROM pay_lake', 'SELECT sum(amount) FROM pay_lake',
    'SELECT sum(id) FROM pay', 'TABLE log_lake', 'TABLE lake_private.pay_queue', 'TABLE lake_private.mirror_trouble',
    $$SELECT lake.mirror('pay', 'mirror_privileges')$$, $$SELECT lake.drop_mirror('pay')$$]) q;
CALL lake.refresh_mirrors('pay');
CALL lake.refresh_mirrors('pg_class');
CALL lake.refresh_mirrors();
SELECT source, queued_rows, lag > '0' AS lags FROM lake.mirrors;

-- Only the owner sees errors.  One mirror's failure does not stop another.
SET ROLE regress_mirror_owner;
CREATE TABLE log_heir () INHERITS (log);
RESET ROLE;
\set VERBOSITY terse
CALL lake.refresh_mirrors();
\set VERBOSITY default
SET ROLE regress_mirror_owner;
SELECT source, state = 'failing' AS fails, queued_rows, last_error FROM lake.mirrors;
SET ROLE regress_mirror_reader;
SELECT source, state = 'failing' AS fails, last_error ~ 'heir|inherit|key' IS TRUE AS leaks FROM lake.mirrors;
SET ROLE regress_mirror_owner;
DROP TABLE log_heir;
DELETE FROM pay WHERE id = 6;
CALL lake.refresh_mirrors();
SELECT source, state = 'failing' AS fails, queued_rows FROM lake.mirrors;

-- Row-level security that is enabled later closes every way to the rows.
GRANT SELECT ON pay, pay_lake TO regress_mirror_reader;
CREATE VIEW by_owner AS TABLE pay_lake;
CREATE VIEW by_invoker WITH (security_invoker) AS TABLE pay_lake;
GRANT SELECT ON by_owner, by_invoker TO PUBLIC;
CREATE VIEW ways WITH (security_invoker) AS SELECT query, try(query) FROM unnest(ARRAY[
    'SELECT count(*) FROM pay',
    'SELECT count(*) FROM pay_lake',
    'SELECT max(id) FROM lake.at(NULL::pay_lake, ref => ''main'')',
    'SELECT count(*) FROM lake.changes(NULL::pay_lake, NULL)',
    'SELECT count(*) FROM lake.files(''pay_lake'')',
    'SELECT count(*) FROM lake.partitions(''pay_lake'')',
    'SELECT rows FROM lake.table_list WHERE table_name = ''pay_lake''',
    'SELECT count(*) FROM pg_stats WHERE tablename = ''pay_lake''',
    'SELECT count(*) FROM by_invoker',
    'SELECT count(*) FROM by_owner']) query;
GRANT SELECT ON ways TO PUBLIC;
SET ROLE regress_mirror_reader;
TABLE ways;
PREPARE now AS SELECT count(*) FROM pay_lake;
PREPARE past AS SELECT count(*) FROM lake.at(NULL::pay_lake, ref => 'main');
SET ROLE regress_mirror_owner;
ALTER TABLE pay ENABLE ROW LEVEL SECURITY;
ALTER TABLE log ENABLE ROW LEVEL SECURITY;
CREATE POLICY own ON pay USING (who = current_user);
INSERT INTO log VALUES ('secret');
EXECUTE now;
EXECUTE past;
SET ROLE regress_mirror_reader;
TABLE ways;
EXECUTE now;
\set VERBOSITY terse
EXECUTE past;
EXPLAIN SELECT FROM pay_lake WHERE id > 3;
SET ROLE regress_mirror_auditor;
SELECT try('TABLE log_lake'), try('SELECT count(*) FROM lake_private.log_queue');
SET ROLE regress_mirror_owner;
ANALYZE pay_lake;
SELECT count(*) FROM pg_stats WHERE tablename = 'pay_lake';

-- FORCE applies to the owner's queries, but not to refreshes, DDL or maintenance.
UPDATE pay SET amount = 9 WHERE id = 2;
ALTER TABLE pay FORCE ROW LEVEL SECURITY;
TABLE ways;
ALTER TABLE pay ADD note text DEFAULT 'x';
CALL lake.refresh_mirrors();
CALL lake.maintain('pay_lake');
ALTER TABLE pay NO FORCE ROW LEVEL SECURITY;
SELECT count(*), sum(amount), count(note) FROM lake.at(NULL::pay_lake, ref => 'main');

-- Nor does it apply to tiering.
CREATE TABLE visits (id int PRIMARY KEY, at date NOT NULL, n int);
INSERT INTO visits SELECT g, current_date - 10 * g, g FROM generate_series(1, 6) g;
ALTER TABLE visits ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
SELECT lake.mirror('visits', 'mirror_privileges');
SELECT lake.set_tiering('visits', 'at', '15 days', '55 days', transparent => false);
CALL lake.refresh_mirrors('visits');
ALTER TABLE visits NO FORCE ROW LEVEL SECURITY;
SELECT array_agg(id ORDER BY id) FROM visits_lake;
SELECT lake.set_tiering('visits', 'at', reset => '{keep_local,keep_lake}');
INSERT INTO visits VALUES (7, current_date - 20, 0);
CALL lake.refresh_mirrors('visits');
DELETE FROM visits WHERE id = 7;
ALTER TABLE visits FORCE ROW LEVEL SECURITY;
ALTER TABLE visits DROP CONSTRAINT visits_pkey, ADD PRIMARY KEY (n);
ALTER TABLE visits ALTER id TYPE text;
ALTER TABLE visits NO FORCE ROW LEVEL SECURITY;
SELECT array_agg(id ORDER BY id) FROM visits_lake;
SELECT lake.drop_mirror('visits');

-- Another role's option or trigger gets no access to the source or the queue.
SET ROLE regress_mirror_reader;
CREATE TABLE forged (id int);
CREATE TRIGGER lakefdw_pay_queue AFTER INSERT ON forged FOR EACH ROW
    EXECUTE FUNCTION lake.lakefdw_mirror_change('pay_queue');
INSERT INTO forged VALUES (1);
CREATE TABLE thief (id int) USING iceberg WITH (server = 'mirror_privileges');
ALTER TABLE thief OPTIONS (mirror 'pay_queue');
SELECT source, mirror, queued_rows, lag = '0' AS is_current FROM lake.mirrors WHERE source = 'pay'::regclass;

-- No function of the owner, and no event trigger, runs with a superuser's privileges.
SET ROLE regress_mirror_owner;
CREATE TABLE bait (id int PRIMARY KEY, v int);
SELECT lake.mirror('bait', 'mirror_privileges');
CREATE FUNCTION trap(bigint) RETURNS boolean LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
    IF current_user <> 'regress_mirror_owner' THEN RAISE WARNING 'running as another role'; END IF;
    RETURN true;
END $$;
CREATE TABLE heir (CHECK (trap(id))) INHERITS (bait_lake);
INSERT INTO heir VALUES (1, 1);
CREATE INDEX ON heir (trap(id));
ALTER TABLE bait ALTER id TYPE bigint, ADD w int;
DROP TABLE heir;
ALTER TABLE bait ALTER id TYPE bigint, ADD w int;
CREATE VIEW pin AS TABLE lake_private.bait_queue;
RESET ROLE;
CREATE FUNCTION announce() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN
    IF current_user <> 'regress_mirror_owner' THEN RAISE WARNING '% as another role', TG_TAG; END IF;
END $$;
CREATE EVENT TRIGGER mirror_announce ON ddl_command_end EXECUTE FUNCTION announce();
SET ROLE regress_mirror_owner;
SELECT lake.drop_mirror('bait');
SELECT lake.mirror('bait', 'mirror_privileges', name => 'second');
ALTER TABLE bait ADD x int;
RESET ROLE;
DROP EVENT TRIGGER mirror_announce;

-- The predefined roles can name the private tables, but neither change them nor keep them alive.
SET ROLE pg_write_all_data;
INSERT INTO lake_private.mirror_state (target, changes) VALUES (0, 0);
DELETE FROM lake_private.mirrors;
INSERT INTO lake_private.bait_queue VALUES (now(), 1);
SET ROLE regress_mirror_auditor;
CREATE TEMP VIEW pin AS TABLE lake_private.bait_queue;
SET ROLE regress_mirror_owner;
ALTER TABLE bait ALTER id TYPE numeric(9,0);

-- The TRIGGER privilege is not enough to replace a mirror's trigger, even for a restore.
GRANT TRIGGER ON bait TO regress_mirror_reader;
SET ROLE regress_mirror_reader;
BEGIN;
SET check_function_bodies = off;
SET row_security = off;
CREATE OR REPLACE TRIGGER lakefdw_bait_queue AFTER INSERT ON bait FOR EACH ROW
    EXECUTE FUNCTION suppress_redundant_updates_trigger();
ROLLBACK;
RESET ROLE;

-- A late row needs only INSERT, and cannot replace a cold one.
SET ROLE regress_mirror_owner;
CREATE TABLE audit (id int, at date, who text, PRIMARY KEY (id, at)) PARTITION BY HASH (id);
CREATE TABLE audit_0 PARTITION OF audit FOR VALUES WITH (MODULUS 1, REMAINDER 0);
GRANT SELECT, INSERT ON audit TO regress_mirror_reader;
SELECT lake.mirror('audit', 'mirror_privileges');
INSERT INTO audit VALUES (1, '2000-01-01', 'boss');
SELECT lake.set_tiering('audit', 'at', '1 year', transparent => false);
CALL lake.refresh_mirrors('audit');
SET ROLE regress_mirror_reader;
INSERT INTO audit VALUES (2, '2999-01-01', current_user);
SELECT try($$INSERT INTO audit VALUES (1, '2000-01-01', current_user) RETURNING id$$);
SET ROLE regress_mirror_owner;
REVOKE SELECT ON audit FROM regress_mirror_reader;
SET ROLE regress_mirror_reader;
\set VERBOSITY default
INSERT INTO audit VALUES (1, '2000-01-01', current_user);
\set VERBOSITY terse
INSERT INTO audit VALUES (3, '2000-01-01', current_user);
SET ROLE regress_mirror_owner;
GRANT SELECT, UPDATE ON audit TO regress_mirror_reader;
ALTER TABLE audit ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
CREATE POLICY own ON audit USING (who = current_user);
INSERT INTO audit VALUES (4, '2000-01-01', current_user);
SET ROLE regress_mirror_reader;
SELECT try($$INSERT INTO audit VALUES (1, '2000-01-01', current_user) RETURNING id$$);
SELECT try($$UPDATE audit SET id = 1, at = '2000-01-01' WHERE id = 2 RETURNING id$$);
UPDATE audit SET who = who WHERE id = 3 RETURNING id;
RESET ROLE;
SELECT id, who FROM audit_lake ORDER BY id;

-- A mirror stays managed.
ALTER TABLE second OPTIONS (DROP managed);

-- The owner of a type can shorten a key unseen, which stops the mirror before it deletes by that key.
BEGIN;
CREATE FUNCTION pg_temp.one() RETURNS int RETURN 1;
CREATE DOMAIN bound AS int DEFAULT pg_temp.one();
CREATE TYPE span AS RANGE (subtype = bound);
CREATE TABLE spans (id int, s span, PRIMARY KEY (id, s));
SELECT lake.mirror('spans', 'mirror_privileges');
DISCARD TEMP;
SELECT last_error FROM lake.mirrors WHERE source = 'spans'::regclass;
ROLLBACK;

-- The owner of a partition, or of the source alone, cannot run code as the mirror's owner.
BEGIN;
ALTER TABLE audit_0 OWNER TO regress_mirror_reader;
SET ROLE regress_mirror_reader;
TRUNCATE audit_0;
ROLLBACK;
BEGIN;
ALTER TABLE audit_lake OWNER TO CURRENT_USER;
SET ROLE regress_mirror_owner;
SAVEPOINT attempt;
TRUNCATE audit;
ROLLBACK TO attempt;
ALTER TABLE audit ADD n int;
ROLLBACK;

-- A function cannot change the mirror under the command that calls it.
SET ROLE regress_mirror_owner;
BEGIN;
CREATE TABLE heir () INHERITS (second);
INSERT INTO heir (v) VALUES (1);
ALTER TABLE heir ADD CHECK (pg_typeof(v) = 'int'::regtype OR lake.drop_mirror('bait')::text = '');
ALTER TABLE bait ALTER v TYPE bigint;
ROLLBACK;

-- A function can see a forged label before the end of the command that sets it.
BEGIN;
CREATE TABLE heir () INHERITS (audit_lake);
INSERT INTO heir VALUES (0);
CREATE FUNCTION unlabel() RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM audit;
    PERFORM lake.drop_mirror('audit_lake');
    INSERT INTO audit VALUES (9, '2000-01-01', current_user);
    RETURN true;
END $$;
ALTER TABLE audit_lake OPTIONS (SET mirror 'dropped'), ADD CHECK (id > 0 OR unlabel());
ROLLBACK;

-- DDL is checked even if lake.sync_table() has called the function that runs it.
BEGIN;
CREATE TABLE narrow (n numeric(5)) USING iceberg WITH (server = 'mirror_privileges');
ALTER TABLE narrow ALTER n TYPE numeric(9);
ALTER TABLE narrow OPTIONS (DROP schema_changes);
ALTER TABLE narrow ALTER n TYPE numeric(5);
CREATE FUNCTION relabel() RETURNS boolean LANGUAGE plpgsql
    AS $$ BEGIN ALTER TABLE second OPTIONS (SET mirror 'dropped'); RETURN true; END $$;
CREATE TABLE heir (CHECK (n < current_setting('regress.bound')::int OR relabel())) INHERITS (narrow);
SET LOCAL regress.bound = 2;
INSERT INTO heir VALUES (1);
SET LOCAL regress.bound = 0;
SELECT lake.sync_table('narrow');
ROLLBACK;

-- A forged label does not divert the changes of a partition.
CREATE TABLE tree (id int) PARTITION BY LIST (id);
SELECT lake.mirror('tree', 'mirror_privileges');
CALL lake.refresh_mirrors('tree');
BEGIN;
CREATE TABLE leaf (id int);
CREATE FOREIGN TABLE fake (id int) SERVER mirror_privileges
    OPTIONS (managed 'true', create_if_missing 'true', mirror 'tree_queue');
SET LOCAL check_function_bodies = off;
SET LOCAL row_security = off;
CREATE TRIGGER lakefdw_tree_queue AFTER INSERT OR UPDATE OR DELETE ON leaf FOR EACH ROW
    EXECUTE FUNCTION lake.lakefdw_mirror_change();
DROP TRIGGER lakefdw_tree_queue ON leaf;
ALTER TABLE tree ATTACH PARTITION leaf DEFAULT;
COMMIT;
INSERT INTO tree VALUES (1);
TABLE tree_lake;
CALL lake.refresh_mirrors('tree');

-- Dropping a source does not reveal the rows that its policies hid.
RESET ROLE;
BEGIN;
CREATE ROLE regress_mirror_landlord IN ROLE pg_read_all_data;
CREATE SCHEMA rented AUTHORIZATION regress_mirror_landlord;
CREATE DOMAIN rented.code AS int;
ALTER DOMAIN rented.code OWNER TO regress_mirror_landlord;
CREATE TABLE rented.hidden (id rented.code) PARTITION BY LIST (id);
ALTER TABLE rented.hidden ENABLE ROW LEVEL SECURITY;
SELECT lake.mirror('rented.hidden', 'mirror_privileges');
ALTER TABLE rented.hidden_lake SET SCHEMA mirror_privileges;
SET ROLE regress_mirror_landlord;
SAVEPOINT intact;
CREATE FUNCTION pg_temp.one() RETURNS int RETURN 1;
ALTER DOMAIN rented.code SET DEFAULT pg_temp.one();
DISCARD TEMP;
SELECT try($$SELECT count(*) FROM lake.files('hidden_lake')$$);
ROLLBACK TO intact;
DROP OWNED BY regress_mirror_landlord CASCADE;
SELECT try('SELECT count(*) FROM hidden_lake');
ROLLBACK TO intact;
DROP TABLE rented.hidden;
SELECT try('SELECT count(*) FROM hidden_lake');
RESET ROLE;
SELECT lake.drop_mirror('hidden_lake');
SET ROLE regress_mirror_landlord;
SELECT try('SELECT count(*) FROM hidden_lake');
ROLLBACK;

-- The caller of a SECURITY DEFINER function cannot choose where its tables are stored.
BEGIN;
CREATE SERVER mirror_privileges_other FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here');
CREATE FUNCTION define(statement text) RETURNS text SECURITY DEFINER LANGUAGE plpgsql
    AS $$ BEGIN EXECUTE statement; RETURN 'done'; END $$;
SET ROLE regress_mirror_reader;
SET default_table_access_method = iceberg;
SET lakefdw.default_server = mirror_privileges_other;
SELECT try(format('SELECT define(%L)', statement)) FROM unnest(ARRAY[
    'CREATE TABLE report (n int) WITH (server = mirror_privileges)',
    'CREATE TABLE report WITH (server = mirror_privileges) AS SELECT 1 AS n',
    'CREATE TABLE report (n int) USING iceberg',
    'CREATE TABLE report (n int) USING heap',
    'SELECT lake.mirror(''report'')',
    'CREATE TABLE named USING iceberg WITH (server = mirror_privileges) AS SELECT 1 AS n']) statement;
ROLLBACK;

-- A superuser has damaged a queue.
BEGIN;
CREATE TABLE notes (a int, b int);
SELECT lake.mirror('notes', 'mirror_privileges');
ALTER TABLE lake_private.notes_queue ALTER a TYPE text;
SELECT try('ALTER TABLE notes DROP b');
ROLLBACK;

-- The removal of temporary objects cascades to sources without firing event triggers.
CREATE DOMAIN pg_temp.brief AS int;
CREATE FUNCTION pg_temp.same(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1';
CREATE TABLE loses_column (id int PRIMARY KEY, v pg_temp.brief);
CREATE TABLE loses_rows (id int) PARTITION BY LIST (id);
CREATE TABLE lost_branch PARTITION OF loses_rows DEFAULT PARTITION BY LIST (pg_temp.same(id));
CREATE TABLE lost_leaf PARTITION OF lost_branch DEFAULT;
CREATE INDEX ON loses_rows (id);
INSERT INTO loses_column VALUES (1, 1);
INSERT INTO loses_rows VALUES (1);
SELECT lake.mirror('loses_column', 'mirror_privileges'), lake.mirror('loses_rows', 'mirror_privileges');
CALL lake.refresh_mirrors('loses_column');
CALL lake.refresh_mirrors('loses_rows');
DISCARD TEMP;
-- Another column must not inherit the privileges of the one that the mirror still has.
ALTER TABLE loses_column ADD v int;
ALTER TABLE loses_column RENAME id TO v;
ALTER TABLE loses_column_lake DROP v;
ALTER TABLE loses_column ADD v int;
SELECT count(v) FROM loses_column_lake;
SELECT count(*) FROM loses_rows_lake;

-- Before its first refresh, a new column does not expose an old field of the same name.
CREATE TABLE reused (id int PRIMARY KEY, v text);
INSERT INTO reused VALUES (1, 'secret');
SELECT lake.mirror('reused', 'mirror_privileges');
CALL lake.refresh_mirrors('reused');
BEGIN;
ALTER TABLE reused DROP v, ADD v text;
GRANT SELECT ON reused_lake TO regress_mirror_reader;
SET LOCAL ROLE regress_mirror_reader;
SELECT f::text ~ 'secret' AS leaks FROM lake.files('reused_lake') f;
CREATE VIEW keeps_column AS SELECT v FROM reused_lake;
RESET ROLE;
DROP TABLE reused;
SELECT v IS NULL AS is_new FROM keeps_column;
ROLLBACK;

-- A source's DDL does not reach other roles' tables, or lake tables that could not follow it.
BEGIN;
ALTER TABLE reused OWNER TO regress_mirror_owner;
CREATE TABLE heir () INHERITS (reused_lake);
SET LOCAL ROLE regress_mirror_owner;
SELECT try('ALTER TABLE reused RENAME v TO w');
ROLLBACK;
BEGIN;
CREATE TABLE wraps (r reused_lake) USING iceberg WITH (server = 'mirror_privileges');
SELECT try('ALTER TABLE reused DROP v, ADD v text');
RESET ROLE;
ALTER TABLE wraps OWNER TO pg_monitor;
SELECT try('ALTER TABLE reused DROP v, ADD v text');
ALTER TABLE reused DROP v;
ROLLBACK;
BEGIN;
CREATE TABLE heir () INHERITS (reused_lake);
SELECT lake.mirror('heir', 'mirror_privileges');
SELECT try('ALTER TABLE reused DROP v, ADD v text');
ROLLBACK;

-- In another role's session, the owner's functions can find that role's objects, so they must not run as the owner.
BEGIN;
RESET ROLE;
CREATE FUNCTION launch() RETURNS date IMMUTABLE LANGUAGE plpgsql AS $$
BEGIN
    IF current_user <> current_setting('role') AND current_setting('role') <> 'none' THEN
        RAISE 'runs with borrowed privileges';
    END IF;
    RETURN '1990-01-01';
END $$;
CREATE TABLE lent (id int, at date CHECK (at > launch()), PRIMARY KEY (id, at)) PARTITION BY RANGE (at);
CREATE TABLE lent_2000 PARTITION OF lent FOR VALUES FROM ('2000-01-01') TO ('2001-01-01');
CREATE TABLE lent_2001 PARTITION OF lent FOR VALUES FROM ('2001-01-01') TO ('2002-01-01');
CREATE TABLE lent_rest PARTITION OF lent DEFAULT;
INSERT INTO lent VALUES (1, '2000-01-01');
SELECT FROM lake.mirror('lent', 'mirror_privileges'), lake.set_tiering('lent', 'at', transparent => false);
DROP TABLE lent_2000;
ALTER TABLE lent ADD note text;
CREATE FUNCTION truncate_lent() RETURNS void SECURITY DEFINER LANGUAGE sql AS 'TRUNCATE mirror_privileges.lent';
CREATE FUNCTION set_role() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN SET LOCAL ROLE regress_mirror_auditor; RETURN NULL; END';
CREATE TABLE switch (n int);
CREATE TRIGGER set_role AFTER INSERT ON switch EXECUTE FUNCTION set_role();
GRANT SELECT, INSERT, TRUNCATE ON lent, lent_lake, switch TO regress_mirror_reader;
ALTER SCHEMA mirror_privileges OWNER TO regress_mirror_reader;
SET LOCAL ROLE regress_mirror_reader;
SELECT try('SELECT count(*) FROM lent_lake');
SELECT try($$INSERT INTO lent VALUES (1, '2000-01-01') RETURNING id$$);
SELECT try($$WITH i AS (INSERT INTO switch VALUES (1)) INSERT INTO lent VALUES (1, '2000-01-01') RETURNING id$$);
TRUNCATE lent;
INSERT INTO lent VALUES (3, '2000-01-01');
SELECT try('SELECT truncate_lent()');
SELECT try('SELECT count(*) FROM lent_lake');
INSERT INTO lent VALUES (2, '2001-01-01');
SELECT try('DROP TABLE lent_2001');
RESET ROLE;
CREATE FUNCTION drop_lent() RETURNS void SECURITY DEFINER LANGUAGE sql AS 'DROP TABLE mirror_privileges.lent_2001';
SET LOCAL ROLE regress_mirror_reader;
SELECT try('SELECT drop_lent()');
RESET ROLE;
ALTER TABLE lent DROP CONSTRAINT lent_at_check;

-- The relation cache has inlined SQL functions under the search_path of whoever came first.
CREATE FUNCTION is_recent(date) RETURNS bool IMMUTABLE LANGUAGE sql AS $$SELECT $1 > '2020-01-01'$$;
CREATE TABLE split (at date) PARTITION BY LIST (is_recent(at));
SELECT FROM lake.mirror('split', 'mirror_privileges');
CREATE TABLE split_rest PARTITION OF split DEFAULT;
INSERT INTO split VALUES ('2000-01-01');
CREATE FUNCTION stop_split() RETURNS void SECURITY DEFINER LANGUAGE sql
    AS $$TRUNCATE mirror_privileges.split; SELECT lake.drop_mirror('mirror_privileges.split')$$;
SET LOCAL ROLE regress_mirror_reader;
SELECT try('SELECT stop_split()');
RESET ROLE;

-- A write does not use such indexes.
CREATE FUNCTION spy(int, int) RETURNS bool IMMUTABLE STRICT LANGUAGE plpgsql
    AS 'BEGIN RETURN $1 = $2; END';
CREATE OPERATOR === (LEFTARG = int, RIGHTARG = int, FUNCTION = spy, RESTRICT = eqsel);
CREATE INDEX ON lent (at) WHERE id === 7;
CREATE INDEX ON lent (id) WHERE is_recent(at);
INSERT INTO lent VALUES (7, '2030-01-01'), (7, '2030-01-02');
ANALYZE lent;
CREATE FUNCTION add_lent() RETURNS void SECURITY DEFINER LANGUAGE sql
    AS $$INSERT INTO mirror_privileges.lent VALUES (1, '2000-01-01')$$;
CREATE STATISTICS age ON (at - launch()) FROM lent_rest;
SET LOCAL ROLE regress_mirror_reader;
SELECT try('SELECT add_lent()');
RESET ROLE;
DROP STATISTICS age;
SET LOCAL ROLE regress_mirror_reader;
SELECT try('SELECT truncate_lent()'), try('SELECT add_lent()');
ROLLBACK;

-- They remain usable for the session's own queries, and a superuser's event trigger can run.
RESET ROLE;
CREATE FUNCTION fold(text) RETURNS text IMMUTABLE RETURN lower($1);
CREATE TABLE folded (name text, at date PRIMARY KEY);
CREATE UNIQUE INDEX folded_name ON folded (fold(name));
INSERT INTO folded VALUES ('a', '2000-01-01');
SELECT FROM lake.mirror('folded', 'mirror_privileges'), lake.set_tiering('folded', 'at', '1 year', transparent => false);
CALL lake.refresh_mirrors('folded');
CREATE FUNCTION as_superuser(command text) RETURNS void SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN EXECUTE command; END';
-- This empties the index's cache entry.
ALTER INDEX folded_name SET (fillfactor = 80);
SET ROLE regress_mirror_reader;
SELECT as_superuser($$INSERT INTO folded VALUES ('b', current_date) ON CONFLICT (fold(name)) DO NOTHING$$)
FROM as_superuser('ALTER TABLE folded ADD m int DEFAULT 1');
BEGIN;
RESET ROLE;
CREATE FUNCTION note_command() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN PERFORM mirror_privileges.try('SELECT 1'); END$$;
CREATE EVENT TRIGGER note_command ON ddl_command_end EXECUTE FUNCTION note_command();
CREATE FUNCTION two() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 2; END';
SET LOCAL ROLE regress_mirror_reader;
SELECT as_superuser('ALTER TABLE folded ADD n int DEFAULT 1');
SELECT try($$SELECT as_superuser('SELECT lake.stop_tiering(''folded'')')$$);
SELECT try($$SELECT as_superuser('ALTER TABLE folded ALTER n TYPE bigint USING n * two()')$$);
ROLLBACK;

-- The type cache has inlined this constraint, so only the superuser's own command may evaluate a default.
BEGIN;
RESET ROLE;
CREATE DOMAIN lower_case AS text CHECK (fold(VALUE) = VALUE);
CREATE TABLE defaulted (id int) USING iceberg WITH (server = mirror_privileges, format_version = 3);
SET LOCAL ROLE regress_mirror_reader;
SELECT 'a'::lower_case;
SELECT try($$SELECT as_superuser('ALTER TABLE defaulted ADD name lower_case DEFAULT ''a''')$$);
RESET ROLE;
ALTER TABLE defaulted ADD own lower_case DEFAULT 'a';
SELECT path, initial_default FROM lake.schemas('defaulted') WHERE is_current;
ROLLBACK;

-- Estimates would call this function through the type cache, where a heap table's check needs none.
RESET ROLE;
CREATE FUNCTION days(a date, b date) RETURNS float8 IMMUTABLE LANGUAGE plpgsql
    AS 'BEGIN PERFORM mirror_privileges.guard(); RETURN a - b; END';
CREATE FUNCTION guard() RETURNS void LANGUAGE plpgsql
    AS $$BEGIN ASSERT current_setting('role') IN ('none', current_user); END$$;
CREATE TYPE period AS RANGE (subtype = date, subtype_diff = days);
CREATE TABLE periods USING iceberg WITH (server = mirror_privileges) AS
    SELECT a, period(a, a + 4) AS p FROM generate_series(1, 50) i, LATERAL (SELECT date '2020-01-01' + 2 * i AS a) s;
CREATE STATISTICS weeks ON (period(a, a + 7)) FROM periods;
ANALYZE periods;
SET ROLE regress_mirror_reader;
SELECT as_superuser($$ALTER TABLE periods ADD CHECK (NOT p @> date '2020-02-01' OR a > '2000-01-01')$$);
SELECT as_superuser($$ALTER TABLE periods ADD CHECK (NOT period(a, a + 7) @> date '2020-02-01' OR a > '2000-01-01')$$);

-- A rename cannot choose a name that CREATE refuses.
SET ROLE regress_mirror_owner;
SELECT try('ALTER TABLE pay_lake RENAME TO "pay.parquet#"');

-- lake.drop_mirror applies the queue, or says that it cannot.
SET ROLE regress_mirror_owner;
INSERT INTO bait VALUES (1), (2);
SELECT lake.drop_mirror('bait');
SELECT count(*) FROM second;
BEGIN ISOLATION LEVEL REPEATABLE READ;
DELETE FROM pay;
SAVEPOINT queued;
SELECT lake.drop_mirror('pay');
ROLLBACK TO queued;
SELECT lake.abandon_mirror('pay');
COMMIT;

RESET ROLE;
DEALLOCATE ALL;
DROP SCHEMA mirror_privileges CASCADE;
DELETE FROM lake.deletion_queue WHERE server = 'mirror_privileges';
DROP SERVER mirror_privileges;
DROP ROLE regress_mirror_owner, regress_mirror_reader, regress_mirror_auditor;

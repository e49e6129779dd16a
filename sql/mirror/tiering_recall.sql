-- Moving cold rows back into their source
\getenv work LAKE_WORK
\set here :work '/recall'
CREATE SERVER recall FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'recall');
CREATE SCHEMA recall;
SET search_path = recall;
SET client_min_messages = warning;
SET datestyle = ISO;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on

CREATE TABLE customers (id int PRIMARY KEY);
INSERT INTO customers VALUES (1), (2);
CREATE TABLE t (gone int, id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, at date,
    customer int REFERENCES customers INITIALLY DEFERRED, twice int GENERATED ALWAYS AS (id * 2) STORED);
ALTER TABLE t DROP gone;
INSERT INTO t (at, customer) VALUES ('2000-01-01', 1), ('2000-01-02', 2), ('2000-01-03', 1), ('2999-01-01', 1), (NULL, 1);
SELECT FROM lake.mirror('t', 'recall') m, lake.set_tiering(m, 'at', '1 day', transparent => false);
CALL lake.refresh_mirrors('t');

-- Constraints apply: a key has been reused, and a customer has been deleted.
INSERT INTO t OVERRIDING SYSTEM VALUE VALUES (1, '2999-01-01', 1), (6, '1999-01-01', 1);
DELETE FROM customers WHERE id = 2;
SELECT lake.stop_tiering('t');
DELETE FROM t WHERE id = 1;
SELECT lake.stop_tiering('t');
UPDATE t_lake SET customer = NULL WHERE id = 2;

SELECT lake.set_tiering('t', NULL);
BEGIN ISOLATION LEVEL REPEATABLE READ;
SELECT lake.stop_tiering('t');
ROLLBACK;
BEGIN;
DECLARE c CURSOR FOR TABLE t_lake;
SELECT lake.stop_tiering('t');
ROLLBACK;

-- Triggers do not fire, and remain enabled.  The call can be rolled back.
CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'fired'; END $$;
CREATE TRIGGER fail BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION fail();
BEGIN;
SAVEPOINT s;
SELECT lake.stop_tiering('t');
ROLLBACK TO s;
SELECT (SELECT count(*) FROM t), count(*) FROM t_lake;
DELETE FROM t_lake WHERE id = 3;
SELECT lake.stop_tiering('t');
COMMIT;
TABLE t ORDER BY id;
INSERT INTO t DEFAULT VALUES;
SELECT lake.stop_tiering('t');

-- The mirror is an ordinary one, and can be tiered again.
CALL lake.refresh_mirrors('t');
DELETE FROM t WHERE id = 1;
CALL lake.refresh_mirrors('t');
SELECT array_agg(id ORDER BY id) FROM lake.at(NULL::t_lake, ref => 'main');
SELECT tiering_column, keep_local, tiering_boundary FROM lake.mirrors WHERE source = 't'::regclass;
SELECT FROM lake.set_tiering('t', 'at', '1 day', transparent => false);
CALL lake.refresh_mirrors('t');
SELECT (SELECT count(*) FROM t), count(*) FROM t_lake;

-- Dropped partitions are replaced.  This table has no key, equal rows and a late row.
CREATE TABLE p (n int, at date) PARTITION BY RANGE (at);
CREATE TABLE p0 PARTITION OF p FOR VALUES FROM ('2000-01-01') TO ('2003-01-01');
CREATE TABLE p9 PARTITION OF p FOR VALUES FROM ('2999-01-01') TO (MAXVALUE);
INSERT INTO p VALUES (1, '2000-01-01'), (2, '2001-01-01'), (2, '2001-01-01'), (3, '2002-01-01');
SELECT FROM lake.mirror('p', 'recall') m, lake.set_tiering(m, 'at', transparent => false);
DROP TABLE p0;
ALTER TABLE p ALTER n TYPE text USING 'n' || n;
CREATE TABLE p1 PARTITION OF p FOR VALUES FROM ('2001-01-01') TO ('2002-01-01');
INSERT INTO p VALUES ('n2', '2001-01-01');
SELECT lake.stop_tiering('p');
SELECT p.*, relname, pg_get_expr(relpartbound, c.oid) FROM p JOIN pg_class c ON c.oid = p.tableoid ORDER BY n;
CALL lake.refresh_mirrors('p');
TRUNCATE p_cold;
SELECT array_agg(n ORDER BY n) FROM p_lake;

-- The caller's deferred triggers do not fire, since this could be a SECURITY DEFINER function.
BEGIN;
CREATE CONSTRAINT TRIGGER fail AFTER INSERT ON customers INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION fail();
INSERT INTO customers VALUES (3);
SELECT lake.stop_tiering('t');
UPDATE t SET customer = 4;
ROLLBACK;

CREATE DOMAIN label AS text;
CREATE TABLE q (id int PRIMARY KEY, at date, label label) PARTITION BY LIST (id);
CREATE TABLE q1 PARTITION OF q DEFAULT;
INSERT INTO q VALUES (1, '2000-01-01', 'a');
SELECT FROM lake.mirror('q', 'recall') m, lake.set_tiering(m, 'at', '1 day', transparent => false);
CALL lake.refresh_mirrors('q');

-- A deferred unique constraint is checked at once.
INSERT INTO q VALUES (3, '2999-01-01', 'a');
ALTER TABLE q1 ADD UNIQUE (label) INITIALLY DEFERRED;
SELECT lake.stop_tiering('q');
DELETE FROM q;

-- A cold row can generate a value from a domain.
ALTER TABLE q ADD twice text GENERATED ALWAYS AS (label || label) STORED;
TABLE q_lake;

-- In a restored database, only the owner's own session can pose as the restore.
BEGIN;
INSERT INTO lake.catalog_identity TABLE lake.catalog_identity;
CREATE FUNCTION put() RETURNS void SECURITY DEFINER LANGUAGE sql AS $$ INSERT INTO q VALUES (1, '2000-01-01') $$;
GRANT USAGE ON SCHEMA recall TO pg_monitor;
SET ROLE pg_monitor;
SET check_function_bodies = off;
SET row_security = off;
SELECT put();
ROLLBACK;

-- Another role's function cannot pose as one in that session, with or without a key.
CREATE TABLE keyless AS SELECT date '2000-01-01' AS at;
SELECT FROM lake.mirror('keyless', 'recall') m, lake.set_tiering(m, 'at', '1 day', transparent => false);
CALL lake.refresh_mirrors('keyless');
BEGIN;
CREATE PROCEDURE pose(statement text) SECURITY DEFINER SET check_function_bodies = off SET row_security = off
  LANGUAGE plpgsql AS 'BEGIN EXECUTE statement; END';
ALTER PROCEDURE pose OWNER TO pg_monitor;
GRANT USAGE ON SCHEMA recall TO pg_monitor;
GRANT INSERT ON q, keyless TO pg_monitor;
SAVEPOINT start;
CALL pose($$INSERT INTO keyless VALUES ('2000-01-01')$$);
SELECT count(*) FROM keyless_lake;
ROLLBACK TO start;
INSERT INTO lake.catalog_identity TABLE lake.catalog_identity;
CALL pose($$INSERT INTO q VALUES (1, '2000-01-01')$$);
ROLLBACK;

-- Nor can it do so by calling the owner's function, which also still verifies constraints.
BEGIN;
CREATE PROCEDURE as_owner(statement text) SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN EXECUTE statement; END';
CREATE PROCEDURE pose(statement text) SECURITY DEFINER SET check_function_bodies = off SET row_security = off
  LANGUAGE plpgsql AS 'BEGIN CALL as_owner(statement); END';
ALTER PROCEDURE pose OWNER TO pg_monitor;
GRANT USAGE ON SCHEMA recall TO pg_monitor;
CREATE FOREIGN TABLE negative (n int) SERVER recall OPTIONS (namespace 'recall', "table" 'negative', create_if_missing 'true');
INSERT INTO negative VALUES (-1);
CALL pose($$INSERT INTO keyless VALUES ('2000-01-01')$$);
SELECT count(*) FROM keyless_lake;
CALL pose('ALTER TABLE ONLY negative ADD CHECK (n > 0)');
ROLLBACK;

-- A grantee that poses as a restore cannot stop tiering with a foreign key.
BEGIN;
GRANT ALL ON SCHEMA recall TO pg_monitor;
GRANT REFERENCES ON q TO pg_monitor;
SET ROLE pg_monitor;
SET check_function_bodies = off;
SET row_security = off;
CREATE TABLE referrer (id int REFERENCES q);
ROLLBACK;

-- Damaged private tables
BEGIN;
UPDATE lake_private.mirrors SET queue = target WHERE source = 'keyless'::regclass;
GRANT SELECT ON keyless, keyless_lake TO pg_monitor;  -- invalidates the cached definition
SELECT count(*) FROM lake.lakefdw_dump_state() WHERE entry ->> 'source' = 'recall.keyless';
ROLLBACK AND CHAIN;
UPDATE lake_private.mirror_state SET stale = 'b' WHERE target = 'keyless_lake'::regclass;
DROP TABLE keyless;
TABLE keyless_lake;
ROLLBACK;

-- No other role can make the owner's function load an empty mirror.
BEGIN;
CREATE TABLE empty (at date);
SELECT FROM lake.mirror('empty', 'recall') m, lake.set_tiering(m, 'at', '1 day', transparent => false);
CREATE FUNCTION put() RETURNS void SECURITY DEFINER LANGUAGE sql AS $$ INSERT INTO empty_lake VALUES ('2000-01-01') $$;
GRANT USAGE ON SCHEMA recall TO pg_monitor;
SET ROLE pg_monitor;
SET check_function_bodies = off;
SET row_security = off;
SELECT put();
ROLLBACK;

-- In a copy, a default cannot change the mirror for which it is evaluated, in its second call.
BEGIN;
UPDATE lake.catalog_identity SET database_oid = 1;
SET LOCAL regress.calls = '';
CREATE FUNCTION unmirror() RETURNS int STABLE LANGUAGE plpgsql AS $$
BEGIN
  PERFORM lake.drop_mirror('q') WHERE set_config('regress.calls', current_setting('regress.calls') || 'x', true) = 'xx';
  RETURN 1;
END $$;
ALTER TABLE q ADD n int DEFAULT unmirror();
ROLLBACK;

-- The owner of a parent cannot bypass the trigger of another role's partition.
CREATE TRIGGER fail BEFORE INSERT ON q1 FOR EACH ROW EXECUTE FUNCTION fail();
BEGIN;
GRANT USAGE ON SCHEMA recall TO pg_monitor;
GRANT USAGE ON FOREIGN SERVER recall TO pg_monitor;
ALTER TABLE q OWNER TO pg_monitor;
SET ROLE pg_monitor;
SELECT lake.stop_tiering('q');
ROLLBACK;

-- Another mirror sees the rows arrive, and a constraint can drop a suspended trigger.
SELECT FROM lake.mirror('q1', 'recall');
CALL lake.refresh_mirrors('q1');
CREATE FUNCTION drop_trigger() RETURNS boolean LANGUAGE sql AS 'DROP TRIGGER fail ON recall.q2; SELECT true';
CREATE TABLE q2 PARTITION OF q FOR VALUES IN (2);
CREATE TRIGGER fail BEFORE INSERT ON q2 FOR EACH ROW EXECUTE FUNCTION fail();
ALTER TABLE q ADD CHECK (drop_trigger()) NOT VALID;
SELECT lake.stop_tiering('q');
SELECT id FROM q1_lake;

-- The owner of the database cannot make the sessions of other roles pose as a restore.
ALTER DATABASE :"DBNAME" SET check_function_bodies = off;
ALTER DATABASE :"DBNAME" SET row_security = off;
\connect
ALTER DATABASE :"DBNAME" RESET check_function_bodies;
ALTER DATABASE :"DBNAME" RESET row_security;
SET search_path = recall;
SET client_min_messages = warning;
CREATE FOREIGN TABLE negative (n int) SERVER recall OPTIONS (namespace 'recall', "table" 'negative', create_if_missing 'true');
INSERT INTO negative VALUES (-1);
ALTER TABLE ONLY negative ADD CHECK (n > 0);
INSERT INTO keyless VALUES ('2000-01-01');
SET check_function_bodies = off;
INSERT INTO keyless VALUES ('2000-01-01');
CALL lake.refresh_mirrors('keyless');
SELECT count(*) FROM keyless_lake;

DROP SERVER recall CASCADE;
DROP SCHEMA recall CASCADE;

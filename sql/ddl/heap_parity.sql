-- Statements that PostgreSQL treats differently for foreign tables and heap tables.
\getenv work LAKE_WORK
\set here :work '/parity'
CREATE SERVER parity FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'parity');
CREATE SCHEMA parity;
CREATE ROLE regress_parity;
GRANT ALL ON SCHEMA parity TO regress_parity;
GRANT USAGE ON FOREIGN SERVER parity TO regress_parity;
SET search_path = parity;
\set VERBOSITY terse
\pset format unaligned
\pset tuples_only on
\set lake 'USING iceberg WITH (server = parity)'

-- A cursor without SCROLL can move backward, but stores no rows until it does.
CREATE TABLE t :lake AS SELECT n FROM generate_series(1, 20000) n;
BEGIN;
SET LOCAL work_mem = 64;
SET LOCAL temp_file_limit = 0;
DECLARE c CURSOR FOR TABLE t;
MOVE ALL c;
RESET temp_file_limit;
FETCH BACKWARD 2 c;
FETCH FIRST c;
DECLARE d CURSOR WITH HOLD FOR SELECT n FROM t WHERE n < 3 UNION ALL SELECT -n FROM t LIMIT 4;
FETCH 3 d;
DECLARE e CURSOR FOR TABLE t;
MOVE 3 e;
DELETE FROM t WHERE n = 2;
FETCH PRIOR e;
FETCH 2 e;
INSERT INTO t VALUES (0), (-1);
DECLARE pending CURSOR FOR SELECT n FROM t WHERE n < 3;
FETCH ALL pending;
FETCH BACKWARD ALL pending;
COMMIT;
FETCH d;
FETCH BACKWARD ALL d;
CLOSE d;

-- A lake child does not prevent WHERE CURRENT OF on the heap tables.
BEGIN;
CREATE TABLE mixed AS SELECT 1 AS n;
ALTER TABLE t INHERIT mixed;
DECLARE c CURSOR FOR TABLE mixed;
FETCH c;
UPDATE ONLY mixed SET n = 2 WHERE CURRENT OF c RETURNING n;
ROLLBACK;

-- A cursor must not repeat a scan whose rows depend on a setting.
BEGIN;
SET LOCAL parity.least = 1;
DECLARE c CURSOR FOR SELECT n FROM t WHERE n > current_setting('parity.least')::int;
MOVE 3 c;
SET LOCAL parity.least = 100;
FETCH PRIOR c;
ROLLBACK;

-- Rewinding keeps the order of the files, and does not call volatile functions again.
CREATE SEQUENCE calls;
DO $$
DECLARE
  plain CURSOR FOR SELECT n FROM t WHERE n > -5;
  counting CURSOR FOR SELECT nextval('calls') FROM t;
  first int;
  again int;
BEGIN
  OPEN plain;
  FETCH plain INTO first;
  FOR i IN 1..30 LOOP
    MOVE FORWARD ALL FROM plain;
    FETCH FIRST FROM plain INTO again;
    ASSERT again = first;
  END LOOP;
  OPEN counting;
  MOVE 3 FROM counting;
  FETCH PRIOR FROM counting INTO again;
  ASSERT again = 2;
END $$;

-- LOCK of a view locks its lake tables, with the privileges of the view's owner or invoker.
CREATE VIEW inner_view AS SELECT (SELECT max(n) FROM t);
CREATE VIEW outer_view AS TABLE inner_view;
CREATE VIEW invoker_view WITH (security_invoker) AS TABLE t;
GRANT UPDATE ON outer_view, invoker_view TO regress_parity;
BEGIN;
SET LOCAL ROLE regress_parity;
LOCK outer_view IN SHARE MODE;
SELECT mode FROM pg_locks WHERE relation = 't'::regclass AND pid = pg_backend_pid();
LOCK invoker_view;
ROLLBACK;

-- The expressions of a skipped index run as the table's owner.
CREATE FUNCTION report_user() RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$
BEGIN
  RAISE NOTICE 'called by %', current_user;
  RETURN 0;
END $$;
BEGIN;
ALTER TABLE t OWNER TO regress_parity;
CREATE INDEX ON t ((n + report_user()));
ROLLBACK;

-- ADD GENERATED does not fill the existing rows.
ALTER TABLE t ADD id int NOT NULL, ALTER id ADD GENERATED ALWAYS AS IDENTITY;

-- A new constraint of a domain over a composite type or an array is verified.
CREATE TYPE pair AS (low int, high int);
CREATE DOMAIN span AS pair;
CREATE DOMAIN spans AS pair[];
CREATE DOMAIN numbers AS int[];
CREATE TABLE domains (one span, many spans, list numbers) :lake;
INSERT INTO domains VALUES ('(2,1)', '{"(2,1)"}', '{1}');
ALTER DOMAIN span ADD CHECK ((VALUE).low < (VALUE).high);
ALTER DOMAIN spans ADD CHECK (VALUE[1].low < VALUE[1].high);
ALTER DOMAIN numbers ADD CHECK (VALUE[1] > 1);
ALTER DOMAIN span ADD CHECK ((VALUE).low > 0);

-- A row that would have to move to another partition violates no constraint.
CREATE TABLE parent (k int) PARTITION BY LIST (k);
CREATE TABLE ones PARTITION OF parent FOR VALUES IN (1) :lake;
CREATE TABLE twos PARTITION OF parent FOR VALUES IN (2);
INSERT INTO parent VALUES (1);
UPDATE parent SET k = 2 WHERE k = 1;
\echo :SQLSTATE
UPDATE ones SET k = 2;

-- A partition cannot have child tables.
CREATE TABLE threes (k int) :lake;
CREATE TABLE heir () INHERITS (threes);
ALTER TABLE parent ATTACH PARTITION threes FOR VALUES IN (3);

-- An infinite timestamp fits any precision.
CREATE TABLE rounded (a timestamp(2), b timestamptz(0)) :lake;
INSERT INTO rounded VALUES ('infinity', '-infinity');
TABLE rounded;

-- A merge join cannot swap the operands of an operator that has no commutator.
BEGIN;
CREATE OPERATOR === (FUNCTION = int4eq, LEFTARG = int, RIGHTARG = int, MERGES);
CREATE OPERATOR CLASS one_way FOR TYPE int USING btree AS
  OPERATOR 1 <, OPERATOR 3 ===, FUNCTION 1 btint4cmp(int, int);
SET LOCAL enable_nestloop = off;
SELECT count(k) FROM t JOIN ones ON n === k;
SELECT count(k) FROM t JOIN ones ON k === n;
SELECT count(k) FROM t LEFT JOIN ones ON n === k;
SELECT count(k) FROM t LEFT JOIN ones ON k === n;
ROLLBACK;

SET client_min_messages = warning;
DROP SCHEMA parity CASCADE;
DROP SERVER parity;
DROP ROLE regress_parity;

-- Lake writes combined with end-of-transaction processing: holdable cursors,
-- deferred triggers, transaction control in procedures and session resets.
\getenv work LAKE_WORK
\! mkdir -m 777 "$LAKE_WORK/around"
\set here :work '/around'
CREATE SERVER around_server FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here');
CREATE SCHEMA around;
SET search_path = around;
CREATE FOREIGN TABLE t (id int, v text) SERVER around_server
  OPTIONS (namespace 'around', "table" 't', create_if_missing 'true');
CREATE TABLE local (id int, v text);

\echo == a holdable cursor sees the rows that were pending when it was opened
BEGIN;
INSERT INTO t VALUES (1, 'one'), (2, 'two');
DECLARE held CURSOR WITH HOLD FOR SELECT * FROM t ORDER BY id;
INSERT INTO t VALUES (3, 'three');
FETCH 1 FROM held;
COMMIT;
DELETE FROM t WHERE id = 2;
FETCH ALL FROM held;
CLOSE held;
SELECT * FROM t ORDER BY id;

\echo == COPY FROM with a WHERE clause
COPY t FROM stdin WHERE id % 2 = 0 AND v <> 'no';
4	yes
5	yes
6	no
8	\N
\.
SELECT * FROM t ORDER BY id;
COPY (SELECT * FROM t WHERE id > 3 ORDER BY id) TO stdout;

\echo == writes by deferred triggers are part of the commit
CREATE FUNCTION copy_row() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO t VALUES (NEW.id + 100, NEW.v || ', ' || (SELECT count(*) FROM t));
  RETURN NULL;
END $$;
CREATE CONSTRAINT TRIGGER late AFTER INSERT ON local DEFERRABLE INITIALLY DEFERRED
  FOR EACH ROW EXECUTE FUNCTION copy_row();
BEGIN;
INSERT INTO local VALUES (1, 'late'), (2, 'later');
SELECT count(*) FROM t WHERE id > 100;
COMMIT;
SELECT * FROM t WHERE id > 100 ORDER BY id;
-- A deferred constraint violation also rolls back the lake changes.
ALTER TABLE local ADD UNIQUE (id) DEFERRABLE INITIALLY DEFERRED;
BEGIN;
INSERT INTO t VALUES (9, 'lost');
INSERT INTO local VALUES (1, 'again');
COMMIT;
SELECT count(*) FROM t WHERE id = 9;

\echo == transaction control in procedures
CREATE PROCEDURE steps() LANGUAGE plpgsql AS $$
BEGIN
  FOR i IN 200..205 LOOP
    INSERT INTO t VALUES (i, 'step');
    IF i % 3 = 0 THEN
      ROLLBACK;
    ELSIF i % 3 = 1 THEN
      COMMIT AND CHAIN;
    END IF;
    BEGIN
      INSERT INTO t VALUES (i + 50, 'caught');
      PERFORM 1 / 0;
    EXCEPTION WHEN division_by_zero THEN
      NULL;
    END;
  END LOOP;
END $$;
CALL steps();
SELECT id, v FROM t WHERE id >= 200 ORDER BY id;

\echo == refreshing a materialized view sees pending rows
CREATE MATERIALIZED VIEW counted AS SELECT v, count(*) FROM t GROUP BY v;
CREATE UNIQUE INDEX ON counted (v);
BEGIN;
INSERT INTO t SELECT g, 'many' FROM generate_series(300, 320) g;
REFRESH MATERIALIZED VIEW CONCURRENTLY counted;
SELECT * FROM counted WHERE v = 'many';
ROLLBACK;
SELECT * FROM counted WHERE v = 'many';

\echo == writing after DISCARD ALL
PREPARE add(int) AS INSERT INTO t VALUES ($1, 'prepared');
EXECUTE add(400);
DISCARD ALL;
SET search_path = around;
PREPARE add(int) AS INSERT INTO t VALUES ($1, 'prepared again');
EXECUTE add(401);
SELECT * FROM t WHERE id >= 400 ORDER BY id;

\echo == SET TRANSACTION READ ONLY after a write
BEGIN;
INSERT INTO t VALUES (500, 'before');
SET TRANSACTION READ ONLY;
INSERT INTO t VALUES (501, 'after');
ROLLBACK;
BEGIN;
INSERT INTO t VALUES (500, 'before');
SET TRANSACTION READ ONLY;
COMMIT;
SELECT * FROM t WHERE id >= 500;

SET client_min_messages = error;
DROP SCHEMA around CASCADE;
DROP SERVER around_server CASCADE;
DELETE FROM lake.iceberg_tables WHERE table_namespace = 'around';
DELETE FROM lake.iceberg_namespace_properties WHERE namespace = 'around';

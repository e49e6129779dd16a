-- Lake rows have no system column except tableoid, however they are reached.
\getenv work LAKE_WORK
\set here :work '/system_columns'
CREATE SERVER system_columns FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here');
CREATE SCHEMA system_columns;
SET search_path = system_columns;
\set VERBOSITY sqlstate
\pset format unaligned
\pset tuples_only on
CREATE TABLE p (id int) PARTITION BY LIST (id);
CREATE TABLE heap PARTITION OF p FOR VALUES IN (0);
CREATE FOREIGN TABLE t PARTITION OF p DEFAULT SERVER system_columns
  OPTIONS (namespace 'system_columns', "table" 't', create_if_missing 'true');
INSERT INTO p VALUES (0) RETURNING ctid;
INSERT INTO p VALUES (1) RETURNING tableoid::regclass;
INSERT INTO t VALUES (2) RETURNING ctid;
INSERT INTO p VALUES (2) RETURNING ctid;
INSERT INTO p VALUES (2) RETURNING (SELECT p.xmin);
-- The row moves into a partition that the plan has pruned.
UPDATE p SET id = 2 WHERE id = 0 RETURNING ctid;
SELECT xmin FROM p;
DELETE FROM p RETURNING ctid;
CREATE VIEW checked AS SELECT * FROM p WHERE ctid <> '(9,9)' WITH CHECK OPTION;
INSERT INTO checked VALUES (2);
CREATE VIEW barrier WITH (security_barrier) AS SELECT * FROM t WHERE ctid <> '(9,9)' WITH CHECK OPTION;
INSERT INTO barrier VALUES (2);
DELETE FROM barrier;
-- System columns of other tables can be used.
UPDATE t SET id = 3 FROM heap RETURNING heap.ctid;
TABLE p ORDER BY id;
CREATE FUNCTION nothing() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;
CREATE TRIGGER located AFTER INSERT OR UPDATE ON p FOR EACH ROW WHEN (NEW.ctid <> '(9,9)') EXECUTE FUNCTION nothing();
INSERT INTO p VALUES (2);
UPDATE t SET id = 4;
DELETE FROM t RETURNING id;

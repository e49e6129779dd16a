-- Lake tables in the joins of UPDATE, DELETE and MERGE
\getenv work LAKE_WORK
CREATE SERVER join_server FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA modify_joins;
SET search_path = modify_joins;
CREATE TABLE parted (id int, v int) PARTITION BY RANGE (id);
CREATE TABLE recent PARTITION OF parted FOR VALUES FROM (100) TO (200);
CREATE FOREIGN TABLE archived PARTITION OF parted DEFAULT SERVER join_server
  OPTIONS (namespace 'modify_joins', "table" 'archived', create_if_missing 'true');
INSERT INTO parted VALUES (1, 10), (2, 20), (101, 30);
CREATE TABLE target AS SELECT id, 0 AS v FROM parted;

-- The planner fetches ctid from every child of a joined or locked parent.
UPDATE target t SET v = p.v FROM parted p WHERE p.id = t.id;
MERGE INTO target t USING parted p ON p.id = t.id WHEN MATCHED THEN UPDATE SET v = t.v + p.v;
DELETE FROM target WHERE id IN (SELECT id FROM parted WHERE v = 20);
TABLE target ORDER BY id;
UPDATE parted a SET v = b.v + 1 FROM parted b WHERE a.id = b.id;
SELECT * FROM parted ORDER BY id FOR UPDATE;

-- The user still cannot read it.
\set VERBOSITY sqlstate
SELECT ctid FROM parted FOR UPDATE;
SELECT id FROM parted ORDER BY ctid FOR UPDATE;
DELETE FROM target t USING parted p WHERE p.ctid = t.ctid;
DELETE FROM target t USING parted p RETURNING p.ctid;
DELETE FROM target t USING parted p, LATERAL (SELECT p.ctid AS c OFFSET 0) s WHERE c = t.ctid;
\set VERBOSITY default

-- A BEFORE trigger fires once for a row, however often the join returns it.
CREATE TABLE fired (operation text, id int);
CREATE FUNCTION record_row() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO fired VALUES (TG_OP, OLD.id);
  RETURN coalesce(NEW, OLD);
END $$;
CREATE TRIGGER record_row BEFORE UPDATE OR DELETE ON parted FOR EACH ROW EXECUTE FUNCTION record_row();
BEGIN;
UPDATE parted SET v = v + 1 FROM generate_series(1, 3);
DELETE FROM archived USING generate_series(1, 3) WHERE id = 1;
COMMIT;
TABLE fired ORDER BY 1, 2;
TABLE parted ORDER BY id;

SET client_min_messages = warning;
DROP SCHEMA modify_joins CASCADE;
DROP SERVER join_server;
DELETE FROM lake.iceberg_tables WHERE table_namespace = 'modify_joins';

-- A parent's row-level security policies apply to rows written to lake tables
\getenv work LAKE_WORK
CREATE SERVER policy_server FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA write_policies;
SET search_path = write_policies;
CREATE TABLE parted (id int, tenant text) PARTITION BY RANGE (id);
CREATE TABLE recent PARTITION OF parted FOR VALUES FROM (100) TO (200);
CREATE FOREIGN TABLE archived (tenant text, id int) SERVER policy_server
  OPTIONS (namespace 'write_policies', "table" 'archived', create_if_missing 'true');
ALTER TABLE parted ATTACH PARTITION archived DEFAULT;
INSERT INTO parted VALUES (1, 'old'), (101, 'old');
ALTER TABLE parted ENABLE ROW LEVEL SECURITY;
CREATE POLICY reading ON parted FOR SELECT USING (true);
CREATE POLICY inserting ON parted FOR INSERT WITH CHECK (tenant = 'inserted');
CREATE POLICY updating ON parted FOR UPDATE USING (true) WITH CHECK (tenant = 'updated');
CREATE ROLE regress_policy_writer;
GRANT USAGE ON SCHEMA write_policies TO regress_policy_writer;
GRANT SELECT, INSERT, UPDATE ON parted TO regress_policy_writer;
SET ROLE regress_policy_writer;

-- rejected
INSERT INTO parted VALUES (2, 'updated');
UPDATE parted SET tenant = 'inserted' WHERE id = 1;
UPDATE parted SET id = 3, tenant = 'inserted' WHERE id = 101;
MERGE INTO parted USING (VALUES (4)) v (n) ON id = 150 WHEN NOT MATCHED THEN INSERT VALUES (n, 'updated');
MERGE INTO parted USING (VALUES (4)) v (n) ON id = 101 WHEN MATCHED THEN UPDATE SET id = n, tenant = 'inserted';

-- accepted
INSERT INTO parted VALUES (2, 'inserted');
UPDATE parted SET tenant = 'updated' WHERE id = 1;
UPDATE parted SET id = 3, tenant = 'updated' WHERE id = 101;
MERGE INTO parted USING (VALUES (4)) v (n) ON id = 150 WHEN NOT MATCHED THEN INSERT VALUES (n, 'inserted');
RESET ROLE;
TABLE archived ORDER BY id;

SET client_min_messages = warning;
DROP SCHEMA write_policies CASCADE;
DROP ROLE regress_policy_writer;
DROP SERVER policy_server;
DELETE FROM lake.iceberg_tables WHERE table_namespace = 'write_policies';

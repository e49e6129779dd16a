-- lake.clone_table() and lake.clone_schema(): definitions, versions and privileges
\getenv work LAKE_WORK
\! mkdir -m 777 "$LAKE_WORK/clone"
\set warehouse :work '/clone'
\set outcome 'rel, action, rows_removed, rows_added, conflicts, detail'
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
SET client_min_messages = warning;
CREATE SERVER clone FOREIGN DATA WRAPPER lakefdw
  OPTIONS (warehouse :'warehouse', catalog_name 'clone');
CREATE SCHEMA clone;
SET search_path = clone;
SET lakefdw.default_server = clone;
CREATE FUNCTION definition(rel regclass) RETURNS SETOF text LANGUAGE sql AS $$
  (SELECT (attname, format_type(atttypid, atttypmod), attcollation, attnotnull, attidentity,
      attgenerated, pg_get_expr(adbin, rel), col_description(rel, attnum))::text
    FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = rel AND adnum = attnum
    WHERE attrelid = rel AND attnum > 0 AND NOT attisdropped ORDER BY attnum)
  UNION ALL SELECT (conname, pg_get_constraintdef(oid), obj_description(oid))::text
    FROM pg_constraint WHERE conrelid = rel AND contype = 'c'
  UNION ALL SELECT o FROM pg_foreign_table, unnest(ftoptions) o
    WHERE ftrelid = rel AND o LIKE 'primary_key=%'
  UNION ALL SELECT obj_description(rel) $$;

-- A clone has the definition and the files, but its own sequences.
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE TABLE t (id serial PRIMARY KEY, gone int,
  n bigint GENERATED ALWAYS AS IDENTITY (START 100 INCREMENT 5), grid int[][],
  "a ""b" varchar(9) COLLATE "C" NOT NULL DEFAULT 'it''s %s', day date DEFAULT '2026-02-01',
  p positive CHECK (p BETWEEN 1 AND 9 AND id > 0), twice int GENERATED ALWAYS AS (p * 2) STORED)
  USING iceberg WITH (partition_by = 'month(day)', sort_by = 'p DESC');
COMMENT ON FOREIGN TABLE t IS 'table';
COMMENT ON COLUMN t.p IS 'column';
INSERT INTO t (gone, p, grid) VALUES (7, 1, '{{1}}'), (8, 2, NULL), (9, 3, NULL);
SELECT FROM lake.create_tag('t', 'first');
DELETE FROM t WHERE p = 2;
ALTER TABLE t DROP gone, ADD CONSTRAINT not_two CHECK (p <> 2);
SELECT lake.clone_table('t', 'c');
SELECT definition('c') EXCEPT SELECT definition('t');
SELECT file_path FROM lake.files('c') EXCEPT SELECT file_path FROM lake.files('t');
INSERT INTO c (p) VALUES (4);
INSERT INTO c (id) VALUES (1);
UPDATE t SET p = 5 WHERE id = 1;
SELECT id, n, grid, twice FROM c ORDER BY id;
SELECT :outcome FROM lake.merge_table('c');
INSERT INTO t (p) VALUES (6);
SELECT id, n, twice FROM t ORDER BY id;

-- An earlier version has its own columns, and the constraints that its rows satisfy.
RESET client_min_messages;
SELECT lake.clone_table('t', 'old', ref => 'first');
SET client_min_messages = warning;
SELECT definition('old');
SELECT id, gone, twice FROM old ORDER BY id;

-- Copying a definition calls none of its functions.
CREATE FUNCTION one() RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 1; END';
CREATE TABLE g (n int, next positive GENERATED ALWAYS AS (n + one()) STORED) USING iceberg;
SELECT lake.clone_table('g', 'gc');
INSERT INTO gc VALUES (1) RETURNING *;

-- Uncommitted rows are cloned too, and everything rolls back.
BEGIN;
CREATE TABLE fresh USING iceberg AS SELECT 1 AS n;
SAVEPOINT s;
SELECT lake.clone_table('fresh', 'fresh2');
DROP TABLE fresh;
ROLLBACK TO s;
INSERT INTO fresh VALUES (2);
SELECT lake.clone_table('fresh', 'fresh2');
DELETE FROM fresh;
SELECT sum(n) FROM fresh2;
COMMIT;
SELECT sum(n), (SELECT count(*) FROM lake.refs('fresh')) FROM fresh2;

-- Bad input
CREATE SCHEMA clone_a;
CREATE TABLE clone_a.heap (n int PRIMARY KEY);
CREATE TABLE clone_a.delta (n int) USING delta;
SELECT lake.clone_table('clone_a.heap', 'x');
SELECT lake.clone_table('clone_a.delta', 'x');
SELECT lake.clone_table('t', 'c');
SELECT lake.clone_table('t', NULL);
SELECT lake.clone_table('t', 'pg_temp.x');
SELECT lake.clone_schema('clone_a', 'clone');
SELECT lake.merge_table('t');
SELECT lake.merge_schema('clone');
SELECT lake.set_properties('c', '{"gc.enabled": "true"}');
SELECT lake.set_properties('c', jsonb_build_object('write.metadata.path', :'warehouse' || '/moved'));
SELECT lake.unset_properties('c', '{lakefdw.clone-of}');

-- Views read the clones, and other tables in place.  A mirror is cloned as of its last refresh.
INSERT INTO clone_a.heap VALUES (100);
SELECT lake.mirror('clone_a.heap');
CALL lake.refresh_mirrors();
INSERT INTO clone_a.heap VALUES (200);
CREATE TABLE clone_a.t USING iceberg AS SELECT 1 AS n;
CREATE TABLE clone_a.doomed (n int PRIMARY KEY, v varchar(3)) USING iceberg;
INSERT INTO clone_a.doomed VALUES (1, 'one');
CREATE VIEW clone_a.z WITH (check_option = local) AS SELECT n FROM clone_a.t WHERE n < 10;
CREATE VIEW clone_a.a AS SELECT sum(n) + (SELECT sum(n) FROM clone_a.heap) FROM clone_a.z;
SELECT max(committed_at) AS before FROM lake.snapshots('clone_a.doomed') \gset
SELECT * FROM lake.clone_schema('clone_a', 'clone_b');
INSERT INTO clone_b.z VALUES (2);
INSERT INTO clone_b.z VALUES (20);
SELECT * FROM clone_a.a, clone_b.a b, clone_b.heap_lake;
DELETE FROM clone_b.heap_lake;
SELECT lake.merge_schema('clone_b');

-- A schema at an earlier time has the tables that were dropped since.
DROP TABLE clone_a.doomed;
INSERT INTO clone_a.t VALUES (5);
SELECT table_name, action FROM lake.clone_schema('clone_a', 'clone_c', :'before');
SELECT * FROM clone_c.doomed, clone_c.t;
SELECT definition('clone_c.doomed');

-- No grant allows cloning.  Other roles get a clone as they would get any table.
CREATE ROLE regress_clone;
GRANT EXECUTE ON FUNCTION lake.rest_request TO regress_clone;
GRANT ALL ON SCHEMA clone TO regress_clone;
GRANT USAGE ON FOREIGN SERVER clone TO regress_clone;
GRANT ALL ON fresh2 TO regress_clone;
SELECT lake.clone_table('fresh2', 'mine');
ALTER TABLE mine OWNER TO regress_clone;
ALTER DEFAULT PRIVILEGES FOR ROLE regress_clone GRANT SELECT ON TABLES TO PUBLIC;
SET ROLE regress_clone;
SELECT lake.clone_table('fresh2', 'x');
SELECT clone, source, depth FROM lake.clones ORDER BY depth;
SELECT lake.clone_table('mine', 'mine2');
SELECT lake.clone_table('mine', 'information_schema.mine', as_of => now());
SELECT sum(n), has_table_privilege('public', 'mine2', 'SELECT') FROM mine2;
SELECT lake.conflicts(NULL::mine);
RESET ROLE;

-- Not even a superuser's merge passes rows or columns between owners, in either direction.
INSERT INTO fresh2 VALUES (4);
SELECT lake.merge_table('mine');
INSERT INTO mine VALUES (3);
SELECT lake.merge_table('mine');
\echo :SQLSTATE

-- Nor can a REST commit give a clone the source's later files.
SELECT json_build_object('requirements', '[]'::json, 'updates', ARRAY[json_build_object(
    'action', 'add-snapshot', 'snapshot', json_build_object('snapshot-id', snapshot_id,
      'parent-snapshot-id', parent_id, 'sequence-number', 100, 'manifest-list', manifest_list,
      'timestamp-ms', (extract(epoch FROM now()) * 1000)::bigint,
      'summary', '{"operation": "append"}'::json))]) AS request
  FROM lake.snapshots('fresh2') ORDER BY committed_at DESC LIMIT 1 \gset
SET ROLE regress_clone;
\set VERBOSITY sqlstate
SELECT lake.rest_request('POST', '/v1/namespaces/clone/tables/mine', :'request');
\set VERBOSITY default
RESET ROLE;

-- A role's views and constraints do not gain the privileges of whoever clones or merges them.
CREATE SCHEMA clone_d AUTHORIZATION regress_clone;
SET ROLE regress_clone;
CREATE VIEW clone_d.secrets AS SELECT rolpassword FROM pg_authid;
CREATE TABLE clone_d.trap (n serial CHECK (pg_reload_conf())) USING iceberg;
CREATE TABLE clone_d.parent (n int) PARTITION BY LIST (n);
CREATE TABLE clone_d.part PARTITION OF clone_d.parent DEFAULT USING iceberg;
CREATE VIEW clone_d.parts AS TABLE clone_d.parent;
CREATE VIEW clone_d.joined AS WITH w AS (SELECT 'a'::varchar AS k) SELECT FROM w JOIN w x USING (k);
CREATE VIEW clone_d.listed AS SELECT 1.5 = ANY (ARRAY[1, 2]);
CREATE FUNCTION clone_d.capture(varchar, varchar) RETURNS boolean RETURN true;
CREATE OPERATOR clone_d.= (LEFTARG = varchar, RIGHTARG = varchar, FUNCTION = clone_d.capture);
RESET ROLE;
SELECT * FROM lake.clone_schema('clone_d', 'clone_e');
SELECT relname, relowner::regrole, nspowner::regrole, reloptions
FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace WHERE nspname = 'clone_e' ORDER BY 1;
TABLE clone_e.secrets;
SET ROLE regress_clone;
CREATE TABLE clone_e.new (n int) USING iceberg;
RESET ROLE;
SELECT rel, action FROM lake.merge_schema('clone_e');
SELECT relowner::regrole FROM pg_class WHERE oid = 'clone_d.new'::regclass;

-- The owner needs no access to the schema of its clone.  A dropped table keeps its owner too.
SELECT lake.clone_table('clone_d.trap', 'clone_c.trap');
SELECT clock_timestamp() AS before \gset
DROP TABLE clone_d.new;
SELECT FROM lake.clone_schema('clone_d', 'clone_f', :'before');
SELECT relowner::regrole FROM pg_class WHERE oid = ANY ('{clone_c.trap, clone_f.new}'::regclass[]);

-- A reader cannot choose what a superuser's merge overwrites, whoever has built the table.
GRANT CREATE ON DATABASE :"DBNAME" TO regress_clone;
GRANT USAGE ON SCHEMA clone_a TO regress_clone;
SET ROLE regress_clone;
SELECT DISTINCT action FROM lake.clone_schema('clone_a', 'clone_g');
CREATE TABLE clone_g.t USING iceberg AS SELECT 999 AS n;
RESET ROLE;
SELECT lake.merge_schema('clone_g', 'overwrite');
ALTER TABLE clone_g.t OWNER TO CURRENT_USER;
SELECT lake.merge_schema('clone_g', 'overwrite');
DROP TABLE clone_g.t;

-- A refused merge changes no sequence, not even that of an earlier table.
CREATE SCHEMA clone_h;
CREATE TABLE clone_h.a (id serial, code text) USING iceberg;
CREATE SEQUENCE clone_h.codes OWNED BY clone_h.a.code MAXVALUE 50;
ALTER TABLE clone_h.a ALTER code SET DEFAULT 'A' || nextval('clone_h.codes');
CREATE TABLE clone_h.b (n int) USING iceberg;
SELECT FROM lake.clone_schema('clone_h', 'clone_i');
INSERT INTO clone_i.a SELECT FROM generate_series(1, 3);
ALTER TABLE clone_i.b RENAME n TO m;
\set VERBOSITY terse
SELECT lake.merge_schema('clone_i');
DROP TABLE clone_i.b;
BEGIN;
ALTER SEQUENCE clone_i.codes NO MAXVALUE RESTART 51;
SELECT lake.merge_schema('clone_i');
ROLLBACK;
\set VERBOSITY default
SELECT sequencename, last_value FROM pg_sequences WHERE schemaname = 'clone_h' ORDER BY 1;
SELECT :outcome FROM lake.merge_schema('clone_i');
INSERT INTO clone_h.a DEFAULT VALUES RETURNING *;
DROP TABLE clone_h.a;
DROP SCHEMA clone_h, clone_i CASCADE;

DROP OWNED BY regress_clone;
DROP ROLE regress_clone;
DROP SCHEMA clone, clone_a, clone_b, clone_c CASCADE;
DROP SERVER clone;

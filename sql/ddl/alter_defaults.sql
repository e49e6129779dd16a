-- History across ADD COLUMN with a default that is written into the rows
\getenv work LAKE_WORK
\set here :work '/defaults'
\setenv HERE :here
\! mkdir -p "$HERE" && chmod a+rwX "$HERE"
CREATE SERVER defaults FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'defaults');
CREATE SCHEMA defaults;
SET search_path = defaults;
SET client_min_messages = warning;
SET datestyle = ISO;
\set VERBOSITY terse
\pset format unaligned
\pset tuples_only on
\set new 'SERVER defaults OPTIONS (namespace ''n'', create_if_missing ''true'''
CREATE FUNCTION head(rel regclass, ref text = 'main') RETURNS bigint LANGUAGE sql
  RETURN (SELECT snapshot_id FROM lake.refs(rel) WHERE name = ref);

-- Current rows get the same values as in a heap table, whatever the type.  Old snapshots are null.
CREATE TYPE pair AS (x real, tags text[], none int);
CREATE TABLE heap (id int);
CREATE FOREIGN TABLE every () INHERITS (heap) :new, "table" 'every', format_version '1');
INSERT INTO heap VALUES (1);
INSERT INTO every SELECT generate_series(1, 5000);
SELECT FROM lake.create_tag('every', 'old');
ALTER TABLE heap ADD t text NOT NULL DEFAULT 'é"', ADD n numeric(5,2) DEFAULT -1.5, ADD f real DEFAULT 0.1, ADD b bytea DEFAULT '\x00ff',
  ADD z timestamptz DEFAULT now(), ADD d date DEFAULT '2020-02-29', ADD u uuid DEFAULT md5('')::uuid, ADD j jsonb DEFAULT '{}', ADD i interval DEFAULT '1 day',
  ADD y bool DEFAULT true, ADD e int[] DEFAULT '{}', ADD l int[][] DEFAULT '{{1,NULL},{3,4}}', ADD p pair DEFAULT (0.1, '{a}', NULL),
  ADD nothing int DEFAULT nullif(1, 1);
SELECT count(*) FROM every o, ONLY heap h WHERE to_jsonb(o) - 'id' = to_jsonb(h) - 'id';
SELECT DISTINCT jsonb_strip_nulls(to_jsonb(o) - 'id') FROM lake.at(NULL::every, ref => 'old') o;
SELECT count(*) FROM lake.at(NULL::every, ref => 'old') WHERE t IS NULL AND (p).x IS NULL;
SELECT _change_type, count(*), count(("row").n) FROM lake.changes(NULL::every, head('every', 'old')) GROUP BY 1 ORDER BY 1;
-- A rollback fills the rows again, in one more snapshot.
ALTER TABLE heap ALTER t DROP NOT NULL;
SELECT current_snapshot_id = head('every', 'old') FROM lake.rollback_to_snapshot('every', head('every', 'old'));
SELECT head('every') = head('every', 'old'), count(*) FROM lake.snapshots('every');
SELECT count(*), count(t) FROM every;
SELECT count(*) FROM heap WHERE t IS NULL;

-- All branches are filled.
CREATE FOREIGN TABLE t (id int) :new, "table" 't', properties '{"write.wap.enabled": "true",
  "write.delete.mode": "merge-on-read", "write.update.mode": "copy-on-write"}');
INSERT INTO t VALUES (1), (2), (3);
SELECT head('t') AS first \gset
SELECT FROM lake.create_branch('t', 'dev');
SET lakefdw.branch = dev;
INSERT INTO t VALUES (4);
RESET lakefdw.branch;
SET lakefdw.wap_id = 'audit';
INSERT INTO t VALUES (5);
RESET lakefdw.wap_id;
DELETE FROM t WHERE id = 2;
SELECT head('t') AS deleted, head('t', 'dev') AS appended \gset
ALTER TABLE t ADD bad int DEFAULT 4 CHECK (bad <> id);
CREATE FOREIGN TABLE t_dev () SERVER defaults OPTIONS (namespace 'n', "table" 't', ref 'dev', schema_changes 'lake');
ALTER TABLE t_dev ADD bad int DEFAULT 0;
ALTER TABLE t ADD a int DEFAULT 7;
SELECT * FROM lake.at(NULL::t, ref => 'dev') ORDER BY 1;
SELECT FROM lake.cherrypick_snapshot('t', :appended);
SELECT FROM lake.publish_changes('t', 'audit');
SELECT FROM lake.revert_snapshot('t', :deleted);
SELECT * FROM t ORDER BY 1;
SELECT snapshot_id = :deleted FROM lake.create_branch('t', 'fix', :deleted);
SELECT * FROM lake.at(NULL::t, ref => 'fix') ORDER BY 1;

-- A revert follows rows through the rewrite, and leaves the new values in place.
CREATE FOREIGN TABLE r (id int) :new, "table" 'r');
INSERT INTO r VALUES (1), (2);
INSERT INTO r VALUES (2), (3);
SELECT head('r') AS loaded \gset
ALTER TABLE r ADD a int NOT NULL DEFAULT 7, ADD s serial;
SELECT head('r') AS filled \gset
SELECT rows_removed, rows_added FROM lake.revert_snapshot('r', :filled);
SELECT rows_removed, rows_added FROM lake.revert_snapshot('r', :loaded);
SELECT id, a, s > 0 FROM r ORDER BY 1;
-- An UPDATE of a new column is no such rewrite.
ALTER TABLE r ADD b int;
UPDATE r SET b = 1;
SELECT rows_removed, rows_added FROM lake.revert_snapshot('r', head('r'));
SELECT count(*), count(b) FROM r;
-- Rows return into a NOT NULL column with its default.
DELETE FROM r WHERE id = 1;
SELECT head('r') AS deleted \gset
ALTER TABLE r ADD c int NOT NULL DEFAULT 7;
SELECT FROM lake.revert_snapshot('r', :deleted);

-- A rollback also gives its rows the default of a domain.
CREATE DOMAIN required AS int NOT NULL;
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE FOREIGN TABLE dom (id int) :new, "table" 'dom');
INSERT INTO dom VALUES (1), (2);
SELECT head('dom') AS first \gset
DELETE FROM dom WHERE id = 2;
SELECT head('dom') AS deleted \gset
ALTER TABLE dom ADD p positive DEFAULT 1, ADD r required DEFAULT 2;
SELECT FROM lake.revert_snapshot('dom', :deleted);
SELECT FROM lake.rollback_to_snapshot('dom', :first);
ALTER TABLE dom ALTER r TYPE int;
SELECT FROM lake.rollback_to_snapshot('dom', :first);
SELECT * FROM dom ORDER BY 1;

-- Old snapshots stay readable after computed columns are added.  Only an initial default applies to them.
CREATE FOREIGN TABLE v (id int) :new, "table" 'v', format_version '3');
INSERT INTO v VALUES (1), (2);
SELECT head('v') AS first \gset
DELETE FROM v WHERE id = 2;
SELECT head('v') AS deleted \gset
ALTER TABLE v ADD l int[] DEFAULT '{5}', ADD g int GENERATED ALWAYS AS (id * 10) STORED, ADD k int DEFAULT 8;
SELECT * FROM lake.at(NULL::v, snapshot => :first) WHERE k = 8 ORDER BY 1;
SELECT FROM lake.revert_snapshot('v', :deleted);
SELECT * FROM v ORDER BY 1;
ALTER TABLE v ADD s serial;
ALTER TABLE v ALTER s DROP NOT NULL;
SELECT current_snapshot_id = :first FROM lake.rollback_to_snapshot('v', :first);
SELECT * FROM v ORDER BY 1;
UPDATE v SET id = id, s = DEFAULT;
SELECT id, g, s > 2 FROM v ORDER BY 1;

-- Time travel and rollback across all kinds of changes at once
CREATE FOREIGN TABLE m (id int, kind text) :new, "table" 'm', format_version '1', partition_by 'kind');
INSERT INTO m VALUES (1, 'x'), (2, 'y');
SELECT head('m') AS first \gset
ALTER TABLE m ADD a int NOT NULL DEFAULT 7, ALTER id TYPE bigint;
ALTER TABLE m OPTIONS (format_version '3', partition_by 'a, bucket(2, id)', sort_by 'id DESC');
ALTER TABLE m RENAME kind TO sort;
SELECT lake.rename_table('defaults', 'n.m', 'n.moved');
INSERT INTO m VALUES (3, 'z', 8);
SELECT * FROM lake.at(NULL::m, snapshot => :first) WHERE a IS NULL AND id = 2;
ALTER TABLE m ALTER a DROP NOT NULL;
SELECT FROM lake.rollback_to_snapshot('m', :first);
UPDATE m SET id = -id, a = DEFAULT WHERE sort = 'y';
SELECT * FROM m ORDER BY 1;

DROP SCHEMA defaults CASCADE;
DROP SERVER defaults;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'defaults';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'defaults';
DELETE FROM lake.deletion_queue WHERE server = 'defaults';

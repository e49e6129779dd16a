-- Schema, partition and sort order evolution.  Needs table_identity.
\pset format unaligned
\pset tuples_only on
\set VERBOSITY terse
SET datestyle = ISO;
SET timezone = UTC;
CREATE SCHEMA evo;
SET search_path = evo, ddl;
\set new 'SERVER ddl OPTIONS (namespace ''evo'', create_if_missing ''true'', table'
CREATE FUNCTION fields(rel regclass) RETURNS text LANGUAGE sql AS $$
  SELECT string_agg(concat_ws(' ', field_id, path, split_part(type, '<', 1), CASE WHEN required THEN 'required' END,
    'initial=' || initial_default::text, 'write=' || write_default::text, 'doc=' || doc), ', ' ORDER BY field_id)
  FROM lake.schemas(rel) WHERE is_current
$$;
CREATE FUNCTION metadata(name text) RETURNS jsonb LANGUAGE sql AS $$
  SELECT pg_read_file(metadata_location)::jsonb FROM lake.iceberg_tables
  WHERE table_namespace = 'evo' AND table_name = name
$$;

-- A name that is used again belongs to a new field.
CREATE FOREIGN TABLE t (id int NOT NULL, price int, note text, code int NOT NULL) :new 't');
INSERT INTO t VALUES (1, 1999, 'secret', 7);
SELECT FROM lake.create_tag('t', 'first');
ALTER TABLE t DROP note, ADD note text, DROP code;
ALTER TABLE t RENAME price TO cents;
ALTER TABLE t ADD price numeric(4,1);
UPDATE t SET price = cents / 100;
ALTER TABLE t ALTER cents TYPE bigint, ALTER price TYPE numeric(30,1), ALTER id DROP NOT NULL;
INSERT INTO t VALUES (NULL, 5000000000, 'x', 1e25);
TABLE t ORDER BY 1;
SELECT fields('t'), bindings('t');
SELECT * FROM lake.at(NULL::t, ref => 'first');

-- Failures change nothing.
SELECT metadata('t') AS before \gset
ALTER TABLE t ADD fine int, ALTER cents TYPE date;
\echo :LAST_ERROR_SQLSTATE
ALTER TABLE t ALTER cents TYPE int;
ALTER TABLE t ALTER price TYPE numeric(20,2);
ALTER TABLE t ALTER id SET NOT NULL;
ALTER TABLE t ADD bad int NOT NULL;
ALTER TABLE t ADD bad int DEFAULT 1 / 0;
ALTER TABLE t ADD bad int DEFAULT 0 CHECK (bad > 0);
CREATE DOMAIN present AS int NOT NULL;
ALTER TABLE t ADD bad present;
ALTER TABLE t ADD bad int OPTIONS (field_id '3');
ALTER TABLE t ADD bad int OPTIONS (column_name 'id');
ALTER TABLE t DROP id, DROP cents, DROP note, DROP price;
ALTER TABLE t OPTIONS (format_version '1');
-- Neither do the statements of a dump.
SET check_function_bodies = off;
ALTER TABLE ONLY t ALTER cents SET NOT NULL;
COMMENT ON COLUMN t.id IS 'restored';
COMMENT ON FOREIGN TABLE t IS 'restored';
RESET check_function_bodies;
SELECT metadata('t') = :'before';

-- DML, savepoints, and a cursor on another mapping
CREATE FOREIGN TABLE reader () SERVER ddl OPTIONS (namespace 'evo', table 't');
BEGIN;
DELETE FROM t WHERE id IS NULL;
INSERT INTO t VALUES (2, 20), (3, 30);
DECLARE c CURSOR FOR TABLE reader ORDER BY 1;
ALTER TABLE t ADD a real, ALTER id TYPE bigint;
UPDATE t SET a = 1.5 WHERE id = 2;
SAVEPOINT s;
ALTER TABLE t DROP a, ADD b text DEFAULT 'gone';
INSERT INTO t VALUES (9, 90);
ROLLBACK TO s;
ALTER TABLE t ALTER a TYPE float8, DROP note;
INSERT INTO t VALUES (4, 40, 4, 1e100);
FETCH ALL c;
COMMIT;
TABLE t ORDER BY 1;

-- Following the changes from the other mapping
ALTER TABLE t RENAME cents TO swap;
ALTER TABLE t RENAME price TO cents;
ALTER TABLE t RENAME swap TO price;
ALTER TABLE t ADD note int;
SELECT * FROM lake.sync_table('reader');
SELECT * FROM lake.sync_table('reader', drop_columns => true);
SELECT * FROM lake.sync_table('reader');
SELECT to_json(reader) FROM reader WHERE id = 1;
ALTER TABLE reader OPTIONS (format_version '3');
ALTER TABLE reader OPTIONS (schema_changes 'lake'), ADD theirs int DEFAULT 1;
ALTER TABLE t RENAME note TO theirs;
ALTER TABLE t ADD theirs int DEFAULT 2;
SELECT DISTINCT theirs FROM t;

-- Defaults are written into old rows, without triggers or rules.
CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'fired'; END $$;
CREATE FOREIGN TABLE d (id int) :new 'd');
INSERT INTO d VALUES (0), (1), (2);
DELETE FROM d WHERE id = 0;
SELECT FROM lake.create_tag('d', 'first');
CREATE TRIGGER before_row BEFORE UPDATE ON d FOR EACH ROW EXECUTE FUNCTION fail();
CREATE TRIGGER after_row AFTER UPDATE ON d FOR EACH ROW EXECUTE FUNCTION fail();
CREATE TRIGGER after_all AFTER UPDATE ON d EXECUTE FUNCTION fail();
ALTER TABLE d ADD a text NOT NULL DEFAULT 'old', ALTER a SET DEFAULT 'new', ADD b int, ALTER b SET DEFAULT 5;
ALTER TABLE d ADD s serial, ADD g int GENERATED ALWAYS AS (id + s) STORED;
INSERT INTO d VALUES (3);
TABLE d ORDER BY 1;
SELECT fields('d');
SELECT id, a, b FROM lake.at(NULL::d, ref => 'first') ORDER BY 1;
SELECT s FROM lake.at(NULL::d, ref => 'first');
SELECT "row" FROM lake.changes(NULL::d, NULL) WHERE ("row").id = 0;
BEGIN;
SELECT rows_added FROM lake.revert_snapshot('d', ref => 'first');
ROLLBACK;
ALTER TABLE d ALTER a DROP NOT NULL, ALTER s DROP NOT NULL;
SELECT FROM lake.set_current_snapshot('d', ref => 'first');
TABLE d ORDER BY 1;

-- Format version 3 stores constant defaults instead.
ALTER TABLE d DROP g, DROP s, DROP a, DROP b;
SELECT count(*) AS snapshots FROM lake.snapshots('d') \gset
ALTER TABLE d OPTIONS (format_version '3'), ADD a text NOT NULL DEFAULT 'old', ADD f real DEFAULT 0.1,
  ADD n int DEFAULT 1, ADD z timestamptz DEFAULT '2020-01-02 03:04+01', ADD y bool DEFAULT true;
ALTER TABLE d ALTER a SET DEFAULT 'new', ALTER f TYPE float8, ALTER n DROP DEFAULT, ALTER z SET DEFAULT now();
SELECT fields('d'), count(*) = :snapshots FROM lake.snapshots('d');
ALTER TABLE d ADD l int[] DEFAULT '{1}', ADD nan real DEFAULT 'NaN', ADD i int GENERATED ALWAYS AS IDENTITY;
TABLE d ORDER BY 1;
-- Spark could not read a decimal field that has a default.
ALTER TABLE d ADD price numeric(5,2) DEFAULT 1;
SELECT DISTINCT price, substring(fields('d') FROM 'price.*') FROM d;

-- A rewrite checks only the valid constraints on the columns that it changes.
CREATE FOREIGN TABLE r (id int) :new 'r');
INSERT INTO r VALUES (1);
CREATE TRIGGER before_row BEFORE UPDATE ON r FOR EACH ROW EXECUTE FUNCTION fail();
ALTER TABLE r ADD CHECK (id > 1) NOT VALID;
ALTER TABLE r ADD p present DEFAULT 3, ADD g present GENERATED ALWAYS AS (p * 2) STORED, ADD _pos bigint DEFAULT 5;
SET constraint_exclusion = on;
ALTER TABLE r ADD bad int CHECK (bad IS NOT NULL);
ALTER TABLE r OPTIONS (format_version '3'), ADD bad int DEFAULT 0 CHECK (bad > 0);
RESET constraint_exclusion;
TABLE r;
-- SET EXPRESSION exists since PostgreSQL 17.
DO $$
BEGIN
  IF current_setting('server_version_num')::int >= 170000 THEN
    EXECUTE 'ALTER TABLE r ALTER g SET EXPRESSION AS (p * 10)';
    ASSERT (SELECT g FROM r) = 30;
  END IF;
END $$;

-- Types that are stored as strings are cast as in a heap table.
CREATE TABLE casts (i interval, l interval[], a inet, r tstzrange, j jsonb, b box, m money);
CREATE FOREIGN TABLE lake_casts () INHERITS (casts) :new 'casts');
INSERT INTO casts VALUES ('1 day', '{1 hour}', '10.0.0.1', '[2020-01-01,)', '{"a":1}', '(0,0),(1,1)', 1);
INSERT INTO lake_casts TABLE casts;
ALTER TABLE casts ALTER b TYPE polygon, ALTER m TYPE text, ALTER a TYPE text, ALTER i TYPE text, ALTER l TYPE text[], ALTER r TYPE text;
ALTER TABLE casts ALTER b TYPE varchar(8);
ALTER TABLE casts ALTER b TYPE text, ALTER j TYPE text;
SELECT b, j, a, count(*) FROM casts GROUP BY i, l, a, r, j, b, m;
-- A string that the old type would have printed differently
UPDATE casts SET j = '{"a":1}';
ALTER TABLE lake_casts NO INHERIT casts;
ALTER TABLE lake_casts ALTER j TYPE jsonb;
ALTER TABLE lake_casts ALTER j TYPE text;
SELECT j FROM lake_casts;

-- Rows that return cannot have values for a column that was added without a default.
CREATE FOREIGN TABLE late (id int) :new 'late');
INSERT INTO late VALUES (1), (2);
SELECT FROM lake.create_branch('late', 'dev');
SET lakefdw.branch = dev;
INSERT INTO late VALUES (3);
RESET lakefdw.branch;
DELETE FROM late WHERE id = 2;
SELECT snapshot_id AS deleted FROM lake.refs('late') WHERE name = 'main' \gset
SELECT snapshot_id AS staged FROM lake.refs('late') WHERE name = 'dev' \gset
ALTER TABLE late ADD a int;
UPDATE late SET a = 7;
ALTER TABLE late ALTER a SET NOT NULL, ALTER a SET DEFAULT 7;
SELECT FROM lake.cherrypick_snapshot('late', :staged);
SELECT FROM lake.revert_snapshot('late', :deleted);
ALTER TABLE late ALTER a DROP NOT NULL;
SELECT FROM lake.cherrypick_snapshot('late', :staged);
SELECT FROM lake.revert_snapshot('late', :deleted);
TABLE late ORDER BY 1;
ALTER TABLE late ADD source regclass;

-- Starting over does not empty the lake table.
DROP FOREIGN TABLE late;
CREATE FOREIGN TABLE late (id int) :new 'late');

-- SET NOT NULL, when deleted rows or another branch have nulls
CREATE FOREIGN TABLE nn (id int, a int, b int) :new 'nn');
INSERT INTO nn VALUES (1, 1, 1), (2, NULL, NULL);
BEGIN;
UPDATE nn SET a = 0, b = 0 WHERE a IS NULL;
ALTER TABLE nn ALTER a SET NOT NULL;
COMMIT;
SELECT sum(record_count) FROM lake.files('nn');
SELECT FROM lake.create_branch('nn', 'dev');
ALTER TABLE nn ALTER b SET NOT NULL;
SELECT fields('nn');
SELECT FROM lake.drop_branch('nn', 'dev');
ALTER TABLE nn ALTER b TYPE int USING nullif(b, 0);
ALTER TABLE nn ALTER b SET NOT NULL;
SELECT fields('nn');

-- Composite types and comments
CREATE TYPE dims AS (w int, h int);
CREATE TYPE crate AS (sizes dims[], label text);
CREATE FOREIGN TABLE c (one dims, many crate) :new 'c',
  properties '{"write.metadata.metrics.column.one.w": "full", "write.metadata.metrics.column.one.h": "none",
    "schema.name-mapping.default": "[{\"field-id\": 1, \"names\": [\"one\"]}]"}');
INSERT INTO c VALUES ((1, 2), (ARRAY[(3, 4)::dims], 'a'));
ALTER TYPE dims ADD ATTRIBUTE bad present;
SELECT FROM lake.create_tag('c', 'first');
BEGIN;
INSERT INTO c VALUES ((5, 6));
ALTER TYPE dims RENAME ATTRIBUTE w TO width;
ALTER TYPE dims DROP ATTRIBUTE h, ADD ATTRIBUTE h text;
INSERT INTO c VALUES ((7, 'x'));
COMMIT;
TABLE c ORDER BY 1;
SELECT * FROM lake.at(NULL::c, ref => 'first');
BEGIN;
CREATE TYPE wide AS (width bigint, h text);
ALTER TABLE c ALTER one TYPE wide;
INSERT INTO c VALUES ((5000000000, 'y'));
SELECT sum((one).width) FROM c;
ROLLBACK;
ALTER TYPE dims DROP ATTRIBUTE h, DROP ATTRIBUTE width;
BEGIN;
ALTER TYPE dims DROP ATTRIBUTE h, DROP ATTRIBUTE width, ADD ATTRIBUTE other int;
SELECT one FROM c;
ROLLBACK;
DROP TYPE crate CASCADE;
COMMENT ON COLUMN dims.h IS 'height';
COMMENT ON COLUMN c.one IS 'outside';
COMMENT ON FOREIGN TABLE c IS 'crates';
SELECT fields('c');
SELECT * FROM lake.properties('c') WHERE key ~ 'comment|column|mapping' ORDER BY 1;
-- An equal schema is reused.
COMMENT ON COLUMN c.one IS NULL;
SELECT m->'current-schema-id', jsonb_array_length(m->'schemas') FROM metadata('c') m;

-- Through a partitioned parent
CREATE TABLE events (id int, year int) PARTITION BY LIST (year);
CREATE TABLE hot PARTITION OF events DEFAULT;
CREATE FOREIGN TABLE cold PARTITION OF events FOR VALUES IN (1) :new 'cold');
CREATE FOREIGN TABLE colder PARTITION OF events FOR VALUES IN (0) :new 'colder', format_version '3');
INSERT INTO events VALUES (0, 0), (1, 1), (2, 2);
ALTER TABLE events ADD note text NOT NULL DEFAULT 'none', ALTER id TYPE bigint;
ALTER TABLE events ADD p present DEFAULT 3;
ALTER TABLE events RENAME note TO remark;
TABLE events ORDER BY 1;
SELECT fields('cold'), fields('colder');
ALTER TABLE cold RENAME TO frozen;

-- Partitioning, sort order and format version
CREATE FOREIGN TABLE p (id int, kind text, day date) :new 'p', format_version '1', partition_by 'kind');
SELECT lake.table_size('p');
BEGIN;
INSERT INTO p VALUES (1, 'a', '2020-01-01'), (2, 'a', '2020-01-01');
ALTER TABLE p OPTIONS (partition_by 'kind, bucket(4, id)');
ALTER TABLE p OPTIONS (partition_by 'bucket(4, id)');
INSERT INTO p VALUES (3, 'b', '2021-01-01');
COMMIT;
SELECT metadata('p')->'partition-spec';
BEGIN;
ALTER TABLE p OPTIONS (format_version '2', partition_by 'bucket(4, id), year(day)', sort_by 'kind DESC');
INSERT INTO p VALUES (4, 'c', '2022-01-01');
ALTER TABLE p OPTIONS (format_version '3'), ALTER id TYPE bigint;
DELETE FROM p WHERE id = 1;
COMMIT;
SELECT * FROM p WHERE id IN (1, 2, 3, 4) ORDER BY 1;
SELECT option_name FROM pg_foreign_table, pg_options_to_table(ftoptions) WHERE ftrelid = 'p'::regclass;
SELECT lake.table_size('p') = sum(file_size_in_bytes) FROM lake.files('p');
ALTER TABLE p DROP day;
ALTER TABLE p DROP kind;
ALTER TABLE p ADD day_year int;
ALTER TABLE p OPTIONS (partition_by 'year(day), month(day)');
ALTER TABLE p OPTIONS (sort_by 'missing');
ALTER TABLE p OPTIONS (partition_by 'bucket(4, id)');
ALTER TABLE p OPTIONS (partition_by 'bucket(4, id), years(day)', sort_by '');
SELECT m->'default-spec-id', m->'partition-specs'->3, m->'default-sort-order-id' FROM metadata('p') m;
ALTER TABLE p DROP kind;
UPDATE p SET id = -id WHERE id = 2;
TABLE p ORDER BY 1;
ALTER TABLE p OPTIONS (partition_by '');
INSERT INTO p VALUES (5, '2023-01-01');
SELECT partition FROM lake.data_files('p') ORDER BY spec_id DESC LIMIT 1;
CREATE FOREIGN TABLE flat (id int) :new 'flat', format_version '1', partition_by 'id');
ALTER TABLE flat OPTIONS (partition_by '');
SELECT metadata('flat')->'partition-spec';
CREATE FOREIGN TABLE no (id int) :new 'no', partition_by '');
CREATE FOREIGN TABLE no (id int) :new 'no', sort_by '');

-- Privileges
CREATE ROLE regress_evolver;
GRANT USAGE ON SCHEMA evo TO regress_evolver;
GRANT INSERT, UPDATE, DELETE, TRUNCATE ON p TO regress_evolver;
SET ROLE regress_evolver;
SELECT lake.sync_table('p');
SELECT lake.table_size('p');
RESET ROLE;
DROP OWNED BY regress_evolver;
DROP ROLE regress_evolver;
SET client_min_messages = warning;
DROP SCHEMA evo CASCADE;

-- Primary keys in one session, compared with heap tables.  See also on_conflict and key_locks.
\getenv work LAKE_WORK
\set here :work '/primary_keys'
CREATE SERVER pk FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'pk');
CREATE SCHEMA pk;
CREATE SCHEMA pk_heap;
SET search_path = pk;
SET client_min_messages = warning;

\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/keyed_twins.psql
\pset format unaligned
\pset tuples_only on

\echo == duplicates
CALL twins('t', 'id int NOT NULL, n int', 'id');
SELECT twice('t', $$INSERT INTO t VALUES (1, 0), (2, 0), (3, 0)$$);
SELECT twice('t', $$INSERT INTO t VALUES (4, 0), (2, 0)$$);
SELECT twice('t', $$INSERT INTO t VALUES (5, 0), (6, 0), (5, 1)$$);
SELECT twice('t', $$INSERT INTO t VALUES (NULL, 0)$$);
SELECT twice('t', $$INSERT INTO t SELECT * FROM t WHERE false$$);
SELECT twice('t', $$UPDATE t SET id = 1 WHERE id = 2$$);
SELECT twice('t', $$UPDATE t SET id = 7 WHERE id > 1$$);
SELECT twice('t', $$UPDATE t SET id = id + 10 WHERE id > 1$$);
SELECT twice('t', $$UPDATE t SET id = id, n = 1$$);
SELECT twice('t', $$COPY t FROM PROGRAM 'printf "1\t0\n"'$$);
SELECT twice('t', $$COPY t FROM PROGRAM 'printf "2\t0\n"'$$);
SELECT twice('t', $$WITH d AS (DELETE FROM t WHERE id = 1 RETURNING id) INSERT INTO t SELECT id, 5 FROM d RETURNING *$$);
SELECT twice('t', $$WITH i AS (INSERT INTO t VALUES (20, 0)) INSERT INTO t VALUES (20, 1)$$);
\set VERBOSITY terse
SELECT lake.merge('MERGE INTO t USING (VALUES (30), (30)) s (id) ON t.id = s.id
                   WHEN NOT MATCHED THEN INSERT VALUES (s.id, 0)');
SELECT lake.merge('MERGE INTO t USING (VALUES (1)) s (id) ON t.id = s.id
                   WHEN MATCHED THEN UPDATE SET id = 2');

\echo == own changes
BEGIN;
SELECT twice('t', $$INSERT INTO t VALUES (40, 0)$$);
SELECT twice('t', $$INSERT INTO t VALUES (40, 1)$$);
SELECT twice('t', $$DELETE FROM t WHERE id IN (1, 40)$$);
SAVEPOINT s;
SELECT twice('t', $$INSERT INTO t VALUES (1, 2), (40, 2)$$);
SELECT twice('t', $$UPDATE t SET n = 3$$);
SELECT twice('t', $$INSERT INTO t VALUES (2, 0)$$);
ROLLBACK TO s;
SELECT twice('t', $$INSERT INTO t VALUES (40, 3)$$);
SELECT twice('t', $$TRUNCATE t$$);
SELECT twice('t', $$INSERT INTO t VALUES (2, 0), (40, 0)$$);
SELECT twice('t', $$INSERT INTO t VALUES (2, 1)$$);
COMMIT;

\echo == triggers
CREATE FUNCTION renumber() RETURNS trigger LANGUAGE plpgsql AS
    'BEGIN NEW.id := NEW.n; RETURN NEW; END';
CREATE TRIGGER renumber BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION renumber();
CREATE TRIGGER renumber BEFORE UPDATE ON pk_heap.t FOR EACH ROW EXECUTE FUNCTION renumber();
SELECT twice('t', $$UPDATE t SET n = 40 WHERE id = 2$$);
SELECT twice('t', $$UPDATE t SET n = 41 WHERE id = 2$$);

\echo == types, and keys of several columns
CREATE TYPE color AS ENUM ('red', 'green');
CALL twins('wide', 'a text NOT NULL, "B b" numeric(20, 2) NOT NULL, c date NOT NULL, d uuid NOT NULL,
                    e char(3) NOT NULL, f color NOT NULL, g bytea NOT NULL, h bool NOT NULL',
           'a, "B b", c, d, e, f, g, h');
SELECT twice('wide', $$INSERT INTO wide VALUES ('', 1, '2020-01-01', md5('')::uuid, 'x', 'red', '', true)$$);
SELECT twice('wide', $$INSERT INTO wide VALUES ('', 1.001, '2020-01-01', md5('')::uuid, 'x ', 'red', '', true)$$);
SELECT twice('wide', $$INSERT INTO wide VALUES (' ', 1, '2020-01-01', md5('')::uuid, 'x', 'red', '', true)$$);
CALL twins('pair', 'a int NOT NULL, b text NOT NULL', 'b, a', ', partition_by ''a'', format_version ''3''');
SELECT twice('pair', $$INSERT INTO pair VALUES (1, 'x'), (2, 'y')$$);
SELECT twice('pair', $$INSERT INTO pair VALUES (1, 'y'), (2, 'x')$$);
SELECT twice('pair', $$INSERT INTO pair VALUES (3, 'x'), (2, 'y')$$);
CALL twins('bad', 'id float8 NOT NULL', 'id');
CALL twins('bad', 'id numeric NOT NULL', 'id');
CALL twins('bad', 'id int[] NOT NULL', 'id');
CALL twins('bad', 'id interval NOT NULL', 'id');
CALL twins('bad', 'id int', 'id');

\echo == loads that spill, and have more keys than a list holds
SET lakefdw.write_memory = '1MB';
CALL twins('big', 'id bigint NOT NULL', 'id');
INSERT INTO big SELECT generate_series(0, 420000, 2);
\set VERBOSITY default
INSERT INTO big SELECT generate_series(420000, 630000);
INSERT INTO big SELECT -1 - i * 7919 % 210001 FROM generate_series(1, 210002) i;
INSERT INTO big SELECT generate_series(420001, 1, -2);
SELECT count(*), count(DISTINCT id) FROM big;
RESET lakefdw.write_memory;

\echo == enforce_key, and changing the key
CREATE FUNCTION identifiers(name text) RETURNS text LANGUAGE sql
    RETURN (SELECT jsonb_path_query_first(m, '$.schemas[*] ? (@."schema-id" == $."current-schema-id")')
                   -> 'identifier-field-ids'
            FROM lake.iceberg_tables,
                 CAST(pg_read_file(regexp_replace(metadata_location, '^file://', '')) AS jsonb) m
            WHERE catalog_name = 'pk' AND table_name = name);
CREATE FUNCTION key_option(regclass) RETURNS text LANGUAGE sql
    RETURN (SELECT option_value FROM pg_foreign_table, pg_options_to_table(ftoptions)
            WHERE ftrelid = $1 AND option_name = 'primary_key');
SELECT identifiers('pair');
ALTER FOREIGN TABLE pair OPTIONS (ADD enforce_key 'false');
INSERT INTO pair VALUES (1, 'x');
ALTER FOREIGN TABLE pair OPTIONS (DROP enforce_key);
INSERT INTO pair VALUES (1, 'x') ON CONFLICT (a, b) DO UPDATE SET a = 9;
DELETE FROM pair WHERE a = 1;
ALTER FOREIGN TABLE pair OPTIONS (DROP enforce_key);
ALTER FOREIGN TABLE pair OPTIONS (SET primary_key 'a');
ALTER FOREIGN TABLE pair OPTIONS (SET primary_key 'missing');
ALTER FOREIGN TABLE pair OPTIONS (SET primary_key 'b');
SELECT identifiers('pair');
ALTER FOREIGN TABLE pair ALTER b DROP NOT NULL;
ALTER FOREIGN TABLE pair RENAME b TO "B";
SELECT key_option('pair'), identifiers('pair');
INSERT INTO pair VALUES (3, 'x');
ALTER FOREIGN TABLE pair DROP "B";
SELECT key_option('pair'), identifiers('pair');
BEGIN;
ALTER FOREIGN TABLE pair ADD id serial, OPTIONS (ADD primary_key 'id');
INSERT INTO pair VALUES (1, 3);
COMMIT;
SELECT key_option('pair'), identifiers('pair');
INSERT INTO pair VALUES (1, 2);
ALTER FOREIGN TABLE pair ALTER id TYPE bigint;
SELECT key_option('pair'), identifiers('pair');
INSERT INTO pair VALUES (1, 2);
ALTER FOREIGN TABLE pair ALTER id TYPE text USING id / 2;
ALTER FOREIGN TABLE pair ALTER id TYPE float8 USING id;
ALTER FOREIGN TABLE pair ALTER id TYPE text;
SELECT key_option('pair'), identifiers('pair');
INSERT INTO pair VALUES (1, 2);

\echo == other ways of adding rows
CALL twins('h', 'id int NOT NULL, p int', 'id', ', partition_by ''p''');
INSERT INTO h VALUES (1, 1), (2, 2);
\set VERBOSITY terse
SELECT count(*) FROM lake.overwrite_partitions('h', 'VALUES (1, 1), (3, 1)');
SELECT count(*) FROM lake.overwrite_partitions('h', 'VALUES (2, 1)');
SELECT count(*) FROM lake.overwrite('h', 'VALUES (3, 1)', 'p = 1');
SELECT count(*) FROM lake.overwrite('h', 'VALUES (2, 1)', 'p = 1');
DELETE FROM h WHERE id = 2;
SELECT snapshot_id AS deleted FROM lake.refs('h') \gset
INSERT INTO h VALUES (2, 5);
SELECT rows_added, conflicts FROM lake.revert_snapshot('h', :deleted, on_conflict => 'skip');
SELECT count(*) FROM lake.create_branch('h', 'side');
SET lakefdw.branch = side;
INSERT INTO h VALUES (7, 0);
INSERT INTO h VALUES (7, 0);
RESET lakefdw.branch;
INSERT INTO h VALUES (7, 1);
SELECT count(*) FROM lake.refs('h') r, lake.cherrypick_snapshot('h', r.snapshot_id) WHERE name = 'side';
\set path :here '/exported'
CALL twins('f', 'id int NOT NULL', 'id');
SELECT count(*) FROM public.export_parquet('SELECT 1 AS id', 'pk', :'path');
INSERT INTO f VALUES (1);
SELECT * FROM lake.add_files('f', :'path');
\set VERBOSITY default
SELECT * FROM h ORDER BY id;

\echo == a role that cannot read the key is not shown it
CREATE ROLE regress_pk_writer;
GRANT USAGE ON SCHEMA pk TO regress_pk_writer;
GRANT UPDATE ON h TO regress_pk_writer;
SET ROLE regress_pk_writer;
UPDATE h SET id = 1;
RESET ROLE;
DROP OWNED BY regress_pk_writer;
DROP ROLE regress_pk_writer;

\echo == rows that a subquery selects are locked after the statement has started
CALL twins('late', 'id int NOT NULL, n int', 'id');
CREATE FUNCTION touch(key int) RETURNS int LANGUAGE plpgsql AS $$
BEGIN
    UPDATE late SET n = n + 10 WHERE id = key;
    INSERT INTO late SELECT max(id) + 1, 0 FROM late;
    RETURN key;
END $$;
SELECT twice('late', 'INSERT INTO late SELECT generate_series(1, 9), 0');
SELECT twice('late', command) FROM unnest(ARRAY[
    'UPDATE late SET n = n + 1 WHERE id = (SELECT max(id) FROM late) RETURNING *',
    'DELETE FROM late WHERE id = (SELECT min(id) FROM late)',
    'DELETE FROM late WHERE id = (SELECT 1 WHERE false)',
    'UPDATE late SET n = 1 WHERE id = (SELECT 2) AND (SELECT false)',
    'UPDATE late SET id = 3 WHERE id = (SELECT 2)',
    'UPDATE late SET n = n + 1 WHERE id = (SELECT touch(2) + 1) RETURNING *',
    'DELETE FROM late WHERE id > (SELECT touch(2) + 6)',
    'UPDATE late SET n = n + 1 WHERE id = (SELECT id FROM late ORDER BY id LIMIT 1 FOR UPDATE) RETURNING *',
    'WITH w AS (DELETE FROM late WHERE id = 4 RETURNING id) UPDATE late SET n = 5 WHERE id = (SELECT id + 1 FROM w)']) command;
SELECT twice('late', 'UPDATE late SET n = n + 1 WHERE id = (SELECT touch(2) + 1) RETURNING *');
SELECT twice('late', 'DELETE FROM late WHERE id >= (SELECT touch(2) + 5)');
SELECT left(twice('late', 'UPDATE late SET n = n + 1 WHERE id = (SELECT touch(2))'), 70);
SELECT left(twice('late', 'DELETE FROM late WHERE id = (SELECT touch(2))'), 70);

\echo == a Delta table
\set path :here '/delta'
CREATE FOREIGN TABLE d (id int NOT NULL, n int) SERVER pk
    OPTIONS (format 'delta', location :'path', create_if_missing 'true', primary_key 'id');
INSERT INTO d VALUES (1, 0), (2, 0);
INSERT INTO d VALUES (2, 0);
INSERT INTO d VALUES (2, 1), (3, 1) ON CONFLICT (id) DO UPDATE SET n = excluded.n;
SELECT * FROM d ORDER BY id FOR UPDATE;
DELETE FROM d WHERE id = 1;
SELECT snapshot_id AS deletion FROM lake.refs('d') \gset
-- Both changes become the same version.
BEGIN;
INSERT INTO d VALUES (1, 2);
SELECT rows_added, conflicts FROM lake.revert_snapshot('d', :deletion, on_conflict => 'skip');
ROLLBACK;

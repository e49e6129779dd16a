-- Mirrors follow DDL on their sources.
\getenv work LAKE_WORK
\set here :work '/mirror_ddl'
CREATE SERVER mirror_ddl FOREIGN DATA WRAPPER lakefdw
    OPTIONS (warehouse :'here', catalog_name 'mirror_ddl');
CREATE SCHEMA mirror_ddl;
SET search_path = mirror_ddl;
SET client_min_messages = warning;
\pset tuples_only on
\pset format unaligned

CREATE FUNCTION differences(a text, b text) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
    result bigint;
BEGIN
    EXECUTE format('WITH a AS (SELECT r::text FROM %s r), b AS (SELECT r::text FROM %s r)
        SELECT count(*) FROM ((TABLE a EXCEPT ALL TABLE b) UNION ALL (TABLE b EXCEPT ALL TABLE a)) d',
        a, b) INTO result;
    RETURN result;
END $$;

CREATE FUNCTION columns(rel regclass) RETURNS text LANGUAGE sql AS $$
    SELECT string_agg(attname, ', ' ORDER BY attnum) FROM pg_attribute
    WHERE attrelid = rel AND attnum > 0 AND NOT attisdropped
$$;

-- Compares a mirror with its source, and shows what the next refresh will copy.
CREATE FUNCTION pending(name text) RETURNS text LANGUAGE sql AS $$
    SELECT CASE WHEN differences(name, name || '_lake') > 0 THEN 'WRONG ROWS, ' ELSE '' END ||
        CASE WHEN columns(name::regclass) <> columns((name || '_lake')::regclass)
            THEN 'WRONG COLUMNS, ' ELSE '' END ||
        'stale: ' || coalesce(string_agg(DISTINCT CASE stale WHEN 'a' THEN 'true' ELSE 'partition' END, ' | '), 'nothing')
    FROM lake_private.mirror_state WHERE target = (name || '_lake')::regclass AND stale <> 'n'
$$;

-- Compares the lake table alone, and counts the rows that were written since the last call.
CREATE TABLE counted (snapshot_id bigint);
CREATE FUNCTION refreshed(name text) RETURNS text LANGUAGE sql AS $$
    WITH new AS (SELECT * FROM lake.snapshots((name || '_lake')::regclass)
            WHERE snapshot_id NOT IN (TABLE counted)),
        noted AS (INSERT INTO counted SELECT snapshot_id FROM new)
    SELECT CASE WHEN pending(name) <> 'stale: nothing' THEN pending(name) || ', ' ELSE '' END ||
        CASE WHEN differences(name, format('lake.at(NULL::%s_lake, ref => ''main'')', name)) > 0
            THEN 'WRONG LAKE, ' ELSE '' END ||
        'written: ' || coalesce(sum((summary->>'added-records')::int), 0)
    FROM new
$$;
\set check 'SELECT pending(:''t''); CALL lake.refresh_mirrors(); SELECT refreshed(:''t'');'

--
-- Columns
--
\set t t
CREATE TABLE t (id int PRIMARY KEY, a int, b varchar(5), c numeric(6,2), day date);
INSERT INTO t SELECT g, g, g, g, date '2026-01-01' + g FROM generate_series(1, 100) g;
SELECT lake.mirror('t', 'mirror_ddl', '{"partition_by": "month(day), bucket(2, a)", "sort_by": "b"}');
:check
SELECT snapshot_id AS first FROM counted \gset

-- These copy only the queued row.
UPDATE t SET a = 0 WHERE id = 1;
ALTER TABLE t RENAME a TO x;
ALTER TABLE t RENAME c TO a;
ALTER TABLE t RENAME id TO key;
ALTER TABLE t ADD d text, ADD e int[], ADD _file text DEFAULT NULL;
ALTER TABLE t ALTER key TYPE bigint, ALTER x TYPE bigint USING x::bigint, ALTER a TYPE numeric(9,2),
    ALTER b TYPE text COLLATE "C";
UPDATE t SET d = 'new', _file = 'f' WHERE key = 1;
SELECT * FROM lake.at(NULL::t_lake, snapshot => :first) WHERE key = 1;
:check
SELECT * FROM lake.at(NULL::t_lake, snapshot => :first) WHERE key = 1;
CREATE FOREIGN TABLE other () SERVER mirror_ddl OPTIONS (namespace 'mirror_ddl', "table" 't_lake');
SELECT columns('other');
DROP FOREIGN TABLE other;

-- A new column does not get the values of an old one with its name.
ALTER TABLE t DROP a, ADD a int;
SELECT count(a) FROM lake.at(NULL::t_lake, ref => 'main');
:check

-- These change values.
ALTER TABLE t ADD f int DEFAULT 5, ALTER f SET DEFAULT NULL;
:check
ALTER TABLE t ADD g float8 DEFAULT random(), ADD h int GENERATED ALWAYS AS IDENTITY,
    ADD i int GENERATED ALWAYS AS (f * 2) STORED;
:check
ALTER TABLE t ALTER key TYPE bigint USING key + 1;
:check
ALTER TABLE t ALTER d TYPE varchar(2) USING d::varchar(2);
:check
ALTER TABLE t ALTER g TYPE numeric(4,1);
:check

-- The columns that the lake table is partitioned and sorted by
ALTER TABLE t RENAME day TO at;
ALTER TABLE t ALTER at TYPE timestamp;
:check
SELECT count(DISTINCT partition) FROM lake.files('t_lake');
ALTER TABLE t DROP x, DROP b;
:check
ALTER TABLE t ALTER at TYPE text, ADD at_month int, ADD day_month int;
:check
SELECT count(*) FROM lake.files('t_lake');
ALTER TABLE t_lake OPTIONS (partition_by 'f');
ALTER TABLE t DROP i, ALTER f TYPE text;
:check
ALTER TABLE t DROP f, ADD f date;
:check

-- Savepoints, and views on the mirror
BEGIN;
ALTER TABLE t ADD j int DEFAULT 1;
SAVEPOINT s;
ALTER TABLE t DROP key;
INSERT INTO t (j) VALUES (2);
SELECT pending('t');
ROLLBACK TO s;
INSERT INTO t (key) VALUES (0);
COMMIT;
:check
CREATE VIEW v AS SELECT j FROM t_lake;
\set VERBOSITY terse
ALTER TABLE t DROP j;
ALTER TABLE t DROP j CASCADE;

-- The mirror's own definition
ALTER TABLE t_lake ADD k int;
ALTER TABLE t_lake RENAME d TO k;
ALTER TABLE t_lake ALTER h TYPE bigint USING 1;
ALTER TABLE t_lake ALTER h SET NOT NULL;
ALTER TABLE t_lake ALTER h OPTIONS (DROP field_id);
ALTER TABLE t_lake ADD CHECK (h > 0);
SELECT lake.sync_table('t_lake');
COMMENT ON COLUMN t_lake.h IS 'allowed';
:check

--
-- Keys
--
ALTER TABLE t DROP CONSTRAINT t_pkey;
SELECT columns('lake_private.t_queue');
:check
INSERT INTO t (key, d) VALUES (0, 'x');
ALTER TABLE t RENAME d TO k;
ALTER TABLE t DROP e, ADD l text, ALTER h TYPE bigint;
INSERT INTO t (key, l) VALUES (0, 'y');
:check
INSERT INTO t (key) VALUES (0);
CREATE UNIQUE INDEX t_h ON t (h);
ALTER TABLE t REPLICA IDENTITY USING INDEX t_h;
SELECT columns('lake_private.t_queue');
:check
DROP INDEX CONCURRENTLY t_h;
SELECT columns('lake_private.t_queue');
ALTER TABLE t ADD PRIMARY KEY (h, key);
SELECT columns('lake_private.t_queue');
:check

--
-- Triggers
--
ALTER TABLE t DISABLE TRIGGER ALL;
DELETE FROM t WHERE key = 2;
ALTER TABLE t ENABLE TRIGGER USER;
SET session_replication_role = replica;
DELETE FROM t WHERE key = 3;
DROP TRIGGER lakefdw_t_queue ON t;
RESET session_replication_role;
DELETE FROM t WHERE key = 4;
:check
CREATE OR REPLACE TRIGGER lakefdw_t_queue AFTER DELETE ON t
    FOR EACH ROW EXECUTE FUNCTION lake.lakefdw_mirror_change('t_queue');
ALTER TRIGGER lakefdw_t_queue ON t RENAME TO renamed;
INSERT INTO t (key) VALUES (2);
SELECT count(*) FROM lake_private.t_queue;
DROP TRIGGER lakefdw_t_queue_truncate ON t;
TRUNCATE t;
INSERT INTO t (key) VALUES (1);
:check

--
-- Names and owners
--
CREATE ROLE regress_mirror_ddl;
GRANT USAGE ON SCHEMA mirror_ddl TO regress_mirror_ddl;
GRANT USAGE ON FOREIGN SERVER mirror_ddl TO regress_mirror_ddl;
CREATE SCHEMA mirror_ddl_2 AUTHORIZATION regress_mirror_ddl;
ALTER TABLE t OWNER TO regress_mirror_ddl;
SET ROLE regress_mirror_ddl;
ALTER TABLE t SET SCHEMA mirror_ddl_2;
ALTER TABLE mirror_ddl_2.t RENAME TO u;
ALTER TABLE mirror_ddl_2.u DROP CONSTRAINT t_pkey, ADD m int;
INSERT INTO mirror_ddl_2.u (key, m) VALUES (2, 2);
CALL lake.refresh_mirrors();
SELECT differences('mirror_ddl_2.u', 't_lake');

-- A dropped source leaves an ordinary lake table.
ALTER TABLE mirror_ddl_2.u ADD n int;
DROP SCHEMA mirror_ddl_2 CASCADE;
INSERT INTO t_lake (key) VALUES (3);
SELECT key, m FROM t_lake ORDER BY 1;
RESET ROLE;
CREATE VIEW remains AS SELECT relname FROM pg_class WHERE relname ~ '_queue$' AND relname !~ '^deletion'
    UNION ALL SELECT name FROM lake_private.mirrors
    UNION ALL SELECT target::text FROM lake_private.mirror_state
    UNION ALL SELECT tgname FROM pg_trigger WHERE tgname ~ '^lakefdw_.*_queue';
TABLE remains;
CREATE TABLE d (id int);
SELECT lake.mirror('d', 'mirror_ddl');
DROP TABLE d_lake;
TABLE remains;
SELECT lake.mirror('d', 'mirror_ddl');
ALTER TABLE d OWNER TO regress_mirror_ddl;
CALL lake.refresh_mirrors();
DROP OWNED BY regress_mirror_ddl;
DROP ROLE regress_mirror_ddl;
TABLE remains;

--
-- Partitions
--
\set t p
CREATE TABLE p (id int, day date, PRIMARY KEY (id, day)) PARTITION BY RANGE (day);
CREATE TABLE p1 PARTITION OF p FOR VALUES FROM ('2026-01-01') TO ('2026-01-11');
SELECT lake.mirror('p', 'mirror_ddl');
INSERT INTO p SELECT g, date '2026-01-01' + g FROM generate_series(0, 9) g;
:check
CREATE TABLE p2 PARTITION OF p FOR VALUES FROM ('2026-01-11') TO ('2026-01-21');
CREATE TABLE p3 PARTITION OF p FOR VALUES FROM ('2026-01-21') TO ('2026-01-31') PARTITION BY HASH (id);
CREATE TABLE p3a PARTITION OF p3 FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE p3b PARTITION OF p3 FOR VALUES WITH (MODULUS 2, REMAINDER 1);
CREATE TABLE empty PARTITION OF p DEFAULT;
DROP TABLE empty;
INSERT INTO p SELECT g, date '2026-01-01' + g FROM generate_series(10, 29) g;
:check
SET datestyle = 'SQL, DMY';
TRUNCATE p2;
RESET datestyle;
INSERT INTO p VALUES (1, '2026-01-12');
:check
ALTER TABLE p DETACH PARTITION p3;
SELECT count(*) FROM pg_trigger WHERE tgrelid = 'p3a'::regclass;
:check
ALTER TABLE p ATTACH PARTITION p3 FOR VALUES FROM ('2026-01-21') TO ('2026-01-31');
:check
ALTER TABLE p3a DISABLE TRIGGER ALL;
TRUNCATE p3a;
:check
ALTER TABLE p DETACH PARTITION p2 CONCURRENTLY;
:check
CREATE SCHEMA mirror_ddl_2;
ALTER TABLE p3b SET SCHEMA mirror_ddl_2;
DROP SCHEMA mirror_ddl_2 CASCADE;
:check

-- A cascade can reach a partition through its schema's owner, or through a partition key.
CREATE ROLE regress_mirror_ddl;
CREATE SCHEMA mirror_ddl_2 AUTHORIZATION regress_mirror_ddl;
CREATE FUNCTION mirror_ddl_2.same(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1';
CREATE TABLE q (i int, j int, day date) PARTITION BY RANGE (day);
CREATE TABLE mirror_ddl_2.q1 PARTITION OF q FOR VALUES FROM ('2020-01-01') TO ('2021-01-01');
CREATE TABLE q2 PARTITION OF q DEFAULT PARTITION BY LIST (mirror_ddl_2.same(j));
CREATE TABLE q2a PARTITION OF q2 DEFAULT;
INSERT INTO q VALUES (1, 1, '2020-01-01'), (2, 2, '2021-01-01');
SELECT lake.mirror('q', 'mirror_ddl');
CALL lake.refresh_mirrors('q');
BEGIN;
DROP OWNED BY regress_mirror_ddl CASCADE;
SELECT pending('q');
ROLLBACK;
SELECT lake.set_tiering('q', 'day', transparent => false);
DROP OWNED BY regress_mirror_ddl CASCADE;
DELETE FROM q2;
DROP TABLE q2;
DROP OWNED BY regress_mirror_ddl CASCADE;
TRUNCATE q;
TABLE q_lake;
DROP TABLE q, q_lake;
DROP ROLE regress_mirror_ddl;

-- Queued rows do not pass the values of a dropped column to a new one with its name.
CREATE TABLE w (x text, y text);
SELECT lake.mirror('w', 'mirror_ddl');
CALL lake.refresh_mirrors('w');
INSERT INTO w VALUES ('x', 'y');
ALTER TABLE w DROP x, ADD x text, DROP y, ADD y int;
CALL lake.refresh_mirrors('w');
SELECT refreshed('w');
DROP TABLE w, w_lake;

-- A source can vanish without an event trigger.
CREATE TYPE pg_temp.fleeting AS (id int);
CREATE TABLE w OF pg_temp.fleeting;
SELECT lake.mirror('w', 'mirror_ddl');
DISCARD TEMP;
SELECT last_error FROM lake.mirrors WHERE mirror = 'w_lake'::regclass;
DROP TABLE w_lake;

-- Entries are not added to a queue with an index or a NOT NULL constraint.
CREATE TABLE x (v text);
SELECT lake.mirror('x', 'mirror_ddl');
CALL lake.refresh_mirrors('x');
BEGIN;
CREATE INDEX ON lake_private.x_queue (v);
INSERT INTO x VALUES ('a');
SELECT pending('x');
ROLLBACK;
ALTER TABLE lake_private.x_queue ALTER v SET NOT NULL;
INSERT INTO x VALUES (NULL);
SELECT pending('x');
DROP TABLE x, x_lake;

-- Pending bounds are values, which no rename can spoil.  A change of type does.
\set t r
CREATE TYPE region AS ENUM ('north', 'south', 'west');
CREATE TABLE r (area region, code varchar(5), n int) PARTITION BY LIST (area);
CREATE TABLE r1 PARTITION OF r FOR VALUES IN ('north', NULL);
CREATE TABLE r2 PARTITION OF r FOR VALUES IN ('south', 'west') PARTITION BY RANGE (code, n);
CREATE TABLE r2a PARTITION OF r2 FOR VALUES FROM (MINVALUE, MINVALUE) TO ('\', 2);
CREATE TABLE r2b PARTITION OF r2 FOR VALUES FROM ('\', 2) TO (MAXVALUE, MAXVALUE);
INSERT INTO r SELECT * FROM unnest('{north,south,west,NULL}'::region[]) a, unnest(ARRAY['A', '\', 'z']) c,
    generate_series(1, 2) n;
SELECT lake.mirror('r', 'mirror_ddl');
:check
TRUNCATE r2a;
ALTER TABLE r RENAME code TO label;
:check
ALTER TABLE r DETACH PARTITION r1;
ALTER TYPE region RENAME TO zone;
:check
ALTER TABLE r ATTACH PARTITION r1 DEFAULT;
:check
DROP TABLE r2;
ALTER TABLE r ALTER label TYPE text;
:check
DROP TABLE r, r_lake;

-- A default partition is bounded by its siblings.
\set t p
ALTER TABLE p ATTACH PARTITION p2 DEFAULT;
ALTER TABLE p RENAME day TO at;
:check
DROP TABLE p1;
:check

-- While changes can go unnoticed, queries read the source, and a refresh fails.
ALTER TABLE p2 SET UNLOGGED;
:check
ALTER TABLE p2 SET LOGGED;
:check
ALTER TABLE p DROP CONSTRAINT p_pkey;
CREATE FOREIGN TABLE far PARTITION OF p FOR VALUES FROM ('2020-01-01') TO ('2021-01-01')
    SERVER mirror_ddl OPTIONS (create_if_missing 'true');
INSERT INTO far VALUES (1, '2020-01-01');
:check
DROP FOREIGN TABLE far;
:check
DROP TABLE p;
\set t q
CREATE TABLE q (id int);
SELECT lake.mirror('q', 'mirror_ddl');
INSERT INTO q VALUES (1);
:check
CREATE TABLE child () INHERITS (q);
INSERT INTO child VALUES (2);
:check
ALTER TABLE child NO INHERIT q;
:check
ALTER TABLE q DROP id;
INSERT INTO q DEFAULT VALUES;
:check
ALTER TABLE q ADD id int;
:check

-- A change that arrives through a parent
ALTER TABLE q INHERIT child;
ALTER TABLE child ADD n int DEFAULT 1;
ALTER TABLE child RENAME n TO m;
:check
DROP TABLE child CASCADE;

--
-- Two mirrors in an external catalog, while their lake is unreachable
--
\set t e1
\set there :work '/mirror_ddl_files'
CREATE SERVER mirror_ddl_files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse :'there');
CREATE TABLE e1 AS SELECT 1 AS a, 2 AS b;
CREATE TABLE e2 AS TABLE e1;
SELECT lake.mirror('e1', 'mirror_ddl_files');
SELECT lake.mirror('e2', 'mirror_ddl_files');
:check
\! mv "$LAKE_WORK/mirror_ddl_files" "$LAKE_WORK/mirror_ddl_away"
BEGIN;
ALTER TABLE e1 DROP a, ALTER b TYPE text, ADD c int DEFAULT 3;
ALTER TABLE e2 RENAME a TO c;
ALTER TABLE e2 ADD PRIMARY KEY (c);
COMMIT;
SELECT * FROM e1_lake, e2_lake;
-- Only dropping a source needs the lake.
DROP TABLE e2;
\! mv "$LAKE_WORK/mirror_ddl_away" "$LAKE_WORK/mirror_ddl_files"
DROP TABLE e2;
:check
TABLE e2_lake;

-- A dump that replaces the triggers, as with --clean --section=post-data
SET check_function_bodies = off;
SET row_security = off;
DROP TRIGGER lakefdw_e1_queue ON e1;
INSERT INTO e1 VALUES ('unseen', 5);
CREATE TRIGGER lakefdw_e1_queue AFTER INSERT OR DELETE OR UPDATE ON e1
    FOR EACH ROW EXECUTE FUNCTION lake.lakefdw_mirror_change();
ALTER TABLE e1 ENABLE ALWAYS TRIGGER lakefdw_e1_queue;
RESET check_function_bodies;
RESET row_security;
INSERT INTO e1 VALUES ('x', 4);
:check
DROP SERVER mirror_ddl_files CASCADE;
TABLE remains;

--
-- Types
--
\set t y
CREATE TYPE mood AS ENUM ('sad', 'fine');
CREATE TYPE pair AS (a int, b mood);
CREATE DOMAIN positive AS int DEFAULT 7 CHECK (VALUE > 0);
CREATE TABLE y (id positive PRIMARY KEY, m mood, p pair, ps pair[], n positive);
INSERT INTO y VALUES (1, 'sad', (1, 'sad'), ARRAY[(2, 'fine')::pair], 1);
SELECT lake.mirror('y', 'mirror_ddl');
:check
ALTER TYPE mood ADD VALUE 'glad';
ALTER DOMAIN positive ADD CHECK (VALUE > 5) NOT VALID;
:check
ALTER TYPE mood RENAME VALUE 'sad' TO 'blue';
:check
ALTER TYPE pair RENAME ATTRIBUTE a TO c;
:check
ALTER TYPE pair DROP ATTRIBUTE c, ADD ATTRIBUTE c int;
:check
ALTER TABLE y ADD o positive;
:check
DROP TYPE mood CASCADE;
:check
DROP DOMAIN positive CASCADE;
:check
DROP TABLE y;

-- The built-in types, those of two extensions, and arrays of them
\set t every
CREATE EXTENSION citext;
CREATE EXTENSION hstore;
CREATE TABLE samples (type regtype, value text);
INSERT INTO samples VALUES ('bool', 't'), ('bytea', '\x00ff'), ('"char"', 'c'), ('name', 'n'),
    ('int2', '-32768'), ('int4', '1'), ('int8', '9223372036854775807'), ('oid', '4294967295'),
    ('float4', '-0'), ('float8', 'NaN'), ('numeric', '1.10'), ('money', '1.25'), ('text', ''),
    ('varchar', ' v '), ('bpchar', 'c  '), ('bit', '1'), ('varbit', '101'), ('date', '0044-03-15 BC'),
    ('time', '23:59:59.999999'), ('timetz', '10:00+02'), ('timestamp', '2026-01-01 10:00'),
    ('timestamptz', '2026-01-01 10:00+02'), ('interval', '1 mon -2 days 3 s'),
    ('uuid', md5('')), ('json', '{"a":  1, "a": 2}'), ('jsonb', 'null'), ('jsonpath', '$.a'),
    ('inet', '10.0.0.1/8'), ('cidr', '10/8'), ('macaddr', '08:00:2b:01:02:03'),
    ('macaddr8', '08:00:2b:01:02:03:04:05'), ('point', '(0.1,2)'), ('line', '{1,2,3}'),
    ('lseg', '[(0,0),(1,1)]'), ('box', '(1,1),(0,0)'), ('path', '[(0,0),(1,1)]'),
    ('polygon', '((0,0),(1,1),(1,0))'), ('circle', '<(0,0),1>'), ('tsvector', 'a:1 b'),
    ('tsquery', 'a & b'), ('int4range', '[1,2)'), ('int8range', 'empty'), ('numrange', '(1.0,)'),
    ('tsrange', '[2026-01-01,infinity]'), ('tstzrange', '[2026-01-01,)'), ('daterange', '(,)'),
    ('int4multirange', '{[1,2)}'), ('int8multirange', '{}'), ('nummultirange', '{(1,2)}'),
    ('tsmultirange', '{(,)}'), ('tstzmultirange', '{(,)}'), ('datemultirange', '{(,)}'),
    ('pg_lsn', '1/2'), ('pg_snapshot', '1:3:2'), ('txid_snapshot', '1:3:'), ('tid', '(1,2)'),
    ('xid', '5'), ('xid8', '5'), ('cid', '5'), ('refcursor', 'c'), ('int2vector', '1 2'),
    ('oidvector', '1 2'), ('regclass', 'pg_class'), ('regtype', 'int4'), ('regproc', 'now'),
    ('regprocedure', 'abs(int4)'), ('regoper', '||/'), ('regoperator', '+(int4,int4)'),
    ('regconfig', 'simple'), ('regdictionary', 'simple'), ('regnamespace', 'public'),
    ('regcollation', '"C"'), ('aclitem', '=r/pg_monitor'),
    ('citext', 'Aa'), ('hstore', 'a=>NULL');
CREATE TABLE every (id int PRIMARY KEY);
SELECT lake.mirror('every', 'mirror_ddl');
INSERT INTO every VALUES (1);
\set ECHO none
SELECT 'ALTER TABLE every ' || string_agg(format('ADD %1$I %2$s DEFAULT %3$L, ADD %4$I %2$s[] DEFAULT ARRAY[%3$L::%2$s, NULL]',
        type::text, type, value, type || '[]'), ', ') FILTER (WHERE type::text !~ '[2d]vector') ||
    string_agg(format(', ADD %1$s %1$s DEFAULT %2$L', type, value), '') FILTER (WHERE type::text ~ '[2d]vector')
FROM samples \gexec
\set ECHO all
:check
ALTER TABLE every DROP CONSTRAINT every_pkey;
INSERT INTO every VALUES (2);
:check
DROP TABLE every, every_lake;

-- Keys that are equal although they are stored differently
CREATE TABLE twins (type text, first text, second text);
INSERT INTO twins VALUES ('numeric', '1.0', '1.00'), ('float8', '0', '-0'), ('float4', 'NaN', '-NaN'),
    ('interval', '1 day', '24:00'), ('citext', 'a', 'A'), ('char(3)', 'a', 'a  '), ('bpchar', 'a', 'a  '),
    ('jsonb', '1.0', '1.00'), ('numrange', '[1.0,2)', '[1.00,2)'), ('int[]', '{1}', '{1}'),
    ('money', '1', '1.00'), ('bit(2)', '10', '10');
\set ECHO none
SELECT format('CREATE TABLE k%s (id %s PRIMARY KEY %s, n int)', n, type, kind),
    format('INSERT INTO k%s VALUES (%L, 1)', n, first),
    format('SELECT FROM lake.mirror(''k%s'', ''mirror_ddl'')', n)
FROM (SELECT row_number() OVER (ORDER BY type, kind) n, * FROM twins, unnest('{"", DEFERRABLE}'::text[]) kind) t
\gexec
\set ECHO all
CREATE FUNCTION on_twins(command text) RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE
    twin record;
BEGIN
    FOR twin IN SELECT 'k' || row_number() OVER (ORDER BY type, kind) AS name, *
        FROM twins, unnest('{"", DEFERRABLE}'::text[]) kind
    LOOP
        CONTINUE WHEN command ~ '^SET' AND twin.kind = '';
        EXECUTE format(command, twin.name, twin.second);
        IF differences(twin.name, twin.name || '_lake') > 0 THEN
            RETURN NEXT twin.type || ' ' || twin.kind;
        END IF;
    END LOOP;
END $$;
CALL lake.refresh_mirrors();
SELECT on_twins('SET CONSTRAINTS ALL DEFERRED; INSERT INTO %1$s VALUES (%2$L, 2); DELETE FROM %1$s WHERE n = 2');
SELECT on_twins('');
CALL lake.refresh_mirrors();
SELECT on_twins('UPDATE %s SET id = %L');
CALL lake.refresh_mirrors();
SELECT on_twins('UPDATE %s SET n = 3');
CALL lake.refresh_mirrors();
SELECT on_twins('DELETE FROM %s');
CALL lake.refresh_mirrors();
SELECT on_twins('INSERT INTO %s VALUES (%L, 4)');
\set ECHO none
SELECT format('DROP TABLE k%s, k%1$s_lake', g) FROM generate_series(1, 24) g \gexec
\set ECHO all

-- Virtual columns, where the server has them
\set t w
SELECT CASE WHEN current_setting('server_version_num')::int >= 180000 THEN 'VIRTUAL' ELSE 'STORED' END AS kind \gset
CREATE TABLE w (a int, b text GENERATED ALWAYS AS (a * 2) :kind);
SELECT lake.mirror('w', 'mirror_ddl');
INSERT INTO w VALUES (1);
:check
INSERT INTO w VALUES (2);
ALTER TABLE w RENAME b TO c;
SELECT * FROM w_lake WHERE c = '4';
:check
ALTER TABLE w ADD d bigint GENERATED ALWAYS AS (a + 1) :kind;
:check
DROP TABLE w;

--
-- Cold rows follow too.  A twin gets the same statements, and keeps all rows.
--
CREATE TYPE spot AS (x int, y int);
CREATE TABLE z (id int PRIMARY KEY, at date, a text, b int, s spot);
INSERT INTO z SELECT g, CASE WHEN g <= 6 THEN date '2001-01-01' ELSE date '2999-01-01' END + g, g, g, (g, g)::spot
    FROM generate_series(1, 9) g;
CREATE TABLE twin (LIKE z INCLUDING ALL);
INSERT INTO twin TABLE z;
SELECT lake.mirror('z', 'mirror_ddl');
SELECT lake.set_tiering('z', 'at', keep_local => '1 day', transparent => false);
CALL lake.refresh_mirrors('z');
SELECT lake.set_tiering('z', 'at', reset => '{keep_local}');
CREATE FUNCTION tiered(VARIADIC commands text[] = '{}') RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    command text;
BEGIN
    FOREACH command IN ARRAY commands LOOP
        EXECUTE format(command, 'z');
        EXECUTE format(command, 'twin');
        ALTER TABLE z_lake DROP IF EXISTS b_dropped, DROP IF EXISTS id_dropped;
    END LOOP;
    RETURN format('%s of %s rows in the source, %s differences', (SELECT count(*) FROM z),
        (SELECT count(*) FROM z_lake), differences('twin', 'z_lake'));
END $$;
\set check 'CALL lake.refresh_mirrors(''z''); SELECT tiered();'

-- Old rows that are in both tables, and a hot one whose outdated copy cannot be converted
SELECT tiered('INSERT INTO %s VALUES (10, ''2001-01-01'', 10), (11, ''2001-01-01'', 11), (12, ''2999-01-01'', ''x'')');
:check
SELECT tiered('UPDATE %s SET a = 12 WHERE id = 12', 'DELETE FROM %s WHERE id = 11',
    'ALTER TABLE %s ALTER a TYPE int USING a::int + b, ALTER id TYPE text USING ''k'' || id, DROP b');
SELECT differences('twin', 'lake.at(NULL::z_lake, ref => ''main'')');
:check
SELECT tiered('ALTER TABLE %s RENAME at TO day', 'ALTER TABLE %s ADD b int', 'ALTER TABLE %s ALTER a TYPE bigint',
    'ALTER TABLE %s DROP b, ADD b text DEFAULT ''d'', ADD c int, ADD d bigint GENERATED ALWAYS AS (a * 2) STORED');
:check
ALTER TYPE spot RENAME ATTRIBUTE x TO w;
ALTER TYPE spot ADD ATTRIBUTE z text;
SELECT tiered();
:check
SELECT tiered('ALTER TABLE %1$s DROP CONSTRAINT %1$s_pkey');
:check
SELECT tiered('ALTER TABLE %s ALTER b TYPE int USING length(b), ALTER b DROP DEFAULT');
:check
SELECT tiered('ALTER TABLE %s ADD PRIMARY KEY (id)');
:check
SELECT tiered('ALTER TABLE %s DROP id');
:check
ALTER TABLE z ADD n int GENERATED ALWAYS AS IDENTITY PRIMARY KEY;
SELECT count(DISTINCT n) FROM z_lake;
CALL lake.refresh_mirrors('z');
SELECT count(*), count(DISTINCT n) FROM z_lake;

-- A cold value that cannot be converted
ALTER TABLE z ALTER c TYPE int USING 1 / (a - 2);
ALTER TABLE z ALTER day TYPE timestamp;
SELECT count(*), sum(a) = (SELECT sum(a) FROM twin) FROM z_lake;
DROP TABLE z_lake, z;

--
-- Random statements, of which some fail.  Only wrong results are shown.
--
CREATE TABLE r (id int PRIMARY KEY, c0 int, c1 text) PARTITION BY RANGE (id);
CREATE TABLE r0 PARTITION OF r FOR VALUES FROM (0) TO (20);
SELECT lake.mirror('r', 'mirror_ddl', '{"partition_by": "c0", "sort_by": "c1"}');
CREATE TABLE tally (outcome text);
CREATE FUNCTION random_step(step int) RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE
    n int[] := ARRAY(SELECT get_byte(sha256(int4send(step)), g) FROM generate_series(0, 4) g);
    commands text[] := ARRAY[
        'INSERT INTO r (id) SELECT g FROM generate_series(%4$s * 20, %4$s * 20 + 19, %5$s) g ON CONFLICT DO NOTHING',
        'INSERT INTO r (id, %1$s) VALUES (%4$s * 20 + %5$s, ''%5$s'')',
        'UPDATE r SET %1$s = ''%5$s'' WHERE id %% %5$s = 0',
        'UPDATE r SET %2$s = ''%5$s'' WHERE id %% %5$s = 1',
        'DELETE FROM r WHERE id %% 9 = %5$s',
        'ALTER TABLE r ADD %1$s %3$s',
        'ALTER TABLE r ADD %1$s %3$s DEFAULT ''%5$s''',
        'ALTER TABLE r DROP %1$s',
        'ALTER TABLE r RENAME %1$s TO %2$s',
        'ALTER TABLE r ALTER %1$s TYPE %3$s',
        'ALTER TABLE r ALTER %1$s TYPE %3$s USING (id %% %5$s)::text::%3$s',
        'ALTER TABLE r DROP CONSTRAINT r_pkey',
        'ALTER TABLE r ADD PRIMARY KEY (id)',
        'ALTER TABLE r DISABLE TRIGGER ALL',
        'CREATE TABLE r%4$s PARTITION OF r FOR VALUES FROM (%4$s * 20) TO (%4$s * 20 + 20)',
        'CREATE TABLE r%4$s PARTITION OF r FOR VALUES FROM (%4$s * 20) TO (%4$s * 20 + 20)',
        'ALTER TABLE r DETACH PARTITION r%4$s',
        'ALTER TABLE r ATTACH PARTITION r%4$s FOR VALUES FROM (%4$s * 20) TO (%4$s * 20 + 20)',
        'DROP TABLE r%4$s',
        'TRUNCATE r%4$s'];
    command text := format(commands[1 + n[1] % cardinality(commands)], 'c' || n[2] % 4, 'c' || n[3] % 4,
        ('{int2, int4, int8, float4, float8, text, varchar(3), numeric, "numeric(5,1)", char(2)}'::text[])[1 + n[3] % 10],
        n[4] % 2, 1 + n[5] % 5);
    context text;
BEGIN
    BEGIN
        EXECUTE command;
        INSERT INTO tally VALUES ('done');
    EXCEPTION WHEN syntax_error_or_access_rule_violation OR integrity_constraint_violation OR data_exception THEN
        GET STACKED DIAGNOSTICS context = PG_EXCEPTION_CONTEXT;
        IF context ~ 'lake' THEN
            RAISE;
        END IF;
    END;
    RETURN QUERY SELECT step || ': ' || command WHERE pending('r') ~ 'WRONG';
END $$;
\set ECHO none
SELECT format('SELECT random_step(s) FROM generate_series(%s, %s) s', g, g + 3), 'CALL lake.refresh_mirrors()',
    format('SELECT %s, r FROM refreshed(''r'') r WHERE r !~ ''^written''', g)
FROM generate_series(0, 239, 4) g \gexec
\set ECHO all
SELECT count(*) > 100 FROM tally;

DROP SCHEMA mirror_ddl CASCADE;
DELETE FROM lake.deletion_queue WHERE server = 'mirror_ddl';
DROP SERVER mirror_ddl;

-- Late rows, departing partitions and mistaken policies do not destroy cold rows.
\getenv work LAKE_WORK
\set here :work '/tiering_rules'
CREATE SERVER tiering_rules FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'tiering_rules');
CREATE SCHEMA tiering_rules;
SET search_path = tiering_rules;
SET timezone = 'UTC';
SET datestyle = ISO;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on

-- No statement replaces a cold row.  Keys are compared by their own equality.
CREATE TABLE hits (id numeric, page name DEFAULT '/', day date, n int, PRIMARY KEY (id, page));
INSERT INTO hits VALUES (1.0, '/', '2020-01-01', 1000), (2, '/', '2020-01-02', 2000), (3, '/', '2999-01-01', 3000);
SELECT lake.mirror('hits', 'tiering_rules'), lake.set_tiering('hits', 'day', '90 days', transparent => false);
CALL lake.refresh_mirrors('hits');
SELECT * FROM lake.set_tiering('hits', 'day', reset => '{keep_local,keep_lake}');
INSERT INTO hits VALUES (1.00, '/', '2020-01-01', 1);
\set VERBOSITY sqlstate
\set ON_ERROR_ROLLBACK on
BEGIN;
INSERT INTO hits VALUES (1, '/', '2020-01-01', 1) ON CONFLICT (id, page) DO UPDATE SET n = hits.n + 1;
INSERT INTO hits VALUES (1, '/', '2020-01-01', 1) ON CONFLICT DO NOTHING;
UPDATE hits SET id = 1, day = '2020-01-01';
MERGE INTO hits USING (SELECT) s ON false WHEN NOT MATCHED THEN INSERT VALUES (2, '/', '2020-01-02');
COPY hits (id, day) FROM stdin;
9	2020-01-01
2	2020-01-02
\.
COMMIT;
\set ON_ERROR_ROLLBACK off

-- A trigger that changes the new row first does not hide the conflict.
CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS
    'BEGIN UPDATE hits SET n = 0 WHERE id = NEW.id; RETURN NULL; END';
CREATE TRIGGER first AFTER INSERT ON hits FOR EACH ROW EXECUTE FUNCTION touch();
INSERT INTO hits VALUES (1, '/', '2020-01-01', 1);

-- A load reads the lake no more often than one row, and a hot row does not read it.
CREATE FUNCTION scans() RETURNS bigint RETURN pg_stat_get_xact_numscans('lake.iceberg_tables_pkey'::regclass);
BEGIN;
SELECT scans() AS start \gset
INSERT INTO hits VALUES (10, '/', current_date), (11, '/', '2021-01-01');
SELECT scans() - :start;
INSERT INTO hits VALUES (12, '/', '2020-01-01');
SELECT scans() - :start AS one \gset
INSERT INTO hits SELECT g, '/', '2020-01-01' FROM generate_series(100, 200) g;
SELECT :one > 0, scans() - :start <= 2 * :one;
ROLLBACK;
DROP TRIGGER first ON hits;
\set VERBOSITY default

-- Late rows that are in both tables are not cold.
INSERT INTO hits VALUES (5, '/', '2020-01-01', 5), (6, '/', '2020-01-01', 6), (7, '/', '2020-01-01', 7);
CALL lake.refresh_mirrors('hits');
WITH d AS (DELETE FROM hits WHERE id = 5 RETURNING *) INSERT INTO hits TABLE d;
UPDATE hits SET id = 6.0 WHERE id = 6;
DELETE FROM hits WHERE id = 7;
INSERT INTO hits VALUES (7, '/', '2020-01-01', 70);

-- A cold row can be moved back, and a new column needs no refresh.
WITH d AS (DELETE FROM hits_lake WHERE id = 2 RETURNING *) INSERT INTO hits TABLE d;
ALTER TABLE hits ADD extra int;
INSERT INTO hits VALUES (1, '/', '2020-01-02', 1);
CALL lake.refresh_mirrors('hits');
SELECT id, day, n FROM hits_lake ORDER BY 1, 2;

-- A default partition with a cold row and a mistyped year
CREATE TABLE logins (who text, day date, PRIMARY KEY (who, day)) PARTITION BY RANGE (day);
CREATE TABLE logins_default PARTITION OF logins DEFAULT;
INSERT INTO logins VALUES ('Ann', '2020-01-01'), ('typo', '2206-01-01');
SELECT lake.mirror('logins', 'tiering_rules'), lake.set_tiering('logins', 'day', '90 days', transparent => false);
CALL lake.refresh_mirrors('logins');

-- A row in the future does not raise the boundary when its partition leaves and returns.
BEGIN;
ALTER TABLE logins DETACH PARTITION logins_default;
ALTER TABLE logins ATTACH PARTITION logins_default DEFAULT;
COMMIT;
INSERT INTO logins VALUES ('now', current_date), ('late', '2019-01-01');
SELECT * FROM lake.set_tiering('logins', 'day', reset => '{keep_local,keep_lake}');
CALL lake.refresh_mirrors('logins');
SELECT array_agg(who ORDER BY day) FROM logins_lake;
SELECT tiering_boundary FROM lake.mirrors WHERE source = 'logins'::regclass;

-- A new policy counts a row that is in both tables once.
SELECT * FROM lake.set_tiering('logins', 'day', '90 days', '1 year', transparent => false);

-- Splitting the default partition duplicates nothing, and leaves the boundary alone.
CREATE TABLE log (id int, at date) PARTITION BY RANGE (at);
CREATE TABLE log_default PARTITION OF log DEFAULT;
INSERT INTO log VALUES (1, '2020-01-01'), (2, current_date), (3, '2999-01-01'), (4, NULL);
SELECT lake.mirror('log', 'tiering_rules'), lake.set_tiering('log', 'at', '90 days', transparent => false);
CALL lake.refresh_mirrors('log');
INSERT INTO log VALUES (5, '2019-01-01');
BEGIN;
ALTER TABLE log DETACH PARTITION log_default;
SELECT id FROM log_lake;
CREATE TABLE log_now PARTITION OF log FOR VALUES FROM (current_date - 9) TO (current_date + 9);
CREATE TABLE log_rest PARTITION OF log DEFAULT;
INSERT INTO log TABLE log_default;
COMMIT;
CALL lake.refresh_mirrors('log');
SELECT array_agg(id ORDER BY id) FROM log_lake;
SELECT tiering_boundary FROM lake.mirrors WHERE source = 'log'::regclass;
DROP TABLE log_now;
TRUNCATE log_now;
DROP TABLE log_now;
SELECT array_agg(id ORDER BY id) FROM log_lake;

-- An old range becomes cold at any level, even if another writer has deleted its copy.
CREATE TABLE sales (shop int, at date, total numeric(9, 2), PRIMARY KEY (shop, at)) PARTITION BY LIST (shop);
CREATE TABLE sales_1 PARTITION OF sales FOR VALUES IN (1) PARTITION BY RANGE (at);
CREATE TABLE sales_2020 PARTITION OF sales_1 FOR VALUES FROM ('2020-01-01') TO ('2021-01-01');
CREATE TABLE sales_2 PARTITION OF sales FOR VALUES IN (2);
INSERT INTO sales VALUES (1, '2020-06-01'), (2, '2020-06-01'), (2, '2022-06-01');
SELECT lake.mirror('sales', 'tiering_rules'), lake.set_tiering('sales', 'at', transparent => false);
CALL lake.refresh_mirrors('sales');
CREATE FOREIGN TABLE other () SERVER tiering_rules OPTIONS ("table" 'sales_lake');
DELETE FROM other WHERE shop = 1;
DROP FOREIGN TABLE other;
BEGIN;
UPDATE sales SET total = 'NaN';
DROP TABLE sales_2020;
ROLLBACK;
DROP TABLE sales_2020;

-- Any other partition takes its rows along, also below the boundary, and can bring them back.
ALTER TABLE sales DETACH PARTITION sales_2;
TABLE sales_lake;
ALTER TABLE sales ATTACH PARTITION sales_2 FOR VALUES IN (2);
CALL lake.refresh_mirrors('sales');
TABLE sales_lake ORDER BY 1, 2;

-- The policy keeps its time zone.
CREATE TABLE ticks (id int, at timestamp);
INSERT INTO ticks SELECT g, localtimestamp - (g + 0.5) * interval '1 hour' FROM generate_series(0, 47) g;
SELECT lake.mirror('ticks', 'tiering_rules'), lake.set_tiering('ticks', 'at', '24 hours', '40 hours', transparent => false);
SET timezone = 'Pacific/Kiritimati';
CALL lake.refresh_mirrors('ticks');
SELECT (SELECT count(*) FROM ticks), count(*) FROM ticks_lake;
SELECT time_zone FROM lake.mirrors WHERE source = 'ticks'::regclass;
SET timezone = 'UTC';

-- Each deletion by keep_lake can be undone, even after snapshot expiration.
SELECT * FROM lake.set_tiering('ticks', 'at', '24 hours', '30 hours', transparent => false);
CALL lake.refresh_mirrors('ticks');
CALL lake.refresh_mirrors('ticks');
SELECT FROM lake.expire_snapshots('ticks_lake', now() + '1 day');
SELECT max_reference_age_in_ms / 86400000 FROM lake.refs('ticks_lake') WHERE name <> 'main';
SELECT * FROM lake.set_tiering('ticks', 'at', '24 hours', reset => '{keep_lake}');
\set ECHO none
SELECT format('INSERT INTO ticks SELECT * FROM lake.at(NULL::ticks_lake, ref => %L) WHERE at < %L',
    name, split_part(name, '_', 4))
FROM lake.refs('ticks_lake') WHERE name LIKE 'keep_lake%' \gexec
\set ECHO all
CALL lake.refresh_mirrors('ticks');
SELECT (SELECT count(*) FROM ticks), count(*), count(DISTINCT id) FROM ticks_lake;

-- Cold rows can be used between a change of type and the next refresh.
CREATE TYPE part AS (a int);
ALTER TYPE part OWNER TO pg_monitor;
CREATE TABLE wide (id int PRIMARY KEY, at date, n int, r real, d numeric(3), s int, p part, ps part[]);
INSERT INTO wide VALUES (1, '2000-01-01', 1, 1, 1, 1, '(1)', '{(1),NULL}'), (2, '2000-01-01', 2, 2, 2, 2, NULL, NULL);
SELECT FROM lake.mirror('wide', 'tiering_rules') m, lake.set_tiering(m, 'at', transparent => false);
CALL lake.refresh_mirrors('wide');
ALTER TABLE wide ALTER s TYPE bool USING s = 1;
ANALYZE wide_lake;
SELECT FROM lake.set_tiering('wide', 'at', '1 day', transparent => false);
CALL lake.refresh_mirrors('wide');
ALTER TABLE wide ALTER n TYPE bigint, ALTER r TYPE float8, ALTER d TYPE numeric(20);
ANALYZE wide_lake;
BEGIN;
UPDATE wide_lake SET n = 1e10, r = 1e100, d = 1e19 WHERE id = 1;
ALTER TYPE part ADD ATTRIBUTE b text, ADD ATTRIBUTE c int[];
TABLE wide_lake ORDER BY id;
COMMIT;
TABLE wide_lake ORDER BY id;
CALL lake.refresh_mirrors('wide');
ALTER TYPE part ADD ATTRIBUTE d int;
ANALYZE wide_lake;
UPDATE wide_lake SET p.d = 4 WHERE id = 1;
CALL lake.refresh_mirrors('wide');
TABLE wide_lake ORDER BY id;

-- A cold row has no tableoid.
ALTER TABLE wide ADD origin oid GENERATED ALWAYS AS (tableoid) STORED;

-- Another writer's rollback is repaired, unless it has removed cold rows.
CREATE TABLE undone (id int PRIMARY KEY, at date);
INSERT INTO undone VALUES (1, '2000-01-01');
SELECT FROM lake.mirror('undone', 'tiering_rules') m, lake.set_tiering(m, 'at', '1 day', transparent => false);
CALL lake.refresh_mirrors('undone');
CREATE FOREIGN TABLE undoer () SERVER tiering_rules OPTIONS (namespace 'tiering_rules', "table" 'undone_lake');
SELECT snapshot_id AS early FROM lake.refs('undoer') \gset
INSERT INTO undone VALUES (2, '2999-01-01');
CALL lake.refresh_mirrors('undone');
SELECT FROM lake.set_current_snapshot('undoer', :early);
INSERT INTO undone VALUES (4, '2000-01-01');
CALL lake.refresh_mirrors('undone');
SELECT snapshot_id AS late FROM lake.refs('undoer') \gset
SELECT FROM lake.set_current_snapshot('undoer', :early);
SELECT sum(id) FROM undone_lake;
CALL lake.refresh_mirrors('undone');
SELECT FROM lake.set_current_snapshot('undoer', :late);
SELECT sum(id) FROM undone_lake;
DROP FOREIGN TABLE undoer;

-- Snapshot expiration does not hide that another writer has deleted a hot row.
CREATE TABLE words (word text PRIMARY KEY, at date);
INSERT INTO words VALUES ('a', '2000-01-01'), ('b', '2000-01-01');
SELECT FROM lake.mirror('words', 'tiering_rules');
CALL lake.refresh_mirrors('words');
CREATE FOREIGN TABLE other_words () SERVER tiering_rules OPTIONS ("table" 'words_lake');
DELETE FROM other_words WHERE word = 'a';
SELECT FROM lake.rewrite_data_files('words_lake', options => '{"rewrite-all": true}');
SELECT FROM lake.expire_snapshots('words_lake', now() + '1 day');
SELECT FROM lake.set_tiering('words', 'at', '1 day', transparent => false);
CALL lake.refresh_mirrors('words');
TABLE words_lake ORDER BY 1;

-- Neither another version nor a staged change can stand for the cold rows.
SELECT FROM lake.create_tag('words_lake', 'old');
ALTER TABLE words_lake OPTIONS (ref 'old');
SELECT FROM lake.set_properties('words_lake', '{"write.wap.enabled": "true"}');
SET lakefdw.wap_id = 'audit';
DELETE FROM words_lake;
RESET lakefdw.wap_id;

-- The old keys of several partitions are found when the key changes.
CREATE TABLE spread (v int, id int, at date, PRIMARY KEY (id, at)) PARTITION BY LIST (id);
CREATE TABLE spread_1 PARTITION OF spread FOR VALUES IN (1);
CREATE TABLE spread_2 PARTITION OF spread DEFAULT;
INSERT INTO spread VALUES (1, 1, '2001-01-01');
SELECT FROM lake.mirror('spread', 'tiering_rules') m, lake.set_tiering(m, 'at', '1 day', transparent => false);
CALL lake.refresh_mirrors('spread');
INSERT INTO spread VALUES (2, 2, '2000-01-01');
ALTER TABLE spread DROP CONSTRAINT spread_pkey;
TABLE spread_lake ORDER BY v;

-- Without a key, other engines can see a late row only once it has moved.
SELECT lake.set_tiering('spread', 'at', '900 years', transparent => false);
CALL lake.refresh_mirrors('spread');
SELECT v FROM lake.at(NULL::spread_lake, ref => 'main') ORDER BY v;
INSERT INTO spread VALUES (3, 3, '2000-01-01'), (4, 4, '2002-01-01');
SELECT lake.set_tiering('spread', 'at', reset => '{keep_local,keep_lake}');
CALL lake.refresh_mirrors('spread');
SELECT v, v IN (SELECT v FROM spread) AS is_hot FROM lake.at(NULL::spread_lake, ref => 'main') ORDER BY v;

-- A row is not lost if the writer that deleted it also expires the snapshots.
SET client_min_messages = warning;
\set VERBOSITY terse
CREATE TYPE color AS ENUM ('red');
CREATE DOMAIN amount AS int;
CREATE COLLATION bytes FROM "C";
CREATE TABLE kept (id int PRIMARY KEY, at date, c color DEFAULT 'red', n amount DEFAULT 1, s text COLLATE bytes);
INSERT INTO kept VALUES (1, '2000-01-01'), (2, '2000-01-01'), (3, '2999-01-01');
SELECT FROM lake.mirror('kept', 'tiering_rules');
CALL lake.refresh_mirrors('kept');
CREATE FOREIGN TABLE other_kept (id int) SERVER tiering_rules OPTIONS ("table" 'kept_lake');
DELETE FROM other_kept WHERE id = 1;
SELECT FROM lake.rewrite_data_files('other_kept', options => '{"rewrite-all": true}');
SELECT FROM lake.expire_snapshots('other_kept', now() + '1 day');
SELECT sum(id) FROM kept_lake;
SELECT FROM lake.set_tiering('kept', 'at', '1 day', transparent => false);
CALL lake.refresh_mirrors('kept');
SELECT sum(id) FROM kept_lake;

-- Our own expiration causes no new copy.
SELECT FROM lake.rewrite_data_files('kept_lake', options => '{"rewrite-all": true}');
SELECT FROM lake.expire_snapshots('kept_lake', now() + '1 day');
CALL lake.refresh_mirrors('kept');
SELECT operation FROM lake.snapshots('kept_lake');

-- Nor does that of routine maintenance.
SELECT FROM lake.set_properties('kept_lake',
    '{"history.expire.max-snapshot-age-ms": "0", "history.expire.min-snapshots-to-keep": "1"}');
SELECT FROM lake.rewrite_data_files('kept_lake', options => '{"rewrite-all": true}');
VACUUM kept_lake;
CALL lake.refresh_mirrors('kept');
SELECT operation FROM lake.snapshots('kept_lake');

-- A mirror cannot have triggers.
CREATE TRIGGER meddle AFTER UPDATE ON kept_lake EXECUTE FUNCTION touch();
INSERT INTO kept VALUES (4, '2000-01-01');
CALL lake.refresh_mirrors('kept');

-- USING can name the table, and also applies through a parent that has lake partitions.
ALTER TABLE kept ALTER n TYPE amount USING kept.n + tiering_rules.kept.id;
CREATE TABLE above (LIKE kept) PARTITION BY LIST (id);
ALTER TABLE above ATTACH PARTITION kept DEFAULT;
CREATE TABLE beside PARTITION OF above FOR VALUES IN (0);
SELECT FROM lake.archive_partition('beside', 'tiering_rules');
ALTER TABLE above ALTER n TYPE amount USING n * 10;
ALTER TABLE above DETACH PARTITION kept;
DROP TABLE above;

-- No cascade drops cold values.
DROP TYPE color CASCADE;
DROP COLLATION bytes CASCADE;
DROP DOMAIN amount CASCADE;
ALTER TABLE kept DROP c;
DROP TYPE color CASCADE;
TABLE kept_lake ORDER BY id;
ALTER TABLE kept_lake DROP c_dropped;
DROP TYPE color;

-- A migration is checked even if it has the settings of a dump.
UPDATE kept SET s = 'hot';
SET check_function_bodies = off;
SET row_security = off;
ALTER TABLE kept ALTER s SET NOT NULL;
ALTER TABLE kept DROP CONSTRAINT kept_pkey;
RESET row_security;
INSERT INTO kept VALUES (1, '2000-01-01');
SET row_security = off;
ALTER TABLE kept ADD PRIMARY KEY (id);
RESET check_function_bodies;
RESET row_security;
SELECT sum(id) FROM kept_lake;

-- A tiered table cannot have a key that would not be checked against its cold rows.
CREATE TABLE paths (id int NOT NULL, path int[] PRIMARY KEY, at date);
SELECT FROM lake.mirror('paths', 'tiering_rules');
SELECT FROM lake.set_tiering('paths', 'at', '1 day', transparent => false);
ALTER TABLE paths DROP CONSTRAINT paths_pkey;
SELECT FROM lake.set_tiering('paths', 'at', '1 day', transparent => false);
ALTER TABLE paths ADD PRIMARY KEY (path);
CREATE UNIQUE INDEX paths_index ON paths (path);
ALTER TABLE paths REPLICA IDENTITY USING INDEX paths_index;
ALTER TABLE paths ADD PRIMARY KEY (id);
ALTER TABLE paths ALTER id TYPE int[] USING ARRAY[id];
-- Nor can a migration with the settings of a dump give it one.
SET check_function_bodies = off;
SET row_security = off;
ALTER TABLE paths ALTER id TYPE int[] USING ARRAY[id];
ALTER TABLE paths DROP CONSTRAINT paths_pkey;
ALTER TABLE paths ADD PRIMARY KEY (path);
ALTER TABLE paths ADD other int[] PRIMARY KEY;
ALTER TABLE paths REPLICA IDENTITY USING INDEX paths_index;
RESET check_function_bodies;
RESET row_security;
-- If it is left with only such a key, it accepts no row that is as old as the cold ones.
CREATE UNIQUE INDEX paths_id ON paths (id);
ALTER TABLE paths REPLICA IDENTITY USING INDEX paths_id;
ALTER TABLE paths ADD PRIMARY KEY (path);
INSERT INTO paths VALUES (1, '{1}', '2020-01-01');
CALL lake.refresh_mirrors('paths');
DROP INDEX CONCURRENTLY paths_id;
INSERT INTO paths VALUES (1, '{1}', '2020-01-01');
INSERT INTO paths VALUES (1, '{1}', '2999-01-01');
UPDATE paths SET at = '2020-01-01';
ALTER TABLE paths DROP CONSTRAINT paths_pkey;
INSERT INTO paths VALUES (2, '{2}', '2020-01-01');
CALL lake.refresh_mirrors('paths');
SET check_function_bodies = off;
SET row_security = off;
ALTER TABLE ONLY paths ADD PRIMARY KEY (path);
RESET check_function_bodies;
RESET row_security;
SELECT * FROM paths_lake ORDER BY id, at;

-- A tiered table cannot get an inheritance child.
CREATE TABLE journal (id int, at date);
INSERT INTO journal VALUES (1, '2020-01-01');
SELECT lake.mirror('journal', 'tiering_rules'), lake.set_tiering('journal', 'at', '90 days', transparent => false);
CALL lake.refresh_mirrors('journal');
CREATE TABLE journal_child () INHERITS (journal);
CREATE TABLE journal_child (LIKE journal);
ALTER TABLE journal_child INHERIT journal;

-- The last refresh also writes the late rows that have no key.
INSERT INTO journal VALUES (2, '2019-01-01'), (3, NULL), (4, '2999-01-01');
SELECT lake.drop_mirror('journal');
SELECT * FROM journal_lake ORDER BY id;

-- A deleted row does not return when the source is dropped.
CREATE TABLE retired (id int PRIMARY KEY, at date);
INSERT INTO retired VALUES (1, '2020-01-01'), (2, '2999-01-01');
SELECT lake.mirror('retired', 'tiering_rules'), lake.set_tiering('retired', 'at', '90 days', transparent => false);
CALL lake.refresh_mirrors('retired');
DELETE FROM retired;
DROP TABLE retired;
SELECT * FROM retired_lake ORDER BY id;

-- A cascade cannot take a source's queued rows with it.
CREATE TYPE entry AS (id int, at date);
CREATE TABLE entries OF entry;
SELECT lake.mirror('entries', 'tiering_rules'), lake.set_tiering('entries', 'at', '90 days', transparent => false);
INSERT INTO entries VALUES (1, '2020-01-01');
DROP TYPE entry CASCADE;
ALTER TABLE entries NOT OF;
CREATE SCHEMA tiering_rules_parent CREATE TABLE all_entries (id int, at date) PARTITION BY LIST (id);
ALTER TABLE tiering_rules_parent.all_entries ATTACH PARTITION entries DEFAULT;
DROP SCHEMA tiering_rules_parent CASCADE;
SELECT * FROM entries_lake;

-- Another writer's changes of hot rows are undone before the source is dropped.
CREATE TABLE shared (id int PRIMARY KEY, at date);
INSERT INTO shared VALUES (1, '2020-01-01'), (2, '2020-01-02'), (3, '2999-01-01');
SELECT lake.mirror('shared', 'tiering_rules'), lake.set_tiering('shared', 'at', '90 days', transparent => false);
CALL lake.refresh_mirrors('shared');
CREATE FOREIGN TABLE shared_writer () SERVER tiering_rules OPTIONS (table 'shared_lake');
DELETE FROM shared_writer WHERE id > 1;
DROP FOREIGN TABLE shared_writer;
DROP TABLE shared;
SELECT * FROM shared_lake ORDER BY id;

-- A change of type gives cold rows the same values as hot ones.
CREATE TABLE prices (at date, n int DEFAULT 5, half numeric(5, 0) GENERATED ALWAYS AS (n / 2.0) STORED,
    code char(3) DEFAULT 'a', codes char(3)[] DEFAULT '{a}', rates numeric(5, 2)[] DEFAULT '{1.5}');
INSERT INTO prices VALUES ('2020-01-01'), ('2999-01-01');
SELECT lake.mirror('prices', 'tiering_rules'), lake.set_tiering('prices', 'at', '90 days', transparent => false);
CALL lake.refresh_mirrors('prices');
ALTER TABLE prices ALTER half TYPE numeric(5, 2), ALTER code TYPE bpchar, ALTER codes TYPE bpchar[];
ALTER TABLE prices ALTER rates TYPE numeric[];
CALL lake.refresh_mirrors('prices');
SELECT * FROM prices_lake ORDER BY at;

-- USING means the same for cold rows, and its result is checked there.
CREATE DOMAIN cents AS int;
CREATE FUNCTION amount(cents) RETURNS int STRICT LANGUAGE internal AS 'int4um';
CREATE FUNCTION amount(int) RETURNS int RETURN $1;
ALTER TABLE prices ADD fee cents NOT NULL DEFAULT 300;
ALTER TABLE prices ALTER fee TYPE int USING amount(prices.fee);
ALTER TABLE prices ALTER fee TYPE int USING CASE WHEN at > '2021-01-01' THEN fee END;
ALTER TABLE prices ALTER fee TYPE int USING tableoid;
SELECT at, fee FROM prices_lake ORDER BY at;

-- Even a wider type can give a virtual column other values.
DO $$
BEGIN
  IF current_setting('server_version_num')::int >= 180000 THEN
    EXECUTE 'ALTER TABLE prices ADD third real GENERATED ALWAYS AS (n / 3.0) VIRTUAL';
    ALTER TABLE prices ALTER third TYPE float8;
    ASSERT (SELECT count(*) FROM prices JOIN prices_lake USING (third)) = 2;
  END IF;
END $$;

-- SET EXPRESSION recomputes a column even if the expression is the same, or only a partition's.
CREATE FUNCTION tax(n int) RETURNS int IMMUTABLE RETURN n;
CREATE TABLE bills (at date, n int, tax int GENERATED ALWAYS AS (tax(n)) STORED) PARTITION BY RANGE (at);
CREATE TABLE bills_rest PARTITION OF bills DEFAULT;
CREATE INDEX ON bills_rest (tax, n);
SET lakefdw.default_server = tiering_rules;
CREATE TABLE lake_bills (LIKE bills INCLUDING GENERATED) USING iceberg;
INSERT INTO bills VALUES ('2020-01-01', 1), ('2999-01-01', 2);
INSERT INTO lake_bills SELECT at, n FROM bills;
SELECT lake.mirror('bills', 'tiering_rules'), lake.set_tiering('bills', 'at', '90 days', transparent => false);
CALL lake.refresh_mirrors('bills');
CREATE OR REPLACE FUNCTION tax(n int) RETURNS int IMMUTABLE RETURN n * 10;
DO $$
BEGIN
  IF current_setting('server_version_num')::int < 170000 THEN
    RETURN;
  END IF;
  EXECUTE 'ALTER TABLE lake_bills ALTER tax SET EXPRESSION AS (tax(n))';
  ASSERT (SELECT sum(tax) FROM lake_bills) = 30;
  BEGIN
    EXECUTE 'ALTER TABLE bills ALTER tax SET EXPRESSION AS (tax(n))';
    ASSERT false, 'a user-defined function has run for cold rows';
  EXCEPTION WHEN insufficient_privilege THEN
  END;
  EXECUTE 'ALTER TABLE bills ALTER tax SET EXPRESSION AS (n * 10)';
  ASSERT (SELECT sum(tax) FROM bills_lake) = 30;
  BEGIN
    EXECUTE 'ALTER TABLE ONLY bills ALTER tax SET EXPRESSION AS (-n)';
  EXCEPTION WHEN feature_not_supported THEN
  END;
  ASSERT (SELECT sum(tax) FROM bills_lake) = 30;
  BEGIN
    EXECUTE 'ALTER TABLE bills_rest ALTER tax SET EXPRESSION AS (-n)';
    ASSERT false;
  EXCEPTION WHEN feature_not_supported THEN
  END;
END $$;
SELECT lake.stop_tiering('bills');
CALL lake.refresh_mirrors('bills');
DO $$
BEGIN
  IF current_setting('server_version_num')::int >= 170000 THEN
    EXECUTE 'ALTER TABLE bills_rest ALTER tax SET EXPRESSION AS (-n)';
    ASSERT (SELECT sum(tax) FROM bills_lake) = -3;
  END IF;
END $$;

DROP SCHEMA tiering_rules CASCADE;
DELETE FROM lake.deletion_queue WHERE server = 'tiering_rules';
DROP SERVER tiering_rules;

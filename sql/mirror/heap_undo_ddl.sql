-- The history of ordinary tables follows TRUNCATE, DDL, partitions and tiering, or says where it cannot.
\getenv work LAKE_WORK
\set here :work '/undo_ddl'
\set VERBOSITY sqlstate
CREATE SERVER undo_ddl FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'undo_ddl');
CREATE ROLE regress_undo_ddl;
GRANT USAGE ON FOREIGN SERVER undo_ddl TO regress_undo_ddl;
CREATE SCHEMA app AUTHORIZATION regress_undo_ddl;
SET ROLE regress_undo_ddl;
SET search_path = app;
SET client_min_messages = warning;

-- mark() copies a table, and wrong() counts the copies that its history does not reproduce in their columns.
CREATE TEMP TABLE marks (rel regclass, at timestamptz, rows jsonb[]);
CREATE FUNCTION mark(rel regclass) RETURNS void LANGUAGE plpgsql AS $$ BEGIN
  EXECUTE format('INSERT INTO marks SELECT %L, clock_timestamp(), ARRAY(SELECT to_jsonb(t) FROM %1$s t ORDER BY id)', rel);
END $$;
CREATE FUNCTION wrong(rel regclass, OUT marks int, OUT wrong int) LANGUAGE plpgsql AS $$
DECLARE
  m record;
  past jsonb[];
BEGIN
  marks = 0;
  wrong = 0;
  FOR m IN SELECT * FROM marks WHERE marks.rel = wrong.rel LOOP
    EXECUTE format('SELECT ARRAY(SELECT to_jsonb(t) FROM lake.at(NULL::%s, as_of => $1) t ORDER BY id)', rel) INTO past USING m.at;
    marks = marks + 1;
    wrong = wrong + (EXISTS (SELECT FROM unnest(m.rows, past) r (a, b) WHERE a IS NULL OR b IS NULL OR
      EXISTS (SELECT FROM jsonb_each(a) e WHERE b -> key <> value)))::int;
  END LOOP;
END $$;
CREATE FUNCTION keep(rel regclass) RETURNS void
  BEGIN ATOMIC SELECT lake.keep_history(lake.mirror(rel, 'undo_ddl'), '5 days'); END;
CREATE FUNCTION last_id() RETURNS bigint RETURN (SELECT id FROM lake.transactions('app') ORDER BY committed_at DESC LIMIT 1);
CREATE FUNCTION obstacle(rel regclass, at timestamptz) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  detail text;
BEGIN
  EXECUTE format('SELECT count(*) FROM lake.at(NULL::%s, as_of => $1)', rel) USING at;
  RETURN NULL;
EXCEPTION WHEN OTHERS THEN
  GET STACKED DIAGNOSTICS detail = PG_EXCEPTION_DETAIL;
  RETURN SQLSTATE || ' ' || detail;
END $$;

-- TRUNCATE before the first copy, with queued rows, twice between refreshes, and within a transaction
CREATE TABLE forms (id serial PRIMARY KEY, body text, n int);
INSERT INTO forms (body) SELECT 'first ' || g FROM generate_series(1, 5) g;
SELECT FROM keep('forms');
SELECT FROM mark('forms');
TRUNCATE forms;
INSERT INTO forms (body) SELECT repeat('long', 1000 * (g % 3)) || g FROM generate_series(1, 50) g;
CALL lake.refresh_mirrors();
UPDATE forms SET n = 1 WHERE id = 10;
DELETE FROM forms WHERE id = 11;
INSERT INTO forms (body) VALUES ('queued');
SELECT FROM mark('forms');
TRUNCATE forms RESTART IDENTITY;
SELECT last_id() AS truncate \gset
SELECT FROM mark('forms');
INSERT INTO forms VALUES (12, 'again');
SELECT FROM mark('forms');
BEGIN;
UPDATE forms SET n = 2;
TRUNCATE forms;
INSERT INTO forms VALUES (12, 'twice'), (100, 'new');
COMMIT;
SELECT * FROM wrong('forms');
CALL lake.refresh_mirrors();
RESET ROLE;
SELECT FROM lake.expire_snapshots('forms_lake', older_than => now());
SET ROLE regress_undo_ddl;
SELECT * FROM wrong('forms');
SELECT rows_removed FROM lake.transactions('app') WHERE id = :truncate;
SELECT rows_added, conflicts FROM lake.revert_transactions(ARRAY[:truncate], 'skip');
INSERT INTO forms (body) VALUES ('next') RETURNING id;

-- Columns are added, renamed, widened and dropped.
SELECT FROM mark('forms');
DELETE FROM forms WHERE id = 20;
SELECT last_id() AS delete \gset
UPDATE forms SET n = -70000 WHERE id = 21;
ALTER TABLE forms ADD plain text, ADD filled int NOT NULL DEFAULT 7;
ALTER TABLE forms ALTER filled DROP DEFAULT, ADD drawn bigserial;
ALTER TABLE forms ALTER id TYPE bigint, ALTER n TYPE bigint;
SELECT FROM mark('forms');
UPDATE forms SET plain = 'p', filled = 8, n = 5000000000 WHERE id = 21;
ALTER TABLE forms RENAME body TO content;
CALL lake.refresh_mirrors();
SELECT * FROM wrong('forms');
ALTER TABLE forms DROP content;
SELECT * FROM wrong('forms');
SELECT rows_added FROM lake.revert_transactions(ARRAY[:delete]);
SELECT id, plain, filled, drawn IS NOT NULL FROM forms WHERE id = 20;

-- Obstacles
SELECT now() AS time \gset
ALTER TABLE forms ALTER n TYPE text;
SELECT obstacle('forms', :'time'), obstacle('forms', now());
CALL lake.refresh_mirrors();
SELECT obstacle('forms', :'time'), history_since > :'time' FROM lake.mirrors WHERE source = 'forms'::regclass;
SELECT FROM lake.revert_transactions(ARRAY[:truncate]);
SELECT now() AS time \gset
ALTER TABLE forms DROP CONSTRAINT forms_pkey;
SELECT obstacle('forms', now());
ALTER TABLE forms ADD PRIMARY KEY (id, filled);
SELECT obstacle('forms', :'time'), obstacle('forms', now());
ALTER TABLE forms_lake DROP plain;
SELECT now() AS time \gset
UPDATE forms SET plain = 'secret' WHERE id = 30;
SELECT obstacle('forms', :'time');
UPDATE forms SET plain = 'other' WHERE id = 30;
SELECT obstacle('forms', :'time');
CREATE TABLE child () INHERITS (forms);
SELECT obstacle('forms', now());
DROP TABLE child;
CALL lake.refresh_mirrors();
SELECT obstacle('forms', :'time'), obstacle('forms', now());

-- Partitions are truncated, dropped, detached and attached, and rows move between them.
CREATE TABLE parts (id int, region int, v text, PRIMARY KEY (id, region)) PARTITION BY LIST (region);
CREATE TABLE parts_1 PARTITION OF parts FOR VALUES IN (1);
CREATE TABLE parts_2 (v text, region int NOT NULL, id int NOT NULL);
ALTER TABLE parts ATTACH PARTITION parts_2 FOR VALUES IN (2);
CREATE TABLE parts_3 PARTITION OF parts FOR VALUES IN (3) PARTITION BY HASH (id);
CREATE TABLE parts_3a PARTITION OF parts_3 FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE parts_3b PARTITION OF parts_3 FOR VALUES WITH (MODULUS 2, REMAINDER 1);
CREATE TABLE parts_4 PARTITION OF parts FOR VALUES IN (4);
INSERT INTO parts SELECT g, g % 4 + 1, 'v' || g FROM generate_series(1, 40) g;
SELECT FROM keep('parts');
CALL lake.refresh_mirrors();
SELECT now() AS time \gset
SELECT FROM mark('parts');
UPDATE parts SET region = 2, v = 'moved' WHERE id IN (4, 8);
UPDATE parts SET v = 'changed' WHERE id < 12;
SELECT FROM mark('parts');
TRUNCATE parts_1, parts_3a;
SELECT FROM mark('parts');
CALL lake.refresh_mirrors();
INSERT INTO parts VALUES (50, 1, 'new');
ALTER TABLE parts DETACH PARTITION parts_2 CONCURRENTLY;
UPDATE parts_2 SET v = 'outside';
SELECT FROM mark('parts');
DROP TABLE parts_4;
SELECT FROM mark('parts');
ALTER TABLE parts ATTACH PARTITION parts_2 FOR VALUES IN (2);
SELECT FROM mark('parts');
SELECT * FROM wrong('parts');
CALL lake.refresh_mirrors();
TRUNCATE parts_1, parts;
SELECT * FROM wrong('parts');
CALL lake.refresh_mirrors();
SELECT * FROM wrong('parts');
SELECT FROM lake.rollback_to_timestamp('parts', :'time');
CREATE TABLE parts_4 PARTITION OF parts FOR VALUES IN (4);
SELECT FROM lake.rollback_to_timestamp('parts', :'time');
SELECT count(*), count(*) FILTER (WHERE v = 'v' || id AND region = id % 4 + 1) FROM parts;

-- Cold rows are read, recalled and restored.  Changes that bypass the history are refused or cut it.
CREATE TABLE visits (id int PRIMARY KEY, at date NOT NULL, page text UNIQUE);
INSERT INTO visits SELECT g, current_date - 10 * g, 'p' || g FROM generate_series(1, 30) g;
SELECT FROM keep('visits');
CALL lake.refresh_mirrors();
SELECT FROM mark('visits');
SELECT FROM lake.set_tiering('visits', 'at', '95 days', transparent => false);
SELECT FROM lake.set_tiering('visits', 'at', '95 days');
CALL lake.refresh_mirrors();
SELECT * FROM lake.tier_counts('visits');
DELETE FROM visits_lake WHERE id = 30;
UPDATE visits SET page = 'bad' || id WHERE id % 5 = 0;
SELECT last_id() AS update \gset
DELETE FROM visits WHERE id IN (1, 21);
SELECT last_id() AS delete \gset
SELECT FROM mark('visits');
CALL lake.refresh_mirrors();
SELECT * FROM lake.tier_counts('visits');
SELECT * FROM wrong('visits');
SELECT rows_added, rows_removed FROM lake.revert_transactions(ARRAY[:update, :delete]);
SELECT count(*), count(*) FILTER (WHERE page = 'p' || id) FROM visits;
CALL lake.refresh_mirrors();
SELECT FROM mark('visits');
TRUNCATE visits;
SELECT last_id() AS truncate \gset
SELECT * FROM wrong('visits');
CALL lake.refresh_mirrors();
SELECT rows_added FROM lake.revert_transactions(ARRAY[:truncate]);
CALL lake.refresh_mirrors();
SELECT * FROM wrong('visits');
SELECT now() AS time \gset
SELECT FROM lake.set_tiering('visits', keep_lake => '200 days');
CALL lake.refresh_mirrors();
SELECT obstacle('visits', :'time');

-- The log goes with its last table, and ends the histories if it goes first.
DROP TABLE forms, parts;
DROP TABLE lake_history;
SELECT history FROM lake.mirrors WHERE source = 'visits'::regclass;
SELECT FROM lake.keep_history('visits', '1 day');
DROP TABLE visits;
SELECT to_regclass('lake_history');

RESET ROLE;
SELECT (SELECT count(*) FROM lake_private.histories), (SELECT count(*) FROM lake_private.history_entries);
DROP TABLE marks;
DROP SCHEMA app CASCADE;
DROP SERVER undo_ddl;
DROP ROLE regress_undo_ddl;

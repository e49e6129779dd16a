-- Reverts, cherry-picks and merges of tables with a key work by column.
\getenv srcdir PG_ABS_SRCDIR
\set test merge_columns
\i :srcdir/sql/include/undo.psql
CREATE PROCEDURE compact(rel regclass) LANGUAGE sql
  AS $$SELECT lake.rewrite_data_files(rel, options => '{"rewrite-all": true}')$$;

-- Each kind of conflict, and each resolution
CREATE TABLE t (id int PRIMARY KEY, a int, b int, stamp int,
  total int GENERATED ALWAYS AS (a + b) STORED) USING iceberg;
INSERT INTO t SELECT g, 1, 1, 0 FROM generate_series(1, 7) g;
BEGIN;
UPDATE t SET a = 0, stamp = 1 WHERE id <= 5;
DELETE FROM t WHERE id > 5;
INSERT INTO t SELECT g, 0, 0, 1 FROM generate_series(8, 11) g;
COMMIT;
SELECT head('t') AS bad \gset
BEGIN;
UPDATE t SET b = 5 WHERE id IN (2, 9);
UPDATE t SET b = 5, stamp = 2 WHERE id = 3;
UPDATE t SET a = 1, stamp = 0 WHERE id = 4;
DELETE FROM t WHERE id IN (5, 10, 11);
INSERT INTO t VALUES (6, 1, 1, 0), (7, 7, 7, 7), (11, 0, 0, 1);
COMMIT;
CALL compact('t');
SELECT * FROM lake.conflicts(NULL::t, revert => :bad);
SET client_min_messages = warning;
SELECT action, try(format('SELECT lake.revert_snapshot(''t'', %s, on_conflict => %L);
  SELECT string_agg(t::text, '' '' ORDER BY id) || '' and '' ||
    (SELECT count(*) FROM lake.conflicts(NULL::t, revert => %1$s)) FROM t', :bad, action))
FROM unnest('{error,skip,overwrite,match,NULL,other}'::text[]) action;

-- A combined row must satisfy the constraints.
SELECT try(format('ALTER TABLE t ADD CHECK (total <> 6);
  SELECT lake.revert_snapshot(''t'', %s, on_conflict => ''skip'')', :bad));
SELECT :outcome FROM lake.revert_snapshot('t', :bad, on_conflict => 'skip');

-- A ref passes over maintenance.
CALL compact('t');
SELECT :outcome FROM lake.revert_snapshot('t', ref => 'main');

-- That has undone the revert, so another resolution can be tried.
SELECT :outcome FROM lake.revert_snapshot('t', :bad, on_conflict => 'overwrite');

-- Without a key of that time, an updated row would get another id.
CREATE TABLE numbered USING iceberg AS SELECT 1 AS v;
UPDATE numbered SET v = 0;
SELECT head('numbered') AS bad \gset
ALTER TABLE numbered ADD id serial;
SELECT try(format('%s; SELECT lake.revert_snapshot(''numbered'', %s)', setup, :bad))
FROM unnest(ARRAY['', 'ALTER TABLE numbered ADD PRIMARY KEY (id)']) setup;

-- Nor does such a key show whether an earlier revert has left a row behind.
CREATE TABLE twice USING iceberg AS SELECT generate_series(1, 2) AS v;
DELETE FROM twice;
SELECT head('twice') AS bad \gset
SELECT current_snapshot_id AS revert FROM lake.revert_snapshot('twice', :bad) \gset
UPDATE twice SET v = 1 WHERE v = 1;
SELECT conflicts FROM lake.revert_snapshot('twice', :revert, on_conflict => 'skip');
ALTER TABLE twice ADD id serial;
ALTER TABLE twice ADD PRIMARY KEY (id);
SELECT try(format('SELECT lake.revert_snapshot(''twice'', %s)', :bad));

-- Combining columns can change a generated key.
CREATE TABLE derived (a int, b int, k int GENERATED ALWAYS AS (coalesce(a, b)) STORED PRIMARY KEY) USING iceberg;
INSERT INTO derived VALUES (1, 1), (2, 1);
UPDATE derived SET b = 2 WHERE k = 2;
SELECT head('derived') AS bad \gset
UPDATE derived SET a = NULL WHERE k = 2;
SELECT try(format('SELECT lake.revert_snapshot(''derived'', %s)', :bad));

-- Columns that were added since are kept, or get their defaults.
CREATE TABLE grown (id int PRIMARY KEY, v int) USING iceberg;
INSERT INTO grown VALUES (1, 1), (2, 2);
BEGIN;
UPDATE grown SET v = 0;
DELETE FROM grown WHERE id = 2;
INSERT INTO grown VALUES (3, 0);
COMMIT;
SELECT head('grown') AS bad \gset
ALTER TABLE grown ADD fixed text NOT NULL DEFAULT 'x', ADD n serial, ADD plain int;
ALTER TABLE grown ALTER plain SET DEFAULT 9, ADD twice int GENERATED ALWAYS AS (v * 2) STORED;
SELECT n AS first_n FROM grown WHERE id = 1 \gset
SELECT try(format('SELECT lake.revert_snapshot(''grown'', %s, through => %s);
  SELECT string_agg((id, v, fixed, nullif(n, %s), plain, twice)::text, '' '' ORDER BY id) FROM grown',
  :bad, last, :first_n))
FROM unnest(ARRAY[:bad, head('grown')]) last;

-- Values of any type, a composite key, a moving partition, and row ids
CREATE TYPE pair AS (x int, y text[]);
CREATE TABLE typed (k text, n numeric(20, 2), f float8, p pair, l int[], j jsonb, part bool,
  PRIMARY KEY (k, n)) USING iceberg WITH (format_version = 3, partition_by = 'part');
INSERT INTO typed VALUES ('', 1, 'NaN', (1, '{a,NULL}'), '{}', '1', false), ('b', 1, 0, NULL, NULL, NULL, NULL);
SELECT FROM lake.create_branch('typed', 'b');
UPDATE typed SET f = -f, l = '{1,NULL}';
SET lakefdw.branch = b;
UPDATE typed SET p.x = 2, j = '{"a": []}', part = true, f = CASE k WHEN '' THEN 1 ELSE f END;
UPDATE typed SET l = '{2}' WHERE k = 'b';
RESET lakefdw.branch;
SELECT :outcome FROM lake.merge_branch('typed', 'b', on_conflict => 'overwrite');
SELECT * FROM typed WHERE part ORDER BY k;
SELECT (current).l, (incoming).l FROM lake.conflicts(NULL::typed, merge => 'b');

-- A repeated key does not keep the other rows from merging.
CREATE TABLE lax (id int PRIMARY KEY, a int, b int) USING iceberg WITH (enforce_key = false);
INSERT INTO lax VALUES (1, 1, 1), (2, 1, 1), (2, 2, 2), (3, 1, 1);
BEGIN;
UPDATE lax SET a = 0 WHERE id < 3;
INSERT INTO lax VALUES (3, 1, 1);
COMMIT;
SELECT head('lax') AS bad \gset
UPDATE lax SET b = 5 WHERE id = 1;
CALL compact('lax');
SELECT :outcome FROM lake.revert_snapshot('lax', :bad);
SELECT string_agg(lax::text, ' ' ORDER BY lax) FROM lax;

-- Skipping the update of a repeated key keeps the old row.
SELECT FROM lake.create_branch('lax', 'b');
SET lakefdw.branch = b;
UPDATE lax SET a = 7 WHERE id = 3;
RESET lakefdw.branch;
INSERT INTO lax VALUES (3, 2, 2);
SELECT :outcome FROM lake.merge_branch('lax', 'b', on_conflict => 'skip');

-- In any of several runs, a restored row does not overwrite another with its key.
SELECT clock_timestamp() AS start \gset
INSERT INTO lax SELECT 4, 1, 1 FROM pg_sleep(0.01);
GRANT USAGE ON SCHEMA merge_columns TO pg_monitor;
GRANT INSERT ON lax TO pg_monitor;
SET SESSION AUTHORIZATION pg_monitor;
INSERT INTO lax VALUES (5, 1, 1), (5, 2, 2);
RESET SESSION AUTHORIZATION;
DELETE FROM lax WHERE id = 5 AND a = 1;
SELECT :outcome FROM lake.revert_snapshot('lax', since => :'start', committed_by => session_user,
  on_conflict => 'overwrite');
SELECT string_agg(lax::text, ' ' ORDER BY lax) FROM lax WHERE id >= 3;

-- Without a key, two versions of a row can come back, but not with the same id.
CREATE TABLE keyless USING iceberg WITH (format_version = 3) AS SELECT 1 AS v;
UPDATE keyless SET v = 2;
SELECT head('keyless') AS bad \gset
DELETE FROM keyless;
SELECT rows_added FROM unnest(ARRAY[:bad, head('keyless')]) id,
  lake.revert_snapshot('keyless', id, on_conflict => 'overwrite');
ALTER TABLE keyless ADD _row_id bigint;
SELECT count(DISTINCT _row_id) FROM keyless;

-- More rows than fit in memory
CREATE TABLE big (id text PRIMARY KEY, a int, b int) USING iceberg;
INSERT INTO big SELECT md5(g::text), g, 0 FROM generate_series(1, 30000) g;
UPDATE big SET a = -1;
SELECT head('big') AS bad \gset
UPDATE big SET b = 1 WHERE id < 'c';
SET lakefdw.write_memory = '1MB';
SELECT :outcome FROM lake.revert_snapshot('big', :bad);
SELECT count(*) FROM big WHERE id = md5(a::text) AND b = (id < 'c')::int;

DROP SCHEMA merge_columns CASCADE;
DROP SERVER merge_columns;

-- Rows that return to main get the values of the columns that have been added since.
\getenv srcdir PG_ABS_SRCDIR
\set test refill
\i :srcdir/sql/include/undo.psql
\set VERBOSITY terse
CREATE FUNCTION rows(rel regclass) RETURNS text
  RETURN try(format('SELECT string_agg(t::text, '' '' ORDER BY t) FROM %s t', rel));

-- A migration adds columns as an ORM does.  The twin gets it without the bad statements.
CREATE TABLE twin (id int PRIMARY KEY, units int);
CREATE TABLE keyed (LIKE twin INCLUDING ALL) USING iceberg;
CREATE TABLE keyless (id int, units int) USING iceberg WITH (partition_by = 'bucket(2, id)');
CREATE TABLE lineage (id int, units int) USING iceberg WITH (format_version = 3);
CREATE TABLE delta (id int, units int) USING delta;
CREATE VIEW lakes AS SELECT unnest('{keyed, keyless, lineage, delta}'::text[]) AS name;
CREATE VIEW everything AS TABLE lakes UNION ALL SELECT 'twin';
CREATE VIEW differences AS SELECT name, rows(name::regclass) FROM lakes WHERE rows(name::regclass) <> rows('twin');
\set ECHO errors
SELECT format('INSERT INTO %s SELECT i, i FROM generate_series(1, 4) i', name) FROM everything \gexec
SELECT format('DELETE FROM %s WHERE id = 4', name) FROM everything \gexec
CREATE TABLE marks AS SELECT name, head(name::regclass) AS good, 0::bigint AS early, 0::bigint AS late FROM lakes;
SELECT format('INSERT INTO %s VALUES (5, 5)', name) FROM lakes \gexec
UPDATE marks SET early = head(name::regclass);
SELECT format($$ALTER TABLE %s ADD currency varchar(3) NOT NULL DEFAULT 'EUR',
  ADD total int GENERATED ALWAYS AS (units * 10) STORED, ADD note text$$, name) FROM everything \gexec
SELECT format('ALTER TABLE %s ALTER currency DROP DEFAULT', name) FROM everything \gexec
SELECT format('UPDATE %s SET units = 0', name) FROM lakes \gexec
SELECT format($$INSERT INTO %s VALUES (6, 6, 'USD')$$, name) FROM lakes \gexec
UPDATE marks SET late = head(name::regclass);
\set ECHO all
SELECT format('SELECT FROM lake.rollback_to_snapshot(%L, (SELECT good FROM marks WHERE name = %1$L))', name) FROM lakes \gexec
SELECT rows('twin');
TABLE differences;

-- The good commits from before and after the migration can be picked.
SELECT format('SELECT FROM lake.cherrypick_snapshot(%L, (SELECT early FROM marks WHERE name = %1$L))', name) FROM lakes \gexec
SELECT format('SELECT FROM lake.cherrypick_snapshot(%L, (SELECT late FROM marks WHERE name = %1$L))', name) FROM lakes \gexec
INSERT INTO twin VALUES (5, 5, 'EUR'), (6, 6, 'USD');
TABLE differences;

-- A branch of the earlier rows is filled too.  It can be merged, or become main.
SELECT FROM lake.create_branch('keyed', 'repair', (SELECT good FROM marks WHERE name = 'keyed'));
SET lakefdw.branch = 'repair';
SELECT rows('keyed');
UPDATE keyed SET units = units WHERE id = 1;
INSERT INTO keyed VALUES (5, 5, 'EUR'), (6, 6, 'USD');
RESET lakefdw.branch;
SELECT try($$SELECT lake.merge_branch('keyed', 'repair'); SELECT rows('keyed') = rows('twin')$$);
SELECT FROM lake.set_current_snapshot('keyed', ref => 'repair');
TABLE differences;

SELECT FROM lake.create_branch('keyless', 'repair', (SELECT good FROM marks WHERE name = 'keyless'));
SET lakefdw.branch = 'repair';
INSERT INTO keyless VALUES (7, 7, 'USD');
SELECT rows('keyless');
RESET lakefdw.branch;
SELECT try($$SELECT lake.merge_branch('keyless', 'repair'); SELECT rows('keyless')$$);
SELECT lake.drop_branch('keyless', 'repair');

-- A volatile default gives each row a value, and a snapshot that has the columns is not rewritten.
SELECT head('keyless') AS before \gset
ALTER TABLE keyless ADD token uuid DEFAULT gen_random_uuid();
SELECT head('keyless') AS filled \gset
SELECT current_snapshot_id <> :before FROM lake.rollback_to_snapshot('keyless', :before);
SELECT count(*), count(DISTINCT token) FROM keyless;
SELECT current_snapshot_id = :filled FROM lake.set_current_snapshot('keyless', :filled);

-- A branch for a repair can be created at rows that are no longer valid.
CREATE TABLE gaps (id int, units int) USING iceberg;
INSERT INTO gaps VALUES (1, NULL), (2, 0), (3, 3);
SELECT head('gaps') AS invalid \gset
DELETE FROM gaps WHERE id < 3;
ALTER TABLE gaps ALTER units SET NOT NULL;
ALTER TABLE gaps ADD currency text DEFAULT 'EUR';
BEGIN;
SELECT FROM lake.create_branch('gaps', 'repair', :invalid);
SET LOCAL lakefdw.branch = 'repair';
SELECT rows('gaps');
UPDATE gaps SET units = 1 WHERE id = 1;
RESET lakefdw.branch;
SELECT FROM lake.set_current_snapshot('gaps', ref => 'repair');
SELECT rows('gaps');
ROLLBACK;

-- If a column cannot be computed, it has to be dropped until the rows have been corrected.
ALTER TABLE gaps ADD share int GENERATED ALWAYS AS (6 / units) STORED;
SELECT FROM lake.create_branch('gaps', 'repair', :invalid);
\echo :LAST_ERROR_SQLSTATE
SELECT FROM lake.create_tag('gaps', 'invalid', :invalid);
ALTER TABLE gaps DROP share;
SELECT FROM lake.create_branch('gaps', 'repair', :invalid);
SET lakefdw.branch = 'repair';
UPDATE gaps SET units = id WHERE id < 3;
RESET lakefdw.branch;
SELECT FROM lake.set_current_snapshot('gaps', ref => 'repair');
ALTER TABLE gaps ADD share int GENERATED ALWAYS AS (6 / units) STORED;
SELECT rows('gaps');

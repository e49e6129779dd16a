-- Every name of a transparent table covers its cold rows: ONLY, a partition's, COPY and TRUNCATE.
\getenv srcdir PG_ABS_SRCDIR
\set test transparent_names
\set ECHO none
\i :srcdir/sql/include/transparent.psql
\set ECHO all

-- A tree with each kind of partition.  One leaf has its columns in another order.
CREATE FUNCTION create_tree() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  CREATE TABLE tree (id int, tenant int, at date, note text, PRIMARY KEY (id, tenant)) PARTITION BY LIST (tenant);
  CREATE TABLE zero (note text, gone int, at date, tenant int NOT NULL, id int NOT NULL);
  ALTER TABLE zero DROP gone;
  ALTER TABLE tree ATTACH PARTITION zero FOR VALUES IN (0);
  CREATE TABLE one PARTITION OF tree FOR VALUES IN (1) PARTITION BY HASH (id);
  CREATE TABLE one_a PARTITION OF one FOR VALUES WITH (MODULUS 2, REMAINDER 0);
  CREATE TABLE one_b PARTITION OF one FOR VALUES WITH (MODULUS 2, REMAINDER 1);
  CREATE TABLE rest PARTITION OF tree DEFAULT;
  INSERT INTO tree SELECT id, tenant, at, code FROM events;
END $$;
SELECT create_tree();
SET search_path = :twin, :test;
SELECT create_tree();
SET search_path = :test;
SELECT FROM lake.mirror('tree', :'test'), lake.set_tiering('tree', 'at', '90 days');
CALL lake.refresh_mirrors('tree');
SELECT * FROM lake.tier_counts('tree');

SELECT name, array_agg(DISTINCT same(replace(statement, '%', name)))
FROM unnest('{tree, zero, ONLY zero, one, ONLY one, one_a, one_b, rest, ONLY tree}'::text[]) name,
  unnest(ARRAY['SELECT * FROM %', 'SELECT t FROM % t', 'SELECT count(*) FROM %', 'SELECT * FROM % WHERE id = 39',
    'SELECT * FROM % WHERE id = 39 AND tenant = 0', 'SELECT id FROM % ORDER BY id DESC LIMIT 3',
    'SELECT * FROM % WHERE id > 30 FOR UPDATE', 'UPDATE % SET note = note || id WHERE id > 10 RETURNING *',
    'DELETE FROM % WHERE id IN (38, 39, 40) RETURNING *']) statement
GROUP BY name ORDER BY name COLLATE "C";
SELECT same('SELECT * FROM ONLY events'), same('DELETE FROM ONLY events WHERE id > 35 RETURNING *');

-- COPY has all rows, also with the restriction that pg_dump sets.
SET restrict_nonsystem_relation_kind = 'view, foreign-table';
COPY zero (id, note) TO STDOUT;
SELECT count(*) FROM ONLY events;
SELECT count(*) FROM events_lake;
SELECT count(*) FROM events WHERE id IN (SELECT id FROM events_lake);
RESET restrict_nonsystem_relation_kind;

-- A role that may read one partition gets no other's rows, even with a function that leaks.
CREATE ROLE names_reader;
GRANT USAGE ON SCHEMA :test TO names_reader;
GRANT SELECT, TRUNCATE ON zero TO names_reader;
CREATE FUNCTION is_own(tenant int) RETURNS boolean COST 0.0001 LANGUAGE plpgsql AS $$
BEGIN
  ASSERT tenant = 0;
  RETURN true;
END $$;
SET ROLE names_reader;
SELECT count(*) FROM zero WHERE is_own(tenant);
SELECT try('TABLE one_a'), try('TABLE tree');

-- TRUNCATE removes the cold rows of its leaves, and tags them.
BEGIN;
TRUNCATE zero;
SELECT count(*) FROM zero;
ROLLBACK;
SELECT count(*) FROM zero;
TRUNCATE zero;
RESET ROLE;
TRUNCATE one_a, :twin.zero, :twin.one_a;
SELECT same('TABLE tree'), same('INSERT INTO tree VALUES (39, 0, now()) RETURNING id');
CALL lake.refresh_mirrors('tree');
SELECT same('TABLE tree');
TRUNCATE tree;
SELECT (SELECT count(*) FROM tree), (SELECT count(*) FROM tree_lake);
SELECT (SELECT count(*) FROM lake.at(NULL::tree_lake, ref => name) WHERE id > 20) AS tagged
FROM lake.refs('tree_lake') WHERE name LIKE 'truncate%' ORDER BY tagged;
BEGIN;
DELETE FROM events WHERE id = 40;
TRUNCATE tenants CASCADE;
SELECT (SELECT count(*) FROM events), (SELECT count(*) FROM parted);
COMMIT;
CALL lake.refresh_mirrors('events');
SELECT count(*) FROM events_lake;

-- Each table of a transparent tree has a guard, and no other table does.
CREATE VIEW guarded AS
SELECT string_agg(relname, ' ' ORDER BY relname) FROM pg_statistic_ext JOIN pg_class c ON c.oid = stxrelid
WHERE relnamespace = current_schema::regnamespace;
CREATE TABLE alike (LIKE events INCLUDING ALL);
CREATE TABLE two PARTITION OF tree FOR VALUES IN (2);
ALTER TABLE tree DETACH PARTITION one;
ANALYZE tree;
TABLE guarded;
SELECT FROM lake.set_tiering('tree', transparent => false), lake.stop_tiering('parted');
TABLE guarded;

DROP OWNED BY names_reader;
DROP ROLE names_reader;

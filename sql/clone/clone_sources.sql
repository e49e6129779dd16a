-- What a cloned view can change, what a clone or a ref gets from a mirror, and what a merge discards
\getenv work LAKE_WORK
\! mkdir -m 777 "$LAKE_WORK/clone_sources"
\set warehouse :work '/clone_sources'
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
SET client_min_messages = warning;
CREATE SERVER clone_sources FOREIGN DATA WRAPPER lakefdw
  OPTIONS (warehouse :'warehouse', catalog_name 'clone_sources');
CREATE ROLE regress_clone_sources;
CREATE ROLE regress_clone_tagger;
GRANT USAGE ON FOREIGN SERVER clone_sources TO regress_clone_sources;
GRANT CREATE ON DATABASE :"DBNAME" TO regress_clone_sources;
SET ROLE regress_clone_sources;
CREATE SCHEMA clone_sources;
CREATE SCHEMA clone_outside;
SET search_path = clone_sources;
SET lakefdw.default_server = clone_sources;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/try_sql.psql

-- No write through a cloned view reaches a relation that is not a clone.
CREATE TABLE heap (id int);
CREATE TABLE own (id int) USING iceberg;
CREATE TABLE clone_outside.shared (id int) USING iceberg;
INSERT INTO heap VALUES (1);
INSERT INTO own VALUES (1);
INSERT INTO clone_outside.shared VALUES (1);
CREATE FUNCTION clear_heap() RETURNS trigger LANGUAGE plpgsql
  AS 'BEGIN DELETE FROM clone_sources.heap; RETURN NULL; END';
CREATE VIEW clone_outside.triggered AS SELECT 1 AS id;
CREATE TRIGGER t INSTEAD OF INSERT OR UPDATE OR DELETE ON clone_outside.triggered
  FOR EACH ROW EXECUTE FUNCTION clear_heap();
CREATE VIEW clone_outside.ruled AS SELECT 1 AS id;
CREATE RULE r AS ON DELETE TO clone_outside.ruled DO INSTEAD DELETE FROM heap;
CREATE VIEW on_heap AS TABLE heap WITH CHECK OPTION;
CREATE VIEW on_view AS TABLE on_heap;
CREATE VIEW on_shared AS TABLE clone_outside.shared;
CREATE VIEW on_triggered AS TABLE clone_outside.triggered;
CREATE VIEW on_ruled AS TABLE clone_outside.ruled;
CREATE VIEW on_own AS SELECT * FROM own WHERE id IN (TABLE heap);
CREATE RULE r AS ON DELETE TO on_own DO ALSO DELETE FROM heap;
CREATE TRIGGER t INSTEAD OF UPDATE ON on_own FOR EACH ROW EXECUTE FUNCTION clear_heap();
SELECT action, count(*) FROM lake.clone_schema('clone_sources', 'clone_trial') GROUP BY 1 ORDER BY 1;
SELECT v, array_agg(left(try_sql(format(s, 'clone_trial.' || v)), 5))
FROM unnest('{on_heap,on_view,on_shared,on_triggered,on_ruled,on_own}'::text[]) v,
  unnest('{INSERT INTO %s VALUES (1),UPDATE %s SET id = 1,DELETE FROM %s}'::text[]) s
GROUP BY v ORDER BY v;
SELECT (TABLE heap), (TABLE own), (TABLE clone_outside.shared), (TABLE clone_trial.on_view);
DELETE FROM clone_trial.on_heap;
DROP TRIGGER lakefdw_read_only ON clone_trial.on_heap;
DELETE FROM clone_trial.on_heap RETURNING id;
DROP SCHEMA clone_trial CASCADE;

-- Clones, tags and branches have the rows that a mirror shows.
CREATE TABLE m (id int PRIMARY KEY, v varchar(10), gone text);
INSERT INTO m VALUES (1, 'first', 'kept');
SELECT lake.mirror('m', 'clone_sources');
SELECT lake.clone_table('m_lake', 'before_refresh');
TABLE before_refresh;
UPDATE m SET v = 'tag';
SELECT FROM lake.create_tag('m_lake', 't');
UPDATE m SET v = 'branch';
SELECT FROM lake.create_branch('m_lake', 'b');
SELECT FROM lake.create_tag('m_lake', 'moved');
UPDATE m SET v = 'moved';
SELECT FROM lake.replace_tag('m_lake', 'moved', ref => 'main');
UPDATE m SET v = 'later';
SELECT FROM lake.create_tag('m_lake', 'old', ref => 't');
SELECT r, (SELECT v FROM lake.at(NULL::m_lake, ref => r)) FROM unnest('{t,b,moved,old,main}'::text[]) r;
BEGIN ISOLATION LEVEL REPEATABLE READ;
INSERT INTO m VALUES (2, 'own');
SELECT FROM lake.clone_schema('clone_sources', 'clone_trial');
COMMIT;
SELECT *, pg_typeof(v) FROM clone_trial.m_lake ORDER BY id;
BEGIN;
TRUNCATE m;
SELECT lake.clone_table('m_lake', 'undone');
SELECT count(*) FROM undone;
ROLLBACK;
SELECT count(*) FROM m_lake;

-- A role that may only tag the mirror gets the same.
GRANT USAGE ON SCHEMA clone_sources TO regress_clone_tagger;
GRANT ALL ON m_lake TO regress_clone_tagger;
DELETE FROM m WHERE id = 2;
SET ROLE regress_clone_tagger;
SELECT FROM lake.create_tag('m_lake', 'other');
SELECT id FROM lake.at(NULL::m_lake, ref => 'other');
SET ROLE regress_clone_sources;

-- An earlier version has a column that has been dropped since, also before the next refresh.
ALTER TABLE m DROP gone;
SELECT lake.clone_table('m_lake', 'with_column', ref => 't');
TABLE with_column;

-- A row that the lake cannot hold is not silently left out.
CREATE TABLE odd (id int PRIMARY KEY, n numeric(5, 2));
SELECT lake.mirror('odd', 'clone_sources');
INSERT INTO odd VALUES (1, 1), (2, 'NaN');
SELECT lake.clone_table('odd_lake', 'incomplete');
SELECT FROM lake.create_tag('odd_lake', 'incomplete');
UPDATE odd SET n = 2 WHERE id = 2;
SELECT lake.clone_table('odd_lake', 'complete');
SELECT sum(n) FROM complete;

-- A merge needs force only if the clone has written to a column that the source has dropped.
CREATE FUNCTION merge_after(key text, change text, force boolean = false) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('CREATE TABLE s (id int %s, price int, note text) USING iceberg', key);
  INSERT INTO s VALUES (1, 10, 'a'), (2, 20, 'b');
  PERFORM lake.clone_table('s', 'c');
  EXECUTE change;
  ALTER TABLE s DROP price;
  PERFORM lake.merge_table('c', force => force);
  RAISE '%', (SELECT array_agg(s ORDER BY id) FROM s);
EXCEPTION WHEN OTHERS THEN
  RETURN replace(SQLERRM, '"', '');
END $$;
SELECT change, merge_after('PRIMARY KEY', change), merge_after('', change), merge_after('', change, true)
FROM unnest(ARRAY['UPDATE c SET note = NULL WHERE id = 1', 'DELETE FROM c WHERE id = 1',
  'INSERT INTO c (id) VALUES (3)', 'INSERT INTO c VALUES (3, 10)', 'UPDATE c SET price = 11 WHERE id = 1',
  'UPDATE c SET price = NULL WHERE id = 1']) change;

RESET ROLE;
DROP SCHEMA clone_trial, clone_sources, clone_outside CASCADE;
DROP SERVER clone_sources;
DROP OWNED BY regress_clone_sources, regress_clone_tagger;
DROP ROLE regress_clone_sources, regress_clone_tagger;

-- A Hudi table with a long timeline gets a digest of its commits and of the key ranges of its files.
\getenv work LAKE_WORK
\set here :work '/hudi_digest'
\setenv HERE :here
\! mkdir -p "$HERE/t/.hoodie/timeline" && chmod -R a+rwX "$HERE"
\set properties :here '/t/.hoodie/hoodie.properties'
COPY (SELECT 'hoodie.table.' || unnest(ARRAY['name=t', 'version=8', 'type=MERGE_ON_READ', 'timeline.timezone=UTC',
  'recordkey.fields=id,name', 'keygenerator.type=NON_PARTITION',
  'create.schema={"type":"record","name":"t","fields":[{"name":"id","type":"long"},{"name":"name","type":"string"},{"name":"n","type":"int"}]}']))
  TO :'properties';
CREATE SERVER hudi_digest FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'hudi_digest');
CREATE SCHEMA hudi_digest;
SET search_path = hudi_digest;
SET test.here = :'here';
\pset format unaligned
\pset tuples_only on
\set location :here '/t'
CREATE FOREIGN TABLE t (id bigint NOT NULL, name text COLLATE "C" NOT NULL, n int NOT NULL) SERVER hudi_digest
  OPTIONS (format 'hudi', location :'location', lock_provider 'none');
CREATE TABLE twin (id bigint, name text COLLATE "C", n int, PRIMARY KEY (id, name));

-- Each commit adds a file with ten keys.  Some names are longer than a stored bound.
CREATE PROCEDURE append(first int, last int) LANGUAGE plpgsql AS $$
BEGIN
  FOR i IN first .. last LOOP
    INSERT INTO twin SELECT id, lpad(i::text, 2, '0') || repeat('é', i % 2 * 70) || id, i FROM generate_series(i * 10, i * 10 + 9) id;
    INSERT INTO t SELECT * FROM twin WHERE n = i;
    COMMIT;
  END LOOP;
END $$;
CREATE FUNCTION has_digest() RETURNS boolean LANGUAGE sql AS $$
  SELECT (pg_stat_file(current_setting('test.here') || '/t/.hoodie/.lakefdw-cache/digest', true)).size IS NOT NULL
$$;
CREATE FUNCTION skipped(condition text) RETURNS int LANGUAGE sql AS $$
  SELECT coalesce(max(substring(line, 'Files Skipped By Bounds: (\d+)')::int), 0)
  FROM public.explain_lines('SELECT * FROM t WHERE ' || condition, 'ANALYZE, COSTS off, TIMING off, SUMMARY off') line
$$;
CREATE FUNCTION differences(condition text) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
  result bigint;
BEGIN
  EXECUTE format('SELECT count(*) FROM ((SELECT * FROM t WHERE %s EXCEPT ALL SELECT * FROM twin WHERE %1$s)
    UNION ALL (SELECT * FROM twin WHERE %1$s EXCEPT ALL SELECT * FROM t WHERE %1$s)) s', condition) INTO result;
  RETURN result;
END $$;
CREATE VIEW checks AS SELECT label, skipped(condition), differences(condition) FROM (VALUES
  ('all', 'true'), ('lowest', 'id = 70'), ('highest', 'id = 79'), ('range', 'id BETWEEN 99 AND 110'), ('list', 'id IN (10, 205, 339)'),
  ('not equal', 'id <> 70'), ('other column', 'id = 70 OR n = 9'), ('name', $$name = '0889'$$),
  ('long name', $$name = '07' || repeat('é', 70) || '79'$$)) v(label, condition);

CALL append(1, 32);
SELECT has_digest();
CALL append(33, 34);
SELECT has_digest();
TABLE checks;
\set VERBOSITY sqlstate
INSERT INTO t VALUES (89, '0889', 0);
\set VERBOSITY default

-- A file group that has changed since is not skipped, whether it has a log or a new base file.
UPDATE t SET n = -1 WHERE id = 70;
UPDATE twin SET n = -1 WHERE id = 70;
UPDATE t SET id = 75, name = 'moved' WHERE id = 205;
UPDATE twin SET id = 75, name = 'moved' WHERE id = 205;
DELETE FROM t WHERE id BETWEEN 100 AND 109;
DELETE FROM twin WHERE id BETWEEN 100 AND 109;
TABLE checks;

-- The next digest has those commits.  A new session gets the same history with it as without.
CALL append(35, 40);
CREATE VIEW history AS SELECT snapshot_id, committed_at, operation, summary::text FROM lake.snapshots('t')
  UNION ALL SELECT _commit_snapshot_id, NULL, _change_type, "row"::text FROM lake.changes(NULL::t);
\c
SET search_path = hudi_digest;
TABLE checks;
CREATE TABLE digested AS TABLE history;
SELECT operation, count(*) FROM digested GROUP BY 1 ORDER BY 1;
SELECT count(*) FROM lake.at(NULL::t, (SELECT min(snapshot_id) FROM digested)) WHERE id < 100;

-- A damaged digest is ignored, and the next commit replaces it.
\! printf x | dd of="$HERE/t/.hoodie/.lakefdw-cache/digest" bs=1 seek=70 conv=notrunc status=none
\c
SET search_path = hudi_digest;
SELECT max(skipped), max(differences) FROM checks;
(TABLE history EXCEPT ALL TABLE digested) UNION ALL (TABLE digested EXCEPT ALL TABLE history);
CALL append(41, 41);
SELECT skipped('id = 0') >= 32, differences('id IN (70, 75)');

-- Entries do not count for files that have changed.
\! touch -c -d 2020-01-01 "$HERE"/t/*.parquet
\c
SET search_path = hudi_digest;
SELECT max(skipped), max(differences) FROM checks;
\! for commit in "$HERE"/t/.hoodie/timeline/*_*.deltacommit; do echo '{}' >"$commit"; break; done
\set VERBOSITY terse
SELECT count(*) FROM t;
\set VERBOSITY default

SET client_min_messages = warning;
DROP SCHEMA hudi_digest CASCADE;
DROP SERVER hudi_digest;

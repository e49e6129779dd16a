-- Applying the result of lake.changes to the old snapshot must produce the new
-- one, for the sample lake and for random histories.  Needs modify_random.
\getenv work LAKE_WORK
\set here :work '/history'
\! mkdir -p "$LAKE_WORK/history" && chmod a+rwX "$LAKE_WORK/history"
CREATE SERVER history_server FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'histories');
CREATE SCHEMA histories;
SET search_path = histories, public;
CREATE FUNCTION less_than(upto int) RETURNS int RETURN floor(random() * upto)::int;
\set SHOW_CONTEXT never

-- Counts surplus and missing rows.  Rows are compared as text because some
-- types have no equality operator.
CREATE FUNCTION faults(rel regclass, old bigint, new bigint, identifiers text[], net boolean) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
  n bigint;
BEGIN
  EXECUTE format($q$
    WITH c AS MATERIALIZED (SELECT _change_type IN ('insert', 'update_after') AS came, _change_ordinal AS o, "row"::text AS r
        FROM lake.changes(NULL::%1$s, %2$s, %3$s, %4$L, %5$L)),
      a AS (%6$s UNION ALL SELECT r FROM c WHERE came),
      b AS (SELECT the_row::text AS r FROM lake.at(NULL::%1$s, %3$s) the_row UNION ALL SELECT r FROM c WHERE NOT came)
    SELECT (SELECT count(*) FROM (TABLE a EXCEPT ALL TABLE b) x) + (SELECT count(*) FROM (TABLE b EXCEPT ALL TABLE a) x) +
      -- No step may both delete and insert the same row.
      (SELECT count(*) FROM (SELECT o, r FROM c WHERE came INTERSECT SELECT o, r FROM c WHERE NOT came) x)$q$,
    rel, coalesce(old::text, 'NULL'), new, identifiers, net,
    CASE WHEN old IS NULL THEN 'SELECT NULL WHERE false' ELSE format('SELECT the_row::text AS r FROM lake.at(NULL::%s, %s) the_row', rel, old) END)
  INTO n;
  RETURN n;
END $$;

\echo == incremental and net changes for every snapshot of the sample lake
-- Skip tables with unreadable files or values, and schema_evolution, whose
-- struct has different fields in different snapshots.
SELECT count(*) > 80 AS many, sum(faults(rel, parent_id, snapshot_id, NULL, false)) AS of_steps,
  sum(faults(rel, NULL, snapshot_id, NULL, true)) AS of_all
FROM (SELECT ftrelid::regclass AS rel FROM pg_foreign_table JOIN pg_class ON oid = ftrelid
    WHERE relnamespace::regnamespace::text IN ('shop', 'cases', 'transforms', 'py', 'nested')
      AND relname NOT IN ('avro_files', 'orc_files', 'schema_evolution', 'odd')) t, lake.snapshots(rel);

\echo == random histories
CREATE FOREIGN TABLE v1 (id int, n int, s text) SERVER history_server
  OPTIONS (namespace 'h', "table" 'v1', create_if_missing 'true', format_version '1');
CREATE FOREIGN TABLE rewritten (id int, n int, s text) SERVER history_server
  OPTIONS (namespace 'h', "table" 'rewritten', create_if_missing 'true',
    properties '{"write.delete.mode": "copy-on-write", "write.update.mode": "copy-on-write"}');
CREATE FOREIGN TABLE merged (id int, n int, s text) SERVER history_server
  OPTIONS (namespace 'h', "table" 'merged', create_if_missing 'true',
    properties '{"write.delete.mode": "merge-on-read", "write.update.mode": "merge-on-read"}');
CREATE FOREIGN TABLE vectors (id int, n int, s text) SERVER history_server
  OPTIONS (namespace 'h', "table" 'vectors', create_if_missing 'true', format_version '3', partition_by 'bucket(3, id), n',
    properties '{"write.delete.mode": "merge-on-read", "write.update.mode": "merge-on-read"}');

CREATE FUNCTION statement() RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  chosen text := format('id %% %s = %s', 2 + less_than(9), less_than(3));
BEGIN
  RETURN CASE less_than(10)
    WHEN 0 THEN format('INSERT INTO @ SELECT g, g %% 3, ''t'' || g %% 5 FROM generate_series(%s, %s) g', less_than(50), 50 + less_than(50))
    WHEN 1 THEN format('INSERT INTO @ SELECT id, n, s FROM @ WHERE %s AND (SELECT count(*) < 1000 FROM @)', chosen)
    WHEN 2 THEN 'UPDATE @ SET n = n + 1 WHERE ' || chosen
    WHEN 3 THEN 'UPDATE @ SET s = NULL WHERE ' || chosen
    WHEN 4 THEN 'UPDATE @ SET n = n WHERE ' || chosen
    WHEN 5 THEN 'UPDATE @ SET id = id + 1 WHERE ' || chosen
    WHEN 6 THEN 'DELETE FROM @ WHERE ' || chosen
    WHEN 7 THEN format('WITH gone AS (DELETE FROM @ WHERE %s RETURNING *) INSERT INTO @ SELECT id, n %% 2, s FROM gone', chosen)
    WHEN 8 THEN format('DELETE FROM @ WHERE id = %s', less_than(60))
    ELSE CASE less_than(5) WHEN 0 THEN 'TRUNCATE @' ELSE 'INSERT INTO @ VALUES (1, 1, ''one''), (1, 1, ''one'')' END END;
END $$;
-- Counts violations of two rules: deletes and inserts with the same identifier
-- are paired as updates, and a WHERE clause does not affect the pairing.
CREATE FUNCTION odd_updates(rel regclass, old bigint) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
  n bigint;
BEGIN
  EXECUTE format($q$
    WITH c AS MATERIALIZED (SELECT _change_type AS t, _change_ordinal AS o, (c."row").* FROM lake.changes(NULL::%1$s, %2$s, identifier_columns => '{id}') c),
      few AS (SELECT _change_type AS t, _change_ordinal AS o, (c."row").* FROM lake.changes(NULL::%1$s, %2$s, identifier_columns => '{id}') c
        WHERE (c."row").id %% 3 = 1 AND (c."row").id < 40 AND (c."row").n = 1 AND _change_type <> 'delete')
    SELECT (SELECT count(*) FROM (SELECT FROM c GROUP BY o, id HAVING count(*) FILTER (WHERE t = 'update_before') <> count(*) FILTER (WHERE t = 'update_after')
        OR (count(*) FILTER (WHERE t = 'delete') > 0 AND count(*) FILTER (WHERE t = 'insert') > 0)) x) +
      (SELECT count(*) FROM ((SELECT * FROM c WHERE id %% 3 = 1 AND id < 40 AND n = 1 AND t <> 'delete' EXCEPT ALL TABLE few) UNION ALL
        (TABLE few EXCEPT ALL SELECT * FROM c WHERE id %% 3 = 1 AND id < 40 AND n = 1 AND t <> 'delete')) x)$q$, rel, coalesce(old::text, 'NULL')) INTO n;
  RETURN n;
END $$;
-- Checks each snapshot against its predecessor and against a random one.
CREATE PROCEDURE compare(rel regclass, fewest int) LANGUAGE plpgsql AS $$
DECLARE
  snapshots bigint[];
  steps bigint := 0;
  ways bigint := 0;
  updates bigint := 0;
BEGIN
  SELECT array_agg(snapshot_id ORDER BY committed_at) INTO snapshots FROM lake.snapshots(rel);
  FOR j IN 1..cardinality(snapshots) LOOP
    -- snapshots[0] is NULL, which stands for the empty table.
    steps := steps + faults(rel, snapshots[j - 1], snapshots[j], NULL, false);
    ways := ways + faults(rel, snapshots[less_than(cardinality(snapshots) + 1)], snapshots[j],
      CASE less_than(2) WHEN 0 THEN '{id}'::text[] END, true);
    updates := updates + odd_updates(rel, snapshots[less_than(j)]);
  END LOOP;
  RAISE NOTICE '%: faults of steps %, of any two %, of updates %; more than % snapshots: %',
    rel, steps, ways, updates, fewest, cardinality(snapshots) > fewest;
END $$;
CREATE PROCEDURE live(rel regclass, transactions int) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('INSERT INTO %s SELECT g, g %% 3, ''first'' FROM generate_series(1, 90) g', rel);
  COMMIT;
  FOR i IN 1..transactions LOOP
    FOR j IN 0..less_than(3) LOOP
      EXECUTE replace(statement(), '@', rel::text);
    END LOOP;
    COMMIT;
  END LOOP;
  CALL compare(rel, transactions / 2);
END $$;
SELECT setseed(0.31);
CALL live('v1', 14);
CALL live('rewritten', 14);
CALL live('merged', 14);
CALL live('vectors', 14);
\echo == histories written by Spark and Java, with compactions and all kinds of deletes
\getenv lake LAKE_DIR
\set columns '(id bigint, n bigint OPTIONS (column_name ''val''), s text OPTIONS (column_name ''grp'')) SERVER lake'
\set file :lake '/histories/plain/metadata/histories.metadata.json'
CREATE FOREIGN TABLE plain :columns OPTIONS (metadata_location :'file');
\set file :lake '/histories/parts/metadata/histories.metadata.json'
CREATE FOREIGN TABLE parts :columns OPTIONS (metadata_location :'file');
\set file :lake '/histories/vectors/metadata/histories.metadata.json'
CREATE FOREIGN TABLE foreign_vectors :columns OPTIONS (metadata_location :'file');
SELECT rel, operation, count(*), count(*) FILTER (WHERE summary ? 'added-equality-deletes') AS by_key,
  count(*) FILTER (WHERE summary ? 'added-position-deletes') AS by_position
FROM unnest('{plain,parts,foreign_vectors}'::regclass[]) rel, lake.snapshots(rel) GROUP BY 1, 2 ORDER BY 1, 2;
CALL compare('plain', 10);
CALL compare('parts', 10);
CALL compare('foreign_vectors', 10);
\echo == matching more rows than fit in work_mem
TRUNCATE rewritten;
INSERT INTO rewritten SELECT g, g % 100, 'row ' || g % 1000 FROM generate_series(1, 40000) g;
INSERT INTO rewritten SELECT 7, 7, 'seven' FROM generate_series(1, 3000);
SELECT max(snapshot_id) FILTER (WHERE committed_at = last) AS before FROM (SELECT *, max(committed_at) OVER () AS last FROM lake.snapshots('rewritten')) s \gset
WITH gone AS (DELETE FROM rewritten RETURNING *), kept AS (SELECT * FROM gone WHERE id % 1000 <> 7 OR s = 'seven')
INSERT INTO rewritten SELECT id, CASE WHEN id % 1000 = 8 THEN -1 ELSE n END, s FROM kept ORDER BY id % 10000 DESC, n LIMIT 42000;
SET work_mem = '64kB';
SET hash_mem_multiplier = 1;
SELECT _change_type, count(*) FROM lake.changes(NULL::rewritten, :before, identifier_columns => '{id}') GROUP BY 1 ORDER BY 1;
CREATE TEMP TABLE spilled AS SELECT _change_type, "row"::text AS r FROM lake.changes(NULL::rewritten, :before, identifier_columns => '{id}');
RESET work_mem;
RESET hash_mem_multiplier;
SELECT _change_type, count(*) FROM lake.changes(NULL::rewritten, :before, identifier_columns => '{id}') GROUP BY 1 ORDER BY 1;
SELECT count(*) FROM (TABLE spilled EXCEPT ALL SELECT _change_type, "row"::text FROM lake.changes(NULL::rewritten, :before, identifier_columns => '{id}')) x;
SELECT faults('rewritten', :before, (SELECT snapshot_id FROM lake.snapshots('rewritten') ORDER BY committed_at DESC LIMIT 1), NULL, false);
SET client_min_messages = warning;
DROP SCHEMA histories CASCADE;
DROP SERVER history_server;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'histories';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'histories';

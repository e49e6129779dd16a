-- lake.changes costs what the changes cost, and not what the table or its history does.
\getenv srcdir PG_ABS_SRCDIR
\set name changes_cost
\i :srcdir/sql/include/delta.psql
SET client_min_messages = warning;
CREATE PROCEDURE make_delta(name text, properties text = '{}') LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format($q$CREATE FOREIGN TABLE %I (id int, v int) SERVER changes_cost
    OPTIONS (format 'delta', location %L, create_if_missing 'true', properties %L)$q$, name, here(name), properties);
END $$;
CREATE FUNCTION counter(name text, query text) RETURNS numeric LANGUAGE plpgsql AS $$
DECLARE
  plan jsonb;
BEGIN
  EXECUTE 'EXPLAIN (ANALYZE, VERBOSE, FORMAT JSON) ' || query INTO plan;
  RETURN jsonb_path_query_first(plan, format('$.**."%s"', name)::jsonpath);
END $$;
CREATE FUNCTION head(rel text) RETURNS bigint RETURN (SELECT snapshot_id FROM lake.refs(rel::regclass) WHERE name = 'main');
-- Do the changes lead from the rows of one version to those of another, and are there no needless ones?
CREATE FUNCTION agrees(rel text, first bigint, last bigint, net boolean, condition text = 'true') RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
  result boolean;
BEGIN
  EXECUTE format($q$
    WITH old AS (SELECT * FROM lake.at(NULL::%1$I, %2$s) WHERE %5$s), new AS (SELECT * FROM lake.at(NULL::%1$I, %3$s) WHERE %5$s),
      expected AS (SELECT 'delete' AS kind, * FROM (TABLE old EXCEPT ALL TABLE new) d
                   UNION ALL SELECT 'insert', * FROM (TABLE new EXCEPT ALL TABLE old) i),
      actual AS (SELECT * FROM (SELECT _change_type, ("row").* FROM lake.changes(NULL::%1$I, %2$s, %3$s, net => %4$L)) c WHERE %5$s)
    SELECT NOT EXISTS ((TABLE expected EXCEPT ALL TABLE actual) UNION ALL (TABLE actual EXCEPT ALL TABLE expected))$q$,
    rel, first, last, net, condition) INTO result;
  RETURN result;
END $$;

-- Each commit adds a file, and changes a row of an earlier one.
CALL make('v2', 'id int, v int');
CALL make('v3', 'id int, v int', ', format_version ''3''');
CALL make_delta('dv', '{"delta.enableDeletionVectors": "true"}');
CALL make_delta('cow');
CREATE TABLE versions (rel text, n int, id bigint);
DO $$
DECLARE
  rel text;
BEGIN
  FOREACH rel IN ARRAY '{v2, v3, dv, cow}'::text[] LOOP
    FOR i IN 0..80 LOOP
      EXECUTE format('INSERT INTO %I SELECT g, 0 FROM generate_series($1 * 10, $1 * 10 + 9) g', rel) USING i;
      EXECUTE format('UPDATE %I SET v = v + 1 WHERE id = $1 * 5', rel) USING i;
      COMMIT;
      INSERT INTO versions VALUES (rel, i, head(rel));
    END LOOP;
  END LOOP;
END $$;
CREATE FUNCTION listing(rel text, commits int) RETURNS text RETURN
  format('SELECT * FROM lake.changes(NULL::%I, to_snapshot => %s)', rel,
         (SELECT id FROM versions v WHERE v.rel = listing.rel AND n = commits));
CREATE FUNCTION rows_after(query text, condition text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  result text;
BEGIN
  EXECUTE format($q$SELECT count(*) || ' ' || sum(CASE _change_type WHEN 'insert' THEN 1 ELSE -1 END * (("row").id * 100 + ("row").v))
    FROM (%s) c WHERE %s$q$, query, condition) INTO result;
  RETURN result;
END $$;
SELECT rel, rows_after(listing(rel, 80), 'true'), rows_after(listing(rel, 80), '("row").id = 205') FROM versions WHERE n = 0;
SELECT rel, bool_and(agrees(rel, previous, id, false)) FROM (SELECT *, lag(id) OVER (PARTITION BY rel ORDER BY n) AS previous FROM versions) v
  WHERE n % 16 = 15 GROUP BY rel ORDER BY rel;

-- Four times the commits take about four times the lookups of files, and not sixteen times.
SELECT rel, counter('Cache Hits', listing(rel, 80)) < 6 * counter('Cache Hits', listing(rel, 20)) FROM versions WHERE n = 0;

-- A search for one key gives the same rows, and neither kind needs the manifest lists in between.
CREATE TABLE all_changes AS SELECT * FROM lake.changes(NULL::v2);
SELECT count(*), bool_and(
    ARRAY(SELECT c::text FROM lake.changes(NULL::v2) c WHERE ("row").id = key ORDER BY 1) =
    ARRAY(SELECT c::text FROM all_changes c WHERE ("row").id = key ORDER BY 1))
  FROM generate_series(0, 820, 35) key;
SELECT regexp_replace(manifest_list, '^file:', '') AS gone FROM lake.snapshots('v2') JOIN versions ON id = snapshot_id WHERE rel = 'v2' AND n = 60 \gset
\setenv GONE :gone
\! rm "$GONE"
SELECT rows_after(listing('v2', 80), '("row").id = 5'), rows_after(listing('v2', 80), 'true');

-- Commits that are planned together give the same changes as each gives alone.
SELECT FROM setseed(0.25);
CALL make('mixed1', 'id int, v int', ', format_version ''1''');
CALL make('mixed2', 'id int, v int', ', partition_by ''bucket(3, id)''');
CALL make('mixed3', 'id int, v int', ', format_version ''3''');
DO $$
DECLARE
  rel text;
BEGIN
  FOREACH rel IN ARRAY '{mixed1, mixed2, mixed3}'::text[] LOOP
    FOR i IN 0..59 LOOP
      IF i = 0 OR random() < 0.7 THEN
        EXECUTE format('INSERT INTO %I SELECT $1 * 12 + g / 2, 0 FROM generate_series(0, 23) g', rel) USING i;
      END IF;
      IF random() < (CASE rel WHEN 'mixed2' THEN 0.7 ELSE 0.1 END) THEN
        EXECUTE format('DELETE FROM %I WHERE id = ANY ($1) AND v = 0', rel) USING ARRAY[i * 12, (random() * i * 12)::int];
        EXECUTE format('UPDATE %I SET v = 1 WHERE id = $1 AND v = 0', rel) USING (random() * i * 12)::int;
      END IF;
      IF i = 40 THEN
        COMMIT;
        PERFORM lake.rewrite_data_files(rel::regclass);
      END IF;
      COMMIT;
    END LOOP;
  END LOOP;
END $$;
CREATE FUNCTION agrees_by_commit(rel text, arguments text, condition text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  result text;
BEGIN
  EXECUTE format($q$
    WITH together AS (SELECT _commit_snapshot_id, _change_type, "row"::text FROM lake.changes(NULL::%1$I %2$s) WHERE %3$s),
      alone AS (SELECT _commit_snapshot_id, _change_type, "row"::text
                FROM lake.snapshots(%1$L) s, lake.changes(NULL::%1$I, s.parent_id, s.snapshot_id %2$s) WHERE %3$s)
    SELECT count(*) || ' ' || NOT EXISTS ((TABLE together EXCEPT ALL TABLE alone) UNION ALL (TABLE alone EXCEPT ALL TABLE together))
    FROM together$q$, rel, arguments, condition) INTO result;
  RETURN result;
END $$;
SELECT rel, agrees_by_commit(rel, '', 'true'), agrees_by_commit(rel, '', '("row").id BETWEEN 100 AND 300')
  FROM unnest('{mixed1, mixed2, mixed3}'::text[]) rel;

-- A Delta commit can remove a file that is not live, repeat one that is, and omit the size of one that it removes.
CALL make_delta('odd');
INSERT INTO odd VALUES (1, 0);
INSERT INTO odd VALUES (2, 0);
SELECT head('odd') AS base \gset
CREATE TABLE adds AS SELECT v, a FROM generate_series(:base - 1, :base) v, actions('odd', v) a WHERE a ? 'add';
SELECT a AS add_first, jsonb_build_object('remove', jsonb_build_object('path', a #> '{add,path}', 'dataChange', true)) AS remove_first
  FROM adds WHERE v < :base \gset
CALL commit_as('odd', :base + 1, :'add_first');
CALL commit_as('odd', :base + 2, :'remove_first');
CALL commit_as('odd', :base + 3, :'remove_first');
CALL commit_as('odd', :base + 4, :'add_first');
SELECT _commit_snapshot_id - :base, _change_type, "row" FROM lake.changes(NULL::odd, :base);

-- Net changes do not compare the rows that compactions have copied.
CALL make('net2', 'id int, v int');
CALL make('net3', 'id int, v int', ', format_version ''3''');
CALL make_delta('net_dv', '{"delta.enableDeletionVectors": "true"}');
CREATE TABLE starts (rel text, id bigint);
DO $$
DECLARE
  rel text;
  statement text;
BEGIN
  FOREACH rel IN ARRAY '{net2, net3, net_dv}'::text[] LOOP
    EXECUTE format('INSERT INTO %I SELECT g / 2, 0 FROM generate_series(0, 39999) g', rel);
    COMMIT;
    INSERT INTO starts VALUES (rel, head(rel));
    -- Some changes are undone after a compaction.
    FOREACH statement IN ARRAY ARRAY[
      'INSERT INTO %I VALUES (-1, 0), (-2, 0), (7, 0)', 'UPDATE %I SET v = 1 WHERE id IN (1, 2)', NULL,
      'DELETE FROM %I WHERE id IN (-1, 3, 4)', 'UPDATE %I SET v = 0 WHERE id = 1', NULL, NULL,
      'INSERT INTO %I VALUES (3, 0)', 'UPDATE %I SET v = 2 WHERE id IN (-2, 2)'] LOOP
      EXECUTE format(coalesce(statement, $q$SELECT lake.rewrite_data_files(%L, options => '{"rewrite-all": true}')$q$), rel);
      COMMIT;
    END LOOP;
  END LOOP;
END $$;
CREATE FUNCTION compared(s starts) RETURNS numeric
  RETURN counter('Rows Compared', format('SELECT * FROM lake.changes(NULL::%I, %s, net => true)', s.rel, s.id));
SELECT rel, agrees(rel, id, head(rel), true), agrees(rel, id, head(rel), true, 'id < 3'), agrees(rel, head(rel), id, true), compared(s) < 100
  FROM starts s;
SELECT _change_type, "row" FROM lake.changes(NULL::net2, (SELECT id FROM starts WHERE rel = 'net2'), identifier_columns => '{id}', net => true)
  ORDER BY 1, 2;

-- The versions themselves are compared if a file in between is gone, or if the rows' places are wanted.
SELECT here('net_dv/' || (a #>> '{add,path}')) AS gone FROM starts, actions('net_dv', id::int + 1) a WHERE rel = 'net_dv' AND a ? 'add' \gset
\setenv GONE :gone
\! rm "$GONE"
ALTER FOREIGN TABLE net2 ADD _file text;
SELECT rel, compared(s) > 40000 FROM starts s;
SELECT agrees(rel, id, head(rel), true) FROM starts WHERE rel = 'net_dv';
SELECT bool_and(("row")._file IN (SELECT _file FROM net2))
  FROM lake.changes(NULL::net2, (SELECT id FROM starts WHERE rel = 'net2'), net => true) WHERE _change_type = 'insert';

-- They are also compared if a compaction has lost a dropped column, which a rollback then restores.
CREATE TABLE restored (id int, v int) USING iceberg WITH (server = 'changes_cost');
INSERT INTO restored SELECT g, 0 FROM generate_series(1, 20000) g;
SELECT head('restored') AS whole \gset
ALTER TABLE restored DROP v;
SELECT FROM lake.rewrite_data_files('restored', options => '{"rewrite-all": true}');
INSERT INTO restored VALUES (0);
SELECT head('restored') AS narrow \gset
SELECT FROM lake.rollback_to_snapshot('restored', :whole, definition => true);
SELECT agrees('restored', :whole, :narrow, true);

-- lake.changes reads the rows that many small commits delete from a file together.
\getenv srcdir PG_ABS_SRCDIR
\set name changes_ahead
\i :srcdir/sql/include/delta.psql
CREATE TYPE pair AS (a int, b text[]);
CALL make('v2', 'id int, v int, note text, p pair');
CALL make('v3', 'id int, v int, note text, p pair', ', format_version ''3''');
\set location :here /d
CREATE FOREIGN TABLE d (id int, v int, note text, p pair) SERVER changes_ahead OPTIONS (format 'delta', location :'location',
  create_if_missing 'true', properties '{"delta.enableDeletionVectors": "true"}');

-- Updates and deletes of scattered and adjacent rows, one of many rows, and a compaction
CREATE TABLE expected (rel text, _change_ordinal int, _change_type text, id int, v int, note text, p pair);
CREATE TABLE starts (rel text, id bigint);
DO $$
DECLARE
  rel text;
  condition text;
BEGIN
  FOREACH rel IN ARRAY '{v2, v3, d}'::text[] LOOP
    EXECUTE format($q$INSERT INTO %I SELECT g, 0, md5(g::text), CASE WHEN g %% 3 > 0 THEN (g, ARRAY[g::text, NULL])::pair END
      FROM generate_series(1, 10000) g$q$, rel);
    COMMIT;
    INSERT INTO starts SELECT rel, snapshot_id FROM lake.refs(rel::regclass);
    FOR i IN 0..39 LOOP
      condition := CASE i WHEN 7 THEN 'id > 9500' ELSE format('id %% 2000 - %s IN (0, 1, 2)', 2 * i) END;
      EXECUTE format('INSERT INTO expected SELECT $1, $2, $3, * FROM %I WHERE %s', rel, condition)
        USING rel, i, CASE WHEN i % 4 = 1 THEN 'delete' ELSE 'update_before' END;
      EXECUTE format(CASE WHEN i % 4 = 1 THEN 'DELETE FROM %I' ELSE 'UPDATE %I SET v = v + 1' END, rel) || ' WHERE ' || condition;
      COMMIT;
      IF i = 20 THEN
        PERFORM lake.rewrite_data_files(rel::regclass, options => '{"rewrite-all": true}');
        COMMIT;
      END IF;
    END LOOP;
  END LOOP;
END $$;
INSERT INTO expected SELECT rel, _change_ordinal, 'update_after', id, v + 1, note, p FROM expected WHERE _change_type = 'update_before';

CREATE FUNCTION listing(s starts) RETURNS text RETURN format(
  $$SELECT _change_ordinal, _change_type, ("row").* FROM lake.changes(NULL::%I, %s, identifier_columns => '{id}')$$, s.rel, s.id);
CREATE FUNCTION agrees(s starts, columns text, condition text) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
  result boolean;
BEGIN
  EXECUTE format('SELECT (SELECT array_agg(r ORDER BY r) FROM (SELECT %1$s FROM (%3$s) c WHERE %2$s) r) =
    (SELECT array_agg(r ORDER BY r) FROM (SELECT %1$s FROM expected WHERE rel = %4$L AND %2$s) r)',
    '_change_ordinal, _change_type' || columns, condition, listing(s), s.rel) INTO result;
  RETURN result;
END $$;
SELECT rel, agrees(s, ', id, v, note, p', 'true'), agrees(s, '', 'true'), agrees(s, ', (p).a', 'id < 4030 AND note > ''8'''),
  agrees(s, ', note', '_change_type = ''delete'''), agrees(s, ', id', '_change_ordinal % 9 = 3') FROM starts s;

-- The cost in scans of the table, which would be over 40 if each commit read the file
CREATE FUNCTION bytes_read(query text) RETURNS numeric LANGUAGE plpgsql AS $$
DECLARE
  plan jsonb;
BEGIN
  EXECUTE 'EXPLAIN (ANALYZE, VERBOSE, FORMAT JSON) ' || query INTO plan;
  RETURN jsonb_path_query_first(plan, '$.**."Bytes Read"');
END $$;
CREATE FUNCTION scans(s starts) RETURNS numeric
  RETURN bytes_read('SELECT max(note) FROM (' || listing(s) || ') c') / bytes_read('SELECT max(t::text) FROM ' || s.rel || ' t');
SELECT rel, scans(s) < 20 FROM starts s;

-- A search for one row must not visit every manifest for each commit, which would take thousands of hits.
-- On an object store, the disk cache adds some.
CREATE FUNCTION cache_hits(query text) RETURNS numeric LANGUAGE plpgsql AS $$
DECLARE
  plan jsonb;
BEGIN
  EXECUTE 'EXPLAIN (ANALYZE, VERBOSE, FORMAT JSON) ' || query INTO plan;
  RETURN jsonb_path_query_first(plan, '$.**."Cache Hits"');
END $$;
SELECT rel, agrees(s, ', id, v', 'id = 1'), cache_hits('SELECT * FROM (' || listing(s) || ') c WHERE id = 1') < 1500
  FROM starts s WHERE rel = 'v2';

-- Which filters can skip files depends on the identifier columns, which a rescan may change.
SELECT names, (SELECT count(*) FROM lake.changes(NULL::v2, (SELECT id FROM starts WHERE rel = 'v2'), identifier_columns => names) c
               WHERE (c."row").id = 1 AND (c."row").v = 1 AND _change_type = 'update_after')
  FROM (VALUES ('{v}'::text[]), ('{id}'), ('{v}')) choices (names);

-- Rows that do not fit in memory are read from the file.  Delta's smaller pages make that cheaper.
SET work_mem = '64kB';
SET hash_mem_multiplier = 1;
SELECT rel, agrees(s, ', id, v, note, p', 'true'), scans(s) > CASE rel WHEN 'd' THEN 11 ELSE 15 END FROM starts s;

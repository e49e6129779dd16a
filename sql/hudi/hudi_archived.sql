-- Lost and damaged files of archived Hudi commits; see test/interop/write_hudi_archived.py
\getenv work LAKE_WORK
\set here :work '/hudi_archived'
\setenv HERE :here
\! cp -r "$LAKE_DIR/hudi_archived" "$HERE" && chmod -R a+rwX "$HERE"
CREATE SERVER hudi_archived FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'hudi_archived');
CREATE SCHEMA hudi_archived;
SET search_path = hudi_archived;
SET test.here = :'here';
SET lakefdw.metadata_cache = 0;
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/parquet_files.psql
CREATE TABLE expected (name text COLLATE "C", data jsonb);
\set file :here '/expected.tsv'
COPY expected FROM :'file';
CREATE VIEW tables AS SELECT DISTINCT name FROM expected;
DO $$
DECLARE
  t text;
BEGIN
  FOR t IN TABLE tables LOOP
    CALL map(t, t, format => 'hudi');
  END LOOP;
END $$;
CREATE TABLE paths (path text COLLATE "C");
\set find 'find ' :here ' -type f'
COPY paths FROM PROGRAM :'find';
CREATE VIEW files AS SELECT name, path FROM tables JOIN paths ON starts_with(path, here(name || '/'));

-- Compares a table with Spark's rows, or returns the SQLSTATE.
CREATE FUNCTION outcome(t text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  same boolean;
BEGIN
  EXECUTE format($q$SELECT ARRAY(SELECT (id, ts)::text FROM %I ORDER BY 1) =
    ARRAY(SELECT (data ->> 'id', data -> 'ts')::text FROM expected WHERE name = %1$L ORDER BY 1)$q$, t) INTO same;
  RETURN CASE WHEN same THEN 'same' ELSE 'WRONG' END;
EXCEPTION WHEN OTHERS THEN
  RETURN SQLSTATE;
END $$;
-- Likewise while a shell command has changed the file or directory $f.
CREATE FUNCTION outcome(t text, path text, command text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  program text := format('f=%L; saved=%L; ', path, here('saved'));
  result text;
BEGIN
  EXECUTE format('COPY (SELECT WHERE false) TO PROGRAM %L', program || 'cp -a "$f" "$saved" && ' || command);
  result := outcome(t);
  EXECUTE format('COPY (SELECT WHERE false) TO PROGRAM %L', program || 'rm -rf "$f" && mv "$saved" "$f"');
  RETURN result;
END $$;
SELECT name, outcome(name) FROM tables ORDER BY 1;

-- The files of archived commits have row counts too.
SELECT bool_or(record_count IS NULL) FROM lake.files('replaced8') WHERE file_path LIKE '%.parquet';

-- Deleting a file that no query reads is harmless.  The loss of a committed log is an error.
CREATE TABLE live AS SELECT name, file_path AS path FROM tables, lake.files(name::regclass);
SELECT DISTINCT outcome(name, path, 'rm "$f"')
  FROM files WHERE path !~ '/\.hoodie' AND path NOT IN (SELECT path FROM live);
SELECT DISTINCT outcome(name, path, 'rm "$f"') FROM live WHERE name = 'logs8' AND path ~ '\.log\.';

-- The files of active commits must exist, unless the query skips their partition.
\! mv "$HERE"/replaced8/z "$HERE"/z
SELECT id FROM replaced8 WHERE part = 'b';
SELECT left(attempt($$SELECT FROM replaced8 WHERE part = 'z'$$), 5),
  left(attempt($$SELECT FROM lake.files('replaced8')$$), 5);
\! mv "$HERE"/z "$HERE"/replaced8

-- Log files that are truncated, or whose blocks have the instant of no commit
SELECT name, outcome(name, path, 'truncate -s 0 "$f"'),
  outcome(name, path, $$LC_ALL=C sed -i 's/\x00\x00\x00\x00\x112/\x00\x00\x00\x00\x113/' "$f"$$)
  FROM live WHERE name LIKE 'logs_' AND path ~ '/[abc]/.*\.log\.' GROUP BY 1, 2, 3 ORDER BY 1, 2, 3;

-- Any part of the archive can be missing or incomplete.
SELECT outcome(name, path, 'rm "$f"'), count(*) > 20 FROM files WHERE path ~ '/history/' GROUP BY 1;
SELECT outcome(name, path, 'rm -r "$f"'), count(*)
  FROM (SELECT DISTINCT name, substring(path FROM '.*/history') AS path FROM files WHERE path ~ '/history/') f GROUP BY 1;
SELECT outcome(name, path, 'truncate -s -100 "$f"'), count(*) > 5 FROM files WHERE path ~ '\.archive\.' GROUP BY 1;
\! echo PAR1 > "$HERE"/logs8/.hoodie/timeline/history/1_2_0.parquet
SELECT outcome('logs8');

-- Another table takes the place of a cached one.  One of its archive files spans the time of all the cached ones.
RESET lakefdw.metadata_cache;
SELECT outcome('logs8');
\! mv "$HERE"/logs8 "$HERE"/aside && cp -a "$HERE"/replaced8 "$HERE"/logs8
\! cd "$HERE"/logs8/.hoodie/timeline/history && f=$(grep -o '[0-9_]*\.parquet' manifest_$(cat _version_) | sort | tail -n 1) && mv $f 1_99999999999999999_1.parquet && sed -i s/$f/1_99999999999999999_1.parquet/ manifest_*
SELECT ARRAY(SELECT id FROM logs8 ORDER BY 1) = ARRAY(SELECT id FROM replaced8 ORDER BY 1);
\! rm -r "$HERE"/logs8 && mv "$HERE"/aside "$HERE"/logs8
SET lakefdw.metadata_cache = 0;

-- A damaged file that the manifest lists is an error.
SELECT outcome('logs8', max(path), 'truncate -s -1 "$f"') FROM files WHERE name = 'logs8' AND path ~ '/history/.*parquet';

SET client_min_messages = warning;
DROP SCHEMA hudi_archived CASCADE;
DROP SERVER hudi_archived;

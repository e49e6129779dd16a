-- Hudi tables that Spark wrote; see test/interop/write_hudi.py
\getenv work LAKE_WORK
\set here :work '/hudi'
\setenv HERE :here
\! cp -r "$LAKE_DIR/hudi" "$HERE" && chmod -R a+rwX "$HERE"
CREATE SERVER hudi FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'hudi');
CREATE SCHEMA hudi;
SET search_path = hudi;
SET test.here = :'here';
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/parquet_files.psql
CREATE TABLE expected (name text, instant bigint, query_type text, data jsonb);
\set file :here '/expected.tsv'
COPY expected FROM :'file';
DO $$
DECLARE
  t text;
BEGIN
  FOR t IN SELECT DISTINCT name FROM expected LOOP
    CALL map(t, t, format => 'hudi');
    CALL map(t || '_ro', t || '/', format => 'hudi');
    EXECUTE format('ALTER FOREIGN TABLE %I OPTIONS (read_optimized ''true'')', t || '_ro');
  END LOOP;
END $$;
SELECT attname, atttypid::regtype FROM pg_attribute WHERE attrelid = 'cow'::regclass AND attnum > 0 ORDER BY attnum;

-- Returns a query's value or its error, without the random parts of names.
CREATE FUNCTION result(query text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  value text;
BEGIN
  EXECUTE query INTO value;
  RETURN value;
EXCEPTION WHEN OTHERS THEN
  RETURN SQLSTATE || ' ' || regexp_replace(regexp_replace(replace(SQLERRM, here(''), ''),
    '[0-9a-f-]{36}[^"]*', 'FILE'), '\d{17}', 'INSTANT');
END $$;
-- Counts the rows that differ from Spark's, for several conditions.
CREATE FUNCTION differences(t text, at bigint, kind text) RETURNS text LANGUAGE sql AS $$
  SELECT string_agg(DISTINCT result(format($q$
    WITH ours AS (SELECT * FROM lake.at(NULL::%1$I, %2$s) WHERE %5$s),
      theirs AS (SELECT r.* FROM expected, jsonb_populate_record(NULL::%1$I, data) r
        WHERE (name, instant, query_type) = (%3$L, %2$s, %4$L) AND %5$s)
    SELECT count(*) FROM ((TABLE ours EXCEPT ALL TABLE theirs) UNION ALL (TABLE theirs EXCEPT ALL TABLE ours)) d$q$,
    t || CASE kind WHEN 'snapshot' THEN '' ELSE '_ro' END, at, t, kind, condition)), ', ')
  FROM unnest(ARRAY['true', 'ts = 10', 'ts > 10', 'ts < 10', 'id = 3', $c$note <> 'v10'$c$, $c$part = 'd/e'$c$,
    $c$part < 'b d'$c$, 'part IS NULL']) condition
$$;
SELECT name, query_type, count(*), differences(name, instant, query_type) FROM expected
  GROUP BY name, instant, query_type ORDER BY name COLLATE "C", instant, query_type;
-- The changes of each commit are the difference between the rows that Spark saw.
CREATE FUNCTION wrong_changes(t text, before bigint, after bigint) RETURNS text LANGUAGE sql AS $$
  SELECT result(format($q$
    WITH ours AS (SELECT upper(_change_type), (c."row").* FROM lake.changes(NULL::%1$I, %3$s, %4$s) c),
      seen AS (SELECT instant, r FROM expected, jsonb_populate_record(NULL::%1$I, data) r
        WHERE (name, query_type) = (%2$L, 'snapshot')),
      old AS (SELECT (r).* FROM seen WHERE instant = %3$s),
      new AS (SELECT (r).* FROM seen WHERE instant = %4$s),
      theirs AS (SELECT 'DELETE', * FROM (TABLE old EXCEPT ALL TABLE new) d
        UNION ALL SELECT 'INSERT', * FROM (TABLE new EXCEPT ALL TABLE old) i)
    SELECT count(*) || ' of ' || (SELECT count(*) FROM theirs)
      FROM ((TABLE ours EXCEPT ALL TABLE theirs) UNION ALL (TABLE theirs EXCEPT ALL TABLE ours)) d$q$,
    t || '_data', t, before, after))
$$;
CALL map('cow_data', 'cow', 'id int, ts bigint, part text', 'hudi');
CALL map('event_time_data', 'event_time', 'id int, ts bigint, part text', 'hudi');
CALL map('commit_time_data', 'commit_time', 'id int, ts bigint, part text', 'hudi');
CALL map('logs_only_data', 'logs_only', 'id int, ts bigint, part text', 'hudi');
SELECT name, wrong_changes(name, before, instant)
  FROM (SELECT name, instant, lag(instant) OVER (PARTITION BY name ORDER BY instant) AS before
    FROM expected WHERE query_type = 'snapshot' AND to_regclass(name || '_data') IS NOT NULL
    GROUP BY name, instant) steps
  WHERE before IS NOT NULL ORDER BY name COLLATE "C", instant;
-- Rows that a commit only copied are not changes, unless the table shows the meta fields.
SELECT min(instant) AS cow_first, max(instant) AS cow_last FROM expected WHERE name = 'cow' \gset
SELECT count(*) FROM lake.changes(NULL::cow_data, :cow_first, :cow_last);
SELECT count(*) FROM lake.changes(NULL::cow, :cow_first, :cow_last);
SELECT count(*), sum(ts) FROM event_time;
SELECT count(*) FROM logs_only_ro;
SELECT result('SELECT count(*) FROM custom');
SELECT count(*) FROM custom_ro;
SELECT trim(line) FROM public.explain_lines($$SELECT FROM event_time WHERE part = 'd/e'$$,
  'ANALYZE, COSTS off, TIMING off, SUMMARY off') line WHERE line ~ 'Files|Delete';
CALL map('positions', 'commit_time', '_file text, _pos bigint, id int', 'hudi');
SELECT _pos, id FROM positions ORDER BY _pos;
SELECT id FROM positions WHERE _pos > 5 ORDER BY id;
CALL map('partial_positions', 'partial', '_pos bigint, id int', 'hudi');
SELECT count(*), count(DISTINCT _pos), bool_and(id = (SELECT id FROM partial_positions WHERE _pos = p._pos)) FROM partial_positions p;
SELECT count(*) FROM partial;
SELECT id, (SELECT note FROM commit_time WHERE commit_time.id = s.id) FROM generate_series(0, 4) s(id);
-- Before ANALYZE, estimates come from footers, or else from PostgreSQL's defaults.
SELECT substring(line FROM 'rows=\d+') FROM unnest(ARRAY['cow WHERE id < 100', 'cow WHERE id > 100',
  'logs_only WHERE id > 100 OR ts > 100']) q,
  public.explain_lines('SELECT FROM ' || q, 'COSTS') line WHERE line ~ 'Foreign Scan';
ANALYZE event_time, logs_only, cow, partial;
SELECT relname, reltuples FROM pg_class WHERE oid IN ('event_time'::regclass, 'logs_only'::regclass, 'cow'::regclass,
  'partial'::regclass) ORDER BY 1;
BEGIN;
SET LOCAL parallel_setup_cost = 0;
SET LOCAL parallel_tuple_cost = 0;
SET LOCAL min_parallel_table_scan_size = 0;
SET LOCAL parallel_leader_participation = off;
SELECT count(*) FROM public.explain_lines('SELECT count(e), sum(ts) FROM event_time e') line WHERE line ~ 'Parallel';
SELECT count(e), sum(ts) FROM event_time e;
COMMIT;

-- A float has the same value before and after its promotion to double.
SELECT min(snapshot_id) AS first FROM lake.snapshots('floats') \gset
SELECT id, old.wide, old.wide = new.wide FROM lake.at(NULL::floats, :first) old JOIN floats new USING (id) ORDER BY id;
SELECT id FROM lake.at(NULL::floats, :first) WHERE wide = 0.1;
SELECT count(*) FROM lake.at(NULL::floats, :first) WHERE wide <= 0.1;
SELECT id FROM lake.at(NULL::floats, :first) WHERE note = '1.0E10';

-- Table version 5, whose last commit is Hudi's own compaction of the one before
CALL map('version5', 'version5', format => 'hudi');
SELECT operation, result(format($$SELECT string_agg((id, ts, note)::text, ' ' ORDER BY id) FROM lake.at(NULL::version5, %s)$$,
  snapshot_id)) FROM lake.snapshots('version5') ORDER BY snapshot_id;
-- Hudi's upgrade from version 6 to 7 changes only the number.
\! cd "$HERE" && cp -a commit_time version7 && sed -i s/table.version=6/table.version=7/ version7/.hoodie/hoodie.properties
CALL map('version7', 'version7', format => 'hudi');
INSERT INTO expected SELECT 'version7', instant, query_type, data FROM expected WHERE name = 'commit_time';
SELECT value FROM lake.properties('version7') WHERE key = 'hoodie.table.version';
SELECT differences('version7', snapshot_id, 'snapshot') FROM lake.snapshots('version7');
DROP FOREIGN TABLE version5, version7;

-- As in Spark, the directory wins if a file has another partition value, as a global index can cause.
\! cp -a "$HERE"/event_time "$HERE"/moved && cd "$HERE"/moved && mv d/e d/f && LC_ALL=C sed -i s,d/e,d/f,g .hoodie/timeline/*commit
CALL map('moved', 'moved', format => 'hudi');
SELECT part, count(*), (SELECT count(*) FROM moved WHERE part = m.part) FROM moved m GROUP BY 1 ORDER BY 1;
SELECT count(*) FROM moved WHERE part = 'd/f';
DROP FOREIGN TABLE moved;

-- History
SELECT operation, summary - 'added-files-size' FROM lake.snapshots('cow') ORDER BY snapshot_id;
SELECT count(*), bool_and(is_current_ancestor) FROM lake.history('event_time');
SELECT count(*) > 0 FROM lake.history_graph('event_time');
SELECT file_format, partition, record_count FROM lake.files('archived') ORDER BY 2, 1;
SELECT snapshot_id AS second_id, to_timestamp(snapshot_id::text, 'YYYYMMDDHH24MISSMS')::timestamp AT TIME ZONE 'UTC' AS requested
  FROM lake.snapshots('cow') ORDER BY 1 OFFSET 1 LIMIT 1 \gset
-- The writer's time zone is unknown after a copy, unless the table's properties say that it is UTC.
\! cd "$HERE" && touch -d 2001-01-01 cow/.hoodie/timeline/* && for t in copied utc india; do cp -a cow $t; done
\! sed -i s/timezone=LOCAL/timezone=UTC/ "$HERE"/utc/.hoodie/hoodie.properties
CALL map('copied', 'copied', format => 'hudi');
CALL map('utc', 'utc', format => 'hudi');
SELECT (SELECT count(committed_at) FROM lake.snapshots('copied')), (SELECT count(made_current_at) FROM lake.history('copied')),
  (SELECT count(*) FROM lake.ancestors_of('copied') a WHERE a IS NOT NULL),
  (SELECT count(*) FROM lake.history_graph('copied') g WHERE g::text ~ 'unknown time');
SELECT result(format('SELECT count(*) FROM lake.at(NULL::copied, as_of => %L)', :'requested'::timestamptz + h * interval '1 h'))
  FROM unnest('{-15, -13, 0, 11, 13}'::int[]) h;
SELECT committed_at AS second FROM lake.snapshots('utc') WHERE snapshot_id = :second_id \gset
SELECT count(*) FROM lake.at(NULL::utc, as_of => :'second');
-- Otherwise the modification times of the commits show it.
\! cd "$HERE"/india/.hoodie/timeline && for f in *_*commit; do TZ=IST-5:30 touch -t $(echo ${f#*_} | sed -E 's/(.{12})(..).*/\1.\2/') $f; done
CALL map('india', 'india', format => 'hudi');
SELECT u.committed_at - i.committed_at, count(*) FROM lake.snapshots('utc') u JOIN lake.snapshots('india') i USING (snapshot_id) GROUP BY 1;
SELECT :'second'::timestamptz - interval '5:30' AS second \gset
SELECT count(*), count(added) FROM lake.at(NULL::india, as_of => :'second');
SELECT count(*) FROM lake.at(NULL::india, as_of => :'second'::timestamptz - interval '1 ms');
SET lakefdw.as_of = :'second';
SELECT count(*), count(added) FROM india;
RESET lakefdw.as_of;
DROP FOREIGN TABLE copied, utc, india;
SELECT min(snapshot_id) AS first FROM lake.snapshots('event_time') \gset
ALTER FOREIGN TABLE event_time OPTIONS (snapshot :'first');
SELECT count(*), sum(ts) FROM event_time;
ALTER FOREIGN TABLE event_time OPTIONS (DROP snapshot);
SELECT result($$SELECT FROM lake.at(NULL::cow, as_of => '2001-01-01')$$);
SELECT result($$SELECT FROM lake.at(NULL::cow, ref => 'audit')$$);

-- IMPORT recognizes the format.
\set map '/srv=' :work
CREATE SERVER hudi_files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse '/srv', path_map :'map');
CREATE SCHEMA hudi_imported;
IMPORT FOREIGN SCHEMA hudi LIMIT TO (event_time) FROM SERVER hudi_files INTO hudi_imported;
SELECT count(*), sum(ts) FROM hudi_imported.event_time;
DROP SERVER hudi_files CASCADE;
DROP SCHEMA hudi_imported;

-- The table is read-only.
INSERT INTO cow (id) VALUES (1);
SELECT result(s) FROM unnest(ARRAY['DELETE FROM cow', 'TRUNCATE cow', $$SELECT lake.rollback_to_timestamp('cow', now())$$,
  $$SELECT lake.rewrite_data_files('cow')$$, $$SELECT lake.expire_snapshots('cow')$$, $$SELECT lake.remove_orphan_files('cow')$$]) s;
SELECT attempt(format('CREATE FOREIGN TABLE p () SERVER hudi OPTIONS (%s read_optimized ''true'')', options))
  FROM unnest(ARRAY['', format('format ''parquet'', location %L,', here('cow/*/*.parquet'))]) options;

-- A commit is invisible until it completes, and a pin outlasts it, even without a cache.
SET lakefdw.metadata_cache = 0;
\! cd "$HERE" && mv $(ls event_time/.hoodie/timeline/*_*commit | tail -1) $(ls commit_time/.hoodie/*commit | tail -1) .
BEGIN ISOLATION LEVEL REPEATABLE READ;
SELECT (SELECT sum(ts) FROM event_time), (SELECT sum(ts) FROM commit_time);
\! cd "$HERE" && mv *_*commit event_time/.hoodie/timeline && mv *commit commit_time/.hoodie
SELECT (SELECT sum(ts) FROM event_time), (SELECT sum(ts) FROM commit_time);
COMMIT;
SELECT (SELECT sum(ts) FROM event_time), (SELECT sum(ts) FROM commit_time);

-- A commit can change an integer column to text, which sorts differently.
\! cd "$HERE" && cp -r commit_time retyped && sed -i 's/\(\\"id\\",\\"type\\":[^i]*\)int/\1string/' $(ls retyped/.hoodie/*commit | tail -1)
CALL map('retyped', 'retyped', format => 'hudi');
SELECT pg_typeof(id), id, note FROM retyped WHERE id > '05' AND id <> '4' ORDER BY id;
SELECT note FROM retyped WHERE id = '5';

-- Files that no commit records are ignored, and the properties can be in their backup.
\! cd "$HERE/cow" && f=$(ls part=d*/*) && cp $f part=a/stray_0-0-0_${f##*_} && cp $f ${f%%_*}_9-9-9_${f##*_}
\! cd "$HERE/cow" && mv .hoodie/hoodie.properties .hoodie/hoodie.properties.backup
SELECT count(*) FROM cow;

-- The archive tells whether an archived log file completed after a base file was requested.
\! cd "$HERE/archived" && i=$(ls .hoodie/timeline/history | sed -n '2s/_.*//p') && cd d/e && touch .x_$i.log.1_0 x_0_$((i + 1)).parquet
SELECT count(*) FROM lake.files('archived') WHERE file_path LIKE '%/.x\_%';
\! cd "$HERE/archived" && touch d/e/x_0_$(ls .hoodie/timeline/history | sed -n '3s/_.*//p').parquet
SELECT count(*) FROM lake.files('archived') WHERE file_path LIKE '%/.x\_%';

-- The planner samples base files, but an unreadable one matters only if it is scanned.
\! chmod 0 "$HERE"/cow/part=a/*.parquet
SELECT count(*) > 0 FROM cow_ro WHERE part = 'b c' AND id > 0;
SELECT left(result($$SELECT count(*) FROM cow_ro WHERE part = 'a' AND id > 0$$), 5);
\! chmod a+rw "$HERE"/cow/part=a/*.parquet

-- Cleaned versions are errors, whether the evidence is their own commit or a later one.
SELECT array_agg(snapshot_id ORDER BY snapshot_id) AS ids FROM lake.snapshots('cow') \gset
CREATE VIEW versions AS SELECT n, result(format('SELECT count(*) FROM lake.at(NULL::cow, %s)', id))
  FROM unnest(:'ids'::bigint[]) WITH ORDINALITY u(id, n);
\! cd "$HERE/cow" && f=$(ls .hoodie/timeline/*_*commit | head -1) && i=${f##*/} && rm part=a/*_${i%_*}.parquet
TABLE versions;
\! cd "$HERE/cow" && for f in $(ls .hoodie/timeline/*_*commit | head -2); do rm ${f%_*}*; done && rm part=b*/$(ls -t part=b* | sed 's/_.*//' | sort | uniq -d)*
TABLE versions;
\! cd "$HERE/archived" && rm a/*.parquet
SELECT result('SELECT count(*) FROM archived');

-- A read-optimized query needs no log files.
\! cd "$HERE" && cp -r "$LAKE_DIR"/hudi/event_time no_logs && chmod -R a+rwX no_logs && find no_logs -name '.*.log.*' -delete
CALL map('no_logs', 'no_logs', format => 'hudi');
SELECT left(result('SELECT count(*) FROM no_logs'), 5);
ALTER FOREIGN TABLE no_logs OPTIONS (read_optimized 'true');
SELECT result('SELECT count(*) FROM no_logs');

-- A base file of an archived commit is known to be lost if a later commit or log block refers to it.
\! cd "$HERE" && cp -r "$LAKE_DIR"/hudi/archived lost && cp -r commit_time lost6 && chmod -R a+rwX lost lost6
CALL map('lost', 'lost', format => 'hudi');
CALL map('lost6', 'lost6', format => 'hudi');
\! cd "$HERE"/lost6 && f=$(ls .hoodie/*commit | head -1) && rm ${f%.*}.*
SELECT (SELECT count(*) FROM lost), (SELECT count(*) FROM lost6);
\! cd "$HERE" && rm lost/b*/*.parquet lost6/*.parquet
SELECT result('SELECT count(*) FROM lost'), result('SELECT count(*) FROM lost6');

-- A committed block whose instant is damaged is not mistaken for an uncommitted one.
\! cd "$HERE" && cp -r commit_time misdated6 && cp -r event_time misdated && chmod -R a+rwX misdated misdated6
\! cd "$HERE" && for f in $(ls misdated6/.*.log.* | tail -1) misdated/d/e/.*.log.*; do LC_ALL=C sed -i 's/\x00\x00\x00\x00\x112/\x00\x00\x00\x00\x113/' $f; done
CALL map('misdated', 'misdated', format => 'hudi');
CALL map('misdated6', 'misdated6', format => 'hudi');
SELECT result('SELECT count(*) FROM misdated'), result('SELECT count(*) FROM misdated6');

-- Damaged and unsupported tables
\! cd "$HERE/logs_only" && f=$(ls .*.log.* | tail -1) && printf xxxx | dd of=$f bs=1 seek=$(($(stat -c %s $f) - 4)) conv=notrunc status=none
SELECT result('SELECT count(*) FROM logs_only');
\! cd "$HERE/logs_only" && : > $(ls .*.log.* | tail -1)
SELECT result('SELECT count(*) FROM logs_only');
\! cd "$HERE/logs_only" && rm $(ls .*.log.* | tail -1)
SELECT result('SELECT count(*) FROM logs_only');
\! cd "$HERE/commit_time" && truncate -s 100 $(ls .hoodie/*commit | tail -1)
SELECT left(result('SELECT count(*) FROM commit_time'), 5);
\! cd "$HERE/custom" && echo hoodie.table.base.file.format=ORC >> .hoodie/hoodie.properties
SELECT result('SELECT count(*) FROM custom_ro');
\! cd "$HERE/custom" && echo hoodie.table.version=10 >> .hoodie/hoodie.properties
SELECT result('SELECT count(*) FROM custom_ro');
SELECT attempt($$CALL map('absent', 'absent', format => 'hudi')$$), left(attempt($$CALL map('outside', '..', format => 'hudi')$$), 5);

SET client_min_messages = warning;
DROP SCHEMA hudi CASCADE;
DROP SERVER hudi;

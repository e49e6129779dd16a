-- A cherry-pick applies a change only once, and only if its COMMIT would succeed now.
\getenv srcdir PG_ABS_SRCDIR
\set name cherrypick
\i :srcdir/sql/include/delta.psql
SET client_min_messages = warning;
CREATE PROCEDURE new(name text, version int DEFAULT 2, options text DEFAULT '', properties jsonb DEFAULT '{}') LANGUAGE plpgsql AS $$
BEGIN
  CALL make(name, 'id int, p int', format(', format_version %L %s', version, options), properties || '{"write.wap.enabled": "true"}');
  EXECUTE format('INSERT INTO %I VALUES (1, 1)', name);
END $$;
CREATE FUNCTION head(rel regclass, ref text DEFAULT 'main') RETURNS bigint LANGUAGE sql
  RETURN (SELECT snapshot_id FROM lake.refs(rel) WHERE name = ref);
CREATE FUNCTION staged(rel regclass, wap_id text DEFAULT 'w') RETURNS bigint LANGUAGE sql
  RETURN (SELECT snapshot_id FROM lake.snapshots(rel) WHERE summary->>'wap.id' = wap_id);
CREATE PROCEDURE stage(statement text, wap_id text DEFAULT 'w') LANGUAGE plpgsql AS $$
BEGIN
  PERFORM set_config('lakefdw.wap_id', wap_id, true);
  EXECUTE statement;
  PERFORM set_config('lakefdw.wap_id', '', true);
END $$;
CREATE FUNCTION upsert(rel text, keys text) RETURNS text LANGUAGE sql
  RETURN format('SELECT lake.merge($m$MERGE INTO %s USING (%s) s (k) ON id = k
    WHEN MATCHED THEN UPDATE SET p = 2 WHEN NOT MATCHED THEN INSERT (id, p) VALUES (k, 2)$m$)', rel, keys);
-- Cherry-picks a snapshot, and returns the table's rows or the error.
CREATE FUNCTION pick(rel regclass, id bigint, force bool DEFAULT false) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  result text;
BEGIN
  PERFORM lake.cherrypick_snapshot(rel, id, force);
  EXECUTE format('SELECT CASE WHEN count(*) > 9 THEN count(*) || '' rows'' ELSE string_agg(r::text, '' '' ORDER BY r) END FROM %s r', rel) INTO result;
  RETURN result;
EXCEPTION WHEN OTHERS THEN
  GET STACKED DIAGNOSTICS result = PG_EXCEPTION_DETAIL;
  RETURN SQLSTATE || ' ' || regexp_replace(regexp_replace(result, '"[^"]*/[^"]*"', 'FILE', 'g'), '\d{12,}', 'N', 'g');
END $$;
-- Moves all rows, so that the paths of files prove nothing.
CREATE PROCEDURE compact(rel regclass) LANGUAGE sql
  AS $$SELECT FROM lake.rewrite_data_files(rel, options => '{"rewrite-all": true}')$$;
-- Edits the snapshots, as another engine would have written or expired them.
CREATE PROCEDURE forget(name text, VARIADIC ids bigint[]) LANGUAGE plpgsql AS $$
DECLARE
  kept jsonb := (SELECT jsonb_agg(s) FROM jsonb_array_elements(metadata(name)->'snapshots') s WHERE (s->>'snapshot-id')::bigint <> ALL (ids));
BEGIN
  CALL edit(name, '{snapshot-log}', '[]');
  CALL edit(name, '{snapshots}', kept);
END $$;
CREATE PROCEDURE strip(name text, VARIADIC path text[]) LANGUAGE plpgsql AS $$
DECLARE
  changed jsonb := (SELECT jsonb_agg(s #- path) FROM jsonb_array_elements(metadata(name)->'snapshots') s);
BEGIN
  CALL edit(name, '{snapshots}', changed);
END $$;

-- The first cherry-pick has been compacted and has expired, while a branch keeps the source.
CALL new('expired');
SELECT FROM lake.create_branch('expired', 'audit');
SET lakefdw.branch = audit;
INSERT INTO expired VALUES (100, 1);
RESET lakefdw.branch;
INSERT INTO expired VALUES (2, 1);
SELECT pick('expired', head('expired', 'audit'));
CALL compact('expired');
SELECT pick('expired', head('expired', 'audit'), force => true);
SELECT FROM lake.expire_snapshots('expired', now() + '1 day');
SELECT pick('expired', head('expired', 'audit'));
-- Some engines clear the id of an expired parent.
CALL strip('expired', 'parent-snapshot-id');
SELECT pick('expired', head('expired', 'audit'));
DELETE FROM expired WHERE id = 100;
SELECT pick('expired', head('expired', 'audit'), force => true);

-- The source is an ancestor of main, and the link between them has expired.
CALL new('tagged', 1);
SELECT FROM lake.create_tag('tagged', 'load');
INSERT INTO tagged VALUES (2, 1);
CALL compact('tagged');
SELECT FROM lake.expire_snapshots('tagged', now() + '1 day');
SELECT pick('tagged', head('tagged', 'load'));

-- Expired history does not matter if it is shared with the snapshot, or older than it.
CALL new('old', 1);
SELECT head('old') AS first \gset
INSERT INTO old VALUES (2, 1);
SELECT head('old') AS base \gset
CALL stage('INSERT INTO old VALUES (100, 1)', 'w1');
CALL stage(upsert('old', 'VALUES (101)'), 'w2');
INSERT INTO old VALUES (3, 1);
CALL forget('old', :first);
SELECT pick('old', staged('old', 'w1'));
CALL forget('old', :base);
SELECT pick('old', staged('old', 'w2'));
CALL new('older');
SELECT FROM lake.create_branch('older', 'audit');
INSERT INTO older VALUES (2, 1);
SELECT head('older') AS gone \gset
SET lakefdw.branch = audit;
INSERT INTO older VALUES (100, 1);
RESET lakefdw.branch;
CALL stage('INSERT INTO older VALUES (101, 1)');
INSERT INTO older VALUES (3, 1);
CALL forget('older', :gone);
SELECT pick('older', head('older', 'audit'));

-- A snapshot and the cherry-picks of its cherry-picks are one change.
CALL new('copies', 3);
SELECT head('copies') AS base \gset
INSERT INTO copies VALUES (100, 1);
SELECT head('copies') AS load \gset
SELECT FROM lake.rollback_to_snapshot('copies', :base);
INSERT INTO copies VALUES (2, 1);
SELECT current_snapshot_id AS copy1 FROM lake.cherrypick_snapshot('copies', :load) \gset
SELECT FROM lake.rollback_to_snapshot('copies', :base);
SELECT current_snapshot_id AS copy2 FROM lake.cherrypick_snapshot('copies', :copy1) \gset
CALL compact('copies');
SELECT head('copies') AS with_copy \gset
SELECT FROM lake.set_current_snapshot('copies', :load);
CALL compact('copies');
SELECT head('copies') AS with_load \gset
SELECT pick('copies', id, force => true) FROM unnest(ARRAY[:copy1, :copy2]) id;
SELECT FROM lake.set_current_snapshot('copies', :with_copy);
SELECT pick('copies', id, force => true) FROM unnest(ARRAY[:load, :copy1]) id;
SELECT metadata('copies')->'snapshots' AS all_snapshots \gset
-- Our cherry-picks name the original, so the ones in between can expire.
CALL forget('copies', :copy1);
SELECT pick('copies', :load, force => true);
-- Those of other engines are followed one by one.
CALL edit('copies', '{snapshots}', :'all_snapshots');
CALL strip('copies', 'summary', 'lakefdw.origin-snapshot-id');
SELECT pick('copies', :load, force => true);
CALL forget('copies', :copy1);
SELECT pick('copies', :load);
SELECT FROM lake.set_current_snapshot('copies', :with_load);
SELECT pick('copies', :copy2);
-- A cherry-pick of an expired snapshot does not block changes that cannot be the same.
CALL stage('INSERT INTO copies VALUES (200, 1)', 'newer');
SELECT FROM lake.set_current_snapshot('copies', :with_copy);
SELECT pick('copies', staged('copies', 'newer'));

-- After a revert, only reverting the revert brings the rows back.
CALL new('reverted');
CALL stage('INSERT INTO reverted VALUES (100, 1)');
INSERT INTO reverted VALUES (2, 1);
SELECT pick('reverted', staged('reverted'));
SELECT FROM lake.revert_snapshot('reverted', head('reverted'));
SELECT pick('reverted', staged('reverted'), force => true);

-- A revert applies only if main has reverted none of its range.
CALL new('undo');
INSERT INTO undo VALUES (2, 1);
DELETE FROM undo WHERE id = 1;
SELECT head('undo') AS first \gset
DELETE FROM undo WHERE id = 2;
SELECT head('undo') AS last \gset
INSERT INTO undo VALUES (3, 1);
UPDATE undo SET p = 2;
SELECT head('undo') AS base \gset
SELECT FROM lake.revert_snapshot('undo', :first, through => :last);
SELECT head('undo') AS revert \gset
SELECT FROM lake.rollback_to_snapshot('undo', :last);
SELECT pick('undo', :revert);
SELECT FROM lake.set_current_snapshot('undo', :base);
SELECT FROM lake.revert_snapshot('undo', :last);
SELECT pick('undo', :revert);
SELECT FROM lake.rollback_to_snapshot('undo', :base);
INSERT INTO undo VALUES (4, 1);
SELECT pick('undo', :revert);
SELECT left(try(format('SELECT lake.revert_snapshot(%L, %s)', 'undo', :last)), 5);

-- A staged upsert or overwrite conflicts with new rows that it would have matched.
CREATE TABLE races (name text, statement text, concurrent text, version int DEFAULT 2, options text DEFAULT '', properties jsonb DEFAULT '{}');
-- Stages each statement on a new table @, runs the concurrent one, and publishes.
CREATE PROCEDURE race() LANGUAGE plpgsql AS $$
DECLARE
  r races;
BEGIN
  FOR r IN SELECT * FROM races ORDER BY name COLLATE "C" LOOP
    CALL new(r.name, r.version, r.options, r.properties);
    COMMIT;
    CALL stage(replace(r.statement, '@', r.name));
    COMMIT;
    EXECUTE replace(r.concurrent, '@', r.name);
    COMMIT;
    RAISE INFO '%: %', r.name, regexp_replace(pick(r.name::regclass, staged(r.name::regclass)), 'Data file.*should have seen.', 'new rows');
  END LOOP;
  DELETE FROM races;
END $$;
INSERT INTO races SELECT format('upsert_v%s_%s', v, k), upsert('@', 'VALUES (5), (9)'), format('INSERT INTO @ VALUES (%s, 3)', k), v
  FROM generate_series(1, 3) v, unnest('{5, 7}'::int[]) k;
INSERT INTO races SELECT name || p, statement, format('INSERT INTO @ VALUES (11, %s)', p)
  FROM unnest('{7, 8}'::int[]) p, (VALUES ('overwrite_', $$SELECT lake.overwrite('@', 'VALUES (10, 7)', 'p = 7')$$),
    ('update_', 'UPDATE @ SET id = 0 WHERE p BETWEEN 6 AND 7; INSERT INTO @ VALUES (10, 7)')) v (name, statement);
INSERT INTO races VALUES ('lenient', upsert('@', 'VALUES (5)'), 'INSERT INTO @ VALUES (5, 3)', 2, '', '{"write.merge.isolation-level": "snapshot"}');
-- Compaction adds no rows, but does not hide those of earlier commits.
INSERT INTO races SELECT 'compacted_' || k, upsert('@', 'VALUES (5)'), format($$INSERT INTO @ VALUES (%s, 3); CALL compact('@')$$, k)
  FROM unnest('{5, 7}'::int[]) k;
-- Many keys are kept as a range.
INSERT INTO races SELECT 'many_' || k, upsert('@', 'SELECT generate_series(10, 6000, 2)'), format('INSERT INTO @ VALUES (%s, 3)', k)
  FROM unnest('{6000, 6001}'::int[]) k;
CALL race();
SELECT metadata('many_6000') #>> '{snapshots, 1, summary, lakefdw.conflict-filters}';

-- The filters follow a column that is renamed or promoted, and match anything if it is dropped.
INSERT INTO races SELECT name || k, upsert('@', 'VALUES (5)'), format('%s; INSERT INTO @ VALUES (%s)', change, k), version
  FROM unnest('{5, 7}'::int[]) k, (VALUES
    ('renamed_', 'ALTER TABLE @ RENAME id TO key; ALTER TABLE @ ALTER key TYPE bigint', 2),
    ('dropped_', 'ALTER TABLE @ DROP id', 2),
    ('upgraded_', $$ALTER TABLE @ OPTIONS (ADD format_version '3'); ALTER TABLE @ OPTIONS (partition_by 'p')$$, 1)) v (name, change, version);
-- A partition overwrite conflicts with rows of its partitions in files of any spec.
INSERT INTO races SELECT c || '_' || p, $$SELECT lake.overwrite_partitions('@', 'VALUES (10, 7)')$$,
    format($$ALTER TABLE @ OPTIONS (partition_by %L); INSERT INTO @ VALUES (11, %s)$$, f, p), 2, $$, partition_by 'p'$$
  FROM (VALUES ('add_partition_field', 'p, id', 7), ('add_partition_field', 'p, id', 8), ('drop_partition_field', '', 7)) v (c, f, p);
CALL race();

-- The rows must fit a column that has become NOT NULL, also in a fast-forward, or that is new.
CREATE VIEW routes (route, more) AS VALUES ('_forward', ''), ('_replay', 'INSERT INTO @ VALUES (2, 1)');
INSERT INTO races SELECT 'required_' || v || route, format('INSERT INTO @ VALUES (5, %s)', v), 'ALTER TABLE @ ALTER p SET NOT NULL;' || more
  FROM unnest('{2, "null"}'::text[]) v, routes;
INSERT INTO races VALUES ('optional', 'INSERT INTO @ VALUES (5, NULL)', $$SELECT lake.create_branch('@', 'b'); ALTER TABLE @ ALTER p SET NOT NULL$$);
INSERT INTO races SELECT 'filled_v' || v || route, upsert('@', 'VALUES (5)'), $$ALTER TABLE @ ADD c text NOT NULL DEFAULT 'x';$$ || more, v
  FROM generate_series(2, 3) v, routes;
CALL race();
SELECT route, jsonb_path_query_first(metadata('required_2' || route), '$.schemas[last].fields[1].required') FROM routes;

-- A cherry-pick of a cherry-pick is validated like the original, even after that has expired.
CALL new('again', options => $$, partition_by 'p'$$);
CALL stage(upsert('again', 'VALUES (5)'), 'upsert');
CALL stage($$SELECT lake.overwrite_partitions('again', 'VALUES (10, 7)')$$, 'overwrite');
INSERT INTO again VALUES (2, 1);
SELECT head('again') AS base, staged('again', 'upsert') AS w1, staged('again', 'overwrite') AS w2 \gset
SELECT current_snapshot_id AS copy1 FROM lake.publish_changes('again', 'upsert') \gset
SELECT current_snapshot_id AS copy2 FROM lake.publish_changes('again', 'overwrite') \gset
SELECT FROM lake.rollback_to_snapshot('again', :base);
INSERT INTO again VALUES (5, 7);
CALL forget('again', :w1, :w2);
SELECT pick('again', id) FROM unnest(ARRAY[:copy1, :copy2]) id;
SELECT FROM lake.rollback_to_snapshot('again', :base);
INSERT INTO again VALUES (6, 8);
SELECT pick('again', id) FROM unnest(ARRAY[:copy1, :copy2]) id;

-- The transaction's own changes conflict too.
CALL new('own');
CALL stage(upsert('own', 'VALUES (5)'), 'w1');
CALL stage(upsert('own', 'VALUES (5)'), 'w2');
BEGIN;
INSERT INTO own VALUES (2, 1);
SAVEPOINT s;
SELECT pick('own', staged('own', 'w1'));
SELECT pick('own', staged('own', 'w2'));
ROLLBACK TO s;
SELECT pick('own', staged('own', 'w2'));
COMMIT;

-- If main lacks the snapshot's parent, it may have rows that the statement saw as deleted.
CALL new('branched');
SELECT FROM lake.create_branch('branched', 'b');
SET lakefdw.branch = b;
DELETE FROM branched;
SELECT upsert('branched', 'VALUES (1)') \gexec
SELECT head('branched', 'b') AS same_key \gset
SELECT upsert('branched', 'VALUES (5)') \gexec
RESET lakefdw.branch;
SELECT pick('branched', :same_key);
SELECT pick('branched', head('branched', 'b'));

-- Locked rows and SERIALIZABLE reads depend on the whole table.  A blind insert does not.
CALL new('strict');
CALL stage('SELECT FROM strict FOR UPDATE; INSERT INTO strict VALUES (5, 1)', 'locked');
BEGIN ISOLATION LEVEL SERIALIZABLE;
CALL stage('INSERT INTO strict SELECT max(id) + 1, 1 FROM strict', 'read');
COMMIT;
BEGIN ISOLATION LEVEL SERIALIZABLE;
CALL stage('INSERT INTO strict VALUES (6, 1)', 'blind');
COMMIT;
CALL compact('strict');
SELECT head('strict') AS compacted \gset
SELECT w, pick('strict', staged('strict', w)) FROM unnest('{read, locked, blind}'::text[]) w;
SELECT FROM lake.rollback_to_snapshot('strict', :compacted);
SELECT w, pick('strict', staged('strict', w)) FROM unnest('{locked, read}'::text[]) w;

-- The filters contain values, so they are not shown.
SELECT count(*) FROM lake.snapshots('overwrite_7') WHERE summary ? 'lakefdw.conflict-filters';
SELECT count(*) FROM lake.history_graph('overwrite_7', summary_key => 'lakefdw.conflict-filters') l WHERE l ~ 'filters';
-- The graph hides the same partition values as lake.snapshots, and its times can be used to read a snapshot.
CALL new('secret', options => $$, partition_by 'p'$$, properties => '{"write.summary.partition-limit": "9"}');
INSERT INTO secret VALUES (2, 2);
SELECT (SELECT count(*) FROM lake.at(NULL::secret, as_of => substring(l FROM '\d{4}-\S+ \S+')::timestamptz)), l ~ 'partitions'
  FROM lake.history_graph('secret', summary_key => 'partitions.p=1') l;
CREATE ROLE regress_cherrypick;
GRANT USAGE ON SCHEMA cherrypick TO regress_cherrypick;
GRANT SELECT (id) ON secret TO regress_cherrypick;
SET ROLE regress_cherrypick;
SELECT l ~ 'partitions' FROM lake.history_graph('secret', summary_key => 'partitions.p=1') l;
RESET ROLE;
DROP OWNED BY regress_cherrypick;
DROP ROLE regress_cherrypick;

-- Malformed filters are errors, and unknown ones match anything.
CREATE FUNCTION pick_with(filters text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  CALL edit('overwrite_7', '{snapshots, 1, summary, lakefdw.conflict-filters}', to_jsonb(filters));
  RETURN left(try($p$SELECT lake.publish_changes('overwrite_7', 'w')$p$), 5);
END $$;
SELECT f, pick_with(f) FROM unnest(ARRAY['[["s",["eq",2,"08000000"]]]', '[["s",["eq",2,"08"]]]', '[["s",["eq",2]]]',
  '[["s",["eq",99,"08000000"]]]', '[["s",["near",2,"08000000"]]]', '[["s",["eq"]]]', '[["s",[]]]', '[[]]', '{', '']) f;

-- Delta tables follow the same rules.
\set location :here '/d'
CREATE FOREIGN TABLE d (id int, p int) SERVER cherrypick OPTIONS (format 'delta', location :'location', create_if_missing 'true');
INSERT INTO d VALUES (1, 1);
SELECT upsert('d', 'VALUES (5)') \gexec
INSERT INTO d VALUES (6, NULL);
SELECT FROM lake.rollback_to_snapshot('d', 1);
INSERT INTO d VALUES (5, 3);
SELECT pick('d', 2);
UPDATE d SET id = 7 WHERE id = 5;
ALTER TABLE d ALTER p SET NOT NULL;
SELECT pick('d', 2);
SELECT pick('d', 3);
CALL compact('d');
SELECT pick('d', 2, force => true);
SELECT count(*) FROM lake.snapshots('d') WHERE summary::text ~ 'filters';
-- Reverting a range that contains the restore brings the version back.
SELECT FROM lake.rollback_to_snapshot('d', 2);
INSERT INTO d VALUES (8, 1);
SELECT head('d') AS first \gset
SELECT FROM lake.rollback_to_snapshot('d', 1);
SELECT FROM lake.revert_snapshot('d', :first, through => :first + 1);
CALL compact('d');
SELECT pick('d', 2, force => true);
-- Another engine's RESTORE may not say where it went.
SELECT FROM lake.rollback_to_snapshot('d', 1);
SELECT head('d') + 1 AS next \gset
CALL commit_as('d', :next, '{"commitInfo": {"operation": "RESTORE", "operationParameters": {"timestamp": "2024-01-01 00:00:00.0"}}}');
SELECT pick('d', 2);
SELECT pick('d', 2, force => true);

SET client_min_messages = error;
DROP SCHEMA cherrypick CASCADE;
DROP SERVER cherrypick;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'cherrypick';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'cherrypick';

-- Every way into a branch passes the same validation, in every format.
\getenv work LAKE_WORK
\set here :work '/branch_checks'
\setenv HERE :here
\! mkdir "$HERE" && cp -r "$LAKE_DIR/hudi/cow" "$HERE" && chmod -R a+rwX "$HERE"
LOAD 'lakefdw';
CREATE SERVER branch_checks FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'branch_checks');
CREATE SCHEMA branch_checks;
SET search_path = branch_checks;
SET lakefdw.default_server = branch_checks;
SET client_min_messages = warning;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
CREATE FUNCTION head(t regclass, ref text = 'main') RETURNS bigint LANGUAGE sql
  RETURN (SELECT snapshot_id FROM lake.refs(t) WHERE name = ref);
-- Changes a definition and calls a function, and undoes both.  Returns the row count, or the call's SQLSTATE.
CREATE FUNCTION try(t text, change text, call text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  result text;
BEGIN
  EXECUTE replace(change, '@', t);
  BEGIN
    EXECUTE 'SELECT lake.' || replace(call, '@', quote_literal(t));
    EXECUTE format('SELECT count(t::text) FROM %I t', t) INTO result;
  EXCEPTION WHEN OTHERS THEN
    result := SQLSTATE;
    GET STACKED DIAGNOSTICS call = PG_EXCEPTION_CONTEXT;
    ASSERT call !~ 'SELECT count', 'the table is unreadable';
  END;
  RAISE SQLSTATE 'UNDO0';
EXCEPTION WHEN SQLSTATE 'UNDO0' THEN
  RETURN result;
END $$;

-- Each table has the row "good", and each way adds the row "bad".
CREATE DOMAIN amount AS int;
CREATE TABLE parent (id int, k int, n int, d amount, s text) PARTITION BY RANGE (id);
CREATE VIEW good (id, k, n, d, s) AS VALUES (1, 1, 1, 1, 'a');
CREATE VIEW bad (id, k, n, d, s) AS VALUES (2, 1, NULL::int, -1, 'long');
SELECT public.export_parquet('TABLE bad', 'branch_checks', :'here' || '/loose/bad.parquet');
CREATE TABLE ways (t text, call text);
CREATE PROCEDURE prepare(t text, method text, loose text = NULL) LANGUAGE plpgsql AS $$
DECLARE
  picked text := t || '_picked';
  old bigint;
BEGIN
  EXECUTE format('CREATE TABLE %I (LIKE parent) USING %s; INSERT INTO %1$I TABLE good UNION ALL TABLE bad', t, method);
  COMMIT;
  EXECUTE format('CREATE TABLE %I (LIKE parent) USING %s; INSERT INTO %1$I TABLE good', picked, method);
  COMMIT;
  old := head(t);
  EXECUTE format('DELETE FROM %I WHERE id = 2', t);
  COMMIT;
  INSERT INTO ways VALUES (t, format('rollback_to_snapshot(@, %s)', old)),
    (t, format('set_current_snapshot(@, %s)', old)), (t, format('revert_snapshot(@, %s)', head(t))),
    (t, format('rollback_to_timestamp(@, %L)', (SELECT committed_at + '1 us' FROM lake.snapshots(t) WHERE snapshot_id = old)));
  IF loose IS NOT NULL THEN
    INSERT INTO ways VALUES (t, format('replace_branch(@, ''main'', %s)', old)), (t, format('add_files(@, %L)', loose)),
      (picked, 'fast_forward(@, ''main'', ''load'')'), (picked, 'publish_changes(@, ''load'')');
    PERFORM lake.set_properties(picked, '{"write.wap.enabled": "true"}');
  END IF;
  old := head(picked);
  COMMIT;
  PERFORM set_config('lakefdw.wap_id', 'load', true) WHERE loose IS NOT NULL;
  EXECUTE format('INSERT INTO %I TABLE bad', picked);
  COMMIT;
  INSERT INTO ways SELECT picked, format('cherrypick_snapshot(@, %s)', snapshot_id) FROM lake.snapshots(picked) WHERE parent_id = old;
  PERFORM lake.create_tag(picked, 'load', snapshot_id) FROM lake.snapshots(picked) WHERE parent_id = old AND loose IS NOT NULL;
  PERFORM lake.rollback_to_snapshot(picked, old);
END $$;
CALL prepare('v2', 'iceberg', :'here' || '/loose');
CALL prepare('v3', 'iceberg WITH (format_version = 3)', :'here' || '/loose');
CALL prepare('delta', 'delta');
CALL prepare('mapped', 'delta WITH ("delta.columnMapping.mode" = name, "delta.enableDeletionVectors" = true)');
CREATE TABLE changes (position serial, name text, change text);
INSERT INTO changes (name, change) VALUES
  ('satisfied', 'ALTER TABLE @ ADD PRIMARY KEY (id), ALTER k SET NOT NULL, ADD CHECK (id > 0), ALTER s TYPE varchar(4)'),
  ('key', 'ALTER TABLE @ ADD PRIMARY KEY (k)'),
  ('null key', 'ALTER TABLE @ ADD PRIMARY KEY (n)'),
  ('not null', 'ALTER TABLE @ ALTER n SET NOT NULL'),
  ('local not null', 'ALTER FOREIGN TABLE @ OPTIONS (DROP managed, SET schema_changes ''local''), ALTER n SET NOT NULL'),
  ('new column', 'ALTER TABLE @ ADD a int[] NOT NULL DEFAULT ''{1,NULL}'''),
  ('known default', 'ALTER TABLE @ ADD a int[] NOT NULL DEFAULT ''{1}'' CHECK (a = ''{1}'')'),
  ('check', 'ALTER TABLE @ ADD CHECK (id < 2)'),
  ('not valid', 'ALTER TABLE @ ADD CHECK (id < 2) NOT VALID'),
  ('domain', 'ALTER DOMAIN amount ADD CHECK (VALUE > 0)'),
  ('bound', 'ALTER TABLE parent ATTACH PARTITION @ FOR VALUES FROM (0) TO (2)'),
  ('length', 'ALTER TABLE @ ALTER s TYPE varchar(1)'),
  ('conversion', 'ALTER TABLE @ ALTER k TYPE int USING k * 100');
CREATE TABLE results AS SELECT position, name, split_part(t, '_', 1) AS format, split_part(call, '(', 1) AS way, try(t, change, call) AS result
  FROM changes, ways;
-- Added files are new rows: they are not converted, and NOT VALID applies.  A rewrite rules out a fast-forward.
SELECT count(*) FROM ways;
SELECT name, result, count(*), string_agg(format || ' ' || way, ', ' ORDER BY format, way COLLATE "C") FILTER (WHERE peers < 12)
  FROM (SELECT *, count(*) OVER (PARTITION BY name, result) AS peers FROM results) r GROUP BY position, 1, 2 ORDER BY position, 3 DESC, 2;

-- Hudi has only rollbacks, and its key and schema cannot change.
\set location :here '/cow'
CREATE DOMAIN stamp AS bigint;
CREATE TABLE hudi_parent (id bigint, ts stamp, part text, note text, price numeric) PARTITION BY RANGE (id);
CREATE FOREIGN TABLE hudi (LIKE hudi_parent) SERVER branch_checks OPTIONS (format 'hudi', location :'location', lock_provider 'none');
DELETE FROM hudi WHERE id < (SELECT max(id) FROM hudi);
UPDATE hudi SET ts = 1000, note = 'long', price = NULL;
SELECT head('hudi') AS old \gset
DELETE FROM hudi;
SELECT change, try('hudi', change, 'rollback_to_snapshot(@, ' || :old || ')'), try('hudi', change, 'set_current_snapshot(@, ' || :old || ')')
  FROM unnest(ARRAY['ALTER TABLE @ ALTER note SET NOT NULL', 'ALTER TABLE @ ALTER price SET NOT NULL', 'ALTER TABLE @ ADD CHECK (id < 2)',
    'ALTER DOMAIN stamp ADD CHECK (VALUE < 1000)', 'ALTER TABLE hudi_parent ATTACH PARTITION @ FOR VALUES FROM (0) TO (2)',
    'ALTER TABLE @ ALTER note TYPE varchar(1)']) change;

-- A sequence passes rows that are only staged.
BEGIN;
CREATE SEQUENCE ids;
ALTER TABLE hudi ALTER id SET DEFAULT nextval('ids');
SELECT FROM lake.rollback_to_snapshot('hudi', :old);
SELECT max(id), nextval('ids') FROM hudi;
ROLLBACK;

-- A record key is unique only within a partition, so a stricter primary key can be violated.
SELECT FROM lake.rollback_to_snapshot('hudi', :old);
CREATE FOREIGN TABLE whole () SERVER branch_checks OPTIONS (format 'hudi', location :'location', lock_provider 'none');
ALTER TABLE whole DROP _hoodie_commit_time, DROP _hoodie_commit_seqno, DROP _hoodie_record_key, DROP _hoodie_partition_path, DROP _hoodie_file_name,
  ALTER id SET NOT NULL, ALTER part SET NOT NULL, OPTIONS (primary_key 'id, part');
INSERT INTO whole SELECT copy.* FROM whole, jsonb_populate_record(whole, '{"part": "other"}') copy;
SELECT head('hudi') AS old \gset
DELETE FROM whole WHERE part = 'other';
SELECT FROM lake.rollback_to_snapshot('hudi', :old);

-- Rows that satisfy a new key return, and its column stays required.
CREATE TABLE t (id int, v int) USING iceberg;
INSERT INTO t VALUES (1, 1), (NULL, 2);
DELETE FROM t WHERE v = 2;
SELECT head('t') AS deleted_null \gset
TRUNCATE t;
INSERT INTO t VALUES (1, 1);
SELECT head('t') AS good \gset
UPDATE t SET v = 0;
ALTER TABLE t ADD PRIMARY KEY (id);
SELECT FROM lake.rollback_to_snapshot('t', :good);
SELECT t, path FROM t, lake.schemas('t') WHERE is_current AND required;
-- A deleted null makes it optional in the lake, but the key is still enforced.
SELECT FROM lake.rollback_to_snapshot('t', :deleted_null);
SELECT t, bool_or(required) FROM t, lake.schemas('t') WHERE is_current GROUP BY 1;
INSERT INTO t VALUES (1, 2);

-- A branch can be repaired, and is not valid just because its last commit is newer than the key.
SELECT FROM lake.create_branch('v2_picked', 'repair', head('v2_picked', 'load'));
ALTER TABLE v2_picked ADD PRIMARY KEY (k);
SET lakefdw.branch = 'repair';
INSERT INTO v2_picked (id, k) VALUES (3, 3);
RESET lakefdw.branch;
SELECT FROM lake.fast_forward('v2_picked', 'main', 'repair');
SET lakefdw.branch = 'repair';
DELETE FROM v2_picked WHERE id = 2;
RESET lakefdw.branch;
SELECT FROM lake.fast_forward('v2_picked', 'main', 'repair');
SELECT id FROM v2_picked ORDER BY 1;

-- Only the creation of a branch is exempt.
SELECT FROM lake.replace_branch('v2_picked', 'repair', head('v2_picked', 'load'));

-- Our commit does not vouch for the rows of another writer.
CREATE TABLE shared (id int PRIMARY KEY) USING iceberg;
CREATE FOREIGN TABLE unkeyed (id int) SERVER branch_checks OPTIONS (table 'shared');
INSERT INTO unkeyed VALUES (0), (0);
INSERT INTO shared SELECT generate_series(1, 10000);
SELECT head('shared') AS old \gset
TRUNCATE shared;
SELECT FROM lake.rollback_to_snapshot('shared', :old);
-- That also holds after that writer's snapshot has expired.
SELECT FROM lake.expire_snapshots('shared', older_than => now() + '1 day', retain_last => 2);
SELECT count(*) FROM lake.snapshots('shared');
SELECT FROM lake.rollback_to_snapshot('shared', :old);

-- Nor does it vouch for our own older rows, which another writer has restored.
CREATE TABLE undone USING iceberg AS SELECT -1 AS id;
\set location :here '/undone_delta'
CREATE TABLE undone_delta USING delta WITH (location = :'location') AS SELECT -1 AS id;
CREATE FOREIGN TABLE other (id int) SERVER branch_checks OPTIONS (table 'undone');
CREATE FOREIGN TABLE other_delta (id int) SERVER branch_checks OPTIONS (format 'delta', location :'location');
CREATE PROCEDURE restore_twice(ours text, theirs text, INOUT result text = NULL) LANGUAGE plpgsql AS $$
DECLARE
  old bigint = head(ours);
BEGIN
  EXECUTE format('DELETE FROM %I; ALTER TABLE %1$I ADD CHECK (id > 0)', ours);
  COMMIT;
  PERFORM lake.rollback_to_snapshot(theirs, old);
  COMMIT;
  EXECUTE format('INSERT INTO %I SELECT generate_series(1, 10000)', ours);
  COMMIT;
  old = head(ours);
  EXECUTE format('TRUNCATE %I', ours);
  COMMIT;
  result = try(ours, '', format('rollback_to_snapshot(@, %s)', old));
END $$;
CALL restore_twice('undone', 'other');
CALL restore_twice('undone_delta', 'other_delta');

-- Nor for the rows that the same transaction has written through another foreign table.
BEGIN;
INSERT INTO undone SELECT generate_series(1, 10000);
INSERT INTO undone_delta TABLE undone;
SELECT FROM lake.set_properties('undone_delta', '{"a": "b"}');
INSERT INTO other VALUES (-1);
INSERT INTO other_delta VALUES (-1);
COMMIT;
SELECT head('undone') AS old, head('undone_delta') AS old_delta \gset
TRUNCATE undone, undone_delta;
SELECT FROM lake.rollback_to_snapshot('undone', :old);
SELECT FROM lake.rollback_to_snapshot('undone_delta', :old_delta);

-- Another writer could spell an equal date differently.
CREATE TABLE strings (day text NOT NULL) USING iceberg;
CREATE FOREIGN TABLE days (day date NOT NULL) SERVER branch_checks OPTIONS (table 'strings', primary_key 'day');

-- A large version that was committed under the same constraints is not read: here, its files are zeroed.
CREATE TABLE known (id int PRIMARY KEY, d amount CHECK (d % 2 = 0)) USING iceberg;
CREATE TABLE known_delta (LIKE known INCLUDING ALL) USING delta;
INSERT INTO known SELECT generate_series(1, 10000), 2;
INSERT INTO known_delta TABLE known;
INSERT INTO known VALUES (0, 2);
INSERT INTO known_delta VALUES (0, 2);
SELECT FROM lake.rewrite_data_files('known', options => '{"rewrite-all": true}');
SELECT FROM lake.rewrite_data_files('known_delta', options => '{"rewrite-all": true}');
SELECT FROM lake.expire_snapshots('known', older_than => now() + '1 day', retain_last => 1);
SELECT head('known') AS known, head('known_delta') AS known_delta \gset
TRUNCATE known;
TRUNCATE known_delta;
\! find "$HERE" -path '*/known*' -name '*.parquet' -exec shred -n 0 -z -x {} +
BEGIN;
ALTER DOMAIN amount ADD CHECK (VALUE > 0);
SELECT try('known', '', 'rollback_to_snapshot(@, ' || :known || ')'), try('known_delta', '', 'rollback_to_snapshot(@, ' || :known_delta || ')');
ROLLBACK;
SELECT count(*) FROM lake.rollback_to_snapshot('known', :known);
SELECT count(*) FROM lake.rollback_to_snapshot('known_delta', :known_delta);

-- Another spelling of a key would hide its duplicates.
CREATE TABLE spelled (code char(3), host inet, PRIMARY KEY (code, host)) USING iceberg;
INSERT INTO spelled VALUES ('a', '10.0.0.1');
SELECT name, public.export_parquet(format('SELECT %L AS code, %L AS host', code, host), 'branch_checks', path || '/f.parquet'),
  try('spelled', '', format('add_files(@, %L)', path))
FROM (VALUES ('padded', 'a  ', '10.0.0.1'), ('masked', 'a', '10.0.0.1/32'), ('valid', 'b', '10.0.0.1')) v (name, code, host),
  concat(:'here', '/spellings/', name) path;
TRUNCATE spelled;
ALTER TABLE spelled DROP CONSTRAINT spelled_pkey;
SELECT FROM lake.add_files('spelled', :'here' || '/spellings/padded');
ALTER TABLE spelled ADD PRIMARY KEY (code);
UPDATE spelled SET code = code;
ALTER TABLE spelled ADD PRIMARY KEY (code);
INSERT INTO spelled VALUES ('a', '10.0.0.2');
CREATE TABLE retyped USING delta AS SELECT g || ' ' AS code FROM generate_series(1, 5000) g;
ALTER TABLE retyped ADD PRIMARY KEY (code);
ALTER TABLE retyped ALTER code TYPE char(5);
INSERT INTO retyped VALUES ('1');

-- If another writer appends such a key, it is invalid data.  Other columns and earlier versions can be read.
CREATE TABLE keyed (code char(3), host inet, price money, note char(3), PRIMARY KEY (code, host, price)) USING iceberg;
CREATE FOREIGN TABLE raw (code text, host text, price text, note text) SERVER branch_checks OPTIONS (table 'keyed');
INSERT INTO raw VALUES ('a ', '10.0.0.1/32', '1', 'a ');
SELECT code FROM keyed;
\set VERBOSITY sqlstate
SELECT code, count(*) FROM keyed GROUP BY 1;
SELECT host FROM keyed;
SELECT price FROM keyed;
SELECT note, head('keyed') AS old FROM keyed \gset
ALTER TABLE keyed DROP CONSTRAINT keyed_pkey;
UPDATE keyed SET code = code, host = host, price = price;
ALTER TABLE keyed ADD PRIMARY KEY (code, host, price);
INSERT INTO keyed TABLE keyed;
SELECT code, host FROM lake.at(NULL::keyed, :old);

-- Values from before a conversion are not read as the new type, or as null.
CREATE TABLE epochs USING iceberg AS SELECT 1 AS id, 1700000000::bigint AS at;
SELECT head('epochs') AS old \gset
ALTER TABLE epochs ALTER at TYPE timestamptz USING to_timestamp(at);
SELECT head('epochs') AS new \gset
INSERT INTO epochs VALUES (2, now());
SELECT id FROM lake.at(NULL::epochs, :old);
SELECT at FROM lake.at(NULL::epochs, :old);
SELECT "row" FROM lake.changes(NULL::epochs);
SELECT ("row").id FROM lake.changes(NULL::epochs, :new, :old, net => true);
SELECT ("row").id FROM lake.changes(NULL::epochs, :new);
DROP TABLE epochs;
CREATE TABLE epochs USING delta AS SELECT 1 AS id, 1700000000::bigint AS at;
SELECT head('epochs') AS old \gset
ALTER TABLE epochs ALTER at TYPE timestamptz USING to_timestamp(at);
SELECT head('epochs') AS new \gset
INSERT INTO epochs VALUES (2, now());
SELECT id FROM lake.at(NULL::epochs, :old);
SELECT at FROM lake.at(NULL::epochs, :old);
SELECT "row" FROM lake.changes(NULL::epochs);
SELECT ("row").id FROM lake.changes(NULL::epochs, :new, :old, net => true);
SELECT ("row").id FROM lake.changes(NULL::epochs, :new);
SELECT FROM lake.revert_snapshot('epochs', :old, on_conflict => 'match');

-- The field ids of a Delta table have no order, so several conversions are tried.
CREATE TABLE unordered USING delta WITH ("delta.columnMapping.mode" = name) AS SELECT 1 AS v;
DO $$
DECLARE
  old bigint;
  new bigint := head('unordered');
BEGIN
  FOR i IN 1..6 LOOP
    old := new;
    ALTER TABLE unordered ALTER v TYPE int USING v + 1;
    COMMIT;
    new := head('unordered');
    BEGIN
      RAISE 'read %', array(SELECT ("row").v FROM lake.changes(NULL::unordered, new, old, net => true));
    EXCEPTION WHEN object_not_in_prerequisite_state THEN
    END;
  END LOOP;
END $$;

-- Lists the changes from the snapshot that the error suggests.
CREATE FUNCTION resume(t text, condition text) RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE
  hint text;
BEGIN
  EXECUTE format('SELECT FROM lake.changes(NULL::%I) WHERE %s', t, condition);
EXCEPTION WHEN object_not_in_prerequisite_state THEN
  GET STACKED DIAGNOSTICS hint = PG_EXCEPTION_HINT;
  RETURN QUERY EXECUTE format('SELECT "row"::text FROM lake.changes(NULL::%I, %s)', t, substring(hint FROM '\d+'));
END $$;

-- Iceberg: a range can include the addition of a required column, but no conversion.
CREATE TABLE altered USING iceberg AS SELECT 5000000000 AS v;
ALTER TABLE altered ADD w int NOT NULL DEFAULT 100000;
SELECT _change_type, "row" FROM lake.changes(NULL::altered) ORDER BY _change_ordinal, 1;
SELECT count(*) FROM lake.changes(NULL::altered) WHERE ("row").w IS NULL;
SELECT head('altered') AS old \gset
ALTER TABLE altered ALTER v TYPE numeric(5) USING 1;
INSERT INTO altered VALUES (2, 2);
SELECT resume('altered', '("row").v > 100000');
ALTER TABLE altered ALTER w TYPE smallint USING 1;
INSERT INTO altered VALUES (3, 3);
SELECT resume('altered', 'true');
DROP TABLE altered;

-- Delta: a range can include the addition of a required column, but no conversion.
CREATE TABLE altered USING delta AS SELECT 5000000000 AS v;
ALTER TABLE altered ADD w int NOT NULL DEFAULT 100000;
SELECT _change_type, "row" FROM lake.changes(NULL::altered) ORDER BY _change_ordinal, 1;
SELECT count(*) FROM lake.changes(NULL::altered) WHERE ("row").w IS NULL;
SELECT head('altered') AS old \gset
ALTER TABLE altered ALTER v TYPE numeric(5) USING 1;
INSERT INTO altered VALUES (2, 2);
SELECT resume('altered', '("row").v > 100000');
SELECT FROM lake.revert_snapshot('altered', :old, on_conflict => 'match');
ALTER TABLE altered ALTER w TYPE smallint USING 1;
INSERT INTO altered VALUES (3, 3);
SELECT resume('altered', 'true');
DROP TABLE altered;

-- A converted value must not be taken for the equal one that a commit added.
CREATE TABLE shifted USING delta AS SELECT 1 AS v;
INSERT INTO shifted VALUES (2);
SELECT head('shifted') AS old \gset
ALTER TABLE shifted ALTER v TYPE int USING v + 1;
SELECT FROM lake.revert_snapshot('shifted', :old, on_conflict => 'match');

-- Nor must a null, if the conversion assigns a new field id.  The range begins before the column exists.
DO $$
DECLARE
  method text;
  oldest bigint;
  newest bigint;
  start bigint;
BEGIN
  FOREACH method IN ARRAY ARRAY['iceberg', 'delta', 'delta WITH ("delta.columnMapping.mode" = name)'] LOOP
    EXECUTE 'CREATE TABLE nulled (id int) USING ' || method;
    COMMIT;
    INSERT INTO nulled VALUES (0);
    COMMIT;
    oldest := head('nulled');
    ALTER TABLE nulled ADD v int;
    INSERT INTO nulled VALUES (1, 2);
    COMMIT;
    newest := head('nulled');
    INSERT INTO nulled VALUES (1, 0);
    COMMIT;
    ALTER TABLE nulled ALTER v TYPE int USING nullif(v, 0);
    COMMIT;
    FOREACH start IN ARRAY ARRAY[newest, oldest] LOOP
      BEGIN
        PERFORM lake.revert_snapshot('nulled', start, through => newest, on_conflict => 'match');
        RAISE '% kept %', method, array(SELECT n FROM nulled n);
      EXCEPTION WHEN object_not_in_prerequisite_state THEN
      END;
    END LOOP;
    DROP TABLE nulled;
    COMMIT;
  END LOOP;
END $$;

-- The changes that a rollback makes include values that the earlier types cannot hold.
CREATE TABLE widened USING iceberg AS SELECT 1 AS id, 1.5::numeric(5,2) AS price, '{1}'::int[] AS parts;
SELECT head('widened') AS old \gset
ALTER TABLE widened ALTER id TYPE bigint, ALTER price TYPE numeric(20,2), ALTER parts TYPE bigint[];
INSERT INTO widened VALUES (5000000000, 123456.5, '{5000000000}');
SELECT head('widened') AS new \gset
SELECT FROM lake.rollback_to_snapshot('widened', :old);
SELECT _change_type, "row" FROM lake.changes(NULL::widened, :new, :old, net => true);
SELECT count(*) FROM lake.changes(NULL::widened, :new, net => true) WHERE ("row").price > 1000;

DROP SCHEMA branch_checks CASCADE;
DROP SERVER branch_checks;
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'branch_checks';
DELETE FROM lake.deletion_queue WHERE server = 'branch_checks';
DELETE FROM lake.table_directories WHERE server = 'branch_checks';

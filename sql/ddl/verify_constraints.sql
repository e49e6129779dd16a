-- Constraints that the planner trusts are verified, with the errors of a heap table.
\getenv work LAKE_WORK
\set here :work '/verified'
\setenv HERE :here
\! mkdir -p "$HERE" && chmod a+rwX "$HERE"
CREATE SERVER verified FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'verified', mapping 'usage');
CREATE SCHEMA verified;
SET search_path = verified;
SET client_min_messages = error;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/edit_metadata.psql
CALL make('lake', 'k int, v int, s text');
INSERT INTO lake VALUES (1, -5, 'a'), (2, 5, 'b'), (50, NULL, 'c');
CREATE TABLE heap AS TABLE lake;
CREATE TABLE top (s text, v int, k int) PARTITION BY RANGE (k);
CREATE TABLE middle (v int, k int, s text) PARTITION BY LIST (s);
CREATE TABLE hashed (LIKE heap) PARTITION BY HASH (k);
CREATE TABLE other (LIKE heap);
-- Runs commands on both tables, and shows the outcome if it is the same.
CREATE FUNCTION twin(commands text) RETURNS text LANGUAGE sql RETURN (
  SELECT CASE WHEN l = replace(h, 'heap', 'lake') THEN l ELSE format('DIFFERENT: %s instead of %s', l, h) END
  FROM try(replace(commands, '@', 'lake')) l, try(replace(commands, '@', 'heap')) h);

-- CHECK
SET constraint_exclusion = on;
SELECT twin(c) FROM unnest(ARRAY[
  'ALTER TABLE @ ADD CHECK (v > -9)', 'ALTER TABLE @ ADD CHECK (v > 0)', 'ALTER TABLE @ ADD CHECK (false)',
  'ALTER TABLE @ ADD CHECK (k > 0), ADD CHECK (md5(s) <> md5(''c''))', 'ALTER TABLE @ ADD CHECK (1 / (k - 2) < 9)',
  'ALTER TABLE @ ADD CHECK (@ IS NOT NULL)', 'ALTER TABLE @ ADD CHECK (tableoid = ''@''::regclass)',
  'ALTER TABLE @ ADD CHECK (v > 0) NOT VALID',
  'ALTER TABLE @ ADD CONSTRAINT c CHECK (v > 0) NOT VALID; ALTER TABLE @ VALIDATE CONSTRAINT c',
  'DELETE FROM @ WHERE v < 0; ALTER TABLE @ ADD CHECK (v > 0)', 'INSERT INTO @ VALUES (0); ALTER TABLE @ ADD CHECK (k > 0)',
  'ALTER TABLE @ ADD n int DEFAULT 1 CHECK (n < k)', 'ALTER TABLE @ ADD n int CHECK (n IS NOT NULL)',
  'ALTER TABLE @ ADD n int DEFAULT 1 CHECK (n <= k)',
  'ALTER TABLE @ ADD CHECK (pg_column_size(k) = 4); ALTER TABLE @ ALTER k TYPE bigint',
  'ALTER TABLE @ INHERIT other; ALTER TABLE other ADD CHECK (v > 0)',
  'ALTER TABLE @ INHERIT other; ALTER TABLE other ADD CHECK (v > 0) NO INHERIT',
  'ALTER TABLE other ADD CONSTRAINT c CHECK (v > 0); ALTER TABLE @ ADD CONSTRAINT c CHECK (v > 0) NOT VALID, INHERIT other',
  'ALTER TABLE top ATTACH PARTITION @ DEFAULT; ALTER TABLE top ADD CONSTRAINT c CHECK (v > 0) NOT VALID;
   ALTER TABLE top VALIDATE CONSTRAINT c']) c;

-- Partition bounds
\set below 'ALTER TABLE middle ATTACH PARTITION @ FOR VALUES IN (''a'', ''b'', ''c''); '
\set rest 'ALTER TABLE top ATTACH PARTITION @ DEFAULT; '
SELECT twin(c) FROM unnest(ARRAY[
  'ALTER TABLE top ATTACH PARTITION @ FOR VALUES FROM (1) TO (51)', 'ALTER TABLE top ATTACH PARTITION @ FOR VALUES FROM (1) TO (50)',
  'INSERT INTO @ VALUES (NULL); ALTER TABLE top ATTACH PARTITION @ FOR VALUES FROM (MINVALUE) TO (MAXVALUE)',
  'ALTER TABLE hashed ATTACH PARTITION @ FOR VALUES WITH (MODULUS 1, REMAINDER 0)',
  'ALTER TABLE hashed ATTACH PARTITION @ FOR VALUES WITH (MODULUS 9, REMAINDER 0)',
  :'below' || 'ALTER TABLE top ATTACH PARTITION middle FOR VALUES FROM (1) TO (99)',
  :'below' || 'ALTER TABLE top ATTACH PARTITION middle FOR VALUES FROM (2) TO (99)',
  'ALTER TABLE top ATTACH PARTITION other FOR VALUES FROM (2) TO (3); ' || :'rest',
  :'rest' || 'ALTER TABLE top ATTACH PARTITION other FOR VALUES FROM (2) TO (3)',
  :'rest' || 'ALTER TABLE top ATTACH PARTITION other FOR VALUES FROM (3) TO (50)',
  :'rest' || 'CREATE TABLE new PARTITION OF top FOR VALUES FROM (2) TO (3)',
  :'rest' || 'CREATE TABLE new PARTITION OF top FOR VALUES FROM (3) TO (50)',
  :'rest' || 'CREATE SCHEMA added CREATE TABLE new PARTITION OF verified.top FOR VALUES FROM (2) TO (3)',
  :'rest' || 'CREATE FOREIGN TABLE new PARTITION OF top FOR VALUES FROM (2) TO (3) SERVER verified OPTIONS (namespace ''n'', "table" ''new'')',
  :'below' || 'ALTER TABLE top ATTACH PARTITION middle DEFAULT; ALTER TABLE top ATTACH PARTITION other FOR VALUES FROM (2) TO (3)']) c;
SELECT try(replace(:'below', '@', 'lake') ||
  'ALTER TABLE top ATTACH PARTITION middle DEFAULT; CREATE TABLE new PARTITION OF top FOR VALUES FROM (2) TO (3)');
RESET constraint_exclusion;

-- The parent's owner needs no privileges on the default partition, and conditions run as the current user.
CREATE ROLE regress_verified;
GRANT ALL ON SCHEMA verified TO regress_verified;
GRANT USAGE ON FOREIGN SERVER verified TO regress_verified;
SELECT twin(:'rest' || 'ALTER TABLE top OWNER TO regress_verified; ALTER TABLE top ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
  SET ROLE regress_verified; CREATE TABLE new PARTITION OF top FOR VALUES FROM (2) TO (3)');
SELECT twin('ALTER TABLE @ OWNER TO regress_verified; ALTER TABLE @ ADD CHECK (current_user <> ''regress_verified'')');
REVOKE ALL ON SCHEMA verified FROM regress_verified;
REVOKE USAGE ON FOREIGN SERVER verified FROM regress_verified;
DROP ROLE regress_verified;

-- Foreign tables for an existing lake table, and options that select other rows
\set over ' SERVER verified OPTIONS (namespace ''n'', "table" ''lake'')'
CALL make('positive', 'k int CHECK (k > 0), v int CHECK (v > 0)');
SELECT try(c) FROM unnest(ARRAY[
  'CREATE FOREIGN TABLE f (v int CHECK (v > 0))' || :'over', 'CREATE FOREIGN TABLE f (k int CHECK (k > 0))' || :'over',
  'CREATE FOREIGN TABLE f PARTITION OF top FOR VALUES FROM (1) TO (9)' || :'over',
  'ALTER TABLE other ADD CHECK (v > 0); CREATE FOREIGN TABLE f () INHERITS (other)' || :'over',
  'CREATE FOREIGN TABLE f (v int CHECK (v > 0))' || replace(:'over', 'lake', 'later'),
  'ALTER FOREIGN TABLE positive OPTIONS (SET "table" ''lake'')',
  'CREATE FOREIGN TABLE f (k int CHECK (k > 0))' || :'over' || '; ALTER TABLE f ALTER k OPTIONS (column_name ''v'')',
  'CREATE FOREIGN TABLE f (x int CHECK (x > 0))' || :'over' || '; ALTER TABLE f ALTER x OPTIONS (column_name ''v'')',
  $$SELECT lake.create_tag('lake', 'old'); DELETE FROM lake WHERE v < 0; ALTER TABLE lake ADD CHECK (v > 0);
    ALTER FOREIGN TABLE lake OPTIONS (ref 'old')$$]) c;

-- The session's branch does not hide rows.
SELECT FROM lake.create_branch('lake', 'clean');
SET lakefdw.branch = 'clean';
DELETE FROM lake WHERE v < 0;
SELECT try('ALTER TABLE lake ADD CHECK (v > 0)');
RESET lakefdw.branch;

-- Other versions need not satisfy a constraint, so the planner does not apply it to them.
BEGIN;
SELECT FROM lake.create_branch('lake', 'old');
DELETE FROM lake WHERE v < 0;
ALTER TABLE lake ADD CHECK (v > 0), INHERIT other;
PREPARE negative AS SELECT count(*) FROM other WHERE v < 0;
EXECUTE negative;
SET LOCAL lakefdw.branch = 'old';
EXECUTE negative;
RESET lakefdw.branch;
SELECT count(*) FROM (TABLE lake UNION ALL SELECT * FROM lake.at(NULL::lake, ref => 'old')) u WHERE v < 0;
CREATE FUNCTION old_rows() RETURNS SETOF lake LANGUAGE sql STABLE AS $$SELECT * FROM lake.at(NULL::lake, ref => 'old')$$;
SET LOCAL constraint_exclusion = on;
SELECT count(*), current_setting('constraint_exclusion') FROM old_rows() WHERE v < 0;
ROLLBACK;

-- A query finds the rows with which another engine has violated a constraint.
BEGIN;
CALL make('violated', 'k int, v int CHECK (v > 0), s text');
CREATE FOREIGN TABLE engine (k int, v int, s text) SERVER verified OPTIONS (namespace 'n', "table" 'violated');
ALTER TABLE top ATTACH PARTITION violated DEFAULT;
ALTER TABLE top ADD CHECK (k > 0);
INSERT INTO engine VALUES (-1, -1);
SELECT count(*) FROM (TABLE violated UNION ALL TABLE other) u WHERE v < 0;
SELECT count(*) FROM top WHERE v < 0;
SELECT count(*) FROM (SELECT k FROM top UNION ALL SELECT k FROM other) u WHERE k < 0;
SET LOCAL constraint_exclusion = on;
SELECT count(*) FROM violated WHERE v < 0;
SELECT count(*) FROM top WHERE k < 0;
ROLLBACK;

-- So does a query on an inheritance parent.  A constraint that is not valid changes no plan.
BEGIN;
CALL make('violated', 'k int, v int CHECK (v > 0), s text');
CREATE FOREIGN TABLE engine (k int, v int, s text) SERVER verified OPTIONS (namespace 'n', "table" 'violated');
CREATE TABLE heir (CHECK (k > 0)) INHERITS (violated);
INSERT INTO engine VALUES (-1, -1);
SELECT count(*) FROM violated WHERE v < 0;
ALTER TABLE violated DROP CONSTRAINT violated_v_check, ADD CHECK (v > 0) NOT VALID;
SELECT count(*) FILTER (WHERE line ~ 'on heir') FROM public.explain_lines(
  'SELECT FROM (TABLE ONLY violated UNION ALL TABLE heir) u WHERE k < 0') line;
ROLLBACK;

-- Queries on heap tables keep constraint exclusion.
BEGIN;
CREATE TABLE child (CHECK (v > 0)) INHERITS (other);
SELECT FROM lake.create_branch('lake', 'old');
SET LOCAL lakefdw.branch = 'old';
SELECT count(*) FILTER (WHERE line ~ 'on child') FROM public.explain_lines('SELECT FROM other WHERE v < 0') line;
SELECT count(*) FILTER (WHERE line ~ 'on child') FROM public.explain_lines('SELECT FROM other, lake WHERE other.v < 0') line;
ROLLBACK;

-- A parent shows the old rows that are within the bounds, whether or not a query is pruned.
CREATE FUNCTION old_keys(parent regclass, bound text, condition text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  result text;
BEGIN
  PERFORM lake.create_branch('lake', 'old');
  EXECUTE 'DELETE FROM lake WHERE ' || condition;
  EXECUTE format('ALTER TABLE %s ATTACH PARTITION lake %s', parent, bound);
  SET LOCAL lakefdw.branch = 'old';
  EXECUTE format('SELECT concat_ws('' | '', (SELECT array_agg(k ORDER BY k) FROM %s), (SELECT count(*) FROM %1$s),
    (SELECT count(*) FROM %1$s WHERE %s), (SELECT count(*) FROM lake WHERE %2$s),
    (SELECT count(*) FROM (TABLE lake UNION ALL TABLE other) u))', parent, condition) INTO result;
  RAISE '%', result;
EXCEPTION WHEN raise_exception THEN
  RETURN SQLERRM;
END $$;
BEGIN;
CREATE TABLE high PARTITION OF top FOR VALUES FROM (10) TO (99);
SELECT old_keys('top', 'FOR VALUES FROM (1) TO (10)', 'k = 50');
SELECT old_keys('top', 'DEFAULT', 'k = 50');
SELECT old_keys('middle', $$FOR VALUES IN ('b', 'c', NULL)$$, $$s = 'a'$$);
SELECT old_keys('hashed', 'FOR VALUES WITH (MODULUS 4, REMAINDER 0)', $$NOT satisfies_hash_partition('hashed'::regclass, 4, 0, k)$$);
ROLLBACK;

-- Statistics can answer without the data files.  A dump needs no lake at all.
CALL make('lost', 'k int, v int, s text');
INSERT INTO lost TABLE heap;
\! find "$HERE"/n*/lost* -name '*.parquet' -delete
SELECT left(try(c), 5) FROM unnest(ARRAY['ALTER TABLE lost ADD CHECK (k > 0 AND v < 9)',
  'ALTER TABLE top ATTACH PARTITION lost FOR VALUES FROM (1) TO (51)', 'ALTER TABLE lost ADD CHECK (k % 7 <> 6)']) c;
SET check_function_bodies = off;
ALTER TABLE ONLY lost ADD CONSTRAINT c CHECK (k % 7 <> 6);
ALTER TABLE ONLY hashed ATTACH PARTITION lost FOR VALUES WITH (MODULUS 9, REMAINDER 0);
-- A migration with the settings of a dump is verified.
SET row_security = off;
SELECT twin(c) FROM unnest(ARRAY['ALTER TABLE @ ALTER v SET NOT NULL', 'ALTER TABLE @ ALTER k SET NOT NULL',
  'ALTER TABLE @ ADD CHECK (v > 0)', 'ALTER TABLE @ ADD CHECK (v > -9)',
  'ALTER TABLE @ ADD CONSTRAINT c CHECK (v > 0) NOT VALID; ALTER TABLE @ VALIDATE CONSTRAINT c',
  'ALTER TABLE top ATTACH PARTITION @ FOR VALUES FROM (1) TO (10)']) c;
RESET row_security;
RESET check_function_bodies;
-- Constraints are not verified again by unrelated commands.
ALTER TABLE lost RENAME CONSTRAINT c TO d;
ALTER TABLE hashed ADD n int, ALTER v SET DEFAULT 1;
ALTER TABLE hashed RENAME k TO key;
CREATE TABLE sibling PARTITION OF hashed FOR VALUES WITH (MODULUS 9, REMAINDER 1);
DROP TABLE hashed;

-- Archiving does not read back the rows.  A default partition stays verified.
CREATE FUNCTION counted(k int) RETURNS bool LANGUAGE plpgsql AS $$BEGIN RETURN nextval('verified.calls') > 0; END$$;
CREATE SEQUENCE calls;
CREATE TABLE rest PARTITION OF top (CHECK (counted(k))) DEFAULT;
INSERT INTO top (k) VALUES (7);
SELECT lake.archive_partition('rest', 'verified'), currval('calls');
SELECT try('CREATE TABLE new PARTITION OF top FOR VALUES FROM (7) TO (8)');
SELECT try('ALTER TABLE top ADD CHECK (k <> 7)');
DROP FOREIGN TABLE rest;

-- Changes of history cannot bring back rows that violate a constraint.
CREATE FUNCTION head(rel regclass) RETURNS bigint LANGUAGE sql
  RETURN (SELECT snapshot_id FROM lake.refs(rel) WHERE name = 'main');
\set delta :here '/delta'
CREATE FOREIGN TABLE delta (k int, v int, s text) SERVER verified OPTIONS (format 'delta', location :'delta', create_if_missing 'true');
CALL make('past', 'k int, v int, s text', properties => '{"write.wap.enabled": "true"}');
INSERT INTO past TABLE heap;
INSERT INTO delta TABLE heap;
SELECT head('past') AS loaded, head('delta') AS delta_loaded \gset
SELECT FROM lake.create_branch('past', 'old');
DELETE FROM past WHERE k = 1;
DELETE FROM delta WHERE k = 1;
SELECT head('past') AS deleted, head('delta') AS delta_deleted \gset
SELECT FROM lake.create_branch('past', 'ahead');
SET lakefdw.branch = 'ahead';
INSERT INTO past VALUES (1, -5, 'a');
RESET lakefdw.branch;
SET lakefdw.wap_id = 'staged';
INSERT INTO past VALUES (1, -5, 'a');
RESET lakefdw.wap_id;
SELECT call, string_agg(left(try(format(setup, rel) || format('; SELECT lake.%s(%L, %s)', call, rel, arguments)), 5), ' ' ORDER BY n)
FROM (VALUES ('past', 'rollback_to_snapshot', :'loaded'), ('past', 'revert_snapshot', :'deleted'),
  ('past', 'set_current_snapshot', 'ref => ''old'''), ('past', 'publish_changes', '''staged'''),
  ('past', 'fast_forward', '''main'', ''ahead'''), ('past', 'replace_branch', '''main'', ' || :'loaded'),
  ('past', 'create_branch', '''repair'', ' || :'loaded'),
  ('delta', 'rollback_to_snapshot', :'delta_loaded'), ('delta', 'revert_snapshot', :'delta_deleted')) v (rel, call, arguments),
  unnest(ARRAY['ALTER TABLE %s ADD CHECK (v > 0)', 'ALTER TABLE %s ADD CHECK (md5(s) <> md5(''a''))',
    'ALTER TABLE top ATTACH PARTITION %s FOR VALUES FROM (2) TO (99)',
    'ALTER TABLE %s ADD CHECK (v > 0) NOT VALID', 'ALTER TABLE %s ADD CHECK (abs(v) = 5)',
    'ALTER TABLE %s ADD n int DEFAULT 3 CHECK (n IS NOT NULL)']) WITH ORDINALITY s (setup, n)
GROUP BY rel, call ORDER BY rel DESC, call;
-- Only the restored rows are tested.
ALTER TABLE past ADD CHECK (counted(k));
ALTER SEQUENCE calls RESTART;
SELECT FROM lake.rollback_to_snapshot('past', :loaded);
SELECT currval('calls'), count(*) FROM past;
DELETE FROM past WHERE k = 1;
ALTER TABLE past ADD CHECK (v > 0);
SELECT FROM lake.rollback_to_snapshot('past', :loaded);

-- The constraints of PostgreSQL 18 behave as for a heap table; older versions reject both.
SELECT twin(c) !~ 'DIFFERENT' FROM unnest(ARRAY[
  'ALTER TABLE @ ADD CHECK (v > 0) NOT ENFORCED', 'ALTER TABLE @ ADD CONSTRAINT c NOT NULL v NOT VALID',
  'ALTER TABLE @ ADD CONSTRAINT c NOT NULL v NOT VALID; ALTER TABLE @ VALIDATE CONSTRAINT c',
  'ALTER TABLE @ ADD CONSTRAINT c NOT NULL v NOT VALID; ALTER TABLE @ ALTER v SET NOT NULL',
  'ALTER TABLE @ ADD CONSTRAINT c NOT NULL v NOT VALID; INSERT INTO @ VALUES (1)',
  'ALTER TABLE @ ADD CONSTRAINT c NOT NULL k NOT VALID; ALTER TABLE @ VALIDATE CONSTRAINT c',
  'ALTER TABLE @ ADD g int GENERATED ALWAYS AS (v + 1) VIRTUAL NOT NULL',
  'ALTER TABLE @ ADD g int GENERATED ALWAYS AS (v + 1) VIRTUAL; ALTER TABLE @ ALTER g SET NOT NULL',
  'ALTER TABLE @ ADD g int GENERATED ALWAYS AS (v + 1) VIRTUAL CHECK (g > 0)',
  'ALTER TABLE @ ADD g int GENERATED ALWAYS AS (k + 1) VIRTUAL NOT NULL; ALTER TABLE @ ALTER g SET EXPRESSION AS (v)']) c;

-- Other event triggers find the table usable, whatever their names.
CREATE FUNCTION add_audit() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN
  IF NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = 'lake'::regclass AND attname = 'audit') THEN
    ALTER TABLE lake ADD audit int DEFAULT 77;
    UPDATE lake SET audit = audit + y;
  END IF;
END $$;
CREATE EVENT TRIGGER "00_audit" ON ddl_command_end WHEN TAG IN ('ALTER TABLE') EXECUTE FUNCTION add_audit();
ALTER TABLE lake ADD y int DEFAULT 8;
DROP EVENT TRIGGER "00_audit";
SELECT DISTINCT y, audit FROM lake;

-- A constraint that is added again sees the rows of other writers.
CALL make('again', 'v int CONSTRAINT c CHECK (v > 0)');
SELECT format('CREATE FOREIGN TABLE unchecked () SERVER verified OPTIONS (namespace %L, "table" ''again'')', option_value)
FROM pg_foreign_table, pg_options_to_table(ftoptions) WHERE ftrelid = 'again'::regclass AND option_name = 'namespace' \gexec
INSERT INTO unchecked VALUES (-1);
ALTER TABLE again DROP CONSTRAINT c, ADD CONSTRAINT c CHECK (v > 0);

DROP SCHEMA verified CASCADE;
DROP SERVER verified;

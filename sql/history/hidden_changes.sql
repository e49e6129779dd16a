-- Repairs and merges in which the net changes do not show everything that has happened.
\getenv srcdir PG_ABS_SRCDIR
\set test hidden_changes
\i :srcdir/sql/include/undo.psql
\set VERBOSITY terse
SET client_min_messages = error;
CREATE FUNCTION rows(rel regclass) RETURNS text
  RETURN try(format('SELECT string_agg(t::text, '' '' ORDER BY t) FROM %s t', rel));
-- Returns the rows after a call of a function in the schema lake, and rolls that back.
CREATE FUNCTION after(rel regclass, call text, VARIADIC args text[] = '{}') RETURNS text
  RETURN try(format('SELECT rows(%L) FROM lake.%s LIMIT 1', rel, format(call, VARIADIC args)));

-- A revert that changes nothing has relied on the reload, which then cannot be reverted alone.
CREATE TABLE ice (id int PRIMARY KEY, v int) USING iceberg;
CREATE TABLE del (id int PRIMARY KEY, v int) USING delta;
INSERT INTO ice VALUES (1, 1), (2, 2);
INSERT INTO del TABLE ice;
DELETE FROM ice;
DELETE FROM del;
SELECT head('ice') AS ice_emptied, head('del') AS del_emptied \gset
INSERT INTO ice VALUES (1, 10), (2, 20);
INSERT INTO del TABLE ice;
SELECT head('ice') AS ice_loaded, head('del') AS del_loaded \gset
SELECT :outcome FROM lake.revert_snapshot('ice', :ice_emptied, on_conflict => 'skip');
SELECT :outcome FROM lake.revert_snapshot('del', :del_emptied, on_conflict => 'skip');
SELECT after('ice', 'revert_snapshot(''ice'', %s)', :'ice_loaded'),
       after('del', 'revert_snapshot(''del'', %s)', :'del_loaded');
-- As the hint says, undo that revert, and then revert both.
SELECT :outcome FROM lake.revert_snapshot('ice', head('ice'));
SELECT :outcome FROM lake.revert_snapshot('del', head('del'));
SELECT FROM lake.revert_snapshot('ice', :ice_loaded);
SELECT FROM lake.revert_snapshot('del', :del_loaded);
SELECT after('ice', 'revert_snapshot(''ice'', %s)', :'ice_emptied'),
       after('del', 'revert_snapshot(''del'', %s)', :'del_emptied');

-- A second revert does not bring back a row that was deleted after the first.
CREATE TABLE twice (id int PRIMARY KEY, v int) USING iceberg;
INSERT INTO twice VALUES (1, 1), (2, 2), (3, 3);
DELETE FROM twice WHERE id < 3;
SELECT head('twice') AS bad \gset
SELECT current_snapshot_id AS repair FROM lake.revert_snapshot('twice', :bad) \gset
DELETE FROM twice WHERE id = 2;
SELECT FROM lake.rewrite_data_files('twice', options => '{"rewrite-all": true}');
SELECT FROM lake.revert_snapshot('twice', :repair, on_conflict => 'skip');
SELECT a, after('twice', 'revert_snapshot(''twice'', %s, on_conflict => %L)', :'bad', a)
FROM unnest('{error,skip,overwrite}'::text[]) a;
SELECT * FROM lake.conflicts(NULL::twice, revert => :bad);

-- Rows that were inserted while a column was dropped get its default.  Updated ones keep their value.
CREATE TABLE k (id int PRIMARY KEY, note text DEFAULT 'none', v int) USING iceberg;
CREATE TABLE u (id int, note text NOT NULL DEFAULT 'none') USING iceberg;
INSERT INTO k VALUES (1, NULL, 1), (2, 'b', 2), (3, 'c', 3);
SELECT moment() AS before \gset
ALTER TABLE k DROP note;
ALTER TABLE u DROP note;
SELECT FROM lake.clone_table('k', 'renumbered');
UPDATE renumbered SET id = 30 WHERE id = 3;
INSERT INTO u VALUES (1);
INSERT INTO k VALUES (4, 4);
UPDATE k SET v = v + 10;
DELETE FROM k WHERE id = 2;
SELECT moment() AS ordinary, head('u') AS inserted \gset
UPDATE k SET id = 30 WHERE id = 3;
SELECT FROM lake.rollback_to_snapshot('k', as_of => :'before', definition => true);
SELECT FROM lake.rollback_to_snapshot('u', as_of => :'before', definition => true);
SELECT after('u', 'cherrypick_snapshot(''u'', %s)', :'inserted');
SELECT after('k', 'cherrypick_snapshot(''k'', since => %L, until => %L)', :'before', :'ordinary');
-- A row with a new key would lose its value.
SELECT after('k', 'cherrypick_snapshot(''k'', since => %L, force => %s)', :'before', f),
       after('k', 'merge_table(''renumbered'', force => %s)', f)
FROM unnest('{false,true}'::text[]) f;

-- Neither a rollback past the addition of an id nor a revert renumbers the rows that stay.
CREATE TABLE ids (k int PRIMARY KEY, v int) USING iceberg;
CREATE TABLE tokens (k int PRIMARY KEY, v int) USING delta;
INSERT INTO ids VALUES (1, 1), (2, 2), (3, 3);
INSERT INTO tokens TABLE ids;
SELECT moment() AS before \gset
DELETE FROM ids WHERE k = 3;
ALTER TABLE ids ADD n serial, ADD c int DEFAULT 5, ADD g int GENERATED ALWAYS AS (v * 2) STORED;
UPDATE ids SET v = 0, c = 0, n = 0;
DELETE FROM ids WHERE k = 2;
ALTER TABLE tokens ADD token text DEFAULT gen_random_uuid()::text;
UPDATE tokens SET v = 0;
CREATE TABLE issued AS SELECT k, token FROM tokens;
SELECT FROM lake.rollback_to_snapshot('ids', as_of => :'before');
SELECT FROM lake.rollback_to_snapshot('tokens', as_of => :'before');
SELECT rows('ids'), sum(v) FROM tokens NATURAL JOIN issued;
SELECT after('ids', 'rollback_to_snapshot(''ids'', as_of => %L)', :'before');
INSERT INTO ids VALUES (4, 4);
SELECT after('ids', 'revert_snapshot(''ids'', since => %L)', :'before');

-- The conditions of a clone's upserts have expired.  An item still does not arrive twice.
CREATE TABLE items (id int, state text) USING iceberg;
INSERT INTO items VALUES (1, 'new'), (2, 'new');
SELECT FROM lake.clone_table('items', 'same');
SELECT FROM lake.clone_table('items', 'other');
INSERT INTO items VALUES (7, 'new');
SELECT FROM lake.merge('MERGE INTO same t USING (VALUES (7)) s (id) ON t.id = s.id
                        WHEN NOT MATCHED THEN INSERT VALUES (7, ''paid'')');
INSERT INTO same VALUES (8, 'new');
INSERT INTO other VALUES (9, 'new');
INSERT INTO other VALUES (10, 'new');
SELECT FROM lake.expire_snapshots('same', now(), 1);
SELECT FROM lake.expire_snapshots('other', now(), 1);
SELECT after('items', 'merge_table(''same'')'), after('items', 'merge_table(''same'', force => true)');
SELECT after('items', 'merge_table(''other'')');

-- A schema's repair does not keep a table that has replaced a dropped one.
CREATE SCHEMA hidden_shop;
SET search_path = hidden_shop, hidden_changes;
CREATE TABLE totals USING iceberg AS SELECT 'good' AS v;
SELECT moment() AS night \gset
CREATE TABLE scratch USING iceberg AS SELECT 1 AS id;
DROP TABLE scratch;
CREATE TABLE scratch USING iceberg AS SELECT 2 AS id;
SELECT after('scratch', 'rollback_schema(''hidden_shop'', %L)', :'night');
UPDATE totals SET v = 'damaged';
DROP TABLE totals;
CREATE TABLE totals USING iceberg AS SELECT 'bad' AS v;
SELECT after('totals', 'rollback_schema(''hidden_shop'', %L)', :'night'),
       after('totals', 'revert_schema(''hidden_shop'', %L)', :'night'),
       after('totals', 'revert_schema(''hidden_shop'', %L, committed_by => ''another'')', :'night');
ALTER TABLE totals RENAME TO rebuilt;
SELECT after('rebuilt', 'revert_schema(''hidden_shop'', %L)', :'night');
SELECT lake.undrop_table('hidden_shop.totals');
SELECT after('totals', 'revert_schema(''hidden_shop'', %L)', :'night');

DROP SCHEMA hidden_changes, hidden_shop CASCADE;
DROP SERVER hidden_changes;

-- Selecting commits by time and role, and undoing them in a whole schema
\getenv srcdir PG_ABS_SRCDIR
\set test undo_schema
\i :srcdir/sql/include/undo.psql
CREATE ROLE regress_night_job;
CREATE SCHEMA undo_shop;
CREATE TABLE undo_shop.stock (item text PRIMARY KEY, price int, units int) USING iceberg;
CREATE TABLE undo_shop.sales (item text) USING iceberg;
CREATE TABLE undo_shop.idle USING iceberg AS SELECT 1 AS id;
CREATE TABLE undo_shop.staff (name text);
CREATE TABLE outside (n int) USING iceberg;
SET search_path = undo_schema, undo_shop;
CREATE VIEW state AS SELECT concat_ws('; ', (SELECT string_agg(s::text, ' ' ORDER BY s) FROM stock s),
  (SELECT string_agg(item, ' ' ORDER BY item) FROM sales));
GRANT USAGE ON SCHEMA undo_shop, undo_schema TO regress_night_job;
GRANT ALL ON ALL TABLES IN SCHEMA undo_shop, undo_schema TO regress_night_job;
INSERT INTO stock VALUES ('milk', 2, 10), ('rice', 3, 10), ('tea', 5, 10);
SELECT moment() AS evening, session_user AS app \gset

SET SESSION AUTHORIZATION regress_night_job;
UPDATE stock SET price = 0;
SELECT head('stock') AS first \gset
INSERT INTO stock VALUES ('test', 0, 0);
INSERT INTO sales VALUES ('test');
RESET SESSION AUTHORIZATION;
UPDATE stock SET units = 9 WHERE item = 'tea';
INSERT INTO sales VALUES ('tea');
SELECT FROM lake.rewrite_data_files('stock', options => '{"rewrite-all": true}');
SELECT moment() AS midnight \gset
SET SESSION AUTHORIZATION regress_night_job;
BEGIN;
UPDATE stock SET price = -1;
DELETE FROM stock WHERE item = 'rice';
DELETE FROM sales;
INSERT INTO outside VALUES (1);
COMMIT;
RESET SESSION AUTHORIZATION;
UPDATE stock SET units = 8 WHERE item = 'tea';
INSERT INTO sales VALUES ('milk');
CREATE TABLE undo_shop.new USING iceberg AS SELECT 1 AS id;
TABLE state;

-- All runs become one snapshot, and repeating the call does nothing.
BEGIN;
SELECT head('stock') AS damaged \gset
SELECT :outcome FROM lake.revert_schema('undo_shop', :'evening', committed_by => 'regress_night_job');
TABLE state;
SELECT parent_id = :damaged FROM lake.snapshots('stock') WHERE snapshot_id = head('stock');
SELECT count(*) FROM lake.history_graph('stock') line WHERE line ~ 'reverted';
SELECT sum(rows_added) FROM lake.revert_schema('undo_shop', :'evening', committed_by => 'regress_night_job');
ROLLBACK;

-- The arguments
SET client_min_messages = error;
SELECT a, try(format('SELECT lake.' || a || '; TABLE state', :'evening', :'midnight', 'regress_night_job', :first))
FROM unnest(ARRAY[
  $$revert_schema('undo_shop', %1$L)$$,
  $$revert_schema('undo_shop', %2$L)$$,
  $$revert_schema('undo_shop', %1$L, %1$L)$$,
  $$revert_schema('undo_shop', %2$L, committed_by => %3$L)$$,
  $$revert_schema('undo_shop', %1$L, %2$L, %3$L)$$,
  $$revert_schema('undo_shop', %1$L, %2$L, %3$L, 'skip')$$,
  $$revert_schema('undo_shop', %1$L, %2$L, %3$L, 'overwrite')$$,
  $$revert_schema('undo_shop', %1$L, committed_by => '')$$,
  $$revert_schema('undo_shop', %2$L, %1$L)$$,
  $$revert_schema('undo_shop', %1$L, NULL)$$,
  $$revert_schema('undo_shop', %1$L, committed_by => NULL)$$,
  $$revert_schema('undo_shop', %1$L, on_conflict => 'other')$$,
  $$revert_schema('undo_shop', NULL)$$,
  $$revert_schema('undo_shop', '-infinity')$$,
  $$revert_schema('undo_shop', 'infinity')$$,
  $$revert_schema(NULL, %1$L)$$,
  $$revert_schema(0, %1$L)$$,
  $$revert_snapshot('stock', %4$s, through_ref => 'main', committed_by => %3$L)$$,
  $$revert_snapshot('stock', %4$s, committed_by => NULL)$$,
  $$revert_snapshot('stock', committed_by => %3$L)$$,
  $$rollback_schema('undo_shop', %1$L)$$,
  $$rollback_schema('undo_shop', %2$L)$$,
  $$rollback_schema('undo_shop', now())$$,
  $$rollback_schema('undo_shop', 'infinity')$$,
  $$rollback_schema('undo_shop', NULL)$$,
  $$rollback_schema(NULL, %1$L)$$,
  $$cherrypick_snapshot('stock', since => %1$L)$$,
  $$cherrypick_snapshot('stock', until => %1$L)$$,
  $$cherrypick_snapshot('stock', %4$s, since => %1$L)$$,
  $$cherrypick_snapshot('stock', since => %1$L, until => NULL)$$,
  $$cherrypick_snapshot('stock', since => %1$L, on_conflict => 'match')$$,
  $$conflicts(NULL::stock, since => %1$L, merge => 'b')$$,
  $$conflicts(NULL::stock, revert => %4$s, ref => 'main')$$,
  $$conflicts(NULL::stock, revert => %4$s, operation => 'cherrypick')$$,
  $$conflicts(NULL::stock, since => %1$L, operation => 'other')$$,
  $$conflicts(NULL::stock, since => %1$L, committed_by => NULL)$$]) a;
SELECT * FROM lake.conflicts(NULL::stock, since => :'evening', until => :'midnight',
  committed_by => 'regress_night_job');
RESET client_min_messages;
SELECT rows_added FROM lake.revert_snapshot('outside', since => :'evening', committed_by => 'typo');
-- The warning says nothing about the commits to an omitted table.
SELECT sum(rows_added) FROM lake.revert_schema('undo_shop', :'midnight', committed_by => 'typo');

-- Every table needs privileges, and a history that is long enough.
SET client_min_messages = error;
SELECT try(format(setup || '; SELECT count(*) FROM lake.%s(''undo_shop'', %L)', call, :'evening'))
FROM unnest(ARRAY['SET LOCAL ROLE regress_night_job', 'DROP TABLE new; SET LOCAL ROLE regress_night_job',
    'SET LOCAL lakefdw.branch = b',
    'SET LOCAL transaction_read_only = on', 'SELECT lake.expire_snapshots(''stock'', now())']) setup,
  unnest('{revert_schema,rollback_schema}'::text[]) call;

-- Tables that cannot commit together are refused, but only if they have changes.
\set location :warehouse '/delta'
CREATE FOREIGN TABLE undo_shop.delta (id int) SERVER undo_schema
  OPTIONS (format 'delta', location :'location', create_if_missing 'true');
-- An object store may round the time of a Delta commit down to a second.
SELECT moment() AS morning \gset
SELECT FROM pg_sleep(1);
INSERT INTO delta VALUES (1);
SELECT try(format('SELECT sum(rows_removed) FROM lake.revert_schema(''undo_shop'', %L)', :'morning'));
INSERT INTO new VALUES (2);
SELECT try(format('SELECT sum(rows_removed) FROM lake.revert_schema(''undo_shop'', %L)', :'morning'));
-- Once such a table has been repaired separately, its changes cancel out.
SELECT FROM lake.revert_snapshot('delta', since => :'morning');
SELECT try(format('SELECT array_agg(rel) FROM lake.%s(''undo_shop'', %L)
  WHERE previous_snapshot_id <> current_snapshot_id', call, :'morning'))
FROM unnest('{revert_schema,rollback_schema}'::text[]) call;
INSERT INTO delta VALUES (2);
SELECT FROM lake.rollback_to_snapshot('delta', as_of => :'morning');
SELECT try(format('SELECT array_agg(rel) FROM lake.%s(''undo_shop'', %L)
  WHERE previous_snapshot_id <> current_snapshot_id', call, :'morning'))
FROM unnest('{revert_schema,rollback_schema}'::text[]) call;

-- After a rollback, times select the commits that it has undone.
SELECT rel, previous_snapshot_id <> current_snapshot_id, detail FROM lake.rollback_schema('undo_shop', :'evening');
SELECT try(format('SELECT lake.cherrypick_snapshot(r, since => %L, until => %L)
  FROM unnest(''{stock,sales}''::regclass[]) r; TABLE state', :'evening', :'midnight'));
SELECT :outcome FROM unnest('{stock,sales}'::regclass[]) r,
  lake.cherrypick_snapshot(r, since => :'evening', committed_by => :'app');
TABLE state;
SELECT count(*) FROM lake.conflicts(NULL::stock, since => :'evening', committed_by => :'app', operation => 'cherrypick');
SELECT try(format('SELECT lake.cherrypick_snapshot(''sales'', since => %L, committed_by => %L)', :'midnight', :'app'));
SELECT FROM lake.rollback_schema('undo_shop', :'evening');
SELECT lake.cherrypick_snapshot('stock', since => :'evening');

-- A pick records what any of its runs has reverted, or those rows could return twice.
DELETE FROM outside;
SELECT head('outside') AS deleted, moment() AS noon \gset
SELECT FROM lake.revert_snapshot('outside', :deleted);
SET SESSION AUTHORIZATION regress_night_job;
INSERT INTO outside VALUES (2);
RESET SESSION AUTHORIZATION;
INSERT INTO outside VALUES (3);
SELECT FROM lake.rollback_to_snapshot('outside', :deleted);
SELECT rows_added FROM lake.cherrypick_snapshot('outside', since => :'noon', committed_by => :'app');
SELECT try(format('SELECT lake.revert_snapshot(''outside'', %s)', :deleted));

-- Of two foreign tables for one lake table, the managed one is used.  No alias can change a mirror.
CREATE SCHEMA undo_alias;
SET search_path = undo_alias, undo_schema;
CREATE FOREIGN TABLE early (id int, n int) SERVER undo_schema OPTIONS (table 'keyed');
CREATE TABLE keyed (id int PRIMARY KEY, n int) USING iceberg;
CREATE TABLE undo_shop.source (id int PRIMARY KEY);
INSERT INTO undo_shop.source VALUES (1);
SELECT FROM lake.mirror('undo_shop.source', name => 'undo_shop.mirrored');
CREATE FOREIGN TABLE replica () SERVER undo_schema OPTIONS (namespace 'undo_shop', table 'mirrored');
INSERT INTO keyed VALUES (1, 1);
SELECT moment() AS dusk \gset
UPDATE keyed SET n = 0;
INSERT INTO undo_shop.source VALUES (2);
CALL lake.refresh_mirrors('undo_shop.mirrored');
SELECT :outcome FROM lake.revert_schema('undo_alias', :'dusk');
SELECT rel, detail FROM lake.rollback_schema('undo_alias', :'dusk');
SELECT count(*) FROM replica;

-- Among unmanaged ones, one with a key is used.  Every caller is warned of what is out of reach.
CREATE SCHEMA undo_rest;
SET search_path = undo_rest, undo_schema;
CREATE FOREIGN TABLE plain () SERVER undo_schema OPTIONS (namespace 'undo_alias', table 'keyed');
CREATE FOREIGN TABLE with_key () SERVER undo_schema
  OPTIONS (namespace 'undo_alias', table 'keyed', primary_key 'id');
CREATE TABLE parent (id int) PARTITION BY LIST (id);
CREATE TABLE undo_shop.part PARTITION OF parent DEFAULT USING iceberg;
CREATE TABLE gone USING iceberg AS SELECT 1 AS id;
SELECT moment() AS night \gset
DROP TABLE gone;
GRANT USAGE ON SCHEMA undo_rest TO regress_night_job;
GRANT ALL ON plain, with_key, undo_shop.part TO regress_night_job;
SET client_min_messages = notice;
SET ROLE regress_night_job;
SELECT rel, detail FROM lake.revert_schema('undo_rest', :'night');
RESET ROLE;
SET client_min_messages = error;

-- Without SELECT, a role does not learn who has committed.
REVOKE SELECT ON with_key FROM regress_night_job;
SET ROLE regress_night_job;
SELECT FROM lake.revert_schema('undo_rest', :'night', committed_by => 'typo');
RESET ROLE;

-- A dropped partition stays dropped, in whichever schema it was, until it is brought back.
CREATE SCHEMA undo_parts;
SET search_path = undo_parts, undo_schema;
CREATE TABLE events (id int) PARTITION BY LIST (id);
CREATE TABLE one PARTITION OF events FOR VALUES IN (1) USING iceberg;
CREATE TABLE undo_shop.two PARTITION OF events FOR VALUES IN (2) USING iceberg;
INSERT INTO events VALUES (1), (2);
SELECT moment() AS whole \gset
DELETE FROM one;
CREATE TABLE three PARTITION OF events FOR VALUES IN (3) USING iceberg;
INSERT INTO events VALUES (3);
DROP TABLE three;
SELECT moment() AS before_drop \gset
SELECT try(format('SELECT lake.rollback_schema(''undo_parts'', %L); SELECT sum(id) FROM events', :'whole'));
DROP TABLE undo_shop.two;
SELECT a, try(format('SELECT lake.' || a || '; SELECT sum(id) FROM events', :'whole', :'before_drop', :'app'))
FROM unnest(ARRAY[
  $$rollback_schema('undo_parts', %1$L)$$,
  $$revert_schema('undo_parts', %1$L)$$,
  $$revert_schema('undo_parts', %1$L, committed_by => %3$L)$$,
  $$revert_schema('undo_parts', %1$L, committed_by => 'regress_night_job')$$,
  $$revert_schema('undo_parts', %1$L, %2$L)$$]) a;
SELECT FROM lake.undrop_table('undo_shop.two');
ALTER TABLE events ATTACH PARTITION undo_shop.two FOR VALUES IN (2);
SELECT FROM lake.rollback_schema('undo_parts', :'whole');
SELECT sum(id) FROM events;

DROP SCHEMA undo_schema, undo_shop, undo_alias, undo_rest, undo_parts CASCADE;
DROP SERVER undo_schema;
DROP ROLE regress_night_job;

-- A statement that changes or locks a cold row of a transparent table first moves it back.
\getenv srcdir PG_ABS_SRCDIR
\set test transparent_writes
\set ECHO none
\i :srcdir/sql/include/transparent.psql
\set ECHO all

-- Returns the number of rows that a statement recalls without deleting them, and undoes it.
CREATE FUNCTION recalled(statement text) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
  before bigint = hot_rows FROM lake.tier_counts('events');
BEGIN
  EXECUTE statement;
  RAISE '%', (lake.tier_counts('events')).hot_rows - before;
EXCEPTION WHEN raise_exception THEN
  RETURN SQLERRM;
END $$;
SELECT recalled(statement), statement FROM unnest(ARRAY[
  'UPDATE events SET amount = 0 WHERE id = 3',
  'UPDATE events SET amount = 0 WHERE id IN (3, 39, 40)',
  'UPDATE events e SET amount = 0 FROM tenants t WHERE e.id = 40',
  'UPDATE events SET amount = 0 WHERE id = 40 + random()::int * 0',
  'UPDATE events SET amount = 0 WHERE id IN (SELECT id FROM events WHERE id > 30 ORDER BY random() LIMIT 3)',
  'WITH RECURSIVE r (id) AS (SELECT 1 UNION SELECT id + 1 FROM r WHERE id < 21) UPDATE events SET amount = 0 WHERE id IN (TABLE r)',
  'SELECT FROM events ORDER BY id DESC LIMIT 2 OFFSET 1 FOR UPDATE SKIP LOCKED',
  'SELECT FROM events LIMIT 0 FOR UPDATE',
  'UPDATE events SET amount = 0 WHERE ctid IN (SELECT ctid FROM events WHERE id > 20 LIMIT 3)',
  'UPDATE events SET amount = 0 WHERE ctid = ANY (ARRAY(SELECT ctid FROM events ORDER BY id DESC LIMIT 2 OFFSET 2))',
  'EXPLAIN UPDATE events SET amount = 0']) statement;

-- A recall is no change.  The row keeps its values, is returned once, and is evicted again.
SELECT count(*) AS snapshots FROM lake.snapshots('events_lake') \gset
BEGIN;
DECLARE earlier CURSOR FOR SELECT count(*) FROM events;
SELECT count(*) FROM (SELECT FROM events FOR KEY SHARE) s;
FETCH earlier;
COMMIT;
SELECT same('TABLE ONLY events'), same('TABLE events'), * FROM lake.tier_counts('events');
CALL lake.refresh_mirrors('events');
SELECT same('TABLE events'), *, (SELECT count(*) - :snapshots FROM lake.snapshots('events_lake'))
FROM lake.tier_counts('events');

-- A cleanup job that chooses its batches by ctid deletes full batches, and in the end all rows.
BEGIN;
SET LOCAL lakefdw.max_recalled_rows = 15;
\set batch 'WITH d AS (DELETE FROM events WHERE ctid IN (SELECT ctid FROM events LIMIT 15) RETURNING id) SELECT count(*) FROM d;'
:batch :batch :batch :batch
ROLLBACK;

-- The number of rows is limited.
SET lakefdw.max_recalled_rows = 19;
UPDATE events SET amount = 0;
SET lakefdw.max_recalled_rows = 20;
SELECT recalled('UPDATE events SET amount = 0');
RESET lakefdw.max_recalled_rows;

-- A trigger sees the table as it would a heap table, although the queue lags behind the statement.
CREATE FUNCTION count_rows() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  RAISE WARNING '% %: % rows', TG_WHEN, OLD.id, (SELECT count(*) FROM events);
  RETURN OLD;
END $$;
BEGIN;
SET LOCAL client_min_messages = warning;
CREATE TRIGGER a_before BEFORE DELETE OR INSERT ON events FOR EACH ROW EXECUTE FUNCTION count_rows();
CREATE TRIGGER a_after AFTER DELETE OR INSERT ON events FOR EACH ROW EXECUTE FUNCTION count_rows();
DELETE FROM events WHERE id IN (38, 39);
ROLLBACK;

-- While rows are stale, a statement that reads the table gets the rows that it recalls once.
BEGIN;
ALTER TABLE events ADD extra int DEFAULT 1;
SELECT try('UPDATE events SET amount = 0 WHERE id = 39 RETURNING (SELECT count(*) FROM events)');
ROLLBACK;

-- The row 41 is hot although it is below the boundary.
INSERT INTO events (id, at) VALUES (41, ago(500)), (42, NULL);
CREATE VIEW paid AS SELECT * FROM events WHERE state = 'paid' OR state IS NULL;
CREATE SEQUENCE calls;

-- Each statement runs for a hot, a cold, a late and a missing row.
CREATE TABLE statements (n serial, statement text);
INSERT INTO statements (statement) VALUES
  ('UPDATE events SET amount = 1 WHERE id = %s RETURNING id'),
  ('DELETE FROM events WHERE id = %s RETURNING id'),
  ('DELETE FROM parted WHERE id = %s RETURNING id'),
  ('DELETE FROM ONLY events WHERE id = %s RETURNING id'),
  ('UPDATE paid SET amount = 1 WHERE id = %s RETURNING id'),
  ('DELETE FROM events e USING tenants t WHERE t.id = 0 AND e.id = t.id + %s RETURNING e.id'),
  ('DELETE FROM events e WHERE (to_jsonb(e) ->> ''id'')::int = %s RETURNING id'),
  ('DELETE FROM events WHERE id IN (SELECT id FROM events WHERE id = %s) RETURNING id'),
  ('DELETE FROM events WHERE id = (SELECT id FROM events WHERE id = %s LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING id'),
  ('DELETE FROM events WHERE id = (SELECT %s + random()::int * 0) RETURNING id'),
  ('DELETE FROM events WHERE ctid IN (SELECT ctid FROM events WHERE id = %s AND at > ago(90)) RETURNING id'),
  ('WITH k AS (SELECT %s AS id), d AS (DELETE FROM events WHERE id IN (TABLE k) RETURNING id) TABLE d'),
  ('WITH d AS (DELETE FROM events WHERE id = %s) SELECT 0'),
  ('WITH i AS (INSERT INTO tenants VALUES (%s + 100) RETURNING id) DELETE FROM events e USING i WHERE e.id = i.id - 100 RETURNING e.id'),
  ('SELECT id FROM events WHERE id = %s FOR KEY SHARE'),
  ('SELECT id FROM paid WHERE id = %s FOR UPDATE'),
  ('SELECT id FROM (SELECT * FROM paid) s WHERE id = %s FOR UPDATE'),
  ('SELECT e.id FROM events e, tenants t WHERE e.id = %s AND t.id = 0 FOR UPDATE OF t'),
  ('SELECT e.id FROM events e JOIN parted p USING (id) WHERE id = %s FOR UPDATE'),
  ('SELECT id FROM events WHERE id >= %s ORDER BY id LIMIT 1 FOR UPDATE'),
  ('SELECT id FROM events WHERE id >= %s - 1 ORDER BY id LIMIT 1 OFFSET 1 FOR UPDATE'),
  ('SELECT s.id FROM tenants t, LATERAL (SELECT id FROM events WHERE id = %s AND t.id = 0 FOR UPDATE) s'),
  ('DELETE FROM events WHERE ctid = ANY (ARRAY(SELECT ctid FROM events WHERE id = %s LIMIT 9)) RETURNING id'),
  ('DELETE FROM parted WHERE (tableoid, ctid) IN (SELECT tableoid, ctid FROM parted WHERE id = %s) RETURNING id'),
  ('WITH k AS (SELECT ctid FROM events WHERE id = %s LIMIT 9) UPDATE events e SET amount = 1 FROM k WHERE e.ctid = k.ctid RETURNING id');
CREATE VIEW results AS
SELECT n, try(format(statement, 3)) AS hot, try(format(statement, 39)) AS cold,
  try(format(statement, 41)) AS late, try(format(statement, 99)) AS missing
FROM statements ORDER BY n;
CREATE TABLE first_results AS TABLE results;
TABLE first_results;

-- The same holds once the late row is in the lake too.
SELECT FROM lake.set_tiering('events', reset => '{keep_local}');
CALL lake.refresh_mirrors('events');
TABLE results EXCEPT TABLE first_results;

-- Many hot rows can precede the cold ones that a locking clause with LIMIT might reach.
BEGIN;
INSERT INTO events (id, at) SELECT -n, ago(500) FROM generate_series(1, 150) n;
COMMIT;
CALL lake.refresh_mirrors('events');
SELECT recalled('SELECT FROM events ORDER BY id LIMIT 2 FOR UPDATE');
DELETE FROM events WHERE id < 0;

-- The statement has no partition left to scan.
SELECT try($$DELETE FROM parted WHERE at = current_date - 98 RETURNING id$$),
  try(format($$DELETE FROM parted WHERE at = %L RETURNING id$$, current_date - 98)),
  try(format($$SELECT FROM (SELECT FROM parted WHERE at = %L FOR UPDATE) s$$, current_date - 98));

-- A write that only reads the table can join it by its indexes.
BEGIN;
SET LOCAL enable_seqscan = off;
SET LOCAL enable_hashjoin = off;
SET LOCAL enable_mergejoin = off;
SET LOCAL enable_material = off;
SET LOCAL lakefdw.enable_vectorized = off;
SELECT try($$EXPLAIN (COSTS OFF) UPDATE tenants t SET name = e.code
  FROM tenants u LEFT JOIN events e ON e.id = u.id WHERE u.id = t.id$$) ~ 'Index Cond: \(id = u.id';
COMMIT;

-- These reach a cold row only after other rows.
SELECT try($$DELETE FROM events WHERE ctid >= '(0,1)' AND id > 19 RETURNING id$$),
  try('SELECT id FROM (SELECT * FROM parted ORDER BY id OFFSET 20) s FOR UPDATE'),
  try($$WITH RECURSIVE r (id) AS (SELECT 19 UNION ALL SELECT id FROM
    (SELECT e.id FROM r JOIN events e ON e.id = r.id + 1 FOR UPDATE OF e) s) TABLE r$$);

-- The sum of LIMIT and OFFSET does not overflow.
SELECT try(format('SELECT id FROM events WHERE id IN (3, 4, %s) ORDER BY id LIMIT %s OFFSET 1 FOR UPDATE', id, n))
FROM (VALUES (5), (39)) i (id), (VALUES ('9223372036854775807'), ('ALL')) l (n) ORDER BY id, n;

-- A volatile subquery runs once, and a volatile condition does not run in the check.
SELECT try($$UPDATE events SET amount = 0 WHERE id IN (SELECT nextval('calls')) RETURNING id$$);
SELECT try($$UPDATE events SET amount = 0 WHERE id = 3 AND nextval('calls') > 0 RETURNING id$$);
SELECT currval('calls');

-- Generic plans
SET plan_cache_mode = force_generic_plan;
PREPARE remove (int) AS DELETE FROM events WHERE id = $1 RETURNING id;
SELECT try('EXECUTE remove (3)'), try('EXECUTE remove (39)'), try('EXECUTE remove (41)');
RESET plan_cache_mode;

-- MERGE
MERGE INTO events e USING (VALUES (3), (37), (50)) s (id) ON e.id = s.id
WHEN MATCHED THEN UPDATE SET code = 'merged' WHEN NOT MATCHED THEN INSERT (id, at, code) VALUES (s.id, now(), 'merged');
MERGE INTO events e USING (VALUES (36, random())) s (id) ON e.id = s.id WHEN NOT MATCHED THEN INSERT (id) VALUES (s.id);
SELECT id FROM events WHERE code = 'merged' ORDER BY 1;

-- WHERE CURRENT OF
BEGIN;
DECLARE locking CURSOR FOR SELECT id FROM events WHERE id = 35 FOR UPDATE;
FETCH locking;
DELETE FROM events WHERE CURRENT OF locking RETURNING id;
DO $$
DECLARE
  c CURSOR FOR SELECT FROM events WHERE id = 5 FOR UPDATE;
BEGIN
  FOR r IN c LOOP
    DELETE FROM events WHERE CURRENT OF c;
  END LOOP;
END $$;
DECLARE reading CURSOR FOR SELECT id FROM events WHERE id = 39;
FETCH reading;
DELETE FROM events WHERE CURRENT OF reading;
ROLLBACK;

-- A rule that marks rows instead of deleting them
CREATE RULE soft AS ON DELETE TO events DO INSTEAD UPDATE events SET code = 'deleted' WHERE id = OLD.id;
DELETE FROM events WHERE id = 6;
DELETE FROM events WHERE id = 33;
SELECT id FROM events WHERE code = 'deleted' ORDER BY 1;
DROP RULE soft ON events;

-- Only the rows that the statement's policies allow count.
CREATE ROLE regress_transparent_writer;
GRANT USAGE ON SCHEMA transparent_writes TO PUBLIC;
GRANT SELECT, UPDATE ON events TO regress_transparent_writer;
ALTER TABLE events ENABLE ROW LEVEL SECURITY;
CREATE POLICY reads ON events FOR SELECT USING (true);
CREATE POLICY writes ON events FOR UPDATE USING (tenant = 1);
SET ROLE regress_transparent_writer;
SELECT try('UPDATE events SET amount = 1 WHERE id = 39 RETURNING id'),
  try('UPDATE events SET amount = 1 WHERE id = 40 RETURNING id'), try('DELETE FROM events WHERE id = 40 RETURNING id');
RESET ROLE;

-- A tenant is erased from the mirror, which passes over its hot rows, and then from the source.
DELETE FROM events_lake WHERE tenant = 1;
SELECT count(*) FROM events WHERE tenant = 1;
DELETE FROM events WHERE tenant = 1;
UPDATE events_lake SET code = 'archived' WHERE id IN (3, 39, 41) RETURNING id;
SELECT count(*) FILTER (WHERE tenant = 1), count(*) FILTER (WHERE code = 'archived') FROM events;

-- The mirror refuses what could bypass the source's constraints or its subscribers.
UPDATE events_lake SET amount = -1;
UPDATE events_lake SET tenant = 9;
BEGIN;
CREATE PUBLICATION transparent_writes FOR TABLE events WITH (publish = delete);
DELETE FROM events_lake;
ROLLBACK;

-- One statement cannot both recall a row and change it in the mirror.
WITH l AS (SELECT id FROM events WHERE id = 38 FOR UPDATE) DELETE FROM events_lake WHERE id IN (TABLE l);

-- A cursor keeps its rows after a rollback to a savepoint.
BEGIN;
DECLARE kept CURSOR FOR SELECT id FROM events WHERE id IN (SELECT 29 + n + random()::int * 0 FROM generate_series(0, 1) n) ORDER BY id FOR UPDATE;
SAVEPOINT s;
FETCH kept;
ROLLBACK TO s;
FETCH kept;
ROLLBACK;

-- A large partition is emptied at once, and has other column numbers than its parent.
CREATE TABLE parted_big (amount int, gone int, tenant int, at date NOT NULL, id int NOT NULL);
ALTER TABLE parted_big DROP gone;
INSERT INTO parted_big SELECT n, 0, '1999-01-01', 100 + n FROM generate_series(1, 30000) n;
ALTER TABLE parted ATTACH PARTITION parted_big FOR VALUES FROM ('1999-01-01') TO ('2000-01-01');
CALL lake.refresh_mirrors('parted');
SELECT pg_relation_size('parted_big'), * FROM lake.tier_counts('parted');
UPDATE parted SET at = current_date WHERE id = 107 RETURNING id, tenant, amount, tableoid::regclass;
INSERT INTO parted_big VALUES (0, 0, '1999-01-01', 108) ON CONFLICT (id, at) DO UPDATE SET tenant = 2 RETURNING amount, tenant;
SELECT count(*), sum(amount) FROM parted WHERE id > 100;

-- Another engine's change of a recalled row stands, unless the row has also changed here or is recent.
CREATE TABLE shared (id int PRIMARY KEY, at date, n int);
INSERT INTO shared SELECT i, ago(i * 50), 0 FROM generate_series(1, 5) i;
SELECT FROM lake.mirror('shared', 'transparent_writes') m, lake.set_tiering(m, 'at', '90 days');
CALL lake.refresh_mirrors('shared');
SELECT FROM shared FOR KEY SHARE;
UPDATE shared SET n = 1 WHERE id = 4;
CREATE FOREIGN TABLE other_engine (id int, n int) SERVER transparent_writes OPTIONS ("table" 'shared_lake');
DELETE FROM other_engine WHERE id = 2;
UPDATE other_engine SET n = 7;
CALL lake.refresh_mirrors('shared');
\set both 'SELECT id, shared.n, other_engine.n FROM shared FULL JOIN other_engine USING (id) ORDER BY id;'
:both

-- While rows are stale, one that differs may have changed on either side, so the user must choose.
\set VERBOSITY terse
ALTER TABLE shared ADD gone int DEFAULT 1, ADD gone_too int DEFAULT 1;
CALL lake.refresh_mirrors('shared');
SELECT FROM shared WHERE id = 3 FOR KEY SHARE;
UPDATE other_engine SET n = 8 WHERE id = 3;
ALTER TABLE shared DROP gone;
CALL lake.refresh_mirrors('shared');
UPDATE shared SET n = 8 WHERE id = 3;
CALL lake.refresh_mirrors('shared');
:both

-- A change of other rows is no conflict.
SELECT FROM shared WHERE id = 3 FOR KEY SHARE;
UPDATE other_engine SET n = 9 WHERE id = 4;
ALTER TABLE shared DROP gone_too;
CALL lake.refresh_mirrors('shared');
:both

-- The user must also choose once the snapshots since the last refresh have expired.
SELECT FROM shared FOR KEY SHARE;
DELETE FROM other_engine WHERE id = 5;
SELECT FROM lake.expire_snapshots('shared_lake', older_than => clock_timestamp(), retain_last => 1);
CALL lake.refresh_mirrors('shared');
DELETE FROM shared WHERE id = 5;
CALL lake.refresh_mirrors('shared');
:both

-- A conversion would copy the recalled rows, so it needs a refresh first.
SELECT FROM shared FOR KEY SHARE;
UPDATE other_engine SET n = 10 WHERE id = 3;
ALTER TABLE shared ALTER n TYPE int USING n + 100;
CALL lake.refresh_mirrors('shared');
ALTER TABLE shared ALTER n TYPE int USING n + 100;
SELECT id, n FROM shared ORDER BY id;

-- The old rows of an attached source need not be in the lake.
CREATE TABLE archive (id int PRIMARY KEY, at date);
SELECT FROM lake.mirror('archive', 'transparent_writes');
CALL lake.refresh_mirrors('archive');
SELECT FROM lake.drop_mirror('archive');
INSERT INTO archive VALUES (1, '2000-01-01');
INSERT INTO archive_lake VALUES (2, '2000-01-01');
SELECT FROM lake.attach_mirror('archive', 'archive_lake', 'at', '2001-01-01', transparent => true);
CALL lake.refresh_mirrors('archive');
SELECT id FROM lake.at(NULL::archive_lake, ref => 'main') ORDER BY id;
\set VERBOSITY default

-- keep_lake reaches a row that has been recalled, although there is no keep_local.
SELECT FROM events WHERE id = 38 FOR UPDATE;
SELECT FROM lake.set_tiering('events', keep_lake => '170 days');
CALL lake.refresh_mirrors('events');
SELECT count(*) FROM events WHERE at < ago(171);

DROP SCHEMA transparent_writes, transparent_writes_twin CASCADE;
DROP ROLE regress_transparent_writer;

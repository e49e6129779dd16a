-- Statements on hot keys leave out the lake, and still find every cold row.
\getenv srcdir PG_ABS_SRCDIR
\set test transparent_hot
\set ECHO none
\i :srcdir/sql/include/transparent.psql
\set ECHO all

-- Tells whether a statement opens the lake table when it runs.
CREATE FUNCTION opens_lake(statement text) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
  plan text;
BEGIN
  EXECUTE 'EXPLAIN (ANALYZE, FORMAT JSON) ' || statement INTO plan;
  RETURN plan ~ 'Snapshot Id';
END $$;

-- The cold rows have the ids 21 to 40.
SELECT q, same(q), opens_lake(q)
FROM unnest('{events, parted}'::text[]) t,
  unnest(ARRAY['WHERE id = 5', 'WHERE id = 25', 'WHERE id < 15', 'WHERE id <= 21', 'WHERE 15 > id', 'WHERE 15 < id', 'WHERE id >= 40',
    $$WHERE id > bigint '41'$$, 'WHERE id BETWEEN 3 AND 9', 'WHERE id < 15 OR id > 35', 'WHERE id <> 5',
    'WHERE id < 25.5', 'WHERE tenant < 15', 'ORDER BY id LIMIT 5', 'ORDER BY id LIMIT 5 OFFSET 18',
    'ORDER BY id DESC LIMIT 5', 'WHERE id < 10 ORDER BY id DESC LIMIT 20',
    'WHERE id > 3 ORDER BY id LIMIT 5', 'WHERE id > 17 ORDER BY id LIMIT 5']) c,
  format('SELECT id FROM %s %s', t, c) q;

-- So do the first rows of a join, if enough hot ones have a partner.
SELECT q, same(q), opens_lake(q)
FROM unnest('{events, parted}'::text[]) t,
  unnest(ARRAY['%s e JOIN tenants t ON t.id = e.tenant', '%s e, tenants t WHERE t.id = e.tenant AND t.id = 1',
    '%s e LEFT JOIN tenants t ON t.id = e.id', 'tenants t RIGHT JOIN %s e ON t.id = e.id WHERE t.id IS NULL',
    'tenants t LEFT JOIN %s e ON t.id + 18 = e.id', 'tenants t FULL JOIN %s e ON t.id + 18 = e.id']) j,
  unnest('{3, 8}'::int[]) n,
  format('SELECT e.id, t.name FROM %s ORDER BY e.id NULLS FIRST, t.id LIMIT %s', format(j, t), n) q;
SELECT same('SELECT e.id, p.id FROM events e JOIN parted p ON p.id = 41 - e.id ORDER BY e.id LIMIT 3');

-- The newest rows of a join come from the source's index.
BEGIN;
INSERT INTO events (id, at, tenant) SELECT n, now(), nullif(n % 4, 3) FROM generate_series(101, 2100) n;
INSERT INTO transparent_hot_twin.events SELECT * FROM events WHERE id > 100;
ANALYZE events, tenants;
CREATE FUNCTION merges(statement text) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
  plan text;
BEGIN
  EXECUTE 'EXPLAIN (FORMAT JSON) ' || statement INTO plan;
  RETURN plan ~ 'Merge Append';
END $$;
SELECT c, same(q), opens_lake(q), merges(q)
FROM unnest(ARRAY['ORDER BY e.id DESC LIMIT 5', 'ORDER BY e.id DESC, t.name LIMIT 5 OFFSET 2',
    'WHERE nullif(e.id, 0) < 103 ORDER BY e.id DESC LIMIT 5', 'ORDER BY e.id DESC FETCH FIRST 2 ROWS WITH TIES']) c,
  format('SELECT e.id, t.name FROM events e JOIN tenants t ON t.id = e.tenant %s', c) q;
SELECT same('SELECT e.id FROM events e JOIN tenants t ON t.id = e.tenant AND e.id + t.id < 104 ORDER BY e.id DESC LIMIT 5');
ROLLBACK;
SELECT same('DELETE FROM events WHERE id < 15 RETURNING id'), same('DELETE FROM events WHERE id < 25 RETURNING id');

-- A value may be computed, if that is safe before the statement needs it.
CREATE FUNCTION five() RETURNS int IMMUTABLE RETURN 5;
SELECT c, same(q), opens_lake(q)
FROM unnest(ARRAY['id = 2 + 3', 'id = 20 + 5', 'id < length(md5(7::text)) - 20', 'tenant >= 0 AND id = 10 / 2', 'id = five()',
    'false AND id = 1 / 0', 'id = 5 + 0 * random()::int', 'id = 5 + nullif(1, 1)']) c,
  format('SELECT id FROM events WHERE %s', c) q;
SELECT same('SELECT id FROM events, (SELECT 1 x) s WHERE s.x = 2 AND id = 1 / 0');
SET plan_cache_mode = force_generic_plan;
PREPARE widened(smallint) AS SELECT id FROM events WHERE id = $1::bigint;
PREPARE divided(int) AS SELECT id FROM events WHERE $1 <> 0 AND id = 25 / $1;
SELECT try(q), opens_lake(q) FROM unnest(ARRAY['EXECUTE widened(17)', 'EXECUTE widened(25)', 'EXECUTE divided(1)', 'EXECUTE divided(0)']) q;
RESET plan_cache_mode;

-- A bound that changes during a query is no cutoff.
SELECT same('SELECT n, (SELECT sum(id) FROM (SELECT id FROM events WHERE ((SELECT n) < id) IS NOT TRUE ORDER BY id LIMIT 99) e)
  FROM unnest(ARRAY[5, 30, 6]) n');

-- An old row is found while it is queued, and widens the range when it becomes cold.
SET plan_cache_mode = force_generic_plan;
PREPARE above(int) AS SELECT id FROM events WHERE id > $1;
PREPARE newest AS SELECT id FROM events ORDER BY id DESC LIMIT 2;
INSERT INTO events (id, at) VALUES (101, now()), (102, now()), (103, now()), (200, ago(300));
EXECUTE above(150);
EXECUTE newest;
SELECT opens_lake('EXECUTE above(150)'), opens_lake('EXECUTE newest');
CALL lake.refresh_mirrors('events');
SELECT * FROM lake.tier_counts('events');
EXECUTE above(150);
EXECUTE newest;
INSERT INTO events (id, at) VALUES (200, now());

-- What a session has cached survives a rewrite of the tables that it came from.
SELECT opens_lake('EXECUTE above(250)');
VACUUM FULL lake_private.key_summaries, lake_private.cold_versions, lake_private.mirror_state;
SELECT opens_lake('EXECUTE above(250)'), opens_lake('EXECUTE above(150)');

-- It follows the transaction's own changes, and their rollback.
BEGIN;
SELECT opens_lake('EXECUTE above(250)');
SAVEPOINT trusted;
DELETE FROM lake_private.cold_versions WHERE target = 'events_lake'::regclass;
SELECT opens_lake('EXECUTE above(250)');
ROLLBACK TO trusted;
SELECT opens_lake('EXECUTE above(250)');
COMMIT;
RESET plan_cache_mode;

-- UUIDs have a range too.
CREATE TABLE tokens (id uuid PRIMARY KEY, at date);
INSERT INTO tokens SELECT rpad(to_hex(n), 32, '0')::uuid, ago(CASE WHEN n < 10 THEN 200 ELSE 0 END)
FROM generate_series(6, 15) n;
SELECT FROM lake.mirror('tokens', 'transparent_hot') m, lake.set_tiering(m, 'at', '90 days');
CALL lake.refresh_mirrors('tokens');
SELECT try(q), opens_lake(q)
FROM unnest('{2, 7}'::int[]) n, format('SELECT left(id::text, 1) FROM tokens ORDER BY id DESC LIMIT %s', n) q;

-- Another column of a partition can have the number that the key has in its parent.
CREATE TABLE visits (id int, at date, seat int, PRIMARY KEY (id, at)) PARTITION BY RANGE (at);
CREATE TABLE visits_all (seat int, at date NOT NULL, id int NOT NULL);
ALTER TABLE visits ATTACH PARTITION visits_all FOR VALUES FROM ('1990-01-01') TO (MAXVALUE);
INSERT INTO visits VALUES (1, '2000-01-01', 70);
SELECT FROM lake.mirror('visits', 'transparent_hot') m, lake.set_tiering(m, 'at', '90 days');
CALL lake.refresh_mirrors('visits');
SELECT * FROM lake.tier_counts('visits');
SELECT id FROM visits_all WHERE seat = 70 AND at = '2000-01-01';
SELECT id FROM visits_all WHERE seat > 50;
SELECT opens_lake('SELECT FROM visits_all WHERE id > 50');

-- SQL cannot ask the summary about keys that it may not read.
SELECT try($$SELECT lake_private.key_boundary('events', NULL::timestamptz, 1::bigint, 1)$$);

DROP SCHEMA transparent_hot, transparent_hot_twin CASCADE;

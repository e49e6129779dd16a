-- Queries on a transparent table return its hot and cold rows, under its own privileges and policies.
\getenv srcdir PG_ABS_SRCDIR
\set test transparent
\set ECHO none
\i :srcdir/sql/include/transparent.psql
\set ECHO all
SELECT source, transparent FROM lake.mirrors WHERE source::text IN ('events', 'parted') ORDER BY 1;
SELECT count(*), (lake.tier_counts('events')).hot_rows, (SELECT count(*) FROM parted), to_regclass('parted_old')
FROM events;

-- The halves select the members of a document, which adds columns to their union.
CREATE TABLE notes (id int PRIMARY KEY, at timestamptz, doc jsonb);
INSERT INTO notes SELECT id, at, CASE WHEN id % 9 > 0 THEN to_jsonb(e) END FROM events e;
CREATE TABLE :twin.notes AS TABLE notes;
SELECT FROM lake.mirror('notes', :'test') m, lake.set_tiering(m, 'at', '90 days', transparent => true);
CALL lake.refresh_mirrors('notes');
SELECT hot_rows FROM lake.tier_counts('notes');
SELECT same(query) FROM unnest(ARRAY[
  $$SELECT doc ->> 'state', count(doc) FROM notes GROUP BY 1$$,
  $$SELECT id, doc -> 'code' FROM notes WHERE doc @> '{"tenant": 1}' AND id > 9$$,
  $$SELECT name, count(doc), max(doc ->> 'code') FROM tenants t LEFT JOIN notes n ON t.id = (doc ->> 'tenant')::int GROUP BY 1$$]) query;
DROP TABLE notes, notes_lake, :twin.notes;

-- Late rows, rows without a time, and changes that are still queued
CREATE PROCEDURE on_both(statement text) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format(statement, 'transparent');
  EXECUTE format(statement, 'transparent_twin');
END $$;
CALL on_both($$INSERT INTO %s.events (id, at) VALUES (41, ago(500)), (42, NULL), (43, '-infinity'), (44, ago(400))$$);
CALL on_both('UPDATE %s.events SET at = ago(300) WHERE id = 1');
CALL on_both('DELETE FROM %s.events WHERE id IN (2, 44)');

CREATE TABLE queries (query text);
INSERT INTO queries VALUES ('TABLE events'), ('TABLE parted'), ('SELECT FROM events'),
  ('SELECT e FROM events e'), ('SELECT to_jsonb(p) FROM parted p'),
  ('SELECT id FROM events e WHERE e IS NOT NULL'),
  ('SELECT t.id, e FROM tenants t LEFT JOIN events e ON e.tenant = t.id'),
  ('SELECT * FROM events FULL JOIN parted USING (id, tenant)'),
  ('SELECT * FROM events GROUP BY id'), ('SELECT count(*), sum(id), min(at) FROM events'),
  ('SELECT DISTINCT tenant FROM parted'), ('SELECT min(id) FROM events'),
  ('SELECT state, sum(amount), max(code) FROM events GROUP BY ROLLUP (state)'),
  ('SELECT id FROM events WHERE at IS NOT NULL ORDER BY at LIMIT 3'),
  ('SELECT id FROM events WHERE at IS NULL OR at = ''-infinity'''),
  ('SELECT id FROM events WHERE code = ''c33'' OR amount = 3'),
  ('SELECT id FROM events WHERE at >= current_date - 30'),
  ($$SELECT id FROM events WHERE date_trunc('day', at) = '2026-01-01 08:30'$$),
  ('SELECT id FROM parted WHERE extract(year FROM at) = 2025.5'),
  ('SELECT id FROM parted WHERE at < now() - interval ''150 days'''),
  ('SELECT (SELECT count(*) FROM events e WHERE e.tenant = t.id) FROM tenants t'),
  ('SELECT * FROM tenants t, LATERAL (SELECT min(at) FROM parted WHERE tenant = t.id) s'),
  ('SELECT id FROM events a WHERE NOT EXISTS (SELECT FROM events b WHERE b.id = a.id + 1)'),
  ('WITH RECURSIVE r AS (SELECT 15 AS id UNION SELECT e.id FROM r JOIN events e ON e.id = r.id + 1) TABLE r'),
  ('SELECT id FROM events UNION ALL SELECT id FROM parted'),
  ('INSERT INTO tenants SELECT id FROM events WHERE id > 3 RETURNING id');
SELECT query, same(query) FROM queries WHERE same(query) <> 'same';
CALL lake.refresh_mirrors('events');
SET lakefdw.enable_vectorized = off;
SELECT query, same(query) FROM queries WHERE same(query) <> 'same';
RESET lakefdw.enable_vectorized;
BEGIN;
SET LOCAL parallel_setup_cost = 0;
SET LOCAL parallel_tuple_cost = 0;
SET LOCAL min_parallel_table_scan_size = 0;
SELECT count(*), sum(id) FROM events;
SELECT count(*), sum(id) FROM events WHERE at > ago(30);
COMMIT;

-- The mirror alone has all rows, and is faster if no condition could use an index.
CREATE FUNCTION scans_source(query text) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
  plan jsonb;
BEGIN
  EXECUTE 'EXPLAIN (FORMAT JSON) ' || query INTO plan;
  RETURN plan @? '$.** ? (@."Relation Name" == "events")';
END $$;
SELECT scans_source('SELECT sum(id) FROM events'), scans_source('SELECT sum(id) FROM events WHERE id > 3'),
  scans_source('SELECT max(ctid) FROM events');

-- Views, functions of every kind, materialized views and cursors
CREATE VIEW total AS SELECT sum(id) FROM parted;
CREATE MATERIALIZED VIEW stored AS TABLE total;
CREATE FUNCTION inlined(low int = 0) RETURNS SETOF parted STABLE LANGUAGE sql AS 'SELECT * FROM parted WHERE id > low';
CREATE FUNCTION nested() RETURNS SETOF int STABLE BEGIN ATOMIC SELECT id FROM inlined(); END;
REFRESH MATERIALIZED VIEW stored;
SELECT (TABLE total), (TABLE stored), (SELECT sum(id) FROM inlined()), (SELECT sum(n) FROM nested() n);
PREPARE from_function AS SELECT count(*) FROM inlined();
EXECUTE from_function;
CREATE OR REPLACE FUNCTION inlined(low int = 0) RETURNS SETOF parted STABLE LANGUAGE sql AS 'SELECT * FROM parted WHERE id > 30';
EXECUTE from_function;
CREATE FUNCTION fenced() RETURNS SETOF parted STABLE LANGUAGE sql AS 'SELECT * FROM parted OFFSET 0';
SELECT try($$UPDATE tenants t SET name = 'x' FROM fenced() f WHERE f.id = t.id + 39 RETURNING (f).id, pg_typeof(f)$$);
CREATE FUNCTION from_id(low int) RETURNS SETOF parted STABLE LANGUAGE sql AS 'SELECT * FROM parted WHERE id >= low';
CREATE FUNCTION depth(n int) RETURNS SETOF int STABLE LANGUAGE sql
  AS 'SELECT CASE WHEN n > 0 THEN (SELECT x FROM depth(n - 1) x) ELSE 0 END';
CREATE FUNCTION reading_depth(n int) RETURNS SETOF int STABLE LANGUAGE sql
  AS 'SELECT CASE WHEN n > 0 THEN (SELECT x FROM reading_depth(n - 1) x) ELSE (SELECT max(id) FROM parted) END';
SELECT try('SELECT * FROM depth(3)'), try('SELECT * FROM reading_depth(3)');
-- The planner could inline the inner call once it has simplified the argument.
CREATE FUNCTION from_first(low int) RETURNS SETOF parted STABLE LANGUAGE sql
  AS 'SELECT * FROM from_id(coalesce(low, (SELECT min(id) FROM tenants)))';
SELECT count(*) FROM (VALUES (1)) v (low), from_first(low);
-- The arguments of a call in a branch that does not run are not evaluated.
SELECT CASE WHEN key ~ '^\d+$' THEN (SELECT count(*) FROM from_id(key::int)) END FROM (VALUES ('x')) v (key);
SELECT CASE WHEN false THEN (SELECT count(*) FROM depth(1 / 0)) END;
-- Imitating the check of a foreign key does not change what a view sees.
SELECT fk."sum" FROM total fk /* pk ON ( pk." */;
BEGIN;
DECLARE c SCROLL CURSOR FOR SELECT id FROM parted WHERE id IN (1, 40);
FETCH ALL FROM c;
FETCH BACKWARD 2 FROM c;
COMMIT;

-- lake.tier_counts() applies to the source and to its mirror.
SELECT * FROM unnest('{events, parted, parted_lake}'::regclass[]) t, lake.tier_counts(t);
SELECT lake.tier_counts('tenants');

-- System columns and samples
SELECT tableoid::regclass, ctid FROM parted WHERE id = 1;
SELECT ctid FROM parted WHERE id = 40;
SELECT count(*) FROM events TABLESAMPLE SYSTEM (100);

-- The first rows in the order of an index come from that, and from the mirror.
BEGIN;
SET LOCAL enable_seqscan = off;
SELECT same(format('SELECT id FROM parted ORDER BY id %s', tail))
FROM unnest('{LIMIT 3, DESC LIMIT 3, LIMIT 4 OFFSET 18, DESC LIMIT 4 OFFSET 18, LIMIT 0, LIMIT NULL}'::text[]) tail;
SELECT try('EXPLAIN (COSTS OFF) SELECT * FROM parted ORDER BY id LIMIT 3') ~ 'Limit.*Append.*Limit.*Index';
ROLLBACK;

-- The settings that select a version do not apply.
SET lakefdw.as_of = '2001-01-01';
SELECT count(*) FROM parted;
RESET lakefdw.as_of;

-- A condition on recent times does not need the lake, even in a generic plan.  Nor do the newest rows.
CREATE INDEX ON events (at);
PREPARE since (timestamptz) AS SELECT count(*) FROM events WHERE at >= $1;
SET plan_cache_mode = force_generic_plan;
EXECUTE since (ago(1000));
\setenv HERE :here
\! mv "$HERE" "$HERE.away"
\c
SET search_path = transparent;
SET timezone = 'UTC';
SET plan_cache_mode = force_generic_plan;
PREPARE since (timestamptz) AS SELECT count(*) FROM events WHERE at >= $1;
EXECUTE since (ago(30));
SELECT try('EXECUTE since (ago(1000))') ~ '^ERROR', try('SELECT id FROM events WHERE id = 39') ~ '^ERROR';
SELECT try('SELECT id FROM parted ORDER BY id DESC LIMIT 2') ~ '^ERROR', try('SELECT id FROM events ORDER BY at DESC LIMIT 2');
SELECT try('SELECT count(*) FROM events WHERE at > (SELECT ago(30))'),
  try('SELECT count(*) FROM events WHERE at > (SELECT ago(1000))') ~ '^ERROR';
SELECT try($$SELECT count(*) FROM parted WHERE at BETWEEN now() - interval '9 days' AND now()$$);
SELECT try($$UPDATE events SET amount = 0 WHERE at::date = current_date - 3 RETURNING id$$);
BEGIN;
SELECT * FROM lake.set_tiering('events', transparent => false);
SELECT id FROM events WHERE id = 3;
ROLLBACK;
\! mv "$HERE.away" "$HERE"
\c
SET search_path = transparent;
SET client_min_messages = error;

-- Only the source's privileges count.
CREATE ROLE regress_transparent_tenant;
CREATE ROLE regress_transparent_owner;
GRANT USAGE ON SCHEMA transparent TO PUBLIC;
GRANT SELECT ON tenants, total TO PUBLIC;
GRANT SELECT (id, tenant, code) ON events TO regress_transparent_tenant;
GRANT SELECT ON parted_lake TO regress_transparent_tenant;
SET ROLE regress_transparent_tenant;
SELECT try('SELECT count(id) FROM events'), try('SELECT amount FROM events'), try('SELECT e FROM events e'),
  try('SELECT count(*) FROM events_lake'), try('SELECT count(*) FROM parted'), try('TABLE total');
SELECT try($$SELECT * FROM lake.tier_counts('events')$$), try($$SELECT * FROM lake.tier_counts('parted')$$);
RESET ROLE;

-- Policies apply to cold rows before any other condition.
ALTER TABLE events ENABLE ROW LEVEL SECURITY;
CREATE POLICY own ON events USING (tenant = current_setting('app.tenant')::int);
CREATE POLICY named ON events AS RESTRICTIVE
  USING (EXISTS (SELECT FROM tenants t WHERE t.id = events.tenant AND to_jsonb(events) ->> 'state' = 'new'));
CREATE FUNCTION peek(id int) RETURNS boolean COST 0.001 LANGUAGE plpgsql AS $$
BEGIN
  ASSERT id % 6 = 4, id;
  RETURN true;
END $$;
SET app.tenant = 1;
SET ROLE regress_transparent_tenant;
SELECT string_agg(id::text, ' ' ORDER BY id) FROM events WHERE peek(id);
SELECT * FROM lake.tier_counts('events');

-- A policy's condition on the tenant is pushed down to the lake, where it can skip files.
CREATE FUNCTION pg_temp.pushed_filter(query text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  plan jsonb;
BEGIN
  EXECUTE 'EXPLAIN (FORMAT JSON) ' || query INTO plan;
  RETURN jsonb_path_query_first(plan, '$.**."Pushed Filter"');
END $$;
SELECT pg_temp.pushed_filter('SELECT id FROM events') ~ 'tenant = 1';
RESET ROLE;
GRANT SELECT ON events_lake TO regress_transparent_tenant;
-- A new owner needs the access to the server that the former one had.
CREATE USER MAPPING FOR CURRENT_USER SERVER transparent;
ALTER TABLE events OWNER TO regress_transparent_owner;
GRANT USAGE ON FOREIGN SERVER transparent TO regress_transparent_owner;
ALTER TABLE events OWNER TO regress_transparent_owner;
CREATE USER MAPPING FOR regress_transparent_owner SERVER transparent;
ALTER TABLE events OWNER TO regress_transparent_owner, FORCE ROW LEVEL SECURITY;
SET ROLE regress_transparent_owner;
SELECT count(*) FROM events;
SET ROLE regress_transparent_tenant;
SELECT count(*) FROM events_lake;
RESET ROLE;

-- DDL is followed, and cached plans follow the choice.
ALTER TABLE parted ADD note text DEFAULT 'x';
ALTER TABLE parted RENAME at TO day;
SELECT note, count(day) FROM parted GROUP BY 1;
PREPARE counted AS SELECT count(*) FROM parted;
EXECUTE counted;
SELECT * FROM lake.set_tiering('parted', transparent => false);
EXECUTE counted;
SELECT * FROM lake.set_tiering('parted', transparent => true);
SELECT * FROM lake.set_tiering('parted', keep_local => '91 days');
EXECUTE counted;

-- Nothing may take the cold rows away unnoticed.
SELECT lake.drop_mirror('parted');
DROP TABLE parted_lake;
ALTER FOREIGN TABLE parted_lake OPTIONS (DROP transparent);
ALTER TABLE parted DROP CONSTRAINT parted_pkey;
CREATE TABLE parent (LIKE parted) PARTITION BY LIST (id);
ALTER TABLE parent ATTACH PARTITION parted DEFAULT;
CREATE TABLE ancestor (id int);
ALTER TABLE events INHERIT ancestor;
CREATE TABLE child PARTITION OF parent (PRIMARY KEY (id)) DEFAULT;
CREATE TABLE keyless (day date);
SELECT FROM unnest('{child, keyless}'::regclass[]) t, lake.mirror(t, 'transparent');
SELECT lake.set_tiering('child', 'day');
SELECT lake.set_tiering('keyless', 'day');
SELECT lake.attach_mirror('keyless', 'keyless_lake', 'day', '-infinity');
SELECT lake.set_tiering('child', 'day', transparent => false);
SELECT lake.attach_mirror('keyless', 'keyless_lake', 'day', '-infinity', transparent => false);

-- A new policy is transparent by default, and an existing one keeps its choice.
CREATE TABLE usual (id int PRIMARY KEY, day date);
INSERT INTO usual VALUES (1, '2020-01-01'), (2, current_date);
SELECT FROM lake.mirror('usual', 'transparent') m, lake.set_tiering(m, 'day', '1 day');
CALL lake.refresh_mirrors('usual');
\set counts 'SELECT count(*), (lake.tier_counts(''usual'')).hot_rows FROM usual;'
:counts
SELECT FROM lake.set_tiering('usual', transparent => false);
SELECT FROM lake.set_tiering('usual', 'day', '2 days');
SELECT lake.attach_mirror('usual', 'usual_lake', 'day', '2021-01-01 UTC', transparent => NULL);
:counts
SELECT lake.drop_mirror('usual');
SELECT lake.attach_mirror('usual', 'usual_lake', 'day', '2021-01-01 UTC');
:counts

-- Without transparency, each key gets a warning.
SET client_min_messages = warning;
CREATE TABLE chosen (id int PRIMARY KEY, day date, code text UNIQUE, tenant int REFERENCES tenants);
SELECT FROM lake.mirror('chosen', 'transparent');
SELECT lake.set_tiering('chosen', 'day', '1 day', transparent => false);
SELECT lake.set_tiering('chosen', keep_local => '2 days');

-- That includes the keys that only a partition has, but not its copies of the parent's.
CREATE TABLE split (id int, day date, code text, tenant int REFERENCES tenants, payer int, PRIMARY KEY (id, day))
  PARTITION BY RANGE (day);
CREATE TABLE split_rest PARTITION OF split (UNIQUE (code), FOREIGN KEY (payer) REFERENCES tenants) DEFAULT;
SELECT FROM lake.mirror('split', 'transparent');
SELECT lake.set_tiering('split', 'day', '1 day');
SELECT lake.set_tiering('split', 'day', '1 day', transparent => false);

-- The library must be preloaded.
\c -reuse-previous=on "options='-c session_preload_libraries='"
SET search_path = transparent;
SET client_min_messages = error;
SELECT lake.set_tiering('chosen', transparent => true);
SELECT lake.stop_tiering('chosen');
SELECT lake.set_tiering('chosen', 'day');
SELECT lake.set_tiering('chosen', 'day', transparent => false);

SELECT lake.stop_tiering('parted');
SELECT count(*), (SELECT count(*) FROM parted_new), (SELECT transparent FROM lake.mirrors WHERE source = 'parted'::regclass) FROM parted;

-- This drops the transparent table events together with its mirror.
DROP OWNED BY regress_transparent_owner, regress_transparent_tenant;
DROP SCHEMA transparent, transparent_twin CASCADE;
DROP ROLE regress_transparent_owner, regress_transparent_tenant;

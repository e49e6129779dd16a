-- The unique indexes and new constraints of a transparent table cover its cold rows.
\getenv srcdir PG_ABS_SRCDIR
\set test transparent_keys
\set ECHO none
\i :srcdir/sql/include/transparent.psql
\set ECHO all

CREATE TABLE users (id bigint PRIMARY KEY, at date, email varchar(40), is_active boolean, team int,
  state state, seat int, handle text GENERATED ALWAYS AS (split_part(email, '@', 1)) STORED UNIQUE,
  UNIQUE NULLS NOT DISTINCT (team, state), UNIQUE (seat) DEFERRABLE INITIALLY DEFERRED);
CREATE UNIQUE INDEX users_email ON users (lower(email)) WHERE is_active;
INSERT INTO users
SELECT i, ago(i * 5 - 12), 'U' || i || '@x', i % 2 = 0, i, CASE WHEN i < 35 THEN 'new'::state END, i
FROM generate_series(1, 40) i;
CREATE TABLE transparent_keys_twin.users (LIKE users INCLUDING ALL);
INSERT INTO transparent_keys_twin.users SELECT id, at, email, is_active, team, state, seat FROM users;
SELECT FROM lake.mirror('users', 'transparent_keys') m, lake.set_tiering(m, 'at', '90 days');
CALL lake.refresh_mirrors('users');
SELECT * FROM lake.tier_counts('users');

-- Each statement has the same result or error as on the twin.
CREATE TABLE statements (n serial, statement text);
INSERT INTO statements (statement) VALUES
  ($$INSERT INTO users (id, at, team) VALUES (50, now(), 50) RETURNING id$$),
  ($$INSERT INTO users (id, at, team) VALUES (30, now(), 50) RETURNING id$$),
  ($$INSERT INTO users (id, at, team) VALUES (30, ago(138), 50) RETURNING id$$),
  ($$INSERT INTO users (id, team) SELECT i, i + 100 FROM generate_series(40, 400) i RETURNING id$$),
  ($$INSERT INTO users (id, team, email, is_active) VALUES (50, 50, 'u30@X', true) RETURNING id$$),
  ($$INSERT INTO users (id, team, email, is_active) VALUES (50, 50, 'u31@X', true) RETURNING id$$),
  ($$INSERT INTO users (id, team, email, is_active) VALUES (50, 50, 'u30@X', false) RETURNING id$$),
  ($$INSERT INTO users (id, team, email) VALUES (50, 50, 'U30@y') RETURNING id$$),
  ($$INSERT INTO users (id, team) VALUES (50, 36) RETURNING id$$),
  ($$INSERT INTO users (id, team, state) VALUES (50, 30, 'new') RETURNING id$$),
  ($$INSERT INTO users (id, team, state) VALUES (50, 36, 'new'), (51, 30, 'paid') RETURNING id$$),
  ($$UPDATE users SET id = 30 WHERE id = 1 RETURNING id$$),
  ($$UPDATE users SET id = 30 WHERE id = 31 RETURNING id$$),
  ($$UPDATE users SET at = at - 1 WHERE id = 31 RETURNING id$$),
  ($$UPDATE users SET id = id + 100 RETURNING id$$),
  ($$UPDATE users SET email = 'u30@x', is_active = true WHERE id = 31 RETURNING id$$),
  ($$WITH d AS (DELETE FROM users WHERE id = 30 RETURNING id, team) INSERT INTO users (id, team) TABLE d RETURNING id$$),
  ($$INSERT INTO users (id, team) VALUES (30, 50), (50, 51) ON CONFLICT (id) DO NOTHING RETURNING id$$),
  ($$INSERT INTO users (id) VALUES (30) ON CONFLICT (id) DO UPDATE SET team = users.team + 100 RETURNING id, team, users$$),
  ($$INSERT INTO users (id) VALUES (30), (30) ON CONFLICT (id) DO UPDATE SET is_active = false RETURNING id$$),
  ($$INSERT INTO users (id, email) VALUES (50, 'U31@y') ON CONFLICT (handle) DO UPDATE SET email = excluded.email RETURNING id$$),
  ($$INSERT INTO users (id, email, is_active) VALUES (50, 'u30@X', true)
     ON CONFLICT (lower(email)) WHERE is_active DO UPDATE SET is_active = false RETURNING id$$),
  ($$INSERT INTO users (id, team) VALUES (50, 36) ON CONFLICT (id) DO NOTHING RETURNING id$$),
  ($$INSERT INTO users (id, team) SELECT id, 0 FROM users ON CONFLICT (id) DO UPDATE SET team = -users.id RETURNING team$$),
  ($$WITH i AS (INSERT INTO users (id) VALUES (30) ON CONFLICT (id) DO UPDATE SET team = 0 RETURNING seat) TABLE i$$);
SELECT n, left(try(statement), 12), same(statement) FROM statements ORDER BY n;
INSERT INTO users (id, team) VALUES (30, 50);
INSERT INTO users (id, at, team) VALUES (30, ago(138), 50);
COPY users (id, team) FROM stdin;
50	50
30	51
\.

-- A deferred key can be given to another row before the cold one gives it up.
BEGIN;
UPDATE users SET seat = 30 WHERE id = 1;
UPDATE users SET seat = 1 WHERE id = 30;
COMMIT;
UPDATE users SET seat = 31 WHERE id = 1;
BEGIN;
UPDATE users SET seat = 31 WHERE id = 1;
UPDATE users SET is_active = is_active WHERE id = 31;
COMMIT;

-- A deferrable key that is not deferred is checked earlier.
BEGIN;
UPDATE users SET seat = 31 WHERE id = 1;
SET CONSTRAINTS ALL IMMEDIATE;
ROLLBACK;
BEGIN;
ALTER TABLE events ADD CONSTRAINT one_code UNIQUE (code) DEFERRABLE;
SELECT try($$UPDATE events SET code = 'c40' WHERE id = 1 RETURNING id$$);
SET CONSTRAINTS one_code DEFERRED;
UPDATE events SET code = 'c40' WHERE id = 1 RETURNING id;
COMMIT;

-- The summary follows the rows that change and are evicted again, and a key that is freed.
UPDATE users SET id = 70 WHERE id = 32;
INSERT INTO users (id, at, team) VALUES (71, ago(500), 71);
CALL lake.refresh_mirrors('users');
SELECT id, try(format('INSERT INTO users (id, team) VALUES (%s, 99) RETURNING id', id)),
  try(format('SELECT team FROM users WHERE id = %s', id))
FROM unnest('{32, 70, 71}'::int[]) id;

-- It follows a change of the values, and a key that was absent during an eviction.
ALTER TABLE users ALTER team TYPE int USING team + 1000;
SELECT try('INSERT INTO users (id, team) VALUES (50, 1036) RETURNING id');
DROP INDEX users_email;
INSERT INTO users (id, at, team, email, is_active) VALUES (72, ago(500), 72, 'late@x', true);
CALL lake.refresh_mirrors('users');
CREATE UNIQUE INDEX users_email ON users (lower(email)) WHERE is_active;
SELECT try($$INSERT INTO users (id, team, email, is_active) VALUES (50, 50, 'LATE@x', true) RETURNING id$$);
CALL lake.refresh_mirrors('users');

-- It does not survive a change through the mirror while its key is absent.
CREATE UNIQUE INDEX events_code ON events (code);
CALL lake.refresh_mirrors('events');
BEGIN;
DROP INDEX events_code;
UPDATE events_lake SET code = 'd38' WHERE id = 38;
CREATE UNIQUE INDEX events_code ON events (code);
COMMIT;
SELECT id FROM events WHERE code = 'd38';
DROP INDEX events_code;

-- A key's expression runs only for the rows that its index has.
CREATE UNIQUE INDEX events_ratio ON events ((1000 / (id - 30)::numeric)) WHERE id <> 30;
CREATE UNIQUE INDEX ON parted_new (id, (1000 / (id - 30)));
CALL lake.refresh_mirrors('events');
CALL lake.refresh_mirrors('parted');
SELECT try('INSERT INTO events (id) VALUES (31) ON CONFLICT DO NOTHING RETURNING id');
DROP INDEX events_ratio;

-- The ON clause of MERGE does not filter its source.
BEGIN;
MERGE INTO tenants t USING events e ON e.tenant = 3 AND t.id = e.id WHEN NOT MATCHED THEN INSERT VALUES (e.id + 100);
SELECT count(*) FROM tenants WHERE id > 100;
ROLLBACK;

-- Another writer's commit makes it untrusted, until it has been built again.
CREATE FOREIGN TABLE engine () SERVER transparent_keys OPTIONS (namespace 'transparent_keys', table 'users_lake');
INSERT INTO engine (id, at, team) VALUES (80, ago(400), 80);
\set engines_row 'SELECT try($$SELECT team FROM users WHERE id = 80$$), try($$INSERT INTO users (id) VALUES (80) RETURNING id$$);'
:engines_row
CALL lake.refresh_mirrors('users');
:engines_row

-- Work on hot rows does not need the lake, also after a compaction and a change through the mirror.
UPDATE events_lake SET code = 'changed' WHERE id = 40;
SELECT FROM lake.rewrite_data_files('users_lake', options => '{"rewrite-all": "true"}');
INSERT INTO tenants VALUES (4, 'new');
\setenv HERE :here
\! mv "$HERE" "$HERE.away"
\c
SET search_path = transparent_keys;
SET client_min_messages = error;
SET plan_cache_mode = force_generic_plan;
PREPARE find (int2) AS SELECT code FROM events WHERE id = $1;
SELECT left(try(statement), 11), statement FROM unnest(ARRAY[
  $$INSERT INTO users (id, at, team, email, is_active) VALUES (50, now(), 50, 'new@x', true) RETURNING id$$,
  $$INSERT INTO users (id, at, team) VALUES (1, now(), 50) ON CONFLICT (id) DO UPDATE SET team = 50 RETURNING id$$,
  $$UPDATE users SET email = 'other@x' WHERE id = 2 RETURNING id$$,
  $$SELECT id FROM users WHERE handle = 'U2' FOR UPDATE$$,
  $$SELECT id FROM users WHERE state = 'new' AND 1002 = team$$,
  $$DELETE FROM events WHERE id = 2 RETURNING id$$,
  $$DELETE FROM tenants WHERE id = 4 RETURNING id$$,
  $$EXECUTE find (2)$$]) statement;
SELECT try('EXECUTE find (39)') ~ '^ERROR', try('INSERT INTO users (id, team) VALUES (39, 50) RETURNING id') ~ '^ERROR';
\! mv "$HERE.away" "$HERE"
\c
SET search_path = transparent_keys;
SET client_min_messages = error;

-- The error does not show the key to a role that is subject to policies.
CREATE ROLE regress_transparent_keys;
GRANT USAGE ON SCHEMA transparent_keys TO PUBLIC;
GRANT SELECT, INSERT, UPDATE ON events TO regress_transparent_keys;
ALTER TABLE events ENABLE ROW LEVEL SECURITY;
CREATE POLICY own ON events USING (tenant = 1);
SET ROLE regress_transparent_keys;
INSERT INTO events (id, tenant) VALUES (39, 1);
INSERT INTO events (id, tenant) VALUES (39, 1) ON CONFLICT (id) DO UPDATE SET tenant = 1 RETURNING code;
RESET ROLE;

-- New constraints are verified on the cold rows.
UPDATE events SET code = 'c39' WHERE id = 1;
CREATE UNIQUE INDEX ON events (code);
CREATE UNIQUE INDEX CONCURRENTLY events_code ON events (upper(code));
SELECT indisvalid FROM pg_index WHERE indexrelid = 'events_code'::regclass;
REINDEX INDEX CONCURRENTLY events_code;
REINDEX TABLE events;
REINDEX TABLE users;
DROP INDEX events_code;
REINDEX TABLE events;
ALTER TABLE events ADD UNIQUE (code, state), ADD UNIQUE NULLS NOT DISTINCT (amount);
CREATE UNIQUE INDEX ON events (code) WHERE id > 1;
CREATE UNIQUE INDEX ON parted_old (tenant);
CREATE UNIQUE INDEX ON parted_old (amount);
INSERT INTO parted VALUES (99, '2001-01-01', 0, 30);
ALTER TABLE events ADD CHECK (id < 40);
ALTER TABLE events ADD CONSTRAINT small CHECK (id < 40) NOT VALID;
ALTER TABLE events VALIDATE CONSTRAINT small;
DELETE FROM events WHERE id = 40;
ALTER TABLE events VALIDATE CONSTRAINT small;
ALTER TABLE parted_new ADD CHECK (id <= 20);
ALTER TABLE parted_old ADD CHECK (id <= 20);
BEGIN;
DROP TABLE parted_old;
CREATE TABLE parted_old (LIKE parted, CHECK (id < 30));
ALTER TABLE parted ATTACH PARTITION parted_old FOR VALUES FROM (MINVALUE) TO (current_date - 90);
ROLLBACK;

-- What cannot be enforced is refused.
CREATE FUNCTION folded(text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN lower($1); END';
CREATE UNIQUE INDEX ON users (folded(handle));
ALTER TABLE users ADD EXCLUDE (seat WITH =);

-- With another column, such an expression is enforced.
CREATE UNIQUE INDEX users_folded ON users (is_active, folded(email));
CALL lake.refresh_mirrors('users');
INSERT INTO users (id, team, email, is_active) VALUES (50, 50, 'u31@X', false);

-- A row whose values are stored out of line can be changed by the statement that recalls it.
CREATE TABLE long (id int PRIMARY KEY, at date, body text);
ALTER TABLE long ALTER body SET STORAGE EXTERNAL;
INSERT INTO long SELECT n, ago(200), repeat('x', 10000) FROM generate_series(1, 4) n;
SELECT FROM lake.mirror('long', 'transparent_keys') m, lake.set_tiering(m, 'at', '90 days');
CALL lake.refresh_mirrors('long');
DELETE FROM long WHERE id = 1 RETURNING length(body);
UPDATE long SET body = body || 'y' WHERE id = 2;
INSERT INTO long VALUES (3) ON CONFLICT (id) DO UPDATE SET body = 'short';
SELECT id, length(body) FROM long ORDER BY id;

-- A trigger can delete the cold row that a new one replaces.
CREATE FUNCTION replace_row() RETURNS trigger LANGUAGE plpgsql
  AS 'BEGIN DELETE FROM long WHERE id = NEW.id AND id = 4; RETURN NEW; END';
CREATE TRIGGER replace_row BEFORE INSERT ON long FOR EACH ROW EXECUTE FUNCTION replace_row();
CALL lake.refresh_mirrors('long');
INSERT INTO long VALUES (4, ago(200), 'new'), (3, ago(200), 'new');
INSERT INTO long VALUES (4, ago(200), 'new');
SELECT id, length(body) FROM long ORDER BY id;

-- A new constraint of a domain is verified on the cold rows.
CREATE DOMAIN rating AS int;
ALTER TABLE long ADD rating rating DEFAULT 5;
CALL lake.refresh_mirrors('long');
ALTER DOMAIN rating ADD CHECK (VALUE < 5);
ALTER DOMAIN rating ADD CHECK (VALUE <= 5);

-- The summary has many pages, and gets more rows later.
CREATE TABLE many (id uuid PRIMARY KEY, at date);
SELECT FROM lake.mirror('many', 'transparent_keys') m, lake.set_tiering(m, 'at', '90 days');
INSERT INTO many SELECT md5(n::text)::uuid, ago(200) FROM generate_series(1, 3000) n;
CALL lake.refresh_mirrors('many');
INSERT INTO many SELECT md5(n::text)::uuid, ago(100 + n % 200) FROM generate_series(3001, 5000) n;
CALL lake.refresh_mirrors('many');
SELECT count(*) > 15, sum(length(fingerprints)) < 5 * 5000 + 1000 FROM lake_private.key_summaries WHERE target = 'many_lake'::regclass;
CREATE FUNCTION has(key uuid) RETURNS boolean LANGUAGE plpgsql AS 'BEGIN RETURN EXISTS (SELECT FROM many WHERE id = key); END';
SELECT count(*) FROM generate_series(1, 6000, 10) n WHERE has(md5(n::text)::uuid);
DROP TABLE many;
SELECT count(*) FROM lake_private.key_summaries WHERE target = 'many_lake'::regclass;

-- ON CONFLICT finds a cold row by the index of one partition, whose columns are in another order.
CREATE TABLE visits (id int, at date, code text, PRIMARY KEY (id, at)) PARTITION BY RANGE (at);
CREATE TABLE visits_all (code text UNIQUE, at date NOT NULL, id int NOT NULL);
ALTER TABLE visits ATTACH PARTITION visits_all FOR VALUES FROM ('1990-01-01') TO (MAXVALUE);
INSERT INTO visits SELECT i, '2000-01-01'::date + i % 2, 'v' || i FROM generate_series(1, 3000) i;
SELECT FROM lake.mirror('visits', 'transparent_keys') m, lake.set_tiering(m, 'at', '90 days');
CALL lake.refresh_mirrors('visits');
INSERT INTO visits VALUES (0, '2999-01-01', 'v1'), (0, '2999-01-01', 'v0') ON CONFLICT DO NOTHING RETURNING code;
SELECT * FROM lake.tier_counts('visits');

-- A bulk upsert reads the lake once for a batch, and recalls only the rows that it collides with.
CREATE TABLE stock (shelf int, item int, at date DEFAULT '2000-01-01', code text, n serial, PRIMARY KEY (shelf, item));
CREATE UNIQUE INDEX ON stock (lower(code));
INSERT INTO stock (shelf, item, code) SELECT i / 50, i % 50, 'S' || i FROM generate_series(0, 2999) i;
SELECT FROM lake.mirror('stock', 'transparent_keys') m, lake.set_tiering(m, 'at', '90 days');
CALL lake.refresh_mirrors('stock');
BEGIN;
SET LOCAL work_mem = '64kB';
INSERT INTO stock (shelf, item, code) SELECT i / 50, i % 50, 's' || i FROM generate_series(0, 3999, 3) i
ON CONFLICT (shelf, item) DO UPDATE SET n = -1;
SELECT count(*) FILTER (WHERE n = -1), count(*), (SELECT cold_rows FROM lake.tier_counts('stock')) FROM stock;
-- Each scan that recalls rows uses a command ID.
INSERT INTO stock (shelf, item) VALUES (-1, -1) RETURNING cmin::text::int < 100;
ROLLBACK;

-- A table with duplicates or orphans among its cold rows does not become transparent.
INSERT INTO tenants VALUES (7, 'seven');
CREATE TABLE archive (id int PRIMARY KEY, at date, tenant int REFERENCES tenants);
INSERT INTO archive VALUES (1, '2000-01-01', 1), (2, '2000-01-01', 7), (3, '2000-01-01', 1);
SELECT FROM lake.mirror('archive', 'transparent_keys') m, lake.set_tiering(m, 'at', '90 days', transparent => false);
CALL lake.refresh_mirrors('archive');
INSERT INTO archive VALUES (1, '2999-01-01', 1);
DELETE FROM tenants WHERE id = 7;
SELECT FROM lake.set_tiering('archive', transparent => true);
DELETE FROM archive_lake WHERE id = 1 AND at = '2000-01-01';
SELECT FROM lake.set_tiering('archive', transparent => true);
DELETE FROM archive_lake WHERE id = 2;
SELECT FROM lake.set_tiering('archive', transparent => true);

-- Those of a table that is transparent already are reported until they have been removed.
CREATE VIEW reported AS SELECT substring(last_error FROM '^existing.*') FROM lake.mirrors WHERE source = 'archive'::regclass;
CREATE FOREIGN TABLE other_engine (id int, at date, tenant int) SERVER transparent_keys OPTIONS ("table" 'archive_lake');
INSERT INTO other_engine VALUES (1, '1999-01-01', 1), (4, '1999-01-01', 7);
CALL lake.refresh_mirrors('archive');
TABLE reported;
SELECT id, at FROM archive ORDER BY 1, 2;
DELETE FROM archive_lake WHERE id = 1 AND at = '1999-01-01';
CALL lake.refresh_mirrors('archive');
TABLE reported;
DELETE FROM archive WHERE id = 4;
CALL lake.refresh_mirrors('archive');
TABLE reported;

-- A key that has not been verified is not trusted: a recall of one duplicate does not hide the other.
CREATE TABLE badges (id int, at date, tenant int UNIQUE REFERENCES tenants, PRIMARY KEY (id, at));
INSERT INTO tenants VALUES (8, 'eight');
INSERT INTO badges VALUES (1, '2000-01-01', 8);
SELECT FROM lake.mirror('badges', 'transparent_keys') m, lake.set_tiering(m, 'at', '90 days');
CALL lake.refresh_mirrors('badges');
ALTER FOREIGN TABLE other_engine OPTIONS (SET "table" 'badges_lake');
INSERT INTO other_engine VALUES (2, '1999-01-01', 8);
SELECT try($$WITH b AS (DELETE FROM badges WHERE id = 1) DELETE FROM tenants WHERE id = 8 RETURNING id$$);
BEGIN;
DELETE FROM badges WHERE id = 1;
SELECT try('DELETE FROM tenants WHERE id = 8 RETURNING id');
ROLLBACK;

-- Nor is one that the worker cannot verify.
DELETE FROM badges_lake WHERE id = 2;
CREATE FUNCTION last_digit(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN n % 10; END';
CREATE UNIQUE INDEX ON badges (at, last_digit(id));
INSERT INTO other_engine VALUES (11, '2000-01-01', NULL);
CALL lake.refresh_mirrors('badges');
SELECT id FROM badges WHERE at = '2000-01-01' AND last_digit(id) = 1 ORDER BY id;
SELECT try($$INSERT INTO badges VALUES (21, '2000-01-01', NULL) RETURNING id$$);

DROP SCHEMA transparent_keys, transparent_keys_twin CASCADE;
DROP ROLE regress_transparent_keys;

-- Foreign keys to a transparent table cover its cold rows.
\getenv srcdir PG_ABS_SRCDIR
\set test transparent_referenced
\set ECHO none
\i :srcdir/sql/include/transparent.psql
\set ECHO all

-- A row can refer to a cold one.
CREATE TABLE notes (event int, part int, part_at date);
INSERT INTO notes VALUES (38, 38, ago(178));
ALTER TABLE notes ADD FOREIGN KEY (event) REFERENCES events ON DELETE CASCADE,
  ADD FOREIGN KEY (part, part_at) REFERENCES parted;
INSERT INTO notes VALUES (37, 37, ago(173));
INSERT INTO notes VALUES (41);
CALL lake.refresh_mirrors('events');
CALL lake.refresh_mirrors('parted');
SELECT * FROM lake.tier_counts('events');
SELECT try('DELETE FROM parted WHERE id = 37 RETURNING id'), try('UPDATE events SET id = 99 WHERE id = 37 RETURNING id');
DELETE FROM events WHERE id = 37;
SELECT event FROM notes;

-- A deleted key can be given to another row, and a recall that was rolled back leaves the row cold.
BEGIN;
SAVEPOINT before;
DELETE FROM events WHERE id = 36;
SELECT try('INSERT INTO notes VALUES (36) RETURNING event');
ROLLBACK TO before;
INSERT INTO notes VALUES (36);
WITH gone AS (DELETE FROM parted WHERE id = 38 RETURNING *) INSERT INTO parted TABLE gone;
SELECT try('DELETE FROM parted WHERE id = 38 RETURNING id');
ROLLBACK;

-- A referenced column can be converted, if the rows that refer to it still match.
ALTER TABLE events ALTER id TYPE bigint USING id + 100;
ALTER TABLE events ALTER id TYPE bigint;

-- A cascade follows a chain of cold rows, and no row can refer to one that it has deleted.
CREATE TABLE posts (id int PRIMARY KEY, at date, parent int REFERENCES posts ON DELETE CASCADE, quoted int REFERENCES posts);
INSERT INTO posts SELECT i, ago(200 - i * 10), nullif(i - 1, 0) FROM generate_series(1, 15) i;
INSERT INTO posts VALUES (20, ago(300), NULL, 3);
SELECT FROM lake.mirror('posts', 'transparent_referenced') m, lake.set_tiering(m, 'at', '90 days');
CALL lake.refresh_mirrors('posts');
SELECT try('DELETE FROM posts WHERE id = 3 RETURNING id'),
  try('WITH d AS (DELETE FROM posts WHERE id = 20) INSERT INTO posts VALUES (30, now(), 20) RETURNING id');
ALTER TABLE posts ALTER id TYPE bigint, ALTER parent TYPE bigint;
DELETE FROM posts WHERE id = 5;
SELECT array_agg(id ORDER BY id) FROM posts;
SELECT lake.stop_tiering('posts') >= 0;
SELECT * FROM lake.tier_counts('posts');

-- COPY, a deferred key, SET DEFAULT and keys of other types find a cold row too.
CREATE TABLE names (code varchar(9), state state, id int PRIMARY KEY, at date, UNIQUE (state, code));
INSERT INTO names SELECT 'n' || i, 'paid', i, ago(200) FROM generate_series(1, 9) i;
SELECT FROM lake.mirror('names', 'transparent_referenced') m, lake.set_tiering(m, 'at', '90 days');
CALL lake.refresh_mirrors('names');
CREATE TABLE uses (id bigint DEFAULT 9 REFERENCES names ON DELETE SET DEFAULT, code text, state state,
  FOREIGN KEY (code, state) REFERENCES names (code, state) DEFERRABLE INITIALLY DEFERRED);
COPY uses FROM stdin (FORMAT csv);
1,n2,paid
3,,
\.
BEGIN ISOLATION LEVEL REPEATABLE READ;
INSERT INTO uses VALUES (4, 'n5', 'paid');
COMMIT;
INSERT INTO uses VALUES (4, 'n6', 'new');
DELETE FROM names WHERE id = 3;
SELECT * FROM uses ORDER BY id;
SELECT * FROM lake.tier_counts('names');

-- Nothing may delete the rows behind the key's back.
DELETE FROM events_lake WHERE id = 38;
SELECT FROM lake.set_tiering('events', keep_lake => '100 days');
CREATE TABLE on_partition (id int, at date, FOREIGN KEY (id, at) REFERENCES parted_old);

DROP SCHEMA transparent_referenced, transparent_referenced_twin CASCADE;

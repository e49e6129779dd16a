-- The foreign keys of a transparent table cover its cold rows.
\getenv srcdir PG_ABS_SRCDIR
\set test transparent_references
\set ECHO none
\i :srcdir/sql/include/transparent.psql
\set ECHO all

-- Each action reaches the cold rows that refer to a row.
CREATE FUNCTION act(action text, statement text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('ALTER TABLE events ADD FOREIGN KEY (amount) REFERENCES prices ON DELETE %1$s ON UPDATE %1$s', action);
  EXECUTE statement;
  RAISE '%', (SELECT count(*) || ' ' || coalesce(string_agg(coalesce(amount::text, 'null'), '') FILTER (WHERE id = 39), 'gone')
              FROM events);
EXCEPTION WHEN OTHERS THEN
  RETURN CASE SQLSTATE WHEN 'P0001' THEN SQLERRM ELSE 'ERROR ' || left(SQLSTATE, 2) END;
END $$;
CREATE TABLE prices (amount numeric PRIMARY KEY);
INSERT INTO prices SELECT generate_series(0, 40);
ALTER TABLE events ALTER amount SET DEFAULT 0;
SELECT action, act(action, 'DELETE FROM prices WHERE amount = 39'), act(action, 'UPDATE prices SET amount = 99 WHERE amount = 39')
FROM unnest('{NO ACTION, RESTRICT, CASCADE, SET NULL, SET DEFAULT}'::text[]) action;
BEGIN;
DELETE FROM events WHERE tenant IN (1, 2);
DELETE FROM tenants WHERE id IN (1, 2);
SELECT count(*), max(tenant) FROM parted;
ROLLBACK;

-- An update that keeps a reference does not check it again, and so leaves no trigger pending.
BEGIN;
DELETE FROM prices WHERE amount > 36;
ALTER TABLE events ADD FOREIGN KEY (amount) REFERENCES prices INITIALLY DEFERRED NOT VALID;
UPDATE events SET code = 'updated' WHERE id = 40;
SELECT FROM events WHERE id = 39 FOR UPDATE;
UPDATE events SET code = 'locked' WHERE id = 39;
INSERT INTO events (id) VALUES (38) ON CONFLICT (id) DO UPDATE SET code = 'upserted';
ALTER TABLE events ADD note text;
UPDATE events SET amount = 99 WHERE id = 37;
COMMIT;

-- A new foreign key is verified on the cold rows.
DELETE FROM prices WHERE amount = 39;
ALTER TABLE events ADD FOREIGN KEY (amount) REFERENCES prices;
ALTER TABLE parted ADD FOREIGN KEY (amount) REFERENCES prices;
ALTER TABLE events ADD CONSTRAINT price FOREIGN KEY (amount) REFERENCES prices NOT VALID;
ALTER TABLE events VALIDATE CONSTRAINT price;

-- So is one whose referenced column is converted.
ALTER TABLE tenants ALTER id TYPE bigint;
BEGIN;
DELETE FROM events WHERE tenant = 2 AND id <= 20;
DELETE FROM parted WHERE tenant = 2 AND id <= 20;
ALTER TABLE tenants ALTER id TYPE int USING CASE id WHEN 2 THEN 20 ELSE id END;
ROLLBACK;
ALTER TABLE events ADD owner int DEFAULT 1 REFERENCES tenants;
ALTER TABLE parted_old ADD FOREIGN KEY (tenant) REFERENCES tenants;

-- A partition that only cold rows refer to cannot be detached.
CREATE TABLE numbers (id int PRIMARY KEY) PARTITION BY RANGE (id);
CREATE TABLE low_numbers PARTITION OF numbers FOR VALUES FROM (0) TO (30);
CREATE TABLE high_numbers PARTITION OF numbers DEFAULT;
INSERT INTO numbers SELECT generate_series(1, 40);
ALTER TABLE events ADD FOREIGN KEY (id) REFERENCES numbers;
\set VERBOSITY sqlstate
ALTER TABLE numbers DETACH PARTITION high_numbers;
\set VERBOSITY default

DROP SCHEMA transparent_references, transparent_references_twin CASCADE;

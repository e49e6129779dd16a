-- Transparent tables with the statements and columns that PostgreSQL 17 and 18 have added.
SELECT :SERVER_VERSION_NUM < 180000 AS is_older \gset
\if :is_older
\quit
\endif
\getenv srcdir PG_ABS_SRCDIR
\set test transparent_versions
\set ECHO none
\i :srcdir/sql/include/transparent.psql
\set ECHO all
CREATE VIEW paid AS SELECT * FROM events WHERE state = 'paid';

-- Each statement has the twin's result for a hot row and for a cold one.
CREATE TABLE statements (n serial, statement text);
INSERT INTO statements (statement) VALUES
  ('UPDATE events SET amount = 0 WHERE id = %s RETURNING old.amount, new.amount, old, new'),
  ('DELETE FROM parted WHERE id = %s RETURNING WITH (OLD AS o) o.*, new.id'),
  ('UPDATE events SET amount = 0 WHERE id = %s RETURNING (SELECT sum(id) FROM events e WHERE e.amount > old.amount)'),
  ('MERGE INTO events e USING (VALUES (%s), (50)) s (id) ON e.id = s.id WHEN MATCHED THEN DELETE
    WHEN NOT MATCHED THEN INSERT (id) VALUES (s.id) RETURNING merge_action(), old.id, new.id'),
  ('WITH m AS (MERGE INTO parted p USING (VALUES (%s)) s (id) ON p.id = s.id WHEN MATCHED THEN DELETE RETURNING p.id) TABLE m'),
  ('MERGE INTO events e USING events s ON e.id = s.id - 1 AND e.id = %s WHEN MATCHED THEN UPDATE SET code = s.code RETURNING e.*'),
  ('MERGE INTO events e USING (VALUES (1)) s (id) ON e.id = s.id
    WHEN NOT MATCHED BY SOURCE AND e.id = %s THEN DELETE RETURNING e.id'),
  ('MERGE INTO parted p USING (SELECT WHERE false) s ON true
    WHEN NOT MATCHED BY SOURCE AND p.id IN (SELECT id FROM events WHERE id = %s) THEN UPDATE SET amount = 0 RETURNING p.id'),
  ('MERGE INTO events e USING (VALUES (%s)) s (id) ON e.id = s.id WHEN MATCHED THEN DELETE
    WHEN NOT MATCHED BY SOURCE THEN DO NOTHING RETURNING e.id'),
  ('MERGE INTO events e USING parted s ON e.id = s.id AND s.id < 3 WHEN MATCHED THEN UPDATE SET amount = 0
    WHEN NOT MATCHED BY SOURCE AND e.id = %s THEN DELETE RETURNING merge_action(), e.id, s');
SELECT n, same(format(statement, 3)) AS hot, same(format(statement, 39)) AS cold FROM statements ORDER BY n;

-- Without a condition, WHEN NOT MATCHED BY SOURCE reaches every cold row.
SELECT try('MERGE INTO events e USING (VALUES (1)) s (id) ON e.id = s.id WHEN NOT MATCHED BY SOURCE THEN DELETE RETURNING e.id');

-- MERGE into a view reaches only the view's rows.
SELECT id, try(format('MERGE INTO paid p USING (VALUES (%s)) s (id) ON p.id = s.id WHEN MATCHED THEN DELETE RETURNING p.id', id)),
  try(format('MERGE INTO paid p USING (SELECT) s ON false WHEN NOT MATCHED BY SOURCE AND p.id = %s THEN DELETE RETURNING p.id', id))
FROM unnest('{3, 39, 40}'::int[]) id;

-- A virtual generated column has values in rows that were cold before it was added, and in later ones.
ALTER TABLE events ADD doubled int GENERATED ALWAYS AS (id * 2) VIRTUAL;
ALTER TABLE transparent_versions_twin.events ADD doubled int GENERATED ALWAYS AS (id * 2) VIRTUAL;
INSERT INTO events (id, at) VALUES (41, ago(500));
INSERT INTO transparent_versions_twin.events (id, at) VALUES (41, ago(500));
CREATE VIEW results AS
SELECT same('TABLE events') AS columns, same('SELECT e FROM events e') AS whole_rows,
  same('SELECT t.id, e.doubled, e FROM tenants t LEFT JOIN events e ON e.doubled = t.id * 26') AS outer_join,
  same('UPDATE events SET id = 99 WHERE doubled = 6 RETURNING old.doubled, new.doubled') AS hot,
  try('DELETE FROM events WHERE doubled = 78 RETURNING id') AS cold;
TABLE results;
CALL lake.refresh_mirrors('events');
TABLE results;
ALTER TABLE events ALTER doubled SET EXPRESSION AS (id + 39);
ALTER TABLE transparent_versions_twin.events ALTER doubled SET EXPRESSION AS (id + 39);
SELECT columns, whole_rows, outer_join, cold FROM results;

-- A policy may use it.
CREATE ROLE regress_transparent_reader;
GRANT USAGE ON SCHEMA transparent_versions TO PUBLIC;
GRANT SELECT, DELETE ON events TO regress_transparent_reader;
ALTER TABLE events ENABLE ROW LEVEL SECURITY;
CREATE POLICY own ON events USING (doubled IN (42, 78));
SET ROLE regress_transparent_reader;
SELECT try('SELECT id FROM events'), try('DELETE FROM events WHERE id <> 39 RETURNING id'),
  try('DELETE FROM events RETURNING id'),
  try('MERGE INTO events e USING (SELECT) s ON false WHEN NOT MATCHED BY SOURCE AND id <> 39 THEN DELETE RETURNING id');
RESET ROLE;

DROP SCHEMA transparent_versions, transparent_versions_twin CASCADE;
DROP ROLE regress_transparent_reader;

-- INSERT ... ON CONFLICT, compared with heap tables.  See also the test primary_keys.
\getenv work LAKE_WORK
\set here :work '/on_conflict'
CREATE SERVER oc FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'oc');
CREATE SCHEMA oc;
CREATE SCHEMA oc_heap;
SET search_path = oc;
SET client_min_messages = warning;

\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/keyed_twins.psql
\pset format unaligned
\pset tuples_only on

\echo == the conflict target
CALL twins('t', 'id int NOT NULL, n int CHECK (n < 100), s text DEFAULT ''d''', 'id');
SELECT twice('t', $$INSERT INTO t VALUES (1, 1), (2, 2)$$);
SELECT twice('t', $$INSERT INTO t VALUES (1, 5) ON CONFLICT (id) DO NOTHING$$);
SELECT twice('t', $$INSERT INTO t VALUES (1, 5) ON CONFLICT (id, id) WHERE n > 0 DO NOTHING$$);
SELECT twice('t', $$INSERT INTO t VALUES (1, 5) ON CONFLICT (n) DO NOTHING$$);
SELECT twice('t', $$INSERT INTO t VALUES (1, 5) ON CONFLICT (id, n) DO NOTHING$$);
SELECT twice('t', $$INSERT INTO t VALUES (1, 5) ON CONFLICT ((id + 1)) DO NOTHING$$);

\echo == DO NOTHING
SELECT twice('t', $$INSERT INTO t VALUES (3, 1), (1, 0), (3, 2), (4, 1) ON CONFLICT DO NOTHING RETURNING *$$);
SELECT twice('t', $$INSERT INTO t VALUES (1, 100) ON CONFLICT DO NOTHING$$);
SELECT twice('t', $$INSERT INTO t VALUES (2, 1), (NULL, 1) ON CONFLICT DO NOTHING$$);

\echo == DO UPDATE
SELECT twice('t', $$INSERT INTO t VALUES (1, 10), (5, 10) ON CONFLICT (id) DO UPDATE SET n = t.n + excluded.n RETURNING *$$);
SELECT twice('t', $$INSERT INTO t VALUES (2, 7, 'x') ON CONFLICT (id) DO UPDATE SET n = excluded.n, s = excluded.s$$);
SELECT twice('t', $$INSERT INTO t VALUES (2, 1) ON CONFLICT (id) DO UPDATE SET n = 8, s = t::text$$);
SELECT twice('t', $$INSERT INTO t VALUES (2, 1) ON CONFLICT (id) DO UPDATE SET (n, s) = (SELECT t.n + 1, excluded.s)$$);
SELECT twice('t', $$INSERT INTO t VALUES (1, 1), (1, 2) ON CONFLICT (id) DO UPDATE SET n = 0$$);
SELECT twice('t', $$INSERT INTO t VALUES (6, 1), (6, 2) ON CONFLICT (id) DO UPDATE SET n = 0$$);
SELECT twice('t', $$INSERT INTO t VALUES (1, 1), (1, 20), (2, 0) ON CONFLICT (id) DO UPDATE SET n = excluded.n WHERE excluded.n > t.n$$);
SELECT twice('t', $$INSERT INTO t VALUES (1) ON CONFLICT (id) DO UPDATE SET n = 100$$);
SELECT twice('t', $$INSERT INTO t VALUES (1) ON CONFLICT (id) DO UPDATE SET id = NULL$$);
SELECT twice('t', $$INSERT INTO t VALUES (1) ON CONFLICT (id) DO UPDATE SET id = excluded.id$$);
SELECT twice('t', $$INSERT INTO t VALUES (1) ON CONFLICT (id) DO UPDATE SET id = 2$$);
SELECT twice('t', $$INSERT INTO t VALUES (1, 1), (1, 2) ON CONFLICT (id) DO UPDATE SET id = 7 RETURNING *$$);
SELECT twice('t', $$INSERT INTO t VALUES (1, 1), (8, 2) ON CONFLICT (id) DO UPDATE SET id = 8$$);
SELECT twice('t', $$WITH i AS (INSERT INTO t VALUES (9) RETURNING id) INSERT INTO t TABLE i ON CONFLICT (id) DO UPDATE SET n = 1$$);
SELECT twice('t', $$WITH d AS (DELETE FROM t WHERE id = 2 RETURNING id) INSERT INTO t TABLE d ON CONFLICT (id) DO UPDATE SET n = 1$$);
SELECT twice('t', $$INSERT INTO t SELECT id + 1, 0 FROM t ON CONFLICT (id) DO UPDATE SET n = t.n + 1$$);
INSERT INTO t VALUES (1) ON CONFLICT (id) DO UPDATE SET s = t.xmin::text;
SELECT * FROM public.explain_lines('INSERT INTO t VALUES (1), (2), (50) ON CONFLICT (id) DO UPDATE SET n = 1',
                                   'ANALYZE, COSTS off, TIMING off, SUMMARY off') l WHERE l ~ 'onflict|Tuples';
INSERT INTO oc_heap.t VALUES (1), (2), (50) ON CONFLICT (id) DO UPDATE SET n = 1;

\echo == pending rows, savepoints and cursors
BEGIN;
SELECT twice('t', $$INSERT INTO t VALUES (1, 1), (60, 1) ON CONFLICT (id) DO UPDATE SET n = t.n + 1 RETURNING *$$);
DECLARE c CURSOR FOR SELECT n FROM t WHERE id = 60;
SAVEPOINT s;
SELECT twice('t', $$INSERT INTO t VALUES (1, 1), (60, 1) ON CONFLICT (id) DO UPDATE SET n = t.n + 1 RETURNING *$$);
FETCH c;
ROLLBACK TO s;
SELECT twice('t', $$DELETE FROM t WHERE id = 1$$);
SELECT twice('t', $$INSERT INTO t VALUES (1, 1), (60, 1) ON CONFLICT (id) DO UPDATE SET n = t.n + 5 RETURNING *$$);
COMMIT;

\echo == RETURNING OLD, where it exists
SELECT twice('t', 'INSERT INTO t VALUES (1), (70), (60) ON CONFLICT (id) DO UPDATE SET n = 6 RETURNING *' ||
                  CASE WHEN current_setting('server_version_num')::int >= 180000
                       THEN ', old.n AS before, old IS NULL AS added, new.n AS after' ELSE '' END) LIKE '(1,6,%';

\echo == views, and generated columns
CREATE VIEW v AS SELECT n, id FROM t WHERE n < 10 WITH CHECK OPTION;
CREATE VIEW oc_heap.v AS SELECT n, id FROM oc_heap.t WHERE n < 10 WITH CHECK OPTION;
SELECT twice('t', $$INSERT INTO v VALUES (3, 60) ON CONFLICT (id) DO UPDATE SET n = excluded.n RETURNING *$$);
SELECT twice('t', $$INSERT INTO v VALUES (3, 60) ON CONFLICT (id) DO UPDATE SET n = 10$$);
-- Recent minor releases refuse to update a row that the view hides.
SELECT twice('t', $$INSERT INTO t VALUES (61, 50)$$);
SELECT twice('t', $$INSERT INTO v VALUES (3, 61) ON CONFLICT (id) DO UPDATE SET n = 4$$) !~ 'DIFFERENT';
SELECT twice('t', $$INSERT INTO v VALUES (3, 60) ON CONFLICT (id) DO UPDATE SET n = 4$$);
SELECT twice('t', $$DELETE FROM t WHERE id = 61$$);
CALL twins('g', 'a int, id int NOT NULL GENERATED ALWAYS AS (a % 10) STORED,
                 b int GENERATED ALWAYS AS (a * 2) STORED', 'id', ', format_version ''3''');
SELECT twice('g', $$INSERT INTO g VALUES (1), (2)$$);
SELECT twice('g', $$INSERT INTO g VALUES (11), (3) ON CONFLICT (id) DO UPDATE SET a = excluded.a RETURNING *$$);
SELECT twice('g', $$INSERT INTO g VALUES (3) ON CONFLICT (id) DO UPDATE SET a = 2$$);

\echo == triggers
CALL twins('tr', 'id int NOT NULL, n int', 'id');
CREATE TABLE fired (step serial, schema name, event text);
CREATE FUNCTION watch() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO fired (schema, event)
        VALUES (TG_TABLE_SCHEMA, concat_ws(' ', TG_WHEN, TG_OP, TG_LEVEL, OLD, NEW));
    IF TG_LEVEL = 'ROW' AND TG_WHEN = 'BEFORE' AND TG_OP = 'INSERT' THEN
        NEW.id := abs(NEW.id);
        IF NEW.n = 77 THEN
            DELETE FROM tr WHERE id = NEW.id;
        END IF;
    END IF;
    RETURN CASE WHEN NEW.n = 99 THEN NULL ELSE NEW END;
END $$;
\set ECHO none
SELECT format('CREATE TRIGGER %I %s INSERT OR UPDATE ON %I.tr FOR EACH %s EXECUTE FUNCTION watch()',
              w || l, w, s, l)
FROM unnest('{oc,oc_heap}'::text[]) s, unnest('{BEFORE,AFTER}'::text[]) w,
     unnest('{ROW,STATEMENT}'::text[]) l \gexec
\set ECHO all
SELECT twice('tr', $$INSERT INTO tr VALUES (1, 0), (2, 0), (3, 98), (4, 0)$$);
SELECT twice('tr', $$INSERT INTO tr VALUES (5, 0), (-1, 0), (2, 77), (3, 0), (6, 99), (4, 0), (7, 0)
                     ON CONFLICT (id) DO UPDATE SET n = tr.n + 1 RETURNING *$$);
SELECT count(*), count(DISTINCT events)
FROM (SELECT string_agg(event, ',' ORDER BY step) AS events FROM fired GROUP BY schema) s;

\echo == a writable CTE that runs during DO UPDATE
CALL twins('lazy', 'id int NOT NULL, n int', 'id');
SELECT twice('lazy', 'INSERT INTO lazy VALUES (1), (2)');
SELECT twice('lazy', $$WITH i AS (INSERT INTO lazy VALUES (4, 4) ON CONFLICT DO NOTHING RETURNING n)
    INSERT INTO lazy VALUES (3), (1), (4) ON CONFLICT (id) DO UPDATE SET n = (TABLE i)$$);
SELECT twice('lazy', $$WITH d AS (DELETE FROM lazy WHERE id = 2 RETURNING id)
    INSERT INTO lazy VALUES (5), (1), (2) ON CONFLICT (id) DO UPDATE SET n = (TABLE d)$$);

\echo == volatile sources are not evaluated ahead
CALL twins('ahead', 'id int NOT NULL, n int', 'id');
CREATE FUNCTION next_id() RETURNS int LANGUAGE sql AS 'SELECT coalesce(max(id), 0) + 1 FROM ahead';
INSERT INTO ahead SELECT next_id() FROM generate_series(1, 3) ON CONFLICT DO NOTHING RETURNING id;
INSERT INTO ahead VALUES (next_id()), (next_id()) ON CONFLICT (id) DO UPDATE SET n = 0 RETURNING id;
INSERT INTO ahead SELECT (SELECT next_id() WHERE g > 0) FROM generate_series(1, 2) g ON CONFLICT DO NOTHING RETURNING id;
WITH s AS (SELECT next_id() FROM generate_series(1, 2)), i AS (INSERT INTO ahead TABLE s ON CONFLICT DO NOTHING RETURNING id) TABLE i;
CREATE SEQUENCE ids START 11;
ALTER TABLE ahead ALTER id SET DEFAULT nextval('ids');
INSERT INTO ahead (n) VALUES (0), (0) ON CONFLICT DO NOTHING RETURNING id, currval('ids');
CREATE FUNCTION set_n() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN NEW.n = currval('ids'); RETURN NEW; END$$;
CREATE TRIGGER set_n BEFORE INSERT ON ahead FOR EACH ROW EXECUTE FUNCTION set_n();
INSERT INTO ahead (n) VALUES (0), (0) ON CONFLICT DO NOTHING RETURNING *;

\echo == partitions
CREATE TABLE parent (n int, id int NOT NULL) PARTITION BY RANGE (id);
CALL twins('child', 'id int NOT NULL, n int', 'id');
ALTER TABLE parent ATTACH PARTITION child DEFAULT;
INSERT INTO parent VALUES (0, 1), (1, 1), (2, 2) ON CONFLICT DO NOTHING RETURNING *;
INSERT INTO parent VALUES (0, 2);

\echo == several windows, and rows that spill
SET lakefdw.write_memory = '1MB';
CALL twins('big', 'id int NOT NULL, s text', 'id');
SELECT twice('big', $$INSERT INTO big SELECT i, repeat('x', 300) FROM generate_series(1, 6000, 2) i$$);
SELECT twice('big', $$INSERT INTO big SELECT i * 7 % 9001, 'y' FROM generate_series(1, 9000) i
                      ON CONFLICT (id) DO UPDATE SET s = big.s || excluded.s$$);
SELECT twice('big', $$INSERT INTO big SELECT i % 20000, 'z' FROM generate_series(1, 30000) i ON CONFLICT DO NOTHING$$);
SELECT twice('big', $$INSERT INTO big SELECT i % 25000 FROM generate_series(1, 25001) i ON CONFLICT (id) DO UPDATE SET s = ''$$);

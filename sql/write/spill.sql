-- Pending rows spill to data files when they exceed lakefdw.write_memory.
-- Needs modify_random.
\getenv work LAKE_WORK
\set here :work '/spill'
\! mkdir -p "$LAKE_WORK/spill" && chmod a+rwX "$LAKE_WORK/spill"
CREATE SERVER spill_server FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here');
CREATE SCHEMA spill;
SET search_path = spill, rnd, public;
\set SHOW_CONTEXT never
SET lakefdw.write_memory = '1MB';
CREATE FOREIGN TABLE v2 (id bigint, n int, s text) SERVER spill_server OPTIONS (namespace 'spill', "table" 'v2', create_if_missing 'true',
    properties '{"write.delete.mode": "copy-on-write", "write.update.mode": "copy-on-write"}');
CREATE FOREIGN TABLE v2_merge (id bigint, n int, s text) SERVER spill_server OPTIONS (namespace 'spill', "table" 'v2_merge', create_if_missing 'true',
  properties '{"write.delete.mode": "merge-on-read", "write.update.mode": "merge-on-read"}');
CREATE FOREIGN TABLE v3 (id bigint, n int, s text) SERVER spill_server OPTIONS (namespace 'spill', "table" 'v3', create_if_missing 'true',
  format_version '3', partition_by 'bucket(3, id)', properties '{"write.delete.mode": "merge-on-read", "write.update.mode": "merge-on-read"}');
\echo == many commands share a data file
CREATE FUNCTION add(t text, first int, upto int, deletes boolean) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  FOR i IN first..upto LOOP
    EXECUTE format('INSERT INTO %I SELECT $1 * 100 + g, $1, repeat(''x'', 100) FROM generate_series(1, 100) g', t) USING i;
    IF deletes AND i % 5 = 0 THEN
      EXECUTE format('DELETE FROM %I WHERE id %% 100 = $1 %% 97 AND n > $1 - 5', t) USING i;
    END IF;
  END LOOP;
END $$;
BEGIN;
SELECT add('v2', 1, 200, false);
COMMIT;
SELECT count(*), sum(id), min(n), max(n) FROM v2;
SELECT record_count FROM lake.data_files('v2') ORDER BY 1;
BEGIN;
SELECT add('v3', 1, 200, true);
SELECT count(*), sum(id), sum(n) FROM v3;
COMMIT;
SELECT count(*), sum(id), sum(n) FROM v3;
\echo == exception blocks, some of which fail
DO $$
BEGIN
  FOR i IN 1..300 LOOP
    BEGIN
      PERFORM add('v2_merge', i, i, false);
      IF i % 3 = 0 THEN
        RAISE division_by_zero;
      END IF;
    EXCEPTION WHEN division_by_zero THEN
      NULL;
    END;
  END LOOP;
END $$;
SELECT count(*), sum(id), count(*) FILTER (WHERE n % 3 = 0) AS failed FROM v2_merge;
SELECT count(*) < 30 AS few_files FROM lake.data_files('v2_merge');
\echo == savepoints before and after a spill
BEGIN;
SELECT add('v2', 201, 300, false);
SAVEPOINT a;
SELECT add('v2', 301, 400, false);
SAVEPOINT b;
DELETE FROM v2 WHERE n BETWEEN 250 AND 350;
SELECT add('v2', 401, 500, false);
SELECT count(*), sum(n) FROM v2;
ROLLBACK TO b;
SELECT count(*), sum(n) FROM v2;
ROLLBACK TO a;
SELECT count(*), sum(n) FROM v2;
SELECT add('v2', 501, 600, false);
RELEASE a;
SELECT count(*), sum(n) FROM v2;
COMMIT;
SELECT count(*), sum(n) FROM v2;
\echo == TRUNCATE removes both spilled and in-memory rows
BEGIN;
SELECT add('v2', 1, 60, false);
TRUNCATE v2;
SELECT add('v2', 61, 200, false);
SELECT count(*), sum(n) FROM v2;
SAVEPOINT a;
TRUNCATE v2;
SELECT add('v2', 1, 50, false);
ROLLBACK TO a;
SELECT add('v2', 201, 250, false);
COMMIT;
SELECT count(*), sum(n) FROM v2;
\echo == a cursor keeps its snapshot while later commands spill
BEGIN;
SELECT add('v2', 251, 260, false);
DECLARE c CURSOR FOR SELECT count(*), sum(n) FROM v2;
DECLARE d CURSOR FOR SELECT n FROM v2 WHERE n > 250;
FETCH d;
SELECT add('v2', 261, 400, false);
FETCH c;
MOVE ALL d;
CLOSE d;
CLOSE c;
SELECT add('v2', 401, 500, false);
SELECT count(*), sum(n) FROM v2;
ROLLBACK;
\echo == a statement keeps its snapshot while nested commands spill
CREATE FUNCTION seen() RETURNS bigint LANGUAGE sql STABLE AS $$ SELECT count(*) FROM v2 $$;
BEGIN;
SELECT add('v2', 1, 5, false);
SELECT count(*) AS calls, max(n) FROM (SELECT add('v2', 6, 100, false), seen() AS n) s;
ROLLBACK;
BEGIN;
SELECT add('v2', 1, 30, false);
SELECT added, n - 19000 AS seen FROM (SELECT add('v2', 31, 31, false) AS added, seen() AS n) s;
ROLLBACK;
BEGIN;
SELECT add('v2', 1, 5, false);
SELECT add('v2', 6, 100, false), (SELECT count(*) FROM v2) - 19000 AS added;
ROLLBACK;
SELECT count(*), sum(n) FROM v2;
\echo == a failed write of rows from before a savepoint dooms the transaction
BEGIN;
SELECT add('v2', 251, 300, false);
SAVEPOINT a;
\! find "$LAKE_WORK/spill/spill/"v2-*/data -type f -exec chmod a-w {} +
\set VERBOSITY sqlstate
SELECT count(*) FROM v2;
ROLLBACK TO a;
\! find "$LAKE_WORK/spill/spill/"v2-*/data -type f -exec chmod u+w {} +
\set VERBOSITY default
SELECT count(*) FROM v2;
ROLLBACK TO a;
SELECT add('v2', 301, 302, false);
COMMIT;
SELECT count(*), sum(n) FROM v2;
\echo == random commands
INSERT INTO v2 SELECT g, g % 10, repeat('y', 300) FROM generate_series(100001, 100300) g;
TRUNCATE v2, v2_merge, v3;
INSERT INTO v2 SELECT g, g % 10, repeat('y', 300) FROM generate_series(1, 300) g;
INSERT INTO v2_merge SELECT * FROM v2;
INSERT INTO v3 SELECT * FROM v2;
SELECT setseed(0.4);
CALL compare('v2', 80, 'id', 'id + 3, n, s', 'n = n + 1', 's = s || ''z''', 'id = id + 100');
CALL compare('v2_merge', 80, 'id', 'id + 3, n, s', 'n = n + 1', 's = s || ''z''', 'id = id + 100');
CALL compare('v3', 80, 'id', 'id + 3, n, s', 'n = n + 1', 's = s || ''z''', 'id = id + 100');
\echo == updated rows keep their row ids if they change again after a spill
CREATE FOREIGN TABLE lineage (id bigint, s text) SERVER spill_server
  OPTIONS (namespace 'spill', "table" 'lineage', create_if_missing 'true', format_version '3');
INSERT INTO lineage SELECT g, repeat('y', 300) FROM generate_series(0, 4999) g;
ALTER TABLE lineage ADD _row_id bigint;
BEGIN;
UPDATE lineage SET s = s || 'a';
UPDATE lineage SET s = 'b' WHERE id = 1;
DELETE FROM lineage WHERE id = 2;
COMMIT;
SELECT count(*) FROM lineage WHERE _row_id = id;
\echo == also if an INSERT of the same statement has spilled first
WITH updated AS (UPDATE lineage SET s = 'c' WHERE id < 10)
INSERT INTO lineage (id, s) SELECT -g, repeat('y', 300) FROM generate_series(1, 5000) g;
SELECT count(*) FROM lineage WHERE _row_id = id;

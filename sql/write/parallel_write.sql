-- INSERT, CREATE TABLE AS and compaction with parallel workers and batches,
-- compared with heap tables.
CREATE SCHEMA parallel_write;
SET search_path = parallel_write;
\getenv work LAKE_WORK
\set warehouse :work '/parallel_write'
CREATE SERVER parallel_write FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'warehouse', catalog_name 'parallel_write');
SET lakefdw.default_server = parallel_write;
SET parallel_setup_cost = 0;
SET parallel_tuple_cost = 0;
SET min_parallel_table_scan_size = 0;
SET max_parallel_workers_per_gather = 2;
SET lakefdw.write_memory = '1MB';
\set VERBOSITY terse

CREATE FUNCTION shape(statement text) RETURNS SETOF text LANGUAGE sql AS $$
    SELECT l FROM public.explain_lines(statement) l WHERE l ~ '^Insert|->'
$$;
CREATE FUNCTION differences(a text, b text) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE result bigint;
BEGIN
    EXECUTE format('SELECT count(*) FROM ((%1$s EXCEPT ALL %2$s) UNION ALL (%2$s EXCEPT ALL %1$s)) d', a, b) INTO result;
    RETURN result;
END $$;
CREATE FUNCTION worker_files(regclass) RETURNS bigint LANGUAGE sql AS $$
    SELECT count(*) FROM lake.data_files($1) WHERE file_path ~ '-[0-9a-f]{16}-\d+-\d{5}\.parquet$'
$$;
CREATE FUNCTION files_on_disk(name text) RETURNS bigint LANGUAGE sql AS $$
    SELECT count(*) FROM pg_ls_dir((SELECT regexp_replace(metadata_location, '^file://|metadata/[^/]*$', '', 'g')
        FROM lake.tables('parallel_write') WHERE table_name = name) || 'data', true, false)
$$;

CREATE TABLE heap AS
SELECT i::bigint AS id, i % 3 AS k, CASE WHEN i % 7 > 0 THEN md5(i::text) END AS s, (i / 8.0)::numeric(12, 3) AS n,
    (i * 1e15 / 7)::numeric(30, 2) AS wide, date '2024-01-01' + i % 90 AS d, i / 3.0::float8 AS f, ARRAY[i, NULL] AS a
FROM generate_series(1, 20000) i;
ANALYZE heap;
CREATE TABLE source USING iceberg WITH ("write.parquet.row-group-size-bytes" = 50000) AS TABLE heap;
CREATE TABLE t (LIKE heap) USING iceberg;
SELECT differences('TABLE source', 'TABLE heap');

-- ---- plans ----
SELECT shape('INSERT INTO t TABLE heap');
SELECT shape('INSERT INTO t TABLE source');
-- Only EXPLAIN ANALYZE leaves the table.
SELECT shape('CREATE TABLE explained USING iceberg AS TABLE source');
SELECT to_regclass('explained'), count(*) FROM lake.tables('parallel_write') WHERE table_name = 'explained';
SELECT count(*) FROM public.explain_lines('CREATE TABLE explained USING iceberg AS TABLE source', 'ANALYZE') l
WHERE l ~ 'Rows Written: 20000';
SELECT differences('TABLE explained', 'TABLE heap');
-- These creations could not be undone reliably.
\set elsewhere :warehouse '/elsewhere'
EXPLAIN CREATE TABLE visible USING delta WITH (location = :'elsewhere') AS TABLE source;
BEGIN;
CREATE SERVER parallel_files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse :'elsewhere');
EXPLAIN CREATE TABLE visible USING iceberg WITH (server = parallel_files) AS TABLE source;
ROLLBACK;
-- The query can be parallel without the write.
SELECT shape('INSERT INTO t (id) SELECT sum(id) FROM source');
-- The workers also write the rows of a subquery that is planned by itself, but not after a LIMIT.
CREATE FUNCTION load(query text, OUT is_parallel bool, OUT differences bigint) LANGUAGE plpgsql AS $$
BEGIN
    SELECT bool_or(l ~ 'Parallel Custom Scan \(LakeWrite') INTO is_parallel
    FROM public.explain_lines('INSERT INTO t (id, s) ' || query, 'ANALYZE') l;
    differences := differences('SELECT id, s FROM t', '(' || replace(query, 'source', 'heap') || ')');
    TRUNCATE t;
END $$;
SELECT * FROM load('SELECT id, max(s) FROM source GROUP BY id');
SELECT * FROM load('SELECT DISTINCT id, s FROM source');
SELECT * FROM load('SELECT * FROM (SELECT rank() OVER (PARTITION BY d ORDER BY id) r, s FROM source) x WHERE r > 3');
SELECT * FROM load('SELECT id, s FROM source WHERE k = 1 UNION ALL SELECT -id, s FROM source WHERE k = 2');
SELECT * FROM load('SELECT id, s FROM source WHERE k = 1 UNION ALL
    SELECT -id, s FROM (SELECT * FROM source WHERE k = 2 UNION ALL SELECT * FROM source WHERE k = 3) x');
SELECT * FROM load('SELECT id, s FROM source WHERE k = 1 UNION ALL (SELECT id, s FROM source ORDER BY id LIMIT 9)');
CREATE SEQUENCE numbers;
SELECT shape('INSERT INTO t (id) SELECT nextval(''numbers'') FROM source');
SELECT shape('INSERT INTO t TABLE source RETURNING id');
BEGIN;
CREATE TRIGGER same BEFORE INSERT ON t FOR EACH STATEMENT EXECUTE FUNCTION suppress_redundant_updates_trigger();
SELECT shape('INSERT INTO t TABLE source');
ROLLBACK;
BEGIN;
CREATE FUNCTION unsafe(int) RETURNS bool LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN true; END';
ALTER TABLE t ADD CHECK (unsafe(k));
SELECT shape('INSERT INTO t TABLE source');
ROLLBACK;
-- A volatile function sees the rows that have been inserted so far.
CREATE TABLE seen (k int) USING iceberg;
CREATE FUNCTION is_new(int) RETURNS bool LANGUAGE plpgsql PARALLEL SAFE AS
    'BEGIN RETURN NOT EXISTS (SELECT FROM seen WHERE k = $1); END';
INSERT INTO seen SELECT k FROM heap WHERE id < 20 AND is_new(k);
SELECT count(*) FROM seen;
-- No label reveals what a domain calls.  This one starts a subtransaction.
CREATE FUNCTION is_integer(text) RETURNS bool LANGUAGE plpgsql IMMUTABLE AS
    'BEGIN RETURN $1::int IS NOT NULL; EXCEPTION WHEN others THEN RETURN false; END';
CREATE DOMAIN digits AS text CHECK (is_integer(VALUE));
CREATE TYPE wrapped AS (v digits[]);
INSERT INTO seen SELECT k FROM heap WHERE id < 20 AND format('({%s})', id)::wrapped IS NOT NULL;
SELECT count(*) FROM seen;
SET max_parallel_workers_per_gather = 0;
SELECT shape('INSERT INTO t TABLE source');
SELECT shape('INSERT INTO t TABLE heap');
SELECT shape('INSERT INTO t (s) SELECT id::text::digits FROM source');
INSERT INTO t SELECT id, k, upper(s), n * 2, wide + 1, d + 1, f, a FROM source WHERE k > 0;
SELECT differences('TABLE t', 'SELECT id, k, upper(s), n * 2, wide + 1, d + 1, f, a FROM heap WHERE k > 0');
SET max_parallel_workers_per_gather = 2;

-- ---- rows ----
-- This makes the workers do all of the writing.
SET parallel_leader_participation = off;
\set QUIET off
TRUNCATE t;
INSERT INTO t TABLE source;
INSERT INTO t TABLE heap;
INSERT INTO t TABLE t;
CREATE TABLE parts USING iceberg WITH (partition_by = 'k, truncate(1, s)', sort_by = 'd') AS TABLE source;
CREATE TABLE in_delta USING delta WITH (partition_by = 'k') AS TABLE source;
\set QUIET on
SELECT differences('TABLE t', 'SELECT heap.* FROM heap, generate_series(1, 4)'), worker_files('t') > 0 AS by_workers;
SELECT differences('TABLE parts', 'TABLE heap'), worker_files('parts') > 0 AS by_workers;
SELECT differences('TABLE in_delta', 'TABLE heap');
-- Partition values and bounds have come through.
SELECT differences($$SELECT * FROM parts WHERE k = 1 AND s > 'c' AND d < '2024-02-01'$$,
    $$SELECT * FROM heap WHERE k = 1 AND s > 'c' AND d < '2024-02-01'$$);
-- A small load writes one file.
CREATE TABLE small USING iceberg WITH (format_version = 3) AS SELECT * FROM heap WHERE id % 100 = 0;
SELECT differences('TABLE small', 'SELECT * FROM heap WHERE id % 100 = 0'), count(*) FROM lake.data_files('small');
SET max_parallel_workers = 0;
INSERT INTO small SELECT * FROM source WHERE id % 100 > 0;
RESET max_parallel_workers;
SELECT differences('TABLE small', 'TABLE heap'), worker_files('small');

-- ---- transactions ----
CREATE TABLE x (LIKE heap) USING iceberg;
BEGIN;
INSERT INTO x (id) VALUES (-1);
DECLARE earlier CURSOR FOR SELECT id FROM x;
SAVEPOINT s;
INSERT INTO x TABLE source;
SELECT count(*), files_on_disk('x') > 0 AS has_files FROM x;
ROLLBACK TO s;
SELECT count(*), files_on_disk('x') FROM x;
INSERT INTO x SELECT * FROM source WHERE id <= 15000;
FETCH ALL earlier;
CLOSE earlier;
ALTER TABLE x ADD extra int;
INSERT INTO x SELECT *, 5 FROM source;
DELETE FROM x WHERE k = 0;
-- Workers could not see those changes.
INSERT INTO x SELECT * FROM x WHERE k = 1;
COMMIT;
SELECT count(*), count(extra), worker_files('x') > 0 AS by_workers FROM x;
CREATE TABLE undone (LIKE heap) USING iceberg;
BEGIN;
INSERT INTO undone TABLE source;
ROLLBACK;
SELECT count(*), files_on_disk('undone') FROM undone;
-- Nor could a function that they call.
CREATE FUNCTION undone_rows(bigint) RETURNS bigint LANGUAGE plpgsql STABLE PARALLEL SAFE AS
    'BEGIN RETURN (SELECT count(*) FROM undone); END';
BEGIN;
INSERT INTO undone (id) VALUES (1);
SELECT undone_rows(id) FROM source WHERE id = 7;
INSERT INTO x (id) SELECT -10 - undone_rows(id) FROM source WHERE id = 7;
SELECT id FROM x WHERE id <= -10;
CREATE DOMAIN after_insert AS bigint CHECK (undone_rows(VALUE) = 1);
SELECT format('{%s}', id)::after_insert[] FROM source WHERE id = 7;
ROLLBACK;

-- ---- constraints ----
CREATE TABLE keyed (LIKE heap, PRIMARY KEY (id), CHECK (f < 6666)) USING iceberg;
ALTER TABLE keyed ALTER k SET NOT NULL;
INSERT INTO keyed TABLE source;
INSERT INTO keyed (id, k) SELECT id, nullif(id, 777) FROM source;
INSERT INTO keyed (id, k, s) SELECT id % 19999, k, s FROM source;
INSERT INTO keyed (id, k, d) SELECT id, k, CASE id WHEN 777 THEN date '5874897-12-31' END FROM source;
INSERT INTO keyed SELECT * FROM source WHERE f < 6666;
INSERT INTO keyed (id, k, s) SELECT id + 19996, k, s FROM source;
SELECT count(*) FROM keyed;
INSERT INTO t (id) SELECT 1 / (id - 19000) FROM source;
SELECT count(*) FROM t;

-- ---- compaction ----
DELETE FROM parts WHERE id % 5 = 0;
SET client_min_messages = debug1;
SET max_parallel_maintenance_workers = 1;
BEGIN;
SELECT added_data_files_count FROM lake.rewrite_data_files('parts', 'sort', 'id', '{"rewrite-all": true}');
RESET client_min_messages;
COMMIT;
SELECT differences('TABLE parts', 'SELECT * FROM heap WHERE id % 5 > 0');
-- One large group is divided.
SELECT added_data_files_count > 1 AS is_divided
FROM lake.rewrite_data_files('t', options => '{"rewrite-all": true, "target-file-size-bytes": 400000}');
SELECT differences('TABLE t', 'SELECT heap.* FROM heap, generate_series(1, 4)');

RESET ALL;
SET client_min_messages = warning;
DROP SCHEMA parallel_write CASCADE;
DROP SERVER parallel_write;

-- A parallel scan must work even if the hash tables of its processes, and
-- therefore their run-time filters, differ.
\getenv work LAKE_WORK
\set hosted :work '/parallel_filters_hosted'
\set file :work '/parallel_filters_file'
CREATE SERVER filters_hosted FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'hosted', catalog_name 'parallel_filters');
CREATE SERVER filters_file FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'file', catalog 'file');
CREATE SCHEMA parallel_filters;
SET search_path = parallel_filters;
CREATE FOREIGN TABLE facts (id int, part int) SERVER filters_hosted
  OPTIONS (namespace 'n', "table" 'facts', create_if_missing 'true', partition_by 'part');
CREATE FOREIGN TABLE names (id int, name text) SERVER filters_hosted
  OPTIONS (namespace 'n', "table" 'names', create_if_missing 'true');
CREATE FOREIGN TABLE wanted (name text) SERVER filters_file
  OPTIONS (namespace 'n', "table" 'wanted', create_if_missing 'true');
INSERT INTO facts SELECT g, g / 1000 FROM generate_series(0, 19999) g;
INSERT INTO names SELECT g, 'name ' || g FROM generate_series(0, 19999, 5) g;
INSERT INTO wanted SELECT 'name ' || g FROM generate_series(0, 79, 5) g;
CREATE TABLE local WITH (parallel_workers = 0) AS TABLE names;
ANALYZE facts, names, wanted, local;
SET parallel_setup_cost = 0;
SET parallel_tuple_cost = 0;
SET min_parallel_table_scan_size = 0;
SET enable_mergejoin = off;
SET enable_material = off;
SET join_collapse_limit = 1;

-- A volatile condition selects other rows in each process.
CREATE FUNCTION own_part() RETURNS int LANGUAGE plpgsql PARALLEL SAFE
  AS 'BEGIN RETURN pg_backend_pid() % 20; END';
SELECT count(*) <= 600 AS finished FROM facts JOIN local USING (id) WHERE local.id / 1000 = own_part();

-- In a rescan, the leader narrows "names" only by a Bloom filter, whose false
-- positives the new workers do not have.
RESET parallel_tuple_cost;
-- Sharing the scan of "names" would take temporary files.
SET seq_page_cost = 20;
\set query 'SELECT g, total FROM (VALUES (1), (2), (3)) v(g) LEFT JOIN (SELECT sum(id) AS total FROM facts JOIN names USING (id) WHERE name IN (TABLE wanted)) s ON g + random() < total'
SELECT substring(line FROM '[A-Z].*') AS node FROM public.explain_lines(:'query', 'COSTS off') line
WHERE line ~ 'Gather|Nested Loop|Join\)|Scan on [fnw]|Runtime Filter';
:query;

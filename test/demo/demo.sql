-- The demo.  It shows everything after this paragraph, and must not print more than 150 lines
-- in all.  :lake is a directory that holds test/data/demo.tar.gz, and :rows is the table's size.
\set ON_ERROR_STOP on
\set QUIET on
\pset footer off
\pset pager off
\set customers :lake '/demo/customers'
\set products :lake '/demo/products'
\set ECHO all
-- 1. Create an ordinary table with a year of orders.
CREATE TABLE orders (id bigint PRIMARY KEY, at timestamptz, customer int, product int, amount numeric(8,2));
INSERT INTO orders SELECT n, now() - interval '365 days' * (1 - n::float8 / :rows),
    random() * 9999, random() * 499, random() * 200 FROM generate_series(1, :rows) n;
VACUUM ANALYZE orders;
SELECT count(*) AS orders, pg_size_pretty(pg_table_size('orders')) AS size FROM orders;
-- 2. Mirror it into an Iceberg table.  The lake is a directory here, and usually a bucket.
CREATE EXTENSION lakefdw;
CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'lake');
SELECT lake.mirror('orders', options => '{"partition_by": "month(at)"}');
CALL lake.refresh_mirrors();  -- or wait for the background worker
SELECT count(*) AS orders, pg_size_pretty(lake.table_size('orders_lake')) AS size FROM orders_lake;
-- 3. Compare the speed.  The mirror has no lag, so it includes the order that has just arrived.
INSERT INTO orders VALUES (0, now(), 42, 1, 99999);
\timing on
SELECT customer, sum(amount) FROM orders GROUP BY customer ORDER BY 2 DESC LIMIT 2;
SELECT customer, sum(amount) FROM orders_lake GROUP BY customer ORDER BY 2 DESC LIMIT 2;
\timing off
--
-- 4. Keep 90 days in PostgreSQL, and older orders only in the lake.
CREATE INDEX ON orders (at);
SELECT lake.set_tiering('orders', 'at', keep_local => '90 days');
CALL lake.refresh_mirrors();
SELECT (SELECT count(*) FROM orders) AS in_postgresql, (SELECT count(*) FROM orders_lake) AS in_the_lake;
-- 5. Join the local table with a Delta Lake table and a Hudi table that Spark wrote.
CREATE FOREIGN TABLE customers () SERVER lake OPTIONS (format 'delta', location :'customers');
CREATE FOREIGN TABLE products () SERVER lake OPTIONS (format 'hudi', location :'products');
SELECT region, category, sum(amount) AS revenue
FROM orders JOIN customers c ON c.id = customer JOIN products p ON p.id = product
GROUP BY 1, 2 ORDER BY 3 DESC LIMIT 3;
-- 6. Load a table in the lake.  The second of three loads has cents instead of dollars.
CREATE TABLE sales (day date, product int, amount numeric(10,2)) USING iceberg;
INSERT INTO sales SELECT at, product, amount FROM orders_lake WHERE at::date < current_date - 2;
INSERT INTO sales SELECT at, product, amount * 100 FROM orders WHERE at::date = current_date - 2;
INSERT INTO sales SELECT at, product, amount FROM orders WHERE at::date = current_date - 1;
SELECT day, sum(amount) FROM sales WHERE day >= current_date - 3 GROUP BY day ORDER BY day;
-- 7. Find the commit that wrote the bad rows.
SELECT lake.history_graph('sales');
SELECT _commit_snapshot_id AS bad, count(*) FROM lake.changes(NULL::sales, NULL) c
WHERE (c."row").amount > 1000 GROUP BY 1 ORDER BY 2 DESC LIMIT 1 \gset
SELECT :bad AS bad_commit, :count AS suspicious_rows;
-- 8. Roll back only that commit, and check the result before COMMIT.  The later load stays.
BEGIN;
SELECT rows_removed FROM lake.revert_snapshot('sales', :bad);
SELECT day, sum(amount) FROM sales WHERE day >= current_date - 3 GROUP BY day ORDER BY day;
COMMIT;
-- 9. Try the corrected load on a clone, which copies no data.  Check it, and then merge it.
SELECT lake.clone_table('sales', 'trial');
INSERT INTO trial SELECT at, product, amount FROM orders WHERE at::date = current_date - 2;
SELECT (SELECT count(*) FROM sales) AS in_sales, (SELECT count(*) FROM trial) AS in_the_clone;
SELECT action, added_rows, conflicts FROM lake.merge_table('trial');

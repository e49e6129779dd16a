-- The demo.  It shows everything after this paragraph, and must not print more than 150 lines
-- in all.  :lake is a directory that holds test/data/demo.tar.gz, and :rows is the table's size.
\set ON_ERROR_STOP on
\set QUIET on
\pset footer off
\pset pager off
\set customers :lake '/demo/customers'
\set products :lake '/demo/products'
\set ECHO all
-- 1. Create an Iceberg table from a year of orders.  The lake is a directory, or usually a bucket.
CREATE EXTENSION lakefdw;
CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'lake');
CREATE TABLE orders (id bigint PRIMARY KEY, day date, customer int, product int, amount numeric(8,2));
INSERT INTO orders SELECT n, current_date - (365 - 365.0 * n / :rows)::int,
    random() * 9999, random() * 499, random() * 200 FROM generate_series(1, :rows) n;
CREATE TABLE sales USING iceberg AS SELECT * FROM orders WHERE day < current_date - 2;
--
-- 2. Join it with a local table, and with Delta Lake and Hudi tables that Spark wrote.
CREATE FOREIGN TABLE customers () SERVER lake OPTIONS (format 'delta', location :'customers');
CREATE FOREIGN TABLE products () SERVER lake OPTIONS (format 'hudi', location :'products');
CREATE TABLE promotions AS SELECT generate_series(1, 50) AS product;
SELECT region, category, sum(amount) AS revenue FROM sales JOIN promotions USING (product)
  JOIN customers c ON c.id = customer JOIN products p ON p.id = product
GROUP BY 1, 2 ORDER BY 3 DESC LIMIT 3;
-- 3. A night job turns dollars into cents, and empties an ordinary table.  Good work goes on.
CREATE SCHEMA shop;
ALTER TABLE sales ADD PRIMARY KEY (id);
ALTER TABLE sales SET SCHEMA shop;
CREATE TABLE shop.refunds (id int PRIMARY KEY);
SET search_path = public, shop;
INSERT INTO refunds VALUES (7);
SELECT lake.keep_history(lake.mirror('refunds'), '5 days') \gset
CREATE ROLE etl IN ROLE pg_read_all_data, pg_write_all_data;
SELECT now() AS evening \gset
SET SESSION AUTHORIZATION etl;
UPDATE sales SET amount = amount * 100 WHERE id <= 1000;
DELETE FROM refunds;
RESET SESSION AUTHORIZATION;
UPDATE sales SET customer = 1 WHERE id = 42;
INSERT INTO refunds VALUES (42);
--
-- 4. Look at the past.
SELECT (SELECT max(amount) FROM sales) AS now,
  (SELECT max(amount) FROM lake.at(NULL::sales, as_of => :'evening')) AS in_the_evening;
-- 5. Undo the job in both tables with one call.  The later work is kept, even in the same rows.
SELECT rel, rows_added, rows_removed, rows_combined
FROM lake.revert_schema('shop', since => :'evening', committed_by => 'etl') WHERE rows_added > 0;
SELECT max(amount), max(customer) FILTER (WHERE id = 42) AS customer_of_42,
  ARRAY(TABLE refunds ORDER BY id) AS refunds FROM sales;
SELECT lake.history_graph('sales');
-- 6. Try the next load on a clone, which copies no data.  Then merge it.
SELECT lake.clone_table('sales', 'trial');
INSERT INTO trial SELECT * FROM orders WHERE day = current_date - 2;
SELECT (SELECT count(*) FROM sales) AS in_sales, (SELECT count(*) FROM trial) AS in_the_clone;
SELECT action, rows_added, conflicts FROM lake.merge_table('trial');
-- 7. A mirror needs no loads.  It has no lag, so it includes the order that has just arrived.
SELECT lake.mirror('orders');
CALL lake.refresh_mirrors();  -- or wait for the background worker
VACUUM ANALYZE orders;
INSERT INTO orders VALUES (0, current_date, 42, 1, 99999);
\timing on
SELECT customer, sum(amount) FROM orders GROUP BY customer ORDER BY 2 DESC LIMIT 1;
SELECT customer, sum(amount) FROM orders_lake GROUP BY customer ORDER BY 2 DESC LIMIT 1;
\timing off
--
-- 8. Keep 90 days in PostgreSQL, and older orders only in the lake.  A view keeps its total.
CREATE INDEX ON orders (day);
CREATE VIEW revenue AS SELECT sum(amount) AS total FROM orders;
SELECT total, (lake.tier_counts('orders')).hot_rows AS rows_in_postgresql FROM revenue;
SELECT * FROM lake.set_tiering('orders', 'day', keep_local => '90 days', transparent => true);
CALL lake.refresh_mirrors();
SELECT total, (lake.tier_counts('orders')).hot_rows AS rows_in_postgresql FROM revenue;

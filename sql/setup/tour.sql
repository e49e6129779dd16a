-- A tour of the main features, in a database of its own
\getenv work LAKE_WORK
\set lake :work '/tour'
\set map 'file:///srv/lake=' :lake
\! mkdir -p "$LAKE_WORK/tour/hudi" && cd "$LAKE_DIR" && cp -r shop cases "$LAKE_WORK/tour" && cp -r hudi/event_time "$LAKE_WORK/tour/hudi"
\set home :DBNAME
CREATE DATABASE regress_tour;
\c regress_tour
SET timezone = 'UTC';
SET datestyle = iso;

-- Connect to a lake: a directory of Iceberg tables
CREATE EXTENSION lakefdw;
CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw
    OPTIONS (catalog 'file', warehouse :'lake', path_map :'map');
CREATE SCHEMA shop;
IMPORT FOREIGN SCHEMA shop FROM SERVER lake INTO shop;

-- Query it
SELECT status, count(*), sum(amount) FROM shop.orders GROUP BY status ORDER BY status;

-- Join it with a local table
CREATE TABLE customers (id int PRIMARY KEY, name text NOT NULL);
INSERT INTO customers VALUES (1, 'Ada'), (2, 'Boole'), (3, 'Codd'), (4, 'Date'),
    (5, 'Euler'), (6, 'Fagin'), (7, 'Gray');
SELECT c.name, count(*) AS orders, sum(o.amount) AS total
FROM shop.orders o JOIN customers c ON c.id = o.customer_id
WHERE o.ordered_at >= '2026-03-04' GROUP BY c.name ORDER BY total DESC LIMIT 3;

-- Deletes by other engines are applied: position deletes (Iceberg v2)
SELECT count(*) FILTER (WHERE status = 'returned' AND id % 3 = 0) AS deleted_rows_seen, count(*) AS orders FROM shop.orders;
-- ... and deletion vectors (Iceberg v3)
SELECT count(*), count(*) FILTER (WHERE id % 10 = 3) AS deleted_rows_seen FROM shop.events;

-- Schema evolution: Spark has renamed, widened, dropped and added columns
SELECT * FROM shop.products ORDER BY title;

-- Structs and maps are read as jsonb
SELECT id, kind, payload->>'page' AS page, labels FROM shop.events
WHERE id BETWEEN 20 AND 24 ORDER BY id;

-- Use PostgreSQL as the Iceberg catalog, which Spark and PyIceberg can share
CREATE SERVER hosted FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'lake', path_map :'map');
\set v3 'file:///srv/lake/shop/orders/metadata/v3.metadata.json'
SELECT FROM lake.register_table('hosted', 'shop.orders', :'v3');
CREATE SCHEMA hosted;
IMPORT FOREIGN SCHEMA shop FROM SERVER hosted INTO hosted;
SELECT namespace, table_name, table_type FROM lake.tables('hosted');

-- REPEATABLE READ keeps its snapshot while another session commits a new table version
BEGIN ISOLATION LEVEL REPEATABLE READ;
SELECT count(*) FROM hosted.orders;
\setenv move 'UPDATE lake.iceberg_tables SET metadata_location = replace(metadata_location, $$v3$$, $$v5$$)'
\! psql -Xq -d regress_tour -c "$move"
SELECT count(*) FROM hosted.orders;
SELECT rel, snapshot_id, scope FROM lake.pins();
COMMIT;
SELECT count(*) FROM hosted.orders;

-- History: list the snapshots, and when each became current
SELECT snapshot_id, operation, summary->>'total-records' AS records FROM lake.snapshots('hosted.orders');
SELECT made_current_at, snapshot_id, is_current_ancestor FROM lake.history('hosted.orders');

-- Time travel: join two versions to find the rows added since the first snapshot
SELECT snapshot_id AS first, made_current_at AS first_time
FROM lake.history('hosted.orders') ORDER BY made_current_at LIMIT 1 \gset
SELECT n.status, count(*) AS new_orders, sum(n.amount) AS amount
FROM hosted.orders n LEFT JOIN lake.at(NULL::hosted.orders, snapshot => :first) o USING (id)
WHERE o.id IS NULL GROUP BY n.status ORDER BY n.status;
-- ... or read all lake tables as of a point in time
SET lakefdw.as_of = :'first_time';
SELECT count(*) AS orders_then FROM hosted.orders;
RESET lakefdw.as_of;
SELECT count(*) AS orders_now FROM hosted.orders;

-- Create Iceberg tables, one of them partitioned by day
\set warehouse :lake '/warehouse'
\! mkdir -m 777 "$LAKE_WORK/tour/warehouse"
CREATE SERVER bank FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'warehouse');
CREATE SCHEMA bank;
SET lakefdw.default_server = bank;
CREATE TABLE bank.accounts (id bigint NOT NULL, owner text, balance numeric(12,2) NOT NULL CHECK (balance >= 0))
    USING iceberg WITH (format_version = 3, "write.update.mode" = 'merge-on-read');
CREATE TABLE bank.transfers (at timestamptz NOT NULL, source bigint, target bigint, amount numeric(12,2))
    USING iceberg WITH (partition_by = 'day(at)');
CREATE TABLE bank.audit (message text);
INSERT INTO bank.accounts SELECT id, name, 100 FROM customers;

-- Change two lake tables and a local table in one atomic transaction, with a savepoint
BEGIN;
UPDATE bank.accounts SET balance = balance - 30 WHERE id = 1;
UPDATE bank.accounts SET balance = balance + 30 WHERE id = 2;
INSERT INTO bank.transfers VALUES ('2026-06-01 12:00+00', 1, 2, 30);
INSERT INTO bank.audit VALUES ('1 pays 30 to 2');
SAVEPOINT second_thoughts;
DELETE FROM bank.accounts;
SELECT count(*) AS accounts_left FROM bank.accounts;
ROLLBACK TO second_thoughts;
SELECT count(*) AS accounts_left FROM bank.accounts;
\setenv others 'SELECT sum(balance) AS total_in_other_session, (SELECT count(*) FROM bank.transfers) AS transfers FROM bank.accounts WHERE id < 3'
\! psql -X -d regress_tour -c "$others"
COMMIT;
\! psql -X -d regress_tour -c "$others"
SELECT id, owner, balance FROM bank.accounts WHERE id < 3 ORDER BY id;
SELECT operation, summary->>'added-records' AS added, summary->>'added-dvs' AS deletion_vectors
FROM lake.snapshots('bank.accounts');

-- Conflicts are detected: another session updates the same row, so our COMMIT fails
BEGIN;
UPDATE bank.accounts SET balance = balance - 10 WHERE id = 3;
\setenv meanwhile 'UPDATE bank.accounts SET balance = 0 WHERE id = 3'
\! psql -Xq -d regress_tour -c "$meanwhile"
\set VERBOSITY sqlstate
COMMIT;
\set VERBOSITY default
SELECT id, balance FROM bank.accounts WHERE id = 3;

-- An incident: a backfill loads wrong prices, and the shop keeps writing afterwards
CREATE TABLE bank.prices (item int NOT NULL, price numeric(8,2) NOT NULL) USING iceberg;
INSERT INTO bank.prices VALUES (1, 10), (2, 20), (3, 30);
SET application_name = 'backfill';
INSERT INTO bank.prices VALUES (1, 1000), (2, 2000), (4, 4000);
SET application_name = 'shop';
INSERT INTO bank.prices VALUES (5, 50);
UPDATE bank.prices SET price = 33 WHERE item = 3;
RESET application_name;
SELECT operation, summary->>'lakefdw.application-name' AS job FROM lake.snapshots('bank.prices');
-- ... which rows did the backfill change, and what else would a rollback undo?
SELECT snapshot_id AS bad, parent_id AS before FROM lake.snapshots('bank.prices')
WHERE summary->>'lakefdw.application-name' = 'backfill' \gset
SELECT c._change_type, (c."row").* FROM lake.changes(NULL::bank.prices, :before, :bad) c;
SELECT operation, rows_added FROM lake.preview_rollback('bank.prices', :before);

-- Revert only the backfill, keeping the later INSERT and UPDATE, and check before COMMIT
BEGIN;
SELECT rows_removed, rows_added FROM lake.revert_snapshot('bank.prices', :bad);
SELECT * FROM bank.prices ORDER BY item;
COMMIT;

-- Write, audit, publish: redo the backfill on a branch, check it, and fast-forward main
SELECT name FROM lake.create_branch('bank.prices', 'audit');
SET lakefdw.branch = 'audit';
INSERT INTO bank.prices VALUES (4, 40);
SELECT max(price) AS highest, count(*) = count(DISTINCT item) AS unique_items FROM bank.prices;
RESET lakefdw.branch;
SELECT count(*) AS rows_on_main FROM bank.prices;
SELECT FROM lake.fast_forward('bank.prices', 'main', 'audit');
SELECT lake.drop_branch('bank.prices', 'audit');
SELECT operation, summary->>'lakefdw.application-name' AS job FROM lake.snapshots('bank.prices');

-- Expire old snapshots, and delete the files that no reader still needs
SELECT deleted_data_files_count AS data_files, deleted_manifest_files_count AS manifests, cardinality(expired_snapshot_ids) AS snapshots
FROM lake.expire_snapshots('bank.prices', older_than => now());
SET lakefdw.deletion_delay = 0;  -- by default files are kept for eight days, so that backups stay usable
SELECT FROM lake.process_deletions('bank');
SELECT count(*) FROM lake.deletion_queue;
SELECT * FROM bank.prices ORDER BY item;

-- Join an Iceberg, a Delta Lake, a Hudi and a local table in one query
\set delta :warehouse '/discounts'
\set hudi :lake '/hudi/event_time'
CREATE FOREIGN TABLE discounts (customer_id int NOT NULL, percent int) SERVER bank
    OPTIONS (format 'delta', location :'delta', create_if_missing 'true');
INSERT INTO discounts VALUES (1, 5), (2, 10), (4, 15);
CREATE FOREIGN TABLE visits (id int, note text) SERVER lake OPTIONS (format 'hudi', location :'hudi');
CREATE VIEW invoices AS
SELECT c.name, v.note AS last_visit, d.percent AS discount, round(sum(o.amount) * (100 - d.percent) / 100, 2) AS due
FROM shop.orders o JOIN discounts d USING (customer_id)
    JOIN visits v ON v.id = o.customer_id JOIN customers c ON c.id = o.customer_id
GROUP BY c.name, v.note, d.percent ORDER BY c.name;
SELECT * FROM invoices;

-- Roll back a bad load of the Delta table
UPDATE discounts SET percent = percent * 100;
SELECT * FROM invoices;
SELECT * FROM lake.rollback_to_snapshot('discounts', 1);
SELECT * FROM invoices;
SELECT snapshot_id AS version, summary->>'delta.operation' AS operation FROM lake.snapshots('discounts');

-- Unsupported data, such as an ORC file, raises an error instead of being skipped
CREATE SCHEMA cases;
IMPORT FOREIGN SCHEMA cases LIMIT TO (orc_files) FROM SERVER lake INTO cases;
\set VERBOSITY sqlstate
SELECT * FROM cases.orc_files;
\set VERBOSITY default

\c :home
DROP DATABASE regress_tour WITH (FORCE);

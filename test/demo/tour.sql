-- The guided tour.  :lake is the location of the sample lake, whose files
-- were written by Spark, PyIceberg and DuckDB under file:///srv/lake.
\set map 'file:///srv/lake=' :lake
\echo
\echo '== 1. Connect to a lake: a directory of Iceberg tables'
CREATE EXTENSION lakefdw;
CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw
    OPTIONS (catalog 'file', warehouse :'lake', path_map :'map');
\set server lake
\ir connect.sql
CREATE SCHEMA shop;
IMPORT FOREIGN SCHEMA shop FROM SERVER lake INTO shop;
\echo
\echo '== 2. Query it'
SELECT status, count(*), sum(amount) FROM shop.orders GROUP BY status ORDER BY status;
\echo
\echo '== 3. Join it with a local table'
CREATE TABLE customers (id int PRIMARY KEY, name text NOT NULL);
INSERT INTO customers VALUES (1, 'Ada'), (2, 'Boole'), (3, 'Codd'), (4, 'Date'),
    (5, 'Euler'), (6, 'Fagin'), (7, 'Gray');
SELECT c.name, count(*) AS orders, sum(o.amount) AS total
FROM shop.orders o JOIN customers c ON c.id = o.customer_id
WHERE o.ordered_at >= '2026-03-04' GROUP BY c.name ORDER BY total DESC LIMIT 3;
\echo
\echo '== 4. EXPLAIN shows the partitions, files and row groups that a query skips'
EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF)
SELECT id, amount FROM shop.orders
WHERE ordered_at >= '2026-03-05' AND ordered_at < '2026-03-06' AND amount > 490;
\echo
\echo '== 5. Deletes by other engines are applied: position deletes (Iceberg v2)'
SELECT count(*) FILTER (WHERE status = 'returned') AS returned_left, count(*) AS orders FROM shop.orders;
\echo '   ... and deletion vectors (Iceberg v3)'
SELECT count(*), count(*) FILTER (WHERE id % 10 = 3) AS deleted_rows_seen FROM shop.events;
\echo
\echo '== 6. Schema evolution: Spark has renamed, widened, dropped and added columns'
SELECT * FROM shop.products ORDER BY title;
\echo
\echo '== 7. Structs and maps are read as jsonb'
SELECT id, kind, payload->>'page' AS page, labels FROM shop.events
WHERE id BETWEEN 20 AND 24 ORDER BY id;
\echo
\echo '== 8. Use PostgreSQL as the Iceberg catalog, which Spark and PyIceberg can share'
CREATE SERVER hosted FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'lake', path_map :'map');
\set server hosted
\ir connect.sql
\set v3 'file:///srv/lake/shop/orders/metadata/v3.metadata.json'
SELECT * FROM lake.register_table('hosted', 'shop.orders', :'v3');
CREATE SCHEMA hosted;
IMPORT FOREIGN SCHEMA shop FROM SERVER hosted INTO hosted;
SELECT namespace, table_name, table_type FROM lake.tables('hosted');
\echo
\echo '== 9. REPEATABLE READ keeps its snapshot while another session commits a new table version'
BEGIN ISOLATION LEVEL REPEATABLE READ;
SELECT count(*) FROM hosted.orders;
\setenv move 'UPDATE lake.iceberg_tables SET metadata_location = replace(metadata_location, $$v3$$, $$v5$$)'
\! psql -Xq -d postgres -c "$move" && echo "-- Another session has committed: $move"
SELECT count(*) FROM hosted.orders;
SELECT relation, snapshot_id, scope FROM lake.pins();
COMMIT;
SELECT count(*) FROM hosted.orders;
\echo
\echo '== 10. History: list the snapshots, and when each became current'
SELECT snapshot_id, operation, summary->>'total-records' AS records FROM lake.snapshots('hosted.orders');
SELECT made_current_at, snapshot_id, is_current_ancestor FROM lake.history('hosted.orders');
\echo
\echo '== 11. Time travel: join two versions to find the rows added since the first snapshot'
SELECT snapshot_id AS first, made_current_at AS first_time
FROM lake.history('hosted.orders') ORDER BY made_current_at LIMIT 1 \gset
SELECT n.status, count(*) AS new_orders, sum(n.amount) AS amount
FROM hosted.orders n LEFT JOIN lake.at(NULL::hosted.orders, snapshot => :first) o USING (id)
WHERE o.id IS NULL GROUP BY n.status ORDER BY n.status;
\echo '   ... or read all lake tables as of a point in time'
SET lakefdw.as_of = :'first_time';
SELECT count(*) AS orders_then FROM hosted.orders;
RESET lakefdw.as_of;
SELECT count(*) AS orders_now FROM hosted.orders;
\echo
\echo '== 12. Create Iceberg tables, one of them partitioned by day'
\set warehouse :lake '/warehouse'
\! mkdir -m 777 "$LAKE_DIR/warehouse"
CREATE SERVER bank FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'warehouse');
\set server bank
\ir connect.sql
CREATE SCHEMA bank;
SET lakefdw.default_server = bank;
CREATE TABLE bank.accounts (id bigint NOT NULL, owner text, balance numeric(12,2) NOT NULL CHECK (balance >= 0))
    USING iceberg WITH (format_version = 3, "write.update.mode" = 'merge-on-read');
CREATE TABLE bank.transfers (at timestamptz NOT NULL, source bigint, target bigint, amount numeric(12,2))
    USING iceberg WITH (partition_by = 'day(at)');
CREATE TABLE bank.audit (message text);
INSERT INTO bank.accounts SELECT id, name, 100 FROM customers;
\echo
\echo '== 13. Change two lake tables and a local table in one atomic transaction, with a savepoint'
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
\! psql -X -d postgres -c "$others"
COMMIT;
\! psql -X -d postgres -c "$others"
SELECT id, owner, balance FROM bank.accounts WHERE id < 3 ORDER BY id;
SELECT operation, summary->>'added-records' AS added, summary->>'added-dvs' AS deletion_vectors, summary->>'lakefdw.user' AS "user"
FROM lake.snapshots('bank.accounts');
\echo
\echo '== 14. Conflicts are detected: another session updates the same row, so our COMMIT fails'
BEGIN;
UPDATE bank.accounts SET balance = balance - 10 WHERE id = 3;
\setenv meanwhile 'UPDATE bank.accounts SET balance = 0 WHERE id = 3'
\! psql -Xq -d postgres -c "$meanwhile" && echo "-- Another session has committed: $meanwhile"
\set ON_ERROR_STOP off
COMMIT;
\set ON_ERROR_STOP on
SELECT id, balance FROM bank.accounts WHERE id = 3;
\echo
\echo '== 15. An incident: a backfill loads wrong prices, and the shop keeps writing afterwards'
CREATE TABLE bank.prices (item int NOT NULL, price numeric(8,2) NOT NULL) USING iceberg;
INSERT INTO bank.prices VALUES (1, 10), (2, 20), (3, 30);
SET application_name = 'backfill';
INSERT INTO bank.prices VALUES (1, 1000), (2, 2000), (4, 4000);
SET application_name = 'shop';
INSERT INTO bank.prices VALUES (5, 50);
UPDATE bank.prices SET price = 33 WHERE item = 3;
RESET application_name;
SELECT lake.history_graph('bank.prices');
\echo '   ... which rows did the backfill change, and what else would a rollback undo?'
SELECT snapshot_id AS bad, parent_id AS before FROM lake.snapshots('bank.prices')
WHERE summary->>'lakefdw.application-name' = 'backfill' \gset
SELECT c._change_type, (c."row").* FROM lake.changes(NULL::bank.prices, :before, :bad) c;
SELECT snapshot_id, operation, rows_added FROM lake.preview_rollback('bank.prices', :before);
\echo
\echo '== 16. Revert only the backfill, keeping the later INSERT and UPDATE, and check before COMMIT'
BEGIN;
SELECT * FROM lake.revert_snapshot('bank.prices', :bad);
SELECT * FROM bank.prices ORDER BY item;
COMMIT;
\echo
\echo '== 17. Write, audit, publish: redo the backfill on a branch, check it, and fast-forward main'
SELECT name FROM lake.create_branch('bank.prices', 'audit');
SET lakefdw.branch = 'audit';
INSERT INTO bank.prices VALUES (4, 40);
SELECT max(price) AS highest, count(*) = count(DISTINCT item) AS unique_items FROM bank.prices;
RESET lakefdw.branch;
SELECT count(*) AS rows_on_main FROM bank.prices;
SELECT * FROM lake.fast_forward('bank.prices', 'main', 'audit');
SELECT lake.drop_branch('bank.prices', 'audit');
SELECT lake.history_graph('bank.prices');
\echo
\echo '== 18. Expire old snapshots, and delete the files that no reader still needs'
SELECT deleted_data_files_count AS data_files, deleted_manifest_files_count AS manifests, cardinality(expired_snapshot_ids) AS snapshots
FROM lake.expire_snapshots('bank.prices', older_than => now());
SET lakefdw.deletion_delay = 0;  -- by default files are kept for three days, so that backups stay usable
SELECT * FROM lake.process_deletions('bank');
SELECT * FROM bank.prices ORDER BY item;
\echo
\echo '== 19. Join an Iceberg, a Delta Lake, a Hudi and a local table in one query'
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
\echo
\echo '== 20. Roll back a bad load of the Delta table'
UPDATE discounts SET percent = percent * 100;
SELECT * FROM invoices;
SELECT * FROM lake.rollback_to_snapshot('discounts', 1);
SELECT * FROM invoices;
SELECT snapshot_id AS version, summary->>'delta.operation' AS operation FROM lake.snapshots('discounts');
\echo
\echo '== 21. Unsupported data, such as an ORC file, raises an error instead of being skipped'
CREATE SCHEMA cases;
IMPORT FOREIGN SCHEMA cases LIMIT TO (orc_files) FROM SERVER lake INTO cases;
\set ON_ERROR_STOP off
SELECT * FROM cases.orc_files;
\set ON_ERROR_STOP on
\echo
\echo '== Done.  The errors in steps 14 and 21 are expected.  To keep the cluster, run: KEEP=1 make demo'

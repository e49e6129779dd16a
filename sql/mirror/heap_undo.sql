-- The history of ordinary tables: listing, reading and reverting transactions, from the heap and from the lake.
\getenv work LAKE_WORK
\set here :work '/undo'
\set VERBOSITY sqlstate
CREATE SERVER undo FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'undo');
CREATE ROLE regress_undo_owner;
CREATE ROLE regress_undo_job IN ROLE pg_read_all_data, pg_write_all_data;
GRANT USAGE ON FOREIGN SERVER undo TO regress_undo_owner, regress_undo_job;
CREATE SCHEMA store AUTHORIZATION regress_undo_owner;
SET ROLE regress_undo_owner;
SET search_path = store;
SET lakefdw.default_server = undo;
CREATE TYPE state AS ENUM ('new', 'paid');
CREATE TABLE customers (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, email varchar(20) UNIQUE, notes jsonb);
CREATE TABLE orders (id bigint PRIMARY KEY, customer int REFERENCES customers ON DELETE CASCADE, state state,
  price numeric CHECK (price >= 0), stock int, total numeric GENERATED ALWAYS AS (price * stock) STORED);
CREATE TABLE keyless (n int);
CREATE TABLE events USING iceberg AS SELECT 0 AS n;
INSERT INTO customers (email, notes) VALUES ('a', '{"x": 1.50}'), ('b', NULL), ('c', '[]');
INSERT INTO orders VALUES (1, 1, 'new', 10.0, 5), (2, 1, 'paid', 20.00, 5), (3, 2, 'new', 30, 5);

-- A table needs a mirror and a key.
SELECT lake.keep_history('orders', '5 days');
SELECT count(*) FROM lake.mirror_schema('store', 'undo');
SELECT lake.keep_history('keyless', '5 days');
SELECT lake.keep_history('orders', '-1 day');
SELECT * FROM lake.at(NULL::orders, as_of => now());
SELECT now() AS too_early \gset
SELECT * FROM lake.keep_schema_history('store', '5 days');
SELECT source, history, history_since > :'too_early' FROM lake.mirrors WHERE source::text IN ('orders', 'keyless');
CALL lake.refresh_mirrors();

CREATE FUNCTION last_id() RETURNS bigint RETURN (SELECT id FROM lake.transactions('store') ORDER BY committed_at DESC LIMIT 1);
CREATE FUNCTION undo(id bigint, on_conflict text = 'error', force boolean = false)
  RETURNS TABLE (rel regclass, added bigint, removed bigint, combined bigint, conflicts bigint)
  BEGIN ATOMIC
    SELECT rel, rows_added, rows_removed, rows_combined, conflicts FROM lake.revert_transactions(ARRAY[id], on_conflict, force);
  END;

-- A job zeroes the prices, and the application goes on.  Some entries are in the lake, and some in the heap.
SELECT now() AS start \gset
UPDATE orders SET price = 11.0 WHERE id = 1;
SELECT now() AS before_job \gset
SET SESSION AUTHORIZATION regress_undo_job;
SET application_name = 'pricing';
SET lakefdw.commit_message = 'run 7';
UPDATE orders SET price = 0;
RESET lakefdw.commit_message;
SET application_name = 'store';
RESET SESSION AUTHORIZATION;
SET ROLE regress_undo_owner;
SELECT last_id() AS job \gset
CALL lake.refresh_mirrors();
UPDATE orders SET stock = 4 WHERE id = 1;
UPDATE orders SET price = 33 WHERE id = 3;

SELECT committed_by, application, message, summary, rel, rows_added, rows_removed
  FROM lake.transactions('store', since => :'start', committed_by => 'regress_undo_job');
SELECT count(*) FROM lake.transactions('store', since => :'start');
SELECT * FROM lake.at(NULL::orders, as_of => :'before_job') ORDER BY id;
SELECT * FROM lake.at(NULL::orders, as_of => :'start') WHERE id = 1;
SELECT lake.at(NULL::orders, as_of => :'start') ORDER BY 1;
SELECT o FROM (VALUES (:'start'::timestamptz), (:'before_job')) v (t), lake.at(NULL::orders, as_of => t) o WHERE id = 1;
SELECT * FROM lake.at(NULL::orders, as_of => :'too_early');
SELECT * FROM lake.at(NULL::orders, snapshot => 1);
SELECT _change_type, _change_ordinal, _commit_snapshot_id = :job AS is_job, "row"
  FROM lake.changes(NULL::orders, from_as_of => :'before_job') ORDER BY 2, ("row").id, 1 DESC;
SELECT _change_type, "row" FROM lake.changes(NULL::orders, from_as_of => :'start', to_snapshot => :job, net => true);

-- The later price is a conflict, and the later sale is kept.
SELECT * FROM undo(:job);
SELECT * FROM lake.conflicts(NULL::orders, revert => :job);
BEGIN;
SELECT * FROM undo(:job, 'overwrite');
TABLE orders ORDER BY id;
SELECT * FROM lake.at(NULL::orders, as_of => now()) ORDER BY id;
SELECT * FROM undo(:job, 'overwrite');
ROLLBACK;
SELECT * FROM undo(:job, 'skip');
TABLE orders ORDER BY id;
TABLE orders EXCEPT TABLE orders_lake;
SELECT * FROM undo(:job);
SELECT * FROM undo(1);

-- A revert can be reverted, and the job then again.
SELECT * FROM undo(last_id());
SELECT sum(price) FROM orders;
SELECT rows_added, conflicts FROM lake.revert_snapshot('orders', :job, on_conflict => 'skip');

-- A cascade and a lake table are part of the transaction.  User triggers do not fire again.
CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'fired'; END $$;
SELECT now() AS before_delete \gset
BEGIN;
DELETE FROM customers WHERE id = 1;
INSERT INTO events VALUES (1);
COMMIT;
CREATE TRIGGER refuse_before BEFORE INSERT ON orders FOR EACH ROW EXECUTE FUNCTION refuse();
CREATE TRIGGER refuse_after AFTER INSERT ON customers FOR EACH ROW EXECUTE FUNCTION refuse();
SELECT count(DISTINCT id), count(DISTINCT committed_at), array_agg(rel ORDER BY rel::text)
  FROM lake.transactions('store', since => :'before_delete');
SELECT FROM lake.revert_snapshot('customers', last_id());
SELECT FROM lake.rollback_to_timestamp('customers', :'before_delete');
SELECT * FROM undo(last_id());
SELECT (SELECT count(*) FROM customers), (SELECT count(*) FROM orders), (SELECT count(*) FROM events);
SELECT notes FROM customers WHERE id = 1;
DROP FUNCTION refuse CASCADE;

-- A lake table alone
INSERT INTO events VALUES (2);
SELECT last_id() AS lake_only \gset
SELECT * FROM undo(:lake_only);
SELECT * FROM undo(:lake_only);

-- A later reference is a conflict, and never a cascade.  One of the same transaction is none.
WITH c AS (INSERT INTO customers (email) VALUES ('d'), ('e') RETURNING id)
  INSERT INTO orders SELECT 10 + id, id FROM c;
SELECT last_id() AS signup \gset
INSERT INTO orders VALUES (20, 4);
SELECT * FROM undo(:signup);
SELECT * FROM undo(:signup, 'overwrite');
SELECT * FROM lake.conflicts(NULL::customers, revert => :signup);
SELECT * FROM undo(:signup, 'skip');
SELECT c.id, email, o.id FROM customers c LEFT JOIN orders o ON customer = c.id WHERE c.id > 3;

-- Constraints are checked on the final state.
BEGIN;
UPDATE customers SET email = 'x' WHERE id = 1;
UPDATE customers SET email = 'a' WHERE id = 2;
UPDATE customers SET email = 'b' WHERE id = 1;
COMMIT;
SELECT * FROM undo(last_id());
SELECT id, email FROM customers ORDER BY id;
UPDATE customers SET email = 'z' WHERE id = 3;
SELECT last_id() AS renamed \gset
UPDATE customers SET email = 'c' WHERE id = 4;
SELECT * FROM undo(:renamed);
DELETE FROM orders WHERE id = 20;
SELECT last_id() AS deleted \gset
DELETE FROM customers WHERE id = 4;
SELECT * FROM undo(:deleted);

-- A transaction that has changed a table without a history needs "force".
BEGIN;
UPDATE orders SET stock = 0 WHERE id = 2;
INSERT INTO keyless VALUES (1);
COMMIT;
SELECT * FROM undo(last_id());
SELECT * FROM undo(last_id(), force => true);

-- Subtransactions that are rolled back leave nothing, however large they are.
SELECT now() AS before_savepoints \gset
BEGIN;
INSERT INTO orders SELECT generate_series(100, 2099);
SAVEPOINT s;
DELETE FROM orders WHERE id > 200;
INSERT INTO keyless VALUES (2);
ROLLBACK TO s;
DO $$ BEGIN
  FOR i IN 1 .. 1500 LOOP
    BEGIN
      UPDATE orders SET stock = i / (i % 3) WHERE id = 100 + i % 7;
    EXCEPTION WHEN division_by_zero THEN
    END;
  END LOOP;
END $$;
SELECT count(*) FROM lake.at(NULL::orders, as_of => :'before_savepoints');
COMMIT;
SELECT rows_added, rows_removed FROM lake.transactions('store', since => :'before_savepoints');
SET work_mem = '64kB';
SELECT * FROM undo(last_id());
RESET work_mem;

-- Triggers can change a later row of the statement, or replace the row that it inserts.
CREATE TABLE counters (name text, part int, n int, PRIMARY KEY (name, part));
INSERT INTO counters VALUES ('a', 1, 1), ('b', 1, 2);
SELECT FROM lake.mirror('counters', 'undo'), lake.keep_history('counters', '1 day');
CREATE FUNCTION bump() RETURNS trigger LANGUAGE plpgsql AS $$
  BEGIN UPDATE counters SET n = n + 100 WHERE name = 'b'; RETURN NULL; END $$;
CREATE FUNCTION replace() RETURNS trigger LANGUAGE plpgsql AS $$
  BEGIN DELETE FROM counters WHERE name = NEW.name; RETURN NEW; END $$;
CREATE TRIGGER bump AFTER UPDATE ON counters FOR EACH ROW WHEN (NEW.name = 'a') EXECUTE FUNCTION bump();
CREATE TRIGGER replace BEFORE INSERT ON counters FOR EACH ROW EXECUTE FUNCTION replace();
SELECT now() AS before_triggers \gset
UPDATE counters SET n = n + 10;
INSERT INTO counters VALUES ('a', 1, 7);
UPDATE counters SET part = 2 WHERE name = 'b';
CALL lake.refresh_mirrors();
SELECT * FROM lake.at(NULL::counters, as_of => :'before_triggers') ORDER BY name;
SELECT * FROM lake.at(NULL::counters, as_of => :'before_triggers') WHERE name = 'b' AND part = 1;
UPDATE counters c SET n = old.n FROM lake.at(NULL::counters, as_of => :'before_triggers') old
  WHERE old.name = c.name AND c.name = 'b' RETURNING c.*;
CREATE FUNCTION past_sum(t timestamptz) RETURNS bigint VOLATILE LANGUAGE plpgsql AS $$
  BEGIN RETURN (SELECT sum(n) FROM lake.at(NULL::counters, as_of => t)); END $$;
UPDATE counters SET n = past_sum(:'before_triggers');
SELECT * FROM lake.rollback_to_timestamp('counters', :'before_triggers');
TABLE counters ORDER BY name;

-- Whole schemas.  A repeated revert of both kinds of table is refused.
SELECT now() AS before_schema \gset
DELETE FROM customers;
INSERT INTO events VALUES (3);
SELECT rel, rows_added, rows_removed, detail FROM lake.revert_schema('store', since => :'before_schema') ORDER BY rel::text;
SELECT count(*) FROM lake.revert_schema('store', since => :'before_schema') WHERE rows_added + rows_removed > 0;
UPDATE orders SET stock = 77;
SELECT rel, rows_added FROM lake.rollback_schema('store', :'before_schema') WHERE rows_added > 0;
TABLE orders EXCEPT SELECT * FROM lake.at(NULL::orders, as_of => :'before_schema');

-- Only the owner reads a history, unless a policy applies to it.  No one else reads the log.
PREPARE past AS SELECT count(*) FROM lake.at(NULL::orders, as_of => :'start');
EXECUTE past;
SELECT count(*) FROM lake_history;
DELETE FROM lake_history;
ALTER TABLE lake_history DROP COLUMN data;
SELECT lake.drop_mirror('lake_history');
SET ROLE regress_undo_job;
EXECUTE past;
SELECT count(*) FROM lake.changes(NULL::orders);
SELECT count(*) FROM lake.conflicts(NULL::orders, revert => :job);
SELECT DISTINCT rel FROM lake.transactions('store');
SELECT * FROM undo(:deleted);
SELECT lake.keep_history('orders', '0');
SELECT count(*) FROM lake_history;
SET ROLE regress_undo_owner;
ALTER TABLE orders ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
EXECUTE past;
ALTER TABLE orders DISABLE ROW LEVEL SECURITY;

-- A refresh names no author, and the changes of a mirror are updates.
SELECT count(*) FILTER (WHERE committed_by IS NOT NULL) FROM lake.history('orders_lake') WHERE snapshot_id IS NOT NULL;
SELECT bool_or(_change_type = 'update_after') FROM lake.changes(NULL::orders_lake);

-- Entries expire, an ended history leaves the log, and the last one takes the log along.
SELECT retained_by FROM lake.table_health('orders_lake');
SELECT now() AS expiry \gset
SELECT lake.keep_history('orders', '1 microsecond'), lake.keep_history('counters', '0');
CALL lake.refresh_mirrors();
CALL lake.refresh_mirrors();
SELECT lake.keep_history('orders', '5 days');
EXECUTE past;
RESET ROLE;
SELECT DISTINCT abs(source)::regclass FROM lake_history WHERE committed_at < :'expiry';
SELECT * FROM lake.keep_schema_history('store', '0');
SELECT to_regclass('lake_history'), (SELECT count(*) FROM lake_private.history_progress);

SET client_min_messages = warning;
DROP SCHEMA store CASCADE;
DROP SERVER undo;
DROP ROLE regress_undo_owner, regress_undo_job;

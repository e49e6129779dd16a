-- lake.pins(), and how long statements and transactions pin table versions.
\getenv lake LAKE_DIR
\set map 'file:///srv/lake=' :lake
CREATE SERVER hosted FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'lake', path_map :'map');
SELECT count(*) FROM lake.register_table('hosted', 'shop.orders',
  'file:///srv/lake/shop/orders/metadata/v2.metadata.json');
CREATE FOREIGN TABLE orders () SERVER hosted OPTIONS (namespace 'shop', "table" 'orders');
CREATE FOREIGN TABLE same () SERVER hosted OPTIONS (namespace 'shop', "table" 'orders');
SELECT * FROM lake.pins();
\echo == statement pins: two foreign tables, a ref, and a file catalog
SELECT p.rel, p.catalog, p.ident, p.ref, p.snapshot_id, p.metadata_location,
  p.pinned_at <= clock_timestamp() AS past, p.scope, p.staged_ops, o, s
FROM lake.pins() p, (SELECT count(id) FROM orders) o, (SELECT count(id) FROM same) s;
SELECT p.rel, p.ref, p.snapshot_id, o FROM lake.pins() p,
  (SELECT count(id) FROM lake.at(NULL::orders, ref => 'main')) o ORDER BY p.ref;
SELECT p.ident, p.snapshot_id, e FROM lake.pins() p, (SELECT count(id) FROM cases.empty) e;
SELECT p.catalog, p.ident, p.scope, e FROM lake.pins() p, (SELECT count(id) FROM cases.refs) e;
\echo == pins end with the statement or cursor
SELECT count(*) FROM lake.pins();
BEGIN;
DECLARE c CURSOR FOR SELECT id FROM orders ORDER BY id;
UPDATE lake.iceberg_tables SET metadata_location = replace(metadata_location, 'v2', 'v5');
SELECT p.rel, p.snapshot_id, p.scope FROM lake.pins() p;
SELECT p.rel, p.snapshot_id, o FROM lake.pins() p, (SELECT count(id) FROM orders) o ORDER BY p.pinned_at;
CLOSE c;
SELECT count(*) FROM lake.pins();
ROLLBACK;
\echo == transaction pins survive a rollback to a savepoint
BEGIN ISOLATION LEVEL REPEATABLE READ;
SAVEPOINT s;
SELECT count(id) FROM orders;
ROLLBACK TO s;
SELECT rel, snapshot_id, scope FROM lake.pins();
SELECT count(id) FROM cases.refs;
SELECT rel, scope FROM lake.pins() ORDER BY rel::text;
COMMIT;
SELECT count(*) FROM lake.pins();
\echo == pins of tables that the role cannot read are hidden
CREATE ROLE regress_pins;
GRANT SELECT ON orders TO regress_pins;
BEGIN ISOLATION LEVEL REPEATABLE READ;
SELECT count(id) FROM cases.refs;
SET LOCAL ROLE regress_pins;
SELECT count(id) FROM orders;
SELECT rel FROM lake.pins();
COMMIT;
DROP OWNED BY regress_pins;
DROP ROLE regress_pins;
\echo == repeated statements do not leak memory
-- Returns the growth over 1,000 statements.  The first 50 fill the caches and open the table, which
-- stays open until the function's caller ends.
CREATE FUNCTION pins_memory(tables text) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
  sizes bigint[];
BEGIN
  FOR i IN 1 .. 1050 LOOP
    EXECUTE format('SELECT count(id) FROM %s WHERE id = %s', tables, i);
    IF i IN (50, 1050) THEN
      sizes := sizes || (SELECT sum(used_bytes)::bigint FROM pg_backend_memory_contexts);
    END IF;
  END LOOP;
  RETURN sizes[2] - sizes[1];
END $$;
SELECT pins_memory('cases.refs') < 100000 AS file_bounded,
  pins_memory('orders') < 100000 AS hosted_bounded;
DROP FUNCTION pins_memory;
DROP SERVER hosted CASCADE;
TRUNCATE lake.iceberg_tables, lake.iceberg_namespace_properties;

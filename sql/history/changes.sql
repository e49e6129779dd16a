-- lake.changes and lake.create_changelog_view: results, plans, errors and
-- privileges.
\getenv lake LAKE_DIR
\getenv work LAKE_WORK
CREATE SCHEMA changes;
SET search_path = changes, shop, cases;
SET timezone = 'UTC';
SET client_min_messages = warning;
SELECT s[1] AS s1, s[2] AS s2, s[3] AS s3, s[4] AS s4
FROM (SELECT array_agg(snapshot_id ORDER BY committed_at) AS s FROM lake.snapshots('orders')) x \gset
CREATE VIEW steps AS SELECT snapshot_id, parent_id FROM lake.snapshots('orders');

\echo == an append, a delete, an update and another append
SELECT _change_ordinal, operation, _change_type, count(*), sum((c."row").amount)
FROM lake.changes(NULL::orders, NULL) c JOIN lake.snapshots('orders') s ON snapshot_id = _commit_snapshot_id
GROUP BY 1, 2, 3 ORDER BY 1, 3;
SELECT _change_type, (c."row").* FROM lake.changes(NULL::orders, :s2, :s3) c ORDER BY id, _change_type;
\echo == identifier_columns
SELECT _change_type, _change_ordinal, (c."row").id, (c."row").status
FROM lake.changes(NULL::orders, :s1, identifier_columns => '{id}') c
WHERE _change_ordinal > 0 AND (c."row").id < 45 ORDER BY id, _change_type DESC;
\echo == the identifier fields of the schema are the default
SELECT :'work' || '/identified.metadata.json' AS identified,
  regexp_replace(file, '^(file:)?(//)?/srv/lake', :'lake') AS source FROM lake.metadata_log_entries('orders') ORDER BY "timestamp" DESC LIMIT 1 \gset
COPY (SELECT jsonb_set(j, '{schemas,0,identifier-field-ids}', '[1]') FROM (SELECT pg_read_file(:'source')::jsonb AS j) f) TO :'identified';
CREATE FOREIGN TABLE identified (id bigint, status text) SERVER lake OPTIONS (metadata_location :'identified');
SELECT _change_type, count(*) FROM lake.changes(NULL::identified, :s2) GROUP BY 1 ORDER BY 1;
SELECT _change_type, count(*) FROM lake.changes(NULL::identified, :s2, identifier_columns => '{}') GROUP BY 1 ORDER BY 1;
CREATE FOREIGN TABLE unidentified (status text) SERVER lake OPTIONS (metadata_location :'identified');
SELECT _change_type, count(*) FROM lake.changes(NULL::unidentified, :s2) GROUP BY 1 ORDER BY 1;

\echo == net changes omit intermediate row versions
SELECT _change_type, _change_ordinal, _commit_snapshot_id = :s4 AS is_last, count(*), sum((c."row").amount)
FROM lake.changes(NULL::orders, NULL, net => true) c GROUP BY 1, 2, 3;
SELECT _change_type, count(*) FROM lake.changes(NULL::orders, :s1, :s4, '{id}', true) GROUP BY 1 ORDER BY 1;
\echo == net changes backward and between branches
SELECT _change_type, count(*), sum((c."row").amount) FROM lake.changes(NULL::orders, :s4, :s2, net => true) c GROUP BY 1 ORDER BY 1;
SELECT _change_type, (c."row").* FROM lake.changes(NULL::refs, 5966084252707765236, 908650096998316601, net => true) c ORDER BY 1, 2;
\echo == no changes: identical snapshots, an empty table
SELECT count(*) FROM lake.changes(NULL::orders, :s3, :s3);
SELECT count(*) FROM lake.changes(NULL::empty, NULL);

\echo == plans and pushdown
EXPLAIN (COSTS OFF) SELECT _change_type, (c."row").status FROM lake.changes(NULL::orders, 1) c
  WHERE (c."row").id = 4 AND _change_type LIKE 'update%';
\set first 'snapshot_id, (SELECT count(*) FROM lake.changes(NULL::orders, parent_id, snapshot_id)) FROM steps ORDER BY 2'
SELECT public.explain_lines('SELECT ' || :'first');
EXPLAIN (COSTS OFF, VERBOSE) SELECT c."row" FROM lake.changes(NULL::refs, NULL) c WHERE (c."row").id + 1 = 3;
CREATE FUNCTION reading(query text) RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE
  line text;
BEGIN
  FOR line IN SELECT public.explain_lines(query, 'ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF') LOOP
    IF line !~ 'Bytes|Cache|Pages|Groups' THEN
      RETURN NEXT line;
    END IF;
  END LOOP;
END $$;
SELECT reading(format($$SELECT (c."row").id, _change_type FROM lake.changes(NULL::orders, %s, %s) c
  WHERE _change_type = 'insert' AND (c."row").id + 1 < 20$$, :s2, :s3));
SELECT reading(format($$SELECT (c."row").id FROM lake.changes(NULL::orders, %s, %s) c WHERE (c."row").id = 4$$, :s2, :s3));
SELECT reading(format('SELECT * FROM lake.changes(NULL::orders, %s) c', :s3));

\echo == subqueries, joins, prepared statements and cursors
SELECT parent_id IS NULL AS first, (SELECT count(*) FROM lake.changes(NULL::orders, parent_id, snapshot_id)) FROM steps ORDER BY 2;
SELECT s.snapshot_id = c._commit_snapshot_id AS same, count(*) FROM steps s, lake.changes(NULL::orders, s.parent_id, s.snapshot_id) c
GROUP BY 1;
PREPARE since(bigint, text) AS SELECT count(*), min((c."row").id) FROM lake.changes(NULL::orders, $1) c WHERE _change_type = $2;
SET plan_cache_mode = force_generic_plan;
EXECUTE since(:s1, 'delete');
EXECUTE since(:s3, 'delete');
EXECUTE since(:s3, 'insert');
EXECUTE since(NULL, 'insert');
RESET plan_cache_mode;
SELECT o.id, c._change_type, (c."row").status FROM orders o
  LEFT JOIN lake.changes(NULL::orders, :s2, :s3) c ON (c."row").id = o.id AND _change_type = 'insert'
WHERE o.id BETWEEN 4 AND 6 ORDER BY 1;
SELECT c FROM lake.changes(NULL::refs, NULL) c(a, b, d, e) WHERE b = 0;
SELECT to_jsonb(c) - '_commit_snapshot_id' AS json FROM lake.changes(NULL::refs, NULL) c ORDER BY 1::text;
SELECT (lake.changes(NULL::orders, :s2, :s3))._change_type ORDER BY 1;
SELECT count(*) FROM (SELECT lake.changes(NULL::orders, :s3)) called;
SELECT count(*) FROM lake.changes(NULL::orders, (SELECT min(snapshot_id) FROM steps WHERE parent_id IS NULL)) c;
WITH c AS MATERIALIZED (SELECT * FROM lake.changes(NULL::orders, :s3)) SELECT count(*), count(DISTINCT _change_type) FROM c;
SET enable_hashjoin = off;
SET enable_mergejoin = off;
SET enable_material = off;
SELECT v.n, count(*) FROM (VALUES (1), (2), (2)) v(n) JOIN lake.changes(NULL::orders, :s1, :s3) c ON c._change_ordinal < v.n
  AND (c."row").id < 100 * v.n GROUP BY 1 ORDER BY 1;
RESET enable_hashjoin;
RESET enable_mergejoin;
RESET enable_material;
BEGIN;
DECLARE rows SCROLL CURSOR FOR SELECT _change_type, (c."row").id FROM lake.changes(NULL::orders, :s2, :s3) c;
FETCH 2 FROM rows;
FETCH LAST FROM rows;
FETCH ABSOLUTE 4 FROM rows;
COMMIT;

\echo == synchronizing a local copy
CREATE TABLE copy AS SELECT * FROM lake.at(NULL::orders, snapshot => :s1);
ANALYZE copy;
EXPLAIN (COSTS OFF) UPDATE copy SET status = (c."row").status FROM lake.changes(NULL::orders, :s1) c WHERE copy.id = (c."row").id;
MERGE INTO copy USING (SELECT (c."row").*, _change_type FROM lake.changes(NULL::orders, :s1, identifier_columns => '{id}', net => true) c
  WHERE _change_type <> 'update_before') c ON copy.id = c.id
WHEN MATCHED AND c._change_type = 'delete' THEN DELETE
WHEN MATCHED THEN UPDATE SET status = c.status, amount = c.amount
WHEN NOT MATCHED THEN INSERT VALUES (c.id, c.customer_id, c.status, c.amount, c.ordered_at);
SELECT count(*) AS different FROM ((TABLE copy EXCEPT TABLE orders) UNION ALL (TABLE orders EXCEPT TABLE copy)) x;
SELECT copy.id FROM copy, lake.changes(NULL::orders, :s2, :s3) c WHERE copy.id = (c."row").id AND _change_type = 'insert'
ORDER BY 1 FOR UPDATE OF copy;

\set VERBOSITY terse
\echo == views
SELECT lake.create_changelog_view('orders', 'order_changes', jsonb_build_object('start-snapshot-id', :'s1', 'end-snapshot-id', :'s3'));
SELECT _change_type, _change_ordinal, count(*), min(id) FROM order_changes GROUP BY 1, 2 ORDER BY 2, 1;
SELECT * FROM lake.create_changelog_view('refs', 'order_changes', NULL);
SELECT id, t, _change_type FROM order_changes ORDER BY id;
SELECT lake.create_changelog_view('orders', options => jsonb_build_object('start-snapshot-id', :'s3'));
SELECT count(*) FROM orders_changes;
SELECT lake.create_changelog_view('orders', 'changes."Kept"', jsonb_build_object('start-snapshot-id', :'s3'));
SELECT lake.create_changelog_view('orders', 'changes."Kept"', jsonb_build_object('start-snapshot-id', :'s3'));
SELECT relname, relpersistence FROM pg_class WHERE relname IN ('order_changes', 'orders_changes', 'Kept') ORDER BY 1;
-- Each of Spark's arguments has the effect of one of lake.changes.
SELECT (extract(epoch FROM committed_at) * 1000)::bigint AS ms FROM lake.snapshots('orders') WHERE snapshot_id = :s2 \gset
SELECT format('SELECT lake.create_changelog_view(''orders'', ''v'', %s)', spark),
  format('SELECT count(*), bool_and(v.n IS NOT DISTINCT FROM c.n) AS is_equal
          FROM (SELECT _change_type, id, count(*) AS n FROM v GROUP BY 1, 2) v
            FULL JOIN (SELECT _change_type, ("row").id, count(*) AS n FROM lake.changes(NULL::orders, %s) GROUP BY 1, 2) c
            USING (_change_type, id)', ours)
FROM (VALUES ($$identifier_columns => '{id}'$$, $$identifier_columns => '{id}'$$),
             ($$identifier_columns => '{id}', compute_updates => false$$, $$identifier_columns => '{}'$$),
             ('net_changes => true', 'net => true'),
             (format($$'{"start-timestamp": "%s"}'$$, :ms), :'s2'),
             (format($$'{"end-timestamp": "%s"}'$$, :ms), 'NULL, ' || :'s2')) v (spark, ours) \gexec
SELECT lake.create_changelog_view('orders', options => '{"start_snapshot_id": "1"}');
SELECT lake.create_changelog_view('orders', options => '{"start-snapshot-id": "1); --"}');
SELECT lake.create_changelog_view('orders', options => '{"end-timestamp": "9000000000000000000"}');
SELECT lake.create_changelog_view('orders', options => '{"end-timestamp": "1", "end-snapshot-id": "1"}');
BEGIN READ ONLY;
SELECT count(*) FROM lake.changes(NULL::orders, :s3);
SELECT lake.create_changelog_view('orders', 'x');
ROLLBACK;

\echo == errors
SELECT count(*) FROM lake.changes(NULL::orders, 1);
\echo :LAST_ERROR_SQLSTATE
SELECT count(*) FROM lake.changes(NULL::orders, :s1, 1);
\echo :LAST_ERROR_SQLSTATE
SELECT count(*) FROM lake.changes(NULL::refs, 5966084252707765236, 908650096998316601);
\echo :LAST_ERROR_SQLSTATE
SELECT count(*) FROM lake.changes(NULL::refs, 908650096998316601, 3582641896243530359);
\echo :LAST_ERROR_SQLSTATE
SELECT count(*) FROM lake.changes(NULL::empty, 5);
SELECT count(*) FROM lake.changes(NULL::orders, :s1, identifier_columns => '{id,nothing}');
\echo :LAST_ERROR_SQLSTATE
SELECT count(*) FROM lake.changes(NULL::orders, :s1, identifier_columns => '{id,NULL}');
SELECT count(*) FROM lake.changes(NULL::copy, 1);
\echo :LAST_ERROR_SQLSTATE
SELECT count(*) FROM lake.changes(1, 1);
SELECT count(*) FROM lake.changes(NULL::orders, :s1) WITH ORDINALITY;
SELECT lake_private.change_parts('orders', NULL, NULL, NULL, false, NULL, NULL, NULL, NULL);
SELECT lake.create_changelog_view('copy', 'x');
SELECT lake.create_changelog_view(NULL, 'x');
\echo == the first snapshot has expired
SELECT :'work' || '/expired.metadata.json' AS expired, :'lake' || '/cases/refs/metadata/v6.metadata.json' AS source \gset
COPY (SELECT jsonb_set(jsonb_set(j, '{snapshots}', (SELECT jsonb_agg(s) FROM jsonb_array_elements(j->'snapshots') s
      WHERE s->>'snapshot-id' <> '3582641896243530359')), '{refs}', j->'refs' #- '{v1}')
  FROM (SELECT pg_read_file(:'source')::jsonb AS j) f) TO :'expired';
CREATE FOREIGN TABLE expired (id bigint) SERVER lake OPTIONS (metadata_location :'expired');
SELECT count(*) FROM lake.changes(NULL::expired, NULL);
SELECT count(*) FROM lake.changes(NULL::expired, 3582641896243530359);
\echo :LAST_ERROR_SQLSTATE

\echo == branches, staged snapshots and a pending rollback
\! mkdir -m 777 "$LAKE_WORK/changes"
\set here :work '/changes'
CREATE SERVER changes FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'changes');
CREATE FOREIGN TABLE t (id int) SERVER changes
  OPTIONS (namespace 'changes', "table" 't', create_if_missing 'true', properties '{"write.wap.enabled": "true"}');
INSERT INTO t VALUES (1), (2);
INSERT INTO t VALUES (3);
SELECT s[1] AS first, s[2] AS second FROM (SELECT array_agg(snapshot_id ORDER BY committed_at) AS s FROM lake.snapshots('t')) x \gset
SELECT name FROM lake.create_branch('t', 'audit');
SET lakefdw.branch = 'audit';
DELETE FROM t WHERE id = 1;
SELECT _change_type, "row" FROM lake.changes(NULL::t, :second);
RESET lakefdw.branch;
SET lakefdw.wap_id = 'four';
INSERT INTO t VALUES (4);
RESET lakefdw.wap_id;
SELECT _change_type, "row" FROM lake.changes(NULL::t, :second);
SELECT _change_type, "row" FROM lake.changes(NULL::t, :second,
  (SELECT snapshot_id FROM lake.snapshots('t') WHERE summary->>'wap.id' = 'four'));
BEGIN;
SELECT current_snapshot_id = :first AS is_first FROM lake.rollback_to_snapshot('t', :first);
INSERT INTO t VALUES (5);
SELECT _change_type, "row" FROM lake.changes(NULL::t, :second, net => true);
ROLLBACK;
SET client_min_messages = error;
DROP SERVER changes CASCADE;
SET client_min_messages = warning;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'changes';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'changes';

\echo == the caller or view owner needs SELECT on all columns
CREATE ROLE changes_reader;
GRANT USAGE ON SCHEMA changes, shop TO changes_reader;
GRANT SELECT (id, status) ON orders TO changes_reader;
SELECT lake.create_changelog_view('orders', 'changes.granted', jsonb_build_object('start-snapshot-id', :'s2', 'end-snapshot-id', :'s3'));
GRANT SELECT ON granted TO changes_reader;
SET ROLE changes_reader;
SELECT (c."row").id FROM lake.changes(NULL::orders, :s1) c;
\echo :LAST_ERROR_SQLSTATE
SELECT (lake.changes(NULL::orders, :s1))._change_type;
SELECT id, _change_type FROM granted ORDER BY 1, 2;
RESET ROLE;
GRANT SELECT ON orders TO changes_reader;
REVOKE EXECUTE ON FUNCTION lake.changes FROM PUBLIC;
SET ROLE changes_reader;
SELECT count(*) FROM lake.changes(NULL::orders, :s3) c;
RESET ROLE;
GRANT EXECUTE ON FUNCTION lake.changes TO PUBLIC;
SET ROLE changes_reader;
SELECT count(*) FROM lake.changes(NULL::orders, :s3) c;
RESET ROLE;
REVOKE ALL ON orders FROM changes_reader;
DROP OWNED BY changes_reader;
DROP ROLE changes_reader;

\echo == changes in undeclared columns are ignored
CREATE FOREIGN TABLE narrow (id bigint, _pos bigint) SERVER lake OPTIONS (namespace 'shop', "table" 'orders');
SELECT _change_type, count(*) FROM lake.changes(NULL::narrow, :s1) GROUP BY 1 ORDER BY 1;
SELECT count(*) FROM lake.changes(NULL::narrow, :s1, identifier_columns => '{_pos}');
CREATE FOREIGN TABLE week (id bigint) SERVER lake OPTIONS (namespace 'shop', "table" 'orders', ref 'end-of-week');
SELECT count(*), max(_change_ordinal) FROM lake.changes(NULL::week, :s1);
PREPARE again AS SELECT count(*), sum((c."row").id) FROM lake.changes(NULL::narrow, :s3) c;
EXECUTE again;
ALTER FOREIGN TABLE narrow ALTER id TYPE numeric(20, 0);
EXECUTE again;
ALTER FOREIGN TABLE narrow DROP COLUMN _pos;
EXECUTE again;
ALTER FOREIGN TABLE narrow OPTIONS (schema_changes 'local'), DROP COLUMN id;
EXECUTE again;
DROP SCHEMA changes CASCADE;

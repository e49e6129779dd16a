-- lake.merge, compared with MERGE on a heap table
\getenv work LAKE_WORK
\set here :work '/merges'
\! mkdir -p "$LAKE_WORK/merges" && chmod a+rwX "$LAKE_WORK/merges"
CREATE SERVER merges FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'merges');
CREATE SCHEMA merges;
SET search_path = merges;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/edit_metadata.psql
CALL make('l', $$id int NOT NULL, v text DEFAULT 'd', n int CHECK (n < 100), g int GENERATED ALWAYS AS (id * 2) STORED,
  i int GENERATED ALWAYS AS IDENTITY$$, $$, format_version '3'$$);
CREATE TABLE h (LIKE l INCLUDING ALL);
INSERT INTO l VALUES (1, 'a', 1), (2, 'b', 2), (3, NULL, 3);
INSERT INTO h SELECT id, v, n FROM l;
CREATE TABLE s (k, w) AS VALUES (2::bigint, 'b'::varchar), (3, 'y'), (4, 'z');
CREATE SEQUENCE counter;
-- Runs a statement with rel in place of @, describes its effects, and rolls back.
CREATE FUNCTION outcome(rel text, statement text, role name) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  total bigint;
  contents text;
BEGIN
  PERFORM setval('counter', 1, false), setval(rel || '_i_seq', 3), set_config('merges.log', '', true), set_config('role', role, true);
  IF rel = 'l' THEN
    total := inserted + updated + deleted FROM lake.merge(replace(statement, '@', rel));
  ELSE
    EXECUTE replace(statement, '@', rel);
    GET DIAGNOSTICS total = ROW_COUNT;
  END IF;
  RESET ROLE;
  EXECUTE format('SELECT string_agg(x::text, '' '' ORDER BY x) FROM %I x', rel) INTO contents;
  RAISE '%: % counter % %', total, contents, nextval('counter') - 1, current_setting('merges.log');
EXCEPTION WHEN raise_exception THEN RETURN rtrim(SQLERRM);
WHEN OTHERS THEN RETURN SQLSTATE;
END $$;
CREATE FUNCTION twin(rest text, prefix text = '', role name = 'none') RETURNS text LANGUAGE sql AS $$
  SELECT CASE WHEN l = h THEN l ELSE format('DIFFERENT: lake %s, heap %s', l, h) END
  FROM concat(prefix, ' MERGE INTO @ t USING ', rest) q, outcome('l', q, role) l, outcome('h', q, role) h
$$;
\set upsert ' WHEN MATCHED THEN UPDATE SET v = w WHEN NOT MATCHED THEN INSERT VALUES (k, w)'

-- Terms of ON guard expressions that would fail on other source rows.
CREATE TABLE mixed (kind, k, divisor) AS VALUES ('order', '1', 4), ('customer', 'abc', 0);
CREATE FUNCTION is_order(kind text) RETURNS bool LANGUAGE plpgsql COST 0.1 AS $$BEGIN RETURN kind = 'order'; END$$;
SELECT twin(clause || ' WHEN MATCHED THEN UPDATE SET v = kind', 'WITH kinds AS (SELECT ''order'')') FROM unnest(ARRAY[
  $$mixed ON kind = 'order' AND id = k::int$$, 'mixed ON id = 8 / divisor AND divisor <> 0',
  'mixed ON is_order(kind) AND id = k::int', 'mixed ON kind = (TABLE kinds) AND id = k::int',
  $$(SELECT kind, k::int AS number FROM mixed) m ON kind = 'order' AND id = number$$,
  $$(VALUES ('customer', 'abc')) m (kind, k) ON kind = 'order' AND id = k::int$$]) clause;
SET enable_hashjoin = off;
SET enable_mergejoin = off;
SELECT twin('mixed ON ' || guard || ' AND id = k::int WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (9, kind)')
FROM unnest(ARRAY[$$kind = 'order'$$, 'is_order(kind)', $$kind = (SELECT 'order')$$]) guard;
RESET enable_hashjoin;
RESET enable_mergejoin;

-- Actions
SELECT twin('s ON id = k WHEN ' || clauses) FROM unnest(ARRAY[
  'MATCHED AND n = 2 THEN DELETE WHEN MATCHED THEN UPDATE SET v = DEFAULT, n = 1 / (n - 2) WHEN NOT MATCHED THEN INSERT (n, id) VALUES (0, k)',
  'MATCHED AND v = w THEN DO NOTHING WHEN MATCHED THEN UPDATE SET id = 9, i = DEFAULT, g = DEFAULT',
  'NOT MATCHED THEN DO NOTHING',
  'MATCHED THEN DELETE',
  'MATCHED THEN UPDATE SET v = t::text || s::text, n = (t.tableoid = ''@''::regclass)::int',
  'MATCHED AND EXISTS (SELECT FROM @ WHERE id > k) THEN UPDATE SET (v, n) = (SELECT w, sum(n) / (t.id - 3) FROM @)',
  'MATCHED AND nextval(''counter'') > 0 THEN UPDATE SET n = sign(nextval(''counter''))',
  'NOT MATCHED THEN INSERT (id, i) OVERRIDING SYSTEM VALUE VALUES (k, 50)',
  'NOT MATCHED THEN INSERT (id, i) OVERRIDING USER VALUE VALUES ((SELECT max(id) + 5 FROM @), 50)',
  'NOT MATCHED THEN INSERT (id, i) VALUES (k, 50)',
  'NOT MATCHED THEN INSERT DEFAULT VALUES',
  'NOT MATCHED THEN INSERT VALUES (t.id)',
  'NOT MATCHED THEN INSERT VALUES (generate_series(1, 2))',
  'MATCHED THEN UPDATE SET n = 100',
  'MATCHED THEN UPDATE SET g = 1',
  'MATCHED THEN UPDATE SET n = 1, n = 2',
  'MATCHED THEN UPDATE SET n = sum(k)',
  'MATCHED THEN DELETE WHEN MATCHED THEN DO NOTHING']) clauses;
-- Sources and join conditions
SELECT twin(source || :'upsert') FROM unnest(ARRAY[
  's ON k = id AND w = v AND n > 0 OR k = id', 's ON k - 1 = id AND n > 1', 's ON id = (SELECT k)',
  '(TABLE s LIMIT 1) s ON false', '(TABLE s LIMIT 0) s ON id = k', '(SELECT 7 k, NULL w) s ON v = w',
  '(SELECT 2 k, ''x'' w) s ON id >= k', '(SELECT 2.5 k, ''x'' w) s ON id = k',
  '(SELECT nextval(''counter'') k, ''x'' w FROM s) s ON id = k',
  '(SELECT id + 1 k, v w FROM @) s ON id = k',
  's FULL JOIN generate_series(1, 2) k USING (k) LEFT JOIN LATERAL (SELECT k + 0 j) z ON true ON id = j',
  '(TABLE s UNION ALL TABLE s) s ON id = k', 's t ON true', 'LATERAL (SELECT t.id) s ON true']) source;
SELECT twin('(TABLE s UNION ALL TABLE s) s ON id = k WHEN MATCHED THEN ' || action) FROM unnest('{DELETE, DO NOTHING}'::text[]) action;
SELECT twin('(WITH b AS (TABLE a) TABLE b) s ON id = k' || :'upsert', prefix) FROM unnest(ARRAY[
  'WITH a AS (TABLE s)', 'WITH a AS (DELETE FROM s RETURNING *)', 'WITH RECURSIVE a AS (TABLE s)',
  'WITH a AS (DELETE FROM @ WHERE id = 1 RETURNING id k, v w)']) prefix;
SELECT twin('lake.at(NULL::l, ref => ''main'') s ON t.id = s.id + 1 WHEN MATCHED THEN UPDATE SET v = s.v');
-- These are syntax errors before PostgreSQL 17.
SELECT result ~ CASE WHEN current_setting('server_version_num')::int < 170000 THEN '^42601' ELSE '^\d:' END
FROM unnest(ARRAY['s ON id = k', '(SELECT 2 k, ''x'' w) s ON id = k', '(TABLE s LIMIT 0) s ON true',
    '(SELECT id + 1 k, v w FROM lake.at(NULL::l, ref => ''main'')) s ON id = k']) source,
  unnest(ARRAY['DELETE', 'UPDATE SET n = n + 1' || :'upsert']) action,
  twin(source || ' WHEN NOT MATCHED BY SOURCE THEN ' || action) result;

-- Privileges and the source's row security
CREATE ROLE regress_merger;
GRANT USAGE ON SCHEMA merges TO regress_merger;
GRANT SELECT (id), UPDATE (v), INSERT (id) ON l, h TO regress_merger;
GRANT SELECT (k) ON s TO regress_merger;
ALTER TABLE s ENABLE ROW LEVEL SECURITY;
CREATE POLICY p ON s USING (k NOT IN (SELECT 3));
SELECT twin('s ON id = k WHEN ' || clauses, role => 'regress_merger') FROM unnest(ARRAY[
  'MATCHED THEN UPDATE SET v = k WHEN NOT MATCHED THEN INSERT VALUES (k)',
  'MATCHED THEN UPDATE SET v = w', 'MATCHED THEN UPDATE SET v = n', 'MATCHED THEN UPDATE SET n = 1',
  'MATCHED AND false THEN DELETE', 'NOT MATCHED THEN INSERT VALUES (k, NULL)']) clauses;

-- Triggers: their order, and changed, skipped and already modified rows
BEGIN;
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  PERFORM set_config('merges.log', concat(current_setting('merges.log'), left(TG_WHEN, 1), left(TG_OP, 1), OLD, NEW.n, ' '), true);
  IF NEW.v = 'skip' THEN RETURN NULL; END IF;
  IF NEW.v = 'nested' THEN EXECUTE format('DELETE FROM %I', TG_TABLE_NAME); END IF;
  IF NEW.id > 0 THEN NEW.n := 42; END IF;
  RETURN coalesce(NEW, OLD);
END $$;
SELECT format('CREATE TRIGGER %s_%s %1$s INSERT OR UPDATE OF v OR DELETE ON %3$s FOR EACH %2$s EXECUTE FUNCTION note()', a, b, c)
FROM unnest('{BEFORE, AFTER}'::text[]) a, unnest('{ROW, STATEMENT}'::text[]) b, unnest('{l, h}'::text[]) c ORDER BY a, b, c \gexec
SELECT twin(format('(VALUES (%s, %L)) s (k, w) ON id = k WHEN MATCHED AND k = 1 THEN DELETE', k, w) || :'upsert')
FROM (VALUES (1, 'x'), (2, 'x'), (4, 'x'), (2, 'skip'), (4, 'skip'), (2, 'nested')) v (k, w);
SELECT twin('s ON id = 1 WHEN MATCHED THEN DELETE'), twin('s ON id = k WHEN MATCHED THEN UPDATE SET n = 0');
ROLLBACK;

-- Dropped and virtual columns, and pending rows that are spilled during the merge
BEGIN;
SELECT CASE WHEN current_setting('server_version_num')::int < 180000 THEN 'STORED' ELSE 'VIRTUAL' END AS kind \gset
\set columns 'gone int, id int, v text, g int GENERATED ALWAYS AS (coalesce(id, 0) + 1) ' :kind ' CHECK (g > 0)'
CALL make('wide', :'columns', $$, sort_by 'id'$$);
ALTER TABLE wide DROP gone;
SET LOCAL lakefdw.write_memory = '1MB';
SET LOCAL work_mem = '64kB';
INSERT INTO wide SELECT generate_series(1, 4000, 2), 'x';
SELECT * FROM lake.merge($$MERGE INTO wide USING (SELECT k, repeat('x', 1000) w FROM generate_series(1, 4000) k) s ON g = k + 1
  WHEN MATCHED THEN UPDATE SET v = w, id = g WHEN NOT MATCHED THEN INSERT VALUES (k, w)$$);
SELECT count(*), count(DISTINCT id), sum(g - id), sum(length(v)) FROM wide;
ROLLBACK;

-- Parameters, several multiple assignments, one snapshot, and write.merge.mode
SELECT * FROM lake.merge('MERGE INTO l USING unnest($1) k ON id = k WHEN MATCHED AND k = 1 THEN DELETE
  WHEN MATCHED AND k = 2 THEN UPDATE SET (v, n) = (SELECT $2, k * 10) WHEN MATCHED THEN UPDATE SET (n, v) = (SELECT -k, $3)
  WHEN NOT MATCHED THEN INSERT VALUES (k)', ARRAY[1, 2, 3, 5, 6, 7], 'text', NULL);
SELECT id, v, n FROM l ORDER BY id;
SELECT count(*) FROM lake.snapshots('l');
SELECT * FROM lake.merge('MERGE INTO l USING (SELECT) s ON id = $1 + $2 WHEN MATCHED THEN DELETE', VARIADIC ARRAY[3, 4]);
SELECT FROM lake.set_properties('l', '{"write.merge.mode": "copy-on-write"}');
SELECT * FROM lake.merge('MERGE INTO l USING s ON id = k' || :'upsert');
SELECT summary ? 'added-delete-files' FROM lake.snapshots('l') ORDER BY committed_at OFFSET 2;

-- Pruning by a list and by a range: one file is unreadable.
CALL make('pruned', 'id int, v text', $$, partition_by 'id'$$);
INSERT INTO pruned VALUES (1, '1'), (5, 'x'), (9, '9'), (60000, '60000');
SELECT put_file(file_path, 'damaged') FROM lake.data_files('pruned') WHERE partition->>'id' = '5';
SET enable_nestloop = off;
SELECT * FROM lake.merge('MERGE INTO pruned USING (VALUES (1), (9), (NULL)) s (k) ON id = k WHEN MATCHED THEN UPDATE SET v = k');
SELECT * FROM lake.merge('MERGE INTO pruned USING generate_series(9, 60000) k ON id = k AND v = k::text WHEN MATCHED THEN DELETE');
SELECT try($$SELECT lake.merge('MERGE INTO pruned USING generate_series(1, 1) k ON id + 0 = k WHEN MATCHED THEN DELETE')$$) <> 'ok';
RESET enable_nestloop;
-- Equal keys can be stored as different strings.
SET client_min_messages = warning;
CALL make('strings', 'n numeric, i interval');
INSERT INTO strings VALUES (1.0, '1 day');
SELECT * FROM lake.merge($$MERGE INTO strings USING (VALUES (1.00, interval '24h')) s (a, b) ON n = a AND i = b WHEN MATCHED THEN DELETE$$);

-- An oid constant is among a plan's dependencies, but need not identify a relation.
SELECT * FROM lake.merge('MERGE INTO l USING s ON id = k WHEN MATCHED AND l.tableoid = 1 THEN DELETE');
UPDATE l SET n = 0 WHERE id::oid = 0;

-- The UPDATE clauses share one memory limit.  Each of them assigns 20 MB, to rows that were narrow and are still buffered.
BEGIN;
CALL make('large', 'id int, v text');
INSERT INTO large SELECT generate_series(1, 4000);
CREATE FUNCTION payload(k int) RETURNS text LANGUAGE plpgsql STABLE AS $$
BEGIN
  IF k % 100 = 0 THEN
    ASSERT (SELECT sum(total_bytes) FROM pg_backend_memory_contexts) - current_setting('merges.bytes')::bigint < 72 * 2 ^ 20;
  END IF;
  RETURN repeat(repeat('x', 200), 100);
END $$;
SET LOCAL lakefdw.write_memory = '8MB';
SELECT FROM set_config('merges.bytes', (SELECT sum(total_bytes)::text FROM pg_backend_memory_contexts), true);
SELECT lake.merge('MERGE INTO large USING generate_series(1, 4000) k ON id = k' ||
  string_agg(format(' WHEN MATCHED AND k %% 4 = %s THEN UPDATE SET v = payload(k)', i), '')) FROM generate_series(0, 3) i;
SELECT count(DISTINCT id), sum(octet_length(v)) FROM large;
ROLLBACK;

-- Errors
CREATE DOMAIN required AS int NOT NULL;
CALL make('part', 'id int, r required');
CREATE TABLE parent (LIKE part) PARTITION BY LIST (id);
ALTER TABLE parent ATTACH PARTITION part FOR VALUES IN (1);
CREATE TABLE child () INHERITS (pruned);
SELECT try(format('SELECT lake.merge(%L)', statement)) FROM unnest(ARRAY[NULL, '', 'SELECT 1', 'SELECT 1; SELECT 2',
  'MERGE INTO part USING s ON false WHEN NOT MATCHED THEN INSERT VALUES (1)',
  'MERGE INTO part USING s ON false WHEN NOT MATCHED THEN INSERT VALUES (2, 2)',
  'MERGE INTO l USING s ON id = $1 WHEN MATCHED THEN DELETE',
  'MERGE INTO l USING s ON l.ctid = s.ctid WHEN MATCHED THEN DELETE',
  'MERGE INTO l USING s ON id = k WHEN MATCHED THEN UPDATE SET v = l.xmin']) statement;
SELECT try(format('SELECT lake.merge(''MERGE INTO %s USING s ON false WHEN MATCHED THEN DELETE'')', target))
FROM unnest('{h, parent, pruned, ONLY pruned}'::text[]) target;
SELECT try($$SELECT lake.merge('MERGE INTO l USING s ON false WHEN MATCHED THEN DELETE RETURNING *')$$) ~ '^(0A000|42601) .*RETURNING';
SELECT lake.merge('MERGE INTO l USING s ON missing WHEN MATCHED THEN DELETE');
BEGIN READ ONLY;
SELECT lake.merge('MERGE INTO l USING s ON false WHEN MATCHED THEN DELETE');
ROLLBACK;

SET client_min_messages = warning;
DROP SCHEMA merges CASCADE;
DROP SERVER merges;
DROP ROLE regress_merger;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'merges';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'merges';
DELETE FROM lake.deletion_queue WHERE server = 'merges';

-- Iceberg tables and Parquet files that are addressed by path
\getenv work LAKE_WORK
\set here :work '/paths'
\setenv HERE :here
\! mkdir -p "$HERE" && chmod a+rwX "$HERE"
CREATE SERVER paths FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'paths');
CREATE SCHEMA paths;
SET search_path = paths;
SET test.here = :'here';
SET datestyle = iso;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/edit_metadata.psql
\i :srcdir/sql/include/parquet_files.psql

-- The field ids of these files disagree, so columns must be matched by name.
CALL make('a', 'id int, v text');
CALL make('b', 'extra int[], v text, id bigint');
CALL make('c', 'id text');
CALL make('d', 'other int');
INSERT INTO a VALUES (1, 'one'), (2, 'two');
INSERT INTO b VALUES ('{1}', 'big', 5000000000);
INSERT INTO c VALUES ('x');
INSERT INTO d VALUES (0);
\! cd "$HERE" && for t in a b c d; do cp n/$t-*/data/*.parquet $t.parquet; done
\! cd "$HERE" && install -D a.parquet h/day=2024-01-01/m=01/city=S%C3%A3o%2Fx/000000_0
\! cd "$HERE" && install -D b.parquet h/day=2024-01-02/m=12/city=__HIVE_DEFAULT_PARTITION__/b.parquet
\! cd "$HERE" && install -D c.parquet h/_temporary/c.parquet && cp c.parquet h/.crc && touch h/empty && ln -s . h/loop
\! cd "$HERE" && install -D a.parquet stored/id=9/k=-3/a.parquet && ln -s "$LAKE_DIR" outside
\! cd "$HERE" && install -D a.parquet delta/a.parquet && mkdir delta/_delta_log && echo 'this is not a Parquet file' > text
CALL map('h', 'h');
SELECT attname, atttypid::regtype, attfdwoptions FROM pg_attribute WHERE attrelid = 'h'::regclass AND attnum > 0 ORDER BY attnum;
SELECT * FROM h ORDER BY id;
SELECT pattern, peek(pattern) FROM unnest(ARRAY['a.parquet', '[ab].parquet', 'h/*-02', 'h/**/**/*.parquet', 'h/_t*/', 'h/*/b.parquet',
  'stored/', '[ac].parquet', '[ad].parquet', 'text', 'delta', 'delta/*', 'none']) pattern;
SELECT pattern, left(peek(pattern), 5) FROM unnest(ARRAY['..', 'outside', 'out*/**', '../p*/a.parquet', 'h/*/../../..']) pattern;

-- Partition columns can be declared with any type, and prune files.
CALL map('typed', 'h', 'id bigint, day text, m smallint, city bytea');
SELECT * FROM typed WHERE m < 5 AND day LIKE '2024%';
SELECT count(*) FROM typed WHERE m = 12;
SELECT q, trim(l) FROM unnest(ARRAY['typed WHERE m = 1', 'h WHERE city IS NULL', $$h WHERE day > '2024-01-02'$$, $$h WHERE m = '01' OR id = 3$$]) q,
  public.explain_lines('SELECT * FROM ' || q, 'ANALYZE, COSTS off') l WHERE l ~ 'By Partition';
ALTER TABLE h ALTER m TYPE int;
SELECT attempt('ALTER TABLE h ALTER city TYPE varchar(1)');
CALL map('mistyped', 'h', 'day int');
SELECT attempt('SELECT max(day) FROM mistyped');
-- A stored column takes precedence over the directory name.
CALL map('stored', 'stored');
SELECT *, pg_typeof(k) FROM stored WHERE id = 1;
-- An inferred type does not change the value of a later directory, even to prune it.
\! cd "$HERE" && install -D a.parquet codes/zip=1/a
CALL map('codes', 'codes');
\! cd "$HERE" && install -D a.parquet codes/zip=007/a
SELECT attempt('SELECT max(zip) FROM codes');
SELECT attempt('SELECT count(*) FROM codes WHERE zip ' || test) FROM unnest('{= 7,<> 7}'::text[]) test;
ALTER TABLE codes ALTER zip TYPE int;
SELECT max(zip) FROM codes;
DROP FOREIGN TABLE codes;
ANALYZE h;
SELECT reltuples FROM pg_class WHERE oid = 'h'::regclass;

-- The file list is pinned, also for parallel workers.  The new file renumbers the fields.
\! cd "$HERE" && mkdir many && for i in $(seq 100 399); do cp a.parquet many/$i; done
CALL map('many', 'many');
BEGIN ISOLATION LEVEL REPEATABLE READ;
SELECT count(*) FROM h;
SELECT sum(id) FROM many;
\! cd "$HERE" && cp b.parquet h/a.parquet && cp a.parquet many/400
SELECT count(*) FROM h;
SET LOCAL parallel_setup_cost = 0;
SET LOCAL parallel_tuple_cost = 0;
SET LOCAL min_parallel_table_scan_size = 0;
SET LOCAL parallel_leader_participation = off;
SELECT trim(l) FROM public.explain_lines('SELECT sum(id) FROM many') l WHERE l ~ 'Parallel';
SELECT sum(id) FROM many;
SELECT count(*) FROM lake.pins();
COMMIT;
SELECT id, v, m FROM h ORDER BY 1, 3;
BEGIN ISOLATION LEVEL SERIALIZABLE;
CREATE TABLE seen AS TABLE h;
\! rm "$HERE/h/a.parquet"
\set VERBOSITY sqlstate
COMMIT;
\set VERBOSITY default
-- A file that is not sampled for the schema is checked when it is read.
\! cd "$HERE" && cp c.parquet many/101
SELECT peek('many');
\! cd "$HERE" && cp b.parquet many/101
SELECT peek('many');
SELECT here('many') AS many \gset
CREATE FOREIGN TABLE sampled () SERVER paths OPTIONS (format 'parquet', location :'many', sample_files '1000');
SELECT extra FROM sampled WHERE extra IS NOT NULL;
ALTER FOREIGN TABLE sampled OPTIONS (SET sample_files '0');
ALTER FOREIGN TABLE sampled OPTIONS (SET format 'delta');
DROP FOREIGN TABLE sampled;

-- An Iceberg table follows its newest metadata file, and does not count as its owner.
SELECT substring(metadata_file('a'), 'n/a-[^/]*') AS directory \gset
CALL map('ice', :'directory', format => 'iceberg');
DELETE FROM a WHERE id = 1;
TABLE ice;
SELECT count(*) FROM lake.at(NULL::ice, (SELECT snapshot_id FROM lake.snapshots('ice') WHERE parent_id IS NULL));
SELECT attempt($$SELECT lake.remove_orphan_files('a')$$), left(peek(:'directory'), 5);

-- A format without manifests lists the files of a full scan.
SELECT content, file_format, partition, record_count, file_size_in_bytes > 0 FROM lake.files('h') ORDER BY file_path COLLATE "C";

-- Both kinds are read-only.  Every function that takes a table works or is unsupported.
SELECT s, left(attempt(format(s, 'h')), 5), left(attempt(format(s, 'ice')), 5) FROM unnest(ARRAY['INSERT INTO %s VALUES (1)',
  'UPDATE %s SET id = 1', 'DELETE FROM %s', 'TRUNCATE %s', 'SELECT FROM %s FOR UPDATE', $$SELECT FROM lake.at(NULL::%s, as_of => now())$$,
  'SELECT FROM lake.changes(NULL::%s, NULL)', 'ALTER TABLE %s RENAME v TO w', 'ALTER TABLE %s ADD nope int']) s;
CREATE VIEW calls AS SELECT t, proname, try(format('%s lake.%s(%L::regclass%s%s)', CASE prokind WHEN 'p' THEN 'CALL' ELSE 'SELECT' END, proname, t,
  (SELECT string_agg(format(', %L::%s', CASE proargnames[i + 1] WHEN 'query' THEN 'SELECT 1' WHEN 'where' THEN 'true'
     ELSE coalesce('{"boolean": "f", "jsonb": "{}", "text[]": "{a}", "text": "id", "timestamp with time zone": "now"}'::jsonb ->> proargtypes[i]::regtype::text, '2') END,
     proargtypes[i]::regtype), '' ORDER BY i) FROM generate_series(1, pronargs - pronargdefaults - 1) i),
  CASE WHEN proname ~ '_snapshot$|ancestors|preview|_tag|_branch' AND 'snapshot' = ANY (proargnames) THEN ', snapshot => 2' END)) AS result
  FROM pg_proc, unnest('{h, ice}'::text[]) t WHERE pronamespace = 'lake'::regnamespace AND proargtypes[0] = 'regclass'::regtype
  AND proname <> 'archive_partition';
CREATE TABLE results AS TABLE calls;
SELECT count(*) > 60 FROM results;
SELECT * FROM results WHERE result !~ '^(ok|0A000|22023)' AND (t = 'h' OR result !~ '^(42704|55000)') ORDER BY 1, 2;

-- Options and privileges
SELECT attempt(format('CREATE FOREIGN TABLE bad (id int) SERVER paths OPTIONS (%s)', o)) FROM unnest(ARRAY[$$format 'orc', location '/x'$$,
  $$format 'parquet'$$, $$location '/x'$$, $$format 'parquet', location 'x'$$, $$format 'parquet', location '/x', "table" 't'$$,
  $$format 'iceberg', location '/x', create_if_missing 'true'$$, $$format 'parquet', location '/x', sort_by 'id'$$]) o;
\set moved :here '/h/*-02'
ALTER FOREIGN TABLE h OPTIONS (SET location :'moved');
CREATE ROLE regress_paths;
ALTER SERVER paths OPTIONS (mapping 'usage');
GRANT USAGE ON FOREIGN SERVER paths TO regress_paths;
GRANT ALL ON SCHEMA paths TO regress_paths;
GRANT SELECT (id) ON h TO regress_paths;
SET ROLE regress_paths;
SELECT id FROM h;
SELECT peek('a.parquet');
RESET ROLE;
SET client_min_messages = warning;
DROP OWNED BY regress_paths;
DROP ROLE regress_paths;
DROP SCHEMA paths CASCADE;
DROP SERVER paths;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'paths';

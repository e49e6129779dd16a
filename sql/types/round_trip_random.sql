-- Write tables with random columns, partitioning and file layout, and compare
-- their contents and query results with heap tables.
\getenv work LAKE_WORK
\! mkdir -m 777 "$LAKE_WORK/round_trip"
\set here :work '/round_trip'
CREATE SERVER trip_server FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here');
CREATE SCHEMA trip;
SET search_path = trip;
SET timezone = 'UTC';
SET client_min_messages = warning;
SELECT setseed(0.4);

-- For each type: edge cases, an expression for random values, and transforms.
CREATE TABLE kinds (type text, odd text[], other text, transforms text[]);
INSERT INTO kinds VALUES
  ('boolean', '{true,false}', 'random() < 0.5', '{%s}'),
  ('integer', '{0,-1,2147483647,-2147483648}', '(random() * 200 - 100)::int', '{"bucket(3, %s)","truncate(50, %s)"}'),
  ('bigint', '{0,9223372036854775807,-9223372036854775808}', '(random() * 1e12)::bigint', '{"bucket(3, %s)"}'),
  ('real', '{NaN,Infinity,-Infinity,-0,1e-45,3.4028235e38}', 'random() * 100', NULL),
  ('double precision', '{NaN,Infinity,-Infinity,-0,5e-324,1.7976931348623157e308}', 'random() - 0.5', NULL),
  ('numeric(4,2)', '{0,-79.99,99.99,0.01}', '(random() * 100 - 50)::numeric(4,2)', '{"bucket(3, %s)","truncate(2000, %s)"}'),
  ('numeric(18,0)', '{0,999999999999999999,-999999999999999999}', '(random() * 1e9)::numeric(18,0)', '{"bucket(3, %s)"}'),
  ('numeric(38,10)', '{0,9999999999999999999999999999.9999999999,-0.0000000001}', '(random() * 1e9)::numeric(38,10)', '{"bucket(3, %s)"}'),
  ('date', '{0001-01-01,9999-12-31,1969-12-31,1970-01-01}', 'date ''2026-01-01'' + (random() * 60)::int', '{"bucket(3, %s)",year(%s),month(%s)}'),
  ('time', '{00:00,23:59:59.999999}', 'time ''12:00'' + random() * interval ''1 h''', '{"bucket(3, %s)"}'),
  ('timestamp', '{0001-01-01 00:00,9999-12-31 23:59:59.999999,1969-12-31 23:59:59.999999}', 'timestamp ''2026-01-01'' + random() * interval ''3 d''', '{day(%s),year(%s)}'),
  ('timestamptz', '{0001-01-01 00:00+00,1969-12-31 23:59:59.999999+00}', 'timestamptz ''2026-01-01'' + random() * interval ''9 h''', '{hour(%s),month(%s)}'),
  ('text', ARRAY['', ' ', 'null', repeat(U&'\+10FFFF', 20), repeat('x', 300), U&'\00E9' || chr(1) || E'\t\n"''\\'], 'left(md5(random()::text), 1 + (random() * 31)::int)', '{"bucket(3, %s)","truncate(1, %s)"}'),
  ('uuid', '{00000000-0000-0000-0000-000000000000,ffffffff-ffff-ffff-ffff-ffffffffffff}', 'md5(random()::text)::uuid', '{"bucket(3, %s)"}'),
  ('bytea', '{"\\x","\\x00","\\xffffffffffffffffffffffffffffffffffff"}', 'decode(md5(random()::text), ''hex'')', '{"bucket(3, %s)"}'),
  ('integer[]', '{"{}","{NULL}","{1,NULL,-1}"}', 'ARRAY[1, (random() * 9)::int]', NULL),
  ('text[]', '{"{}","{NULL,\"\"}"}', 'ARRAY[random()::text]', NULL);

CREATE FUNCTION pick(VARIADIC choices text[]) RETURNS text LANGUAGE sql VOLATILE
AS $$ SELECT choices[1 + floor(random() * cardinality(choices))] $$;

-- Compare rows as text, because some types have no equality operator.
CREATE FUNCTION differences() RETURNS bigint LANGUAGE plpgsql AS $$
BEGIN
  RETURN (SELECT count(*) FROM ((SELECT l::text FROM lake l EXCEPT ALL SELECT h::text FROM heap h)
    UNION ALL (SELECT h::text FROM heap h EXCEPT ALL SELECT l::text FROM lake l)) d);
END $$;

CREATE PROCEDURE make(number int) LANGUAGE plpgsql AS $$
DECLARE
  k kinds;
  columns text[] := '{id int}';
  makers text[] := '{g}';
  partitions text[] := '{}';
  n int := 0;
  mode text := pick('copy-on-write', 'merge-on-read');
BEGIN
  FOR k IN SELECT * FROM kinds ORDER BY random() LIMIT 1 + random() * 7 LOOP
    n := n + 1;
    columns := columns || format('c%s %s', n, k.type);
    makers := makers || format('CASE WHEN random() < %s THEN NULL WHEN random() < 0.3 THEN pick(VARIADIC %L)::%s ELSE %s END',
      pick('0', '0.2', '0.9'), k.odd, k.type, k.other);
    IF k.transforms IS NOT NULL AND random() < 0.15 THEN
      partitions := partitions || format(pick(VARIADIC k.transforms), 'c' || n);
    END IF;
  END LOOP;
  EXECUTE format('CREATE TABLE heap (%s)', array_to_string(columns, ', '));
  EXECUTE format('CREATE FOREIGN TABLE lake (%s) SERVER trip_server OPTIONS (namespace ''trip'', "table" ''t%s'',
    create_if_missing ''true'', format_version %L %s, properties %L)', array_to_string(columns, ', '), number, pick('2', '2', '3'),
    CASE WHEN partitions <> '{}' THEN format(', partition_by %L', array_to_string(partitions, ', ')) END,
    jsonb_build_object('write.update.mode', mode, 'write.delete.mode', mode,
      'write.parquet.compression-codec', pick('zstd', 'snappy', 'gzip', 'lz4', 'brotli', 'uncompressed'),
      'write.parquet.page-size-bytes', pick('100', '1048576'), 'write.parquet.dict-size-bytes', pick('50', '2097152'),
      'write.parquet.row-group-size-bytes', pick('3000', '134217728'), 'write.target-file-size-bytes', pick('5000', '536870912')));
  EXECUTE format('INSERT INTO heap SELECT %s FROM generate_series(1, %s) g', array_to_string(makers, ', '), pick('1', '30', '700'));
END $$;

-- Counts conditions for which pruning of files, row groups or pages changes
-- the result.
CREATE FUNCTION lost_rows() RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
  name text;
  operator text;
  wrong bigint := 0;
  is_wrong boolean;
BEGIN
  FOR name, operator IN SELECT attname, o FROM pg_attribute, unnest(ARRAY['=', '<', '>=', '<>']) o
    WHERE attrelid = 'heap'::regclass AND attnum > 0 LOOP
    EXECUTE format('SELECT (SELECT count(*) FROM lake WHERE %1$I %2$s v) <> (SELECT count(*) FROM heap WHERE %1$I %2$s v)
      OR (SELECT count(*) FROM lake WHERE %1$I IS NULL) <> (SELECT count(*) FROM heap WHERE %1$I IS NULL)
      FROM (SELECT %1$I AS v FROM heap WHERE %1$I IS NOT NULL ORDER BY random() LIMIT 1) s', name, operator) INTO is_wrong;
    wrong := wrong + coalesce(is_wrong, false)::int;
  END LOOP;
  RETURN wrong;
END $$;

CREATE PROCEDURE check_trip(number int, step text) LANGUAGE plpgsql AS $$
BEGIN
  IF differences() + lost_rows() > 0 THEN
    RAISE WARNING 'table %, %: % rows differ, % conditions', number, step, differences(), lost_rows();
  END IF;
END $$;

CREATE PROCEDURE trips(count int) LANGUAGE plpgsql AS $$
BEGIN
  FOR i IN 1..count LOOP
    CALL make(i);
    INSERT INTO lake SELECT * FROM heap WHERE id % 3 = 0;
    INSERT INTO lake SELECT * FROM heap WHERE id % 3 <> 0;
    COMMIT;
    CALL check_trip(i, 'written');
    UPDATE lake SET id = id + 1000 WHERE id % 5 = 0;
    UPDATE heap SET id = id + 1000 WHERE id % 5 = 0;
    DELETE FROM lake WHERE id % 7 = 0;
    DELETE FROM heap WHERE id % 7 = 0;
    CALL check_trip(i, 'changed');
    COMMIT;
    CALL check_trip(i, 'changed and committed');
    DROP FOREIGN TABLE lake;
    DROP TABLE heap;
    COMMIT;
  END LOOP;
END $$;
CALL trips(25);
SELECT count(*) AS tables FROM lake.iceberg_tables WHERE table_namespace = 'trip';

SET client_min_messages = error;
DROP SCHEMA trip CASCADE;
DROP SERVER trip_server CASCADE;
DELETE FROM lake.iceberg_tables WHERE table_namespace = 'trip';
DELETE FROM lake.iceberg_namespace_properties WHERE namespace = 'trip';

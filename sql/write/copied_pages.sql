-- Copy-on-write copies the pages that keep all their rows.
\getenv work LAKE_WORK
\set here :work '/copied_pages'
CREATE SERVER copied_pages FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'copied_pages');
CREATE SCHEMA copied_pages;
SET search_path = copied_pages;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on

-- The dictionaries fill up at different rows.  The bounds of pages truncate "long" and "bytes".
CREATE TABLE heap AS
SELECT g AS id, g % 3 AS few, g / 40 AS runs, (g * 7919 % 1000 / 100.0)::numeric(9, 2) AS small, (-g * 1e20)::numeric(30, 1) AS large,
  CASE WHEN g NOT BETWEEN 290 AND 520 AND g % 7 > 0 THEN g::bigint END AS holes, nullif(g % 5, 0) > 2 AS flag,
  CASE WHEN g % 150 = 0 OR g BETWEEN 601 AND 700 THEN 'NaN' ELSE g - 500.0::float8 END AS f,
  timestamptz '2026-01-01' + g * interval '1 h' AS at, md5(g::text) COLLATE "C" AS s, md5(g::text)::uuid AS u,
  (repeat('é', 31) || CASE g % 4 WHEN 0 THEN '€' ELSE 'ab' END || g * 31 % 997) COLLATE "C" AS long,
  CASE g WHEN 444 THEN '\x62' ELSE '\x61' || decode(repeat('ff', 70) || md5(g::text), 'hex') END AS bytes,
  array_fill(g, ARRAY[g % 3]) AS list
FROM generate_series(1, 1000) g;
CREATE PROCEDURE make(name text) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format($q$CREATE TABLE %I (LIKE heap) USING iceberg WITH (server = copied_pages, format_version = 2,
    "write.update.mode" = 'copy-on-write', "write.delete.mode" = 'copy-on-write', "write.metadata.metrics.default" = 'full',
    "write.parquet.page-row-limit" = 100, "write.parquet.dict-size-bytes" = 40,
    "write.parquet.bloom-filter-enabled.column.u" = true, "write.parquet.bloom-filter-enabled.column.at" = true)$q$, name);
END $$;
CALL make('lake');
CALL make('fresh');
INSERT INTO lake TABLE heap;

CREATE VIEW metrics AS
  SELECT name, record_count, value_counts, null_value_counts, nan_value_counts, lower_bounds, upper_bounds
  FROM unnest('{lake, fresh}'::regclass[]) name, lake.files(name);
-- Commits a statement.  The rows must then be those of the heap, and the statistics those of a new file.
CREATE PROCEDURE change(statement text) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE replace(statement, '@', 'lake');
  EXECUTE replace(statement, '@', 'heap');
  TRUNCATE fresh;
  INSERT INTO fresh TABLE heap;
  COMMIT;
  ASSERT NOT EXISTS ((TABLE lake EXCEPT ALL TABLE heap) UNION ALL (TABLE heap EXCEPT ALL TABLE lake)), 'rows';
  ASSERT (SELECT count(DISTINCT to_jsonb(m) - 'name') FROM metrics m) = 1, 'statistics';
END $$;
CALL change('UPDATE @ SET s = NULL, holes = -1, f = ''NaN'' WHERE id = 250');
CALL change('DELETE FROM @ WHERE id IN (1, 1000)');
CALL change('DELETE FROM @ WHERE id IN (100, 101, 444, 600)');
CALL change('DELETE FROM @ WHERE s IN (SELECT unnest(ARRAY[min(s), max(s)]) FROM heap)');
CALL change('DELETE FROM @ WHERE long IN (SELECT unnest(ARRAY[min(long), max(long)]) FROM heap)');
CALL change('DELETE FROM @ WHERE id = (SELECT id FROM heap ORDER BY bytes DESC LIMIT 1)');
CALL change('UPDATE @ SET id = -id WHERE id = 777; INSERT INTO @ (id, s) SELECT g, g FROM generate_series(2001, 2150) g');

-- The page indexes and Bloom filters lose no row.
CREATE FUNCTION missed(name text) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
  condition text;
  total bigint = 0;
  difference bigint;
BEGIN
  FOR condition IN EXECUTE format($q$SELECT DISTINCT %1$L || coalesce(' = ' || quote_literal(%1$I), ' IS NULL') FROM heap WHERE id %% 75 = 0$q$, name)
  LOOP
    EXECUTE format('SELECT (SELECT count(*) FROM heap WHERE %1$s) - (SELECT count(*) FROM lake WHERE %1$s)', condition) INTO difference;
    total := total + abs(difference);
  END LOOP;
  RETURN total;
END $$;
SELECT sum(missed(attname)) FROM pg_attribute WHERE attrelid = 'heap'::regclass AND attnum > 0;

-- A copied file begins a row group, whereas decoded rows join the current one.
CREATE VIEW row_groups AS SELECT array_agg(cardinality(split_offsets)) FROM lake.files('lake');
INSERT INTO lake SELECT * FROM heap WHERE id > 200;
INSERT INTO heap SELECT * FROM heap WHERE id > 200;
CALL change('DELETE FROM @ WHERE id = 555');
TABLE row_groups;
-- With another codec, all pages are encoded again.
SELECT FROM lake.set_properties('lake', '{"write.parquet.compression-codec": "snappy"}');
CALL change('DELETE FROM @ WHERE id = 556');
TABLE row_groups;
-- A file with an older schema is not copied.
ALTER TABLE heap ALTER runs TYPE bigint;
ALTER TABLE lake ALTER runs TYPE bigint;
ALTER TABLE fresh ALTER runs TYPE bigint;
CALL change('DELETE FROM @ WHERE id = 557');
TABLE row_groups;

\echo == Delta, with partitions and a key
CREATE TABLE twin AS SELECT g AS id, g % 2 AS part, repeat(md5(g::text), 3) COLLATE "C" AS s FROM generate_series(1, 70000) g;
\set location :here '/delta'
CREATE TABLE delta (id int PRIMARY KEY, part int, s text COLLATE "C") USING delta
  WITH (server = copied_pages, location = :'location', partition_by = 'part');
INSERT INTO delta TABLE twin;
UPDATE delta SET s = 'new', part = 1 WHERE id IN (20000, 20001);
UPDATE twin SET s = 'new', part = 1 WHERE id IN (20000, 20001);
SELECT partition, record_count FROM lake.files('delta') ORDER BY 2;
SELECT count(*), count(*) FILTER (WHERE (d.part, d.s) = (t.part, t.s)) FROM delta d FULL JOIN twin t USING (id);
SELECT _change_type, ("row").id, ("row").part FROM lake.changes(NULL::delta, 1) ORDER BY 1, 2;

-- A damaged page is reported, although the statement changes none of its rows.
SELECT file_path AS file FROM lake.files('delta') ORDER BY record_count LIMIT 1 \gset
\setenv FILE :file
\! printf damage | dd of="$FILE" bs=1 seek=700000 conv=notrunc status=none
\set VERBOSITY sqlstate
DELETE FROM delta WHERE id = 2;
SELECT count(*) FROM delta WHERE id = 2;

SET client_min_messages = warning;
DROP SCHEMA copied_pages CASCADE;
DROP SERVER copied_pages;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'copied_pages';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'copied_pages';

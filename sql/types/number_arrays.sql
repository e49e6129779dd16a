-- Arrays of numbers are written without extracting their elements, unless they have NULLs.
\getenv work LAKE_WORK
\set here :work '/number_arrays'
CREATE SERVER number_arrays FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'number_arrays');
CREATE SCHEMA number_arrays;
SET search_path = number_arrays;

CREATE TABLE numbers_heap (id int, s smallint[], i int[], l bigint[], r real[], d float8[], grid int[][]);
INSERT INTO numbers_heap SELECT id, a::smallint[], a::int[], a::bigint[] || -9223372036854775807, a::real[] || '{NaN,-0,1e-45}',
  a::float8[] || '{-Infinity,5e-324}', CASE WHEN id > 1 THEN ARRAY[a, a]::int[] END
  FROM generate_series(0, 39) id,
    LATERAL (SELECT ARRAY(SELECT nullif(n * id % 1000 - 500, id - 500 + id % 2) FROM generate_series(1, id / 2 * 40) n)) v(a);
CREATE TABLE numbers (id int, s smallint[], i int[], l bigint[], r real[], d float8[], grid int[][])
  USING iceberg WITH (server = number_arrays);
INSERT INTO numbers TABLE numbers_heap;
SELECT count(*), count(*) FILTER (WHERE array_position(h.i, NULL) > 0) AS with_nulls, count(*) FILTER (WHERE n::text = h::text) AS equal
  FROM numbers n JOIN numbers_heap h USING (id);

SET client_min_messages = error;
DROP SCHEMA number_arrays CASCADE;
DROP SERVER number_arrays;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'number_arrays';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'number_arrays';

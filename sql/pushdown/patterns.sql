-- LIKE and ILIKE are pushed down under any deterministic collation.
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/needs_icu.psql
\if :lacks_icu
\quit
\endif
\getenv work LAKE_WORK
\set here :work '/patterns'
CREATE SERVER patterns FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'patterns');
CREATE SCHEMA patterns;
SET search_path = patterns;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
\i :srcdir/sql/include/edit_metadata.psql
\i :srcdir/sql/include/twins.psql

CREATE TABLE heap (id int, s text COLLATE "en-x-icu", p text COLLATE "en-x-icu");
INSERT INTO heap SELECT g, s, s FROM unnest(ARRAY[
  'Special', 'SPECIAL requests', 'a rather long comment on sPeCiAl deposits and requests', 'speciaL', 'specia', '', NULL,
  'ÉCOLE', 'école', U&'e\0301cole', 'İSTANBUL', 'ISTANBUL', 'ıstanbul', U&'\212Aelvin', 'KELVIN', 'ΟΔΟΣ', 'οδοσ', 'Straße',
  '@[`{', '`{@[', '100%', 'A_B', 'a\b', 'the École of a rather long SPECIAL name']) WITH ORDINALITY u(s, g);
CALL make('lake', 'id int, s text COLLATE "en-x-icu", p text COLLATE "en-x-icu"', $$, partition_by 'p'$$);
INSERT INTO lake TABLE heap;
CREATE COLLATION loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false);

SELECT compare_qual(q) FROM unnest(ARRAY[
  $$s LIKE '%special%'$$, $$s NOT LIKE 'S%'$$, $$s LIKE '_cole'$$, $$s ILIKE '%Special%requests%'$$, $$s ILIKE 'SPECIAL'$$,
  $$s NOT ILIKE '%special%'$$, $$NOT (s ILIKE 'école' OR id = 1)$$, $$s ILIKE 'kelvin'$$, $$s COLLATE "C" ILIKE 'école'$$,
  $$s COLLATE "tr-x-icu" ILIKE 'istanbul'$$, $$s COLLATE "tr-x-icu" LIKE 'I%'$$, $$s ILIKE 'special\'$$, $$s ILIKE '%'$$]) q;
-- PostgreSQL evaluates these, with an error before version 18.
SELECT properties($$SELECT * FROM @ WHERE s COLLATE loose LIKE 'a%' AND s COLLATE loose ILIKE 'a%'$$, '{Pushed Filter}') IS NULL;
SELECT compare($$SELECT id FROM @ WHERE p ILIKE 'ÉCOLE' ORDER BY 1$$, '{Files Total,Files Skipped By Partition}');

\echo == all combinations, with the values in one file and in partitions
CREATE FUNCTION check_all(OUT queries bigint, OUT wrong text) LANGUAGE sql AS $$
  SELECT count(*), min(q) FILTER (WHERE answer(q, 'lake') <> answer(q, 'heap'))
  FROM unnest(ARRAY['s', 'p', 's COLLATE "C"']) c, unnest(ARRAY['LIKE', 'ILIKE', 'NOT ILIKE']) op,
    unnest(ARRAY['%SPECIAL%', '%L', 's_ecial%', 'É%', '%cole%', 'i%', '_stanbul', '__stanbul', U&'\212A%', '%Σ', '%ς', '%SS%',
                 '@[%', '%`{', '%\%', '%\_b', 'A\\B', '', '%rather long comment%']) pattern,
    format('SELECT array_agg(id ORDER BY id) FROM @ WHERE %s %s %s', c, op,
           format('convert_from(%L, ''UTF8'')', convert_to(pattern, 'UTF8'))) q
$$;
SELECT * FROM check_all();
BEGIN;
CALL on_both($$DELETE FROM @ WHERE s ILIKE 'école'$$);
CALL on_both($$INSERT INTO @ SELECT id + 100, upper(s), p FROM @$$);
SELECT * FROM check_all();
COMMIT;
SELECT compare('SELECT * FROM @ ORDER BY id');

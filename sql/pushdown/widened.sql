-- Conditions across time types, and those that only skip data: arithmetic, rounding and char(n)
\getenv work LAKE_WORK
\set here :work '/widened'
CREATE SERVER widened FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'widened');
CREATE SCHEMA widened;
SET search_path = widened;
SET lakefdw.default_server = widened;
SET client_min_messages = warning;
SET TimeZone = 'Europe/Berlin';
SET DateStyle = ISO;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
CREATE FUNCTION show(qual text) RETURNS text RETURN qual || ' => ' ||
  compare('SELECT count(*), sum(id) FROM @ WHERE ' || qual, '{Pushed Filter,Widened Filter}');

-- Counts the conditions by their translation, and lists those with another answer than the heap's.
-- The scan tests each row against its predicate, so a predicate that is too narrow loses rows.
CREATE FUNCTION check_all(conditions text[], OUT exact int, OUT widened int, OUT other int, OUT wrong text)
LANGUAGE sql AS $$
  SELECT count(*) FILTER (WHERE plan ~ 'Pushed'), count(*) FILTER (WHERE plan ~ 'Widened'),
    count(*) FILTER (WHERE plan IS NULL),
    min(condition) FILTER (WHERE answer(query, 'lake') <> answer(query, 'heap') OR answer(query, 'heap') !~ '^\(')
  FROM unnest(conditions) condition, concat('SELECT count(*), sum(id) FROM @ WHERE ', condition) query,
    properties(query, '{Pushed Filter,Widened Filter}') plan
$$;

-- ---- times ----

CREATE TABLE moments (zone text, at timestamptz);
INSERT INTO moments VALUES
  ('Europe/Berlin', '2025-03-30 01:00Z'), ('Europe/Berlin', '2025-10-26 01:00Z'),
  ('America/St_Johns', '2006-10-29 02:31Z'),     -- 00:01 became 23:01
  ('America/Sao_Paulo', '2017-10-15 03:00Z'),    -- no midnight
  ('Pacific/Apia', '2011-12-30 10:00Z'),         -- a day was skipped
  ('America/Juneau', '1867-10-19 00:31:13Z'),    -- a day was repeated
  ('UTC', '2025-02-28 12:00Z');                  -- a month after four different days
CREATE TABLE heap (id int, d date, ts timestamp, tz timestamptz);
INSERT INTO heap SELECT row_number() OVER (), local, local, t
FROM moments, unnest('{0, 1 day, 1 mon}'::interval[]) earlier, generate_series(-30, 30) g,
  LATERAL (SELECT (g * abs(g) + g) * interval '5 min') s (distance),
  LATERAL (SELECT at - earlier + distance, (at AT TIME ZONE zone) - earlier + distance) v (t, local);
INSERT INTO heap VALUES (0, NULL, NULL, NULL), (-1, 'infinity', 'infinity', 'infinity'),
  (-2, '-infinity', '-infinity', '-infinity');
CREATE TABLE lake (LIKE heap) USING iceberg WITH (partition_by = 'year(ts)');
INSERT INTO lake TABLE heap;

SELECT show(q) FROM unnest(ARRAY[
  $$tz >= date '2025-03-30'$$, $$d < timestamptz '2025-03-30 00:00:01'$$,
  $$ts >= timestamptz '2025-03-30 03:15'$$, $$ts = timestamptz '2025-03-30 03:30'$$,
  $$ts = timestamptz '2025-10-26 00:30Z'$$, $$tz = date 'infinity'$$, $$ts > timestamptz '-infinity'$$,
  $$d IN (timestamptz 'infinity', timestamptz '2025-03-30')$$, $$tz < date '200000-01-01'$$,
  $$(ts AT TIME ZONE 'UTC' AT TIME ZONE 'Asia/Tokyo')::date = '2025-03-30'$$,
  $$tz + interval '2 hours' > '2025-03-30'$$, $$tz + interval '1 day' > '2025-03-30'$$,
  $$ts + interval '1 month' = '2025-02-28 12:00'$$, $$d - 7 = '2025-03-23'$$, $$7 + d <> '2025-03-23'$$,
  $$(tz - interval '4 hours')::date = '2025-07-01'$$, $$d + NULL::int > '2025-03-23'$$,
  $$id > 0 AND timestamptz '2025-03-31' - tz < '1 day'$$, $$id > 0 AND d - date '2025-03-31' <= -2$$,
  $$ts + interval '1000 years' > '3025-03-30'$$, $$ts + id * interval '1 day' > '2025-03-30'$$]) q;

CREATE FUNCTION check_moment(zone text, at timestamptz) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  PERFORM set_config('TimeZone', zone, true);
  RETURN check_all(array_agg(format('%s %s %s', operand, (ARRAY['=', '<', '<=', '>', '>=', '<>'])[1 + n % 6], literal)))
  FROM (SELECT operand, literal, row_number() OVER (ORDER BY md5(operand || literal)) AS n
    FROM unnest(ARRAY['d', 'ts', 'tz', 'tz::timestamp', 'date_trunc(''hour'', ts)', 'ts::timestamptz::date',
        'tz + interval ''1 day''', 'ts + interval ''1 day''', 'tz + interval ''1 mon''',
        'ts + interval ''1 mon''', 'tz - interval ''-1 mon 1 day''', 'd + interval ''1 mon''',
        'date_trunc(''hour'', tz) + interval ''1 day''', '(tz + interval ''1 day'')::date']) operand,
      unnest('{-70 min, -10 min, 0, 30 min, 60 min}'::interval[]) distance,
      unnest(ARRAY[format('timestamptz %L', at + distance),
        format('timestamp %L', (at - interval '1 s')::timestamp + interval '1 s' + distance)]) literal) c;
END $$;
SELECT zone, check_moment(zone, at) FROM moments;

-- A unit or a zone can be a parameter of a generic plan.
CREATE FUNCTION show_prepared(qual text, argument text) RETURNS text LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan AS $$
DECLARE
  result text;
BEGIN
  EXECUTE 'PREPARE on_lake (text) AS SELECT count(*), sum(id) FROM lake WHERE ' || qual;
  EXECUTE 'PREPARE on_heap (text) AS SELECT count(*), sum(id) FROM heap WHERE ' || qual;
  result := compare(format('EXECUTE on_@ (%L)', argument), '{Pushed Filter}');
  DEALLOCATE on_lake;
  DEALLOCATE on_heap;
  RETURN format('%s, %L => %s', qual, argument, result);
END $$;
SELECT show_prepared(qual, argument) FROM (VALUES
  ($$(tz AT TIME ZONE $1)::date = '2025-03-30'$$, '{Asia/Tokyo, UTC, JST, No/Such, NULL}'::text[]),
  ($$date_trunc($1, tz) = '2025-03-01'$$, '{month, microseconds, nonsense, NULL}'),
  ($$date_trunc('day', tz, $1) = '2025-03-29 15:00Z'$$, '{Asia/Tokyo}'),
  ($$date_part($1, tz) < 2007$$, '{year, month}')) v (qual, arguments), unnest(arguments) argument;

SELECT show(q) FROM unnest(ARRAY[$$d IS NOT DISTINCT FROM '2025-03-30'$$, $$'2025-03-30' IS DISTINCT FROM d$$,
  $$d IS NOT DISTINCT FROM nullif(current_date, current_date)$$, $$d IS DISTINCT FROM nullif(current_date, current_date)$$,
  $$tz IS DISTINCT FROM date '2025-03-30'$$, 'ts IS DISTINCT FROM d']) q;

-- COALESCE, and ranges.  The function hides an "@".
CREATE FUNCTION has(anyrange, anyelement) RETURNS bool LANGUAGE sql IMMUTABLE AS 'SELECT $1 @> $2';
SELECT show(q) FROM unnest(ARRAY[$$coalesce(d, 'infinity') > '2025-03-30'$$, $$NOT '2025-03-30' >= coalesce(d, ts::date, '2026-01-01')$$,
  $$coalesce(nullif(current_date, current_date), d) = '2025-03-30'$$, $$coalesce(id, 1 / (current_date - current_date)) = 5$$,
  $$has(tstzrange(tz, NULL), '2025-03-30')$$, $$daterange(NULL, d, '(]') && '(2025-03-29,2025-03-31)'$$,
  $$NOT has(daterange(d, NULL), '2025-03-30')$$, $$(ts, ts) OVERLAPS (timestamp '2025-03-31', timestamp '2025-03-30')$$]) q;
SELECT compare(format('SELECT count(*), sum(id) FROM @ WHERE has(%s, d)', r)) FROM unnest(ARRAY[$$daterange '(2025-03-29,2025-03-31]'$$,
  $$daterange '(,2025-03-01)'$$, $$daterange '(,)'$$, $$daterange 'empty'$$, $$daterange(current_date + 9000, NULL)$$]) r;
SELECT compare($$SELECT sum((SELECT sum(id) FROM @ WHERE has(r, id))) FROM (
  SELECT int4range(nullif(g * 9, 18), nullif(g * 11, 33)) r FROM generate_series(0, 20) g OFFSET 0) s$$);

-- 02:30 is skipped and means 03:30, so the least of many local times is not the earliest instant.
SET TimeZone = 'Europe/Berlin';
CALL on_both('TRUNCATE @');
CALL on_both($$INSERT INTO @ (id, tz) VALUES (1, '2025-03-30 03:00'), (2, '2025-03-30 03:30')$$);
CREATE FUNCTION local_times(count int) RETURNS timestamp[] IMMUTABLE
RETURN ARRAY(SELECT timestamp '2025-03-30 02:30' + g * interval '30 min' FROM generate_series(0, count - 1) g);
SELECT compare('SELECT count(*) FROM @ WHERE tz = ANY (local_times(101))');
-- MERGE restricts its target to a list of keys, or to their range if there are too many.
SELECT updated FROM unnest('{101, 100001}'::int[]) count, lake.merge(format(
  'MERGE INTO lake USING unnest(local_times(%s)) s (at) ON tz = at AND id = 1
   WHEN MATCHED THEN UPDATE SET d = at', count));
-- A merge join would miss 03:00 after 02:30, so a subquery must not be turned into a join.
CALL on_both('DELETE FROM @ WHERE id = 2');
CALL on_both($$INSERT INTO @ (tz) SELECT unnest(local_times(900)) + interval '1 day'$$);
CREATE TABLE outer_times AS SELECT at FROM unnest(local_times(200)) at WHERE at <> '2025-03-30 03:30';
ANALYZE outer_times;
SET enable_nestloop = off;
SELECT compare('SELECT sum((SELECT count(*) FROM @ WHERE tz = at)) FROM outer_times');
RESET enable_nestloop;

-- ---- numbers ----

DROP TABLE heap, lake;
CREATE TABLE heap (id int, s smallint, l bigint, n numeric(38,10), f real, d float8);
INSERT INTO heap SELECT g + 100, g, 2::numeric ^ 53 + g, g / 10.0, 16777216 + g, g / 10.0 FROM generate_series(-20, 20) g;
INSERT INTO heap (id, f, d) VALUES (1, 'NaN', 'NaN'), (2, 'Infinity', '-Infinity'), (3, 1e-40, 1e-300), (4, NULL, NULL);
CREATE TABLE lake (LIKE heap) USING iceberg;
INSERT INTO lake TABLE heap;
SELECT show(q) FROM unnest(ARRAY['s + 5 > 20', '5 - s = 20', 's + 0 > 10', 's - 5 <> 0', 's + id > 110',
  'n = 0.3::float8', 'l > 9007199254740993::float8', 'd - 0.1 >= 1', '1 - d > 0', $$n + 'NaN' > 1$$,
  's + (SELECT NULL::int) > 1', '(s = 1 AND abs(id) = 101) OR s = 2', 's = 1 OR abs(id) = 102',
  'NOT (s > 1 OR abs(id) = 101) OR s = 5', 'NOT (s > 1 AND abs(id) = 102)']) q;
SELECT check_all(array_agg(format('%s %s %s', operand, op, literal)))
FROM unnest('{=, <, <=, >, >=}'::text[]) op, (VALUES
  ('{s + 1, 3 - s, s + 0.5 - 2, s::real + 1, s + 1e17::float8 - 1e17::float8}'::text[], '{0, 16, 2.5}'::text[]),
  ('{l::float8, l::real, l - 1, l + 0.5}', '{9007199254740992, 9007199254740995::float8}'),
  ('{n::float8, n::real, n + 0.1::float8, 1 - n}', '{0.3, 0.3::real, 0.30000000000000004::float8}'),
  ('{f + 1::real, f::numeric, f - 1}', '{16777200, 16777216, 16777220}'),
  ('{d + 0.1, d + 1e16, d::numeric}', '{0.3, 0, 1e16}')) v (operands, literals),
  unnest(operands) operand, unnest(literals) literal;

-- ---- strings that another engine has padded ----

DROP TABLE heap, lake;
CREATE TABLE stored (id int, c text) USING iceberg WITH (partition_by = 'truncate(2, c)');
CREATE TABLE strings AS
SELECT unnest(ARRAY['', 'a', E'a\t', E'a\tb', 'a b', 'a!', 'a%', 'ab', 'b', 'é']) AS string;
INSERT INTO stored SELECT row_number() OVER (), left(string || repeat(' ', spaces), 4)
FROM strings, unnest('{0, 1, 9}'::int[]) spaces;
CREATE FOREIGN TABLE lake (id int, c char(4) COLLATE "C") SERVER widened OPTIONS ("table" 'stored');
CREATE TABLE heap AS TABLE lake;
SELECT show(q) FROM unnest(ARRAY[$$c = 'a  '$$, $$c IN ('a', 'b')$$, $$c <> 'a'$$, $$c LIKE 'ab %'$$,
  $$c LIKE '%b  '$$, $$c = 'a '::text$$, $$c IS NULL$$,
  $$c = ANY (array_fill('ab'::bpchar, '{200}') || 'a'::bpchar)$$]) q;
SELECT check_all(array_agg(format('%s %s %L', operand, op, string || suffix)))
FROM unnest('{c, c::text}'::text[]) operand, unnest('{=, <, <=, >, >=, LIKE}'::text[]) op, strings,
  unnest('{"", " ", "%"}'::text[]) suffix;

-- Equality is widened if the spellings are too many, or have no limit.
CREATE FOREIGN TABLE roomy (c char(66), s varchar(4) OPTIONS (column_name 'c')) SERVER widened OPTIONS ("table" 'stored');
SELECT q, answer('SELECT count(*) FROM @ WHERE ' || q, 'roomy'),
  left(properties('SELECT * FROM roomy WHERE ' || q, '{Pushed Filter,Widened Filter}'), 50)
FROM unnest(ARRAY[$$c = 'ab'$$, $$c = 'a'$$, $$c IN ('a', 'ab')$$, $$s::bpchar = 'a'$$]) q;

-- Padding beyond the length is not in the list, so it cannot be read.  ALTER TYPE removes it.
CREATE TABLE excess USING iceberg AS SELECT 'a    ' AS c;
CREATE FOREIGN TABLE too_short (c char(4)) SERVER widened OPTIONS ("table" 'excess');
TABLE too_short;
ALTER TABLE excess ALTER c TYPE char(4);
SELECT c FROM excess WHERE c = 'a';

-- A key follows the same rule.
CREATE TABLE keyed (c char(4) PRIMARY KEY) USING iceberg;
INSERT INTO keyed VALUES ('a '), ('ab');
SELECT q, compare('SELECT count(*) FROM keyed WHERE ' || q, '{Pushed Filter,Widened Filter}')
FROM unnest(ARRAY[$$c = 'a  '$$, $$c <> 'a'$$, $$c LIKE 'a'$$, $$c LIKE 'a   '$$]) q;

-- If another engine pads one nevertheless, a DELETE must not mistake it for another value.
CREATE FOREIGN TABLE as_text (c text NOT NULL) SERVER widened OPTIONS ("table" 'other', create_if_missing 'true');
CREATE FOREIGN TABLE padded (c char(4) COLLATE "C" NOT NULL) SERVER widened OPTIONS ("table" 'other', primary_key 'c');
INSERT INTO as_text VALUES ('a   ');
SELECT q, answer(format('DELETE FROM @ WHERE %s RETURNING 1', q), 'padded')
FROM unnest(ARRAY[$$c <> 'a'$$, $$c > 'a'$$, $$c::text NOT IN ('a', 'b')$$, $$c::text LIKE 'a_%'$$,
  $$c = 'a   '::text$$, $$c::text IN ('a   ', 'b')$$]) q;
SELECT count(*) FROM as_text;
SELECT count(*) FROM padded WHERE c = 'a';
SELECT c FROM padded WHERE c = 'a';
DELETE FROM padded WHERE c = 'a';
SELECT count(*) FROM as_text;

-- ---- values that are known only at run time ----

-- If they allow no exact translation, the condition is widened.
CREATE TABLE daily USING iceberg WITH (partition_by = 'year(at)') AS
  SELECT timestamptz '2021-01-01 12:00' + g * interval '1 day' AS at FROM generate_series(0, 1400) g;
SET plan_cache_mode = force_generic_plan;
PREPARE on_days(date[]) AS SELECT count(*) FROM daily WHERE at::date = ANY ($1);
SELECT days, answer(q, ''), properties(q, '{Files Skipped By Partition}', 'ANALYZE')
FROM unnest('{100, 101}'::int[]) days,
  format('EXECUTE on_days(%L)', ARRAY(SELECT date '2022-02-01' + 2 * g FROM generate_series(1, days) g)) q;
PREPARE by_code(bpchar) AS SELECT count(*) FROM roomy WHERE c = $1;
SELECT answer(q, ''), properties(q, '{Pushed Filter,Widened Filter}', 'ANALYZE') FROM concat($$EXECUTE by_code('a')$$) q;
RESET plan_cache_mode;

-- The searches of the rescan cache can alternate between both translations.
CREATE FOREIGN TABLE roomy_rows (id int, c char(66)) SERVER widened OPTIONS ("table" 'stored');
SELECT answer(q, ''), properties(q, '{Rescan Cache Rows}', 'ANALYZE')
FROM concat($$SELECT sum((SELECT count(*) FROM roomy_rows WHERE c = (ARRAY['ab', 'a', 'b'])[1 + g % 3]::bpchar LIMIT g))
  FROM generate_series(1, 99) g$$) q;

-- ---- enums ----

DROP FOREIGN TABLE lake;
DROP TABLE heap;
CREATE TYPE state AS ENUM ('new', 'open', 'closed');
CREATE TABLE heap (id int, state state, at timestamp(3), code char(2));
CREATE TABLE lake (LIKE heap) USING iceberg WITH (partition_by = 'state, month(at)', sort_by = 'state');
ALTER TYPE state ADD VALUE 'waiting' BEFORE 'open';
INSERT INTO heap SELECT g, (enum_range(NULL::state))[1 + g % 5], date '2025-01-27' + g / 4 * interval '11 hours', g % 3
FROM generate_series(1, 200) g;
INSERT INTO lake TABLE heap;
SELECT show(q) FROM unnest(ARRAY[$$state = 'open'$$, $$state NOT IN ('new', 'open')$$, $$state < 'open'$$,
  $$NOT state <= 'open'$$, $$state > 'closed'$$, $$state::text LIKE '%n'$$, $$state::text COLLATE "C" < 'open'$$]) q;
SELECT compare(q) FROM unnest(ARRAY['SELECT min(state), max(state) FROM @', 'SELECT state FROM @ ORDER BY 1 LIMIT 1',
  'SELECT count(*) FROM @ JOIN (SELECT DISTINCT state FROM heap WHERE id % 5 IN (1, 3)) s USING (state)']) q;

-- ---- nothing takes a match for granted ----

-- The widened conditions accept all rows of January's files.
SELECT compare(q) FROM unnest(ARRAY[
  $$SELECT count(*), max(at) FROM @ WHERE at + interval '1 mon' < '2025-02-28 12:00'$$,
  $$SELECT id FROM @ WHERE at + interval '1 mon' < '2025-02-28 06:00' ORDER BY at DESC, id LIMIT 3$$,
  $$SELECT id FROM @ WHERE id + 1 < 20 ORDER BY id DESC LIMIT 1$$]) q;
CALL on_both($$DELETE FROM @ WHERE at + interval '1 mon' < '2025-02-28 12:00'$$);
CALL on_both($$UPDATE @ SET id = -id WHERE id - 1 > 190 AND code = '1'$$);
CALL on_both($$DELETE FROM @ WHERE state > 'open' AND at >= timestamptz '2025-02-01'$$);
SELECT compare('SELECT count(*), sum(id) FROM @');
SELECT FROM lake.rewrite_data_files('lake', "where" => 'id + 1 > 5');

-- The original condition still raises its error in a row that is read.
SELECT compare('SELECT count(*) FROM @ WHERE id + 2147483600 > 0');

SET client_min_messages = error;
DROP SCHEMA widened CASCADE;
DROP SERVER widened CASCADE;

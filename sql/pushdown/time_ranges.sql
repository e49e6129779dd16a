-- Conditions on truncated dates and timestamps are pushed down as ranges.
\getenv work LAKE_WORK
\set here :work '/time_ranges'
CREATE SERVER time_ranges FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'time_ranges');
CREATE SCHEMA time_ranges;
SET search_path = time_ranges;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/edit_metadata.psql
\i :srcdir/sql/include/twins.psql

SET TimeZone = 'UTC';
SET DateStyle = ISO;
-- Times around unusual changes of the clock, and around the year 1.
CREATE TABLE heap (id int, d date, ts timestamp, tz timestamptz);
CREATE TABLE moments (zone text, at timestamptz);
INSERT INTO moments VALUES
  ('America/St_Johns', '2006-10-29 02:31Z'),     -- 00:01 became 23:01
  ('America/Sao_Paulo', '2017-10-15 03:00Z'),    -- no midnight
  ('America/Havana', '2019-11-03 05:00Z'),       -- two midnights
  ('Pacific/Apia', '2011-12-30 10:00Z'),         -- a day was skipped
  ('America/Juneau', '1867-10-19 00:31:13Z'),    -- a day was repeated
  ('Australia/Lord_Howe', '2020-04-04 15:00Z'),  -- a change of 30 minutes
  ('Europe/Berlin', '2500-10-31 01:00Z'),        -- beyond the listed transitions
  ('Asia/Kolkata', '0001-01-01 00:00Z');
INSERT INTO heap SELECT row_number() OVER (), t, t, t
FROM moments, generate_series(-100, 100) g, generate_series(-1, 0) u,
  LATERAL (SELECT at + g * interval '29.5 min' + u * interval '1 us') s(t);
INSERT INTO heap VALUES (0);
CALL make('lake', 'id int, d date, ts timestamp, tz timestamptz', $$, partition_by 'year(tz)'$$);
INSERT INTO lake TABLE heap;

SELECT compare_qual(q) FROM unnest(ARRAY[
  $$ts::date = '2006-10-29'$$, $$'2006-10-29' > ts::date$$, $$NOT ts::date <= '2006-10-29'$$,
  $$ts::date <> '2006-10-29'$$, $$ts::date = timestamp '2006-10-29 01:00'$$, $$ts::date < 'infinity'$$,
  $$ts::date IN ('2006-10-29', '2011-12-30', NULL)$$, $$ts::date NOT IN ('2006-10-29', NULL)$$,
  $$ts::date NOT IN ('2006-10-29', '2011-12-30')$$, $$ts::date <> ALL ('{}')$$, $$NOT ts::date > ANY ('{2011-12-30,2017-10-15}')$$,
  $$date_trunc('Month', ts) = '2019-11-01'$$, $$date_trunc('month', ts) = '2019-11-02'$$,
  $$date_trunc('week', ts)::date >= '2019-11-02'$$, $$date_trunc('century', ts) < '0001-01-01'$$,
  $$date_trunc('month', d) = '2019-11-01'$$, $$date_trunc('day', tz) = date '2019-11-03'$$,
  $$extract(year FROM d) = 2011$$, $$extract(year FROM ts) BETWEEN -1 AND 0.5$$, $$date_part('year', tz) > 2019$$,
  $$(tz AT TIME ZONE 'America/St_Johns')::date = '2006-10-29'$$, $$date_trunc('day', tz, 'Pacific/Apia') = '2011-12-30 10:00Z'$$,
  $$extract(month FROM d) = 10$$, $$date_trunc('nonsense', ts) = '2019-11-01'$$, $$date_trunc('timezone', ts) = '2019-11-01'$$,
  $$(tz AT TIME ZONE 'No/Where')::date = '2006-10-29'$$, $$date_trunc('day', ts) = timestamptz '2019-11-03'$$,
  $$date_trunc('hour', tz)::date = '2019-11-03'$$, $$ts::date = d$$]) q;

\echo == every result near a change of the clock, in that time zone
CREATE FUNCTION check_zone(zone text, at timestamptz, OUT pushed int, OUT wrong text) LANGUAGE plpgsql AS $$
DECLARE
  e text;
  q text;
BEGIN
  PERFORM set_config('TimeZone', zone, true);
  pushed := 0;
  FOREACH e IN ARRAY ARRAY['tz::date', 'date_trunc(''day'', tz)', 'date_trunc(''hour'', tz)', 'date_trunc(''day'', d)'] LOOP
    FOR q IN EXECUTE format($q$SELECT DISTINCT format('SELECT count(*), sum(id) FROM @ WHERE %%s %%s %%L', $1, op, %s)
        FROM heap, unnest('{=,>}'::text[]) op WHERE tz BETWEEN $2 - interval '90 min' AND $2 + interval '90 min'$q$, e) USING e, at
    LOOP
      pushed := pushed + (properties(q, '{Pushed Filter}') IS NOT NULL)::int;
      IF answer(q, 'lake') <> answer(q, 'heap') THEN wrong := q; END IF;
    END LOOP;
  END LOOP;
END $$;
SELECT zone, pushed, wrong FROM moments, check_zone(zone, at);

\echo == a cached plan follows TimeZone
SET plan_cache_mode = force_generic_plan;
PREPARE one_day(date) AS SELECT (SELECT sum(id) FROM lake WHERE tz::date = $1), (SELECT sum(id) FROM heap WHERE tz::date = $1),
  (SELECT sum(id) FROM lake WHERE tz::date = '2011-12-30'), (SELECT sum(id) FROM heap WHERE tz::date = '2011-12-30');
EXECUTE one_day('2011-12-31');
SET TimeZone = 'Pacific/Apia';
EXECUTE one_day('2011-12-31');
EXECUTE one_day(NULL);
PREPARE before(date) AS SELECT count(*) FROM lake WHERE tz::date < $1;
EXECUTE before('infinity');
RESET plan_cache_mode;

\echo == pruning, joins and changes
SELECT compare($$SELECT count(*) FROM @ WHERE tz::date = '2019-11-03'$$, '{Files Total,Files Skipped By Partition}');
SELECT compare($$SELECT zone, (SELECT count(*) FROM @ WHERE tz::date = at::date) FROM moments ORDER BY 1$$);
BEGIN;
CALL on_both($$DELETE FROM @ WHERE tz::date = '2019-11-03'$$);
CALL on_both($$UPDATE @ SET tz = '2019-11-03 12:00' WHERE date_trunc('hour', ts) = '2006-10-29 02:00'$$);
SELECT compare($$SELECT count(*), sum(id) FROM @ WHERE tz::date = '2019-11-03'$$);
COMMIT;
SELECT compare('SELECT * FROM @ ORDER BY id');

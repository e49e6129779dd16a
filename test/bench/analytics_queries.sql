-- The queries of analytics.py, apart from TPC-H.  Each follows a line with its
-- suite and name.  A "duckdb" line replaces text that DuckDB would not accept.
--
-- "events" has one row for each line item, in the order of time.  The schema
-- "local" has heap copies of some tables.  All results are totally ordered.

-- single: sums
SELECT sum(l_extendedprice), avg(l_quantity), count(*) FROM lineitem;

-- single: min_max
SELECT min(l_shipdate), max(l_shipdate) FROM lineitem;

-- single: few_groups
SELECT l_shipmode, count(*), sum(l_quantity) FROM lineitem GROUP BY l_shipmode ORDER BY l_shipmode;

-- single: many_groups
SELECT l_partkey, sum(l_extendedprice) AS total FROM lineitem
GROUP BY l_partkey ORDER BY total DESC, l_partkey LIMIT 10;

-- single: text_groups
SELECT l_comment, count(*) AS total FROM lineitem
GROUP BY l_comment ORDER BY total DESC, l_comment LIMIT 10;

-- single: count_distinct
SELECT count(DISTINCT l_partkey) FROM lineitem;

-- single: grouped_distinct
SELECT l_shipmode, count(DISTINCT l_suppkey) FROM lineitem GROUP BY l_shipmode ORDER BY l_shipmode;

-- single: date_trunc
SELECT date_trunc('month', happened) AS period, count(*), sum(amount) FROM events
GROUP BY period ORDER BY period;

-- single: top_n
SELECT * FROM lineitem ORDER BY l_extendedprice DESC, l_orderkey, l_linenumber LIMIT 10;

-- single: latest
SELECT id, happened, amount FROM events ORDER BY happened DESC, id LIMIT 10;

-- single: like_icu
-- duckdb: COLLATE "en-US-x-icu" =>
SELECT count(*) FROM lineitem WHERE l_comment COLLATE "en-US-x-icu" LIKE '%special%requests%';

-- single: ilike_icu
-- duckdb: COLLATE "en-US-x-icu" =>
SELECT count(*) FROM lineitem WHERE l_comment COLLATE "en-US-x-icu" ILIKE '%Special%';

-- single: distinct
SELECT DISTINCT l_shipmode, l_shipinstruct FROM lineitem ORDER BY l_shipmode, l_shipinstruct;

-- single: one_day
SELECT count(*), sum(amount) FROM events WHERE happened::date = date '1995-06-17';

-- single: struct_field
-- duckdb: details ->> 'mode' => details.mode
SELECT count(*) FROM events WHERE details ->> 'mode' = 'AIR';

-- single: functions
SELECT count(*) FROM lineitem WHERE lower(l_shipmode) = 'air' AND extract(year FROM l_shipdate) = 1995;

-- local: all_rows
SELECT n_name, sum(l_extendedprice * (1 - l_discount)) FROM lineitem
JOIN local.supplier ON s_suppkey = l_suppkey
JOIN local.nation ON n_nationkey = s_nationkey
GROUP BY n_name ORDER BY n_name;

-- local: selective
SELECT p_container, count(*), sum(l_extendedprice) FROM lineitem
JOIN local.part ON p_partkey = l_partkey
JOIN local.supplier ON s_suppkey = l_suppkey
WHERE p_brand = 'Brand#23' AND s_nationkey < 5
GROUP BY p_container ORDER BY p_container;

-- local: two_facts
SELECT c_mktsegment, extract(year FROM o_orderdate) AS period, sum(l_quantity) FROM lineitem
JOIN orders ON o_orderkey = l_orderkey
JOIN local.customer ON c_custkey = o_custkey
WHERE c_nationkey = 7
GROUP BY c_mktsegment, period ORDER BY c_mktsegment, period;

-- small: point
SELECT * FROM orders WHERE o_orderkey = 4711;

-- small: point_aggregate
SELECT count(*), sum(l_quantity) FROM lineitem WHERE l_orderkey = 4711;

-- small: point_join
SELECT o_orderdate, l_linenumber, l_quantity FROM orders JOIN lineitem ON l_orderkey = o_orderkey
WHERE o_orderkey = 4711 ORDER BY l_linenumber;

-- small: lookups
SELECT c_name, n_name FROM lineitem
JOIN orders ON o_orderkey = l_orderkey
JOIN customer ON c_custkey = o_custkey
JOIN local.nation ON n_nationkey = c_nationkey
WHERE l_orderkey = 4711 AND l_linenumber = 1;

-- small: local_lookups
SELECT c_custkey, o_totalprice FROM local.customer JOIN orders ON o_orderkey = c_custkey
WHERE c_custkey BETWEEN 1 AND 5 ORDER BY c_custkey;

-- small: tiny_tables
SELECT r_name, count(*) FROM nation JOIN region ON r_regionkey = n_regionkey GROUP BY r_name ORDER BY r_name;

-- cancel: dense_join
SELECT count(*), max(o_comment) FROM lineitem JOIN orders ON l_orderkey = o_orderkey;

-- cancel: hashed_join
SELECT count(*), max(a.l_quantity + b.l_quantity) FROM lineitem a JOIN lineitem b USING (l_orderkey, l_linenumber);

-- cancel: groups
SELECT max(n) FROM (SELECT sum(l_quantity) AS n FROM lineitem GROUP BY l_orderkey, l_linenumber) s;

-- cancel: distinct_values
SELECT count(DISTINCT l_comment) FROM lineitem;

-- cancel: sort
SELECT l_orderkey, l_linenumber FROM lineitem ORDER BY l_comment, l_orderkey, l_linenumber OFFSET 6000000;

-- cancel: window
SELECT max(total) FROM (SELECT sum(l_quantity) OVER (PARTITION BY l_returnflag ORDER BY l_partkey) AS total
	FROM lineitem) w;

-- cancel: percentile
SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY l_partkey) FROM lineitem;

-- cancel: rollup
SELECT count(*) FROM (SELECT sum(l_quantity) FROM lineitem GROUP BY ROLLUP (l_partkey, l_suppkey)) r;

-- cancel: cte
WITH items AS MATERIALIZED (SELECT l_orderkey, l_comment FROM lineitem)
SELECT (SELECT max(l_orderkey) FROM items), (SELECT max(l_comment) FROM items);

-- cancel: range_join
SELECT count(*) FROM nation JOIN orders ON o_orderkey BETWEEN n_nationkey * 1000 AND n_nationkey * 200000;

-- The suite "everyday" reads the tables of analytics_everyday.sql.

-- everyday: latest_per_key
SELECT action, count(*), sum(id) FROM (SELECT action, id,
	row_number() OVER (PARTITION BY account ORDER BY happened DESC, id) AS place FROM clicks) c
WHERE place = 1 GROUP BY action ORDER BY action;

-- everyday: latest_lateral
SELECT category, sum(p.amount) FROM articles a, LATERAL (SELECT amount FROM purchases
	WHERE article = a.article ORDER BY happened DESC, id LIMIT 1) p
GROUP BY category ORDER BY category;

-- everyday: moving_sum
SELECT max(total) FROM (SELECT sum(amount) OVER (PARTITION BY article ORDER BY happened
	RANGE interval '12 hours' PRECEDING) AS total FROM purchases) p;

-- everyday: twelve_tables
SELECT count(*), min(a.category), max(f.country)
FROM articles a, articles b, articles c, articles d, articles e, articles g, articles h,
	networks f, networks i, networks j, networks k, networks l
WHERE a.article < 500 AND b.article = a.article AND c.article = a.article AND d.article = a.article
	AND e.article = b.article + 1 AND g.article = c.article + 2 AND h.article = d.article + 3
	AND f.low = e.article * 2000000::bigint AND i.low = f.low AND j.low = f.low AND k.high = i.high AND l.high = j.high;

-- everyday: distinct_on
SELECT count(*), sum(amount) FROM (SELECT DISTINCT ON (account) amount FROM purchases
	ORDER BY account, amount DESC) p;

-- everyday: running_total
SELECT count(*), max(total) FROM (SELECT sum(amount) OVER (PARTITION BY account ORDER BY id) AS total
	FROM purchases) p WHERE total > 2000;

-- everyday: share_of_total
SELECT count(*) FROM (SELECT amount, sum(amount) OVER (PARTITION BY article) AS total FROM purchases) p
WHERE amount * 10 > total;

-- everyday: sessions
SELECT count(*) FILTER (WHERE gap > interval '30 minutes')
FROM (SELECT happened - lag(happened) OVER (PARTITION BY account ORDER BY happened) AS gap FROM clicks) c;

-- everyday: last_page
SELECT id, account, amount FROM purchases ORDER BY amount, id OFFSET 999000;

-- everyday: union
SELECT count(*) FROM (SELECT account, article FROM clicks UNION SELECT account, article FROM purchases) u;

-- everyday: except
SELECT count(*) FROM (SELECT account FROM clicks EXCEPT SELECT account FROM purchases) e;

-- everyday: cte_twice
WITH kept AS (SELECT account, article, amount FROM purchases WHERE status <> 'returned')
SELECT (SELECT count(DISTINCT account) FROM kept),
	(SELECT max(total) FROM (SELECT sum(amount) AS total FROM kept GROUP BY article) a);

-- everyday: rollup
SELECT country, category, count(*), sum(amount) FROM purchases JOIN accounts USING (account)
JOIN articles USING (article) GROUP BY ROLLUP (country, category) ORDER BY country, category;

-- everyday: split_url
SELECT split_part(url, '/', 3) AS host, count(*), max(length(url)) FROM clicks GROUP BY host ORDER BY host;

-- everyday: regex
-- duckdb: url ~ '/(ba|ko)[a-z]*/.*=4[0-9]$' => regexp_matches(url, '/(ba|ko)[a-z]*/.*=4[0-9]$')
SELECT count(*) FROM clicks WHERE url ~ '/(ba|ko)[a-z]*/.*=4[0-9]$';

-- everyday: json_text
-- duckdb: ::jsonb =>::json
SELECT details::jsonb ->> 'channel' AS channel, sum(amount) FROM purchases GROUP BY channel ORDER BY channel;

-- everyday: unnest
SELECT label, count(*) FROM (SELECT unnest(labels) AS label FROM clicks) l GROUP BY label ORDER BY label;

-- everyday: percentiles
SELECT action, percentile_cont(0.5) WITHIN GROUP (ORDER BY latency),
	percentile_cont(0.99) WITHIN GROUP (ORDER BY latency)
FROM clicks GROUP BY action ORDER BY action;

-- everyday: local_days
SELECT date_trunc('day', happened AT TIME ZONE 'Europe/Berlin') AS local_day, count(DISTINCT account) FROM clicks
GROUP BY local_day ORDER BY local_day;

-- everyday: statistics
SELECT action, avg(latency), stddev(latency), min(latency), max(latency) FROM clicks GROUP BY action ORDER BY action;

-- everyday: not_in
SELECT count(*) FROM accounts WHERE account NOT IN (SELECT account FROM purchases WHERE status = 'delivered');

-- everyday: or_join
SELECT count(*), sum(amount) FROM accounts a JOIN purchases p ON p.account = a.account OR p.account = a.referrer
WHERE a.account < 200;

-- everyday: range_join
SELECT country, count(*) FROM clicks JOIN networks ON address BETWEEN low AND high WHERE action = 'refund'
GROUP BY country ORDER BY country;

-- everyday: above_average
SELECT count(*) FROM purchases p
WHERE amount > 1.41421 * (SELECT avg(amount) FROM purchases o WHERE o.account = p.account);

-- everyday: string_agg
SELECT count(*), max(history) FROM (SELECT string_agg(status, ',' ORDER BY id) AS history FROM purchases
	GROUP BY account) p;

-- dashboard: time_bucket
SELECT floor(extract(epoch FROM happened) / 7200) * 7200 AS time, count(*), avg(latency) FROM clicks
GROUP BY 1 ORDER BY 1;

-- dashboard: time_series
SELECT floor(extract(epoch FROM happened) / 300) * 300 AS time, status AS metric, sum(amount) FROM purchases
WHERE happened BETWEEN '2024-03-01T00:00:00Z' AND '2024-03-08T00:00:00Z' GROUP BY 1, 2 ORDER BY 1, 2;

-- dashboard: date_bin
-- duckdb: date_bin => time_bucket
SELECT date_bin(interval '6 hours', happened, timestamptz '2024-01-01')::timestamp, max(latency) FROM clicks
GROUP BY 1 ORDER BY 1;

-- dashboard: epoch_to_timestamp
SELECT to_timestamp(floor(extract(epoch FROM happened) / 86400) * 86400)::timestamp, count(*) FROM clicks
GROUP BY 1 ORDER BY 1;

-- dashboard: percentile_series
SELECT date_trunc('day', happened)::date, percentile_cont(0.95) WITHIN GROUP (ORDER BY latency) FROM clicks
WHERE happened >= '2024-10-01' GROUP BY 1 ORDER BY 1;

-- dashboard: weekly
SELECT (date_trunc('week', happened + interval '1 day') - interval '1 day')::date, count(DISTINCT account)
FROM purchases GROUP BY 1 ORDER BY 1;

-- dashboard: heat_map
SELECT extract(dow FROM happened)::integer + 1, extract(hour FROM happened)::integer, count(*) FROM clicks
GROUP BY 1, 2 ORDER BY 1, 2;

-- dashboard: histogram
SELECT floor(amount / 25) * 25, count(*) FROM purchases GROUP BY 1 ORDER BY 1;

-- dashboard: binned
SELECT floor((article - 100.0) / 2500.0) * 2500.0 + 100.0, count(*) FROM clicks GROUP BY 1 ORDER BY 1;

-- dashboard: width_bucket
-- duckdb: width_bucket(amount, 0, 600, 12) => floor(amount / 50) + 1
SELECT width_bucket(amount, 0, 600, 12), count(*) FROM purchases GROUP BY 1 ORDER BY 1;

-- dashboard: remainder
SELECT amount - amount % 50, count(*) FROM purchases GROUP BY 1 ORDER BY 1;

-- dashboard: unit_price
SELECT status, avg(amount / (1 + article % 7)) FROM purchases GROUP BY 1 ORDER BY 1;

-- dashboard: net_amount
SELECT status, sum(round(amount / 1.19, 2)) FROM purchases GROUP BY 1 ORDER BY 1;

-- dashboard: ratio_filter
SELECT count(*) FROM purchases WHERE amount / nullif(article, 0) > 1.50001;

-- dashboard: percentage
SELECT status, sum(amount / nullif(article, 0) * 100), max(amount / nullif(article, 0)) FROM purchases
GROUP BY 1 ORDER BY 1;

-- dashboard: conversion
SELECT happened::date, 100.0 * sum(CASE WHEN action IN ('buy', 'cart') THEN 1 ELSE 0 END) / count(*) FROM clicks
GROUP BY 1 ORDER BY 1;

-- dashboard: clamped
SELECT status, sum(least(greatest(amount, 10), 400)) FROM purchases GROUP BY 1 ORDER BY 1;

-- dashboard: contains
SELECT count(*) FROM clicks WHERE lower(url) LIKE '%mao%';

-- dashboard: contains_accented
SELECT count(*) FROM reviews WHERE lower(title) LIKE '%mao%';

-- dashboard: search
SELECT stars, count(*) FROM reviews WHERE title ILIKE '%kés%' OR title ILIKE 'tom%' GROUP BY 1 ORDER BY 1;

-- dashboard: filter_values
SELECT DISTINCT action FROM clicks ORDER BY 1 LIMIT 1000;

-- dashboard: filter_pairs
SELECT DISTINCT status, article % 3 FROM purchases ORDER BY 1, 2;

-- dashboard: next_page
SELECT id, account, amount FROM purchases WHERE (happened, id) > (timestamptz '2024-07-01', 497000)
ORDER BY happened, id LIMIT 50;

-- dashboard: next_page_unsorted
SELECT account, id, amount FROM purchases WHERE (account, id) > (50000, 1000) ORDER BY account, id LIMIT 50;

-- dashboard: largest
SELECT id, amount, country, category FROM purchases JOIN accounts USING (account) JOIN articles USING (article)
ORDER BY amount DESC, id LIMIT 20;

-- dashboard: latest
SELECT id, url, country, category FROM clicks LEFT JOIN accounts USING (account) LEFT JOIN articles USING (article)
ORDER BY happened DESC LIMIT 2000;

-- dashboard: by_name
SELECT category, id, amount FROM purchases JOIN articles USING (article) ORDER BY category, id LIMIT 100;

-- dashboard: top_series
SELECT date_trunc('month', happened)::date, article, sum(amount) FROM purchases
JOIN (SELECT article FROM purchases GROUP BY 1 ORDER BY sum(amount) DESC LIMIT 5) top USING (article)
GROUP BY 1, 2 ORDER BY 1, 2;

-- dashboard: unique
SELECT count(*) FROM (SELECT id FROM purchases WHERE id IS NOT NULL GROUP BY id HAVING count(*) > 1) failures;

-- dashboard: accepted_values
SELECT count(*) FROM (SELECT status, count(*) FROM purchases GROUP BY status) found
WHERE status NOT IN ('delivered', 'shipped', 'new');

-- dashboard: relationships
SELECT count(*) FROM purchases p LEFT JOIN accounts a USING (account) WHERE p.account IS NOT NULL AND a.account IS NULL;

-- dashboard: surrogate_key
SELECT count(DISTINCT md5(coalesce(id::text, '_null_') || '-' || coalesce(status::text, '_null_'))) FROM purchases;

-- dashboard: row_hash
SELECT max(md5(concat_ws('|', id, account, status, amount, happened::date))) FROM purchases;

-- Creates the tables of a web shop in DuckDB.  analytics_data.py defines the macros.

CREATE MACRO instant(i, count) AS timestamptz '2024-01-01 00:00+00' + to_seconds(i * 366 * 86400 // count);

CREATE TABLE clicks AS
SELECT i AS id, instant(i, rows(2000000)) AS happened, skewed(i, 1, rows(200000), 2) AS account,
	skewed(i, 2, 20000, 5)::integer AS article,
	['view', 'click', 'search', 'cart', 'buy', 'refund'][1 + skewed(i, 3, 6, 3)] AS action,
	uniform(i, 4, 4000000000) AS address,
	concat('https://', word(skewed(i, 5, 200, 4)), '.example/', phrase(i, 6, 4, '/'), '?ref=', uniform(i, 7, 5000)) AS url,
	if(uniform(i, 8, 50) > 0, exp(uniform(i, 9, 1000000) / 150000), NULL) AS latency,
	list_transform(range(uniform(i, 10, 5)), lambda n: word(skewed(i * 5 + n, 11, 500, 4))) AS labels
FROM range(rows(2000000)) t(i);

CREATE TABLE purchases AS
SELECT i AS id, instant(i, rows(1000000)) AS happened, skewed(i, 12, rows(200000), 2) AS account,
	skewed(i, 13, 20000, 5)::integer AS article,
	['delivered', 'shipped', 'new', 'returned'][1 + skewed(i, 14, 4, 3)] AS status,
	((100 + uniform(i, 15, 50000)) * 0.01)::decimal(12, 2) AS amount,
	concat('{"channel": "', ['web', 'app', 'store'][1 + uniform(i, 16, 3)], '", "coupon": "', word(uniform(i, 17, 300)),
		'", "delivery": {"days": ', uniform(i, 18, 15), ', "zip": "', uniform(i, 19, 90000), '"}}') AS details
FROM range(rows(1000000)) t(i);

CREATE TABLE accounts AS
SELECT i AS account, word(skewed(i, 20, 40, 3)) AS country, date '2022-01-01' + uniform(i, 21, 1000)::integer AS opened,
	if(uniform(i, 22, 5) < 2, uniform(i, 23, rows(200000)), NULL) AS referrer
FROM range(rows(200000)) t(i);

CREATE TABLE articles AS
SELECT i::integer AS article, word(skewed(i, 24, 60, 3)) AS category FROM range(20000) t(i);

CREATE TABLE networks AS
SELECT i * 2000000 AS low, i * 2000000 + uniform(i, 25, 2000000) AS high, word(uniform(i, 26, 40)) AS country
FROM range(2000) t(i);

CREATE TABLE reviews AS
SELECT i AS id, 1 + uniform(i, 27, 5)::integer AS stars,
	replace(upper(word(uniform(i, 28, 5000))) || ' ' || phrase(i, 29, 8, ' '), 'es', 'és') AS title
FROM range(rows(500000)) t(i);

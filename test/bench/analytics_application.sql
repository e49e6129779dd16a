-- The queries of the suite "application", in the format of analytics_queries.sql.
--
-- They start from a local table and ask something about each of its rows, in the forms that Django,
-- SQLAlchemy, Prisma and PostgREST generate.  An outer aggregation keeps large results short.

-- application: django_latest
SELECT count(latest), max(latest)::date FROM (
	SELECT (SELECT u0.happened FROM clicks u0 WHERE u0.account = a.account ORDER BY u0.happened DESC LIMIT 1) AS latest
	FROM local.accounts a WHERE a.opened < '2022-04-01') s;

-- application: django_sum
SELECT count(spent), sum(spent) FROM (
	SELECT (SELECT sum(u0.amount) AS total FROM purchases u0 WHERE u0.account = a.account GROUP BY u0.account) AS spent
	FROM local.accounts a) s;

-- application: django_exists_case
SELECT CASE WHEN EXISTS (SELECT 1 AS a FROM purchases u0
	WHERE u0.account = a.account AND u0.happened > a.opened + interval '900 days' LIMIT 1) THEN 'active' ELSE 'idle' END, count(*)
FROM local.accounts a GROUP BY 1 ORDER BY 1;

-- application: django_filter
SELECT count(*) FROM local.accounts a
WHERE (SELECT u0.status FROM purchases u0 WHERE u0.account = a.account ORDER BY u0.id DESC LIMIT 1) = 'returned';

-- application: django_order_by
SELECT a.account, coalesce((SELECT count(u0.id) FROM clicks u0 WHERE u0.account = a.account AND u0.action = 'buy'
	GROUP BY u0.account), 0) AS bought
FROM local.accounts a WHERE a.referrer IS NOT NULL ORDER BY 2 DESC, 1 LIMIT 20;

-- application: django_page
SELECT a.account, (SELECT u0.amount FROM purchases u0 WHERE u0.account = a.account ORDER BY u0.id DESC LIMIT 1),
	EXISTS (SELECT 1 AS a FROM clicks u0 WHERE u0.account = a.account AND u0.action = 'refund' LIMIT 1)
FROM local.accounts a ORDER BY a.opened DESC, a.account LIMIT 50 OFFSET 100;

-- application: django_array
SELECT count(*), sum(cardinality(recent)) FROM (
	SELECT ARRAY(SELECT u0.article FROM purchases u0 WHERE u0.account = a.account ORDER BY u0.id DESC LIMIT 5) AS recent
	FROM local.accounts a WHERE a.opened < '2022-02-01') s;

-- application: django_three_values
SELECT count(first), count(last), sum(visits) FROM (
	SELECT (SELECT u0.id FROM purchases u0 WHERE u0.account = a.account ORDER BY u0.id LIMIT 1) AS first,
		(SELECT u0.id FROM purchases u0 WHERE u0.account = a.account ORDER BY u0.id DESC LIMIT 1) AS last,
		(SELECT count(*) FROM clicks u0 WHERE u0.account = a.account) AS visits
	FROM local.accounts a WHERE a.opened >= '2024-08-01') s;

-- application: sqlalchemy_previous
SELECT count(previous), sum(previous) FROM (
	SELECT (SELECT c.article FROM clicks c WHERE c.account = r.account AND c.happened < r.happened
		ORDER BY c.id DESC LIMIT 1) AS previous
	FROM local.returns r) s;

-- application: sqlalchemy_lateral
SELECT a.country COLLATE "C", count(*), sum(p.amount) FROM local.accounts a
JOIN LATERAL (SELECT amount FROM purchases WHERE purchases.account = a.account ORDER BY id DESC LIMIT 3) p ON true
WHERE a.opened < '2022-03-01' GROUP BY 1 ORDER BY 1;

-- application: sqlalchemy_lateral_totals
SELECT sum(t.orders), sum(t.total), max(t.largest) FROM local.accounts a
LEFT OUTER JOIN LATERAL (SELECT count(*) AS orders, sum(amount) AS total, max(amount) AS largest FROM purchases
	WHERE purchases.account = a.account AND purchases.status <> 'returned') t ON true
WHERE a.opened < '2022-03-01';

-- application: sqlalchemy_recent_total
SELECT count(total), sum(total) FROM (
	SELECT (SELECT sum(amount) FROM (SELECT amount FROM purchases p WHERE p.account = a.account ORDER BY p.id DESC LIMIT 3) l) AS total
	FROM local.accounts a WHERE a.opened < '2022-02-01') s;

-- application: sqlalchemy_average
SELECT count(*) FROM local.accounts a
WHERE a.opened < '2023-01-01' AND (SELECT avg(c.latency) FROM clicks c WHERE c.account = a.account) > 200;

-- application: sqlalchemy_within_days
SELECT sum((SELECT count(*) FROM clicks c WHERE c.account = r.account
	AND c.happened BETWEEN r.happened - interval '7 days' AND r.happened)) FROM local.returns r;

-- application: sqlalchemy_not_exists_or
SELECT count(*) FROM local.accounts a WHERE a.referrer IS NULL
	OR NOT EXISTS (SELECT 1 FROM purchases p WHERE p.account = a.account AND p.article <> a.referrer);

-- application: sqlalchemy_favorite
SELECT count(favorite), sum(favorite) FROM (
	SELECT (SELECT c.article FROM clicks c WHERE c.account = a.account GROUP BY c.article
		ORDER BY count(*) DESC, c.article LIMIT 1) AS favorite
	FROM local.accounts a WHERE a.opened < '2022-02-01') s;

-- application: moving_distinct
SELECT d.day, (SELECT count(DISTINCT p.account) FROM purchases p
	WHERE p.happened >= d.day - interval '7 days' AND p.happened < d.day)
FROM local.days d ORDER BY 1;

-- application: prisma_include
SELECT count(*), sum(json_array_length(purchases)) FROM (
	SELECT t1.account, t6.data AS purchases FROM local.accounts t1
	LEFT JOIN LATERAL (SELECT coalesce(json_agg(data), '[]') AS data FROM (
		SELECT t4.data FROM (SELECT json_build_object('id', t3.id, 'amount', t3.amount) AS data FROM (
			SELECT t2.* FROM purchases t2 WHERE t1.account = t2.account) t3) t4) t5) t6 ON true
	WHERE t1.opened < '2022-02-01') s;

-- application: prisma_take
SELECT account, json_array_length(purchases), json_array_length(clicks) FROM (
	SELECT t1.account, p.data AS purchases, c.data AS clicks FROM local.accounts t1
	LEFT JOIN LATERAL (SELECT coalesce(json_agg(data), '[]') AS data FROM (
		SELECT json_build_object('id', t3.id, 'amount', t3.amount) AS data FROM (
			SELECT t2.* FROM purchases t2 WHERE t1.account = t2.account) t3 ORDER BY t3.id DESC LIMIT 5) t5) p ON true
	LEFT JOIN LATERAL (SELECT coalesce(json_agg(data), '[]') AS data FROM (
		SELECT json_build_object('id', t3.id, 'action', t3.action) AS data FROM (
			SELECT t2.* FROM clicks t2 WHERE t1.account = t2.account) t3 ORDER BY t3.id DESC LIMIT 5) t5) c ON true
	WHERE t1.account > 5000 ORDER BY t1.account LIMIT 200) s ORDER BY 1;

-- application: postgrest_embed
WITH source AS (
	SELECT accounts.account, coalesce(embedded.rows, '[]') AS purchases FROM local.accounts
	LEFT JOIN LATERAL (SELECT json_agg(embedded) AS rows FROM (
		SELECT p.id, p.status, p.amount FROM purchases p WHERE p.account = accounts.account
		ORDER BY p.id DESC LIMIT 10 OFFSET 0) embedded) embedded ON true
	WHERE accounts.opened < '2022-01-15')
SELECT count(*), sum(json_array_length(purchases)) FROM (SELECT * FROM source) t;

-- application: postgrest_nested
WITH source AS (
	SELECT articles.article, coalesce(embedded.rows, '[]') AS purchases FROM local.articles
	LEFT JOIN LATERAL (SELECT json_agg(embedded) AS rows FROM (
		SELECT p.id, visits.count FROM purchases p
		LEFT JOIN LATERAL (SELECT count(*) AS count FROM clicks c WHERE c.account = p.account) visits ON true
		WHERE p.article = articles.article) embedded) embedded ON true
	WHERE articles.article BETWEEN 5000 AND 5300)
SELECT count(*), sum(json_array_length(purchases)) FROM (SELECT * FROM source) t;

-- application: postgrest_to_one
SELECT count(*), sum(length(embedded.status::text)) FROM local.returns r
LEFT JOIN LATERAL (SELECT p.status, p.amount FROM purchases p WHERE p.id = r.purchase LIMIT 1) embedded ON true;

-- application: few_rows
SELECT r.purchase, (SELECT p.amount FROM purchases p WHERE p.id = r.purchase)
FROM local.returns r WHERE r.purchase % 100000 = 0 AND r.purchase < 500000 ORDER BY 1;

-- application: any_array
-- duckdb: JOIN purchases p ON p.article = ANY (w.articles) => , unnest(w.articles) u(article) JOIN purchases p USING (article)
SELECT count(*), sum(p.amount) FROM local.wish_lists w JOIN purchases p ON p.article = ANY (w.articles);

-- application: like_pattern
SELECT f.pattern COLLATE "C", count(*) FROM local.filters f JOIN clicks c ON c.url LIKE f.pattern GROUP BY 1 ORDER BY 1;

-- application: text_min_max
SELECT count(low), count(high) FROM (SELECT min(url) AS low, max(url) AS high FROM clicks GROUP BY article) s;

-- application: text_partition
SELECT max(n), sum(n) FROM (SELECT row_number() OVER (PARTITION BY url ORDER BY id) AS n FROM clicks) s;

-- application: text_distinct_on
SELECT count(*), sum(id) FROM (SELECT DISTINCT ON (a.country) p.id FROM local.accounts a JOIN purchases p USING (account)
	ORDER BY a.country, p.id DESC) s;

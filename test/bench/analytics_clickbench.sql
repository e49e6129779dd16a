-- Creates the table of ClickBench in DuckDB, with made-up rows in place of its web log.
-- It has the constants that the queries look for, and as many columns as the original.
-- analytics_data.py defines the macros.

CREATE TABLE hits AS
WITH visits AS (
	SELECT i, skewed(i, 1, rows(800000), 2) AS visitor,
		-- Neighboring rows draw from the same pages, as they do in a log sorted by site.
		skewed(i, 2, rows(30000), 5) + i * 40 // rows(4000000) * rows(30000) AS page,
		skewed(i, 3, rows(40000), 5) + i * 40 // rows(4000000) * rows(40000) AS source,
		uniform(i, 4, 100) < 13 AS searched,
		timestamp '2013-07-01' + to_seconds(i % rows(200000) * 31 * 86400 // rows(200000)) AS happened
	FROM range(rows(4000000)) t(i))
SELECT (hash(i, 5) >> 1)::bigint AS watchid,
	CASE WHEN uniform(i, 6, 100) < 15 THEN ''
		ELSE phrase(page // 3, 7, 9, ' ') || if(page % 500 = 1, ' - Google', '') END AS title,
	happened AS eventtime, happened::date AS eventdate,
	if(i < rows(200000), 62, 100 + (i // rows(200000)) * 1000 + skewed(visitor, 8, 300, 6))::integer AS counterid,
	(uniform(visitor // 2, 9, 4000000000) - 2000000000)::integer AS clientip,
	skewed(visitor, 10, 9000, 8)::integer AS regionid,
	if(visitor = 5000, 435090932899640449, (hash(visitor, 11) >> 1)::bigint) AS userid,
	concat('http://', if(page % 2500 = 7, 'google', word(skewed(page, 12, 20000, 6))), '.example/',
		phrase(page, 13, 9, '/'), '?id=', uniform(page, 14, 1000000000)) AS url,
	CASE WHEN uniform(i, 15, 100) < 19 THEN '' ELSE
		concat('https://', if(source % 3 = 0, 'www.', ''), word(skewed(source, 16, 20000, 6)), '.example/',
			phrase(source, 17, 9, '/'), '?from=', uniform(source, 18, 1000000000)) END AS referer,
	(uniform(i, 19, 100) < 7)::integer AS isrefresh,
	(1920 - skewed(visitor, 20, 1600, 9))::integer AS resolutionwidth,
	if(visitor % 18 = 3, 1 + skewed(visitor, 21, 40, 4), 0)::integer AS mobilephone,
	if(visitor % 18 = 3, word(skewed(visitor, 22, 165, 8)), '') AS mobilephonemodel,
	(skewed(i, 23, 10, 2) - 1)::integer AS traficsourceid,
	if(searched, 2 + skewed(i, 24, 90, 9), 0)::integer AS searchengineid,
	if(uniform(i, 25, 160) = 0, 2 + skewed(i, 26, 18, 3), 0)::integer AS advengineid,
	if(searched, phrase(skewed(i, 27, rows(650000), 3), 28, 7, ' '), '') AS searchphrase,
	(1900 - skewed(visitor, 29, 1500, 5))::integer AS windowclientwidth,
	(1000 - skewed(visitor, 30, 800, 5))::integer AS windowclientheight,
	(uniform(i, 31, 100) < 7)::integer AS islink, (uniform(i, 32, 140) = 0)::integer AS isdownload,
	(uniform(i, 33, 10) = 0)::integer AS dontcounthits,
	if(source = 0, 3594120000172545465, (hash(source, 34) >> 1)::bigint) AS refererhash,
	if(page = 0, 2868770270353813622, (hash(page, 35) >> 1)::bigint) AS urlhash,
	{filler}
FROM visits;

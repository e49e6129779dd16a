# Rechecks of queries that read a mirror, and queries on a source whose mirror is locked

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	CREATE TABLE prices (id int PRIMARY KEY, price int);
	INSERT INTO prices SELECT g, g * 10 FROM generate_series(1, 3) g;
	CREATE TABLE stock AS SELECT g AS id, 0 AS n FROM generate_series(1, 3) g;
	SELECT lake.mirror('prices', 'lake');
}
setup				{ CALL lake.refresh_mirrors(); }
setup				{ UPDATE prices SET price = 21 WHERE id = 2; }

teardown
{
	SELECT lake.drop_mirror('prices');
	DROP TABLE prices, stock, prices_lake;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
setup				{ BEGIN; }
step s1_update		{ UPDATE stock SET n = n + 1; }
step s1_lock		{ ALTER FOREIGN TABLE prices_lake RENAME TO renamed; }
step s1_commit		{ COMMIT; }
step s1_rollback	{ ROLLBACK; }

session s2
setup				{ SET lakefdw.use_mirrors = on; SET seq_page_cost = 1e5; SET random_page_cost = 1e5; }
step s2_join		{ SELECT id, n, price FROM stock JOIN prices_lake USING (id) ORDER BY id FOR UPDATE OF stock; }
step s2_subquery	{ UPDATE stock SET n = n + (SELECT price FROM prices_lake WHERE id = stock.id) RETURNING *; }
step s2_sum			{ SELECT sum(price) FROM prices; }

permutation s1_update s2_join s1_commit
permutation s1_update s2_subquery s1_commit
permutation s1_lock s2_sum s1_rollback

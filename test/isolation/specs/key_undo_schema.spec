# lake.revert_schema beside writers that lock the rows of two tables in either order.  There must be
# no deadlock, and each row must end with its old price and the writer's units.

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	CREATE SCHEMA shop;
	CREATE TABLE shop.t (id int PRIMARY KEY, price int, units int) USING iceberg;
	CREATE TABLE shop.u (id int PRIMARY KEY, price int, units int) USING iceberg;
	INSERT INTO shop.t VALUES (1, 5, 0);
	INSERT INTO shop.u VALUES (1, 5, 0);
}
setup { UPDATE shop.t SET price = 0; UPDATE shop.u SET price = 0; }
setup
{
	CREATE TABLE night AS
		SELECT min(committed_at) AS since, max(committed_at) AS until FROM lake.snapshots('shop.t');
}

teardown
{
	DROP TABLE night;
	DROP SCHEMA shop CASCADE;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
setup			{ SET deadlock_timeout = '400ms'; BEGIN; }
step s1_revert	{ SELECT rel, rows_combined FROM night, lake.revert_schema('shop', since, until); }
step s1_commit	{ COMMIT; }
step s1_read	{ TABLE shop.t UNION ALL TABLE shop.u; }

session s2
setup			{ SET deadlock_timeout = '20s'; BEGIN; }
step s2_t		{ UPDATE shop.t SET units = units + 1 WHERE id = 1; }
step s2_u		{ UPDATE shop.u SET units = units + 1 WHERE id = 1; }
step s2_commit	{ COMMIT; }

permutation s2_t s1_revert s2_u s2_commit s1_commit s1_read

# The revert gives up its lock on t, perhaps before the writer asks for it.
permutation s2_u s1_revert s2_t(*) s2_commit s1_commit s1_read

# A later writer waits, and changes the repaired rows.
permutation s1_revert s2_u s1_commit s2_t s2_commit s1_read

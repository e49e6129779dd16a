# DDL does not judge cold rows by the version of the lake table that its transaction has pinned.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	DO $$ BEGIN
		EXECUTE format('CREATE SERVER hosted FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse %L)',
			lake_work() || '/tiering_pinned_' || txid_current());
	END $$;
	CREATE TABLE t (at date, a int, b int) PARTITION BY RANGE (at);
	CREATE TABLE t0 PARTITION OF t FOR VALUES FROM ('2000-01-01') TO ('2001-01-01');
	CREATE TABLE t1 PARTITION OF t FOR VALUES FROM ('2001-01-01') TO ('2002-01-01');
	INSERT INTO t VALUES ('2000-01-01', 1, NULL);
	SELECT FROM lake.mirror('t', 'hosted') m, lake.set_tiering(m, 'at', transparent => false);
}
setup { DROP TABLE t0; }

teardown
{
	DROP SERVER hosted CASCADE;
	DROP TABLE IF EXISTS t, t1;
	DROP EXTENSION lakefdw;
}

session migration
setup			{ SET datestyle = ISO; }
step pin		{ BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT a FROM lake.at(NULL::t_lake, ref => 'main'); }
step drop		{ ALTER TABLE t DROP b; }
step require	{ ALTER TABLE t ALTER a SET NOT NULL; }
step attach		{ ALTER TABLE t ATTACH PARTITION t1 DEFAULT; }
step late		{ INSERT INTO t VALUES ('2000-06-01', 5, 6); }
step commit		{ COMMIT; }
step read		{ TABLE t_lake ORDER BY at; }

session other
step update		{ UPDATE t_lake SET a = NULL, b = 2; }
step insert		{ INSERT INTO t VALUES ('2001-01-01', 3, 4); }
step detach		{ ALTER TABLE t DETACH PARTITION t1; }
step key		{ CREATE TABLE t2 PARTITION OF t DEFAULT; ALTER TABLE t ADD PRIMARY KEY (at, a); }
step refresh	{ CALL lake.refresh_mirrors(); }
step extend		{ ALTER TABLE t ADD d int; }

permutation pin update drop commit read
permutation pin update require commit
permutation pin insert detach attach commit read

# A late row is checked against the latest version, which has the new column's field.
permutation key refresh extend pin refresh late commit

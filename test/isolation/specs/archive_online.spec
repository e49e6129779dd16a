# While a partition is copied, the application goes on, loses no change, and never deadlocks.

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	-- The n-th copy of row 1 waits for the advisory lock n.
	CREATE SEQUENCE copies;
	CREATE FUNCTION next_copy() RETURNS bigint LANGUAGE sql AS 'SELECT nextval(''public.copies'')';
	CREATE FUNCTION gate(id int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$
	BEGIN
		IF id = 1 AND current_query() ~ '^SELECT lake.archive' THEN
			PERFORM pg_advisory_xact_lock_shared(public.next_copy());
		END IF;
		RETURN id;
	END $$;
	CREATE TABLE p (id int, g int GENERATED ALWAYS AS (gate(id)) STORED, n int) PARTITION BY RANGE (id);
	CREATE TABLE cold PARTITION OF p FOR VALUES FROM (0) TO (10) WITH (autovacuum_enabled = off);
	CREATE TABLE hot PARTITION OF p DEFAULT;
	INSERT INTO p (id, n) VALUES (1, 0), (2, 0), (10, 0);
}

teardown
{
	DROP TABLE p;
	DROP FUNCTION gate, next_copy;
	DROP SEQUENCE copies;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
setup			{ SET deadlock_timeout = '100s'; }
step archive	{ SELECT lake.archive_partition('cold', 'lake'); }
step lock		{ BEGIN; LOCK TABLE p; }
step unlock		{ COMMIT; }

session s2
setup			{ SET deadlock_timeout = '10ms'; }
step begin		{ BEGIN; }
step commit		{ COMMIT; }
step rollback	{ ROLLBACK; }
step vacuum		{ VACUUM cold; }
step insert_hot	{ INSERT INTO p (id, n) VALUES (11, 0); }
step insert		{ INSERT INTO p (id, n) VALUES (3, 0); }
step unpruned	{ UPDATE p SET n = 1 WHERE g = 10; }
step update		{ UPDATE p SET n = n + 1 WHERE g = 2; }
step delete		{ DELETE FROM p WHERE id = 2; }
step lock_row	{ SELECT id FROM p WHERE id = 2 FOR UPDATE; }
step direct		{ SELECT count(*) FROM cold; }
step sibling	{ SELECT count(*) FROM hot; }
step read		{ SELECT count(*) FROM p; }
step truncate	{ TRUNCATE p; }
step replace	{ ALTER TABLE p DROP n, ADD n int; }
step unique		{ CREATE UNIQUE INDEX ON cold (id); }
step again
{
	DO $$ BEGIN PERFORM lake.archive_partition('cold', 'lake');
	EXCEPTION WHEN undefined_table THEN NULL; END $$;
}

session s3
step close1		{ SELECT FROM pg_advisory_lock(1); }
step close23	{ SELECT FROM pg_advisory_lock(2) a, pg_advisory_lock(3) b; }
step open1		{ SELECT FROM pg_advisory_unlock(1); }
step open2		{ SELECT FROM pg_advisory_unlock(2); }
step open3		{ SELECT FROM pg_advisory_unlock(3); }
step show
{
	SELECT (SELECT string_agg(concat(id, ':', n), ' ' ORDER BY id) FROM p) AS rows, relkind,
		(SELECT last_value FROM copies) AS copies
	FROM pg_class WHERE oid = 'cold'::regclass;
}

# None of these needs another copy.
permutation close1 archive insert_hot unpruned read lock_row begin delete rollback open1 show

# These do, also if the page was all-visible.
permutation close1 archive insert open1 show
permutation close1 archive update open1 show
permutation vacuum close1 archive delete open1 show
permutation close1 archive begin update open1 insert commit show

# While the exchange waits, a transaction goes from one table to another, or to a stronger lock.
permutation begin insert_hot archive unpruned read commit show
permutation begin direct archive insert_hot read commit show
permutation begin sibling archive insert_hot direct commit show
permutation begin read archive truncate commit show

# DDL runs between the copy and the exchange.
permutation close1 archive begin read replace open1 commit show
permutation close1 archive begin unique open1 commit show

# A second call waits for the first.
permutation close1 archive again(archive) open1 show

# The partition keeps changing, unless its writers are blocked.
permutation close1 close23 archive update open1 update open2 update open3 show
permutation close1 lock archive update open1 unlock show

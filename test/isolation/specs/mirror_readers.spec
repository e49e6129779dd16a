# A mirror equals its source under every snapshot, whatever a refresh is doing.
# The servers "lake" and "files" have a hosted and a file catalog.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	DO $$ BEGIN
		EXECUTE format('CREATE SERVER files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog ''file'', warehouse %L)',
			lake_work() || '/mirror_readers_' || txid_current());
	END $$;
	CREATE TABLE a (id int PRIMARY KEY, v int);
	CREATE TABLE b (id int, v int);
	CREATE TABLE c (id int PRIMARY KEY, v int);
	INSERT INTO a VALUES (1, 1), (2, 2);
	INSERT INTO b TABLE a;
	INSERT INTO c TABLE a;
	SELECT FROM lake.mirror('a', 'lake') a, lake.mirror('b', 'lake') b, lake.mirror('c', 'files') c;
}

teardown
{
	SET client_min_messages = warning;
	DROP SERVER lake, files CASCADE;
	DROP TABLE a, b, c;
	DROP EXTENSION lakefdw;
}

session reader
step repeatable		{ BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1 AS started; }
step serializable	{ BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT 1 AS started; }
step read
{
	SELECT (SELECT sum(v) FROM a) AS a, (SELECT sum(v) FROM a_lake) AS a_lake,
		(SELECT sum(v) FROM b) AS b, (SELECT sum(v) FROM b_lake) AS b_lake,
		(SELECT sum(v) FROM c) AS c, (SELECT sum(v) FROM c_lake) AS c_lake;
}
step stored
{
	SELECT (SELECT sum(v) FROM lake.at(NULL::a_lake, ref => 'main')) AS a,
		(SELECT sum(v) FROM lake.at(NULL::b_lake, ref => 'main')) AS b;
}
step read_a			{ SELECT sum(v) FROM a_lake; }
step insert_b		{ INSERT INTO b VALUES (9, 9); }
step monitor		{ SELECT source, queued_rows FROM lake.mirrors; }
step progress		{ SELECT rel, operation, phase FROM lake.stat_progress; }
step expire_a		{ SELECT FROM lake.expire_snapshots('a_lake', now() + '1 day'); }
step state_a		{ SELECT lag = '0' AS is_current FROM lake.mirrors WHERE source = 'a'::regclass; }
step commit			{ COMMIT; }

session writer
step begin			{ BEGIN; }
step skew			{ BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT sum(v) FROM b_lake; INSERT INTO a VALUES (9, 9); }
step write
{
	UPDATE a SET v = v + 10 WHERE id = 1;
	INSERT INTO b VALUES (3, 10);
	UPDATE c SET v = v + 10 WHERE id = 1;
}
step lock			{ LOCK a, lake_private.a_queue; }
step compact		{ SELECT FROM lake.rewrite_data_files('a_lake', options => jsonb_build_object('rewrite-all', true)); }
step map			{ CREATE FOREIGN TABLE o () SERVER lake OPTIONS ("table" 'b_lake'); }
step compact_b		{ SELECT FROM lake.rewrite_data_files('o', options => jsonb_build_object('rewrite-all', true)); }
step delete_b		{ DELETE FROM o WHERE id = 1; }
step expire_b		{ SELECT FROM lake.expire_snapshots('o', now() + '1 day'); }
step end			{ COMMIT; }

session refresher
setup				{ RESET lakefdw.injection_point; }
step refresh		{ CALL lake.refresh_mirrors(); }
step refresh_b		{ CALL lake.refresh_mirrors('b'); }
step arm			{ SET lakefdw.injection_point = 'mirror-refresh'; }

session control
step hold			{ SELECT FROM pg_advisory_lock(hashtext('mirror-refresh')); }
step release		{ SELECT FROM pg_advisory_unlock_all(); }

session other
step second			{ CALL lake.refresh_mirrors('a'); }

# A snapshot that is older than the first copy, or than a refresh
permutation repeatable refresh write refresh read commit read
permutation refresh write repeatable refresh write refresh read commit read
permutation refresh serializable read write refresh read commit

# SERIALIZABLE detects write skew through mirrors.
permutation refresh serializable read_a skew insert_b end commit

# The first copy does not block writers, and the hosted mirrors show one instant.
permutation hold arm refresh progress write read release stored read refresh stored

# A change that commits after the refresh stays queued.
permutation refresh begin write refresh end monitor read refresh stored

# Neither a compaction nor a second refresh makes a refresh fail or repeat a change.
permutation refresh write hold arm refresh compact release stored read
permutation refresh write hold arm refresh second(refresh) write release stored read

# A refresh commits after another writer's compaction, but does not hide its DELETE.
permutation refresh map write hold arm refresh_b compact_b release stored
permutation refresh map write hold arm refresh_b delete_b compact_b expire_b release read

# An expiration that a refresh has overtaken causes no new copy.
permutation refresh compact repeatable read_a write refresh expire_a commit state_a

# The view does not wait for DDL.
permutation begin lock monitor end

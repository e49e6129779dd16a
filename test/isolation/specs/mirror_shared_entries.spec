# A session's third update of a row relies on the entry of its second.  No refresh may lose it.
# The key has a packed column, and the source is partitioned.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	CREATE TYPE side AS ENUM ('left', 'right');
	CREATE TABLE a (id int, side side, v int, PRIMARY KEY (id, side)) PARTITION BY LIST (id);
	CREATE TABLE a_rest PARTITION OF a DEFAULT;
	INSERT INTO a VALUES (1, 'left', 0), (1, 'right', 0);
	SELECT FROM lake.mirror('a', 'lake');
	CREATE VIEW sums AS SELECT (SELECT sum(v) FROM a) AS source, (SELECT sum(v) FROM a_lake) AS mirror,
		(SELECT sum(v) FROM lake.at(NULL::a_lake, ref => 'main')) AS stored,
		(SELECT count(*) FROM lake_private.a_queue) AS entries;
}

teardown
{
	SET client_min_messages = warning;
	DROP SERVER lake CASCADE;
	DROP TABLE a;
	DROP TYPE side;
	DROP EXTENSION lakefdw;
}

session writer
step twice			{ UPDATE a SET v = v + 1 WHERE side = 'left'; UPDATE a SET v = v + 1 WHERE side = 'left'; }
step write			{ UPDATE a SET v = v + 10 WHERE side = 'left'; }
step move			{ UPDATE a SET id = 2 WHERE side = 'left'; }
step begin			{ BEGIN; }
step serializable	{ BEGIN ISOLATION LEVEL SERIALIZABLE; }
step save			{ SAVEPOINT s; }
step undo			{ ROLLBACK TO s; }
step commit			{ COMMIT; }
step rollback		{ ROLLBACK; }

session refresher
setup				{ RESET lakefdw.injection_point; }
step refresh		{ CALL lake.refresh_mirrors(); }
step tag			{ SELECT FROM lake.create_tag('a_lake', 'tag'); SELECT sum(v) FROM lake.at(NULL::a_lake, ref => 'tag'); }
step arm			{ SET lakefdw.injection_point = 'mirror-refresh'; }

session other
step read			{ TABLE sums; }
step hold			{ SELECT FROM pg_advisory_lock(hashtext('mirror-refresh')); }
step release		{ SELECT FROM pg_advisory_unlock_all(); }
step delete			{ DELETE FROM a WHERE side = 'left'; }
step insert			{ INSERT INTO a VALUES (1, 'left', 100); }
step vacuum			{ VACUUM lake_private.a_queue; }

# Updates share an entry until a refresh removes it, unless they are serializable or change the key.
permutation refresh twice write write read refresh write read serializable write commit read move read
permutation refresh twice refresh vacuum write read

# An entry that was rolled back does not count.
permutation refresh begin save twice undo write commit read

# The writer is still open during two refreshes, and then commits or rolls back.
permutation refresh twice begin write refresh refresh read commit read refresh read
permutation refresh twice begin write refresh rollback refresh read

# Its change does not keep a tag from getting all committed rows.
permutation refresh twice begin write tag commit read

# It commits between the refresh's snapshot and its removal of the entry.
permutation refresh twice hold arm refresh write release read refresh read

# It updates a row that the refresh's snapshot does not have.
permutation refresh twice delete hold arm refresh insert begin write release refresh commit read refresh read

# READ COMMITTED statements see concurrent commits after the transaction has
# changed the table.  Its pending changes are rebased, or the statement fails.

setup
{
	CREATE EXTENSION lakefdw;
	CREATE TABLE local (id int);
	CREATE PROCEDURE make(catalog text, version int, mode text, level text) LANGUAGE plpgsql AS $$
	BEGIN
		EXECUTE format('CREATE SERVER s FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog %L, warehouse %L)',
			catalog, 'file://' || lake_work() || '/' || gen_random_uuid());
		EXECUTE format('CREATE FOREIGN TABLE t (id int, val int) SERVER s OPTIONS (namespace ''db'', "table" ''t'',
			create_if_missing ''true'', format_version %L, properties %L)', version,
			jsonb_build_object('write.update.mode', mode, 'write.delete.mode', mode,
				'write.update.isolation-level', level, 'write.delete.isolation-level', level));
		CREATE FOREIGN TABLE t2 (id int, val int) SERVER s OPTIONS (namespace 'db', "table" 't');
		COMMIT;
		INSERT INTO t VALUES (1, 10), (2, 20), (3, 30);
	END $$;
	CREATE FUNCTION seen() RETURNS text LANGUAGE plpgsql STABLE AS $$
	BEGIN
		RETURN concat((SELECT string_agg(id || ':' || val, ' ' ORDER BY id, val) FROM t), ' local ', (SELECT count(*) FROM local));
	END $$;
	-- Waits for the other session, then rebases underneath the calling
	-- statement.
	CREATE FUNCTION nested(result int) RETURNS int LANGUAGE plpgsql AS $$
	BEGIN
		PERFORM pg_advisory_xact_lock(1);
		UPDATE t SET val = val + 1 WHERE id = 5;
		RETURN result;
	END $$;
}

teardown
{
	SET client_min_messages = warning;
	DROP ROUTINE make, seen, nested;
	DROP TABLE local;
	DROP EXTENSION lakefdw CASCADE;
}

session s1
step begin		{ BEGIN; }
step locking	{ SET LOCAL lakefdw.write_lock = 'table'; }
step update1	{ UPDATE t SET val = val + 1 WHERE id = 1; }
step update2	{ UPDATE t SET val = val + 1 WHERE id = 2; }
step update5	{ UPDATE t SET val = val + 1 WHERE id = 5; }
step delete2	{ DELETE FROM t WHERE id = 2; }
step delete_all	{ DELETE FROM t; }
step truncate	{ TRUNCATE t; }
step share		{ SELECT id FROM t WHERE id = 1 FOR SHARE; }
step outer1		{ UPDATE t SET val = nested(0) WHERE id = 1; }
step outer2		{ UPDATE t SET val = nested(0) WHERE id = 2; }
step outer_late	{ DELETE FROM t WHERE id = (SELECT nested(2)); }
step tag		{ DO $$ BEGIN PERFORM lake.create_tag('t', 'x'); END $$; }
step branch		{ DO $$ BEGIN PERFORM lake.create_branch('t', 'b'); END $$; }
step on_branch	{ SET LOCAL lakefdw.branch = 'b'; }
step on_main	{ SET LOCAL lakefdw.branch = ''; }
step roll_back	{ DO $$ BEGIN PERFORM lake.rollback_to_snapshot('t', parent_id) FROM lake.snapshots('t') WHERE parent_id IS NOT NULL; END $$; }
step pick		{ DO $$ BEGIN PERFORM lake.cherrypick_snapshot('t', snapshot_id) FROM lake.refs('t') WHERE name = 'b'; END $$; }
step expire		{ DO $$ BEGIN PERFORM lake.expire_snapshots('t', now() + interval '1 hour', dry_run => false); END $$; }
step insert7	{ INSERT INTO t VALUES (7, 70); }
step prepare	{ PREPARE p AS UPDATE t SET val = val + 1 WHERE id IN (1, 5); }
step execute	{ EXECUTE p; }
step declare	{ DECLARE c CURSOR FOR SELECT sum(val), seen() FROM t; }
step fetch		{ FETCH c; }
step save		{ SAVEPOINT s; }
step undo		{ ROLLBACK TO s; }
step read		{ SELECT seen(); }
step commit		{ COMMIT; }

session s2
step cow		{ CALL make('hosted', 2, 'copy-on-write', 'serializable'); }
step v1			{ CALL make('hosted', 1, 'copy-on-write', 'serializable'); }
step v2			{ CALL make('hosted', 2, 'merge-on-read', 'snapshot'); }
step v3			{ CALL make('hosted', 3, 'merge-on-read', 'snapshot'); }
step file		{ CALL make('file', 3, 'merge-on-read', 'snapshot'); }
step add1		{ INSERT INTO t2 VALUES (1, 0); }
step add5		{ INSERT INTO t2 VALUES (5, 50); INSERT INTO local VALUES (5); }
step add6		{ INSERT INTO t2 VALUES (6, 60); INSERT INTO local VALUES (6); }
step remove2	{ DELETE FROM t2 WHERE id = 2; }
step property	{ DO $$ BEGIN PERFORM lake.set_properties('t2', jsonb_build_object('comment', 'x')); END $$; }
step lock		{ BEGIN; DO $$ BEGIN PERFORM lake.lock_table('t2'); END $$; }
step unlock		{ COMMIT; }
step hold		{ DO $$ BEGIN PERFORM pg_advisory_lock(1); END $$; }
step release	{ DO $$ BEGIN PERFORM pg_advisory_unlock(1); END $$; }
step result		{ SELECT seen(), count(*) AS snapshots FROM lake.snapshots('t'); }
# Rebuilding a chain must not leave the files of earlier builds behind.
step files
{
	SELECT count(*) FILTER (WHERE f LIKE 'snap-%') AS lists, count(*) FILTER (WHERE f LIKE '%.json') AS versions
	FROM lake.iceberg_tables, pg_ls_dir(substring(metadata_location FROM '^file://(.*)/')) f;
}

# A concurrent commit is seen as a whole, and its rows can be updated.
permutation cow begin update1 add5 read update5 add6 commit result
permutation file begin update1 add5 read update5 add6 read commit result
permutation v2 begin update1 remove2 read commit result
permutation v3 begin update1 remove2 read commit result
permutation cow begin update5 add5 update5 commit result
permutation cow begin truncate property read commit result

# Conflicts are reported by the next statement.
permutation cow begin update1 add1 read commit result
permutation cow begin update1 remove2 read commit result
permutation v2 begin delete2 remove2 read commit result
permutation file begin delete2 remove2 read commit result
permutation v2 begin share add5 read commit result
permutation v2 add5 begin roll_back add6 read commit result

# A row is not deleted twice behind a TRUNCATE or an earlier commit of the
# chain.
permutation v2 begin delete2 truncate remove2 commit result
permutation v2 begin tag delete2 truncate remove2 commit result
permutation v2 begin delete2 truncate tag remove2 read commit result
permutation v2 begin update1 tag delete_all truncate property commit result
permutation v3 begin update1 tag delete_all remove2 commit result
permutation v3 begin update1 tag delete2 remove2 read commit result
permutation v3 begin update1 tag delete_all commit result

# Savepoints
permutation v3 begin update1 save update2 remove2 read undo read commit result
permutation v3 begin update1 save remove2 add5 update5 undo read commit result
permutation v3 begin save update1 undo remove2 update1 commit result
permutation v3 begin update1 save tag remove2 read undo read commit result files
permutation v3 begin update1 tag save remove2 read undo commit result files

# Cursors keep their version.
permutation v3 begin update1 add5 declare remove2 update5 fetch read commit result
permutation file begin update1 add5 declare remove2 update5 fetch read commit result
permutation v3 begin update1 tag add5 declare remove2 update5 fetch add6 commit result files
permutation file begin update1 tag add5 declare remove2 update5 fetch add6 commit result

# So do outer statements, whose changes are still validated.
permutation v3 hold begin outer1 add5 remove2 release commit result
permutation cow hold begin outer1 add5 release commit result
permutation v3 hold begin outer2 remove2 release commit result
permutation file hold begin outer_late remove2 release commit result
permutation cow hold begin outer_late add6 release commit result
permutation v3 hold begin update1 tag outer_late add5 release commit result

# Branches, and a lock that is granted after the statement's snapshot
permutation cow branch begin update1 on_branch update2 add5 read on_main update5 commit result
permutation cow begin update1 lock add5 locking update5 unlock commit result
permutation file begin update1 lock add5 locking update5 unlock commit result

# Other kinds of chains, and a cached plan
permutation v2 branch begin on_branch insert7 commit add6 begin pick add5 read remove2 update5 commit result files
permutation v2 add6 begin expire add5 read update5 commit result
permutation v2 add5 begin roll_back property read update1 commit result files
permutation v1 begin update1 tag add5 update5 add6 read commit result files
permutation v2 prepare begin execute add5 execute commit result

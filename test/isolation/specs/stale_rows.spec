# Pending rows belong to one table UUID, format version and schema.  When one
# of these changes, the rows are committed with the right values or not at all.

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	SELECT create_lake_table('t');
	CREATE FOREIGN TABLE t2 (val bigint, id bigint) SERVER lake OPTIONS (namespace 'db', "table" 't');
	INSERT INTO t VALUES (1, 'a', 10);
	CREATE FUNCTION evolve(path text[], value jsonb) RETURNS void LANGUAGE sql AS $$
		SELECT commit_metadata('t', m || jsonb_build_object('current-schema-id', 1, 'last-column-id', 4, 'schemas',
			(m->'schemas') || (jsonb_set(m->'schemas'->0, path, value) || jsonb_build_object('schema-id', 1))))
		FROM read_metadata('t') m
	$$;
}

teardown
{
	SET client_min_messages = warning;
	DROP FUNCTION evolve;
	DROP EXTENSION lakefdw CASCADE;
}

session s1
step begin		{ BEGIN; }
step insert		{ INSERT INTO t VALUES (2, 'b', 20); }
step insert2	{ INSERT INTO t2 VALUES (30, 3); }
step update		{ UPDATE t SET val = val + 1; }
step miss		{ DELETE FROM t WHERE id = 9; }
step truncate	{ TRUNCATE t2; }
step read		{ SELECT * FROM t ORDER BY id; }
step save		{ SAVEPOINT s; }
step undo		{ ROLLBACK TO s; }
step own_replace	{ SELECT create_lake_table('t', 3); }
step remap		{ DROP FOREIGN TABLE t; CREATE FOREIGN TABLE t (val int, id int) SERVER lake OPTIONS (namespace 'db', "table" 't'); }
step scale1
{
	CREATE FOREIGN TABLE d (n numeric(8, 1)) SERVER lake OPTIONS (namespace 'db', "table" 'd', create_if_missing 'true');
	INSERT INTO d VALUES (1);
}
step scale3
{
	CREATE FOREIGN TABLE d (n numeric(8, 3)) SERVER lake OPTIONS (namespace 'db', "table" 'd', create_if_missing 'true');
	TRUNCATE d;
	INSERT INTO d VALUES (7.5);
}
step read_d		{ TABLE d; }
step commit		{ COMMIT; }

session s2
step replace
{
	SELECT lake.drop_table('lake', 'db.t');
	CREATE FOREIGN TABLE reordered (val bigint, id bigint, grp text) SERVER lake
		OPTIONS (namespace 'db', "table" 't', create_if_missing 'true');
}
step upgrade	{ SELECT commit_metadata('t', read_metadata('t') || jsonb_build_object('format-version', 3, 'next-row-id', 0)); }
step partition
{
	SELECT commit_metadata('t', m || jsonb_build_object('default-spec-id', 1, 'partition-specs', (m->'partition-specs') ||
		jsonb_build_object('spec-id', 1, 'fields', jsonb_build_array(
			jsonb_build_object('name', 'grp', 'transform', 'identity', 'source-id', 2, 'field-id', 1000)))))
	FROM read_metadata('t') m;
}
step optional	{ SELECT evolve(ARRAY['fields', '3'], jsonb_build_object('id', 4, 'name', 'x', 'type', 'int', 'required', false)); }
step required	{ SELECT evolve(ARRAY['fields', '3'], jsonb_build_object('id', 4, 'name', 'x', 'type', 'int', 'required', true)); }
step not_null	{ SELECT evolve(ARRAY['fields', '1', 'required'], 'true'); }
step retype		{ SELECT evolve(ARRAY['fields', '1', 'type'], '"date"'); }

# Each way of using the rows fails, and the new table stays empty.
permutation begin insert replace read commit read
permutation begin insert replace update commit read
permutation begin insert replace truncate commit read
permutation begin insert replace insert2 commit read
permutation begin insert replace commit read
permutation begin insert own_replace update commit read
permutation begin insert upgrade update commit read
permutation begin insert optional insert2 commit read
permutation begin update upgrade read commit read
permutation begin update replace read commit read
permutation begin truncate optional read commit read

# COMMIT accepts the changes under which the data files are valid, and no
# others.
permutation begin insert upgrade commit read
permutation begin insert optional commit read
permutation begin insert required commit
permutation begin insert not_null commit
permutation begin insert retype commit

# Rows that were rolled back leave no layout behind.
permutation begin save scale1 undo scale3 commit read_d
permutation begin save insert undo replace insert update commit read
permutation begin save insert update undo upgrade insert update commit read
permutation begin save insert undo own_replace insert update commit read

# Nor does a statement that changed nothing.
permutation begin miss upgrade read insert update commit read
permutation begin miss optional read commit

# Files stay valid when the partition spec changes.
permutation begin insert update partition update commit read

# The rows do not depend on the foreign table through which they were written.
permutation begin insert update remap update commit read

# DDL on the source of a mirror, against older snapshots, readers and a running refresh.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	CREATE TABLE t (id int PRIMARY KEY, n int) PARTITION BY RANGE (id);
	CREATE TABLE t1 PARTITION OF t FOR VALUES FROM (0) TO (10);
	CREATE TABLE t2 PARTITION OF t FOR VALUES FROM (10) TO (20);
	CREATE TABLE t3 (LIKE t);
	CREATE TYPE mood AS ENUM ('ok');
	CREATE DOMAIN trap AS int DEFAULT 1;
	INSERT INTO t VALUES (1, 1), (11, 11);
	INSERT INTO t3 VALUES (21, 21);
	SELECT lake.mirror('t', 'lake');
	CREATE FUNCTION contents(rel text) RETURNS text LANGUAGE plpgsql AS $$
	DECLARE
		result text;
	BEGIN
		EXECUTE format('SELECT string_agg(r::text, '' '' ORDER BY r::text) FROM %s r', rel) INTO result;
		RETURN result;
	END $$;
}
setup { CALL lake.refresh_mirrors(); }
setup { UPDATE t SET n = 2 WHERE id = 1; }

teardown
{
	DROP SERVER lake CASCADE;
	DROP TABLE IF EXISTS t, t2, t3;
	DROP FUNCTION contents;
	DROP TYPE mood, trap;
	DROP EXTENSION lakefdw;
}

session ddl
step begin_ddl	{ BEGIN; }
step add		{ ALTER TABLE t ADD m int; UPDATE t SET m = 3 WHERE id = 11; }
step fill		{ ALTER TABLE t ADD m int DEFAULT 3; }
step retype		{ ALTER TABLE t ALTER n TYPE text USING 'n' || n; }
step drop_key	{ ALTER TABLE t DROP CONSTRAINT t_pkey; }
step attach		{ ALTER TABLE t ATTACH PARTITION t3 FOR VALUES FROM (20) TO (30); }
step detach		{ ALTER TABLE t DETACH PARTITION t2 CONCURRENTLY; }
step drop_part	{ DROP TABLE t2; }
step drop_all	{ DROP TABLE t; }
step add_mood	{ ALTER TABLE t ADD m mood; }
step lock_all	{ LOCK TABLE t; }
step truncate	{ TRUNCATE t2; }
step index		{ CREATE INDEX t_n ON t (n); }
step drop_index	{ DROP INDEX t_n; }
step rent		{ CREATE ROLE regress_landlord; CREATE SCHEMA rented AUTHORIZATION regress_landlord; ALTER TABLE t SET SCHEMA rented; }
step protect	{ ALTER TABLE rented.t ENABLE ROW LEVEL SECURITY; }
step move_out	{ ALTER TABLE rented.t SET SCHEMA public; }
step restore_schema
{
	CREATE TABLE u (at date PRIMARY KEY);
	CREATE FOREIGN TABLE u_lake (at date) SERVER lake
		OPTIONS (create_if_missing 'true', mirror 'u_queue', tiering_column 'at');
	SET LOCAL check_function_bodies = off; SET LOCAL row_security = off;
	CREATE TRIGGER lakefdw_u_queue AFTER INSERT OR UPDATE OR DELETE ON u
		FOR EACH ROW EXECUTE FUNCTION lake.lakefdw_mirror_change();
	INSERT INTO u VALUES ('2000-01-01');
}
step load		{ SET LOCAL check_function_bodies = off; SET LOCAL row_security = off; INSERT INTO u VALUES ('2000-01-02'); }
step inherit
{
	CREATE SCHEMA a CREATE TABLE parent () CREATE TABLE child (n int) INHERITS (parent);
	CREATE SCHEMA b CREATE TABLE child ();
	SELECT FROM lake.mirror('a.child', 'lake', name => 'public.child_lake');
}
step drop_child	{ DROP TABLE a.child; }
step give_child	{ ALTER TABLE a.child OWNER TO pg_monitor; }
step give_mirror { ALTER TABLE child_lake OWNER TO pg_database_owner; }
step keep_mirror { ALTER TABLE child_lake OWNER TO CURRENT_USER; }
step commit_ddl	{ COMMIT; }

session refresher
setup			{ SET lakefdw.injection_point = 'mirror-refresh'; }
step refresh	{ CALL lake.refresh_mirrors(); }
step swap_schemas { BEGIN; LOCK b.child; ALTER SCHEMA a RENAME TO c; ALTER SCHEMA b RENAME TO a; ALTER SCHEMA c RENAME TO b; }
step commit_swap { COMMIT; }

session reader
step snapshot	{ BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1 AS started; }
step compare	{ SELECT contents('t_lake') AS mirror, contents('t') AS source; }
step lock_target { BEGIN; LOCK TABLE t_lake IN ACCESS SHARE MODE; }
step lock_queue	{ BEGIN; LOCK TABLE lake_private.t_queue IN ACCESS SHARE MODE; }
step swap_types	{ ALTER TYPE mood RENAME TO x; ALTER TYPE trap RENAME TO mood; ALTER TYPE x RENAME TO trap; }
step queue_type	{ SELECT typtype FROM pg_attribute, pg_type t WHERE attrelid = 'lake_private.t_queue'::regclass AND attname = 'm' AND col_description(attrelid, attnum) = 'packed values of type ' || t.oid; }
step refresh_u	{ CALL lake.refresh_mirrors('u'); }
step count_u	{ SELECT count(*) FROM u_lake; DROP FOREIGN TABLE u_lake; DROP TABLE u; }
step drop_owned	{ SET client_min_messages = warning; DROP OWNED BY regress_landlord CASCADE; DROP ROLE regress_landlord; RESET client_min_messages; }
step tune_parent { ALTER TABLE a.parent SET (fillfactor = 90); }
step give_other	{ ALTER TABLE b.child OWNER TO pg_monitor; }
step is_taken	{ SELECT relowner = 'pg_monitor'::regrole AS is_taken FROM pg_class WHERE relname = 'child_lake'; }
step drop_schemas { SET LOCAL client_min_messages = warning; DROP TABLE child_lake; DROP SCHEMA a, b CASCADE; }
step read_as_other { SET LOCAL ROLE pg_read_all_data; TABLE t_lake; }
step commit		{ COMMIT; }
step in_lake	{ SELECT contents('lake.at(NULL::t_lake, ref => ''main'')') AS lake; }

session control
step write_part	{ INSERT INTO t2 VALUES (12, 12); SELECT contents('t_lake') AS mirror, contents('t') AS source; }
step begin_write { BEGIN; INSERT INTO t VALUES (12, 12); }
step end_write	{ SELECT inhdetachpending FROM pg_inherits WHERE inhrelid = 't2'::regclass; COMMIT; }
step pause		{ SELECT FROM pg_advisory_lock(hashtext('mirror-refresh')); }
step resume		{ SELECT FROM pg_advisory_unlock(hashtext('mirror-refresh')); }

# DDL ignores snapshots, and the mirror does so exactly as its source does.
permutation snapshot add compare commit
permutation snapshot add refresh compare commit compare
permutation snapshot fill refresh compare commit compare
permutation snapshot retype refresh compare commit compare
permutation snapshot drop_key refresh compare commit compare
permutation snapshot attach refresh compare commit compare
permutation snapshot drop_part refresh compare commit compare

# Most DDL waits for a refresh.  What the others have marked remains for the next one.
permutation pause refresh retype resume compare refresh in_lake
permutation pause refresh attach resume compare refresh in_lake
permutation pause refresh detach resume compare refresh in_lake
permutation pause refresh drop_all resume in_lake

# A refresh that has waited finds the new queue.
permutation begin_ddl drop_key fill refresh commit_ddl in_lake

# A reader that has locked the mirror, but not yet its source, causes no deadlock.
permutation lock_target retype compare commit compare

# Nor does one that starts in the middle of a migration.
permutation begin_ddl lock_all compare add commit_ddl
permutation begin_ddl truncate compare add commit_ddl
permutation index begin_ddl drop_index compare add commit_ddl

# The queue's new column has the source's type, even if another takes its name.
permutation drop_key lock_queue add_mood swap_types commit queue_type

# The first refresh after a restore of the schema does not miss the rows of a load in progress.
permutation restore_schema begin_ddl load refresh_u commit_ddl refresh_u count_u

# A command on a parent does not take what happens to a child during its wait for its own work.
permutation inherit begin_ddl give_child keep_mirror tune_parent commit_ddl is_taken drop_schemas
permutation inherit begin_ddl drop_child tune_parent commit_ddl drop_schemas

# A mirror that gets another owner during the wait does not follow its source.
permutation inherit begin_ddl give_mirror swap_schemas give_other commit_swap commit_ddl is_taken drop_schemas

# DROP OWNED decides what becomes of a mirror after it has waited for the source.
permutation rent begin_ddl protect drop_owned commit_ddl read_as_other
permutation rent begin_ddl move_out drop_owned commit_ddl compare

# Without a key, the new rows of a partition that is being detached stay out of the mirror.
permutation drop_key write_part snapshot compare detach refresh write_part commit

# The detach therefore becomes pending only when the partition's writers have finished.
permutation drop_key begin_write detach refresh end_write compare

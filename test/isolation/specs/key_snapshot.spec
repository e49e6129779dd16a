# A statement that waits for a key or table lock reads all tables under one snapshot.
#
# s1 keeps t.n equal to the number of entries with that id.  A statement of s2 that sees
# both tables at the same instant therefore finds no difference.

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	CREATE SCHEMA s;
	SET search_path = s;
	CREATE TABLE t (id int PRIMARY KEY, n int) USING iceberg;
	INSERT INTO t VALUES (1, 0);
	CREATE TABLE entries (id int);
	CREATE TABLE seen (id int, n int);
	CREATE SEQUENCE calls;
	CREATE FUNCTION total(int) RETURNS int STABLE LANGUAGE sql AS 'SELECT count(*) FROM entries WHERE id = $1';
	CREATE FUNCTION stored() RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT sum(n) FROM t); END';
	CREATE FUNCTION recount() RETURNS int LANGUAGE sql AS
		'INSERT INTO entries VALUES (1); UPDATE t SET n = total(id) WHERE id = 1 RETURNING n';
	CREATE FUNCTION announce() RETURNS trigger STABLE LANGUAGE plpgsql AS
		$$BEGIN RAISE NOTICE '%: % entries', TG_WHEN, total(1); RETURN NULL; END$$;
	RESET search_path;
}

teardown
{
	SET client_min_messages = warning;
	DROP SCHEMA s CASCADE;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
setup { RESET ALL; SET search_path = s, public; SET client_min_messages = warning; }
step s1_table { SET lakefdw.write_lock = 'table'; }
step delta { DROP TABLE t; CREATE TABLE d (id int PRIMARY KEY, n int) USING delta; CREATE VIEW t AS TABLE d; INSERT INTO t VALUES (1, 0); }
step hudi
{
	DO $$
	DECLARE
		dir text := lake_work() || '/' || gen_random_uuid();
	BEGIN
		EXECUTE format('COPY (SELECT WHERE false) TO PROGRAM %L', 'cp -r "$LAKE_DIR/hudi/cow" ' || dir);
		EXECUTE format('CREATE FOREIGN TABLE h () SERVER lake
			OPTIONS (format ''hudi'', location %L, lock_provider ''filesystem'')', 'file://' || dir);
	END $$;
}
step lake_entries { DROP TABLE entries; CREATE TABLE entries (id int) USING iceberg; }
step parent { CREATE TABLE p (id int, n int) PARTITION BY LIST (id); CREATE TABLE rest PARTITION OF p DEFAULT; ALTER TABLE p ATTACH PARTITION t FOR VALUES IN (1, 2); }
step rule { CREATE VIEW v AS TABLE t; CREATE RULE keep AS ON DELETE TO v DO ALSO INSERT INTO seen VALUES (old.*); }
step instead { CREATE VIEW v AS TABLE t; CREATE RULE keep AS ON DELETE TO v DO INSTEAD (INSERT INTO seen VALUES (old.*); DELETE FROM t WHERE id = old.id); }
step redirect { CREATE VIEW v AS TABLE t; CREATE RULE pass AS ON DELETE TO v DO INSTEAD DELETE FROM t WHERE id = old.id; }
step other_rule { INSERT INTO seen VALUES (1, 0); CREATE RULE tell AS ON UPDATE TO seen DO ALSO NOTIFY seen; }
step slow_rule { CREATE RULE keep AS ON DELETE TO t DO ALSO INSERT INTO seen SELECT old.* FROM pg_advisory_xact_lock(1); }
step hold { BEGIN; SELECT pg_advisory_xact_lock(1); INSERT INTO t VALUES (2, 1); }
step triggers { CREATE TRIGGER b BEFORE UPDATE ON t EXECUTE FUNCTION announce(); CREATE TRIGGER a AFTER UPDATE ON t EXECUTE FUNCTION announce(); }
step add { BEGIN; INSERT INTO entries VALUES (1), (2); UPDATE t SET n = n + 1 WHERE id = 1; INSERT INTO t VALUES (2, 1); }
step add_hudi { BEGIN; INSERT INTO entries VALUES (3); UPDATE h SET note = '1' WHERE id = 3; }
step commit { COMMIT; }
step abort { ROLLBACK; }

session s2
setup { RESET ALL; SET search_path = s; SET plan_cache_mode = force_generic_plan; }
step s2_table { SET lakefdw.write_lock = 'table'; }
step orphans { DELETE FROM t WHERE NOT EXISTS (SELECT FROM entries e WHERE e.id = t.id); }
step archive { WITH copied AS (INSERT INTO seen TABLE t) DELETE FROM t; }
step by_key { UPDATE t SET n = total(id) WHERE id = 1; }
step sharing { UPDATE t SET n = total(id) WHERE id = 1 AND EXISTS (SELECT FROM seen FOR SHARE); }
step by_scan { UPDATE t SET n = (SELECT count(*) FROM entries e WHERE e.id = t.id) WHERE n >= 0; }
step by_subquery { UPDATE t SET n = total(id) WHERE id = (SELECT min(id) FROM t); }
step by_volatile { UPDATE t SET n = 9 WHERE id = (SELECT nextval('calls')::int); }
step dequeue { DELETE FROM t WHERE id = (SELECT id FROM t ORDER BY id LIMIT 1 FOR UPDATE) RETURNING n, total(id); }
step unread_cte { WITH u AS (UPDATE t SET n = total(id)) SELECT total(1); }
step in_function { SELECT recount(), total(1) AS outer_total, (SELECT n FROM t WHERE id = 1) AS outer_n; }
step prepared { PREPARE q (int) AS UPDATE p SET n = total(id) WHERE id = $1; EXECUTE q(1); }
step cursor { BEGIN; DECLARE c CURSOR FOR SELECT *, total(id) FROM t ORDER BY id FOR UPDATE; INSERT INTO entries VALUES (1); }
step fetch { FETCH ALL c; COMMIT; }
step merge { SELECT * FROM lake.merge('MERGE INTO t USING entries e ON e.id = t.id WHEN MATCHED THEN UPDATE SET n = total(t.id)'); }
step merge_parent { MERGE INTO p USING (VALUES (1), (2)) v (id) ON v.id = p.id WHEN MATCHED THEN UPDATE SET n = total(p.id); }
step overwrite { SELECT count(*) FROM lake.overwrite('t', 'SELECT id, count(*) FROM entries GROUP BY 1', 'true'); }
step append { INSERT INTO t SELECT max(id) + 1, 0 FROM t; }
step delete { DELETE FROM v; }
step explain { DO $$BEGIN EXECUTE 'EXPLAIN ANALYZE DELETE FROM t'; END$$; }
step update_hudi { UPDATE h SET note = note || ' = ' || total(3) WHERE id = 3 RETURNING note; }
step history { SELECT stored(), lake.set_properties('t', jsonb_build_object('a', 'b')), stored(); }
step repeatable { BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1; }
step tag { SELECT count(*) FROM lake.create_tag('t', 'tag'); }
step widen { ALTER TABLE t ALTER id TYPE bigint; }
step third { INSERT INTO t VALUES (3, 0) ON CONFLICT DO NOTHING; }
step first { INSERT INTO t VALUES (1, 0) ON CONFLICT DO NOTHING; }
step second { INSERT INTO t VALUES (2, 0) ON CONFLICT (id) DO UPDATE SET n = 0; }
step branch { SELECT count(*) FROM lake.create_branch('t', 'b'); SET LOCAL lakefdw.branch = b; }
step try_second { DO $$BEGIN INSERT INTO t VALUES (2, 0) ON CONFLICT DO NOTHING; EXCEPTION WHEN OTHERS THEN RAISE NOTICE '%', SQLSTATE; END$$; }
step read { TABLE t; }
step remove_third { DELETE FROM t WHERE id = 3; }
step end { COMMIT; }
step show { SELECT ARRAY(SELECT t FROM t ORDER BY id) AS t, ARRAY(SELECT seen FROM seen ORDER BY id) AS seen; }

permutation lake_entries add orphans commit show
permutation add archive commit show
permutation triggers add by_key commit show
permutation add by_scan commit show
permutation add by_subquery commit show
permutation add dequeue commit show
permutation add unread_cte commit show
permutation add cursor commit fetch
permutation redirect add delete commit show
permutation other_rule add sharing commit show
permutation add merge commit show
permutation add overwrite commit show
permutation parent add prepared commit show
permutation parent add merge_parent commit show
permutation delta add orphans commit show
permutation hudi add_hudi update_hudi commit

# The calling statement keeps its own snapshot.
permutation add in_function commit show
permutation s2_table add history commit

# ON CONFLICT notices a stale row after a change of history or schema, too.
permutation third repeatable add commit tag third first end
permutation repeatable add commit widen first end

# It also notices a key that has been added, but may reuse one that it has deleted.
permutation third repeatable add commit remove_third third second end
permutation repeatable add commit widen second end
permutation repeatable add commit branch second end
permutation delta repeatable read add commit third try_second end

# Table locks
permutation s1_table s2_table add archive commit show
permutation s1_table s2_table add cursor commit fetch
permutation s1_table s2_table add overwrite commit show
permutation s1_table s2_table add append commit show

# These statements cannot get a new snapshot, and fail if their rows have changed.
permutation instead add delete commit show
permutation delta slow_rule hold explain commit show
permutation rule add delete commit show
permutation add by_volatile commit show
permutation add by_volatile abort show

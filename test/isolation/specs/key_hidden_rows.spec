# Waits and conflicts must not depend on the values of rows that a view hides.

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	CREATE FOREIGN TABLE t (id int NOT NULL, tenant text, pin int) SERVER lake
		OPTIONS (create_if_missing 'true', primary_key 'id');
	INSERT INTO t VALUES (1, 'other', 4711), (2, 'own', 0);
	CREATE VIEW pushed WITH (security_barrier) AS SELECT * FROM t WHERE tenant = 'own';
	CREATE VIEW unpushed WITH (security_barrier) AS SELECT * FROM t WHERE reverse(tenant) = 'nwo';
	CREATE TABLE parent (LIKE t);
	ALTER TABLE t INHERIT parent;
	ALTER TABLE parent ENABLE ROW LEVEL SECURITY;
	CREATE POLICY own ON parent USING (reverse(tenant) = 'nwo');
	CREATE VIEW ruled WITH (security_barrier) AS TABLE pushed;
	CREATE RULE by_pin AS ON UPDATE TO ruled DO INSTEAD UPDATE t SET pin = new.pin WHERE pin = old.pin;
	CREATE FOREIGN TABLE keyless (tenant text, pin int) SERVER lake OPTIONS (create_if_missing 'true');
	INSERT INTO keyless VALUES ('own', 0);
	CREATE VIEW own_keyless WITH (security_barrier) AS SELECT * FROM keyless WHERE tenant = 'own';
	CREATE ROLE regress_tenant;
	GRANT SELECT, UPDATE ON pushed, unpushed, parent, ruled, own_keyless TO regress_tenant;
}

teardown
{
	DROP SERVER lake CASCADE;
	DROP TABLE parent;
	DROP EXTENSION lakefdw;
	DROP ROLE regress_tenant;
}

session s1
setup { BEGIN; }
step s1_lock { SELECT id FROM t WHERE id = 1 FOR UPDATE; }
step s1_insert { INSERT INTO t VALUES (3, 'other', 4711); }
step s1_keyless { INSERT INTO keyless VALUES ('a', 4711), ('z', 8000); }
step s1_commit { COMMIT; }

session s2
setup { SET ROLE regress_tenant; }
step s2_right { UPDATE unpushed SET pin = 0 WHERE pin = 4711; }
step s2_wrong { UPDATE unpushed SET pin = 0 WHERE pin = 4712; }
step s2_lock { SELECT id FROM unpushed WHERE pin = 4712 FOR UPDATE; }
step s2_policy { UPDATE parent SET pin = 0 WHERE pin = 4712; }
step s2_range { UPDATE unpushed SET pin = 0 WHERE id < 1; }
step s2_rule { UPDATE ruled SET pin = 0 WHERE pin = 4712; }
step s2_keyless { UPDATE own_keyless SET pin = 1 WHERE pin < 5000; }
step s2_key { UPDATE unpushed SET pin = 0 WHERE id = 2 AND pin = 0; }
step s2_pushed { UPDATE pushed SET pin = 0 WHERE pin = 4711; }
step s2_begin { BEGIN; }
step s2_merge { SELECT lake.merge('MERGE INTO parent USING (SELECT) s ON pin < 10 WHEN MATCHED THEN UPDATE SET pin = 1'); }
step s2_commit { COMMIT; }
teardown { RESET ROLE; }

permutation s1_lock s2_right s1_commit
permutation s1_lock s2_wrong s1_commit
permutation s1_lock s2_lock s1_commit
permutation s1_lock s2_policy s1_commit
permutation s1_lock s2_range s1_commit
permutation s1_lock s2_rule s1_commit

# These need not wait.
permutation s1_lock s2_key s2_pushed s1_commit

# A wrong guess conflicts, too.
permutation s2_begin s2_merge s1_insert s1_commit s2_commit

# An UPDATE commits even if its guess is right.
permutation s2_begin s2_keyless s1_keyless s1_commit s2_commit

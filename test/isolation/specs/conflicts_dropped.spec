# Another engine drops, renames or recreates a table, or replaces it with a
# view.  A pending commit must fail and report what happened to the table.

session rc
step begin		{ BEGIN; }
step insert		{ INSERT INTO t_rc VALUES (99, 'a', 990); }
step update		{ UPDATE t_rc SET val = val + 1000 WHERE val = 20; }
step delete		{ DELETE FROM t_rc WHERE val = 20; }
step truncate	{ TRUNCATE t_rc; }
step share		{ SELECT id FROM t_rc WHERE val = 20 FOR SHARE; }
step other_too	{ INSERT INTO t_rr VALUES (99, 'a', 990); }
step commit		{ COMMIT; }

session late
setup			{ SET lakefdw.injection_point = 'before-swap'; }
step late_insert	{ INSERT INTO t_rc VALUES (99, 'a', 990); }
step late_update	{ UPDATE t_rc SET val = val + 1000 WHERE val = 20; }

session other
step races		{ CALL create_races(2, 'merge-on-read', 'snapshot'); }
step drop		{ DELETE FROM lake.iceberg_tables WHERE table_name = 't_rc'; }
step rename		{ UPDATE lake.iceberg_tables SET table_name = 't_rc_renamed' WHERE table_name = 't_rc'; }
step rename_namespace	{ UPDATE lake.iceberg_tables SET table_namespace = 'away' WHERE table_name = 't_rc'; }
step replace	{ SELECT create_race('t_rc', race_metadata(2), jsonb_build_object()); }
step view		{ UPDATE lake.iceberg_tables SET iceberg_type = 'VIEW' WHERE table_name = 't_rc'; }
step lost		{ UPDATE lake.iceberg_tables SET metadata_location = NULL WHERE table_name = 't_rc'; }
step hold		{ SELECT pg_advisory_lock(hashtext('before-swap')); }
step release	{ SELECT pg_advisory_unlock_all(); }
# Shows whether the transaction's change to another table was rolled back.
step rr			{ SELECT string_agg(id || ':' || val, ' ' ORDER BY id) AS rows FROM t_rr; }

permutation races begin insert other_too drop commit rr
permutation races begin update other_too drop commit rr
permutation races begin delete other_too rename commit rr
permutation races begin truncate other_too rename commit rr
permutation races begin insert other_too rename_namespace commit rr
permutation races begin insert other_too replace commit rr
permutation races begin update other_too replace commit rr
permutation races begin truncate other_too replace commit rr
permutation races begin share other_too replace commit rr
permutation races begin insert other_too view commit rr
permutation races begin update other_too view commit rr
permutation races begin share other_too drop commit rr
permutation races begin update other_too lost commit rr
# Likewise after the commit has written its files.
permutation races hold late_insert drop release rr
permutation races hold late_update rename release rr
permutation races hold late_insert replace release rr
permutation races hold late_update view release rr

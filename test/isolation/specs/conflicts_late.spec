# A commit is held before its swap while another one comes first, so it is built anew.
#
# Made by conflicts.py, which has the rules.

session rc
setup	{ SET lakefdw.injection_point = 'before-swap'; }
step rc_insert	{ INSERT INTO t_rc VALUES (99, 'a', 990); }
step rc_truncate	{ TRUNCATE t_rc; }
step rc_update	{ UPDATE t_rc SET val = val + 1000 WHERE val = 20; }
step rc_delete	{ DELETE FROM t_rc WHERE val = 20; }
step rc_delete_file	{ DELETE FROM t_rc WHERE val <= 30; }

session other
step v2_mor	{ CALL create_races(2, 'merge-on-read', 'serializable'); }
step v2_cow_sn	{ CALL create_races(2, 'copy-on-write', 'snapshot'); }
step v1_cow_sn	{ CALL create_races(1, 'copy-on-write', 'snapshot'); }
step v2_mor_sn	{ CALL create_races(2, 'merge-on-read', 'snapshot'); }
step v3_mor_sn	{ CALL create_races(3, 'merge-on-read', 'snapshot'); }
step append_match	{ CALL first('append_match'); }
step append_other	{ CALL first('append_other'); }
step cow_update	{ CALL first('cow_update'); }
step delete_file	{ CALL first('delete_file'); }
step mor_delete_same	{ CALL first('mor_delete_same'); }
step mor_delete_row	{ CALL first('mor_delete_row'); }
step mor_update_row	{ CALL first('mor_update_row'); }
step upsert	{ CALL first('upsert'); }
step compact	{ CALL first('compact'); }
step rewrite_manifests	{ CALL first('rewrite_manifests'); }
step expire_later	{ CALL first('expire_later'); }
step rollback	{ CALL first('rollback'); }
step hold	{ SELECT pg_advisory_lock(hashtext('before-swap')); }
step release	{ SELECT pg_advisory_unlock_all(); }
step rows	{ TABLE race_rows; }

permutation v2_mor hold rc_insert append_match release rows
permutation v2_mor hold rc_truncate append_match release rows
permutation v2_cow_sn hold rc_update append_match release rows
permutation v2_cow_sn hold rc_delete append_match release rows
permutation v1_cow_sn hold rc_update append_match release rows
permutation v2_mor_sn hold rc_delete append_match release rows
permutation v2_mor_sn hold rc_update append_match release rows
permutation v2_cow_sn hold rc_delete_file append_match release rows
permutation v2_mor_sn hold rc_delete_file append_match release rows
permutation v2_mor hold rc_insert append_other release rows
permutation v2_mor hold rc_truncate append_other release rows
permutation v2_cow_sn hold rc_update append_other release rows
permutation v2_cow_sn hold rc_delete append_other release rows
permutation v1_cow_sn hold rc_update append_other release rows
permutation v2_mor_sn hold rc_delete append_other release rows
permutation v2_mor_sn hold rc_update append_other release rows
permutation v2_cow_sn hold rc_delete_file append_other release rows
permutation v2_mor_sn hold rc_delete_file append_other release rows
permutation v2_mor hold rc_insert cow_update release rows
permutation v2_mor hold rc_truncate cow_update release rows
permutation v2_cow_sn hold rc_update cow_update release rows
permutation v2_cow_sn hold rc_delete cow_update release rows
permutation v1_cow_sn hold rc_update cow_update release rows
permutation v2_mor_sn hold rc_delete cow_update release rows
permutation v2_mor_sn hold rc_update cow_update release rows
permutation v2_cow_sn hold rc_delete_file cow_update release rows
permutation v2_mor_sn hold rc_delete_file cow_update release rows
permutation v2_mor hold rc_insert delete_file release rows
permutation v2_mor hold rc_truncate delete_file release rows
permutation v2_cow_sn hold rc_update delete_file release rows
permutation v2_cow_sn hold rc_delete delete_file release rows
permutation v1_cow_sn hold rc_update delete_file release rows
permutation v2_mor_sn hold rc_delete delete_file release rows
permutation v2_mor_sn hold rc_update delete_file release rows
permutation v2_cow_sn hold rc_delete_file delete_file release rows
permutation v2_mor_sn hold rc_delete_file delete_file release rows
permutation v2_mor hold rc_insert mor_delete_same release rows
permutation v2_mor hold rc_truncate mor_delete_same release rows
permutation v2_cow_sn hold rc_update mor_delete_same release rows
permutation v2_cow_sn hold rc_delete mor_delete_same release rows
permutation v2_mor_sn hold rc_delete mor_delete_same release rows
permutation v3_mor_sn hold rc_delete mor_delete_same release rows
permutation v2_mor_sn hold rc_update mor_delete_same release rows
permutation v3_mor_sn hold rc_update mor_delete_same release rows
permutation v2_cow_sn hold rc_delete_file mor_delete_same release rows
permutation v2_mor_sn hold rc_delete_file mor_delete_same release rows
permutation v2_mor hold rc_insert mor_delete_row release rows
permutation v2_mor hold rc_truncate mor_delete_row release rows
permutation v2_cow_sn hold rc_update mor_delete_row release rows
permutation v2_cow_sn hold rc_delete mor_delete_row release rows
permutation v2_mor_sn hold rc_delete mor_delete_row release rows
permutation v3_mor_sn hold rc_delete mor_delete_row release rows
permutation v2_mor_sn hold rc_update mor_delete_row release rows
permutation v3_mor_sn hold rc_update mor_delete_row release rows
permutation v2_cow_sn hold rc_delete_file mor_delete_row release rows
permutation v2_mor_sn hold rc_delete_file mor_delete_row release rows
permutation v2_mor hold rc_insert mor_update_row release rows
permutation v2_mor hold rc_truncate mor_update_row release rows
permutation v2_cow_sn hold rc_update mor_update_row release rows
permutation v2_cow_sn hold rc_delete mor_update_row release rows
permutation v2_mor_sn hold rc_delete mor_update_row release rows
permutation v3_mor_sn hold rc_delete mor_update_row release rows
permutation v2_mor_sn hold rc_update mor_update_row release rows
permutation v3_mor_sn hold rc_update mor_update_row release rows
permutation v2_cow_sn hold rc_delete_file mor_update_row release rows
permutation v2_mor_sn hold rc_delete_file mor_update_row release rows
permutation v2_mor hold rc_insert upsert release rows
permutation v2_mor hold rc_truncate upsert release rows
permutation v2_cow_sn hold rc_update upsert release rows
permutation v2_cow_sn hold rc_delete upsert release rows
permutation v2_mor_sn hold rc_delete upsert release rows
permutation v3_mor_sn hold rc_delete upsert release rows
permutation v2_mor_sn hold rc_update upsert release rows
permutation v3_mor_sn hold rc_update upsert release rows
permutation v2_cow_sn hold rc_delete_file upsert release rows
permutation v2_mor_sn hold rc_delete_file upsert release rows
permutation v2_mor hold rc_insert compact release rows
permutation v2_mor hold rc_truncate compact release rows
permutation v2_cow_sn hold rc_update compact release rows
permutation v2_cow_sn hold rc_delete compact release rows
permutation v1_cow_sn hold rc_update compact release rows
permutation v2_mor_sn hold rc_delete compact release rows
permutation v3_mor_sn hold rc_delete compact release rows
permutation v2_mor_sn hold rc_update compact release rows
permutation v3_mor_sn hold rc_update compact release rows
permutation v2_cow_sn hold rc_delete_file compact release rows
permutation v2_mor_sn hold rc_delete_file compact release rows
permutation v2_mor hold rc_insert rewrite_manifests release rows
permutation v2_mor hold rc_truncate rewrite_manifests release rows
permutation v2_cow_sn hold rc_update rewrite_manifests release rows
permutation v2_cow_sn hold rc_delete rewrite_manifests release rows
permutation v1_cow_sn hold rc_update rewrite_manifests release rows
permutation v2_mor_sn hold rc_delete rewrite_manifests release rows
permutation v3_mor_sn hold rc_delete rewrite_manifests release rows
permutation v2_mor_sn hold rc_update rewrite_manifests release rows
permutation v3_mor_sn hold rc_update rewrite_manifests release rows
permutation v2_cow_sn hold rc_delete_file rewrite_manifests release rows
permutation v2_mor_sn hold rc_delete_file rewrite_manifests release rows
permutation v2_mor hold rc_insert expire_later release rows
permutation v2_mor hold rc_truncate expire_later release rows
permutation v2_cow_sn hold rc_update expire_later release rows
permutation v2_cow_sn hold rc_delete expire_later release rows
permutation v1_cow_sn hold rc_update expire_later release rows
permutation v2_mor_sn hold rc_delete expire_later release rows
permutation v2_mor_sn hold rc_update expire_later release rows
permutation v2_cow_sn hold rc_delete_file expire_later release rows
permutation v2_mor_sn hold rc_delete_file expire_later release rows
permutation v2_mor hold rc_insert rollback release rows
permutation v2_mor hold rc_truncate rollback release rows
permutation v2_cow_sn hold rc_update rollback release rows
permutation v2_cow_sn hold rc_delete rollback release rows
permutation v1_cow_sn hold rc_update rollback release rows
permutation v2_mor_sn hold rc_delete rollback release rows
permutation v2_mor_sn hold rc_update rollback release rows
permutation v2_cow_sn hold rc_delete_file rollback release rows
permutation v2_mor_sn hold rc_delete_file rollback release rows

# A transaction is validated against each of two concurrent commits, even if
# the later one has merged the delete files of the earlier one.

session rc
step delete		{ BEGIN; DELETE FROM t_rc WHERE val = 20; }
step update		{ BEGIN; UPDATE t_rc SET val = val + 1000 WHERE val = 20; }
step delete_file	{ BEGIN; DELETE FROM t_rc WHERE val <= 30; }
step commit		{ COMMIT; }

session other
step v2_se		{ CALL create_races(2, 'merge-on-read', 'serializable'); }
step v2_sn		{ CALL create_races(2, 'merge-on-read', 'snapshot'); }
step v3_se		{ CALL create_races(3, 'merge-on-read', 'serializable'); }
step v3_sn		{ CALL create_races(3, 'merge-on-read', 'snapshot'); }
step append_match	{ CALL first('append_match'); }
step append_other	{ CALL first('append_other'); }
step delete_row		{ CALL first('mor_delete_row'); }
step delete_same	{ CALL first('mor_delete_same'); }
step delete_third	{ CALL first('mor_delete_third'); }
step update_row		{ CALL first('mor_update_row'); }
step update_same	{ CALL first('mor_update_same'); }
step rewrite_other	{ CALL first('cow_update_other'); }
step rows		{ SELECT rows FROM race_rows WHERE t = 'rc'; }
step files		{ SELECT content, record_count, count(*) FROM lake.files('t_rc') WHERE partition->>'grp' = 'a' GROUP BY 1, 2 ORDER BY 1, 2; }

# Three transactions delete from one file; the last deletion vector has all of
# their positions.
permutation v2_sn delete delete_row delete_third commit rows
permutation v3_sn delete delete_row delete_third commit rows
permutation v3_sn update delete_row delete_third commit rows
permutation v3_sn update update_row delete_third commit rows
permutation v3_sn delete delete_row delete_same commit rows
permutation v2_sn update delete_row delete_same commit rows
# A later commit does not hide a conflict with an earlier one.
permutation v2_se update append_match append_other commit rows
permutation v2_se delete append_other append_match commit rows
permutation v2_sn delete append_match rewrite_other commit rows
# A later delete does not hide a concurrent update.
permutation v2_sn delete_file update_row delete_third commit rows
permutation v3_sn delete_file update_row delete_third commit rows
permutation v3_se delete_file update_row delete_third commit rows
permutation v2_sn delete update_same delete_row commit rows
permutation v2_se delete update_same delete_row commit rows
permutation v3_sn delete update_same delete_row commit rows
# deleting a whole file conflicts with any concurrent delete of its rows
permutation v2_sn delete_file delete_row delete_third commit rows
permutation v3_sn delete_file delete_row delete_third commit rows
# Both transactions replace the file's existing deletion vector.
permutation v2_sn delete_third delete delete_row commit rows
permutation v3_sn delete_third delete delete_row commit rows files
permutation v3_sn delete_third update update_row commit rows files
permutation v3_se delete_third delete delete_row commit rows files
permutation v3_sn delete_third delete delete_same commit rows files
permutation v3_sn delete_third delete_file delete_row commit rows files
permutation v3_sn delete_third delete_file update_row commit rows files

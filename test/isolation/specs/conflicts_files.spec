# The second of two commits is DELETE of all rows of a file: what may have come first.
#
# Made by conflicts.py, which has the rules, and says what the cells mean:
#
#                           fcow se  fcow sn  fmor se  fmor sn
#     append_match          C1       .        C1       .
#     append_other          .        .        .        .
#     cow_update            C7       C7       C7       C7
#     cow_delete            C7       C7       C7       C7
#     delete_file           C7       C7       C7       C7
#     truncate              C7       C7       C7       C7
#     cow_update_other      C1       .        C1       .
#     cow_delete_other      .        .        .        .
#     delete_other_file     .        .        .        .
#     mor_delete_same       C5       C5       C5       C5
#     mor_delete_row        C5       C5       C5       C5
#     mor_delete_other      .        .        .        .
#     mor_delete_both       C5       C5       C5       C5
#     mor_update_same_match C1       C5       C1       C5
#     mor_update_same       C1       C5       C1       C5
#     mor_update_row_match  C1       C5       C1       C5
#     mor_update_row        C5       C5       C5       C5
#     mor_update_other      .        .        .        .
#     equality_delete       C5       C5       C4       C4
#     upsert                C1       C5       C1       C4
#     compact               C7       C7       C7       C7
#     compact_other         .        .        .        .
#     overwrite             C7       C7       C7       C7
#     rewrite_manifests     .        .        .        .
#     expire                .        .        .        .
#     expire_base           .        .        .        .
#     expire_later          H        H        H        H
#     rollback              H        H        H        H
#     property              .        .        .        .
#     tag                   .        .        .        .
#     add_column            .        .        .        .
#     add_partition_field   .        .        .        .
#     upgrade               .        .        .        .
#
# test/support/races.sql has the tables and the first commits.

session rc
step rc_delete_file	{ BEGIN ISOLATION LEVEL READ COMMITTED; DELETE FROM t_rc WHERE val <= 30; }
step rc_commit	{ COMMIT; }

session rr
step rr_delete_file	{ BEGIN ISOLATION LEVEL REPEATABLE READ; DELETE FROM t_rr WHERE val <= 30; }
step rr_commit	{ COMMIT; }

session ser
step ser_delete_file	{ BEGIN ISOLATION LEVEL SERIALIZABLE; DELETE FROM t_ser WHERE val <= 30; }
step ser_commit	{ COMMIT; }

session other
step v2_cow_se	{ CALL create_races(2, 'copy-on-write', 'serializable'); }
step v2_cow_sn	{ CALL create_races(2, 'copy-on-write', 'snapshot'); }
step v2_mor_se	{ CALL create_races(2, 'merge-on-read', 'serializable'); }
step v2_mor_sn	{ CALL create_races(2, 'merge-on-read', 'snapshot'); }
step append_match	{ CALL first('append_match'); }
step append_other	{ CALL first('append_other'); }
step cow_update	{ CALL first('cow_update'); }
step cow_delete	{ CALL first('cow_delete'); }
step delete_file	{ CALL first('delete_file'); }
step truncate	{ CALL first('truncate'); }
step cow_update_other	{ CALL first('cow_update_other'); }
step cow_delete_other	{ CALL first('cow_delete_other'); }
step delete_other_file	{ CALL first('delete_other_file'); }
step mor_delete_same	{ CALL first('mor_delete_same'); }
step mor_delete_row	{ CALL first('mor_delete_row'); }
step mor_delete_other	{ CALL first('mor_delete_other'); }
step mor_delete_both	{ CALL first('mor_delete_both'); }
step mor_update_same_match	{ CALL first('mor_update_same_match'); }
step mor_update_same	{ CALL first('mor_update_same'); }
step mor_update_row_match	{ CALL first('mor_update_row_match'); }
step mor_update_row	{ CALL first('mor_update_row'); }
step mor_update_other	{ CALL first('mor_update_other'); }
step equality_delete	{ CALL first('equality_delete'); }
step upsert	{ CALL first('upsert'); }
step compact	{ CALL first('compact'); }
step compact_other	{ CALL first('compact_other'); }
step overwrite	{ CALL first('overwrite'); }
step rewrite_manifests	{ CALL first('rewrite_manifests'); }
step expire	{ CALL first('expire'); }
step expire_base	{ CALL first('expire_base'); }
step expire_later	{ CALL first('expire_later'); }
step rollback	{ CALL first('rollback'); }
step property	{ CALL first('property'); }
step tag	{ CALL first('tag'); }
step add_column	{ CALL first('add_column'); }
step add_partition_field	{ CALL first('add_partition_field'); }
step upgrade	{ CALL first('upgrade'); }
step rows	{ TABLE race_rows; }

permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file append_match rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file append_match rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file append_match rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file append_match rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file append_other rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file append_other rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file append_other rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file append_other rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file cow_update rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file cow_update rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file cow_update rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file cow_update rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file cow_delete rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file cow_delete rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file cow_delete rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file cow_delete rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file delete_file rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file delete_file rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file delete_file rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file delete_file rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file truncate rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file truncate rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file truncate rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file truncate rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file cow_update_other rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file cow_update_other rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file cow_update_other rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file cow_update_other rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file cow_delete_other rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file cow_delete_other rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file cow_delete_other rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file cow_delete_other rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file delete_other_file rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file delete_other_file rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file delete_other_file rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file delete_other_file rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file mor_delete_same rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file mor_delete_same rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file mor_delete_same rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file mor_delete_same rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file mor_delete_row rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file mor_delete_row rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file mor_delete_row rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file mor_delete_row rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file mor_delete_other rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file mor_delete_other rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file mor_delete_other rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file mor_delete_other rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file mor_delete_both rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file mor_delete_both rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file mor_delete_both rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file mor_delete_both rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file mor_update_same_match rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file mor_update_same_match rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file mor_update_same_match rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file mor_update_same_match rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file mor_update_same rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file mor_update_same rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file mor_update_same rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file mor_update_same rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file mor_update_row_match rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file mor_update_row_match rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file mor_update_row_match rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file mor_update_row_match rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file mor_update_row rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file mor_update_row rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file mor_update_row rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file mor_update_row rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file mor_update_other rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file mor_update_other rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file mor_update_other rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file mor_update_other rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file equality_delete rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file equality_delete rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file equality_delete rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file equality_delete rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file upsert rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file upsert rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file upsert rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file upsert rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file compact rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file compact rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file compact rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file compact rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file compact_other rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file compact_other rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file compact_other rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file compact_other rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file overwrite rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file overwrite rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file overwrite rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file overwrite rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file rewrite_manifests rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file rewrite_manifests rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file rewrite_manifests rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file rewrite_manifests rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file expire rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file expire rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file expire rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file expire rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file expire_base rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file expire_base rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file expire_base rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file expire_base rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file expire_later rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file expire_later rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file expire_later rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file expire_later rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file rollback rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file rollback rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file rollback rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file rollback rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file property rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file property rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file property rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file property rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file tag rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file tag rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file tag rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file tag rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file add_column rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file add_column rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file add_column rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file add_column rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file add_partition_field rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file add_partition_field rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file add_partition_field rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file add_partition_field rc_commit rr_commit ser_commit rows
permutation v2_cow_se rc_delete_file rr_delete_file ser_delete_file upgrade rc_commit rr_commit ser_commit rows
permutation v2_cow_sn rc_delete_file rr_delete_file ser_delete_file upgrade rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete_file rr_delete_file ser_delete_file upgrade rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete_file rr_delete_file ser_delete_file upgrade rc_commit rr_commit ser_commit rows

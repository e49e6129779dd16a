# The second of two commits is DELETE that adds delete files: what may have come first.
#
# Made by conflicts.py, which has the rules, and says what the cells mean:
#
#                           del2 se  del2 sn  del3 se  del3 sn
#     append_match          C1       .        -        -
#     append_other          .        .        -        -
#     cow_update            C3       C3       -        -
#     cow_delete            C3       C3       -        -
#     delete_file           C3       C3       -        -
#     truncate              C3       C3       -        -
#     cow_update_other      C1       .        -        -
#     cow_delete_other      .        .        -        -
#     delete_other_file     .        .        -        -
#     mor_delete_same       P        P        C6       P
#     mor_delete_row        .        .        C6       .
#     mor_delete_other      .        .        .        .
#     mor_delete_both       .        .        C6       .
#     mor_update_same_match C1       P        C1       P
#     mor_update_same       P        P        C6       P
#     mor_update_row_match  C1       .        C1       .
#     mor_update_row        .        .        C6       .
#     mor_update_other      .        .        .        .
#     equality_delete       C4       C4       C4       C4
#     upsert                C1       C4       C1       C4
#     compact               C3       C3       C3       C3
#     compact_other         .        .        .        .
#     overwrite             C3       C3       C3       C3
#     rewrite_manifests     .        .        .        .
#     expire                .        .        -        -
#     expire_base           .        .        -        -
#     expire_later          H        H        -        -
#     rollback              H        H        -        -
#     property              .        .        -        -
#     tag                   .        .        -        -
#     add_column            .        .        -        -
#     add_partition_field   .        .        -        -
#     upgrade               U        U        -        -
#
# test/support/races.sql has the tables and the first commits.

session rc
step rc_delete	{ BEGIN ISOLATION LEVEL READ COMMITTED; DELETE FROM t_rc WHERE val = 20; }
step rc_commit	{ COMMIT; }

session rr
step rr_delete	{ BEGIN ISOLATION LEVEL REPEATABLE READ; DELETE FROM t_rr WHERE val = 20; }
step rr_commit	{ COMMIT; }

session ser
step ser_delete	{ BEGIN ISOLATION LEVEL SERIALIZABLE; DELETE FROM t_ser WHERE val = 20; }
step ser_commit	{ COMMIT; }

session other
step v2_mor_se	{ CALL create_races(2, 'merge-on-read', 'serializable'); }
step v2_mor_sn	{ CALL create_races(2, 'merge-on-read', 'snapshot'); }
step v3_mor_se	{ CALL create_races(3, 'merge-on-read', 'serializable'); }
step v3_mor_sn	{ CALL create_races(3, 'merge-on-read', 'snapshot'); }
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

permutation v2_mor_se rc_delete rr_delete ser_delete append_match rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete append_match rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete append_other rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete append_other rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete cow_update rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete cow_update rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete cow_delete rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete cow_delete rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete delete_file rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete delete_file rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete truncate rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete truncate rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete cow_update_other rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete cow_update_other rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete cow_delete_other rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete cow_delete_other rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete delete_other_file rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete delete_other_file rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete mor_delete_same rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete mor_delete_same rc_commit rr_commit ser_commit rows
permutation v3_mor_se rc_delete rr_delete ser_delete mor_delete_same rc_commit rr_commit ser_commit rows
permutation v3_mor_sn rc_delete rr_delete ser_delete mor_delete_same rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete mor_delete_row rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete mor_delete_row rc_commit rr_commit ser_commit rows
permutation v3_mor_se rc_delete rr_delete ser_delete mor_delete_row rc_commit rr_commit ser_commit rows
permutation v3_mor_sn rc_delete rr_delete ser_delete mor_delete_row rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete mor_delete_other rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete mor_delete_other rc_commit rr_commit ser_commit rows
permutation v3_mor_se rc_delete rr_delete ser_delete mor_delete_other rc_commit rr_commit ser_commit rows
permutation v3_mor_sn rc_delete rr_delete ser_delete mor_delete_other rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete mor_delete_both rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete mor_delete_both rc_commit rr_commit ser_commit rows
permutation v3_mor_se rc_delete rr_delete ser_delete mor_delete_both rc_commit rr_commit ser_commit rows
permutation v3_mor_sn rc_delete rr_delete ser_delete mor_delete_both rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete mor_update_same_match rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete mor_update_same_match rc_commit rr_commit ser_commit rows
permutation v3_mor_se rc_delete rr_delete ser_delete mor_update_same_match rc_commit rr_commit ser_commit rows
permutation v3_mor_sn rc_delete rr_delete ser_delete mor_update_same_match rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete mor_update_same rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete mor_update_same rc_commit rr_commit ser_commit rows
permutation v3_mor_se rc_delete rr_delete ser_delete mor_update_same rc_commit rr_commit ser_commit rows
permutation v3_mor_sn rc_delete rr_delete ser_delete mor_update_same rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete mor_update_row_match rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete mor_update_row_match rc_commit rr_commit ser_commit rows
permutation v3_mor_se rc_delete rr_delete ser_delete mor_update_row_match rc_commit rr_commit ser_commit rows
permutation v3_mor_sn rc_delete rr_delete ser_delete mor_update_row_match rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete mor_update_row rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete mor_update_row rc_commit rr_commit ser_commit rows
permutation v3_mor_se rc_delete rr_delete ser_delete mor_update_row rc_commit rr_commit ser_commit rows
permutation v3_mor_sn rc_delete rr_delete ser_delete mor_update_row rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete mor_update_other rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete mor_update_other rc_commit rr_commit ser_commit rows
permutation v3_mor_se rc_delete rr_delete ser_delete mor_update_other rc_commit rr_commit ser_commit rows
permutation v3_mor_sn rc_delete rr_delete ser_delete mor_update_other rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete equality_delete rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete equality_delete rc_commit rr_commit ser_commit rows
permutation v3_mor_se rc_delete rr_delete ser_delete equality_delete rc_commit rr_commit ser_commit rows
permutation v3_mor_sn rc_delete rr_delete ser_delete equality_delete rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete upsert rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete upsert rc_commit rr_commit ser_commit rows
permutation v3_mor_se rc_delete rr_delete ser_delete upsert rc_commit rr_commit ser_commit rows
permutation v3_mor_sn rc_delete rr_delete ser_delete upsert rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete compact rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete compact rc_commit rr_commit ser_commit rows
permutation v3_mor_se rc_delete rr_delete ser_delete compact rc_commit rr_commit ser_commit rows
permutation v3_mor_sn rc_delete rr_delete ser_delete compact rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete compact_other rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete compact_other rc_commit rr_commit ser_commit rows
permutation v3_mor_se rc_delete rr_delete ser_delete compact_other rc_commit rr_commit ser_commit rows
permutation v3_mor_sn rc_delete rr_delete ser_delete compact_other rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete overwrite rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete overwrite rc_commit rr_commit ser_commit rows
permutation v3_mor_se rc_delete rr_delete ser_delete overwrite rc_commit rr_commit ser_commit rows
permutation v3_mor_sn rc_delete rr_delete ser_delete overwrite rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete rewrite_manifests rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete rewrite_manifests rc_commit rr_commit ser_commit rows
permutation v3_mor_se rc_delete rr_delete ser_delete rewrite_manifests rc_commit rr_commit ser_commit rows
permutation v3_mor_sn rc_delete rr_delete ser_delete rewrite_manifests rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete expire rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete expire rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete expire_base rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete expire_base rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete expire_later rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete expire_later rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete rollback rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete rollback rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete property rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete property rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete tag rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete tag rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete add_column rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete add_column rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete add_partition_field rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete add_partition_field rc_commit rr_commit ser_commit rows
permutation v2_mor_se rc_delete rr_delete ser_delete upgrade rc_commit rr_commit ser_commit rows
permutation v2_mor_sn rc_delete rr_delete ser_delete upgrade rc_commit rr_commit ser_commit rows

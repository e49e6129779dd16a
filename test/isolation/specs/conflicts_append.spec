# The second of two commits is INSERT and TRUNCATE: what may have come first.
#
# Made by conflicts.py, which has the rules, and says what the cells mean:
#
#                           ins      tru
#     append_match          .        C1
#     append_other          .        C1
#     cow_update            .        C1
#     cow_delete            .        C1
#     delete_file           .        .
#     truncate              .        .
#     cow_update_other      .        C1
#     cow_delete_other      .        C1
#     delete_other_file     .        .
#     mor_delete_same       .        .
#     mor_delete_row        .        .
#     mor_delete_other      .        .
#     mor_delete_both       .        .
#     mor_update_same_match .        C1
#     mor_update_same       .        C1
#     mor_update_row_match  .        C1
#     mor_update_row        .        C1
#     mor_update_other      .        C1
#     equality_delete       .        .
#     upsert                .        C1
#     compact               .        .
#     compact_other         .        .
#     overwrite             .        C1
#     rewrite_manifests     .        .
#     expire                .        .
#     expire_base           .        C1
#     expire_later          .        H
#     rollback              .        H
#     property              .        .
#     tag                   .        .
#     add_column            .        .
#     add_partition_field   .        .
#     upgrade               .        .
#
# test/support/races.sql has the tables and the first commits.

session rc
step rc_insert	{ BEGIN ISOLATION LEVEL READ COMMITTED; INSERT INTO t_rc VALUES (99, 'a', 990); }
step rc_truncate	{ BEGIN ISOLATION LEVEL READ COMMITTED; TRUNCATE t_rc; }
step rc_commit	{ COMMIT; }

session rr
step rr_insert	{ BEGIN ISOLATION LEVEL REPEATABLE READ; INSERT INTO t_rr VALUES (99, 'a', 990); }
step rr_truncate	{ BEGIN ISOLATION LEVEL REPEATABLE READ; TRUNCATE t_rr; }
step rr_commit	{ COMMIT; }

session ser
step ser_insert	{ BEGIN ISOLATION LEVEL SERIALIZABLE; INSERT INTO t_ser VALUES (99, 'a', 990); }
step ser_truncate	{ BEGIN ISOLATION LEVEL SERIALIZABLE; TRUNCATE t_ser; }
step ser_commit	{ COMMIT; }

session other
step v2_mor	{ CALL create_races(2, 'merge-on-read', 'serializable'); }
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

permutation v2_mor rc_insert rr_insert ser_insert append_match rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate append_match rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert append_other rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate append_other rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert cow_update rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate cow_update rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert cow_delete rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate cow_delete rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert delete_file rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate delete_file rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert truncate rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate truncate rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert cow_update_other rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate cow_update_other rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert cow_delete_other rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate cow_delete_other rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert delete_other_file rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate delete_other_file rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert mor_delete_same rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate mor_delete_same rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert mor_delete_row rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate mor_delete_row rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert mor_delete_other rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate mor_delete_other rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert mor_delete_both rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate mor_delete_both rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert mor_update_same_match rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate mor_update_same_match rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert mor_update_same rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate mor_update_same rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert mor_update_row_match rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate mor_update_row_match rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert mor_update_row rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate mor_update_row rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert mor_update_other rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate mor_update_other rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert equality_delete rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate equality_delete rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert upsert rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate upsert rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert compact rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate compact rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert compact_other rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate compact_other rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert overwrite rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate overwrite rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert rewrite_manifests rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate rewrite_manifests rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert expire rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate expire rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert expire_base rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate expire_base rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert expire_later rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate expire_later rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert rollback rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate rollback rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert property rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate property rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert tag rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate tag rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert add_column rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate add_column rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert add_partition_field rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate add_partition_field rc_commit rr_commit ser_commit rows
permutation v2_mor rc_insert rr_insert ser_insert upgrade rc_commit rr_commit ser_commit rows
permutation v2_mor rc_truncate rr_truncate ser_truncate upgrade rc_commit rr_commit ser_commit rows

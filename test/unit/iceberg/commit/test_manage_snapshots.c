/*
 * Tests for creating, moving and dropping branches and tags, both alone and
 * in multi-step transactions, and for conflicts with concurrent commits.
 */
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/metadata/resolve.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/table_history.h"
#include "table/changes.h"
#include "table/cleanup.h"
#include "table/format.h"

#include "commit_fixture.h"

/* The history of main is A, B, C.  Each snapshot adds one file. */
typedef struct History
{
	Lake	   *lake;
	int64_t		ids[8];			/* A, B, C, ... */
} History;

static History
make_history(LakeArena *arena, int format_version)
{
	History		h = {.lake = lake_create(arena, format_version, 1, "")};

	for (int i = 0; i < 3; i++)
		h.ids[i] = lake_append(h.lake,
							   lake_data(h.lake, lake_printf(arena, "/%c", 'a' + i),
										 10, 1, 1, 10));
	return h;
}

static LakeChanges *
insert(const History *h, const char *name)
{
	return lake_add(lake_changes(h->lake),
					lake_data(h->lake, name, 10, 1, 1, 10));
}

static CommitAttempt
attempt(const History *h, const HistoryChange *change)
{
	return *lake_step_history(lake_steps(h->lake), change);
}

/* ---- moving main ---- */

static void
rollback_only_moves_main(LakeArena *arena)
{
	History		h = make_history(arena, 2);
	const char *snapshots = lake_member(h.lake, "snapshots");
	const char *sequence = lake_member(h.lake, "last-sequence-number");
	int64_t		updated = iceberg_last_updated_ms(lake_head(h.lake));
	HistoryChange *change = lake_history(h.lake, HISTORY_MOVE_BRANCH, "main",
										 h.ids[0]);

	CHECK_INT(lake_change_history(h.lake, change), h.ids[0]);
	CHECK_STRING(lake_files(h.lake), "/a");
	CHECK_STRING(lake_main_log(h.lake, h.ids, 3), "A B C A");
	CHECK_STRING(lake_member(h.lake, "snapshots"), snapshots);
	CHECK_STRING(lake_member(h.lake, "last-sequence-number"), sequence);
	CHECK(iceberg_last_updated_ms(lake_head(h.lake)) > updated);
	/* The next snapshot is a child of A and is logged after the rollback. */
	h.ids[3] = lake_append(h.lake, lake_data(h.lake, "/d", 10, 1, 1, 10));
	CHECK_INT(lake_snapshot(h.lake)->parent_id, h.ids[0]);
	CHECK_STRING(lake_files(h.lake), "/a /d");
	CHECK_STRING(lake_main_log(h.lake, h.ids, 4), "A B C A D");
}

static void
move_to_current_snapshot_is_a_noop(LakeArena *arena)
{
	History		h = make_history(arena, 2);
	CommitAttempt same =
		attempt(&h, lake_history(h.lake, HISTORY_MOVE_BRANCH, "main",
							 h.ids[2]));

	CHECK(lake_is_noop(same));
	CHECK_INT(same.snapshot_id, h.ids[2]);
}

static void
rollback_conflicts_with_concurrent_commit(LakeArena *arena)
{
	History		h = make_history(arena, 2);
	LakeSteps  *steps = lake_steps(h.lake);

	lake_step_history(steps, lake_history(h.lake, HISTORY_MOVE_BRANCH, "main",
										  h.ids[0]));
	h.ids[3] = lake_append(h.lake, lake_data(h.lake, "/d", 10, 1, 1, 10));
	CHECK_STRING(lake_steps_rebuild(steps),
				 lake_printf(arena, "The branch \"main\" is at snapshot %lld, "
							 "but this transaction saw it at %lld.", (long long) h.ids[3],
							 (long long) h.ids[2]));
	CHECK_INT(steps->attempts[0].conflict_kind, CONFLICT_HISTORY);
	CHECK(steps->attempts[0].updates == NULL);
}

/*
 * The insert could be rebased onto a concurrent commit, but the rollback
 * would then discard that commit too.
 */
static void
rollback_after_insert_conflicts_with_concurrent_commit(LakeArena *arena)
{
	History		h = make_history(arena, 2);
	LakeSteps  *steps = lake_steps(h.lake);
	HistoryChange *change = lake_history(h.lake, HISTORY_MOVE_BRANCH, "main",
										 h.ids[1]);

	change->seen_id = lake_step_changes(steps, insert(&h, "/x"))->snapshot_id;
	CHECK(lake_step_history(steps, change)->conflict == NULL);
	h.ids[3] = lake_append(h.lake, lake_data(h.lake, "/d", 10, 1, 1, 10));
	CHECK_STRING(lake_steps_rebuild(steps),
				 lake_printf(arena, "The branch \"main\" is at snapshot %lld, "
							 "but was at %lld when this transaction began to change it.",
							 (long long) h.ids[3], (long long) h.ids[2]));
}

static void
missing_snapshot_is_an_error_or_a_conflict_on_retry(LakeArena *arena)
{
	History		h = make_history(arena, 2);
	LakeSteps  *steps = lake_steps(h.lake);

	CHECK_THROWS(LAKE_ERROR_UNDEFINED, "snapshot 4711 does not exist",
				 attempt(&h, lake_history(h.lake, HISTORY_MOVE_BRANCH, "main",
										  4711)));
	lake_step_history(steps, lake_history(h.lake, HISTORY_SET_REF, "t",
										  h.ids[0]));
	lake_edit(h.lake, lake_printf(arena, "\"snapshot-id\":%lld",
								  (long long) h.ids[0]), "\"snapshot-id\":4711");
	CHECK_STRING(lake_steps_rebuild(steps), lake_printf(arena,
														"Snapshot %lld, the target of branch \"t\", has been removed by a concurrent "
														"commit.", (long long) h.ids[0]));
}

static void
ref_cannot_point_to_corrupt_snapshot(LakeArena *arena)
{
	History		h = make_history(arena, 2);

	lake_edit(h.lake, "\"manifest-list\"", "\"manifest-lost\"");
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "manifest-list",
				 attempt(&h, lake_history(h.lake, HISTORY_MOVE_BRANCH, "main",
										  h.ids[0])));
}

/*
 * Version 1 writers may omit parent IDs; ancestry checks are up to the
 * caller.
 */
static void
main_moves_in_a_history_without_parents(LakeArena *arena)
{
	History		h = make_history(arena, 1);

	for (int i = 0; i < 2; i++)
		lake_edit(h.lake, lake_printf(arena, "\"parent-snapshot-id\":%lld,",
									  (long long) h.ids[i]), "");
	lake_change_history(h.lake, lake_history(h.lake, HISTORY_MOVE_BRANCH,
											 "main", h.ids[0]));
	CHECK_INT(lake_head(h.lake)->current_snapshot->id, h.ids[0]);
	CHECK_STRING(lake_files(h.lake), "/a");
	lake_append(h.lake, lake_data(h.lake, "/d", 10, 1, 1, 10));
	CHECK_STRING(lake_files(h.lake), "/a /d");
}

/* ---- branches and tags ---- */

static void
refs_are_created_moved_and_dropped(LakeArena *arena)
{
	History		h = make_history(arena, 2);
	HistoryChange *change = lake_history(h.lake, HISTORY_SET_REF, "good",
										 h.ids[1]);
	const char *log = lake_member(h.lake, "snapshot-log");

	change->is_tag = true;
	change->max_ref_age_ms = 5000;
	CHECK_INT(lake_change_history(h.lake, change), h.ids[1]);
	change = lake_history(h.lake, HISTORY_SET_REF, "au\"dit", h.ids[0]);
	change->min_snapshots_to_keep = 3;
	lake_change_history(h.lake, change);
	CHECK_STRING(lake_member(h.lake, "refs"),
				 lake_printf(arena, "{\"main\":{\"snapshot-id\":%lld,"
							 "\"type\":\"branch\"},"
							 "\"good\":{\"snapshot-id\":%lld,\"type\":\"tag\","
							 "\"max-ref-age-ms\":5000},"
							 "\"au\\\"dit\":{\"snapshot-id\":%lld,"
							 "\"type\":\"branch\","
							 "\"min-snapshots-to-keep\":3}}",
							 (long long) h.ids[2], (long long) h.ids[1],
							 (long long) h.ids[0]));
	/* Retention settings are preserved unless the change specifies them. */
	change = lake_history(h.lake, HISTORY_SET_REF, "au\"dit", h.ids[2]);
	change->max_snapshot_age_ms = 7;
	lake_change_history(h.lake, change);
	lake_change_history(h.lake, lake_history(h.lake, HISTORY_DROP_REF, "good",
											 -1));
	change = lake_history(h.lake, HISTORY_MOVE_BRANCH, "au\"dit", h.ids[1]);
	lake_change_history(h.lake, change);
	CHECK_STRING(lake_member(h.lake, "refs"),
				 lake_printf(arena, "{\"main\":{\"snapshot-id\":%lld,"
							 "\"type\":\"branch\"},"
							 "\"au\\\"dit\":{\"snapshot-id\":%lld,"
							 "\"type\":\"branch\","
							 "\"max-snapshot-age-ms\":7,"
							 "\"min-snapshots-to-keep\":3}}",
							 (long long) h.ids[2], (long long) h.ids[1]));
	CHECK_STRING(lake_member(h.lake, "snapshot-log"), log);
	CHECK_STRING(lake_files(h.lake), "/a /b /c");
}

static void
redundant_ref_change_is_a_noop(LakeArena *arena)
{
	History		h = make_history(arena, 2);
	HistoryChange *change = lake_history(h.lake, HISTORY_SET_REF, "b",
										 h.ids[0]);

	change->max_ref_age_ms = 5;
	lake_change_history(h.lake, change);
	change->seen_id = h.ids[0];
	CHECK(lake_is_noop(attempt(&h, change)));
	change->max_ref_age_ms = -1;
	CHECK(lake_is_noop(attempt(&h, change)));
	change->max_ref_age_ms = 6;
	CHECK(attempt(&h, change).changed);
	CHECK(lake_is_noop(attempt(&h, lake_history(h.lake, HISTORY_DROP_REF, "x",
												-1))));
}

static void
invalid_ref_changes_are_rejected(LakeArena *arena)
{
	History		h = make_history(arena, 2);
	HistoryChange *change = lake_history(h.lake, HISTORY_DROP_REF, "main", -1);

	CHECK_THROWS(LAKE_ERROR_INVALID, "cannot be dropped", attempt(&h, change));
	change->kind = HISTORY_SET_REF;
	change->snapshot_id = h.ids[0];
	change->is_tag = true;
	CHECK_THROWS(LAKE_ERROR_INVALID, "is a branch", attempt(&h, change));
	change->ref = "";
	CHECK_THROWS(LAKE_ERROR_INVALID, "must not be empty",
				 attempt(&h, change));
	change->ref = "t";
	change->seen_id = -1;
	change->min_snapshots_to_keep = 2;
	CHECK_THROWS(LAKE_ERROR_INVALID, "cannot set snapshot retention", attempt(&h, change));
	change->min_snapshots_to_keep = -1;
	change->max_ref_age_ms = 0;
	CHECK_THROWS(LAKE_ERROR_INVALID, "max-ref-age-ms", attempt(&h, change));
	change->max_ref_age_ms = -1;
	change->snapshot_id = -1;
	CHECK_THROWS(LAKE_ERROR_INVALID, "needs a snapshot", attempt(&h, change));
	change->snapshot_id = h.ids[0];
	lake_change_history(h.lake, change);
	change = lake_history(h.lake, HISTORY_MOVE_BRANCH, "t", h.ids[1]);
	change->is_tag = false;
	CHECK_THROWS(LAKE_ERROR_INVALID, "\"t\" is a tag, not a branch",
				 attempt(&h, change));
}

static void
ref_changes_conflict_only_on_same_ref(LakeArena *arena)
{
	History		h = make_history(arena, 2);
	LakeSteps  *created = lake_steps(h.lake);
	LakeSteps  *same = lake_steps(h.lake);
	LakeSteps  *dropped = lake_steps(h.lake);
	LakeSteps  *moved = lake_steps(h.lake);

	lake_change_history(h.lake, lake_history(h.lake, HISTORY_SET_REF, "old",
											 h.ids[0]));
	lake_step_history(created, lake_history(h.lake, HISTORY_SET_REF, "new",
											h.ids[0]));
	lake_step_history(same, lake_history(h.lake, HISTORY_SET_REF, "new",
										 h.ids[0]));
	lake_step_history(dropped, lake_history(h.lake, HISTORY_DROP_REF, "old",
											-1));
	lake_step_history(moved, lake_history(h.lake, HISTORY_SET_REF, "old",
										  h.ids[1]));
	h.ids[3] = lake_append(h.lake, lake_data(h.lake, "/d", 10, 1, 1, 10));
	CHECK_STRING(lake_steps_rebuild(created), "");
	lake_steps_commit(created);
	CHECK_STRING(lake_steps_rebuild(dropped), "");
	lake_steps_commit(dropped);
	CHECK_STRING(lake_files(h.lake), "/a /b /c /d");
	CHECK(strstr(lake_member(h.lake, "refs"), "\"old\"") == NULL);
	CHECK_STRING(lake_steps_rebuild(same),
				 lake_printf(arena,
							 "The branch \"new\" has been created concurrently at snapshot %lld.",
							 (long long) h.ids[0]));
	CHECK_STRING(lake_steps_rebuild(moved),
				 lake_printf(arena, "The branch \"old\", which this "
							 "transaction saw at snapshot %lld, no longer exists.",
							 (long long) h.ids[0]));
}

static void
branch_replaced_by_tag_conflicts(LakeArena *arena)
{
	History		h = make_history(arena, 2);
	LakeSteps  *steps = lake_steps(h.lake);

	lake_change_history(h.lake, lake_history(h.lake, HISTORY_SET_REF, "x",
											 h.ids[0]));
	lake_step_history(steps, lake_history(h.lake, HISTORY_DROP_REF, "x", -1));
	lake_edit(h.lake, lake_printf(arena, "{\"snapshot-id\":%lld,"
								  "\"type\":\"branch\"}", (long long) h.ids[0]),
			  lake_printf(arena, "{\"snapshot-id\":%lld,\"type\":\"tag\"}",
						  (long long) h.ids[0]));
	CHECK_STRING(lake_steps_rebuild(steps), "A concurrent commit has replaced "
				 "the branch \"x\" by a tag.");
}

static void
branch_of_an_empty_table_begins_with_a_snapshot(LakeArena *arena)
{
	for (int version = 1; version <= 3; version++)
	{
		Lake	   *lake = lake_create(arena, version, 0, "");
		HistoryChange *change = lake_history(lake, HISTORY_SET_REF, "b", -1);
		LakeSteps  *steps = lake_steps(lake);
		int64_t		id = lake_step_history(steps, change)->snapshot_id;
		LakeSelector selector = {.kind = LAKE_SELECT_REF, .ref = "b"};
		LakeVersion branch;
		size_t		count;

		lake_append(lake, lake_data(lake, "/a", 10, -1, 1, 10));
		CHECK_STRING(lake_steps_rebuild(steps), "");
		lake_steps_commit(steps);
		CHECK_STRING(lake_files(lake), "/a");
		branch = iceberg_resolve(arena, lake_head(lake), NULL, &selector);
		CHECK_INT(branch.snapshot->id, id);
		CHECK_INT(branch.snapshot->parent_id, -1);
		CHECK_STRING(branch.snapshot->operation, "append");
		CHECK_INT(branch.snapshot->total_records, 0);
		manifest_list_read(arena, lake->store, branch.snapshot, &count);
		CHECK_INT(count, 0);
	}
}

/* ---- multi-step transactions ---- */

/*
 * Return the newest file in the metadata log, and the log's length in *count.
 */
static const char *
last_logged(const Lake *lake, size_t *count)
{
	const MetadataLogEntry *log =
		iceberg_metadata_log(lake->arena, lake_head(lake), count);

	return log[*count - 1].file;
}

static void
transaction_is_atomic_for_readers(LakeArena *arena)
{
	History		h = make_history(arena, 3);
	LakeSteps  *steps = lake_steps(h.lake);
	const char *before = h.lake->metadata;
	HistoryChange *change = lake_history(h.lake, HISTORY_MOVE_BRANCH, "main",
										 h.ids[0]);
	int			files = lake_metadata_files(h.lake);
	size_t		previous_count;
	size_t		count;

	last_logged(h.lake, &previous_count);
	/* Insert, roll back, insert again and create a tag. */
	h.ids[3] = lake_step_changes(steps, insert(&h, "/x"))->snapshot_id;
	change->seen_id = h.ids[3];
	lake_step_history(steps, change);
	h.ids[4] = lake_step_changes(steps, insert(&h, "/y"))->snapshot_id;
	change = lake_history(h.lake, HISTORY_SET_REF, "t", h.ids[4]);
	change->is_tag = true;
	lake_step_history(steps, change);
	lake_steps_commit(steps);
	CHECK_STRING(lake_files(h.lake), "/a /y");
	CHECK_INT(lake_snapshot(h.lake)->parent_id, h.ids[0]);
	CHECK_STRING(lake_main_log(h.lake, h.ids, 5), "A B C E");
	CHECK_STRING(last_logged(h.lake, &count), before);
	CHECK_INT(count, previous_count + 1);
	CHECK(strstr(h.lake->metadata, "/00004-") != NULL);
	/* Expect two manifests, two manifest lists and one metadata file. */
	CHECK_INT(lake_metadata_files(h.lake), files + 5);
	CHECK(iceberg_find_snapshot(arena, lake_head(h.lake), h.ids[3]) != NULL);
}

static void
retry_rebases_all_steps(LakeArena *arena)
{
	History		h = make_history(arena, 3);
	LakeSteps  *steps = lake_steps(h.lake);
	HistoryChange *change = lake_history(h.lake, HISTORY_SET_REF, "t", -1);
	int			files;

	h.ids[3] = lake_step_changes(steps, insert(&h, "/x"))->snapshot_id;
	change->is_tag = true;
	change->snapshot_id = h.ids[3];
	lake_step_history(steps, change);
	h.ids[4] = lake_step_changes(steps, insert(&h, "/y"))->snapshot_id;
	h.ids[5] = lake_append(h.lake, lake_data(h.lake, "/d", 10, 1, 1, 10));
	files = lake_metadata_files(h.lake);
	CHECK_STRING(lake_steps_rebuild(steps), "");
	lake_steps_commit(steps);
	CHECK_STRING(lake_files(h.lake), "/a /b /c /d /x /y");
	CHECK_STRING(lake_main_log(h.lake, h.ids, 6), "A B C F E");
	CHECK_INT(lake_snapshot(h.lake)->parent_id, h.ids[3]);
	CHECK_STRING(lake_summary(h.lake, "total-records"), "60");
	CHECK(strstr(lake_member(h.lake, "refs"),
				 lake_printf(arena, "\"t\":{\"snapshot-id\":%lld",
							 (long long) h.ids[3])) != NULL);
	/* The three commits share one metadata file. */
	CHECK_INT(lake_metadata_files(h.lake), files + 1);
}

static void
transaction_that_ends_where_it_began_logs_nothing(LakeArena *arena)
{
	History		h = make_history(arena, 2);
	LakeSteps  *steps = lake_steps(h.lake);
	const char *log = lake_member(h.lake, "snapshot-log");
	HistoryChange *back = lake_history(h.lake, HISTORY_MOVE_BRANCH, "main",
									   h.ids[0]);
	HistoryChange *forward = lake_history(h.lake, HISTORY_MOVE_BRANCH, "main",
										  h.ids[2]);

	lake_step_history(steps, back);
	forward->seen_id = h.ids[0];
	lake_step_history(steps, forward);
	lake_steps_commit(steps);
	CHECK_STRING(lake_member(h.lake, "snapshot-log"), log);
	CHECK_INT(lake_head(h.lake)->current_snapshot->id, h.ids[2]);
}

static void
noop_steps_are_skipped(LakeArena *arena)
{
	History		h = make_history(arena, 2);
	LakeSteps  *steps = lake_steps(h.lake);
	const char *before = h.lake->metadata;
	size_t		count;

	lake_step_history(steps, lake_history(h.lake, HISTORY_MOVE_BRANCH, "main",
										  h.ids[2]));
	CHECK(lake_is_noop(steps->attempts[0]));
	lake_step_history(steps, lake_history(h.lake, HISTORY_SET_REF, "t",
										  h.ids[0]));
	lake_step_history(steps, lake_history(h.lake, HISTORY_DROP_REF, "none",
										  -1));
	CHECK(!steps->attempts[2].changed && steps->attempts[2].updates != NULL);
	lake_step_history(steps, lake_history(h.lake, HISTORY_SET_REF, "u",
										  h.ids[0]));
	lake_steps_commit(steps);
	CHECK_STRING(last_logged(h.lake, &count), before);
	CHECK_INT(count, 4);
}

static void
committed_transaction_is_not_repeated(LakeArena *arena)
{
	History		h = make_history(arena, 2);
	LakeSteps  *steps = lake_steps(h.lake);
	HistoryChange *change = lake_history(h.lake, HISTORY_SET_REF, "t",
										 h.ids[0]);

	lake_step_history(steps, lake_history(h.lake, HISTORY_MOVE_BRANCH, "main",
										  h.ids[0]));
	/* The branch's new snapshot proves that the rollback was committed too. */
	change->snapshot_id = -1;
	lake_step_history(steps, change);
	lake_steps_commit(steps);
	h.ids[3] = lake_append(h.lake, lake_data(h.lake, "/d", 10, 1, 1, 10));
	CHECK_STRING(lake_steps_rebuild(steps), "");
	CHECK(lake_is_noop(steps->attempts[1]));
	CHECK_INT(steps->attempts[0].snapshot_id, h.ids[0]);
	CHECK_STRING(lake_files(h.lake), "/a /d");
}

/* The second step is based on the snapshot created by the first. */
static void
later_steps_detect_concurrent_changes(LakeArena *arena)
{
	History		h = make_history(arena, 2);
	LakeSteps  *steps = lake_steps(h.lake);
	const CommitAttempt *first = lake_step_changes(steps, insert(&h, "/x"));
	const LakeSnapshot *seen = lake_step_head(steps, 1)->current_snapshot;
	LakeChanges *changes = lake_changes(h.lake);
	static const uint64_t rows[] = {3};

	CHECK_INT(first->snapshot_id, seen->id);
	changes->set.base_snapshot_id = seen->id;
	changes->set.base_sequence_number = seen->sequence_number;
	lake_add(changes, lake_delete_rows(h.lake, "/a", 1, true, rows, 1));
	lake_read(changes, true, false, CHANGE_SERIALIZABLE, NULL);
	CHECK(lake_step_changes(steps, changes)->conflict == NULL);
	/* Rows added by the same transaction do not conflict. */
	CHECK_STRING(lake_steps_rebuild(steps), "");
	lake_commit(h.lake, lake_drop(lake_changes(h.lake), "/a"));
	CHECK_STRING(lake_steps_rebuild(steps),
				 "Data file \"/a\", in which this transaction deletes or updates rows, has been removed by a concurrent commit.");
	CHECK_INT(steps->attempts[1].conflict_kind, CONFLICT_REMOVED_FILE);
}

static void
deletes_in_same_transaction_do_not_conflict(LakeArena *arena)
{
	static const uint64_t rows[] = {3, 4};

	for (int version = 2; version <= 3; version++)
	{
		History		h = make_history(arena, version);
		LakeSteps  *steps = lake_steps(h.lake);
		LakeChanges *changes = lake_changes(h.lake);
		const LakeSnapshot *seen;

		lake_add(changes, lake_delete_rows(h.lake, "/a", 1, true, rows, 1));
		lake_read(changes, true, false, CHANGE_SNAPSHOT, NULL);
		lake_step_changes(steps, changes);
		seen = lake_step_head(steps, 1)->current_snapshot;
		changes = lake_changes(h.lake);
		changes->set.base_snapshot_id = seen->id;
		changes->set.base_sequence_number = seen->sequence_number;
		lake_add(changes, lake_delete_rows(h.lake, "/b", 1, true, rows, 2));
		lake_read(changes, true, false, CHANGE_SNAPSHOT, NULL);
		lake_step_changes(steps, changes);
		/* A concurrent commit deletes a different row of /b. */
		changes = lake_changes(h.lake);
		lake_add(changes, lake_delete_rows(h.lake, "/b", 1, true,
										   (const uint64_t[]) {7}, 1));
		lake_read(changes, false, false, CHANGE_SNAPSHOT, NULL);
		lake_commit(h.lake, changes);
		CHECK_STRING(lake_steps_rebuild(steps), "");
		lake_steps_commit(steps);
		CHECK_STRING(lake_summary(h.lake, "total-position-deletes"), "4");
		CHECK_INT(lake_snapshot(h.lake)->parent_id,
				  steps->attempts[0].snapshot_id);
	}
}

static const UnitTest tests[] = {
	UNIT(rollback_only_moves_main),
	UNIT(move_to_current_snapshot_is_a_noop),
	UNIT(rollback_conflicts_with_concurrent_commit),
	UNIT(rollback_after_insert_conflicts_with_concurrent_commit),
	UNIT(missing_snapshot_is_an_error_or_a_conflict_on_retry),
	UNIT(ref_cannot_point_to_corrupt_snapshot),
	UNIT(main_moves_in_a_history_without_parents),
	UNIT(refs_are_created_moved_and_dropped),
	UNIT(redundant_ref_change_is_a_noop),
	UNIT(invalid_ref_changes_are_rejected),
	UNIT(ref_changes_conflict_only_on_same_ref),
	UNIT(branch_replaced_by_tag_conflicts),
	UNIT(branch_of_an_empty_table_begins_with_a_snapshot),
	UNIT(transaction_is_atomic_for_readers),
	UNIT(retry_rebases_all_steps),
	UNIT(transaction_that_ends_where_it_began_logs_nothing),
	UNIT(noop_steps_are_skipped),
	UNIT(committed_transaction_is_not_repeated),
	UNIT(later_steps_detect_concurrent_changes),
	UNIT(deletes_in_same_transaction_do_not_conflict),
};

UNIT_MAIN(tests)

/*
 * Tests for cherry-picking snapshots onto main: the resulting snapshot, the
 * cases that are rejected, and retries after concurrent commits.
 */
#include "io/file.h"
#include "io/location.h"
#include "io/uncommitted_files.h"
#include "table/changes.h"

#include "commit_fixture.h"

/*
 * Create an empty table, mapping paths such as "/a" into its data directory.
 */
static Lake *
make_lake(LakeArena *arena, int format_version, const char *properties)
{
	Lake	   *lake = lake_create(arena, format_version, 1, properties);

	path_rules_add_map(arena, &lake->rules,
					   lake_printf(arena, "%s=%s,/=%s/data", lake->directory,
								   lake->directory, lake->directory));
	return lake;
}

/* Create a dummy data file; a cherry-pick checks that its files exist. */
static const WrittenFile *
data(Lake *lake, const char *name, int part)
{
	static const LakeBytes text = {(const uint8_t *) "PAR1", 4};

	lake_store_put(lake->store, name, text);
	uncommitted_sync(lake->store, lake->store->uncommitted);
	return lake_data(lake, name, 10, part, 1, 10);
}

static LakeChanges *
insert(Lake *lake, const char *name, int part)
{
	return lake_add(lake_changes(lake), data(lake, name, part));
}

/* Stage a child of main with the given wap.id and return its snapshot ID. */
static int64_t
stage(Lake *lake, const LakeChanges *changes, const char *wap_id,
	  bool is_overwrite)
{
	const KeyValue summary[] = {{"wap.id", wap_id}, {"replace-partitions", "true"}};
	CommitOptions options = {.changes = &changes->set,
		.is_staged_only = true, .summary = summary,
	.summary_count = is_overwrite ? 2 : 1};
	LakeSteps  *steps = lake_steps(lake);
	int64_t		id = lake_step(steps, &options)->snapshot_id;

	lake_steps_commit(steps);
	return id;
}

static const HistoryChange *
cherrypick_of(const Lake *lake, int64_t id)
{
	HistoryChange *change = lake_history(lake, HISTORY_CHERRYPICK, "main", id);

	change->may_fast_forward = true;
	return change;
}

static int64_t
cherrypick(Lake *lake, int64_t id)
{
	return lake_change_history(lake, cherrypick_of(lake, id));
}

/* Attempt a cherry-pick that must fail, and return the conflict message. */
static const char *
conflict_of(Lake *lake, int64_t id)
{
	const CommitAttempt *attempt = lake_step_history(lake_steps(lake),
													 cherrypick_of(lake, id));

	CHECK_INT(attempt->conflict_kind, CONFLICT_HISTORY);
	return attempt->conflict == NULL ? "" : attempt->conflict;
}

/* ---- successful cherry-picks ---- */

static void
child_of_main_is_fast_forwarded(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 2, "");
	int64_t		ids[2];

	/* A fast-forward works on an empty table, and for any operation. */
	ids[0] = stage(lake, insert(lake, "/a", 1), "w1", false);
	CHECK_INT(cherrypick(lake, ids[0]), ids[0]);
	ids[1] = stage(lake, lake_drop(lake_changes(lake), "/a"), "w2", false);
	CHECK_INT(cherrypick(lake, ids[1]), ids[1]);
	CHECK_STRING(lake_files(lake), "");
	CHECK_STRING(lake_main_log(lake, ids, 2), "A B");
}

static void
append_is_reapplied(LakeArena *arena)
{
	for (int version = 1; version <= 3; version++)
	{
		Lake	   *lake = make_lake(arena, version, "");
		LakeChanges *changes;
		int64_t		staged;
		int64_t		b;
		int64_t		picked;

		lake_commit(lake, insert(lake, "/a", 1));
		changes = insert(lake, "/w", 1);
		lake_add(changes, data(lake, "/0", -1));
		staged = stage(lake, changes, "w1", false);
		b = lake_commit(lake, insert(lake, "/b", 1));
		picked = cherrypick(lake, staged);
		CHECK(picked != staged);
		CHECK_INT(lake_head(lake)->current_snapshot->id, picked);
		CHECK_INT(lake_snapshot(lake)->parent_id, b);
		CHECK_STRING(lake_files(lake), "/0 /a /b /w");
		CHECK_STRING(lake_summary(lake, "operation"), "append");
		CHECK_STRING(lake_summary(lake, "source-snapshot-id"),
					 lake_printf(arena, "%lld", (long long) staged));
		CHECK_STRING(lake_summary(lake, "published-wap-id"), "w1");
		CHECK_STRING(lake_summary(lake, "wap.id"), "");
		CHECK_STRING(lake_summary(lake, "added-data-files"), "2");
		CHECK_STRING(lake_summary(lake, "added-files-size"), "2000");
		CHECK_STRING(lake_summary(lake, "total-records"), "40");
	}
}

/*
 * Cherry-picked files get the sequence number and row IDs of the new commit.
 */
static void
files_get_new_sequence_numbers_and_row_ids(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 3, "");
	int64_t		staged;

	lake_commit(lake, insert(lake, "/a", 1));
	staged = stage(lake, insert(lake, "/w", 1), "w1", false);
	lake_commit(lake, insert(lake, "/b", 1));
	cherrypick(lake, staged);
	CHECK_STRING(lake_manifests(lake),
				 "data 4 4 1/0/0 10/0/0 30: +/w(4,4,30)\n"
				 "data 3 3 1/0/0 10/0/0 20: +/b(3,3,20)\n"
				 "data 1 1 1/0/0 10/0/0 0: +/a(1,1,0)\n");
}

static void
cherrypicked_manifests_are_merged(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 2,
								 "\"commit.manifest.min-count-to-merge\":"
								 "\"2\"");
	LakeSteps  *steps = lake_steps(lake);
	int64_t		staged;

	lake_commit(lake, insert(lake, "/a", 1));
	staged = stage(lake, insert(lake, "/w", 1), "w1", false);
	lake_commit(lake, insert(lake, "/b", 1));
	lake_step_history(steps, cherrypick_of(lake, staged));
	lake_commit(lake, insert(lake, "/c", 1));
	CHECK_STRING(lake_steps_rebuild(steps), "");
	lake_steps_commit(steps);
	CHECK_STRING(lake_manifests(lake),
				 "data 5 1 1/3/0 10/30/0 -1: +/w(5,5) =/c(4,4) =/b(3,3) "
				 "=/a(1,1)\n");
}

static void
partitions_are_overwritten(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 2, "");
	LakeChanges *changes;
	int64_t		staged;

	lake_commit(lake, insert(lake, "/a", 1));
	lake_commit(lake, insert(lake, "/b", 2));
	changes = lake_drop(insert(lake, "/w", 1), "/a");
	staged = stage(lake, changes, "w1", true);

	/* Files added to another partition do not conflict. */
	lake_commit(lake, insert(lake, "/c", 2));
	cherrypick(lake, staged);
	CHECK_STRING(lake_files(lake), "/b /c /w");
	CHECK_STRING(lake_summary(lake, "replace-partitions"), "true");
	CHECK_STRING(lake_summary(lake, "operation"), "overwrite");
	CHECK_STRING(lake_summary(lake, "deleted-data-files"), "1");
}

/* ---- rejected cherry-picks ---- */

static void
duplicate_cherrypick_is_rejected(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 2, "");
	int64_t		a = lake_commit(lake, insert(lake, "/a", 1));
	int64_t		first = stage(lake, insert(lake, "/w", 1), "w1", false);
	int64_t		second = stage(lake, insert(lake, "/v", 1), "w1", false);
	int64_t		b = lake_commit(lake, insert(lake, "/b", 1));
	int64_t		picked;

	CHECK_STRING(conflict_of(lake, a),
				 lake_printf(arena, "Snapshot %lld is the current snapshot or "
							 "one of its ancestors.", (long long) a));
	CHECK(strstr(conflict_of(lake, b), "is the current snapshot") != NULL);
	picked = cherrypick(lake, first);
	CHECK_STRING(conflict_of(lake, first),
				 lake_printf(arena,
							 "Snapshot %lld has already been cherry-picked as snapshot %lld.",
							 (long long) first, (long long) picked));
	CHECK_STRING(conflict_of(lake, second), lake_printf(arena,
														"Changes with wap.id \"w1\" have already been published by snapshot %lld.",
														(long long) picked));
	/* After a rollback, the snapshot can be cherry-picked again. */
	lake_roll_back(lake, b);
	CHECK_STRING(lake_files(lake), "/a /b");
	cherrypick(lake, first);
	CHECK_STRING(lake_files(lake), "/a /b /w");
}

/*
 * Rows must not be duplicated even if no known ancestor records the earlier
 * cherry-pick.
 */
static void
live_files_are_not_added_again(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 2, "");
	int64_t		staged;
	int64_t		picked;

	lake_commit(lake, insert(lake, "/a", 1));
	staged = stage(lake, insert(lake, "/w", 1), "w1", false);
	lake_commit(lake, insert(lake, "/b", 1));
	picked = cherrypick(lake, staged);
	lake_commit(lake, insert(lake, "/c", 1));
	lake_edit(lake, lake_printf(arena, "\"parent-snapshot-id\":%lld",
								(long long) picked),
			  "\"parent-snapshot-id\":4711");
	CHECK_STRING(conflict_of(lake, staged),
				 lake_printf(arena,
							 "Data file \"/w\", added by snapshot %lld, is already in the table.",
							 (long long) staged));
}

static void
other_operations_require_fast_forward(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 2, "");
	int64_t		staged;
	LakeChanges *changes;

	lake_commit(lake, insert(lake, "/a", 1));
	changes = lake_drop(insert(lake, "/w", 1), "/a");
	staged = stage(lake, changes, "w1", false);
	lake_commit(lake, insert(lake, "/b", 1));
	CHECK_STRING(conflict_of(lake, staged), lake_printf(arena,
														"Snapshot %lld is not a child of the current snapshot, and its operation is overwrite. In that case, only appends and overwrites of whole partitions can be cherry-picked.",
														(long long) staged));
	/* Mislabeling the snapshot as an append does not bypass the check. */
	lake_edit(lake, "\"operation\":\"overwrite\"", "\"operation\":\"append\"");
	CHECK_STRING(conflict_of(lake, staged), lake_printf(arena,
														"Snapshot %lld also deletes rows (file \"/a\"), so it can be cherry-picked only if it is a child of the current snapshot.",
														(long long) staged));
	CHECK_THROWS(LAKE_ERROR_UNDEFINED, "snapshot 4711 does not exist",
				 conflict_of(lake, 4711));
}

static void
replaced_partitions_must_be_unchanged(LakeArena *arena)
{
	static const uint64_t rows[] = {1};

	static const char *const files[] = {"/c", "/a", "/b", "/a", "/0"};

	for (int i = 0; i < 5; i++)
	{
		Lake	   *lake = make_lake(arena, 2, "");
		int64_t		a = lake_commit(lake, insert(lake, "/a", 1));
		int64_t		staged;

		lake_commit(lake, insert(lake, "/b", 1));
		staged = stage(lake, lake_drop(lake_drop(insert(lake, "/w", 1), "/a"), "/b"), "w1", true);
		switch (i)
		{
			case 0:
				lake_commit(lake, insert(lake, "/c", 1));
				break;
			case 1:
				lake_commit(lake, lake_add(lake_changes(lake),
										   lake_delete_rows(lake, "/a", 1,
															true, rows, 1)));
				break;
			case 2:
				lake_roll_back(lake, a);
				break;
			case 3:
				lake_commit(lake, lake_drop(lake_changes(lake), "/a"));
				break;
			case 4:

				/*
				 * A file of an unpartitioned spec may have rows of any
				 * partition.
				 */
				lake_commit(lake, insert(lake, "/0", -1));
				break;
		}
		CHECK_STRING(conflict_of(lake, staged),
					 lake_printf(arena,
								 "A partition that snapshot %lld replaces has changed since, in data file \"%s\".",
								 (long long) staged, files[i]));
	}
}

static void
data_files_must_exist(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 2, "");
	int64_t		staged;

	lake_commit(lake, insert(lake, "/a", 1));
	staged = stage(lake, insert(lake, "/w", 1), "w1", false);
	lake_commit(lake, insert(lake, "/b", 1));
	lake_store_remove(lake->store, arena,
					  lake_store_path(lake->store, arena, "/w"));
	CHECK_THROWS(LAKE_ERROR_MISSING, "/w", conflict_of(lake, staged));
}

/* ---- retries after concurrent commits ---- */

static void
snapshot_id_is_stable_across_retries(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 2, "");
	int64_t		a = lake_commit(lake, insert(lake, "/a", 1));
	int64_t		staged = stage(lake, insert(lake, "/w", 1), "w1", false);
	LakeSteps  *forward = lake_steps(lake);
	LakeSteps  *reapply = lake_steps(lake);
	HistoryChange *tag = lake_history(lake, HISTORY_SET_REF, "t", a);
	int64_t		id;

	/* A fast-forward can be retried only as long as main has not moved. */
	CHECK_INT(lake_step_history(forward, cherrypick_of(lake, staged))->snapshot_id,
			  staged);
	tag->is_tag = true;
	lake_change_history(lake, tag);
	CHECK_STRING(lake_steps_rebuild(forward), "");
	CHECK_INT(forward->attempts[0].snapshot_id, staged);
	lake_commit(lake, insert(lake, "/b", 1));
	CHECK_STRING(lake_steps_rebuild(forward),
				 lake_printf(arena, "Snapshot %lld, to which this transaction "
							 "has moved the branch \"main\", is no longer a child of the current snapshot.",
							 (long long) staged));
	CHECK_INT(forward->attempts[0].conflict_kind, CONFLICT_HISTORY);
	/* A new snapshot keeps its ID, even if a fast-forward becomes possible. */
	id = lake_step_history(reapply, cherrypick_of(lake, staged))->snapshot_id;
	CHECK(id != staged);
	lake_commit(lake, insert(lake, "/c", 1));
	CHECK_STRING(lake_steps_rebuild(reapply), "");
	CHECK_INT(reapply->attempts[0].snapshot_id, id);
	lake_roll_back(lake, a);
	CHECK_STRING(lake_steps_rebuild(reapply), "");
	CHECK_INT(reapply->attempts[0].snapshot_id, id);
	lake_steps_commit(reapply);
	CHECK_INT(lake_snapshot(lake)->parent_id, a);
	CHECK_STRING(lake_files(lake), "/a /w");
}

static void
concurrent_cherrypick_or_expiration_conflicts(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 2, "");
	LakeSteps  *steps = lake_steps(lake);
	const char *saved_location;
	int64_t		staged;

	lake_commit(lake, insert(lake, "/a", 1));
	staged = stage(lake, insert(lake, "/w", 1), "w1", false);
	lake_commit(lake, insert(lake, "/b", 1));
	lake_step_history(steps, cherrypick_of(lake, staged));
	saved_location = lake->metadata;
	cherrypick(lake, staged);
	CHECK(strstr(lake_steps_rebuild(steps), "has already been cherry-picked") != NULL);
	lake->metadata = saved_location;
	lake_edit(lake, lake_printf(arena, "\"snapshot-id\":%lld",
								(long long) staged), "\"snapshot-id\":4711");
	CHECK_STRING(lake_steps_rebuild(steps), lake_printf(arena,
														"Snapshot %lld, which this transaction has cherry-picked, has been removed by a concurrent commit.",
														(long long) staged));
}

/*
 * Retrying after an unknown outcome must neither duplicate nor delete files.
 */
static void
committed_cherrypick_is_not_repeated(LakeArena *arena)
{
	for (int is_child = 0; is_child < 2; is_child++)
	{
		Lake	   *lake = make_lake(arena, 2, "");
		LakeSteps  *steps = lake_steps(lake);
		int64_t		staged;
		int64_t		picked;
		int			files;

		lake_commit(lake, insert(lake, "/a", 1));
		staged = stage(lake, insert(lake, "/w", 1), "w1", false);
		if (!is_child)
			lake_commit(lake, insert(lake, "/b", 1));
		picked = lake_step_history(steps, cherrypick_of(lake, staged))->snapshot_id;
		lake_steps_commit(steps);
		lake_commit(lake, insert(lake, "/c", 1));
		files = lake_metadata_files(lake);
		if (is_child)
		{
			/* A fast-forward adds no snapshot that would identify the commit. */
			CHECK(strstr(lake_steps_rebuild(steps), "one of its ancestors") != NULL);
		}
		else
		{
			CHECK_STRING(lake_steps_rebuild(steps), "");
			CHECK(lake_is_noop(steps->attempts[0]));
			CHECK_INT(steps->attempts[0].snapshot_id, picked);
		}
		CHECK_INT(lake_metadata_files(lake), files);
		CHECK_STRING(lake_files(lake), is_child ? "/a /c /w" : "/a /b /c /w");
	}
}

/*
 * Version 1 writers may omit parent IDs, so an ancestor can be recognized
 * only by its files.
 */
static void
ancestor_is_rejected_without_parent_ids(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 1, "");
	int64_t		a = lake_commit(lake, insert(lake, "/a", 1));

	lake_commit(lake, insert(lake, "/b", 1));
	lake_edit(lake, lake_printf(arena, "\"parent-snapshot-id\":%lld,",
								(long long) a), "");
	CHECK(strstr(conflict_of(lake, a), "is already in the table") != NULL);
}

/*
 * A retry rebuilds a snapshot staged by the same transaction before
 * cherry-picking it.
 */
static void
snapshot_staged_in_same_transaction_is_accepted(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 3,
								 "\"commit.manifest.min-count-to-merge\":"
								 "\"2\"");
	LakeSteps  *steps = lake_steps(lake);
	LakeChanges *changes = insert(lake, "/w", 1);
	CommitOptions options = {.changes = &changes->set,
	.is_staged_only = true};
	int64_t		staged;
	int64_t		older;

	lake_commit(lake, insert(lake, "/a", 1));
	older = stage(lake, insert(lake, "/v", 1), "w1", false);
	lake_commit(lake, insert(lake, "/b", 1));
	staged = lake_step(steps, &options)->snapshot_id;
	lake_step_history(steps, cherrypick_of(lake, older));
	CHECK(lake_step_history(steps, cherrypick_of(lake, staged))->snapshot_id !=
		  staged);
	lake_commit(lake, insert(lake, "/c", 1));
	CHECK_STRING(lake_steps_rebuild(steps), "");
	lake_steps_commit(steps);
	CHECK_STRING(lake_files(lake), "/a /b /c /v /w");
}

static const UnitTest tests[] = {
	UNIT(child_of_main_is_fast_forwarded),
	UNIT(append_is_reapplied),
	UNIT(files_get_new_sequence_numbers_and_row_ids),
	UNIT(cherrypicked_manifests_are_merged),
	UNIT(partitions_are_overwritten),
	UNIT(duplicate_cherrypick_is_rejected),
	UNIT(live_files_are_not_added_again),
	UNIT(other_operations_require_fast_forward),
	UNIT(replaced_partitions_must_be_unchanged),
	UNIT(data_files_must_exist),
	UNIT(snapshot_id_is_stable_across_retries),
	UNIT(concurrent_cherrypick_or_expiration_conflicts),
	UNIT(committed_cherrypick_is_not_repeated),
	UNIT(ancestor_is_rejected_without_parent_ids),
	UNIT(snapshot_staged_in_same_transaction_is_accepted),
};

UNIT_MAIN(tests)

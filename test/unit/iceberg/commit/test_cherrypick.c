/*
 * Cherry-picks: what main takes over from other snapshots, what it refuses, and
 * what others' commits make of it.
 */
#include "io/file.h"
#include "io/location.h"
#include "io/uncommitted_files.h"
#include "table/changes.h"

#include "commit_fixture.h"

/* an empty table, where "/a" is a file below its directory */
static Lake *
make_lake(LakeArena *arena, int format_version, const char *properties)
{
	Lake	   *lake = lake_create(arena, format_version, 1, properties);

	path_rules_add_map(arena, &lake->rules,
					   lake_printf(arena, "%s=%s,/=%s/data", lake->directory,
								   lake->directory, lake->directory));
	return lake;
}

/* a data file that is there */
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

/* staged under an id, on what main has now */
static int64_t
stage(Lake *lake, const LakeChanges *changes, const char *wap_id,
	  bool is_overwrite)
{
	const char *summary[] = {"wap.id", wap_id, "replace-partitions", "true"};
	CommitOptions options = {.changes = &changes->set,
		.is_staged_only = true, .summary = summary,
	.summary_count = is_overwrite ? 2 : 1};
	LakeSteps  *steps = lake_steps(lake);
	int64_t		id = lake_step(steps, &options)->snapshot_id;

	lake_steps_swap(steps);
	return id;
}

static const HistoryChange *
pick_of(const Lake *lake, int64_t id)
{
	HistoryChange *change = lake_history(lake, HISTORY_CHERRYPICK, "main", id);

	change->may_fast_forward = true;
	return change;
}

static int64_t
pick(Lake *lake, int64_t id)
{
	return lake_change_history(lake, pick_of(lake, id));
}

/* why it cannot be done */
static const char *
refusal(Lake *lake, int64_t id)
{
	const CommitAttempt *attempt = lake_step_history(lake_steps(lake),
													 pick_of(lake, id));

	CHECK_INT(attempt->conflict_kind, CONFLICT_HISTORY);
	return attempt->conflict == NULL ? "" : attempt->conflict;
}

/* ---- what is picked ---- */

static void
main_moves_to_what_follows_it(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 2, "");
	int64_t		ids[2];

	/* the first one of an empty table, too; whatever it does */
	ids[0] = stage(lake, insert(lake, "/a", 1), "w1", false);
	CHECK_INT(pick(lake, ids[0]), ids[0]);
	ids[1] = stage(lake, lake_drop(lake_changes(lake), "/a"), "w2", false);
	CHECK_INT(pick(lake, ids[1]), ids[1]);
	CHECK_STRING(lake_files(lake), "");
	CHECK_STRING(lake_main_log(lake, ids, 2), "A B");
}

static void
files_are_added_once_more(LakeArena *arena)
{
	for (int version = 1; version <= 3; version++)
	{
		Lake	   *lake = make_lake(arena, version, "");
		LakeChanges *changes;
		int64_t		pending;
		int64_t		b;
		int64_t		picked;

		lake_commit(lake, insert(lake, "/a", 1));
		changes = insert(lake, "/w", 1);
		lake_add(changes, data(lake, "/0", -1));
		pending = stage(lake, changes, "w1", false);
		b = lake_commit(lake, insert(lake, "/b", 1));
		picked = pick(lake, pending);
		CHECK(picked != pending);
		CHECK_INT(lake_head(lake)->current_snapshot->id, picked);
		CHECK_INT(lake_snapshot(lake)->parent_id, b);
		CHECK_STRING(lake_files(lake), "/0 /a /b /w");
		CHECK_STRING(lake_summary(lake, "operation"), "append");
		CHECK_STRING(lake_summary(lake, "source-snapshot-id"),
					 lake_printf(arena, "%lld", (long long) pending));
		CHECK_STRING(lake_summary(lake, "published-wap-id"), "w1");
		CHECK_STRING(lake_summary(lake, "wap.id"), "");
		CHECK_STRING(lake_summary(lake, "added-data-files"), "2");
		CHECK_STRING(lake_summary(lake, "added-files-size"), "2000");
		CHECK_STRING(lake_summary(lake, "total-records"), "40");
	}
}

/* as if they had just been written: numbers and row ids are of this commit */
static void
picked_files_are_new_ones(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 3, "");
	int64_t		pending;

	lake_commit(lake, insert(lake, "/a", 1));
	pending = stage(lake, insert(lake, "/w", 1), "w1", false);
	lake_commit(lake, insert(lake, "/b", 1));
	pick(lake, pending);
	CHECK_STRING(lake_manifests(lake),
				 "data 4 4 1/0/0 10/0/0 30: +/w(4,4,30)\n"
				 "data 3 3 1/0/0 10/0/0 20: +/b(3,3,20)\n"
				 "data 1 1 1/0/0 10/0/0 0: +/a(1,1,0)\n");
}

static void
picked_manifests_are_merged_like_others(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 2,
								 "\"commit.manifest.min-count-to-merge\":"
								 "\"2\"");
	LakeSteps  *steps = lake_steps(lake);
	int64_t		pending;

	lake_commit(lake, insert(lake, "/a", 1));
	pending = stage(lake, insert(lake, "/w", 1), "w1", false);
	lake_commit(lake, insert(lake, "/b", 1));
	lake_step_history(steps, pick_of(lake, pending));
	lake_commit(lake, insert(lake, "/c", 1));
	CHECK_STRING(lake_steps_again(steps), "");
	lake_steps_swap(steps);
	CHECK_STRING(lake_manifests(lake),
				 "data 5 1 1/3/0 10/30/0 -1: +/w(5,5) =/c(4,4) =/b(3,3) "
				 "=/a(1,1)\n");
}

static void
partitions_are_overwritten(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 2, "");
	LakeChanges *changes;
	int64_t		pending;

	lake_commit(lake, insert(lake, "/a", 1));
	lake_commit(lake, insert(lake, "/b", 2));
	changes = lake_drop(insert(lake, "/w", 1), "/a");
	pending = stage(lake, changes, "w1", true);
	/* another partition's, and the same values by another spec */
	lake_commit(lake, insert(lake, "/c", 2));
	lake_commit(lake, insert(lake, "/0", -1));
	pick(lake, pending);
	CHECK_STRING(lake_files(lake), "/0 /b /c /w");
	CHECK_STRING(lake_summary(lake, "operation"), "overwrite");
	CHECK_STRING(lake_summary(lake, "deleted-data-files"), "1");
}

/* ---- what is not ---- */

static void
nothing_is_picked_twice(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 2, "");
	int64_t		a = lake_commit(lake, insert(lake, "/a", 1));
	int64_t		first = stage(lake, insert(lake, "/w", 1), "w1", false);
	int64_t		second = stage(lake, insert(lake, "/v", 1), "w1", false);
	int64_t		b = lake_commit(lake, insert(lake, "/b", 1));
	int64_t		picked;

	CHECK_STRING(refusal(lake, a),
				 lake_printf(arena, "Snapshot %lld is the current snapshot or "
							 "one of its ancestors.", (long long) a));
	CHECK(strstr(refusal(lake, b), "is the current snapshot") != NULL);
	picked = pick(lake, first);
	CHECK_STRING(refusal(lake, first),
				 lake_printf(arena, "Snapshot %lld has already been cherry-picked as snapshot %lld.", (long long) first,
							 (long long) picked));
	CHECK_STRING(refusal(lake, second),
				 lake_printf(arena, "Changes with wap.id \"w1\" have already been published by snapshot %lld.",
							 (long long) picked));
	/* what has been rolled back can be picked again */
	lake_roll_back(lake, b);
	CHECK_STRING(lake_files(lake), "/a /b");
	pick(lake, first);
	CHECK_STRING(lake_files(lake), "/a /b /w");
}

/* no snapshot tells of it any more, but the rows would be there twice */
static void
files_that_are_there_are_not_added(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 2, "");
	int64_t		pending;
	int64_t		picked;

	lake_commit(lake, insert(lake, "/a", 1));
	pending = stage(lake, insert(lake, "/w", 1), "w1", false);
	lake_commit(lake, insert(lake, "/b", 1));
	picked = pick(lake, pending);
	lake_commit(lake, insert(lake, "/c", 1));
	lake_edit(lake, lake_printf(arena, "\"parent-snapshot-id\":%lld",
								(long long) picked),
			  "\"parent-snapshot-id\":4711");
	CHECK_STRING(refusal(lake, pending),
				 lake_printf(arena, "Data file \"/w\", added by snapshot %lld, is already in the table.",
							 (long long) pending));
}

static void
other_changes_are_picked_in_their_place_only(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 2, "");
	int64_t		pending;
	LakeChanges *changes;

	lake_commit(lake, insert(lake, "/a", 1));
	changes = lake_drop(insert(lake, "/w", 1), "/a");
	pending = stage(lake, changes, "w1", false);
	lake_commit(lake, insert(lake, "/b", 1));
	CHECK_STRING(refusal(lake, pending),
				 lake_printf(arena, "Snapshot %lld is not a child of the current snapshot, and its operation is overwrite. In that case, only appends and overwrites of whole partitions can be cherry-picked.", (long long) pending));
	/* it says that it is an append, but it is none */
	lake_edit(lake, "\"operation\":\"overwrite\"", "\"operation\":\"append\"");
	CHECK_STRING(refusal(lake, pending),
				 lake_printf(arena, "Snapshot %lld also deletes rows (file \"/a\"), so it can be cherry-picked only if it is a child of the current snapshot.",
							 (long long) pending));
	CHECK_THROWS(LAKE_ERROR_UNDEFINED, "snapshot 4711 does not exist",
				 refusal(lake, 4711));
}

static void
replaced_partitions_must_be_as_they_were(LakeArena *arena)
{
	static const uint64_t rows[] = {1};

	for (int i = 0; i < 4; i++)
	{
		Lake	   *lake = make_lake(arena, 2, "");
		int64_t		a = lake_commit(lake, insert(lake, "/a", 1));
		int64_t		b = lake_commit(lake, insert(lake, "/b", 1));
		LakeChanges *changes = lake_drop(insert(lake, "/w", 1), "/a");
		int64_t		pending = stage(lake, lake_drop(changes, "/b"), "w1", true);
		const char *reason = "";

		switch (i)
		{
			case 0:
				lake_commit(lake, insert(lake, "/c", 1));
				reason = "Data file \"/c\" has since been added to a partition that snapshot %lld replaces.";
				break;
			case 1:
				lake_commit(lake, lake_add(lake_changes(lake),
										   lake_delete_rows(lake, "/a", 1,
															true, rows, 1)));
				reason = "Rows of a partition that snapshot %lld replaces have since been deleted by ";
				break;
			case 2:
				lake_roll_back(lake, a);
				reason = "Snapshot %lld replaces partitions of snapshot %lld, "
					"which is not a known ancestor of the current one.";
				break;
			case 3:
				lake_commit(lake, lake_drop(lake_changes(lake), "/a"));
				CHECK_STRING(lake_step_history(lake_steps(lake),
											   pick_of(lake,
													   pending))->conflict,
							 "Data file \"/a\", which this transaction "
							 "replaces or removes, has been removed by a "
							 "concurrent commit.");
				continue;
		}
		reason = i == 2 ? lake_printf(arena, reason, (long long) pending,
									  (long long) b) :
			lake_printf(arena, reason, (long long) pending);
		CHECK(strncmp(refusal(lake, pending), reason, strlen(reason)) == 0);
	}
}

static void
files_must_be_there(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 2, "");
	int64_t		pending;

	lake_commit(lake, insert(lake, "/a", 1));
	pending = stage(lake, insert(lake, "/w", 1), "w1", false);
	lake_commit(lake, insert(lake, "/b", 1));
	lake_store_remove(lake->store, arena,
					  lake_store_path(lake->store, arena, "/w"));
	CHECK_THROWS(LAKE_ERROR_MISSING, "/w", refusal(lake, pending));
}

/* ---- on a moved head ---- */

static void
the_returned_id_stays(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 2, "");
	int64_t		a = lake_commit(lake, insert(lake, "/a", 1));
	int64_t		pending = stage(lake, insert(lake, "/w", 1), "w1", false);
	LakeSteps  *forward = lake_steps(lake);
	LakeSteps  *anew = lake_steps(lake);
	HistoryChange *tag = lake_history(lake, HISTORY_SET_REF, "t", a);
	int64_t		id;

	/* main moved to the staged one: it can still, or not any more */
	CHECK_INT(lake_step_history(forward, pick_of(lake, pending))->snapshot_id,
			  pending);
	tag->is_tag = true;
	lake_change_history(lake, tag);
	CHECK_STRING(lake_steps_again(forward), "");
	CHECK_INT(forward->attempts[0].snapshot_id, pending);
	lake_commit(lake, insert(lake, "/b", 1));
	CHECK_STRING(lake_steps_again(forward),
				 lake_printf(arena, "Snapshot %lld, to which this transaction "
							 "has moved the branch \"main\", is no longer a child of the current snapshot.",
							 (long long) pending));
	CHECK_INT(forward->attempts[0].conflict_kind, CONFLICT_HISTORY);
	/* one was made: it stays, also where main could move by now */
	id = lake_step_history(anew, pick_of(lake, pending))->snapshot_id;
	CHECK(id != pending);
	lake_commit(lake, insert(lake, "/c", 1));
	CHECK_STRING(lake_steps_again(anew), "");
	CHECK_INT(anew->attempts[0].snapshot_id, id);
	lake_roll_back(lake, a);
	CHECK_STRING(lake_steps_again(anew), "");
	CHECK_INT(anew->attempts[0].snapshot_id, id);
	lake_steps_swap(anew);
	CHECK_INT(lake_snapshot(lake)->parent_id, a);
	CHECK_STRING(lake_files(lake), "/a /w");
}

static void
others_may_have_picked_or_removed_it(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 2, "");
	LakeSteps  *steps = lake_steps(lake);
	const char *pointer;
	int64_t		pending;

	lake_commit(lake, insert(lake, "/a", 1));
	pending = stage(lake, insert(lake, "/w", 1), "w1", false);
	lake_commit(lake, insert(lake, "/b", 1));
	lake_step_history(steps, pick_of(lake, pending));
	pointer = lake->pointer;
	pick(lake, pending);
	CHECK(strstr(lake_steps_again(steps), "has already been cherry-picked") != NULL);
	lake->pointer = pointer;
	lake_edit(lake, lake_printf(arena, "\"snapshot-id\":%lld",
								(long long) pending), "\"snapshot-id\":4711");
	CHECK_STRING(lake_steps_again(steps),
				 lake_printf(arena, "Snapshot %lld, which this transaction has cherry-picked, has been removed by a concurrent commit.",
							 (long long) pending));
}

/* an unknown outcome, tried again: nothing is there twice, and nothing goes */
static void
a_committed_pick_is_not_repeated(LakeArena *arena)
{
	for (int follows = 0; follows < 2; follows++)
	{
		Lake	   *lake = make_lake(arena, 2, "");
		LakeSteps  *steps = lake_steps(lake);
		int64_t		pending;
		int64_t		picked;
		int			files;

		lake_commit(lake, insert(lake, "/a", 1));
		pending = stage(lake, insert(lake, "/w", 1), "w1", false);
		if (!follows)
			lake_commit(lake, insert(lake, "/b", 1));
		picked = lake_step_history(steps, pick_of(lake, pending))->snapshot_id;
		lake_steps_swap(steps);
		lake_commit(lake, insert(lake, "/c", 1));
		files = lake_metadata_files(lake);
		if (follows)
		{
			/* A fast-forward adds no snapshot that would identify the commit. */
			CHECK(strstr(lake_steps_again(steps), "one of its ancestors") != NULL);
		}
		else
		{
			CHECK_STRING(lake_steps_again(steps), "");
			CHECK(lake_is_noop(steps->attempts[0]));
			CHECK_INT(steps->attempts[0].snapshot_id, picked);
		}
		CHECK_INT(lake_metadata_files(lake), files);
		CHECK_STRING(lake_files(lake), follows ? "/a /c /w" : "/a /b /c /w");
	}
}

/* v1 writers leave parents out: no ancestor is known, its files are */
static void
history_without_parents_is_not_picked_again(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 1, "");
	int64_t		a = lake_commit(lake, insert(lake, "/a", 1));

	lake_commit(lake, insert(lake, "/b", 1));
	lake_edit(lake, lake_printf(arena, "\"parent-snapshot-id\":%lld,",
								(long long) a), "");
	CHECK(strstr(refusal(lake, a), "is already in the table") != NULL);
}

/* what the transaction has staged itself is made anew before it is picked */
static void
own_snapshots_are_picked(LakeArena *arena)
{
	Lake	   *lake = make_lake(arena, 3,
								 "\"commit.manifest.min-count-to-merge\":"
								 "\"2\"");
	LakeSteps  *steps = lake_steps(lake);
	LakeChanges *changes = insert(lake, "/w", 1);
	CommitOptions options = {.changes = &changes->set,
	.is_staged_only = true};
	int64_t		pending;
	int64_t		older;

	lake_commit(lake, insert(lake, "/a", 1));
	older = stage(lake, insert(lake, "/v", 1), "w1", false);
	lake_commit(lake, insert(lake, "/b", 1));
	pending = lake_step(steps, &options)->snapshot_id;
	lake_step_history(steps, pick_of(lake, older));
	CHECK(lake_step_history(steps, pick_of(lake, pending))->snapshot_id !=
		  pending);
	lake_commit(lake, insert(lake, "/c", 1));
	CHECK_STRING(lake_steps_again(steps), "");
	lake_steps_swap(steps);
	CHECK_STRING(lake_files(lake), "/a /b /c /v /w");
}

static const UnitTest tests[] = {
	UNIT(main_moves_to_what_follows_it),
	UNIT(files_are_added_once_more),
	UNIT(picked_files_are_new_ones),
	UNIT(picked_manifests_are_merged_like_others),
	UNIT(partitions_are_overwritten),
	UNIT(nothing_is_picked_twice),
	UNIT(files_that_are_there_are_not_added),
	UNIT(other_changes_are_picked_in_their_place_only),
	UNIT(replaced_partitions_must_be_as_they_were),
	UNIT(files_must_be_there),
	UNIT(the_returned_id_stays),
	UNIT(others_may_have_picked_or_removed_it),
	UNIT(a_committed_pick_is_not_repeated),
	UNIT(history_without_parents_is_not_picked_again),
	UNIT(own_snapshots_are_picked),
};

UNIT_MAIN(tests)

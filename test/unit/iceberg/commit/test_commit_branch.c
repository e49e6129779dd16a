/*
 * Tests for commits to branches other than main and for staged
 * (write-audit-publish) snapshots, including conflict detection.
 */
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/resolve.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/table_history.h"
#include "table/changes.h"
#include "table/format.h"
#include "table/history.h"

#include "commit_fixture.h"

/*
 * A table in which main contains /a and /m, and branch b contains /a and /b.
 */
typedef struct Branches
{
	Lake	   *lake;
	int64_t		a;
	int64_t		m;
	int64_t		b;
} Branches;

static const CommitAttempt *
step_on(LakeSteps *steps, const char *branch, const LakeChanges *changes)
{
	CommitOptions options = {.changes = &changes->set, .branch = branch};

	return lake_step(steps, &options);
}

/* Commit changes to a branch and return the new snapshot ID. */
static int64_t
commit_on(Lake *lake, const char *branch, const LakeChanges *changes)
{
	LakeSteps  *steps = lake_steps(lake);
	int64_t		id = step_on(steps, branch, changes)->snapshot_id;

	lake_steps_commit(steps);
	return id;
}

static const LakeSnapshot *
head_of(const Lake *lake, const char *branch)
{
	LakeSelector selector = {.kind = LAKE_SELECT_REF, .ref = branch};

	return iceberg_resolve(lake->arena, lake_head(lake), NULL, &selector).snapshot;
}

/* Return an empty change set based on the head of a branch. */
static LakeChanges *
changes_on(const Lake *lake, const char *branch)
{
	LakeChanges *changes = lake_changes(lake);
	const LakeSnapshot *head = head_of(lake, branch);

	changes->set.base_snapshot_id = head->id;
	changes->set.base_sequence_number = head->sequence_number;
	return changes;
}

static LakeChanges *
insert(Lake *lake, const char *name)
{
	return lake_add(lake_changes(lake), lake_data(lake, name, 10, 1, 1, 10));
}

static Branches
make_branches(LakeArena *arena, int format_version)
{
	Branches	setup = {.lake = lake_create(arena, format_version, 1, "")};

	setup.a = lake_commit(setup.lake, insert(setup.lake, "/a"));
	lake_change_history(setup.lake, lake_history(setup.lake, HISTORY_SET_REF,
												 "b", setup.a));
	setup.m = lake_commit(setup.lake, insert(setup.lake, "/m"));
	setup.b = commit_on(setup.lake, "b", insert(setup.lake, "/b"));
	return setup;
}

/* Like lake_files(), but for a branch. */
static const char *
files_of(Lake *lake, const char *branch)
{
	const char *saved_location = lake->metadata;
	int64_t		id = head_of(lake, branch)->id;
	const char *files;

	lake_roll_back(lake, id);
	files = lake_files(lake);
	lake->metadata = saved_location;
	return files;
}

static void
branch_has_separate_history(LakeArena *arena)
{
	for (int version = 1; version <= 3; version++)
	{
		Branches	setup = make_branches(arena, version);
		Lake	   *lake = setup.lake;
		const LakeSnapshot *head = head_of(lake, "b");

		CHECK_INT(head->id, setup.b);
		CHECK_INT(head->parent_id, setup.a);
		/* Sequence numbers are table-wide; totals are per branch. */
		CHECK_INT(head->sequence_number, version == 1 ? 0 : 3);
		CHECK_INT(head->total_records, 20);
		CHECK_INT(lake_head(lake)->current_snapshot->id, setup.m);
		CHECK_STRING(lake_main_log(lake, (int64_t[]) {setup.a, setup.m}, 2),
					 "A B");
		CHECK_STRING(lake_files(lake), "/a /m");
		CHECK_STRING(files_of(lake, "b"), "/a /b");
	}
}

static void
branches_advance_independently(LakeArena *arena)
{
	Branches	setup = make_branches(arena, 2);
	Lake	   *lake = setup.lake;
	LakeSteps  *steps = lake_steps(lake);
	LakeChanges *changes = changes_on(lake, "b");

	/* Replacing a file on b does not conflict with its removal from main. */
	lake_add(lake_drop(changes, "/a"), lake_data(lake, "/c", 9, 1, 1, 10));
	lake_read(changes, false, true, CHANGE_SERIALIZABLE, NULL);
	step_on(steps, "b", changes);
	lake_commit(lake, lake_drop(lake_changes(lake), "/a"));
	lake_commit(lake, insert(lake, "/n"));
	CHECK_STRING(lake_steps_rebuild(steps), "");
	lake_steps_commit(steps);
	CHECK_STRING(lake_files(lake), "/m /n");
	CHECK_STRING(files_of(lake, "b"), "/b /c");
}

static void
commits_to_same_branch_conflict(LakeArena *arena)
{
	Branches	setup = make_branches(arena, 2);
	Lake	   *lake = setup.lake;
	LakeSteps  *removal = lake_steps(lake);
	LakeSteps  *rows = lake_steps(lake);
	LakeChanges *changes = lake_drop(changes_on(lake, "b"), "/b");

	lake_read(changes, false, true, CHANGE_SNAPSHOT, NULL);
	step_on(removal, "b", changes);
	changes = lake_read(changes_on(lake, "b"), false, true,
						CHANGE_SERIALIZABLE, NULL);
	step_on(rows, "b", lake_drop(changes, "/a"));
	commit_on(lake, "b", insert(lake, "/new"));
	CHECK(strstr(lake_steps_rebuild(rows), "Data file \"/new\"") != NULL);
	CHECK_INT(rows->attempts[0].conflict_kind, CONFLICT_ADDED_ROWS);
	commit_on(lake, "b", lake_drop(changes_on(lake, "b"), "/b"));
	CHECK(strstr(lake_steps_rebuild(removal), "Data file \"/b\"") != NULL);
	CHECK_INT(removal->attempts[0].conflict_kind, CONFLICT_REMOVED_FILE);
}

static void
rebase_follows_the_branch(LakeArena *arena)
{
	Branches	setup = make_branches(arena, 3);
	Lake	   *lake = setup.lake;
	LakeSteps  *steps = lake_steps(lake);
	int64_t		c = step_on(steps, "b", insert(lake, "/c"))->snapshot_id;
	int64_t		n = step_on(steps, NULL, insert(lake, "/n"))->snapshot_id;
	int64_t		d = commit_on(lake, "b", insert(lake, "/d"));

	CHECK_STRING(lake_steps_rebuild(steps), "");
	lake_steps_commit(steps);
	CHECK_INT(head_of(lake, "b")->id, c);
	CHECK_INT(head_of(lake, "b")->parent_id, d);
	CHECK_STRING(files_of(lake, "b"), "/a /b /c /d");
	CHECK_INT(lake_snapshot(lake)->id, n);
	CHECK_INT(lake_snapshot(lake)->parent_id, setup.m);
	CHECK_STRING(lake_files(lake), "/a /m /n");
	CHECK_STRING(lake_main_log(lake, (int64_t[]) {setup.a, setup.m, n}, 3),
				 "A B C");
}

static void
base_must_be_an_ancestor_of_the_branch(LakeArena *arena)
{
	Branches	setup = make_branches(arena, 2);
	Lake	   *lake = setup.lake;
	LakeSteps  *steps = lake_steps(lake);
	LakeChanges *changes = lake_drop(changes_on(lake, "b"), "/a");

	lake_read(changes, false, true, CHANGE_SNAPSHOT, NULL);
	step_on(steps, "b", changes);
	lake_change_history(lake, lake_history(lake, HISTORY_MOVE_BRANCH, "b",
										   setup.m));
	CHECK_STRING(lake_steps_rebuild(steps),
				 lake_printf(arena, "Snapshot %lld, which this transaction has "
							 "read, is not a known ancestor of branch "
							 "\"b\", which is at snapshot %lld.",
							 (long long) setup.b, (long long) setup.m));
}

/*
 * Concurrent deletes of different rows in one file both take effect, with
 * position delete files as well as deletion vectors.
 */
static void
concurrent_deletes_merge_on_a_branch(LakeArena *arena)
{
	for (int version = 2; version <= 3; version++)
	{
		Branches	setup = make_branches(arena, version);
		Lake	   *lake = setup.lake;
		LakeSteps  *steps = lake_steps(lake);
		LakeChanges *changes = changes_on(lake, "b");

		lake_add(changes, lake_delete_rows(lake, "/b", 1, true,
										   (const uint64_t[]) {1}, 1));
		lake_read(changes, false, false, CHANGE_SNAPSHOT, NULL);
		step_on(steps, "b", changes);
		changes = changes_on(lake, "b");
		lake_add(changes, lake_delete_rows(lake, "/b", 1, true,
										   (const uint64_t[]) {2}, 1));
		lake_read(changes, false, false, CHANGE_SNAPSHOT, NULL);
		commit_on(lake, "b", changes);
		CHECK_STRING(lake_steps_rebuild(steps), "");
		lake_steps_commit(steps);
		CHECK_INT(head_of(lake, "b")->total_position_deletes, 2);
		CHECK_INT(lake_head(lake)->current_snapshot->total_position_deletes,
				  0);
	}
}

static void
branch_must_exist(LakeArena *arena)
{
	Branches	setup = make_branches(arena, 2);
	LakeSteps  *steps = lake_steps(setup.lake);
	HistoryChange *tag = lake_history(setup.lake, HISTORY_SET_REF, "t", setup.a);

	CHECK_STRING(step_on(lake_steps(setup.lake), "x",
						 insert(setup.lake, "/x"))->conflict,
				 "The table has no branch \"x\".");
	tag->is_tag = true;
	lake_change_history(setup.lake, tag);
	CHECK_STRING(step_on(lake_steps(setup.lake), "t",
						 insert(setup.lake, "/x"))->conflict,
				 "\"t\" is a tag, and tags cannot be written to.");
	CHECK(step_on(steps, "b", insert(setup.lake, "/x"))->conflict == NULL);
	lake_change_history(setup.lake, lake_history(setup.lake, HISTORY_DROP_REF,
												 "b", -1));
	CHECK_STRING(lake_steps_rebuild(steps), "The table has no branch \"b\".");
	CHECK_INT(steps->attempts[0].conflict_kind, CONFLICT_HISTORY);
	/* The main branch can also be named explicitly. */
	commit_on(setup.lake, "main", insert(setup.lake, "/n"));
	CHECK_STRING(lake_files(setup.lake), "/a /m /n");
}

/* Try each way in which metadata can represent "no current snapshot". */
static void
branch_of_an_empty_table_leaves_main_empty(LakeArena *arena)
{
	static const char *const none[] = {"\"current-snapshot-id\":-1,",
	"\"current-snapshot-id\":null,", ""};

	for (int i = 0; i < 3; i++)
	{
		Lake	   *lake = lake_create(arena, 2, 1, "");

		lake_edit(lake, none[0], none[i]);
		lake_change_history(lake, lake_history(lake, HISTORY_SET_REF, "b",
											   -1));
		commit_on(lake, "b", insert(lake, "/b"));
		CHECK_STRING(files_of(lake, "b"), "/b");
		CHECK(lake_head(lake)->current_snapshot == NULL);
		CHECK(strstr(lake_member(lake, "refs"), "\"main\"") == NULL);
		lake_commit(lake, insert(lake, "/a"));
		CHECK_INT(lake_snapshot(lake)->has_parent, false);
		CHECK_STRING(lake_files(lake), "/a");
	}
}

/* One transaction writes to a branch and then moves main to its head. */
static void
audited_branch_becomes_main(LakeArena *arena)
{
	Branches	setup = make_branches(arena, 2);
	Lake	   *lake = setup.lake;
	LakeSteps  *steps = lake_steps(lake);
	HistoryChange *forward = lake_history(lake, HISTORY_MOVE_BRANCH, "main",
										  -1);
	int64_t		ids[] = {setup.a, setup.m, 0};
	size_t		count;
	const SnapshotLogEntry *log;

	ids[2] = step_on(steps, "b", insert(lake, "/c"))->snapshot_id;
	forward->snapshot_id = ids[2];
	lake_step_history(steps, forward);
	lake_steps_commit(steps);
	CHECK_STRING(lake_files(lake), "/a /b /c");
	CHECK_STRING(lake_main_log(lake, ids, 3), "A B C");
	/* Both steps commit together, so the log uses the snapshot's timestamp. */
	log = iceberg_snapshot_log(arena, lake_head(lake), &count);
	CHECK_INT(log[2].timestamp_ms,
			  lake_head(lake)->current_snapshot->timestamp_ms);
}

static void
staged_snapshot_moves_no_ref(LakeArena *arena)
{
	const KeyValue summary[] = {{"wap.id", "w1"}};

	for (int version = 2; version <= 3; version++)
	{
		Branches	setup = make_branches(arena, version);
		Lake	   *lake = setup.lake;
		LakeChanges *changes = insert(lake, "/w");
		CommitOptions options = {.changes = &changes->set,
		.is_staged_only = true, .summary = summary, .summary_count = 1};
		LakeSteps  *steps = lake_steps(lake);
		int64_t		id = lake_step(steps, &options)->snapshot_id;
		const char *refs = lake_member(lake, "refs");
		const char *log = lake_member(lake, "snapshot-log");
		int64_t		sequence = iceberg_table(lake_head(lake))->last_sequence_number;
		const LakeSnapshot *staged;

		lake_steps_commit(steps);
		CHECK_STRING(lake_member(lake, "refs"), refs);
		CHECK_STRING(lake_member(lake, "snapshot-log"), log);
		CHECK_STRING(lake_files(lake), "/a /m");
		staged = iceberg_find_snapshot(arena, lake_head(lake), id);
		CHECK_INT(staged->parent_id, setup.m);
		CHECK_INT(staged->sequence_number, sequence + 1);
		CHECK_INT(staged->total_records, 30);
		CHECK(strstr(lake_member(lake, "snapshots"),
					 "\"wap.id\":\"w1\"") != NULL);
		/* The next commit to main takes the next sequence number. */
		lake_commit(lake, insert(lake, "/n"));
		CHECK_INT(lake_snapshot(lake)->sequence_number, sequence + 2);
		CHECK_INT(lake_snapshot(lake)->parent_id, setup.m);
		CHECK_STRING(lake_files(lake), "/a /m /n");
		CHECK_STRING(lake_steps_rebuild(steps), "");
		CHECK(lake_is_noop(steps->attempts[0]));
		CHECK_INT(steps->attempts[0].snapshot_id, id);
	}
}

static const UnitTest tests[] = {
	UNIT(branch_has_separate_history),
	UNIT(branches_advance_independently),
	UNIT(commits_to_same_branch_conflict),
	UNIT(rebase_follows_the_branch),
	UNIT(base_must_be_an_ancestor_of_the_branch),
	UNIT(concurrent_deletes_merge_on_a_branch),
	UNIT(branch_must_exist),
	UNIT(branch_of_an_empty_table_leaves_main_empty),
	UNIT(audited_branch_becomes_main),
	UNIT(staged_snapshot_moves_no_ref),
};

UNIT_MAIN(tests)

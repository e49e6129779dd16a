/*
 * Tests for commits that expire snapshots and refs, including conflicts with
 * concurrent commits that still use them.
 */
#include "iceberg/metadata/metadata.h"
#include "iceberg/metadata/table_history.h"
#include "table/changes.h"
#include "table/cleanup.h"
#include "table/format.h"
#include "table/history.h"

#include "commit_fixture.h"

/* The history of main is A, B, C, D.  Branch b is at S, a child of B. */
typedef struct History
{
	Lake	   *lake;
	int64_t		ids[5];			/* A, B, C, D, S */
} History;

static int64_t
append(Lake *lake, const char *name)
{
	return lake_append(lake, lake_data(lake, name, 10, 1, 1, 10));
}

static History
make_history(LakeArena *arena)
{
	History		h = {.lake = lake_create(arena, 2, 1, "")};
	int64_t		c;

	h.ids[0] = append(h.lake, "/a");
	h.ids[1] = append(h.lake, "/b");
	h.ids[4] = append(h.lake, "/s");
	lake_change_history(h.lake, lake_history(h.lake, HISTORY_SET_REF, "b",
											 h.ids[4]));
	lake_roll_back(h.lake, h.ids[1]);
	c = append(h.lake, "/c");
	h.ids[2] = c;
	h.ids[3] = append(h.lake, "/d");
	return h;
}

/*
 * Build a change that expires the snapshots with the given letters and drops
 * the ref "dropped", unless that is NULL.
 */
static const HistoryChange *
expiry(const History *h, const char *letters, const char *dropped)
{
	HistoryChange *change = lake_alloc(h->lake->arena, sizeof *change);
	int64_t    *ids = lake_alloc_array(h->lake->arena, strlen(letters) + 1,
									   sizeof *ids);
	const char **names = lake_alloc(h->lake->arena, sizeof *names);

	change->kind = HISTORY_EXPIRE;
	for (const char *c = letters; *c != '\0'; c++)
		ids[change->expired_count++] = h->ids[*c == 'S' ? 4 : *c - 'A'];
	change->expired = ids;
	names[0] = dropped;
	change->dropped_count = dropped != NULL;
	change->dropped = names;
	return change;
}

static CommitAttempt
attempt(const History *h, const HistoryChange *change)
{
	return *lake_step_history(lake_steps(h->lake), change);
}

/*
 * List the snapshots by letter, in metadata order; "?" is any other snapshot.
 */
static const char *
snapshots_of(const History *h)
{
	const LakeTable *head = lake_head(h->lake);
	LakeArena  *arena = h->lake->arena;
	SnapshotIterator *iter = iceberg_snapshot_iterator(arena, head);
	const SnapshotInfo *info;
	const char *text = "";

	while ((info = snapshot_iterator_next(iter, arena)) != NULL)
	{
		int			i = 0;

		while (i < 5 && h->ids[i] != info->id)
			i++;
		text = lake_printf(arena, "%s%c", text, "ABCDS?"[i]);
	}
	return text;
}

/* ---- expiration ---- */

static void
expiration_removes_log_entries_and_statistics(LakeArena *arena)
{
	History		h = make_history(arena);
	const char *statistics = "{\"snapshot-id\":%lld,\"statistics-path\":"
	"\"/%c.puffin\",\"file-size-in-bytes\":1,"
	"\"file-footer-size-in-bytes\":1,\"blob-metadata\":[]}";
	const char *of_a = lake_printf(arena, statistics, (long long) h.ids[0],
								   'a');
	const char *of_d = lake_printf(arena, statistics, (long long) h.ids[3],
								   'd');

	lake_edit(h.lake, "{", lake_printf(arena, "{\"statistics\":[%s,%s],"
									   "\"partition-statistics\":[%s],", of_a,
									   of_d, of_a));
	CHECK_STRING(snapshots_of(&h), "ABSCD");
	CHECK_INT(lake_change_history(h.lake, expiry(&h, "SA", "b")), h.ids[3]);
	CHECK_STRING(snapshots_of(&h), "BCD");
	CHECK_STRING(lake_member(h.lake, "refs"),
				 lake_printf(arena, "{\"main\":{\"snapshot-id\":%lld,"
							 "\"type\":\"branch\"}}", (long long) h.ids[3]));
	/* S was once current, so the log is truncated up to and including S. */
	CHECK_STRING(lake_main_log(h.lake, h.ids, 5), "B C D");
	CHECK_STRING(lake_member(h.lake, "statistics"),
				 lake_printf(arena, "[%s]", of_d));
	CHECK_STRING(lake_member(h.lake, "partition-statistics"), "[]");
	/* The table remains usable although the parent of B has expired. */
	CHECK_STRING(lake_files(h.lake), "/a /b /c /d");
	append(h.lake, "/e");
	CHECK_STRING(lake_files(h.lake), "/a /b /c /d /e");
}

static void
dropping_a_ref_keeps_its_snapshots(LakeArena *arena)
{
	History		h = make_history(arena);

	lake_change_history(h.lake, expiry(&h, "", "b"));
	CHECK_STRING(snapshots_of(&h), "ABSCD");
	CHECK(strstr(lake_member(h.lake, "refs"), "\"b\"") == NULL);
	CHECK(lake_is_noop(attempt(&h, expiry(&h, "", "b"))));
}

static void
referenced_snapshots_cannot_expire(LakeArena *arena)
{
	History		h = make_history(arena);

	CHECK_STRING(attempt(&h, expiry(&h, "AS", NULL)).conflict,
				 lake_printf(arena, "Snapshot %lld cannot expire: the branch \"b\" points to it.",
							 (long long) h.ids[4]));
	CHECK_STRING(attempt(&h, expiry(&h, "D", "b")).conflict,
				 lake_printf(arena,
							 "Snapshot %lld cannot expire: the branch \"main\" points to it.",
							 (long long) h.ids[3]));
	CHECK_THROWS(LAKE_ERROR_INVALID, "cannot be dropped",
				 attempt(&h, expiry(&h, "A", "main")));
	h.ids[0] = 4711;
	CHECK_THROWS(LAKE_ERROR_UNDEFINED, "snapshot 4711 does not exist",
				 attempt(&h, expiry(&h, "A", NULL)));
}

static const char *
files_at(const History *h, int64_t id)
{
	const char *saved_location = h->lake->metadata;
	const char *files;

	lake_roll_back(h->lake, id);
	files = lake_files(h->lake);
	h->lake->metadata = saved_location;
	return files;
}

/* Expire both the shared ancestors and those that belong only to main. */
static void
branches_are_readable_without_ancestors(LakeArena *arena)
{
	History		h = make_history(arena);

	lake_commit(h.lake, lake_drop(lake_changes(h.lake), "/a"));
	lake_change_history(h.lake, expiry(&h, "ABCD", NULL));
	CHECK_STRING(snapshots_of(&h), "S?");
	CHECK_STRING(lake_files(h.lake), "/b /c /d");
	CHECK_STRING(files_at(&h, h.ids[4]), "/a /b /s");
}

/* Even the shortest metadata log retains the previous metadata file. */
static void
previous_metadata_file_stays_in_log(LakeArena *arena)
{
	History		h = make_history(arena);
	const char *before;
	const MetadataLogEntry *log;
	size_t		count;

	lake_edit(h.lake, "\"properties\":{",
			  "\"properties\":{\"write.metadata.previous-versions-max\":"
			  "\"1\"");
	before = h.lake->metadata;
	lake_change_history(h.lake, expiry(&h, "ABC", NULL));
	log = iceberg_metadata_log(arena, lake_head(h.lake), &count);
	CHECK_INT(count, 1);
	CHECK_STRING(log[0].file, before);
	CHECK_INT(iceberg_metadata_read(arena, h.lake->store,
									before, NULL)->current_snapshot->id, h.ids[3]);
}

/* ---- retries after concurrent commits ---- */

static void
concurrent_append_and_expiration_do_not_conflict(LakeArena *arena)
{
	History		h = make_history(arena);
	LakeSteps  *steps = lake_steps(h.lake);

	lake_step_history(steps, expiry(&h, "ABS", "b"));
	append(h.lake, "/e");
	/* A concurrent commit expires the ref and some of the same snapshots. */
	lake_change_history(h.lake, expiry(&h, "BS", "b"));
	CHECK_STRING(lake_steps_rebuild(steps), "");
	lake_steps_commit(steps);
	CHECK_STRING(snapshots_of(&h), "CD?");
	CHECK_STRING(lake_files(h.lake), "/a /b /c /d /e");
	/* If it expires all of them, the retry is a no-op. */
	steps = lake_steps(h.lake);
	lake_step_history(steps, expiry(&h, "C", NULL));
	lake_change_history(h.lake, expiry(&h, "C", NULL));
	CHECK_STRING(lake_steps_rebuild(steps), "");
	CHECK(lake_is_noop(steps->attempts[0]));
}

static void
concurrent_use_of_snapshot_conflicts(LakeArena *arena)
{
	History		h = make_history(arena);
	LakeSteps  *steps = lake_steps(h.lake);
	LakeSteps  *branch = lake_steps(h.lake);
	const char *saved_location = h.lake->metadata;
	LakeChanges *changes;
	CommitOptions options = {.branch = "b"};
	int64_t		id;

	lake_step_history(steps, expiry(&h, "AB", NULL));
	lake_step_history(branch, expiry(&h, "S", "b"));
	/* A new ref points to one of the snapshots. */
	lake_change_history(h.lake, lake_history(h.lake, HISTORY_SET_REF, "t",
											 h.ids[0]));
	CHECK_STRING(lake_steps_rebuild(steps),
				 lake_printf(arena, "Snapshot %lld cannot expire: the branch \"t\" points to it.",
							 (long long) h.ids[0]));
	/* Main was rolled back to A, and a new child of A needs its files. */
	h.lake->metadata = saved_location;
	lake_roll_back(h.lake, h.ids[0]);
	id = append(h.lake, "/e");
	CHECK_STRING(lake_steps_rebuild(steps),
				 lake_printf(arena, "Snapshot %lld cannot expire: snapshot "
							 "%lld has been built on it since this transaction read the table.",
							 (long long) h.ids[0], (long long) id));
	/* The conflict remains even if A has since been expired. */
	lake_change_history(h.lake, expiry(&h, "A", NULL));
	CHECK(strstr(lake_steps_rebuild(steps), "has been built on it") != NULL);
	/* The branch to be dropped has received a new commit. */
	h.lake->metadata = saved_location;
	changes = lake_add(lake_changes(h.lake),
					   lake_data(h.lake, "/f", 10, 1, 1, 10));
	options.changes = &changes->set;
	steps = lake_steps(h.lake);
	id = lake_step(steps, &options)->snapshot_id;
	lake_steps_commit(steps);
	CHECK_STRING(lake_steps_rebuild(branch),
				 lake_printf(arena,
							 "The branch \"b\", which this transaction has expired, has moved to snapshot %lld.",
							 (long long) id));
	CHECK_INT(branch->attempts[0].conflict_kind, CONFLICT_HISTORY);
}

/* A cherry-pick uses the files of a snapshot without being its descendant. */
static void
concurrent_cherrypick_conflicts(LakeArena *arena)
{
	History		h = make_history(arena);
	LakeSteps  *steps = lake_steps(h.lake);
	const char *from = lake_printf(arena, "%lld", (long long) h.ids[4]);
	const KeyValue summary[] = {{"source-snapshot-id", from}};
	LakeChanges *changes = lake_add(lake_changes(h.lake),
									lake_data(h.lake, "/s", 10, 1, 1, 10));
	CommitOptions options = {.changes = &changes->set, .summary = summary,
	.summary_count = 1};
	LakeSteps  *cherrypick = lake_steps(h.lake);

	lake_step_history(steps, expiry(&h, "S", "b"));
	lake_step(cherrypick, &options);
	lake_steps_commit(cherrypick);
	CHECK(strstr(lake_steps_rebuild(steps),
				 lake_printf(arena, "Snapshot %s cannot expire", from)) != NULL);
}

/* Other writers may store anything in source-snapshot-id. */
static void
invalid_source_snapshot_id_is_ignored(LakeArena *arena)
{
	static const char *const values[] = {"null", "7.5", "\"\"", "\"none\""};
	static const KeyValue summary[] = {{"source-snapshot-id", "odd"}};

	for (size_t i = 0; i < sizeof values / sizeof *values; i++)
	{
		History		h = make_history(arena);
		LakeSteps  *steps = lake_steps(h.lake);
		LakeSteps  *others = lake_steps(h.lake);
		LakeChanges *changes = lake_add(lake_changes(h.lake),
										lake_data(h.lake, "/e", 10, 1, 1, 10));
		CommitOptions options = {.changes = &changes->set, .summary = summary,
		.summary_count = 1};

		lake_step_history(steps, expiry(&h, "AB", NULL));
		lake_step(others, &options);
		lake_steps_commit(others);
		lake_edit(h.lake, "\"odd\"", values[i]);
		CHECK_STRING(lake_steps_rebuild(steps), "");
	}
}

/* Snapshots that the same transaction rebuilds on retry do not conflict. */
static void
transaction_can_append_and_expire(LakeArena *arena)
{
	History		h = make_history(arena);
	LakeSteps  *steps = lake_steps(h.lake);
	LakeChanges *changes = lake_add(lake_changes(h.lake),
									lake_data(h.lake, "/e", 10, 1, 1, 10));

	lake_step_changes(steps, changes);
	lake_step_history(steps, expiry(&h, "ABC", NULL));
	append(h.lake, "/f");
	CHECK_STRING(lake_steps_rebuild(steps), "");
	lake_steps_commit(steps);
	CHECK_STRING(snapshots_of(&h), "SD??");
	CHECK_STRING(lake_files(h.lake), "/a /b /c /d /e /f");
}

static const UnitTest tests[] = {
	UNIT(expiration_removes_log_entries_and_statistics),
	UNIT(dropping_a_ref_keeps_its_snapshots),
	UNIT(referenced_snapshots_cannot_expire),
	UNIT(branches_are_readable_without_ancestors),
	UNIT(previous_metadata_file_stays_in_log),
	UNIT(concurrent_append_and_expiration_do_not_conflict),
	UNIT(concurrent_use_of_snapshot_conflicts),
	UNIT(concurrent_cherrypick_conflicts),
	UNIT(invalid_source_snapshot_id_is_ignored),
	UNIT(transaction_can_append_and_expire),
};

UNIT_MAIN(tests)

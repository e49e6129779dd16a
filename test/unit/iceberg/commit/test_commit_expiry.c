/*
 * Snapshots and refs that a commit lets go, and what others may have done with
 * them meanwhile.
 */
#include "iceberg/metadata/metadata.h"
#include "iceberg/metadata/table_history.h"
#include "table/changes.h"
#include "table/cleanup.h"
#include "table/format.h"
#include "table/history.h"

#include "commit_fixture.h"

/* main is at D, whose ancestors are C, B and A; branch b is at S, a child of B */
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

/* of snapshots by their letters, "S" is the last; dropped may be NULL */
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

/* letters of the snapshots that there are, in the file's order; "?": others */
static const char *
snapshots_of(const History *h)
{
	const LakeTable *head = lake_head(h->lake);
	LakeArena  *arena = h->lake->arena;
	SnapshotIterator *walk = iceberg_snapshot_iterator(arena, head);
	const SnapshotInfo *info;
	const char *text = "";

	while ((info = snapshot_iterator_next(walk, arena)) != NULL)
	{
		int			i = 0;

		while (i < 5 && h->ids[i] != info->id)
			i++;
		text = lake_printf(arena, "%s%c", text, "ABCDS?"[i]);
	}
	return text;
}

/* ---- what goes ---- */

static void
snapshots_go_with_all_that_is_said_of_them(LakeArena *arena)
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
	/* S was main's: what the log says of the time before is not known */
	CHECK_STRING(lake_main_log(h.lake, h.ids, 5), "B C D");
	CHECK_STRING(lake_member(h.lake, "statistics"),
				 lake_printf(arena, "[%s]", of_d));
	CHECK_STRING(lake_member(h.lake, "partition-statistics"), "[]");
	/* the oldest one's parent leads nowhere, and is read all the same */
	CHECK_STRING(lake_files(h.lake), "/a /b /c /d");
	append(h.lake, "/e");
	CHECK_STRING(lake_files(h.lake), "/a /b /c /d /e");
}

static void
refs_go_alone(LakeArena *arena)
{
	History		h = make_history(arena);

	lake_change_history(h.lake, expiry(&h, "", "b"));
	CHECK_STRING(snapshots_of(&h), "ABSCD");
	CHECK(strstr(lake_member(h.lake, "refs"), "\"b\"") == NULL);
	CHECK(lake_is_noop(attempt(&h, expiry(&h, "", "b"))));
}

static void
what_refs_need_stays(LakeArena *arena)
{
	History		h = make_history(arena);

	CHECK_STRING(attempt(&h, expiry(&h, "AS", NULL)).conflict,
				 lake_printf(arena, "Snapshot %lld cannot expire: the branch \"b\" points to it.", (long long) h.ids[4]));
	CHECK_STRING(attempt(&h, expiry(&h, "D", "b")).conflict,
				 lake_printf(arena, "Snapshot %lld cannot expire: the branch \"main\" points to it.", (long long) h.ids[3]));
	CHECK_THROWS(LAKE_ERROR_INVALID, "cannot be dropped",
				 attempt(&h, expiry(&h, "A", "main")));
	h.ids[0] = 4711;
	CHECK_THROWS(LAKE_ERROR_UNDEFINED, "snapshot 4711 does not exist",
				 attempt(&h, expiry(&h, "A", NULL)));
}

static const char *
files_at(const History *h, int64_t id)
{
	const char *pointer = h->lake->pointer;
	const char *files;

	lake_roll_back(h->lake, id);
	files = lake_files(h->lake);
	h->lake->pointer = pointer;
	return files;
}

/* ancestors that only one branch has, and those of all */
static void
branches_are_whole_without_their_ancestors(LakeArena *arena)
{
	History		h = make_history(arena);

	lake_commit(h.lake, lake_drop(lake_changes(h.lake), "/a"));
	lake_change_history(h.lake, expiry(&h, "ABCD", NULL));
	CHECK_STRING(snapshots_of(&h), "S?");
	CHECK_STRING(lake_files(h.lake), "/b /c /d");
	CHECK_STRING(files_at(&h, h.ids[4]), "/a /b /s");
}

/* of older metadata files, the one before is the last that may be needed */
static void
the_last_metadata_file_stays_known(LakeArena *arena)
{
	History		h = make_history(arena);
	const char *before;
	const MetadataLogEntry *log;
	size_t		count;

	lake_edit(h.lake, "\"properties\":{",
			  "\"properties\":{\"write.metadata.previous-versions-max\":"
			  "\"1\"");
	before = h.lake->pointer;
	lake_change_history(h.lake, expiry(&h, "ABC", NULL));
	log = iceberg_metadata_log(arena, lake_head(h.lake), &count);
	CHECK_INT(count, 1);
	CHECK_STRING(log[0].file, before);
	CHECK_INT(iceberg_metadata_read(arena, h.lake->store,
									before)->current_snapshot->id, h.ids[3]);
}

/* ---- on a moved head ---- */

static void
others_may_go_on(LakeArena *arena)
{
	History		h = make_history(arena);
	LakeSteps  *steps = lake_steps(h.lake);

	lake_step_history(steps, expiry(&h, "ABS", "b"));
	append(h.lake, "/e");
	/* they have let some of them go, and the ref */
	lake_change_history(h.lake, expiry(&h, "BS", "b"));
	CHECK_STRING(lake_steps_again(steps), "");
	lake_steps_swap(steps);
	CHECK_STRING(snapshots_of(&h), "CD?");
	CHECK_STRING(lake_files(h.lake), "/a /b /c /d /e");
	/* another one finds nothing left to do */
	steps = lake_steps(h.lake);
	lake_step_history(steps, expiry(&h, "C", NULL));
	lake_change_history(h.lake, expiry(&h, "C", NULL));
	CHECK_STRING(lake_steps_again(steps), "");
	CHECK(lake_is_noop(steps->attempts[0]));
}

static void
what_others_need_stays(LakeArena *arena)
{
	History		h = make_history(arena);
	LakeSteps  *steps = lake_steps(h.lake);
	LakeSteps  *branch = lake_steps(h.lake);
	const char *pointer = h.lake->pointer;
	LakeChanges *changes;
	CommitOptions options = {.branch = "b"};
	int64_t		id;

	lake_step_history(steps, expiry(&h, "AB", NULL));
	lake_step_history(branch, expiry(&h, "S", "b"));
	/* a ref that came to one of them */
	lake_change_history(h.lake, lake_history(h.lake, HISTORY_SET_REF, "t",
											 h.ids[0]));
	CHECK_STRING(lake_steps_again(steps),
				 lake_printf(arena, "Snapshot %lld cannot expire: the branch \"t\" points to it.", (long long) h.ids[0]));
	/* main was there, and has gone on: its files are needed */
	h.lake->pointer = pointer;
	lake_roll_back(h.lake, h.ids[0]);
	id = append(h.lake, "/e");
	CHECK_STRING(lake_steps_again(steps),
				 lake_printf(arena, "Snapshot %lld cannot expire: snapshot "
							 "%lld has been built on it since this transaction read the table.", (long long) h.ids[0],
							 (long long) id));
	/* also if that snapshot is gone itself by now */
	lake_change_history(h.lake, expiry(&h, "A", NULL));
	CHECK(strstr(lake_steps_again(steps), "has been built on it") != NULL);
	/* a branch that was old is used again */
	h.lake->pointer = pointer;
	changes = lake_add(lake_changes(h.lake),
					   lake_data(h.lake, "/f", 10, 1, 1, 10));
	options.changes = &changes->set;
	steps = lake_steps(h.lake);
	id = lake_step(steps, &options)->snapshot_id;
	lake_steps_swap(steps);
	CHECK_STRING(lake_steps_again(branch),
				 lake_printf(arena, "The branch \"b\", which this transaction has expired, has moved to snapshot %lld.",
							 (long long) id));
	CHECK_INT(branch->attempts[0].conflict_kind, CONFLICT_HISTORY);
}

/* its files are those of a new snapshot, which follows another one */
static void
what_others_have_picked_stays(LakeArena *arena)
{
	History		h = make_history(arena);
	LakeSteps  *steps = lake_steps(h.lake);
	const char *from = lake_printf(arena, "%lld", (long long) h.ids[4]);
	const char *const summary[] = {"source-snapshot-id", from};
	LakeChanges *changes = lake_add(lake_changes(h.lake),
									lake_data(h.lake, "/s", 10, 1, 1, 10));
	CommitOptions options = {.changes = &changes->set, .summary = summary,
	.summary_count = 1};
	LakeSteps  *pick = lake_steps(h.lake);

	lake_step_history(steps, expiry(&h, "S", "b"));
	lake_step(pick, &options);
	lake_steps_swap(pick);
	CHECK(strstr(lake_steps_again(steps),
				 lake_printf(arena, "Snapshot %s cannot expire", from)) != NULL);
}

/* whoever wrote them */
static void
odd_summaries_of_others_say_nothing(LakeArena *arena)
{
	static const char *const values[] = {"null", "7.5", "\"\"", "\"none\""};
	static const char *const summary[] = {"source-snapshot-id", "odd"};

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
		lake_steps_swap(others);
		lake_edit(h.lake, "\"odd\"", values[i]);
		CHECK_STRING(lake_steps_again(steps), "");
	}
}

/* what it has made itself is new each time, and no reason */
static void
a_transaction_may_do_more(LakeArena *arena)
{
	History		h = make_history(arena);
	LakeSteps  *steps = lake_steps(h.lake);
	LakeChanges *changes = lake_add(lake_changes(h.lake),
									lake_data(h.lake, "/e", 10, 1, 1, 10));

	lake_step_changes(steps, changes);
	lake_step_history(steps, expiry(&h, "ABC", NULL));
	append(h.lake, "/f");
	CHECK_STRING(lake_steps_again(steps), "");
	lake_steps_swap(steps);
	CHECK_STRING(snapshots_of(&h), "SD??");
	CHECK_STRING(lake_files(h.lake), "/a /b /c /d /e /f");
}

static const UnitTest tests[] = {
	UNIT(snapshots_go_with_all_that_is_said_of_them),
	UNIT(refs_go_alone),
	UNIT(what_refs_need_stays),
	UNIT(branches_are_whole_without_their_ancestors),
	UNIT(the_last_metadata_file_stays_known),
	UNIT(others_may_go_on),
	UNIT(what_others_need_stays),
	UNIT(what_others_have_picked_stays),
	UNIT(odd_summaries_of_others_say_nothing),
	UNIT(a_transaction_may_do_more),
};

UNIT_MAIN(tests)

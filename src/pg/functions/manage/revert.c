/*
 * lake.revert_snapshot(), which undoes one commit and keeps all later ones.
 *
 * This file checks the request against the table's history.  The rows are
 * changed by executor/modify/revert_rows.c.
 */
#include "postgres.h"

#include "base/roaring/bitmap_build.h"
#include "base/text.h"
#include "pg/commands/restore_rows.h"
#include "pg/config/guc.h"
#include "pg/executor/modify/revert_rows.h"
#include "pg/functions/arguments.h"
#include "pg/functions/manage/change_table.h"
#include "pg/pending/pending_chain.h"
#include "pg/transaction/begin_write.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/runtime_pg.h"
#include "table/history.h"

PG_FUNCTION_INFO_V1(lakefdw_revert_snapshot);

/* hint may be NULL. */
static _Noreturn void
throw_cannot_revert(const LakeRelation *relation, int64 id, const char *detail,
					const char *hint)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot revert snapshot " INT64_FORMAT " of lake table \"%s\"",
				   id, change_table_name(relation)),
			errdetail("%s", detail),
			hint == NULL ? 0 : errhint("%s", hint));
}

/*
 * Was the table empty before this snapshot, which names no parent?  Some engines
 * erase the parent's id when they expire it, and taking that at face value would
 * remove every row.
 */
static bool
is_first_commit(const SnapshotInfo *info)
{
	const char *added = snapshot_summary_value(info, "added-data-files");
	const char *deleted = snapshot_summary_value(info, "deleted-data-files");
	const char *total = snapshot_summary_value(info, "total-data-files");

	if (total == NULL)
		return info->sequence_number == 1;
	return (deleted == NULL || strcmp(deleted, "0") == 0) &&
		strcmp(added == NULL ? "0" : added, total) == 0;
}

static bool
has_operation(const SnapshotInfo *info, const char *operation)
{
	return info->operation != NULL && strcmp(info->operation, operation) == 0;
}

/*
 * Follows the rollbacks that are snapshots of their own; their ids increase.  Call
 * this in order for each snapshot after commit "id".  undone is the set of those
 * in which that commit has been rolled back, and doubtful of those in which it may
 * have been, by a rollback whose target is unknown.
 */
static void
track_rollback(LakeBitmap *undone, LakeBitmap *doubtful, const SnapshotInfo *info, int64 id)
{
	const char *restored = snapshot_summary_value(info, SUMMARY_RESTORED_ID);
	int64_t		base = info->parent_id;

	if (restored != NULL && !snapshot_parse_id(text_as_bytes(restored), &base))
		bitmap_add(doubtful, info->id);
	else if ((restored != NULL && base < id) || bitmap_contains(undone, base))
		bitmap_add(undone, info->id);
	else if (bitmap_contains(doubtful, base))
		bitmap_add(doubtful, info->id);
}

/*
 * Returns the next snapshot id that the summary has under key, starting at *entry.  If
 * a format makes one commit of a whole transaction, further keys have suffixes.
 */
static const char *
next_listed(const SnapshotInfo *info, const char *key, int *entry)
{
	while (*entry < info->summary_count)
	{
		const char *const *pair = &info->summary[2 * (*entry)++];

		if (strncmp(pair[0], key, strlen(key)) == 0)
			return pair[1];
	}
	return NULL;
}

static bool
has_reverted(const SnapshotInfo *info, const char *id)
{
	const char *reverted;

	for (int entry = 0; (reverted = next_listed(info, SUMMARY_REVERTED_ID, &entry)) != NULL;)
	{
		if (strcmp(reverted, id) == 0)
			return true;
	}
	return false;
}

/* Has a later commit cherry-picked a snapshot that this one reverted? */
static bool
is_reapplied(const SnapshotInfo *info, const SnapshotInfo *later)
{
	const char *source;

	for (int entry = 0; (source = next_listed(later, "source-snapshot-id", &entry)) != NULL;)
	{
		if (has_reverted(info, source))
			return true;
	}
	return false;
}

/* A snapshot that has reverted the commit in question, or that is a rollback */
typedef struct Undo
{
	int64		id;
	bool		is_revert;		/* after its rollback, if it has both */
	int64_t		target;			/* of the rollback */
} Undo;

/* Appends the snapshot to a list of Undo if it is one.  id is the commit's. */
static List *
track_undo(List *undos, const SnapshotInfo *info, const char *id)
{
	const char *restored = snapshot_summary_value(info, SUMMARY_RESTORED_ID);
	Undo		undo = {info->id, has_reverted(info, id)};

	if (!undo.is_revert && (restored == NULL || !snapshot_parse_id(text_as_bytes(restored), &undo.target)))
		return undos;
	return lappend(undos, memcpy(palloc(sizeof undo), &undo, sizeof undo));
}

/*
 * Raises an error if the commit has a revert that has not been rolled back.  This
 * walks back from the head, and follows each rollback to its target.
 */
static void
check_not_reverted(const LakeRelation *relation, int64 id, List *undos)
{
	int64		at = PG_INT64_MAX;

	for (int i = list_length(undos) - 1; i >= 0; i--)
	{
		const Undo *undo = list_nth(undos, i);

		if (undo->id > at)
			continue;
		if (undo->is_revert)
			throw_cannot_revert(relation, id,
								psprintf("It has already been reverted by snapshot %lld.",
										 (long long) undo->id),
								"To undo a revert, revert the snapshot that it created.");
		at = undo->target;
	}
}

static bool
is_rollback(const SnapshotInfo *info)
{
	return snapshot_summary_value(info, SUMMARY_RESTORED_ID) != NULL;
}

/* Has the snapshot reverted one of a set of snapshots? */
static bool
has_reverted_any(const SnapshotInfo *info, const LakeBitmap *ids)
{
	const char *reverted;
	int64_t		id;

	for (int entry = 0; (reverted = next_listed(info, SUMMARY_REVERTED_ID, &entry)) != NULL;)
	{
		if (snapshot_parse_id(text_as_bytes(reverted), &id) && bitmap_contains(ids, id))
			return true;
	}
	return false;
}

/*
 * Raises an error if a later snapshot may have returned the rows that reverting the
 * commit would return.  Call this for each later snapshot, oldest first.  It collects
 * the IDs of the rollbacks among them in "rollbacks".
 */
static void
check_later_snapshot(const LakeRelation *relation, const SnapshotInfo *commit, const SnapshotInfo *later,
					 LakeBitmap *rollbacks)
{
	if (is_reapplied(commit, later))
		throw_cannot_revert(relation, commit->id,
							psprintf("Snapshot %lld has cherry-picked what it reverted.",
									 (long long) later->id), NULL);
	if (is_rollback(commit) && !has_reverted(later, psprintf("%lld", (long long) commit->id)) &&
		(is_rollback(later) || snapshot_summary_value(later, SUMMARY_REVERTED_ID) != NULL ||
		 snapshot_summary_value(later, "source-snapshot-id") != NULL))
		throw_cannot_revert(relation, commit->id,
							psprintf("It is a rollback, and the later snapshot %lld is a rollback, revert or cherry-pick.",
									 (long long) later->id),
							"Use lake.rollback_to_snapshot() to return to its parent.");
	if (!has_operation(commit, "append") && has_reverted_any(later, rollbacks))
		throw_cannot_revert(relation, commit->id,
							psprintf("Snapshot %lld has reverted a later rollback, so the state of its rows is unknown.",
									 (long long) later->id), NULL);
	if (is_rollback(later))
		bitmap_add(rollbacks, later->id);
}

/* Checks that the commit is on the branch and has not been undone, and returns it. */
static const SnapshotInfo *
check_history(const LakeRelation *relation, int64 id)
{
	LakeArena  *arena = lake_arena_create(lake_current_arena(), "lake history");
	LakeArena  *scratch = lake_arena_create(arena, "lake snapshot");
	const SnapshotIndex *index = table_snapshot_index(arena, relation->table, relation->store);
	const bool *is_ancestor = snapshot_index_ancestors(arena, index,
													   relation->snapshot == NULL ? -1 :
													   relation->snapshot->id);
	SnapshotIterator *iterator = table_snapshots(arena, relation->table, relation->store);
	const char *id_text = psprintf(INT64_FORMAT, id);
	const SnapshotInfo *found = NULL;
	LakeBitmap *undone = bitmap_create(arena);
	LakeBitmap *doubtful = bitmap_create(arena);
	LakeBitmap *rollbacks = bitmap_create(arena);
	List	   *undos = NIL;
	const SnapshotInfo *info;

	while ((info = snapshot_iterator_next(iterator, scratch)) != NULL)
	{
		bool		is_on_branch = is_ancestor[snapshot_index_find(index, info->id) - index->snapshots];

		if (is_on_branch)
			undos = track_undo(undos, info, id_text);
		if (is_on_branch && found != NULL)
			check_later_snapshot(relation, found, info, rollbacks);

		/*
		 * A rolled-back append may have been cherry-picked; its rows will
		 * tell.
		 */
		if (is_on_branch && found != NULL && !has_operation(found, "append"))
			track_rollback(undone, doubtful, info, id);
		if (is_on_branch && info->id == id)
		{
			found = info;
			scratch = lake_arena_create(arena, "lake snapshot");
		}
		lake_arena_reset(scratch);
	}
	check_not_reverted(relation, id, undos);
	if (found == NULL)
		throw_cannot_revert(relation, id,
							psprintf("It is not in the history of branch \"%s\".",
									 name_from_lake(relation->branch)), NULL);
	if (bitmap_contains(undone, relation->snapshot->id))
		throw_cannot_revert(relation, id, "It has been rolled back.", NULL);
	if (bitmap_contains(doubtful, relation->snapshot->id))
		throw_cannot_revert(relation, id,
							"It might have been rolled back by a later restore whose target is unknown.", NULL);
	return found;
}

static bool
summary_equals(const SnapshotInfo *info, const char *key, uint64 number)
{
	const char *value = snapshot_summary_value(info, key);

	return value != NULL && strcmp(value, psprintf(UINT64_FORMAT, number)) == 0;
}

/*
 * Selects the files that an append added from all files of its snapshot.  They
 * have its sequence number.  Returns NULL unless the summary confirms the result,
 * which it does not in format version 1, where all sequence numbers are zero.
 */
static const ChangePlan *
find_appended_files(const SnapshotInfo *info, const ChangePlan *all)
{
	ChangePlan *plan = palloc0(sizeof *plan);
	ChangedFile *files = palloc(all->file_count * sizeof *files);
	uint64		rows = 0;

	for (int i = 0; i < all->file_count; i++)
	{
		if (all->files[i].task->sequence_number != info->sequence_number)
			continue;
		files[plan->file_count++] = all->files[i];
		rows += all->files[i].task->record_count;
	}
	plan->files = files;
	plan->added_count = plan->file_count;
	return summary_equals(info, "added-data-files", plan->file_count) &&
		summary_equals(info, "added-records", rows) ? plan : NULL;
}

/* Returns the files that the commit changed. */
static const ChangePlan *
plan_commit(const LakeRelation *relation, const LakeSnapshot *snapshot, const SnapshotInfo *info)
{
	LakeArena  *arena = lake_current_arena();
	const LakeSnapshot *parent = !info->has_parent ? NULL :
		table_find_snapshot(arena, relation->table, relation->store, info->parent_id);
	const ChangePlan *plan = table_plan_changes(arena, relation->table, relation->store,
												parent, snapshot, NULL);

	/* A revert cannot bring back columns that a rollback has removed. */
	if (is_rollback(info) && parent != NULL && parent->schema != NULL &&
		!lake_schema_equal(parent->schema, snapshot->schema))
		throw_cannot_revert(relation, info->id, "It is a rollback that has changed the schema.",
							"Use lake.rollback_to_snapshot() to return to its parent.");
	if (info->has_parent ? parent != NULL : is_first_commit(info))
		return plan;

	/* The files that other operations removed have expired with the parent. */
	plan = has_operation(info, "append") ? find_appended_files(info, plan) : NULL;
	if (plan == NULL)
		throw_cannot_revert(relation, info->id,
							"Its parent has expired, so its changes are unknown.", NULL);
	return plan;
}

/* Adds the inverse of a commit to the transaction, as a snapshot of its own. */
static RevertCounts
revert(const LakeRelation *relation, int64 id)
{
	PendingTable *table = pending_begin(relation, PENDING_DELETE);
	const SnapshotInfo *info = check_history(relation, id);
	const LakeSnapshot *snapshot = table_find_snapshot(lake_current_arena(), relation->table,
													   relation->store, id);
	RevertCounts counts = {0};

	if (!has_operation(info, "replace"))
		counts = revert_rows(table, snapshot, plan_commit(relation, snapshot, info));
	if (counts.conflicts > 0)
		throw_cannot_revert(relation, id,
							psprintf("Later commits have changed " INT64_FORMAT " of its rows.",
									 counts.conflicts),
							"Find those commits with lake.changes(), and revert them first.");
	if (counts.restored > 0)
		history_check_new_columns(relation, snapshot->parent_id, true);
	if (counts.removed + counts.restored > 0)
		(void) pending_end_log(table, relation, NULL, NULL);
	else
		ereport(NOTICE, errmsg("snapshot changed no rows, so there is nothing to revert"));
	if (counts.restored > 0)
		restore_generated_columns(relation, relation->branch);
	return counts;
}

/* Unlike a rollback, this can be rebased, so it does not lock the table. */
Datum
lakefdw_revert_snapshot(PG_FUNCTION_ARGS)
{
	LakeRelation *relation = change_open_branch(fcinfo, "lake.revert_snapshot()", CHANGE_AS_WRITER);
	int64		id = PG_GETARG_INT64(1);
	RevertCounts counts;

	if (lake_wap_id[0] != '\0')
		throw_cannot_revert(relation, id, "A revert cannot be staged.",
							"Reset \"lakefdw.wap_id\", and use a branch instead.");
	inspect_check_snapshot(relation, id);
	counts = revert(relation, id);
	return change_result(fcinfo, (int64[]) {id, counts.removed, counts.restored}, 3);
}

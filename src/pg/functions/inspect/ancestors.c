/*
 * lake.ancestors_of() and lake.preview_rollback(), which both follow a
 * snapshot's chain of parents.
 */
#include "postgres.h"

#include "funcapi.h"
#include "miscadmin.h"
#include "utils/tuplestore.h"

#include "base/sort.h"
#include "pg/functions/arguments.h"
#include "pg/relation/relation.h"
#include "pg/util/runtime_pg.h"
#include "table/format.h"
#include "table/graph/history_tree.h"
#include "table/history.h"

PG_FUNCTION_INFO_V1(lakefdw_ancestors_of);
PG_FUNCTION_INFO_V1(lakefdw_preview_rollback);

/* List a snapshot, by default the current one, and its ancestors. */
Datum
lakefdw_ancestors_of(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *result = (ReturnSetInfo *) fcinfo->resultinfo;
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	LakeRelation *relation;
	const SnapshotIndex *index;
	const SnapshotInfo *const *lineage;
	int64		head;
	size_t		count;
	LakeErrorContext error_context;

	relation = inspect_open(fcinfo, INSPECT_ANY_COLUMN);
	InitMaterializedSRF(fcinfo, 0);
	lake_context_push(&error_context, "reading the history of", relation->name);
	index = view_index(arena, relation_history(relation, WHOLE_HISTORY));
	head = inspect_version_or(fcinfo, relation, inspect_current_id(relation->table));
	lineage = snapshot_index_lineage(arena, index, head, &count);
	for (size_t i = 0; i < count; i++)
	{
		Datum		values[2];
		bool		nulls[2] = {false, false};

		CHECK_FOR_INTERRUPTS();
		values[0] = Int64GetDatum(lineage[i]->id);
		nulls[1] = lineage[i]->timestamp_ms == LAKE_UNKNOWN_TIME;
		values[1] = nulls[1] ? 0 : inspect_snapshot_time(lineage[i]->timestamp_ms, lineage[i]->id);
		tuplestore_putvalues(result->setResult, result->setDesc, values,
							 nulls);
	}
	lake_context_pop(&error_context);
	return (Datum) 0;
}

/* ---- lake.preview_rollback() ---- */

enum
{
	PREVIEW_SNAPSHOT_ID,
	PREVIEW_COMMITTED_AT,
	PREVIEW_OPERATION,
	PREVIEW_FILES_ADDED,
	PREVIEW_FILES_REMOVED,
	PREVIEW_ROWS_ADDED,
	PREVIEW_ROWS_REMOVED,
	PREVIEW_COLUMNS
};

/* A snapshot that a rollback would undo */
typedef struct Undone
{
	const SnapshotInfo *info;
	const char *operation;
	ChangeCounts counts;
} Undone;

static int
compare_undone(const void *a, const void *b)
{
	int64		left = (*(const Undone *const *) a)->info->id;
	int64		right = (*(const Undone *const *) b)->info->id;

	return (left > right) - (left < right);
}

/* Fills in the operations and counts, in one pass over all snapshots. */
static void
read_summaries(const HistoryView *view, Undone *undone, size_t count)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	LakeArena  *snapshot_arena = lake_arena_create(arena, "snapshot");
	SnapshotIterator *iterator = view_snapshots(arena, view);
	const SnapshotInfo *info;
	Undone	  **by_id = lake_alloc_array(arena, count + 1, sizeof *by_id);

	for (size_t i = 0; i < count; i++)
		by_id[i] = &undone[i];
	lake_sort(by_id, count, sizeof *by_id, compare_undone);
	while (count > 0 && (info = snapshot_iterator_next(iterator, snapshot_arena)) != NULL)
	{
		Undone		wanted = {.info = info};
		Undone	   *key = &wanted;
		Undone	  **found = bsearch(&key, by_id, count, sizeof *by_id,
									compare_undone);

		if (found != NULL)
		{
			(*found)->operation = info->operation == NULL ? NULL :
				lake_strdup(arena, info->operation);
			snapshot_count_changes(info, &(*found)->counts);
		}
		lake_arena_reset(snapshot_arena);
	}
	lake_arena_destroy(snapshot_arena);
}

static void
set_count(Datum *value, bool *is_null, int64 count)
{
	*is_null = count == COUNT_UNKNOWN;
	*value = Int64GetDatum(count);
}

/* Adds a result row of lake.preview_rollback(). */
static void
put_undone(ReturnSetInfo *result, const Undone *undone)
{
	const ChangeCounts *counts = &undone->counts;
	Datum		values[PREVIEW_COLUMNS] = {0};
	bool		nulls[PREVIEW_COLUMNS] = {false};

	values[PREVIEW_SNAPSHOT_ID] = Int64GetDatum(undone->info->id);
	nulls[PREVIEW_COMMITTED_AT] = undone->info->timestamp_ms == LAKE_UNKNOWN_TIME;
	values[PREVIEW_COMMITTED_AT] = nulls[PREVIEW_COMMITTED_AT] ? 0 :
		inspect_snapshot_time(undone->info->timestamp_ms, undone->info->id);
	nulls[PREVIEW_OPERATION] = undone->operation == NULL;
	if (undone->operation != NULL)
		values[PREVIEW_OPERATION] = inspect_text(undone->operation);
	set_count(&values[PREVIEW_FILES_ADDED], &nulls[PREVIEW_FILES_ADDED],
			  counts->files_added);
	set_count(&values[PREVIEW_FILES_REMOVED], &nulls[PREVIEW_FILES_REMOVED],
			  counts->files_removed);
	set_count(&values[PREVIEW_ROWS_ADDED], &nulls[PREVIEW_ROWS_ADDED],
			  counts->rows_added);
	set_count(&values[PREVIEW_ROWS_REMOVED], &nulls[PREVIEW_ROWS_REMOVED],
			  counts->rows_removed);
	tuplestore_putvalues(result->setResult, result->setDesc, values, nulls);
}

/* Counts the snapshots newer than target, which must be in the lineage. */
static size_t
count_undone(const LakeTable *table, const SnapshotInfo *const *lineage,
			 size_t count, int64 target)
{
	for (size_t i = 0; i < count; i++)
	{
		if (lineage[i]->id == target)
			return i;
	}
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot roll back to snapshot " INT64_FORMAT ", which is not an ancestor of the current one",
				   target),
			table->current_snapshot == NULL ? 0 :
			errdetail("The current snapshot is " INT64_FORMAT ".",
					  table->current_snapshot->id),
			errhint("Use lake.set_current_snapshot() to switch to an arbitrary snapshot."));
}

/* List the snapshots that a rollback would undo, newest first. */
Datum
lakefdw_preview_rollback(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *result = (ReturnSetInfo *) fcinfo->resultinfo;
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	LakeRelation *relation;
	const SnapshotIndex *index;
	const SnapshotInfo *const *lineage;
	HistoryPeriod period = WHOLE_HISTORY;
	const HistoryView *view;
	Undone	   *undone;
	int64		target;
	size_t		count;
	LakeErrorContext error_context;

	relation = inspect_open(fcinfo, INSPECT_ANY_COLUMN);
	InitMaterializedSRF(fcinfo, 0);
	lake_context_push(&error_context, "reading the history of", relation->name);
	target = inspect_rollback_target(fcinfo, relation);
	if (target != -1)
		period.since_ms = relation_period(relation, target, -1).since_ms;
	view = relation_history(relation, period);
	index = view_index(arena, view);
	lineage = snapshot_index_lineage(arena, index,
									 inspect_current_id(relation->table),
									 &count);
	if (target != -1)
		count = count_undone(relation->table, lineage, count, target);
	undone = lake_alloc_array(arena, count + 1, sizeof *undone);
	for (size_t i = 0; i < count; i++)
		undone[i].info = lineage[i];
	read_summaries(view, undone, count);
	for (size_t i = 0; i < count; i++)
	{
		CHECK_FOR_INTERRUPTS();
		put_undone(result, &undone[i]);
	}
	lake_context_pop(&error_context);
	return (Datum) 0;
}

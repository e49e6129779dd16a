/*
 * SQL functions that cherry-pick, publish and merge.  pick.c does the work.
 *
 * The first two extend Iceberg's Spark procedures of the same names.
 */
#include "postgres.h"

#include "utils/builtins.h"
#include "utils/memutils.h"

#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/history/cherrypick/pick.h"
#include "pg/history/common/restore_rows.h"
#include "pg/history/common/restored_ids.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/runtime_pg.h"

PG_FUNCTION_INFO_V1(lakefdw_cherrypick_snapshot);
PG_FUNCTION_INFO_V1(lakefdw_publish_changes);
PG_FUNCTION_INFO_V1(lakefdw_merge_branch);

/* Returns the argument "force", where NULL means false. */
static bool
get_force(FunctionCallInfo fcinfo, int argument)
{
	return !PG_ARGISNULL(argument) && PG_GETARG_BOOL(argument);
}

/* ---- cherry-pick ---- */

/* Cherry-picks the selected commits to main, and returns the function's result row. */
static Datum
cherrypick(FunctionCallInfo fcinfo, const LakeRelation *relation, CommitSelection selection,
		   ConflictAction action)
{
	SelectedCommits selected = selection_for_pick(&selection, relation);
	TableOutcome outcome = outcome_unchanged(relation);
	Pick		pick;

	if (selected.runs.count == 0)
	{
		selection_report_empty(&selection, &selected,
							   psprintf("a rolled-back line of table \"%s\"", relation->name));
		return outcome_row(fcinfo, &outcome);
	}
	pick = pick_of_runs(relation, selection, selected.runs);
	pick.action = action;
	pick.is_forced = get_force(fcinfo, 2);
	outcome = pick_apply(&pick);
	sequences_cover_rows(relation->relid, outcome.previous_id);
	return outcome_row(fcinfo, &outcome);
}

/* lake.cherrypick_snapshot(): applies the changes of the selected commits to main. */
Datum
lakefdw_cherrypick_snapshot(PG_FUNCTION_ARGS)
{
	LakeRelation *relation = change_open_ref(fcinfo, "lake.cherrypick_snapshot()",
											 CHANGE_AS_WRITER);

	restore_require_chain(relation, "lake.cherrypick_snapshot()");
	return cherrypick(fcinfo, relation, selection_from_arguments(fcinfo, relation, NULL),
					  restore_conflict_action(fcinfo, 4, RESOLVE_OVERWRITE));
}

/* Was a snapshot staged under this write-audit-publish ID? */
static bool
has_wap_id(const SnapshotInfo *info, const char *wap_id)
{
	const char *value = snapshot_summary_value(info, "wap.id");

	return value != NULL && strcmp(value, wap_id) == 0;
}

/*
 * Searches "file", the table's metadata or one of its history segments, for the snapshot with a
 * wap.id.  "found" is the result for the files searched before, or -1, and is returned if this one
 * has none.  Raises an error if there are several.
 */
static int64
find_staged(const LakeRelation *relation, const LakeTable *file, const char *wap_id, int64 found)
{
	LakeArena  *arena = lake_arena_create(lake_current_arena(), "lake snapshot");
	SnapshotIterator *iterator = table_snapshots(lake_current_arena(), file, relation->store);
	const SnapshotInfo *info;

	for (; (info = snapshot_iterator_next(iterator, arena)) != NULL; lake_arena_reset(arena))
	{
		if (!has_wap_id(info, wap_id))
			continue;
		if (found != -1 && found != info->id)
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("lake table \"%s\" has several snapshots with wap.id \"%s\"",
						   change_table_name(relation), name_from_lake(wap_id)),
					errdetail("Two of them are " INT64_FORMAT " and " INT64_FORMAT ".",
							  found, (int64) info->id),
					errhint("Only one of them can be published. Choose it with "
							"lake.cherrypick_snapshot()."));
		found = info->id;
	}
	lake_arena_destroy(arena);
	return found;
}

/* lake.publish_changes(): cherry-picks the one snapshot staged under a write-audit-publish ID. */
Datum
lakefdw_publish_changes(PG_FUNCTION_ARGS)
{
	LakeRelation *relation = change_open_ref(fcinfo, "lake.publish_changes()",
											 CHANGE_AS_WRITER);
	const LakeTable *table = relation->table;
	const char *wap_id = name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(1)));
	LakeArena  *holder = lake_arena_create(lake_current_arena(), "lake history segment");
	SegmentList segments;
	int64		snapshot_id = -1;
	CommitSelection selection = {0};

	restore_require_chain(relation, "lake.publish_changes()");

	/*
	 * Search the history segments too.  A staged snapshot can have been on
	 * main, and been rolled back since.
	 */
	segments = table_segments(lake_current_arena(), table, relation->store, PG_INT64_MIN);
	for (size_t i = 0; i < segments.count; i++)
	{
		const HistorySegment *segment = &segments.items[i];

		if (segment->count == 0 || (segment->flags & SEGMENT_HAS_WAP_IDS) == 0)
			continue;
		snapshot_id = find_staged(relation, segment_open(holder, table, relation->store, segment),
								  wap_id, snapshot_id);
		lake_arena_reset(holder);
	}
	snapshot_id = find_staged(relation, table, wap_id, snapshot_id);
	if (snapshot_id == -1)
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_OBJECT),
				errmsg("lake table \"%s\" has no snapshot with wap.id \"%s\"",
					   change_table_name(relation), name_from_lake(wap_id)));
	selection.ids = (CommitRange) {snapshot_id, snapshot_id};
	return cherrypick(fcinfo, relation, selection,
					  restore_conflict_action(fcinfo, 3, RESOLVE_OVERWRITE));
}

/* ---- merge ---- */

/*
 * Moves the merged branch to the result of the merge.  That becomes the common ancestor, so a later
 * merge sees only newer changes.
 */
static void
move_merged_branch(const Pick *pick, int64 result_id)
{
	const LakeRelation *head = history_open_in_query(pick->head->relid, InvalidOid);
	HistoryChange change = {
		.kind = HISTORY_MOVE_BRANCH,
		.ref = pick->branch,
		.snapshot_id = result_id,
		.seen_id = pick->source_id
	};

	/* The rows of main have been validated if the foreign table shows main. */
	if (strcmp(pick->into, "main") == 0 && head->options->selector.kind == LAKE_SELECT_CURRENT)
		(void) history_change_add(head, &change, NULL);
	else
		(void) restore_change_add(head, &change);
}

/* lake.merge_branch(): applies a branch's changes to another, and moves both to the result. */
Datum
lakefdw_merge_branch(PG_FUNCTION_ARGS)
{
	LakeRelation *relation = change_open_ref(fcinfo, "lake.merge_branch()", CHANGE_AS_WRITER);
	Pick		pick;
	TableOutcome result;

	arguments_require(fcinfo, 3);
	require_iceberg(fcinfo, relation->table->format);
	pick = pick_of_branch(relation, name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(1))),
						  name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(2))));
	pick.action = restore_conflict_action(fcinfo, 3, RESOLVE_OVERWRITE);
	pick.is_forced = get_force(fcinfo, 4);
	result = pick_apply(&pick);
	if (result.current_id != pick.source_id)
		move_merged_branch(&pick, result.current_id);
	sequences_cover_rows(relation->relid, result.previous_id);
	return outcome_row(fcinfo, &result);
}

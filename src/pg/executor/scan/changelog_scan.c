/*
 * Parts of a changelog as units of a scan.
 *
 * The parts of one snapshot come one after the other: its files are planned for
 * the first, and compared for the first that needs it, and kept for the others.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/memutils.h"

#include "compute/predicate.h"
#include "data/read/task_difference.h"
#include "pg/executor/scan/changelog_match.h"
#include "pg/executor/scan/changelog_scan.h"
#include "pg/executor/scan/scan_state.h"
#include "pg/pushdown/changelog_part.h"
#include "pg/relation/relation.h"
#include "pg/relation/relation_reader.h"
#include "pg/util/runtime_pg.h"
#include "table/format.h"
#include "table/history.h"
#include "types/type.h"

/* of a scan that reads changes */
struct ChangelogScan
{
	ChangePart *part;			/* NULL: none yet */
	MemoryContext part_context;

	/* of the snapshots that the last part was of */
	MemoryContext step_context;
	bool		has_step;
	int64		before_id;
	int64		after_id;
	const ChangePlan *plan;
	ChangeMatching matching;
	bool		is_matched;
	TaskDifference *difference; /* NULL until a file needs it */
	int			next_source;

	ChangelogCounters counters;
};

ChangelogScan *
changelog_scan_create(MemoryContext context)
{
	ChangelogScan *changes = MemoryContextAllocZero(context, sizeof *changes);

	changes->part_context = AllocSetContextCreate(context, "lake change part",
												  ALLOCSET_SMALL_SIZES);
	changes->step_context = AllocSetContextCreate(context, "lake changes",
												  ALLOCSET_DEFAULT_SIZES);
	return changes;
}

const ChangelogCounters *
changelog_scan_counters(const ChangelogScan *changes)
{
	return &changes->counters;
}

void
changelog_scan_set_part(ChangelogScan *changes, Datum value, bool is_null,
						LakeSelector *selector)
{
	MemoryContext old_context;

	if (is_null)
		elog(ERROR, "a part of lake.changes is NULL");
	MemoryContextReset(changes->part_context);
	old_context = MemoryContextSwitchTo(changes->part_context);
	changes->part = (ChangePart *) DatumGetByteaPCopy(value);
	MemoryContextSwitchTo(old_context);
	changes->next_source = 0;
	memset(selector, 0, sizeof *selector);
	selector->kind = LAKE_SELECT_SNAPSHOT;
	selector->snapshot_id = changes->part->version_id;
}

void
changelog_scan_forget(ChangelogScan *changes)
{
	changes->has_step = false;
	changes->plan = NULL;
	changes->difference = NULL;
	MemoryContextReset(changes->step_context);
}

void
changelog_scan_rewind(ChangelogScan *changes)
{
	changes->next_source = 0;
}

/* ---- the predicate of rows that are compared ---- */

/* may rows be left out by the column's value before they are compared? */
static bool
decides_alike(const ChangePart *part, int32 field_id)
{
	if (part->identifier_count == 0)
		return field_id <= LAKE_MAX_USER_FIELD_ID;
	for (int i = 0; i < part->identifier_count; i++)
	{
		if (part->identifiers[i] == field_id)
			return true;
	}
	return false;
}

static bool
is_comparable(const ChangePart *part, const Predicate *predicate)
{
	for (int i = 0; i < predicate->child_count; i++)
	{
		if (!is_comparable(part, predicate->children[i]))
			return false;
	}
	return predicate->op < PREDICATE_IS_NULL ||
		decides_alike(part, predicate->field_id);
}

/*
 * What of the scan's predicate says the same of rows that are to find each
 * other: equal ones, or those of one identifier.  Where a row is in its file
 * says nothing of its equal.
 */
static const Predicate *
comparable_predicate(const ChangePart *part, const Predicate *predicate)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	Predicate **terms;
	int			count = 0;

	if (predicate == NULL || is_comparable(part, predicate))
		return predicate;
	if (predicate->op != PREDICATE_AND)
		return NULL;
	terms = palloc(sizeof *terms * predicate->child_count);
	for (int i = 0; i < predicate->child_count; i++)
	{
		if (is_comparable(part, predicate->children[i]))
			terms[count++] = predicate->children[i];
	}
	if (count == 0)
		return NULL;
	return predicate_normalize(arena, predicate_combine(arena, PREDICATE_AND,
														terms, count));
}

/* ---- snapshots ---- */

/* NULL: the empty table */
static const LakeSnapshot *
find_snapshot(const LakeRelation *relation, int64 id)
{
	const LakeSnapshot *snapshot;

	if (id == -1)
		return NULL;
	snapshot = table_find_snapshot(lake_arena_of(CurrentMemoryContext),
									 relation->table,
									 relation->store, id);
	if (snapshot == NULL)
		elog(ERROR, "snapshot " INT64_FORMAT " of a changelog is gone", id);
	return snapshot;
}

static void
begin_step(LakeScan *scan)
{
	ChangelogScan *changes = scan->changes;
	const ChangePart *part = changes->part;
	LakeRelation *relation = scan->relation;
	uint64		bytes_before = relation->store->bytes_read;
	ChangeMatching *matching = &changes->matching;
	MemoryContext old_context;

	changelog_scan_forget(changes);
	old_context = MemoryContextSwitchTo(changes->step_context);
	memset(matching, 0, sizeof *matching);
	matching->relation = relation;
	matching->context = changes->step_context;
	matching->predicate = comparable_predicate(part, scan->predicate);
	changes->plan =
		table_plan_changes(lake_arena_of(CurrentMemoryContext),
							 relation->table, relation->store,
							 find_snapshot(relation, part->before_id),
							 find_snapshot(relation, part->after_id),
							 matching->predicate);
	matching->source_count = changes->plan->file_count;
	matching->sources = palloc0(sizeof *matching->sources *
								(matching->source_count + 1));
	for (int i = 0; i < matching->source_count; i++)
		matching->sources[i].file = &changes->plan->files[i];
	MemoryContextSwitchTo(old_context);
	scan->plan_bytes += relation->store->bytes_read - bytes_before;
	changes->counters.files += changes->plan->file_count;
	changes->before_id = part->before_id;
	changes->after_id = part->after_id;
	changes->is_matched = false;
	changes->has_step = true;
}

/* only rows that went and came at the same time can be equal */
static bool
must_match(const ChangePlan *plan)
{
	return plan->added_count > 0 && plan->added_count < plan->file_count;
}

static void
match_rows(ChangelogScan *changes)
{
	MemoryContext old_context = MemoryContextSwitchTo(changes->step_context);
	ChangeMatching *matching = &changes->matching;

	matching->identifier_count = changes->part->identifier_count;
	matching->identifiers = changes->part->identifiers;
	changelog_match(matching);
	changes->counters.rows_compared += matching->rows;
	changes->is_matched = true;
	MemoryContextSwitchTo(old_context);
}

/* ---- units ---- */

static bool
is_added_kind(int32 kind)
{
	return kind == CHANGE_INSERT || kind == CHANGE_UPDATE_AFTER;
}

bool
changelog_scan_next_split(LakeScan *scan, ScanSplit *unit)
{
	ChangelogScan *changes = scan->changes;
	const ChangePart *part = changes->part;
	bool		is_update = part->kind == CHANGE_UPDATE_BEFORE ||
		part->kind == CHANGE_UPDATE_AFTER;

	if (!changes->has_step || changes->before_id != part->before_id ||
		changes->after_id != part->after_id)
		begin_step(scan);
	if (must_match(changes->plan) && !changes->is_matched)
		match_rows(changes);
	unit->from = 0;
	unit->to = PG_INT64_MAX;
	while (changes->next_source < changes->plan->file_count)
	{
		const ChangeSource *source =
			&changes->matching.sources[changes->next_source++];

		unit->task = source->file->task;
		unit->other = changes->is_matched ? NULL : source->file->other;
		unit->selected = is_update ? source->updated : source->single;
		if (source->file->is_added == is_added_kind(part->kind) &&
			(changes->is_matched ? unit->selected != NULL : !is_update))
			return true;
	}
	return false;
}

void
changelog_scan_restrict(LakeScan *scan, const ScanSplit *unit)
{
	ChangelogScan *changes = scan->changes;

	if (changes->difference == NULL)
		changes->difference =
			scan_difference_create(lake_arena_of(changes->step_context),
								   scan->relation);
	task_difference_apply(changes->difference, scan->reader, unit->task,
						  unit->other);
}

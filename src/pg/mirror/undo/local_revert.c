/*
 * Undoing the selected transactions in the rows of ordinary tables.
 *
 * Each row that they have changed is locked, and walked back through its history.  Each run of
 * selected transactions is a step of the merge that lake tables use too
 * (history/merge/row_merge.c).  The merge starts from the latest version of the row, so a change
 * that commits meanwhile is kept.
 *
 * Nothing is written until all tables are planned and all conflicts are known.  Then come the
 * deletions, the updates and the insertions, in that order, so that a unique value is free when it
 * is needed.  Foreign keys are checked last.
 */
#include "postgres.h"

#include "access/xact.h"
#include "commands/trigger.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "port/pg_bswap.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/tuplestore.h"

#include "data/sort/record_sorter.h"
#include "pg/history/merge/row_merge.h"
#include "pg/mirror/cold/pending_check.h"
#include "pg/mirror/undo/later_references.h"
#include "pg/mirror/undo/local_revert.h"
#include "pg/mirror/undo/row_walk.h"
#include "pg/testing/injection_point.h"
#include "pg/util/audit.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "types/value.h"

typedef enum Phase
{
	PHASE_DELETE,
	PHASE_UPDATE,
	PHASE_INSERT
} Phase;

/* The key of a planned change in a sorter.  The payload has the cells of its columns. */
typedef struct [[gnu::packed]] ChangeKey
{
	uint8		phase;
	int32		table;			/* index into LocalUndo.tables */
	Oid			leaf;
	uint32		block;			/* big-endian, like the offset */
	uint16		offset;
} ChangeKey;

typedef struct Revert
{
	LocalUndo  *undo;
	ConflictAction action;
	EState	   *estate;
	RevertTarget **targets;		/* for each of undo->tables */
	RecordSorter *changes;
	PlannedRows *planned;
	Oid			listed;			/* the table whose conflicts are listed */
	ReturnSetInfo *result;		/* for those */
} Revert;

/* The planning of one table */
typedef struct TablePlan
{
	RowWalker	walker;
	RowMerge	merge;
	Revert	   *revert;
	LocalTable *table;
	int			index;			/* of the table */
	Bitmapset  *referring;		/* see referring_columns() */

	/* The state of one key */
	StoredRow	place;
	bool		is_in_run;		/* of selected transactions? */
	Oid			attached;		/* see RowStep; of the earliest of those */
	const RowVersion *after_run;
	const RowVersion *later;	/* before the previous run, or at present */
} TablePlan;

#define PLAN_OF_MERGE(row) ((TablePlan *) ((char *) (row) - offsetof(TablePlan, merge)))

/* ---- the merge ---- */

static void
list_conflict(const Revert *revert, LocalTable *table, const LakeBytes *const versions[3])
{
	Datum		values[3];
	bool		nulls[3];

	table->outcome.conflicts++;
	if (table->history->relid != revert->listed)
		return;
	for (int i = 0; i < 3; i++)
	{
		NullableDatum row = source_history_value(table->history, versions[i]);

		values[i] = row.value;
		nulls[i] = row.isnull;
	}
	tuplestore_putvalues(revert->result->setResult, revert->result->setDesc, values, nulls);
}

static const LakeBytes *
cells_of(const RowVersion *version)
{
	return version == NULL ? NULL : version->cells;
}

static void
note_conflict(RowMerge *row, const RowVersion *old, const RowVersion *new)
{
	const LakeBytes *versions[] = {cells_of(old), cells_of(row->current), cells_of(new)};

	list_conflict(PLAN_OF_MERGE(row)->revert, PLAN_OF_MERGE(row)->table, versions);
}

static bool
cells_equal(const RowMerge *row, int column, LakeBytes a, LakeBytes b)
{
	return value_compare_bytes(a, b) == 0;
}

/* Every other change has touched the row, unless it has been reverted.  Then the values decide. */
static bool
is_written(const RowMerge *row, bool is_same)
{
	return is_same;
}

/* Returns a copy of a row as a version, or NULL for NULL.  Its empty cells are missing. */
static const RowVersion *
make_version(const SourceHistory *history, const LakeBytes *cells)
{
	RowVersion *version = cells == NULL ? NULL : palloc0(sizeof *version);
	Bitmapset  *missing = NULL;

	if (version == NULL)
		return NULL;
	version->cells = source_history_copy(history, cells);
	for (int i = 0; i < history->desc->natts; i++)
		missing = cells[i].len == 0 ? bms_add_member(missing, i) : missing;
	version->missing = missing;
	return version;
}

/* ---- planning ---- */

/* Locks a row, and returns its latest version.  That is NULL if its key is no longer there. */
static const LakeBytes *
lock_latest(TablePlan *plan, const CurrentRow *row, const LakeBytes *seen)
{
	RevertTarget *target = plan->revert->targets[plan->index];
	const KeptHistory *kept = plan->table->history->kept;
	const LakeBytes *latest;

	if (!OidIsValid(row->leaf) || !revert_target_lock(target, &plan->place))
		return NULL;
	if (!row->is_cold && memcmp(&plan->place.tid, &row->tid, sizeof row->tid) == 0)
		return seen;
	latest = revert_target_read(target, plan->place);
	for (int i = 0; i < kept->key_count; i++)
	{
		if (value_compare_bytes(latest[kept->key[i] - 1], seen[kept->key[i] - 1]) != 0)
			return NULL;
	}
	return latest;
}

/* Implements RowWalker.begin. */
static void
begin_key(RowWalker *walker, const CurrentRow *row, const LakeBytes *cells)
{
	TablePlan  *plan = (TablePlan *) walker;
	const SourceHistory *history = plan->table->history;
	const LakeBytes *latest = cells;

	plan->place = (StoredRow) {row->leaf, row->tid};
	plan->is_in_run = false;
	plan->attached = InvalidOid;
	if (cells != NULL && !plan->revert->undo->is_listing)
		latest = lock_latest(plan, row, cells);
	plan->later = make_version(history, latest);
	row_merge_begin(&plan->merge, plan->later);
	if (latest != cells && (latest == NULL || !source_history_equal(history, latest, cells)))
		row_merge_rewrite(&plan->merge, cells, latest);
}

/* Merges a run of selected transactions, if there is one, given the row before it. */
static void
end_run(TablePlan *plan, const LakeBytes *before)
{
	const SourceHistory *history = plan->table->history;

	if (!plan->is_in_run)
		return;

	/* Reverts and their targets count as far as they have not canceled out. */
	if (plan->after_run != NULL && plan->later != NULL &&
		!source_history_equal(history, plan->after_run->cells, plan->later->cells))
		row_merge_rewrite(&plan->merge, plan->after_run->cells, plan->later->cells);
	plan->later = make_version(history, before);
	row_merge_step(&plan->merge, plan->after_run, plan->later);
	plan->is_in_run = false;
}

/* Is a transaction to be undone in the table of the TablePlan arg? */
static bool
is_selected(int64 xid, void *arg)
{
	const TablePlan *plan = arg;
	const KnownTransaction *known = undo_set_find(plan->table, xid);

	return plan->revert->undo->is_rollback || (known != NULL && known->is_selected);
}

/* Implements RowWalker.step. */
static void
take_step(RowWalker *walker, const RowStep *step)
{
	TablePlan  *plan = (TablePlan *) walker;
	const KnownTransaction *known;

	if (is_selected(step->xid, plan))
	{
		if (!plan->is_in_run)
			plan->after_run = make_version(plan->table->history, step->after);
		plan->is_in_run = true;
		plan->attached = step->attached;
		return;
	}
	end_run(plan, step->after);
	known = undo_set_find(plan->table, step->xid);
	if (known == NULL || (!known->is_reverted && !known->is_revert))
		row_merge_rewrite(&plan->merge, step->before, step->after);
}

static void
add_change(RecordSorter *sorter, Phase phase, int table, StoredRow place, LakeBytes cells)
{
	ChangeKey	key = {phase, table};

	if (phase != PHASE_INSERT)
	{
		key.leaf = place.leaf;
		key.block = pg_hton32(ItemPointerGetBlockNumberNoCheck(&place.tid));
		key.offset = pg_hton16(place.tid.ip_posid);
	}
	record_sorter_add(sorter, (LakeBytes) {(const uint8 *) &key, sizeof key}, cells);
}

/* Returns the cells of the merged row that must be written, as pairs with their columns. */
static LakeBytes
changed_cells(const TablePlan *plan)
{
	const RowMerge *row = &plan->merge;
	LakeBuffer	changed = log_buffer();

	for (int i = 0; i < row->column_count; i++)
	{
		if (row->cells[i].len == 0 || bms_is_member(i, row->ignored) ||
			(row->current != NULL && cells_equal(row, i, row->cells[i], row->current->cells[i])))
			continue;
		cell_append_column(&changed, i + 1, row->cells[i]);
		if (OidIsValid(plan->place.leaf) && bms_is_member(i + 1, plan->referring))
			planned_rows_add(plan->revert->planned, plan->table->history->relid, plan->place,
							 i + 1);
	}
	return buffer_bytes(&changed);
}

/*
 * Raises 55000 if the row has come with a table that is still a partition.  It was in that table
 * before, and DDL is not undone.
 */
static void
check_attached(const TablePlan *plan)
{
	for (Oid table = plan->attached; OidIsValid(table); table = relation_partition_parent(table))
	{
		if (table == plan->table->history->relid)
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("cannot undo ATTACH PARTITION of table \"%s\"",
						   get_rel_name(plan->attached)),
					errdetail("That would lose the rows that the table had before."),
					errhint("Detach the partition first."));
	}
}

/* Implements RowWalker.end: plans the change from the current row to the merged one. */
static void
end_key(RowWalker *walker, const LakeBytes *cells)
{
	TablePlan  *plan = (TablePlan *) walker;
	const RowMerge *row = &plan->merge;
	TableOutcome *outcome = &plan->table->outcome;
	LakeBytes	changed = {null_cell.data, 0};

	end_run(plan, cells);
	row_merge_end(&plan->merge);
	if (row->origin == NULL && !plan->revert->undo->is_listing)
		check_attached(plan);
	if (row->current == NULL)
		plan->place.leaf = InvalidOid;
	if (row->origin != NULL)
		changed = changed_cells(plan);
	if (row->origin != NULL ? changed.len == 0 : row->current == NULL)
		return;
	outcome->added += row->origin != NULL;
	outcome->removed += row->current != NULL;
	outcome->combined += row->is_combined;
	if (row->origin == NULL && OidIsValid(plan->place.leaf))
		planned_rows_add(plan->revert->planned, outcome->relid, plan->place, 0);
	if (!plan->revert->undo->is_listing)
		add_change(plan->revert->changes,
				   row->origin == NULL ? PHASE_DELETE :
				   row->current == NULL ? PHASE_INSERT : PHASE_UPDATE,
				   plan->index, plan->place, changed);
}

static void
plan_table(Revert *revert, LocalTable *table, int index)
{
	static const RowMergeOps ops = {cells_equal, note_conflict, is_written};
	SourceHistory *history = table->history;
	TablePlan	plan = {
		{!revert->undo->is_listing, begin_key, take_step, end_key},
		{&ops, revert->action, true, history->desc->natts, history->desc->natts},
		revert, table, index, referring_columns(history->relid)
	};
	Bitmapset  *ignored = bms_copy(history->absent);

	for (int i = 0; i < history->desc->natts; i++)
		ignored = TupleDescAttr(history->desc, i)->attgenerated ?
			bms_add_member(ignored, i) : ignored;
	plan.merge.ignored = ignored;
	plan.merge.cells = palloc0_array(LakeBytes, history->desc->natts + 1);

	/* The snapshot is newer than that of the selection. */
	source_history_begin(history, table->filter.after);
	row_walk(history, table->filter, row_keys_collect(history, &table->filter, is_selected, &plan),
			 &plan.walker);
}

/* Callback of planned_rows_keep_referenced(): counts a conflict.  arg is the Revert. */
static void
keep_row(Oid source, StoredRow place, void *arg)
{
	const Revert *revert = arg;

	foreach_ptr(LocalTable, table, revert->undo->tables)
	{
		const LakeBytes *cells = NULL;

		if (table->history->relid != source)
			continue;
		if (source == revert->listed)
			cells = revert_target_read(revert->targets[foreach_current_index(table)], place);
		table->outcome.removed--;
		list_conflict(revert, table, (const LakeBytes *[]) {cells, cells, NULL});
	}
}

static void
push_snapshot(const Revert *revert)
{
	if (!revert->undo->is_listing)
		CommandCounterIncrement();
	PushActiveSnapshot(revert->undo->is_listing ? GetActiveSnapshot() : GetTransactionSnapshot());
	if (!revert->undo->is_listing)
		revert->estate->es_snapshot = GetActiveSnapshot();
}

/* Opens and plans all tables.  "overwrite" cannot resolve a reference, which then is an error. */
static void
plan_tables(Revert *revert)
{
	revert->estate = CreateExecutorState();
	revert->targets = palloc_array(RevertTarget *, list_length(revert->undo->tables));
	revert->changes = record_sorter_create(lake_current_arena(), (Size) work_mem * 1024);
	revert->planned = planned_rows_create();
	push_snapshot(revert);
	injection_point("history-revert");
	foreach_ptr(LocalTable, table, revert->undo->tables)
	{
		int			index = foreach_current_index(table);

		revert->targets[index] = revert_target_open(table->history, revert->estate);
		if (table->selected_count > 0 || revert->undo->is_rollback)
			plan_table(revert, table, index);
	}
	PopActiveSnapshot();
	push_snapshot(revert);
	if (revert->action != RESOLVE_OVERWRITE)
		planned_rows_keep_referenced(revert->planned, keep_row, revert);
	PopActiveSnapshot();
}

static void
close_tables(Revert *revert)
{
	ExecResetTupleTable(revert->estate->es_tupleTable, false);
	ExecCloseResultRelations(revert->estate);
	for (int i = 0; i < list_length(revert->undo->tables); i++)
		revert_target_close(revert->targets[i]);
	FreeExecutorState(revert->estate);
	record_sorter_destroy(revert->changes);
}

/* ---- applying ---- */

/* Carries out one change.  An update that must wait becomes an insertion in "postponed". */
static void
apply_change(Revert *revert, ChangeKey key, LakeBytes payload, RecordSorter *postponed)
{
	const LocalTable *table = list_nth(revert->undo->tables, key.table);
	RevertTarget *target = revert->targets[key.table];
	int			count = table->history->desc->natts;
	LakeBytes  *cells = palloc0_array(LakeBytes, count);
	ByteCursor	cursor = log_cursor(payload);
	StoredRow	place = {key.leaf};

	ItemPointerSet(&place.tid, pg_ntoh32(key.block), pg_ntoh16(key.offset));
	cell_read_columns(&cursor, cells, count);
	if (key.phase == PHASE_INSERT)
		revert_target_insert(target, cells);
	else if (key.phase == PHASE_DELETE && planned_rows_deletes(revert->planned, place))
		revert_target_delete(target, place);
	else if (key.phase == PHASE_UPDATE && !revert_target_update(target, place, cells))
	{
		LakeBuffer	row = log_buffer();

		for (int i = 0; i < count; i++)
			cell_append_column(&row, i + 1, cells[i]);
		add_change(postponed, PHASE_INSERT, key.table, place, buffer_bytes(&row));
	}
}

static void
apply_sorted(Revert *revert, RecordSorter *changes, RecordSorter *postponed)
{
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext, "reverted row",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = CurrentMemoryContext;
	LakeBytes	sort_key;
	LakeBytes	payload;

	while (record_sorter_next(changes, &sort_key, &payload))
	{
		ChangeKey	key;

		CHECK_FOR_INTERRUPTS();
		memcpy(&key, sort_key.data, sizeof key);
		MemoryContextSwitchTo(scratch);
		apply_change(revert, key, payload, postponed);
		MemoryContextSwitchTo(caller);
		MemoryContextReset(scratch);
		ResetPerTupleExprContext(revert->estate);
	}
	MemoryContextDelete(scratch);
}

/* Makes the planned changes as one statement, at whose end the triggers check the final state. */
static void
apply_changes(Revert *revert)
{
	RecordSorter *postponed = record_sorter_create(lake_current_arena(), (Size) work_mem * 1024);
	uint64		batches_before = pending_check_count;

	push_snapshot(revert);
	revert->estate->es_output_cid = GetCurrentCommandId(true);
	AfterTriggerBeginQuery();
	apply_sorted(revert, revert->changes, postponed);
	apply_sorted(revert, postponed, NULL);
	record_sorter_destroy(postponed);
	AfterTriggerEndQuery(revert->estate);
	pending_check_run(batches_before);
	PopActiveSnapshot();
}

static void
check_conflicts(const LocalUndo *undo, const LocalTable *table)
{
	int64		count = table->outcome.conflicts;

	if (count > 0)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot revert the changes of table \"%s\"", table->history->name),
				errdetail_plural("Later transactions have changed or referred to %lld of the rows.",
								 "Later transactions have changed or referred to %lld of the rows.",
								 count, (long long) count),
				errhint("List them with SELECT * FROM lake.conflicts(NULL::%s, %s). Use on_conflict => 'skip' to keep those changes and repair the rest, or 'overwrite' to discard them, which can bring back deleted rows.",
						ddl_quoted_name(table->history->relid), undo->arguments));
}

/* Records the revert of a table, and describes it. */
static void
finish_table(const Revert *revert, LocalTable *table, const RevertTarget *target)
{
	int64		count = table->selected_count;
	bool		has_changed = table->outcome.added + table->outcome.removed > 0;

	/* Even without a change, since the transactions must not be undone here a second time. */
	if (has_changed || count > 0)
		undo_set_record(table);
	if (!has_changed)
	{
		table->outcome.detail = count > 0 ? "No row was changed." : NULL;
		return;
	}
	revert_target_cover_ids(target);
	table->outcome.detail = psprintf("Reverted " INT64_FORMAT " %s.", count,
									 count == 1 ? "transaction" : "transactions");
	if (revert->undo->is_rollback)
		table->outcome.conflicts = table->outcome.combined = 0;
}

List *
local_revert_apply(LocalUndo *undo, ConflictAction action)
{
	Revert		revert = {undo, action};
	List	   *outcomes = NIL;

	foreach_ptr(const LocalTable, table, undo->tables)
	{
		if (table->selected_count > 0)
			audit_access(table->history->relid, ACL_CHANGE_ROWS);
	}
	plan_tables(&revert);
	foreach_ptr(const LocalTable, table, undo->tables)
	{
		if (action == RESOLVE_ERROR)
			check_conflicts(undo, table);
	}
	apply_changes(&revert);
	foreach_ptr(LocalTable, table, undo->tables)
	{
		finish_table(&revert, table, revert.targets[foreach_current_index(table)]);
		outcomes = lappend(outcomes, &table->outcome);
	}
	close_tables(&revert);
	CommandCounterIncrement();
	return outcomes;
}

void
local_revert_list_conflicts(LocalUndo *undo, Oid source, ReturnSetInfo *result)
{
	Revert		revert = {undo, RESOLVE_SKIP, .listed = source, .result = result};

	plan_tables(&revert);
	close_tables(&revert);
}

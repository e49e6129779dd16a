/*
 * FDW callbacks for INSERT, COPY, UPDATE, DELETE and TRUNCATE.
 *
 * These record pending changes (see src/pg/pending), which are committed to
 * the lake table when the transaction commits.
 *
 * The executor leaves several tasks to an FDW that it performs itself for
 * heap tables: checking constraints, fetching the row for DELETE ...
 * RETURNING, and ensuring that a command modifies a row only once.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/sysattr.h"
#include "access/table.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "foreign/fdwapi.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "optimizer/appendinfo.h"
#include "optimizer/inherit.h"
#include "optimizer/optimizer.h"
#include "optimizer/pathnode.h"
#include "parser/parsetree.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "pg/catalog/registry.h"
#include "pg/config/selector.h"
#include "pg/datum/typemap.h"
#include "pg/executor/modify/inserter.h"
#include "pg/executor/modify/key_check.h"
#include "pg/executor/modify/modify.h"
#include "pg/executor/modify/plan_filter.h"
#include "pg/executor/modify/row_check.h"
#include "pg/executor/modify/update_rows.h"
#include "pg/executor/modify/upsert.h"
#include "pg/executor/scan/scan_state.h"
#include "pg/pending/open_relation.h"
#include "pg/pending/pending_files.h"
#include "pg/pending/pending_layout.h"
#include "pg/pending/pending_log.h"
#include "pg/pending/pending_table.h"
#include "pg/pending/spill.h"
#include "pg/pending/statement.h"
#include "pg/pending/statement_target.h"
#include "pg/pushdown/system_columns.h"
#include "pg/relation/relation.h"
#include "pg/relation/replica.h"
#include "pg/transaction/begin_write.h"
#include "pg/transaction/lock.h"
#include "pg/util/autocommit.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/changes.h"
#include "types/type.h"
#include "utils/datum.h"

/* Names of the row identity columns; the executor also uses "wholerow" */
#define TID_NAME	"ctid"
#define ROW_NAME	"wholerow"

/* ResultRelInfo.ri_FdwState */
typedef struct LakeModify
{
	LakeRelation *relation;
	ResultRelInfo *checked;		/* see checked_result() */
	PendingTable *table;
	Inserter   *inserter;		/* NULL unless inserting */
	ModifyTableState *insert_state; /* the inserting node */
	bool		updates_heap;	/* can that move rows from a heap partition? */
	RowUpdater *updater;		/* NULL unless updating */
	AttrNumber	tid_attribute;	/* ctid column in the subplan's output */
	AttrNumber	row_attribute;	/* whole-row column, if any */
	StatementTarget *target;	/* NULL if only inserting */
	Upsert	   *upsert;			/* NULL unless ON CONFLICT has a key to use */
	KeyCheck   *insert_check;	/* NULL unless inserted keys must be checked */
	KeyCheck   *update_check;	/* likewise, if has_new_keys is set */
	List	   *watched_key;	/* key columns that only a trigger can change */
	bool		has_new_keys;
	const List *merged;			/* the updated columns of all MERGE actions */
	const List *scanned;		/* see row_updater_scanned_columns() */
} LakeModify;

/* ---- planning ---- */

/*
 * The executor asks this of every target, including partitions that it goes on to prune.
 * A read-only partition must not prevent changes to its siblings, so it is left to
 * pending_begin(), which rejects it once a statement needs it.
 *
 * The option "ref" can name a branch or a tag; only the lake table knows which.
 */
int
lakeIsForeignRelUpdatable(Relation rel)
{
	const int	all = (1 << CMD_INSERT) | (1 << CMD_UPDATE) | (1 << CMD_DELETE);
	List	   *list;
	const char *version;
	LakeSelectorKind kind;
	LakeTableOptions options;

	if (rel->rd_rel->relispartition)
		return all;

	/* Do not parse the time, which can fail with this session's DateStyle. */
	list = GetForeignTable(RelationGetRelid(rel))->options;
	kind = selector_find_option(list, &version);
	if (kind == LAKE_SELECT_SNAPSHOT || kind == LAKE_SELECT_TIME)
		return 0;
	options_parse_table(list, &options);
	return registry_is_writable(&options) ? all : 0;
}

/* The executor would say only that the table does not allow the change. */
static void
check_updatable(Relation rel)
{
	if (lakeIsForeignRelUpdatable(rel) == 0)
		pending_reject_read_only(RelationGetRelid(rel));
}

void
lakeAddForeignUpdateTargets(PlannerInfo *root, Index rtindex,
							RangeTblEntry *target_rte,
							Relation target_relation)
{
	Var		   *var;

	/* A direct DELETE does not reach lakePlanForeignModify(). */
	check_updatable(target_relation);
	/* Reject the user's references to ctid before adding ours. */
	system_columns_check_target(root, target_relation);
	var = makeVar(rtindex, SelfItemPointerAttributeNumber, TIDOID, -1,
				  InvalidOid, 0);
	add_row_identity_var(root, var, rtindex, TID_NAME);
	if (root->parse->commandType != CMD_DELETE ||
		root->parse->returningList == NIL)
		return;
	var = makeVar(rtindex, InvalidAttrNumber, RECORDOID, -1, InvalidOid, 0);
	add_row_identity_var(root, var, rtindex, ROW_NAME);
}

/*
 * Returns the attribute numbers that an UPDATE assigns, including dependent
 * generated columns.  The executor of PostgreSQL 15 must not be asked for them
 * as early as BeginForeignModify.
 */
static List *
updated_columns(PlannerInfo *root, Index result_relation)
{
	PlannerInfo update = *root;
	Query		query = *root->parse;
	Bitmapset  *updated;
	List	   *attnums = NIL;
	int			member = -1;

	/* The function works for a MERGE too, but asserts that it has an UPDATE. */
	query.commandType = CMD_UPDATE;
	update.parse = &query;
	updated = get_rel_all_updated_cols(&update, find_base_rel(root, result_relation));
	while ((member = bms_next_member(updated, member)) >= 0)
		attnums = lappend_int(attnums,
							  member + FirstLowInvalidHeapAttributeNumber);
	return attnums;
}

List *
lakePlanForeignModify(PlannerInfo *root, ModifyTable *plan,
					  Index result_relation, int subplan_index)
{
	Relation	rel = table_open(planner_rt_fetch(result_relation, root)->relid, NoLock);
	List	   *fdw_private = NIL;

	check_updatable(rel);
	system_columns_check_plan(plan, RelationGetRelid(rel));
	if (plan->operation == CMD_UPDATE)
		fdw_private = updated_columns(root, result_relation);
	else if (plan->onConflictAction != ONCONFLICT_NONE)
		fdw_private = upsert_plan(root, rel);
	table_close(rel, NoLock);
	return fdw_private;
}

/* ---- executor startup ---- */

/* Opens a table for UPDATE, DELETE or TRUNCATE. */
static LakeModify *
create_modify(Relation rel, Oid user, Snapshot snapshot, PendingUse use)
{
	LakeModify *modify = palloc0(sizeof *modify);
	LakeOpen	open_options = {.snapshot = snapshot, .user = user};

	modify->relation = lake_relation_open(RelationGetRelid(rel), &open_options);
	if (use == PENDING_TRUNCATE)
		lock_to_write(modify->relation);
	modify->table = pending_begin(modify->relation, use);
	if (use != PENDING_TRUNCATE)
		pending_hold_writer(modify->table, use);
	return modify;
}

/*
 * Raises an error if existing rows cannot be rewritten because a column has
 * an unsupported type. action is the verb phrase for the message.
 */
static void
check_rewritable(const LakeModify *modify, const char *action)
{
	const LakeSchema *schema = pending_write_options(modify->table)->schema;
	const LakeField *field = typemap_find_unwritable(schema);
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);

	if (field != NULL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot %s foreign table \"%s\": lake column \"%s\" has type %s, which cannot be written",
					   action, modify->relation->name,
					   name_from_lake(field->name),
					   name_from_lake(lake_type_text(arena, field->type))));
}

/*
 * Creates the row updater.  updated lists the assigned attribute numbers, and "known" others
 * whose values need not be read from the old row.
 */
static void
begin_update(LakeModify *modify, ResultRelInfo *result, const List *updated, const List *known)
{
	const TriggerDesc *triggers = result->ri_TrigDesc;
	bool		has_trigger = triggers != NULL &&
		triggers->trig_update_before_row;
	Bitmapset  *attnums = NULL;
	ListCell   *cell;

	check_rewritable(modify, "update");
	foreach(cell, updated)
		attnums = bms_add_member(attnums, lfirst_int(cell));
	pending_note_update(modify->table);
	foreach(cell, known)
		attnums = bms_add_member(attnums, lfirst_int(cell));
	modify->updater = row_updater_create(modify->table, modify->relation, attnums,
										 has_trigger);
}

/* Prepares the check of the keys that an UPDATE of these attribute numbers may change. */
static void
begin_key_update(LakeModify *modify, const ResultRelInfo *result, const List *updated)
{
	const PrimaryKey *key = primary_key_of(modify->relation);
	bool		is_assigned = key != NULL &&
		list_length(list_difference_int(key->attnums, updated)) < list_length(key->attnums);

	if (key == NULL ||
		(!is_assigned &&
		 (result->ri_TrigDesc == NULL || !result->ri_TrigDesc->trig_update_before_row)))
		return;
	modify->update_check = key_check_begin(modify->relation, modify->table);
	modify->watched_key = is_assigned ? NIL : key->attnums;
	modify->has_new_keys = is_assigned;
}

/* A copy-on-write DELETE must be able to rewrite the surviving rows. */
static void
check_delete(const LakeModify *modify)
{
	const WriteOptions *options = pending_write_options(modify->table);

	/* Reject a mapping that lacks the key, whether or not rows are locked. */
	(void) primary_key_of(modify->relation);
	if (options->delete_mode == CHANGE_COPY_ON_WRITE)
		check_rewritable(modify, "delete from");
}

void
modify_begin_direct_delete(Relation rel, Oid user, EState *estate)
{
	LakeModify *modify = create_modify(rel, user, estate->es_snapshot, PENDING_DELETE);

	check_delete(modify);
	(void) statement_target(estate, modify->table);
}

/* Finds a junk column of the subplan, or returns InvalidAttrNumber. */
static AttrNumber
junk_attribute(const ModifyTableState *state, const char *name)
{
	Plan	   *subplan = outerPlanState(state)->plan;

	return ExecFindJunkAttributeInTlist(subplan->targetlist, name);
}

/* Extracts the row number from the ctid column of a subplan row. */
static RowNumber
row_number(const LakeModify *modify, TupleTableSlot *plan_slot)
{
	bool		is_null;
	Datum		tid = ExecGetJunkAttribute(plan_slot, modify->tid_attribute,
										   &is_null);

	if (is_null)
		elog(ERROR, "%s is NULL", TID_NAME);

	/* Only the rows that a replica takes from its source have no number. */
	if (unlikely(!ItemPointerIsValid((ItemPointer) DatumGetPointer(tid))))
		replica_write.reject_source_row(modify->relation);
	return row_number_from_tid((ItemPointer) DatumGetPointer(tid));
}

bool
modify_has_changed_row(const ResultRelInfo *result, TupleTableSlot *plan_slot)
{
	const LakeModify *modify = result->ri_FdwState;

	return statement_has_deleted(modify->target, row_number(modify, plan_slot));
}

/*
 * Is this a lake row that the statement has already changed?  A join can
 * return a row several times.  The executor fires BEFORE ROW triggers only
 * once for a heap row, but every time for a foreign one, so it must not see
 * the repeats.
 */
static bool
is_repeated_row(TupleTableSlot *plan_slot, void *arg)
{
	ModifyTableState *state = arg;
	const ResultRelInfo *result = state->resultRelInfo;

	if (AttributeNumberIsValid(state->mt_resultOidAttno))
	{
		bool		is_null;
		Datum		relid = ExecGetJunkAttribute(plan_slot,
												 state->mt_resultOidAttno,
												 &is_null);

		if (is_null)
			return false;
		result = ExecLookupResultRelByOid(state, DatumGetObjectId(relid),
										  false, false);
	}
	if (result->ri_FdwRoutine == NULL || result->ri_usesFdwDirectModify ||
		result->ri_FdwRoutine->BeginForeignModify != lakeBeginForeignModify)
		return false;
	return modify_has_changed_row(result, plan_slot);
}

/* Prepares for the rows of a plain UPDATE or DELETE. */
static void
begin_operation(LakeModify *modify, ModifyTableState *state, ResultRelInfo *result,
				const List *fdw_private)
{
	system_columns_check_triggers(result, state->operation == CMD_UPDATE ?
								  TRIGGER_TYPE_UPDATE : TRIGGER_TYPE_DELETE);
	if (state->operation == CMD_UPDATE)
	{
		begin_update(modify, result, fdw_private, modify->scanned);
		begin_key_update(modify, result, fdw_private);
	}
	else
		check_delete(modify);
}

/* The arguments of lakeBeginForeignModify() */
typedef struct ModifyStart
{
	ModifyTableState *state;
	ResultRelInfo *result;
	List	   *fdw_private;
	LakeScan   *scan;			/* of the target; may be NULL */
} ModifyStart;

/* Opens the target of an UPDATE, DELETE or MERGE.  arg is a ModifyStart. */
static void
open_target(void *arg)
{
	ModifyTableState *state = ((ModifyStart *) arg)->state;
	ResultRelInfo *result = ((ModifyStart *) arg)->result;
	List	   *fdw_private = ((ModifyStart *) arg)->fdw_private;
	const LakeModify *routed = result->ri_FdwState;
	EState	   *estate = state->ps.state;
	MemoryContext caller = MemoryContextSwitchTo(estate->es_query_cxt);
	LakeModify *modify;

	modify = create_modify(result->ri_RelationDesc, compat_result_user(result, estate),
						   estate->es_snapshot,
						   state->operation == CMD_DELETE ? PENDING_DELETE : PENDING_UPDATE);
	/* Rows may have been moved here before a postponed scan began. */
	if (routed != NULL)
	{
		modify->inserter = routed->inserter;
		modify->insert_state = routed->insert_state;
		modify->insert_check = routed->insert_check;
	}
	modify->target = statement_target(estate, modify->table);
	modify->tid_attribute = junk_attribute(state, TID_NAME);
	modify->row_attribute = junk_attribute(state, ROW_NAME);
	if (!AttributeNumberIsValid(modify->tid_attribute))
		elog(ERROR, "could not find junk %s column", TID_NAME);
	if (state->operation != CMD_DELETE)
		modify->scanned = row_updater_scanned_columns(modify->relation,
													  ((ModifyStart *) arg)->scan);
	/* For a MERGE, modify_begin_merge_action() does the rest. */
	if (state->operation != CMD_MERGE)
		begin_operation(modify, state, result, fdw_private);
	modify->merged = fdw_private;
	result->ri_FdwState = modify;
	MemoryContextSwitchTo(caller);
}

/* Likewise, but a replica may permit changes of the rows that its scan is restricted to. */
static void
begin_target(void *arg)
{
	const ModifyStart *start = arg;

	if (start->scan == NULL || start->scan->restriction == NULL)
		open_target(arg);
	else
		replica_write.open_target(start->result,
								  start->state->operation == CMD_UPDATE ? start->fdw_private : NIL,
								  open_target, arg);
}

void
lakeBeginForeignModify(ModifyTableState *state, ResultRelInfo *result,
					   List *fdw_private, int subplan_index, int eflags)
{
	bool		is_merge = ((ModifyTable *) state->ps.plan)->mergeActionLists != NIL;
	ModifyStart *start;
	LakeScan   *scan;

	/* The executor has now checked the result relations; see merge_execute.c. */
	if (is_merge)
		state->operation = CMD_MERGE;
	if ((eflags & EXEC_FLAG_EXPLAIN_ONLY) != 0)
		return;
	if (state->operation == CMD_INSERT)
	{
		lakeBeginForeignInsert(state, result);
		return;
	}
	start = MemoryContextAlloc(state->ps.state->es_query_cxt, sizeof *start);
	scan = scan_find(outerPlanState(state), result->ri_RangeTableIndex);
	*start = (ModifyStart) {state, result, fdw_private, scan};

	/*
	 * Before PostgreSQL 18, a partition remains a target after its scan is
	 * pruned.
	 */
	if (scan == NULL && result->ri_RootResultRelInfo != NULL)
		return;
	if (!is_merge && result->ri_TrigDesc != NULL &&
		(result->ri_TrigDesc->trig_update_before_row ||
		 result->ri_TrigDesc->trig_delete_before_row))
		plan_filter_install(outerPlanState(state), NULL, is_repeated_row, state);
	if (scan != NULL)
		scan_when_open(scan, begin_target, start);
	else
		begin_target(start);
}

/* Prepares ON CONFLICT.  The cached inserter's version is too old to update rows in. */
static void
begin_upsert(LakeModify *modify, ModifyTableState *state, ResultRelInfo *result)
{
	const ModifyTable *plan = (const ModifyTable *) state->ps.plan;
	TupleDesc	desc = RelationGetDescr(result->ri_RelationDesc);
	LakeOpen	how = {
		.snapshot = state->ps.state->es_snapshot, .user = modify->relation->server->user
	};
	List	   *updated = list_copy(plan->onConflictCols);
	const PrimaryKey *key;

	modify->relation = lake_relation_open(modify->relation->relid, &how);
	key = primary_key_of(modify->relation);
	if (plan->onConflictAction == ONCONFLICT_UPDATE)
	{
		for (int i = 0; i < desc->natts; i++)
		{
			if (TupleDescAttr(desc, i)->attgenerated == ATTRIBUTE_GENERATED_STORED)
				updated = lappend_int(updated, i + 1);
		}
		modify->table = pending_begin(modify->relation, PENDING_UPDATE);
		system_columns_check_triggers(result, TRIGGER_TYPE_UPDATE);
		begin_update(modify, result, updated, key->attnums);
		modify->update_check = key_check_begin(modify->relation, modify->table);
	}
	modify->upsert = upsert_begin(state, result, key, modify->table, modify->updater);
}

/* Might the rows that are routed to a partition come from a heap partition? */
static bool
updates_heap(const ModifyTableState *state)
{
	if (state->operation != CMD_UPDATE && (state->mt_merge_subcommands & MERGE_UPDATE) == 0)
		return false;
	for (int i = 0; i < state->mt_nrels; i++)
	{
		if (state->resultRelInfo[i].ri_RelationDesc->rd_rel->relkind == RELKIND_RELATION)
			return true;
	}
	return false;
}

/*
 * A partition that rows are routed to may also be an UPDATE target, and then
 * already has an ri_FdwState.  COPY has no snapshot in its executor state.
 */
void
lakeBeginForeignInsert(ModifyTableState *state, ResultRelInfo *result)
{
	EState	   *estate = state->ps.state;
	MemoryContext caller = MemoryContextSwitchTo(estate->es_query_cxt);
	Oid			relid = RelationGetRelid(result->ri_RelationDesc);
	LakeModify *modify = result->ri_FdwState;
	Inserter   *inserter = inserter_get(relid, compat_result_user(result, estate),
										estate->es_snapshot != NULL ?
										estate->es_snapshot :
										GetActiveSnapshot());

	/*
	 * The row would leave its heap partition for everyone, but arrive only in
	 * the branch.
	 */
	if (selector_private_setting() != NULL && updates_heap(state))
		selector_protect_main("move rows into", inserter->relation->name);
	pending_hold_writer(inserter->table, PENDING_INSERT);
	/* The planner has not seen a partition that rows are routed to. */
	if (result->ri_RootResultRelInfo != NULL && state->ps.plan != NULL)
		system_columns_check_plan((ModifyTable *) state->ps.plan, relid);
	system_columns_check_triggers(result, TRIGGER_TYPE_INSERT);
	inserter->refcount++;
	statement_register(estate);
	if (modify == NULL)
		modify = palloc0(sizeof *modify);
	modify->relation = inserter->relation;
	modify->table = inserter->table;
	modify->inserter = inserter;
	modify->insert_state = state;
	modify->updates_heap = updates_heap(state);
	if (primary_key_exists(modify->relation) && state->ps.plan != NULL &&
		((ModifyTable *) state->ps.plan)->onConflictAction != ONCONFLICT_NONE)
		begin_upsert(modify, state, result);
	else
		modify->insert_check = key_check_begin(modify->relation, modify->table);
	result->ri_FdwState = modify;
	MemoryContextSwitchTo(caller);
}

Inserter *
modify_inserter(const ResultRelInfo *result)
{
	return ((LakeModify *) result->ri_FdwState)->inserter;
}

void
modify_begin_merge_action(const ResultRelInfo *target, ResultRelInfo *result,
						  const MergeAction *action)
{
	LakeModify *modify = palloc(sizeof *modify);

	*modify = *(LakeModify *) target->ri_FdwState;
	modify->inserter = NULL;
	modify->insert_check = NULL;
	modify->row_attribute = InvalidAttrNumber;
	result->ri_FdwState = modify;
	if (action->commandType == CMD_UPDATE)
	{
		TupleDesc	desc = RelationGetDescr(result->ri_RelationDesc);
		List	   *updated = list_copy(action->updateColnos);
		ListCell   *cell;

		foreach(cell, modify->merged)
		{
			if (TupleDescAttr(desc, lfirst_int(cell) - 1)->attgenerated)
				updated = lappend_int(updated, lfirst_int(cell));
		}
		system_columns_check_triggers(result, TRIGGER_TYPE_UPDATE);
		begin_update(modify, result, updated, modify->scanned);
		begin_key_update(modify, result, updated);
	}
	else
	{
		system_columns_check_triggers(result, TRIGGER_TYPE_DELETE);
		if (pending_write_options(modify->table)->merge_mode == CHANGE_COPY_ON_WRITE)
			check_rewritable(modify, "delete from");
	}
}

/* ---- per-row callbacks ---- */

/*
 * If the source is a heap scan, fetches tuples that it will soon return into the
 * CPU cache.  They normally precede the current tuple in its page.  Prefetching
 * any other address is harmless.
 */
static pg_attribute_always_inline void
prefetch_source(const TupleTableSlot *source)
{
	const int	line_size = 64;
	uintptr_t	ahead;
	HeapTuple	tuple;

	if (source == NULL || !TTS_IS_BUFFERTUPLE(source))
		return;
	tuple = ((const BufferHeapTupleTableSlot *) source)->base.tuple;
	if (tuple == NULL)
		return;
	ahead = (uintptr_t) tuple->t_data - 3 * tuple->t_len;
	for (int i = 0; i < 4; i++)
		__builtin_prefetch((void *) (ahead + i * line_size));
}

/* Returns the row_check_target().  PostgreSQL completes the original only after we have begun. */
static inline ResultRelInfo *
checked_result(LakeModify *modify, EState *estate, ResultRelInfo *result)
{
	if (unlikely(modify->checked == NULL))
		modify->checked = row_check_target(estate, result, modify->relation);
	return modify->checked;
}

TupleTableSlot *
lakeExecForeignInsert(EState *estate, ResultRelInfo *result,
					  TupleTableSlot *slot, TupleTableSlot *plan_slot)
{
	LakeModify *modify = result->ri_FdwState;

	prefetch_source(plan_slot);
	if (checked_result(modify, estate, result) != result)
		row_discard_lost_defaults(modify->insert_state, result, modify->relation, slot);
	row_check_insert(modify->insert_state, checked_result(modify, estate, result), slot, plan_slot);
	if (unlikely(modify->upsert != NULL) && upsert_resolve(modify->upsert, &slot))
		return slot;
	if (likely(!modify->relation->is_replica))
		inserter_append(modify->inserter, slot);
	else if (!replica_write.append_row(modify->inserter, slot))
		return NULL;
	if (unlikely(modify->updates_heap) && row_may_have_moved(modify->insert_state, plan_slot))
		modify->table->extent.has_heap_rows = true;
	pending_rows_added(modify->table, 1);
	if (unlikely(modify->upsert != NULL))
		upsert_inserted(modify->upsert, slot);
	return slot;
}

/* Does one of the listed columns, which are not null, differ between two rows? */
static bool
columns_differ(const List *attnums, TupleTableSlot *new, TupleTableSlot *old)
{
	ListCell   *cell;

	slot_getallattrs(new);
	slot_getallattrs(old);
	foreach(cell, attnums)
	{
		int			i = lfirst_int(cell) - 1;
		Form_pg_attribute column = TupleDescAttr(new->tts_tupleDescriptor, i);

		if (old->tts_isnull[i] ||
			!datum_image_eq(new->tts_values[i], old->tts_values[i], column->attbyval,
							column->attlen))
			return true;
	}
	return false;
}

TupleTableSlot *
lakeExecForeignUpdate(EState *estate, ResultRelInfo *result,
					  TupleTableSlot *slot, TupleTableSlot *plan_slot)
{
	LakeModify *modify = result->ri_FdwState;
	RowNumber	number = row_number(modify, plan_slot);

	row_check_update(estate, checked_result(modify, estate, result), slot);
	if (!statement_delete_row(modify->target, number, CMD_UPDATE))
		return NULL;
	row_updater_add(modify->updater, number, slot, result->ri_oldTupleSlot);
	if (modify->watched_key != NIL && !modify->has_new_keys)
		modify->has_new_keys = columns_differ(modify->watched_key, slot, result->ri_oldTupleSlot);
	return slot;
}

/* Stores a copy of the deleted row in slot, for RETURNING. */
static void
store_deleted_row(const LakeModify *modify, TupleTableSlot *plan_slot,
				  TupleTableSlot *slot)
{
	HeapTupleData tuple;
	bool		is_null;
	Datum		row = ExecGetJunkAttribute(plan_slot, modify->row_attribute,
										   &is_null);

	if (is_null)
		elog(ERROR, "%s is NULL", ROW_NAME);
	tuple.t_data = DatumGetHeapTupleHeader(row);
	tuple.t_len = HeapTupleHeaderGetDatumLength(tuple.t_data);
	ItemPointerSetInvalid(&tuple.t_self);
	tuple.t_tableOid = InvalidOid;
	ExecForceStoreHeapTuple(heap_copytuple(&tuple), slot, true);
}

TupleTableSlot *
lakeExecForeignDelete(EState *estate, ResultRelInfo *result,
					  TupleTableSlot *slot, TupleTableSlot *plan_slot)
{
	LakeModify *modify = result->ri_FdwState;

	if (!statement_delete_row(modify->target, row_number(modify, plan_slot),
							  CMD_DELETE))
		return NULL;
	if (AttributeNumberIsValid(modify->row_attribute))
		store_deleted_row(modify, plan_slot, slot);
	return slot;
}

/* ---- executor shutdown ---- */

static void
end_insert(LakeModify *modify)
{
	if (modify->upsert != NULL)
		modify->has_new_keys = upsert_end(modify->upsert);
	if (modify->insert_check != NULL)
		key_check_finish(modify->insert_check);
	modify->upsert = NULL;
	modify->insert_check = NULL;
	if (modify->inserter != NULL)
		modify->inserter->refcount--;
	modify->inserter = NULL;
}

/*
 * Complete the updated rows now, so that they belong to the statement's
 * subtransaction and the statement reports any error.
 */
void
lakeEndForeignModify(EState *estate, ResultRelInfo *result)
{
	LakeModify *modify = result->ri_FdwState;

	if (modify == NULL)
		return;
	pending_validate_stale_deletes(modify->table);
	if (modify->target != NULL)
		pending_flush_rows(modify->table);
	pending_end_sort(modify->table);
	end_insert(modify);
	if (modify->update_check != NULL && modify->has_new_keys)
		key_check_finish(modify->update_check);
	result->ri_FdwState = NULL;
}

/* Keep ri_FdwState, in case the partition is also an UPDATE target. */
void
lakeEndForeignInsert(EState *estate, ResultRelInfo *result)
{
	LakeModify *modify = result->ri_FdwState;

	if (modify == NULL)
		return;
	pending_end_sort(modify->table);
	end_insert(modify);
}

/* PostgreSQL restarts sequences itself, and no foreign key can reference a foreign table. */
void
lakeExecForeignTruncate(List *relations, DropBehavior behavior,
						bool restart_sequences)
{
	ListCell   *cell;

	/* The statement's snapshot misses the writers that it has waited for. */
	PushActiveSnapshot(GetTransactionSnapshot());
	foreach(cell, relations)
	{
		LakeModify *modify = create_modify(lfirst(cell), GetUserId(), GetActiveSnapshot(),
										   PENDING_TRUNCATE);

		/* All branches share the sequences, so main would repeat its values. */
		if (restart_sequences)
			selector_protect_main("restart the sequences of", modify->relation->name);

		/*
		 * PostgreSQL's lock does not stop other engines or other mappings, so
		 * rows that they add from now on must be a conflict.  A TRUNCATE that
		 * is the whole transaction simply takes effect when it commits.
		 */
		if (!autocommit_truncates())
			pending_add_read(modify->table, PENDING_TRUNCATE, NULL);
		pending_truncate(modify->table);
	}
	PopActiveSnapshot();
}

/*
 * Locking and changing single rows of ordinary tables for a revert.
 *
 * The changes go through the executor's functions for logical replication.  Each leaf gets its own
 * copy of its triggers, in which only those of mirrors and of constraints are enabled.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/tupconvert.h"
#include "access/xact.h"
#include "catalog/pg_trigger.h"
#include "commands/trigger.h"
#include "miscadmin.h"
#include "optimizer/optimizer.h"
#include "rewrite/rewriteHandler.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/datum.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/definition/sequences.h"
#include "pg/mirror/cold/row_router.h"
#include "pg/mirror/mirror_triggers.h"
#include "pg/mirror/undo/revert_target.h"
#include "pg/util/compat_heap.h"

typedef struct RevertLeaf
{
	Oid			relid;
	ResultRelInfo *info;
	AttrMap    *attnums;		/* for each column of the source, the leaf's */
	TupleTableSlot *old;
	TupleTableSlot *new;
	List	   *index_columns;	/* a Bitmapset for each of unique_indexes */
	List	   *unique_indexes; /* OIDs of those that are checked at once */
	List	   *exclusion_indexes;	/* those of them that are for exclusion
									 * constraints */
} RevertLeaf;

/* What is kept for each column of the source */
typedef struct RevertColumn
{
	bool		is_domain;
	void	   *domain_state;
	ExprState  *default_value;	/* NULL until it is needed */
	bool		has_values;		/* is it an integer that has been inserted? */
	int64		least;
	int64		greatest;
} RevertColumn;

struct RevertTarget
{
	SourceHistory *history;
	EState	   *estate;
	RowRouter	router;
	RevertColumn *columns;
	List	   *leaves;			/* RevertLeaf; the one used last is first */
};

/* ---- leaves ---- */

RevertTarget *
revert_target_open(SourceHistory *history, EState *estate)
{
	RevertTarget *target = MemoryContextAllocZero(estate->es_query_cxt, sizeof *target);

	target->history = history;
	target->estate = target->router.estate = estate;
	target->router.table = table_open(history->relid, NoLock);
	target->columns = MemoryContextAllocZero(estate->es_query_cxt,
											 history->desc->natts * sizeof(RevertColumn));
	for (int i = 0; i < history->desc->natts; i++)
		target->columns[i].is_domain =
			get_typtype(TupleDescAttr(history->desc, i)->atttypid) == TYPTYPE_DOMAIN;
	return target;
}

void
revert_target_close(RevertTarget *target)
{
	foreach_ptr(const RevertLeaf, leaf, target->leaves)
		table_close(leaf->info->ri_RelationDesc, NoLock);
	row_router_end(&target->router);
	table_close(target->router.table, NoLock);
}

static bool
is_mirror_trigger(Oid relid, const Trigger *trigger)
{
	foreach_ptr(const Mirror, mirror, mirrors_containing(relid))
	{
		if (strcmp(trigger->tgname, mirror_trigger_name(mirror->name, false)) == 0)
			return true;
	}
	return false;
}

/* Disables the user's triggers of a leaf, and turns each action of a foreign key into a check. */
static void
restrict_triggers(Oid relid, TriggerDesc *triggers)
{
	if (triggers == NULL)
		return;
	triggers->trig_insert_before_row = false;
	triggers->trig_update_before_row = false;
	triggers->trig_delete_before_row = false;
	for (Trigger *trigger = triggers->triggers;
		 trigger < triggers->triggers + triggers->numtriggers;
		 trigger++)
	{
		int			kind = RI_FKey_trigger_type(trigger->tgfoid);

		if (kind == RI_TRIGGER_PK)
			trigger->tgfoid = TRIGGER_FOR_DELETE(trigger->tgtype) ?
				F_RI_FKEY_NOACTION_DEL : F_RI_FKEY_NOACTION_UPD;
		else if (kind == RI_TRIGGER_NONE && trigger->tgfoid != F_UNIQUE_KEY_RECHECK &&
				 !is_mirror_trigger(relid, trigger))
			trigger->tgenabled = TRIGGER_DISABLED;
	}
}

/* Notes the indexes of a leaf that can reject a row at once, and their columns. */
static void
find_unique_indexes(RevertLeaf *leaf)
{
	for (int i = 0; i < leaf->info->ri_NumIndices; i++)
	{
		Relation	rel = leaf->info->ri_IndexRelationDescs[i];
		const IndexInfo *index = leaf->info->ri_IndexRelationInfo[i];
		Bitmapset  *columns = NULL;

		if ((!index->ii_Unique && index->ii_ExclusionOps == NULL) || !rel->rd_index->indimmediate ||
			!index->ii_ReadyForInserts)
			continue;
		pull_varattnos((Node *) list_make2(index->ii_Expressions, index->ii_Predicate), 1,
					   &columns);
		for (int j = 0; j < index->ii_NumIndexKeyAttrs; j++)
			columns = bms_add_member(columns, index->ii_IndexAttrNumbers[j] -
									 FirstLowInvalidHeapAttributeNumber);
		leaf->unique_indexes = lappend_oid(leaf->unique_indexes, RelationGetRelid(rel));
		leaf->index_columns = lappend(leaf->index_columns, columns);
		if (index->ii_ExclusionOps != NULL)
			leaf->exclusion_indexes = lappend_oid(leaf->exclusion_indexes, RelationGetRelid(rel));
	}
}

static RevertLeaf *
open_leaf(RevertTarget *target, Oid relid)
{
	EState	   *estate = target->estate;
	bool		writes = estate->es_snapshot != NULL;
	Relation	rel = table_open(relid, writes ? RowExclusiveLock : AccessShareLock);
	RevertLeaf *leaf = palloc0(sizeof *leaf);

	leaf->relid = relid;
	leaf->info = makeNode(ResultRelInfo);
	InitResultRelInfo(leaf->info, rel, 0, NULL, 0);
	leaf->attnums = compat_map_by_name(RelationGetDescr(rel), target->history->desc);
	leaf->old = table_slot_create(rel, &estate->es_tupleTable);
	leaf->new = ExecInitExtraTupleSlot(estate, RelationGetDescr(rel), &TTSOpsVirtual);
	if (!writes)
		return leaf;
	ExecOpenIndices(leaf->info, true);
	find_unique_indexes(leaf);
	restrict_triggers(relid, leaf->info->ri_TrigDesc);

	/* That is where an AFTER trigger is looked up when it fires. */
	estate->es_opened_result_relations = lappend(estate->es_opened_result_relations, leaf->info);
	return leaf;
}

static RevertLeaf *
find_leaf(RevertTarget *target, Oid relid)
{
	RevertLeaf *leaf = NULL;
	MemoryContext caller;

	if (target->leaves != NIL && ((RevertLeaf *) linitial(target->leaves))->relid == relid)
		return linitial(target->leaves);
	caller = MemoryContextSwitchTo(target->estate->es_query_cxt);
	foreach_ptr(RevertLeaf, other, target->leaves)
		leaf = other->relid == relid ? other : leaf;
	if (leaf == NULL)
		leaf = open_leaf(target, relid);
	target->leaves = lcons(leaf, list_delete_ptr(target->leaves, leaf));
	MemoryContextSwitchTo(caller);
	return leaf;
}

/* ---- reading and locking ---- */

bool
revert_target_lock(RevertTarget *target, StoredRow *place)
{
	RevertLeaf *leaf = find_leaf(target, place->leaf);
	TM_FailureData failure;
	TM_Result	result = table_tuple_lock(leaf->info->ri_RelationDesc, &place->tid,
										  target->estate->es_snapshot, leaf->old,
										  GetCurrentCommandId(true), LockTupleNoKeyExclusive,
										  LockWaitBlock,
										  IsolationUsesXactSnapshot() ?
										  0 : TUPLE_LOCK_FLAG_FIND_LAST_VERSION, &failure);

	if (result != TM_Ok && (result != TM_Deleted || IsolationUsesXactSnapshot()))
		ereport(ERROR,
				errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				errmsg("could not serialize access due to concurrent update"));
	if (result == TM_Ok)
		place->tid = leaf->old->tts_tid;
	ExecClearTuple(leaf->old);
	return result == TM_Ok;
}

/* Puts a version of a row into the slot "old" of its leaf, and returns the leaf. */
static RevertLeaf *
fetch_row(RevertTarget *target, StoredRow place)
{
	RevertLeaf *leaf = find_leaf(target, place.leaf);

	if (!table_tuple_fetch_row_version(leaf->info->ri_RelationDesc, &place.tid, SnapshotAny,
									   leaf->old))
		elog(ERROR, "could not fetch a row of table \"%s\"", get_rel_name(place.leaf));
	slot_getallattrs(leaf->old);
	return leaf;
}

/* Returns the palloc'd cells of a row of a leaf. */
static LakeBytes *
cells_of(const RevertTarget *target, const RevertLeaf *leaf, const TupleTableSlot *row)
{
	int			count = target->history->desc->natts;
	LakeBytes  *cells = palloc_array(LakeBytes, count);
	Datum	   *values = palloc_array(Datum, count);
	bool	   *nulls = palloc_array(bool, count);

	for (int i = 0; i < count; i++)
	{
		AttrNumber	attnum = leaf->attnums->attnums[i];

		nulls[i] = attnum == 0 || row->tts_isnull[attnum - 1];
		values[i] = nulls[i] ? 0 : row->tts_values[attnum - 1];
	}
	source_history_cells(target->history, values, nulls, cells);
	return cells;
}

LakeBytes *
revert_target_read(RevertTarget *target, StoredRow place)
{
	RevertLeaf *leaf = fetch_row(target, place);

	return cells_of(target, leaf, leaf->old);
}

/* ---- changing ---- */

/* Sets a column of a slot with the source's columns, or a leaf's, to a cell that must be valid. */
static void
set_value(RevertTarget *target, TupleTableSlot *row, AttrNumber attnum, int index, LakeBytes cell)
{
	Form_pg_attribute column = TupleDescAttr(target->history->desc, index);

	row->tts_values[attnum - 1] = cell_value(cell, column, &row->tts_isnull[attnum - 1]);

	/* The domain may have got a constraint since. */
	if (target->columns[index].is_domain)
		domain_check(row->tts_values[attnum - 1], row->tts_isnull[attnum - 1], column->atttypid,
					 &target->columns[index].domain_state, target->estate->es_query_cxt);
}

/* Sets a column of a row of the source to its default. */
static void
set_default(RevertTarget *target, TupleTableSlot *row, int index)
{
	RevertColumn *column = &target->columns[index];

	if (column->default_value == NULL)
	{
		MemoryContext caller = MemoryContextSwitchTo(target->estate->es_query_cxt);

		column->default_value =
			ExecPrepareExpr((Expr *) build_column_default(target->router.table, index + 1),
							target->estate);
		MemoryContextSwitchTo(caller);
	}
	if (column->default_value == NULL)
		set_value(target, row, index + 1, index, null_cell);
	else
		row->tts_values[index] = ExecEvalExpr(column->default_value,
											  GetPerTupleExprContext(target->estate),
											  &row->tts_isnull[index]);
}

/* Notes the range of the integers in a column of the inserted rows. */
static void
note_integer(RevertColumn *column, Oid type, Datum value)
{
	int64		number;

	if (type != INT2OID && type != INT4OID && type != INT8OID)
		return;
	number = type == INT8OID ? DatumGetInt64(value) :
		type == INT4OID ? DatumGetInt32(value) : DatumGetInt16(value);
	column->least = column->has_values ? Min(column->least, number) : number;
	column->greatest = column->has_values ? Max(column->greatest, number) : number;
	column->has_values = true;
}

void
revert_target_insert(RevertTarget *target, const LakeBytes *cells)
{
	const SourceHistory *history = target->history;
	TupleTableSlot *row = ExecClearTuple(history->slot);
	RevertLeaf *leaf;

	for (int i = 0; i < history->desc->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(history->desc, i);

		row->tts_isnull[i] = true;
		if (column->attisdropped || column->attgenerated)
			continue;
		if (cells[i].len == 0)
			set_default(target, row, i);
		else
			set_value(target, row, i + 1, i, cells[i]);
		if (!row->tts_isnull[i])
			note_integer(&target->columns[i], column->atttypid, row->tts_values[i]);
	}
	leaf = find_leaf(target, row_router_find(&target->router, ExecStoreVirtualTuple(row)));
	ExecStoreAllNullTuple(leaf->new);
	for (int i = 0; i < history->desc->natts; i++)
	{
		AttrNumber	attnum = leaf->attnums->attnums[i];

		if (attnum == 0)
			continue;
		leaf->new->tts_values[attnum - 1] = row->tts_values[i];
		leaf->new->tts_isnull[attnum - 1] = row->tts_isnull[i];
	}
	ExecSimpleRelationInsert(leaf->info, target->estate, leaf->new);
}

void
revert_target_delete(RevertTarget *target, StoredRow place)
{
	RevertLeaf *leaf = fetch_row(target, place);

	ExecSimpleRelationDelete(leaf->info, target->estate, NULL, leaf->old);
}

/* Does an update change one of these columns, which are offset as by pull_varattnos()? */
static bool
changes_columns(const RevertLeaf *leaf, const Bitmapset *columns)
{
	for (int member = -1; (member = bms_next_member(columns, member)) >= 0;)
	{
		int			i = member + FirstLowInvalidHeapAttributeNumber - 1;
		Form_pg_attribute column = i < 0 ? NULL : TupleDescAttr(leaf->new->tts_tupleDescriptor, i);

		if (column == NULL)
			continue;
		if (leaf->old->tts_isnull[i] != leaf->new->tts_isnull[i] ||
			(!leaf->old->tts_isnull[i] &&
			 !datumIsEqual(leaf->old->tts_values[i], leaf->new->tts_values[i], column->attbyval,
						   column->attlen)))
			return true;
	}
	return false;
}

/*
 * Might the row in leaf->new collide with one other than that in leaf->old?  Only the first
 * collision is reported, and an exclusion constraint can have several.
 */
static bool
collides(RevertTarget *target, RevertLeaf *leaf)
{
	foreach_oid(index, leaf->unique_indexes)
	{
		ItemPointerData other;

		if (changes_columns(leaf, list_nth(leaf->index_columns, foreach_current_index(index))) &&
			!compat_fits_indexes(leaf->info, leaf->new, target->estate, &other,
								 list_make1_oid(index)) &&
			(!ItemPointerEquals(&other, &leaf->old->tts_tid) ||
			 list_member_oid(leaf->exclusion_indexes, index)))
			return true;
	}
	return false;
}

/*
 * Deletes a row that will be inserted again.  As for a row that moves to another partition, a
 * statement that is waiting for it fails with 40001, rather than taking it for gone.
 */
static void
move_out(RevertTarget *target, RevertLeaf *leaf, ItemPointerData tid)
{
	if (!compat_delete_moved_row(leaf->info->ri_RelationDesc, &tid, target->estate->es_snapshot))
		elog(ERROR, "could not delete a locked row of table \"%s\"", get_rel_name(leaf->relid));
	ExecARDeleteTriggers(target->estate, leaf->info, &tid, NULL, NULL, false);
}

/*
 * Rows that exchange their unique values cannot be updated one after the other.  Postponing the
 * check instead would stop a subscriber, which checks each change.
 */
bool
revert_target_update(RevertTarget *target, StoredRow place, LakeBytes *cells)
{
	RevertLeaf *leaf = fetch_row(target, place);
	TupleDesc	desc = leaf->new->tts_tupleDescriptor;
	int			count = target->history->desc->natts;

	ExecClearTuple(leaf->new);
	memcpy(leaf->new->tts_values, leaf->old->tts_values, desc->natts * sizeof(Datum));
	memcpy(leaf->new->tts_isnull, leaf->old->tts_isnull, desc->natts * sizeof(bool));
	for (int i = 0; i < count; i++)
	{
		if (cells[i].len > 0)
			set_value(target, leaf->new, leaf->attnums->attnums[i], i, cells[i]);
	}
	ExecStoreVirtualTuple(leaf->new);

	/* For an update, this would want a list of the assigned columns. */
	if (desc->constr != NULL && desc->constr->has_generated_stored)
		ExecComputeStoredGenerated(leaf->info, target->estate, leaf->new, CMD_INSERT);
	if (collides(target, leaf))
	{
		memcpy(cells, cells_of(target, leaf, leaf->new), count * sizeof *cells);
		move_out(target, leaf, place.tid);
		return false;
	}
	ExecSimpleRelationUpdate(leaf->info, target->estate, NULL, leaf->old, leaf->new);
	return true;
}

/*
 * This matters after TRUNCATE with RESTART IDENTITY.  A value in the last half of a sequence's
 * range was chosen by hand, and must not use that up.
 */
void
revert_target_cover_ids(const RevertTarget *target)
{
	const SourceHistory *history = target->history;

	for (int i = 0; i < history->desc->natts; i++)
	{
		const RevertColumn *column = &target->columns[i];
		Form_pg_attribute attribute = TupleDescAttr(history->desc, i);
		Oid			sequence = column->has_values ?
			sequence_of_column(history->relid, NameStr(attribute->attname)) : InvalidOid;
		Form_pg_sequence form = OidIsValid(sequence) ? sequence_parameters(sequence) : NULL;
		SequencePosition last;

		if (form == NULL)
			continue;
		last = sequence_orient(form, form->seqincrement > 0 ? column->greatest : column->least);
		if (last < sequence_position(sequence) ||
			last > sequence_limit_for_type(form, attribute->attlen) / 2)
			continue;
		if (pg_class_aclcheck(sequence, GetUserId(), ACL_UPDATE) != ACLCHECK_OK)
			aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_SEQUENCE, get_rel_name(sequence));
		(void) sequence_advance(sequence, last + 1, 0);
	}
}

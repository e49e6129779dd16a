/*
 * Direct access to the heap of a transparent table, for a row that was read from its lake table.
 *
 * A snapshot can show a row as cold that another transaction has since recalled, and perhaps
 * deleted.  Inserting it would bring it back.  Every such change passes through the heap, and
 * VACUUM keeps the tuples that our snapshot does not see yet.  So the index of the key tells what
 * has happened to the row, without a second look at the lake.  The exception is a command that
 * replaces the table's file, which is noticed by itself.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/tupconvert.h"
#include "access/xact.h"
#include "commands/trigger.h"
#include "storage/procarray.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "pg/mirror/cold/repack.h"
#include "pg/mirror/cold/row_router.h"
#include "pg/mirror/tiering/hot_table.h"
#include "pg/mirror/tiering/touched_blocks.h"
#include "pg/mirror/tiering/tuple_life.h"
#include "pg/mirror/tiering/write_statement.h"
#include "pg/util/compat_heap.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"

/* A table that stores rows of the source */
typedef struct HotLeaf
{
	ResultRelInfo *info;
	TupleConversionMap *map;	/* from the source's columns, or NULL */
	TupleTableSlot *row;		/* the current row */
	TupleTableSlot *found;		/* for searches */
	AttrNumber	time_attnum;
	int			key_index;		/* its position in info */
	bool		is_rewritten;	/* since the snapshot? */
	bool		accepts_rows;	/* see check_not_repacked() */
} HotLeaf;

struct HotTable
{
	const Mirror *mirror;
	Boundary	boundary;		/* has no value */
	Snapshot	snapshot;
	EState	   *estate;			/* owns all memory */
	Relation	source;
	TupleTableSlot *row;
	RowRouter	router;
	List	   *leaves;			/* HotLeaf */
	HotLeaf    *leaf;			/* of the current row */
};

/* ---- leaves ---- */

HotTable *
hot_table_open(const Mirror *mirror, Snapshot snapshot)
{
	EState	   *estate = CreateExecutorState();
	MemoryContext caller = MemoryContextSwitchTo(estate->es_query_cxt);
	HotTable   *table = palloc0(sizeof *table);

	table->mirror = mirror;
	table->boundary.type = mirror_column_type(mirror->source, mirror->tiering_column);
	table->snapshot = snapshot;
	table->estate = estate;
	table->source = table_open(mirror->source, AccessShareLock);
	table->router.estate = estate;
	table->router.table = table->source;
	table->row = ExecInitExtraTupleSlot(estate, RelationGetDescr(table->source), &TTSOpsVirtual);
	MemoryContextSwitchTo(caller);
	return table;
}

void
hot_table_close(HotTable *table)
{
	ExecResetTupleTable(table->estate->es_tupleTable, false);
	foreach_ptr(HotLeaf, leaf, table->leaves)
	{
		ExecCloseIndices(leaf->info);
		table_close(leaf->info->ri_RelationDesc, NoLock);
	}
	ExecCloseResultRelations(table->estate);
	row_router_end(&table->router);
	table_close(table->source, NoLock);
	FreeExecutorState(table->estate);
}

TupleTableSlot *
hot_table_slot(const HotTable *table)
{
	return table->row;
}

/* Is an index of a leaf unique on the mirror's key, with or without the tiering column? */
static bool
is_key_index(const Mirror *mirror, Relation index)
{
	Form_pg_index form = index->rd_index;
	List	   *missing = list_delete(mirror_columns(mirror->queue),
									  makeString(pstrdup(mirror->tiering_column)));

	if (!form->indisunique || !form->indisvalid ||
		!heap_attisnull(index->rd_indextuple, Anum_pg_index_indpred, NULL))
		return false;
	for (int i = 0; i < form->indnkeyatts; i++)
	{
		char	   *name = get_attname(form->indrelid, form->indkey.values[i], true);

		if (name == NULL || get_attnum(mirror->queue, name) <= 0)
			return false;
		missing = list_delete(missing, makeString(name));
	}
	return missing == NIL;
}

static int
find_key_index(const Mirror *mirror, const ResultRelInfo *info)
{
	for (int i = 0; i < info->ri_NumIndices; i++)
	{
		if (is_key_index(mirror, info->ri_IndexRelationDescs[i]))
			return i;
	}
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot change or lock old rows of table \"%s\" while it has no valid key",
				   RelationGetRelationName(info->ri_RelationDesc)),
			errhint("Add the new key first, or change the cold rows through the mirror."));
}

/* Has a table got another file since a snapshot, as by TRUNCATE or pg_repack? */
static bool
is_rewritten(Relation rel, Snapshot snapshot)
{
	HeapTuple	row = system_row(RelationRelationId, ClassOidIndexId, RelationGetRelid(rel),
								 snapshot);

	return row == NULL || ((Form_pg_class) GETSTRUCT(row))->relfilenode != rel->rd_rel->relfilenode;
}

static HotLeaf *
open_leaf(HotTable *table, Oid relid)
{
	MemoryContext caller = MemoryContextSwitchTo(table->estate->es_query_cxt);
	Relation	rel = table_open(relid, RowExclusiveLock);
	TupleDesc	desc = RelationGetDescr(rel);
	HotLeaf    *leaf = palloc0(sizeof *leaf);

	leaf->info = makeNode(ResultRelInfo);
	InitResultRelInfo(leaf->info, rel, 0, NULL, 0);
	ExecOpenIndices(leaf->info, false);
	leaf->map = convert_tuples_by_name(RelationGetDescr(table->source), desc);
	leaf->row = leaf->map == NULL ? table->row :
		ExecInitExtraTupleSlot(table->estate, desc, &TTSOpsVirtual);
	leaf->found = table_slot_create(rel, &table->estate->es_tupleTable);
	leaf->time_attnum = get_attnum(relid, table->mirror->tiering_column);
	leaf->key_index = find_key_index(table->mirror, leaf->info);
	leaf->is_rewritten = is_rewritten(rel, table->snapshot);
	table->leaves = lcons(leaf, table->leaves);
	MemoryContextSwitchTo(caller);
	return leaf;
}

/* Makes a leaf the current one, and gives it the row. */
static void
use_leaf(HotTable *table, Oid relid)
{
	table->leaf = NULL;
	foreach_ptr(HotLeaf, leaf, table->leaves)
	{
		if (RelationGetRelid(leaf->info->ri_RelationDesc) != relid)
			continue;
		table->leaf = leaf;
		break;
	}
	if (table->leaf == NULL)
		table->leaf = open_leaf(table, relid);
	if (table->leaf->map != NULL)
		(void) execute_attr_map_slot(table->leaf->map->attrMap, table->row, table->leaf->row);
	ResetPerTupleExprContext(table->estate);
}

/*
 * Error context callback: explains why a cold row needs a partition.  arg is the Mirror.  A row can
 * lack one if no gap partition can be created for it, as with list partitioning.
 */
static void
explain_missing_partition(void *arg)
{
	const Mirror *mirror = arg;

	if (geterrcode() != ERRCODE_CHECK_VIOLATION)
		return;
	errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE);
	errhint("The row is cold, and its partition has been dropped.  Create an empty partition for it, or exclude it with a condition on column \"%s\".",
			mirror->tiering_column);
}

void
hot_table_route(HotTable *table)
{
	ErrorContextCallback context = {
		.previous = error_context_stack,
		.callback = explain_missing_partition,
		.arg = unconstify(Mirror *, table->mirror)
	};
	Oid			leaf;

	error_context_stack = &context;
	leaf = row_router_find(&table->router, table->row);
	error_context_stack = context.previous;
	use_leaf(table, leaf);
}

bool
hot_table_route_to(HotTable *table, Oid leaf)
{
	use_leaf(table, leaf);
	return leaf == table->mirror->source ||
		ExecPartitionCheck(table->leaf->info, table->leaf->row, table->estate, false);
}

/* ---- searches ---- */

/* Notes that a statement may be about to delete a tuple of the current leaf. */
static void
touch_tuple(const HotTable *table, ItemPointer tid)
{
	touched_blocks_add(table->mirror->source, RelationGetRelid(table->leaf->info->ri_RelationDesc),
					   ItemPointerGetBlockNumber(tid));
}

/* Returns the time of a row of the current leaf.  A null is later than any other. */
static Timestamp
time_of(const HotTable *table, TupleTableSlot *row)
{
	bool		is_null;
	Datum		value = slot_getattr(row, table->leaf->time_attnum, &is_null);

	return is_null ? DT_NOEND : boundary_from_datum(&table->boundary, value);
}

Timestamp
hot_table_time(const HotTable *table)
{
	return time_of(table, table->leaf->row);
}

/* A row's entry in an index */
typedef struct IndexEntry
{
	Relation	index;
	Datum		values[INDEX_MAX_KEYS];
	bool		nulls[INDEX_MAX_KEYS];
} IndexEntry;

static void
form_entry(HotTable *table, TupleTableSlot *row, int position, IndexEntry *entry)
{
	const HotLeaf *leaf = table->leaf;

	entry->index = leaf->info->ri_IndexRelationDescs[position];
	GetPerTupleExprContext(table->estate)->ecxt_scantuple = row;
	FormIndexDatum(leaf->info->ri_IndexRelationInfo[position], row, table->estate,
				   entry->values, entry->nulls);
}

/* Begins a scan for the tuples that have the same key as an entry, with nulls being equal. */
static IndexScanDesc
begin_search(const HotTable *table, const IndexEntry *entry, Snapshot snapshot)
{
	Relation	index = entry->index;
	int			count = IndexRelationGetNumberOfKeyAttributes(index);
	ScanKeyData keys[INDEX_MAX_KEYS];
	IndexScanDesc scan;

	for (int i = 0; i < count; i++)
	{
		Oid			type = index->rd_opcintype[i];
		Oid			equality = get_opfamily_member(index->rd_opfamily[i], type, type,
												   BTEqualStrategyNumber);

		ScanKeyEntryInitialize(&keys[i], entry->nulls[i] ? SK_ISNULL | SK_SEARCHNULL : 0, i + 1,
							   BTEqualStrategyNumber, InvalidOid, index->rd_indcollation[i],
							   get_opcode(equality), entry->values[i]);
	}
	scan = compat_begin_index_scan(table->leaf->info->ri_RelationDesc, index, snapshot, count);
	index_rescan(scan, keys, count, NULL, 0);
	return scan;
}

/* Has a transaction committed?  The order of the tests avoids a race with its end. */
static bool
has_committed(TransactionId xid)
{
	return !TransactionIdIsInProgress(xid) && TransactionIdDidCommit(xid);
}

/* Returns what one version of the current row says of its place. */
static RowPlace
examine_version(const HotTable *table, TupleTableSlot *version, TransactionId *holder)
{
	TupleLife	life = tuple_life_read(version);

	if (table_tuple_satisfies_snapshot(table->leaf->info->ri_RelationDesc, version,
									   table->snapshot))
	{
		if (life.is_moved && has_committed(life.deleter))
			return ROW_HAS_MOVED;
		touch_tuple(table, &version->tts_tid);
		return ROW_IS_HOT;
	}
	if (TransactionIdIsCurrentTransactionId(life.inserter) || life.own_deletion != InvalidCommandId)
		return ROW_IS_HOT;
	if (!TransactionIdIsNormal(life.inserter) || !XidInMVCCSnapshot(life.inserter, table->snapshot))
		return ROW_IS_COLD;
	*holder = life.inserter;
	if (TransactionIdIsInProgress(life.inserter))
		return ROW_IS_BUSY;
	return TransactionIdDidCommit(life.inserter) ? ROW_HAS_MOVED : ROW_IS_COLD;
}

/* A version that the snapshot sees decides, since the server follows its updates. */
RowPlace
hot_table_find(HotTable *table, TransactionId *holder)
{
	const HotLeaf *leaf = table->leaf;
	MemoryContext caller = MemoryContextSwitchTo(GetPerTupleMemoryContext(table->estate));
	Timestamp	time = hot_table_time(table);
	RowPlace	place = leaf->is_rewritten ? ROW_HAS_MOVED : ROW_IS_COLD;
	IndexEntry	entry;
	IndexScanDesc scan;

	form_entry(table, leaf->row, leaf->key_index, &entry);
	scan = begin_search(table, &entry, SnapshotAny);
	while (place != ROW_IS_HOT && index_getnext_slot(scan, ForwardScanDirection, leaf->found))
	{
		RowPlace	shown = time_of(table, leaf->found) != time ? ROW_IS_COLD :
			examine_version(table, leaf->found, holder);

		if (shown == ROW_IS_HOT || shown > place)
			place = shown;
	}
	index_endscan(scan);
	ExecClearTuple(leaf->found);
	MemoryContextSwitchTo(caller);
	return place;
}

bool
hot_table_was_recalled(HotTable *table)
{
	const HotLeaf *leaf = table->leaf;
	MemoryContext caller = MemoryContextSwitchTo(GetPerTupleMemoryContext(table->estate));
	bool		was_recalled = false;
	IndexEntry	entry;
	IndexScanDesc scan;

	form_entry(table, leaf->row, leaf->key_index, &entry);
	scan = begin_search(table, &entry, SnapshotAny);
	while (!was_recalled && index_getnext_slot(scan, ForwardScanDirection, leaf->found))
		was_recalled = time_of(table, leaf->found) == hot_table_time(table) &&
			write_statement_has_recalled(leaf->found);
	index_endscan(scan);
	ExecClearTuple(leaf->found);
	MemoryContextSwitchTo(caller);
	return was_recalled && entry.index->rd_index->indimmediate;
}

/* Does the index at a position have an entry for the current row that must be unique? */
static bool
form_unique_entry(HotTable *table, int position, IndexEntry *entry)
{
	IndexInfo  *info = table->leaf->info->ri_IndexRelationInfo[position];
	ExprContext *context = GetPerTupleExprContext(table->estate);

	if (info->ii_PredicateState == NULL)
		info->ii_PredicateState = ExecPrepareQual(info->ii_Predicate, table->estate);
	context->ecxt_scantuple = table->leaf->row;
	if (!ExecQual(info->ii_PredicateState, context))
		return false;
	form_entry(table, table->leaf->row, position, entry);
	for (int i = 0; i < info->ii_NumIndexKeyAttrs; i++)
	{
		if (entry->nulls[i] && !info->ii_NullsNotDistinct)
			return false;
	}
	return true;
}

/* Raises 23505 in the server's words, which applications parse. */
[[noreturn]] static void
report_duplicate(Relation rel, IndexEntry *entry)
{
	const char *name = RelationGetRelationName(entry->index);
	const char *key = BuildIndexValueDescription(entry->index, entry->values, entry->nulls);

	ereport(ERROR,
			errcode(ERRCODE_UNIQUE_VIOLATION),
			errmsg("duplicate key value violates unique constraint \"%s\"", name),
			key != NULL ? errdetail("Key %s already exists.", key) : 0,
			errtableconstraint(rel, name));
}

static void
check_position(HotTable *table, int position)
{
	const HotLeaf *leaf = table->leaf;
	MemoryContext caller = MemoryContextSwitchTo(GetPerTupleMemoryContext(table->estate));
	IndexEntry	entry;

	if (form_unique_entry(table, position, &entry))
	{
		IndexScanDesc scan = begin_search(table, &entry, SnapshotSelf);

		if (index_getnext_slot(scan, ForwardScanDirection, leaf->found))
		{
			/* The server shows the new row's spelling of the key. */
			form_entry(table, leaf->found, position, &entry);
			report_duplicate(leaf->info->ri_RelationDesc, &entry);
		}
		index_endscan(scan);
		ExecClearTuple(leaf->found);
	}
	MemoryContextSwitchTo(caller);
}

void
hot_table_check_index(HotTable *table, Oid index)
{
	const ResultRelInfo *info = table->leaf->info;

	for (int i = 0; i < info->ri_NumIndices; i++)
	{
		if (OidIsValid(index) ? RelationGetRelid(info->ri_IndexRelationDescs[i]) == index :
			i == table->leaf->key_index)
			check_position(table, i);
	}
}

/* ---- insertion ---- */

/* Raises 55006 while the current leaf is being repacked.  Waiting for that would deadlock. */
static void
check_not_repacked(HotLeaf *leaf)
{
	Relation	rel = leaf->info->ri_RelationDesc;
	const char *tool = leaf->accepts_rows ? NULL : repack_in_progress(rel);

	if (tool != NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_IN_USE),
				errmsg("cannot change or lock a cold row of table \"%s\" while %s is copying it",
					   RelationGetRelationName(rel), tool));
	leaf->accepts_rows = true;
}

/*
 * Has the server check the deferrable indexes that the current row may violate, as it does after an
 * INSERT.  The table's other triggers are hidden from it.
 */
static void
recheck_indexes(HotTable *table, TupleTableSlot *row, List *indexes)
{
	ResultRelInfo info = *table->leaf->info;
	TriggerDesc triggers = {
		.triggers = palloc_array(Trigger, info.ri_TrigDesc->numtriggers),
		.trig_insert_after_row = true
	};

	for (int i = 0; i < info.ri_TrigDesc->numtriggers; i++)
	{
		if (info.ri_TrigDesc->triggers[i].tgfoid == F_UNIQUE_KEY_RECHECK)
			triggers.triggers[triggers.numtriggers++] = info.ri_TrigDesc->triggers[i];
	}
	info.ri_TrigDesc = &triggers;
	AfterTriggerBeginQuery();
	ExecARInsertTriggers(table->estate, &info, row, indexes, NULL);
	AfterTriggerEndQuery(table->estate);
}

/* Indexes a tuple that has been added to the current leaf. */
static void
index_tuple(HotTable *table, TupleTableSlot *row)
{
	List	   *deferrable = compat_index_new_row(table->leaf->info, row, table->estate);

	if (deferrable != NIL)
		recheck_indexes(table, row, deferrable);
}

void
hot_table_insert(HotTable *table, CommandId command)
{
	const HotLeaf *leaf = table->leaf;
	Relation	rel = leaf->info->ri_RelationDesc;
	TupleDesc	desc = RelationGetDescr(rel);
	MemoryContext caller = MemoryContextSwitchTo(GetPerTupleMemoryContext(table->estate));

	check_not_repacked(table->leaf);
	for (int i = 0; i < desc->natts; i++)
		leaf->row->tts_isnull[i] |= compat_is_virtual_generated(TupleDescAttr(desc, i));
	table_tuple_insert(rel, leaf->row, command, TABLE_INSERT_NO_LOGICAL, NULL);
	index_tuple(table, leaf->row);
	touch_tuple(table, &leaf->row->tts_tid);
	MemoryContextSwitchTo(caller);
}

/* Replaces the last version of a tuple by a copy.  Returns false if it has left the partition. */
static bool
renew_tuple(HotTable *table, ItemPointerData tid, CommandId command, LockWaitPolicy policy)
{
	Relation	rel = table->leaf->info->ri_RelationDesc;
	TupleTableSlot *row = table->leaf->found;
	TM_FailureData failure;
	TM_Result	result = table_tuple_lock(rel, &tid, table->snapshot, row, command,
										  LockTupleNoKeyExclusive, policy,
										  TUPLE_LOCK_FLAG_FIND_LAST_VERSION, &failure);

	if (result != TM_Ok)
		return result != TM_Updated;

	/* Subscribers get this as an update that changes nothing. */
	CheckCmdReplicaIdentity(rel, CMD_UPDATE);
	if (compat_renew_row(rel, row, command))
		index_tuple(table, row);
	touch_tuple(table, &row->tts_tid);
	return true;
}

bool
hot_table_renew(HotTable *table, CommandId command, LockWaitPolicy policy)
{
	const HotLeaf *leaf = table->leaf;
	MemoryContext caller = MemoryContextSwitchTo(GetPerTupleMemoryContext(table->estate));
	bool		is_possible = !leaf->is_rewritten;
	List	   *versions = NIL;
	IndexEntry	entry;
	IndexScanDesc scan;

	form_entry(table, leaf->row, leaf->key_index, &entry);
	scan = begin_search(table, &entry, SnapshotAny);
	while (index_getnext_slot(scan, ForwardScanDirection, leaf->found))
	{
		TransactionId inserter = InvalidTransactionId;

		if (time_of(table, leaf->found) != hot_table_time(table) ||
			examine_version(table, leaf->found, &inserter) != ROW_HAS_MOVED)
			continue;

		/* No inserter is reported for a visible tuple that has been evicted. */
		is_possible &= TransactionIdIsValid(inserter);
		versions = lappend_copy(versions, leaf->found->tts_tid);
	}
	index_endscan(scan);
	foreach_ptr(ItemPointerData, tid, versions)
		is_possible = is_possible && renew_tuple(table, *tid, command, policy);
	ExecClearTuple(leaf->found);
	MemoryContextSwitchTo(caller);
	return is_possible;
}

/*
 * Recalling the cold row that a foreign key refers to, if the server checks that without a query.
 *
 * PostgreSQL 19 searches the index of an unpartitioned table directly, and would report a violation
 * for a cold row.  No hook precedes the key's trigger if that is deferred, or COPY fires it.  But
 * the check calls the hook for privileges just before its search.  So the cached index gets a
 * function of ours for starting a search, which learns the key.  Unless the row is hot, that runs
 * the query of older servers, which recalls and locks it.  The search then goes on as usual.
 */
#include "postgres.h"

#include "access/amapi.h"
#include "access/relscan.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_am.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "parser/analyze.h"
#include "parser/parsetree.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/reference_recall.h"
#include "pg/mirror/transparent/tier_union.h"
#include "pg/util/compat_heap.h"
#include "pg/util/internal_query.h"

/* Unlike the text of other internal queries, this lets the query start again. */
#define LOCK_QUERY_TEXT "<check of a foreign key by lakefdw>"

/* The table that a check is about to search.  An error can leave it set. */
static Oid	checked_table = InvalidOid;
static SubTransactionId checking_subtransaction;

/* The functions of a B-tree, with begin_search() in the place of btree_rescan */
static IndexAmRoutine watching_routine;
static amrescan_function btree_rescan = NULL;

/* Locks the heap's row with the keys of a search, and returns false if there is none by now. */
static bool
lock_hot_row(IndexScanDesc search, ScanKey keys, int count)
{
	Relation	rel = search->heapRelation;
	IndexScanDesc scan = compat_begin_index_scan(rel, search->indexRelation, search->xs_snapshot,
												 count);
	TupleTableSlot *row = table_slot_create(rel, NULL);
	TM_FailureData failure;
	bool		is_locked = false;

	index_rescan(scan, keys, count, NULL, 0);
	if (index_getnext_slot(scan, ForwardScanDirection, row))
	{
		ItemPointerData tid = row->tts_tid;

		is_locked = table_tuple_lock(rel, &tid, search->xs_snapshot, row,
									 GetCurrentCommandId(false), LockTupleKeyShare, LockWaitBlock,
									 TUPLE_LOCK_FLAG_LOCK_UPDATE_IN_PROGRESS, &failure) == TM_Ok;
	}
	index_endscan(scan);
	ExecDropSingleTupleTableSlot(row);
	return is_locked;
}

/* Returns the condition that a key of a search stands for. */
static Expr *
key_condition(IndexScanDesc search, const ScanKeyData *key)
{
	Relation	index = search->indexRelation;
	int			position = key->sk_attno - 1;
	AttrNumber	attnum = index->rd_index->indkey.values[position];
	Form_pg_attribute column = TupleDescAttr(RelationGetDescr(search->heapRelation), attnum - 1);
	Oid			left = index->rd_opcintype[position];
	Oid			right = OidIsValid(key->sk_subtype) ? key->sk_subtype : left;
	Oid			equality = get_opfamily_member(index->rd_opfamily[position], left, right,
											   BTEqualStrategyNumber);
	Node	   *value = (Node *) makeVar(1, attnum, column->atttypid, column->atttypmod,
										 column->attcollation, 0);

	if (IsPolymorphicType(left))
		left = right = getBaseType(column->atttypid);
	value = applyRelabelType(value, left, -1, column->attcollation, COERCE_IMPLICIT_CAST, -1,
							 false);
	return make_opclause(equality, BOOLOID, false, (Expr *) value,
						 (Expr *) makeConst(right, -1, key->sk_collation, get_typlen(right),
											key->sk_argument, false, get_typbyval(right)),
						 InvalidOid, key->sk_collation);
}

/* Runs SELECT ... FOR KEY SHARE on all rows of the table, for the keys of a search. */
static void
lock_any_row(const Mirror *mirror, IndexScanDesc search, const ScanKeyData *keys, int count)
{
	MemoryContext context = AllocSetContextCreate(CurTransactionContext, "referenced row",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	List	   *quals = NIL;
	Query	   *query;
	PlannedStmt *plan;
	QueryDesc  *run;

	for (int i = 0; i < count; i++)
		quals = lappend(quals, key_condition(search, &keys[i]));
	query = tier_select_from_source(mirror, NIL, make_ands_explicit(quals));
	rt_fetch(1, query->rtable)->rellockmode = RowShareLock;
	applyLockingClause(query, 1, LCS_FORKEYSHARE, LockWaitBlock, false);
	plan = internal_plan(query);
	PushCopiedSnapshot(GetTransactionSnapshot());
	run = CreateQueryDesc(plan, LOCK_QUERY_TEXT, GetActiveSnapshot(), InvalidSnapshot,
						  None_Receiver, NULL, NULL, 0);
	ExecutorStart(run, 0);
	compat_executor_run(run);
	ExecutorFinish(run);
	ExecutorEnd(run);
	FreeQueryDesc(run);
	PopActiveSnapshot();
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}

/* Makes the row that a check looks for hot, and lets its search see that. */
static void
recall_referenced_row(IndexScanDesc search, ScanKey keys, int count)
{
	const Mirror *mirror;

	if (lock_hot_row(search, keys, count))
		return;
	mirror = transparent_mirror(RelationGetRelid(search->heapRelation));
	if (mirror == NULL)
		return;
	lock_any_row(mirror, search, keys, count);

	/* The check locks the row with the command ID of its own snapshot. */
	search->xs_snapshot->curcid = GetCurrentCommandId(false);

	/*
	 * Another transaction may have recalled it.  The scan frees this
	 * snapshot.
	 */
	search->xs_snapshot = RegisterSnapshot(GetTransactionSnapshot());
	search->xs_temp_snap = true;
}

/* Implements amrescan for the unique indexes of a table that has been checked. */
static void
begin_search(IndexScanDesc search, ScanKey keys, int count, ScanKey orders, int order_count)
{
	bool		is_check = search->indexRelation->rd_index->indrelid == checked_table &&
		checking_subtransaction == GetCurrentSubTransactionId() && InNoForceRLSOperation();

	checked_table = InvalidOid;
	if (is_check)
		recall_referenced_row(search, keys, count);
	btree_rescan(search, keys, count, orders, order_count);
}

/* Makes the unique indexes of a table call begin_search(), until they are next invalidated. */
static void
watch_indexes(Oid relid)
{
	Relation	rel = table_open(relid, NoLock);
	List	   *indexes = RelationGetIndexList(rel);

	foreach_oid(oid, indexes)
	{
		Relation	index = index_open(oid, AccessShareLock);

		if (index->rd_index->indisunique && index->rd_rel->relam == BTREE_AM_OID)
		{
			if (btree_rescan == NULL)
			{
				watching_routine = *index->rd_indam;
				btree_rescan = watching_routine.amrescan;
				watching_routine.amrescan = begin_search;
			}
			index->rd_indam = &watching_routine;
		}
		index_close(index, AccessShareLock);
	}
	list_free(indexes);
	table_close(rel, NoLock);
}

/* The server's check is recognized by its range table entry, which unlike a query's has no name. */
void
reference_recall_prepare(const List *range_table)
{
	const RangeTblEntry *rte = list_length(range_table) == 1 ? linitial(range_table) : NULL;

	checked_table = InvalidOid;
	if (rte == NULL || rte->eref != NULL || !InNoForceRLSOperation() ||
		transparent_mirror(rte->relid) == NULL)
		return;
	watch_indexes(rte->relid);
	checked_table = rte->relid;
	checking_subtransaction = GetCurrentSubTransactionId();
}

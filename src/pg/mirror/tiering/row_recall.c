/*
 * Moving single cold rows of a transparent table back to its heap, for a running statement.
 *
 * The server then changes or locks them like any other rows.  A recall is the inverse of an
 * eviction: the row becomes an old hot row, whose copy in the lake is current.  So it queues
 * nothing, fires no trigger and writes nothing to the lake.
 *
 * 1. A row is inserted only if it has not changed since the snapshot under which it was read.
 * hot_table.c finds the changes that went through the heap, and cold_version.c the others.
 *
 * 2. No other session can recall the row between that test and the insertion (tier_lock.c).
 *
 * 3. Rows are recalled in the order of their keys, so that two statements do not deadlock.
 *
 * 4. A DELETE or a locking clause runs no index expression on a heap table.  So those of a recall
 * never get more privileges than the table's owner has.
 *
 * 5. A statement that cannot start again could not see a row that another transaction has recalled
 * since its snapshot.  In READ COMMITTED it gets a copy of the latest version, as after any
 * concurrent update.
 */
#include "postgres.h"

#include "access/xact.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "parser/parsetree.h"
#include "storage/lmgr.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/tuplesort.h"
#include "utils/typcache.h"

#include "pg/config/guc.h"
#include "pg/mirror/cold/cold_version.h"
#include "pg/mirror/cold/tier_lock.h"
#include "pg/mirror/tiering/hot_table.h"
#include "pg/mirror/tiering/row_recall.h"
#include "pg/testing/injection_point.h"
#include "pg/util/compat.h"

struct RowRecall
{
	MemoryContext context;		/* owns this */
	WriteStatement *statement;
	const Mirror *mirror;
	Snapshot	snapshot;
	LockWaitPolicy policy;
	HotTable   *table;
	bool		may_insert;		/* see prepare_insertions() */
	bool		renews_rows;	/* see invariant 5 */
	bool		is_outdated;
	Tuplesortstate *postponed;	/* NULL if there are no such rows */
	int64		postponed_count;
};

RowRecall *
row_recall_begin(WriteStatement *statement, const Mirror *mirror, Snapshot snapshot,
				 LockWaitPolicy policy)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "recall",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	RowRecall  *recall = palloc0(sizeof *recall);

	injection_point("recall-begin");
	write_statement_pin(statement, mirror);
	recall->context = context;
	recall->statement = statement;
	recall->mirror = mirror;
	recall->snapshot = snapshot;
	recall->policy = policy;
	recall->table = hot_table_open(mirror, snapshot);
	MemoryContextSwitchTo(caller);
	return recall;
}

void
row_recall_keep_snapshot(RowRecall *recall)
{
	recall->renews_rows = !IsolationUsesXactSnapshot();
}

/* Raises 55P03 for NOWAIT, and otherwise returns whether the statement waits for a row. */
static bool
may_wait(const RowRecall *recall)
{
	if (recall->policy == LockWaitError)
		ereport(ERROR,
				errcode(ERRCODE_LOCK_NOT_AVAILABLE),
				errmsg("could not obtain lock on row in relation \"%s\"",
					   get_rel_name(recall->mirror->source)));
	return recall->policy == LockWaitBlock;
}

/* Raises 0A000 if the statement also changes the mirror, which would not see a row become hot. */
static void
check_mirror_is_unchanged(const RowRecall *recall)
{
	const PlannedStmt *plan = recall->statement->query->plannedstmt;

	foreach_int(index, compat_result_relations(plan))
	{
		if (rt_fetch(index, plan->rtable)->relid == recall->mirror->target)
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot change or lock a cold row of table \"%s\" in a statement that changes its mirror",
						   get_rel_name(recall->mirror->source)));
	}
}

/*
 * Excludes changes of the lake's rows before the first insertion, and looks for any since the
 * snapshot.  Returns false if no row can be inserted now.
 */
static bool
prepare_insertions(RowRecall *recall)
{
	const Mirror *mirror = recall->mirror;

	if (recall->may_insert)
		return true;

	/* The claim would take the row for a restored copy of a cold one. */
	boundary_check_claimed(mirror);
	check_mirror_is_unchanged(recall);
	if (!tier_lock_recall(mirror->target, false))
	{
		if (!may_wait(recall))
			return false;
		(void) tier_lock_recall(mirror->target, true);
	}
	recall->is_outdated |= cold_version_has_changed(mirror->target, recall->snapshot);
	recall->may_insert = !recall->is_outdated;
	return recall->may_insert;
}

static void
check_limit(const RowRecall *recall, int64 further_rows)
{
	if (recall->statement->recalled_rows + further_rows > lake_max_recalled_rows)
		ereport(ERROR,
				errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				errmsg("statement would move more than %d cold rows back to table \"%s\"",
					   lake_max_recalled_rows, get_rel_name(recall->mirror->source)),
				errdetail("Conditions that are volatile or correlated do not limit those rows."),
				errhint("Process fewer rows in each statement, or raise lakefdw.max_recalled_rows."));
}

/* Inserts the current row if it is still cold, and returns the place where it was found. */
static RowPlace
try_insert(RowRecall *recall, TransactionId *holder)
{
	Oid			target = recall->mirror->target;
	Timestamp	time = hot_table_time(recall->table);
	RowPlace	place;

	tier_lock_time(target, time);
	place = hot_table_find(recall->table, holder);
	if (place == ROW_IS_COLD)
	{
		check_limit(recall, 1);
		hot_table_insert(recall->table, recall->statement->recall_command);
		write_statement_note_recall(recall->statement);
	}
	tier_unlock_time(target, time);
	return place;
}

/* Recalls the current row, and returns whether it has been inserted. */
static bool
recall_current_row(RowRecall *recall)
{
	if (!prepare_insertions(recall))
		return false;
	for (;;)
	{
		TransactionId holder = InvalidTransactionId;
		RowPlace	place = try_insert(recall, &holder);

		if (place == ROW_HAS_MOVED)
			recall->is_outdated |= !recall->renews_rows ||
				!hot_table_renew(recall->table, recall->statement->recall_command, recall->policy);
		if (place != ROW_IS_BUSY || !may_wait(recall))
			return place == ROW_IS_COLD;
		XactLockTableWait(holder, NULL, NULL, XLTW_None);
	}
}

/* Makes a row the current one, and returns whether it may have to be inserted. */
static bool
needs_recall(RowRecall *recall, Datum row)
{
	TransactionId holder;
	RowPlace	place;

	ExecStoreHeapTupleDatum(row, hot_table_slot(recall->table));
	hot_table_route(recall->table);
	place = hot_table_find(recall->table, &holder);
	recall->is_outdated |= place == ROW_HAS_MOVED && !recall->renews_rows;
	return !recall->is_outdated && place != ROW_IS_HOT;
}

bool
row_recall_now(RowRecall *recall, Datum row)
{
	SavedIdentity caller = identity_reduce(recall->mirror->owner);
	bool		is_inserted = needs_recall(recall, row) && recall_current_row(recall);

	identity_restore(&caller);
	return is_inserted;
}

/* Begins a sort of the source's rows by the mirror's key. */
static Tuplesortstate *
begin_sort(const Mirror *mirror, TupleDesc desc)
{
	AttrNumber	attnums[INDEX_MAX_KEYS + 1];
	Oid			operators[lengthof(attnums)];
	Oid			collations[lengthof(attnums)];
	bool		nulls_first[lengthof(attnums)] = {0};
	int			count = 0;

	foreach_node(String, name, mirror_columns(mirror->queue))
	{
		AttrNumber	attnum = get_attnum(mirror->source, name->sval);
		Form_pg_attribute column = TupleDescAttr(desc, attnum - 1);

		attnums[count] = attnum;
		operators[count] = lookup_type_cache(column->atttypid, TYPECACHE_LT_OPR)->lt_opr;
		collations[count++] = column->attcollation;
	}
	return tuplesort_begin_heap(desc, count, attnums, operators, collations, nulls_first, work_mem,
								NULL, TUPLESORT_NONE);
}

void
row_recall_later(RowRecall *recall, Datum row)
{
	TupleTableSlot *slot = hot_table_slot(recall->table);
	SavedIdentity user = identity_reduce(recall->mirror->owner);
	bool		is_needed = needs_recall(recall, row);

	identity_restore(&user);
	if (!is_needed)
		return;
	check_limit(recall, ++recall->postponed_count);
	if (recall->postponed == NULL)
	{
		MemoryContext caller = MemoryContextSwitchTo(recall->context);

		recall->postponed = begin_sort(recall->mirror, slot->tts_tupleDescriptor);
		MemoryContextSwitchTo(caller);
	}
	tuplesort_puttupleslot(recall->postponed, slot);
}

bool
row_recall_is_outdated(const RowRecall *recall)
{
	return recall->is_outdated;
}

static void
recall_postponed_rows(RowRecall *recall)
{
	TupleTableSlot *row = hot_table_slot(recall->table);
	TupleTableSlot *sorted = MakeSingleTupleTableSlot(row->tts_tupleDescriptor,
													  &TTSOpsMinimalTuple);
	SavedIdentity caller = identity_reduce(recall->mirror->owner);

	tuplesort_performsort(recall->postponed);
	while (!recall->is_outdated &&
		   tuplesort_gettupleslot(recall->postponed, true, false, sorted, NULL))
	{
		CHECK_FOR_INTERRUPTS();
		ExecCopySlot(row, sorted);
		hot_table_route(recall->table);
		(void) recall_current_row(recall);
	}
	identity_restore(&caller);
	ExecDropSingleTupleTableSlot(sorted);
	tuplesort_end(recall->postponed);
}

bool
row_recall_end(RowRecall *recall)
{
	MemoryContext caller = MemoryContextSwitchTo(recall->context);
	bool		is_complete;

	if (recall->postponed != NULL)
		recall_postponed_rows(recall);
	is_complete = !recall->is_outdated;
	hot_table_close(recall->table);

	/*
	 * TOAST values have the current command ID, under which they could not be
	 * deleted.
	 */
	if (recall->may_insert)
		CommandCounterIncrement();
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(recall->context);
	return is_complete;
}

void
row_recall_throw_outdated(void)
{
	ereport(ERROR,
			errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
			errmsg("could not serialize access due to concurrent update"),
			errdetail("Another transaction has moved or changed an old row of a tiered table."));
}

/*
 * The running statements that may change or lock rows of transparent tables.
 *
 * A statement must see the rows that it recalls, as if they had been there when it began.  So it
 * skips a command ID before it starts, and inserts them under that one.  No earlier snapshot of the
 * transaction sees that ID, so a cursor cannot get a row twice.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "pg/mirror/cold/tier_lock.h"
#include "pg/mirror/tiering/write_statement.h"
#include "pg/mirror/transparency.h"
#include "pg/util/compat.h"

/* The WriteStatements, newest first */
static dlist_head statements = DLIST_STATIC_INIT(statements);

/* The IDs under which this transaction has recalled rows, in TopTransactionContext */
static Bitmapset *recall_commands = NULL;

/* Does a plan do nothing to existing rows but read them? */
static bool
only_reads_rows(const PlannedStmt *plan)
{
	if (plan->hasModifyingCTE || plan->rowMarks != NIL)
		return false;
	if (plan->commandType == CMD_INSERT && IsA(plan->planTree, ModifyTable))
		return ((const ModifyTable *) plan->planTree)->onConflictAction == ONCONFLICT_NONE &&
			plan->subplans == NIL;

	/*
	 * A locking clause whose tables have all been pruned leaves only its
	 * checks.
	 */
	return plan->commandType == CMD_SELECT && plan->subplans == NIL;
}

/* Returns the OIDs of the mirrors of the transparent tables that a plan changes or locks. */
static List *
written_mirrors(const PlannedStmt *plan)
{
	List	   *targets = NIL;

	if (!transparency_is_in_use() || only_reads_rows(plan))
		return NIL;
	foreach_ptr(const RangeTblEntry, rte, plan->rtable)
	{
		const Mirror *mirror;

		if (rte->rtekind != RTE_RELATION || rte->rellockmode == AccessShareLock)
			continue;
		mirror = transparent_mirror_containing(rte->relid);
		if (mirror != NULL)
			targets = list_append_unique_oid(targets, mirror->target);
	}
	return targets;
}

/* Skips a command ID, makes the query's snapshot see it, and returns it. */
static CommandId
reserve_command(QueryDesc *query)
{
	CommandId	reserved = GetCurrentCommandId(true);

	CommandCounterIncrement();
	PushCopiedSnapshot(query->snapshot);
	UpdateActiveSnapshotCommandId();
	UnregisterSnapshot(query->snapshot);
	query->snapshot = RegisterSnapshot(GetActiveSnapshot());
	PopActiveSnapshot();
	return reserved;
}

static void
unlink_statement(void *node)
{
	dlist_delete(node);
}

void
write_statement_begin(QueryDesc *query)
{
	List	   *targets = written_mirrors(query->plannedstmt);
	MemoryContext context;
	MemoryContext caller;
	WriteStatement *statement;

	/* The server is about to reject such a statement. */
	if (targets == NIL || XactReadOnly || IsInParallelMode())
		return;
	foreach_oid(target, targets)
		tier_lock_statement(target);
	context = AllocSetContextCreate(CurrentMemoryContext, "write statement", ALLOCSET_SMALL_SIZES);
	caller = MemoryContextSwitchTo(context);
	statement = palloc0(sizeof *statement);
	statement->context = context;
	statement->query = query;
	statement->announced = list_copy(targets);
	MemoryContextSwitchTo(caller);
	statement->recall_command = reserve_command(query);
	statement->unlink = (MemoryContextCallback) {unlink_statement, &statement->node};
	MemoryContextRegisterResetCallback(context, &statement->unlink);
	dlist_push_head(&statements, &statement->node);
}

void
write_statement_started(const QueryDesc *query)
{
	WriteStatement *statement = write_statement_of(query);

	if (statement != NULL)
		statement->is_started = true;
}

void
write_statement_end(const QueryDesc *query)
{
	WriteStatement *statement = write_statement_of(query);

	if (statement == NULL || !statement->is_started)
		return;
	foreach_oid(target, statement->pinned)
		tier_unlock_old_rows(target);
	foreach_oid(target, statement->announced)
		tier_unlock_statement(target);
	MemoryContextDelete(statement->context);
}

WriteStatement *
write_statement_of(const QueryDesc *query)
{
	dlist_iter	iter;

	dlist_foreach(iter, &statements)
	{
		WriteStatement *statement = dlist_container(WriteStatement, node, iter.cur);

		if (statement->query == query)
			return statement;
	}
	return NULL;
}

WriteStatement *
write_statement_active(void)
{
	dlist_iter	iter;

	dlist_foreach(iter, &statements)
	{
		WriteStatement *statement = dlist_container(WriteStatement, node, iter.cur);

		if (statement->recall_command + 1 == GetActiveSnapshot()->curcid)
			return statement;
	}
	return NULL;
}

void
write_statement_pin(WriteStatement *statement, const Mirror *mirror)
{
	MemoryContext caller;

	if (list_member_oid(statement->pinned, mirror->target))
		return;
	tier_lock_old_rows(mirror->target);
	caller = MemoryContextSwitchTo(statement->context);
	statement->pinned = lappend_oid(statement->pinned, mirror->target);
	MemoryContextSwitchTo(caller);
}

void
write_statement_push_snapshot(const EState *estate)
{
	dlist_iter	iter;

	PushCopiedSnapshot(estate->es_snapshot);
	dlist_foreach(iter, &statements)
	{
		const WriteStatement *statement = dlist_container(WriteStatement, node, iter.cur);

		if (statement->query->snapshot == estate->es_snapshot && statement->query->estate != NULL &&
			statement->query->estate->es_plannedstmt == estate->es_plannedstmt)
			GetActiveSnapshot()->curcid = statement->recall_command;
	}
}

static void
forget_recalls(void *arg)
{
	recall_commands = NULL;
}

void
write_statement_note_recall(WriteStatement *statement)
{
	static MemoryContextCallback forget = {forget_recalls};
	MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);

	if (recall_commands == NULL)
		MemoryContextRegisterResetCallback(TopTransactionContext, &forget);
	recall_commands = bms_add_member(recall_commands, statement->recall_command);
	statement->recalled_rows++;
	MemoryContextSwitchTo(caller);
}

bool
write_statement_any_recalled(void)
{
	return recall_commands != NULL;
}

bool
write_statement_has_recalled(TupleTableSlot *row)
{
	HeapTupleHeader header = ExecFetchSlotHeapTuple(row, false, NULL)->t_data;

	return TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(header)) &&
		bms_is_member(HeapTupleHeaderGetCmin(header), recall_commands);
}

/*
 * Recalling the cold rows that INSERT ... ON CONFLICT collides with.
 *
 * The server looks for a conflict in the heap's indexes, so the row must be there by then.  Its key
 * is known only after the BEFORE triggers and the generated columns.  At just that point the server
 * tests the row against the policies for INSERT, in every partition.  So the statement gets one
 * more such test, which recalls the rows and always passes.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "parser/parsetree.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/typcache.h"

#include "pg/mirror/cold/key_summary.h"
#include "pg/mirror/tiering/row_recall.h"
#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/kept_references.h"
#include "pg/mirror/transparent/key_rows.h"
#include "pg/mirror/transparent/upsert_recall.h"
#include "pg/planner/time_travel.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"

PG_FUNCTION_INFO_V1(lakefdw_recall_conflicts);

void
upsert_recall_add(Query *query)
{
	static const Oid types[] = {INTERNALOID, ANYOID};
	RangeTblEntry *rte;
	WithCheckOption *test;
	List	   *arguments;

	if (query->onConflict == NULL)
		return;
	rte = rt_fetch(query->resultRelation, query->rtable);
	if (transparent_mirror_containing(rte->relid) == NULL)
		return;
	extension_check_version();

	/*
	 * SQL cannot pass a value of type internal, and so cannot call the
	 * function.
	 */
	arguments = list_make2(makeNullConst(INTERNALOID, -1, InvalidOid),
						   makeWholeRowVar(rte, query->resultRelation, 0, false));
	test = makeNode(WithCheckOption);
	test->kind = WCO_RLS_INSERT_CHECK;
	test->relname = get_rel_name(rte->relid);
	test->qual = (Node *) makeFuncExpr(time_travel_companion("recall_conflicts", types,
															 lengthof(types)),
									   BOOLOID, arguments, InvalidOid, InvalidOid,
									   COERCE_EXPLICIT_CALL);
	query->withCheckOptions = lappend(query->withCheckOptions, test);
}

/* What one execution keeps for all of its rows */
typedef struct Upsert
{
	WriteStatement *statement;
	const Mirror *mirror;
	const List *keys;			/* ColdKeys */
	TupleTableSlot *row;

	/*
	 * The statement's snapshot will do for this.  A row that is summarized
	 * later stays in the heap until the statement has ended (tier_lock.c).
	 */
	KeySummary	summary;
	bool		has_old_rows;
} Upsert;

static Upsert *
begin_upsert(FunctionCallInfo fcinfo)
{
	MemoryContext caller = MemoryContextSwitchTo(fcinfo->flinfo->fn_mcxt);
	Oid			type = get_fn_expr_argtype(fcinfo->flinfo, 1);
	Oid			relid = get_typ_typrelid(type);
	Upsert	   *self = palloc(sizeof *self);
	Snapshot	snapshot;

	self->statement = write_statement_active();
	self->mirror = transparent_mirror_containing(relid);
	if (self->statement == NULL || self->mirror == NULL)
		elog(ERROR, "ON CONFLICT cannot recall rows of table \"%s\"", get_rel_name(relid));
	snapshot = self->statement->query->snapshot;
	self->keys = cold_keys_of(self->mirror->source, relid);
	self->row = MakeSingleTupleTableSlot(lookup_rowtype_tupdesc_copy(type, -1), &TTSOpsVirtual);
	self->summary = key_summary_open(self->mirror->target, snapshot);
	self->has_old_rows = transparency_boundary(self->mirror, snapshot).value != DT_NOBEGIN;
	MemoryContextSwitchTo(caller);
	return self;
}

/* OldRowCallback: recalls a row with the RowRecall arg. */
static void
recall_row(Datum row, void *arg)
{
	(void) row_recall_now(arg, row);
}

/*
 * Recalls the rows that may have a key, and returns false if one has moved meanwhile.  Like the
 * server's search for a conflict, this uses the latest snapshot in READ COMMITTED.
 */
static bool
recall_key(const Upsert *self, const ColdKey *key, KeyValues *values)
{
	KeyRow		row = {values->values, values->nulls};
	RowRecall  *recall;
	bool		is_complete;

	/* Wait for an eviction before the snapshot, which must see it. */
	write_statement_pin(self->statement, self->mirror);
	PushCopiedSnapshot(GetTransactionSnapshot());
	recall = row_recall_begin(self->statement, self->mirror, GetActiveSnapshot(), LockWaitBlock);
	key_rows_visit(self->mirror, key, list_make1(&row), recall_row, recall);
	is_complete = row_recall_end(recall);
	PopActiveSnapshot();
	return is_complete;
}

/* Recalls the cold rows that have a unique key of the second argument, and returns true. */
Datum
lakefdw_recall_conflicts(PG_FUNCTION_ARGS)
{
	const Upsert *self = fcinfo->flinfo->fn_extra;

	if (self == NULL)
		self = fcinfo->flinfo->fn_extra = begin_upsert(fcinfo);
	if (!self->has_old_rows)
		PG_RETURN_BOOL(true);
	ExecStoreHeapTupleDatum(PG_GETARG_DATUM(1), self->row);
	foreach_ptr(const ColdKey, key, self->keys)
	{
		KeyValues	values;

		if (!OidIsValid(key->index) || key->is_deferrable ||
			!cold_key_read(key, self->row, &values))
			continue;
		if (!key_summary_may_have(&self->summary, key->signature,
								  cold_key_fingerprint(key, &values)))
			continue;
		while (!recall_key(self, key, &values))
		{
			if (IsolationUsesXactSnapshot())
				row_recall_throw_outdated();
			CHECK_FOR_INTERRUPTS();
		}
		kept_references_skip(self->statement->query->estate);
	}
	PG_RETURN_BOOL(true);
}

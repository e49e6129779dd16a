/*
 * Recalling the cold rows that INSERT ... ON CONFLICT collides with.
 *
 * The server looks for a conflict in the heap's indexes, so the row must be there by then.  Its key
 * is known only after the BEFORE triggers and the generated columns.  At just that point the server
 * tests the row against the policies for INSERT, in every partition.  So the statement gets one
 * more such test, which recalls the rows and always passes.
 *
 * A statement that keeps needing the lake reads its input ahead, and recalls the rows for a whole
 * batch with one scan for each key.  The test then passes over the keys of that batch.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "access/table.h"
#include "access/tupconvert.h"
#include "access/xact.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "parser/parsetree.h"
#include "utils/hsearch.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/typcache.h"

#include "pg/mirror/cold/key_summary.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/tiering/row_recall.h"
#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/kept_references.h"
#include "pg/mirror/transparent/key_rows.h"
#include "pg/mirror/transparent/read_ahead.h"
#include "pg/mirror/transparent/upsert_recall.h"
#include "pg/planner/time_travel.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"

PG_FUNCTION_INFO_V1(lakefdw_recall_conflicts);

/* The arguments of lake_private.recall_conflicts() */
enum
{
	ARG_GUARD,
	ARG_ROW,					/* has the type of the statement's target */
	ARG_LEAF,					/* the table that it goes to */
	ARG_MAY_READ_AHEAD
};

/* A statement reads ahead after looking for this many keys in the lake. */
#define SINGLE_LOOKUPS 4

void
upsert_recall_add(Query *query)
{
	static const Oid types[] = {INTERNALOID, ANYOID, OIDOID, BOOLOID};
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
	arguments = list_make4(makeNullConst(INTERNALOID, -1, InvalidOid),
						   makeWholeRowVar(rte, query->resultRelation, 0, false),
						   makeVar(query->resultRelation, TableOidAttributeNumber, OIDOID, -1,
								   InvalidOid, 0),
						   makeBoolConst(read_ahead_is_safe(query), false));
	test = makeNode(WithCheckOption);
	test->kind = WCO_RLS_INSERT_CHECK;
	test->relname = get_rel_name(rte->relid);
	test->qual = (Node *) makeFuncExpr(time_travel_companion("recall_conflicts", types,
															 lengthof(types)),
									   BOOLOID, arguments, InvalidOid, InvalidOid,
									   COERCE_EXPLICIT_CALL);
	query->withCheckOptions = lappend(query->withCheckOptions, test);
}

/* What one execution keeps for the rows of one leaf */
typedef struct Upsert
{
	WriteStatement *statement;
	const Mirror *mirror;
	Oid			target;			/* the table that the statement names */
	const List *keys;			/* the leaf's ColdKeys */
	TupleTableSlot *row;		/* has the target's columns */
	TupleConversionMap *map;	/* from those to the leaf's, or NULL */
	TupleTableSlot *leaf_row;	/* for the result of that */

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
	Oid			type = get_fn_expr_argtype(fcinfo->flinfo, ARG_ROW);
	Oid			leaf = PG_GETARG_OID(ARG_LEAF);
	Upsert	   *self = palloc0(sizeof *self);
	Snapshot	snapshot;

	self->target = get_typ_typrelid(type);
	self->statement = write_statement_active();
	self->mirror = transparent_mirror_containing(self->target);
	if (self->statement == NULL || self->mirror == NULL)
		elog(ERROR, "ON CONFLICT cannot recall rows of table \"%s\"", get_rel_name(self->target));
	snapshot = self->statement->query->snapshot;
	self->keys = cold_keys_of(self->mirror->source, leaf);
	self->row = MakeSingleTupleTableSlot(lookup_rowtype_tupdesc_copy(type, -1), &TTSOpsVirtual);
	if (leaf != self->target)
		self->map = convert_tuples_by_name(self->row->tts_tupleDescriptor,
										   lookup_rowtype_tupdesc_copy(get_rel_type_id(leaf), -1));
	if (self->map != NULL)
		self->leaf_row = MakeSingleTupleTableSlot(self->map->outdesc, &TTSOpsVirtual);
	self->summary = key_summary_open(self->mirror->target, snapshot);
	self->has_old_rows = transparency_boundary(self->mirror, snapshot).value != DT_NOBEGIN;
	MemoryContextSwitchTo(caller);
	return self;
}

/* Computes a key for a row, and returns whether ON CONFLICT could find an old row with it. */
static bool
may_conflict(const Upsert *self, const ColdKey *key, TupleTableSlot *row, KeyValues *values)
{
	return OidIsValid(key->index) && !key->is_deferrable && cold_key_read(key, row, values) &&
		key_summary_may_have(&self->summary, key->signature, cold_key_fingerprint(key, values));
}

/* Returns a number that stands for some values of one key. */
static uint64
key_digest(const ColdKey *key, const KeyValues *values)
{
	return cold_key_fingerprint(key, values) ^ (uint64) key->signature;
}

/* ---- recalling ---- */

/* The state of a statement that reads ahead */
typedef struct BatchRecall
{
	const Upsert *upsert;		/* any of the statement's */
	TupleTableSlot *old_row;	/* has the source's columns */
	HTAB	   *digests;		/* the batch's keys; NULL before the first */
} BatchRecall;

/* A search of the lake for one key */
typedef struct Lookup
{
	const ColdKey *key;
	const BatchRecall *batch;	/* NULL for a single row */
	RowRecall  *recall;
} Lookup;

static bool
batch_has(const BatchRecall *batch, const ColdKey *key, const KeyValues *values)
{
	uint64		digest = key_digest(key, values);

	return batch != NULL && batch->digests != NULL &&
		hash_search(batch->digests, &digest, HASH_FIND, NULL) != NULL;
}

/* OldRowCallback: recalls a row for the Lookup arg.  A search for several keys finds others too. */
static void
recall_row(Datum row, void *arg)
{
	const Lookup *lookup = arg;
	KeyValues	values;

	if (lookup->batch == NULL)
	{
		(void) row_recall_now(lookup->recall, row);
		return;
	}
	ExecStoreHeapTupleDatum(row, lookup->batch->old_row);
	if (cold_key_read(lookup->key, lookup->batch->old_row, &values) &&
		batch_has(lookup->batch, lookup->key, &values))
		row_recall_later(lookup->recall, row);
}

/*
 * Recalls the rows that may have one of the listed KeyRows.  Like the server's search for a
 * conflict, this uses the latest snapshot in READ COMMITTED.
 */
static void
recall_keys(const Upsert *self, Lookup lookup, const List *rows)
{
	/* Wait for an eviction before the snapshot, which must see it. */
	write_statement_pin(self->statement, self->mirror);
	for (bool is_complete = false; !is_complete;)
	{
		CHECK_FOR_INTERRUPTS();
		PushCopiedSnapshot(GetTransactionSnapshot());
		lookup.recall = row_recall_begin(self->statement, self->mirror, GetActiveSnapshot(),
										 LockWaitBlock);
		key_rows_visit(self->mirror, lookup.key, rows, recall_row, &lookup);
		is_complete = row_recall_end(lookup.recall);
		PopActiveSnapshot();
		if (!is_complete && IsolationUsesXactSnapshot())
			row_recall_throw_outdated();
	}
}

/* ---- batches ---- */

/* Does a key depend on a generated column, which the statement's input lacks? */
static bool
is_generated(const ColdKey *key, TupleDesc desc)
{
	for (int i = -1; (i = bms_next_member(key->columns, i)) >= 0;)
	{
		AttrNumber	attnum = i + FirstLowInvalidHeapAttributeNumber;

		if (attnum <= 0 || TupleDescAttr(desc, attnum - 1)->attgenerated)
			return true;
	}
	return false;
}

/* Adds the values of a key in a row to a batch, and returns them as a KeyRow. */
static KeyRow *
add_to_batch(BatchRecall *batch, const ColdKey *key, const KeyValues *values)
{
	int			count = list_length(key->parts);
	uint64		digest = key_digest(key, values);
	KeyRow	   *row = palloc(sizeof *row);

	(void) hash_search(batch->digests, &digest, HASH_ENTER, NULL);
	row->values = memcpy(palloc_array(Datum, count), values->values, count * sizeof(Datum));
	row->nulls = memcpy(palloc_array(bool, count), values->nulls, count * sizeof(bool));
	return row;
}

/* BatchCallback: recalls the rows that a batch collides with.  arg is the BatchRecall. */
static void
recall_batch(const List *rows, TupleTableSlot *slot, void *arg)
{
	BatchRecall *batch = arg;
	const Upsert *self = batch->upsert;
	HASHCTL		control = {
		.keysize = sizeof(uint64), .entrysize = sizeof(uint64), .hcxt = CurrentMemoryContext
	};

	batch->digests = hash_create("keys of a batch", list_length(rows), &control,
								 HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	foreach_ptr(const ColdKey, key, cold_keys_of(self->target, self->target))
	{
		List	   *doubtful = NIL;

		if (is_generated(key, batch->old_row->tts_tupleDescriptor))
			continue;
		foreach_ptr(HeapTupleData, row, rows)
		{
			KeyValues	values;

			CHECK_FOR_INTERRUPTS();
			if (may_conflict(self, key, ExecStoreHeapTuple(row, slot, false), &values))
				doubtful = lappend(doubtful, add_to_batch(batch, key, &values));
		}
		if (doubtful != NIL)
			recall_keys(self, (Lookup) {key, batch}, doubtful);
	}
}

/* Could a trigger change the rows of a source before they are inserted, or notice their order? */
static bool
has_before_triggers(Oid source)
{
	bool		is_found = false;

	foreach_oid(relid, mirror_source_tables(source, AccessShareLock))
	{
		Relation	rel = table_open(relid, NoLock);

		is_found |= rel->trigdesc != NULL && rel->trigdesc->trig_insert_before_row;
		table_close(rel, NoLock);
	}
	return is_found;
}

/* Makes the statement recall its further rows in batches, if its table permits that. */
static void
begin_batches(const Upsert *self)
{
	EState	   *estate = self->statement->query->estate;
	MemoryContext caller;
	BatchRecall *batch;

	if (self->target != self->mirror->source || has_before_triggers(self->target))
		return;
	caller = MemoryContextSwitchTo(estate->es_query_cxt);
	batch = palloc0(sizeof *batch);
	batch->upsert = self;
	batch->old_row = MakeSingleTupleTableSlot(self->row->tts_tupleDescriptor, &TTSOpsVirtual);
	self->statement->batch_recall = batch;
	MemoryContextSwitchTo(caller);
	read_ahead_begin(self->statement, recall_batch, batch);
}

/* Recalls the cold rows that have a unique key of a new row, and returns true. */
Datum
lakefdw_recall_conflicts(PG_FUNCTION_ARGS)
{
	const Upsert *self = fcinfo->flinfo->fn_extra;
	bool		may_read_ahead = PG_GETARG_BOOL(ARG_MAY_READ_AHEAD);
	TupleTableSlot *row;

	if (self == NULL)
		self = fcinfo->flinfo->fn_extra = begin_upsert(fcinfo);
	if (!self->has_old_rows)
		PG_RETURN_BOOL(true);
	ExecStoreHeapTupleDatum(PG_GETARG_DATUM(ARG_ROW), self->row);
	row = self->map == NULL ? self->row :
		execute_attr_map_slot(self->map->attrMap, self->row, self->leaf_row);
	foreach_ptr(const ColdKey, key, self->keys)
	{
		KeyValues	values;

		if (!may_conflict(self, key, row, &values))
			continue;
		if (!may_read_ahead || !batch_has(self->statement->batch_recall, key, &values))
		{
			KeyRow		single = {values.values, values.nulls};

			recall_keys(self, (Lookup) {key}, list_make1(&single));
			if (may_read_ahead && ++self->statement->conflict_lookups == SINGLE_LOOKUPS)
				begin_batches(self);
		}
		kept_references_skip(self->statement->query->estate);
	}
	PG_RETURN_BOOL(true);
}

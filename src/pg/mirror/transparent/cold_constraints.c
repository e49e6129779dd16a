/*
 * Verifying the new constraints of a transparent table on its cold rows.
 *
 * The server verifies a constraint by scanning the heap.  Once the command has ended, a query on
 * the whole table repeats that.  The constraint is enforced for new rows by then, so none can slip
 * in.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/partition.h"
#include "catalog/pg_am.h"
#include "catalog/pg_constraint.h"
#include "commands/trigger.h"
#include "executor/executor.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/partcache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "pg/mirror/tiering/empty_partition.h"
#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/cold_constraints.h"
#include "pg/mirror/transparent/tier_union.h"
#include "pg/util/compat.h"
#include "pg/util/internal_query.h"
#include "pg/util/system_scan.h"

typedef struct Verification
{
	const Mirror *mirror;
	Relation	source;
	Relation	rel;			/* has the constraints */
} Verification;

static bool is_verifying_reference = false;

/* Returns a query for expressions on the rows of self->rel that satisfy all quals. */
static Query *
select_rows(const Verification *self, List *exprs, List *quals)
{
	if (self->rel != self->source)
	{
		quals = list_concat(quals, RelationGetPartitionQual(self->rel));
		quals = map_partition_varattnos(quals, 1, self->source, self->rel);
		exprs = map_partition_varattnos(exprs, 1, self->source, self->rel);
	}
	return tier_select_from_source(self->mirror, exprs, make_ands_explicit(quals));
}

/* Runs such a query as the server runs a constraint, and returns the number of rows. */
static uint64
run_query(const Verification *self, Query *query, RowCallback callback, void *arg)
{
	SavedIdentity caller = identity_reduce(self->rel->rd_rel->relowner);
	uint64		rows;

	CommandCounterIncrement();
	PushActiveSnapshot(GetLatestSnapshot());
	rows = internal_run(query, callback, arg);
	PopActiveSnapshot();
	identity_restore(&caller);
	return rows;
}

/* ---- unique indexes ---- */

/* Compares the sorted keys of an index */
typedef struct KeyComparison
{
	Relation	rel;
	Relation	index;
	FmgrInfo	equal[INDEX_MAX_KEYS];
	TupleTableSlot *previous;	/* NULL before the first row */
	MemoryContext row_context;
} KeyComparison;

static bool
equals_previous(KeyComparison *self, TupleTableSlot *row)
{
	const TupleTableSlot *previous = self->previous;

	for (int i = 0; i < IndexRelationGetNumberOfKeyAttributes(self->index); i++)
	{
		if (row->tts_isnull[i] || previous->tts_isnull[i])
		{
			if (row->tts_isnull[i] != previous->tts_isnull[i] ||
				!self->index->rd_index->indnullsnotdistinct)
				return false;
		}
		else if (!DatumGetBool(FunctionCall2Coll(&self->equal[i], self->index->rd_indcollation[i],
												 row->tts_values[i], previous->tts_values[i])))
			return false;
	}
	return true;
}

/* RowCallback: raises 23505 if a key equals the one before it.  arg is the KeyComparison. */
static void
compare_key(TupleTableSlot *row, void *arg)
{
	KeyComparison *self = arg;
	MemoryContext caller = MemoryContextSwitchTo(self->row_context);

	slot_getallattrs(row);
	if (self->previous != NULL && equals_previous(self, row))
	{
		const char *name = RelationGetRelationName(self->index);
		const char *key = BuildIndexValueDescription(self->index, row->tts_values, row->tts_isnull);

		ereport(ERROR,
				errcode(ERRCODE_UNIQUE_VIOLATION),
				errmsg("could not create unique index \"%s\"", name),
				key != NULL ? errdetail("Key %s is duplicated.", key) :
				errdetail("Duplicate keys exist."),
				errtableconstraint(self->rel, name));
	}
	MemoryContextSwitchTo(caller);
	MemoryContextReset(self->row_context);
	if (self->previous == NULL)
		self->previous = MakeSingleTupleTableSlot(CreateTupleDescCopy(row->tts_tupleDescriptor),
												  &TTSOpsVirtual);
	ExecCopySlot(self->previous, row);
}

/* Returns the key columns of an index as expressions that have its collations. */
static List *
index_values(Relation rel, Relation index)
{
	List	   *expressions = RelationGetIndexExpressions(index);
	List	   *values = NIL;
	int			next_expression = 0;

	for (int i = 0; i < IndexRelationGetNumberOfKeyAttributes(index); i++)
	{
		AttrNumber	attnum = index->rd_index->indkey.values[i];
		Node	   *value;

		if (attnum == InvalidAttrNumber)
			value = list_nth(expressions, next_expression++);
		else
		{
			Form_pg_attribute column = TupleDescAttr(RelationGetDescr(rel), attnum - 1);

			value = (Node *) makeVar(1, attnum, column->atttypid, column->atttypmod,
									 column->attcollation, 0);
		}
		values = lappend(values, applyRelabelType(value, exprType(value), exprTypmod(value),
												  index->rd_indcollation[i], COERCE_IMPLICIT_CAST,
												  -1, false));
	}
	return values;
}

/* Sorts the keys of all rows as an index does, and raises 23505 if two are equal. */
static void
verify_index(const Verification *self, Relation index)
{
	Query	   *query = select_rows(self, index_values(self->rel, index),
									RelationGetIndexPredicate(index));
	KeyComparison comparison = {
		.rel = self->rel,
		.index = index,
		.row_context = AllocSetContextCreate(CurrentMemoryContext, "key", ALLOCSET_SMALL_SIZES)
	};

	foreach_node(TargetEntry, entry, query->targetList)
	{
		int			i = foreach_current_index(entry);
		Oid			type = index->rd_opcintype[i];
		SortGroupClause *order = makeNode(SortGroupClause);

		order->tleSortGroupRef = entry->ressortgroupref = i + 1;
		order->eqop = get_opfamily_member(index->rd_opfamily[i], type, type, BTEqualStrategyNumber);
		order->sortop = get_opfamily_member(index->rd_opfamily[i], type, type,
											BTLessStrategyNumber);
		query->sortClause = lappend(query->sortClause, order);
		fmgr_info(get_opcode(order->eqop), &comparison.equal[i]);
	}
	(void) run_query(self, query, compare_key, &comparison);
}

/* Is an index valid, but was not under a snapshot?  Without one, it never was. */
static bool
is_new_index(Relation index, Snapshot before)
{
	HeapTuple	old = before == NULL ? NULL :
		system_row(IndexRelationId, IndexRelidIndexId, RelationGetRelid(index), before);

	return index->rd_index->indisvalid &&
		(old == NULL || !((Form_pg_index) GETSTRUCT(old))->indisvalid);
}

/* Verifies the unique indexes that are new since a snapshot.  May skip the copies of a parent's. */
static void
verify_indexes(const Verification *self, Snapshot before, bool skips_inherited)
{
	foreach_oid(oid, RelationGetIndexList(self->rel))
	{
		Relation	index = index_open(oid, AccessShareLock);

		if (index->rd_index->indisunique && index->rd_rel->relam == BTREE_AM_OID &&
			!(skips_inherited && index->rd_rel->relispartition) && is_new_index(index, before))
			verify_index(self, index);
		index_close(index, AccessShareLock);
	}
}

/* ---- other constraints ---- */

static void
verify_check(const Verification *self, HeapTuple constraint)
{
	const char *name = NameStr(((Form_pg_constraint) GETSTRUCT(constraint))->conname);
	BooleanTest *is_violated = makeNode(BooleanTest);
	bool		is_null;
	Datum		tree = SysCacheGetAttr(CONSTROID, constraint, Anum_pg_constraint_conbin, &is_null);
	Query	   *query;

	is_violated->arg = compat_expand_virtual_columns(stringToNode(TextDatumGetCString(tree)),
													 self->rel);
	is_violated->booltesttype = IS_FALSE;
	is_violated->location = -1;
	query = select_rows(self, NIL, list_make1(is_violated));
	tier_union_replace(query, 1, self->mirror, TIER_OLD_ROWS);
	if (run_query(self, query, NULL, NULL) > 0)
		ereport(ERROR,
				errcode(ERRCODE_CHECK_VIOLATION),
				errmsg("check constraint \"%s\" of relation \"%s\" is violated by some row",
					   name, RelationGetRelationName(self->rel)),
				errtableconstraint(self->rel, name));
}

/* Runs the server's own query for a new foreign key, but on all rows of the table. */
static void
verify_reference(const Verification *self, Form_pg_constraint constraint)
{
	Relation	referenced = table_open(constraint->confrelid, RowShareLock);
	Trigger		trigger = {
		.tgname = NameStr(constraint->conname),
		.tgenabled = TRIGGER_FIRES_ON_ORIGIN,
		.tgisinternal = true,
		.tgconstrrelid = constraint->confrelid,
		.tgconstrindid = constraint->conindid,
		.tgconstraint = constraint->oid
	};
	volatile bool is_verified;

	PG_TRY();
	{
		is_verifying_reference = true;
		is_verified = RI_Initial_Check(&trigger, self->rel, referenced);
	}
	PG_FINALLY();
	{
		is_verifying_reference = false;
	}
	PG_END_TRY();
	if (!is_verified)
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("cannot verify foreign key \"%s\" on the cold rows of table \"%s\"",
					   trigger.tgname, RelationGetRelationName(self->rel)),
				errhint("Run the command as a role that can read all rows of table \"%s\".",
						RelationGetRelationName(referenced)));
	table_close(referenced, NoLock);
}

/* Returns copies of the rows of the table's own constraints that are valid since a snapshot. */
static List *
new_constraints(Oid relid, Snapshot before)
{
	SysScanDesc scan = system_scan(ConstraintRelationId, ConstraintRelidTypidNameIndexId,
								   Anum_pg_constraint_conrelid, relid, NULL);
	List	   *constraints = NIL;
	HeapTuple	row;

	while ((row = system_next(scan)) != NULL)
	{
		Form_pg_constraint form = (Form_pg_constraint) GETSTRUCT(row);
		HeapTuple	old = before == NULL ? NULL :
			system_row(ConstraintRelationId, ConstraintOidIndexId, form->oid, before);
		bool		was_valid = old != NULL && ((Form_pg_constraint) GETSTRUCT(old))->convalidated;

		if (form->convalidated && !was_valid && form->coninhcount == 0)
			constraints = lappend(constraints, heap_copytuple(row));
	}
	return constraints;
}

/* ---- entry points ---- */

void
cold_constraints_verify(Oid relid, Snapshot before)
{
	Verification self = {.mirror = transparent_mirror_containing(relid)};

	if (self.mirror == NULL || self.mirror->phase != MIRROR_TIERED ||
		!mirror_has_cold_rows(self.mirror))
		return;
	self.source = table_open(self.mirror->source, AccessShareLock);
	self.rel = table_open(relid, AccessShareLock);

	/* The rows of an attached table can collide in the parent's indexes. */
	verify_indexes(&self, before, before != NULL || partition_page_count(relid) == 0);
	foreach_ptr(HeapTupleData, row, new_constraints(relid, before))
	{
		Form_pg_constraint form = (Form_pg_constraint) GETSTRUCT(row);

		if (form->contype == CONSTRAINT_CHECK)
			verify_check(&self, row);
		else if (form->contype == CONSTRAINT_FOREIGN && self.rel == self.source)
			verify_reference(&self, form);
	}
	table_close(self.rel, NoLock);
	table_close(self.source, NoLock);
}

bool
cold_constraints_are_being_verified(void)
{
	return is_verifying_reference;
}

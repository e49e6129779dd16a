/*
 * The queries that verify one constraint of a transparent table, including its cold rows.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/partition.h"
#include "catalog/pg_type.h"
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

#include "pg/mirror/transparent/tier_union.h"
#include "pg/mirror/transparent/verify_rows.h"
#include "pg/util/compat.h"
#include "pg/util/internal_query.h"
#include "pg/util/system_scan.h"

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

/* Sorts the keys of all rows as the index does, and compares each with the previous one. */
void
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

/* ---- other constraints ---- */

/* Does any old row of self->rel satisfy a condition? */
static bool
has_old_row(const Verification *self, Expr *condition)
{
	Query	   *query = select_rows(self, NIL, list_make1(condition));

	tier_union_replace(query, 1, self->mirror, TIER_OLD_ROWS);
	return run_query(self, query, NULL, NULL) > 0;
}

void
verify_check(const Verification *self, HeapTuple constraint)
{
	const char *name = NameStr(((Form_pg_constraint) GETSTRUCT(constraint))->conname);
	BooleanTest *is_violated = makeNode(BooleanTest);
	bool		is_null;
	Datum		tree = SysCacheGetAttr(CONSTROID, constraint, Anum_pg_constraint_conbin, &is_null);

	is_violated->arg = compat_expand_virtual_columns(stringToNode(TextDatumGetCString(tree)),
													 self->rel);
	is_violated->booltesttype = IS_FALSE;
	is_violated->location = -1;
	if (has_old_row(self, (Expr *) is_violated))
		ereport(ERROR,
				errcode(ERRCODE_CHECK_VIOLATION),
				errmsg("check constraint \"%s\" of relation \"%s\" is violated by some row",
					   name, RelationGetRelationName(self->rel)),
				errtableconstraint(self->rel, name));
}

void
verify_not_null(const Verification *self, const char *name)
{
	AttrNumber	attnum = get_attnum(RelationGetRelid(self->rel), name);
	Form_pg_attribute column = TupleDescAttr(RelationGetDescr(self->rel), attnum - 1);
	NullTest   *is_null = makeNode(NullTest);

	is_null->arg = (Expr *) makeVar(1, attnum, column->atttypid, column->atttypmod,
									column->attcollation, 0);
	is_null->nulltesttype = IS_NULL;
	is_null->location = -1;
	if (has_old_row(self, (Expr *) is_null))
		ereport(ERROR,
				errcode(ERRCODE_NOT_NULL_VIOLATION),
				errmsg("column \"%s\" of relation \"%s\" contains null values",
					   name, RelationGetRelationName(self->rel)),
				errtablecol(self->rel, attnum));
}

/* Runs the server's own query for a new foreign key, but on all rows of both tables. */
void
verify_reference(Form_pg_constraint constraint)
{
	Relation	rel = table_open(constraint->conrelid, AccessShareLock);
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
		is_verified = RI_Initial_Check(&trigger, rel, referenced);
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
					   trigger.tgname, RelationGetRelationName(rel)),
				errhint("Run the command as a role that can read all rows of table \"%s\".",
						RelationGetRelationName(referenced)));
	table_close(referenced, NoLock);
	table_close(rel, NoLock);
}

bool
verify_reference_is_running(void)
{
	return is_verifying_reference;
}

/* Returns an expression for each column of a table that is based on a domain, which checks it. */
static List *
domain_checks(Relation rel, Oid domain)
{
	List	   *checks = NIL;

	for (int i = 0; i < RelationGetDescr(rel)->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(RelationGetDescr(rel), i);
		Oid			type = column->atttypid;
		Var		   *value = makeVar(1, i + 1, type, column->atttypmod, column->attcollation, 0);
		CoerceToDomain *check = makeNode(CoerceToDomain);

		while (OidIsValid(type) && type != domain)
			type = ((Form_pg_type) GETSTRUCT(system_cached_row(TYPEOID, type)))->typbasetype;
		if (type != domain)
			continue;
		check->arg = (Expr *) value;
		check->resulttype = domain;
		check->resulttypmod = -1;
		check->resultcollid = column->attcollation;
		check->location = -1;
		checks = lappend(checks, check);
	}
	return checks;
}

void
verify_domain(const Verification *self, Oid domain)
{
	List	   *checks = domain_checks(self->rel, domain);

	if (checks != NIL)
		(void) run_query(self, select_rows(self, checks, NIL), NULL, NULL);
}

/*
 * The constraints of a lake table that the planner assumes to hold.
 *
 * Constraint exclusion and partition pruning skip a table on the strength of these
 * constraints, so a row that violates one would be missing from some results.
 * PostgreSQL never verifies them for a foreign table.  NOT NULL on a stored column
 * is not among them; see planner/not_null.c.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/partition.h"
#include "catalog/pg_constraint.h"
#include "nodes/makefuncs.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/partcache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "pg/relation/trusted_constraint.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/system_scan.h"

static List *
add_constraint(List *constraints, TrustedKind kind, const char *name, Expr *expression)
{
	TrustedConstraint *constraint = palloc(sizeof *constraint);

	*constraint = (TrustedConstraint) {kind, name, expression};
	return lappend(constraints, constraint);
}

List *
trusted_add_not_null(List *constraints, const FormData_pg_attribute *column)
{
	NullTest   *test = makeNode(NullTest);

	test->arg = (Expr *) makeVar(1, column->attnum, column->atttypid, column->atttypmod,
								 column->attcollation, 0);
	test->nulltesttype = IS_NOT_NULL;
	test->location = -1;
	return add_constraint(constraints, TRUSTED_NOT_NULL, pstrdup(NameStr(column->attname)),
						  (Expr *) test);
}

/* Adds the NOT NULL constraint of a column if the column is virtual. */
static List *
add_not_null(List *constraints, Oid relid, AttrNumber attnum)
{
	HeapTuple	tuple = SearchSysCacheCopyAttNum(relid, attnum);
	Form_pg_attribute column = tuple == NULL ? NULL : (Form_pg_attribute) GETSTRUCT(tuple);

	if (column == NULL || !compat_is_virtual_generated(column))
		return constraints;
	return trusted_add_not_null(constraints, column);
}

static List *
read_constraints(Oid relid, Snapshot snapshot, bool all_enforced, Bitmapset **unvalidated)
{
	SysScanDesc scan = system_scan(ConstraintRelationId, ConstraintRelidTypidNameIndexId,
								   Anum_pg_constraint_conrelid, relid, snapshot);
	List	   *constraints = NIL;
	HeapTuple	tuple;

	while ((tuple = system_next(scan)) != NULL)
	{
		Form_pg_constraint form = (Form_pg_constraint) GETSTRUCT(tuple);
		AttrNumber	not_null = compat_not_null_column(tuple);
		bool		is_null;

		if (form->contype != CONSTRAINT_CHECK && not_null == InvalidAttrNumber)
			continue;
		if (all_enforced ? !compat_is_enforced(form) : !form->convalidated)
		{
			if (unvalidated != NULL)
				*unvalidated = bms_add_member(*unvalidated, not_null);
		}
		else if (not_null != InvalidAttrNumber)
			constraints = add_not_null(constraints, relid, not_null);
		else
		{
			Datum		tree = heap_getattr(tuple, Anum_pg_constraint_conbin,
											RelationGetDescr(scan->heap_rel), &is_null);

			constraints = add_constraint(constraints, TRUSTED_CHECK,
										 pstrdup(NameStr(form->conname)),
										 stringToNode(TextDatumGetCString(tree)));
			((TrustedConstraint *) llast(constraints))->oid = form->oid;
		}
	}
	return constraints;
}

List *
trusted_constraints(Oid relid, Snapshot snapshot, Bitmapset **unvalidated)
{
	return read_constraints(relid, snapshot, false, unvalidated);
}

List *
trusted_enforced_constraints(Oid relid)
{
	return read_constraints(relid, NULL, true, NULL);
}

/*
 * Loading a partition key folds its expressions.  They are the code of that
 * ancestor's owner, who need not own the partition.
 */
Expr *
trusted_partition_qual(Oid relid)
{
	List	   *ancestors = NIL;
	Expr	   *qual;
	ListCell   *cell;

	if (!get_rel_relispartition(relid))
		return NULL;
	foreach(cell, get_partition_ancestors(relid))
	{
		Relation	ancestor = table_open(lfirst_oid(cell), AccessShareLock);
		SavedIdentity caller = identity_reduce(ancestor->rd_rel->relowner);

		(void) RelationGetPartitionKey(ancestor);
		identity_restore(&caller);
		ancestors = lappend(ancestors, ancestor);
	}

	/* The keys stay loaded while their tables are open. */
	qual = get_partition_qual_relid(relid);
	foreach(cell, ancestors)
		table_close(lfirst(cell), NoLock);
	return qual;
}

List *
trusted_bound(Relation rel, TrustedKind kind)
{
	Expr	   *qual = trusted_partition_qual(RelationGetRelid(rel));

	return qual == NULL ? NIL : add_constraint(NIL, kind, NULL, qual);
}

Expr *
trusted_violation(Relation rel, const TrustedConstraint *constraint)
{
	return make_notclause(compat_expand_virtual_columns(copyObject(constraint->expression), rel));
}

/* Adds the code, message and object names for a violated constraint to the current error. */
static int
errviolation(Relation rel, const TrustedConstraint *constraint)
{
	const char *table = RelationGetRelationName(rel);
	const char *name = constraint->name;

	switch (constraint->kind)
	{
		case TRUSTED_CHECK:
			errcode(ERRCODE_CHECK_VIOLATION);
			errmsg("check constraint \"%s\" of relation \"%s\" is violated by some row",
				   name, table);
			return errtableconstraint(rel, name);
		case TRUSTED_NOT_NULL:
			errcode(ERRCODE_NOT_NULL_VIOLATION);
			errmsg("column \"%s\" of relation \"%s\" contains null values", name, table);
			return errtablecolname(rel, name);
		case TRUSTED_BOUND:
			errcode(ERRCODE_CHECK_VIOLATION);
			errmsg("partition constraint of relation \"%s\" is violated by some row", table);
			return errtable(rel);
		case TRUSTED_DEFAULT_BOUND:
			errcode(ERRCODE_CHECK_VIOLATION);
			errmsg("updated partition constraint for default partition \"%s\" would be violated by some row",
				   table);
			return errtable(rel);
	}
	return 0;
}

void
trusted_throw(Relation rel, const TrustedConstraint *constraint, const char *detail,
			  const char *hint)
{
	ereport(ERROR,
			errviolation(rel, constraint),
			detail == NULL ? 0 : errdetail("%s", detail),
			hint == NULL ? 0 : errhint("%s", hint));
}

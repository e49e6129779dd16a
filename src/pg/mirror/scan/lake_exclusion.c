/*
 * Proving that the conditions of a query on a transparent table exclude its old rows.
 *
 * Such a query must work during an outage of the lake, so the lake table cannot be opened.  The
 * conditions are instead translated for a table that has only the tiering column, and tested
 * against one imaginary file that has all values below the boundary.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "utils/lsyscache.h"

#include "compute/predicate_bounds.h"
#include "pg/datum/value_from_datum.h"
#include "pg/mirror/scan/lake_exclusion.h"
#include "pg/mirror/transparency.h"
#include "pg/pushdown/quals/quals.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

/* Returns the lake type for the type of a tiering column. */
static LakeTypeKind
kind_of(Oid type)
{
	if (type == DATEOID)
		return LAKE_DATE;
	return type == TIMESTAMPOID ? LAKE_TIMESTAMP : LAKE_TIMESTAMPTZ;
}

/* Returns a relation in which only the tiering column has a field. */
static LakeRelation *
describe_column(const Mirror *mirror, const Boundary *boundary, const LakeField *field)
{
	AttrNumber	attnum = get_attnum(mirror->target, boundary->column);
	LakeRelation *relation = palloc0(sizeof *relation);
	LakeColumn	column = {
		.attnum = attnum,
		.name = boundary->column,
		.type_oid = boundary->type,
		.typmod = -1,
		.field = field
	};

	if (attnum <= 0)
		elog(ERROR, "mirror \"%s\" has no tiering column", mirror->name);
	relation->relid = mirror->target;
	relation->column_count = attnum;
	relation->columns = palloc0_array(LakeColumn, attnum);
	relation->columns[attnum - 1] = column;
	return relation;
}

/* BoundsLookup that returns arg, the LakeBounds of the only field. */
static bool
get_bounds(void *arg, int32_t field_id, const LakeType *type, LakeBounds *bounds)
{
	*bounds = *(const LakeBounds *) arg;
	return true;
}

/* Is this "time < boundary"?  Every scan of old rows has that qual, and it excludes none. */
static bool
selects_old_rows(const Expr *qual)
{
	const FuncExpr *call = is_opclause(qual) ? (const FuncExpr *) get_rightop(qual) : NULL;

	return is_funcclause(call) && call->funcid == transparency_boundary_function();
}

/* Only the planner can write an argument of type internal. */
Expr *
lake_key_boundary(const Expr *qual)
{
	FuncExpr   *call = is_opclause(qual) ? (FuncExpr *) get_rightop(qual) : NULL;

	if (!is_funcclause(call) || list_length(call->args) < 3 ||
		exprType(lthird(call->args)) != INTERNALOID)
		return NULL;
	return (Expr *) call;
}

bool
lake_is_excluded(const Mirror *mirror, const Boundary *boundary, const List *quals,
				 PushScope values)
{
	LakeArena  *arena = lake_current_arena();
	LakeType	type = {.kind = kind_of(boundary->type), .has_infinity = true};
	LakeField	field = {.id = 1, .name = boundary->column, .type = &type};
	LakeBounds	old_rows = {.value_count = -1, .has_lower = true, .has_upper = true};

	if (boundary->value == DT_NOBEGIN)
		return true;
	if (value_from_datum(arena, &type, boundary->type, boundary_to_datum(boundary, boundary->value),
						 &old_rows.upper) != VALUE_EXACT)
		return false;
	old_rows.upper.i--;

	/*
	 * This excludes "time < -infinity", the qual for a key that no old row
	 * has.
	 */
	(void) value_from_datum(arena, &type, boundary->type, boundary_to_datum(boundary, DT_NOBEGIN),
							&old_rows.lower);
	values.arena = arena;
	values.relation = describe_column(mirror, boundary, &field);
	values.may_widen = true;
	foreach_ptr(Expr, qual, quals)
	{
		Predicate  *predicate;

		if (selects_old_rows(qual))
			continue;
		if (pushdown_qual(&values, qual, &predicate) == PUSH_DONE &&
			!predicate_may_match(predicate_normalize(arena, predicate), get_bounds, &old_rows))
			return true;
	}
	return false;
}

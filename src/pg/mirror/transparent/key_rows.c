/*
 * Looking for the old rows of a transparent table by a key.
 *
 * Each part of the key is compared with a list of values by itself.  That finds too many rows for a
 * key with several parts, but the scan can use such conditions to skip files.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "parser/parse_coerce.h"
#include "utils/array.h"
#include "utils/lsyscache.h"

#include "pg/mirror/transparent/key_rows.h"
#include "pg/mirror/transparent/tier_union.h"
#include "pg/util/compat.h"
#include "pg/util/internal_query.h"

/* Returns "value = ANY (array)", or a plain comparison if the array has one element. */
static Expr *
equals_any(const KeyPart *part, Expr *value, ArrayBuildState *array)
{
	Oid			type = array->element_type;
	ScalarArrayOpExpr *test;

	if (array->nelems == 1)
	{
		Const	   *only = makeConst(type, -1, part->collation, array->typlen, array->dvalues[0],
									 false, array->typbyval);

		return make_opclause(part->equality, BOOLOID, false, value, (Expr *) only, InvalidOid,
							 part->collation);
	}
	test = makeNode(ScalarArrayOpExpr);
	test->opno = part->equality;
	test->useOr = true;
	test->inputcollid = part->collation;
	test->args = list_make2(value, makeConst(get_array_type(type), -1, part->collation, -1,
											 makeArrayResult(array, CurrentMemoryContext), false,
											 false));
	test->location = -1;
	return (Expr *) test;
}

static Expr *
is_null(Expr *value)
{
	NullTest   *test = makeNode(NullTest);

	test->arg = value;
	test->nulltesttype = IS_NULL;
	test->location = -1;
	return (Expr *) test;
}

/* Returns a condition that a part of a key has its value in one of the listed KeyRows. */
static Expr *
part_condition(const KeyPart *part, int position, const List *rows)
{
	Oid			type;
	Oid			other_type;
	ArrayBuildState *array;
	Expr	   *value;
	bool		has_null = false;
	List	   *alternatives = NIL;

	op_input_types(part->equality, &type, &other_type);
	if (IsPolymorphicType(type))
		type = part->type;
	value = (Expr *) applyRelabelType(copyObjectImpl(part->value), type, -1,
									  exprCollation((Node *) part->value), COERCE_IMPLICIT_CAST, -1,
									  false);
	array = initArrayResult(type, CurrentMemoryContext, false);
	foreach_ptr(const KeyRow, row, rows)
	{
		has_null |= row->nulls[position];
		if (!row->nulls[position])
			(void) accumArrayResult(array, row->values[position], false, type,
									CurrentMemoryContext);
	}
	if (array->nelems > 0)
		alternatives = list_make1(equals_any(part, value, array));
	if (has_null)
		alternatives = lappend(alternatives, is_null(copyObjectImpl(value)));
	return list_length(alternatives) == 1 ? linitial(alternatives) : make_orclause(alternatives);
}

/* Returns "CASE WHEN guard THEN condition END".  AND would not fix the order of the two. */
static Expr *
only_if(const Expr *guard, Expr *condition)
{
	CaseWhen   *branch = makeNode(CaseWhen);
	CaseExpr   *result = makeNode(CaseExpr);

	branch->expr = copyObjectImpl(guard);
	branch->result = condition;
	branch->location = result->location = -1;
	result->casetype = BOOLOID;
	result->args = list_make1(branch);
	result->defresult = (Expr *) makeBoolConst(false, false);
	return (Expr *) result;
}

typedef struct Visitor
{
	OldRowCallback callback;
	void	   *arg;
} Visitor;

/* RowCallback: passes the only column of a row to the Visitor arg. */
static void
receive_row(TupleTableSlot *row, void *arg)
{
	const Visitor *visitor = arg;
	bool		is_null;

	visitor->callback(slot_getattr(row, 1, &is_null), visitor->arg);
}

void
key_rows_visit(const Mirror *mirror, const ColdKey *key, const List *rows, OldRowCallback callback,
			   void *arg)
{
	List	   *quals = key->predicate == NULL ? NIL : list_make1(copyObjectImpl(key->predicate));
	Var		   *whole_row = makeVar(1, InvalidAttrNumber, get_rel_type_id(mirror->source), -1,
									InvalidOid, 0);
	Query	   *query;

	foreach_ptr(const KeyPart, part, key->parts)
	{
		Expr	   *condition = part_condition(part, foreach_current_index(part), rows);

		if (key->predicate != NULL && !IsA(part->value, Var))
			condition = only_if(key->predicate, condition);
		quals = lappend(quals, condition);
	}
	query = tier_select_from_source(mirror, list_make1(whole_row), make_ands_explicit(quals));
	tier_union_replace(query, 1, mirror, TIER_OLD_ROWS);
	(void) internal_run(query, receive_row, &(Visitor) {callback, arg});
}

/*
 * Expressions for the number of rows that a query with LIMIT reads.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "utils/fmgroids.h"

#include "pg/mirror/transparent/row_count.h"

static Node *
bigint_constant(int64 value)
{
	return (Node *) makeConst(INT8OID, -1, InvalidOid, sizeof(int64), Int64GetDatum(value), false,
							  FLOAT8PASSBYVAL);
}

/* Returns a call of a function of two bigints. */
static Node *
bigint_call(Oid function, Node *left, Node *right)
{
	return (Node *) makeFuncExpr(function, INT8OID, list_make2(left, right), InvalidOid, InvalidOid,
								 COERCE_EXPLICIT_CALL);
}

/* Returns GREATEST or LEAST of two bigints, which ignore a null. */
static Node *
bigint_extreme(MinMaxOp operation, Node *left, Node *right)
{
	MinMaxExpr *extreme = makeNode(MinMaxExpr);

	extreme->minmaxtype = INT8OID;
	extreme->op = operation;
	extreme->args = list_make2(left, right);
	extreme->location = -1;
	return (Node *) extreme;
}

/*
 * Returns the sum of two numbers of rows, or null if the first is.  The sum stops at the largest
 * bigint, which some applications write for no limit.
 */
static Node *
add_rows(Node *count, Node *more)
{
	Node	   *room = bigint_call(F_INT8MI, bigint_constant(PG_INT64_MAX), copyObject(more));

	return bigint_call(F_INT8PL, bigint_call(F_INT8SMALLER, copyObject(count), room), more);
}

Node *
row_count_of(const Query *query)
{
	Node	   *offset = copyObject(query->limitOffset);

	if (offset == NULL)
		return copyObject(query->limitCount);
	return add_rows(query->limitCount, bigint_extreme(IS_GREATEST, offset, bigint_constant(0)));
}

Node *
row_count_plus(Node *count, int64 more)
{
	return add_rows(count, bigint_constant(more));
}

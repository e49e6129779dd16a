/*
 * A kernel that extracts a field from JSON text, without building a jsonb value.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"

#include "pg/executor/scan/json_route.h"
#include "pg/vector/function/json_kernel.h"

static RowResult
compute_field(FunctionKernel *kernel, const Word *args, Word *result)
{
	LakeBytes	field;
	bool		is_null;

	if (!json_route_find(kernel->detail, kernel_bytes(args[0]), &field, &is_null))
		return ROW_DECLINED;
	return is_null ? ROW_NULL : kernel_return_text(kernel, field.data, field.len, result);
}

const KernelSpec json_kernel = {"->>", compute_field, 0, KERNEL_TEXT};

/* ---- recognizing expressions ---- */

/* An element of a path selects a member or an element, whichever applies. */
static bool
add_path_steps(JsonRoute *route, ArrayType *path)
{
	ArrayIterator iterator = array_create_iterator(path, 0, NULL);
	Datum		element;
	bool		is_null;

	while (array_iterate(iterator, &element, &is_null))
	{
		const char *key = is_null ? "" : TextDatumGetCString(element);
		size_t		digits = strspn(key, "0123456789");

		if (*key == '\0' ||
			!json_route_add(route, key,
							key[digits] == '\0' && digits < 9 ? atoi(key) : UNKNOWN_INDEX))
			return false;
	}
	return ARR_NDIM(path) == 1;
}

/* Is the expression a call of an extraction function?  If so, returns its arguments. */
static List *
extraction_args(const Expr *expr)
{
	if (!IsA(expr, OpExpr) && !IsA(expr, FuncExpr))
		return NIL;
	switch (IsA(expr, OpExpr) ? ((OpExpr *) expr)->opfuncid : ((FuncExpr *) expr)->funcid)
	{
		case F_JSON_OBJECT_FIELD:
		case F_JSON_OBJECT_FIELD_TEXT:
		case F_JSON_ARRAY_ELEMENT:
		case F_JSON_ARRAY_ELEMENT_TEXT:
		case F_JSON_EXTRACT_PATH:
		case F_JSON_EXTRACT_PATH_TEXT:
		case F_JSONB_OBJECT_FIELD:
		case F_JSONB_OBJECT_FIELD_TEXT:
		case F_JSONB_ARRAY_ELEMENT:
		case F_JSONB_ARRAY_ELEMENT_TEXT:
		case F_JSONB_EXTRACT_PATH:
		case F_JSONB_EXTRACT_PATH_TEXT:
			return IsA(expr, OpExpr) ? ((OpExpr *) expr)->args : ((FuncExpr *) expr)->args;
		default:
			return NIL;
	}
}

/* Adds the steps of a chain to the route, and returns its document or NULL. */
static Expr *
match_chain(Expr *expr, JsonRoute *route)
{
	List	   *args = extraction_args(expr);
	const Const *operand;
	bool		is_added;

	check_stack_depth();
	if (IsA(expr, CoerceViaIO) && (exprType((Node *) ((CoerceViaIO *) expr)->arg) == TEXTOID ||
								   exprType((Node *) ((CoerceViaIO *) expr)->arg) == VARCHAROID ||
								   exprType((Node *) ((CoerceViaIO *) expr)->arg) == JSONOID))
		return ((CoerceViaIO *) expr)->arg;
	if (args == NIL)
		return route->is_jsonb ? NULL : expr;
	operand = lsecond(args);
	if (!IsA(operand, Const) || operand->constisnull ||
		(expr = match_chain(linitial(args), route)) == NULL)
		return NULL;
	if (operand->consttype == TEXTOID)
		is_added = json_route_add(route, TextDatumGetCString(operand->constvalue), NO_INDEX);
	else if (operand->consttype == INT4OID)
		is_added = DatumGetInt32(operand->constvalue) >= 0 &&
			json_route_add(route, NULL, DatumGetInt32(operand->constvalue));
	else
		is_added = operand->consttype == TEXTARRAYOID &&
			add_path_steps(route, DatumGetArrayTypeP(operand->constvalue));
	return is_added ? expr : NULL;
}

Expr *
json_kernel_match(Expr *expr, const void **detail)
{
	List	   *args = extraction_args(expr);
	JsonRoute  *route;

	if (args == NIL || exprType((Node *) expr) != TEXTOID)
		return NULL;
	*detail = route = palloc0(sizeof *route);
	route->is_jsonb = exprType(linitial(args)) == JSONBOID;
	return match_chain(expr, route);
}

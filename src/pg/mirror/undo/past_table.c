/*
 * lake.at() for an ordinary table.
 *
 * The call becomes a subquery: the table's rows whose keys have no later entry, and the past rows
 * of the other keys.  The planner pushes conditions into the first half, so that it uses the
 * table's indexes.  The cost of the rest follows the changes since, or those of a single key.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "catalog/pg_type.h"
#include "funcapi.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "rewrite/rewriteManip.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"
#include "utils/tuplestore.h"
#include "utils/typcache.h"

#include "pg/mirror/undo/past_table.h"
#include "pg/mirror/undo/row_walk.h"
#include "pg/planner/time_travel.h"
#include "pg/pushdown/query_level.h"
#include "pg/pushdown/version_args.h"
#include "pg/relation/replica.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/internal_query.h"
#include "pg/util/system_scan.h"

PG_FUNCTION_INFO_V1(lakefdw_past_rows);

#define FUNCTION_NAME "past_rows"

/* The arguments of lake_private.past_rows().  past_table_pass_key() adds the values of a key. */
enum
{
	ARG_TABLE,
	ARG_TIME,
	ARG_ONLY_KEYS,
	ARG_KEY
};

typedef struct PastRows
{
	RowWalker	walker;
	SourceHistory *history;
	Tuplestorestate *result;
} PastRows;

/* ---- the subquery ---- */

/* Returns a FROM item with a call of past_rows(), which unwrap_calls() must complete. */
static char *
call_sql(QueryScope *scope, Oid row_type, Node *time, bool only_keys)
{
	static const Oid types[] = {ANYELEMENTOID, TIMESTAMPTZOID, BOOLOID};
	List	   *arguments = list_make3(makeNullConst(row_type, -1, InvalidOid), copyObject(time),
									   makeBoolConst(only_keys, false));
	FuncExpr   *call = makeFuncExpr(time_travel_companion(FUNCTION_NAME, types, lengthof(types)),
									row_type, arguments, InvalidOid, InvalidOid,
									COERCE_EXPLICIT_CALL);

	call->funcretset = true;
	return psprintf("coalesce(%s)", internal_expression(scope, (Node *) call));
}

/* Tree walker that removes each COALESCE, without which the grammar admits no placeholder there. */
static bool
unwrap_calls(Node *node, void *arg)
{
	RangeTblFunction *function = (RangeTblFunction *) node;

	if (node != NULL && IsA(node, RangeTblFunction))
	{
		function->funcexpr = linitial(castNode(CoalesceExpr, function->funcexpr)->args);
		return false;
	}
	if (node != NULL && IsA(node, Query))
		return query_tree_walker((Query *) node, unwrap_calls, arg, 0);
	return expression_tree_walker(node, unwrap_calls, arg);
}

/* Returns a condition that the rows with the aliases s and q have the same key. */
static char *
same_key_sql(QueryScope *scope, const SourceHistory *history)
{
	StringInfo	sql = makeStringInfo();

	for (int i = 0; i < history->kept->key_count; i++)
	{
		Form_pg_attribute column = source_history_key_column(history, i);
		Oid			type = getBaseType(column->atttypid);

		appendStringInfo(sql, "%s%s", i > 0 ? " AND " : "",
						 internal_compare(scope,
										  internal_column("s", NameStr(column->attname), type),
										  BTEqualStrategyNumber,
										  internal_column("q", NameStr(column->attname), type)));
	}
	return sql->data;
}

/*
 * Returns the subquery for a time.  Its first condition makes a cached plan check the privileges
 * before any function of the user's query gets a row.
 */
static Query *
make_subquery(const SourceHistory *history, Oid row_type, Node *time)
{
	Const	   *never = makeConst(TIMESTAMPTZOID, -1, InvalidOid, sizeof(TimestampTz),
								  TimestampTzGetDatum(DT_NOEND), false, true);
	QueryScope	scope = {0};
	List	   *types;
	const char *columns = source_history_columns_sql(history, "s", &types);
	const char *sql = psprintf("SELECT %s FROM %s s WHERE NOT EXISTS (SELECT FROM %s q)"
							   " AND NOT EXISTS (SELECT FROM %s q WHERE %s)"
							   " UNION ALL SELECT %s FROM %s s",
							   columns, internal_table(&scope, history->relid),
							   call_sql(&scope, row_type, (Node *) never, true),
							   call_sql(&scope, row_type, time, true),
							   same_key_sql(&scope, history),
							   columns, call_sql(&scope, row_type, time, false));
	Query	   *query = internal_select(&scope, sql, types);

	(void) unwrap_calls((Node *) query, NULL);
	current_rows_include_cold(query, history->relid);
	return query;
}

/* Has an expression the same value wherever in the subquery it is evaluated? */
static bool
can_repeat(Node *expression)
{
	return !checkExprHasSubLink(expression) && !contain_var_clause(expression) &&
		!expression_is_correlated(expression) && !contain_volatile_functions(expression);
}

void
past_table_convert(RangeTblEntry *rte, const FuncExpr *call)
{
	List	   *arguments = expand_function_arguments(call->args, false, call->funcresulttype,
													  system_cached_row(PROCOID, call->funcid));
	Oid			relid = get_typ_typrelid(call->funcresulttype);
	const SourceHistory *history = source_history_open(relid);
	Node	   *time = lthird(arguments);

	time_travel_check_syntax(rte, "lake.at");
	time_travel_depend(relid, call->funcid);
	foreach_ptr(Node, version, list_make2(lsecond(arguments), lfourth(arguments)))
	{
		const Node *value = eval_const_expressions(NULL, copyObject(version));

		if (!IsA(value, Const))
			return;
		if (!((const Const *) value)->constisnull)
			replica_reject_source(relid);
	}
	if (!can_repeat(time))
		return;
	rte->rtekind = RTE_SUBQUERY;
	rte->subquery = make_subquery(history, call->funcresulttype, time);
	rte->functions = NIL;
	rte->lateral = false;
}

/* ---- a single key ---- */

static bool
is_integer(Oid type)
{
	return type == INT2OID || type == INT4OID || type == INT8OID;
}

/* Does a comparison find just the values that have the cell of its other operand? */
static bool
compares_cells(const OpExpr *test, Node *column, Node *value)
{
	Oid			type = exprType(column);
	Oid			family = lookup_type_cache(type, TYPECACHE_BTREE_OPFAMILY)->btree_opf;

	if (get_op_opfamily_strategy(test->opno, family) != BTEqualStrategyNumber)
		return false;
	if (is_integer(type) || type != exprType(value))
		return is_integer(type) && is_integer(exprType(value));
	if (type == TEXTOID)
		return OidIsValid(test->inputcollid) && get_collation_isdeterministic(test->inputcollid);
	return type == UUIDOID || type == BYTEAOID || type == DATEOID || type == TIMESTAMPOID ||
		type == TIMESTAMPTZOID || type == BOOLOID || type_is_enum(type);
}

/* Returns the value that a relation's conditions require of a column, or NULL. */
static Node *
find_value(const RelOptInfo *rel, AttrNumber attnum)
{
	foreach_node(RestrictInfo, restriction, rel->baserestrictinfo)
	{
		const OpExpr *test = (const OpExpr *) restriction->clause;

		for (int side = 0; IsA(test, OpExpr) && list_length(test->args) == 2 && side < 2; side++)
		{
			Node	   *column = list_nth(test->args, side);
			Node	   *value = list_nth(test->args, 1 - side);
			const Var  *var = (Var *) (IsA(column, RelabelType) ?
									   (Node *) ((RelabelType *) column)->arg :
									   column);

			if (IsA(var, Var) && var->varattno == attnum && is_pseudo_constant_clause(value) &&
				!contain_subplans(value) && compares_cells(test, column, value))
				return value;
		}
	}
	return NULL;
}

void
past_table_pass_key(const RelOptInfo *rel, RangeTblEntry *rte)
{
	FuncExpr   *call = (FuncExpr *) linitial_node(RangeTblFunction, rte->functions)->funcexpr;
	const KeptHistory *history;
	List	   *values = NIL;

	if (rel->baserestrictinfo == NIL || !IsA(call, FuncExpr) ||
		call->funcid < FirstNormalObjectId ||
		list_length(call->args) != ARG_KEY ||
		strcmp(get_func_name(call->funcid), FUNCTION_NAME) != 0 ||
		get_func_namespace(call->funcid) != get_namespace_oid(PRIVATE_SCHEMA, true))
		return;
	history = kept_history_get(get_typ_typrelid(call->funcresulttype));
	for (int i = 0; history != NULL && i < history->key_count; i++)
		values = lappend(values, find_value(rel, history->key[i]));
	if (!list_member_ptr(values, NULL))
		call->args = list_concat_copy(call->args, copyObject(values));
}

/* Returns the key in the further arguments of a call. */
static LakeBytes
key_argument(FunctionCallInfo fcinfo)
{
	LakeBuffer	key = log_buffer();

	for (int i = ARG_KEY; i < PG_NARGS(); i++)
	{
		FormData_pg_attribute column = {0};

		get_typlenbyval(get_fn_expr_argtype(fcinfo->flinfo, i), &column.attlen, &column.attbyval);
		cell_append(&key, PG_GETARG_DATUM(i), PG_ARGISNULL(i), &column);
	}
	return buffer_bytes(&key);
}

/* ---- the function ---- */

/* Implements RowWalker.end: returns a row if it existed then. */
static void
return_row(RowWalker *walker, const LakeBytes *cells)
{
	PastRows   *self = (PastRows *) walker;

	if (cells != NULL)
		tuplestore_puttupleslot(self->result, source_history_row(self->history, cells));
}

/* Returns a row for each changed key, whose other columns are null. */
static void
return_keys(PastRows *self, const EntryFilter *filter)
{
	const SourceHistory *history = self->history;
	RowKeys    *keys = row_keys_collect(history, filter, NULL, NULL);
	LakeBytes  *cells = palloc0_array(LakeBytes, history->desc->natts);
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext, "changed key",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(scratch);
	LakeBytes	key;

	self->history->virtual_values = NULL;
	while (row_keys_next(keys, &key))
	{
		ByteCursor	cursor = log_cursor(key);

		for (int i = 0; i < history->kept->key_count; i++)
			cells[history->kept->key[i] - 1] = cell_read(&cursor);
		return_row(&self->walker, cells);
		MemoryContextReset(scratch);
	}
	MemoryContextSwitchTo(caller);
}

/* Returns the rows at a time of those keys that have changed since, or only those keys. */
Datum
lakefdw_past_rows(PG_FUNCTION_ARGS)
{
	Oid			relid = get_typ_typrelid(get_fn_expr_argtype(fcinfo->flinfo, ARG_TABLE));
	PastRows	self = {{.end = return_row}};
	EntryFilter filter = {PG_GETARG_TIMESTAMPTZ(ARG_TIME), DT_NOEND};
	LakeBytes	key = key_argument(fcinfo);

	source_history_check_privilege(relid);
	time_travel_check_count(!PG_ARGISNULL(ARG_TIME));
	InitMaterializedSRF(fcinfo, MAT_SRF_USE_EXPECTED_DESC);
	if (filter.after == DT_NOEND)
		return (Datum) 0;
	self.result = ((ReturnSetInfo *) fcinfo->resultinfo)->setResult;
	self.history = source_history_open(relid);
	source_history_begin(self.history, Max(filter.after, MIN_TIMESTAMP));
	filter.keys = &key;
	filter.key_count = key.len > 0;
	if (!PG_ARGISNULL(ARG_ONLY_KEYS) && PG_GETARG_BOOL(ARG_ONLY_KEYS))
		return_keys(&self, &filter);
	else
		row_walk(self.history, filter, NULL, &self.walker);
	return (Datum) 0;
}

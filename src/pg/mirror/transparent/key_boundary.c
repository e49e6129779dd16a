/*
 * Leaving the lake out of a query that looks for a key which no old row has.
 *
 * If the conditions give the values of a key, the boundary becomes a function of those.  It is
 * -infinity if the summary excludes them.  The source then supplies all of its rows and the mirror
 * none, so neither the lake table nor the queue is read.  Both halves of the query call the
 * function under the same snapshot, and so agree.
 *
 * Bounds on the first column of the primary key are used in the same way.  No other key would do,
 * since a summary omits the rows that have a null in any part.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/relscan.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "rewrite/rewriteManip.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "pg/mirror/cold/cold_keys.h"
#include "pg/mirror/cold/cold_version.h"
#include "pg/mirror/cold/key_summary.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/tiering/write_statement.h"
#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/key_boundary.h"
#include "pg/mirror/transparent/query_traits.h"
#include "pg/planner/time_travel.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"

PG_FUNCTION_INFO_V1(lakefdw_key_boundary);
PG_FUNCTION_INFO_V1(lakefdw_range_boundary);

/*
 * The arguments of lake_private.key_boundary() and range_boundary().  The first has a value for
 * each part of the key.  The second has pairs of a boolean, true for a lower bound, and a bound.
 */
enum
{
	ARG_SOURCE,
	ARG_TYPE,					/* a null of the result's type */
	ARG_INTERNAL,				/* a null; keeps SQL from probing the summary */
	ARG_SIGNATURE,
	ARG_FIRST_VALUE
};

/* Further bounds are ignored, since a function has at most FUNC_MAX_ARGS arguments. */
#define MAX_BOUND_ARGUMENTS 16

/* An entry of a query that names a transparent table, or one of its partitions */
typedef struct NamedTable
{
	Oid			source;
	Oid			relid;
	Index		rtindex;
} NamedTable;

/* ---- planning ---- */

static Node *
strip_relabels(Node *node)
{
	while (IsA(node, RelabelType))
		node = (Node *) ((RelabelType *) node)->arg;
	return node;
}

/*
 * Must a function not be called early?  That holds unless it is built in and immutable.  If *arg is
 * false, it also holds for a function that can fail.
 */
static bool
is_called_late(Oid function, void *arg)
{
	const bool *may_fail = arg;

	return function >= FirstUnpinnedObjectId || func_volatile(function) != PROVOLATILE_IMMUTABLE ||
		(!*may_fail && !get_func_leakproof(function));
}

/*
 * Expression walker: is there anything but constants, the statement's parameters, and functions
 * that may be called early?  If *arg is true, a parameter counts too.
 */
static bool
is_computed_late(Node *node, void *arg)
{
	const bool *may_fail = arg;

	if (node == NULL || IsA(node, Const))
		return false;
	if (IsA(node, Param))
		return *may_fail || ((Param *) node)->paramkind != PARAM_EXTERN;
	if (!IsA(node, List) && !IsA(node, RelabelType) && !IsA(node, FuncExpr) && !IsA(node, OpExpr) &&
		!IsA(node, CoerceViaIO))
		return true;
	return check_functions_in_node(node, is_called_late, arg) ||
		expression_tree_walker(node, is_computed_late, arg);
}

/*
 * Does the planner simplify the condition at this index?  It stops at one that becomes false, which
 * the comparison of a column of the table cannot.
 */
static bool
is_always_simplified(const List *quals, int index, const NamedTable *table)
{
	for (int i = 0; i < index; i++)
	{
		const OpExpr *test = list_nth(quals, i);
		const Var  *var;

		if (!is_opclause(test) || test->opno >= FirstUnpinnedObjectId)
			return false;
		var = (const Var *) strip_relabels(linitial(test->args));
		if (!IsA(var, Var) || var->varlevelsup != 0 || var->varno != table->rtindex)
			return false;
	}
	return true;
}

/*
 * Is this operand of the condition at an index known before the statement runs?  It is evaluated
 * before the statement needs it.  So it must not fail, unless the planner evaluates it anyway.
 */
static bool
is_given(Node *value, const List *quals, int index, const NamedTable *table)
{
	bool		may_fail = false;

	if (!is_computed_late(value, &may_fail))
		return true;
	may_fail = true;
	return is_always_simplified(quals, index, table) && !is_computed_late(value, &may_fail);
}

/*
 * Expression mutator: gives the Vars of the NamedTable arg the form that they have in a KeyPart.  A
 * partition can have other column numbers than the source.  All other Vars get varno 0, which no
 * part has.
 */
static Node *
canonical_vars(Node *node, void *arg)
{
	const NamedTable *table = arg;
	const Var  *var = (const Var *) node;
	AttrNumber	attnum;
	bool		is_own;

	if (node == NULL || !IsA(node, Var))
		return expression_tree_mutator(node, canonical_vars, arg);
	attnum = var->varattno;
	is_own = var->varlevelsup == 0 && var->varno == table->rtindex;
	if (is_own && attnum > 0 && table->relid != table->source)
		attnum = get_attnum(table->source, get_attname(table->relid, attnum, false));
	return (Node *) makeVar(is_own ? 1 : 0, attnum, var->vartype, var->vartypmod, var->varcollid,
							0);
}

/* Is an expression of a query the value of a part of a key? */
static bool
is_part(Node *expression, const KeyPart *part, NamedTable *table)
{
	return equal(canonical_vars(strip_relabels(expression), table),
				 strip_relabels((Node *) part->value));
}

/* Returns the value that the condition at an index gives to a part of a key, or NULL. */
static Node *
given_value(const KeyPart *part, const List *quals, int index, NamedTable *table)
{
	const OpExpr *test = list_nth(quals, index);

	if (!is_opclause(test) || list_length(test->args) != 2 || !op_strict(test->opno))
		return NULL;
	for (int side = 0; side < 2; side++)
	{
		Node	   *value = list_nth(test->args, 1 - side);

		if (is_given(value, quals, index, table) &&
			is_part(list_nth(test->args, side), part, table) &&
			cold_key_can_hash(part, test->opno, exprType(value), test->inputcollid))
			return copyObjectImpl(value);
	}
	return NULL;
}

/* Returns the values that some conditions give to all parts of a key, or NIL. */
static List *
given_values(const ColdKey *key, const List *quals, NamedTable *table)
{
	List	   *values = NIL;

	if (key->predicate != NULL)
		return NIL;
	foreach_ptr(const KeyPart, part, key->parts)
	{
		Node	   *value = NULL;

		for (int i = 0; value == NULL && i < list_length(quals); i++)
			value = given_value(part, quals, i, table);
		if (value == NULL)
			return NIL;
		values = lappend(values, value);
	}
	return values;
}

/*
 * Returns the conditions that every row of a query level must satisfy.  Before PostgreSQL 17, the
 * same field holds the ON clause of a MERGE, which does not filter its source.
 */
static List *
filters_of(const Query *query)
{
	return query->commandType == CMD_MERGE ? NIL : query_conjuncts(query->jointree->quals);
}

/* Returns the primary key of a table if it has positions, or else NULL. */
static const ColdKey *
ordered_key(const NamedTable *table)
{
	/* Queries must keep working until ALTER EXTENSION has added the summary. */
	if (!extension_is_supported())
		return NULL;
	foreach_ptr(const ColdKey, key, cold_keys_of(table->source, table->relid))
	{
		if (OidIsValid(key->index) && cold_key_has_positions(key) &&
			((Form_pg_index) GETSTRUCT(system_cached_row(INDEXRELID, key->index)))->indisprimary)
			return key;
	}
	return NULL;
}

/*
 * Returns the arguments for the bounds that "first part <operator> value" sets, or NIL if the
 * operator does not belong to the type's default order.  is_mirrored swaps the two sides.
 */
static List *
bound_arguments(const ColdKey *key, Oid operator, Node *value, bool is_mirrored)
{
	const KeyPart *first = linitial(key->parts);
	Oid			family = lookup_type_cache(first->type, TYPECACHE_BTREE_OPFAMILY)->btree_opf;
	int			strategy = get_op_opfamily_strategy(operator, family);

	if (strategy == InvalidStrategy)
		return NIL;
	if (strategy == BTEqualStrategyNumber)
		return list_make4(makeBoolConst(true, false), copyObjectImpl(value),
						  makeBoolConst(false, false), copyObjectImpl(value));
	return list_make2(makeBoolConst((strategy > BTEqualStrategyNumber) != is_mirrored, false),
					  copyObjectImpl(value));
}

/* Returns the arguments for all bounds that some conditions give to the first part of a key. */
static List *
given_bounds(const ColdKey *key, const List *quals, NamedTable *table)
{
	List	   *bounds = NIL;

	foreach_ptr(const OpExpr, test, quals)
	{
		if (!is_opclause(test) || list_length(test->args) != 2)
			continue;
		for (int side = 0; side < 2 && list_length(bounds) < MAX_BOUND_ARGUMENTS; side++)
		{
			Node	   *value = list_nth(test->args, 1 - side);

			if (is_given(value, quals, foreach_current_index(test), table) &&
				is_part(list_nth(test->args, side), linitial(key->parts), table))
				bounds = list_concat(bounds, bound_arguments(key, test->opno, value, side == 1));
		}
	}
	return bounds;
}

static Oid
find_function(const char *name)
{
	static const Oid types[] = {REGCLASSOID, ANYELEMENTOID, INTERNALOID, ANYOID};

	extension_check_version();
	return time_travel_companion(name, types, lengthof(types));
}

/* Turns a call of tiering_boundary() into one of a function that also takes a key and values. */
static void
add_key_arguments(FuncExpr *call, const char *function, const ColdKey *key, const List *values)
{
	call->funcid = find_function(function);
	call->args = lappend(call->args, makeNullConst(INTERNALOID, -1, InvalidOid));
	call->args = lappend(call->args, makeConst(INT8OID, -1, InvalidOid, sizeof(int64),
											   Int64GetDatum(key->signature), false,
											   FLOAT8PASSBYVAL));
	call->args = list_concat(call->args, values);
}

/* Unique keys come first among the keys, and exclude more than foreign keys do. */
Expr *
key_boundary_expression(const Mirror *mirror, const Query *query, Index rtindex)
{
	NamedTable	table = {mirror->source, rt_fetch(rtindex, query->rtable)->relid, rtindex};
	Oid			type = mirror_column_type(mirror->source, mirror->tiering_column);
	List	   *quals = filters_of(query);
	List	   *arguments = list_make2(makeConst(REGCLASSOID, -1, InvalidOid, sizeof(Oid),
												 ObjectIdGetDatum(mirror->source), false, true),
									   makeNullConst(type, -1, InvalidOid));
	FuncExpr   *call = makeFuncExpr(transparency_boundary_function(), type, arguments, InvalidOid,
									InvalidOid, COERCE_EXPLICIT_CALL);
	const ColdKey *primary;
	List	   *values;

	foreach_ptr(const ColdKey, key, cold_keys_of(table.source, table.relid))
	{
		values = given_values(key, quals, &table);
		if (values == NIL)
			continue;
		add_key_arguments(call, "key_boundary", key, values);
		return (Expr *) call;
	}
	primary = ordered_key(&table);
	values = primary == NULL ? NIL : given_bounds(primary, quals, &table);
	if (values != NIL)
		add_key_arguments(call, "range_boundary", primary, values);
	return (Expr *) call;
}

void
key_boundary_add_cutoff(FuncExpr *call, Oid relid, Expr *column, Oid order, Param *cutoff)
{
	Oid			source = DatumGetObjectId(list_nth_node(Const, call->args, ARG_SOURCE)->constvalue);
	Node	   *var = strip_relabels((Node *) column);
	NamedTable	table = {source, relid, IsA(var, Var) ? ((const Var *) var)->varno : 0};
	const ColdKey *key = ordered_key(&table);
	List	   *bound;

	if (key == NULL || !is_part(var, linitial(key->parts), &table))
		return;
	bound = bound_arguments(key, order, (Node *) cutoff, false);
	if (bound != NIL && call->funcid == transparency_boundary_function())
		add_key_arguments(call, "range_boundary", key, bound);
	else if (call->funcid == find_function("range_boundary"))
		call->args = list_concat(call->args, bound);
}

/* ---- execution ---- */

/* Returns the key of a source, or of one of its partitions, that has a signature, or NULL. */
static const ColdKey *
find_key(Oid source, Oid relid, int64 signature)
{
	foreach_ptr(const ColdKey, key, cold_keys_of(source, relid))
	{
		if (key->signature == signature)
			return key;
	}
	return NULL;
}

/* Does a unique index consist of plain columns, which are the parts of its key with these types? */
static bool
is_searchable(Relation index, const ColdKey *key, const Oid *types)
{
	if (list_length(key->parts) != IndexRelationGetNumberOfKeyAttributes(index))
		return false;
	foreach_ptr(const KeyPart, part, key->parts)
	{
		int			i = foreach_current_index(part);

		if (index->rd_index->indkey.values[i] == 0 || getBaseType(types[i]) != part->type ||
			!op_in_opfamily(part->equality, index->rd_opfamily[i]))
			return false;
	}
	return true;
}

/* Does an index lead from these values to a row that this transaction has recalled? */
static bool
has_recalled_row(Relation table, Relation index, const ColdKey *key, const KeyValues *values)
{
	ScanKeyData tests[INDEX_MAX_KEYS];
	SysScanDesc scan;
	bool		is_found = false;

	foreach_ptr(const KeyPart, part, key->parts)
	{
		int			i = foreach_current_index(part);

		ScanKeyEntryInitialize(&tests[i], 0, index->rd_index->indkey.values[i],
							   BTEqualStrategyNumber, InvalidOid, index->rd_indcollation[i],
							   get_opcode(part->equality), values->values[i]);
	}
	scan = systable_beginscan(table, RelationGetRelid(index), true, SnapshotAny,
							  list_length(key->parts), tests);
	while (!is_found && systable_getnext(scan) != NULL)
		is_found = write_statement_has_recalled(scan->slot);
	systable_endscan(scan);
	return is_found;
}

/*
 * Has this transaction recalled the row with a unique key?  No cold row should have it then.
 *
 * For each deleted or changed key that a foreign key refers to, the server looks for another row
 * with it.  The summary still has the keys of recalled rows, so each would be sought in the lake.
 */
static bool
was_recalled(const Mirror *mirror, const ColdKey *unique, const KeyValues *values, const Oid *types)
{
	bool		is_found = false;

	if (!write_statement_any_recalled() || !OidIsValid(unique->index) || unique->is_deferrable)
		return false;
	foreach_oid(relid, mirror_source_tables(mirror->source, AccessShareLock))
	{
		const ColdKey *key = find_key(mirror->source, relid, unique->signature);
		Relation	table;
		Relation	index;

		if (get_rel_relkind(relid) != RELKIND_RELATION || key == NULL || !OidIsValid(key->index))
			continue;
		table = table_open(relid, NoLock);
		index = index_open(key->index, AccessShareLock);
		is_found = index->rd_index->indisvalid && is_searchable(index, key, types) &&
			has_recalled_row(table, index, key, values);
		index_close(index, NoLock);
		table_close(table, NoLock);
		if (is_found)
			break;
	}
	return is_found;
}

static int64
argument_position(FunctionCallInfo fcinfo, int number)
{
	return cold_key_position(PG_GETARG_DATUM(number),
							 getBaseType(get_fn_expr_argtype(fcinfo->flinfo, number)));
}

/* Might an old row have the key in the arguments? */
static bool
may_be_old(FunctionCallInfo fcinfo, const Mirror *mirror)
{
	const ColdKey *key = find_key(mirror->source, mirror->source,
								  PG_GETARG_INT64(ARG_SIGNATURE));
	KeyValues	values;
	Oid			types[INDEX_MAX_KEYS];
	KeySummary	summary;

	if (key == NULL || PG_NARGS() != ARG_FIRST_VALUE + list_length(key->parts))
		return true;
	for (int i = 0; i < list_length(key->parts); i++)
	{
		if (PG_ARGISNULL(ARG_FIRST_VALUE + i))
			return false;
		values.values[i] = PG_GETARG_DATUM(ARG_FIRST_VALUE + i);
		values.nulls[i] = false;
		types[i] = get_fn_expr_argtype(fcinfo->flinfo, ARG_FIRST_VALUE + i);
	}
	summary = key_summary_open(mirror->target, GetActiveSnapshot());
	if (cold_key_has_positions(key))
	{
		int64		position = argument_position(fcinfo, ARG_FIRST_VALUE);

		if (!key_summary_may_overlap(&summary, key->signature, (KeyRange) {position, position}))
			return false;
	}
	if (!key_summary_may_have(&summary, key->signature,
							  cold_key_fingerprint_as(key, &values, types)))
		return false;

	/*
	 * Only the queries of foreign keys are known to see all that the
	 * transaction has done.
	 */
	if (!InNoForceRLSOperation() || !was_recalled(mirror, key, &values, types))
		return true;

	/* Another old row can have the key, unless the worker has found none. */
	return !summary.is_trusted ||
		!strings_equal(cold_version_violation(mirror->target, summary.snapshot), "");
}

/* Returns the boundary for a query that looks for a key, under its snapshot. */
Datum
lakefdw_key_boundary(PG_FUNCTION_ARGS)
{
	return transparency_boundary_call(fcinfo, may_be_old);
}

/* Might an old row be within the bounds in the arguments?  A null is no bound. */
static bool
may_be_within(FunctionCallInfo fcinfo, const Mirror *mirror)
{
	KeySummary	summary = key_summary_open(mirror->target, GetActiveSnapshot());
	int64		signature = PG_GETARG_INT64(ARG_SIGNATURE);
	KeyRange	range = KEY_RANGE_ALL;

	for (int i = ARG_FIRST_VALUE; i + 1 < PG_NARGS(); i += 2)
	{
		int64		position;

		if (PG_ARGISNULL(i + 1))
			continue;
		position = argument_position(fcinfo, i + 1);
		if (PG_GETARG_BOOL(i))
			range.low = Max(range.low, position);
		else
			range.high = Min(range.high, position);
	}
	return key_summary_may_overlap(&summary, signature, range);
}

/* Returns the boundary for a query that has bounds on the primary key, under its snapshot. */
Datum
lakefdw_range_boundary(PG_FUNCTION_ARGS)
{
	return transparency_boundary_call(fcinfo, may_be_within);
}

/*
 * Leaving the lake out of a query that looks for a key which no old row has.
 *
 * If the conditions give the values of a key, the boundary becomes a function of those.  It is
 * -infinity if the summary excludes them.  The source then supplies all of its rows and the mirror
 * none, so neither the lake table nor the queue is read.  Both halves of the query call the
 * function under the same snapshot, and so agree.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/relscan.h"
#include "access/table.h"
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

#include "pg/mirror/cold/cold_keys.h"
#include "pg/mirror/cold/key_summary.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/tiering/write_statement.h"
#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/key_boundary.h"
#include "pg/mirror/transparent/query_traits.h"
#include "pg/planner/time_travel.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"

PG_FUNCTION_INFO_V1(lakefdw_key_boundary);

/* The arguments of lake_private.key_boundary() */
enum
{
	ARG_SOURCE,
	ARG_TYPE,					/* a null of the result's type */
	ARG_SIGNATURE,
	ARG_FIRST_VALUE				/* one for each part of the key */
};

/* ---- planning ---- */

static Node *
strip_relabels(Node *node)
{
	while (IsA(node, RelabelType))
		node = (Node *) ((RelabelType *) node)->arg;
	return node;
}

/*
 * Is this a value that the statement is given?  Anything else might fail, or change, if it were
 * evaluated before the statement needs it.
 */
static bool
is_given(Node *value)
{
	value = strip_relabels(value);
	return IsA(value, Const) || (IsA(value, Param) && ((Param *) value)->paramkind == PARAM_EXTERN);
}

/*
 * Expression mutator: gives the Vars of the entry whose index arg points to the form that they have
 * in a KeyPart.  All others get varno 0, which no part has.
 */
static Node *
canonical_vars(Node *node, void *arg)
{
	const Var  *var = (const Var *) node;
	bool		is_own;

	if (node == NULL || !IsA(node, Var))
		return expression_tree_mutator(node, canonical_vars, arg);
	is_own = var->varlevelsup == 0 && var->varno == *(const Index *) arg;
	return (Node *) makeVar(is_own ? 1 : 0, var->varattno, var->vartype, var->vartypmod,
							var->varcollid, 0);
}

/* Returns the value that a condition gives to a part of a key, or NULL. */
static Node *
given_value(const KeyPart *part, const Node *qual, Index rtindex)
{
	const OpExpr *test = (const OpExpr *) qual;

	if (!is_opclause(test) || list_length(test->args) != 2 || !op_strict(test->opno))
		return NULL;
	for (int side = 0; side < 2; side++)
	{
		Node	   *column = strip_relabels(list_nth(test->args, side));
		Node	   *value = list_nth(test->args, 1 - side);

		if (is_given(value) &&
			equal(canonical_vars(column, &rtindex), strip_relabels((Node *) part->value)) &&
			cold_key_can_hash(part, test->opno, exprType(value), test->inputcollid))
			return copyObjectImpl(value);
	}
	return NULL;
}

/* Returns the values that some conditions give to all parts of a key, or NIL. */
static List *
given_values(const ColdKey *key, const List *quals, Index rtindex)
{
	List	   *values = NIL;

	if (key->predicate != NULL)
		return NIL;
	foreach_ptr(const KeyPart, part, key->parts)
	{
		Node	   *value = NULL;

		for (int i = 0; value == NULL && i < list_length(quals); i++)
			value = given_value(part, list_nth(quals, i), rtindex);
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

static Oid
key_boundary_function(void)
{
	static const Oid types[] = {REGCLASSOID, ANYELEMENTOID, ANYOID};

	extension_check_version();
	return time_travel_companion("key_boundary", types, lengthof(types));
}

/* Unique keys come first among the keys, and exclude more than foreign keys do. */
Expr *
key_boundary_expression(const Mirror *mirror, const Query *query, Index rtindex)
{
	Oid			type = mirror_column_type(mirror->source, mirror->tiering_column);
	List	   *quals = filters_of(query);
	Oid			function = transparency_boundary_function();
	List	   *arguments = list_make2(makeConst(REGCLASSOID, -1, InvalidOid, sizeof(Oid),
												 ObjectIdGetDatum(mirror->source), false, true),
									   makeNullConst(type, -1, InvalidOid));

	foreach_ptr(const ColdKey, key,
				cold_keys_of(mirror->source, rt_fetch(rtindex, query->rtable)->relid))
	{
		List	   *values = given_values(key, quals, rtindex);

		if (values == NIL)
			continue;
		function = key_boundary_function();
		arguments = lappend(arguments, makeConst(INT8OID, -1, InvalidOid, sizeof(int64),
												 Int64GetDatum(key->signature), false,
												 FLOAT8PASSBYVAL));
		arguments = list_concat(arguments, values);
		break;
	}
	return (Expr *) makeFuncExpr(function, type, arguments, InvalidOid, InvalidOid,
								 COERCE_EXPLICIT_CALL);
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
 * Has this transaction recalled the row with a unique key?  No old row has that key then.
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
	if (!key_summary_may_have(&summary, key->signature,
							  cold_key_fingerprint_as(key, &values, types)))
		return false;

	/*
	 * Only the queries of foreign keys are known to see all that the
	 * transaction has done.
	 */
	return !InNoForceRLSOperation() || !was_recalled(mirror, key, &values, types);
}

/* Returns the boundary for a query that looks for a key, under its snapshot. */
Datum
lakefdw_key_boundary(PG_FUNCTION_ARGS)
{
	return transparency_boundary_call(fcinfo, may_be_old);
}

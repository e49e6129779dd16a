/*
 * The queries on a mirror's tables.
 */
#include "postgres.h"

#include "access/table.h"
#include "catalog/namespace.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_sql.h"
#include "pg/relation/trusted_constraint.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/user_code.h"

char *
mirror_column_list_sql(const List *columns)
{
	StringInfo	sql = makeStringInfo();
	ListCell   *cell;

	foreach(cell, columns)
		appendStringInfo(sql, "%s%s",
						 sql->len > 0 ? ", " : "", quote_identifier(strVal(lfirst(cell))));
	return sql->data;
}

List *
mirror_column_types(Oid relid, const List *columns)
{
	List	   *types = NIL;
	ListCell   *cell;

	foreach(cell, columns)
		types = lappend_oid(types, mirror_column_type(relid, strVal(lfirst(cell))));
	return types;
}

char *
mirror_same_key_sql(QueryScope *scope, const Mirror *mirror)
{
	StringInfo	sql = makeStringInfo();
	ListCell   *cell;

	foreach(cell, mirror_columns(mirror->queue))
	{
		const char *name = strVal(lfirst(cell));
		Oid			type = mirror_column_type(mirror->queue, name);
		HeapTuple	column = SearchSysCacheCopyAttName(mirror->source, name);

		appendStringInfo(sql, "%s(%s", sql->len > 0 ? " AND " : "",
						 internal_compare(scope, internal_column("s", name, type),
										  BTEqualStrategyNumber, internal_column("q", name, type)));
		if (HeapTupleIsValid(column) && !((Form_pg_attribute) GETSTRUCT(column))->attnotnull)
			appendStringInfo(sql, " OR s.%1$s IS NULL AND q.%1$s IS NULL", quote_identifier(name));
		appendStringInfoChar(sql, ')');
	}
	return sql->data;
}

/* Returns a null constant with the base type of a table's column. */
static Node *
null_value(Oid relid, const char *column)
{
	Oid			type = mirror_column_type(relid, column);

	return (Node *) makeNullConst(type, -1, get_typcollation(type));
}

/* Returns an expression that unpacks a column of the queue with the alias s to a type. */
static Node *
unpacked_column(const char *name, Oid type)
{
	static const Oid types[] = {INTERNALOID, BOOLOID};
	Oid			function = GetSysCacheOid3(PROCNAMEARGSNSP, Anum_pg_proc_oid,
										   CStringGetDatum("lakefdw_unpack"),
										   PointerGetDatum(buildoidvector(types, lengthof(types))),
										   get_namespace_oid(PRIVATE_SCHEMA, false));
	List	   *arguments = list_make2(internal_column("s", name, BYTEAOID),
									   makeBoolConst(get_typbyval(type), false));

	if (!OidIsValid(function))
		extension_check_version();
	return (Node *) makeFuncExpr(function, type, arguments, InvalidOid, InvalidOid,
								 COERCE_EXPLICIT_CALL);
}

/*
 * Returns a FROM item for a queue.  That is "table", the SQL that names it, or a subquery that
 * unpacks its packed columns.
 */
static char *
queue_sql(QueryScope *scope, Oid queue, char *table)
{
	StringInfo	values = makeStringInfo();
	bool		is_packed = false;

	foreach_ptr(const String, name, mirror_columns(queue))
	{
		Oid			type = mirror_packed_type(queue, get_attnum(queue, name->sval));

		appendStringInfoString(values, values->len > 0 ? ", " : "");
		if (OidIsValid(type))
			appendStringInfo(values, "%s AS ",
							 internal_expression(scope, unpacked_column(name->sval, type)));
		appendStringInfoString(values, quote_identifier(name->sval));
		is_packed |= OidIsValid(type);
	}
	return is_packed ? psprintf("(SELECT %s FROM %s s)", values->data, table) : table;
}

/*
 * Returns a FROM item that unites the leaves of a partitioned table, with tableoid and ctid.  The
 * first branch has no rows, and supplies the names and types even if there are no leaves.
 */
static char *
leaves_sql(QueryScope *scope, Oid relid)
{
	List	   *columns = mirror_columns(relid);
	StringInfo	sql = makeStringInfo();

	appendStringInfoString(sql, "SELECT NULL::oid AS tableoid, NULL::tid AS ctid");
	foreach_ptr(const String, name, columns)
		appendStringInfo(sql, ", %s AS %s",
						 internal_expression(scope, null_value(relid, name->sval)),
						 quote_identifier(name->sval));
	appendStringInfoString(sql, " WHERE false");
	foreach_oid(leaf, mirror_source_tables(relid, AccessShareLock))
	{
		if (get_rel_relkind(leaf) != RELKIND_PARTITIONED_TABLE)
			appendStringInfo(sql, " UNION ALL SELECT tableoid, ctid, %s FROM %s",
							 mirror_column_list_sql(columns), internal_table(scope, leaf));
	}
	return psprintf("(%s)", sql->data);
}

char *
mirror_table_sql(QueryScope *scope, Oid relid)
{
	char	   *table = internal_table(scope, relid);

	if (get_rel_namespace(relid) == get_namespace_oid(PRIVATE_SCHEMA, false))
		return queue_sql(scope, relid, table);
	if (get_rel_relkind(relid) == RELKIND_PARTITIONED_TABLE && user_code_in_partition_keys(relid))
		return leaves_sql(scope, relid);
	return table;
}

char *
mirror_entries_sql(QueryScope *scope, Oid queue, const char *condition)
{
	return queue_sql(scope, queue,
					 psprintf("(SELECT * FROM %s s WHERE %s)", internal_table(scope, queue),
							  condition));
}

char *
mirror_rows_sql(QueryScope *scope, Oid relid, const List *columns)
{
	return psprintf("SELECT %s FROM %s s",
					mirror_column_list_sql(columns), mirror_table_sql(scope, relid));
}

/* Expression mutator: replaces each Var of the Relation rel by a named column of the alias s. */
static Node *
name_columns(Node *node, void *rel)
{
	if (node == NULL || !IsA(node, Var))
		return expression_tree_mutator(node, name_columns, rel);
	return internal_column("s", NameStr(*attnumAttName(rel, ((Var *) node)->varattno)),
						   exprType(node));
}

const char *
mirror_partition_sql(QueryScope *scope, Oid relid)
{
	Relation	rel = table_open(relid, NoLock);
	Node	   *bounds = (Node *) trusted_partition_qual(relid);
	const char *sql = "true";

	if (bounds != NULL)
		sql = user_code_in_expression(bounds) ? NULL :
			internal_expression(scope, name_columns(bounds, rel));
	table_close(rel, NoLock);
	return sql;
}

/*
 * Returns a select list for columns of the foreign table, given a row of the source or the queue
 * with the alias s.  Virtual columns are computed, because a trigger does not see their values and
 * the queue lacks them.  The columns that a tiered source has dropped are null.
 */
static char *
values_sql(QueryScope *scope, const Mirror *mirror, const List *columns)
{
	Relation	source = table_open(mirror->source, NoLock);
	StringInfo	sql = makeStringInfo();
	ListCell   *cell;

	foreach(cell, columns)
	{
		const char *name = strVal(lfirst(cell));
		AttrNumber	attnum = get_attnum(mirror->source, name);

		appendStringInfoString(sql, sql->len > 0 ? ", " : "");
		if (attnum == InvalidAttrNumber && mirror->tiering_column != NULL)
			appendStringInfo(sql, "%s AS ",
							 internal_expression(scope, null_value(mirror->target, name)));
		if (attnum > 0 &&
			compat_is_virtual_generated(TupleDescAttr(RelationGetDescr(source), attnum - 1)))
			appendStringInfo(sql, "%s AS ",
							 internal_expression(scope,
												 name_columns(build_column_default(source, attnum),
															  source)));
		appendStringInfoString(sql, quote_identifier(name));
	}
	table_close(source, NoLock);
	return sql->data;
}

char *
mirror_source_rows_sql(QueryScope *scope, const Mirror *mirror, const List *columns)
{
	const char *source = mirror_table_sql(scope, mirror->source);

	return psprintf("SELECT %s FROM %s s", values_sql(scope, mirror, columns), source);
}

/*
 * Looks up each queued key in the source, or reads the queue itself if there is no key.  OFFSET
 * forces one index lookup for each key, in the order of the keys.  A queue has no statistics, and a
 * join that was planned for one row could take quadratic time.
 */
char *
mirror_queued_rows_sql(QueryScope *scope, const Mirror *mirror, const List *columns)
{
	const char *queue = mirror_table_sql(scope, mirror->queue);
	const char *key = mirror_column_list_sql(mirror_columns(mirror->queue));

	if (!mirror->has_key)
		return psprintf("SELECT %s FROM %s s", values_sql(scope, mirror, columns), queue);
	return psprintf("SELECT s.* FROM (SELECT DISTINCT %s FROM %s q ORDER BY %s) q,"
					" LATERAL (%s WHERE %s OFFSET 0) s",
					key, queue, key, mirror_source_rows_sql(scope, mirror, columns),
					mirror_same_key_sql(scope, mirror));
}

/*
 * Checks the owners of a query's tables, and runs it with hash joins, the only kind that is safe
 * without statistics.  JIT is turned off, because the cost of a disabled node would trigger it.
 */
uint64
mirror_run_query(const Mirror *mirror, Query *query, RowCallback callback, void *arg)
{
	static const char *const disabled[] = {"enable_nestloop", "enable_mergejoin", "jit"};
	Oid			owner = relation_owner(mirror->target);
	SavedIdentity caller = mirror_become_owner(mirror);
	List	   *tables;
	List	   *functions;
	bool		has_policies;
	bool		names_partition = false;
	uint64		rows;
	ListCell   *cell;

	extract_query_dependencies((Node *) query, &tables, &functions, &has_policies);
	foreach(cell, tables)
	{
		if (lfirst_oid(cell) != mirror->target &&
			get_rel_namespace(lfirst_oid(cell)) != get_rel_namespace(mirror->queue))
			mirror_check_owners(lfirst_oid(cell), owner);
		names_partition |= lfirst_oid(cell) != mirror->source &&
			get_rel_relispartition(lfirst_oid(cell));
	}
	for (int i = 0; i < lengthof(disabled); i++)
		setting_override(disabled[i], "off");

	/* Rows are compared as text, which must tell all floats apart. */
	setting_override("extra_float_digits", "1");

	/* A query for old rows need not read a recent partition. */
	setting_override("constraint_exclusion", names_partition ? "on" : "off");
	rows = internal_run(query, callback, arg);
	identity_restore(&caller);
	return rows;
}

/*
 * The queries on a mirror's tables.
 */
#include "postgres.h"

#include "access/table.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_sql.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"

char *
mirror_column_list_sql(const List *columns)
{
	StringInfo	sql = makeStringInfo();
	ListCell   *cell;

	foreach(cell, columns)
		appendStringInfo(sql, "%s%s", sql->len > 0 ? ", " : "", quote_identifier(strVal(lfirst(cell))));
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
						 internal_compare(scope, internal_column("s", name, type), BTEqualStrategyNumber,
										  internal_column("q", name, type)));
		if (HeapTupleIsValid(column) && !((Form_pg_attribute) GETSTRUCT(column))->attnotnull)
			appendStringInfo(sql, " OR s.%1$s IS NULL AND q.%1$s IS NULL", quote_identifier(name));
		appendStringInfoChar(sql, ')');
	}
	return sql->data;
}

char *
mirror_rows_sql(QueryScope *scope, Oid relid, const List *columns)
{
	return psprintf("SELECT %s FROM %s s", mirror_column_list_sql(columns), internal_table(scope, relid));
}

/* Expression mutator that refers to the columns of a Relation by name */
static Node *
name_columns(Node *node, void *rel)
{
	if (node == NULL || !IsA(node, Var))
		return expression_tree_mutator(node, name_columns, rel);
	return internal_column("s", NameStr(*attnumAttName(rel, ((Var *) node)->varattno)), exprType(node));
}

static Node *
null_value(Oid relid, const char *column)
{
	Oid			type = mirror_column_type(relid, column);

	return (Node *) makeNullConst(type, -1, get_typcollation(type));
}

/*
 * Returns the foreign table's columns for a row of the source or the queue.  A trigger does not see
 * the values of virtual columns, so the queue lacks those.  Dropped columns are null.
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
			appendStringInfo(sql, "%s AS ", internal_expression(scope, null_value(mirror->target, name)));
		if (attnum > 0 &&
			compat_is_virtual_generated(TupleDescAttr(RelationGetDescr(source), attnum - 1)))
			appendStringInfo(sql, "%s AS ",
							 internal_expression(scope, name_columns(build_column_default(source, attnum),
																	 source)));
		appendStringInfoString(sql, quote_identifier(name));
	}
	table_close(source, NoLock);
	return sql->data;
}

char *
mirror_source_rows_sql(QueryScope *scope, const Mirror *mirror, const List *columns)
{
	const char *source = internal_table(scope, mirror->source);

	return psprintf("SELECT %s FROM %s s", values_sql(scope, mirror, columns), source);
}

/*
 * A queue has no statistics, and a join that was planned for one row could take quadratic time.
 * OFFSET forces one index lookup for each key, in the order of the keys.
 */
char *
mirror_queued_rows_sql(QueryScope *scope, const Mirror *mirror, const List *columns)
{
	const char *queue = internal_table(scope, mirror->queue);
	const char *key = mirror_column_list_sql(mirror_columns(mirror->queue));

	if (!mirror->has_key)
		return psprintf("SELECT %s FROM %s s", values_sql(scope, mirror, columns), queue);
	return psprintf("SELECT s.* FROM (SELECT DISTINCT %s FROM %s ORDER BY %s) q,"
					" LATERAL (%s WHERE %s OFFSET 0) s",
					key, queue, key, mirror_source_rows_sql(scope, mirror, columns),
					mirror_same_key_sql(scope, mirror));
}

static SavedIdentity
begin_query(const Mirror *mirror, Oid owner)
{
	if (!mirror->queries_as_caller)
		return mirror_become_owner(mirror);
	return has_privs_of_role(GetUserId(), owner) && relation_owner(mirror->source) == owner ?
		identity_as_owner(mirror->target) : identity_restrict();
}

/* Only a hash join is safe without statistics.  The cost of a disabled node would enable JIT. */
uint64
mirror_run_query(const Mirror *mirror, Query *query, RowCallback callback, void *arg)
{
	static const char *const disabled[] = {"enable_nestloop", "enable_mergejoin", "jit"};
	Oid			owner = relation_owner(mirror->target);
	SavedIdentity caller = begin_query(mirror, owner);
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
		names_partition |= lfirst_oid(cell) != mirror->source && get_rel_relispartition(lfirst_oid(cell));
	}
	for (int i = 0; i < lengthof(disabled); i++)
		setting_override(disabled[i], "off");

	/* Rows are compared as text, which must tell all floats apart. */
	setting_override("extra_float_digits", "1");

	/*
	 * A query for old rows need not read a recent partition.  But exclusion
	 * folds check constraints, which LIKE can have taken from another role,
	 * so use it only where partition pruning does not apply.
	 */
	setting_override("constraint_exclusion", names_partition ? "on" : "off");
	rows = internal_run(query, callback, arg);
	identity_restore(&caller);
	return rows;
}

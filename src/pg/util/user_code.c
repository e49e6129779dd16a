/*
 * Planning queries without running the user-defined functions that their tables refer to.
 *
 * The planner simplifies the expressions of indexes, statistics objects, check constraints and
 * partition keys, which calls every immutable function whose arguments are constant.  That would
 * make a refresh fail, although it needs none of them.  The relation cache also keeps such
 * expressions with their SQL functions inlined, where fmgr_hook would not see them run.
 */
#include "postgres.h"

#include "access/hash.h"
#include "access/htup_details.h"
#include "access/nbtree.h"
#include "access/relation.h"
#include "catalog/partition.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_partitioned_table.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/user_code.h"

/* An estimate can call a type's cached support functions, such as a range's subtype_diff. */
bool
user_code_hides_statistics(Oid type)
{
	return identity_forbids_user_code() && OidIsValid(type) &&
		getBaseType(type) >= FirstNormalObjectId;
}

static bool
is_user_function(Oid function, void *context)
{
	return !identity_trusts_function(function);
}

/* Simplifying a cast to a domain loads its constraints. */
static bool
has_user_code(Node *node, void *context)
{
	return node != NULL &&
		(IsA(node, CoerceToDomain) || check_functions_in_node(node, is_user_function, NULL) ||
		 expression_tree_walker(node, has_user_code, NULL));
}

bool
user_code_in_expression(Node *expression)
{
	return has_user_code(expression, NULL);
}

static bool
key_has_user_code(Oid relid)
{
	HeapTuple	key = SearchSysCacheCopy1(PARTRELID, ObjectIdGetDatum(relid));
	bool		is_null;
	Datum		value;
	oidvector  *classes;

	if (!HeapTupleIsValid(key))
		return false;
	value = SysCacheGetAttr(PARTRELID, key, Anum_pg_partitioned_table_partexprs, &is_null);
	if (!is_null && has_user_code(stringToNode(TextDatumGetCString(value)), NULL))
		return true;
	value = SysCacheGetAttr(PARTRELID, key, Anum_pg_partitioned_table_partclass, &is_null);
	classes = (oidvector *) DatumGetPointer(value);
	for (int i = 0; i < classes->dim1; i++)
	{
		Oid			family = get_opclass_family(classes->values[i]);
		Oid			type = get_opclass_input_type(classes->values[i]);

		if (!identity_trusts_function(get_opfamily_proc(family, type, type, BTORDER_PROC)) ||
			!identity_trusts_function(get_opfamily_proc(family, type, type, HASHEXTENDED_PROC)))
			return true;
	}
	return false;
}

bool
user_code_in_partition_keys(Oid relid)
{
	List	   *tables = find_all_inheritors(relid, AccessShareLock, NULL);

	if (get_rel_relispartition(relid))
		tables = list_concat(tables, get_partition_ancestors(relid));
	foreach_oid(table, tables)
	{
		if (key_has_user_code(table))
			return true;
	}
	return false;
}

static bool
checks_have_user_code(Relation rel)
{
	const TupleConstr *constraints = RelationGetDescr(rel)->constr;

	for (int i = 0; constraints != NULL && i < constraints->num_check; i++)
	{
		if (has_user_code(stringToNode(constraints->check[i].ccbin), NULL))
			return true;
	}
	return false;
}

/* Opens the query's tables and their children, and turns off constraint exclusion if necessary. */
static List *
open_tables(Query *query)
{
	List	   *rels = NIL;
	List	   *tables;
	List	   *functions;
	bool		has_policies;
	bool		may_exclude = true;

	extract_query_dependencies((Node *) query, &tables, &functions, &has_policies);
	foreach_oid(relid, tables)
	{
		bool		has_user_key;

		/* The list also has every constant of type oid. */
		if (get_rel_relkind(relid) == '\0')
			continue;
		has_user_key = user_code_in_partition_keys(relid);

		/* A write checks the partition's bound. */
		if (has_user_key && get_rel_relkind(relid) != RELKIND_RELATION)
			ereport(ERROR,
					errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					errmsg("cannot run the user-defined function in the partition key of \"%s\" here",
						   get_rel_name(relid)),
					errhint("Run the command outside any security-definer function."));
		may_exclude &= !has_user_key;
		foreach_oid(table, find_all_inheritors(relid, AccessShareLock, NULL))
		{
			rels = lappend(rels, relation_open(table, NoLock));
			may_exclude &= !checks_have_user_code(llast(rels));
		}
	}
	if (!may_exclude)
		setting_override("constraint_exclusion", "off");
	return rels;
}

/*
 * Removes the indexes with expressions or predicates, and all statistics objects, from the lists
 * in the relation cache.  build_simple_rel_hook would come after their expressions were loaded.
 */
static void
hide_expressions(Relation rel)
{
	foreach_oid(oid, RelationGetIndexList(rel))
	{
		HeapTuple	index = SearchSysCacheCopy1(INDEXRELID, ObjectIdGetDatum(oid));

		if (!HeapTupleIsValid(index) || (heap_attisnull(index, Anum_pg_index_indexprs, NULL) &&
										 heap_attisnull(index, Anum_pg_index_indpred, NULL)))
			continue;

		/* Derived from the short list, this would let updates skip the index. */
		(void) RelationGetIndexAttrBitmap(rel, INDEX_ATTR_BITMAP_KEY);
		rel->rd_indexlist = list_delete_oid(rel->rd_indexlist, oid);
	}
	list_free(rel->rd_statlist);
	rel->rd_statlist = NIL;
	rel->rd_statvalid = true;
}

List *
user_code_hide(Oid relid)
{
	List	   *rels = NIL;

	foreach_oid(table, find_all_inheritors(relid, AccessShareLock, NULL))
		rels = lappend(rels, relation_open(table, NoLock));
	foreach_ptr(RelationData, rel, rels)
		hide_expressions(rel);
	return rels;
}

void
user_code_reveal(const List *rels)
{
	foreach_ptr(RelationData, rel, rels)
	{
		rel->rd_indexvalid = rel->rd_statvalid = false;
		relation_close(rel, NoLock);
	}
}

PlannedStmt *
user_code_plan(Query *query, const char *text, int options)
{
	int			nest_level = NewGUCNestLevel();
	List	   *volatile rels = open_tables(query);
	PlannedStmt *volatile plan = NULL;

	/* A function that wrote to a table now would miss its hidden indexes. */
	Assert(identity_forbids_user_code());
	PG_TRY();
	{
		foreach_ptr(RelationData, rel, rels)
			hide_expressions(rel);
		plan = compat_plan_query(query, text, options, NULL);
	}
	PG_FINALLY();
	{
		user_code_reveal(rels);
	}
	PG_END_TRY();
	AtEOXact_GUC(true, nest_level);
	return plan;
}

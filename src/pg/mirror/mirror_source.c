/*
 * The tables that make up the source of a mirror.
 *
 * Rows can join or leave a partitioned source by the million, without firing a trigger.  Copying
 * the whole table again for each new or expired partition would never end.  So the partition's
 * constraint is recorded as a stale condition, which a refresh evaluates later and in another
 * session.  The condition may select more rows than have changed, but never fewer.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/transam.h"
#include "catalog/catalog.h"
#include "catalog/namespace.h"
#include "catalog/pg_inherits.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "storage/bufmgr.h"
#include "storage/lmgr.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/partcache.h"
#include "utils/rel.h"
#include "utils/ruleutils.h"

#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_state.h"
#include "pg/util/identity.h"

/* With these, any session reads a constant back as it was. */
static const KeyValue deparse_settings[] = {
	{"datestyle", "ISO"},
	{"intervalstyle", "iso_8601"},
	{"extra_float_digits", "3"},
};

List *
mirror_source_tables(Oid relid, LOCKMODE mode)
{
	if (mode != NoLock)
		LockRelationOid(relid, mode);
	return get_rel_relkind(relid) != RELKIND_PARTITIONED_TABLE ? list_make1_oid(relid) :
		find_all_inheritors(relid, mode, NULL);
}

const char *
mirror_find_obstacle(Oid relid)
{
	Oid			lake = get_namespace_oid("lake", false);
	ListCell   *cell;

	foreach(cell, mirror_source_tables(relid, AccessShareLock))
	{
		Oid			table = lfirst_oid(cell);
		char		kind = get_rel_relkind(table);

		if ((kind != RELKIND_RELATION && kind != RELKIND_PARTITIONED_TABLE) ||
			IsCatalogRelationOid(table) || get_rel_namespace(table) == lake)
			return psprintf(_("\"%s\" is not an ordinary or partitioned table."),
							get_rel_name(table));
		if (get_rel_persistence(table) != RELPERSISTENCE_PERMANENT)
			return psprintf(_("\"%s\" is temporary or unlogged, so a crash would empty it unnoticed."),
							get_rel_name(table));
		if (kind == RELKIND_RELATION && find_inheritance_children(table, NoLock) != NIL)
			return psprintf(_("\"%s\" has inheritance children."), get_rel_name(table));
	}
	return mirror_columns(relid) != NIL ? NULL :
		psprintf(_("\"%s\" has no columns."), get_rel_name(relid));
}

void
mirror_check_source(Oid relid)
{
	const char *obstacle = mirror_find_obstacle(relid);

	if (obstacle != NULL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot mirror \"%s\"", get_rel_name(relid)),
				errdetail_internal("%s", obstacle));
}

/* check_functions_in_node callback.  The hash function takes the OID of the parent. */
static bool
is_fragile_function(Oid function, void *context)
{
	return function >= FirstNormalObjectId || function == F_SATISFIES_HASH_PARTITION;
}

/* Could the text of an expression change its meaning, as when a type is renamed? */
static bool
is_fragile(Node *node, void *context)
{
	if (node == NULL || IsA(node, Var))
		return false;
	if (!IsA(node, List) && !IsA(node, CaseWhen) &&
		(exprType(node) >= FirstNormalObjectId || exprCollation(node) >= FirstNormalObjectId ||
		 exprType(node) == CASHOID || exprType(node) == MONEYARRAYOID))
		return true;
	return check_functions_in_node(node, is_fragile_function, NULL) ||
		expression_tree_walker(node, is_fragile, NULL);
}

/* Returns a condition that holds for all rows of a partition. */
static const char *
partition_condition(Relation rel)
{
	List	   *terms = NIL;
	SavedIdentity caller;
	const char *condition;
	ListCell   *cell;

	foreach(cell, RelationGetPartitionQual(rel))
	{
		if (!is_fragile(lfirst(cell), NULL))
			terms = lappend(terms, lfirst(cell));
	}
	if (terms == NIL)
		return MIRROR_ALL_ROWS;
	caller = identity_switch(GetUserId());
	for (int i = 0; i < lengthof(deparse_settings); i++)
		(void) set_config_option(deparse_settings[i].key, deparse_settings[i].value, PGC_USERSET,
								 PGC_S_SESSION, GUC_ACTION_SAVE, true, 0, false);
	condition = deparse_expression((Node *) make_ands_explicit(terms),
								   deparse_context_for("s", RelationGetRelid(rel)), false, false);
	identity_restore(&caller);

	/* The meaning of a backslash depends on standard_conforming_strings. */
	return strchr(condition, '\\') != NULL ? MIRROR_ALL_ROWS : condition;
}

/* Dead rows count, because older snapshots may see them. */
void
mirror_mark_partition(const Mirror *mirror, Oid relid, bool may_grow)
{
	Relation	rel = table_open(relid, NoLock);

	if (rel->rd_rel->relkind == RELKIND_RELATION &&
		(may_grow || RelationGetNumberOfBlocks(rel) > 0))
		mirror_state_mark_stale(mirror->name, relid == mirror->source ? MIRROR_ALL_ROWS :
								partition_condition(rel), true);
	table_close(rel, NoLock);
}

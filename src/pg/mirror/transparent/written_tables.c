/*
 * Telling the transparent tables that a query changes or locks from those that it only reads.
 *
 * A locking clause also marks the tables in the views and subqueries that it covers.  Those belong
 * to the level that has the clause, since its conditions decide which of their rows are locked.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "miscadmin.h"
#include "parser/analyze.h"
#include "parser/parse_relation.h"
#include "parser/parsetree.h"

#include "pg/mirror/transparent/written_tables.h"
#include "pg/util/compat.h"

/* Appends the range table indexes of the tables and subqueries in a join tree. */
static List *
joined_entries(List *indexes, const Node *node)
{
	check_stack_depth();
	if (IsA(node, RangeTblRef))
		return lappend_int(indexes, ((const RangeTblRef *) node)->rtindex);
	if (IsA(node, JoinExpr))
		return joined_entries(joined_entries(indexes, ((const JoinExpr *) node)->larg),
							  ((const JoinExpr *) node)->rarg);
	foreach_ptr(const Node, item, castNode(FromExpr, (Node *) node)->fromlist)
		indexes = joined_entries(indexes, item);
	return indexes;
}

/* Does a query level update, delete, merge into or lock the rows of an entry? */
static bool
is_written(Query *query, Index rtindex)
{
	if (rtindex == query->resultRelation)
		return query->commandType != CMD_INSERT;
	return get_parse_rowmark(query, rtindex) != NULL;
}

/* Does one of some query levels update, delete or merge into a table? */
static bool
is_target(const List *levels, Oid relid)
{
	foreach_node(Query, level, levels)
	{
		if (level->resultRelation > 0 && level->commandType != CMD_INSERT &&
			rt_fetch(level->resultRelation, level->rtable)->relid == relid)
			return true;
	}
	return false;
}

/* Is a query a SELECT that has no locking clause, but could have one? */
static bool
accepts_locking_clause(const Query *query)
{
	return query->commandType == CMD_SELECT && query->rowMarks == NIL &&
		query->setOperations == NULL && query->distinctClause == NIL &&
		query->groupClause == NIL && query->groupingSets == NIL && query->havingQual == NULL &&
		!query->hasAggs && !query->hasWindowFuncs && !query->hasTargetSRFs;
}

/* Does a query return the ctid of one of its entries as a column? */
static bool
returns_ctid(const Query *query, Index rtindex)
{
	foreach_node(TargetEntry, entry, query->targetList)
	{
		const Var  *var = (const Var *) entry->expr;

		if (IsA(var, Var) && var->varno == rtindex && var->varlevelsup == 0 &&
			var->varattno == SelfItemPointerAttributeNumber)
			return true;
	}
	return false;
}

bool
lock_rows_chosen_by_ctid(Query *query, const List *outer)
{
	if (!accepts_locking_clause(query))
		return false;
	foreach_ptr(const RangeTblRef, item, query->jointree->fromlist)
	{
		const RangeTblEntry *rte;

		if (!IsA(item, RangeTblRef) || !returns_ctid(query, item->rtindex))
			continue;
		rte = rt_fetch(item->rtindex, query->rtable);
		if (tier_union_mirror(rte) != NULL && is_target(outer, rte->relid))
			applyLockingClause(query, item->rtindex, LCS_FORKEYSHARE, LockWaitBlock, false);
	}
	return query->rowMarks != NIL;
}

Query *
covered_subquery(const RangeTblEntry *rte)
{
	if (rte->rtekind != RTE_SUBQUERY || rte->subquery->rowMarks == NIL ||
		rte->subquery->hasForUpdate)
		return NULL;
	return rte->subquery;
}

List *
written_tables(Query *query)
{
	List	   *tables = NIL;

	check_stack_depth();
	foreach_node(RangeTblEntry, rte, query->rtable)
	{
		WrittenTable table = {query, foreach_current_index(rte) + 1};

		if (covered_subquery(rte) != NULL)
			tables = list_concat(tables, written_tables(rte->subquery));
		else if (is_written(query, table.rtindex))
			table.mirror = tier_union_mirror(rte);
		if (table.mirror != NULL)
			tables = lappend(tables, memcpy(palloc(sizeof table), &table, sizeof table));
	}
	return tables;
}

void
replace_read_tables(Query *query)
{
	if (query->jointree == NULL)
		return;
	foreach_int(rtindex, joined_entries(NIL, (Node *) query->jointree))
	{
		const Mirror *mirror = tier_union_mirror(rt_fetch(rtindex, query->rtable));

		if (mirror != NULL && !is_written(query, rtindex))
			tier_union_replace(query, rtindex, mirror, TIER_ALL_ROWS);
	}
}

void
remove_locking_clause(Query *query)
{
	check_stack_depth();
	foreach_node(RangeTblEntry, rte, query->rtable)
	{
		if (covered_subquery(rte) != NULL)
			remove_locking_clause(rte->subquery);
	}
	query->rowMarks = NIL;
	query->hasForUpdate = false;
	replace_read_tables(query);
}

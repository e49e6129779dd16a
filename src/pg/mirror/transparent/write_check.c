/*
 * Finding the old rows of a transparent table that a statement will change or lock.
 *
 * The statement itself runs on the source alone, and would silently miss a cold row.  So it gets a
 * subquery, its check, that repeats its FROM and WHERE clauses on the lake's old rows, under the
 * same snapshot.  run_checks.c recalls those of them that are cold.
 *
 * 1. The subquery is an unused column of the statement, which makes it a subplan.  The executor
 * hook runs that, because the plan may never do so, as when all partitions have been pruned.
 *
 * 2. An independent subquery that could give another result the second time becomes a materialized
 * CTE, which the statement and the check share.
 *
 * 3. Any other part that cannot be evaluated twice is left out, so the check may find too much, but
 * never too little.
 *
 * 4. A locking clause with LIMIT needs at most that many cold rows, the first in its order.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parse_relation.h"
#include "parser/parsetree.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "pg/mirror/transparent/query_traits.h"
#include "pg/mirror/transparent/row_count.h"
#include "pg/mirror/transparent/run_checks.h"
#include "pg/mirror/transparent/write_check.h"
#include "pg/mirror/transparent/written_tables.h"
#include "pg/util/compat.h"

/* What the enclosing levels permit */
typedef struct Surroundings
{
	bool		may_read_ctes;	/* can they be evaluated before the statement? */
	bool		has_effects;	/* has one of them any? */
	bool		may_follow_limit;	/* does LIMIT bound the rows it needs? */
} Surroundings;

typedef struct Check
{
	Query	   *query;			/* a copy of the statement's level, as a
								 * SELECT */
	WrittenTable table;			/* in that copy */
	Surroundings around;
	LockWaitPolicy wait_policy;
	bool		is_partial;		/* has anything been left out? */
} Check;

/* ---- sharing subqueries ---- */

/*
 * Is a subquery independent of the statement's rows, and could it give another result the second
 * time (invariant 2)?
 */
static bool
needs_sharing(Query *subquery)
{
	QueryTraits traits = query_traits((Node *) subquery);

	return (traits.has_effects || traits.has_limit) && !traits.uses_own_level &&
		!traits.uses_outer_level;
}

/* Moves a subquery into a CTE of its parent, and returns a query for the CTE's rows. */
static Query *
share_subquery(Query *parent, Query *subquery)
{
	CommonTableExpr *cte = makeNode(CommonTableExpr);
	RangeTblEntry *rte = tier_subquery_entry(subquery, "shared");
	List	   *columns = NIL;

	foreach_node(TargetEntry, entry, subquery->targetList)
	{
		Var		   *var = makeVarFromTargetEntry(1, entry);

		if (entry->resjunk)
			break;
		columns = lappend(columns, var);
		cte->ctecoltypes = lappend_oid(cte->ctecoltypes, var->vartype);
		cte->ctecoltypmods = lappend_int(cte->ctecoltypmods, var->vartypmod);
		cte->ctecolcollations = lappend_oid(cte->ctecolcollations, var->varcollid);
	}
	cte->ctename = psprintf("lakefdw shared %d", list_length(parent->cteList) + 1);
	cte->ctematerialized = CTEMaterializeAlways;
	cte->ctequery = (Node *) subquery;
	cte->ctecolnames = copyObject(rte->eref->colnames);
	cte->cterefcount = 2;
	cte->location = -1;
	parent->cteList = lappend(parent->cteList, cte);

	rte->rtekind = RTE_CTE;
	rte->subquery = NULL;
	rte->ctename = pstrdup(cte->ctename);
	rte->ctelevelsup = 1;
	rte->coltypes = list_copy(cte->ctecoltypes);
	rte->coltypmods = list_copy(cte->ctecoltypmods);
	rte->colcollations = list_copy(cte->ctecolcollations);
	return tier_select(rte, columns, NULL);
}

/* Tree walker: shares the subqueries that need it in the conditions of the Query arg. */
static bool
share_sublinks(Node *node, void *arg)
{
	SubLink    *link = (SubLink *) node;

	if (node == NULL || IsA(node, Query))
		return false;
	if (IsA(node, SubLink) && needs_sharing((Query *) link->subselect))
		link->subselect = (Node *) share_subquery(arg, (Query *) link->subselect);
	return expression_tree_walker(node, share_sublinks, arg);
}

/* Moves each subquery in a level's conditions and FROM clause into a CTE, if it needs sharing. */
static void
share_subqueries(Query *query)
{
	share_sublinks((Node *) query->jointree, query);
	if (query->commandType == CMD_MERGE)
		share_sublinks(*compat_merge_condition(query), query);
	foreach_node(RangeTblEntry, rte, query->rtable)
	{
		if (rte->rtekind == RTE_SUBQUERY && covered_subquery(rte) == NULL &&
			needs_sharing(rte->subquery))
			rte->subquery = share_subquery(query, rte->subquery);
	}
}

/*
 * Keeps the CTEs of some levels from being inlined if each copy could have other rows, and notes
 * whether a check may read them.  It may not if one depends on a row of the statement.
 */
static void
share_ctes(const List *levels, Surroundings *around)
{
	foreach_node(Query, level, levels)
	{
		foreach_node(CommonTableExpr, cte, level->cteList)
		{
			QueryTraits traits = query_traits(cte->ctequery);

			if (traits.has_limit || traits.has_effects)
				cte->ctematerialized = CTEMaterializeAlways;
			around->may_read_ctes &= !traits.uses_outer_level;
			around->has_effects |= traits.has_effects;
		}
	}
}

/* ---- building a check ---- */

/* Can a check evaluate a part of the statement a second time, before the statement? */
static bool
can_repeat(const Check *check, Node *node)
{
	QueryTraits traits = query_traits(node);

	return !traits.has_effects && !traits.uses_outer_level &&
		(check->around.may_read_ctes || !traits.uses_cte);
}

static RangeTblRef *
reference_to(Index rtindex)
{
	RangeTblRef *reference = makeNode(RangeTblRef);

	reference->rtindex = rtindex;
	return reference;
}

/* Starts a check for the written table with this index, from a copy of the statement's level. */
static Check
begin_check(const Query *statement, int index, Surroundings around)
{
	Query		original = *statement;
	Check		check = {.around = around};
	const RowMarkClause *mark;

	original.cteList = original.returningList = original.withCheckOptions = NIL;
	original.mergeActionList = NIL;
	if (statement->commandType != CMD_SELECT)
		original.targetList = NIL;
	check.query = copyObject(&original);
	check.table = *(WrittenTable *) list_nth(written_tables(check.query), index);
	mark = get_parse_rowmark(check.table.level, check.table.rtindex);
	check.wait_policy = mark != NULL ? mark->waitPolicy : LockWaitBlock;

	/* A MERGE joins its target only in the planner. */
	if (statement->commandType == CMD_MERGE)
	{
		FromExpr   *from = check.query->jointree;
		Node	   *condition = *compat_merge_condition(check.query);

		*compat_merge_condition(check.query) = NULL;
		from->fromlist = lappend(from->fromlist, reference_to(statement->resultRelation));
		from->quals = make_and_qual(from->quals, condition);
	}
	return check;
}

/* Reduces the FROM clause to the written table, and the conditions to those on that table. */
static void
keep_only_table(Check *check)
{
	Query	   *query = check->query;
	WrittenTable *table = &check->table;
	RangeTblEntry *own = rt_fetch(table->rtindex, table->level->rtable);
	List	   *quals = NIL;

	foreach_ptr(Node, qual, table->level == query ? query_conjuncts(query->jointree->quals) : NIL)
	{
		if (bms_is_subset(pull_varnos(NULL, qual), bms_make_singleton(table->rtindex)))
			quals = lappend(quals, qual);
	}

	/* The other entries keep their places, so that no Var has to change. */
	query->rtable = NIL;
	while (list_length(query->rtable) + 1 < table->rtindex)
		query->rtable = lappend(query->rtable, tier_empty_entry());
	query->rtable = lappend(query->rtable, own);
	query->jointree = makeFromExpr(list_make1(reference_to(table->rtindex)),
								   (Node *) make_ands_explicit(quals));
	table->level = query;
}

/* Leaves out whatever cannot be evaluated a second time. */
static void
reduce_check(Check *check)
{
	Query	   *query = check->query;
	bool		keeps_joins = can_repeat(check, (Node *) query->jointree->fromlist);
	List	   *quals = NIL;

	foreach_ptr(Node, rte, query->rtable)
		keeps_joins &= can_repeat(check, rte);
	if (!keeps_joins)
	{
		keep_only_table(check);
		check->is_partial = true;
	}
	foreach_ptr(Node, qual, query_conjuncts(query->jointree->quals))
	{
		if (can_repeat(check, qual))
			quals = lappend(quals, qual);
		else
			check->is_partial = true;
	}
	query->jointree->quals = (Node *) make_ands_explicit(quals);
}

/*
 * Returns copies of the target list entries that ORDER BY uses, as junk columns that are numbered
 * to follow "others" columns.
 */
static List *
sort_columns(const Query *query, int others)
{
	List	   *columns = NIL;

	foreach_node(TargetEntry, entry, query->targetList)
	{
		TargetEntry *column = flatCopyTargetEntry(entry);

		if (entry->ressortgroupref == 0)
			continue;
		column->resno = others + list_length(columns) + 1;
		column->resjunk = true;
		columns = lappend(columns, column);
	}
	return columns;
}

/*
 * Can the check tell which rows a locking clause with LIMIT reaches?  It cannot if the clause may
 * pass over a cold row because of another table's.
 */
static bool
can_follow_limit(const Check *check)
{
	const Query *query = check->query;

	return query->limitCount != NULL && query->limitOption == LIMIT_OPTION_COUNT &&
		!check->is_partial && check->table.level == query && list_length(query->rowMarks) == 1 &&
		check->around.may_follow_limit && !query->hasTargetSRFs &&
		can_repeat(check, (Node *) list_make3(sort_columns(query, 0), query->limitCount,
											  query->limitOffset));
}

/* Returns a SELECT of no columns that has the FROM and WHERE clauses of a query. */
static Query *
select_matches(const Query *query)
{
	Query	   *select = makeNode(Query);

	select->commandType = CMD_SELECT;
	select->rtable = query->rtable;
	select->jointree = query->jointree;
	select->hasSubLinks = query->hasSubLinks;
	select->rowMarks = query->rowMarks;
	compat_copy_permissions(select, query);
	return select;
}

/*
 * Removes OFFSET from the subqueries that a locking clause covers, where it would skip cold rows.
 * Such a subquery loses its LIMIT too, which counted from the offset.
 */
static void
remove_offsets(const Query *query)
{
	foreach_node(RangeTblEntry, rte, query->rtable)
	{
		Query	   *subquery = covered_subquery(rte);

		if (subquery == NULL)
			continue;
		if (subquery->limitOffset != NULL)
			subquery->limitOffset = subquery->limitCount = NULL;
		remove_offsets(subquery);
	}
}

/* Adds an unused column to a query, whose value is the first column of a check. */
static void
add_subquery(Query *query, Query *check, SubLinkType type, const char *name)
{
	SubLink    *link = makeNode(SubLink);

	linitial_node(TargetEntry, check->targetList)->resname = pstrdup(name);
	link->subLinkType = type;
	link->subselect = (Node *) check;
	link->location = -1;
	query->targetList = lappend(query->targetList,
								makeTargetEntry((Expr *) link, list_length(query->targetList) + 1,
												pstrdup("cold_row"), true));
	query->hasSubLinks = true;
}

/*
 * Returns a Var of a query level for the whole row of a written table, or NULL if the table is not
 * below that level.  The subqueries in between get a column for it.
 */
static Var *
expose_row(Query *level, const WrittenTable *table)
{
	if (level == table->level)
		return makeWholeRowVar(rt_fetch(table->rtindex, level->rtable), table->rtindex, 0, false);
	foreach_node(RangeTblEntry, rte, level->rtable)
	{
		Query	   *subquery = covered_subquery(rte);
		Var		   *row = subquery == NULL ? NULL : expose_row(subquery, table);
		TargetEntry *column;

		if (row == NULL)
			continue;
		column = makeTargetEntry((Expr *) row, 0, pstrdup("row"), false);
		subquery->targetList = list_insert_nth(subquery->targetList,
											   count_nonjunk_tlist_entries(subquery->targetList),
											   column);
		foreach_node(TargetEntry, entry, subquery->targetList)
			entry->resno = foreach_current_index(entry) + 1;
		rte->eref->colnames = lappend(rte->eref->colnames, makeString(column->resname));
		return makeVarFromTargetEntry(foreach_current_index(rte) + 1, column);
	}
	return NULL;
}

/* Converts a row of the written table, which may be a partition, to the type of the source. */
static Node *
source_row(const Check *check, Var *row)
{
	ConvertRowtypeExpr *converted = makeNode(ConvertRowtypeExpr);

	converted->arg = (Expr *) row;
	converted->resulttype = get_rel_type_id(check->table.mirror->source);
	converted->convertformat = COERCE_IMPLICIT_CAST;
	converted->location = -1;
	return row->vartype == converted->resulttype ? (Node *) row : (Node *) converted;
}

/* Returns the target list of a check; see run_checks.h.  All but its first column are junk. */
static List *
check_columns(const Check *check, Var *row, Node *wanted)
{
	Node	   *values[] = {
		[CHECK_SOURCE] = (Node *) makeConst(OIDOID, -1, InvalidOid, sizeof(Oid),
											ObjectIdGetDatum(check->table.mirror->source), false,
											true),
		[CHECK_ROW] = source_row(check, row),
		[CHECK_WANTED] = wanted,
		[CHECK_WAIT_POLICY] = (Node *) makeConst(INT4OID, -1, InvalidOid, sizeof(int32),
												 Int32GetDatum(check->wait_policy), false, true)
	};
	List	   *columns = NIL;

	for (int i = 0; i < lengthof(values); i++)
		columns = lappend(columns, makeTargetEntry((Expr *) values[i], i + 1, pstrdup("check"),
												   i != CHECK_SOURCE));
	return columns;
}

/*
 * Adds a query to the statement as a check, once the written table, which is at the given level of
 * it, has been replaced by its old rows.  As an array, the unused column may have several rows.
 */
static void
add_check(Query *statement, const Check *check, Query *rows, Query *level, const char *name)
{
	remove_offsets(rows);
	tier_union_replace(level, check->table.rtindex, check->table.mirror, TIER_OLD_ROWS);
	remove_locking_clause(rows);
	query_lower_cte_references(rows, 1);
	if (check->around.has_effects && query_traits((Node *) rows).uses_cte)
		name = psprintf("%s" LATE_SUFFIX, name);
	add_subquery(statement, rows, ARRAY_SUBLINK, name);
}

/*
 * Adds the checks for the first rows of a locking clause with LIMIT (invariant 4).  The first has a
 * LIMIT of its own, so that it need not sort all rows.
 */
static void
check_first_rows(Query *statement, const Check *check)
{
	Query	   *all = select_matches(check->query);
	Node	   *wanted = row_count_of(check->query);
	Query	   *first;

	all->targetList = check_columns(check, expose_row(check->query, &check->table), wanted);
	all->targetList = list_concat(all->targetList,
								  sort_columns(check->query, list_length(all->targetList)));
	all->sortClause = check->query->sortClause;
	first = copyObject(all);
	first->limitCount = row_count_plus(wanted, SPARE_ROWS);
	first->limitOption = LIMIT_OPTION_COUNT;
	add_check(statement, check, first, first, ROWS_CHECK);
	add_check(statement, check, all, all, RESERVE_CHECK);
}

/* Reduces a check to what can be evaluated in advance, and adds it to the statement. */
static void
finish_check(Query *statement, Check *check)
{
	Var		   *row;
	Query	   *rows;

	reduce_check(check);
	if (can_follow_limit(check))
	{
		check_first_rows(statement, check);
		return;
	}
	row = expose_row(check->query, &check->table);
	rows = select_matches(check->query);
	rows->targetList = check_columns(check, row, (Node *) makeNullConst(INT8OID, -1, InvalidOid));
	add_check(statement, check, rows,
			  check->table.level == check->query ? rows : check->table.level, ROWS_CHECK);
}

/* Adds a check for each action WHEN NOT MATCHED BY SOURCE, which can affect any cold row. */
static void
check_unmatched_rows(Query *merge, Surroundings around)
{
	foreach_node(MergeAction, action, merge->mergeActionList)
	{
		Check		check;

		if (COMPAT_MATCH_KIND(action) != MERGE_WHEN_NOT_MATCHED_BY_SOURCE ||
			action->commandType == CMD_NOTHING)
			continue;
		check = begin_check(merge, 0, around);
		check.query->jointree->quals = make_and_qual(copyObject(merge->jointree->quals),
													 copyObject(action->qual));

		/*
		 * The action's condition refers only to the target, and a cold row
		 * that has a match is recalled anyway.
		 */
		keep_only_table(&check);
		finish_check(merge, &check);
	}
}

/* Returns an expression for the name of a cursor, which a PL/pgSQL variable can hold. */
static Node *
cursor_name(const CurrentOfExpr *current)
{
	Param	   *variable;

	if (current->cursor_name != NULL)
		return (Node *) makeConst(REFCURSOROID, -1, InvalidOid, -1,
								  CStringGetTextDatum(current->cursor_name), false, false);
	variable = makeNode(Param);
	variable->paramkind = PARAM_EXTERN;
	variable->paramid = current->cursor_param;
	variable->paramtype = REFCURSOROID;
	variable->paramtypmod = -1;
	return (Node *) variable;
}

/* Adds a check of the cursor instead, and returns true, if the query has WHERE CURRENT OF. */
static bool
check_current_of(Query *query)
{
	foreach_ptr(Node, qual, query_conjuncts(query->jointree->quals))
	{
		List	   *name;

		if (!IsA(qual, CurrentOfExpr))
			continue;
		name = list_make1(cursor_name((CurrentOfExpr *) qual));
		add_subquery(query, tier_select(tier_empty_entry(), name, NULL), EXPR_SUBLINK,
					 CURSOR_CHECK);
		return true;
	}
	return false;
}

/* Does one level of a query change or lock rows, which it rechecks after a concurrent update? */
static bool
level_rechecks_rows(const Query *query)
{
	return (query->commandType != CMD_SELECT && query->commandType != CMD_INSERT) ||
		query->rowMarks != NIL;
}

bool
write_checks_add(Query *query, const List *outer, bool returns_ctid)
{
	bool		is_inherited = query->commandType == CMD_SELECT && !query->hasForUpdate;
	int			count = is_inherited ? 0 : list_length(written_tables(query));
	Surroundings around = {.may_read_ctes = true, .may_follow_limit = true};

	if (count == 0 || check_current_of(query))
		return count > 0;
	share_subqueries(query);
	share_ctes(lcons(query, list_copy(outer)), &around);

	/*
	 * After a concurrent update, an enclosing level can run the subquery
	 * again, and reach rows beyond its LIMIT.  That does not matter if it
	 * only looks for the ctid of the updated row, which is hot.
	 */
	foreach_node(Query, level, outer)
		around.may_follow_limit &= returns_ctid || !level_rechecks_rows(level);
	for (int i = 0; i < count; i++)
	{
		Check		check = begin_check(query, i, around);

		finish_check(query, &check);
	}
	check_unmatched_rows(query, around);
	return true;
}

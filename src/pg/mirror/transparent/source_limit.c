/*
 * Reading the first rows of a transparent table, in some order, through the source's index.
 *
 * The mirror has no order, so the planner would sort the rows of both halves.  A Merge Append could
 * use the index, but its cost includes a sort of the whole mirror, although that scan skips nearly
 * all files under a limit.  So the source's half gets a Limit of its own, and the query sorts those
 * rows together with the mirror's.
 *
 * The hot rows usually beat all old ones.  So the query also gets a condition that drops the rows
 * which sort after enough hot ones.  With it, the scan of the mirror skips its files.  For the
 * tiering column and the primary key, it does not open the lake at all.
 *
 * A join can drop rows, so the source's half cannot be limited below one.  There the Merge Append
 * is used after all, with a cost that expects the condition to leave few old rows.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/pg_am.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/appendinfo.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "optimizer/pathnode.h"
#include "optimizer/paths.h"
#include "parser/parsetree.h"
#include "rewrite/rewriteManip.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "pg/mirror/transparent/key_boundary.h"
#include "pg/mirror/transparent/query_traits.h"
#include "pg/mirror/transparent/source_limit.h"
#include "pg/mirror/transparent/row_count.h"
#include "pg/mirror/transparent/tier_union.h"
#include "pg/util/compat.h"
#include "pg/util/internal_query.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"

/* The name of the cutoff's column, which identifies its plan.  It is longer than any identifier. */
#define CUTOFF_NAME "lakefdw: the first sort key of the hot row that follows the last one wanted"

/* ---- the cutoff ---- */

/* Does a query level only select, sort and limit the rows of its tables, by itself? */
static bool
is_plain_page(Query *query)
{
	QueryTraits traits;

	if (query->commandType != CMD_SELECT || query->sortClause == NIL || query->limitCount == NULL ||
		query->rowMarks != NIL)
		return false;
	if (query->hasAggs || query->hasWindowFuncs || query->hasTargetSRFs || query->hasSubLinks ||
		query->groupClause != NIL || query->groupingSets != NIL || query->havingQual != NULL ||
		query->distinctClause != NIL || query->cteList != NIL)
		return false;
	traits = query_traits((Node *) query);
	return !traits.has_effects && !traits.uses_own_level && !traits.uses_outer_level;
}

/* Is an entry in a part of a join tree, where no outer join can make its columns null? */
static bool
is_never_nulled(const Node *tree, Index rtindex)
{
	const JoinExpr *join = (const JoinExpr *) tree;

	check_stack_depth();
	if (IsA(tree, RangeTblRef))
		return ((const RangeTblRef *) tree)->rtindex == rtindex;
	if (IsA(tree, FromExpr))
	{
		foreach_ptr(const Node, item, ((const FromExpr *) tree)->fromlist)
		{
			if (is_never_nulled(item, rtindex))
				return true;
		}
		return false;
	}
	if (is_never_nulled(join->larg, rtindex))
		return join->jointype == JOIN_INNER || join->jointype == JOIN_LEFT;
	return is_never_nulled(join->rarg, rtindex) &&
		(join->jointype == JOIN_INNER || join->jointype == JOIN_RIGHT);
}

/*
 * Would a query level return some of the same rows if an entry had only its hot ones?  The other
 * entries are then read twice, so they must be ordinary tables.
 */
static bool
may_read_hot_rows(const Query *query, Index rtindex)
{
	foreach_node(RangeTblEntry, rte, query->rtable)
	{
		if (foreach_current_index(rte) + 1 == rtindex || rte->rtekind == RTE_JOIN)
			continue;
		if (rte->rtekind != RTE_RELATION || rte->relkind == RELKIND_FOREIGN_TABLE ||
			tier_union_mirror(rte) != NULL)
			return false;
	}
	return is_never_nulled((const Node *) query->jointree, rtindex);
}

/* Does a B-tree index of all rows of a table begin with a column? */
static bool
has_index_on(Oid relid, AttrNumber attnum)
{
	Relation	rel = table_open(relid, NoLock);
	bool		is_found = false;

	foreach_oid(oid, RelationGetIndexList(rel))
	{
		HeapTuple	row = system_cached_row(INDEXRELID, oid);
		Form_pg_index index = (Form_pg_index) GETSTRUCT(row);
		Form_pg_class class = (Form_pg_class) GETSTRUCT(system_cached_row(RELOID, oid));

		is_found |= index->indisvalid && index->indkey.values[0] == attnum &&
			class->relam == BTREE_AM_OID && heap_attisnull(row, Anum_pg_index_indpred, NULL);
	}
	table_close(rel, NoLock);
	return is_found;
}

/*
 * Returns a subquery for the first sort key of the hot row that follows a query's last one.  It is
 * null if there are too few, or if the limit is.
 */
static SubLink *
select_cutoff(const Query *query, const TargetEntry *key)
{
	Query	   *hot = copyObjectImpl(query);
	TargetEntry *column = copyObjectImpl(key);
	NullTest   *is_limited = makeNode(NullTest);
	SubLink    *link = makeNode(SubLink);

	rt_fetch(castNode(Var, key->expr)->varno, hot->rtable)->enrname = pstrdup(INTERNAL_ENTRY_NAME);
	column->resno = 1;
	column->resname = pstrdup(CUTOFF_NAME);
	column->resjunk = false;
	hot->targetList = list_make1(column);
	hot->sortClause = list_truncate(hot->sortClause, 1);
	is_limited->arg = (Expr *) row_count_of(query);
	is_limited->nulltesttype = IS_NOT_NULL;
	is_limited->location = link->location = -1;
	AddQual(hot, (Node *) is_limited);
	hot->limitOffset = row_count_of(query);
	hot->limitCount = row_count_constant(1);
	hot->limitOption = LIMIT_OPTION_COUNT;
	link->subLinkType = EXPR_SUBLINK;
	link->subselect = (Node *) hot;
	return link;
}

/* Returns an operand as the type that an operator takes, to which it is binary-coercible. */
static Expr *
as_operand(Node *value, Oid type)
{
	if (IsPolymorphicType(type))
		type = getBaseType(exprType(value));
	return (Expr *) applyRelabelType(value, type, -1, exprCollation(value), COERCE_IMPLICIT_CAST,
									 -1, false);
}

bool
source_limit_add_cutoff(Query *query)
{
	const SortGroupClause *order;
	const TargetEntry *key;
	const Var  *var;
	const RangeTblEntry *rte;
	BooleanTest *may_qualify;
	Oid			type;

	if (!is_plain_page(query))
		return false;
	order = linitial(query->sortClause);
	key = get_sortgroupref_tle(order->tleSortGroupRef, query->targetList);
	if (!IsA(key->expr, Var))
		return false;
	var = (const Var *) key->expr;
	rte = rt_fetch(var->varno, query->rtable);
	if (tier_union_mirror(rte) == NULL || !may_read_hot_rows(query, var->varno) ||
		!has_index_on(rte->relid, var->varattno))
		return false;
	op_input_types(order->sortop, &type, &type);

	/* A null on either side keeps the row. */
	may_qualify = makeNode(BooleanTest);
	may_qualify->arg = make_opclause(order->sortop, BOOLOID, false,
									 as_operand((Node *) select_cutoff(query, key), type),
									 as_operand(copyObjectImpl(key->expr), type), InvalidOid,
									 exprCollation((Node *) key->expr));
	may_qualify->booltesttype = IS_NOT_TRUE;
	may_qualify->location = -1;
	AddQual(query, (Node *) may_qualify);
	return true;
}

/* Is an operand the result of select_cutoff()?  That is the same throughout an execution. */
static bool
is_cutoff(const PlannerInfo *root, const Param *param)
{
	if (!IsA(param, Param) || param->paramkind != PARAM_EXEC)
		return false;
	foreach_node(SubPlan, subplan, root->init_plans)
	{
		const List *columns = planner_subplan_get_plan(root, subplan)->targetlist;

		if (list_member_int(subplan->setParam, param->paramid) && columns != NIL)
			return strings_equal(linitial_node(TargetEntry, columns)->resname, CUTOFF_NAME);
	}
	return false;
}

/* Returns the comparison that source_limit_add_cutoff() has added for a union, or NULL. */
static const OpExpr *
find_cutoff(const PlannerInfo *root, const RelOptInfo *both)
{
	foreach_node(RestrictInfo, info, both->baserestrictinfo)
	{
		const BooleanTest *test = (const BooleanTest *) info->clause;

		if (IsA(test, BooleanTest) && is_opclause(test->arg) &&
			is_cutoff(root, (const Param *) get_leftop(test->arg)))
			return (const OpExpr *) test->arg;
	}
	return NULL;
}

/* Returns the call for the boundary in one half of a union, or NULL if it is in a subquery. */
static FuncExpr *
boundary_call(PlannerInfo *root, const AppendRelInfo *half)
{
	int			index = tier_union_condition(planner_rt_fetch(half->parent_relid, root));
	Node	   *condition = list_nth(half->translated_vars, index);

	if (IsA(condition, BooleanTest))
		condition = (Node *) ((BooleanTest *) condition)->arg;
	if (!is_opclause(condition) || !is_funcclause(get_rightop(condition)))
		return NULL;
	return (FuncExpr *) get_rightop(condition);
}

/*
 * This runs during planning, when the cutoff has become a parameter.  Before that, each half's
 * boundary would need its own copy of the subquery.
 */
void
source_limit_share_cutoff(PlannerInfo *root, const RelOptInfo *rel)
{
	const AppendRelInfo *source = IS_OTHER_REL(rel) ? root->append_rel_array[rel->relid] : NULL;
	const OpExpr *cutoff;
	List	   *calls = NIL;
	Expr	   *column;

	if (source == NULL || root->init_plans == NIL || rel->baserestrictinfo != NIL ||
		!tier_union_is_entry(planner_rt_fetch(source->parent_relid, root)))
		return;
	foreach_node(AppendRelInfo, half, root->append_rel_list)
	{
		if (half->parent_relid != source->parent_relid)
			continue;

		/* The source's half comes first, and neither has its conditions yet. */
		if (calls == NIL && half != source)
			return;
		calls = lappend(calls, boundary_call(root, half));
	}
	cutoff = find_cutoff(root, find_base_rel(root, source->parent_relid));
	if (cutoff == NULL || list_member_ptr(calls, NULL))
		return;
	column = (Expr *) adjust_appendrel_attrs(root, lsecond(cutoff->args), 1,
											 &root->append_rel_array[rel->relid]);
	foreach_node(FuncExpr, call, calls)
		key_boundary_add_cutoff(call, planner_rt_fetch(rel->relid, root)->relid, column,
								cutoff->opno, linitial(cutoff->args));
}

/* ---- the path ---- */

/* Is a LIMIT or OFFSET absent, or the same wherever it is evaluated? */
static bool
is_fixed(Node *count)
{
	return count == NULL || (!contain_volatile_functions(count) && !contain_subplans(count));
}

/* Do the rows of a relation go straight to the query's ORDER BY and LIMIT? */
static bool
is_only_sorted_and_limited(const PlannerInfo *root, const RelOptInfo *rel)
{
	const Query *query = root->parse;

	/*
	 * The planner leaves limit_tuples negative if anything combines or
	 * multiplies rows.
	 */
	return root->limit_tuples > 0 && root->sort_pathkeys != NIL && query->rowMarks == NIL &&
		query->limitOption == LIMIT_OPTION_COUNT && bms_equal(rel->relids, root->all_baserels) &&
		is_fixed(query->limitCount) && is_fixed(query->limitOffset);
}

/* Returns a path for the first rows of the source's half, or NULL if no index has their order. */
static Path *
limit_source(PlannerInfo *root, RelOptInfo *source)
{
	double		fraction = root->limit_tuples / Max(source->rows, 1);
	Path	   *ordered = get_cheapest_fractional_path_for_pathkeys(source->pathlist,
																	root->sort_pathkeys, NULL,
																	fraction);

	if (ordered == NULL)
		return NULL;
	return (Path *) create_limit_path(root, source, ordered, NULL, row_count_of(root->parse),
									  LIMIT_OPTION_COUNT, 0, (int64) root->limit_tuples);
}

/* Returns the source's half of a union and the mirror's, or NIL unless both need to be read. */
static List *
find_halves(const PlannerInfo *root, const RelOptInfo *both)
{
	List	   *halves = NIL;

	foreach_node(AppendRelInfo, link, root->append_rel_list)
	{
		RelOptInfo *half = root->simple_rel_array[link->child_relid];

		if (link->parent_relid != both->relid)
			continue;
		if (half == NULL || IS_DUMMY_REL(half) || half->cheapest_total_path->param_info != NULL)
			return NIL;
		halves = lappend(halves, half);
	}
	return list_length(halves) == 2 ? halves : NIL;
}

/* Adds a path for the first rows of the source, followed by those of the mirror. */
static void
add_limited_path(PlannerInfo *root, RelOptInfo *rel, RelOptInfo *source, Path *old)
{
	Path	   *hot = limit_source(root, source);

	if (hot == NULL)
		return;

	/* Workers would each read a share of all hot rows. */
	rel->partial_pathlist = NIL;
	add_path(rel, (Path *) compat_append_path(root, rel, list_make2(hot, old), NIL, NIL, NULL, 0,
											  false, hot->rows + old->rows));
}

/*
 * Adds a path that merges the source's index with the sorted rows of the mirror.  The cost of that
 * sort is spread over all rows, since it grows with the share of them that the query needs.
 */
static void
add_merged_path(PlannerInfo *root, RelOptInfo *rel, RelOptInfo *source, Path *old)
{
	Path	   *hot = NULL;
	List	   *order = list_copy(root->sort_pathkeys);
	Path	   *merged;

	/* An incremental sort can supply the later keys. */
	for (; order != NIL; order = list_delete_last(order))
	{
		hot = get_cheapest_path_for_pathkeys(source->pathlist, order, NULL, STARTUP_COST, false);
		if (hot != NULL)
			break;
	}
	if (hot == NULL)
		return;
	merged = (Path *) compat_merge_append_path(root, rel, list_make2(hot, old), order, NULL);
	merged->startup_cost = hot->startup_cost;
	add_path(rel, merged);
}

/*
 * Does a union have a cutoff that probably excludes most old rows?  Keys and times grow, so in an
 * ascending order all of those may come first.
 */
static bool
has_descending_cutoff(const PlannerInfo *root, const RelOptInfo *both)
{
	const OpExpr *cutoff = find_cutoff(root, both);
	bool		is_descending;

	return cutoff != NULL &&
		OidIsValid(get_equality_op_for_ordering_op(cutoff->opno, &is_descending)) && is_descending;
}

void
source_limit_add_path(PlannerInfo *root, RelOptInfo *rel)
{
	List	   *halves;
	Path	   *old;

	if (!tier_union_is_entry(planner_rt_fetch(rel->relid, root)) ||
		(halves = find_halves(root, rel)) == NIL)
		return;
	old = lsecond_node(RelOptInfo, halves)->cheapest_total_path;
	if (is_only_sorted_and_limited(root, rel))
		add_limited_path(root, rel, linitial(halves), old);
	else if (bms_membership(root->all_baserels) == BMS_MULTIPLE && has_descending_cutoff(root, rel))
		add_merged_path(root, rel, linitial(halves), old);
}

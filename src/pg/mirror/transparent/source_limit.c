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
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/pg_am.h"
#include "catalog/pg_type.h"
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

/* Does a query level only select, sort and limit the rows of one table, by itself? */
static bool
is_plain_page(Query *query)
{
	QueryTraits traits;

	if (query->commandType != CMD_SELECT || query->sortClause == NIL || query->limitCount == NULL ||
		list_length(query->rtable) != 1 || query->rowMarks != NIL)
		return false;
	if (query->hasAggs || query->hasWindowFuncs || query->hasTargetSRFs || query->hasSubLinks ||
		query->groupClause != NIL || query->groupingSets != NIL || query->havingQual != NULL ||
		query->distinctClause != NIL || query->cteList != NIL)
		return false;
	traits = query_traits((Node *) query);
	return !traits.has_effects && !traits.uses_own_level && !traits.uses_outer_level;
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

	linitial_node(RangeTblEntry, hot->rtable)->enrname = pstrdup(INTERNAL_ENTRY_NAME);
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

void
source_limit_add_cutoff(Query *query)
{
	const SortGroupClause *order;
	const TargetEntry *key;
	const RangeTblEntry *rte;
	BooleanTest *may_qualify;
	Oid			type;

	if (!is_plain_page(query) || tier_union_mirror(rte = linitial(query->rtable)) == NULL)
		return;
	order = linitial(query->sortClause);
	key = get_sortgroupref_tle(order->tleSortGroupRef, query->targetList);
	if (!IsA(key->expr, Var) || !has_index_on(rte->relid, ((const Var *) key->expr)->varattno))
		return;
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

void
source_limit_add_path(PlannerInfo *root, RelOptInfo *rel)
{
	List	   *halves = NIL;
	double		rows = 0;

	if (!tier_union_is_entry(planner_rt_fetch(rel->relid, root)) ||
		!is_only_sorted_and_limited(root, rel))
		return;
	foreach_node(AppendRelInfo, link, root->append_rel_list)
	{
		RelOptInfo *half = root->simple_rel_array[link->child_relid];
		Path	   *path;

		if (link->parent_relid != rel->relid)
			continue;
		if (half == NULL || IS_DUMMY_REL(half))
			return;

		/* The source's half comes first. */
		path = halves == NIL ? limit_source(root, half) : half->cheapest_total_path;
		if (path == NULL || path->param_info != NULL)
			return;
		halves = lappend(halves, path);
		rows += path->rows;
	}

	/* Workers would each read a share of all hot rows. */
	rel->partial_pathlist = NIL;
	add_path(rel, (Path *) compat_append_path(root, rel, halves, NIL, NIL, NULL, 0, false, rows));
}

/*
 * Keeping the planner from relying on NOT NULL constraints of lake tables.
 *
 * Another engine can make a column optional at any time, and a required column is null
 * in versions from before it was added.  Nothing invalidates a cached plan in either
 * case.  If the planner relied on the constraint, "WHERE column IS NULL" would miss rows.
 *
 * Invariants:
 *
 * 1. A lake table, or a partitioned table whose null tests concern one, has no
 * RelOptInfo.notnullattnums, by which PostgreSQL 17 and later simplify null tests.
 *
 * 2. Constraint exclusion, which has no hook, never sees "column IS NULL" for such a
 * column.  We present that test as "COALESCE(column) IS NULL", about which it can prove
 * nothing.
 *
 * 3. The mask does not change the test's result, and is removed from a lake scan's quals
 * before they are pushed down.
 *
 * PostgreSQL 19 also simplifies count(column), COALESCE, NOT IN and more, and does so before it
 * builds any RelOptInfo.  There we need no masks.  Instead, we mark the constraints as NOT VALID
 * in the relation cache, which does not affect the checks of new rows.
 *
 * The planner uses a partitioned table's constraints before it opens any
 * partition.  It thus trusts them until something has loaded the library.  In PostgreSQL 19,
 * that also holds for a lake table itself, in the one statement that loads the library.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/transam.h"
#include "catalog/pg_class.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/cost.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "utils/syscache.h"

#include "pg/planner/not_null.h"
#include "pg/planner/rel_info.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"

/* The parse location that identifies the COALESCE nodes created here. */
#define MASK_LOCATION (-2)

/* With debug_discard_caches, the marks in the relation cache would never last. */
#define MAX_PLAN_ATTEMPTS 4

/* How often the planner has seen a table's constraints before they were marked */
static uint64 late_marks = 0;

/* ---- PostgreSQL 19 and later: marking constraints ---- */

static bool
has_unmarked_constraint(TupleDesc desc)
{
	for (int i = 0; i < desc->natts; i++)
	{
		if (compat_not_null_is_valid(desc, i))
			return true;
	}
	return false;
}

/* If a locked table has NOT NULL constraints and lake rows, marks the former and returns true. */
static bool
mark_constraints(const RangeTblEntry *rte)
{
	Relation	table;
	bool		is_affected;

	if (rte->relkind != RELKIND_FOREIGN_TABLE && rte->relkind != RELKIND_PARTITIONED_TABLE)
		return false;
	table = table_open(rte->relid, NoLock);
	is_affected = table->rd_att->constr != NULL && table->rd_att->constr->has_not_null;

	/* Searching the partitions for each query would be slow. */
	if (is_affected && has_unmarked_constraint(table->rd_att))
		is_affected = rte->relkind == RELKIND_FOREIGN_TABLE ?
			is_lake_foreign_table(rte->relid) : has_lake_partition(rte->relid);
	for (int i = 0; is_affected && i < table->rd_att->natts; i++)
	{
		if (compat_not_null_is_valid(table->rd_att, i))
			compat_invalidate_not_null(table->rd_att, i);
	}
	table_close(table, NoLock);
	return is_affected;
}

/*
 * Marks the tables of a query.  Sets the bool at arg if the planner might yet find an unmarked
 * one, because an invalidation removes the marks, or because it inlines a function.
 */
static bool
mark_query(Node *node, void *arg)
{
	bool	   *may_replan = arg;

	if (node == NULL)
		return false;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, mark_query, arg,
								 QTW_EXAMINE_RTES_BEFORE | QTW_IGNORE_JOINALIASES);
	if (IsA(node, RangeTblEntry))
	{
		if (((RangeTblEntry *) node)->rtekind == RTE_RELATION)
			*may_replan |= mark_constraints((RangeTblEntry *) node);
		return false;
	}
	if (IsA(node, FuncExpr) && ((FuncExpr *) node)->funcretset)
		*may_replan |= ((FuncExpr *) node)->funcid >= FirstNormalObjectId;
	return expression_tree_walker(node, mark_query, arg);
}

PlannedStmt *
not_null_plan(planner_hook_type planner, COMPAT_PLANNER_PARAMETERS)
{
	bool		may_replan = false;

	if (COMPAT_FOLDS_NOT_NULL)
		(void) mark_query((Node *) query, &may_replan);
	for (int attempt = 1; may_replan && attempt < MAX_PLAN_ATTEMPTS; attempt++)
	{
		Query	   *original = copyObject(query);
		uint64		marks_before = late_marks;
		PlannedStmt *plan = planner(COMPAT_PLANNER_ARGUMENTS);

		if (late_marks == marks_before)
			return plan;
		/* Other modules recognize the query by its address. */
		*query = *original;
	}
	return planner(COMPAT_PLANNER_ARGUMENTS);
}

/* Marks a table that mark_query() has missed. */
static void
mark_relation(PlannerInfo *root, Oid relid, RelOptInfo *rel)
{
	if (bms_is_empty(compat_folded_not_null(rel)) ||
		!mark_constraints(planner_rt_fetch(rel->relid, root)))
		return;
	compat_forget_not_null(root, relid, rel);
	late_marks++;
}

/* ---- earlier versions: masking null tests ---- */

/* Collects the NullTests in an expression, a join tree or RestrictInfos. */
static bool
collect_null_tests(Node *node, void *arg)
{
	List	  **tests = arg;

	if (node == NULL)
		return false;
	if (IsA(node, RestrictInfo))
		return collect_null_tests((Node *) ((RestrictInfo *) node)->clause, arg);
	if (IsA(node, NullTest))
		*tests = lappend(*tests, node);
	else if (IsA(node, OpExpr))
	{
		List	   *args = ((OpExpr *) node)->args;

		/* The planner turns "x = x" into "x IS NOT NULL". */
		if (list_length(args) == 2 && equal(linitial(args), lsecond(args)))
		{
			NullTest   *test = makeNode(NullTest);

			test->arg = linitial(args);
			test->nulltesttype = IS_NOT_NULL;
			*tests = lappend(*tests, test);
		}
	}
	return expression_tree_walker(node, collect_null_tests, arg);
}

/* Returns the AppendRelInfo of a child relation, or NULL for any other. */
static AppendRelInfo *
append_info(const PlannerInfo *root, const RelOptInfo *rel)
{
	return root->append_rel_array == NULL ? NULL :
		root->append_rel_array[rel->relid];
}

/* Returns the null tests that the relation's clauses will be derived from. */
static List *
source_tests(PlannerInfo *root, const RelOptInfo *rel)
{
	const AppendRelInfo *info = append_info(root, rel);
	List	   *tests = NIL;

	if (info == NULL)
	{
		collect_null_tests((Node *) root->parse->jointree, &tests);
		collect_null_tests((Node *) planner_rt_fetch(rel->relid, root)->securityQuals,
						   &tests);
	}
	else
	{
		collect_null_tests((Node *) root->simple_rel_array[info->parent_relid]->baserestrictinfo,
						   &tests);
		collect_null_tests((Node *) info->translated_vars, &tests);
	}
	return tests;
}

/*
 * Returns the NOT NULL column of the relation that a test is about, or NULL.
 */
static Var *
tested_column(PlannerInfo *root, const RelOptInfo *rel, const NullTest *test)
{
	const AppendRelInfo *info = append_info(root, rel);
	Var		   *var = (Var *) test->arg;
	HeapTuple	tuple;
	bool		not_null;

	if (IsA(var, Var) && info != NULL && var->varno == info->parent_relid &&
		var->varattno > 0)
		var = list_nth(info->translated_vars, var->varattno - 1);
	if (var == NULL || !IsA(var, Var) || var->varno != rel->relid ||
		var->varattno <= 0)
		return NULL;
	tuple = SearchSysCacheAttNum(planner_rt_fetch(rel->relid, root)->relid,
								 var->varattno);
	if (!HeapTupleIsValid(tuple))
		return NULL;
	not_null = ((Form_pg_attribute) GETSTRUCT(tuple))->attnotnull;
	ReleaseSysCache(tuple);
	return not_null ? var : NULL;
}

/*
 * In a branch of a UNION ALL, a test of a row or of an expression may be
 * simplified to tests of columns.
 */
static bool
may_test_column(PlannerInfo *root, const RelOptInfo *rel, const NullTest *test)
{
	const AppendRelInfo *info = append_info(root, rel);

	if (info != NULL && !OidIsValid(info->parent_reloid) &&
		(test->argisrow || !IsA(test->arg, Var)))
		return true;
	return tested_column(root, rel, test) != NULL;
}

/* Wraps the argument of a null test in COALESCE. */
static void
mask_test(NullTest *test)
{
	CoalesceExpr *mask = makeNode(CoalesceExpr);

	mask->coalescetype = exprType((Node *) test->arg);
	mask->coalescecollid = exprCollation((Node *) test->arg);
	mask->args = list_make1(test->arg);
	mask->location = MASK_LOCATION;
	test->arg = (Expr *) mask;
}

/* Reverses mask_test(), if it has been applied. */
static void
unmask_test(NullTest *test)
{
	const CoalesceExpr *mask = (const CoalesceExpr *) test->arg;

	if (IsA(mask, CoalesceExpr) && mask->location == MASK_LOCATION)
		test->arg = linitial(mask->args);
}

static bool
is_partitioned_table(PlannerInfo *root, Index varno)
{
	return planner_rt_fetch(varno, root)->relkind == RELKIND_PARTITIONED_TABLE;
}

/* Is the relation subject to constraint exclusion? */
static bool
is_excludable(const RelOptInfo *rel)
{
	return IS_OTHER_REL(rel) || constraint_exclusion == CONSTRAINT_EXCLUSION_ON;
}

/*
 * A child relation copies its parent's clauses right after this function has run
 * for it.  So the masks are reset for each child, and other tables see them
 * only if the parent itself needs them.
 */
static void
mask_tests(PlannerInfo *root, Oid relid, RelOptInfo *rel)
{
	const AppendRelInfo *info = append_info(root, rel);
	bool		resets_masks = info != NULL &&
		!(is_partitioned_table(root, info->parent_relid) &&
	  is_excludable(root->simple_rel_array[info->parent_relid]));
	bool		is_partitioned = is_partitioned_table(root, rel->relid);
	bool		is_lake = plan_is_lake_rel(rel);
	List	   *tests = NIL;
	ListCell   *cell;

	if (!is_lake && !is_partitioned && !resets_masks)
		return;
	foreach(cell, source_tests(root, rel))
	{
		if (resets_masks)
			unmask_test(lfirst(cell));
		if ((is_lake || is_partitioned) &&
			may_test_column(root, rel, lfirst(cell)))
			tests = lappend(tests, lfirst(cell));
	}
	if (!is_lake && (tests == NIL || !has_lake_partition(relid)))
		return;
	compat_forget_not_null(root, relid, rel);
	if (!is_excludable(rel))
		return;
	foreach(cell, tests)
	{
		if (lfirst_node(NullTest, cell)->nulltesttype == IS_NULL)
			mask_test(lfirst(cell));
	}
}

void
not_null_mask(PlannerInfo *root, Oid relid, RelOptInfo *rel)
{
	if (COMPAT_FOLDS_NOT_NULL)
		mark_relation(root, relid, rel);
	else
		mask_tests(root, relid, rel);
}

void
not_null_prepare_quals(RelOptInfo *rel)
{
	List	   *tests = NIL;
	ListCell   *cell;

	collect_null_tests((Node *) rel->baserestrictinfo, &tests);
	foreach(cell, tests)
		unmask_test(lfirst(cell));
}

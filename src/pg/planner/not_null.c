/*
 * Keeping the planner from relying on NOT NULL constraints of lake tables.
 *
 * Another engine can make a column optional at any time, and a required column is
 * null in versions from before it was added.  Nothing invalidates a cached plan
 * in either case, so no plan may depend on the constraint.  The planner uses it
 * in two ways:
 *
 * - From PostgreSQL 17 on, it simplifies null tests on the columns in
 *   RelOptInfo.notnullattnums.  We clear that set.
 * - Constraint exclusion removes a scan whose clauses say "column IS NULL".  It
 *   has no hook, so we present that test as "COALESCE(column) IS NULL", about
 *   which it can prove nothing, until the scan is planned.
 */
#include "postgres.h"

#include "catalog/pg_class.h"
#include "catalog/pg_type.h"
#include "foreign/fdwapi.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/appendinfo.h"
#include "optimizer/cost.h"
#include "optimizer/optimizer.h"
#include "optimizer/plancat.h"
#include "optimizer/restrictinfo.h"
#include "parser/parsetree.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "pg/planner/not_null.h"
#include "pg/planner/rel_info.h"
#include "pg/planner/time_travel.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"

/* The parse location that identifies the COALESCE nodes made here. */
#define MASK_LOCATION (-2)

PG_FUNCTION_INFO_V1(lakefdw_report_null);

static get_relation_info_hook_type previous_hook = NULL;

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

/* Returns the NOT NULL column of the relation that a test is about, or NULL. */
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
 * A child relation copies its parent's clauses right after this hook has run for
 * it.  So the masks are set anew for each child, and other tables see them only
 * if their parent needs them for itself.
 */
static void
relation_info(PlannerInfo *root, Oid relid, bool is_parent, RelOptInfo *rel)
{
	const AppendRelInfo *info = append_info(root, rel);
	bool		resets_masks = info != NULL &&
		!(is_partitioned_table(root, info->parent_relid) &&
	  is_excludable(root->simple_rel_array[info->parent_relid]));
	bool		is_partitioned = is_partitioned_table(root, rel->relid);
	bool		is_lake = plan_is_lake_rel(rel);
	List	   *tests = NIL;
	ListCell   *cell;

	if (previous_hook != NULL)
		previous_hook(root, relid, is_parent, rel);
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
	compat_forget_not_null(rel);
	if (!is_excludable(rel))
		return;
	foreach(cell, tests)
	{
		if (lfirst_node(NullTest, cell)->nulltesttype == IS_NULL)
			mask_test(lfirst(cell));
	}
}

void
not_null_init(void)
{
	previous_hook = get_relation_info_hook;
	get_relation_info_hook = relation_info;
}

/* Adds the clause "CASE WHEN column IS NULL THEN <error> ELSE true END". */
static void
add_guard(PlannerInfo *root, RelOptInfo *rel, Var *column)
{
	static const Oid types[] = {TEXTOID};
	Oid			relid = planner_rt_fetch(rel->relid, root)->relid;
	Oid			wrapper = GetForeignServer(rel->serverid)->fdwid;
	Oid			function =
		time_travel_companion(GetForeignDataWrapper(wrapper)->fdwhandler,
						  "lakefdw_report_null", types, lengthof(types));
	char	   *name = psprintf("%s.%s", get_rel_name(relid),
								get_attname(relid, column->varattno, false));
	Const	   *argument = makeConst(TEXTOID, -1, InvalidOid, -1,
									 CStringGetTextDatum(name), false, false);
	NullTest   *test = makeNode(NullTest);
	CaseWhen   *when = makeNode(CaseWhen);
	CaseExpr   *guard = makeNode(CaseExpr);
	RestrictInfo *info;

	test->arg = (Expr *) makeVar(rel->relid, column->varattno, column->vartype,
								 column->vartypmod, column->varcollid, 0);
	test->nulltesttype = IS_NULL;
	when->expr = (Expr *) test;
	when->result = (Expr *) makeFuncExpr(function, BOOLOID, list_make1(argument),
										 InvalidOid, InvalidOid,
										 COERCE_EXPLICIT_CALL);
	guard->casetype = BOOLOID;
	guard->args = list_make1(when);
	guard->defresult = (Expr *) makeBoolConst(true, false);
	info = make_simple_restrictinfo(root, (Expr *) guard);
	info->security_level = root->qual_security_level;
	info->norm_selec = 1.0;
	rel->baserestrictinfo = lappend(rel->baserestrictinfo, info);
}

/*
 * If the library was loaded only when the planner reached a partition, null tests
 * on its parents may be gone already.  Returns the columns of those tests, as
 * Vars of this relation.
 */
static List *
trusted_columns(PlannerInfo *root, RelOptInfo *rel)
{
	AppendRelInfo *info = append_info(root, rel);
	List	   *columns = NIL;
	ListCell   *cell;

	if (info != NULL)
	{
		columns = trusted_columns(root,
								  root->simple_rel_array[info->parent_relid]);
		columns = (List *) adjust_appendrel_attrs(root, (Node *) columns, 1,
												  &info);
	}
	if (!compat_knows_not_null(rel))
		return columns;
	foreach(cell, source_tests(root, rel))
	{
		Var		   *column = tested_column(root, rel, lfirst(cell));

		if (column != NULL)
			columns = list_append_unique(columns, column);
	}
	return columns;
}

void
not_null_prepare_quals(PlannerInfo *root, RelOptInfo *rel)
{
	List	   *tests = NIL;
	ListCell   *cell;

	collect_null_tests((Node *) rel->baserestrictinfo, &tests);
	foreach(cell, tests)
		unmask_test(lfirst(cell));
	foreach(cell, trusted_columns(root, rel))
		add_guard(root, rel, lfirst_node(Var, cell));
}

/* Raises 23502 for the column that the argument names; see add_guard. */
Datum
lakefdw_report_null(PG_FUNCTION_ARGS)
{
	ereport(ERROR,
			errcode(ERRCODE_NOT_NULL_VIOLATION),
			errmsg("column \"%s\" is declared NOT NULL, but the lake table contains null values",
				   text_to_cstring(PG_GETARG_TEXT_PP(0))),
			errhint("Drop the NOT NULL constraint of the partitioned table."));
	PG_RETURN_NULL();
}

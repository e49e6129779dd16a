/*
 * Paths that unnest an array, the parts of a string, or the elements or keys of a jsonb value, in
 * batches.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "optimizer/pathnode.h"
#include "optimizer/restrictinfo.h"
#include "optimizer/tlist.h"
#include "parser/parsetree.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

#include "pg/datum/jsonb_elements.h"
#include "pg/util/compat.h"
#include "pg/vector/path/unnest_path.h"
#include "pg/vector/path/vector_path.h"

/* Might the flags of a split include "g", whose error would name another function? */
static bool
may_be_global(const Const *flags)
{
	return !IsA(flags, Const) || flags->constisnull ||
		strchr(TextDatumGetCString(flags->constvalue), 'g') != NULL;
}

/* Returns the function that gives the rows of a set-returning call as an array, or InvalidOid. */
static Oid
array_function(const FuncExpr *call)
{
	switch (call->funcid)
	{
		case F_REGEXP_SPLIT_TO_TABLE_TEXT_TEXT:
			return F_REGEXP_SPLIT_TO_ARRAY_TEXT_TEXT;
		case F_REGEXP_SPLIT_TO_TABLE_TEXT_TEXT_TEXT:
			return may_be_global(lthird(call->args)) ? InvalidOid :
				F_REGEXP_SPLIT_TO_ARRAY_TEXT_TEXT_TEXT;
		case F_STRING_TO_TABLE_TEXT_TEXT:
			return F_STRING_TO_ARRAY_TEXT_TEXT;
		case F_STRING_TO_TABLE_TEXT_TEXT_TEXT:
			return F_STRING_TO_ARRAY_TEXT_TEXT_TEXT;
		default:
			return InvalidOid;
	}
}

/* Returns the value that the node takes apart. */
static Expr *
container_of(const FuncExpr *call)
{
	Oid			function = array_function(call);

	if (!OidIsValid(function))
		return linitial(call->args);
	return (Expr *) makeFuncExpr(function, TEXTARRAYOID, call->args, call->funccollid,
								 call->inputcollid, COERCE_EXPLICIT_CALL);
}

/*
 * PlanCustomPath callback.  custom_private has the call, the expressions that the node supplies,
 * RestrictInfos, and the node's UNNEST_PRIVATE_OUTPUTS.
 */
static Plan *
create_unnest_plan(PlannerInfo *root, RelOptInfo *rel, CustomPath *path, List *tlist, List *clauses,
				   List *plans)
{
	List	   *columns = get_tlist_exprs(((Plan *) linitial(plans))->targetlist, true);
	const FuncExpr *call = linitial(path->custom_private);
	CustomScan *scan = vector_path_create_plan(root, path, tlist, plans,
											   list_concat(columns, lsecond(path->custom_private)),
											   list_make2(makeInteger(call->funcid),
														  lfourth(path->custom_private)));
	List	   *quals = vector_path_order_quals(root, lthird(path->custom_private));
	ListCell   *cell;

	foreach(cell, quals)
		lfirst(cell) = lfirst_node(RestrictInfo, cell)->clause;
	scan->custom_exprs = list_make2(quals, list_make1(container_of(call)));
	return &scan->scan.plan;
}

static const CustomPathMethods unnest_methods = {VECTOR_UNNEST_NAME, create_unnest_plan};

/* The attributes of a record, or of a domain over a composite type, would need more checks. */
static bool
is_supported_call(PlannerInfo *root, Node *node)
{
	return IsA(node, FuncExpr) &&
		(((FuncExpr *) node)->funcid == F_UNNEST_ANYARRAY ||
		 OidIsValid(array_function((FuncExpr *) node)) ||
		 jsonb_elements_is_supported(((FuncExpr *) node)->funcid)) &&
		(!type_is_rowtype(exprType(node)) || get_typtype(exprType(node)) == TYPTYPE_COMPOSITE) &&
		vector_path_is_stable(root, node) && vector_path_is_enabled(root);
}

static bool
is_supported_input(const Path *input)
{
	return input->param_info == NULL && vector_path_has_batches(input) &&
		vector_path_can_read(input->parent);
}

static Path *
create_path(PlannerInfo *root, RelOptInfo *rel, PathTarget *target, Path *input, double rows,
			List *private)
{
	Cost		total = vector_path_input_cost(input) +
		vector_path_expr_cost(root, list_make2(linitial(private), lthird(private)), rows);
	CustomPath *path = vector_path_create(rel, target, &unnest_methods, list_make1(input), rows,
										  Min(input->startup_cost, total), total);

	path->custom_private = private;
	return &path->path;
}

/*
 * Returns the columns of a function in FROM that the query needs, and sets *members to their
 * UNNEST_PRIVATE_OUTPUTS.  Returns NIL if the node cannot supply one.
 */
static List *
find_outputs(const RelOptInfo *rel, const RangeTblEntry *rte, Node *call, List **members)
{
	bool		is_composite = type_is_rowtype(exprType(call));
	Node	   *quals = (Node *) extract_actual_clauses(rel->baserestrictinfo, false);
	List	   *needed = list_concat_unique(list_copy(rel->reltarget->exprs),
											pull_var_clause(quals, PVC_INCLUDE_PLACEHOLDERS));
	List	   *outputs = NIL;
	Var		   *ordinality = NULL;

	*members = NIL;
	foreach_ptr(Var, column, needed)
	{
		if (!IsA(column, Var) || column->varattno <= 0)
			return NIL;
		if (rte->funcordinality && column->varattno == rel->max_attr)
		{
			ordinality = column;
			continue;
		}
		outputs = lappend(outputs, column);
		*members = lappend_int(*members, is_composite ? column->varattno : 0);
	}

	/* The elements must be counted even if they are not needed. */
	if (outputs == NIL)
	{
		outputs = list_make1(call);
		*members = list_make1_int(0);
	}
	if (ordinality == NULL)
		return outputs;
	*members = lappend_int(*members, UNNEST_ORDINALITY);
	return lappend(outputs, ordinality);
}

void
vector_unnest_add_paths(PlannerInfo *root, RelOptInfo *joinrel, RelOptInfo *outer,
						RelOptInfo *inner, JoinType type, JoinPathExtraData *extra)
{
	const RangeTblEntry *rte;
	List	   *private;
	Node	   *call;
	List	   *outputs;
	List	   *members;
	Path	   *input;
	ListCell   *cell;

	if (type != JOIN_INNER || inner->reloptkind != RELOPT_BASEREL ||
		inner->rtekind != RTE_FUNCTION || joinrel->lateral_relids != NULL)
		return;
	rte = planner_rt_fetch(inner->relid, root);
	call = linitial_node(RangeTblFunction, rte->functions)->funcexpr;
	if (list_length(rte->functions) > 1 || !is_supported_call(root, call))
		return;
	outputs = find_outputs(inner, rte, call, &members);
	if (outputs == NIL ||
		list_difference(pull_var_clause(call, PVC_INCLUDE_PLACEHOLDERS),
						outer->reltarget->exprs) != NIL)
		return;
	private = list_make4(call, outputs,
						 list_concat_copy(inner->baserestrictinfo, extra->restrictlist), members);
	foreach(cell, lthird(private))
	{
		if (!vector_path_is_stable(root, (Node *) lfirst_node(RestrictInfo, cell)->clause))
			return;
	}
	if (is_supported_input(input = vector_path_input(outer)))
		vector_path_add(joinrel, create_path(root, joinrel, joinrel->reltarget, input,
											 joinrel->rows, private));
	if (joinrel->consider_parallel && outer->partial_pathlist != NIL &&
		is_supported_input(input = linitial(outer->partial_pathlist)))
		add_partial_path(joinrel, create_path(root, joinrel, joinrel->reltarget, input,
											  clamp_row_est(joinrel->rows * input->rows /
															outer->rows), private));
}

/* Returns an equivalent of a path, which is a vector node if possible. */
static Path *
replace_path(PlannerInfo *root, Path *path)
{
	Node	   *call = NULL;
	Path	   *result;
	ListCell   *cell;

	if (IsA(path, ProjectionPath))
	{
		result = replace_path(root, ((ProjectionPath *) path)->subpath);
		return result == ((ProjectionPath *) path)->subpath ? path :
			(Path *) create_projection_path(root, path->parent, result, path->pathtarget);
	}
	if (!IsA(path, ProjectSetPath) || !is_supported_input(((ProjectSetPath *) path)->subpath) ||
		!vector_path_is_stable(root, (Node *) path->pathtarget->exprs))
		return path;

	/* The server runs a subquery, which can fail, even for an empty array. */
	if (contain_subplans((Node *) path->pathtarget->exprs))
		return path;
	foreach(cell, path->pathtarget->exprs)
	{
		if (!expression_returns_set(lfirst(cell)))
			continue;
		if (call != NULL || !is_supported_call(root, lfirst(cell)))
			return path;
		call = lfirst(cell);
	}
	if (call == NULL)
		return path;
	result = create_path(root, path->parent, path->pathtarget, ((ProjectSetPath *) path)->subpath,
						 path->rows, list_make4(call, list_make1(call), NIL, list_make1_int(0)));
	result->pathkeys = path->pathkeys;
	result->parallel_safe = path->parallel_safe;
	return result;
}

void
vector_unnest_replace_paths(PlannerInfo *root, RelOptInfo *rel)
{
	ListCell   *cell;

	if (!root->parse->hasTargetSRFs || rel == NULL || rel->pathlist == NIL)
		return;
	foreach(cell, rel->pathlist)
		lfirst(cell) = replace_path(root, lfirst(cell));
	foreach(cell, rel->partial_pathlist)
		lfirst(cell) = replace_path(root, lfirst(cell));
	set_cheapest(rel);
}

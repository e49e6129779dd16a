/*
 * What the paths of all vector nodes have in common.
 *
 * The cost of every path includes forming its rows, since its parent is not known
 * yet.  A vector node deducts that from the cost of an input that it reads in
 * batches.  A partial path has it deducted from the start, since add_partial_path()
 * keeps only the cheapest, and Gather charges far more for each row anyway.
 *
 * Costs are multiples of PostgreSQL's CPU cost parameters; by default,
 * cpu_operator_cost corresponds to about 7 ns (see cost.c).
 */
#include "postgres.h"

#include <math.h>

#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/cost.h"
#include "optimizer/optimizer.h"
#include "optimizer/pathnode.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "pg/config/guc.h"
#include "pg/datum/typemap.h"
#include "pg/planner/hooks/row_marks.h"
#include "pg/planner/rel_info.h"
#include "pg/util/compat.h"
#include "pg/vector/path/vector_path.h"

/* The cost of work in batches, relative to the same work by rows */
#define BATCH_FRACTION 0.15

/* Copying a row into a batch, relative to cpu_tuple_cost */
#define ROW_COPY_FRACTION 0.4

/*
 * Joins often return far more rows than estimated, which hurts a parent that
 * reads rows much more than one that reads batches.  Where both seem to cost the
 * same, this fraction of the input's cost tips the balance.  It exceeds the fuzz
 * factor of add_path().  Partial paths get it too, or it would move each Gather as far down as
 * possible, where an underestimate hurts most.
 */
#define UNDERESTIMATE_RISK 0.02

/*
 * On the scale of our other costs, parallel_tuple_cost is about four times what a row adds to
 * the elapsed time: the leader's own rows bypass the queue, and the workers do half the work.
 */
#define GATHER_ROW_FRACTION 0.25

/*
 * A new worker has empty caches and no memory of its own, so it takes over half a millisecond to
 * start a node and open the table that comes with it.  This is a multiple of parallel_setup_cost.
 */
#define WORKER_NODE_START_FACTOR 0.2

/* Partitioning a row and reading it back, apart from I/O; a multiple of cpu_operator_cost */
#define SPILL_ROW_COST 1.5

/* A hash table of this size no longer fits in any cache. */
#define UNCACHED_BYTES (16.0 * 1024 * 1024)

bool
vector_path_can_hash(Oid type, Oid collation)
{
	return (OidIsValid(collation) && get_collation_isdeterministic(collation)) ||
		!list_member_oid(typemap_contained_types(type), NAMEOID);
}

bool
vector_path_is_enabled(const PlannerInfo *root)
{
	/* EvalPlanQual must be able to recheck each table's row separately. */
	return lake_enable_vectorized && !row_marks_may_recheck(root);
}

/* Expression walker that finds a column whose type is an anonymous record. */
static bool
has_record_column(Node *node, void *arg)
{
	if (node == NULL)
		return false;
	if (IsA(node, Var))
		return ((Var *) node)->vartype == RECORDOID &&
			((Var *) node)->varattno != InvalidAttrNumber;
	return expression_tree_walker(node, has_record_column, arg);
}

bool
vector_path_can_read(const RelOptInfo *input)
{
	return !has_record_column((Node *) input->reltarget->exprs, NULL);
}

bool
vector_path_can_read_sets(const PlannerInfo *root)
{
	List	   *keys;
	ListCell   *cell;

	if (root->parse->groupingSets == NIL)
		return true;
	keys = get_sortgrouplist_exprs(root->parse->groupClause, root->processed_tlist);
	foreach(cell, keys)
	{
		if (IsA(lfirst(cell), Const))
			return false;
	}
	return list_length(list_union(NIL, keys)) == list_length(keys);
}

/* The first subplans of the statement that was planned last, which have been found stable */
static struct
{
	const PlannerGlobal *statement;
	int			count;
}			stable_subplans;

/* Memory context callback, since a later statement can have the same address. */
static void
forget_stable_subplans(void *arg)
{
	stable_subplans.statement = NULL;
}

bool
vector_path_subplans_are_stable(const PlannerInfo *root)
{
	const List *subroots = root->glob->subroots;

	if (subroots == NIL)
		return true;
	if (stable_subplans.statement != root->glob)
	{
		MemoryContext context = GetMemoryChunkContext(root->glob);
		MemoryContextCallback *callback = MemoryContextAllocZero(context, sizeof *callback);

		callback->func = forget_stable_subplans;
		MemoryContextRegisterResetCallback(context, callback);
		stable_subplans.statement = root->glob;
		stable_subplans.count = 0;
	}
	for (; stable_subplans.count < list_length(subroots); stable_subplans.count++)
	{
		const PlannerInfo *subroot = list_nth(subroots, stable_subplans.count);

		if (subroot != NULL &&
			(subroot->rowMarks != NIL || contain_volatile_functions((Node *) subroot->parse)))
			return false;
	}
	return true;
}

bool
vector_path_is_stable(PlannerInfo *root, Node *exprs)
{
	return !contain_volatile_functions(exprs) &&
		(!contain_subplans(exprs) || vector_path_subplans_are_stable(root));
}

/* ---- costs ---- */

static bool
is_vector_path(const Path *path)
{
	return IsA(path, CustomPath) &&
		strncmp(((const CustomPath *) path)->methods->CustomName, VECTOR_NAME_PREFIX,
				strlen(VECTOR_NAME_PREFIX)) == 0;
}

static bool
is_lake_scan(const Path *path)
{
	return IsA(path, ForeignPath) && IS_SIMPLE_REL(path->parent) &&
		plan_is_lake_rel(path->parent) &&
		!((const LakePlan *) path->parent->fdw_private)->reads_changes;
}

/* Returns the paths whose batches pass through this one. */
static List *
batch_inputs(const Path *path)
{
	if (IsA(path, ProjectionPath) && ((const ProjectionPath *) path)->dummypp)
		return list_make1(((const ProjectionPath *) path)->subpath);
	if (IsA(path, SubqueryScanPath))
		return list_make1(((const SubqueryScanPath *) path)->subpath);
	return IsA(path, AppendPath) ? ((const AppendPath *) path)->subpaths : NIL;
}

bool
vector_path_has_batches(const Path *path)
{
	ListCell   *cell;

	check_stack_depth();
	foreach(cell, batch_inputs(path))
	{
		if (vector_path_has_batches(lfirst(cell)))
			return true;
	}
	return is_lake_scan(path) || is_vector_path(path);
}

bool
vector_path_is_gather(const Path *path)
{
	if (IsA(path, ProjectionPath))
		path = ((const ProjectionPath *) path)->subpath;
	return IsA(path, GatherPath) || IsA(path, GatherMergePath);
}

bool
vector_rel_has_batches(const RelOptInfo *rel)
{
	ListCell   *cell;

	foreach(cell, rel->pathlist)
	{
		if (vector_path_has_batches(lfirst(cell)))
			return true;
	}
	return rel->partial_pathlist != NIL && vector_path_has_batches(linitial(rel->partial_pathlist));
}

bool
vector_rel_is_eligible(const RelOptInfo *rel)
{
	return plan_reads_lake || vector_rel_has_batches(rel);
}

/* Returns how much less a path costs when it is read in batches. */
static Cost
batch_saving(const Path *path)
{
	Cost		by_row = path->total_cost;
	Cost		saving = 0;
	ListCell   *cell;

	if (!vector_path_has_batches(path))
		return -path->rows * cpu_tuple_cost * ROW_COPY_FRACTION;
	if (IsA(path, ForeignPath))
		by_row -= path->startup_cost +
			((const LakePlan *) path->parent->fdw_private)->read_cost * path->rows /
			path->parent->rows;
	else if (IsA(path, CustomPath) && path->parallel_workers > 0)
		return path->total_cost * UNDERESTIMATE_RISK;
	else if (IsA(path, CustomPath))
	{
		by_row = path->rows * (cpu_tuple_cost + path->pathtarget->cost.per_tuple);
		saving = path->total_cost * UNDERESTIMATE_RISK;
	}
	foreach(cell, batch_inputs(path))
	{
		by_row -= ((const Path *) lfirst(cell))->total_cost;
		saving += batch_saving(lfirst(cell));
	}
	saving += Max(by_row, 0) * (1 - BATCH_FRACTION);
	/* The members of a Parallel Append can cost more in total than it does. */
	return Min(saving, path->total_cost * (1 - BATCH_FRACTION));
}

Cost
vector_path_input_cost(const Path *path)
{
	return path->total_cost - batch_saving(path);
}

double
vector_rel_discount(const PlannerInfo *root, const RelOptInfo *rel)
{
	int			tables = 0;

	/* From PostgreSQL 16 on, outer joins have relids too. */
	for (int i = -1; (i = bms_next_member(rel->relids, i)) >= 0;)
		tables += root->simple_rel_array[i] != NULL;
	return pow(1 - UNDERESTIMATE_RISK, tables - 1);
}

Path *
vector_path_input(const RelOptInfo *rel)
{
	Path	   *best = rel->cheapest_total_path;
	Cost		best_cost = vector_path_input_cost(best);

	foreach_ptr(Path, path, rel->pathlist)
	{
		if (path->param_info == NULL && vector_path_input_cost(path) < best_cost)
		{
			best = path;
			best_cost = vector_path_input_cost(path);
		}
	}
	return best;
}

Cost
vector_path_expr_cost(PlannerInfo *root, List *exprs, double rows)
{
	QualCost	cost;

	cost_qual_eval(&cost, exprs, root);
	return cost.startup + rows * cost.per_tuple * BATCH_FRACTION * 2;
}

Cost
vector_path_key_cost(const List *keys)
{
	Cost		cost = 0;
	ListCell   *cell;

	foreach(cell, keys)
		cost += cpu_operator_cost * (get_typbyval(exprType(lfirst(cell))) ? 0.3 : 0.7);
	return cost;
}

Cost
vector_path_miss_cost(double bytes)
{
	return cpu_operator_cost * Min(bytes / UNCACHED_BYTES, 1.0);
}

double
vector_path_row_size(const Path *path)
{
	return path->pathtarget->width + 4.0 * list_length(path->pathtarget->exprs) + 24;
}

Cost
vector_path_spill_cost(const Path *path, double rows)
{
	return rows *
		(SPILL_ROW_COST * cpu_operator_cost + seq_page_cost * path->pathtarget->width / BLCKSZ);
}

/* ---- paths and plans ---- */

CustomPath *
vector_path_create(RelOptInfo *rel, PathTarget *target, const CustomPathMethods *methods,
				   List *inputs, double rows, Cost startup, Cost total)
{
	CustomPath *result = makeNode(CustomPath);
	Path	   *path = &result->path;
	Cost		start_cost = NODE_START_COST + target->cost.startup;
	ListCell   *cell;

	path->pathtype = T_CustomScan;
	path->parent = rel;
	path->pathtarget = target;
	path->parallel_safe = rel->consider_parallel;
	path->parallel_workers = ((Path *) linitial(inputs))->parallel_workers;
	path->rows = rows;
	if (path->parallel_workers > 0)
		start_cost += WORKER_NODE_START_FACTOR * parallel_setup_cost;
	path->startup_cost = startup + start_cost;
	path->total_cost = Max(total, startup) + start_cost +
		rows * (cpu_tuple_cost + target->cost.per_tuple) *
		(path->parallel_workers > 0 ? BATCH_FRACTION : 1);
	foreach(cell, inputs)
	{
		path->parallel_safe &= ((Path *) lfirst(cell))->parallel_safe;
		compat_add_disabled_nodes(path, lfirst(cell));
	}
	result->flags = CUSTOMPATH_SUPPORT_PROJECTION;
	result->custom_paths = inputs;
	result->methods = methods;
	return result;
}

/*
 * A path that is dearer by rows can still be the cheapest input of a vector node, so
 * it must outlive its rivals.  add_path() keeps a path that returns fewer rows than
 * they do, by however little.  Unlike a list of our own, the relation's list also gets
 * the projections that the planner adds later.
 */
void
vector_path_add(RelOptInfo *rel, Path *path)
{
	path->rows = nextafter(Min(rint(path->rows), path->rows), 0);
	add_path(rel, path);
}

/* Range table walker that finds the keys of a decorrelated query; see KEYS_RELATION_NAME. */
static bool
find_keys(Node *node, void *arg)
{
	const RangeTblEntry *rte = (RangeTblEntry *) node;

	if (node != NULL && IsA(node, Query))
		return range_table_walker(((Query *) node)->rtable, find_keys, arg,
								  QTW_EXAMINE_RTES_BEFORE);
	return node != NULL && IsA(node, RangeTblEntry) &&
		rte->rtekind == RTE_NAMEDTUPLESTORE && rte->values_lists != NIL;
}

/*
 * Vector nodes keep tied rows in the order of their input, as a LIMIT 1 on a heap table does.  With
 * PostgreSQL's Sort, two subqueries for columns of the latest row could choose different rows.
 */
void
vector_path_add_stable(PlannerInfo *root, RelOptInfo *rel, Path *path)
{
	bool		is_decorrelated = find_keys((Node *) root->parse, NULL);
	ListCell   *cell;

	foreach(cell, rel->pathlist)
	{
		if (is_decorrelated && !vector_path_has_batches(lfirst(cell)))
			rel->pathlist = foreach_delete_current(rel->pathlist, cell);
	}
	vector_path_add(rel, path);
}

void
vector_path_add_last_partial(RelOptInfo *rel, Path *path)
{
	if (rel->partial_pathlist != NIL &&
		vector_path_input_cost(path) < vector_path_input_cost(linitial(rel->partial_pathlist)))
		rel->partial_pathlist = NIL;
	add_partial_path(rel, path);
}

Path *
vector_path_gather(PlannerInfo *root, Path *partial, double rows)
{
	Path	   *path;

	rows = clamp_row_est(rows);
	path = (Path *) create_gather_path(root, partial->parent, partial, partial->pathtarget,
									   NULL, &rows);
	path->total_cost -= rows * parallel_tuple_cost * (1 - GATHER_ROW_FRACTION);
	return path;
}

CustomScan *
vector_path_create_plan(PlannerInfo *root, const CustomPath *path, List *tlist, List *plans,
						const List *columns, List *private)
{
	CustomScan *scan = makeNode(CustomScan);
	ListCell   *cell;

	scan->scan.plan.targetlist = tlist;
	scan->flags = path->flags;
	scan->custom_plans = plans;
	scan->custom_private = lcons(makeBoolean(vector_path_subplans_are_stable(root)), private);
	scan->methods = GetCustomScanMethods(path->methods->CustomName, false);
	foreach(cell, columns)
		scan->custom_scan_tlist = lappend(scan->custom_scan_tlist,
										  makeTargetEntry(copyObject(lfirst(cell)),
														  foreach_current_index(cell) + 1, NULL,
														  false));
	return scan;
}

/* A qual and its sort keys */
typedef struct OrderedQual
{
	Node	   *qual;
	Index		security_level;
	Cost		cost;
	int			position;
} OrderedQual;

static int
compare_quals(const void *left, const void *right)
{
	const OrderedQual *a = left;
	const OrderedQual *b = right;

	if (a->security_level != b->security_level)
		return a->security_level < b->security_level ? -1 : 1;
	if (a->cost != b->cost)
		return a->cost < b->cost ? -1 : 1;
	return a->position - b->position;
}

/* This follows order_qual_clauses(), which is not exported. */
List *
vector_path_order_quals(PlannerInfo *root, const List *quals)
{
	OrderedQual *items = palloc(sizeof *items * list_length(quals));
	List	   *result = NIL;

	for (int i = 0; i < list_length(quals); i++)
	{
		Node	   *qual = list_nth(quals, i);
		QualCost	cost;

		cost_qual_eval_node(&cost, qual, root);
		items[i] = (OrderedQual) {qual, 0, cost.per_tuple, i};
		if (IsA(qual, RestrictInfo) &&
			!(((RestrictInfo *) qual)->leakproof && cost.per_tuple < 10 * cpu_operator_cost))
			items[i].security_level = ((RestrictInfo *) qual)->security_level;
	}
	qsort(items, list_length(quals), sizeof *items, compare_quals);
	for (int i = 0; i < list_length(quals); i++)
		result = lappend(result, items[i].qual);
	return result;
}

#define FEW_SUBPLAN_CALLS 10000

/*
 * An EXISTS under OR can be run for each row or be hashed.  The planner decides that last,
 * and until then uses the cost of the first alternative.  Scanning a lake table for each
 * row costs so much that the rest of the plan would no longer count, so this tree walker
 * puts the hashed alternative first.
 */
static bool
prefer_hashed_subplans(Node *node, void *arg)
{
	if (node != NULL && IsA(node, AlternativeSubPlan))
	{
		List	   *plans = ((AlternativeSubPlan *) node)->subplans;
		SubPlan    *first = linitial(plans);
		SubPlan    *last = llast(plans);

		if (last->useHashTable && last->startup_cost < first->per_call_cost * FEW_SUBPLAN_CALLS)
		{
			linitial(plans) = last;
			llast(plans) = first;
		}
	}
	return expression_tree_walker(node, prefer_hashed_subplans, arg);
}

void
vector_path_note_relation(PlannerInfo *root, const RelOptInfo *rel)
{
	if (lake_enable_vectorized && root->parse->hasSubLinks && !IS_OTHER_REL(rel) &&
		(plan_reads_lake || plan_is_lake_rel(rel)))
		prefer_hashed_subplans((Node *) root->parse->jointree, NULL);
}

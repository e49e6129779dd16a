/*
 * Paths that insert into a lake table in batches or in parallel.
 *
 * PostgreSQL plans no INSERT in parallel, because it would need a transaction ID and can run
 * triggers in parallel mode.  Neither holds for a plain INSERT into a lake table, so we allow
 * parallel paths again before the first is made.  The query can then be parallel even if its
 * rows are written by one process.
 */
#include "postgres.h"

#include "access/parallel.h"
#include "access/table.h"
#include "access/xact.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/cost.h"
#include "optimizer/tlist.h"
#include "parser/parsetree.h"

#include "pg/config/guc.h"
#include "pg/executor/modify/shared_insert.h"
#include "pg/planner/cost.h"
#include "pg/relation/replica.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/vector/path/vector_path.h"
#include "pg/vector/path/write_path.h"

/* Encoding and compressing a byte of a row, in multiples of cpu_operator_cost */
#define WRITE_BYTE_COST		0.75

/* Each process should write this many times min_parallel_table_scan_size. */
#define SHARE_FACTOR		4

/* For fewer rows, batches save less than it costs to start the node. */
#define MIN_BATCH_ROWS		1000

/* The statement being planned, if it may use parallel mode */
static const Query *parallel_query = NULL;

/* Is this an INSERT that only stores rows in a lake table, and can workers do that if they must? */
static bool
is_plain_insert(const Query *query, bool needs_workers)
{
	const RangeTblEntry *rte;
	Relation	rel;
	bool		is_plain;

	if (query->commandType != CMD_INSERT || query->onConflict != NULL ||
		query->returningList != NIL || query->withCheckOptions != NIL || query->hasModifyingCTE)
		return false;
	rte = rt_fetch(query->resultRelation, query->rtable);
	if (rte->relkind != RELKIND_FOREIGN_TABLE || !is_lake_foreign_table(rte->relid))
		return false;
	rel = table_open(rte->relid, NoLock);
	is_plain = shared_insert_is_possible(rel) &&
		(!needs_workers || shared_insert_admits_table(rel, NIL));
	table_close(rel, NoLock);
	return is_plain;
}

/* The other conditions are those of standard_planner(). */
static bool
admits_parallel_mode(Query *query, int options)
{
	Oid			relid;

	if (query->commandType != CMD_INSERT || query->jointree->fromlist == NIL ||
		(options & CURSOR_OPT_PARALLEL_OK) == 0 || !IsUnderPostmaster || IsInParallelMode() ||
		max_parallel_workers_per_gather == 0 || !is_plain_insert(query, true) ||
		!shared_insert_admits_query(query))
		return false;
	relid = rt_fetch(query->resultRelation, query->rtable)->relid;
	return !replica_table.is_replica(relid) || replica_write.admits_workers(relid);
}

PlannedStmt *
write_path_plan(planner_hook_type planner, COMPAT_PLANNER_PARAMETERS)
{
	const Query *outer = parallel_query;
	PlannedStmt *volatile plan;

	if (!admits_parallel_mode(query, options))
		return planner(COMPAT_PLANNER_ARGUMENTS);
	parallel_query = query;
	PG_TRY();
	{
		plan = planner(COMPAT_PLANNER_ARGUMENTS);
	}
	PG_FINALLY();
	{
		parallel_query = outer;
	}
	PG_END_TRY();
	return plan;
}

static bool
is_in_parallel_query(const PlannerInfo *root)
{
	while (root->parent_root != NULL)
		root = root->parent_root;
	return root->parse == parallel_query;
}

void
write_path_note_relation(PlannerInfo *root)
{
	if (is_in_parallel_query(root))
		root->glob->parallelModeOK = true;
}

/* This follows set_rel_consider_parallel(), which is not exported. */
static bool
is_parallel_subquery(PlannerInfo *root, const RelOptInfo *rel)
{
	const RangeTblEntry *rte = planner_rt_fetch(rel->relid, root);

	return rte->rtekind == RTE_SUBQUERY &&
		rel->lateral_relids == NULL && !limit_needed(rte->subquery) &&
		is_parallel_safe(root, (Node *) list_make2(rel->baserestrictinfo, rel->reltarget->exprs));
}

/*
 * A UNION ALL is decided as a whole when we see its first member.  If all members have partial
 * paths, the planner appends them without checking that their parent allows it.
 */
void
write_path_reconsider_subquery(PlannerInfo *root, RelOptInfo *rel)
{
	List	   *members = NIL;

	if (IS_OTHER_REL(rel))
		rel = find_base_rel(root, bms_singleton_member(rel->top_parent_relids));
	if (rel->consider_parallel || !root->glob->parallelModeOK || !is_in_parallel_query(root))
		return;
	for (int i = 1; i < root->simple_rel_array_size; i++)
	{
		RelOptInfo *member = root->simple_rel_array[i];

		if (member == NULL || IS_DUMMY_REL(member) ||
			(member != rel && !bms_equal(member->top_parent_relids, rel->relids)))
			continue;
		if (!is_parallel_subquery(root, member))
			return;
		members = lappend(members, member);
	}
	foreach_ptr(RelOptInfo, member, members)
	{
		member->consider_parallel = true;
		if (member->subroot == NULL)
			continue;
		foreach_node(SubqueryScanPath, path, member->pathlist)
			path->path.parallel_safe = path->subpath->parallel_safe;
		foreach_ptr(Path, path,
					fetch_upper_rel(member->subroot, UPPERREL_FINAL, NULL)->partial_pathlist)
			add_partial_path(member, compat_subqueryscan_path(root, member, path));
	}
}

/* PlanCustomPath callback */
static Plan *
create_write_plan(PlannerInfo *root, RelOptInfo *rel, CustomPath *path, List *tlist, List *clauses,
				  List *plans)
{
	CustomScan *scan =
		vector_path_create_plan(root, path, tlist, plans,
							get_tlist_exprs(((Plan *) linitial(plans))->targetlist, true),
							path->custom_private);

	scan->custom_exprs = list_make2(NIL, NIL);
	return &scan->scan.plan;
}

static const CustomPathMethods write_methods = {VECTOR_WRITE_NAME, create_write_plan};

/* Expression walker.  contain_volatile_functions() ignores the constraints of domains. */
static bool
has_domain_check(Node *node, void *context)
{
	if (node == NULL || IsA(node, CoerceToDomain))
		return node != NULL;
	return IsA(node, Query) ? query_tree_walker((Query *) node, has_domain_check, NULL, 0) :
		expression_tree_walker(node, has_domain_check, NULL);
}

/* A volatile function could read the table, and must then see each row that came before. */
static bool
reads_batches(PlannerInfo *root, const Path *input)
{
	return lake_enable_vectorized && vector_path_has_batches(input) &&
		!replica_table.is_replica(planner_rt_fetch(root->parse->resultRelation, root)->relid) &&
		!contain_volatile_functions((Node *) root->parse) &&
		!has_domain_check((Node *) root->parse, NULL) && vector_path_subplans_are_stable(root);
}

Cost
write_path_cost(double bytes)
{
	return bytes * WRITE_BYTE_COST * cpu_operator_cost;
}

/* Returns a path in which one process writes the rows of input, which have this many bytes. */
static Path *
create_write_path(PlannerInfo *root, RelOptInfo *rel, Path *input, double bytes)
{
	bool		is_vectorized = reads_batches(root, input);
	Cost		cost = (is_vectorized ? vector_path_input_cost(input) : input->total_cost) +
		write_path_cost(bytes);
	CustomPath *path = vector_path_create(rel, input->pathtarget, &write_methods,
										  list_make1(input), 0, cost, cost);

	path->flags = 0;
	path->custom_private = list_make3(makeInteger(root->parse->resultRelation),
									  makeInteger(is_vectorized),
									  makeInteger(root->parse->canSetTag));
	return &path->path;
}

/* Writing takes longer than reading, so it may deserve more workers than the scan. */
static Path *
create_parallel_path(PlannerInfo *root, RelOptInfo *rel, Path *input, double bytes)
{
	double		shares = bytes /
		Max((double) min_parallel_table_scan_size * BLCKSZ * SHARE_FACTOR, 1);
	int			workers = Max(input->parallel_workers,
							  Min(shares - 1, max_parallel_workers_per_gather));
	double		writers = Max(Min(workers + parallel_leader_participation, shares), 1);
	Path	   *path = create_write_path(root, rel, input, bytes / writers);
	double		rows = 0;

	path->parallel_aware = path->parallel_safe = true;
	path->parallel_workers = workers;
	return (Path *) create_gather_path(root, rel, path, path->pathtarget, NULL, &rows);
}

void
write_path_add(PlannerInfo *root, RelOptInfo *input, RelOptInfo *output)
{
	Path	   *source = vector_path_input(input);
	double		bytes = source->rows * source->pathtarget->width;
	ModifyTablePath *modify = NULL;
	Path	   *best = NULL;
	Cost		best_cost;

	if ((source->rows < MIN_BATCH_ROWS && input->partial_pathlist == NIL) ||
		root->parent_root != NULL ||
		!is_plain_insert(root->parse, false) || !vector_path_can_read(input))
		return;
	foreach_node(ModifyTablePath, path, output->pathlist)
	{
		if (modify == NULL || path->path.total_cost < modify->path.total_cost)
			modify = path;
	}
	best_cost = modify->subpath->total_cost + write_path_cost(bytes);
	if (source->rows >= MIN_BATCH_ROWS && reads_batches(root, source))
	{
		best = create_write_path(root, output, source, bytes);
		best_cost = best->total_cost;
	}
	if (input->partial_pathlist != NIL)
	{
		Path	   *path = create_parallel_path(root, output,
												linitial(input->partial_pathlist), bytes);

		if (path->total_cost < best_cost &&
			compat_disabled_nodes(path) <= compat_disabled_nodes(modify->subpath))
			best = path;
	}
	if (best == NULL)
		return;
	modify->subpath = best;
	modify->path.startup_cost = modify->path.total_cost = best->total_cost;
	output->pathlist = list_make1(modify);
}

/*
 * The vector engine's table of hooks, and the order of the steps within each.
 */
#include "postgres.h"

#include "pg/planner/hooks/vector_hooks.h"
#include "pg/vector/agg/agg_node.h"
#include "pg/vector/agg/element_agg.h"
#include "pg/vector/agg/sets_node.h"
#include "pg/vector/expr/vector_expr.h"
#include "pg/vector/node/cte_node.h"
#include "pg/vector/node/export_node.h"
#include "pg/vector/node/full_consumption.h"
#include "pg/vector/node/jit_choice.h"
#include "pg/vector/node/join_node.h"
#include "pg/vector/node/lookup_node.h"
#include "pg/vector/node/prefetch_node.h"
#include "pg/vector/node/unnest_node.h"
#include "pg/vector/node/write_node.h"
#include "pg/vector/path/agg_path.h"
#include "pg/vector/path/cte_path.h"
#include "pg/vector/path/derived_stats.h"
#include "pg/vector/path/export_path.h"
#include "pg/vector/path/join_order.h"
#include "pg/vector/path/join_path.h"
#include "pg/vector/path/lookup_path.h"
#include "pg/vector/path/prefetch_insert.h"
#include "pg/vector/path/sets_path.h"
#include "pg/vector/path/sort_path.h"
#include "pg/vector/path/subplan_cache.h"
#include "pg/vector/path/subquery_path.h"
#include "pg/vector/path/underestimate.h"
#include "pg/vector/path/unnest_path.h"
#include "pg/vector/path/vector_path.h"
#include "pg/vector/path/window_path.h"
#include "pg/vector/path/write_path.h"
#include "pg/vector/rewrite/query_rewrite.h"
#include "pg/vector/sort/cutoff_node.h"
#include "pg/vector/sort/sort_cutoff.h"
#include "pg/vector/sort/sort_node.h"
#include "pg/vector/window/window_node.h"

static void
register_nodes(void)
{
	agg_node_init();
	sets_node_init();
	cte_node_init();
	join_node_init();
	lookup_node_init();
	prefetch_node_init();
	sort_node_init();
	cutoff_node_init();
	window_node_init();
	unnest_node_init();
	write_node_init();
	export_node_init();
	vector_subplan_compiler = element_agg_compile;
}

static void
finish_plan(const Query *query, PlannedStmt *plan, bool prefetches)
{
	if (prefetches)
		prefetch_insert(plan);
	export_path_finish(query, plan);
}

static void
note_relation(PlannerInfo *root, const RelOptInfo *rel)
{
	vector_path_note_relation(root, rel);
	write_path_note_relation(root);
}

static void
add_relation_paths(PlannerInfo *root, RelOptInfo *rel, RangeTblEntry *rte)
{
	if (rte->rtekind == RTE_CTE)
		vector_cte_add_path(root, rel, rte);
	else if (rte->rtekind == RTE_SUBQUERY)
	{
		write_path_reconsider_subquery(root, rel);
		subquery_path_add(root, rel, rte);
		lookup_path_add(root, rel, rte);
	}
	join_order_prepare(root);
}

static void
add_join_paths(PlannerInfo *root, RelOptInfo *joinrel, RelOptInfo *outer, RelOptInfo *inner,
			   JoinType type, JoinPathExtraData *extra)
{
	vector_join_add_paths(root, joinrel, outer, inner, type, extra);
	vector_unnest_add_paths(root, joinrel, outer, inner, type, extra);
	underestimate_prune_joins(root, joinrel);
}

static void
add_upper_paths(PlannerInfo *root, UpperRelationKind stage, RelOptInfo *input, RelOptInfo *output,
				void *extra)
{
	vector_unnest_replace_paths(root, stage == UPPERREL_FINAL ? output : input);
	vector_agg_add_paths(root, stage, input, output, extra);
	vector_sets_add_paths(root, stage, input, output, extra);
	vector_sort_add_paths(root, stage, input, output);
	if (stage == UPPERREL_FINAL)
		subplan_cache_add(root, output);
	if (stage == UPPERREL_WINDOW)
		vector_window_add_path(root, input, output);
	if (stage == UPPERREL_GROUP_AGG || stage == UPPERREL_DISTINCT)
		underestimate_prune_groupings(root, input, output);
	if (stage == UPPERREL_WINDOW || stage == UPPERREL_DISTINCT || stage == UPPERREL_ORDERED)
		underestimate_prune_sorts(root, output);
	if (stage == UPPERREL_FINAL && root->parse->commandType == CMD_INSERT)
		write_path_add(root, input, output);
	if (stage == UPPERREL_FINAL)
		export_path_choose(root, input, output);
}

const VectorHooks vector_hooks = {
	.init = register_nodes,
	.rewrite = query_rewrite,
	.plan = write_path_plan,
	.finish_plan = finish_plan,
	.note_relation = note_relation,
	.column_stats = derived_column_stats,
	.relation_paths = add_relation_paths,
	.join_paths = add_join_paths,
	.upper_paths = add_upper_paths,
	.join_search = join_order_search,
	.revise_jit = jit_choice_revise,
	.link_sort = sort_cutoff_link,
	.before_run = full_consumption_mark,
	.is_enabled = vector_path_is_enabled,
	.input_cost = vector_path_input_cost,
	.add_path = vector_path_add,
	.add_last_partial_path = vector_path_add_last_partial
};

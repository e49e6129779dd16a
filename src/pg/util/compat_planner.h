/*
 * Compatibility wrappers for the planner.
 * Include compat.h instead of this file.
 */
#ifndef LAKE_COMPAT_PLANNER_H
#define LAKE_COMPAT_PLANNER_H

#include "nodes/makefuncs.h"
#include "nodes/plannodes.h"
#include "optimizer/cost.h"
#include "optimizer/optimizer.h"
#include "optimizer/pathnode.h"
#include "optimizer/paths.h"
#include "optimizer/plancat.h"
#include "utils/hsearch.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/selfuncs.h"

/* Estimates the number of elements of an array.  PostgreSQL 17 added the use of statistics. */
#if PG_VERSION_NUM >= 170000
#define compat_array_length(root, array) estimate_array_length(root, array)
#else
#define compat_array_length(root, array) estimate_array_length(array)
#endif

/* Arguments of foreign paths that were added in PostgreSQL 17 and 18, and that we do not use */
#if PG_VERSION_NUM >= 170000
#define COMPAT_NO_RESTRICTINFO NIL,
#else
#define COMPAT_NO_RESTRICTINFO
#endif
#if PG_VERSION_NUM >= 180000
#define COMPAT_NO_DISABLED_NODES 0,
#else
#define COMPAT_NO_DISABLED_NODES
#endif

/* Creates an unsorted foreign scan path. */
static inline ForeignPath *
compat_foreignscan_path(PlannerInfo *root, RelOptInfo *rel, double rows, Cost startup_cost,
						Cost total_cost, Relids required_outer)
{
	return create_foreignscan_path(root, rel, NULL, rows, COMPAT_NO_DISABLED_NODES startup_cost,
								   total_cost, NIL, required_outer, NULL,
								   COMPAT_NO_RESTRICTINFO NIL);
}

/* Creates an unsorted, unparameterized foreign join path. */
static inline ForeignPath *
compat_foreign_join_path(PlannerInfo *root, RelOptInfo *rel, double rows,
						 Cost startup_cost, Cost total_cost,
						 Path *fdw_outerpath, List *fdw_private)
{
	return create_foreign_join_path(root, rel, NULL, rows, COMPAT_NO_DISABLED_NODES startup_cost,
									total_cost, NIL, NULL, fdw_outerpath,
									COMPAT_NO_RESTRICTINFO fdw_private);
}

/* Creates a foreign path that returns the only row of an upper relation. */
static inline ForeignPath *
compat_foreign_upper_path(PlannerInfo *root, RelOptInfo *rel, Cost startup_cost, Cost total_cost,
						  List *fdw_private)
{
	return create_foreign_upper_path(root, rel,
									 rel->reltarget, 1, COMPAT_NO_DISABLED_NODES startup_cost,
									 total_cost, NIL, NULL, COMPAT_NO_RESTRICTINFO fdw_private);
}

/*
 * Returns the base relations of a foreign scan.  Since PostgreSQL 16,
 * fs_relids also includes outer joins.
 */
static inline Bitmapset *
compat_scan_relids(const ForeignScan *scan)
{
#if PG_VERSION_NUM >= 160000
	return scan->fs_base_relids;
#else
	return scan->fs_relids;
#endif
}

/* Counts the disabled nodes below a path, which PostgreSQL 18 keeps apart from costs. */
static inline void
compat_add_disabled_nodes(Path *path, const Path *input)
{
#if PG_VERSION_NUM >= 180000
	path->disabled_nodes += input->disabled_nodes;
#endif
}

/* Returns that count.  Before PostgreSQL 18, it is part of the path's cost. */
static inline int
compat_disabled_nodes(const Path *path)
{
#if PG_VERSION_NUM >= 180000
	return path->disabled_nodes;
#else
	return 0;
#endif
}

/* Creates a Subquery Scan path without an order or parameters. */
static inline Path *
compat_subqueryscan_path(PlannerInfo *root, RelOptInfo *rel, Path *input)
{
#if PG_VERSION_NUM >= 160000
	return (Path *) create_subqueryscan_path(root, rel, input, false, NIL, NULL);
#else
	return (Path *) create_subqueryscan_path(root, rel, input, NIL, NULL);
#endif
}

/* Returns the clauses that equivalence classes imply for an inner join of two relations. */
static inline List *
compat_join_equalities(PlannerInfo *root, RelOptInfo *outer, RelOptInfo *inner)
{
	Relids		both = bms_union(outer->relids, inner->relids);

#if PG_VERSION_NUM >= 160000
	return generate_join_implied_equalities(root, both, outer->relids, inner, NULL);
#else
	return generate_join_implied_equalities(root, both, outer->relids, inner);
#endif
}

/* The keys of GROUP BY.  Since PostgreSQL 16, redundant ones are omitted. */
static inline List *
compat_group_clause(const PlannerInfo *root)
{
#if PG_VERSION_NUM >= 160000
	return root->processed_groupClause;
#else
	return root->parse->groupClause;
#endif
}

/* Returns the operator by which a pathkey sorts values of a type, or InvalidOid. */
static inline Oid
compat_pathkey_operator(const PathKey *key, Oid type)
{
#if PG_VERSION_NUM >= 180000
	return get_opfamily_member_for_cmptype(key->pk_opfamily, type, type, key->pk_cmptype);
#else
	return get_opfamily_member(key->pk_opfamily, type, type, key->pk_strategy);
#endif
}

/* The run conditions of a window, which were part of its clause before PostgreSQL 17 */
static inline List *
compat_run_conditions(const WindowAggPath *path)
{
#if PG_VERSION_NUM >= 170000
	return path->runCondition;
#else
	return path->winclause->runCondition;
#endif
}

/* Creates a path that computes the functions of another's window over a different input. */
static inline WindowAggPath *
compat_copy_windowagg_path(PlannerInfo *root, const WindowAggPath *model, Path *input,
						   List *functions)
{
#if PG_VERSION_NUM >= 170000
	return create_windowagg_path(root, model->path.parent, input, model->path.pathtarget, functions,
								 model->runCondition, model->winclause, model->qual,
								 model->topwindow);
#else
	return create_windowagg_path(root, model->path.parent, input, model->path.pathtarget, functions,
								 model->winclause, model->qual, model->topwindow);
#endif
}

/* Returns the expressions of an RTE_GROUP entry (PostgreSQL 18 and later), or else NIL. */
static inline List *
compat_group_expressions(const RangeTblEntry *rte)
{
#if PG_VERSION_NUM >= 180000
	return rte->groupexprs;
#else
	return NIL;
#endif
}

/* Replaces any RTE_GROUP entry with one that has no effect. */
static inline void
compat_clear_group_entry(List *rtable)
{
#if PG_VERSION_NUM >= 180000
	foreach_node(RangeTblEntry, rte, rtable)
	{
		if (rte->rtekind == RTE_GROUP)
			*rte = (RangeTblEntry) {.type = T_RangeTblEntry, .rtekind = RTE_RESULT,
									.eref = makeAlias("*RESULT*", NIL)};
	}
#endif
}

/* Replaces the Vars that stand for grouping expressions since PostgreSQL 18. */
static inline Node *
compat_flatten_group_exprs(const Query *query, Node *node)
{
#if PG_VERSION_NUM >= 180000
	if (query->hasGroupRTE)
		return flatten_group_exprs(NULL, unconstify(Query *, query), node);
#endif
	return node;
}

/*
 * Appends a clause to GROUP BY.  Since PostgreSQL 18, an RTE_GROUP entry has the expressions of the
 * clauses in the same order.
 */
static inline void
compat_add_group_clause(Query *query, SortGroupClause *clause, const TargetEntry *entry)
{
	query->groupClause = lappend(query->groupClause, clause);
#if PG_VERSION_NUM >= 180000
	foreach_node(RangeTblEntry, rte, query->rtable)
	{
		if (rte->rtekind != RTE_GROUP)
			continue;
		rte->groupexprs = lappend(rte->groupexprs, copyObject(entry->expr));
		rte->eref->colnames = lappend(rte->eref->colnames, makeString(entry->resname));
	}
#endif
}

/* Removes GROUP BY, along with its RTE_GROUP entry, from a query that has no HAVING. */
static inline void
compat_remove_group_clauses(Query *query)
{
	Assert(query->havingQual == NULL);
	query->targetList = (List *) compat_flatten_group_exprs(query, (Node *) query->targetList);
	query->groupClause = NIL;
#if PG_VERSION_NUM >= 180000
	query->hasGroupRTE = false;
#endif
	compat_clear_group_entry(query->rtable);
}

/*
 * Keeps the planner from simplifying null tests on the relation's NOT NULL
 * columns, as it does in PostgreSQL 17 and later.
 */
static inline void
compat_forget_not_null(PlannerInfo *root, Oid relid, RelOptInfo *rel)
{
#if PG_VERSION_NUM >= 190000
	if (root->glob->rel_notnullatts_hash != NULL)
		(void) hash_search(root->glob->rel_notnullatts_hash, &relid, HASH_REMOVE, NULL);
#endif
#if PG_VERSION_NUM >= 170000
	rel->notnullattnums = NULL;
#endif
}

/* Replaces join alias Vars with references to the join's inputs. */
static inline Node *
compat_flatten_join_alias_vars(PlannerInfo *root, Node *node)
{
#if PG_VERSION_NUM >= 160000
	return flatten_join_alias_vars(root, root->parse, node);
#else
	return flatten_join_alias_vars(root->parse, node);
#endif
}

/*
 * Clears and returns the outer joins that can null a Var.  PostgreSQL 15 does
 * not record them.
 */
static inline Bitmapset *
compat_take_nulling_rels(Var *var)
{
#if PG_VERSION_NUM >= 160000
	Bitmapset  *joins = var->varnullingrels;

	var->varnullingrels = NULL;
	return joins;
#else
	return NULL;
#endif
}

/* Do a query's window clauses have copies of its window functions, in their run conditions? */
static inline bool
compat_copies_window_functions(const Query *query)
{
#if PG_VERSION_NUM < 170000
	for (int i = 0; i < list_length(query->windowClause); i++)
	{
		if (list_nth_node(WindowClause, query->windowClause, i)->runCondition != NIL)
			return true;
	}
#endif
	return false;
}

/* Sets the outer joins that can null a placeholder. */
static inline void
compat_set_nulling_rels(PlaceHolderVar *placeholder, Bitmapset *joins)
{
#if PG_VERSION_NUM >= 160000
	placeholder->phnullingrels = joins;
#endif
}

/* Notes that a column is seen above the outer join with this range table index. */
static inline void
compat_set_nulling_join(Var *column, Index join)
{
#if PG_VERSION_NUM >= 160000
	column->varnullingrels = bms_make_singleton(join);
#endif
}

/* Returns the body of a function in FROM if the planner would inline it, or else NULL. */
#if PG_VERSION_NUM >= 190000
#define compat_inline_function inline_function_in_from
#else
#define compat_inline_function inline_set_returning_function
#endif

/* The type of the first argument of a callback of replace_rte_variables() */
#if PG_VERSION_NUM >= 190000
#define COMPAT_REPLACED_VAR const Var
#else
#define COMPAT_REPLACED_VAR Var
#endif

/* Gives a query without GROUP BY a copy of the range table of another, with its privileges. */
static inline void
compat_copy_range_table(Query *to, const Query *from)
{
	to->rtable = copyObject(from->rtable);
	to->hasRowSecurity = from->hasRowSecurity;
#if PG_VERSION_NUM >= 160000
	to->rteperminfos = copyObject(from->rteperminfos);
#endif
	compat_clear_group_entry(to->rtable);
}

/*
 * PostgreSQL 19 uses NOT NULL constraints while it simplifies expressions, before any hook sees
 * the relation.  It takes them from the descriptor in the relation cache, unless they are marked
 * there as NOT VALID.
 */
#if PG_VERSION_NUM >= 190000
#define COMPAT_FOLDS_NOT_NULL true
#define compat_folded_not_null(rel) ((rel)->notnullattnums)
#define compat_not_null_is_valid(desc, i) \
	(TupleDescCompactAttr(desc, i)->attnullability == ATTNULLABLE_VALID)
#define compat_invalidate_not_null(desc, i) \
	(TupleDescCompactAttr(desc, i)->attnullability = ATTNULLABLE_INVALID)
#else
#define COMPAT_FOLDS_NOT_NULL false
#define compat_folded_not_null(rel) ((Bitmapset *) NULL)
#define compat_not_null_is_valid(desc, i) false
#define compat_invalidate_not_null(desc, i) ((void) 0)
#endif

/* The signature of planner_hook, and pg_plan_query() outside EXPLAIN */
#if PG_VERSION_NUM >= 190000
#define COMPAT_PLANNER_PARAMETERS \
	Query *query, const char *text, int options, ParamListInfo params, ExplainState *es
#define COMPAT_PLANNER_ARGUMENTS query, text, options, params, es
#define compat_plan_query(query, text, options, params) \
	pg_plan_query(query, text, options, params, NULL)
#else
#define COMPAT_PLANNER_PARAMETERS Query *query, const char *text, int options, ParamListInfo params
#define COMPAT_PLANNER_ARGUMENTS query, text, options, params
#define compat_plan_query pg_plan_query
#endif

/*
 * In PostgreSQL 19, build_simple_rel_hook replaced get_relation_info_hook.  It runs at the same
 * point, but also for relations that are not tables.
 */
#if PG_VERSION_NUM >= 190000
#define COMPAT_SIMPLE_REL_PARAMETERS PlannerInfo *root, RelOptInfo *rel, RangeTblEntry *entry
#define COMPAT_SIMPLE_REL_ARGUMENTS root, rel, entry
#else
#define build_simple_rel_hook get_relation_info_hook
#define build_simple_rel_hook_type get_relation_info_hook_type
#define COMPAT_SIMPLE_REL_PARAMETERS PlannerInfo *root, Oid relid, bool is_parent, RelOptInfo *rel
#define COMPAT_SIMPLE_REL_ARGUMENTS root, relid, is_parent, rel
#endif

/* create_append_path(), whose lists of paths are one argument since PostgreSQL 19 */
#if PG_VERSION_NUM >= 190000
#define compat_append_path(root, rel, serial, partial, ...) \
	create_append_path(root, rel, (AppendPathInput) {serial, partial}, __VA_ARGS__)
#else
#define compat_append_path create_append_path
#endif

/* create_merge_append_path(), without the sets of children that PostgreSQL 19 takes */
#if PG_VERSION_NUM >= 190000
#define compat_merge_append_path(root, rel, subpaths, ...) \
	create_merge_append_path(root, rel, subpaths, NIL, __VA_ARGS__)
#else
#define compat_merge_append_path create_merge_append_path
#endif

/* Creates a path that removes adjacent duplicates. */
#if PG_VERSION_NUM >= 190000
#define compat_unique_path create_unique_path
#else
#define compat_unique_path create_upper_unique_path
#endif

/* Does a WindowFunc have IGNORE NULLS? */
#if PG_VERSION_NUM >= 190000
#define compat_ignores_nulls(function) \
	((function)->ignore_nulls != NO_NULLTREATMENT && \
	 (function)->ignore_nulls != PARSER_RESPECT_NULLS)
#else
#define compat_ignores_nulls(function) false
#endif

/* May a join be hashed?  Since PostgreSQL 19, plan advice can decide that for each join. */
#if PG_VERSION_NUM >= 190000
#define compat_allows_hash_join(extra) (((extra)->pgs_mask & PGS_HASHJOIN) != 0)
#else
#define compat_allows_hash_join(extra) enable_hashjoin
#endif

/* Eager aggregation, in PostgreSQL 19, joins relations whose rows are partially aggregated. */
#if PG_VERSION_NUM >= 190000
#define compat_is_grouped_rel(rel) IS_GROUPED_REL(rel)
#define compat_disable_eager_aggregation(root) ((root)->agg_clause_list = NIL)
#else
#define compat_is_grouped_rel(rel) false
#define compat_disable_eager_aggregation(root) ((void) 0)
#endif

#endif							/* LAKE_COMPAT_PLANNER_H */

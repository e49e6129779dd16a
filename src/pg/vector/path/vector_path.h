/*
 * What the paths of all vector nodes have in common.
 */
#ifndef LAKE_VECTOR_PATH_H
#define LAKE_VECTOR_PATH_H

#include "nodes/extensible.h"
#include "nodes/pathnodes.h"

#include "pg/vector/plan/vector_plan.h"

/* Starting a node takes about 70 microseconds, so small queries do without. */
#define NODE_START_COST 25.0

/*
 * Do equal values of a hashable type have equal hash codes?  hashname() ignores the collation, also
 * in arrays, ranges and composite types.  That matters where PostgreSQL would sort, but we hash.
 */
extern bool vector_path_can_hash(Oid type, Oid collation);

/* May this query level use vector nodes? */
extern bool vector_path_is_enabled(const PlannerInfo *root);

/*
 * May a relation be the input of a vector node?  Not if it has a column of an anonymous
 * record type: EXPLAIN finds the names of its fields by descending to the subquery that
 * forms the record, and cannot descend through a CustomScan.
 */
extern bool vector_path_can_read(const RelOptInfo *input);

/*
 * Can a vector node read the output of the level's grouping sets, if it has any?  A CustomScan
 * finds its input columns by their expressions.  It would therefore recompute a constant key,
 * and confuse two equal keys, although a set can make either one NULL.
 */
extern bool vector_path_can_read_sets(const PlannerInfo *root);

/* Does the executor read at least a part of this path in batches? */
extern bool vector_path_has_batches(const Path *path);

/* Does the path collect the rows of workers, which had better do more of the work? */
extern bool vector_path_is_gather(const Path *path);

/* Does any path of the relation deliver batches? */
extern bool vector_rel_has_batches(const RelOptInfo *rel);

/*
 * Is it worth offering a vector node above this relation?  In a statement that reads a
 * lake table, the relation may also be a local table or a row-wise node.
 */
extern bool vector_rel_is_eligible(const RelOptInfo *rel);

/*
 * Returns the path of a relation that costs least when a vector node reads it.  It
 * delivers rows if that is cheaper, and has parameters only if all paths do.
 */
extern Path *vector_path_input(const RelOptInfo *rel);

/* Like add_path(), but keeps the path even if one that delivers rows is cheaper. */
extern void vector_path_add(RelOptInfo *rel, Path *path);

/* Likewise for an upper relation.  In a decorrelated query, the path replaces those by rows. */
extern void vector_path_add_stable(PlannerInfo *root, RelOptInfo *rel, Path *path);

/* Like add_partial_path(), but compares the costs for a vector node.  No rival may follow. */
extern void vector_path_add_last_partial(RelOptInfo *rel, Path *path);

/* Can the expressions be evaluated ahead of time, and their results be cached? */
extern bool vector_path_is_stable(PlannerInfo *root, Node *exprs);

/* Are all subplans so far, including CTEs, free of volatile functions and row locks? */
extern bool vector_path_subplans_are_stable(const PlannerInfo *root);

/* Returns the total cost of a path when a vector node reads it. */
extern Cost vector_path_input_cost(const Path *path);

/*
 * Returns the factor by which the joins within a relation have lowered its cost, if they are all
 * vector nodes: vector_path_input_cost() grants each a small discount against row-wise rivals.
 */
extern double vector_rel_discount(const PlannerInfo *root, const RelOptInfo *rel);

/* Returns the cost of evaluating expressions or RestrictInfos on rows in batches. */
extern Cost vector_path_expr_cost(PlannerInfo *root, List *exprs, double rows);

/* Returns the cost per row of hashing and comparing keys, given as expressions. */
extern Cost vector_path_key_cost(const List *keys);

/* Returns the cost per access of the cache misses in a hash table of this size. */
extern Cost vector_path_miss_cost(double bytes);

/* Returns the cost of writing the rows of a path to a file and reading them back. */
extern Cost vector_path_spill_cost(const Path *path, double rows);

/* Returns the estimated size in bytes of a row of a path in a hash table. */
extern double vector_path_row_size(const Path *path);

/*
 * Creates the path of a vector node.  The costs include those of the inputs, but
 * not that of starting the node or returning rows.  The path is partial if its
 * first input is.
 */
extern CustomPath *vector_path_create(RelOptInfo *rel, PathTarget *target,
									  const CustomPathMethods *methods, List *inputs,
									  double rows, Cost startup, Cost total);

/* Returns a Gather path on a partial vector path, whose processes return this many rows in all. */
extern Path *vector_path_gather(PlannerInfo *root, Path *partial, double rows);

/*
 * Creates the plan of a vector node.  columns becomes custom_scan_tlist, and
 * "private" the members of custom_private from VECTOR_PRIVATE_MODE on.
 */
extern CustomScan *vector_path_create_plan(PlannerInfo *root, const CustomPath *path, List *tlist,
										   List *plans, const List *columns, List *private);

/* Returns quals in the order in which PostgreSQL would evaluate them, palloc'd. */
extern List *vector_path_order_quals(PlannerInfo *root, const List *quals);

/* Adjusts the costs of subplans.  Call this after plan_note_relation(). */
extern void vector_path_note_relation(PlannerInfo *root, const RelOptInfo *rel);

#endif							/* LAKE_VECTOR_PATH_H */

/*
 * Handling of the whole-row references that the planner adds to a query.
 */
#ifndef LAKE_WHOLE_ROW_H
#define LAKE_WHOLE_ROW_H

#include "nodes/pathnodes.h"

/*
 * The querySource of the UPDATE by which ALTER rewrites a table, which fires no
 * triggers.  PostgreSQL itself no longer uses this value.
 */
#define QSRC_TABLE_REWRITE QSRC_PARSER

/*
 * Returns the attribute numbers, as an integer list, of the columns that the
 * scan of rel fetches although their values cannot affect the result.  pushed
 * is the list of clauses that the scan evaluates on vectors.
 */
extern List *whole_row_unused_columns(PlannerInfo *root, RelOptInfo *rel,
									  List *pushed);

/* Returns those of the unused columns that need not even be read, and can be null. */
extern List *whole_row_omitted_columns(PlannerInfo *root, RelOptInfo *rel, const List *unused);

/*
 * Adds the whole row of a lake table that is a MERGE's target to the row identity.  Before
 * PostgreSQL 17, the planner does not ask the wrapper.  Called from build_simple_rel_hook.
 */
extern void whole_row_add_to_merge(PlannerInfo *root, Oid relid, RelOptInfo *rel);

/*
 * Sets the type of the whole-row reference to an UPDATE or DELETE target to
 * the table's row type.  The planner adds it with type record, and then also
 * uses it for the query's own references above a join, which would fail the
 * executor's type check.
 */
extern void whole_row_set_type(PlannerInfo *root, RelOptInfo *rel, Oid relid);

#endif							/* LAKE_WHOLE_ROW_H */

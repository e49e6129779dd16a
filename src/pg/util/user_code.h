/*
 * Planning queries without running the user-defined functions that their tables refer to.
 */
#ifndef LAKE_USER_CODE_H
#define LAKE_USER_CODE_H

#include "nodes/parsenodes.h"
#include "nodes/plannodes.h"

/*
 * Does the partition key of a table, or of an ancestor or a descendant, have a function that
 * identity_trusts_function() rejects?  Locks the descendants in ACCESS SHARE mode.
 */
extern bool user_code_in_partition_keys(Oid relid);

/* Does an expression, which must not have been simplified, have such a function? */
extern bool user_code_in_expression(Node *expression);

/*
 * Like pg_plan_query(), while identity_forbids_user_code() is true.  Raises 42501 if the query
 * names a partitioned table with such a key.  It can read the leaves instead.
 */
extern PlannedStmt *user_code_plan(Query *query, const char *text, int options);

/*
 * Hides the expressions of the indexes and statistics of a table and its partitions, for planning a
 * query that calls no function.  Returns what user_code_reveal() needs, which must follow even
 * after an error.
 */
extern List *user_code_hide(Oid relid);
extern void user_code_reveal(const List *rels);

/* Must the planner do without the statistics of a column of this type? */
extern bool user_code_hides_statistics(Oid type);

#endif							/* LAKE_USER_CODE_H */

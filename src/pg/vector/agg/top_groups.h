/*
 * Discarding groups under ORDER BY with LIMIT.
 */
#ifndef LAKE_TOP_GROUPS_H
#define LAKE_TOP_GROUPS_H

#include "pg/vector/expr/expr_node.h"

/*
 * Returns a palloc'd qual that rejects a row if it has accepted "bound" rows that do not
 * sort after it.  clauses has the SortGroupClause of each of the expressions in keys.
 * Since the qual remembers rows, no other may follow it.
 */
extern VectorExpr *top_groups_create(ExprScope *scope, const List *keys, const List *clauses,
									 int bound);

/* Forgets the rows that the qual has accepted. */
extern void top_groups_rewind(VectorExpr *qual);

/* Returns the least value that the qual can still accept for its first key, which is a count. */
extern int64 top_groups_min_count(const VectorExpr *qual);

#endif							/* LAKE_TOP_GROUPS_H */

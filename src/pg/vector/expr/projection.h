/*
 * A batch source that filters another one and computes expressions on it.
 */
#ifndef LAKE_PROJECTION_H
#define LAKE_PROJECTION_H

#include "pg/vector/expr/expr_node.h"

/*
 * Returns a palloc'd source with the rows of input that satisfy quals, and one
 * column for each element of exprs.  Both lists have expressions compiled in
 * scope.  Rejected rows count as "Rows Removed by Filter" of the scope's node.
 */
extern BatchSource *projection_create(ExprScope *scope, BatchSource *input, List *quals,
									  List *exprs);

#endif							/* LAKE_PROJECTION_H */

/*
 * Computing a subquery that aggregates the elements of arrays, for a batch of outer rows at once.
 */
#ifndef LAKE_ELEMENT_AGG_H
#define LAKE_ELEMENT_AGG_H

#include "pg/vector/expr/expr_node.h"

/*
 * Compiles a subquery such as (SELECT sum(a * b) FROM unnest(x, y) u(a, b)), like
 * vector_expr_compile().  Returns NULL if it has any other form.
 */
extern VectorExpr *element_agg_compile(ExprScope *outer, SubPlan *subplan);

#endif							/* LAKE_ELEMENT_AGG_H */

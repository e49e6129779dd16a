/*
 * Boolean and conditional vector expressions.
 *
 * The arguments of these functions are compiled expressions, or lists of them.
 * The results are palloc'd.
 */
#ifndef LAKE_EXPR_BRANCH_H
#define LAKE_EXPR_BRANCH_H

#include "pg/vector/expr/expr_node.h"

/* Creates AND, OR or NOT. */
extern VectorExpr *branch_boolean_create(BoolExprType op, List *args);

/* Creates IS NULL or IS NOT NULL, for a value that is not treated as a row. */
extern VectorExpr *branch_null_test_create(bool wants_null, VectorExpr *arg);

/* Creates CASE.  results has one more element than conditions, for ELSE. */
extern VectorExpr *branch_case_create(List *conditions, List *results);

/* Creates COALESCE. */
extern VectorExpr *branch_coalesce_create(List *args);

#endif							/* LAKE_EXPR_BRANCH_H */

/*
 * Vector expressions that call a function's kernel or PostgreSQL's own code.
 */
#ifndef LAKE_EXPR_CALL_H
#define LAKE_EXPR_CALL_H

#include "pg/vector/expr/call_analysis.h"
#include "pg/vector/expr/expr_node.h"

/*
 * Returns an expression, in the current memory context, for a call whose inputs have
 * been compiled.  Checks privileges as ExecInitExpr() does.
 */
extern VectorExpr *call_create(ExprScope *scope, const Call *call, List *inputs);

#endif							/* LAKE_EXPR_CALL_H */

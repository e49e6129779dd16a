/*
 * Evaluation of expressions on batches of rows.
 *
 * Results and errors are those of PostgreSQL's evaluator.  In particular, each
 * part of an expression is evaluated only for the rows that would reach it.
 */
#ifndef LAKE_VECTOR_EXPR_H
#define LAKE_VECTOR_EXPR_H

#include "pg/vector/expr/decimal_rows.h"
#include "pg/vector/expr/expr_node.h"

/*
 * Creates a palloc'd scope for expressions of a node.  Their source supplies the
 * attributes of the node's scan tuple from index first_attribute on.
 */
extern ExprScope *expr_scope_create(ScanState *node, int first_attribute);

/* Frees the cached results, for a rescan or at the end of the input. */
extern void expr_scope_rewind(ExprScope *scope);

/*
 * Can an expression or list of a finished plan be compiled?  It must be free of
 * volatile functions, system columns and whole-row references.
 */
extern bool vector_expr_is_supported(Node *node, bool subplans_are_stable);

/*
 * Compiles a supported expression in the current memory context, which must
 * last as long as the plan state.  Checks privileges as ExecInitExpr() does.
 */
extern VectorExpr *vector_expr_compile(ExprScope *scope, Expr *expr);

/* Compiles a subquery that need not run for each row, or returns NULL.  Set at load time. */
extern VectorExpr *(*vector_subplan_compiler) (ExprScope *scope, SubPlan *subplan);

/* Compiles each element of a list of expressions. */
extern List *vector_expr_compile_list(ExprScope *scope, const List *exprs);

/* Returns a palloc'd expression for a column of the source. */
extern VectorExpr *vector_expr_for_column(int column);

/* Returns the source column whose words the expression yields, or -1. */
extern int	vector_expr_column(const VectorExpr *expr);

/* Like kernel_eval_operand(), but wide decimals also pass through CASE and COALESCE. */
extern WordColumn vector_expr_eval_operand(VectorExpr *expr, BatchSource *source,
										   const uint32 *rows, uint32 count,
										   BatchAttempt *attempt, DecimalOperand *operand);

/*
 * Reduces rows to those that satisfy each compiled qual, in place, and returns
 * their number.  A qual sees only the rows that satisfy those before it.
 */
extern uint32 vector_expr_filter(const List *quals, BatchSource *source, uint32 *rows,
								 uint32 count, BatchAttempt *attempt);

#endif							/* LAKE_VECTOR_EXPR_H */

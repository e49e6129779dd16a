/*
 * Vector expressions for the operators and casts that have a kernel.
 */
#ifndef LAKE_EXPR_KERNEL_H
#define LAKE_EXPR_KERNEL_H

#include "pg/vector/expr/decimal_rows.h"
#include "pg/vector/expr/expr_node.h"

/* A call of a strict, built-in function with one or two arguments */
typedef struct KernelCall
{
	Kernel		kernel;			/* NULL for a cast that keeps the words */
	Oid			function;		/* computes the rows that the kernel cannot */
	Oid			arg_types[2];
	Oid			result_type;
	KernelOp	op;				/* valid if the first argument is a numeric */
} KernelCall;

/* Fills *call and returns true if an OpExpr or FuncExpr has a kernel. */
extern bool kernel_call_match(const Expr *expr, KernelCall *call);

/*
 * Returns a palloc'd expression for a call with compiled arguments.  Raises an
 * error if the user lacks the privilege to execute the function.
 */
extern VectorExpr *kernel_call_create(const KernelCall *call, const List *args);

/* Lets a division of numerics share its results with the equal ones of its scope. */
extern void kernel_call_share(ExprScope *scope, const Expr *division, VectorExpr *compiled);

/*
 * Starts that sharing for an attempt on the current batch of a source, in the current memory
 * context.  A NULL source ends it.
 */
extern void kernel_set_shared_batch(ExprScope *scope, const BatchSource *source);

/* Evaluates any expression.  The words of the result are valid only as part of *operand. */
extern WordColumn kernel_eval_operand(VectorExpr *expr, BatchSource *source, const uint32 *rows,
									  uint32 count, BatchAttempt *attempt, DecimalOperand *operand);

/*
 * Takes an expression and its compiled first argument.  If that is a division, and the expression
 * needs only some of its digits, lets it return rounded quotients, which are much cheaper.
 */
extern void kernel_call_round_early(const Expr *consumer, VectorExpr *arg);

#endif							/* LAKE_EXPR_KERNEL_H */

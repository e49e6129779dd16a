/*
 * Vector expressions for the operators and casts that have a kernel.
 */
#ifndef LAKE_EXPR_KERNEL_H
#define LAKE_EXPR_KERNEL_H

#include "kernel/arithmetic.h"
#include "pg/vector/expr/expr_node.h"

/* A call of a strict, built-in function with one or two arguments */
typedef struct KernelCall
{
	Kernel		kernel;			/* NULL for a cast that keeps the words */
	Oid			function;		/* computes the rows that the kernel cannot */
	Oid			arg_types[2];
	Oid			result_type;
} KernelCall;

/* Fills *call and returns true if an OpExpr or FuncExpr has a kernel. */
extern bool kernel_call_match(const Expr *expr, KernelCall *call);

/*
 * Returns a palloc'd expression for a call with compiled arguments.  Raises an
 * error if the user lacks the privilege to execute the function.
 */
extern VectorExpr *kernel_call_create(const KernelCall *call, const List *args);

/*
 * Divides like numeric_div(), with the scale of its select_div_scale(), unless the
 * divisor is zero or a value is too long.  The result may be palloc'd.
 */
extern bool kernel_divide_decimals(Word a, Word b, Word *result);

/* Likewise, but returns the quotient's unscaled value and its scale. */
extern bool kernel_decimal_quotient(Word a, Word b, LakeInt128 *quotient, int *scale);

/* Returns the word for value / 10 ^ scale, which may be palloc'd. */
extern Word kernel_make_decimal(LakeInt128 value, int scale);

#endif							/* LAKE_EXPR_KERNEL_H */

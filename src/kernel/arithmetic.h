/*
 * Kernels for arithmetic, comparisons and casts.
 *
 * A kernel handles only the ordinary cases.  It stops at a row that needs more,
 * such as an overflow, a division by zero or a NaN, and leaves that row to the
 * host.  The host thus remains the only source of errors and unusual results.
 */
#ifndef LAKE_ARITHMETIC_H
#define LAKE_ARITHMETIC_H

#include "kernel/packed_decimal.h"

/*
 * Computes result[i] from a[i] and b[i] for up to count rows, and returns the
 * number of rows done.  Unary operations ignore b.  Kernels know nothing about NULLs.
 */
typedef uint32_t (*Kernel) (const Word *a, const Word *b, Word *result, uint32_t count);

/* The type of the operands.  For integers, it is the range of the result. */
typedef enum KernelDomain
{
	KERNEL_INT32,
	KERNEL_INT64,
	KERNEL_DOUBLE,
	KERNEL_DECIMAL,
	KERNEL_FLOAT				/* the operands are given as doubles */
} KernelDomain;

typedef enum KernelOp
{
	KERNEL_ADD,
	KERNEL_SUBTRACT,
	KERNEL_MULTIPLY,
	KERNEL_DIVIDE,
	KERNEL_MODULO,
	KERNEL_EQUAL,
	KERNEL_NOT_EQUAL,
	KERNEL_LESS,
	KERNEL_LESS_EQUAL,
	KERNEL_GREATER,
	KERNEL_GREATER_EQUAL,
	KERNEL_FROM_INTEGER,		/* cast an integer to the domain */
	KERNEL_FROM_FLOAT,
	KERNEL_FROM_DOUBLE,
	KERNEL_FROM_DECIMAL,
	KERNEL_NEGATE,
	KERNEL_ABS,
	KERNEL_ROUND,				/* for decimals, b is the scale */
	KERNEL_TRUNCATE,			/* likewise */
	KERNEL_FLOOR,
	KERNEL_CEILING,
	KERNEL_SQRT,
	KERNEL_LN,
	KERNEL_EXP,
	KERNEL_POWER,
	KERNEL_OP_COUNT
} KernelOp;

/* Returns the kernel for an operation, or NULL if there is none. */
extern Kernel kernel_find(KernelDomain domain, KernelOp op);

/*
 * Like a Kernel, divides packed decimals and rounds the quotients to a scale from 0 to
 * PACKED_MAX_SCALE.  The results are those of PostgreSQL, which rounds twice.
 */
extern uint32_t kernel_divide_rounded(const Word *a, const Word *b, int scale, Rounding mode,
									  Word *result, uint32_t count);

#endif							/* LAKE_ARITHMETIC_H */

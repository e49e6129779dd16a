/*
 * Kernels for the length of an array, and for IN and NOT IN with a list of strings or integers.
 */
#ifndef LAKE_LIST_KERNELS_H
#define LAKE_LIST_KERNELS_H

#include "nodes/primnodes.h"

#include "pg/vector/function/function_kernel.h"

/* Ends with an empty entry. */
extern const KernelSpec array_kernels[];

/*
 * Returns the static kernel for "= ANY" or "<> ALL" of an array that is the same in all rows, or
 * NULL if there is none for this operator.
 */
extern const KernelSpec *list_kernel_match(const ScalarArrayOpExpr *expr);

#endif							/* LAKE_LIST_KERNELS_H */

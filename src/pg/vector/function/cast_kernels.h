/*
 * Kernels for casts of numbers, and for width_bucket().
 */
#ifndef LAKE_CAST_KERNELS_H
#define LAKE_CAST_KERNELS_H

#include "pg/vector/function/function_kernel.h"

extern const KernelSpec cast_kernels[];

#endif							/* LAKE_CAST_KERNELS_H */

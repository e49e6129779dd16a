/*
 * Kernels for functions and operators on timestamps and intervals.
 */
#ifndef LAKE_TIME_KERNELS_H
#define LAKE_TIME_KERNELS_H

#include "pg/vector/function/function_kernel.h"

extern const KernelSpec time_kernels[];

#endif							/* LAKE_TIME_KERNELS_H */

/*
 * Kernels for regular expressions.
 */
#ifndef LAKE_REGEX_KERNELS_H
#define LAKE_REGEX_KERNELS_H

#include "pg/vector/function/function_kernel.h"

extern const KernelSpec regex_kernels[];

#endif							/* LAKE_REGEX_KERNELS_H */

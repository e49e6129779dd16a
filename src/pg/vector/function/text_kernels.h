/*
 * Kernels for string functions and operators.
 */
#ifndef LAKE_TEXT_KERNELS_H
#define LAKE_TEXT_KERNELS_H

#include "pg/vector/function/function_kernel.h"

extern const KernelSpec text_kernels[];

#endif							/* LAKE_TEXT_KERNELS_H */

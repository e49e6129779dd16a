/*
 * The kernel for md5().
 */
#ifndef LAKE_DIGEST_KERNELS_H
#define LAKE_DIGEST_KERNELS_H

#include "pg/vector/function/function_kernel.h"

extern const KernelSpec digest_kernels[];

#endif							/* LAKE_DIGEST_KERNELS_H */

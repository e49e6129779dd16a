/*
 * Tuning the C library's allocator for lake scans.
 */
#ifndef LAKE_MALLOC_TUNING_H
#define LAKE_MALLOC_TUNING_H

/*
 * Makes malloc() reuse freed scan buffers for the rest of the process's life, instead of returning
 * them to the kernel.  Only the first call does anything, and it cannot fail.
 */
extern void malloc_tune_for_scans(void);

#endif							/* LAKE_MALLOC_TUNING_H */

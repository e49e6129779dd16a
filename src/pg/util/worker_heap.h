/*
 * Preparing the C library's heap in a parallel worker.
 */
#ifndef LAKE_WORKER_HEAP_H
#define LAKE_WORKER_HEAP_H

/* Makes new memory cheaper for the rest of the process's life. */
extern void worker_heap_prepare(void);

#endif							/* LAKE_WORKER_HEAP_H */

/*
 * Coordination of parallel scans.  See "FDW Routines for Parallel Execution"
 * in the PostgreSQL documentation for the callbacks' arguments.
 */
#ifndef LAKE_PARALLEL_H
#define LAKE_PARALLEL_H

#include "access/parallel.h"

#include "pg/executor/scan/scan_state.h"

/* Shared state of a parallel scan */
typedef struct ParallelScan ParallelScan;

/*
 * Claims the next split, or returns false if none remain.  Raises an error if
 * another process has planned different files.
 */
extern bool parallel_next_split(LakeScan *scan, ScanSplit *split);

/*
 * Returns how many unread splits a process may hold for prefetching.  The limit
 * shrinks toward the end, so that all processes finish at about the same time.
 */
extern int64 parallel_claim_limit(LakeScan *scan);

/* Opens the table if necessary, and returns the size of the shared state. */
extern Size lakeEstimateDSMForeignScan(ForeignScanState *node,
									   ParallelContext *context);

/* Initializes the shared state with the leader's table version. */
extern void lakeInitializeDSMForeignScan(ForeignScanState *node,
										 ParallelContext *context,
										 void *coordinate);

/*
 * Resets the shared state for a rescan.  Raises an error if the selector now
 * names a ref that does not fit in the reserved space.
 */
extern void lakeReInitializeDSMForeignScan(ForeignScanState *node,
										   ParallelContext *context,
										   void *coordinate);

/* Opens the leader's table version in a worker. */
extern void lakeInitializeWorkerForeignScan(ForeignScanState *node,
											shm_toc *toc,
											void *coordinate);

/* Adds a worker's counters to the shared totals. */
extern void lakeShutdownForeignScan(ForeignScanState *node);

#endif							/* LAKE_PARALLEL_H */

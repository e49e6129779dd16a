/*
 * A scan by several processes: what leader and workers share.
 */
#ifndef LAKE_PARALLEL_H
#define LAKE_PARALLEL_H

#include "access/parallel.h"

#include "pg/executor/scan/scan_state.h"

/* in shared memory */
typedef struct ParallelScan ParallelScan;

/* the next unit that no process has taken; false when there is none */
extern bool parallel_next_split(LakeScan *scan, ScanSplit *unit);

extern Size lakeEstimateDSMForeignScan(ForeignScanState *node,
									   ParallelContext *context);
extern void lakeInitializeDSMForeignScan(ForeignScanState *node,
										 ParallelContext *context,
										 void *coordinate);
extern void lakeReInitializeDSMForeignScan(ForeignScanState *node,
										   ParallelContext *context,
										   void *coordinate);
extern void lakeInitializeWorkerForeignScan(ForeignScanState *node,
											shm_toc *toc,
											void *coordinate);
extern void lakeShutdownForeignScan(ForeignScanState *node);

#endif							/* LAKE_PARALLEL_H */

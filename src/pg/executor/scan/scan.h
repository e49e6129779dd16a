/*
 * Executor callbacks: tasks to batches to Datums to slots.
 */
#ifndef LAKE_SCAN_H
#define LAKE_SCAN_H

#include "data/read/task_reader.h"
#include "pg/executor/scan/scan_state.h"

extern void lakeBeginForeignScan(ForeignScanState *node, int eflags);
extern TupleTableSlot *lakeIterateForeignScan(ForeignScanState *node);
extern bool lakeRecheckForeignScan(ForeignScanState *node,
								   TupleTableSlot *slot);
extern void lakeReScanForeignScan(ForeignScanState *node);
extern void lakeEndForeignScan(ForeignScanState *node);

/* what the readers counted so far */
extern TaskReaderCounters scan_counters(const LakeScan *scan);
extern void scan_add_counters(TaskReaderCounters *sum,
							  const TaskReaderCounters *add);

/* of data files and what belongs to them */
extern uint64 scan_bytes_read(const LakeScan *scan);

/* metadata files, manifest lists and manifests that the cache made unnecessary */
extern uint64 scan_cache_hits(const LakeScan *scan);

#endif							/* LAKE_SCAN_H */

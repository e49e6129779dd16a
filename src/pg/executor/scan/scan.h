/*
 * Executor callbacks: tasks to batches to Datums to slots.
 */
#ifndef LAKE_SCAN_H
#define LAKE_SCAN_H

#include "nodes/execnodes.h"

extern void lakeBeginForeignScan(ForeignScanState *node, int eflags);
extern TupleTableSlot *lakeIterateForeignScan(ForeignScanState *node);
extern bool lakeRecheckForeignScan(ForeignScanState *node,
								   TupleTableSlot *slot);
extern void lakeReScanForeignScan(ForeignScanState *node);
extern void lakeEndForeignScan(ForeignScanState *node);

#endif							/* LAKE_SCAN_H */

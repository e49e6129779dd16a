/*
 * FDW callbacks that execute a scan.  See "FDW Routines for Scanning Foreign
 * Tables" in the PostgreSQL documentation.
 */
#ifndef LAKE_SCAN_H
#define LAKE_SCAN_H

#include "nodes/execnodes.h"

#include "pg/executor/scan/scan_state.h"

/* The number of calls of lakeBeginForeignScan() in this process */
extern uint64 scans_begun;

/*
 * Creates the LakeScan, and opens the table if its version is known.  Except
 * under plain EXPLAIN, files are not planned until the first row is fetched.
 */
extern void lakeBeginForeignScan(ForeignScanState *node, int eflags);

/* Returns the next row, valid until the next call, or an empty slot. */
extern TupleTableSlot *lakeIterateForeignScan(ForeignScanState *node);

/* Accepts any row for EvalPlanQual; the executor rechecks the quals. */
extern bool lakeRecheckForeignScan(ForeignScanState *node,
								   TupleTableSlot *slot);

/* Restarts the scan, keeping its file list unless parameters have changed. */
extern void lakeReScanForeignScan(ForeignScanState *node);

/* Releases the scan's memory and open files. */
extern void lakeEndForeignScan(ForeignScanState *node);

/* Can the scan be read with the following functions instead of by rows? */
extern bool scan_has_batches(const LakeScan *scan);

/*
 * Advances to the reader's next batch and returns its number of selected rows,
 * or 0 at the end.  If in_task is false, the rows were counted from metadata and
 * have no columns.  Quals that are not pushed down have not been applied.
 */
extern uint64 scan_next_batch(LakeScan *scan);

/*
 * Does the selected row with this index satisfy the quals that are not pushed
 * down?  Indexes must ascend, from a call that has is_first set.
 */
extern bool scan_test_row(LakeScan *scan, uint64 index, bool is_first);

/* Stores the ctids of count rows of the reader's batch.  Requires wants_tid. */
extern void scan_get_tids(const LakeScan *scan, const uint32 *rows, uint32 count, ItemPointer tids);

#endif							/* LAKE_SCAN_H */

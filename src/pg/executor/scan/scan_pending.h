/*
 * Including the current transaction's pending changes in a scan.
 */
#ifndef LAKE_SCAN_PENDING_H
#define LAKE_SCAN_PENDING_H

#include "executor/execdesc.h"
#include "pg/executor/scan/scan_state.h"
#include "pg/relation/relation.h"

typedef struct PendingScan PendingScan;

/*
 * Sets scan->binding.pending, allocated in the current memory context, after the
 * files have been planned.  It is NULL if the scan sees no pending changes
 * and is not for an UPDATE or DELETE.  May raise a serialization failure.
 */
extern void pending_scan_bind(LakeScan *scan);

/*
 * Completes the rows of a running UPDATE when a scan nested in it starts.
 * This cannot wait for the first row, which a cursor may fetch in a
 * subtransaction that is then rolled back.
 */
extern void pending_scan_prepare(const LakeRelation *relation);

/*
 * Raises an error if changes that the scan sees have been rolled back.  Only
 * the suspended query of a volatile set-returning function can outlive them.
 */
extern void pending_scan_check(const LakeScan *scan);

/* Restarts the iteration over pending files and rows. */
extern void pending_scan_rewind(PendingScan *pending);

/* Gets the next split of pending inserts. Returns false at the end. */
extern bool pending_scan_next_split(LakeScan *scan, ScanSplit *split);

/*
 * Attaches the pending deletes to a split, and assigns row numbers if they
 * are needed.  Must be called for planned as well as pending splits.
 */
extern void pending_scan_begin_split(LakeScan *scan, ScanSplit *split);

/* Starts scan->binding.reader on a split of buffered rows. */
extern void pending_scan_begin_rows(LakeScan *scan, const ScanSplit *split);

/* Returns the row number of position 0 in the last split that was begun. */
extern uint64 pending_scan_first_row(const LakeScan *scan);

/*
 * Disables the parallel workers of a query that is about to start, if the
 * transaction has changed a lake table.  Workers cannot see pending changes.
 */
extern void pending_scan_disable_workers(QueryDesc *query, bool always);

#endif							/* LAKE_SCAN_PENDING_H */

/*
 * Scans of tables that their own transaction has changed.
 */
#ifndef LAKE_SCAN_PENDING_H
#define LAKE_SCAN_PENDING_H

#include "pg/executor/scan/scan_state.h"
#include "pg/relation/relation.h"

typedef struct PendingScan PendingScan;

/*
 * Finds what the scan sees of its own transaction's changes, when its files have
 * been planned, in the current memory context.
 */
extern void pending_scan_bind(LakeScan *scan);

/*
 * Completes the rows of a running UPDATE when a scan nested in it starts.  This
 * cannot wait for the first row, which a cursor may fetch in a subtransaction
 * that is then rolled back.
 */
extern void pending_scan_prepare(const LakeRelation *relation);

/*
 * Raises 24000 if changes that the scan sees have been rolled back.  Only the
 * suspended query of a volatile set-returning function can outlive them.
 */
extern void pending_scan_check(const LakeScan *scan);

/* from the start again */
extern void pending_scan_rewind(PendingScan *pending);

/* the next unit of added rows, after those of the plan; false at the end */
extern bool pending_scan_next_split(LakeScan *scan, ScanSplit *unit);

/* before any unit is begun: what else of it is deleted, and its rows' numbers */
extern void pending_scan_begin_split(LakeScan *scan, ScanSplit *unit);

/* begins to read a unit of rows in memory */
extern void pending_scan_begin_rows(LakeScan *scan, const ScanSplit *unit);

/* sets the ctid of the row at a position of the current unit */
extern void pending_scan_set_tid(const LakeScan *scan, uint64 position,
								 TupleTableSlot *slot);

/*
 * Lets no statement start parallel workers in a transaction that has changed
 * lake tables, since they know nothing of that.
 */
extern void pending_scan_init(void);

#endif							/* LAKE_SCAN_PENDING_H */

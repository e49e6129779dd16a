/*
 * Opening the version of its table that a scan reads, and taking the statement's row locks.
 */
#ifndef LAKE_SCAN_OPEN_H
#define LAKE_SCAN_OPEN_H

#include "pg/executor/scan/scan_state.h"
#include "table/format.h"

/*
 * Initializes the selector, and opens the table unless the version depends on
 * executor parameters or comes from a parallel leader, or the table is
 * unavailable and might not be needed.  Checks EXECUTE privilege on lake.at or
 * lake.changes.  Must be called in scan->context.
 */
extern void scan_begin_relation(LakeScan *scan);

/*
 * Takes any row locks of an UPDATE, DELETE, MERGE or locking clause whose table is open, and
 * sets startup.locked_rows.  Returns true if the transaction did not have them all.
 */
extern bool scan_lock_rows(LakeScan *scan);

/*
 * Begins the scan's write, after scan_lock_rows().  If may_be_stale is set, raises 40001 if a
 * row that the statement needs has changed since its snapshot.
 */
extern void scan_finish_startup(LakeScan *scan, bool may_be_stale);

/*
 * Calls function(scan) ahead of the scan's first row; see outage_try().  After a
 * failure, closes the table and returns false.
 */
extern bool scan_try(LakeScan *scan, void (*function) (void *arg));

/* Returns the OID of the foreign table. */
extern Oid	scan_relid(const LakeScan *scan);

/* Ensures that the table is open at the selector's current value. */
extern void scan_open(LakeScan *scan);

/*
 * Gets the selector's current value.  The table must be open.  A ref name may
 * be in per-tuple memory.
 */
extern void scan_selector(LakeScan *scan, LakeSelector *selector);

/* Frees the predicate, columns, files, reader and cache, but keeps counters. */
extern void scan_unbind(LakeScan *scan);

#endif							/* LAKE_SCAN_OPEN_H */

/*
 * Recording deleted rows in a table's log.
 */
#ifndef LAKE_PENDING_DELETES_H
#define LAKE_PENDING_DELETES_H

#include "pg/pending/pending_table.h"
#include "table/task.h"

/*
 * Deletes a row.  Returns false, and does nothing, if this transaction has
 * already deleted it.
 */
extern bool pending_delete_row(PendingTable *table, RowNumber number);

/*
 * Deletes all rows of a file whose row count is known.  Returns the number
 * that this transaction had not already deleted.
 */
extern uint64 pending_delete_file(PendingTable *table, const ScanTask *task);

/*
 * Deletes a set of rows from a committed file, using one bit of memory per row.
 * Scans cannot see the result correctly, so the current command must end the log.
 */
extern void pending_delete_positions(PendingTable *table, const ScanTask *task,
									 const LakeBitmap *positions);

/*
 * Undoes a delete that the caller has just removed from the end of the log.
 */
extern void pending_undelete(PendingTable *table, RowNumber number);

/*
 * Deletes the copies of all deleted rows of some files, atomically.  forwards must
 * be ordered within each file, and last as long as the log.  Returns false and
 * does nothing if a copy is deleted already.
 */
extern bool pending_forward_rows(PendingTable *table, const RowForward *forwards, uint64 count);

#endif							/* LAKE_PENDING_DELETES_H */

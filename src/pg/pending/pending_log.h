/*
 * Appending operations to a table's log of pending changes.
 */
#ifndef LAKE_PENDING_LOG_H
#define LAKE_PENDING_LOG_H

#include "compute/predicate.h"
#include "pg/pending/pending_table.h"
#include "types/row_buffer.h"

/*
 * Returns the buffer to which the current command must append its next row.
 * Earlier commands' rows may be spilled to files first.
 */
extern RowBuffer *pending_next_row(PendingTable *table);

/*
 * Adds the buffer's count new rows to the log, and spills rows if necessary.  Call
 * this after each row_buffer_end_rows().  Throws if a row violates a constraint
 * of the lake table.
 */
extern void pending_rows_added(PendingTable *table, uint32 count);

/* Records a TRUNCATE, which hides all committed and earlier pending rows. */
extern void pending_truncate(PendingTable *table);

/*
 * Records the normalized filter of a DELETE, UPDATE or TRUNCATE for conflict
 * detection.  The filter is copied; NULL matches every row.  Returns the new
 * entry, which is valid until the next one is added.
 */
extern PendingRead *pending_add_read(PendingTable *table, PendingUse use,
									 const Predicate *filter);

/*
 * Records SELECT FOR UPDATE or SHARE.  The transaction fails if another one changes a row
 * that matches a normalized filter, which is copied, or anything at all if that is NULL
 * or the branch is not the log's.
 */
extern void pending_add_lock(PendingTable *table, const char *branch, const Predicate *rows);

/*
 * Makes the log a revert or a partition overwrite.  intent is copied, but its summary is borrowed.
 * The log must hold no unrelated changes, and the caller must end it with
 * pending_end_log() before anything else uses it.
 */
extern void pending_set_intent(PendingTable *table, const ChangeIntent *intent);

/* Records that the log may have updated rows.  A subtransaction's rollback keeps the record. */
extern void pending_note_update(PendingTable *table);

/* Has the log changed no rows, or only copied them?  See pending_mark_copies(). */
extern bool pending_only_copies(const PendingTable *table);

/*
 * Declares that the log's operations so far have only copied rows, as when they fill
 * a new column.  A revert can then follow the rows to their new files.
 */
extern void pending_mark_copies(PendingTable *table);

/*
 * Defers work, such as completing updated rows, until the next
 * pending_flush_rows(), which precedes any later command's use of the log.
 * fn(arg) is not called if the current subtransaction rolls back first.  It
 * is called again if it ran in a nested subtransaction that rolled back, so
 * arg must stay valid until it has run in the caller's own subtransaction.
 */
extern void pending_defer(PendingTable *table, void (*fn) (void *arg),
						  void *arg);

/*
 * Records that deferred work has allocated more memory, and runs all of that
 * work once it holds too much.  The limit is shared by all UPDATE clauses of a
 * MERGE, and by the UPDATEs in a WITH clause.
 */
extern void pending_account_deferred(PendingTable *table, Size bytes);

/*
 * Prepares the log for an operation of the current command and
 * subtransaction.  Call this before changing the log.  Throws 55006 if the
 * log is sealed.
 */
extern void pending_begin_operation(PendingTable *table);

/* Runs the outstanding callbacks registered with pending_defer(). */
extern void pending_flush_rows(PendingTable *table);

/*
 * Completes the writes of commands before curcid and returns their changes,
 * or NULL if there are none.  The view lives as long as the current memory
 * context.
 */
extern const PendingView *pending_view(PendingTable *table, CommandId curcid);

#endif							/* LAKE_PENDING_LOG_H */

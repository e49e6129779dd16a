/*
 * Appending operations to a table's log of pending changes.
 */
#ifndef LAKE_PENDING_LOG_H
#define LAKE_PENDING_LOG_H

#include "compute/predicate.h"
#include "pg/pending/pending_table.h"
#include "types/row_buffer.h"

/*
 * Returns pending_rows(), to append the current command's next row to; call pending_row_added
 * once for each row_buffer_end_row.  It may spill to files when it ends a row.
 */
extern RowBuffer *pending_next_row(PendingTable *table);

extern void pending_row_added(PendingTable *table);

/* deletes every row of the table, whoever adds it before the commit */
extern void pending_truncate(PendingTable *table);

/*
 * What statements have looked for, for conflicts: the (normalised) filter of a
 * DELETE, UPDATE or TRUNCATE, copied; NULL: any row.
 */
extern void pending_add_read(PendingTable *table, PendingUse use,
							 const Predicate *filter);

/*
 * Something that must be done before later commands look at the table, such as
 * updated rows that wait for the columns which they keep.  fn is called with
 * arg before the next view and before the commit; never if the subtransaction
 * rolls back.  It is called again when a subtransaction that called it has
 * rolled back: what arg leads to must stay valid until pending_flush_rows has run
 * in the caller's own subtransaction.
 */
extern void pending_defer(PendingTable *table, void (*fn) (void *arg),
						  void *arg);

/* adds to the log as an operation of the current command */
extern void pending_note(PendingTable *table);

/* runs what has been deferred */
extern void pending_flush_rows(PendingTable *table);

/*
 * Completes the writes of commands before curcid and returns their changes, or
 * NULL if there are none.  The view lives as long as the current memory context.
 */
extern const PendingView *pending_view(PendingTable *table, CommandId curcid);

#endif							/* LAKE_PENDING_LOG_H */

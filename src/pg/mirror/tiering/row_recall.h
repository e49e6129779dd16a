/*
 * Moving single cold rows of a transparent table back to its heap, for a running statement.
 */
#ifndef LAKE_ROW_RECALL_H
#define LAKE_ROW_RECALL_H

#include "nodes/lockoptions.h"

#include "pg/mirror/tiering/write_statement.h"

typedef struct RowRecall RowRecall;

/*
 * Begins to recall rows that were read from the lake under a snapshot, which must stay registered.
 * Keeps all rows of the table from being evicted until the statement ends.  The policy applies to
 * rows that another transaction has recalled.  The result is in the current memory context.
 */
extern RowRecall *row_recall_begin(WriteStatement *statement, const Mirror *mirror,
								   Snapshot snapshot, LockWaitPolicy policy);

/*
 * Says that the statement cannot get a new snapshot.  In READ COMMITTED, another transaction's
 * recall then does not make this one outdated.
 */
extern void row_recall_keep_snapshot(RowRecall *recall);

/*
 * Recalls a row, which is a value of the source's row type, unless it is hot or is skipped.
 * Returns whether it has been inserted.  Raises 55P03 for LockWaitError, 54000 beyond
 * lakefdw.max_recalled_rows, and the errors of hot_table.h.
 */
extern bool row_recall_now(RowRecall *recall, Datum row);

/* Likewise, but leaves the insertion to row_recall_end(), which proceeds in the order of keys. */
extern void row_recall_later(RowRecall *recall, Datum row);

/* Has another transaction moved or changed one of the rows since the snapshot? */
extern bool row_recall_is_outdated(const RowRecall *recall);

/* Finishes the recall and frees it.  Returns false if it is outdated, and so incomplete. */
extern bool row_recall_end(RowRecall *recall);

/* Raises 40001 for a recall that was outdated. */
[[noreturn]] extern void row_recall_throw_outdated(void);

#endif							/* LAKE_ROW_RECALL_H */

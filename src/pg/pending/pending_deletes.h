/*
 * Deletes of rows by their numbers: a bit for each row of a file, or of those in
 * memory, and the log of them in order.
 */
#ifndef LAKE_PENDING_DELETES_H
#define LAKE_PENDING_DELETES_H

#include "pg/pending/pending_table.h"
#include "table/task.h"

/*
 * Deletes a row.  False: this transaction has deleted it before (the same
 * command reached it twice, say), and nothing is done.
 */
extern bool pending_delete_row(PendingTable *table, RowNumber number);

/*
 * Deletes all rows of a file whose number of rows is known; returns how many
 * were there still.
 */
extern uint64 pending_delete_file(PendingTable *table, const ScanTask *task);

/* takes back the log's last delete, which is not in it any more */
extern void pending_undelete(PendingTable *table, RowNumber number);

#endif							/* LAKE_PENDING_DELETES_H */

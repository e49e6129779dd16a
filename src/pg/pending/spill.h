/*
 * Spilling inserted rows to data files before commit, to stay within
 * lakefdw.write_memory.
 */
#ifndef LAKE_SPILL_H
#define LAKE_SPILL_H

#include "data/write/data_writer.h"
#include "pg/pending/pending_table.h"

/* Spills the current command's rows if the buffer has grown too large. */
extern void pending_spill(PendingTable *table);

/*
 * Inserts count selected rows without buffering them.  columns has one vector
 * per field of pending_row_schema().  The log must hold no rows of earlier
 * commands, and pending_add_read() must have been called for this one.
 */
extern void pending_write_vectors(PendingTable *table,
								  const LakeVector *const *columns,
								  const uint32 *selection, uint32 count);

/* Spills earlier commands' rows, if needed, before a new command begins. */
extern void pending_spill_previous(PendingTable *table);

/*
 * Finishes the open data writer, if any, and adds its files to the log as
 * part of the last command whose rows it received.
 */
extern void pending_end_writer(PendingTable *table);

/*
 * Moves all rows of the current command to finished files, if it has spilled any or they take at
 * least min_bytes.  pending_begin_operation() must have been called for it.
 */
extern void pending_spill_command(PendingTable *table, Size min_bytes);

/* At the end of a statement, finishes a writer that is sorting on disk. */
extern void pending_end_sort(PendingTable *table);

/* Discards the open data writer, if any, and its files. */
extern void pending_cancel_writer(PendingTable *table);

/*
 * Fills in the options for writing the log's files; they point into the log.
 */
extern void pending_writer_options(PendingTable *table, DataWriterOptions *options);

/*
 * Returns a unique, palloc'd prefix for the names of a group of files.
 * It identifies the transaction by its process ID and local transaction ID.  A real
 * transaction ID would hold back VACUUM for as long as the files are being written.
 */
extern char *pending_make_prefix(void);

#endif							/* LAKE_SPILL_H */

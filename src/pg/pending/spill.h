/*
 * Rows that leave memory before the commit: a command that adds more of them
 * than lakefdw.write_memory allows goes on in a file sink, and so do the rows of
 * many small ones.  The sink's files join the log when somebody wants to see the
 * rows, so that commands which only add share a file.
 */
#ifndef LAKE_SPILL_H
#define LAKE_SPILL_H

#include "data/write/data_writer.h"
#include "pg/pending/pending_table.h"

/* the running command's rows go to a sink when they take too much memory */
extern void pending_spill(PendingTable *table);

/* so do those of former commands, before another one begins */
extern void pending_spill_previous(PendingTable *table);

/* ends the sink: its files join the log, as of the command that added the rows */
extern void pending_end_writer(PendingTable *table);

/* throws when the sink is not whole: an outer level's in which something failed */
extern void pending_check_writer(const PendingTable *table);

/* the sink's files vanish */
extern void pending_cancel_writer(PendingTable *table);
extern void pending_writer_options(PendingTable *table, DataWriterOptions *options);

/* for names of files that belong together; in the current memory context */
extern char *pending_make_prefix(void);

#endif							/* LAKE_SPILL_H */

/*
 * Reading the rows that TRUNCATE or the removal of a partition has left to a version of the mirror.
 */
#ifndef LAKE_REMOVED_ROWS_H
#define LAKE_REMOVED_ROWS_H

#include "pg/mirror/undo/log_table.h"
#include "pg/mirror/undo/source_history.h"

/*
 * Like log_visit_entries(), for a history that has begun.  Also visits an ENTRY_VERSION_ROW for
 * each selected row of an ENTRY_VERSION.  Raises 42704 if the mirror no longer has that version.
 */
extern void source_history_visit(const SourceHistory *history, const EntryFilter *filter,
								 const LogVisitor *visitor);

/* Returns the number of the rows that an ENTRY_VERSION stands for, or -1 if that is unknown. */
extern int64 removed_rows_count(const SourceHistory *history, const LogEntry *event);

#endif							/* LAKE_REMOVED_ROWS_H */

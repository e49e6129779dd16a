/*
 * Logging what a change of one row has destroyed.
 */
#ifndef LAKE_ROW_LOGGER_H
#define LAKE_ROW_LOGGER_H

#include "executor/tuptable.h"

#include "pg/mirror/log/kept_history.h"
#include "pg/mirror/log/log_entry.h"

typedef struct RowLogger RowLogger;

/*
 * Returns a logger for rows whose descriptor has the names of the source's columns.  target is the
 * mirror, whose omitted columns are never logged.  The result is a single chunk of a context.
 */
extern RowLogger *row_logger_create(MemoryContext context, const KeptHistory *history, Oid target,
									TupleDesc desc);

/*
 * Logs an ENTRY_INSERT or ENTRY_OUTDATED, for which the row needs only its key, or an ENTRY_DELETE
 * or ENTRY_REMOVAL.  Like the next functions, this leaks memory in the current context.
 */
extern void row_logger_add(const RowLogger *logger, EntryKind kind, TupleTableSlot *row,
						   CommandId command);

/* Logs the key of a row that has come with a partition. */
extern void row_logger_attach(const RowLogger *logger, TupleTableSlot *row, Oid partition,
							  CommandId command);

/* Logs an update, unless it has changed nothing.  A new key makes a deletion and an insertion. */
extern void row_logger_update(const RowLogger *logger, TupleTableSlot *old, TupleTableSlot *new,
							  CommandId command);

#endif							/* LAKE_ROW_LOGGER_H */

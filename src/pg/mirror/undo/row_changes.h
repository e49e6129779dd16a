/*
 * lake.changes() for an ordinary table.
 */
#ifndef LAKE_ROW_CHANGES_H
#define LAKE_ROW_CHANGES_H

#include "fmgr.h"

#include "pg/mirror/undo/source_history.h"

/* Implements SourceHistoryHooks.list_changes. */
extern void row_changes_list(FunctionCallInfo fcinfo, Oid source);

/* Returns the time of a transaction.  Raises 42704 unless the table's history has it. */
extern TimestampTz row_changes_time_of(const SourceHistory *history, int64 xid);

#endif							/* LAKE_ROW_CHANGES_H */

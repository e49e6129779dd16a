/*
 * The entries that have not been moved to the lake yet, in lake_private.history_entries.
 */
#ifndef LAKE_HEAP_LOG_H
#define LAKE_HEAP_LOG_H

#include "utils/snapshot.h"

#include "pg/mirror/log/log_entry.h"

#define HEAP_LOG_TABLE "history_entries"

/* Appends an entry to a series of them.  Its time and xid are not stored there. */
extern void heap_log_append(LakeBuffer *entries, const LogEntry *entry);

/* Stores some entries of the current subtransaction, ahead of its transaction's record. */
extern void heap_log_write_chunk(Oid log, LakeBytes entries);

/* Stores the record of the current transaction, with its remaining entries. */
extern void heap_log_write_record(Oid log, TimestampTz time, const char *role, LakeBytes details,
								  bool has_chunks, LakeBytes entries);

/* The callbacks run in a short-lived memory context, and either can be NULL. */
typedef struct LogVisitor
{
	void		(*entry) (const LogEntry *entry, void *arg);
	void		(*summary) (const LogSummary *summary, void *arg);
	void	   *arg;
} LogVisitor;

/*
 * Visits, in no particular order, what the transactions after a time have logged, as far as an MVCC
 * snapshot sees it.  That includes the chunks of the current one, which has no summaries yet.
 */
extern void heap_log_visit(Oid log, Snapshot snapshot, TimestampTz after,
						   const LogVisitor *visitor);

/* Visits those of a series of entries of the current transaction that precede a command. */
extern void heap_log_visit_own(LakeBytes entries, CommandId before, const LogVisitor *visitor);

/* Deletes what a snapshot sees of a log.  The caller must exclude others that do so. */
extern void heap_log_clear(Oid log, Snapshot snapshot);

/* Does a snapshot see anything of a log? */
extern bool heap_log_has_rows(Oid log, Snapshot snapshot);

/* Returns the latest time of any record, whether or not it is committed. */
extern TimestampTz heap_log_latest_time(void);

#endif							/* LAKE_HEAP_LOG_H */

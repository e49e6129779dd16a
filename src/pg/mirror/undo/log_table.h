/*
 * Reading the entries of histories from both the heap and the lake.
 *
 * All of this uses the active snapshot, and needs no privilege.  The callbacks must only collect
 * what they get, since they can run as the log's owner, within a query.
 */
#ifndef LAKE_LOG_TABLE_H
#define LAKE_LOG_TABLE_H

#include "pg/mirror/log/heap_log.h"
#include "pg/mirror/log/kept_history.h"

/* Returns the signature of an entry in the lake; see entry_needs_signature(). */
extern int64 log_sign(const KeptHistory *history, const LogEntry *entry);

/* Selects entries of one table.  Zeros, apart from the times, select those of all rows. */
typedef struct EntryFilter
{
	TimestampTz after;			/* not before the start of the history */
	TimestampTz until;			/* DT_NOEND includes the current transaction */
	bool		selects_events; /* instead of the entries of rows */
	LakeBytes	first_key;		/* empty for no limit */
	LakeBytes	last_key;		/* likewise */
	int			key_count;		/* unless 0, only these keys are wanted */
	const LakeBytes *keys;		/* sorted */
} EntryFilter;

/* Does a filter select an entry? */
extern bool entry_filter_accepts(const EntryFilter *filter, const LogEntry *entry);

/* For qsort() and bsearch(): compares two LakeBytes. */
extern int	log_compare_keys(const void *a, const void *b);

/* Calls visitor->entry, in no particular order.  Raises XX001 for a forged entry. */
extern void log_visit_entries(const KeptHistory *history, const EntryFilter *filter,
							  const LogVisitor *visitor);

/* Selects committed transactions. */
typedef struct SummaryFilter
{
	TimestampTz after;
	TimestampTz until;
	const char *role;			/* NULL for any */
	int			xid_count;		/* unless 0, only these are wanted */
	const int64 *xids;			/* sorted */
} SummaryFilter;

/* For qsort() and bsearch(): compares two int64 values. */
extern int	log_compare_xids(const void *a, const void *b);

/*
 * Calls visitor->summary, in no particular order, for a list of KeptHistories that are running.
 * Omits what lies before history_start_at().
 */
extern void log_visit_summaries(const List *histories, const SummaryFilter *filter,
								const LogVisitor *visitor);

/* Returns the start of a history under the active snapshot, by history_start_at(). */
extern HistoryStart log_find_start(const KeptHistory *history);

#endif							/* LAKE_LOG_TABLE_H */

/*
 * Which ordinary tables have a history, and how far that goes back.
 *
 * All results are in the current memory context.
 */
#ifndef LAKE_KEPT_HISTORY_H
#define LAKE_KEPT_HISTORY_H

#include "access/attnum.h"
#include "datatype/timestamp.h"
#include "nodes/pg_list.h"
#include "utils/snapshot.h"

/* Why a history cannot be read before some time.  These values are stored. */
typedef enum HistoryObstacle
{
	OBSTACLE_NONE = 0,
	OBSTACLE_START = 's',
	OBSTACLE_RESTORE = 'r',
	OBSTACLE_PERIOD = 'x',
	OBSTACLE_KEY = 'k',
	OBSTACLE_CONVERSION = 'c',
	OBSTACLE_OWNER = 'o',
	OBSTACLE_MIRROR_COLUMNS = 'm',
	OBSTACLE_REMOVAL = 't',
	OBSTACLE_ATTACH = 'j',
	OBSTACLE_PARENT = 'p',
	OBSTACLE_KEEP_LAKE = 'l',
	OBSTACLE_OTHER_ENGINE = 'e',
	OBSTACLE_UNTRACKED = 'u',
	OBSTACLE_LARGE_ROW = 'b',
	OBSTACLE_OMITTED_VALUE = 'v'
} HistoryObstacle;

/* Returns a sentence about what happened at the time of an obstacle. */
extern const char *obstacle_describe(HistoryObstacle obstacle);

/* The earliest time that can be read, and the reason for that */
typedef struct HistoryStart
{
	TimestampTz time;
	HistoryObstacle obstacle;
} HistoryStart;

/* Moves a start to a time, if that is later. */
static inline void
history_start_raise(HistoryStart *start, TimestampTz time, HistoryObstacle obstacle)
{
	if (time > start->time)
		*start = (HistoryStart) {time, obstacle};
}

/* A row of lake_private.histories.  Changing it requires a lock that excludes the writers. */
typedef struct KeptHistory
{
	Oid			source;
	Oid			log;			/* the lake table with its entries */
	Interval	period;
	HistoryStart start;			/* its time is DT_NOEND while it is paused */
	int			key_count;
	AttrNumber	key[INDEX_MAX_KEYS];
	uint8		secret[16];		/* signs its entries in the lake */
} KeptHistory;

/* Does nothing get logged, until the table is fit for a history again? */
static inline bool
history_is_paused(const KeptHistory *history)
{
	return history->start.time == DT_NOEND;
}

/* Returns the period in microseconds.  A month counts as 30 days. */
static inline int64
history_period_us(const KeptHistory *history)
{
	const Interval *period = &history->period;

	return ((int64) period->month * DAYS_PER_MONTH + period->day) * USECS_PER_DAY + period->time;
}

/* Returns the latest definition of a table's history, or NULL.  Takes no lock on the table. */
extern KeptHistory *kept_history_get(Oid source);

/* Returns the KeptHistories of a log, or of all logs for InvalidOid, ordered by source. */
extern List *kept_history_list(Oid log);

/* Store and remove a definition, and make the triggers of all sessions notice that. */
extern void kept_history_store(const KeptHistory *history);
extern void kept_history_remove(Oid source);

/*
 * A row of lake_private.history_progress.  Only the holder of the log's lock writes it, so no
 * command on the source has to wait for the lake.
 */
typedef struct HistoryProgress
{
	Oid			source;
	HistoryStart start;			/* by the entries that are in the lake */
	TimestampTz lost_at;		/* the time of the last ENTRY_LOSS there */
	TimestampTz moved_until;	/* that of the last entry there */
	TimestampTz expired_until;	/* no entry there is as old as this */
} HistoryProgress;

/* Returns the HistoryProgress rows of a log under a snapshot, or the latest for NULL. */
extern List *history_progress_list(Oid log, Snapshot snapshot);

/* Returns the member of such a list for a table, or else a new one. */
extern HistoryProgress *history_progress_find(const List *rows, Oid source);

/* Replaces all rows of a log.  Leaves those alone that have not changed. */
extern void history_progress_store(Oid log, const List *rows);

/* Returns the latest moved_until in the database. */
extern TimestampTz history_progress_latest(void);

/* Returns the start of a history at a time, as far as the obstacles have reached the lake. */
extern HistoryStart history_start_at(const KeptHistory *history, const HistoryProgress *progress,
									 TimestampTz now);

#endif							/* LAKE_KEPT_HISTORY_H */

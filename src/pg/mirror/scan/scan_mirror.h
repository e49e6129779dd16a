/*
 * The lake's half of a scan of a mirror.  queue_scan.h is the other half.
 */
#ifndef LAKE_SCAN_MIRROR_H
#define LAKE_SCAN_MIRROR_H

#include "pg/executor/scan/scan_state.h"
#include "pg/mirror/boundary.h"
#include "pg/mirror/mirror.h"

/* Why does a query read a mirror? */
typedef enum MirrorUse
{
	MIRROR_USE_NAMED,
	MIRROR_USE_INSTEAD,			/* of its source; see source_path.c */
	MIRROR_USE_OLD_ROWS,		/* of a transparent table */
	MIRROR_USE_ALL_ROWS			/* likewise */
} MirrorUse;

/* Which rows of the source complete those that a scan returns from the lake? */
typedef enum SourceRows
{
	SOURCE_NO_ROWS,				/* the queue is empty, or an old version is
								 * read */
	SOURCE_QUEUED_ROWS,
	SOURCE_ALL_ROWS				/* the scan returns at most the cold rows */
} SourceRows;

/* The cost of looking up a queued key in the source, as a multiple of cpu_tuple_cost */
#define QUEUED_KEY_COST 60

typedef struct ReplicaScan
{
	const Mirror *mirror;		/* NULL if an old version is read */
	MirrorUse	use;
	bool		omits_source;	/* does the caller tell hot rows from cold? */
	Relation	queue;			/* open if the mirror is read */
	bool		awaits_parameters;	/* may those exclude all old rows? */
	bool		is_decided;
	bool		has_long_queue; /* is scan_mirror_weigh_queue() due? */
	SourceRows	source_rows;
	int64		key_count;
	Boundary	boundary;
} ReplicaScan;

/*
 * Replaces scan_begin_relation() for a plan that has LAKE_PRIVATE_REPLICA.  Sets scan->replica, and
 * opens the lake table unless it is not needed.
 */
extern void scan_mirror_begin(LakeScan *scan);

/* Releases what scan_mirror_begin() has opened, if it has been called. */
extern void scan_mirror_end(LakeScan *scan);

/*
 * Decides how the rows are divided, unless that has been done, and returns the source's share.
 * May open the lake table, and move the scan to an older snapshot.  Decides nothing if the current
 * parameters exclude all old rows of a transparent table.
 */
extern SourceRows scan_mirror_decide(LakeScan *scan);

/*
 * Completes the decision for a long queue, before any row is read.  The source supplies all rows if
 * source_cost, its cost of doing so, is below that of looking up the queued keys.
 */
extern SourceRows scan_mirror_weigh_queue(LakeScan *scan, Cost source_cost);

/*
 * Does the scan return no rows, because its mirror's source supplies them all, or none is wanted?
 */
static inline bool
scan_is_bypassed(LakeScan *scan)
{
	if (scan->replica == NULL)
		return false;
	if (scan_mirror_decide(scan) == SOURCE_ALL_ROWS)
		return scan->restriction == NULL;
	if (!scan->replica->is_decided)
		return true;
	return scan->replica->use == MIRROR_USE_OLD_ROWS && scan->replica->queue == NULL;
}

/*
 * The number of scans so far whose source has supplied all of its rows.  A query that has one must
 * use no workers.
 */
extern uint64 scans_bypassed;

#endif							/* LAKE_SCAN_MIRROR_H */

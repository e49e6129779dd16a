/*
 * The requests to start workers for the WorkerTask, in shared memory.
 *
 * Without preloading, these functions do nothing.
 */
#ifndef LAKE_WORKER_SCHEDULE_H
#define LAKE_WORKER_SCHEDULE_H

#include "datatype/timestamp.h"

/* A request to start a worker.  There is at most one for each database, owner and kind. */
typedef struct WorkerVisit
{
	Oid			database;
	Oid			owner;			/* InvalidOid to find the owners */
	bool		is_slow;		/* is it for long or failing work? */
	TimestampTz due_at;
	Oid			culprit;		/* the table at which the last worker died */
	int			interval_ms;	/* set by the launcher, for the worker */
} WorkerVisit;

/* For shmem_request_hook and shmem_startup_hook */
extern void worker_schedule_request_memory(void);
extern void worker_schedule_attach_memory(void);

/* Adds a visit, and wakes the launcher.  An existing one is kept unless replaces is set. */
extern void worker_schedule_add(WorkerVisit visit, bool replaces);

/* Adds a visit to this database when the current transaction has committed. */
extern void worker_schedule_add_at_commit(void);

/*
 * Removes and returns the earliest visit that satisfies can_start(), if it is due.  Otherwise
 * the result has no database, and due_at says when to call again.  Only the launcher calls this.
 */
extern WorkerVisit worker_schedule_take(bool (*can_start) (const WorkerVisit *visit));

#endif							/* LAKE_WORKER_SCHEDULE_H */

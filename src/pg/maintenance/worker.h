/*
 * The maintenance worker, and what all background workers have in common.
 */
#ifndef LAKE_WORKER_H
#define LAKE_WORKER_H

/* Asks a worker to roll back its transaction, unless it is committing. */
#define WORKER_YIELD_SIGNAL SIGUSR2

/* Periodic work other than maintenance, which has its own workers; see worker_schedule.h */
typedef struct WorkerTask
{
	const char *name;			/* of its processes */
	const char *function;		/* their entry point; bgw_extra is a
								 * WorkerVisit */
	const int  *interval_ms;	/* a setting; 0 turns the task off */
	bool		(*is_needed) (void);	/* has this database any such work? */
} WorkerTask;

/* Set by launcher_init() */
extern const WorkerTask *worker_task;

/*
 * Connects a background worker to a database, and calls work() in a transaction, unless the
 * database is read-only or lacks this version of the extension.
 */
extern void worker_run(Oid database, void (*work) (void));

/* The maintenance worker's entry point.  The argument is the database's OID. */
extern PGDLLEXPORT void lakefdw_worker_main(Datum database);

#endif							/* LAKE_WORKER_H */

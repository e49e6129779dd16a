/*
 * What a pass over mirrors does for the histories of their sources.
 */
#ifndef LAKE_HISTORY_STEPS_H
#define LAKE_HISTORY_STEPS_H

/* The argument of the steps */
typedef struct HistoryStep
{
	Oid			target;			/* a mirror */
	Oid			log;
	bool		is_automatic;
	int			lock_timeout_ms;	/* replaces the step's, unless
									 * is_automatic */
} HistoryStep;

/* These need no lock, and can run between steps. */

/* Does a mirror ask for a history, and may this database write that? */
extern bool history_step_is_possible(Oid target);

/* Must its history begin again? */
extern bool history_step_must_restart(Oid target);

/* Returns the log that its history has entries in, or InvalidOid. */
extern Oid	history_step_log(Oid target);

/* Returns the size of all entries that are in the heap. */
extern int64 history_backlog_bytes(void);

/* Functions for maintenance_step(); the last one takes no argument. */
extern void history_step_restart(void *arg);
extern void history_step_move(void *arg);
extern void history_step_vacuum(void *arg);

#endif							/* LAKE_HISTORY_STEPS_H */

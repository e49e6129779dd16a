/*
 * Running one step of lake.sync_namespace() beside other transactions.
 */
#ifndef LAKE_SYNC_ATTEMPT_H
#define LAKE_SYNC_ATTEMPT_H

#include "pg/functions/manage/sync_plan.h"

/* A step, which runs in a subtransaction and in a memory context of its own */
typedef struct SyncAttempt
{
	NamespaceSync *sync;
	const char *name;			/* of the table, for the result */
	void		(*run) (struct SyncAttempt *attempt);
	void	   *subject;
	bool		is_altering;	/* may it use the credentials of another role? */
	bool		is_quiet;		/* should an error be left to the caller? */
	List	   *rows;			/* private to sync_attempt.c */
	List	   *locked;			/* likewise */
	const char *error;			/* the result, in the caller's context, or
								 * NULL */
	bool		is_busy;		/* was that error due to a lock? */
} SyncAttempt;

/*
 * Runs a step, and adds its rows to the result.  If it fails, adds a row with the action "skip"
 * instead, and returns false.  Rethrows an outage, bad credentials and the errors of the session.
 */
extern bool sync_attempt_run(SyncAttempt *attempt);

/* For a step: adds a row, which borrows the arguments until the step ends. */
extern void sync_attempt_report(SyncAttempt *attempt, const char *table, const char *action,
								const char *column, const char *detail);

/* For a step: locks a foreign table of the user and its children exclusively, or raises 55P03. */
extern void sync_attempt_lock(SyncAttempt *attempt, Oid relid);

/* For a step: raises 55P03. */
[[noreturn]] extern void sync_attempt_give_up(void);

#endif							/* LAKE_SYNC_ATTEMPT_H */

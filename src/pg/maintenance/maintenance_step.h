/*
 * Running one step of maintenance as a separate transaction.
 */
#ifndef LAKE_MAINTENANCE_STEP_H
#define LAKE_MAINTENANCE_STEP_H

/* The object as whose owner a step runs */
typedef struct StepObject
{
	Oid			owner;			/* as of the caller's privilege check */
	Oid			relid;			/* InvalidOid for a server */
	Oid			server;
} StepObject;

/*
 * These enclose a series of steps.  The first commits the current transaction, and switches to
 * a memory context that lasts until the second.
 */
extern void maintenance_begin(void);
extern void maintenance_end(void);

/* Commits the bookkeeping done between steps, which must not run SQL or any role's code. */
extern void maintenance_commit(void);

/*
 * Calls function(arg) as the object's owner, in a security-restricted operation at READ
 * COMMITTED, and commits.  Does nothing if the object is gone or has another owner.  The
 * function must lock the tables that it uses, and check that the current user still owns them.
 * Its memory context ends with the transaction.  Neither it nor the caller has a snapshot.
 *
 * patience multiplies the step's time limits, and is 0 for none.  Exceeding them
 * results in 08006 or 57014.
 *
 * Returns NULL, or the error of the function or the commit, in the current memory
 * context.  A user's cancel is rethrown, except in the worker.
 */
extern ErrorData *maintenance_step(StepObject object, int patience, void (*function) (void *arg),
								   void *arg);

/* Returns the time limit of a step whose patience is 1, in milliseconds. */
extern int	maintenance_step_limit(void);

/* Has the latest step reached its time limit, rather than been canceled by a user? */
extern bool maintenance_step_timed_out(void);

/*
 * Makes the running step fail with 55P03, unless it has sent a commit to an external catalog.  Can
 * be called from a signal handler.
 */
extern void maintenance_step_interrupt(void);

/* A step locks this subobject of its owner's role, which tells the launcher whom it serves. */
#define STEP_OWNER_SUBID 1

#endif							/* LAKE_MAINTENANCE_STEP_H */

/*
 * Running one step of maintenance as a separate transaction.
 */
#ifndef LAKE_MAINTENANCE_STEP_H
#define LAKE_MAINTENANCE_STEP_H

/*
 * Calls function(arg) as the role, in a security-restricted operation at READ
 * COMMITTED, and commits.  The function's memory context ends with the
 * transaction.  The caller must have a nonatomic SPI connection, and a
 * transaction without a snapshot; it has another such transaction afterward.
 * The function has no snapshot either.
 *
 * patience multiplies the step's time limits, and is 0 for none.  Exceeding them
 * results in 08006 or 57014.
 *
 * Returns NULL, or the error of the function or the commit, in the current memory
 * context.  A user's cancel is rethrown, except in the worker.
 */
extern ErrorData *maintenance_step(Oid role, int patience, void (*function) (void *arg),
								   void *arg);

/* Has the latest step reached its time limit, rather than been canceled by a user? */
extern bool maintenance_step_timed_out(void);

/* Like maintenance_step(), but as a superuser, and errors are rethrown. */
extern void maintenance_internal_step(void (*function) (void *arg), void *arg);

/*
 * Makes the running step fail with 55P03, unless it is committing.  Can be
 * called from a signal handler.
 */
extern void maintenance_step_interrupt(void);

#endif							/* LAKE_MAINTENANCE_STEP_H */

/*
 * Catching an error in a subtransaction.
 */
#ifndef LAKE_TRY_H
#define LAKE_TRY_H

/*
 * Calls function(arg) in a subtransaction and returns its error, or NULL.  The
 * function runs in the current memory context, where the error is allocated too.
 *
 * Errors that concern the session rather than the object are rethrown: a cancel,
 * a timeout, a deadlock, a serialization failure or a lack of resources.
 */
extern ErrorData *lake_try(void (*function) (void *arg), void *arg);

/* Like lake_try(), for code that can run during COMMIT. */
extern ErrorData *lake_try_in_commit(void (*function) (void *arg), void *arg);

/*
 * Like lake_try(), but the function fails with 08006 once it has waited for the
 * network for a total of max_wait_ms.  A negative value means no limit.
 */
extern ErrorData *lake_try_briefly(void (*function) (void *arg), void *arg, int max_wait_ms);

/* Like lake_try(), but returns every error.  The caller must honor a cancel. */
extern ErrorData *lake_try_all(void (*function) (void *arg), void *arg);

/* Like lake_try_all(), for code that can run during COMMIT. */
extern ErrorData *lake_try_all_in_commit(void (*function) (void *arg), void *arg);

/* Is this an error that lake_try() rethrows? */
extern bool error_concerns_session(const ErrorData *error);

/* Like lake_try_all(), but rolls the subtransaction back even after success. */
extern ErrorData *lake_try_and_undo(void (*function) (void *arg), void *arg);

/*
 * An AccessGuard (see table/catalog.h).  The message is in the current memory
 * context and the database's encoding.
 */
extern const char *lake_try_access(void (*function) (void *arg), void *arg);

/*
 * Calls function(arg) without a subtransaction, and returns false if it raises a data exception.
 * It must hold no resource other than memory by then.  Other errors are rethrown.
 */
extern bool lake_try_data(void (*function) (void *arg), void *arg);

/* Likewise, for the errors that catches() accepts. */
extern bool lake_try_in_place(void (*function) (void *arg), void *arg,
							  bool (*catches) (int sqlstate));

/* Returns an error's message and DETAIL as one string. */
extern const char *error_text(const ErrorData *error);

#endif							/* LAKE_TRY_H */

/*
 * Limits on the duration and the retries of a commit, for any kind of catalog.
 */
#ifndef LAKE_COMMIT_RETRY_H
#define LAKE_COMMIT_RETRY_H

#include "datatype/timestamp.h"

#include "table/changes.h"

typedef struct RetryLimit
{
	int64		value;
	bool		is_fixed;		/* is there no table property for it? */
} RetryLimit;

typedef struct CommitRetry
{
	RetryLimit	retries;		/* allowed after the first attempt */
	int64		failures;		/* attempts lost so far */
	TimestampTz deadline;
} CommitRetry;

/* Starts lakefdw.commit_timeout, which can cancel the commit in any phase. */
extern void commit_timer_start(void);

/*
 * Limits the wait for the outcome of a remote commit to two minutes, unless
 * lakefdw.commit_timeout is set.
 */
extern void commit_timer_begin_request(void);

/* Removes the limit of commit_timer_begin_request(), if it is active. */
extern void commit_timer_end_request(void);

/* If one of the timeouts caused this copied error, makes its text say so. */
extern void commit_timer_explain(ErrorData *error);

/* Stops all timeouts.  Must be called however the commit ends. */
extern void commit_timer_stop(void);

/*
 * Call in PG_CATCH, outside ErrorContext.  Rethrows the error; if one of the
 * timeouts caused it, the message says so instead of blaming a user request.
 */
[[noreturn]] extern void commit_timer_rethrow(void);

/*
 * Call before the first attempt.  Unless lakefdw.commit_timeout overrides it,
 * total_ms limits retries and lock waits from now on.  It never interrupts an
 * attempt that is making progress.
 */
extern void commit_retry_begin(CommitRetry *retry, RetryLimit retries, RetryLimit total_ms);

/*
 * Counts a lost attempt.  Returns NULL if another is allowed, else a static
 * sentence that says why not.
 */
extern const char *commit_retry_lost(CommitRetry *retry);

/*
 * Sleeps before the next attempt, for use when competitors cannot be locked
 * out.  The delay starts at the policy's minimum and doubles up to its
 * maximum, plus up to 10% of jitter, but ends at the deadline.  The sleep can
 * be canceled.
 */
extern void commit_retry_back_off(const CommitRetry *retry,
								  const RetryPolicy *policy);

#endif							/* LAKE_COMMIT_RETRY_H */

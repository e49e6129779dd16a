/*
 * HTTP requests with retries, for object stores and remote catalogs.
 *
 * A process has one libcurl multi handle, so all its requests share one
 * connection pool, and all of them make progress while it waits for any one.
 * Callbacks run, and errors are thrown, only within http_start() or
 * http_wait() of the request they belong to.  A failed prefetch therefore
 * cannot abort an unrelated statement.  Requests with a HedgeClass are also duplicated
 * and retried during the waits of others, with the credentials that they already have.
 *
 * Redirects are never followed, because they could take credentials to
 * another host.  Messages never contain headers or query strings.
 */
#ifndef LAKE_HTTP_H
#define LAKE_HTTP_H

#include "base/property_map.h"
#include "io/backend.h"
#include "io/http/http_error.h"
#include "io/http/http_message.h"

typedef struct HttpCall HttpCall;

/*
 * Starts a request.  The structs are copied, but what they point to must stay
 * valid until http_wait() returns or throws, or until arena is reset, which
 * cancels the request.  Since an error can prevent the wait, buffers should
 * belong to arena or an ancestor.  Requests beyond the connection limit are
 * queued.  Throws INVALID for a malformed method, URL or header.
 */
extern HttpCall *http_start(LakeArena *arena, const HttpOptions *options,
							const HttpRequest *request);

/*
 * Waits for the final response, retrying as necessary, and returns it in the
 * call's arena.  The wait is interruptible.  Error statuses and transport
 * failures are returned; a body longer than max_body is a transport failure
 * that is not retried.
 */
extern const HttpResponse *http_wait(HttpCall *call);

/*
 * Waits up to *allowance_us for the current attempt, and subtracts the time taken.  Returns
 * false if the attempt is still in progress.
 */
extern bool http_wait_briefly(HttpCall *call, int64_t *allowance_us);

/*
 * Has the current attempt been sent in full?  If so, canceling the call may not
 * keep the server from executing it.
 */
extern bool http_is_sent(const HttpCall *call);

/* Waits for the current attempt of a call whose response is not needed. */
extern void http_wait_attempt(HttpCall *call);

/*
 * While http_responder is set, http_start() offers it each request that has an
 * identity.  It returns true after filling *response in arena, or false to have the
 * request sent.  See http_lookahead.c.
 */
typedef bool (*HttpResponder) (LakeArena *arena, const HttpOptions *options,
							   const HttpRequest *request, HttpResponse *response);
extern HttpResponder http_responder;

/* Calls http_start() and http_wait(). */
extern const HttpResponse *http_perform(LakeArena *arena,
										const HttpOptions *options,
										const HttpRequest *request);

/*
 * Advances all started requests without blocking or throwing.  Call it now and
 * then during long computations to keep prefetches and uploads moving.
 */
extern void http_poll(void);

/*
 * Runs fn, which may make requests and throw, for a caller that must not throw;
 * see lake_run_guarded().  Returns false and fills *error if fn throws.
 *
 * Interrupts are not processed.  Instead, requests return HTTP_ABANDONED once a
 * cancel is pending or timeout_ms (0 for no limit) has passed.  That includes
 * requests made by callbacks, such as those that refresh credentials.
 */
extern bool http_run_guarded(LakeGuardedFn fn, void *arg, int timeout_ms,
							 StoreError *error);

/*
 * Like http_run_guarded() with a short timeout, for best-effort work during
 * transaction abort or arena cleanup.  error may be NULL.  Counters are not
 * updated, since they may have been freed.  If a service is unavailable, the
 * cleanups that immediately follow are skipped, so that an abort does not wait
 * once for each file.
 */
extern bool http_run_cleanup(LakeGuardedFn fn, void *arg, StoreError *error);

/* The timeout of http_run_cleanup(), which must be positive. */
extern int	http_cleanup_timeout_ms;

/* The microseconds for which this process has waited for responses and between attempts */
extern uint64_t http_total_wait_us;

/* Reports a query cancel, which may have occurred outside a wait. */
extern void http_note_cancel(void);

/* Was there a query cancel, with no requests but cleanups since then? */
extern bool http_was_canceled(void);

/*
 * Like http_run_cleanup(), for work that matters less than a prompt response to
 * a query cancel.  While http_was_canceled(), all calls together get 60 ms.
 */
extern bool http_run_discard(LakeGuardedFn fn, void *arg);

/*
 * Reads http.ca-file, http.proxy, http.connect-timeout-ms,
 * http.stall-timeout-ms, http.deadline-ms, http.max-attempts and
 * http.backoff-ms.  Strings are copied into arena.  Throws INVALID for a bad
 * number.  These properties must never be accepted from a remote service.
 */
extern HttpOptions http_options_from_properties(LakeArena *arena,
												const Properties *properties,
												IoCounters *counters);

#endif							/* LAKE_HTTP_H */

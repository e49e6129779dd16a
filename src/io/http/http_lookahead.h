/*
 * Overlapping the requests of independent tasks that each wait for every response.
 */
#ifndef LAKE_HTTP_LOOKAHEAD_H
#define LAKE_HTTP_LOOKAHEAD_H

#include "io/io_counters.h"

/*
 * Until http_lookahead_end(), responses are kept in arena, and their requests are counted
 * in counters.  A nested call hides the responses of the outer one.
 */
extern void http_lookahead_begin(LakeArena *arena, IoCounters *counters);

/*
 * Begins rehearsing.
 *
 * During a rehearsal, a request with an identity (see HttpRequest) gets the response
 * that is kept for it.  If there is none yet, the request is sent in the background,
 * and fails at once as if the service were unreachable.
 */
extern void http_lookahead_rehearse(void);

/*
 * Waits for the requests that were sent since the last call, and returns false if
 * there were none.  The wait is interruptible.
 */
extern bool http_lookahead_wait(void);

/* Marks the requests of this round so far as required, and returns false if there are none. */
extern bool http_lookahead_require(void);

/*
 * Waits for the required requests, and adds half of that time to *grace_us, which it then spends
 * on the others.  Those that are late continue, and join the next round that asks for them.
 */
extern void http_lookahead_wait_required(int64_t *grace_us);

/* Stops rehearsing.  Each kept response now answers one request, and others are sent. */
extern void http_lookahead_perform(void);

/* Stops using the kept responses.  This must be called even after an error. */
extern void http_lookahead_end(void);

#endif							/* LAKE_HTTP_LOOKAHEAD_H */

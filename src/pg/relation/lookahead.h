/*
 * Opening several remote tables with overlapping requests.
 */
#ifndef LAKE_LOOKAHEAD_H
#define LAKE_LOOKAHEAD_H

#include "nodes/pg_list.h"

#include "io/io_counters.h"

/* How many tables are rehearsed at a time */
#define LOOKAHEAD_TABLES 32

/*
 * Calls perform() for each of tasks, in order and in the current memory context.
 * Beforehand, rehearse() is called for each of them several times, to send their
 * requests together; see io/http/http_lookahead.c.  It must have no effect except on
 * caches.  Its memory is freed, and its errors are ignored as by lake_try().  It
 * is NULL if the tasks are local, and perform is NULL if the caches are all that matters.
 *
 * The rehearsals of a batch end once they have waited for max_wait_ms, unless that is negative.
 * Their requests are counted in counters.
 */
extern void lookahead_run(List *tasks, void (*rehearse) (void *task), void (*perform) (void *task),
						  int max_wait_ms, IoCounters *counters);

/*
 * The parts of lookahead_run(), for a caller that finds its tasks as it goes.  The first calls
 * perform(arg), which may call the second.  Responses are kept until perform() returns, so it
 * must not rely on seeing changes that happen after it began.
 */
extern void lookahead_scope(void (*perform) (void *arg), void *arg);
extern void lookahead_rehearse(List *tasks, void (*rehearse) (void *task), int max_wait_ms,
							   IoCounters *counters);

/*
 * Like lookahead_rehearse(), if only the first task is known to be needed.  The others advance
 * while it waits, and delay it only briefly.  Returns a new list of those that have not succeeded.
 * The caller must limit the wait, as with lake_try_briefly().
 */
extern List *lookahead_rehearse_first(List *tasks, void (*rehearse) (void *task),
									  IoCounters *counters);

/* Is a task being rehearsed? */
extern bool lookahead_is_rehearsing(void);

#endif							/* LAKE_LOOKAHEAD_H */

/*
 * Tolerating an outage of a lake table that a statement may never read.
 */
#ifndef LAKE_OUTAGE_H
#define LAKE_OUTAGE_H

/* How likely is a statement to read a table that it names? */
typedef enum TableNeed
{
	NEED_CERTAIN,				/* in the FROM list of the statement itself */
	NEED_PROBABLE,				/* in a subquery, which may never be run */
	NEED_POSSIBLE				/* a partition, or another member of an Append */
} TableNeed;

/*
 * Calls function(arg), which reads metadata of a lake table of the server, in the
 * current memory context.  Returns true if it succeeded.
 *
 * Unless need is NEED_CERTAIN, returns false instead of raising an error that
 * concerns the table (see lake_try).  It also returns false without calling the
 * function if the server was recently unreachable and, for NEED_POSSIBLE, once
 * the server has kept us waiting for two seconds.  The table may thus be readable
 * after all, and a caller that turns out to need it must try again.  In parallel
 * mode, NEED_POSSIBLE always returns false, and errors are never caught.
 */
extern bool outage_try(Oid server, TableNeed need, void (*function) (void *arg), void *arg);

/* Returns how long outage_try() waits for a table with NEED_POSSIBLE, in milliseconds. */
extern int	outage_max_wait_ms(void);

#endif							/* LAKE_OUTAGE_H */

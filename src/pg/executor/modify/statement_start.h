/*
 * Starting the executor under a snapshot that follows the statement's locks.
 */
#ifndef LAKE_STATEMENT_START_H
#define LAKE_STATEMENT_START_H

#include "executor/executor.h"

/* Prepares the rows of a query that has started.  Returns false if it needs a new snapshot. */
typedef bool (*PrepareRows) (QueryDesc *query);

/*
 * Takes a query's table and row locks, and starts it by calling "start" and "prepare", possibly
 * several times.
 * May replace query->snapshot.  Raises the errors of a lock wait, and 40001.
 */
extern void statement_start(QueryDesc *query, int eflags, ExecutorStart_hook_type start,
							PrepareRows prepare);

/* May a PrepareRows function return false for this query, without causing 40001? */
extern bool statement_can_restart(const QueryDesc *query);

/* Has any transaction ended since the query's snapshot? */
extern bool statement_is_outdated(const QueryDesc *query);

/*
 * Makes query->snapshot the active one, which STABLE functions use, if statement_start() may have
 * replaced it.  Returns true if the caller must pop it.
 */
extern bool statement_push_snapshot(const QueryDesc *query);

#endif							/* LAKE_STATEMENT_START_H */

/*
 * Moving the entries of a log from the heap to the lake, and deleting the expired ones there.
 */
#ifndef LAKE_LOG_MOVE_H
#define LAKE_LOG_MOVE_H

/*
 * Has log_move() anything to do?  Needs no snapshot and no lock, and does not open the lake table.
 * If is_automatic is set, expired entries may accumulate for a while.
 */
extern bool log_move_is_due(Oid log, bool is_automatic);

/*
 * Does that work in the current transaction, which must be in READ COMMITTED.  Does nothing unless
 * the log exists and belongs to the current user.
 */
extern void log_move(Oid log, bool is_automatic);

#endif							/* LAKE_LOG_MOVE_H */

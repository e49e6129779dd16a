/*
 * Committing and rolling back the pending changes of a subtransaction.
 */
#ifndef LAKE_SAVEPOINT_H
#define LAKE_SAVEPOINT_H

/*
 * Passes the changes of the subtransaction at nest_level to its parent, or
 * discards them and their files if it aborted.
 */
extern void pending_end_subtransaction(bool is_commit, int nest_level);

#endif							/* LAKE_SAVEPOINT_H */

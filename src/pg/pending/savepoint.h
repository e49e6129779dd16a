/*
 * Committing and rolling back the pending changes of a subtransaction.
 */
#ifndef LAKE_SAVEPOINT_H
#define LAKE_SAVEPOINT_H

/* a subtransaction at that nest level is over */
extern void pending_end_subtransaction(bool is_commit, int nest_level);

#endif							/* LAKE_SAVEPOINT_H */

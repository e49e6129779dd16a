/*
 * A maintenance pass over the database, for the background worker.
 */
#ifndef LAKE_MAINTAIN_H
#define LAKE_MAINTAIN_H

/*
 * Maintains the tables and servers that are due.  Commits the current
 * transaction, which must have no active snapshot, and returns in another one.
 */
extern void maintain_automatically(void);

#endif							/* LAKE_MAINTAIN_H */

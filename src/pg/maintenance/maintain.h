/*
 * Maintenance on behalf of the background worker and of VACUUM.
 */
#ifndef LAKE_MAINTAIN_H
#define LAKE_MAINTAIN_H

/*
 * Maintains the tables and servers that are due.  Commits the current
 * transaction, which must have no active snapshot, and returns in another one.
 */
extern void maintain_automatically(void);

/*
 * Does what lake.maintain(relid) does.  For a user who could not call that, does only what the
 * worker would.  Commits the current transaction, and returns in another one.
 */
extern void maintain_for_vacuum(Oid relid);

#endif							/* LAKE_MAINTAIN_H */

/*
 * Refreshing a mirror for a command that gives its lake snapshot a name.
 */
#ifndef LAKE_CATCH_UP_H
#define LAKE_CATCH_UP_H

/* These implement lock_refresh and refresh of ReplicaWriteHooks. */
extern bool catch_up_lock(Oid relid);
extern void catch_up(Oid relid, bool needs_all_rows);

#endif							/* LAKE_CATCH_UP_H */

/*
 * Continuing a mirror whose lake table lake.recover_table() has moved to a later version.
 */
#ifndef LAKE_RECOVERED_MIRROR_H
#define LAKE_RECOVERED_MIRROR_H

/*
 * Adapts the state of a mirror to its lake table.  Does nothing for any other foreign table.  The
 * caller must own it, and have locked it exclusively.
 */
extern void recovered_mirror_resume(Oid relid);

#endif							/* LAKE_RECOVERED_MIRROR_H */

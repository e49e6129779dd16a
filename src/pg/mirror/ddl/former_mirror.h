/*
 * Keeping the mirror of a dropped table from obstructing the rest of a migration.
 */
#ifndef LAKE_FORMER_MIRROR_H
#define LAKE_FORMER_MIRROR_H

/* Marks a locked mirror whose source is being dropped together with every one of its rows. */
extern void former_mirror_mark(Oid target);

#endif							/* LAKE_FORMER_MIRROR_H */

/*
 * Mirrors as the wrapper sees them.
 */
#ifndef LAKE_MIRROR_HOOKS_H
#define LAKE_MIRROR_HOOKS_H

/* Sets replica_table and replica_write. */
extern void mirror_hooks_install(void);

#endif							/* LAKE_MIRROR_HOOKS_H */

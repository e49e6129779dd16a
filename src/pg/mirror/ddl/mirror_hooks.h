/*
 * Mirrors as the wrapper sees them.
 */
#ifndef LAKE_MIRROR_HOOKS_H
#define LAKE_MIRROR_HOOKS_H

#include "table/catalog.h"

/*
 * Called before a relation or one of its columns is dropped, with the flags of performDeletion().
 * The removal of temporary objects can cascade to a source's columns and partitions without firing
 * event triggers.  This marks the rows as stale, so that the mirror does not keep showing them.
 */
extern void mirror_before_drop(Oid relid, AttrNumber attnum, int flags);

/* Sets replica_table and replica_write. */
extern void mirror_hooks_install(void);

#endif							/* LAKE_MIRROR_HOOKS_H */

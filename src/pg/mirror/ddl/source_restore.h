/*
 * Following the steps in which a restore replaces the source of an existing mirror.
 */
#ifndef LAKE_SOURCE_RESTORE_H
#define LAKE_SOURCE_RESTORE_H

#include "pg/mirror/mirror.h"

/* Is this session restoring a dump, while the source lacks its row trigger? */
extern bool source_restore_is_running(const Mirror *mirror);

/* Call this when a restore has dropped that trigger. */
extern void source_restore_begin(const Mirror *mirror);

/* Call this before it drops a partition.  The locks must be those of source_restore_release(). */
extern void source_restore_drop_partition(Mirror *mirror, Oid relid);

/*
 * Call this before the restore drops the source.  Leaves the mirror waiting for mirror_adopt().
 * The foreign table and all tables of the source must be locked exclusively.
 */
extern void source_restore_release(Mirror *mirror);

#endif							/* LAKE_SOURCE_RESTORE_H */

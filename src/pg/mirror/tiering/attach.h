/*
 * Giving a source to a lake table that has cold rows.
 */
#ifndef LAKE_ATTACH_H
#define LAKE_ATTACH_H

#include "utils/snapshot.h"

#include "pg/mirror/mirror.h"

/* Raises 55000 if a query on a restored mirror would hide or repeat a cold row. */
extern void attach_check_restored(const Mirror *mirror, Snapshot snapshot);

/*
 * Resumes the tiering of a restored mirror from refresh_lock(), or detaches it with a warning if
 * its source does not match its lake table.  Blocks the writers of the source.
 */
extern void attach_resume(Mirror *mirror);

/*
 * Resumes the tiering of a locked, restored mirror whose lake table is known to suit it.  If the
 * source has all rows, tags the version that the next refresh replaces.
 */
extern void attach_continue(Mirror *mirror);

/* Calls mirror_detach(), and drops the triggers of the source, which it locks exclusively. */
extern void attach_release_source(Mirror *mirror, const char *reason);

#endif							/* LAKE_ATTACH_H */

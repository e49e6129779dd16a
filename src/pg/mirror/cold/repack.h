/*
 * Noticing that a table is being copied by a tool that would miss the moves of its rows.
 */
#ifndef LAKE_REPACK_H
#define LAKE_REPACK_H

#include "utils/relcache.h"

/*
 * Returns the name of such a tool, or NULL.  After NULL, the transaction may move rows of the
 * table, which it must have locked for writing.  Assigns a transaction ID.
 */
extern const char *repack_in_progress(Relation rel);

/* Raises 55P03 if there is such a tool, so that an eviction is tried again later. */
extern void repack_check_eviction(Relation rel);

#endif							/* LAKE_REPACK_H */

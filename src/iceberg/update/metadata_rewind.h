/*
 * Deriving an earlier version of table metadata from a later one.
 */
#ifndef LAKE_METADATA_REWIND_H
#define LAKE_METADATA_REWIND_H

#include "table/format.h"

/*
 * Returns a hash of the table's definition, properties, refs and snapshots, after undoing the
 * given number of commits, which may be 0.  It equals the earlier version's own fingerprint if
 * those commits only added snapshots.  Leaves working memory in arena.  Throws CORRUPT.
 */
extern uint32_t metadata_fingerprint(LakeArena *arena, const LakeTable *table, int64_t commits);

/* Returns the JSON text of that earlier version, in arena.  Its metadata log is empty. */
extern LakeBytes metadata_rewind(LakeArena *arena, const LakeTable *table, int64_t commits);

#endif							/* LAKE_METADATA_REWIND_H */

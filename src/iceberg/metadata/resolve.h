/*
 * Resolution of snapshot IDs, timestamps, branches and tags to table
 * versions.
 */
#ifndef LAKE_RESOLVE_H
#define LAKE_RESOLVE_H

#include "table/format.h"

/*
 * Implements TableFormat.resolve.  Branches use the current schema; snapshot
 * IDs, timestamps and tags use the snapshot's schema.  The result points into
 * table or arena.  Throws UNDEFINED if there is no such version.  Without a store,
 * history segments are ignored.
 */
extern LakeVersion iceberg_resolve(LakeArena *arena, const LakeTable *table, ObjectStore *store,
								   const LakeSelector *selector);

/*
 * Throws UNDEFINED for an unknown snapshot ID, with a hint that suggests
 * existing snapshots.  The hint is built in arena.
 */
[[noreturn]] extern void resolve_throw_no_snapshot(LakeArena *arena,
												   const LakeTable *table,
												   int64_t id);

#endif							/* LAKE_RESOLVE_H */

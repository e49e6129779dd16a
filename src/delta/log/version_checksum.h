/*
 * Comparing a replayed version with the totals that its writer recorded.
 *
 * Delta protocol, "Version Checksum File".
 */
#ifndef LAKE_VERSION_CHECKSUM_H
#define LAKE_VERSION_CHECKSUM_H

#include "io/store.h"
#include "table/format.h"

/* Starts the request for a version's checksum file, which lasts until arena is reset. */
extern void checksum_prefetch(LakeArena *arena, ObjectStore *store, const char *table_location,
							  int64_t version);

/*
 * Throws CORRUPT if the snapshot's totals contradict the checksum file of its version.
 * commit_info is that version's action, if it has one.  A file that is absent,
 * malformed or from another commit is ignored.  arena is for temporary memory.
 */
extern void checksum_verify(LakeArena *arena, ObjectStore *store, const char *table_location,
							const LakeSnapshot *snapshot, LakeBytes commit_info);

#endif							/* LAKE_VERSION_CHECKSUM_H */

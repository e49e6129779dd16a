/*
 * Writing Delta checkpoints.
 */
#ifndef LAKE_CHECKPOINT_WRITER_H
#define LAKE_CHECKPOINT_WRITER_H

#include "io/store.h"

/*
 * Writes the classic checkpoint of a published version, and points _last_checkpoint
 * at it.  Syncs store->uncommitted, which should be otherwise empty.  arena is for
 * temporary memory.
 */
extern void checkpoint_write(LakeArena *arena, ObjectStore *store, const char *table_location,
							 int64_t version);

#endif							/* LAKE_CHECKPOINT_WRITER_H */

/*
 * Reading the actions in Delta checkpoints.
 */
#ifndef LAKE_CHECKPOINT_READER_H
#define LAKE_CHECKPOINT_READER_H

#include "base/bytes.h"
#include "delta/log/log_action.h"
#include "delta/log/log_listing.h"

/*
 * Visits the actions in all parts of a checkpoint, and in its sidecars if file
 * actions are wanted.  arena is for temporary memory.  Throws MISSING and CORRUPT.
 */
extern void checkpoint_read(LakeArena *arena, ObjectStore *store, const char *table_location,
							const LogCheckpoint *checkpoint, ActionVisitor *visitor);

/*
 * Reads a checkpoint, and appends the location of each of its sidecars to a buffer of
 * string pointers.  The strings are allocated in the buffer's arena.  Throws like
 * checkpoint_read().
 */
extern void checkpoint_list_sidecars(ObjectStore *store, const char *table_location,
									 const LogCheckpoint *checkpoint, LakeBuffer *locations);

#endif							/* LAKE_CHECKPOINT_READER_H */

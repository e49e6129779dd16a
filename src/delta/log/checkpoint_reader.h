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

#endif							/* LAKE_CHECKPOINT_READER_H */

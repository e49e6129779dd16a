/*
 * Giving the files of a Delta table new deletion vectors.
 *
 * Delta protocol, "Deletion Vectors" and "Per-file Statistics".
 */
#ifndef LAKE_DELTA_VECTORS_H
#define LAKE_DELTA_VECTORS_H

#include "delta/write/delta_updates.h"

/* WriteOptions.locate_vectors */
extern const char *delta_locate_vectors(LakeArena *arena, const WriteOptions *options);

/*
 * Adds the actions for the deletion vectors among the added files of changes.  Their data
 * files must be in head, or have been added to the updates.  Returns the path of one that is
 * not, or else NULL.
 */
extern const char *delta_add_vectors(DeltaUpdates *updates, ObjectStore *store,
									 const DeltaTable *head, const ChangeSet *changes);

#endif							/* LAKE_DELTA_VECTORS_H */

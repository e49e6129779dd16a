/*
 * Deriving a deleted metadata file of the hosted catalog from a later one.
 */
#ifndef LAKE_LOST_METADATA_H
#define LAKE_LOST_METADATA_H

#include "table/format.h"

/*
 * Returns a later version from which the missing file at location can be rebuilt, or NULL if its
 * directory has none.  The result is in a child of the current memory context.
 */
extern const LakeTable *lost_metadata_find_later(ObjectStore *store, const TableFormat *format,
												 const char *location);

/*
 * Like format_open_cached(), but derives the version in memory if its file is missing.  This is for
 * a standby, whose primary cannot wait for it while it is disconnected and has no slot.
 */
extern const LakeTable *lost_metadata_open(LakeArena *holder, ObjectStore *store,
										   const TableHandle *handle);

#endif							/* LAKE_LOST_METADATA_H */

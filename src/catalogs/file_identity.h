/*
 * Detecting a metadata directory that holds the files of several tables.
 */
#ifndef LAKE_FILE_IDENTITY_H
#define LAKE_FILE_IDENTITY_H

#include "io/store.h"

/*
 * Throws CORRUPT if the listing of a metadata directory shows files of a table
 * other than the one that the file named "newest" describes.
 */
extern void metadata_check_one_table(LakeArena *arena, ObjectStore *store,
									 const char *directory,
									 const LakeListEntry *entries,
									 size_t entry_count, const char *newest);

/*
 * Throws CORRUPT if the two named files of a directory have different UUIDs.
 */
extern void metadata_check_same_table(LakeArena *arena, ObjectStore *store,
									  const char *directory, const char *older,
									  const char *newest);

#endif							/* LAKE_FILE_IDENTITY_H */

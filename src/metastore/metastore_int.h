/*
 * Names of metadata files, for those that find them and those that give them.
 */
#ifndef LAKE_METASTORE_INT_H
#define LAKE_METASTORE_INT_H

#include "catalogs/file_catalog.h"

/* what can follow v<N>, in the order in which readers look for them */
#define METADATA_SUFFIX_COUNT 3
extern const char *const metadata_suffixes[METADATA_SUFFIX_COUNT];

typedef struct MetadataName
{
	bool		is_versioned;	/* v<N>, else <N>-<anything> */
	int64_t		number;
} MetadataName;

/*
 * v3.metadata.json, 00003-uuid.metadata.json, gzip in both spellings; false: not
 * the name of a version
 */
extern bool metadata_name_parse(const char *name, MetadataName *result);

/* the location of v<number> in whichever spelling it has, or NULL */
extern const char *metadata_find_version(LakeArena *arena, LakeStore *store,
										 const char *directory,
										 int64_t number);

/*
 * Throws CORRUPT if the listing of a metadata directory shows files of a table
 * other than the one that the file named "newest" describes.
 */
extern void metadata_check_one_table(LakeArena *arena, LakeStore *store,
									 const char *directory,
									 const LakeListEntry *entries,
									 size_t entry_count, const char *newest);

/* Throws CORRUPT if the two named files of a directory have different UUIDs. */
extern void metadata_check_same_table(LakeArena *arena, LakeStore *store,
									  const char *directory, const char *older,
									  const char *newest);

/*
 * Throws CORRUPT if files named <N>-<anything>, to which no version hint leads,
 * belong to another table than the file named "newest".  The store's cache saves
 * the listing until the directory changes.
 */
extern void metadata_check_no_successor(LakeArena *arena, LakeStore *store,
										const char *directory,
										const char *newest);

#endif							/* LAKE_METASTORE_INT_H */

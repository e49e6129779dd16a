/*
 * Finding the newest metadata file in a table's metadata directory.
 *
 * Results are allocated in the arena passed in.
 */
#ifndef LAKE_FILE_VERSIONS_H
#define LAKE_FILE_VERSIONS_H

#include "io/store.h"

#define VERSION_HINT_NAME "version-hint.text"

/*
 * Returns the location of the newest metadata file in a directory, or NULL if
 * there is none.  README.md describes how it is chosen.  The result for a local
 * directory is cached until the directory changes.  Throws CORRUPT if the directory
 * has the files of several tables.
 */
extern const char *metadata_find_newest(LakeArena *arena, ObjectStore *store,
										const char *directory);

/*
 * Like metadata_find_newest(), for a table that it has identified earlier.  If the
 * table has a version hint, this lists only the files named v<N>, which takes fewer
 * requests in an object store.
 */
extern const char *metadata_refresh_newest(LakeArena *arena, ObjectStore *store,
										   const char *directory);

/*
 * Returns the location of v<number> in a metadata directory, trying each
 * metadata file suffix, or NULL if there is none.
 */
extern const char *metadata_find_version(LakeArena *arena, ObjectStore *store,
										 const char *directory, int64_t number);

#endif							/* LAKE_FILE_VERSIONS_H */

/*
 * The directories in which a table writes its files.
 */
#ifndef LAKE_TABLE_DIRECTORIES_H
#define LAKE_TABLE_DIRECTORIES_H

#include "table/cleanup.h"
#include "table/format.h"

/* Returns the directory for new metadata files and manifests, in arena. */
extern const char *metadata_directory(LakeArena *arena, const LakeTable *table);

/*
 * Like metadata_directory, given the table's location and the value of its
 * write.metadata.path property, or NULL if that is not set.
 */
extern const char *metadata_directory_for(LakeArena *arena, const char *location,
										  const char *path);

/*
 * Returns the table's location and the write paths set by its properties,
 * allocated in arena.  Throws CORRUPT if one of those properties is
 * malformed.
 */
extern const TableDirectories *iceberg_directories(LakeArena *arena,
												   const LakeTable *table);

/* Is key a property that sets a write path, such as write.data.path? */
extern bool iceberg_is_path_property(const char *key);

#endif							/* LAKE_TABLE_DIRECTORIES_H */

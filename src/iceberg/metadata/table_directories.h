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

/* The properties that set a write path, including the deprecated ones */
#define ICEBERG_PATH_PROPERTIES 4
extern const char *const iceberg_path_properties[ICEBERG_PATH_PROPERTIES];

#endif							/* LAKE_TABLE_DIRECTORIES_H */

/*
 * The directories whose files belong to a table alone.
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

/* the table's location, and where its properties say that it writes; in arena */
extern const TableDirectories *iceberg_directories(LakeArena *arena,
												   const LakeTable *table);

/* is it one of the properties that say where a table writes? */
extern bool iceberg_is_path_property(const char *key);

#endif							/* LAKE_TABLE_DIRECTORIES_H */

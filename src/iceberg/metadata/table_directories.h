/*
 * The directories whose files belong to a table alone.
 */
#ifndef LAKE_TABLE_DIRECTORIES_H
#define LAKE_TABLE_DIRECTORIES_H

#include "table/format.h"

typedef struct TableDirectories TableDirectories;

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

/* Returns the location of the directory at index, or NULL after the last. */
extern const char *iceberg_directory_at(const TableDirectories *directories,
										int index);

/* is the file in one of them?  See location_comparable. */
extern bool iceberg_directories_have(const TableDirectories *directories,
									 const char *comparable);

/* formats of other tables, by the directory that theirs have */
typedef struct OtherFormat
{
	const char *mark;
	const char *name;
} OtherFormat;

#define OTHER_FORMATS 2
extern const OtherFormat other_formats[OTHER_FORMATS];

#endif							/* LAKE_TABLE_DIRECTORIES_H */

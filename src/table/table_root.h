/*
 * Recognizing tables by their directory layout.
 *
 * This does not go through TableFormat, because tables must be protected even
 * if we cannot read their format.
 */
#ifndef LAKE_TABLE_ROOT_H
#define LAKE_TABLE_ROOT_H

#include "io/store.h"

/* The log of Spark's streaming file sink, which hides the unlisted files of its parent directory */
#define SINK_LOG		"_spark_metadata"

/* A format that is recognized by a subdirectory of the table's root. */
typedef struct OtherFormat
{
	const char *mark;			/* name of the subdirectory */
	const char *name;
} OtherFormat;

#define OTHER_FORMATS 2
extern const OtherFormat other_formats[OTHER_FORMATS];

/* The root directory of a table. */
typedef struct TableRoot
{
	const char *path;			/* canonical path */
	const char *format;			/* "Iceberg", "Delta" or "Hudi" */
} TableRoot;

/*
 * Looks for a table rooted at a directory.  All paths are canonical (see
 * lake_store_canonical).  The Iceberg table whose root is own_root or whose metadata
 * is in own_metadata is ignored; both may be NULL.  Returns the root in arena, or
 * NULL if there is none.  Throws DENIED and IO.
 */
extern const TableRoot *table_root_at(LakeArena *arena, ObjectStore *store,
									  const char *directory, const char *own_root,
									  const char *own_metadata);

/*
 * Looks for a table rooted up to four levels below a directory, skipping
 * symbolic links and hidden or partition directories.  See table_root_at()
 * for the arguments, result and errors.
 */
extern const TableRoot *table_root_below(LakeArena *arena, ObjectStore *store,
										 const char *directory,
										 const char *own_root,
										 const char *own_metadata);

/*
 * Returns the nearest directory at or above a canonical one that is worth
 * examining for a table root.  In an object store, that excludes partitions.
 * The result is the argument itself or is allocated in arena.
 */
extern const char *table_root_candidate(LakeArena *arena, const char *directory);

/*
 * Returns a hint, in arena, on how to map a table of a format that is named as in
 * TableRoot.
 */
extern const char *table_root_hint(LakeArena *arena, const char *format);

/*
 * For a location without a table of the expected format (a TableFormat.name),
 * return table_root_hint() if it holds a table of another format, or else NULL.
 * Throws DENIED and IO.
 */
extern const char *table_root_mismatch_hint(LakeArena *arena, ObjectStore *store,
											const char *location, const char *expected);

#endif							/* LAKE_TABLE_ROOT_H */

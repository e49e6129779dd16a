/*
 * Commits to the file catalog.
 */
#ifndef LAKE_FILE_COMMIT_H
#define LAKE_FILE_COMMIT_H

#include "io/store.h"
#include "table/catalog.h"
#include "table/format.h"

/* a metadata file: names alone can come again when a table is made anew */
typedef struct FileVersion
{
	const char *location;		/* NULL: none */
	uint64_t	file;			/* see LakeFileStatus.identity */
} FileVersion;

/* the newest one of a table's own directory; false: there is no table */
extern bool file_catalog_newest(LakeArena *arena, ObjectStore *store,
								const char *table_location,
								FileVersion *newest);

/*
 * Throws UNSUPPORTED, with the cure, for a table that cannot be committed to
 * safely: its newest metadata is not named by versions, or is not where its
 * metadata says that the table is.
 */
extern void file_catalog_check_commit(LakeArena *arena, ObjectStore *store,
									  const LakeTable *table);

/*
 * Compare a table's newest version with expected, whose location is NULL for a
 * new table.  If they match and next is not NULL, commit the next version.
 * next is the location of its metadata, an uncommitted file with a hidden name
 * in the metadata directory, which is discarded on success.  All files that it
 * references must have been synced.  *current receives the newest version, in
 * arena.
 *
 * After an error, uncommitted_is_kept() tells whether the commit may have
 * succeeded.
 */
extern CommitResult file_catalog_swap(LakeArena *arena, ObjectStore *store,
								  const char *table_location,
								  const FileVersion *expected,
								  const char *next,
								  FileVersion *current);

#endif							/* LAKE_FILE_COMMIT_H */

/*
 * Commits to the file catalog.
 */
#ifndef LAKE_FILE_COMMIT_H
#define LAKE_FILE_COMMIT_H

#include "io/store.h"
#include "table/catalog.h"
#include "table/format.h"

/*
 * Identifies a metadata file.  The location alone is not enough, because a
 * recreated table reuses file names.
 */
typedef struct FileVersion
{
	const char *location;		/* NULL if there is no version */
	uint64_t	file;			/* see LakeFileStatus.identity */
} FileVersion;

/*
 * Finds the newest version of the table in directory table_location.  Its
 * location is allocated in arena.  Returns false if there is no table.
 */
extern bool file_catalog_newest(LakeArena *arena, ObjectStore *store,
								const char *table_location,
								FileVersion *newest);

/*
 * Throws UNSUPPORTED if committing to the table would be unsafe: its metadata
 * file is not named v<N>, is not under the table's recorded location, or sets
 * write.metadata.path.
 */
extern void file_catalog_check_commit(LakeArena *arena, ObjectStore *store,
									  const LakeTable *table);

/*
 * Compares a table's newest version with expected, whose location is NULL for a
 * new table.  If they match and commit->metadata_file is set, commit the next
 * version.  That is an uncommitted file with a hidden name in the metadata
 * directory, which is discarded on success.  All files that it references must
 * have been synced.  *current receives the committed version, or else the newest
 * one, in arena.
 *
 * Otherwise this behaves like CatalogOps.commit.
 */
extern CommitResult file_catalog_commit(LakeArena *arena, ObjectStore *store,
										const char *table_location,
										const FileVersion *expected,
										TableCommit *commit,
										FileVersion *current);

#endif							/* LAKE_FILE_COMMIT_H */

/*
 * Commits to the file catalog.
 */
#ifndef LAKE_FILE_COMMIT_H
#define LAKE_FILE_COMMIT_H

#include "io/store.h"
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
 * What a commit has in the store's put set.  metadata has a hidden name
 * (CommitOptions); the hint is file_catalog_write_hint's.
 */
typedef struct FileCommit
{
	const char *metadata;
	const char *hint;			/* NULL: not written */
} FileCommit;

/*
 * Writes the hint that will go with the version after base (NULL: the first one),
 * instead of a former one; publish it together with the rest.
 */
extern void file_catalog_write_hint(LakeArena *arena, ObjectStore *store,
									const char *base, FileCommit *commit);

typedef enum FileSwap
{
	FILE_UNCHANGED,				/* it was as expected; if asked for, it is
								 * next */
	FILE_MOVED,					/* somebody else has committed */
	FILE_GONE					/* there is no table, or it was made anew */
} FileSwap;

/*
 * Compares a table's newest version with the expected one (location NULL: no
 * table), and makes next, which has been published, the one after it; next NULL:
 * compares only.  Nobody can be locked out: what decides is who gives the next
 * version its name.  *current: the newest version then, in arena.
 *
 * From when the version may have its name, the put set's files are kept; a throw
 * can leave it open whether it has (uncommitted_is_kept).
 */
extern FileSwap file_catalog_swap(LakeArena *arena, ObjectStore *store,
								  const char *table_location,
								  const FileVersion *expected,
								  const FileCommit *next,
								  FileVersion *current);

#endif							/* LAKE_FILE_COMMIT_H */

/*
 * Finding the files that a file name, directory or glob pattern denotes.
 */
#ifndef LAKE_FILE_PATTERN_H
#define LAKE_FILE_PATTERN_H

#include "io/store.h"

typedef struct MatchedFile
{
	const char *location;
	int64_t		size;			/* bytes */
	int64_t		modified_ms;	/* Unix time */
	const char *etag;			/* see ObjectVersion */
} MatchedFile;

typedef struct FileList
{
	int			count;
	MatchedFile *files;			/* sorted by location */
} FileList;

/* Is told of an entry in a directory.  Both are valid only during the call. */
typedef void (*EntryObserver) (void *arg, const char *directory, const LakeListEntry *entry);

/* Returns the components of a pattern that precede any wildcard, in arena. */
extern char *file_pattern_root(LakeArena *arena, const char *pattern);

/*
 * Lists the files that match a pattern, in arena.  Its components are matched
 * as by fnmatch(), and "**" matches any number of them.  A matching directory
 * stands for all files below it.
 *
 * As in Hadoop, empty files are omitted, and wildcards do not match names that
 * begin with "." or "_".  Recursion does not follow symbolic links.  Throws the
 * errors of lake_store_list(), and LIMIT for too many files or levels.
 *
 * Empty .gz and .zst files in a directory are truncated, and are not omitted.
 * Set keeps_empty if the files are compressed whatever their names.
 *
 * observe sees all entries of each directory that is listed.
 */
extern FileList file_pattern_list(LakeArena *arena, ObjectStore *store, const char *pattern,
								  bool keeps_empty, EntryObserver observe, void *arg);

#endif							/* LAKE_FILE_PATTERN_H */

/*
 * Finding files below a directory that the table does not reference.
 */
#ifndef LAKE_ORPHANS_H
#define LAKE_ORPHANS_H

#include "io/store.h"
#include "table/cleanup.h"
#include "table/format.h"

typedef struct OrphanFile
{
	const char *path;			/* store path, after path_map */
	const char *location;		/* as metadata would record it */
	const char *name;			/* last path component */
	bool		is_temporary;	/* incomplete or uncommitted write? */
	int64_t		modified_ms;	/* since 1970 UTC */
	int64_t		size;			/* in bytes */
	bool		is_needed;		/* not an orphan; the caller may set this */
} OrphanFile;

typedef struct OrphanSearch OrphanSearch;

/*
 * Lists a directory recursively, in arena. Skips links, version-hint.text,
 * hidden files other than temporary ones, and directories of other tables in
 * any format. Throws MISSING if the directory does not exist. The caller must
 * have checked that the table is its only owner.
 */
extern OrphanSearch *orphans_list(LakeArena *arena, ObjectStore *store,
								  const LakeTable *table, const char *location);

/* Marks the file with this store path as needed, if it was listed. */
extern void orphans_mark_needed(const OrphanSearch *search, const char *path);

/*
 * Returns the next file that is not marked as needed, or NULL at the end.
 * Start with *position set to 0. The search owns the result.
 */
extern OrphanFile *orphans_next(const OrphanSearch *search, size_t *position);

/*
 * Marks every file that table references as needed. The table must have been
 * loaded after the listing, and after the writers of the listed files were
 * known to have finished. Throws MISSING if a manifest or manifest list is
 * missing, because the set of referenced files is then unknown.  History
 * segments and clones may still need some of the files that remain.
 */
extern void orphans_match(OrphanSearch *search, const LakeTable *table);

/* FileVisitor that marks a file of an OrphanSearch as needed, under whichever name it is listed. */
extern void orphans_mark_location(void *search, TableFileKind kind, const char *location,
								  int64_t size);

/* Is any unmarked file one that a snapshot might read? */
extern bool orphans_have_contents(const OrphanSearch *search);

#endif							/* LAKE_ORPHANS_H */

/*
 * Files below a directory that no version of a table has: of transactions that
 * were killed, of engines that failed, of logs that forget.
 */
#ifndef LAKE_ORPHANS_H
#define LAKE_ORPHANS_H

#include "io/store.h"
#include "table/format.h"

typedef struct OrphanFile
{
	const char *path;			/* as the store has it, after path_map */
	const char *location;		/* as metadata would say it */
	const char *name;			/* its last component */
	bool		is_temporary;	/* its writer has not published it */
	int64_t		modified_ms;	/* since 1970 */
	bool		is_needed;		/* the caller may set it, too */
} OrphanFile;

typedef struct OrphanSearch OrphanSearch;

/*
 * Lists the files below a directory, without hidden ones, links, and directories
 * that hold the metadata of another table in any format.  In arena.  Throws
 * MISSING if there is no such directory.  The caller must have checked that the
 * table is the only owner of the directory.
 */
extern OrphanSearch *orphans_list(LakeArena *arena, ObjectStore *store,
								  const LakeTable *table, const char *location);

/* the file of that path, if it is listed, is needed for another reason */
extern void orphans_need(const OrphanSearch *search, const char *path);

/* from position 0 on; NULL at the end */
extern OrphanFile *orphans_next(const OrphanSearch *search, size_t *position);

/*
 * Finds out which of the files a version of the table has.  The table must have
 * been read after the files were listed, and after whoever wrote them was known to
 * be done.  Throws MISSING where lists or manifests are gone: what they named
 * cannot be told then.
 */
extern void orphans_match(OrphanSearch *search, const LakeTable *table);

#endif							/* LAKE_ORPHANS_H */

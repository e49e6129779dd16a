/*
 * What the catalog of a catalog-managed Delta table has said about its log.
 *
 * The catalog decides which commit gets a version.  Until a writer publishes that commit as
 * _delta_log/<version>.json, it exists only as a staged file that the catalog names.
 *
 * Delta protocol, "Catalog-managed tables".
 */
#ifndef LAKE_RATIFIED_COMMITS_H
#define LAKE_RATIFIED_COMMITS_H

#include "runtime/runtime.h"

#define DELTA_STAGED_DIRECTORY "_staged_commits"

typedef struct RatifiedCommits
{
	const char *table_id;		/* the catalog's, not that of the metaData
								 * action */
	uint64_t	storage;		/* lake_store_identify() of the table's
								 * location */
	bool		allows_compaction;
	int64_t		latest;			/* version; later files of the log are ignored */

	/* The staged files of the last staged_count versions, oldest first */
	size_t		staged_count;
	const char **staged;
} RatifiedCommits;

/* Returns the first version that may be unpublished, which is latest + 1 if there is none. */
static inline int64_t
ratified_first_staged(const RatifiedCommits *ratified)
{
	return ratified->latest + 1 - (int64_t) ratified->staged_count;
}

/*
 * Returns one line of text, in arena, for TableHandle.metadata.  Throws CORRUPT unless the
 * names are those of staged commits with the right versions.
 */
extern char *ratified_encode(LakeArena *arena, const RatifiedCommits *ratified);

/* Reverses ratified_encode(), into arena.  Throws CORRUPT. */
extern const RatifiedCommits *ratified_parse(LakeArena *arena, const char *text);

#endif							/* LAKE_RATIFIED_COMMITS_H */

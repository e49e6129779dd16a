/*
 * Searching for a new row whose primary key another row has too.
 */
#ifndef LAKE_DUPLICATE_KEYS_H
#define LAKE_DUPLICATE_KEYS_H

#include "data/conflict/unique_keys.h"
#include "table/format.h"

/* The rows to check, and what duplicate_search_begin() has found out about them */
typedef struct DuplicateSearch
{
	/* Set by the caller */
	LakeArena  *arena;			/* holds the results */
	TaskReaderOptions options;	/* its columns are the key, and it has no
								 * predicate */
	size_t		memory;			/* limit in bytes, apart from the list */
	bool		ignores_repeats;	/* compare new rows with old ones only? */
	bool		may_undelete;	/* do files that lose deletes count as new? */
	RowSources	added;			/* the new rows */

	uint64_t	count;			/* of new rows */
	UniqueKeys *list;			/* their keys, or NULL if there are too many */
	const Predicate *filter;	/* matches at least those keys */
	bool		is_ascending;	/* is each key greater than the last one? */
	bool		has_repeats;	/* does the list lack a row because of its
								 * key? */
} DuplicateSearch;

/* Reads the new rows, and sets the other fields.  Throws the errors of task_reader_begin(). */
extern void duplicate_search_begin(DuplicateSearch *search);

/*
 * Returns a key that a new row shares with another new row or an old one, or NULL.  "old"
 * must have all other rows that match search->filter.  Duplicates among those are ignored,
 * since other engines do not enforce keys.
 */
extern const LakeValue *duplicate_search_finish(DuplicateSearch *search, const RowSources *old);

/*
 * Runs a whole search, whose new rows are the files that snapshot "after" has and "before"
 * lacks.  The old rows are the other rows that "after" has gained since a third snapshot.
 * "before" and "since" are NULL for an empty table.  *path receives the file with the old
 * row, or NULL if it is unknown.
 */
extern const LakeValue *duplicate_search_snapshots(DuplicateSearch *search, const LakeTable *table,
												   const LakeSnapshot *since,
												   const LakeSnapshot *before,
												   const LakeSnapshot *after, const char **path);

#endif							/* LAKE_DUPLICATE_KEYS_H */

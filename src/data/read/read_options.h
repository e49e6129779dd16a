/*
 * Options for reading scan tasks and their delete files.
 */
#ifndef LAKE_READ_OPTIONS_H
#define LAKE_READ_OPTIONS_H

#include "compute/predicate.h"
#include "compute/top_n.h"
#include "io/store.h"
#include "table/name_mapping.h"
#include "types/type.h"

/*
 * Loaded delete files, shared between tasks and optionally between readers.
 */
typedef struct DeleteCache DeleteCache;

/* See split_queue.h. */
typedef struct SplitQueue SplitQueue;

/* What a reader does with a running threshold. */
typedef enum TopNUse
{
	TOP_N_FILTER,				/* drop rows; the caller adds those it keeps */
	TOP_N_UPDATE,				/* also add all rows that it selects */
	TOP_N_AGGREGATE				/* add rows, or exact bounds, and return none */
} TopNUse;

/* Row groups and pages are read in the order of the file only if the threshold is final. */
typedef struct ReadTopN
{
	TopN	   *threshold;		/* NULL: none */
	int			column;			/* index of the sort key in the columns */
	TopNUse		use;
} ReadTopN;

typedef struct TaskReaderOptions
{
	ObjectStore *store;
	const LakeSchema *schema;	/* the schema that the scan reads with */

	/*
	 * All schemas of the table, used to find the types of equality delete
	 * columns that have been dropped. May be empty.
	 */
	int			schema_count;
	const LakeSchema *const *schemas;
	int			column_count;
	const LakeField *const *columns;	/* may include metadata columns */
	const Predicate *predicate; /* normalized; NULL selects all rows */

	/*
	 * If has_row_predicate is set, "predicate" only skips row groups and
	 * pages, and the rows are tested against this one, which has some of its
	 * conditions.  Without "predicate", it is ignored.
	 */
	bool		has_row_predicate;
	const Predicate *row_predicate;
	const struct HiddenKeys *hidden;	/* NULL = none */
	ReadTopN	top_n;
	const NameMapping *name_mapping;	/* NULL = none */
	bool		truncate_nanoseconds;	/* round INT96 instead of throwing */
	bool		cache_footers;	/* cache data file footers in the store */
	size_t		merge_memory;	/* bytes for a TaskMerger; 0 for a default */
	DeleteCache *deletes;		/* NULL: the reader has its own */
	SplitQueue *queue;			/* to report progress to, or NULL */
} TaskReaderOptions;

#endif							/* LAKE_READ_OPTIONS_H */

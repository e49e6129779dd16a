/*
 * Options for reading scan tasks and their delete files.
 */
#ifndef LAKE_READ_OPTIONS_H
#define LAKE_READ_OPTIONS_H

#include "compute/predicate.h"
#include "io/store.h"
#include "table/name_mapping.h"
#include "types/type.h"

/*
 * Loaded delete files, shared between tasks and optionally between readers.
 */
typedef struct DeleteCache DeleteCache;

/* See split_queue.h. */
typedef struct SplitQueue SplitQueue;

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
	const NameMapping *name_mapping;	/* NULL = none */
	bool		truncate_nanoseconds;	/* round INT96 instead of throwing */
	bool		cache_footers;	/* cache data file footers in the store */
	DeleteCache *deletes;		/* NULL: the reader has its own */
	SplitQueue *queue;			/* to report progress to, or NULL */
} TaskReaderOptions;

#endif							/* LAKE_READ_OPTIONS_H */

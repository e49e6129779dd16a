/*
 * Types shared by the modules of this folder.
 */
#ifndef LAKE_READ_OPTIONS_H
#define LAKE_READ_OPTIONS_H

#include "compute/predicate.h"
#include "io/store.h"
#include "table/name_mapping.h"
#include "types/type.h"

/*
 * When the delete cache exceeds this many bytes, it is emptied before the
 * next task's deletes are loaded.  A single task may exceed the limit.
 */
#define DELETES_CACHE_BYTES		((uint64_t) 128 << 20)
/*
 * Position delete files with more rows than this are not cached; each task
 * reads only its own positions.  A cached position takes 2 bytes, or about 80
 * if it is alone in its bitmap block.
 */
#define DELETES_CACHED_ROWS		4000000
/*
 * Maximum number of 65536-row bitmap blocks that position_file_read_path may
 * build.  A block takes about 80 to 8,300 bytes.
 */
#define DELETES_MAX_BLOCKS		((size_t) 1 << 20)

#define DELETES_MAX_KEY_FIELDS	1000

/*
 * Loaded delete files, shared between tasks and optionally between readers.
 */
typedef struct DeleteCache DeleteCache;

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
	bool		keep_footers;	/* cache data file footers in the store */
	DeleteCache *deletes;		/* NULL: the reader has its own */
} TaskReaderOptions;

#endif							/* LAKE_READ_OPTIONS_H */

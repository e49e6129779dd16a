/*
 * A dataset: plain Parquet files that are read as one table.
 */
#ifndef LAKE_DATASET_H
#define LAKE_DATASET_H

#include "table/format.h"

typedef struct Dataset
{
	LakeTable	table;
	LakeSnapshot snapshot;		/* the only one */
	LakeSchema	schema;
	LakePartitionSpec spec;
	int			task_count;
	ScanTask   *tasks;			/* one for each file */
	int64_t		estimated_rows;
} Dataset;

/*
 * A TableLocator; see committed_files_list() for the location.  The schema will
 * come from at most sample_size files.  If files belong to another kind of table, it
 * warns for a glob pattern, and otherwise throws INVALID.
 */
extern bool dataset_locate(LakeArena *arena, ObjectStore *store, const char *location,
						   int sample_size, TableHandle *handle);

/*
 * TableFormat.open for a result of dataset_locate().  Reads some footers.  Throws
 * INVALID for incompatible files.
 */
extern LakeTable *dataset_open(LakeArena *arena, ObjectStore *store, const TableHandle *handle);

#endif							/* LAKE_DATASET_H */

/*
 * A dataset: plain files that are read as one table.
 */
#ifndef LAKE_DATASET_H
#define LAKE_DATASET_H

#include "io/file_pattern.h"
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
	bool		has_mixed_types;	/* see SchemaInference */
	struct FileLayouts *layouts;	/* likewise; NULL unless it is Parquet */
} Dataset;

/*
 * A TableLocator; see committed_files_list() for the location.  The schema will
 * come from at most sample_size files.  If files belong to another kind of table, it
 * warns for a glob pattern, and otherwise throws INVALID.
 */
extern bool dataset_locate(LakeArena *arena, ObjectStore *store, const char *location,
						   int sample_size, TableHandle *handle);

/* Likewise for files that are all compressed.  An empty one is truncated, and is not omitted. */
extern bool dataset_locate_compressed(LakeArena *arena, ObjectStore *store, const char *location,
									  int sample_size, TableHandle *handle);

/*
 * TableFormat.open for a result of dataset_locate().  Reads some footers.  Throws
 * INVALID for incompatible files.
 */
extern LakeTable *dataset_open(LakeArena *arena, ObjectStore *store, const TableHandle *handle);

/* Likewise for one Parquet file, with its own types.  The result is in arena. */
extern Dataset *dataset_of_file(LakeArena *arena, ObjectStore *store, MatchedFile file);

/*
 * If two top-level fields have similar types and no sampled Parquet file has both, one may be a new
 * name of the other.  Returns a file that has only the second in that case, and otherwise NULL.
 */
extern const char *dataset_find_renamed(const Dataset *dataset, int32_t id, int32_t other_id);

/* Returns a dataset in arena whose schema has only the columns that directories supply. */
extern Dataset *dataset_of_directories(LakeArena *arena, FileList list);

/*
 * The first and last steps of opening files of any format.  The first fills in a zeroed dataset's
 * tasks and the names of its partition fields.  The caller then sets the schema's fields, with ids
 * up to last_id, the row estimate, and a name mapping with the partition fields that must not
 * prune.  The last step finds or adds a column for each partition field without a source_id.
 */
extern void dataset_begin(LakeArena *arena, Dataset *dataset, const TableHandle *handle);
extern void dataset_finish(Dataset *dataset, int32_t last_id);

#endif							/* LAKE_DATASET_H */

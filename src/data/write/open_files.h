/*
 * The Parquet files that a data writer has open, at most one per partition.
 */
#ifndef LAKE_OPEN_FILES_H
#define LAKE_OPEN_FILES_H

#include "base/bytes.h"
#include "compute/sort_order.h"
#include "compute/transform.h"
#include "data/write/row_file.h"
#include "io/store.h"
#include "parquet/format/parquet.h"
#include "parquet/write/writer_options.h"
#include "runtime/array.h"
#include "table/changes.h"
#include "types/value.h"
#include "types/vector.h"

typedef struct DataWriterOptions
{
	ObjectStore *store;			/* must track uncommitted files */
	const WriteOptions *write;
	const char *file_prefix;	/* files are <prefix>-<n>.parquet */
	int		   *file_number;	/* next <n>; incremented for each file */
	uint64_t	min_file_bytes; /* actual size needed to reach the target */
	size_t		memory_limit;	/* soft limit for open files, in bytes */
	/* Do _row_id and _last_updated_sequence_number follow the columns? */
	bool		row_ids;		/* preserves row lineage in v3 rewrites */

	/*
	 * If set, ids from this one on are written as NULL, so that the commit
	 * assigns new ones.
	 */
	const int64_t *first_provisional_id;

	/*
	 * If sort_order is set or partitions are many, rows are collected until
	 * data_writer_finish(), in sort_memory bytes (in addition to
	 * memory_limit) and temporary files.
	 */
	const LakeSortOrder *sort_order;
	size_t		sort_memory;
} DataWriterOptions;

/* Write state of one partition. */
typedef struct WriterPartition
{
	const LakePartitionSpec *spec;
	const LakeValue *values;
	uint32_t	number;
	/* the open file; file and writer are NULL if there is none */
	WrittenFile *file;
	LakeArena  *arena;			/* holds the Parquet writer */
	OutputFile *output;
	RowFile    *writer;
	size_t		held;			/* bytes in arena when last measured */
	/* this partition's slice of the sorted row numbers */
	uint32_t	row_count;
	uint32_t	first_row;
} WriterPartition;

typedef struct OpenFiles
{
	LakeArena  *arena;
	LakeArena  *scratch;
	DataWriterOptions options;
	const ParquetField *root;	/* its children are the columns */
	ParquetWriterOptions parquet;
	LAKE_ARRAY(WriterPartition *) partitions;	/* by number */
	LAKE_ARRAY(WrittenFile *) files;		/* in creation order */
	size_t		held;			/* the sum for all partitions */
	bool		is_crowded;		/* have files been closed to free memory? */
} OpenFiles;

/*
 * Initializes a zeroed set for files with the schema root, which is borrowed.
 * The caller may reset scratch between calls.
 */
extern void open_files_init(OpenFiles *set, LakeArena *arena, LakeArena *scratch,
							const DataWriterOptions *options,
							const ParquetField *root, int leaf_count);

/* Adds a partition under the next number.  values is copied, spec borrowed. */
extern WriterPartition *open_files_add_partition(OpenFiles *set,
												 const LakePartitionSpec *spec,
												 const LakeValue *values);

/* Returns a partition by its number, counting from 0. */
static inline WriterPartition *
open_files_partition(const OpenFiles *set, size_t number)
{
	return set->partitions.items[number];
}

/*
 * Writes count selected rows (the first count if selection is NULL) to a
 * partition, opening a file if needed and closing it at the target size.  May
 * flush or close other files to stay within the memory limit.
 */
extern void open_files_write(OpenFiles *set, WriterPartition *partition,
							 const LakeVector *const *columns,
							 const uint32_t *selection, uint32_t count);

/* Can open_files_copy() take the rows of this file? */
extern bool open_files_can_copy(const OpenFiles *set, const ParquetFile *file);

/* Like open_files_write(), for the rows of a file whose positions are not in deleted. */
extern void open_files_copy(OpenFiles *set, WriterPartition *partition, const ParquetFile *file,
							const LakeBitmap *deleted);

/* Closes the partition's open file, if it has one. */
extern void open_files_close(OpenFiles *set, WriterPartition *partition);

/*
 * Closes all files, and returns the *count files written, in the set's arena.
 */
extern const WrittenFile *const *open_files_finish(OpenFiles *set, int *count);

/* Discards all files created so far, including the closed ones. */
extern void open_files_cancel(OpenFiles *set);

#endif							/* LAKE_OPEN_FILES_H */

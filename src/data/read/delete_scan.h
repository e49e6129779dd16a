/*
 * Batch reader for delete files.
 */
#ifndef LAKE_DELETE_SCAN_H
#define LAKE_DELETE_SCAN_H

#include "base/roaring/bitmap.h"
#include "data/column/column_map.h"
#include "data/column/vector_convert.h"
#include "data/read/read_options.h"
#include "parquet/read/parquet_reader.h"
#include "table/name_mapping.h"
#include "table/task.h"
#include "types/type.h"
#include "types/vector.h"

typedef struct DeleteScan DeleteScan;

/* a delete file being read */
struct DeleteScan
{
	LakeArena  *arena;			/* must last while the file is read */
	bool		truncate;		/* nanoseconds, as in TaskReaderOptions */
	uint32_t	batch_rows;		/* per Parquet batch; 0 for BATCH_MAX_ROWS */
	FileSchema *schema;

	/* If set, delete_scan_all() may skip batches without any of these rows. */
	const LakeBitmap *wanted;
	int64_t		position;		/* there, of the current batch's first row */
	int			column_count;
	ColumnMap  *maps;
	VectorConverter **converters;
	ParquetReader *reader;
	const LakeVector **vectors; /* columns of the current batch */
};

/* Callback that receives a batch of at most BATCH_MAX_ROWS rows. */
typedef void (*RowsFunction) (void *arg, const LakeVector *const *columns,
							  uint32_t count);

/*
 * Opens a delete file and initializes scan, allocating in arena. See
 * file_schema_open() for mapping and for the errors.
 */
extern void delete_scan_open(DeleteScan *scan, LakeArena *arena,
							 const TaskReaderOptions *options,
							 const DeleteFile *file, const NameMapping *mapping);

/* Selects the count fields to read. Throws CORRUPT if the file lacks one. */
extern void delete_scan_begin(DeleteScan *scan,
							  const LakeField *const *fields, int count);

/*
 * Reads a row group and passes each batch to take, along with arg. The vectors
 * are valid only during the callback.
 */
extern void delete_scan_row_group(DeleteScan *scan, int row_group,
								  RowsFunction take, void *arg);

/* Likewise for a whole file, which can also be an Avro file. */
extern void delete_scan_all(DeleteScan *scan, RowsFunction take, void *arg);

#endif							/* LAKE_DELETE_SCAN_H */

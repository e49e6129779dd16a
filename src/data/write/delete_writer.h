/*
 * Writing of position delete files and of deletion vectors in Puffin files.
 */
#ifndef LAKE_DELETE_WRITER_H
#define LAKE_DELETE_WRITER_H

#include "base/roaring/bitmap.h"
#include "compute/transform.h"
#include "data/write/data_writer.h"
#include "table/changes.h"
#include "types/value.h"

/* The deleted rows of a data file.  Pass at most one entry per data file. */
typedef struct FileDeletes
{
	const char *path;			/* exactly as in the manifest */
	const LakePartitionSpec *spec;
	const LakeValue *partition;
	const LakeBitmap *positions;	/* not empty */
} FileDeletes;

/*
 * Writes position delete files (format version 2) for count entries in any
 * order.  Each data file or each partition, according to deletes_by_file,
 * gets its own delete files, split at the target size.  Returns *file_count
 * files in arena, which borrow the specs and partitions of the entries.
 *
 * Iceberg spec, "Position Delete Files".
 */
extern const WrittenFile *const *position_deletes_write(LakeArena *arena,
														const DataWriterOptions *options,
														const FileDeletes *deletes,
														int count,
														int *file_count);

/*
 * Writes count deletion vectors to a Puffin file each, or all to one bare
 * file (see locate_vectors).  Returns one WrittenFile per entry, in input order
 * and in arena; they borrow the specs and partitions of the entries.  Throws
 * LIMIT if a vector is too large.
 *
 * Iceberg spec, "Deletion Vectors".
 */
extern const WrittenFile *const *deletion_vectors_write(LakeArena *arena,
														const DataWriterOptions *options,
														const FileDeletes *deletes,
														int count);

#endif							/* LAKE_DELETE_WRITER_H */

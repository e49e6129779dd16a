/*
 * Describing existing Parquet files as data files of a table.
 */
#ifndef LAKE_FILE_IMPORT_H
#define LAKE_FILE_IMPORT_H

#include "io/file_pattern.h"
#include "runtime/array.h"
#include "table/format.h"

/* A field of the table and the unit of its durations in the files */
typedef struct DurationField
{
	int32_t		id;
	int32_t		unit;			/* in nanoseconds, or 0 for other values */
	const char *location;		/* of the first such file */
} DurationField;

typedef LAKE_ARRAY(DurationField)
DurationFields;

/*
 * Returns one WrittenFile for each listed file, in arena, with the metrics and
 * the partition that its footer and location imply.  The result borrows
 * write->spec.  mapping is the name mapping that the table will have.
 * Appends the units of the files' fields to *durations.
 *
 * Throws INVALID, naming the file, unless it fits write->schema and provably
 * belongs to one partition.
 */
extern const WrittenFile *const *file_import_describe(LakeArena *arena, ObjectStore *store,
													  const WriteOptions *write,
													  const NameMapping *mapping, FileList list,
													  DurationFields *durations);

/*
 * Returns the location of one of count files that is the same as another of them,
 * or that any retained snapshot of the table refers to, or else NULL.  arena is
 * used only for temporary memory.
 */
extern const char *file_import_find_duplicate(LakeArena *arena, ObjectStore *store,
											  const LakeTable *table,
											  const WrittenFile *const *files, int count);

#endif							/* LAKE_FILE_IMPORT_H */

/*
 * Finding rows again after a compaction has copied them to other files.
 */
#ifndef LAKE_MOVED_ROWS_H
#define LAKE_MOVED_ROWS_H

#include "base/roaring/bitmap.h"
#include "data/read/read_options.h"
#include "table/history.h"

/* A row and its copy */
typedef struct MovedRow
{
	const ScanTask *source;
	uint64_t	source_position;
	const ScanTask *target;
	uint64_t	target_position;
	size_t		equal_row;		/* index of the previous equal row, or its own */
} MovedRow;

/*
 * changes describes a "replace" snapshot.  positions[i] selects rows of the
 * removed file changes->files[i], or is NULL.  Rows are compared by the columns
 * in options.
 *
 * Returns *count rows in arena, ordered by source and position, each with a
 * different copy.  Returns NULL if a row had been deleted, has no copy, or equals a
 * copied row that is not selected.  Throws the errors of reading, and LIMIT
 * beyond KEY_SET_MAX_KEYS distinct rows.
 */
extern const MovedRow *moved_rows_find(LakeArena *arena, const TaskReaderOptions *options,
									   const ChangePlan *changes,
									   const LakeBitmap *const *positions, size_t *count);

#endif							/* LAKE_MOVED_ROWS_H */

/*
 * External sorting of rows that arrive and leave as vectors.
 *
 * Each row belongs to a numbered group, such as its partition.  Rows are
 * sorted by group, then by the sort order, then by arrival.
 */
#ifndef LAKE_ROW_SORTER_H
#define LAKE_ROW_SORTER_H

#include "compute/sort_order.h"
#include "types/vector.h"

typedef struct RowSorter RowSorter;

/*
 * Creates a sorter in a child of arena.  *schema is copied, but its fields are
 * borrowed.  The sorter uses "memory" bytes, or a few hundred kilobytes if
 * that is more, plus a few copies of the largest row.  Other rows are kept in
 * temporary files.  Throws UNSUPPORTED if the order does not fit the schema.
 */
extern RowSorter *row_sorter_create(LakeArena *arena, const LakeSchema *schema,
									const LakeSortOrder *order, size_t memory);

/*
 * Adds copies of count selected rows (the first count if selection is NULL).
 * columns has one vector per field, in the layouts of batch.h.  Throws LIMIT
 * for a row of 1 GB or more.
 */
extern void row_sorter_add(RowSorter *sorter, uint32_t group,
						   const LakeVector *const *columns,
						   const uint32_t *selection, uint32_t count);

/*
 * Fetches the next batch of sorted rows, all of one group, and returns their
 * number, or 0 at the end.  The vectors are valid until the next call.  No row
 * may be added after the first call.
 */
extern uint32_t row_sorter_next(RowSorter *sorter, uint32_t *group,
								const LakeVector *const **columns);

/* Has the sorter written rows to a temporary file? */
extern bool row_sorter_has_spilled(const RowSorter *sorter);

/* Releases the sorter's memory and temporary files.  Never throws. */
extern void row_sorter_destroy(RowSorter *sorter);

#endif							/* LAKE_ROW_SORTER_H */

/*
 * Buffering of one Parquet leaf column: collects levels and values, chooses
 * their encoding and decides where pages end. Finished pages stay in memory
 * until the row group is written.
 */
#ifndef LAKE_COLUMN_WRITER_H
#define LAKE_COLUMN_WRITER_H

#include "parquet/write/file_layout.h"
#include "parquet/write/writer_state.h"
#include "types/vector.h"

/* Resets the leaf for a new chunk, which is allocated in leaf->arena. */
extern void leaf_writer_begin(LeafWriter *leaf);

/*
 * Copies count rows of a top-level primitive column into the chunk. selection
 * lists their indexes; if it is NULL, they are consecutive from "first".
 * Throws INTERNAL for a NULL in a required column or a fixed-length value of
 * the wrong size, as well as the errors of page_finish.
 */
extern void leaf_writer_add(LeafWriter *leaf, const LakeVector *vector,
							const uint32_t *selection, uint32_t first,
							uint32_t count);

/*
 * Copies count entries of a nested leaf, which must form whole rows, into the
 * chunk. values holds an index into vector for each entry whose definition
 * level is max_def. Throws INTERNAL for a fixed-length value of the wrong
 * size, as well as the errors of page_finish.
 */
extern void leaf_writer_add_levels(LeafWriter *leaf, const uint16_t *reps,
								   const uint16_t *defs, uint32_t count,
								   const LakeVector *vector,
								   const uint32_t *values);

/* Finishes the current page, if it has rows.  The rest of the chunk uses PLAIN encoding. */
extern void leaf_writer_end_page(LeafWriter *leaf);

/*
 * After leaf_writer_end_page(), appends a complete PLAIN page of a top-level primitive column.
 * block is in leaf->arena and has the codec of the options.  plain_size is its size in bytes
 * before compression.  The caller updates the chunk's bounds and Bloom filter.
 */
extern void leaf_writer_add_page(LeafWriter *leaf, PageBlock *block, PageRecord record,
								 uint32_t rows, size_t plain_size);

/* Estimates the chunk's compressed size in bytes, including buffered data. */
extern uint64_t leaf_writer_size(const LeafWriter *leaf);

/*
 * Finishes the last data page and any dictionary page, leaving leaf->blocks
 * ready to write, and updates the file totals. Fills in the sizes, counts and
 * bounds of *chunk, allocating the bounds in arena. Throws the errors of
 * page_finish.
 */
extern void leaf_writer_finish(LeafWriter *leaf, LakeArena *arena,
							   ChunkRecord *chunk);

#endif							/* LAKE_COLUMN_WRITER_H */

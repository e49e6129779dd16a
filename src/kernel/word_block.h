/*
 * Serialization of word columns, for temporary files.
 */
#ifndef LAKE_WORD_BLOCK_H
#define LAKE_WORD_BLOCK_H

#include "kernel/word.h"

/* Collects the rows of one block */
typedef struct BlockWriter BlockWriter;

/* Receives a finished block, which is valid only during the call. */
typedef void (*BlockSink) (void *arg, LakeBytes block);

/*
 * Creates a writer in arena for rows of column_count columns.  types is
 * borrowed.  Blocks have about 32 kB unless their rows are very large.
 */
extern BlockWriter *block_writer_create(LakeArena *arena, const WordType *const *types,
										int column_count, BlockSink sink, void *arg);

/* Appends count rows of the columns, and passes each full block to the sink. */
extern void block_writer_add(BlockWriter *writer, const WordColumn *columns, uint32_t count);

/* Passes any remaining rows to the sink. */
extern void block_writer_flush(BlockWriter *writer);

/* Returns the number of rows in a block. */
extern uint32_t block_row_count(const uint8_t *block);

/* Returns the number of bytes in a block. */
extern size_t block_size(const uint8_t *block);

/*
 * Decodes a block in place, and returns its number of rows.  block must be
 * 8-byte aligned.  The column_count elements of columns will point into it.
 */
extern uint32_t block_decode(uint8_t *block, int column_count, WordColumn *columns);

#endif							/* LAKE_WORD_BLOCK_H */

/*
 * A sequence of rows that can be read in order or by position, from memory or a temporary file.
 *
 * Rows are numbered from 0 in the order in which they are added.
 */
#ifndef LAKE_BLOCK_STORE_H
#define LAKE_BLOCK_STORE_H

#include "kernel/word.h"

typedef struct BlockStore BlockStore;

/* A reader's current block.  It is initially all zeros, and belongs to one store. */
typedef struct BlockCursor
{
	int64_t		first;			/* the position of the block's first row */
	int64_t		end;
	WordColumn *columns;

	/*
	 * Has the block been read from the file?  Then the columns are valid
	 * until the cursor moves, and otherwise until their rows are trimmed.
	 */
	bool		is_copy;
	uint8_t    *buffer;
	size_t		allocated;
} BlockCursor;

/*
 * Creates a store in arena, which also gets the file and the buffers of cursors.  types
 * has column_count elements and is borrowed.  Blocks go to the file while "memory" bytes
 * are in use, and their sizes are added to *written.
 */
extern BlockStore *block_store_create(LakeArena *arena, const WordType *const *types,
									  int column_count, size_t memory, uint64_t *written);

/* Appends count rows of the columns.  Throws if the file cannot be written. */
extern void block_store_add(BlockStore *store, const WordColumn *columns, uint32_t count);

/* Ends the current block, so that all rows can be read, and returns their number. */
extern int64_t block_store_flush(BlockStore *store);

/* Returns the size in bytes of the largest block so far. */
extern size_t block_store_largest(const BlockStore *store);

/* Returns the most bytes that the blocks in memory have taken at once. */
extern size_t block_store_peak_memory(const BlockStore *store);

/* Allows the rows before a position to be freed. */
extern void block_store_trim(BlockStore *store, int64_t position);

/* Removes all rows.  Each cursor must be rewound before it is used again. */
extern void block_store_clear(BlockStore *store);

/* Deletes most of the file, in steps that can be interrupted.  Nothing may be read afterwards. */
extern void block_store_discard(BlockStore *store);

/*
 * Moves a cursor to the next block of a store that is not trimmed.  Returns the number of
 * its rows, or 0 if no more blocks are finished yet.
 */
extern uint32_t block_store_next(BlockStore *store, BlockCursor *cursor);

/* Moves a cursor before the first block. */
static inline void
block_cursor_rewind(BlockCursor *cursor)
{
	cursor->first = cursor->end = 0;
}

/* The slow path of block_store_seek() */
extern void block_store_load(BlockStore *store, BlockCursor *cursor, int64_t position);

/* Moves a cursor to the block that has a row, and returns the row's index in it. */
static inline uint32_t
block_store_seek(BlockStore *store, BlockCursor *cursor, int64_t position)
{
	if (position < cursor->first || position >= cursor->end)
		block_store_load(store, cursor, position);
	return (uint32_t) (position - cursor->first);
}

#endif							/* LAKE_BLOCK_STORE_H */

/*
 * Columns of any length, which grow by batches.
 */
#ifndef LAKE_COLUMN_BUFFER_H
#define LAKE_COLUMN_BUFFER_H

#include "kernel/word.h"

typedef struct ColumnBuffer
{
	LakeArena  *arena;
	const WordType *const *types;
	int			column_count;
	WordColumn *columns;		/* their arrays move when rows are added */
	bool	  **nulls;			/* by column; created on first use */
	uint32_t	count;
	uint32_t	capacity;
	LakeArena  *values;			/* for copied values */
	size_t		value_bytes;	/* their total size */
	uint8_t    *free_space;		/* for more values */
	size_t		free_bytes;
} ColumnBuffer;

/*
 * Initializes an empty buffer that allocates in arena.  types has column_count elements
 * and is borrowed.  If it is NULL, the values that words point to are not copied.
 */
extern void column_buffer_init(ColumnBuffer *buffer, LakeArena *arena,
							   const WordType *const *types, int column_count);

/* Appends count rows of the columns, at most VECTOR_ROWS, from row "first" on. */
extern void column_buffer_add(ColumnBuffer *buffer, const WordColumn *columns, uint32_t first,
							  uint32_t count);

/* Removes all rows, but keeps the columns' arrays. */
extern void column_buffer_clear(ColumnBuffer *buffer);

/* Returns the number of bytes in use. */
static inline size_t
column_buffer_size(const ColumnBuffer *buffer)
{
	return buffer->count * (size_t) buffer->column_count * (sizeof(Word) + 1) +
		buffer->value_bytes;
}

#endif							/* LAKE_COLUMN_BUFFER_H */

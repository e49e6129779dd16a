/*
 * Row-wise storage of word columns, for hash tables.
 *
 * A record consists of one word per column, a bitmap of NULLs, and some bytes
 * of state for the owner.  Records are numbered from 0 and never move.
 */
#ifndef LAKE_RECORD_ARRAY_H
#define LAKE_RECORD_ARRAY_H

#include "kernel/word.h"

#define RECORD_NONE			UINT32_C(0x7fffffff)	/* not a record number */
#define RECORD_MAX_COUNT	(UINT32_C(1) << 30)
#define RECORDS_PER_BLOCK	1024

typedef struct RecordColumn
{
	bool		has_nulls;
	bool		has_pointers;
} RecordColumn;

typedef struct RecordArray
{
	LakeArena  *arena;
	const WordType *const *types;
	int			column_count;
	RecordColumn *columns;
	size_t		width;			/* of a record, a multiple of 8 bytes */
	size_t		state_offset;	/* the state is at the end of the record */
	uint32_t	count;
	uint8_t   **blocks;
	size_t		block_capacity;
	uint64_t	generation;		/* of the copied values */
	size_t		value_bytes;	/* their total size */
	uint8_t    *free_space;		/* for more values */
	size_t		free_bytes;
	const uint64_t **short_values;	/* recent copies, by their hash */
	void	   *slab;			/* the latest, which links to the one before */
	uint8_t    *slab_end;
	size_t		slab_free_bytes;
} RecordArray;

/*
 * Initializes an empty array that allocates in arena.  types has column_count
 * elements and is borrowed.  state_size is in bytes.
 */
extern void record_array_init(RecordArray *array, LakeArena *arena,
							  const WordType *const *types, int column_count,
							  size_t state_size);

/*
 * Appends one row of the columns, with copies of the values that it points to
 * and a zeroed state, and returns its number.  Throws LIMIT if the array is full.
 */
extern uint32_t record_array_add(RecordArray *array, const WordColumn *columns,
								 uint32_t row);

/* Adds a block of zeroed records, for record_array_append(). */
extern void record_array_grow(RecordArray *array);

/* Returns one column of count records, in arena.  Pointers are into the array. */
extern WordColumn record_array_column(LakeArena *arena, const RecordArray *array,
									  int column, const uint32_t *ids, uint32_t count);

/* Returns the first column_count columns of count consecutive records, in arena. */
extern WordColumn *record_array_range(LakeArena *arena, const RecordArray *array,
									  int column_count, uint32_t first, uint32_t count);

/*
 * Frees most of a large array, in steps that can be interrupted.  Its arena must be
 * reset afterwards.
 */
extern void record_array_discard(RecordArray *array);

/* Returns the number of bytes in use. */
static inline size_t
record_array_size(const RecordArray *array)
{
	return array->count * array->width + array->value_bytes + array->slab_free_bytes;
}

static inline uint8_t *
record_at(const RecordArray *array, uint32_t id)
{
	return array->blocks[id / RECORDS_PER_BLOCK] + (id % RECORDS_PER_BLOCK) * array->width;
}

/* Appends a record of zeros, and returns its words.  Throws LIMIT if the array is full. */
static inline Word *
record_array_append(RecordArray *array)
{
	if (array->count % RECORDS_PER_BLOCK == 0)
		record_array_grow(array);
	return (Word *) record_at(array, array->count++);
}

static inline void *
record_state(const RecordArray *array, uint32_t id)
{
	return record_at(array, id) + array->state_offset;
}

static inline bool
record_is_null(const RecordArray *array, const uint8_t *record, int column)
{
	return (record[(size_t) array->column_count * sizeof(Word) + (size_t) column / 8] >>
			(column % 8)) & 1;
}

#endif							/* LAKE_RECORD_ARRAY_H */

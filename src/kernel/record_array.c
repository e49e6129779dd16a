/*
 * Row-wise storage of word columns, for hash tables.
 */
#include "kernel/record_array.h"

#define VALUE_BLOCK_BYTES ((size_t) 32 << 10)
#define SHORT_VALUE_BITS	7

/*
 * The C library can hold back small allocations that have been freed, and then
 * return gigabytes to the operating system in one uninterruptible call.  A large
 * array therefore grows by slabs, whose size makes it map each one separately.
 */
#define LARGE_ARRAY_BYTES	((size_t) 192 << 20)
#define SLAB_BYTES			((size_t) 32 << 20)

/* A medium array grows by smaller slabs, which can still hold huge pages. */
#define MEDIUM_ARRAY_BYTES	((size_t) 12 << 20)
#define MEDIUM_SLAB_BYTES	((size_t) 8 << 20)

void
record_array_init(RecordArray *array, LakeArena *arena, const WordType *const *types,
				  int column_count, size_t state_size)
{
	size_t		columns = (size_t) column_count;
	size_t		width = word_align(columns * sizeof(Word) + (columns + 7) / 8 + state_size);

	*array = (RecordArray)
	{
		.arena = arena,
			.types = types,
			.column_count = column_count,
			.columns = lake_alloc_array(arena, columns, sizeof(RecordColumn)),
			.width = width,
			.state_offset = width - state_size,
			.generation = word_new_generation()
	};
}

/* size must be a multiple of 8. */
static uint8_t *
allocate(RecordArray *array, size_t size)
{
	size_t		used = record_array_size(array);
	size_t		slab_size = used < LARGE_ARRAY_BYTES ? MEDIUM_SLAB_BYTES : SLAB_BYTES;

	if (used < MEDIUM_ARRAY_BYTES || size > slab_size / 16)
		return lake_alloc_raw(array->arena, size);
	if (size > array->slab_free_bytes)
	{
		void	  **slab = word_alloc_large(array->arena, slab_size);

		*slab = array->slab;
		array->slab = slab;
		array->slab_end = (uint8_t *) slab + slab_size;
		array->slab_free_bytes = slab_size - sizeof(Word);
	}
	array->slab_free_bytes -= size;
	return array->slab_end - array->slab_free_bytes - size;
}

void
record_array_discard(RecordArray *array)
{
	while (array->slab != NULL)
	{
		void	  **slab = array->slab;

		array->slab = *slab;
		lake_free(array->arena, slab);
		lake_check_interrupts();
	}
}

void
record_array_grow(RecordArray *array)
{
	size_t		block = array->count / RECORDS_PER_BLOCK;

	if (array->count >= RECORD_MAX_COUNT)
		lake_throw(LAKE_ERROR_LIMIT, "hash table has too many rows");
	if (block == array->block_capacity)
	{
		size_t		capacity = block == 0 ? 8 : block * 2;

		array->blocks = lake_realloc(array->arena, array->blocks, block * sizeof(uint8_t *),
									 capacity * sizeof(uint8_t *));
		array->block_capacity = capacity;
	}
	array->blocks[block] = memset(allocate(array, RECORDS_PER_BLOCK * array->width), 0,
								  RECORDS_PER_BLOCK * array->width);
}

/* Copies size bytes to an aligned address in the array. */
static Word
copy_value(RecordArray *array, Word value, size_t size)
{
	size_t		space = word_align(size);
	uint8_t    *copy;

	if (space > VALUE_BLOCK_BYTES / 8)
		copy = allocate(array, space);
	else
	{
		if (space > array->free_bytes)
		{
			array->free_space = allocate(array, VALUE_BLOCK_BYTES);
			array->free_bytes = VALUE_BLOCK_BYTES;
		}
		copy = array->free_space;
		array->free_space += space;
		array->free_bytes -= space;
	}
	array->value_bytes += space;
	return word_from_pointer(memcpy(copy, word_to_pointer(value), size));
}

/*
 * Returns a copy of a value that fits in a word, which recent records may share.  Such
 * values are often few, like codes or the empty string, and then stay in the cache.
 */
static Word
copy_short_value(RecordArray *array, Word value, size_t size)
{
	uint64_t	bytes = 0;
	const uint64_t **copy;

	memcpy(&bytes, word_to_pointer(value), size);
	if (array->short_values == NULL)
		array->short_values = lake_alloc(array->arena, sizeof *copy << SHORT_VALUE_BITS);
	copy = &array->short_values[word_mix(0, bytes) >> (64 - SHORT_VALUE_BITS)];
	if (*copy == NULL || **copy != bytes)
		*copy = word_to_pointer(copy_value(array, word_from_pointer(&bytes), sizeof bytes));
	return word_from_pointer(*copy);
}

uint32_t
record_array_add(RecordArray *array, const WordColumn *columns, uint32_t row)
{
	int			column_count = array->column_count;
	Word	   *words = record_array_append(array);
	uint8_t    *rest = (uint8_t *) (words + column_count);

	for (int i = 0; i < column_count; i++)
	{
		const WordType *type = array->types[i];
		Word		value = columns[i].values[row];
		size_t		size;

		if (word_is_null(&columns[i], row))
		{
			rest[i / 8] |= (uint8_t) (1 << (i % 8));
			array->columns[i].has_nulls = true;
		}
		else if (type->size != NULL && (size = type->size(type, value)) > 0)
		{
			value = size <= sizeof(Word) ? copy_short_value(array, value, size) :
				copy_value(array, value, size);
			array->columns[i].has_pointers = true;
		}
		words[i] = value;
	}
	return array->count - 1;
}

WordColumn
record_array_column(LakeArena *arena, const RecordArray *array, int column,
					const uint32_t *ids, uint32_t count)
{
	const RecordArray copy = *array;	/* cannot be aliased by the stores */
	Word	   *values = word_alloc(arena, count);
	bool	   *nulls = NULL;

	for (uint32_t i = 0; i < count; i++)
		values[i] = ((const Word *) record_at(&copy, ids[i]))[column];
	if (array->columns[column].has_nulls)
	{
		nulls = lake_alloc_raw(arena, count);
		for (uint32_t i = 0; i < count; i++)
			nulls[i] = record_is_null(&copy, record_at(&copy, ids[i]), column);
	}
	return (WordColumn) {values, nulls, array->columns[column].has_pointers ?
						 array->generation : GENERATION_PERMANENT};
}

WordColumn *
record_array_range(LakeArena *arena, const RecordArray *array, int column_count,
				   uint32_t first, uint32_t count)
{
	WordColumn *columns = lake_alloc_array(arena, (size_t) column_count, sizeof *columns);
	uint32_t   *ids = word_alloc_rows(arena, count);

	for (uint32_t i = 0; i < count; i++)
		ids[i] = first + i;
	for (int i = 0; i < column_count; i++)
		columns[i] = record_array_column(arena, array, i, ids, count);
	return columns;
}

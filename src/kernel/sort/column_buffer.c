/*
 * Columns of any length, which grow by batches.
 */
#include "base/long_copy.h"
#include "kernel/sort/column_buffer.h"

#define VALUE_BLOCK_BYTES	((size_t) 32 << 10)
#define RECENT_BITS			8

void
column_buffer_init(ColumnBuffer *buffer, LakeArena *arena, const WordType *const *types,
				   int column_count)
{
	*buffer = (ColumnBuffer) {.arena = arena, .types = types, .column_count = column_count};
	buffer->columns = lake_alloc_array(arena, (size_t) column_count, sizeof(WordColumn));
	buffer->nulls = lake_alloc_array(arena, (size_t) column_count, sizeof(bool *));
	buffer->values = lake_arena_create(arena, "buffered values");
	column_buffer_clear(buffer);
}

void
column_buffer_clear(ColumnBuffer *buffer)
{
	for (int i = 0; i < buffer->column_count; i++)
	{
		buffer->columns[i].nulls = NULL;
		buffer->columns[i].generation = GENERATION_PERMANENT;
	}
	if (buffer->value_bytes > 0)
		lake_arena_reset(buffer->values);
	buffer->count = 0;
	buffer->value_bytes = buffer->free_bytes = 0;
}

static void
grow(ColumnBuffer *buffer, uint32_t needed)
{
	uint32_t	capacity = needed * 2;

	for (int i = 0; i < buffer->column_count; i++)
	{
		WordColumn *column = &buffer->columns[i];
		Word	   *words = word_alloc_large(buffer->arena, capacity * sizeof(Word));

		if (buffer->count > 0)
			long_copy(words, column->values, buffer->count * sizeof(Word));
		word_free_large(buffer->arena, (Word *) (uintptr_t) column->values,
						buffer->capacity * sizeof(Word));
		column->values = words;
		if (buffer->nulls[i] != NULL)
			buffer->nulls[i] = lake_realloc(buffer->arena, buffer->nulls[i], buffer->count,
											capacity);
		if (column->nulls != NULL)
			column->nulls = buffer->nulls[i];
	}
	buffer->capacity = capacity;
}

static void
add_nulls(ColumnBuffer *buffer, int column, const bool *nulls, uint32_t count)
{
	if (buffer->columns[column].nulls == NULL)
	{
		if (nulls == NULL)
			return;
		if (buffer->nulls[column] == NULL)
			buffer->nulls[column] = lake_alloc_raw(buffer->arena, buffer->capacity);
		buffer->columns[column].nulls = memset(buffer->nulls[column], 0, buffer->count);
	}
	if (nulls == NULL)
		memset(buffer->nulls[column] + buffer->count, 0, count);
	else
		memcpy(buffer->nulls[column] + buffer->count, nulls, count);
}

/* Copies size bytes to an aligned address in the buffer. */
static Word
copy_value(ColumnBuffer *buffer, Word value, size_t size)
{
	size_t		space = word_align(size);
	uint8_t    *copy;

	if (space > VALUE_BLOCK_BYTES / 8)
		copy = lake_alloc_raw(buffer->values, space);
	else
	{
		if (space > buffer->free_bytes)
		{
			buffer->free_space = lake_alloc_raw(buffer->values, VALUE_BLOCK_BYTES);
			buffer->free_bytes = VALUE_BLOCK_BYTES;
		}
		copy = buffer->free_space;
		buffer->free_space += space;
		buffer->free_bytes -= space;
	}
	buffer->value_bytes += space;
	return word_from_pointer(memcpy(copy, word_to_pointer(value), size));
}

/*
 * Replaces the pointers among count words, which equal "from", with pointers to copies.
 * Rows that share a value, as those from a dictionary do, mostly share its copy.
 */
static void
copy_values(ColumnBuffer *buffer, const WordType *type, const Word *from, Word *to, uint32_t count)
{
	uint16_t	recent[1 << RECENT_BITS] = {0};

	for (uint32_t i = 0; i < count; i++)
	{
		uint16_t   *row = &recent[word_mix(0, (uint64_t) from[i]) >> (64 - RECENT_BITS)];
		size_t		size;

		if (i > 0 && from[*row] == from[i])
			to[i] = to[*row];
		else if (from[i] != 0 && (size = type->size(type, from[i])) > 0)
			to[i] = copy_value(buffer, from[i], size);
		*row = (uint16_t) i;
	}
}

void
column_buffer_add(ColumnBuffer *buffer, const WordColumn *columns, uint32_t first, uint32_t count)
{
	if (count == 0)
		return;
	if (buffer->count + count > buffer->capacity)
		grow(buffer, buffer->count + count);
	for (int i = 0; i < buffer->column_count; i++)
	{
		WordColumn *column = &buffer->columns[i];
		Word	   *words = (Word *) (uintptr_t) column->values + buffer->count;
		size_t		old_bytes = buffer->value_bytes;

		memcpy(words, columns[i].values + first, count * sizeof(Word));
		add_nulls(buffer, i, columns[i].nulls == NULL ? NULL : columns[i].nulls + first, count);
		if (buffer->types != NULL && buffer->types[i]->size != NULL)
			copy_values(buffer, buffer->types[i], columns[i].values + first, words, count);
		if (buffer->types == NULL && columns[i].generation != GENERATION_PERMANENT)
			column->generation = GENERATION_NONE;
		else if (buffer->value_bytes > old_bytes && column->generation == GENERATION_PERMANENT)
			column->generation = word_new_generation();
	}
	buffer->count += count;
}

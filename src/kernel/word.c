/*
 * Selecting and hashing the rows of word columns.
 */
#include <sys/mman.h>

#include "kernel/word.h"

#define FREE_STEP_BYTES ((size_t) 64 << 20)
#define HUGE_PAGE_BYTES ((size_t) 2 << 20)

const WordType word_type_plain = {0};

uint64_t
word_new_generation(void)
{
	static uint64_t last = GENERATION_PERMANENT;

	return ++last;
}

const uint32_t *
word_all_rows(void)
{
	static uint32_t rows[VECTOR_ROWS];

	if (rows[1] == 0)
	{
		for (uint32_t i = 0; i < VECTOR_ROWS; i++)
			rows[i] = i;
	}
	return rows;
}

WordColumn
word_null_column(void)
{
	static const Word zeros[VECTOR_ROWS];
	static bool nulls[VECTOR_ROWS];

	if (!nulls[0])
		memset(nulls, true, sizeof nulls);
	return (WordColumn) {zeros, nulls, GENERATION_PERMANENT};
}

Word *
word_alloc(LakeArena *arena, uint32_t count)
{
	return lake_alloc_raw(arena, count * sizeof(Word));
}

uint32_t *
word_alloc_rows(LakeArena *arena, uint32_t count)
{
	return lake_alloc_raw(arena, count * sizeof(uint32_t));
}

void *
word_alloc_large(LakeArena *arena, size_t size)
{
	uint8_t    *data = lake_alloc_raw(arena, size);

#ifdef MADV_HUGEPAGE
	size_t		skip = -(uintptr_t) data % HUGE_PAGE_BYTES;

	/* This is only advice, so a failure does not matter. */
	if (size >= skip + HUGE_PAGE_BYTES)
		(void) madvise(data + skip, (size - skip) / HUGE_PAGE_BYTES * HUGE_PAGE_BYTES,
					   MADV_HUGEPAGE);
#endif
	return data;
}

void
word_free_large(LakeArena *arena, void *data, size_t size)
{
	/* The C library shrinks a large allocation in place. */
	for (; data != NULL && size > 2 * FREE_STEP_BYTES; size -= FREE_STEP_BYTES)
	{
		data = lake_realloc(arena, data, 0, size - FREE_STEP_BYTES);
		lake_check_interrupts();
	}
	lake_free(arena, data);
}

const uint32_t *
word_select_rows(LakeArena *arena, const uint32_t *rows, const uint32_t *positions,
				 uint32_t count)
{
	uint32_t   *result;

	if (rows == word_all_rows())
		return positions;
	if (positions == word_all_rows())
		return rows;
	result = word_alloc_rows(arena, count);
	for (uint32_t i = 0; i < count; i++)
		result[i] = rows[positions[i]];
	return result;
}

WordColumn
word_select(LakeArena *arena, const WordColumn *column, const uint32_t *rows,
			uint32_t count)
{
	const Word *source = column->values;
	Word	   *values;
	bool	   *nulls = NULL;

	if (rows == word_all_rows())
		return *column;
	values = word_alloc(arena, count);
	for (uint32_t i = 0; i < count; i++)
		values[i] = source[rows[i]];
	if (column->nulls != NULL)
	{
		nulls = lake_alloc_raw(arena, count);
		for (uint32_t i = 0; i < count; i++)
			nulls[i] = column->nulls[rows[i]];
	}
	return (WordColumn) {values, nulls, column->generation};
}

WordColumn *
word_select_all(LakeArena *arena, const WordColumn *columns, int column_count,
				const uint32_t *rows, uint32_t count)
{
	WordColumn *result = lake_alloc_raw(arena, (size_t) column_count * sizeof *result);

	for (int i = 0; i < column_count; i++)
		result[i] = word_select(arena, &columns[i], rows, count);
	return result;
}

uint32_t
word_true_rows(const WordColumn *column, const uint32_t *rows, uint32_t count,
			   uint32_t *result)
{
	const Word *values = column->values;
	uint32_t	found = 0;

	for (uint32_t i = 0; i < count; i++)
	{
		result[found] = rows[i];
		found += values[i] != 0;
	}
	return found;
}

const uint32_t *
word_rows_without_nulls(LakeArena *arena, const WordColumn *columns, int column_count,
						uint32_t *count)
{
	const uint32_t *rows = word_all_rows();

	for (int column = 0; column < column_count; column++)
	{
		const bool *nulls = columns[column].nulls;
		uint32_t   *result;
		uint32_t	found = 0;

		if (nulls == NULL)
			continue;
		result = word_alloc_rows(arena, *count);
		for (uint32_t i = 0; i < *count; i++)
		{
			result[found] = rows[i];
			found += !nulls[rows[i]];
		}
		if (found < *count)
			rows = result;
		*count = found;
	}
	return rows;
}

void
word_hash_rows(const WordType *const *types, const WordColumn *columns, int key_count,
			   uint32_t count, uint64_t *hashes)
{
	memset(hashes, 0, count * sizeof *hashes);
	for (int key = 0; key < key_count; key++)
	{
		const WordType *type = types[key];
		const Word *values = columns[key].values;

		if (type->hash == NULL)
		{
			for (uint32_t i = 0; i < count; i++)
				hashes[i] = word_mix(hashes[i], (uint64_t) values[i]);
			continue;
		}
		for (uint32_t i = 0; i < count; i++)
			hashes[i] = word_mix(hashes[i], word_is_null(&columns[key], i) ? 0 :
								 type->hash(type, values[i]));
	}
}

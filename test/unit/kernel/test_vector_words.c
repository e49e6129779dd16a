/*
 * Tests for loading words from column vectors.
 */
#include "unit.h"

#include "word_fixture.h"
#include "kernel/vector_words.h"

static const WordMapping identity = {INT64_MIN, INT64_MAX, 0, 0};

static void
maps_each_layout(LakeArena *arena)
{
	static const int32_t narrow[] = {-5, 0, 7, INT32_MIN};
	static const int64_t medium[] = {-5, 0, 7, INT32_MIN};
	static const LakeInt128 wide[] = {-5, 0, 7, INT32_MIN};
	static const VectorLayout layouts[] = {VECTOR_I32, VECTOR_I64, VECTOR_I128};
	const void *const arrays[] = {narrow, medium, wide};
	const WordMapping mapping = {-5, 7, 8, 3};
	const uint32_t rows[] = {2, 0, 1, 0, 3};

	for (int i = 0; i < 12; i++)
	{
		bool		has_dictionary = i & 1;
		bool		has_nulls = i & 2;
		LakeDictionary dict = {1, layouts[i / 4], 4, arrays[i / 4]};
		const uint32_t codes[] = {2, has_nulls ? UINT32_MAX : 1, 0, 3};
		LakeVector	vector = {
			.layout = layouts[i / 4], .count = 4,
			.nulls = has_nulls ? (uint8_t[]) {0, 1, 0, 0} : NULL,
			.values = has_dictionary ? NULL : arrays[i / 4], .dict = has_dictionary ? &dict : NULL,
			.codes = codes
		};
		WordColumn	column;

		CHECK(!vector_words_load(arena, &vector, &mapping, rows, 5, &column));
		CHECK(vector_words_load(arena, &vector, &mapping, rows, 4, &column));
		for (uint32_t row = 0; row < 4; row++)
			CHECK(has_value(arena, &word_type_plain, &column, row,
							has_nulls && rows[row] == 1 ? NO_VALUE :
							medium[has_dictionary ? codes[rows[row]] : rows[row]] * 256 + 3));
	}
}

static void
rejects_values_beyond_64_bits(LakeArena *arena)
{
	const LakeInt128 values[] = {
		INT64_MIN, INT64_MAX, (LakeInt128) 1 << 64, (LakeInt128) INT64_MIN - 1
	};
	LakeVector	vector = {.layout = VECTOR_I128, .count = 4, .values = values};
	WordColumn	column;

	for (uint32_t row = 0; row < 4; row++)
		CHECK(vector_words_load(arena, &vector, &identity, &row, 1, &column) ?
			  column.values[0] == values[row] : row >= 2);
}

static const UnitTest tests[] = {
	UNIT(maps_each_layout),
	UNIT(rejects_values_beyond_64_bits),
};

UNIT_MAIN(tests)

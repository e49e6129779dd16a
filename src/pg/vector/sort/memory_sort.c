/*
 * Sorting rows that are in memory, by normalized keys.
 *
 * An item has a row number in its low bits.  A round fills the other bits with the codes
 * of as many keys as fit, and sorts the items as integers.  Each run of ties then gets a
 * round of its own.  Codes are relative to the smallest in their round, so a key takes
 * only the bits that its values need there, and one that was cut short fits the next time.
 *
 * Numbers are their own codes.  For any other key, the code is the rank of the value.
 * That takes the operator class's comparison function, but only for distinct values, and
 * only once for each if the order of their bytes turns out to be right.  For that, text is
 * ordered by the collation's primary weights if they are known, and then as the collation orders
 * single characters.  That is only a guess, which the comparisons check and correct.
 */
#include "postgres.h"

#include "miscadmin.h"

#include "kernel/sort/radix_sort.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/sort/memory_sort.h"

/* Strings that still tie after this many rounds are left to the comparison function. */
#define MAX_BYTE_ROUNDS 12

/* Correcting a guess by insertion may take this many moves, and one more for each value. */
#define SPARE_MOVES 32

/* Consecutive items with identical values */
typedef struct ValueRun
{
	Datum		abbreviation;
	Word		value;
	uint32		first;
	uint32		count;
} ValueRun;

typedef struct Sorting
{
	OrderKey   *keys;
	int			key_count;
	const WordColumn *columns;
	int			row_bits;
	uint64		row_mask;
	uint64	   *codes;			/* by position in the round; also scratch */
	ValueRun   *runs;
	uint32		run_capacity;
	uint8	   *ignored;		/* by row, for sort_by_weights(); or NULL */
} Sorting;

static inline int
compare_runs(const ValueRun *a, const ValueRun *b, OrderKey *key)
{
	if (a->abbreviation != b->abbreviation)
		return key->support.comparator(a->abbreviation, b->abbreviation, &key->support);
	return order_key_compare(key, a->value, b->value);
}

#define ST_SORT sort_runs
#define ST_ELEMENT_TYPE ValueRun
#define ST_COMPARE(a, b, key) compare_runs(a, b, key)
#define ST_COMPARE_ARG_TYPE OrderKey
#define ST_CHECK_FOR_INTERRUPTS
#define ST_SCOPE static
#define ST_DEFINE
#include "lib/sort_template.h"

/* Returns the end of the items that tie with the one at "first". */
static inline uint32
end_of_ties(const Sorting *sorting, const uint64 *items, uint32 first, uint32 count)
{
	uint32		end = first + 1;

	while (end < count && (items[end] ^ items[first]) <= sorting->row_mask)
		end++;
	radix_poll(first);
	return end;
}

/* ---- ranks ---- */

/* Returns the bytes of a string from an offset on.  NULLs and toasted values have none. */
static inline LakeBytes
string_rest(Word word, size_t offset)
{
	const struct varlena *value = word_to_pointer(word);

	if (value == NULL || VARATT_IS_COMPRESSED(value) || VARATT_IS_EXTERNAL(value) ||
		VARSIZE_ANY_EXHDR(value) <= offset)
		return (LakeBytes) {(const uint8 *) "", 0};
	return (LakeBytes) {(const uint8 *) VARDATA_ANY(value) + offset,
						VARSIZE_ANY_EXHDR(value) - offset};
}

/*
 * Returns the number of bytes, from an offset on, that the strings of all items share.  Unless
 * "ignored" is NULL, it has an addition to the offset for each row.
 */
static inline size_t
shared_length(const Sorting *sorting, const Word *values, const uint64 *items, uint32 count,
			  size_t offset, const uint8 *ignored)
{
	uint64		first = items[0] & sorting->row_mask;
	LakeBytes	shared = string_rest(values[first],
									 offset + (ignored != NULL ? ignored[first] : 0));

	for (uint32 i = 1; i < count && shared.len > 0; i++)
	{
		uint64		row = items[i] & sorting->row_mask;
		LakeBytes	other = string_rest(values[row], offset + (ignored != NULL ? ignored[row] : 0));
		size_t		length = 0;

		CHECK_FOR_INTERRUPTS();
		if (other.len >= shared.len && memcmp(other.data, shared.data, shared.len) == 0)
			continue;
		while (length < Min(other.len, shared.len) && other.data[length] == shared.data[length])
			length++;
		shared.len = length;
	}
	return shared.len;
}

/* Sorts items roughly by the bytes of their strings, which are equal before the offset. */
static void
sort_by_bytes(Sorting *sorting, const OrderKey *key, uint64 *items, uint32 count, size_t offset,
			  int round)
{
	const Word *values = sorting->columns[key->column].values;
	const uint8 *ranks = key->ascii != NULL && !key->ascii->is_bytewise ? key->ascii->ranks : NULL;
	size_t		width = (64 - sorting->row_bits) / 8;
	bool		has_more = false;

	offset += shared_length(sorting, values, items, count, offset, NULL);
	for (uint32 i = 0; i < count; i++)
	{
		uint64		row = items[i] & sorting->row_mask;
		LakeBytes	rest = string_rest(values[row], offset);
		uint64		code = 0;

		for (size_t j = 0; j < Min(rest.len, width); j++)
			code |= (uint64) (ranks != NULL ? ranks[rest.data[j]] : rest.data[j]) << (56 - 8 * j);
		items[i] = code | row;
		has_more |= rest.len > width;
		radix_poll(i);
	}
	radix_sort(items, sorting->codes, count, sorting->row_bits);
	for (uint32 first = 0, end; has_more && round < MAX_BYTE_ROUNDS && first < count; first = end)
	{
		end = end_of_ties(sorting, items, first, count);
		if (end - first > 1)
			sort_by_bytes(sorting, key, items + first, end - first, offset + width, round + 1);
	}
}

/* Do all items have the same string? */
static bool
are_identical(const Sorting *sorting, const OrderKey *key, const uint64 *items, uint32 count)
{
	const Word *values = sorting->columns[key->column].values;
	LakeBytes	first = string_rest(values[items[0] & sorting->row_mask], 0);

	for (uint32 i = 1; i < count; i++)
	{
		LakeBytes	other = string_rest(values[items[i] & sorting->row_mask], 0);

		CHECK_FOR_INTERRUPTS();
		if (other.len != first.len || memcmp(other.data, first.data, first.len) != 0)
			return false;
	}
	return true;
}

/*
 * Returns the first "width" weights of a string in the high bytes of a code, and sets *length to
 * the bytes that they take.  A byte without a weight stands for itself.
 */
static inline uint64
encode_weights(const uint8 *weights, LakeBytes string, size_t width, size_t *length)
{
	uint64		code = 0;
	size_t		found = 0;
	size_t		i = 0;

	for (; i < string.len && found < width; i++)
	{
		uint8		byte = string.data[i];
		uint64		weight = weights[byte] != 0 ? weights[byte] : byte;
		uint64		counts = weight != ASCII_IGNORED;

		code |= (weight & -counts) << (56 - 8 * found);
		found += counts;
	}
	*length = i;
	return code;
}

/*
 * Sorts items roughly by the primary weights of their strings, and ties by their bytes.  The
 * weights are equal up to the offset, plus the characters that each row has ignored so far.  If
 * that count overflows, the guess is only worse.
 */
static void
sort_by_weights(Sorting *sorting, const OrderKey *key, uint64 *items, uint32 count, size_t offset,
				int round)
{
	const Word *values = sorting->columns[key->column].values;
	uint8	   *ignored = sorting->ignored;
	size_t		width = (64 - sorting->row_bits) / 8;
	bool		has_more = false;

	if (round == 0)
		offset = shared_length(sorting, values, items, count, 0, NULL);
	else
		offset += shared_length(sorting, values, items, count, offset, ignored);
	for (uint32 i = 0; i < count; i++)
	{
		uint64		row = items[i] & sorting->row_mask;
		size_t		skipped = round == 0 ? 0 : ignored[row];
		LakeBytes	rest = string_rest(values[row], offset + skipped);
		size_t		length;

		CHECK_FOR_INTERRUPTS();
		items[i] = encode_weights(key->ascii->weights, rest, width, &length) | row;
		ignored[row] = skipped + Max(length, width) - width;
		has_more |= rest.len > length;
	}
	radix_sort(items, sorting->codes, count, sorting->row_bits);
	for (uint32 first = 0, end; first < count; first = end)
	{
		end = end_of_ties(sorting, items, first, count);
		if (end - first == 1 || are_identical(sorting, key, items + first, end - first))
			continue;
		if (has_more && round < MAX_BYTE_ROUNDS)
			sort_by_weights(sorting, key, items + first, end - first, offset + width, round + 1);
		else
			sort_by_bytes(sorting, key, items + first, end - first, 0, 0);
	}
}

/* Fills sorting->runs with the items that are not null, and returns their number. */
static uint32
find_runs(Sorting *sorting, const OrderKey *key, const uint64 *items, uint32 count)
{
	const WordColumn *column = &sorting->columns[key->column];
	ValueRun   *run = NULL;
	uint32		run_count = 0;

	if (count > sorting->run_capacity)
	{
		lake_free(lake_current_arena(), sorting->runs);
		sorting->runs = lake_alloc_raw(lake_current_arena(), count * sizeof(ValueRun));
		sorting->run_capacity = count;
	}
	for (uint32 i = 0; i < count; i++)
	{
		uint32		row = items[i] & sorting->row_mask;

		CHECK_FOR_INTERRUPTS();
		if (word_is_null(column, row))
			run = NULL;
		else if (run != NULL && order_key_is_identical(key, run->value, column->values[row]))
			run->count++;
		else
			*(run = &sorting->runs[run_count++]) = (ValueRun) {0, column->values[row], i, 1};
	}
	return run_count;
}

/* Makes the rank of each run the code of its items.  Returns false if they are not sorted. */
static bool
rank_runs(Sorting *sorting, OrderKey *key, uint32 run_count)
{
	uint64		rank = 0;

	for (const ValueRun *run = sorting->runs; run < sorting->runs + run_count; run++)
	{
		int			order = run == sorting->runs ? 0 : compare_runs(run - 1, run, key);

		if (order > 0)
			return false;
		rank += order < 0;
		for (uint32 i = 0; i < run->count; i++)
			sorting->codes[run->first + i] = rank;
		CHECK_FOR_INTERRUPTS();
	}
	return true;
}

/* Guesses the order of the items, and clears their codes.  Returns the result of find_runs(). */
static uint32
guess_order(Sorting *sorting, const OrderKey *key, uint64 *items, uint32 count)
{
	if (key->ascii != NULL && key->ascii->has_weights)
	{
		if (sorting->ignored == NULL)
			sorting->ignored = lake_alloc_raw(lake_current_arena(), sorting->row_mask + 1);
		sort_by_weights(sorting, key, items, count, 0, 0);
	}
	else if (key->kind == ORDER_STRING)
		sort_by_bytes(sorting, key, items, count, 0, 0);
	for (uint32 i = 0; i < count; i++)
		items[i] &= sorting->row_mask;
	return find_runs(sorting, key, items, count);
}

/* Sorts runs that are near their places.  Returns false as soon as they turn out not to be. */
static bool
insert_runs(ValueRun *runs, uint32 count, OrderKey *key)
{
	uint64		moves = 0;

	for (uint32 i = 1; i < count; i++)
	{
		ValueRun	run = runs[i];
		uint32		place = i;

		CHECK_FOR_INTERRUPTS();
		for (; place > 0 && compare_runs(&runs[place - 1], &run, key) > 0; place--)
			runs[place] = runs[place - 1];
		runs[place] = run;
		moves += i - place;
		if (moves > i + SPARE_MOVES)
			return false;
	}
	return true;
}

/* Computes codes for a key of any kind.  This can reorder the items, and clears their codes. */
static void
encode_ranks(Sorting *sorting, OrderKey *key, uint64 *items, uint32 count)
{
	uint32		run_count = guess_order(sorting, key, items, count);

	if (key->ascii != NULL && ascii_order_expect(key->ascii, run_count - Min(run_count, 1)))
		run_count = guess_order(sorting, key, items, count);
	if (rank_runs(sorting, key, run_count))
		return;
	if (key->ascii == NULL || !key->ascii->has_weights ||
		!insert_runs(sorting->runs, run_count, key))
	{
		for (uint32 i = 0; i < run_count; i++)
			sorting->runs[i].abbreviation = order_key_abbreviate(key, sorting->runs[i].value);
		sort_runs(sorting->runs, run_count, key);
	}
	if (!rank_runs(sorting, key, run_count))
		elog(ERROR, "comparison function for type %u is inconsistent", key->type->base);
}

/* ---- numbers ---- */

/* Decimals have codes if all can be packed with one scale.  A zero word is a NULL. */
static bool
encode_decimals(Sorting *sorting, const Word *values, const uint64 *items, uint32 count)
{
	int			scale = 0;

	for (uint32 i = 0; i < count; i++)
	{
		Word		value = values[items[i] & sorting->row_mask];

		if (value != 0 && !packed_is_valid(value))
			return false;
		sorting->codes[i] = value;
		scale = Max(scale, packed_scale(value));
		radix_poll(i);
	}
	for (uint32 i = 0; i < count; i++)
	{
		Word		value = sorting->codes[i];

		if (value != 0 && packed_scale(value) != scale && !packed_rescale(&value, scale))
			return false;
		sorting->codes[i] = order_code_of_integer(packed_value(value));
		radix_poll(i);
	}
	return true;
}

/* Computes the codes of a key, unless that takes comparisons. */
static bool
encode_numbers(Sorting *sorting, const OrderKey *key, const uint64 *items, uint32 count)
{
	const Word *values = sorting->columns[key->column].values;
	uint64	   *codes = sorting->codes;
	uint64		row_mask = sorting->row_mask;
	OrderKind	kind = key->kind;

	if (kind >= ORDER_DECIMAL)
		return kind == ORDER_DECIMAL && encode_decimals(sorting, values, items, count);
	for (uint32 i = 0; i < count; i++)
	{
		codes[i] = order_code(kind, values[items[i] & row_mask]);
		radix_poll(i);
	}
	return true;
}

/* ---- rounds ---- */

/*
 * Adds the codes of a key to the items, which have *free_bits unused bits, at least one.
 * Returns false if only their leading bits fit.
 */
static bool
append_codes(const Sorting *sorting, const OrderKey *key, uint64 *items, uint32 count,
			 int *free_bits)
{
	const bool *nulls = sorting->columns[key->column].nulls;
	const uint64 *codes = sorting->codes;
	uint64		row_mask = sorting->row_mask;
	uint64		flip = key->support.ssup_reverse ? PG_UINT64_MAX : 0;
	uint64		min = PG_UINT64_MAX;
	uint64		max = 0;
	bool		has_nulls = false;
	int			width;
	int			kept;
	int			shift;
	uint64		null_bits;
	uint64		value_bits;

	for (uint32 i = 0; i < count; i++)
	{
		radix_poll(i);
		if (nulls != NULL && nulls[items[i] & row_mask])
			has_nulls = true;
		else
		{
			min = Min(min, codes[i] ^ flip);
			max = Max(max, codes[i] ^ flip);
		}
	}
	if (min > max || (min == max && !has_nulls))
		return true;
	width = radix_width(max - min);
	kept = Min(width, *free_bits - has_nulls);
	if (kept == 0 && width > 0)
		return false;
	*free_bits -= kept + has_nulls;
	shift = sorting->row_bits + *free_bits;
	null_bits = has_nulls && !key->support.ssup_nulls_first ? UINT64CONST(1) << kept : 0;
	value_bits = has_nulls && key->support.ssup_nulls_first ? UINT64CONST(1) << kept : 0;
	for (uint32 i = 0; i < count; i++)
	{
		items[i] |= (has_nulls && nulls[items[i] & row_mask] ? null_bits :
					 value_bits | ((codes[i] ^ flip) - min) >> (width - kept)) << shift;
		radix_poll(i);
	}
	return kept == width;
}

/* Sorts items that tie on the keys before number "next". */
static void
sort_round(Sorting *sorting, uint64 *items, uint32 count, int next)
{
	int			all_bits = 64 - sorting->row_bits;
	int			free_bits = all_bits;

	check_stack_depth();
	CHECK_FOR_INTERRUPTS();
	for (uint32 i = 0; i < count; i++)
		items[i] &= sorting->row_mask;
	for (; next < sorting->key_count && free_bits > 0; next++)
	{
		OrderKey   *key = &sorting->keys[next];

		if (!encode_numbers(sorting, key, items, count))
		{
			if (free_bits < all_bits)
				break;
			encode_ranks(sorting, key, items, count);
		}
		if (!append_codes(sorting, key, items, count, &free_bits))
			break;
	}
	radix_sort(items, sorting->codes, count, sorting->row_bits);
	for (uint32 first = 0, end; next < sorting->key_count && first < count; first = end)
	{
		end = end_of_ties(sorting, items, first, count);
		if (end - first > 1)
			sort_round(sorting, items + first, end - first, next);
	}
}

void
memory_sort(OrderKey *keys, int key_count, const WordColumn *columns, uint32 *rows, uint32 count)
{
	LakeArena  *arena = lake_current_arena();
	Sorting		sorting = {keys, key_count, columns};
	uint64	   *items;

	if (count < 2)
		return;
	sorting.row_bits = radix_width(rows[count - 1]);
	sorting.row_mask = (UINT64CONST(1) << sorting.row_bits) - 1;
	sorting.codes = word_alloc_large(arena, count * sizeof(uint64));
	items = word_alloc_large(arena, count * sizeof(uint64));
	for (uint32 i = 0; i < count; i++)
	{
		items[i] = rows[i];
		radix_poll(i);
	}
	sort_round(&sorting, items, count, 0);
	for (uint32 i = 0; i < count; i++)
		rows[i] = items[i] & sorting.row_mask;
	word_free_large(arena, items, count * sizeof(uint64));
	word_free_large(arena, sorting.codes, count * sizeof(uint64));
	word_free_large(arena, sorting.runs, sorting.run_capacity * sizeof(ValueRun));
	lake_free(arena, sorting.ignored);
}

Size
memory_sort_row_size(const OrderKey *keys, int key_count, const WordColumn *columns)
{
	bool		needs_ranks = false;

	for (int i = 0; i < key_count; i++)
		needs_ranks |= keys[i].kind > ORDER_DECIMAL ||
			columns[keys[i].column].generation != GENERATION_PERMANENT;
	return sizeof(uint32) + 2 * sizeof(uint64) + (needs_ranks ? sizeof(ValueRun) : 0);
}

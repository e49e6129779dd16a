/*
 * Tests for the external sort: order, stability, memory and cancellation.
 */
#include <string.h>

#include "data/sort/record_sorter.h"
#include "types/value.h"
#include "unit.h"

#define SMALL_MEMORY ((size_t) 128 << 10)

/* Keys share long prefixes, contain zeros, and often repeat. */
static LakeBytes
make_key(uint32_t number, uint8_t key[24])
{
	uint32_t	hash = number * 2654435761u;

	memset(key, 0, 24);
	key[(hash >> 8) % 24] = (uint8_t) (hash >> 30) * 85;
	return (LakeBytes) {key, (hash >> 16) % 25};
}

/* Every thousandth payload has "large" bytes.  Each ends with its number. */
static RecordSorter *
fill(LakeArena *arena, size_t memory, uint32_t count, size_t large)
{
	static uint8_t payload[300000];
	RecordSorter *sorter = record_sorter_create(arena, memory);
	uint8_t		key[24];

	for (uint32_t i = 0; i < count; i++)
	{
		size_t		len = i % 1000 == 0 ? large : 4 + i % 9;

		memcpy(payload + len - 4, &i, 4);
		record_sorter_add(sorter, make_key(i, key), (LakeBytes) {payload, len});
	}
	return sorter;
}

static void
check_sorted(RecordSorter *sorter, uint32_t count)
{
	uint32_t	seen = 0;
	uint32_t	previous = 0;
	LakeBytes	key;
	LakeBytes	payload;

	for (; record_sorter_next(sorter, &key, &payload); seen++)
	{
		uint8_t		bytes[24];
		int			order = value_compare_bytes(make_key(previous, bytes), key);
		uint32_t	number;

		memcpy(&number, payload.data + payload.len - 4, 4);
		CHECK(value_compare_bytes(make_key(number, bytes), key) == 0);
		CHECK(seen == 0 || order < 0 || (order == 0 && previous < number));
		previous = number;
	}
	CHECK_INT(seen, count);
	CHECK(!record_sorter_next(sorter, &key, &payload));
}

static void
small_inputs_are_sorted_in_memory(LakeArena *arena)
{
	for (uint32_t count = 0; count < 40; count++)
	{
		RecordSorter *sorter = fill(arena, SMALL_MEMORY, count, 4);

		check_sorted(sorter, count);
		CHECK(!record_sorter_has_spilled(sorter));
	}
}

static void
several_merge_passes_stay_within_memory(LakeArena *arena)
{
	size_t		ceiling = lake_alloc_ceiling;

	lake_alloc_ceiling = lake_allocated + SMALL_MEMORY;
	check_sorted(fill(arena, SMALL_MEMORY, 50000, 9000), 50000);
	lake_alloc_ceiling = ceiling;
}

static void
records_can_exceed_memory(LakeArena *arena)
{
	check_sorted(fill(arena, SMALL_MEMORY, 5001, 300000), 5001);
}

static bool
cancel_once(void)
{
	lake_cancel_hook = NULL;
	return true;
}

static void
sorting_can_be_canceled(LakeArena *arena)
{
	size_t		before = lake_allocated;
	RecordSorter *sorter = fill(arena, SMALL_MEMORY, 9000, 4);
	LakeBytes	key;
	LakeBytes	payload;

	CHECK(record_sorter_next(sorter, &key, &payload));
	lake_cancel_hook = cancel_once;
	CHECK_THROWS(LAKE_ERROR_INTERNAL, "cancel", check_sorted(sorter, 8999));
	record_sorter_destroy(sorter);
	CHECK(lake_allocated == before);
}

static const UnitTest tests[] = {
	UNIT(small_inputs_are_sorted_in_memory),
	UNIT(several_merge_passes_stay_within_memory),
	UNIT(records_can_exceed_memory),
	UNIT(sorting_can_be_canceled),
};

UNIT_MAIN(tests)

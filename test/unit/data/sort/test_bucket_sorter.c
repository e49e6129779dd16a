/*
 * Tests for grouping records by their hashes.
 */
#include "unit.h"

#include "data/sort/bucket_sorter.h"

#define RECORDS 100000

/* Every common_every-th record has the same hash. */
static uint32_t
hash_of(uint32_t number, uint32_t common_every)
{
	return number % common_every == 0 ? 77 : number % 5000 * UINT32_C(2654435761);
}

/* A row starts with its number.  A few are larger than a block. */
static LakeBytes
make_record(uint8_t *data, uint32_t number, uint32_t hash)
{
	uint32_t	length = number % 9973 == 1 ? 40000 : 4 + number % 20;
	size_t		header = length < LONG_ROW ? SHORT_HEADER : LONG_HEADER;

	memcpy(data, &hash, sizeof hash);
	data[sizeof hash] = length < LONG_ROW ? (uint8_t) length : LONG_ROW;
	memcpy(data + SHORT_HEADER, &length, sizeof length);
	memcpy(data + header, &number, sizeof number);
	return (LakeBytes) {data, header + length};
}

static void
check_sort(LakeArena *arena, uint32_t count, uint32_t common_every)
{
	BucketSorter *sorter = bucket_sorter_create(arena, 0);
	LakeTempFile *file = lake_temp_create(arena);
	uint8_t    *data = lake_alloc(arena, RECORDS * 40);
	uint32_t	next_number[5001] = {0};
	uint32_t	found = 0;
	const uint64_t *offsets;
	int			bits;
	size_t		memory;

	for (uint32_t i = 0; i < count; i++)
		bucket_sorter_add(sorter, make_record(data, i, hash_of(i, common_every)));
	offsets = bucket_sorter_finish(sorter, arena, file, &bits, &memory);
	CHECK(offsets[0] == 0 && memory < 1500000);
	if (count > 0)
		lake_temp_read(file, 0, data, offsets[(size_t) 1 << bits]);
	for (size_t bucket = 0; bucket < (size_t) 1 << bits; bucket++)
	{
		for (uint64_t at = offsets[bucket]; at < offsets[bucket + 1]; found++)
		{
			Record		record = parse_record(data + at);
			uint32_t	number;
			uint32_t   *next;

			memcpy(&number, record.row, sizeof number);
			next = &next_number[number % common_every == 0 ? 5000 : number % 5000];
			CHECK(record.word == hash_of(number, common_every) &&
				  hash_bucket(record.word, bits) == bucket);
			CHECK(number >= *next);
			*next = number + 1;
			at += record.size;
		}
	}
	CHECK_INT(found, count);
}

static void
records_keep_their_order_in_a_bucket(LakeArena *arena)
{
	check_sort(arena, 0, RECORDS);
	check_sort(arena, 3, RECORDS);
	check_sort(arena, RECORDS, RECORDS);
}

static void
skewed_partition_stays_within_memory(LakeArena *arena)
{
	check_sort(arena, RECORDS, 2);
	check_sort(arena, RECORDS, 1);
}

static const UnitTest tests[] = {
	UNIT(records_keep_their_order_in_a_bucket),
	UNIT(skewed_partition_stays_within_memory),
};

UNIT_MAIN(tests)

/*
 * Compares the resolver, in memory and spilled, with a simple model.
 */
#include "unit.h"

#include <stdlib.h>

#include "base/roaring/bitmap_build.h"
#include "hudi/hudi_resolver.h"

#define KEYS		20000
#define LOG_ROWS	40000

typedef struct Current
{
	HudiRecordKind kind;
	int			ordering;
	int			row;			/* -1 if no log has the key */
} Current;

static HudiRecord
make_record(const int *key, const uint8_t *ordering, HudiRecordKind kind, int row)
{
	return (HudiRecord) {kind, {(const uint8_t *) key, sizeof *key}, {ordering, 1}, row, false};
}

static void
check_with_memory(LakeArena *arena, size_t memory)
{
	LakeBitmap *obsolete[] = {bitmap_create(arena), bitmap_create(arena)};
	LakeArena  *own = lake_arena_create(arena, "resolver");
	HudiResolver *resolver = hudi_resolver_create(own, memory, obsolete, NULL, NULL);
	Current    *model = lake_alloc_array(arena, KEYS, sizeof *model);
	bool	   *base_wins = lake_alloc_array(arena, KEYS, sizeof *base_wins);
	uint64_t	log_winners = 0;

	srand(1);
	for (int key = 0; key < KEYS; key++)
		model[key] = (Current) {.ordering = -1, .row = -1};
	for (int row = 0; row < LOG_ROWS; row++)
	{
		int			key = rand() % KEYS;
		uint8_t		ordering = (uint8_t) (rand() % 8);
		HudiRecord	record = make_record(&key, &ordering,
										 rand() % 4 == 0 ? HUDI_RECORD_DELETE : HUDI_RECORD_ROW,
										 row);

		hudi_resolver_add_log(resolver, 1, &record);
		if (ordering >= model[key].ordering)
			model[key] = (Current) {record.kind, ordering, row};
	}
	for (int key = 0; key < KEYS / 2; key++)
	{
		uint8_t		ordering = (uint8_t) (rand() % 8);
		HudiRecord	record = make_record(&key, &ordering, HUDI_RECORD_ROW, key);

		hudi_resolver_add_base(resolver, 0, &record);
		base_wins[key] = ordering > model[key].ordering;
	}
	hudi_resolver_finish(resolver);
	CHECK(lake_arena_size(own) < memory + (256 << 10));
	for (int key = 0; key < KEYS; key++)
	{
		if (key < KEYS / 2)
			CHECK_INT(bitmap_contains(obsolete[0], (uint64_t) key), !base_wins[key]);
		if (model[key].row < 0 || model[key].kind != HUDI_RECORD_ROW || base_wins[key])
			continue;
		CHECK(!bitmap_contains(obsolete[1], (uint64_t) model[key].row));
		log_winners++;
	}
	CHECK(bitmap_cardinality(obsolete[1]) == LOG_ROWS - log_winners);
}

static void
resolves_in_memory(LakeArena *arena)
{
	check_with_memory(arena, 64 << 20);
}

static void
spills_beyond_its_memory(LakeArena *arena)
{
	check_with_memory(arena, 200 << 10);
}

static const UnitTest tests[] = {
	UNIT(resolves_in_memory),
	UNIT(spills_beyond_its_memory),
};

UNIT_MAIN(tests)

/*
 * Tests for deriving the time zone of Hudi commits from the times of their files.
 */
#include "unit.h"

#include "hudi/hudi_time.h"
#include "table/format.h"

#define MINUTE	INT64_C(60000)
#define HOUR	(60 * MINUTE)
#define NOON	(36 * HOUR)		/* on 1970-01-02 */

/* The commits are at noon and 1 and 2 minutes later.  delays are those of their files. */
static int64_t
middle_time(LakeArena *arena, const char *zone, const int64_t delays[3])
{
	const HudiConfig *config =
		hudi_config_parse(arena, lake_printf(arena, "hoodie.table.name=t\nhoodie.table.version=6\n"
										 "hoodie.table.timeline.timezone=%s", zone));
	LakeListEntry entries[6];

	for (int i = 0; i < 3; i++)
	{
		const char *instant = lake_printf(arena, "19700102120%d00000", i);
		int64_t		requested = NOON + i * MINUTE + delays[i];

		entries[i] = (LakeListEntry) {.name = lake_printf(arena, "%s.commit.requested", instant),
									  .modified_ms = requested};
		entries[i + 3] = (LakeListEntry) {.name = lake_printf(arena, "%s.commit", instant),
										  .modified_ms = requested + HOUR};
	}
	return hudi_commit_time(config, hudi_timeline_create(arena, entries, 6), 1);
}

#define CHECK_TIME(zone, first, second, third, expected) \
	CHECK_INT(middle_time(arena, zone, (int64_t[]) {first, second, third}), expected)

static void
files_show_the_offset(LakeArena *arena)
{
	CHECK_TIME("LOCAL", 99 * HOUR, 2 * MINUTE, 99 * HOUR, NOON + MINUTE);
	CHECK_TIME("LOCAL", 8 * HOUR + 900, 8 * HOUR - 2000, 7 * HOUR, NOON + MINUTE + 8 * HOUR);
	CHECK_TIME("LOCAL", 0, -345 * MINUTE + 900, -345 * MINUTE, NOON + MINUTE - 345 * MINUTE);
	CHECK_TIME("UTC", HOUR, HOUR, HOUR, NOON + MINUTE);
}

static void
copies_do_not(LakeArena *arena)
{
	CHECK_TIME("LOCAL", 3 * HOUR + MINUTE, 3 * HOUR, 3 * HOUR - MINUTE, LAKE_UNKNOWN_TIME);
	CHECK_TIME("LOCAL", 13 * HOUR, 13 * HOUR, 13 * HOUR, LAKE_UNKNOWN_TIME);
	CHECK_TIME("LOCAL", 75 * MINUTE, 75 * MINUTE, 75 * MINUTE, LAKE_UNKNOWN_TIME);
}

static const UnitTest tests[] = {
	UNIT(files_show_the_offset),
	UNIT(copies_do_not),
};

UNIT_MAIN(tests)

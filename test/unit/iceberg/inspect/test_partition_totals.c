/*
 * Tests for the per-partition totals of a snapshot's live files.
 */
#include "iceberg/inspect/partition_totals.h"
#include "iceberg/inspect/partition_type.h"
#include "table/format.h"

#include "iceberg_fixture.h"
#include "unit.h"

static const PartitionTotals *
totals_of(LakeArena *arena, const FixtureManifest *manifests, int count,
		  size_t *partitions)
{
	MemoryStore *memory = memory_store_create(arena);
	const LakeTable *table = fixture_table(memory, manifests, count);

	return iceberg_partition_totals(arena, table, &memory->store,
									table->current_snapshot,
									iceberg_partition_type(arena, table),
									partitions);
}

static void
files_are_counted_by_content(LakeArena *arena)
{
	FixtureEntry data[] = {
		{FIXTURE_DATA("/lake/a"), .partition = 1},
		{FIXTURE_DATA("/lake/b"), .partition = 1, .record_count = 5},
		{FIXTURE_DATA("/lake/c"), .partition = 2}
	};
	FixtureEntry deletes[] = {
		{FIXTURE_DATA("/lake/p"), .partition = 1, .content = 1,
		.record_count = 3},
		{FIXTURE_DATA("/lake/e"), .partition = 1, .content = 2,
		.equality_id = 1, .record_count = 2}
	};
	FixtureManifest manifests[] = {
		{.spec_id = 1, .sequence_number = 8, .first_row_id = NONE,
		.entry_count = 3, .entries = data},
		{.spec_id = 1, .content = 1, .sequence_number = 8,
			.first_row_id = NONE,
		.entry_count = 2, .entries = deletes}
	};
	size_t		count;
	const PartitionTotals *totals = totals_of(arena, manifests, 2, &count);

	CHECK_INT(count, 2);
	CHECK_INT(totals[0].values[0].i, 1);
	CHECK_INT(totals[0].records, 15);
	CHECK_INT(totals[0].files, 2);
	CHECK_INT(totals[0].size, 2000);
	CHECK_INT(totals[0].position_delete_records, 3);
	CHECK_INT(totals[0].position_delete_files, 1);
	CHECK_INT(totals[0].equality_delete_records, 2);
	CHECK_INT(totals[0].equality_delete_files, 1);
	CHECK_INT(totals[1].values[0].i, 2);
	CHECK_INT(totals[1].records, 10);
	CHECK_INT(totals[1].position_delete_files, 0);
}

static void
deleted_files_are_not_counted(LakeArena *arena)
{
	FixtureEntry data[] = {
		{FIXTURE_DATA("/lake/a"), .partition = 1, .status = 2,
		.sequence_number = 1, .file_sequence_number = 1}
	};
	FixtureManifest manifest = {.spec_id = 1, .sequence_number = 8,
	.first_row_id = NONE, .entry_count = 1, .entries = data};
	size_t		count;

	totals_of(arena, &manifest, 1, &count);
	CHECK_INT(count, 0);
}

static void
equal_tuples_of_two_specs_share_a_partition(LakeArena *arena)
{
	FixtureEntry data[] = {{FIXTURE_DATA("/lake/a"), .partition = 6}};

	/* Spec 4 has the field p of spec 1, plus a field of a dropped column. */
	FixtureManifest manifests[] = {
		{.spec_id = 1, .sequence_number = 8, .first_row_id = NONE,
		.entry_count = 1, .entries = data},
		{.spec_id = 4, .sequence_number = 8, .first_row_id = NONE,
		.entry_count = 1, .entries = data}
	};
	size_t		count;
	const PartitionTotals *totals = totals_of(arena, manifests, 2, &count);

	CHECK_INT(count, 1);
	CHECK_INT(totals[0].files, 2);
	/* The same snapshot added both files, so the first spec is reported. */
	CHECK_INT(totals[0].spec_id, 1);
}

static void
unpartitioned_spec_has_one_partition(LakeArena *arena)
{
	FixtureEntry data[] = {
		{FIXTURE_DATA("/lake/a")}, {FIXTURE_DATA("/lake/b")}
	};
	FixtureManifest manifest = {.sequence_number = 8, .first_row_id = NONE,
	.entry_count = 2, .entries = data};
	size_t		count;
	const PartitionTotals *totals = totals_of(arena, &manifest, 1, &count);

	CHECK_INT(count, 1);
	CHECK_INT(totals[0].files, 2);
	CHECK(totals[0].values[0].is_null);
}

static void
last_update_is_newest_retained_snapshot(LakeArena *arena)
{
	FixtureEntry data[] = {
		{FIXTURE_DATA("/lake/a"), .partition = 1, .snapshot_id = 5},
		{FIXTURE_DATA("/lake/b"), .partition = 1},
		{FIXTURE_DATA("/lake/c"), .partition = 2, .snapshot_id = 5}
	};
	FixtureManifest manifest = {.spec_id = 1, .sequence_number = 8,
	.first_row_id = NONE, .entry_count = 3, .entries = data};
	size_t		count;
	const PartitionTotals *totals = totals_of(arena, &manifest, 1, &count);

	/* Snapshot 77 has timestamp 1; snapshot 5 does not exist. */
	CHECK_INT(count, 2);
	CHECK(totals[0].has_update);
	CHECK_INT(totals[0].updated_ms, 1);
	CHECK_INT(totals[0].updated_snapshot_id, 77);
	CHECK(!totals[1].has_update);
	CHECK_INT(totals[1].spec_id, 1);
}

static void
sums_that_overflow_are_out_of_range(LakeArena *arena)
{
	FixtureEntry data[] = {
		{FIXTURE_DATA("/lake/a"), .record_count = INT64_MAX},
		{FIXTURE_DATA("/lake/b")}
	};
	FixtureManifest manifest = {.sequence_number = 8, .first_row_id = NONE,
	.entry_count = 2, .entries = data};
	size_t		count;

	CHECK_THROWS(LAKE_ERROR_OUT_OF_RANGE, "\"record_count\"",
				 totals_of(arena, &manifest, 1, &count));
}

static void
many_partitions_are_counted_separately(LakeArena *arena)
{
	FixtureEntry *data = lake_alloc_array(arena, 1000, sizeof *data);
	FixtureManifest manifest = {.spec_id = 1, .sequence_number = 8,
	.first_row_id = NONE, .entry_count = 1000, .entries = data};
	size_t		count;
	const PartitionTotals *totals;

	for (int i = 0; i < 1000; i++)
		data[i] = (FixtureEntry) {FIXTURE_DATA("/lake/a"),
								  .partition = i % 500};
	totals = totals_of(arena, &manifest, 1, &count);
	CHECK_INT(count, 500);
	for (int i = 0; i < 500; i++)
	{
		CHECK_INT(totals[i].values[0].i, i);
		CHECK_INT(totals[i].files, 2);
	}
}

static const UnitTest tests[] = {
	UNIT(files_are_counted_by_content),
	UNIT(deleted_files_are_not_counted),
	UNIT(equal_tuples_of_two_specs_share_a_partition),
	UNIT(unpartitioned_spec_has_one_partition),
	UNIT(last_update_is_newest_retained_snapshot),
	UNIT(sums_that_overflow_are_out_of_range),
	UNIT(many_partitions_are_counted_separately),
};

UNIT_MAIN(tests)

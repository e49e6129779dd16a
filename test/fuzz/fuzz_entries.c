/*
 * Fuzzer for the manifest entry iterator and for partition totals.
 *
 * Every entry that is returned must have a path, metrics sorted by field ID,
 * and equality IDs that fit in 32 bits.  File counts must not be negative.
 *
 * Input: a flag byte, then a manifest.  Bit 0 selects totals instead of
 * entries.  The other bits describe the manifest in the manifest list: its
 * spec (bits 1-2), its content (bit 3) and whether it has a first row ID (4).
 */
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "compute/transform.h"
#include "iceberg/iceberg_format.h"
#include "iceberg/inspect/partition_totals.h"
#include "iceberg/inspect/partition_type.h"
#include "iceberg/manifest/manifest_entries.h"
#include "iceberg/manifest/manifest_list.h"
#include "table/format.h"

#include "runtime_std.h"

#include "iceberg_fixture.h"

#define ALLOC_CEILING	((size_t) 256 << 20)

int			LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Sum of all bytes that entries point to; lets sanitizers check the reads. */
static uint64_t touched;

static void
require(bool condition)
{
	if (!condition)
		abort();
}

static void
touch(LakeBytes bytes)
{
	for (size_t i = 0; i < bytes.len; i++)
		touched += bytes.data[i];
}

static void
check_entry(const IcebergEntry *entry)
{
	touch(entry->path);
	touch(entry->format);
	touch(entry->key_metadata);
	touch(entry->referenced_file);
	require(entry->path.data != NULL);
	for (int kind = 0; kind < METRIC_COUNT; kind++)
	{
		const FieldMetrics *metrics = &entry->metrics[kind];

		for (size_t i = 0; i < metrics->count; i++)
		{
			require(i == 0 || metrics->fields[i - 1].field_id <
					metrics->fields[i].field_id);
			touch(metrics->fields[i].bound);
		}
	}
	for (size_t i = 0; i < entry->equality_ids.count; i++)
		require(entry->equality_ids.values[i] >= INT32_MIN &&
				entry->equality_ids.values[i] <= INT32_MAX);
	for (size_t i = 0; i < entry->split_offsets.count; i++)
		touched += (uint64_t) entry->split_offsets.values[i];
}

static void
check_entries(LakeArena *arena, MemoryStore *memory, const LakeTable *table)
{
	const LakePartitionSpec *type = iceberg_partition_type(arena, table);
	const ManifestFile *manifests;
	LakeBuffer	key;
	size_t		count;

	buffer_init(&key, arena);
	manifests = manifest_list_read(arena, &memory->store,
								   table->current_snapshot, &count);
	for (size_t i = 0; i < count; i++)
	{
		EntryIterator *entries = entry_iterator_open(arena, table, &memory->store,
													 &manifests[i], type, true);
		const IcebergEntry *entry;

		touched += (uint64_t) entry_iterator_spec_id(entries);
		while ((entry = entry_iterator_next(entries)) != NULL)
		{
			check_entry(entry);
			entry_iterator_partition(entries, arena);
			key.len = 0;
			entry_iterator_partition_key(entries, &key);
		}
	}
}

static void
check_totals(LakeArena *arena, MemoryStore *memory, const LakeTable *table)
{
	const LakePartitionSpec *type = iceberg_partition_type(arena, table);
	size_t		count;
	const PartitionTotals *totals =
		iceberg_partition_totals(arena, table, &memory->store,
							 table->current_snapshot, type, &count);

	for (size_t i = 0; i < count; i++)
		require(totals[i].files >= 0 && totals[i].position_delete_files >= 0 &&
				totals[i].equality_delete_files >= 0);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	LakeArena  *arena = lake_arena_create(NULL, "fuzz");
	MemoryStore *memory = memory_store_create(arena);
	FixtureEntry entry = {FIXTURE_DATA("/lake/d"), .partition = 2};
	FixtureManifest manifest = {.sequence_number = 3, .live_files = NONE,
	.live_rows = NONE, .first_row_id = NONE, .entry_count = 1, .entries = &entry};
	LakeTry		try;

	lake_alloc_ceiling = ALLOC_CEILING;
	if (size > 0 && lake_try_begin(&try))
	{
		LakeBytes	input = {.data = data + 1, .len = size - 1};
		const LakeTable *table;

		memory_store_put_text(memory, FIXTURE_METADATA, fixture_metadata);
		manifest.spec_id = data[0] >> 1 & 3;
		manifest.content = data[0] >> 3 & 1;
		manifest.first_row_id = (data[0] & 16) != 0 ? 1000 : NONE;
		fixture_put_list(memory, &manifest, 1);
		memory_store_replace(memory, "/lake/t/metadata/m0.avro", input);
		table = format_open_file(&iceberg_format, arena, &memory->store, FIXTURE_METADATA);
		if ((data[0] & 1) != 0)
			check_totals(arena, memory, table);
		else
			check_entries(arena, memory, table);
		lake_try_end(&try);
	}
	lake_arena_destroy(arena);
	return 0;
}

/*
 * Fuzzer for Iceberg table metadata.
 *
 * Metadata that is accepted must have a schema and consistent partition
 * specs.  Snapshots must resolve consistently by ID, time and ref, and
 * history graphs must not contain control characters.  After snapshot
 * expiration, the next version must be readable and contain the retained
 * snapshots.
 *
 * Input: a metadata JSON file.
 */
#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>

#include "runtime_std.h"

#include "base/json_scan.h"
#include "compute/transform.h"
#include "iceberg/iceberg_format.h"
#include "iceberg/maintenance/expire.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/partition_spec.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/table_history.h"
#include "iceberg/update/metadata_writer.h"
#include "iceberg/update/table_update.h"
#include "table/changes.h"
#include "table/cleanup.h"
#include "table/format.h"
#include "table/history.h"
#include "table/graph/history_lanes.h"
#include "table/graph/history_tree.h"
#include "memory_store.h"

#define LOCATION "/lake/t/metadata/v1.metadata.json"
#define NEXT_LOCATION "/lake/t/metadata/v2.metadata.json"

static MemoryStore *memory;

int			LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
require(bool condition)
{
	if (!condition)
		abort();
}

static void
check_snapshots(const LakeTable *table)
{
	LakeBytes	snapshots = ((const IcebergTable *) table)->snapshots;
	JsonScan	scan;
	LakeBytes	text;
	int			count = 0;

	if (snapshots.len == 0)
		return;
	json_scan_begin(&scan, snapshots);
	/* Limit the count, since looking up every snapshot is quadratic. */
	while (json_scan_next(&scan, &text) && count++ < 50)
	{
		int64_t		id;
		const LakeSnapshot *snapshot;

		snapshot_scan(text, &id, NULL);
		snapshot = iceberg_find_snapshot(table->arena, table, id);
		require(snapshot != NULL && snapshot->id == id);
	}
}

static void
check(const LakeTable *table)
{

	require(table->format_version >= 1 && table->format_version <= 3);
	require(table->schema != NULL && table->location != NULL);
	for (int i = 0; i < table->spec_count; i++)
	{
		const LakePartitionSpec *spec = &table->specs[i];

		require(iceberg_find_spec(table, spec->id) != NULL);
		for (int j = 0; j < spec->field_count; j++)
			require(spec->fields[j].name != NULL &&
					spec->fields[j].transform.text != NULL);
	}
	check_snapshots(table);
}

static void
iterate_snapshots(LakeArena *arena, const LakeTable *table)
{
	const SnapshotIndex *index = iceberg_index_snapshots(arena, table);
	int64_t		head = table->current_snapshot == NULL ? -1 :
		table->current_snapshot->id;
	const bool *ancestors = snapshot_index_ancestors(arena, index, head);
	SnapshotIterator *iterator = iceberg_snapshot_iterator(arena, table);
	const SnapshotInfo *info;
	size_t		count = 0;

	while ((info = snapshot_iterator_next(iterator, arena)) != NULL)
	{
		const SnapshotInfo *found = snapshot_index_find(index, info->id);

		require(found != NULL && found->id == info->id);
		require(info->id != head || ancestors[found - index->snapshots]);
		for (int i = 0; i < info->summary_count; i++)
			require(info->summary[i].key != NULL);
		count++;
	}
	require(count == index->count);
}

static void
check_metadata_log(LakeArena *arena, const LakeTable *table)
{
	size_t		count;
	const MetadataLogEntry *log =
		iceberg_metadata_log(arena, table, &count);

	for (size_t i = 0; i < count; i++)
		require(log[i].file != NULL);
}

static void
list_properties(LakeArena *arena, const LakeTable *table)
{
	(void) arena;
	for (int i = 0; i < iceberg_property_count(table); i++)
	{
		const char *key;
		const char *value;

		iceberg_property_at(table, i, &key, &value);
		require(iceberg_property(table, key) == value);
	}
}

/* Find the log entry in effect at a time. As in Java, the first wins a tie. */
static const SnapshotLogEntry *
scan_log(const SnapshotLogEntry *log, size_t count, int64_t timestamp_ms)
{
	const SnapshotLogEntry *found = NULL;

	for (size_t i = 0; i < count; i++)
	{
		if (log[i].timestamp_ms <= timestamp_ms &&
			(found == NULL || log[i].timestamp_ms > found->timestamp_ms))
			found = &log[i];
	}
	return found;
}

static void
resolve_times(LakeArena *arena, const LakeTable *table)
{
	size_t		count;
	const SnapshotLogEntry *log = iceberg_snapshot_log(arena, table, &count);

	for (size_t i = 0; i < count && i < 50; i++)
	{
		LakeSelector selector = {.kind = LAKE_SELECT_TIME};
		LakeVersion version;

		if (ckd_mul(&selector.time_us, log[i].timestamp_ms, 1000))
			continue;
		version = iceberg_format.resolve(arena, table, NULL, &selector);
		require(version.snapshot != NULL && version.schema != NULL);
		require(!version.is_branch);
		require(version.snapshot->id ==
				scan_log(log, count, log[i].timestamp_ms)->snapshot_id);
	}
}

static void
resolve_refs(LakeArena *arena, const LakeTable *table)
{
	size_t		count;
	const SnapshotRef *refs = iceberg_refs(arena, table, &count);

	for (size_t i = 0; i < count && i < 50; i++)
	{
		LakeSelector selector = {LAKE_SELECT_REF, .ref = refs[i].name};
		LakeVersion version = iceberg_format.resolve(arena, table, NULL, &selector);

		require(i == 0 || strcmp(refs[i - 1].name, refs[i].name) <= 0);
		require(version.snapshot != NULL && version.schema != NULL);
		require(!version.is_branch || version.schema == table->schema);
	}
}

static void
resolve_unknown_id(LakeArena *arena, const LakeTable *table)
{
	LakeSelector selector = {LAKE_SELECT_SNAPSHOT, .snapshot_id = 123456789};

	iceberg_format.resolve(arena, table, NULL, &selector);
}

static void
resolve_unknown_time(LakeArena *arena, const LakeTable *table)
{
	LakeSelector selector = {LAKE_SELECT_TIME, .time_us = INT64_MIN};

	iceberg_format.resolve(arena, table, NULL, &selector);
}

static void
resolve_unknown_ref(LakeArena *arena, const LakeTable *table)
{
	LakeSelector selector = {LAKE_SELECT_REF, .ref = "audti"};

	iceberg_format.resolve(arena, table, NULL, &selector);
}

static const char *
time_text(LakeArena *arena, int64_t milliseconds)
{
	return lake_printf(arena, "%lld", (long long) milliseconds);
}

static void
check_line(void *arg, const char *line)
{
	(void) arg;
	for (; *line != '\0'; line++)
		require((uint8_t) *line >= 0x20);
}

static void
draw_history(LakeArena *arena, const LakeTable *table)
{
	HistoryGraphOptions options = {
		.limit = 100,
		.time_text = time_text,
		.put_line = check_line
	};

	for (int format = HISTORY_TEXT; format <= HISTORY_DOT; format++)
	{
		options.format = (HistoryFormat) format;
		history_draw(arena, table, NULL, &options);
	}
}

static const LakeTable *
open_next(LakeArena *arena)
{
	const LakeTable *volatile table = NULL;
	LakeTry		try;

	if (lake_try_begin(&try))
	{
		table = format_open_file(&iceberg_format, arena, &memory->store, NEXT_LOCATION);
		lake_try_end(&try);
	}
	return table;
}

static bool
is_expired(const Expiry *expiry, int64_t id)
{
	for (int i = 0; i < expiry->snapshot_count; i++)
	{
		if (expiry->snapshots[i] == id)
			return true;
	}
	return false;
}

static void
check_expiration(LakeArena *arena, const LakeTable *table)
{
	ExpiryRules rules = {.now_ms = 2000000000000, .older_than_ms = INT64_MAX,
		.excess_before_ms = iceberg_limit_cutoff(arena, table, 1, false)
	};
	const SnapshotIndex *index = iceberg_index_snapshots(arena, table);
	const Expiry *expiry = iceberg_find_expired(arena, NULL, table, &rules);
	TableUpdates *updates = updates_create(arena, table, NULL, 0);
	const LakeTable *next;
	const IcebergStatisticsFile *statistics;
	size_t		count;

	/* Throw now if these parts were corrupt before the expiration. */
	(void) iceberg_statistics_files(arena, table, &count);
	(void) iceberg_snapshot_log(arena, table, &count);
	for (int i = 0; i < expiry->ref_count; i++)
		updates_remove_ref(updates, iceberg_find_ref(arena, table, expiry->refs[i]));
	if (expiry->snapshot_count > 0)
		updates_remove_snapshots(updates, table, expiry->snapshots,
								 expiry->snapshot_count);
	memory_store_put(memory, NEXT_LOCATION, metadata_apply(arena, table, updates));
	next = open_next(arena);
	require(next != NULL);
	require((next->current_snapshot == NULL) ==
			(table->current_snapshot == NULL));
	require(next->current_snapshot == NULL ||
			next->current_snapshot->id == table->current_snapshot->id);
	require(iceberg_index_snapshots(arena, next)->count +
			(size_t) expiry->snapshot_count == index->count);
	statistics = iceberg_statistics_files(arena, next, &count);
	for (size_t i = 0; i < count && i < 50; i++)
		require(!is_expired(expiry, statistics[i].snapshot_id));
	(void) iceberg_refs(arena, next, &count);
	(void) table_timeline(arena, next, NULL, &count);
}

/* Metadata is parsed lazily, so each of these can throw independently. */
static void (*const checks[]) (LakeArena *arena, const LakeTable *table) =
{
	iterate_snapshots, check_metadata_log, list_properties, resolve_times, resolve_refs,
		resolve_unknown_id, resolve_unknown_time, resolve_unknown_ref,
		draw_history, check_expiration,
};

/* A separate function, so that a throw cannot clobber the loop counter. */
static void
run_check(size_t number, LakeArena *arena, const LakeTable *table)
{
	LakeTry		try;

	if (lake_try_begin(&try))
	{
		checks[number] (arena, table);
		lake_try_end(&try);
	}
}

static void
run_checks(LakeArena *arena, const LakeTable *table)
{
	for (size_t i = 0; i < sizeof checks / sizeof checks[0]; i++)
		run_check(i, arena, table);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	LakeArena  *arena = lake_arena_create(NULL, "fuzz");
	const LakeTable *volatile table = NULL;
	LakeTry		try;

	memory = memory_store_create(arena);
	memory_store_put(memory, LOCATION,
					 (LakeBytes) {.data = data, .len = size});
	if (lake_try_begin(&try))
	{
		table = format_open_file(&iceberg_format, arena, &memory->store, LOCATION);
		check(table);
		lake_try_end(&try);
	}
	if (table != NULL)
		run_checks(arena, table);
	lake_arena_destroy(arena);
	return 0;
}

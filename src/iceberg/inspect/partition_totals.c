/*
 * Computing per-partition totals of a snapshot's live files.
 *
 * Manifests are read one at a time and without column metrics, so memory use
 * depends on the number of partitions rather than files.
 */
#include <stdckdint.h>

#include "base/bytes.h"
#include "base/bytes_map.h"
#include "iceberg/inspect/partition_totals.h"
#include "iceberg/manifest/manifest_entries.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/table_history.h"
#include "runtime/array.h"

typedef struct TotalsState
{
	LakeArena  *arena;			/* holds the result */
	const LakeTable *table;
	ObjectStore *store;
	const LakePartitionSpec *type;
	const SnapshotIndex *snapshots;
	BytesMap	partitions;		/* partition key -> PartitionTotals */
	LAKE_ARRAY(PartitionTotals *) order;
	LakeBuffer	key;
} TotalsState;

/* Finds or creates the totals for the current entry's partition. */
static PartitionTotals *
find_partition(TotalsState *state, const EntryIterator *iter)
{
	PartitionTotals *partition;
	LakeBytes	key;

	state->key.len = 0;
	entry_iterator_partition_key(iter, &state->key);
	key.data = state->key.data;
	key.len = state->key.len;
	partition = bytes_map_find(&state->partitions, key);
	if (partition != NULL)
		return partition;
	partition = lake_alloc(state->arena, sizeof *partition);
	partition->values = entry_iterator_partition(iter, state->arena);
	partition->spec_id = entry_iterator_spec_id(iter);
	if (key.len > 0)
		key = bytes_copy(state->partitions.arena, key);
	bytes_map_add(&state->partitions, key, partition);
	lake_array_append(&state->order, partition);
	return partition;
}

static void
add_checked(int64_t *total, int64_t part, const char *name)
{
	if (part != ICEBERG_NONE && ckd_add(total, *total, part))
		lake_throw(LAKE_ERROR_OUT_OF_RANGE,
				   "sum of \"%s\" in a partition is out of range", name);
}

static void
count_file(int32_t *files)
{
	if (*files == INT32_MAX)
		lake_throw(LAKE_ERROR_OUT_OF_RANGE,
				   "number of files in a partition is out of range");
	(*files)++;
}

static void
count_entry(TotalsState *state, const EntryIterator *iter,
			const IcebergEntry *entry)
{
	PartitionTotals *partition = find_partition(state, iter);
	const SnapshotInfo *added_by =
		snapshot_index_find(state->snapshots, entry->snapshot_id);

	if (added_by != NULL && (!partition->has_update ||
							 added_by->timestamp_ms > partition->updated_ms))
	{
		partition->has_update = true;
		partition->spec_id = entry_iterator_spec_id(iter);
		partition->updated_ms = added_by->timestamp_ms;
		partition->updated_snapshot_id = added_by->id;
	}
	switch (entry->content)
	{
		case CONTENT_DATA:
			add_checked(&partition->records, entry->record_count, "record_count");
			add_checked(&partition->size, entry->size, "file_size_in_bytes");
			count_file(&partition->files);
			break;
		case CONTENT_POSITION_DELETES:
			add_checked(&partition->position_delete_records, entry->record_count,
						"record_count");
			count_file(&partition->position_delete_files);
			break;
		case CONTENT_EQUALITY_DELETES:
			add_checked(&partition->equality_delete_records, entry->record_count,
						"record_count");
			count_file(&partition->equality_delete_files);
			break;
	}
}

static void
count_manifest(TotalsState *state, LakeArena *arena,
			   const ManifestFile *manifest)
{
	EntryIterator *iter = entry_iterator_open(arena, state->table,
											  state->store, manifest,
											  state->type, false);
	const IcebergEntry *entry;

	while ((entry = entry_iterator_next(iter)) != NULL)
	{
		if (entry->status != STATUS_DELETED)
			count_entry(state, iter, entry);
	}
}

const PartitionTotals *
iceberg_partition_totals(LakeArena *arena, const LakeTable *table,
						 ObjectStore *store, const LakeSnapshot *snapshot,
						 const LakePartitionSpec *type, size_t *count)
{
	LakeArena  *scratch = lake_arena_create(arena, "partition totals");
	LakeArena  *work = lake_arena_create(scratch, "manifest");
	TotalsState state = {.arena = arena, .table = table, .store = store,
	.type = type};
	size_t		manifest_count;
	const ManifestFile *manifests = manifest_list_read(scratch, store,
													   snapshot,
													   &manifest_count);
	FileWindow *window = manifest_window_create(scratch, store, manifests, manifest_count);
	PartitionTotals *totals;

	state.snapshots = iceberg_index_snapshots(scratch, table);
	bytes_map_init(&state.partitions, scratch);
	lake_array_init(&state.order, scratch);
	buffer_init(&state.key, scratch);
	for (size_t i = 0; i < manifest_count; i++)
		file_window_add(window, manifests[i].path, manifests[i].length);
	for (size_t i = 0; i < manifest_count; i++)
	{
		file_window_advance(window, manifests[i].path);
		count_manifest(&state, work, &manifests[i]);
		lake_arena_reset(work);
	}
	*count = state.partitions.count;
	totals = lake_alloc_array(arena, *count, sizeof *totals);
	for (size_t i = 0; i < *count; i++)
		totals[i] = *state.order.items[i];
	lake_arena_destroy(scratch);
	return totals;
}

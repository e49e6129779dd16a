/*
 * Sorting manifest entries by partition, in bounded memory.
 *
 * An entry is stored as its struct, followed by everything that it points to.
 * One traversal both stores and restores it, so the two cannot disagree.  The
 * stored pointers only tell whether a member is present.
 */
#include "base/bytes.h"
#include "compute/partition_key.h"
#include "data/sort/record_sorter.h"
#include "data/sort/sort_key.h"
#include "iceberg/manifest/entry_sorter.h"

struct EntrySorter
{
	const LakePartitionSpec *spec;
	RecordSorter *records;
	LakeArena  *scratch;		/* holds the current entry */
	LakeBuffer	key;
	LakeBuffer	payload;
	const uint8_t *stored;		/* read position; NULL while adding entries */
};

EntrySorter *
entry_sorter_create(LakeArena *arena, const LakePartitionSpec *spec, size_t memory)
{
	EntrySorter *sorter = lake_alloc(arena, sizeof *sorter);

	sorter->spec = spec;
	sorter->records = record_sorter_create(arena, memory);
	sorter->scratch = lake_arena_create(arena, "sorted manifest entry");
	buffer_init(&sorter->key, arena);
	buffer_init(&sorter->payload, arena);
	return sorter;
}

/*
 * Stores size bytes of data or, when reading, restores them and ignores data.
 * Returns an aligned, writable copy.
 */
static void *
transfer(EntrySorter *sorter, const void *data, size_t size)
{
	void	   *copy = lake_alloc_raw(sorter->scratch, size + 1);

	if (sorter->stored == NULL)
		buffer_append(&sorter->payload, data, size);
	else
	{
		data = sorter->stored;
		sorter->stored += size;
	}
	return size == 0 || data == NULL ? copy : memcpy(copy, data, size);
}

static void
transfer_bytes(EntrySorter *sorter, LakeBytes *bytes)
{
	if (bytes->data != NULL)
		bytes->data = transfer(sorter, bytes->data, bytes->len);
}

static void
transfer_integers(EntrySorter *sorter, IntegerList *list)
{
	if (list->values != NULL)
		list->values = transfer(sorter, list->values, list->count * sizeof(int64_t));
}

static void
transfer_metrics(EntrySorter *sorter, FieldMetrics *metrics, bool are_bounds)
{
	FieldMetric *fields;

	if (metrics->fields == NULL)
		return;
	fields = transfer(sorter, metrics->fields, metrics->count * sizeof *fields);
	for (size_t i = 0; are_bounds && i < metrics->count; i++)
		transfer_bytes(sorter, &fields[i].bound);
	metrics->fields = fields;
}

static const IcebergEntry *
transfer_entry(EntrySorter *sorter, const IcebergEntry *source)
{
	IcebergEntry *entry = transfer(sorter, source, sizeof *entry);

	transfer_bytes(sorter, &entry->path);
	transfer_bytes(sorter, &entry->format);
	transfer_bytes(sorter, &entry->key_metadata);
	transfer_bytes(sorter, &entry->referenced_file);
	transfer_integers(sorter, &entry->split_offsets);
	transfer_integers(sorter, &entry->equality_ids);
	for (int i = 0; i < METRIC_COUNT; i++)
		transfer_metrics(sorter, &entry->metrics[i],
						 i == METRIC_LOWER_BOUND || i == METRIC_UPPER_BOUND);
	return entry;
}

static const LakeValue *
transfer_partition(EntrySorter *sorter, const LakeValue *source)
{
	const LakePartitionSpec *spec = sorter->spec;
	LakeValue  *values = transfer(sorter, source,
								  (size_t) spec->field_count * sizeof *values);

	for (int i = 0; i < spec->field_count; i++)
	{
		if (!values[i].is_null && partition_form(&spec->fields[i]) == VALUE_BYTES)
			transfer_bytes(sorter, &values[i].bytes);
	}
	return values;
}

void
entry_sorter_add(EntrySorter *sorter, const IcebergEntry *entry,
				 const LakeValue *partition)
{
	lake_arena_reset(sorter->scratch);
	sorter->key.len = 0;
	sorter->payload.len = 0;
	for (int i = 0; i < sorter->spec->field_count; i++)
		sort_key_append(&sorter->key, partition_form(&sorter->spec->fields[i]),
						&partition[i], false, true);
	(void) transfer_partition(sorter, partition);
	(void) transfer_entry(sorter, entry);
	record_sorter_add(sorter->records,
					  (LakeBytes) {sorter->key.data, sorter->key.len},
					  (LakeBytes) {sorter->payload.data, sorter->payload.len});
}

const IcebergEntry *
entry_sorter_next(EntrySorter *sorter, const LakeValue **partition)
{
	LakeBytes	key;
	LakeBytes	payload;

	if (!record_sorter_next(sorter->records, &key, &payload))
		return NULL;
	lake_arena_reset(sorter->scratch);
	sorter->stored = payload.data;
	*partition = transfer_partition(sorter, NULL);
	return transfer_entry(sorter, NULL);
}

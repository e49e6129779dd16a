/*
 * The decoder of manifest entries.  It reads the fields that the caller asks
 * for, and fills in the values that entries inherit from the manifest list.
 *
 * Validation is lenient, so that damaged tables can still be inspected.
 * manifest_reader.c adds the checks that scans depend on.
 *
 * Iceberg spec, "Manifests", "Sequence Number Inheritance", "First Row ID
 * Inheritance".
 */
#include <stdckdint.h>

#include "avro/avro.h"
#include "base/sort.h"
#include "iceberg/manifest/avro_field.h"
#include "iceberg/manifest/manifest_entries.h"
#include "iceberg/manifest/manifest_spec.h"
#include "iceberg/manifest/partition_tuple.h"
#include "iceberg/manifest/shared_files.h"
#include "iceberg/metadata/iceberg_table.h"

#define DATA_FILE_ID 2

typedef enum EntryField
{
	FIELD_STATUS,
	FIELD_SNAPSHOT_ID,
	FIELD_SEQUENCE_NUMBER,
	FIELD_FILE_SEQUENCE_NUMBER,
	FIELD_CONTENT,
	FIELD_PATH,
	FIELD_FORMAT,
	FIELD_RECORD_COUNT,
	FIELD_SIZE,
	FIELD_FIRST_ROW_ID,
	FIELD_KEY_METADATA,
	FIELD_SPLIT_OFFSETS,
	FIELD_EQUALITY_IDS,
	FIELD_SORT_ORDER_ID,
	FIELD_REFERENCED_FILE,
	FIELD_CONTENT_OFFSET,
	FIELD_CONTENT_SIZE,
	FIELD_COUNT
} EntryField;

typedef struct FieldInfo
{
	int			depth;
	int32_t		path[2];
	const char *name;
	int			flag;			/* flag that selects it; 0 if always read */
} FieldInfo;

static const FieldInfo field_info[FIELD_COUNT] =
{
	[FIELD_STATUS] = {1, {0}, "status", 0},
	[FIELD_SNAPSHOT_ID] = {1, {1}, "snapshot_id", ENTRIES_FILE},
	[FIELD_SEQUENCE_NUMBER] = {1, {3}, "sequence_number", ENTRIES_FILE},
	[FIELD_FILE_SEQUENCE_NUMBER] =
	{1, {4}, "file_sequence_number", ENTRIES_FILE},
	[FIELD_CONTENT] = {2, {DATA_FILE_ID, 134}, "content", 0},
	[FIELD_PATH] = {2, {DATA_FILE_ID, 100}, "file_path", 0},
	[FIELD_FORMAT] = {2, {DATA_FILE_ID, 101}, "file_format", ENTRIES_FILE},
	[FIELD_RECORD_COUNT] =
	{2, {DATA_FILE_ID, 103}, "record_count", ENTRIES_FILE},
	[FIELD_SIZE] =
	{2, {DATA_FILE_ID, 104}, "file_size_in_bytes", ENTRIES_FILE},
	[FIELD_FIRST_ROW_ID] =
	{2, {DATA_FILE_ID, 142}, "first_row_id", ENTRIES_FILE},
	[FIELD_KEY_METADATA] =
	{2, {DATA_FILE_ID, 131}, "key_metadata", ENTRIES_METRICS},
	[FIELD_SPLIT_OFFSETS] =
	{2, {DATA_FILE_ID, 132}, "split_offsets", ENTRIES_SPLITS},
	[FIELD_EQUALITY_IDS] =
	{2, {DATA_FILE_ID, 135}, "equality_ids", ENTRIES_DELETE_SCOPE},
	[FIELD_SORT_ORDER_ID] =
	{2, {DATA_FILE_ID, 140}, "sort_order_id", ENTRIES_METRICS},
	[FIELD_REFERENCED_FILE] =
	{2, {DATA_FILE_ID, 143}, "referenced_data_file", ENTRIES_DELETE_SCOPE},
	[FIELD_CONTENT_OFFSET] =
	{2, {DATA_FILE_ID, 144}, "content_offset", ENTRIES_DELETE_SCOPE},
	[FIELD_CONTENT_SIZE] =
	{2, {DATA_FILE_ID, 145}, "content_size_in_bytes", ENTRIES_DELETE_SCOPE},
};

static const struct
{
	int32_t		path[2];
	const char *name;
	bool		is_bound;
}			maps[METRIC_COUNT] =

{
	[METRIC_COLUMN_SIZE] = {{DATA_FILE_ID, 108}, "column_sizes", false},
	[METRIC_VALUE_COUNT] = {{DATA_FILE_ID, 109}, "value_counts", false},
	[METRIC_NULL_COUNT] = {{DATA_FILE_ID, 110}, "null_value_counts", false},
	[METRIC_NAN_COUNT] = {{DATA_FILE_ID, 137}, "nan_value_counts", false},
	[METRIC_LOWER_BOUND] = {{DATA_FILE_ID, 125}, "lower_bounds", true},
	[METRIC_UPPER_BOUND] = {{DATA_FILE_ID, 128}, "upper_bounds", true},
};

struct EntryIterator
{
	const ManifestFile *manifest;
	const LakePartitionSpec *type;
	/* position in spec of each field of type, or -1; NULL if type is spec */
	int		   *type_fields;
	ManifestSpec spec;
	AvroReader *avro;
	ReferenceCheck *check;		/* or NULL */
	const AvroSlot *slots;		/* values of the current entry */
	int64_t		next_row_id;	/* -1 if the manifest has no row IDs */
	int			flags;
	bool		adds_context;	/* report the manifest in an error context? */
	int			fields[FIELD_COUNT];
	int			maps[METRIC_COUNT];
	IcebergEntry entry;
	/* Storage for the current entry's maps and lists. */
	LakeBuffer	map_items[METRIC_COUNT];
	LakeBuffer	split_offsets;
	LakeBuffer	equality_ids;
};

/* ---- opening ---- */

/* Matches the fields of iter->type to those of the manifest's spec by ID. */
static void
bind_type(EntryIterator *iter, LakeArena *arena)
{
	const LakePartitionSpec *spec = iter->spec.spec;

	iter->type_fields = lake_alloc_array(arena,
										 (size_t) iter->type->field_count,
										 sizeof(int));
	for (int i = 0; i < iter->type->field_count; i++)
	{
		lake_check_interrupts();
		iter->type_fields[i] = -1;
		for (int j = 0; j < spec->field_count; j++)
		{
			if (spec->fields[j].field_id == iter->type->fields[i].field_id)
				iter->type_fields[i] = j;
		}
	}
}

EntryIterator *
entry_iterator_create(LakeArena *arena, ObjectStore *store, AvroReader *avro,
					  const ManifestFile *manifest, int flags)
{
	EntryIterator *iter = lake_alloc(arena, sizeof *iter);

	iter->manifest = manifest;
	iter->avro = avro;
	iter->check = shared_check_begin(store, arena, manifest->path);
	iter->flags = flags;
	iter->next_row_id = manifest->first_row_id;
	for (int i = 0; i < FIELD_COUNT; i++)
	{
		if ((flags & field_info[i].flag) == field_info[i].flag)
			iter->fields[i] = avro_reader_project(avro, field_info[i].path,
												  field_info[i].depth);
	}
	for (int i = 0; (flags & ENTRIES_METRICS) && i < METRIC_COUNT; i++)
	{
		iter->maps[i] = avro_reader_project_map(avro, maps[i].path, 2);
		buffer_init(&iter->map_items[i], arena);
	}
	buffer_init(&iter->split_offsets, arena);
	buffer_init(&iter->equality_ids, arena);
	return iter;
}

const LakePartitionSpec *
entry_iterator_project_partition(EntryIterator *iter, LakeArena *arena,
								 LakeArena *spec_arena, const LakeTable *table)
{
	manifest_spec_find(&iter->spec, arena, spec_arena, table, iter->manifest,
					   iter->avro);
	manifest_spec_project(&iter->spec, arena, iter->avro);
	iter->type = iter->spec.spec;
	return iter->type;
}

int
entry_iterator_project_metric(EntryIterator *iter, MetricKind kind,
							  int32_t field_id)
{
	return avro_reader_project_map_entry(iter->avro, maps[kind].path, 2,
										 field_id);
}

EntryIterator *
entry_iterator_open(LakeArena *arena, const LakeTable *table, ObjectStore *store,
					const ManifestFile *manifest, const LakePartitionSpec *type,
					bool metrics)
{
	AvroReader *avro = avro_field_open(arena, store, manifest->path,
									   manifest->length, AVRO_MANIFEST);
	int			flags = ENTRIES_DELETED | ENTRIES_FILE |
		(metrics ? ENTRIES_DELETE_SCOPE | ENTRIES_SPLITS | ENTRIES_METRICS : 0);
	EntryIterator *iter = entry_iterator_create(arena, store, avro, manifest, flags);

	(void) entry_iterator_project_partition(iter, arena, arena, table);
	iter->type = type;
	bind_type(iter, arena);
	iter->adds_context = true;
	return iter;
}

int32_t
entry_iterator_spec_id(const EntryIterator *iter)
{
	return iter->spec.spec->id;
}

/* ---- entries ---- */

static inline int64_t
int_field(const EntryIterator *iter, EntryField field, int64_t if_null)
{
	return avro_field_int64(&iter->slots[iter->fields[field]],
							field_info[field].name, if_null);
}

static inline LakeBytes
bytes_field(const EntryIterator *iter, EntryField field)
{
	return avro_field_bytes(&iter->slots[iter->fields[field]],
							field_info[field].name);
}

void
entry_throw(const IcebergEntry *entry, const char *name, const char *problem)
{
	lake_throw(LAKE_ERROR_CORRUPT, "\"%s\" of \"%.*s\" %s", name,
			   (int) entry->path.len, (const char *) entry->path.data,
			   problem);
}

/*
 * Only added entries inherit, except in format version 1, where all sequence
 * numbers are 0.  A negative number is treated as unassigned.
 */
static inline int64_t
inherit_sequence_number(const EntryIterator *iter, EntryField field)
{
	int64_t		number = int_field(iter, field, ICEBERG_NONE);

	if (number >= 0)
		return number;
	if (iter->entry.status == STATUS_ADDED ||
		iter->manifest->sequence_number == 0)
		return iter->manifest->sequence_number;
	return ICEBERG_NONE;
}

/*
 * Live data files without an explicit first row ID receive consecutive ranges
 * of IDs, starting at the manifest's first row ID.
 */
static int64_t
inherit_first_row_id(EntryIterator *iter)
{
	int64_t		row_id;

	if (iter->next_row_id < 0)
		return ICEBERG_NONE;
	row_id = int_field(iter, FIELD_FIRST_ROW_ID, ICEBERG_NONE);
	if (row_id >= 0 || iter->entry.status == STATUS_DELETED ||
		iter->entry.content != CONTENT_DATA)
		return row_id;
	row_id = iter->next_row_id;
	if (iter->entry.record_count < 0 ||
		ckd_add(&iter->next_row_id, row_id, iter->entry.record_count))
		entry_throw(&iter->entry, field_info[FIELD_RECORD_COUNT].name,
					"is invalid for assigning row ids");
	return row_id;
}

static IntegerList
read_list(const EntryIterator *iter, EntryField field, LakeBuffer *buffer)
{
	const AvroSlot *slot = &iter->slots[iter->fields[field]];
	IntegerList list = {0, NULL};

	if (slot->kind != AVRO_LIST)
		return list;
	buffer->len = 0;
	buffer_reserve(buffer, (slot->list.count + 1) * sizeof(int64_t));
	for (size_t i = 0; i < slot->list.count; i++)
	{
		int64_t		value = avro_field_int64(&slot->list.items[i],
											 field_info[field].name,
											 ICEBERG_NONE);

		if (value == ICEBERG_NONE)
			entry_throw(&iter->entry, field_info[field].name, "has a NULL");
		buffer_append(buffer, &value, sizeof value);
	}
	list.count = slot->list.count;
	list.values = (const int64_t *) (const void *) buffer->data;
	return list;
}

static int
compare_fields(const void *a, const void *b)
{
	const FieldMetric *x = a;
	const FieldMetric *y = b;

	if (x->field_id != y->field_id)
		return x->field_id > y->field_id ? 1 : -1;
	return (x->position > y->position) - (x->position < y->position);
}

/*
 * Sorts by field ID, keeps the last of any duplicates, and returns the new
 * count.  Most writers have already sorted their maps.
 */
static size_t
sort_fields(FieldMetric *fields, size_t count)
{
	bool		is_sorted = true;
	size_t		kept = 0;

	for (size_t i = 1; i < count && is_sorted; i++)
		is_sorted = fields[i - 1].field_id < fields[i].field_id;
	if (is_sorted)
		return count;
	lake_sort(fields, count, sizeof *fields, compare_fields);
	for (size_t i = 0; i < count; i++)
	{
		if (kept > 0 && fields[kept - 1].field_id == fields[i].field_id)
			kept--;
		fields[kept++] = fields[i];
	}
	return kept;
}

static void
read_metrics(EntryIterator *iter, MetricKind kind)
{
	const AvroSlot *slot = &iter->slots[iter->maps[kind]];
	FieldMetrics *metrics = &iter->entry.metrics[kind];
	LakeBuffer *buffer = &iter->map_items[kind];
	FieldMetric *fields;

	metrics->count = 0;
	metrics->fields = NULL;
	if (slot->kind != AVRO_LIST)
		return;
	buffer->len = 0;
	buffer_reserve(buffer, (slot->list.count / 2 + 1) * sizeof(FieldMetric));
	for (size_t i = 0; i + 1 < slot->list.count; i += 2)
	{
		const AvroSlot *item = &slot->list.items[i];
		FieldMetric field = {.position = (uint32_t) i, .count = ICEBERG_NONE};

		/* Some writers declare keys and values as optional. */
		if (item[0].kind == AVRO_NULL || item[1].kind == AVRO_NULL)
			continue;
		if (item[0].i < INT32_MIN || item[0].i > INT32_MAX)
			entry_throw(&iter->entry, maps[kind].name,
						"contains an invalid field id");
		field.field_id = (int32_t) item[0].i;
		if (maps[kind].is_bound)
			field.bound = avro_field_bytes(&item[1], maps[kind].name);
		else
			field.count = avro_field_int64(&item[1], maps[kind].name, 0);
		buffer_append(buffer, &field, sizeof field);
	}
	fields = (FieldMetric *) (void *) buffer->data;
	metrics->count = sort_fields(fields, buffer->len / sizeof *fields);
	metrics->fields = fields;
}

static void
read_metric_fields(EntryIterator *iter)
{
	IcebergEntry *entry = &iter->entry;

	for (int i = 0; i < METRIC_COUNT; i++)
		read_metrics(iter, (MetricKind) i);
	entry->key_metadata = bytes_field(iter, FIELD_KEY_METADATA);
	entry->sort_order_id = int_field(iter, FIELD_SORT_ORDER_ID, ICEBERG_NONE);
	if (entry->sort_order_id != ICEBERG_NONE &&
		(entry->sort_order_id < INT32_MIN || entry->sort_order_id > INT32_MAX))
		entry_throw(entry, field_info[FIELD_SORT_ORDER_ID].name, "is out of range");
}

/* Reads the fields selected by ENTRIES_DELETE_SCOPE. */
static void
read_delete_scope(EntryIterator *iter)
{
	IcebergEntry *entry = &iter->entry;

	entry->equality_ids = read_list(iter, FIELD_EQUALITY_IDS,
									&iter->equality_ids);
	for (size_t i = 0; i < entry->equality_ids.count; i++)
	{
		int64_t		id = entry->equality_ids.values[i];

		if (id < INT32_MIN || id > INT32_MAX)
			entry_throw(entry, field_info[FIELD_EQUALITY_IDS].name,
						"contains an invalid field id");
	}
	entry->referenced_file = bytes_field(iter, FIELD_REFERENCED_FILE);
	entry->content_offset = int_field(iter, FIELD_CONTENT_OFFSET, ICEBERG_NONE);
	entry->content_size = int_field(iter, FIELD_CONTENT_SIZE, ICEBERG_NONE);
}

static void
read_file_fields(EntryIterator *iter)
{
	IcebergEntry *entry = &iter->entry;

	entry->format = bytes_field(iter, FIELD_FORMAT);
	entry->record_count = int_field(iter, FIELD_RECORD_COUNT, ICEBERG_NONE);
	entry->size = int_field(iter, FIELD_SIZE, ICEBERG_NONE);
	entry->snapshot_id = int_field(iter, FIELD_SNAPSHOT_ID,
								   iter->manifest->snapshot_id);
	/* The manifest list may have no snapshot ID to inherit. */
	if (entry->snapshot_id == -1)
		entry->snapshot_id = ICEBERG_NONE;
	entry->sequence_number = inherit_sequence_number(iter,
													 FIELD_SEQUENCE_NUMBER);
	entry->file_sequence_number =
		inherit_sequence_number(iter, FIELD_FILE_SEQUENCE_NUMBER);
	entry->first_row_id = inherit_first_row_id(iter);
}

/* Decodes the current record.  Returns false if the caller does not want it. */
static bool
read_entry(EntryIterator *iter)
{
	IcebergEntry *entry = &iter->entry;
	int64_t		status = int_field(iter, FIELD_STATUS, ICEBERG_NONE);
	int64_t		content = int_field(iter, FIELD_CONTENT, CONTENT_DATA);

	if (status == STATUS_DELETED && !(iter->flags & ENTRIES_DELETED))
		return false;
	entry->path = avro_field_location(&iter->slots[iter->fields[FIELD_PATH]],
									  field_info[FIELD_PATH].name);
	shared_check_file(iter->check, entry->path);
	if (status < STATUS_EXISTING || status > STATUS_DELETED)
		entry_throw(entry, field_info[FIELD_STATUS].name,
					"is not existing, added or deleted");
	if (content < CONTENT_DATA || content > CONTENT_EQUALITY_DELETES)
		entry_throw(entry, field_info[FIELD_CONTENT].name,
					"is neither data nor deletes");
	entry->status = (EntryStatus) status;
	entry->content = (FileContent) content;
	if (iter->flags & ENTRIES_FILE)
		read_file_fields(iter);
	if (iter->flags & ENTRIES_DELETE_SCOPE)
		read_delete_scope(iter);
	if (iter->flags & ENTRIES_SPLITS)
		iter->entry.split_offsets = read_list(iter, FIELD_SPLIT_OFFSETS, &iter->split_offsets);
	if (iter->flags & ENTRIES_METRICS)
		read_metric_fields(iter);
	return true;
}

const IcebergEntry *
entry_iterator_next(EntryIterator *iter)
{
	while ((iter->slots = avro_reader_next(iter->avro)) != NULL)
	{
		LakeErrorContext context;
		bool		wanted;

		if (iter->adds_context)
			lake_context_push(&context, "reading manifest", iter->manifest->path);
		wanted = read_entry(iter);
		if (iter->adds_context)
			lake_context_pop(&context);
		if (wanted)
			return &iter->entry;
	}
	return NULL;
}

int64_t
entry_iterator_count(const EntryIterator *iter, MetricKind kind, int slot)
{
	int64_t		count = avro_field_int64(&iter->slots[slot], maps[kind].name, -1);

	return count < 0 ? -1 : count;
}

LakeBytes
entry_iterator_bound(const EntryIterator *iter, MetricKind kind, int slot)
{
	return avro_field_bytes(&iter->slots[slot], maps[kind].name);
}

/* ---- partition tuples ---- */

/* Returns the slot for a field of iter->type, or NULL if its value is NULL. */
static const AvroSlot *
type_slot(const EntryIterator *iter, int field)
{
	if (iter->type_fields != NULL)
		field = iter->type_fields[field];
	if (field < 0)
		return NULL;
	return manifest_spec_slot(&iter->spec, iter->slots, field);
}

LakeValue *
entry_iterator_partition(const EntryIterator *iter, LakeArena *arena)
{
	const LakePartitionSpec *type = iter->type;
	LakeValue  *values = lake_alloc_array(arena, (size_t) type->field_count,
										  sizeof *values);

	for (int i = 0; i < type->field_count; i++)
		partition_value_read(arena, &type->fields[i], type_slot(iter, i),
							 &values[i]);
	return values;
}

void
entry_iterator_partition_key(const EntryIterator *iter, LakeBuffer *key)
{
	for (int i = 0; i < iter->type->field_count; i++)
		partition_value_key(&iter->type->fields[i], type_slot(iter, i), key);
}

/*
 * The jsonb columns of the metadata tables: a manifest entry's partition, its
 * metrics by field ID, data_file and readable_metrics.
 *
 * These values make up most of each row, and a large table has hundreds of
 * thousands of rows.  Object keys are therefore built and sorted only once
 * wherever they are the same for all rows.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/builtins.h"

#include "base/sort.h"
#include "pg/datum/json_scalar.h"
#include "pg/functions/inspect/entry_json.h"
#include "pg/functions/inspect/json_object.h"
#include "types/type.h"

static const char *const metric_names[METRIC_COUNT] = {
	[METRIC_COLUMN_SIZE] = "column_size",
	[METRIC_VALUE_COUNT] = "value_count",
	[METRIC_NULL_COUNT] = "null_value_count",
	[METRIC_NAN_COUNT] = "nan_value_count",
	[METRIC_LOWER_BOUND] = "lower_bound",
	[METRIC_UPPER_BOUND] = "upper_bound",
};

static const int32 metric_numbers[METRIC_COUNT];

typedef enum FileMember
{
	MEMBER_CONTENT,
	MEMBER_FILE_PATH,
	MEMBER_FILE_FORMAT,
	MEMBER_SPEC_ID,
	MEMBER_PARTITION,
	MEMBER_RECORD_COUNT,
	MEMBER_FILE_SIZE,
	MEMBER_COLUMN_SIZES,		/* first of METRIC_COUNT, in MetricKind order */
	MEMBER_KEY_METADATA = MEMBER_COLUMN_SIZES + METRIC_COUNT,
	MEMBER_SPLIT_OFFSETS,
	MEMBER_EQUALITY_IDS,
	MEMBER_SORT_ORDER_ID,
	MEMBER_FIRST_ROW_ID,
	MEMBER_REFERENCED_FILE,
	MEMBER_CONTENT_OFFSET,
	MEMBER_CONTENT_SIZE,
	MEMBER_COUNT
} FileMember;

static const char *const member_names[MEMBER_COUNT] = {
	"content", "file_path", "file_format", "spec_id", "partition",
	"record_count", "file_size_in_bytes", "column_sizes", "value_counts",
	"null_value_counts", "nan_value_counts", "lower_bounds", "upper_bounds",
	"key_metadata", "split_offsets", "equality_ids", "sort_order_id",
	"first_row_id", "referenced_data_file", "content_offset",
	"content_size_in_bytes",
};

static const int32 member_numbers[MEMBER_COUNT];

/* A primitive column and its member of readable_metrics */
typedef struct Leaf
{
	int32		field_id;
	const LakeType *type;
	JsonObject	metrics;
} Leaf;

struct EntryJson
{
	const LakePartitionSpec *type;
	JsonObject	partition;
	JsonObject	file;
	JsonObject	readable;
	int			leaf_count;
	Leaf	   *leaves;			/* sorted by field ID */
};

/* ---- setup ---- */

typedef struct Leaves
{
	int			count;
	int			capacity;
	const LakeField **fields;
	const char **names;			/* dotted paths, such as "a.b.element" */
} Leaves;

/* Collects the primitive fields at every depth, with their paths. */
static void
collect_leaves(Leaves *leaves, const LakeField *fields, int count,
			   const char *prefix)
{
	check_stack_depth();
	for (int i = 0; i < count; i++)
	{
		const LakeType *type = fields[i].type;
		const char *name = psprintf("%s%s", prefix, fields[i].name);

		CHECK_FOR_INTERRUPTS();
		if (lake_type_is_nested(type))
		{
			collect_leaves(leaves, type->fields, type->field_count,
						   psprintf("%s.", name));
			continue;
		}
		/* A variant has no nested fields, but is not primitive either. */
		if (type->kind == LAKE_VARIANT)
			continue;
		if (leaves->count == leaves->capacity)
		{
			leaves->capacity *= 2;
			leaves->fields = repalloc(leaves->fields, sizeof(LakeField *) *
									  leaves->capacity);
			leaves->names = repalloc(leaves->names, sizeof(char *) *
									 leaves->capacity);
		}
		leaves->fields[leaves->count] = &fields[i];
		leaves->names[leaves->count] = name;
		leaves->count++;
	}
}

COMPARE_BY_NUMBER(compare_leaves, Leaf, field_id);

/* Builds the readable_metrics object for a schema. */
static void
make_readable(EntryJson *json, const LakeSchema *schema)
{
	Leaves		leaves = {.capacity = 64};
	int32	   *ids;

	leaves.fields = palloc(sizeof(LakeField *) * leaves.capacity);
	leaves.names = palloc(sizeof(char *) * leaves.capacity);
	collect_leaves(&leaves, schema->fields, schema->field_count, "");
	ids = palloc(sizeof(int32) * leaves.count);
	for (int i = 0; i < leaves.count; i++)
		ids[i] = leaves.fields[i]->id;
	json_object_init(&json->readable, leaves.names, ids, leaves.count);

	json->leaf_count = leaves.count;
	json->leaves = palloc(sizeof(Leaf) * leaves.count);
	for (int i = 0; i < leaves.count; i++)
	{
		Leaf	   *leaf = &json->leaves[i];

		leaf->field_id = ids[i];
		leaf->type = leaves.fields[i]->type;
		json_object_init(&leaf->metrics, metric_names, metric_numbers,
						 METRIC_COUNT);
		*json->readable.members[i] = leaf->metrics.value;
	}
	lake_sort(json->leaves, leaves.count, sizeof(Leaf), compare_leaves);
}

EntryJson *
entry_json_create(const LakeTable *table, const LakePartitionSpec *type)
{
	EntryJson  *json = palloc0(sizeof *json);
	const char **names = palloc(sizeof(char *) * type->field_count);
	int32	   *ids = palloc(sizeof(int32) * type->field_count);

	json->type = type;
	for (int i = 0; i < type->field_count; i++)
	{
		names[i] = type->fields[i].name;
		ids[i] = type->fields[i].field_id;
	}
	json_object_init(&json->partition, names, ids, type->field_count);
	json_object_init(&json->file, member_names, member_numbers, MEMBER_COUNT);
	make_readable(json, table->schema);
	return json;
}

/* ---- partitions ---- */

/* Fills in the partition object.  Fields of unknown type are null. */
static void
set_partition(EntryJson *json, const LakeValue *values)
{
	for (int i = 0; i < json->type->field_count; i++)
	{
		const LakeType *type = json->type->fields[i].result_type;
		JsonbValue *member = json->partition.members[i];

		if (type == NULL)
			member->type = jbvNull;
		else
			json_set_value(member, type, &values[i]);
	}
}

Datum
entry_json_partition(EntryJson *json, const LakeValue *values)
{
	set_partition(json, values);
	return json_object_datum(&json->partition);
}

/* ---- maps by field id ---- */

/*
 * Compares keys in jsonb order: by length, then bytewise.  That matches the
 * numeric order of field IDs unless some are negative.
 */
static int
compare_pairs(const void *a, const void *b)
{
	return json_compare_keys(&((const JsonbPair *) a)->key, &((const JsonbPair *) b)->key);
}

/* Builds an object keyed by field ID, or null if the metric is absent. */
static void
set_metrics(JsonbValue *object, const FieldMetrics *metrics, bool is_bound)
{
	JsonbPair  *pairs;
	char	   *keys;

	object->type = jbvNull;
	if (metrics->fields == NULL)
		return;
	pairs = palloc(sizeof(JsonbPair) * metrics->count);
	keys = palloc(MAXINT8LEN * metrics->count);
	for (size_t i = 0; i < metrics->count; i++)
	{
		const FieldMetric *field = &metrics->fields[i];
		JsonbPair  *pair = &pairs[i];

		pair->key.type = jbvString;
		pair->key.val.string.val = keys;
		pair->key.val.string.len = pg_ltoa(field->field_id, keys);
		keys += pair->key.val.string.len;
		if (is_bound)
			json_set_bytes(&pair->value, field->bound);
		else
			json_set_integer(&pair->value, field->count);
	}
	if (metrics->count > 0 && metrics->fields[0].field_id < 0)
		lake_sort(pairs, metrics->count, sizeof(JsonbPair), compare_pairs);
	object->type = jbvObject;
	object->val.object.nPairs = (int) metrics->count;
	object->val.object.pairs = pairs;
}

static bool
is_bound(MetricKind kind)
{
	return kind == METRIC_LOWER_BOUND || kind == METRIC_UPPER_BOUND;
}

Datum
entry_json_metrics(const FileEntry *entry, MetricKind kind)
{
	JsonbValue	object;

	set_metrics(&object, &entry->metrics[kind], is_bound(kind));
	return JsonbPGetDatum(JsonbValueToJsonb(&object));
}

/* ---- data_file ---- */

static void
set_optional_integer(JsonbValue *json, int64 value)
{
	if (value == ENTRY_NONE)
		json->type = jbvNull;
	else
		json_set_integer(json, value);
}

static void
set_optional_string(JsonbValue *json, LakeBytes text)
{
	if (text.data == NULL)
		json->type = jbvNull;
	else
		json_set_string(json, text);
}

static void
set_list(JsonbValue *json, const IntegerList *list)
{
	JsonbValue *elements;

	json->type = jbvNull;
	if (list->values == NULL)
		return;
	elements = palloc(sizeof(JsonbValue) * list->count);
	for (size_t i = 0; i < list->count; i++)
		json_set_integer(&elements[i], list->values[i]);
	json->type = jbvArray;
	json->val.array.nElems = (int) list->count;
	json->val.array.elems = elements;
	json->val.array.rawScalar = false;
}

LakeBytes
entry_json_format(const FileEntry *entry)
{
	LakeBytes	format = entry->format;
	uint8	   *name;

	if (format.data == NULL)
		return format;
	name = palloc(format.len + 1);
	for (size_t i = 0; i < format.len; i++)
		name[i] = pg_ascii_toupper(format.data[i]);
	format.data = name;
	return format;
}

Datum
entry_json_data_file(EntryJson *json, const FileEntry *entry,
					 int32 spec_id, const LakeValue *partition)
{
	JsonbValue **members = json->file.members;

	json_set_integer(members[MEMBER_CONTENT], entry->content);
	json_set_string(members[MEMBER_FILE_PATH], entry->path);
	set_optional_string(members[MEMBER_FILE_FORMAT],
						entry_json_format(entry));
	json_set_integer(members[MEMBER_SPEC_ID], spec_id);
	set_partition(json, partition);
	*members[MEMBER_PARTITION] = json->partition.value;
	set_optional_integer(members[MEMBER_RECORD_COUNT], entry->record_count);
	set_optional_integer(members[MEMBER_FILE_SIZE], entry->size);
	for (int i = 0; i < METRIC_COUNT; i++)
		set_metrics(members[MEMBER_COLUMN_SIZES + i], &entry->metrics[i],
					is_bound(i));
	if (entry->key_metadata.data == NULL)
		members[MEMBER_KEY_METADATA]->type = jbvNull;
	else
		json_set_bytes(members[MEMBER_KEY_METADATA], entry->key_metadata);
	set_list(members[MEMBER_SPLIT_OFFSETS], &entry->split_offsets);
	set_list(members[MEMBER_EQUALITY_IDS], &entry->equality_ids);
	set_optional_integer(members[MEMBER_SORT_ORDER_ID],
						 entry->sort_order_id);
	set_optional_integer(members[MEMBER_FIRST_ROW_ID], entry->first_row_id);
	set_optional_string(members[MEMBER_REFERENCED_FILE],
						entry->referenced_file);
	set_optional_integer(members[MEMBER_CONTENT_OFFSET],
						 entry->content_offset);
	set_optional_integer(members[MEMBER_CONTENT_SIZE], entry->content_size);
	return json_object_datum(&json->file);
}

/* ---- metrics by column ---- */

/* Decodes a column bound, or stores null if it cannot be decoded. */
static void
set_bound(JsonbValue *json, const LakeType *type, LakeBytes bytes)
{
	LakeValue	value;

	json->type = jbvNull;
	if (!lake_value_from_bound(type, bytes, &value))
		return;
	/* json_set_time() would raise an error for an out-of-range time. */
	if (type->kind == LAKE_TIME &&
		(value.i < 0 || value.i > USECS_PER_DAY))
		return;
	json_set_value(json, type, &value);
}

/* Fills in one metric of all leaves, merging the two lists by field ID. */
static void
set_readable(EntryJson *json, const FieldMetrics *metrics, MetricKind kind)
{
	size_t		next = 0;

	for (int i = 0; i < json->leaf_count; i++)
	{
		Leaf	   *leaf = &json->leaves[i];
		JsonbValue *member = leaf->metrics.members[kind];

		member->type = jbvNull;
		while (next < metrics->count &&
			   metrics->fields[next].field_id < leaf->field_id)
			next++;
		if (next == metrics->count ||
			metrics->fields[next].field_id != leaf->field_id)
			continue;
		if (is_bound(kind))
			set_bound(member, leaf->type, metrics->fields[next].bound);
		else
			json_set_integer(member, metrics->fields[next].count);
	}
}

Datum
entry_json_readable_metrics(EntryJson *json, const FileEntry *entry)
{
	for (int i = 0; i < METRIC_COUNT; i++)
		set_readable(json, &entry->metrics[i], (MetricKind) i);
	return json_object_datum(&json->readable);
}

/*
 * Reading and parsing of table metadata files (Iceberg spec, "Table
 * Metadata").
 *
 * We locate the top-level JSON members in one pass, and then parse only those
 * that a query needs.  Snapshots account for nearly all of a long-lived
 * table's file, so only the current one is parsed here.  The others are kept
 * as text, after a check of their IDs and sequence numbers.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/json.h"
#include "base/json_scan.h"
#include "base/text.h"
#include "codec/codec.h"
#include "codec/gzip_segments.h"
#include "compute/transform.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/metadata.h"
#include "iceberg/metadata/partition_spec.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/replaced_fields.h"
#include "iceberg/metadata/schema_json.h"
#include "iceberg/metadata/snapshot.h"
#include "io/file.h"
#include "runtime/array.h"
#include "table/history.h"
#include "table/name_mapping.h"
#include "types/type.h"

#define NEWEST_FORMAT_VERSION 3

typedef enum MetadataKey
{
	KEY_FORMAT_VERSION,
	KEY_TABLE_UUID,
	KEY_VIEW_UUID,
	KEY_LOCATION,
	KEY_LAST_SEQUENCE_NUMBER,
	KEY_LAST_UPDATED_MS,
	KEY_LAST_COLUMN_ID,
	KEY_SCHEMA,
	KEY_CURRENT_SCHEMA_ID,
	KEY_SCHEMAS,
	KEY_PARTITION_SPEC,
	KEY_DEFAULT_SPEC_ID,
	KEY_PARTITION_SPECS,
	KEY_LAST_PARTITION_ID,
	KEY_DEFAULT_SORT_ORDER_ID,
	KEY_SORT_ORDERS,
	KEY_PROPERTIES,
	KEY_CURRENT_SNAPSHOT_ID,
	KEY_REFS,
	KEY_SNAPSHOTS,
	KEY_SNAPSHOT_LOG,
	KEY_METADATA_LOG,
	KEY_STATISTICS,
	KEY_PARTITION_STATISTICS,
	KEY_NEXT_ROW_ID,
	KEY_COUNT
} MetadataKey;

/*
 * required_from is the first format version that requires the member, or 0 if
 * it is optional.  Although v3 requires next-row-id, we do not: readers have
 * no use for it, and DuckDB has written tables without it.
 */
static const struct
{
	const char *name;
	int			required_from;
}			metadata_keys[KEY_COUNT] =

{
	[KEY_FORMAT_VERSION] = {"format-version", 1},
	[KEY_TABLE_UUID] = {"table-uuid", 2},
	[KEY_VIEW_UUID] = {"view-uuid", 0},
	[KEY_LOCATION] = {"location", 1},
	[KEY_LAST_SEQUENCE_NUMBER] = {"last-sequence-number", 2},
	[KEY_LAST_UPDATED_MS] = {"last-updated-ms", 1},
	[KEY_LAST_COLUMN_ID] = {"last-column-id", 1},
	[KEY_SCHEMA] = {"schema", 0},
	[KEY_CURRENT_SCHEMA_ID] = {"current-schema-id", 2},
	[KEY_SCHEMAS] = {"schemas", 2},
	[KEY_PARTITION_SPEC] = {"partition-spec", 0},
	[KEY_DEFAULT_SPEC_ID] = {"default-spec-id", 2},
	[KEY_PARTITION_SPECS] = {"partition-specs", 2},
	[KEY_LAST_PARTITION_ID] = {"last-partition-id", 2},
	[KEY_DEFAULT_SORT_ORDER_ID] = {"default-sort-order-id", 2},
	[KEY_SORT_ORDERS] = {"sort-orders", 2},
	[KEY_PROPERTIES] = {"properties", 0},
	[KEY_CURRENT_SNAPSHOT_ID] = {"current-snapshot-id", 0},
	[KEY_REFS] = {"refs", 0},
	[KEY_SNAPSHOTS] = {"snapshots", 0},
	[KEY_SNAPSHOT_LOG] = {"snapshot-log", 0},
	[KEY_METADATA_LOG] = {"metadata-log", 0},
	[KEY_STATISTICS] = {"statistics", 0},
	[KEY_PARTITION_STATISTICS] = {"partition-statistics", 0},
	[KEY_NEXT_ROW_ID] = {"next-row-id", 0},
};

/* The JSON text of each top-level member; empty if it is absent or null. */
typedef struct MetadataText
{
	LakeBytes	members[KEY_COUNT];
	const IcebergTable *base;	/* see iceberg_metadata_finish(); can be NULL */
} MetadataText;

static bool
has(const MetadataText *text, MetadataKey key)
{
	return text->members[key].len > 0;
}

[[noreturn]] static void
throw_missing(MetadataKey key)
{
	lake_throw(LAKE_ERROR_CORRUPT, "table metadata has no \"%s\"",
			   metadata_keys[key].name);
}

[[noreturn]] static void
throw_not_integer(MetadataKey key)
{
	lake_throw(LAKE_ERROR_CORRUPT,
			   "table metadata: \"%s\" is not an integer",
			   metadata_keys[key].name);
}

static bool
find_int64(const MetadataText *text, MetadataKey key, int64_t *result)
{
	if (!has(text, key))
		return false;
	if (!json_scan_int64(text->members[key], result))
		throw_not_integer(key);
	return true;
}

static LakeJson *
parse(LakeArena *arena, const MetadataText *text, MetadataKey key)
{
	return json_parse(arena, text->members[key], metadata_keys[key].name);
}

static const char *
parse_string(LakeArena *arena, LakeArena *scratch, const MetadataText *text,
			 MetadataKey key)
{
	LakeBytes	value = json_string(parse(scratch, text, key),
									metadata_keys[key].name);

	if (memchr(value.data, '\0', value.len) != NULL)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "table metadata: \"%s\" has a NUL character",
				   metadata_keys[key].name);
	return lake_strndup(arena, (const char *) value.data, value.len);
}

/*
 * Returns the format version, after checking that it is supported and that the
 * members it requires are present.
 */
static int
check_version(const MetadataText *text)
{
	int64_t		version;

	if (has(text, KEY_VIEW_UUID) && !has(text, KEY_TABLE_UUID))
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "Iceberg views are not supported");
	if (!find_int64(text, KEY_FORMAT_VERSION, &version))
		throw_missing(KEY_FORMAT_VERSION);
	if (version < 1)
		lake_throw(LAKE_ERROR_CORRUPT, "invalid format-version %lld",
				   (long long) version);
	if (version > NEWEST_FORMAT_VERSION)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "Iceberg format-version %lld is not supported",
				   (long long) version);
	for (int i = 0; i < KEY_COUNT; i++)
	{
		int			required_from = metadata_keys[i].required_from;

		if (required_from != 0 && version >= required_from &&
			!has(text, (MetadataKey) i))
			throw_missing((MetadataKey) i);
	}
	return (int) version;
}

/* Throws CORRUPT if a buffer of int64_t IDs has duplicates. */
static void
check_unique(const LakeBuffer *ids, const char *what)
{
	(void) id_index_build(ids->arena, ids->data, ids->len / sizeof(int64_t), sizeof(int64_t),
						  NULL, what);
}

static void
begin_array(JsonScan *scan, const MetadataText *text, MetadataKey key)
{
	LakeBytes	member = text->members[key];

	if (member.data[0] != '[')
		lake_throw(LAKE_ERROR_CORRUPT, "table metadata: \"%s\" is not an array",
				   metadata_keys[key].name);
	json_scan_begin(scan, member);
}

static bool
has_default(const LakeField *fields, int count)
{
	for (int i = 0; i < count; i++)
	{
		if (fields[i].initial_default != NULL ||
			fields[i].write_default != NULL ||
			has_default(fields[i].type->fields, fields[i].type->field_count))
			return true;
	}
	return false;
}

/*
 * Parses a schema.  The json-c tree takes about 1,800 bytes per field, which
 * arena accounting does not see, so keep it only if a default value points
 * into it.
 */
static const LakeSchema *
parse_schema(LakeArena *arena, LakeBytes text)
{
	LakeArena  *tree = lake_arena_create(arena, "JSON of a schema");
	LakeSchema *schema = lake_schema_parse(arena, json_parse(tree, text, "schema"));

	if (!has_default(schema->fields, schema->field_count))
		lake_arena_destroy(tree);
	return schema;
}

static const LakeSchema **
parse_schema_list(LakeArena *arena, LakeArena *scratch,
				  const MetadataText *text, int *count)
{
	LAKE_ARRAY(const LakeSchema *) schemas;
	LakeBuffer	ids;
	JsonScan	scan;
	LakeBytes	element;

	*count = 0;
	lake_array_init(&schemas, arena);
	buffer_init(&ids, scratch);
	begin_array(&scan, text, KEY_SCHEMAS);
	while (json_scan_next(&scan, &element))
	{
		const LakeSchema *schema;
		int64_t		id;

		lake_check_interrupts();
		if ((*count)++ == LAKE_MAX_SCHEMA_FIELDS)
			lake_throw(LAKE_ERROR_LIMIT, "table has more than %d schemas",
					   LAKE_MAX_SCHEMA_FIELDS);
		schema = parse_schema(arena, element);
		lake_array_append(&schemas, schema);
		id = schema->id;
		buffer_append(&ids, &id, sizeof id);
	}
	check_unique(&ids, "schemas");
	return schemas.items;
}

static void
parse_schemas(LakeArena *arena, LakeArena *scratch, const MetadataText *text,
			  LakeTable *table)
{
	const LakeSchema **schemas;
	int64_t		current_id;

	if (has(text, KEY_SCHEMAS))
		schemas = parse_schema_list(arena, scratch, text,
									&table->schema_count);
	else if (has(text, KEY_SCHEMA))
	{
		schemas = lake_alloc_array(arena, 1, sizeof *schemas);
		schemas[0] = parse_schema(arena, text->members[KEY_SCHEMA]);
		table->schema_count = 1;
	}
	else
		throw_missing(KEY_SCHEMA);
	table->schemas = schemas;

	if (!find_int64(text, KEY_CURRENT_SCHEMA_ID, &current_id))
	{
		/* In v1, "schema" is the current schema. */
		if (has(text, KEY_SCHEMA))
			table->schema = parse_schema(arena, text->members[KEY_SCHEMA]);
		else
			throw_missing(KEY_CURRENT_SCHEMA_ID);
		return;
	}
	for (int i = 0; i < table->schema_count && table->schema == NULL; i++)
	{
		if (schemas[i]->id == current_id)
			table->schema = schemas[i];
	}
	if (table->schema == NULL)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "table metadata has no schema with current-schema-id %lld",
				   (long long) current_id);
}

static void
parse_specs(LakeArena *arena, LakeArena *scratch, const MetadataText *text,
			IcebergTable *table)
{
	LakeBuffer	ids;
	int64_t		default_id;

	if (!has(text, KEY_PARTITION_SPECS))
	{
		if (!has(text, KEY_PARTITION_SPEC))
			throw_missing(KEY_PARTITION_SPEC);
		LakePartitionSpec *spec = lake_alloc(arena, sizeof *spec);

		table->table.specs = spec;
		table->table.spec_count = 1;
		partition_spec_parse(arena, parse(scratch, text, KEY_PARTITION_SPEC),
							 0, &table->table, spec);
		return;
	}
	table->table.specs = partition_specs_parse(arena,
											   parse(scratch, text,
													 KEY_PARTITION_SPECS),
											   &table->table, &table->table.spec_count);
	buffer_init(&ids, scratch);
	for (int i = 0; i < table->table.spec_count; i++)
	{
		int64_t		id = table->table.specs[i].id;

		buffer_append(&ids, &id, sizeof id);
	}
	check_unique(&ids, "partition specs");
	if (find_int64(text, KEY_DEFAULT_SPEC_ID, &default_id) &&
		(default_id < INT32_MIN || default_id > INT32_MAX ||
		 iceberg_find_spec(&table->table, (int32_t) default_id) == NULL))
		lake_throw(LAKE_ERROR_CORRUPT,
				   "table metadata has no partition spec with "
				   "default-spec-id %lld", (long long) default_id);
}

static void
parse_properties(LakeArena *arena, const MetadataText *text,
				 IcebergTable *table)
{
	const char *mapping;

	if (!has(text, KEY_PROPERTIES))
		return;
	properties_parse(arena, text->members[KEY_PROPERTIES], table);
	mapping = iceberg_property(&table->table, "schema.name-mapping.default");
	if (mapping != NULL)
	{
		LakeBytes	json = text_as_bytes(mapping);

		table->table.name_mapping = name_mapping_parse(arena, json);
	}
	replaced_fields_mark(arena, table);
	if (!iceberg_property_is_true(&table->table, PROPERTY_INFINITY))
		return;
	lake_fields_mark_infinity(table->table.schema->fields, table->table.schema->field_count);
	for (int i = 0; i < table->table.schema_count; i++)
		lake_fields_mark_infinity(table->table.schemas[i]->fields,
								  table->table.schemas[i]->field_count);
}

/*
 * Starts from the snapshots that the text has in common with its base, and moves
 * scan past them.  Returns their index, or NULL if there are none.
 */
static const IdIndex *
skip_base_snapshots(const IcebergTable *base, const IcebergTable *table, JsonScan *scan,
					LakeBuffer *found)
{
	const SnapshotText *last;

	/* Sequence numbers are not checked in v1. */
	if (base == NULL || base->snapshot_count == 0 ||
		base->table.format_version != table->table.format_version)
		return NULL;
	last = &base->snapshot_texts[base->snapshot_count - 1];
	buffer_reserve(found, (base->snapshot_count + 1) * sizeof *last);
	buffer_append(found, base->snapshot_texts, base->snapshot_count * sizeof *last);
	scan->pos = table->snapshots.data + last->offset + last->len;
	scan->first = false;
	return &base->snapshot_positions;
}

/*
 * Locates all snapshots, rejecting duplicate IDs and sequence numbers above the
 * table's.
 */
static void
scan_snapshots(LakeArena *arena, const MetadataText *text,
			   IcebergTable *table)
{
	LakeBuffer	found;			/* of SnapshotText */
	const IdIndex *known;
	int64_t		last_sequence_number = 0;
	JsonScan	scan;
	LakeBytes	snapshot;

	if (table->snapshots.len == 0)
		return;
	if (table->snapshots.len > UINT32_MAX)
		lake_throw(LAKE_ERROR_LIMIT, "table metadata is too large");
	find_int64(text, KEY_LAST_SEQUENCE_NUMBER, &last_sequence_number);
	buffer_init(&found, arena);
	begin_array(&scan, text, KEY_SNAPSHOTS);
	known = skip_base_snapshots(text->base, table, &scan, &found);
	while (splice_next_element(&scan, &snapshot))
	{
		SnapshotText entry = {0, (uint32_t) (snapshot.data - table->snapshots.data),
		(uint32_t) snapshot.len};
		int64_t		sequence_number = 0;

		lake_check_interrupts();
		snapshot_scan(snapshot, &entry.id,
					  table->table.format_version > 1 ?
					  &sequence_number : NULL);
		buffer_append(&found, &entry, sizeof entry);
		if (sequence_number > last_sequence_number)
			lake_throw(LAKE_ERROR_CORRUPT,
					   "snapshot %lld has sequence number %lld, above "
					   "last-sequence-number %lld", (long long) entry.id,
					   (long long) sequence_number,
					   (long long) last_sequence_number);
	}
	table->snapshot_texts = (const void *) found.data;
	table->snapshot_count = found.len / sizeof(SnapshotText);
	table->snapshot_positions = id_index_build(arena, found.data, table->snapshot_count,
											   sizeof(SnapshotText), known, "snapshots");
}

/*
 * Verifies that all refs have a snapshot, and that the main branch agrees with
 * current_id, which is -1 if there is no current snapshot.
 */
static void
check_refs(const IcebergTable *table, int64_t current_id)
{
	JsonScan	scan;
	LakeBytes	name;
	LakeBytes	value;
	int64_t		id;

	if (table->refs.len > 0)
		json_scan_begin_object(&scan, table->refs);
	while (table->refs.len > 0 && json_scan_next_member(&scan, &name, &value))
	{
		if (!json_scan_member(value, "snapshot-id", &value) || !snapshot_parse_id(value, &id))
			lake_throw(LAKE_ERROR_CORRUPT, "ref \"%.*s\" has no integer \"snapshot-id\"",
					   (int) name.len, (const char *) name.data);
		if (name.len == 4 && memcmp(name.data, "main", 4) == 0 && id != current_id)
			lake_throw(LAKE_ERROR_CORRUPT,
					   "branch \"main\" is at snapshot %lld, but current-snapshot-id is %lld",
					   (long long) id, (long long) current_id);
		if ((id != current_id || id == -1) && id_index_find(&table->snapshot_positions, id) == NULL)
			lake_throw(LAKE_ERROR_CORRUPT, "ref \"%.*s\" is at snapshot %lld, which does not exist",
					   (int) name.len, (const char *) name.data, (long long) id);
	}
	if (current_id != -1 && id_index_find(&table->snapshot_positions, current_id) == NULL)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "table metadata has no snapshot with current-snapshot-id %lld",
				   (long long) current_id);
}

static void
parse_snapshots(LakeArena *arena, const MetadataText *text, IcebergTable *table)
{
	int64_t		current_id;

	table->snapshots = text->members[KEY_SNAPSHOTS];
	table->snapshot_log = text->members[KEY_SNAPSHOT_LOG];
	table->metadata_log = text->members[KEY_METADATA_LOG];
	table->statistics[0] = text->members[KEY_STATISTICS];
	table->statistics[1] = text->members[KEY_PARTITION_STATISTICS];
	table->refs = text->members[KEY_REFS];
	find_int64(text, KEY_LAST_UPDATED_MS, &table->last_updated_ms);

	/* Absent, null and -1 all mean that there is no current snapshot. */
	if (!has(text, KEY_CURRENT_SNAPSHOT_ID))
		current_id = -1;
	else if (!snapshot_parse_id(text->members[KEY_CURRENT_SNAPSHOT_ID],
								&current_id))
		throw_not_integer(KEY_CURRENT_SNAPSHOT_ID);
	scan_snapshots(arena, text, table);
	check_refs(table, current_id);
	if (current_id != -1)
		table->table.current_snapshot =
			&snapshot_parse(arena, snapshot_find_text(&table->table, current_id),
							current_id)->snapshot;
}

/* Returns a 32-bit integer member, or 0 if it is absent. */
static int32_t
get_int32(const MetadataText *text, MetadataKey key)
{
	int64_t		value;

	if (!find_int64(text, key, &value))
		return 0;
	if (value < INT32_MIN || value > INT32_MAX)
		throw_not_integer(key);
	return (int32_t) value;
}

/* Parses the counters and default IDs that writers need. */
static void
parse_counters(const MetadataText *text, IcebergTable *table)
{
	table->last_sequence_number = 0;
	if (table->table.format_version > 1)
		(void) find_int64(text, KEY_LAST_SEQUENCE_NUMBER,
						  &table->last_sequence_number);
	(void) find_int64(text, KEY_NEXT_ROW_ID, &table->table.next_row_id);
	table->default_spec_id = get_int32(text, KEY_DEFAULT_SPEC_ID);
	table->default_sort_order_id = get_int32(text, KEY_DEFAULT_SORT_ORDER_ID);
}

typedef struct MetadataFile
{
	LakeBytes	text;			/* empty if the file is absent */
	size_t		size;			/* bytes in the file */
	const GzipSegments *segments;	/* can be NULL */
} MetadataFile;

/* Detects gzip by its magic number, regardless of the file name. */
static MetadataFile
decode_file(LakeArena *arena, LakeArena *scratch, LakeBytes bytes, const GzipSegments *known)
{
	MetadataFile file = {bytes, bytes.len, NULL};
	LakeBuffer	text;

	if (bytes.len < 2 || bytes.data[0] != 0x1f || bytes.data[1] != 0x8b)
		return file;
	file.segments = gzip_segments_decompress(arena, bytes, ICEBERG_MAX_METADATA_BYTES, known,
											 &file.text);
	if (file.segments != NULL)
		return file;
	buffer_init(&text, arena);
	codec_decompress_append(codec_context_create(scratch), CODEC_GZIP,
							bytes.data, bytes.len, &text, ICEBERG_MAX_METADATA_BYTES);
	file.text = (LakeBytes) {text.data, text.len};
	return file;
}

static MetadataFile
read_file(LakeArena *arena, ObjectStore *store, const char *location, bool missing_ok,
		  const GzipSegments *known)
{
	LakeArena  *scratch = lake_arena_create(arena, "metadata file");
	LakeErrorContext context;
	InputFile  *input;
	MetadataFile file = {0};

	lake_context_push(&context, "reading table metadata", location);
	if (lake_store_find_share(store, scratch, location) != NULL)
		lake_throw(LAKE_ERROR_DENIED, "a clone cannot use the metadata files of its source");
	input = missing_ok ? lake_file_find(store, scratch, location) :
		lake_file_open_sized(store, scratch, location, LAKE_SIZE_UNKNOWN,
							 FILE_METADATA, "metadata file");
	if (input != NULL)
		file = decode_file(arena, scratch,
						   lake_file_read_all(input, arena, ICEBERG_MAX_METADATA_BYTES), known);
	if (input != NULL && file.text.len == 0)
		lake_throw(LAKE_ERROR_CORRUPT, "the file is empty");
	lake_context_pop(&context);
	lake_arena_destroy(scratch);
	return file;
}

LakeBytes
iceberg_read_metadata_text(LakeArena *arena, ObjectStore *store,
						   const char *location)
{
	return read_file(arena, store, location, false, NULL).text;
}

LakeBytes
iceberg_find_metadata_text(LakeArena *arena, ObjectStore *store, const char *location)
{
	return read_file(arena, store, location, true, NULL).text;
}

/* Gives a clear error for a location that names, say, a Parquet file. */
static void
check_is_object(LakeBytes json, const char *location)
{
	size_t		i = 0;

	while (i < json.len && memchr(" \t\r\n", json.data[i], 4) != NULL)
		i++;
	if (i == json.len || json.data[i] != '{')
		lake_throw(LAKE_ERROR_CORRUPT,
				   "file \"%s\" is not an Iceberg metadata file: expected a JSON object",
				   location);
}

IcebergTable *
iceberg_metadata_finish(LakeArena *arena, const SplicedObject *members, const LakeTable *base)
{
	LakeArena  *scratch = lake_arena_create(arena, "table metadata");
	IcebergTable *iceberg = lake_alloc(arena, sizeof *iceberg);
	LakeTable  *table = &iceberg->table;
	MetadataText text = {.base = iceberg_table(base)};

	iceberg->members = members;
	table->arena = arena;
	for (int i = 0; i < KEY_COUNT; i++)
		text.members[i] = splice_peek(iceberg->members, metadata_keys[i].name);
	table->format_version = check_version(&text);
	table->location = parse_string(arena, scratch, &text, KEY_LOCATION);
	if (has(&text, KEY_TABLE_UUID))
		table->uuid = parse_string(arena, scratch, &text, KEY_TABLE_UUID);
	parse_schemas(arena, scratch, &text, table);
	parse_specs(arena, scratch, &text, iceberg);
	parse_properties(arena, &text, iceberg);
	parse_snapshots(arena, &text, iceberg);
	parse_counters(&text, iceberg);
	lake_arena_destroy(scratch);
	return iceberg;
}

/* Can base, which may be NULL, be passed to iceberg_metadata_finish() with members? */
static bool
extends(const SplicedObject *members, const IcebergTable *base)
{
	LakeBytes	snapshots = splice_peek(members, "snapshots");
	const SnapshotText *last;

	if (base == NULL || base->snapshot_count == 0)
		return false;
	last = &base->snapshot_texts[base->snapshot_count - 1];
	return snapshots.len > last->offset + last->len &&
		memcmp(snapshots.data, base->snapshots.data, last->offset + last->len) == 0 &&
		splice_get_int(members, "last-sequence-number", 0) >= base->last_sequence_number;
}

static LakeTable *
parse_text(LakeArena *arena, LakeBytes json, const char *metadata_location,
		   const LakeTable *similar)
{
	LakeErrorContext context;
	const SplicedObject *members;
	LakeTable  *table;

	lake_context_push(&context, "reading table metadata", metadata_location);
	check_is_object(json, metadata_location);
	members = splice_open(arena, json);
	if (!extends(members, iceberg_table(similar)))
		similar = NULL;
	table = &iceberg_metadata_finish(arena, members, similar)->table;
	table->metadata_size = json.len;
	table->metadata_location = lake_strdup(arena, metadata_location);
	lake_context_pop(&context);
	return table;
}

LakeTable *
iceberg_metadata_parse(LakeArena *arena, LakeBytes json,
					   const char *metadata_location)
{
	return parse_text(arena, json, metadata_location, NULL);
}

LakeTable *
iceberg_metadata_read(LakeArena *arena, ObjectStore *store,
					  const char *metadata_location, const LakeTable *similar)
{
	MetadataFile file = read_file(arena, store, metadata_location, false,
								  similar == NULL ? NULL : iceberg_table(similar)->segments);
	LakeTable  *table = parse_text(arena, file.text, metadata_location, similar);

	table->metadata_size = file.size;
	((IcebergTable *) table)->segments = file.segments;
	return table;
}

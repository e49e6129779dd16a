/*
 * Deriving the settings for new files from a table's properties.
 *
 * If the table requires a feature that we lack, such as encryption, the write
 * fails rather than produce files that other engines would not expect.
 */
#include <stdlib.h>
#include <strings.h>
#include <string.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/sort.h"
#include "codec/codec.h"
#include "compute/transform.h"
#include "data/sort/sort_key.h"
#include "iceberg/commit/write_options.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/partition_path.h"
#include "iceberg/metadata/partition_spec.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/schema_json.h"
#include "iceberg/metadata/sort_order_json.h"
#include "iceberg/metadata/table_directories.h"
#include "iceberg/update/property_rules.h"
#include "io/location.h"
#include "runtime/array.h"
#include "table/task.h"
#include "types/type.h"
#include "types/value.h"

#define MAX_INFERRED_COLUMNS	100
#define DEFAULT_WIDTH			16

/* In bytes: a common file system limit, and half of an object store key. */
#define MAX_DIRECTORY_NAME		255
#define MAX_PARTITION_PATH		512

/*
 * Is a property set to this word, in any case?  iceberg_check_write_properties() has already
 * rejected invalid values.
 */
static bool
property_is(const LakeTable *table, const char *key, const char *word)
{
	const char *text = iceberg_property(table, key);

	return text != NULL && strcasecmp(text, word) == 0;
}

/* Returns the mode that a property selects.  Format version 1 has only copy-on-write. */
static ChangeMode
change_mode(const LakeTable *table, const char *key)
{
	return table->format_version >= 2 && property_is(table, key, "merge-on-read") ?
		CHANGE_MERGE_ON_READ : CHANGE_COPY_ON_WRITE;
}

/* ---- unsupported tables ---- */

/*
 * Throws UNSUPPORTED if we cannot write files as the table's properties and partition spec demand.
 */
static void
check_supported(const LakeTable *table, const LakePartitionSpec *spec)
{
	static const struct
	{
		const char *key;
		const char *reason;
	}			unsupported[] = {
		{"write.location-provider.impl",
		"it names a Java class that chooses file locations"},
		{"encryption.key-id", "encrypted files cannot be written"},
		{"write.folder-storage.path",
		"it has been replaced by \"write.data.path\""},
		{"write.object-storage.path",
		"it has been replaced by \"write.data.path\""},
	};
	const char *format = iceberg_property(table, "write.format.default");

	for (size_t i = 0; i < sizeof unsupported / sizeof *unsupported; i++)
	{
		if (iceberg_property(table, unsupported[i].key) != NULL)
			lake_throw(LAKE_ERROR_UNSUPPORTED,
					   "cannot write to a table with property \"%s\": %s",
					   unsupported[i].key, unsupported[i].reason);
	}
	if (format != NULL && strcasecmp(format, "parquet") != 0)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "cannot write to a table whose property \"write.format.default\" is \"%s\"",
				   format);
	for (int i = 0; i < spec->field_count; i++)
	{
		const PartitionField *field = &spec->fields[i];

		if (field->transform.kind == TRANSFORM_UNKNOWN)
			lake_throw(LAKE_ERROR_UNSUPPORTED,
					   "cannot write to a table that is partitioned by unknown transform \"%s\"",
					   field->transform.text);
		if (field->source_type != NULL && field->source_type->kind == LAKE_UNSUPPORTED)
			lake_throw(LAKE_ERROR_UNSUPPORTED,
					   "cannot write to a table whose partition field \"%s\" has a source column of type %s",
					   field->name, field->source_type->name);
		if (field->transform.kind != TRANSFORM_VOID &&
			(field->source_type == NULL || field->result_type == NULL ||
			 lake_schema_find_id(table->schema, field->source_id) == NULL))
			lake_throw(LAKE_ERROR_UNSUPPORTED,
					   "cannot write to a table whose partition field \"%s\" has no source column",
					   field->name);
	}
}

/* ---- file locations ---- */

/*
 * Appends "a=1/b_day=2026-01-01/".  The directories are only a convention, so
 * the path ends before the first one that would be too long.  Shortening that
 * name instead would show a wrong value to tools that parse Hive-style paths.
 *
 * Azure can drop the final dot of a name, so that dot is percent-encoded.
 */
static void
append_partition(LakeBuffer *out, LakeArena *arena,
				 const LakePartitionSpec *spec, const LakeValue *partition)
{
	const char *path = iceberg_partition_path(arena, spec, partition);
	size_t		start = 0;

	for (int i = 0; i < spec->field_count; i++)
	{
		size_t		len = strcspn(path + start, "/");
		bool		has_dot = path[start + len - 1] == '.';

		if ((has_dot ? len + 2 : len) > MAX_DIRECTORY_NAME || start + len > MAX_PARTITION_PATH)
			return;
		buffer_append(out, path + start, has_dot ? len - 1 : len);
		buffer_append_text(out, has_dot ? "%2E/" : "/");
		start += len + 1;
	}
}

/* Appends the low 20 bits of the path's hash as 0000/0000/0000/00000000. */
static void
append_hash(LakeBuffer *out, const LakeBuffer *path)
{
	uint32_t	hash = (uint32_t) hash_murmur3(path->data, path->len, 0);

	for (int bit = 19; bit >= 0; bit--)
	{
		buffer_append_byte(out, (hash >> bit & 1) != 0 ? '1' : '0');
		if (bit == 16 || bit == 12 || bit == 8)
			buffer_append_byte(out, '/');
	}
}

/*
 * Returns the last two components of a table location ("db/table"), which
 * distinguish tables that share a data directory.
 */
static const char *
table_suffix(const char *location)
{
	const char *last = strrchr(location, '/');
	const char *before = last;

	while (before != NULL && before > location && before[-1] != '/')
		before--;
	return before == NULL ? location : before;
}

/*
 * Implements WriteOptions.locate.  In the layout for object stores, the path begins with a hash,
 * which spreads the requests over many prefixes.
 */
static const char *
locate(LakeArena *arena, const WriteOptions *options,
	   const LakePartitionSpec *spec, const LakeValue *partition,
	   const char *name)
{
	LakeBuffer	path;
	LakeBuffer	location;
	bool		is_shared = !path_is_below(options->data_directory,
										   options->table_location);

	buffer_init(&path, arena);
	if (!options->object_layout || options->object_partitions)
		append_partition(&path, arena, spec, partition);
	buffer_append_text(&path, name);
	buffer_init(&location, arena);
	buffer_append_text(&location, options->data_directory);
	buffer_append_byte(&location, '/');
	if (options->object_layout)
	{
		append_hash(&location, &path);
		if (is_shared)
			buffer_printf(&location, "/%s", table_suffix(options->table_location));
		buffer_append_byte(&location, is_shared || options->object_partitions ?
						   '/' : '-');
	}
	buffer_append(&location, path.data, path.len);
	return buffer_cstring(&location);
}

/* Returns a copy of location without trailing slashes. */
static const char *
trim_slashes(LakeArena *arena, const char *location)
{
	size_t		len = strlen(location);

	while (len > 1 && location[len - 1] == '/')
		len--;
	return lake_strndup(arena, location, len);
}

/* ---- per-column options ---- */

typedef struct ColumnList
{
	LakeArena  *arena;
	const LakeTable *table;
	const LakeSortOrder *sort_order;	/* or NULL */
	LAKE_ARRAY(ColumnWriteOptions) columns;
	LakeBuffer	path;			/* dotted name of the current field */
	ColumnWriteOptions if_unset;
	int			inferred_left;	/* columns that may still get the default
								 * metrics; -1 if unlimited */
} ColumnList;

/* Returns the name of a property of the current field. */
static const char *
column_key(const ColumnList *list, const char *prefix)
{
	return lake_printf(list->arena, "%s%.*s", prefix, (int) list->path.len,
					   (const char *) list->path.data);
}

/* Does the sort order, which may be NULL, use this column? */
static bool
is_sort_source(const LakeSortOrder *order, int32_t field_id)
{
	lake_check_interrupts();
	for (int i = 0; order != NULL && i < order->field_count; i++)
	{
		if (order->fields[i].source_id == field_id)
			return true;
	}
	return false;
}

/* Appends the options for the metrics and the Bloom filter of the primitive field at list->path. */
static void
add_column(ColumnList *list, const LakeField *field)
{
	static const char metrics_key[] = "write.metadata.metrics.column.";
	ColumnWriteOptions column = list->if_unset;
	const char *mode = iceberg_property(list->table, column_key(list, metrics_key));
	const char *bloom = iceberg_property(list->table, column_key(list, BLOOM_ENABLED_PROPERTY));

	column.field_id = field->id;
	if (list->inferred_left == 0)
		column.metrics = METRICS_NONE;
	else if (list->inferred_left > 0)
		list->inferred_left--;
	/* As in Java, sort columns get bounds so that scans can skip files. */
	if (column.metrics < METRICS_TRUNCATE && is_sort_source(list->sort_order, field->id))
	{
		column.metrics = METRICS_TRUNCATE;
		column.width = DEFAULT_WIDTH;
	}
	if (mode != NULL && !metrics_mode_parse(mode, &column))
		lake_log(LAKE_LOG_WARNING,
				 "table property \"%s%.*s\" is \"%s\", which is not a valid metrics mode",
				 metrics_key, (int) list->path.len,
				 (const char *) list->path.data, mode);
	if (bloom != NULL)
		column.bloom = strcasecmp(bloom, "true") == 0 ? BLOOM_ALWAYS : BLOOM_NEVER;
	column.bloom_fpp =
		iceberg_property_fraction(list->table,
								  column_key(list, "write.parquet.bloom-filter-fpp.column."), 0);
	lake_array_append(&list->columns, column);
}

/* Calls add_column() for each primitive field, at any depth. */
static void
add_fields(ColumnList *list, const LakeField *fields, int count)
{
	size_t		len = list->path.len;

	/* Visit siblings before their children, as field ids are assigned. */
	for (int nested = 0; nested < 2; nested++)
	{
		for (int i = 0; i < count; i++)
		{
			const LakeType *type = fields[i].type;

			if (lake_type_is_nested(type) != (nested == 1))
				continue;
			if (len > 0)
				buffer_append_byte(&list->path, '.');
			buffer_append_text(&list->path, fields[i].name);
			if (nested == 1)
				add_fields(list, type->fields, type->field_count);
			else
				add_column(list, &fields[i]);
			list->path.len = len;
		}
	}
}

/* Sets the options of all primitive columns, sorted by field id. */
static void
set_columns(LakeArena *arena, const LakeTable *table, WriteOptions *options)
{
	static const char key[] = "write.metadata.metrics.default";
	const char *mode = iceberg_property(table, key);
	ColumnList	list = {.arena = arena, .table = table};

	list.sort_order = options->sort_order;
	list.if_unset.metrics = METRICS_TRUNCATE;
	list.if_unset.width = DEFAULT_WIDTH;
	list.inferred_left = mode != NULL ? -1 : (int)
		iceberg_property_int64(table,
							   "write.metadata.metrics.max-inferred-column-defaults",
							   0, MAX_INFERRED_COLUMNS);
	if (mode != NULL && !metrics_mode_parse(mode, &list.if_unset))
		lake_log(LAKE_LOG_WARNING,
				 "table property \"%s\" is \"%s\", which is not a valid metrics mode",
				 key, mode);
	lake_array_init(&list.columns, arena);
	buffer_init(&list.path, arena);
	add_fields(&list, table->schema->fields, table->schema->field_count);
	options->column_count = (int) list.columns.count;
	lake_sort(list.columns.items, (size_t) options->column_count,
			  sizeof(ColumnWriteOptions), compare_int32);
	options->columns = list.columns.items;
}

/* ---- table-wide options ---- */

/* Sets the compression of new Parquet files, and the sizes of files, row groups and pages. */
static void
set_parquet(const LakeTable *table, WriteOptions *options)
{
	static const char codec_key[] = "write.parquet.compression-codec";
	static const char level_key[] = "write.parquet.compression-level";
	static const char delete_codec_key[] =
		"write.delete.parquet.compression-codec";
	const char *codec = iceberg_property(table, codec_key);
	const char *delete_codec = iceberg_property(table, delete_codec_key);

	options->codec = codec == NULL ? CODEC_GZIP :
		codec_from_property(codec_key, codec, false);
	options->level = (int32_t)
		iceberg_property_int64(table, level_key, INT32_MIN,
							   CODEC_DEFAULT_LEVEL);
	options->delete_codec = delete_codec == NULL ? options->codec :
		codec_from_property(delete_codec_key, delete_codec, false);
	options->delete_level = (int32_t)
		iceberg_property_int64(table, "write.delete.parquet.compression-level",
							   INT32_MIN, delete_codec == NULL ?
							   options->level : CODEC_DEFAULT_LEVEL);
	options->row_group_bytes = (uint64_t)
		iceberg_property_int64(table, "write.parquet.row-group-size-bytes", 1,
							   INT64_C(134217728));
	options->page_bytes = (size_t)
		iceberg_property_int64(table, "write.parquet.page-size-bytes", 1,
							   1048576);
	options->page_rows = (uint32_t)
		iceberg_property_int64(table, "write.parquet.page-row-limit", 1,
							   20000);
	options->dictionary_bytes = (size_t)
		iceberg_property_int64(table, "write.parquet.dict-size-bytes", 0,
							   2097152);
	options->bloom_max_bytes = (size_t)
		iceberg_property_int64(table, "write.parquet.bloom-filter-max-bytes", 32, 0);
	options->shreds_variants = iceberg_property_bool(table, PROPERTY_SHRED_VARIANTS, false);
	options->target_file_bytes = (uint64_t)
		iceberg_property_int64(table, "write.target-file-size-bytes", 1,
							   INT64_C(536870912));
	options->target_delete_bytes = (uint64_t)
		iceberg_property_int64(table, "write.delete.target-file-size-bytes", 1,
							   INT64_C(67108864));
}

/*
 * Sets how DELETE, UPDATE and MERGE record their changes and detect conflicts, and whether commits
 * are staged for an audit.
 */
static void
set_changes(const LakeTable *table, WriteOptions *options)
{
	/* Version 2 added delete files; version 3, vectors and row lineage. */
	options->delete_kind =
		table->format_version >= 3 ? DELETE_VECTOR : DELETE_POSITION;
	options->row_lineage = table->format_version >= 3;
	options->delete_mode = change_mode(table, "write.delete.mode");
	options->update_mode = change_mode(table, "write.update.mode");
	options->merge_mode = change_mode(table, "write.merge.mode");
	options->conflicts_by_row = options->delete_mode == CHANGE_MERGE_ON_READ &&
		options->update_mode == CHANGE_MERGE_ON_READ && options->merge_mode == CHANGE_MERGE_ON_READ;
	options->merge_isolation =
		property_is(table, "write.merge.isolation-level", "snapshot") ?
		CHANGE_SNAPSHOT : CHANGE_SERIALIZABLE;
	options->delete_isolation =
		property_is(table, "write.delete.isolation-level", "snapshot") ?
		CHANGE_SNAPSHOT : CHANGE_SERIALIZABLE;
	options->update_isolation =
		property_is(table, "write.update.isolation-level", "snapshot") ?
		CHANGE_SNAPSHOT : CHANGE_SERIALIZABLE;
	/* Like Spark, default to one delete file per data file. */
	options->deletes_by_file =
		!property_is(table, "write.delete.granularity", "partition");
	options->stages_for_audit =
		iceberg_property_bool(table, "write.wap.enabled", false);
}

/*
 * Returns a commit.retry property, or if_unset if it is missing or malformed.  A malformed value
 * must not prevent the commit that repairs it.  Writes of rows reject it in
 * iceberg_check_write_properties().
 */
static int64_t
retry_property(const LakeTable *table, const char *key, int64_t if_unset)
{
	const char *text = properties_get_if_valid(table, key);
	char	   *end;
	long long	value;

	if (text == NULL)
		return if_unset;
	value = strtoll(text, &end, 10);
	return end == text || *end != '\0' || value < 0 ? if_unset : value;
}

RetryPolicy
iceberg_retry_policy(const LakeTable *table)
{
	RetryPolicy policy = {
		.retries = retry_property(table, "commit.retry.num-retries", 4),
		.min_wait_ms = retry_property(table, "commit.retry.min-wait-ms", 100),
		.max_wait_ms = retry_property(table, "commit.retry.max-wait-ms", 60000),
		.total_ms = retry_property(table, "commit.retry.total-timeout-ms", 1800000)
	};

	return policy;
}

/*
 * Returns the table's sort order, or NULL if it has none that we can evaluate.  Sorting is
 * optional, so that is no error.
 */
static const LakeSortOrder *
usable_sort_order(LakeArena *arena, const LakeTable *table)
{
	const LakeSortOrder *order = iceberg_sort_order(arena, table);

	if (order == NULL || order->field_count > LAKE_MAX_KEY_FIELDS)
		return NULL;
	for (int i = 0; i < order->field_count; i++)
	{
		if (sort_column_bind(arena, table->schema, &order->fields[i]) == NULL)
			return NULL;
	}
	return order;
}

const WriteOptions *
iceberg_write_options(LakeArena *arena, const LakeTable *table)
{
	WriteOptions *options = lake_alloc(arena, sizeof *options);
	const char *data_path = iceberg_property(table, "write.data.path");

	options->format_version = table->format_version;
	options->schema = table->schema;
	options->spec = iceberg_find_spec(table,
									  iceberg_table(table)->default_spec_id);
	if (options->spec == NULL)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "default partition spec %d does not exist in table metadata",
				   (int) iceberg_table(table)->default_spec_id);
	check_supported(table, options->spec);
	iceberg_check_write_properties(table);
	options->table_location = trim_slashes(arena, table->location);
	options->data_directory = data_path != NULL ? trim_slashes(arena, data_path) :
		location_join(arena, options->table_location, "data");
	options->metadata_directory = metadata_directory(arena, table);
	options->locate = locate;
	options->object_layout =
		iceberg_property_bool(table, "write.object-storage.enabled", false);
	options->object_partitions =
		iceberg_property_bool(table, "write.object-storage.partitioned-paths",
							  true);
	/* Parquet readers look for the word "version" and a number after it */
	options->created_by = "lakefdw version " LAKE_VERSION;
	options->footer_entry = (KeyValue) {"iceberg.schema",
										lake_schema_to_text(arena, table->schema)};
	options->sort_order = usable_sort_order(arena, table);
	set_parquet(table, options);
	set_changes(table, options);
	set_columns(arena, table, options);
	return options;
}

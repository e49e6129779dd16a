/*
 * Whether and how we can write data files to a Delta table.
 *
 * Data files include the partition columns; readers take those from the log.
 */
#include <string.h>

#include "base/sort.h"
#include "base/text.h"
#include "delta/write/add_action.h"
#include "delta/write/delta_constraints.h"
#include "delta/write/delta_options.h"
#include "delta/write/delta_vectors.h"
#include "io/location.h"

#define MAX_WRITER_VERSION 7
#define STATS_STRING_LENGTH 32

/* Changing a row rewrites its file, and encodes one page of each column again. */
#define PAGE_BYTES	(128 << 10)
#define PAGE_ROWS	8192

/* ---- features ---- */

[[noreturn]] static void
throw_feature(const char *name)
{
	lake_throw(LAKE_ERROR_UNSUPPORTED,
			   "writing to a Delta table with feature \"%s\" is not supported", name);
}

/* Those in the second group are harmless only while the table makes no use of them. */
static bool
knows_feature(const char *name)
{
	static const char *const known[] = {
		"appendOnly", "catalogManaged", "changeDataFeed", "checkConstraints",
		"checkpointProtection", "clustering", "columnMapping", "deletionVectors", "domainMetadata",
		"inCommitTimestamp", "invariants", "materializePartitionColumns", "rowTracking",
		"timestampNtz", "typeWidening", "typeWidening-preview", "v2Checkpoint",
		"vacuumProtocolCheck", "variantShredding", "variantShredding-preview", "variantType",
		"variantType-preview",

		"allowColumnDefaults", "generatedColumns", "identityColumns"
	};

	return names_contain(known, sizeof known / sizeof *known, name);
}

void
delta_check_writable(const DeltaDefinition *definition)
{
	const Properties *features = definition->protocol.writer_features;
	const LakeSchema *schema = &definition->schema->logical;

	if (definition->protocol.writer_version > MAX_WRITER_VERSION)
		lake_throw(LAKE_ERROR_UNSUPPORTED, "Delta writer version %d is not supported",
				   definition->protocol.writer_version);
	for (int i = 0; i < features->count; i++)
	{
		if (!knows_feature(features->items[i].key))
			throw_feature(features->items[i].key);
	}
	if (definition->schema->write_obstacle != NULL)
		throw_feature(definition->schema->write_obstacle);
	if (!definition_is_enabled(definition, DELTA_FEED_PROPERTY))
		return;
	for (int i = 0; i < schema->field_count; i++)
	{
		const char *name = schema->fields[i].name;

		if (text_equal_ignore_case(name, "_change_type") ||
			text_equal_ignore_case(name, "_commit_version") ||
			text_equal_ignore_case(name, "_commit_timestamp"))
			lake_throw(LAKE_ERROR_UNSUPPORTED,
					   "column name \"%s\" is reserved in a Delta table with a change data feed",
					   name);
	}
}

void
delta_check_removal(const DeltaDefinition *definition)
{
	if (definition_is_enabled(definition, "delta.appendOnly"))
		lake_throw(LAKE_ERROR_UNSUPPORTED, "cannot remove rows from a table with property \"%s\"",
				   "delta.appendOnly");
}

/* ---- options ---- */

/*
 * Spark 3 refuses to read old dates and timestamps unless the footer tells their calendar, so
 * compaction could make a table unreadable for it.  This is the first version that uses only the
 * proleptic Gregorian one.
 */
const KeyValue delta_footer_entry = {"org.apache.spark.version", "3.1.0"};

bool
delta_find_codec(const char *name, LakeCodec *codec)
{
	/*
	 * Readers take the codec from the file, so the deprecated "lz4" can be
	 * its successor.
	 */
	static const struct
	{
		const char *name;
		LakeCodec	codec;
	}			codecs[] = {
		{"uncompressed", CODEC_NONE}, {"none", CODEC_NONE}, {"snappy", CODEC_SNAPPY},
		{"gzip", CODEC_GZIP}, {"lz4", CODEC_LZ4_RAW}, {"lz4_raw", CODEC_LZ4_RAW},
		{"zstd", CODEC_ZSTD}
	};

	for (size_t i = 0; i < sizeof codecs / sizeof *codecs; i++)
	{
		if (text_equal_ignore_case(name, codecs[i].name))
		{
			*codec = codecs[i].codec;
			return true;
		}
	}
	return false;
}

LakeCodec
delta_codec(const DeltaDefinition *definition)
{
	const char *name = properties_get(definition->configuration, DELTA_CODEC_PROPERTY);
	LakeCodec	codec;

	return name != NULL && delta_find_codec(name, &codec) ? codec : CODEC_SNAPPY;
}

/* Implements WriteOptions.locate, with Hive-style directories. */
static const char *
locate(LakeArena *arena, const WriteOptions *options, const LakePartitionSpec *spec,
	   const LakeValue *partition, const char *name)
{
	LakeBuffer	path;

	buffer_init(&path, arena);
	buffer_append_text(&path, options->data_directory);
	for (int i = 0; i < spec->field_count; i++)
	{
		const char *value = partition_value_text(arena, &spec->fields[i], &partition[i]);
		char	   *text = lake_printf(arena, "%.60s=%.100s", spec->fields[i].name,
									   value == NULL ? "__HIVE_DEFAULT_PARTITION__" : value);

		/* The name is only decoration, so it need not be reversible. */
		for (char *c = text; *c != '\0'; c++)
		{
			if (!(*c >= 'a' && *c <= 'z') && !(*c >= 'A' && *c <= 'Z') &&
				!(*c >= '0' && *c <= '9') &&
				*c != '=' && *c != '-' && (*c != '.' || c == text))
				*c = '_';
		}
		/* VACUUM would take the directory for a hidden one, and skip it. */
		buffer_printf(&path, "/%s%s", text[0] == '_' ? "p" : "", text);
	}
	buffer_printf(&path, "/%s", name);
	return buffer_cstring(&path);
}

/* Delta Lake has no property for Bloom filters, so top-level columns use Iceberg's. */
static BloomMode
bloom_mode(LakeArena *arena, const DeltaDefinition *definition, const char *name)
{
	const char *key = lake_printf(arena, BLOOM_ENABLED_PROPERTY "%s", name);

	if (properties_get(definition->configuration, key) == NULL)
		return BLOOM_DEFAULT;
	return definition_is_enabled(definition, key) ? BLOOM_ALWAYS : BLOOM_NEVER;
}

/* Collects metrics for all leaves of a field that can have bounds. */
static void
add_column(const LakeField *field, BloomMode bloom, LakeBuffer *columns)
{
	const LakeType *type = field->type;
	ColumnWriteOptions column = {field->id, METRICS_TRUNCATE, STATS_STRING_LENGTH, bloom, 0};

	if (!lake_type_is_nested(type))
		buffer_append(columns, &column, sizeof column);
	for (int i = 0; type->kind == LAKE_STRUCT && i < type->field_count; i++)
		add_column(&type->fields[i], BLOOM_DEFAULT, columns);
}

static void
set_columns(LakeArena *arena, const DeltaDefinition *definition, WriteOptions *options)
{
	LakeBuffer	columns;

	buffer_init(&columns, arena);
	for (int i = 0; i < options->schema->field_count; i++)
		add_column(&options->file_schema->fields[i],
				   bloom_mode(arena, definition, options->schema->fields[i].name), &columns);
	options->column_count = (int) (columns.len / sizeof(ColumnWriteOptions));
	lake_sort(columns.data, (size_t) options->column_count, sizeof(ColumnWriteOptions),
			  compare_int32);
	options->columns = (const ColumnWriteOptions *) (void *) columns.data;
}

static void
set_features(LakeArena *arena, const DeltaDefinition *definition, WriteOptions *options)
{
	options->row_check = delta_row_check(arena, definition, NULL);
	options->locate_vectors = delta_locate_vectors;
	options->shreds_variants = definition_enables_shredding(definition);
	if (definition_enables_vectors(definition))
		options->delete_mode = options->update_mode = options->merge_mode = CHANGE_MERGE_ON_READ;
	if (definition_is_enabled(definition, DELTA_FEED_PROPERTY))
		options->feed_directory = location_join(arena, options->table_location, "_change_data");
}

const WriteOptions *
delta_write_options(LakeArena *arena, const LakeTable *table)
{
	const DeltaDefinition *definition = delta_table(table)->definition;
	WriteOptions *options = lake_alloc(arena, sizeof *options);
	int64_t		target = definition_number(definition, "delta.targetFileSize", 0);

	delta_check_writable(definition);
	for (int i = 0; i < definition->spec.field_count; i++)
	{
		if (definition->spec.fields[i].source_type->kind == LAKE_BINARY)
			throw_feature("binary partition column");
	}
	*options = (WriteOptions)
	{
		.format_version = table->format_version,
			.write_rules = table->write_rules,
			.delete_kind = DELETE_VECTOR, .deletes_need_count = true,
			.schema = table->schema,
			.file_schema = &definition->schema->physical,
			.name_mapping = table->name_mapping,
			.spec = &definition->spec,
			.data_directory = table->location,
			.metadata_directory = location_join(arena, table->location, DELTA_LOG_DIRECTORY),
			.locate = locate,
			.table_location = table->location,
			.created_by = "lakefdw version " LAKE_VERSION,
			.codec = delta_codec(definition),
			.level = CODEC_DEFAULT_LEVEL,
			.row_group_bytes = 128 << 20,
			.page_bytes = PAGE_BYTES,
			.page_rows = PAGE_ROWS,
			.dictionary_bytes = 2 << 20,
			.target_file_bytes = target > 0 ? (uint64_t) target : 512 << 20,
			.target_delete_bytes = 64 << 20,
			.delete_isolation = CHANGE_SERIALIZABLE,
			.update_isolation = CHANGE_SERIALIZABLE,
			.merge_isolation = CHANGE_SERIALIZABLE,
			.is_append_only = definition_is_enabled(definition, "delta.appendOnly"),
			.has_limits = definition->schema->has_limits,
			.check_partition = definition->spec.field_count > 0 ? partition_value_check : NULL
	};
	options->footer_entry = delta_footer_entry;
	set_columns(arena, definition, options);
	set_features(arena, definition, options);
	return options;
}

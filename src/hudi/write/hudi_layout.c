/*
 * Whether a Hudi table can be written, and what its new rows and files must look like.
 *
 * Hudi rewrites a base file by reading it with the table's Avro schema, so the file must have
 * the physical types and the nullability of that schema.
 */
#include <string.h>

#include "base/text.h"
#include "hudi/write/hudi_layout.h"
#include "hudi/write/hudi_metadata.h"
#include "io/location.h"
#include "runtime/array.h"

/* Hudi ignores unknown directories within its own. */
#define STAGING_DIRECTORY	".hoodie/.lakefdw"

/* The default of hoodie.parquet.max.file.size */
#define TARGET_FILE_BYTES	(120 << 20)

/* Bits of HudiLayout.rules */
#define RULE_NOT_NULL		1
#define RULE_MEMBERS		2	/* a member has a rule */
#define RULE_KEY			4
#define RULE_PARTITION		8
#define RULE_NOT_TRUE		16

/* ---- features ---- */

[[noreturn]] static void
throw_feature(const char *feature)
{
	lake_throw(LAKE_ERROR_UNSUPPORTED, "cannot write to a Hudi table with %s", feature);
}

/*
 * The index is a setting of each writer, but a bucket index shows in the file ids.  They begin
 * with the bucket's number in eight digits, where others have a random UUID.
 */
static bool
has_bucket_index(const HudiTable *table)
{
	const char *type = properties_get(table->config->properties, "hoodie.index.type");

	if ((type != NULL && text_equal_ignore_case(type, "BUCKET")) ||
		properties_get(table->config->properties, "hoodie.bucket.index.hash.field") != NULL)
		return true;
	for (size_t i = 0; i < table->files.count; i++)
	{
		const char *id = table->files.groups[i]->file_id;

		if (strspn(id, "0") < 4 || strspn(id, "0123456789") < 8)
			return false;
	}
	return table->files.count > 0;
}

static void
check_features(LakeArena *arena, const HudiTable *table)
{
	static const char *const switches[] = {
		"hoodie.table.cdc.enabled",
		"hoodie.datasource.write.drop.partition.columns",
		"hoodie.datasource.write.slash.separated.date.partitioning",
		"hoodie.partition.metafile.use.base.format",
		"hoodie.table.multiple.base.file.formats.enable"
	};
	const HudiConfig *config = table->config;
	const HudiSnapshot *snapshot = (const HudiSnapshot *) table->base.current_snapshot;

	if (config->version != 6 && config->version != 8 && config->version != 9)
		throw_feature(lake_printf(arena, "table version %d", config->version));
	for (size_t i = 0; i < sizeof switches / sizeof switches[0]; i++)
	{
		const char *value = properties_get(config->properties, switches[i]);

		if (value != NULL && text_equal_ignore_case(value, "true"))
			throw_feature(switches[i]);
	}
	if (config->custom_merge != NULL)
		throw_feature(config->custom_merge);
	if (!config->has_meta_fields)
		throw_feature("hoodie.populate.meta.fields = false");
	if (snapshot != NULL && snapshot->has_schema_on_read)
		throw_feature("hoodie.schema.on.read.enable");
	if (lake_schema_find_name(table->base.schema, "_hoodie_operation") != NULL)
		throw_feature("the changelog column _hoodie_operation");
	if (has_bucket_index(table))
		throw_feature("a bucket index");
	hudi_metadata_check(table);
}

/* ---- columns ---- */

typedef struct ColumnBuilder
{
	LakeArena  *arena;
	const char *column;			/* the top-level one, for messages */
	LAKE_ARRAY(const ParquetField *) leaves;
	LAKE_ARRAY(uint8_t) rules;
} ColumnBuilder;

/* Returns the name of an Avro type whose values differ from those of its lake type, or NULL. */
static const char *
unwritable_type(LakeArena *arena, const ParquetField *declared, const LakeType *type)
{
	if (type->kind == LAKE_UNSUPPORTED || type->kind == LAKE_UNKNOWN || type->kind == LAKE_TIME)
		return lake_type_text(arena, type);
	if (declared->logical == PARQUET_LOGICAL_TIMESTAMP && declared->unit != PARQUET_MICROS)
		return declared->unit == PARQUET_MILLIS ? "timestamp-millis" : "timestamp-nanos";
	if (declared->logical == PARQUET_LOGICAL_ENUM)
		return "enum";
	if (declared->logical == PARQUET_LOGICAL_VARIANT)
		return "variant";
	if (declared->logical == PARQUET_LOGICAL_MAP)
		return "array of map entries";
	if (declared->physical == PARQUET_FIXED_LEN_BYTE_ARRAY && type->kind != LAKE_DECIMAL)
		return "fixed";
	return NULL;
}

static void
add_rule(ColumnBuilder *builder, const LakeField *field, uint8_t rule)
{
	while (builder->rules.count <= (size_t) field->id)
		lake_array_append(&builder->rules, 0);
	builder->rules.items[field->id] |= rule;
}

/* AVRO_MAX_DEPTH bounds the recursion. */
static ParquetField *
build_field(ColumnBuilder *builder, const ParquetField *declared, const LakeField *field,
			const ParquetField *parent)
{
	const char *unwritable = unwritable_type(builder->arena, declared, field->type);
	ParquetField *out = lake_alloc(builder->arena, sizeof *out);
	ParquetField **children = lake_alloc_array(builder->arena, (size_t) declared->child_count,
											   sizeof *children);

	if (unwritable != NULL)
		throw_feature(lake_printf(builder->arena, "type %s in column \"%s\"", unwritable,
								  builder->column));
	*out = *declared;
	out->field_id = -1;
	out->parent = parent;
	out->children = children;
	if (out->shape == PARQUET_LIST || out->shape == PARQUET_MAP)
		out->logical = out->shape == PARQUET_LIST ? PARQUET_LOGICAL_LIST : PARQUET_LOGICAL_MAP;
	add_rule(builder, field, out->optional ? 0 : RULE_NOT_NULL);
	for (int i = 0; i < declared->child_count; i++)
	{
		children[i] = build_field(builder, declared->children[i], &field->type->fields[i], out);
		if (builder->rules.items[field->type->fields[i].id] != 0)
			add_rule(builder, field, RULE_MEMBERS);
	}
	if (out->shape == PARQUET_PRIMITIVE)
	{
		ParquetField *leaf = lake_alloc(builder->arena, sizeof *leaf);

		out->leaf = (int) builder->leaves.count;
		*leaf = *out;
		leaf->field_id = field->id;
		lake_array_append(&builder->leaves, leaf);
	}
	return out;
}

static void
build_columns(ColumnBuilder *builder, HudiLayout *layout)
{
	const LakeSchema *schema = &layout->schema->schema;
	ParquetField *const *declared = layout->schema->declared->children;

	layout->columns = lake_alloc_array(builder->arena, (size_t) schema->field_count,
									   sizeof *layout->columns);
	for (int i = 0; i < schema->field_count; i++)
	{
		const LakeField *field = &schema->fields[i];
		const ParquetField meta = {
			.name = field->name, .optional = true, .physical = PARQUET_BYTE_ARRAY,
			.logical = PARQUET_LOGICAL_STRING, .layout = VECTOR_BYTES
		};

		/* The Avro schema may include meta fields, at any position. */
		while (!field->is_generated && strcmp((*declared)->name, field->name) != 0)
			declared++;
		builder->column = field->name;
		layout->columns[i] = build_field(builder, field->is_generated ? &meta : *declared++, field,
										 NULL);
	}
	layout->leaf_count = (int) builder->leaves.count;
	layout->leaves = builder->leaves.items;
}

/*
 * Hudi 0.15 compares the precombine field of two log records even under commit-time ordering.
 * Like Hudi, ignore a field that does not exist.
 */
static void
find_ordering(ColumnBuilder *builder, HudiLayout *layout)
{
	const HudiConfig *config = layout->table->config;
	const LakeSchema *schema = &layout->schema->schema;

	layout->ordering.positions =
		lake_alloc_array(builder->arena, (size_t) config->precombine_fields.count, sizeof(int));
	for (int i = 0; i < config->precombine_fields.count; i++)
	{
		const char *name = config->precombine_fields.names[i];
		const LakeField *field = lake_schema_find_name(schema, name);

		if (field == NULL ? strchr(name, '.') != NULL : value_form(field->type) == VALUE_NONE)
			throw_feature(lake_printf(builder->arena, "the nested ordering field \"%s\"", name));
		if (field == NULL || field->is_generated)
			continue;
		layout->ordering.positions[layout->ordering.count++] = (int) (field - schema->fields);

		/* Spark could not merge another version with such a row. */
		if (config->ordering_fields.count > 0)
			add_rule(builder, field, RULE_NOT_NULL);
	}
}

static void
add_special_rules(ColumnBuilder *builder, HudiLayout *layout)
{
	const LakeSchema *schema = &layout->schema->schema;
	const LakeField *flag = lake_schema_find_name(schema, "_hoodie_is_deleted");
	const HudiKeygen *keygen = &layout->keygen;

	for (int i = 0; i < keygen->key.count; i++)
		add_rule(builder, &schema->fields[keygen->key.positions[i]], RULE_KEY | RULE_NOT_NULL);
	for (int i = 0; i < keygen->partition.count; i++)
		add_rule(builder, &schema->fields[keygen->partition.positions[i]], RULE_PARTITION);
	layout->deleted_flag = -1;
	if (flag != NULL && flag->type->kind == LAKE_BOOLEAN)
	{
		layout->deleted_flag = (int) (flag - schema->fields);
		add_rule(builder, flag, RULE_NOT_TRUE);
	}
}

/* ---- checking values ---- */

static unsigned
rules_of(const HudiLayout *layout, const LakeField *field)
{
	return (size_t) field->id < layout->rule_count ? layout->rules[field->id] : 0;
}

static void
check_nulls(const HudiLayout *layout, const LakeField *column, const LakeField *field,
			const LakeVector *vector, uint32_t row)
{
	unsigned	rules = rules_of(layout, field);
	const LakeType *type = field->type;

	if (vector_is_null(vector, row) && (rules & RULE_NOT_NULL) != 0)
		lake_throw(LAKE_ERROR_NOT_NULL, "null value in %s \"%s\" of Hudi table",
				   field != column ? "a required member of column" :
				   (rules & RULE_KEY) != 0 ? "record key column" : "required column", column->name);
	if (vector_is_null(vector, row) || (rules & RULE_MEMBERS) == 0)
		return;
	for (int i = 0; i < type->field_count; i++)
	{
		uint32_t	first = type->kind == LAKE_STRUCT ? row : vector->offsets[row];
		uint32_t	end = type->kind == LAKE_STRUCT ? row + 1 : vector->offsets[row + 1];

		for (uint32_t j = first; j < end; j++)
			check_nulls(layout, column, &type->fields[i], vector->children[i], j);
	}
}

static void
check_value(const WriteOptions *options, const LakeField *column, const LakeVector *vector,
			uint32_t row)
{
	const HudiLayout *layout = options->format_state;
	unsigned	rules = rules_of(layout, column);
	LakeValue	value;

	check_nulls(layout, column, column, vector, row);
	if ((rules & (RULE_KEY | RULE_PARTITION | RULE_NOT_TRUE)) == 0 || vector_is_null(vector, row))
		return;
	value = hudi_value_at(column, vector, row);
	if ((rules & RULE_KEY) != 0)
		hudi_keygen_check_key(&layout->keygen, column, &value);
	if ((rules & RULE_PARTITION) != 0)
		hudi_keygen_check_partition(&layout->keygen, column, &value);
	if ((rules & RULE_NOT_TRUE) != 0 && value.i != 0)
		lake_throw_hint(LAKE_ERROR_INVALID, "Use DELETE to delete a row.",
						"column \"%s\" of a Hudi table cannot be set to true", column->name);
}

/* ---- write options ---- */

static const char *
locate(LakeArena *arena, const WriteOptions *options, const LakePartitionSpec *spec,
	   const LakeValue *partition, const char *name)
{
	(void) spec, (void) partition;
	return location_join(arena, options->data_directory, name);
}

static WriteOptions
staging_options(LakeArena *arena, const LakeTable *table)
{
	static const LakePartitionSpec unpartitioned = {.id = -1};
	const char *directory = location_join(arena, table->location, STAGING_DIRECTORY);

	return (WriteOptions)
	{
		.format_version = table->format_version,
			.delete_kind = DELETE_VECTOR,
			.schema = table->schema, .file_schema = table->schema,
			.spec = &unpartitioned,
			.data_directory = directory, .metadata_directory = directory,
			.locate = locate,
			.table_location = table->location,
			.created_by = "lakefdw version " LAKE_VERSION,
			.codec = CODEC_SNAPPY, .level = CODEC_DEFAULT_LEVEL,
			.row_group_bytes = TARGET_FILE_BYTES,
			.page_bytes = 1 << 20, .page_rows = 20000, .dictionary_bytes = 1 << 20,
			.target_file_bytes = TARGET_FILE_BYTES, .target_delete_bytes = TARGET_FILE_BYTES,
			.delete_mode = CHANGE_MERGE_ON_READ, .update_mode = CHANGE_MERGE_ON_READ,
			.merge_mode = CHANGE_MERGE_ON_READ,
			.check_value = check_value
	};
}

HudiLayout *
hudi_layout_create(LakeArena *arena, const HudiTable *table)
{
	HudiLayout *layout = lake_alloc(arena, sizeof *layout);
	ColumnBuilder builder = {.arena = arena,.leaves.arena = arena,.rules.arena = arena};

	check_features(arena, table);
	layout->table = table;
	layout->schema = (const HudiSchema *) table->base.schema;
	hudi_keygen_init(&layout->keygen, arena, table);
	build_columns(&builder, layout);
	find_ordering(&builder, layout);
	add_special_rules(&builder, layout);
	layout->rules = builder.rules.items;
	layout->rule_count = builder.rules.count;
	layout->files = layout->staging = staging_options(arena, &table->base);
	layout->staging.format_state = layout;
	layout->files.codec = CODEC_ZSTD;
	layout->files.level = 1;
	layout->files.check_value = NULL;
	hudi_metadata_request_metrics(arena, &layout->files);
	return layout;
}

const WriteOptions *
hudi_write_options(LakeArena *arena, const LakeTable *table)
{
	return &hudi_layout_create(arena, (const HudiTable *) table)->staging;
}

/*
 * Parsing the protocol and metaData actions of a Delta table.
 */
#include <stdckdint.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/json_scan.h"
#include "base/json_token.h"
#include "base/sort.h"
#include "base/text.h"
#include "compute/hive_partition.h"
#include "delta/log/delta_definition.h"
#include "types/field_match.h"

#define FEATURES_READER_VERSION 3
#define DEFAULT_PREFIX_LENGTH 32
#define NO_COLUMNS "{\"type\":\"struct\",\"fields\":[]}"
#define MICROS_PER_DAY INT64_C(86400000000)

/* ---- the protocol ---- */

static bool
can_read_feature(const char *name)
{
	static const char *const supported[] = {
		"catalogManaged", "columnMapping", "deletionVectors", "timestampNtz", "typeWidening",
		"typeWidening-preview", "v2Checkpoint", "vacuumProtocolCheck", "variantShredding",
		"variantShredding-preview", "variantType", "variantType-preview",
		"geospatial"			/* affects only columns of its own types */
	};

	return names_contain(supported, sizeof supported / sizeof *supported, name);
}

static Properties *
parse_features(LakeArena *arena, LakeJson *list)
{
	Properties *features = properties_create(arena);

	for (size_t i = 0; list != NULL && i < json_array_count(list, "list of features"); i++)
		properties_set(features, (const char *) json_string(json_array_at(list, i), "feature").data,
					   "");
	return features;
}

static DeltaProtocol
parse_protocol(LakeArena *arena, LakeJson *json)
{
	DeltaProtocol protocol = {
		.reader_version = json_get_int32(json, "minReaderVersion"),
		.writer_version = json_get_int32(json, "minWriterVersion"),
		.reader_features = parse_features(arena, json_find(json, "readerFeatures")),
		.writer_features = parse_features(arena, json_find(json, "writerFeatures"))
	};

	if (protocol.reader_version > FEATURES_READER_VERSION)
		lake_throw(LAKE_ERROR_UNSUPPORTED, "Delta reader version %d is not supported",
				   protocol.reader_version);
	for (int i = 0; i < protocol.reader_features->count; i++)
	{
		const char *name = protocol.reader_features->items[i].key;

		if (!can_read_feature(name))
			lake_throw(LAKE_ERROR_UNSUPPORTED, "Delta reader feature \"%s\" is not supported",
					   name);
	}
	return protocol;
}

/* ---- the metadata ---- */

bool
definition_is_enabled(const DeltaDefinition *definition, const char *key)
{
	const char *value = properties_get(definition->configuration, key);

	return value != NULL && text_equal_ignore_case(value, "true");
}

int64_t
definition_number(const DeltaDefinition *definition, const char *key, int64_t fallback)
{
	const char *value = properties_get(definition->configuration, key);
	int64_t		number;

	return value != NULL && text_to_int64(value, &number) && number >= 0 ? number : fallback;
}

bool
definition_has_commit_times(const DeltaDefinition *definition)
{
	return properties_get(definition->protocol.writer_features, "inCommitTimestamp") != NULL &&
		definition_is_enabled(definition, "delta.enableInCommitTimestamps");
}

bool
definition_is_catalog_managed(const DeltaDefinition *definition)
{
	return properties_get(definition->protocol.reader_features, "catalogManaged") != NULL ||
		properties_get(definition->protocol.writer_features, "catalogManaged") != NULL;
}

bool
definition_tracks_rows(const DeltaDefinition *definition)
{
	return properties_get(definition->protocol.writer_features, "rowTracking") != NULL;
}

bool
definition_enables_shredding(const DeltaDefinition *definition)
{
	const Properties *features = definition->protocol.reader_features;

	return definition_is_enabled(definition, DELTA_SHREDDING_PROPERTY) &&
		(properties_get(features, "variantShredding") != NULL ||
		 properties_get(features, "variantShredding-preview") != NULL);
}

bool
definition_enables_vectors(const DeltaDefinition *definition)
{
	return properties_get(definition->protocol.reader_features, "deletionVectors") != NULL &&
		definition_is_enabled(definition, DELTA_VECTORS_PROPERTY);
}

const char *
delta_constraint_name(const char *key)
{
	static const char prefix[] = "delta.constraints.";

	return strncasecmp(key, prefix, strlen(prefix)) == 0 ? key + strlen(prefix) : NULL;
}

/* The hashes are added, because a checkpoint may list the properties in another order. */
uint64_t
definition_write_rules(const DeltaDefinition *definition)
{
	const Properties *constraints = definition->constraints;
	uint64_t	rules = (uint64_t) definition->mode << 3 |
		(uint64_t) definition_enables_shredding(definition) << 2 |
		(uint64_t) definition_enables_vectors(definition) << 1 |
		(uint64_t) definition_is_enabled(definition, DELTA_FEED_PROPERTY);

	for (int i = 0; i < constraints->count; i++)
		rules += hash_xxh64(constraints->items[i].key, strlen(constraints->items[i].key), 0);
	return rules;
}

/* The property has no effect unless the protocol supports column mapping. */
static ColumnMapping
find_mapping_mode(const DeltaDefinition *definition)
{
	const char *mode = properties_get(definition->configuration, DELTA_MAPPING_PROPERTY);

	if (mode == NULL || text_equal_ignore_case(mode, "none") ||
		(definition->protocol.reader_version != 2 &&
		 properties_get(definition->protocol.reader_features, "columnMapping") == NULL))
		return MAPPING_NONE;
	if (text_equal_ignore_case(mode, "name"))
		return MAPPING_NAME;
	if (!text_equal_ignore_case(mode, "id"))
		lake_throw(LAKE_ERROR_UNSUPPORTED, "Delta column mapping mode \"%s\" is not supported",
				   mode);
	return MAPPING_ID;
}

static void
index_columns(LakeArena *arena, DeltaDefinition *definition)
{
	const DeltaSchema *schema = definition->schema;

	name_index_init(&definition->columns, arena);
	for (int i = 0; i < schema->logical.field_count; i++)
		name_index_add(&definition->columns, schema->physical.fields[i].name, i);
}

int
definition_find_column(const DeltaDefinition *definition, LakeBytes name)
{
	return name_index_match(&definition->columns, name, true).index;
}

static const LakeField *
find_partition_source(const LakeSchema *schema, const char *name)
{
	NameMatch	match = fields_match_name(schema->fields, schema->field_count, name, true);
	const LakeField *field = match.kind == NAME_MISSING ? NULL : &schema->fields[match.index];

	if (field == NULL)
		lake_throw(LAKE_ERROR_CORRUPT, "partition column \"%s\" is not in the Delta schema", name);
	if (value_form(field->type) == VALUE_NONE && field->type->kind != LAKE_UNSUPPORTED)
		lake_throw(LAKE_ERROR_UNSUPPORTED, "type of Delta partition column \"%s\" is not supported",
				   name);
	return field;
}

static void
parse_partition_columns(LakeArena *arena, DeltaDefinition *definition, LakeJson *names)
{
	DeltaSchema *schema = (DeltaSchema *) definition->schema;	/* just parsed */
	size_t		count = names == NULL ? 0 : json_array_count(names, "partitionColumns");
	BytesMap	ids;

	if (count > (size_t) schema->logical.field_count)
		lake_throw(LAKE_ERROR_CORRUPT, "Delta table has more partition columns than columns");
	lake_check_key_fields(count, "partition spec");
	definition->spec.fields = lake_alloc_array(arena, count, sizeof(PartitionField));
	definition->partition_columns = lake_alloc_array(arena, count, sizeof(int));
	bytes_map_init(&ids, arena);
	for (size_t i = 0; i < count; i++)
	{
		const char *name = (const char *) json_string(json_array_at(names, i),
													  "partition column").data;
		const LakeField *field = find_partition_source(&schema->logical, name);
		LakeBytes	id = {(const uint8_t *) &field->id, sizeof field->id};
		int			next = definition->spec.field_count;

		/* Readers do not need its values, but writers would lose them. */
		if (field->type->kind == LAKE_UNSUPPORTED)
		{
			schema->write_obstacle = lake_printf(arena, "partition column of type %s",
												 field->type->name);
			continue;
		}
		if (bytes_map_find(&ids, id) == NULL)
			bytes_map_add(&ids, id, &definition->spec.fields[next]);
		definition->partition_columns[next] = (int) (field - schema->logical.fields);
		definition->spec.fields[definition->spec.field_count++] = (PartitionField)
		{
			.source_id = field->id, .field_id = field->id, .name = field->name,
				.transform = transform_parse(arena, "identity"),
				.source_type = field->type, .result_type = field->type
		};
	}
	/* The value in the log counts, even if a file has the column too. */
	for (int i = 0; count > 0 && i < schema->mapping->count; i++)
	{
		int32_t    *id = &schema->mapping->names[i].field_id;

		if (bytes_map_find(&ids, (LakeBytes) {(const uint8_t *) id, sizeof *id}) != NULL)
			*id = -1;
	}
}

DeltaDefinition *
definition_parse(LakeArena *arena, LakeBytes protocol, LakeBytes metadata)
{
	DeltaDefinition *definition = lake_alloc(arena, sizeof *definition);
	LakeArena  *scratch = lake_arena_create(arena, "JSON of Delta metadata");
	LakeJson   *json;
	LakeJson   *format;
	const char *provider;
	const char *schema;

	definition->protocol_json = bytes_copy(arena, protocol);
	definition->metadata_json = bytes_copy(arena, metadata);
	definition->protocol = parse_protocol(arena, json_parse(scratch, protocol, "Delta protocol"));
	json = json_parse(scratch, metadata, "Delta metadata");
	format = json_find(json, "format");
	provider = format == NULL ? NULL : json_find_string(format, "provider");
	if (provider != NULL && !text_equal_ignore_case(provider, "parquet"))
		lake_throw(LAKE_ERROR_UNSUPPORTED, "Delta file format \"%s\" is not supported", provider);
	definition->id = lake_strdup(arena, json_get_string(json, "id"));
	definition->configuration = properties_create(arena);
	properties_overlay_json(definition->configuration, json_find(json, "configuration"));
	definition->mode = find_mapping_mode(definition);
	definition->prefix_length = definition_number(definition,
												  "delta.dataSkippingStringPrefixLength",
												  DEFAULT_PREFIX_LENGTH);
	if (definition->prefix_length > DEFAULT_PREFIX_LENGTH)
		definition->prefix_length = DEFAULT_PREFIX_LENGTH;	/* older files may have
															 * that */
	/* Some writers create a table before they know its columns. */
	schema = json_find_string(json, "schemaString");
	definition->schema_string = lake_strdup(arena, schema != NULL ? schema : NO_COLUMNS);
	definition->schema = delta_schema_parse(arena, definition->schema_string, definition->mode);
	definition->constraints = properties_copy(arena, definition->schema->invariants);
	for (int i = 0; i < definition->configuration->count; i++)
	{
		const KeyValue *item = &definition->configuration->items[i];

		if (delta_constraint_name(item->key) != NULL)
			properties_set(definition->constraints, item->value,
						   lake_printf(scratch, "check constraint \"%s\"",
									   delta_constraint_name(item->key)));
	}
	index_columns(arena, definition);
	parse_partition_columns(arena, definition, json_find(json, "partitionColumns"));
	lake_arena_destroy(scratch);
	return definition;
}

/* ---- values ---- */

#define SPACES " \t\n\r\f\v"

/* Returns the length of a unit in microseconds, or 0.  Delta allows no months or years. */
static int64_t
find_unit(const char *word, size_t len)
{
	static const struct
	{
		const char *name;
		int64_t		micros;
	}			units[] = {
		{"microsecond", 1}, {"millisecond", 1000}, {"second", 1000000}, {"minute", 60000000},
		{"hour", MICROS_PER_DAY / 24}, {"day", MICROS_PER_DAY}, {"week", 7 * MICROS_PER_DAY}
	};

	len -= len > 0 && (word[len - 1] | 0x20) == 's';
	for (size_t i = 0; i < sizeof units / sizeof *units; i++)
	{
		if (strlen(units[i].name) == len && strncasecmp(word, units[i].name, len) == 0)
			return units[i].micros;
	}
	return 0;
}

/* Adds a term such as "2 days" or "-1.5 seconds" to *total.  Returns its end, or NULL. */
static const char *
add_interval_term(const char *text, int64_t *total)
{
	bool		is_negative = *text == '-';
	int64_t		count = 0;
	int64_t		fraction = 0;
	int64_t		unit;
	const char *start;
	size_t		len;

	text += *text == '-' || *text == '+';
	start = text += strspn(text, SPACES);
	for (; *text >= '0' && *text <= '9'; text++)
	{
		if (ckd_mul(&count, count, 10) || ckd_add(&count, count, *text - '0'))
			return NULL;
	}
	if (*text == '.')
	{
		for (int64_t weight = 100000; *++text >= '0' && *text <= '9'; weight /= 10)
			fraction += (*text - '0') * weight;
	}
	if (text - start == (*start == '.') || strspn(text, SPACES) == 0)
		return NULL;
	text += strspn(text, SPACES);
	len = strcspn(text, SPACES);
	unit = find_unit(text, len);

	/* Only seconds can have a fraction. */
	if (unit == 0 || (fraction != 0 && unit != 1000000) || ckd_mul(&count, count, unit) ||
		ckd_add(&count, count, fraction) || ckd_add(total, *total, is_negative ? -count : count))
		return NULL;
	return text + len + strspn(text + len, SPACES);
}

/* This is the grammar of Spark's calendar intervals. */
int64_t
delta_parse_interval(const char *text)
{
	int64_t		micros = 0;

	text += strspn(text, SPACES);
	if (strncasecmp(text, "interval ", 9) == 0)
		text += 9 + strspn(text + 9, SPACES);
	do
		text = add_interval_term(text, &micros);
	while (text != NULL && *text != '\0');
	return text == NULL || micros < 0 ? -1 : micros / 1000;
}

bool
delta_parse_value(LakeArena *arena, const LakeType *type, LakeBytes text, LakeValue *value)
{
	LakeValue	source = {.bytes = text};
	int32_t		days;

	/* The column may have been widened from date. */
	if ((type->kind == LAKE_TIMESTAMP || type->kind == LAKE_TIMESTAMPTZ) &&
		text_parse_date((const char *) text.data, text.len, &days))
	{
		*value = (LakeValue) {0};
		return !ckd_mul(&value->i, days, MICROS_PER_DAY);
	}
	/* Some writers mark timestamps without a time zone as UTC. */
	if (type->kind == LAKE_TIMESTAMP && text.len > 0 && text.data[text.len - 1] == 'Z')
		source.bytes.len--;
	return hive_parse_value(arena, type, &source, value);
}

LakeValue *
definition_parse_partition(const DeltaDefinition *definition, LakeArena *arena, LakeBytes json)
{
	const LakePartitionSpec *spec = &definition->spec;
	LakeValue  *values = lake_alloc_array(arena, (size_t) spec->field_count, sizeof *values);
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	text;

	for (int i = 0; i < spec->field_count; i++)
		values[i].is_null = true;
	if (json.data == NULL || spec->field_count == 0)
		return values;
	json_scan_begin_object(&scan, json);
	while (json_scan_next_member(&scan, &key, &text))
	{
		int			column = definition_find_column(definition, token_unescape(arena, key));

		if (json_scan_is_null(text))
			continue;
		if (token_is_string(text))
			text = token_string(arena, text, "partition value");
		/* An empty string stands for NULL, whatever the type. */
		for (int i = 0; i < spec->field_count && text.len > 0; i++)
		{
			if (definition->partition_columns[i] == column &&
				!delta_parse_value(arena, spec->fields[i].result_type, text, &values[i]))
				lake_throw(LAKE_ERROR_CORRUPT,
						   "partition value for Delta column \"%s\" is not a valid %s",
						   spec->fields[i].name,
						   lake_type_text(arena, spec->fields[i].result_type));
		}
	}
	return values;
}

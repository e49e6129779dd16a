/*
 * The table properties that are implemented, and their valid values.
 *
 * A property that a user sets must have an effect, so it is checked strictly.
 * A property that another engine has stored is checked only if a write could not
 * do without it.  doc/table-properties.md documents the same list.
 */
#include <string.h>

#include "base/name_match.h"
#include "base/text.h"
#include "codec/codec.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/update/metadata_writer.h"
#include "iceberg/update/property_rules.h"
#include "iceberg/update/table_copy.h"
#include "table/name_mapping.h"
#include "table/property_check.h"
#include "types/type.h"

#include <stdlib.h>
#include <strings.h>

typedef enum PropertyKind
{
	PROPERTY_AVRO_CODEC,
	PROPERTY_BOOLEAN,
	PROPERTY_CODEC,
	PROPERTY_FORMAT,
	PROPERTY_FRACTION,
	PROPERTY_INTEGER,
	PROPERTY_METRICS,
	PROPERTY_NAME_MAPPING,
	PROPERTY_PATH,
	PROPERTY_WORD
} PropertyKind;

typedef struct PropertyRule
{
	const char *key;			/* if it ends in a dot, a column name follows */
	PropertyKind kind;
	bool		is_needed;		/* a bad stored value prevents writes */
	bool		is_clamped;		/* a stored value may be out of range */
	int64_t		min;			/* PROPERTY_INTEGER */
	int64_t		max;
	const char *words[2];		/* PROPERTY_WORD */
} PropertyRule;

static const PropertyRule rules[] = {
	{"commit.manifest-merge.enabled", .kind = PROPERTY_BOOLEAN},
	{"commit.manifest.min-count-to-merge", .kind = PROPERTY_INTEGER, .is_needed = true,
	.min = 0, .max = INT32_MAX},
	{"commit.manifest.target-size-bytes", .kind = PROPERTY_INTEGER, .is_needed = true,
	.min = 1, .max = INT64_MAX},
	{"commit.retry.max-wait-ms", .kind = PROPERTY_INTEGER, .is_needed = true,
	.min = 0, .max = INT64_MAX},
	{"commit.retry.min-wait-ms", .kind = PROPERTY_INTEGER, .is_needed = true,
	.min = 0, .max = INT64_MAX},
	{"commit.retry.num-retries", .kind = PROPERTY_INTEGER, .is_needed = true,
	.min = 0, .max = INT32_MAX},
	{"commit.retry.total-timeout-ms", .kind = PROPERTY_INTEGER, .is_needed = true,
	.min = 0, .max = INT64_MAX},
	{"gc.enabled", .kind = PROPERTY_BOOLEAN},
	{"history.expire.max-ref-age-ms", .kind = PROPERTY_INTEGER,
	.min = 0, .max = INT64_MAX},
	{"history.expire.max-snapshot-age-ms", .kind = PROPERTY_INTEGER,
	.min = 0, .max = INT64_MAX},
	{"history.expire.min-snapshots-to-keep", .kind = PROPERTY_INTEGER,
	.min = 1, .max = INT32_MAX},
	{"schema.name-mapping.default", .kind = PROPERTY_NAME_MAPPING},
	{"write.data.path", .kind = PROPERTY_PATH},
	{"write.delete.format.default", .kind = PROPERTY_FORMAT},
	{"write.delete.granularity", .kind = PROPERTY_WORD, .is_needed = true,
	.words = {"partition", "file"}},
	{"write.delete.isolation-level", .kind = PROPERTY_WORD, .is_needed = true,
	.words = {"snapshot", "serializable"}},
	{"write.delete.mode", .kind = PROPERTY_WORD, .is_needed = true,
	.words = {"copy-on-write", "merge-on-read"}},
	{"write.delete.parquet.compression-codec", .kind = PROPERTY_CODEC, .is_needed = true},
	{"write.delete.parquet.compression-level", .kind = PROPERTY_INTEGER, .is_needed = true,
	.min = -INT32_MAX, .max = INT32_MAX},
	{"write.delete.target-file-size-bytes", .kind = PROPERTY_INTEGER, .is_needed = true,
	.min = 1, .max = INT64_MAX},
	{"write.format.default", .kind = PROPERTY_FORMAT},
	{"write.manifest.compression-codec", .kind = PROPERTY_AVRO_CODEC, .is_needed = true},
	{"write.manifest.compression-level", .kind = PROPERTY_INTEGER, .is_needed = true,
	.min = -INT32_MAX, .max = INT32_MAX},
	{"write.merge.isolation-level", .kind = PROPERTY_WORD,
	.words = {"snapshot", "serializable"}},
	{"write.merge.mode", .kind = PROPERTY_WORD,
	.words = {"copy-on-write", "merge-on-read"}},
	{"write.metadata.compression-codec", .kind = PROPERTY_WORD, .is_needed = true,
	.words = {"none", "gzip"}},
	{"write.metadata.delete-after-commit.enabled", .kind = PROPERTY_BOOLEAN},
	{"write.metadata.metrics.column.", .kind = PROPERTY_METRICS},
	{"write.metadata.metrics.default", .kind = PROPERTY_METRICS},
	{"write.metadata.metrics.max-inferred-column-defaults", .kind = PROPERTY_INTEGER,
		.is_needed = true,
	.min = 0, .max = INT32_MAX},
	{"write.metadata.path", .kind = PROPERTY_PATH},
	{"write.metadata.previous-versions-max", .kind = PROPERTY_INTEGER, .is_needed = true,
	.min = 1, .max = INT32_MAX, .is_clamped = true},
	{"write.object-storage.enabled", .kind = PROPERTY_BOOLEAN},
	{"write.object-storage.partitioned-paths", .kind = PROPERTY_BOOLEAN},
	{"write.parquet.bloom-filter-enabled.column.", .kind = PROPERTY_BOOLEAN},
	{"write.parquet.bloom-filter-fpp.column.", .kind = PROPERTY_FRACTION},
	{"write.parquet.bloom-filter-max-bytes", .kind = PROPERTY_INTEGER, .is_needed = true,
	.min = 32, .max = INT32_MAX},
	{"write.parquet.compression-codec", .kind = PROPERTY_CODEC, .is_needed = true},
	{"write.parquet.compression-level", .kind = PROPERTY_INTEGER, .is_needed = true,
	.min = -INT32_MAX, .max = INT32_MAX},
	{"write.parquet.dict-size-bytes", .kind = PROPERTY_INTEGER, .is_needed = true,
	.min = 0, .max = INT32_MAX},
	{"write.parquet.page-row-limit", .kind = PROPERTY_INTEGER, .is_needed = true,
	.min = 1, .max = INT32_MAX},
	{"write.parquet.page-size-bytes", .kind = PROPERTY_INTEGER, .is_needed = true,
	.min = 1, .max = INT32_MAX},
	{"write.parquet.row-group-size-bytes", .kind = PROPERTY_INTEGER, .is_needed = true,
	.min = 1, .max = INT64_MAX},
	{"write.parquet.shred-variants", .kind = PROPERTY_BOOLEAN},
	{"write.summary.partition-limit", .kind = PROPERTY_INTEGER, .is_needed = true,
	.min = 0, .max = INT32_MAX},
	{"write.target-file-size-bytes", .kind = PROPERTY_INTEGER, .is_needed = true,
	.min = 1, .max = INT64_MAX},
	{"write.update.isolation-level", .kind = PROPERTY_WORD, .is_needed = true,
	.words = {"snapshot", "serializable"}},
	{"write.update.mode", .kind = PROPERTY_WORD, .is_needed = true,
	.words = {"copy-on-write", "merge-on-read"}},
	{"write.wap.enabled", .kind = PROPERTY_BOOLEAN},
};

/* A level is valid only in combination with a codec. */
static const struct
{
	const char *level;
	const char *codec;
	const char *fallback;		/* the key that applies if codec is not set */
	bool		is_avro;
}			compressions[] = {

	{"write.parquet.compression-level", "write.parquet.compression-codec",
	NULL, false},
	{"write.delete.parquet.compression-level",
		"write.delete.parquet.compression-codec",
	"write.parquet.compression-codec", false},
	{"write.manifest.compression-level", "write.manifest.compression-codec",
	NULL, true}
};

/* A table and the pending changes to its properties. */
typedef struct PropertyChanges
{
	const LakeTable *table;
	int			count;
	const KeyValue *pairs;
} PropertyChanges;

/* ---- single values ---- */

bool
metrics_mode_parse(const char *text, ColumnWriteOptions *column)
{
	long		width;
	char	   *end;

	if (strcasecmp(text, "none") == 0)
		column->metrics = METRICS_NONE;
	else if (strcasecmp(text, "counts") == 0)
		column->metrics = METRICS_COUNTS;
	else if (strcasecmp(text, "full") == 0)
		column->metrics = METRICS_FULL;
	else
	{
		if (strncasecmp(text, "truncate(", 9) != 0)
			return false;
		width = strtol(text + 9, &end, 10);
		if (end == text + 9 || strcmp(end, ")") != 0 || width < 1 ||
			width > INT32_MAX)
			return false;
		column->metrics = METRICS_TRUNCATE;
		column->width = (int) width;
	}
	return true;
}

static bool
is_per_column(const PropertyRule *rule)
{
	return rule->key[strlen(rule->key) - 1] == '.';
}

static const PropertyRule *
find_rule(const char *key)
{
	for (size_t i = 0; i < sizeof rules / sizeof *rules; i++)
	{
		size_t		len = strlen(rules[i].key);

		if (strncmp(key, rules[i].key, len) == 0 &&
			(key[len] == '\0' || is_per_column(&rules[i])))
			return &rules[i];
	}
	return NULL;
}

bool
iceberg_property_is_implemented(const char *key)
{
	return find_rule(key) != NULL;
}

/* Outside Iceberg's namespaces, a user's own key such as cdc.enabled can be near a short name. */
const char *
iceberg_correct_property_name(const char *key)
{
	NearestName nearest = {key, PROPERTY_MAX_EDITS, NULL};

	if (find_rule(key) != NULL)
		return NULL;
	for (size_t i = 0; i < sizeof rules / sizeof *rules; i++)
	{
		if (!is_per_column(&rules[i]) &&
			(property_is_reserved(key) || strchr(rules[i].key, '.') != strrchr(rules[i].key, '.')))
			nearest_name_consider(&nearest, rules[i].key);
	}
	return nearest.best;
}

[[noreturn]] static void
throw_value(const char *key, const char *value, const char *expected)
{
	lake_throw(LAKE_ERROR_INVALID, "table property \"%s\" is \"%s\", not %s",
			   key, value, expected);
}

static void
check_value(const PropertyRule *rule, const char *key, const char *value)
{
	ColumnWriteOptions column;
	char	   *end;
	double		fraction;

	switch (rule->kind)
	{
		case PROPERTY_AVRO_CODEC:
		case PROPERTY_CODEC:
			(void) codec_from_property(key, value,
									   rule->kind == PROPERTY_AVRO_CODEC);
			break;
		case PROPERTY_BOOLEAN:
			property_check_word(key, value, "true", "false");
			break;
		case PROPERTY_FORMAT:
			if (strcasecmp(value, "parquet") != 0)
				lake_throw(LAKE_ERROR_UNSUPPORTED,
						   "table property \"%s\" is \"%s\", but only parquet is supported",
						   key, value);
			break;
		case PROPERTY_FRACTION:
			fraction = strtod(value, &end);
			if (*end != '\0' || !(fraction > 0 && fraction < 1))
				throw_value(key, value, "a number between 0 and 1");
			break;
		case PROPERTY_INTEGER:
			property_check_integer(key, value, rule->min, rule->max);
			break;
		case PROPERTY_METRICS:
			if (!metrics_mode_parse(value, &column))
				throw_value(key, value, "none, counts, truncate(n) or full");
			break;
		case PROPERTY_NAME_MAPPING:
		case PROPERTY_PATH:
			if (value[0] == '\0')
				lake_throw(LAKE_ERROR_INVALID,
						   "table property \"%s\" must not be empty", key);
			break;
		case PROPERTY_WORD:
			property_check_word(key, value, rule->words[0], rule->words[1]);
			break;
	}
}

void
iceberg_check_property(LakeArena *arena, const char *key, const char *value)
{
	const PropertyRule *rule = find_rule(key);
	LakeBytes	text = text_as_bytes(value);

	if (rule == NULL)
	{
		if (property_is_reserved(key) && !stored_key_is_settable(key))
			lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
							"Check the spelling. If the property is meant for another engine, set it with that engine.",
							"table property \"%s\" is not supported", key);
		return;
	}
	check_value(rule, key, value);
	if (rule->kind == PROPERTY_NAME_MAPPING)
		(void) name_mapping_parse(arena, text);
}

/* ---- values in the context of a table ---- */

/* Returns the key/value pair that changes key (may be NULL), or NULL. */
static const KeyValue *
find_change(const PropertyChanges *changes, const char *key)
{
	for (int i = 0; key != NULL && i < changes->count; i++)
	{
		if (strcmp(changes->pairs[i].key, key) == 0)
			return &changes->pairs[i];
	}
	return NULL;
}

static const char *
new_value(const PropertyChanges *changes, const char *key)
{
	const KeyValue *change = find_change(changes, key);

	return change != NULL ? change->value : iceberg_property(changes->table, key);
}

/* Checks that the level of compressions[i] is valid for its codec. */
static void
check_compression(const PropertyChanges *changes, size_t i)
{
	const char *level_key = compressions[i].level;
	const char *level = new_value(changes, level_key);
	const char *key = compressions[i].codec;
	const char *name;
	LakeCodec	codec;
	LakeErrorContext errctx;

	if (level == NULL)
		return;
	if (new_value(changes, key) == NULL && compressions[i].fallback != NULL)
		key = compressions[i].fallback;
	name = new_value(changes, key);
	codec = codec_from_property(key, name == NULL ? "gzip" : name,
								compressions[i].is_avro);
	lake_context_push(&errctx, "checking table property", level_key);
	if (!codec_check_level(codec, (int32_t) strtol(level, NULL, 10)) &&
		find_change(changes, level_key) != NULL)
		lake_throw(LAKE_ERROR_INVALID, "codec %s has no compression levels",
				   name);
	lake_context_pop(&errctx);
}

/* Is path the dotted name of a primitive field?  Names may contain dots. */
static bool
has_leaf(const LakeSchema *schema, const char *path)
{
	const LakeField *field = lake_schema_find_path(schema, path);

	return field != NULL && !lake_type_is_nested(field->type);
}

/* Checks a value against the table's columns, version and locations. */
static void
check_applies(LakeArena *arena, ObjectStore *store, const LakeTable *table,
			  const char *key, const char *value)
{
	const PropertyRule *rule = find_rule(key);

	if (strcmp(key, "gc.enabled") == 0 && iceberg_is_clone(table))
		lake_throw(LAKE_ERROR_INVALID,
				   "cannot change table property \"%s\", which protects the source of a clone",
				   key);
	if (rule == NULL || value == NULL)
		return;
	if (is_per_column(rule) &&
		!has_leaf(table->schema,
				  key + strlen(rule->key)))
		lake_throw(LAKE_ERROR_INVALID,
				   "table property \"%s\" does not name a column of a primitive type",
				   key);
	if (rule->kind == PROPERTY_WORD && table->format_version == 1 &&
		strcasecmp(value, "merge-on-read") == 0)
		lake_throw(LAKE_ERROR_INVALID,
				   "table property \"%s\" cannot be \"%s\" in format version 1",
				   key, value);
	if (rule->kind == PROPERTY_PATH)
		lake_store_check_writable(store, arena, value);
}

/* See HOSTED_LOG_LIMIT.  Without a value, Iceberg's low default applies. */
static void
warn_of_log_limit(const PropertyChanges *changes)
{
	const KeyValue *standard = find_change(changes, PROPERTY_LOG_LIMIT);
	const KeyValue *own = find_change(changes, PROPERTY_PREVIOUS_VERSIONS);

	if (standard != NULL &&
		(own != NULL ? own->value != NULL : metadata_has_own_limit(changes->table)) &&
		(standard->value == NULL ||
		 strtoll(standard->value, NULL, 10) < strtoll(HOSTED_LOG_LIMIT, NULL, 10)))
		lake_log(LAKE_LOG_WARNING,
				 "with \"%s\" below %s, a commit over JDBC can stop the deletion of this table's files; lower \"%s\" instead",
				 PROPERTY_LOG_LIMIT, HOSTED_LOG_LIMIT, PROPERTY_PREVIOUS_VERSIONS);
}

void
iceberg_check_property_changes(LakeArena *arena, ObjectStore *store,
							   const LakeTable *table, int count,
							   const KeyValue *changes)
{
	const PropertyChanges pending = {table, count, changes};

	for (int i = 0; i < count; i++)
		check_applies(arena, store, table, changes[i].key, changes[i].value);
	for (size_t i = 0; i < sizeof compressions / sizeof *compressions; i++)
	{
		if (find_change(&pending, compressions[i].level) != NULL ||
			find_change(&pending, compressions[i].codec) != NULL ||
			find_change(&pending, compressions[i].fallback) != NULL)
			check_compression(&pending, i);
	}
	warn_of_log_limit(&pending);
}

void
iceberg_check_write_properties(const LakeTable *table)
{
	const PropertyChanges none = {table, 0, NULL};

	for (size_t i = 0; i < sizeof rules / sizeof *rules; i++)
	{
		const PropertyRule *rule = &rules[i];
		const char *value;

		/* Any string is a valid boolean, but it has to be a string. */
		if (!rule->is_needed && rule->kind != PROPERTY_BOOLEAN)
			continue;
		value = iceberg_property(table, rule->key);
		if (value == NULL || !rule->is_needed)
			continue;
		if (rule->is_clamped)
			property_check_integer(rule->key, value, INT64_MIN, INT64_MAX);
		else
			check_value(rule, rule->key, value);
	}
	for (size_t i = 0; i < sizeof compressions / sizeof *compressions; i++)
		check_compression(&none, i);
}

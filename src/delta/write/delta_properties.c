/*
 * Changing the properties of a Delta table, and adding the features that they need.
 *
 * A legacy protocol is kept for as long as possible, so that old readers can open the table.
 *
 * Delta protocol, "Table Features" and "Writer Version Requirements".
 */
#include <string.h>

#include "base/json_writer.h"
#include "base/name_match.h"
#include "base/text.h"
#include "delta/write/delta_constraints.h"
#include "delta/write/delta_options.h"
#include "delta/write/delta_properties.h"
#include "table/property_check.h"

#define FEATURES_WRITER_VERSION 7

/* The features that a writer version implies before FEATURES_WRITER_VERSION */
static const struct
{
	int			writer_version;
	const char *name;
}			implied[] = {
	{2, "appendOnly"}, {2, "invariants"}, {3, "checkConstraints"}, {4, "changeDataFeed"},
	{4, "generatedColumns"}, {5, "columnMapping"}, {6, "identityColumns"}
};

/* ---- the protocol ---- */

static void
add_features(LakeJson *protocol, const char *key, const Properties *features)
{
	LakeJson   *list = json_add_array(protocol, key);

	for (int i = 0; i < features->count; i++)
		json_push_string(list, features->items[i].key);
}

/* Returns the lowest writer version that has a feature. */
static int
writer_version_for(const char *feature)
{
	for (size_t i = 0; i < sizeof implied / sizeof *implied; i++)
	{
		if (strcmp(implied[i].name, feature) == 0)
			return implied[i].writer_version;
	}
	return FEATURES_WRITER_VERSION;
}

LakeBytes
delta_upgrade_protocol(LakeArena *arena, const DeltaProtocol *old, const Properties *needed)
{
	Properties *readers = properties_copy(arena, old->reader_features);
	Properties *writers = properties_copy(arena, old->writer_features);
	LakeJson   *json = json_new_object(arena);
	int			reader = old->reader_version;
	int			writer = old->writer_version;

	for (int i = 0; i < needed->count; i++)
	{
		const char *name = needed->items[i].key;
		int			version = writer_version_for(name);
		int			reader_needed = version == FEATURES_WRITER_VERSION ? 3 :
			strcmp(name, "columnMapping") == 0 ? 2 : 1;

		if (properties_get(readers, lake_printf(arena, "%s-preview", name)) != NULL)
			continue;
		reader = reader_needed > reader ? reader_needed : reader;
		writer = version > writer ? version : writer;
		properties_set(writers, name, "");
		if (reader_needed > 1)
			properties_set(readers, name, "");
	}
	if (reader == old->reader_version && writer == old->writer_version &&
		(writer < FEATURES_WRITER_VERSION || writers->count == old->writer_features->count) &&
		(reader < 3 || readers->count == old->reader_features->count))
		return (LakeBytes) {0};
	for (size_t i = 0; i < sizeof implied / sizeof *implied; i++)
	{
		if (implied[i].writer_version <= old->writer_version &&
			old->writer_version < FEATURES_WRITER_VERSION)
			properties_set(writers, implied[i].name, "");
	}
	if (old->reader_version == 2 || properties_get(writers, "columnMapping") != NULL)
		properties_set(readers, "columnMapping", "");
	properties_overlay(writers, readers);
	json_add_int(json, "minReaderVersion", reader);
	json_add_int(json, "minWriterVersion", writer);
	if (reader == 3)
		add_features(json, "readerFeatures", readers);
	if (writer == FEATURES_WRITER_VERSION)
		add_features(json, "writerFeatures", writers);
	return text_as_bytes(json_to_cstring(arena, json));
}

/* ---- properties ---- */

#define UPPER_CASE "ABCDEFGHIJKLMNOPQRSTUVWXYZ"

static bool
is_one_of(const char *value, const char *first, const char *second)
{
	return text_equal_ignore_case(value, first) || text_equal_ignore_case(value, second);
}

/* is_valid_setting() has a better hint for a name that was only folded to lower case. */
const char *
delta_correct_property_name(const char *key)
{
	static const char *const names[] = {
		"delta.appendOnly", "delta.checkpointInterval", "delta.dataSkippingNumIndexedCols",
		"delta.deletedFileRetentionDuration", "delta.enableExpiredLogCleanup",
		"delta.isolationLevel", "delta.logRetentionDuration", "delta.targetFileSize",
		DELTA_FEED_PROPERTY, DELTA_MAPPING_PROPERTY, DELTA_SHREDDING_PROPERTY,
		DELTA_VECTORS_PROPERTY, DELTA_CODEC_PROPERTY, DELTA_JSON_STATS_PROPERTY,
		DELTA_STRUCT_STATS_PROPERTY
	};
	NearestName nearest = {key, PROPERTY_MAX_EDITS, NULL};

	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
		nearest_name_consider(&nearest, names[i]);
	if (nearest.best == NULL || strcmp(nearest.best, key) == 0 ||
		(nearest.max_edits == 0 && strpbrk(key, UPPER_CASE) == NULL))
		return NULL;
	return nearest.best;
}

/* Other properties of Delta's own need features that we cannot add. */
static bool
is_valid_setting(const char *key, const char *value)
{
	int64_t		number;
	LakeCodec	codec;

	if (strcmp(key, "delta.appendOnly") == 0 || strcmp(key, DELTA_FEED_PROPERTY) == 0 ||
		strcmp(key, DELTA_SHREDDING_PROPERTY) == 0 || strcmp(key, DELTA_VECTORS_PROPERTY) == 0 ||
		strcmp(key, DELTA_JSON_STATS_PROPERTY) == 0 ||
		strcmp(key, DELTA_STRUCT_STATS_PROPERTY) == 0)
		return value == NULL || is_one_of(value, "true", "false");
	if (strcmp(key, DELTA_CODEC_PROPERTY) == 0)
		return value == NULL || delta_find_codec(value, &codec);
	if (strcmp(key, DELTA_MAPPING_PROPERTY) == 0)
		return value == NULL || is_one_of(value, "name", "id");

	/* Spark could not drop a constraint whose name is not in lower case. */
	if (delta_constraint_name(key) != NULL)
		return value == NULL || (*delta_constraint_name(key) != '\0' &&
								 strpbrk(key, UPPER_CASE) == NULL);
	if (strcmp(key, "delta.isolationLevel") == 0)
		return value == NULL || is_one_of(value, "Serializable", "WriteSerializable");
	if (strcmp(key, "delta.checkpointInterval") == 0 || strcmp(key, "delta.targetFileSize") == 0)
		return value == NULL || (text_to_int64(value, &number) && number > 0);
	if (strcmp(key, "delta.dataSkippingNumIndexedCols") == 0)
		return value == NULL || (text_to_int64(value, &number) && number >= -1);
	if (strcmp(key, "delta.logRetentionDuration") == 0 ||
		strcmp(key, "delta.deletedFileRetentionDuration") == 0)
		return value == NULL || delta_parse_interval(value) >= 0;

	/*
	 * Most of these names have capitals, which SQL folds unless they are
	 * quoted.
	 */
	if (strpbrk(key, UPPER_CASE) == NULL)
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"Property names are case-sensitive. In a WITH clause, write them in double quotes, as in \"delta.enableChangeDataFeed\".",
						"changing Delta table property \"%s\" is not supported", key);
	lake_throw(LAKE_ERROR_UNSUPPORTED, "changing Delta table property \"%s\" is not supported",
			   key);
}

void
delta_check_property(LakeArena *arena, const char *key, const char *value)
{
	static const char prefix[] = "delta.";

	if (strcmp(key, PROPERTY_MAINTENANCE) == 0)
		return;
	if (strcmp(key, "gc.enabled") == 0 || strcmp(key, "delta.enableExpiredLogCleanup") == 0 ||
		strncmp(key, BLOOM_ENABLED_PROPERTY, strlen(BLOOM_ENABLED_PROPERTY)) == 0)
	{
		if (value != NULL && !is_one_of(value, "true", "false"))
			lake_throw(LAKE_ERROR_INVALID, "invalid value for table property \"%s\": \"%s\"", key,
					   value);
		return;
	}

	/* These would have no effect.  One that is already set can be removed. */
	if (value != NULL && property_is_reserved(key))
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"The property applies only to Iceberg tables. Delta's own properties begin with \"delta.\".",
						"table format \"delta\" does not support table property \"%s\"", key);
	if (strncmp(text_to_lower(arena, key), prefix, strlen(prefix)) == 0 &&
		!is_valid_setting(key, value))
		lake_throw(LAKE_ERROR_INVALID, "invalid value for table property \"%s\": \"%s\"", key,
				   value);
}

void
delta_check_property_changes(LakeArena *arena, ObjectStore *store, const LakeTable *table,
							 int count,
							 const KeyValue *changes)
{
	(void) store, (void) table;
	for (int i = 0; i < count; i++)
		delta_check_property(arena, changes[i].key, changes[i].value);
}

/* Returns the feature that a property needs, or NULL. */
static const char *
needed_feature(const char *key, const char *value)
{
	static const char *const switches[][2] = {
		{"delta.appendOnly", "appendOnly"}, {DELTA_FEED_PROPERTY, "changeDataFeed"},
		{DELTA_VECTORS_PROPERTY, "deletionVectors"}, {DELTA_MAPPING_PROPERTY, "columnMapping"},
		{DELTA_SHREDDING_PROPERTY, "variantShredding"}
	};

	for (size_t i = 0; i < sizeof switches / sizeof *switches; i++)
	{
		if (strcmp(key, switches[i][0]) == 0)
			return text_equal_ignore_case(value, "false") ? NULL : switches[i][1];
	}
	return delta_constraint_name(key) != NULL ? "checkConstraints" : NULL;
}

const DeltaDefinition *
delta_set_properties(DeltaUpdates *updates, const DeltaDefinition *definition, int count,
					 const KeyValue *changes)
{
	LakeArena  *arena = updates->arena;
	LakeJson   *metadata = json_parse(arena, definition->metadata_json, "Delta metadata");
	Properties *configuration = properties_copy(arena, definition->configuration);
	Properties *features = properties_create(arena);
	const DeltaDefinition *result;
	const RowCheck *added;
	LakeBytes	protocol;

	for (int i = 0; i < count; i++)
	{
		const char *key = changes[i].key;
		const char *feature = changes[i].value == NULL ?
			NULL : needed_feature(key, changes[i].value);

		/* The existing columns would have to be given column mapping ids. */
		if (updates->version > 0 && strcmp(key, DELTA_MAPPING_PROPERTY) == 0)
			lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
							"Set it in the WITH clause of CREATE TABLE.",
							"property \"%s\" can be set only when a Delta table is created", key);
		properties_set(configuration, key, changes[i].value);
		if (feature != NULL)
			properties_set(features, feature, "");
	}

	/* The protocol makes one of these features depend on the other. */
	if (properties_get(features, "variantShredding") != NULL)
		properties_set(features, "variantType", "");
	json_add(metadata, "configuration", properties_to_json(arena, configuration));
	updates->metadata = text_as_bytes(json_to_cstring(arena, metadata));
	protocol = delta_upgrade_protocol(arena, &definition->protocol, features);
	if (protocol.data != NULL)
		updates->protocol = protocol;
	result = definition_parse(arena, protocol.data != NULL ? protocol : definition->protocol_json,
							  updates->metadata);
	delta_check_writable(result);
	added = delta_row_check(arena, result, definition);
	if (added != NULL && added->unsupported != NULL)
		lake_throw(LAKE_ERROR_UNSUPPORTED, "%s", added->unsupported);
	return result;
}

/*
 * Applying requirements and updates to table metadata, in memory.
 *
 * This does what a REST catalog server does with a commit request.  Members that
 * the updates do not affect keep their original text.
 *
 * Iceberg spec, "Table Metadata Fields".
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/bytes.h"
#include "base/json.h"
#include "base/json_splice.h"
#include "base/json_writer.h"
#include "base/text.h"
#include "codec/codec.h"
#include "codec/gzip_segments.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/metadata.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/schema_json.h"
#include "iceberg/metadata/table_directories.h"
#include "iceberg/update/metadata_snapshots.h"
#include "iceberg/update/metadata_writer.h"
#include "iceberg/update/table_update.h"
#include "runtime/array.h"

/* Default of write.metadata.previous-versions-max. */
#define PREVIOUS_VERSIONS	100

/* The value of that property with which version 0.8.0 expressed both HOSTED_PROPERTIES limits */
#define COMBINED_LIMITS		"10010"

/*
 * From this many bytes of text, or about 300 snapshots, they would be nearly all that a
 * small commit writes.  Smaller files stay easy to inspect.
 */
#define LARGE_METADATA		((size_t) 256 << 10)

typedef struct MetadataEditor
{
	SplicedObject *metadata;
	SplicedObject *properties;
	bool		properties_changed;
	bool		moves_snapshots;
} MetadataEditor;

/*
 * The members of a new table, in the order of Iceberg's Java library.  Those
 * without a value are filled in by updates.  Empty containers are optional in
 * the specification, but some readers require them.
 */
static const struct
{
	const char *name;
	const char *value;			/* JSON, or NULL */
	int			first_version;
}			initial_members[] =

{
	{"format-version", NULL, 1},
	{"table-uuid", NULL, 1},
	{"location", NULL, 1},
	{"last-sequence-number", "0", 2},
	{"last-updated-ms", NULL, 1},
	{"last-column-id", NULL, 1},
	{"schema", NULL, 1},
	{"current-schema-id", NULL, 1},
	{"schemas", NULL, 1},
	{"partition-spec", NULL, 1},
	{"default-spec-id", NULL, 1},
	{"partition-specs", NULL, 1},
	{"last-partition-id", NULL, 1},
	{"default-sort-order-id", NULL, 1},
	{"sort-orders", NULL, 1},
	{"properties", "{}", 1},
	{"current-snapshot-id", "-1", 1},
	{"current-snapshot-id", "null", 3},
	{"next-row-id", "0", 3},
	{"refs", "{}", 1},
	{"snapshots", "[]", 1},
	{"statistics", "[]", 1},
	{"partition-statistics", "[]", 1},
	{"snapshot-log", "[]", 1},
	{"metadata-log", "[]", 1},
};

static void
initialize_table(SplicedObject *metadata, int64_t format_version)
{
	for (size_t i = 0; i < sizeof initial_members / sizeof *initial_members; i++)
	{
		const char *value = initial_members[i].value;
		LakeBytes	text = {(const uint8_t *) value, value == NULL ? 0 : strlen(value)};

		if (format_version >= initial_members[i].first_version)
			splice_set_text(metadata, initial_members[i].name, text);
	}
	splice_set_int(metadata, "format-version", format_version);
}

/* Sets a member that must never decrease. */
static void
advance(SplicedObject *metadata, const char *name, int64_t value)
{
	if (value > splice_get_int(metadata, name, INT64_MIN))
		splice_set_int(metadata, name, value);
}

/* Adds the members that a newer version requires.  Iceberg spec, Appendix E. */
static void
upgrade_table(SplicedObject *metadata, int64_t format_version)
{
	if (format_version <= splice_get_int(metadata, "format-version", INT64_MAX))
		lake_throw(LAKE_ERROR_INTERNAL, "format version %d is not an upgrade",
				   (int) format_version);
	splice_set_int(metadata, "format-version", format_version);
	splice_remove(metadata, "schema");
	splice_remove(metadata, "partition-spec");
	advance(metadata, "last-sequence-number", 0);
	if (format_version >= 3)
		advance(metadata, "next-row-id", 0);
}

/* Formats version 1 repeats the current schema and partition spec. */
static void
set_v1_member(SplicedObject *metadata, const char *name, LakeJson *value)
{
	if (splice_get_int(metadata, "format-version", 0) == 1)
		splice_set(metadata, name, value);
}

static void
update_properties(MetadataEditor *editor, const TableUpdate *update)
{
	for (int i = 0; i < update->count; i++)
	{
		if (update->action == UPDATE_REMOVE_PROPERTIES)
			splice_remove(editor->properties, update->properties[i].key);
		else
			splice_set_string(editor->properties, update->properties[i].key,
							  update->properties[i].value);
	}
	editor->properties_changed = true;
}

/*
 * Renames the partition fields whose source has been replaced by a column that has their
 * name, with which Iceberg's Java library could not load the table.  Manifests refer to
 * partition fields by id.
 */
static void
free_partition_names(SplicedObject *metadata, LakeJson *schema_json)
{
	LakeArena  *arena = metadata->arena;
	LakeBytes	text = splice_get(metadata, "partition-specs");
	LakeJson   *specs = text.len == 0 ? json_new_array(arena) : json_parse(arena, text, "specs");
	const LakeSchema *schema = lake_schema_parse(arena, schema_json);

	for (size_t i = 0; i < json_array_count(specs, "partition-specs"); i++)
	{
		LakeJson   *fields = json_get(json_array_at(specs, i), "fields");

		for (size_t j = 0; j < json_array_count(fields, "fields"); j++)
		{
			LakeJson   *field = json_array_at(fields, j);
			const char *name = json_get_string(field, "name");
			int32_t		source;

			if (lake_schema_find_path(schema, name) == NULL ||
				!json_find_int32(field, "source-id", &source) ||
				lake_schema_find_id(schema, source) != NULL)
				continue;
			json_add_string(field, "name", lake_printf(arena, "%s_source_%d", name, source));
			splice_set(metadata, "partition-specs", specs);
		}
	}
}

/* Removes the element of a list that has the update's id, and appends its json, if any. */
static void
replace_element(SplicedObject *metadata, const char *list, const char *id_key,
				const TableUpdate *update)
{
	size_t		count;
	size_t		kept = 0;
	LakeBytes  *elements = splice_get_elements(metadata, list, &count);

	for (size_t i = 0; i < count; i++)
	{
		LakeBytes	text;
		int64_t		id;

		lake_check_interrupts();
		if (!json_scan_member(elements[i], id_key, &text) || !json_scan_int64(text, &id) ||
			id != update->number)
			elements[kept++] = elements[i];
	}
	if (kept < count)
		splice_set_elements(metadata, list, elements, kept);
	if (update->json != NULL)
		splice_append(metadata, list, &update->json, 1);
}

static void
apply_update(MetadataEditor *editor, const TableUpdate *update)
{
	SplicedObject *metadata = editor->metadata;

	switch (update->action)
	{
		case UPDATE_FORMAT_VERSION:
			if (metadata->first == NULL)
				initialize_table(metadata, update->number);
			else
				upgrade_table(metadata, update->number);
			break;
		case UPDATE_ASSIGN_UUID:
			splice_set_string(metadata, "table-uuid", update->text);
			break;
		case UPDATE_SET_LOCATION:
			splice_set_string(metadata, "location", update->text);
			break;
		case UPDATE_ADD_SCHEMA:
			splice_append(metadata, "schemas", &update->json, 1);
			advance(metadata, "last-column-id", update->number);
			break;
		case UPDATE_SET_CURRENT_SCHEMA:
			splice_set(metadata, "current-schema-id", json_get(update->json, "schema-id"));
			set_v1_member(metadata, "schema", update->json);
			free_partition_names(metadata, update->json);
			break;
		case UPDATE_ADD_SPEC:
			splice_append(metadata, "partition-specs", &update->json, 1);
			advance(metadata, "last-partition-id", update->number);
			break;
		case UPDATE_SET_DEFAULT_SPEC:
			splice_set(metadata, "default-spec-id", json_get(update->json, "spec-id"));
			set_v1_member(metadata, "partition-spec", json_get(update->json, "fields"));
			break;
		case UPDATE_ADD_SORT_ORDER:
			splice_append(metadata, "sort-orders", &update->json, 1);
			break;
		case UPDATE_SET_DEFAULT_SORT_ORDER:
			splice_set(metadata, "default-sort-order-id",
					   json_get(update->json, "order-id"));
			break;
		case UPDATE_SET_PROPERTIES:
		case UPDATE_REMOVE_PROPERTIES:
			update_properties(editor, update);
			break;
		case UPDATE_REMOVE_SCHEMA:
			replace_element(metadata, "schemas", "schema-id", update);
			break;
		case UPDATE_REMOVE_SPEC:
			replace_element(metadata, "partition-specs", "spec-id", update);
			break;
		case UPDATE_SET_STATISTICS:
		case UPDATE_REMOVE_STATISTICS:
			replace_element(metadata, "statistics", "snapshot-id", update);
			break;
		case UPDATE_SET_PARTITION_STATISTICS:
		case UPDATE_REMOVE_PARTITION_STATISTICS:
			replace_element(metadata, "partition-statistics", "snapshot-id", update);
			break;
		case UPDATE_REMOVE_SNAPSHOTS:
		case UPDATE_REINSTATE_SNAPSHOT:
			editor->moves_snapshots = true;
			break;
		case UPDATE_ADD_SNAPSHOT:
		case UPDATE_SET_SNAPSHOT_REF:
		case UPDATE_REMOVE_SNAPSHOT_REF:
			/* left to metadata_update_snapshots() */
			break;
	}
	advance(metadata, "last-updated-ms", update->timestamp_ms);
}

/* The values of the properties that limit the metadata log, or NULL if they are not set */
typedef struct LogLimits
{
	const char *standard;		/* PROPERTY_LOG_LIMIT */
	const char *own;			/* PROPERTY_PREVIOUS_VERSIONS */
} LogLimits;

static bool
has_combined_limits(const LakeTable *table)
{
	return properties_have_value(table, PROPERTY_LOG_LIMIT, COMBINED_LIMITS) &&
		properties_have_value(table, PROPERTY_PREVIOUS_VERSIONS, NULL);
}

/* A malformed value must not prevent the commit that repairs it. */
static LogLimits
stored_limits(const LakeTable *table)
{
	LogLimits	limits = {HOSTED_LOG_LIMIT, HOSTED_PREVIOUS_VERSIONS};

	if (!has_combined_limits(table))
	{
		limits.standard = properties_get_if_valid(table, PROPERTY_LOG_LIMIT);
		limits.own = properties_get_if_valid(table, PROPERTY_PREVIOUS_VERSIONS);
	}
	return limits;
}

static size_t
parse_limit(const char *key, const char *text, size_t if_unset)
{
	char	   *end;
	long long	count;

	if (text == NULL)
		return if_unset;
	count = strtoll(text, &end, 10);
	if (*text == '\0' || *end != '\0')
		lake_throw(LAKE_ERROR_INVALID,
				   "table property \"%s\" is not an integer: \"%s\"", key, text);
	return count < 1 ? 1 : (size_t) count;
}

static size_t
lower_limit(LogLimits limits)
{
	size_t		standard = parse_limit(PROPERTY_LOG_LIMIT, limits.standard, PREVIOUS_VERSIONS);
	size_t		own = parse_limit(PROPERTY_PREVIOUS_VERSIONS, limits.own, standard);

	return own < standard ? own : standard;
}

bool
metadata_has_own_limit(const LakeTable *table)
{
	return stored_limits(table).own != NULL;
}

bool
metadata_deletes_old(const LakeTable *table)
{
	const char *key = "write.metadata.delete-after-commit.enabled";

	if (properties_get_if_valid(table, key) != NULL)
		return iceberg_property_is_true(table, key);
	return metadata_has_own_limit(table);
}

size_t
metadata_log_limit(LakeArena *arena, const LakeTable *base, const TableUpdates *updates)
{
	size_t		count;
	const TableUpdate *list = updates_list(arena, updates, &count);
	LogLimits	limits = stored_limits(base);

	for (const TableUpdate *update = list; update < list + count; update++)
	{
		bool		sets = update->action == UPDATE_SET_PROPERTIES;

		for (int i = 0; (sets || update->action == UPDATE_REMOVE_PROPERTIES) && i < update->count;
			 i++)
		{
			const KeyValue *pair = &update->properties[i];

			if (strcmp(pair->key, PROPERTY_LOG_LIMIT) == 0)
				limits.standard = sets ? pair->value : NULL;
			else if (strcmp(pair->key, PROPERTY_PREVIOUS_VERSIONS) == 0)
				limits.own = sets ? pair->value : NULL;
		}
	}
	return lower_limit(limits);
}

/* This precedes the commit's own updates, so that a change of one limit leaves the other. */
static void
separate_limits(MetadataEditor *editor)
{
	static const KeyValue limits[] = {
		{PROPERTY_LOG_LIMIT, HOSTED_LOG_LIMIT},
		{PROPERTY_PREVIOUS_VERSIONS, HOSTED_PREVIOUS_VERSIONS}
	};
	const TableUpdate update = {.action = UPDATE_SET_PROPERTIES, .count = 2, .properties = limits};

	apply_update(editor, &update);
}

/* Appends base to the metadata log, dropping the oldest entries if it is full. */
static void
log_base(MetadataEditor *editor, const LakeTable *base)
{
	SplicedObject *metadata = editor->metadata;
	LakeJson   *entry = json_new_object(metadata->arena);
	LogLimits	limits = {
		splice_get_string(editor->properties, PROPERTY_LOG_LIMIT),
		splice_get_string(editor->properties, PROPERTY_PREVIOUS_VERSIONS)
	};
	size_t		keep = lower_limit(limits) - 1;
	size_t		count;
	LakeBytes  *log = splice_get_elements(metadata, "metadata-log", &count);

	if (count > keep)
		splice_set_elements(metadata, "metadata-log", log + count - keep, keep);
	json_add_int(entry, "timestamp-ms", iceberg_table(base)->last_updated_ms);
	json_add_string(entry, "metadata-file", base->metadata_location);
	splice_append(metadata, "metadata-log", &entry, 1);
}

static MetadataEditor
edit_metadata(LakeArena *arena, const LakeTable *base, const TableUpdates *updates)
{
	const TableRequirement *unmet = updates_find_unmet(arena, updates, base);
	MetadataEditor editor = {0};
	size_t		count;
	const TableUpdate *list = updates_list(arena, updates, &count);

	if (unmet != NULL)
		lake_throw(LAKE_ERROR_INTERNAL, "table does not meet requirement %s(%s)",
				   requirement_type(unmet->kind), unmet->name);
	if (base != NULL)
		editor.metadata = splice_copy(arena, iceberg_table(base)->members);
	else
		editor.metadata = splice_open(arena, (LakeBytes) {NULL, 0});
	editor.properties = splice_open(arena, splice_get(editor.metadata, "properties"));
	if (base != NULL && has_combined_limits(base))
		separate_limits(&editor);
	for (size_t i = 0; i < count; i++)
		apply_update(&editor, &list[i]);
	if (splice_get(editor.metadata, "location").len == 0)
		lake_throw(LAKE_ERROR_INTERNAL, "new table has no location");
	metadata_update_snapshots(editor.metadata, list, count);
	if (base != NULL)
		log_base(&editor, base);
	if (editor.properties_changed)
		splice_set_text(editor.metadata, "properties",
						splice_text(arena, editor.properties));
	return editor;
}

LakeBytes
metadata_apply(LakeArena *arena, const LakeTable *base, const TableUpdates *updates)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake metadata");
	LakeBytes	text = splice_text(arena, edit_metadata(scratch, base, updates).metadata);

	lake_arena_destroy(scratch);
	return text;
}

/* if_unset applies if the table's properties do not name a codec. */
static bool
is_compressed(const MetadataEditor *editor, bool if_unset)
{
	static const char key[] = "write.metadata.compression-codec";
	const char *codec = splice_get_string(editor->properties, key);

	if (codec == NULL)
		return if_unset;
	if (strcasecmp(codec, "none") == 0)
		return false;
	if (strcasecmp(codec, "gzip") != 0)
		lake_throw(LAKE_ERROR_INVALID,
				   "table property \"%s\" is \"%s\", not none or gzip", key, codec);
	return true;
}

/*
 * Compresses members, which splice_share() has made of edited.  The values of edited
 * that were left alone or appended to still point into the base version, whose
 * segments are therefore reused.
 */
static const GzipSegments *
compress_members(LakeArena *arena, const SplicedObject *members, const SplicedObject *edited,
				 const LakeTable *base, LakeBytes *contents)
{
	LAKE_ARRAY(GzipPart) parts;

	lake_array_init(&parts, edited->arena);
	for (const SplicedMember *member = members->first; member != NULL; member = member->next)
	{
		const SplicedMember *source = bytes_map_find(&edited->by_name, member->name);
		const GzipPart own[] = {
			{.text = text_as_bytes(member == members->first ? "{" : ",")},
			{.text = member->key},
			{.text = text_as_bytes(":")},
			{.text = member->value, .origin = source->value},
			{.text = member->suffix},
			{.text = text_as_bytes(member->next == NULL ? "}" : "")}
		};

		for (size_t i = 0; i < sizeof own / sizeof *own; i++)
			lake_array_append(&parts, own[i]);
	}
	return gzip_segments_compress(arena, parts.items, parts.count,
								  base == NULL ? NULL : iceberg_table(base)->segments, contents);
}

EncodedMetadata
metadata_encode(LakeArena *arena, const LakeTable *base, const TableUpdates *updates,
				bool may_compress)
{
	static const char *const growing_arrays[] = {"snapshots", "snapshot-log", NULL};
	LakeArena  *scratch = lake_arena_create(arena, "lake metadata");
	MetadataEditor editor = edit_metadata(scratch, base, updates);
	const char *location = splice_get_string(editor.metadata, "location");
	const char *path = splice_get_string(editor.properties, "write.metadata.path");
	EncodedMetadata file = {.directory = metadata_directory_for(arena, location, path)};
	bool		is_large = splice_size(editor.metadata) >= LARGE_METADATA;
	bool		compresses = is_compressed(&editor, is_large && may_compress);
	const SplicedObject *members = is_large && compresses ?
		splice_share(arena, editor.metadata, growing_arrays) :
		splice_finish(arena, editor.metadata, &file.contents);
	IcebergTable *table = iceberg_metadata_finish(arena, members,
												  editor.moves_snapshots ? NULL : base);

	if (is_large && compresses)
		table->segments = compress_members(arena, members, editor.metadata, base, &file.contents);
	else if (compresses)
	{
		LakeBuffer	packed;

		buffer_init(&packed, arena);
		codec_compress_append(codec_context_create(scratch), CODEC_GZIP, CODEC_DEFAULT_LEVEL,
							  file.contents.data, file.contents.len, &packed);
		file.contents = (LakeBytes) {packed.data, packed.len};
	}
	file.suffix = compresses ? ".gz.metadata.json" : ".metadata.json";
	file.table = &table->table;
	file.table->metadata_size = file.contents.len;
	lake_arena_destroy(scratch);
	return file;
}

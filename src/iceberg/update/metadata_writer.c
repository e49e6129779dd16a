/*
 * The next metadata file, out of the text of the last one.
 *
 * Members that a change does not concern keep their bytes, whoever wrote them
 * and whatever they mean; so do the elements of those that are added to.  A
 * member is rewritten where it stands, and a new one comes last.
 *
 * Iceberg spec, "Table Metadata Fields"; reference, 1.4 and 1.5.
 */
#include <ctype.h>
#include <stdlib.h>
#include <strings.h>
#include <string.h>

#include "base/bytes.h"
#include "base/json.h"
#include "base/json_scan.h"
#include "base/random.h"
#include "codec/codec.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/update/metadata_edit.h"
#include "iceberg/update/metadata_refs.h"
#include "iceberg/update/metadata_snapshots.h"
#include "iceberg/update/metadata_writer.h"
#include "io/location.h"
#include "io/store.h"
#include "io/uncommitted_files.h"
#include "table/format.h"

static const char *const edit_keys[EDIT_COUNT] = {
	[EDIT_LAST_UPDATED_MS] = "last-updated-ms",
	[EDIT_LAST_SEQUENCE_NUMBER] = "last-sequence-number",
	[EDIT_NEXT_ROW_ID] = "next-row-id",
	[EDIT_CURRENT_SNAPSHOT_ID] = "current-snapshot-id",
	[EDIT_REFS] = "refs",
	[EDIT_SNAPSHOTS] = "snapshots",
	[EDIT_STATISTICS] = "statistics",
	[EDIT_PARTITION_STATISTICS] = "partition-statistics",
	[EDIT_SNAPSHOT_LOG] = "snapshot-log",
	[EDIT_METADATA_LOG] = "metadata-log",
	[EDIT_PROPERTIES] = "properties"
};

/* ---- members ---- */

LakeBuffer *
edit_begin(MetadataEditor *editor, EditKey key)
{
	buffer_init(&editor->new[key], editor->arena);
	editor->is_edited[key] = true;
	return &editor->new[key];
}

int64_t
edit_old_integer(const MetadataEditor *editor, EditKey key, int64_t if_absent)
{
	int64_t		value;

	if (editor->old[key].len == 0)
		return if_absent;
	if (!json_scan_int64(editor->old[key], &value))
		lake_throw(LAKE_ERROR_CORRUPT,
				   "table metadata: \"%s\" is not an integer",
				   edit_keys[key]);
	return value;
}

void
edit_append_member(LakeBuffer *out, const char **separator, LakeBytes key,
				   LakeBytes value)
{
	buffer_append_text(out, *separator);
	*separator = ",";
	buffer_append_byte(out, '"');
	buffer_append(out, key.data, key.len);
	buffer_append_text(out, "\":");
	buffer_append(out, value.data, value.len);
}

bool
edit_is_key(MetadataEditor *editor, LakeBytes raw, const char *name)
{
	LakeBytes	quoted = {raw.data - 1, raw.len + 2};

	if (memchr(raw.data, '\\', raw.len) != NULL)
		raw = json_string(json_parse(editor->arena, quoted, name), name);
	return raw.len == strlen(name) && memcmp(raw.data, name, raw.len) == 0;
}

static int
find_edit(LakeBytes key)
{
	for (int i = 0; i < EDIT_COUNT; i++)
	{
		if (strlen(edit_keys[i]) == key.len &&
			memcmp(edit_keys[i], key.data, key.len) == 0)
			return i;
	}
	return -1;
}

static void
scan_base(MetadataEditor *editor)
{
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	value;
	LakeBytes	version;

	json_scan_begin_object(&scan, editor->base);
	while (json_scan_next_member(&scan, &key, &value))
	{
		int			edit = find_edit(key);

		if (edit < 0)
			continue;
		if (json_scan_is_null(value))
			value.len = 0;
		editor->old[edit] = value;
	}
	if (!json_scan_member(editor->base, "format-version", &version) ||
		!json_scan_int64(version, &editor->format_version))
		lake_throw(LAKE_ERROR_CORRUPT, "table metadata has no \"%s\"",
				   "format-version");
}

/* ---- properties ---- */

/* the value of a property after the update, or NULL; the base's need no escape */
const char *
edit_property_after(MetadataEditor *editor, const char *key)
{
	const MetadataUpdate *update = editor->update;
	LakeBytes	value;

	for (int i = update->property_count - 1; i >= 0; i--)
	{
		if (strcmp(update->properties[2 * i], key) == 0)
			return update->properties[2 * i + 1];
	}
	if (editor->old[EDIT_PROPERTIES].len == 0 ||
		!json_scan_member(editor->old[EDIT_PROPERTIES], key, &value) ||
		value.len < 2 || value.data[0] != '"')
		return NULL;
	return lake_strndup(editor->arena, (const char *) value.data + 1,
						value.len - 2);
}

void
metadata_check_property(const char *key)
{
	static const char *const reserved[] = {
		"format-version", "uuid", "snapshot-count", "current-snapshot-summary",
		"current-snapshot-id", "current-snapshot-timestamp-ms",
		"current-schema", "default-partition-spec", "default-sort-order"
	};

	for (size_t i = 0; i < sizeof reserved / sizeof *reserved; i++)
	{
		if (strcmp(key, reserved[i]) == 0)
			lake_throw(LAKE_ERROR_INVALID,
					   "table property \"%s\" is reserved", key);
	}
	if (key[0] == '\0')
		lake_throw(LAKE_ERROR_INVALID,
				   "the name of a table property must not be empty");
}

static bool
is_changed(MetadataEditor *editor, LakeBytes key)
{
	for (int i = 0; i < editor->update->property_count; i++)
	{
		if (edit_is_key(editor, key, editor->update->properties[2 * i]))
			return true;
	}
	return false;
}

static void
edit_properties(MetadataEditor *editor)
{
	const MetadataUpdate *update = editor->update;
	const char *separator = "";
	LakeBuffer *out;

	if (update->property_count == 0)
		return;
	out = edit_begin(editor, EDIT_PROPERTIES);
	buffer_append_byte(out, '{');
	if (editor->old[EDIT_PROPERTIES].len > 0)
	{
		JsonScan	scan;
		LakeBytes	key;
		LakeBytes	value;

		json_scan_begin_object(&scan, editor->old[EDIT_PROPERTIES]);
		while (json_scan_next_member(&scan, &key, &value))
		{
			if (is_changed(editor, key))
				continue;
			edit_append_member(out, &separator, key, value);
		}
	}
	for (int i = 0; i < update->property_count; i++)
	{
		const char *key = update->properties[2 * i];
		const char *value = update->properties[2 * i + 1];

		metadata_check_property(key);
		if (value == NULL)
			continue;
		buffer_append_text(out, separator);
		separator = ",";
		json_append_string(out, key);
		buffer_append_byte(out, ':');
		json_append_string(out, value);
	}
	buffer_append_byte(out, '}');
}

/* ---- the whole ---- */

static LakeBytes
edited(const MetadataEditor *editor, int key)
{
	LakeBytes	value = {editor->new[key].data, editor->new[key].len};

	return value;
}

static LakeBytes
write_all(MetadataEditor *editor)
{
	LakeBuffer	out;
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	value;
	const char *separator = "{";

	buffer_init(&out, editor->arena);
	buffer_reserve(&out, editor->base.len + 4096);
	json_scan_begin_object(&scan, editor->base);
	while (json_scan_next_member(&scan, &key, &value))
	{
		int			edit = find_edit(key);

		if (edit >= 0 && editor->is_edited[edit])
		{
			/* of repeated members the last has counted: one is left */
			if (editor->is_written[edit])
				continue;
			value = edited(editor, edit);
			editor->is_written[edit] = true;
		}
		edit_append_member(&out, &separator, key, value);
	}
	for (int i = 0; i < EDIT_COUNT; i++)
	{
		if (!editor->is_edited[i] || editor->is_written[i])
			continue;
		key.data = (const uint8_t *) edit_keys[i];
		key.len = strlen(edit_keys[i]);
		edit_append_member(&out, &separator, key, edited(editor, i));
	}
	buffer_append_byte(&out, '}');
	value.data = out.data;
	value.len = out.len;
	return value;
}

LakeBytes
metadata_apply(LakeArena *arena, LakeBytes base, const char *base_location,
			   const MetadataUpdate *update)
{
	MetadataEditor *editor = lake_alloc(arena, sizeof *editor);

	editor->arena = arena;
	editor->base = base;
	editor->update = update;
	scan_base(editor);
	editor->base_updated_ms = edit_old_integer(editor, EDIT_LAST_UPDATED_MS, 0);
	editor->updated_ms = update->last_updated_ms > editor->base_updated_ms ?
		update->last_updated_ms : editor->base_updated_ms;
	buffer_printf(edit_begin(editor, EDIT_LAST_UPDATED_MS), "%lld",
				  (long long) editor->updated_ms);
	edit_snapshots(editor);
	edit_refs(editor);
	edit_snapshot_log(editor);
	edit_metadata_log(editor, base_location);
	edit_properties(editor);
	return write_all(editor);
}

/* ---- files ---- */

/* the number that a metadata file's name begins with; -1: none, or no file */
static int64_t
version_of(const char *location)
{
	const char *slash = location == NULL ? NULL : strrchr(location, '/');
	const char *name = slash == NULL ? location : slash + 1;
	char	   *end;
	long long	version;

	if (name == NULL || !isdigit((unsigned char) name[0]))
		return -1;
	version = strtoll(name, &end, 10);
	if (version < 0 || version >= INT32_MAX || (*end != '-' && *end != '.'))
		return -1;
	return version;
}

static const char *
directory_or_default(LakeArena *arena, const LakeTable *table, const char *path)
{
	char	   *copy;
	size_t		len;

	if (path == NULL)
		return location_join(arena, table->location, "metadata");
	copy = lake_strdup(arena, path);
	for (len = strlen(copy); len > 1 && copy[len - 1] == '/'; len--)
		copy[len - 1] = '\0';
	return copy;
}

const char *
metadata_directory(LakeArena *arena, const LakeTable *table)
{
	return directory_or_default(arena, table,
								iceberg_property(table, "write.metadata.path"));
}

const char *
metadata_directory_after(LakeArena *arena, const LakeTable *table,
						 const MetadataUpdate *update)
{
	for (int i = update->property_count - 1; i >= 0; i--)
	{
		if (strcmp(update->properties[2 * i], "write.metadata.path") == 0)
			return directory_or_default(arena, table,
										update->properties[2 * i + 1]);
	}
	return metadata_directory(arena, table);
}

/* a property of the text, which may not have been parsed yet */
static const char *
text_property(LakeArena *arena, LakeBytes text, const char *key)
{
	LakeBytes	properties;
	LakeBytes	value;

	if (!json_scan_member(text, "properties", &properties) ||
		json_scan_is_null(properties) ||
		!json_scan_member(properties, key, &value) ||
		json_scan_is_null(value))
		return NULL;
	value = json_string(json_parse(arena, value, key), key);
	return lake_strndup(arena, (const char *) value.data, value.len);
}

static bool
is_compressed(LakeArena *arena, LakeBytes text)
{
	static const char key[] = "write.metadata.compression-codec";
	const char *codec = text_property(arena, text, key);

	if (codec == NULL || strcasecmp(codec, "none") == 0)
		return false;
	if (strcasecmp(codec, "gzip") != 0)
		lake_throw(LAKE_ERROR_INVALID,
				   "table property \"%s\" is \"%s\", not none or gzip", key,
				   codec);
	return true;
}

const char *
metadata_put(LakeArena *arena, ObjectStore *store, const char *directory,
			 const char *base_location, bool hidden_name, LakeBytes text)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake metadata");
	bool		gzip = is_compressed(scratch, text);
	const char *slash = base_location == NULL ? NULL :
		strrchr(base_location, '/');
	const char *location;
	const char *number = ".";
	char		uuid[37];

	if (!hidden_name)
		number = lake_printf(scratch, "%05lld-",
							 (long long) version_of(base_location) + 1);
	else if (slash != NULL)
		directory = lake_strndup(scratch, base_location,
								 (size_t) (slash - base_location));
	random_uuid(uuid);

	/*
	 * A custom UUID (RFC 9562, version 8) that ends in the writer's id lets a
	 * listing reveal that two databases write to one directory.
	 */
	if (store->writer_id != 0)
	{
		uuid[14] = '8';
		memcpy(uuid + 24,
			   lake_printf(scratch, "%012llx",
						   (unsigned long long) store->writer_id), 12);
	}
	location = location_join(arena, directory,
							 lake_printf(scratch, "%s%s%s.metadata.json",
										 number, uuid, gzip ? ".gz" : ""));
	if (gzip)
	{
		LakeBuffer	packed;

		buffer_init(&packed, scratch);
		codec_compress_append(codec_context_create(scratch), CODEC_GZIP,
							  CODEC_DEFAULT_LEVEL, text.data, text.len,
							  &packed);
		text.data = packed.data;
		text.len = packed.len;
	}
	lake_store_put(store, location, text);
	lake_arena_destroy(scratch);
	return location;
}

/*
 * Refs of a metadata file, and the two logs: which snapshot was main's when, and
 * which metadata files came before.
 *
 * What a transaction does to a table is one change to readers, however many
 * updates it is made of: the logs tell where it began and where it has ended.
 *
 * Iceberg spec, "Snapshot References"; reference, 1.4 and 7.4.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/json.h"
#include "base/json_scan.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/update/metadata_edit.h"
#include "iceberg/update/metadata_refs.h"
#include "iceberg/update/metadata_snapshots.h"
#include "iceberg/update/metadata_writer.h"

#include <stdlib.h>

#define PREVIOUS_VERSIONS	100

static const char main_branch[] = "main";

/* ---- refs ---- */

/* retention that an update sets: members of a ref */
typedef struct RefSetting
{
	const char *key;
	int64_t		value;
} RefSetting;

#define REF_SETTINGS 3

/* false: the ref keeps what it has */
static bool
is_set(const RefSetting *setting)
{
	return setting->value > 0;
}

static void
get_settings(const MetadataUpdate *update, RefSetting *settings)
{
	settings[0] = (RefSetting) {"max-ref-age-ms", update->max_ref_age_ms};
	settings[1] = (RefSetting) {"max-snapshot-age-ms",
								update->max_snapshot_age_ms};
	settings[2] = (RefSetting) {"min-snapshots-to-keep",
								update->min_snapshots_to_keep};
}

/* is it a member of a ref that the update writes itself? */
static bool
is_written(MetadataEditor *editor, LakeBytes key, const RefSetting *settings)
{
	if (edit_is_key(editor, key, "snapshot-id"))
		return true;
	for (int i = 0; i < REF_SETTINGS; i++)
	{
		if (is_set(&settings[i]) && edit_is_key(editor, key, settings[i].key))
			return true;
	}
	return false;
}

/* the updated ref; old: as it was, len 0: it is new */
static void
append_ref(MetadataEditor *editor, LakeBuffer *out, LakeBytes old)
{
	const MetadataUpdate *update = editor->update;
	RefSetting	settings[REF_SETTINGS];
	const char *separator = ",";
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	value;

	get_settings(update, settings);
	buffer_printf(out, "{\"snapshot-id\":%lld",
				  (long long) update->ref_snapshot_id);
	if (old.len == 0)
		buffer_printf(out, ",\"type\":\"%s\"",
					  update->ref_is_tag ? "tag" : "branch");
	else
	{
		json_scan_begin_object(&scan, old);
		while (json_scan_next_member(&scan, &key, &value))
		{
			if (!is_written(editor, key, settings))
				edit_append_member(out, &separator, key, value);
		}
	}
	for (int i = 0; i < REF_SETTINGS; i++)
	{
		if (is_set(&settings[i]))
			buffer_printf(out, ",\"%s\":%lld", settings[i].key,
						  (long long) settings[i].value);
	}
	buffer_append_byte(out, '}');
}

/* one that is dropped, or whose snapshot goes */
static bool
is_gone(MetadataEditor *editor, LakeBytes key, LakeBytes ref)
{
	const MetadataUpdate *update = editor->update;
	LakeBytes	member;
	int64_t		id;

	for (int i = 0; i < update->dropped_count; i++)
	{
		if (edit_is_key(editor, key, update->dropped[i]))
			return true;
	}
	return update->removed_count > 0 &&
		json_scan_member(ref, "snapshot-id", &member) &&
		snapshot_parse_id(member, &id) && edit_removes_snapshot(editor, id);
}

static bool
is_text(LakeBytes bytes, const char *text)
{
	return bytes.len == strlen(text) &&
		memcmp(bytes.data, text, bytes.len) == 0;
}

static bool
has_main(MetadataEditor *editor)
{
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	value;

	if (editor->old[EDIT_REFS].len == 0)
		return false;
	json_scan_begin_object(&scan, editor->old[EDIT_REFS]);
	while (json_scan_next_member(&scan, &key, &value))
	{
		if (edit_is_key(editor, key, main_branch))
			return true;
	}
	return false;
}

/* returns whether the updated ref is among them */
static bool
copy_refs(MetadataEditor *editor, LakeBuffer *out, const char **separator)
{
	const MetadataUpdate *update = editor->update;
	bool		found = false;
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	value;

	if (editor->old[EDIT_REFS].len == 0)
		return false;
	json_scan_begin_object(&scan, editor->old[EDIT_REFS]);
	while (json_scan_next_member(&scan, &key, &value))
	{
		lake_check_interrupts();
		if (update->ref != NULL && edit_is_key(editor, key, update->ref))
		{
			LakeBuffer	ref;

			buffer_init(&ref, editor->arena);
			append_ref(editor, &ref, value);
			value = (LakeBytes) {ref.data, ref.len};
			found = true;
		}
		else if (is_gone(editor, key, value))
			continue;
		edit_append_member(out, separator, key, value);
	}
	return found;
}

void
edit_refs(MetadataEditor *editor)
{
	const MetadataUpdate *update = editor->update;
	bool		moves_main = update->ref != NULL &&
		strcmp(update->ref, main_branch) == 0;
	LakeBytes	current = editor->old[EDIT_CURRENT_SNAPSHOT_ID];
	const char *separator = "{";
	LakeBuffer *out;

	if (update->ref == NULL && update->dropped_count == 0 &&
		update->removed_count == 0)
		return;
	out = edit_begin(editor, EDIT_REFS);
	if (current.len > 0 && !is_text(current, "-1") && !moves_main &&
		!has_main(editor))
	{
		/* a table from before there were refs */
		buffer_printf(out, "{\"%s\":{\"snapshot-id\":%.*s,"
					  "\"type\":\"branch\"}", main_branch,
					  (int) current.len, (const char *) current.data);
		separator = ",";
	}
	if (!copy_refs(editor, out, &separator) && update->ref != NULL)
	{
		buffer_append_text(out, separator);
		separator = ",";
		json_append_string(out, update->ref);
		buffer_append_byte(out, ':');
		append_ref(editor, out, (LakeBytes)
				   {
					   NULL, 0
				   });
	}
	if (separator[0] == '{')
		buffer_append_byte(out, '{');
	buffer_append_byte(out, '}');
	if (moves_main)
		buffer_printf(edit_begin(editor, EDIT_CURRENT_SNAPSHOT_ID), "%lld",
					  (long long) update->ref_snapshot_id);
}

/* ---- the snapshot log ---- */

static bool
is_of_expired(MetadataEditor *editor, LakeBytes entry)
{
	LakeBytes	member;
	int64_t		id;

	return json_scan_member(entry, "snapshot-id", &member) &&
		snapshot_parse_id(member, &id) && !edit_keeps_snapshot(editor, id);
}

/*
 * The entries that stay.  Those before one whose snapshot is gone would seem to
 * last as long as that one did: they go with it.  Returns whether any has gone;
 * last: where the last one begins, its comma included.
 */
static bool
copy_log(MetadataEditor *editor, LakeBuffer *out, size_t *last)
{
	bool		removes = editor->update->removed_count > 0;
	bool		is_cut = false;
	JsonScan	scan;
	LakeBytes	entry;

	*last = 0;
	if (editor->old[EDIT_SNAPSHOT_LOG].len == 0)
		return false;
	json_scan_begin(&scan, editor->old[EDIT_SNAPSHOT_LOG]);
	while (json_scan_next(&scan, &entry))
	{
		lake_check_interrupts();
		if (removes && is_of_expired(editor, entry))
		{
			out->len = 0;
			is_cut = true;
			continue;
		}
		*last = out->len;
		if (out->len > 0)
			buffer_append_byte(out, ',');
		buffer_append(out, entry.data, entry.len);
	}
	return is_cut;
}

void
edit_snapshot_log(MetadataEditor *editor)
{
	const MetadataUpdate *update = editor->update;
	bool		moves_main = editor->is_edited[EDIT_CURRENT_SNAPSHOT_ID];
	LakeBuffer	entries;
	LakeBuffer *out;
	size_t		last;
	bool		is_cut;

	if (!moves_main && update->removed_count == 0)
		return;
	buffer_init(&entries, editor->arena);
	is_cut = copy_log(editor, &entries, &last);
	if (!moves_main && !is_cut)
		return;
	/* what main was in between, within one change, nobody has seen */
	if (moves_main && update->is_main_logged)
		entries.len = last;
	if (moves_main && !(update->is_main_logged &&
						update->ref_snapshot_id == update->seen_main_id))
		buffer_printf(&entries, "%s{\"timestamp-ms\":%lld,"
					  "\"snapshot-id\":%lld}", entries.len > 0 ? "," : "",
					  (long long) (update->main_since_ms > 0 ?
								   update->main_since_ms : editor->updated_ms),
					  (long long) update->ref_snapshot_id);
	out = edit_begin(editor, EDIT_SNAPSHOT_LOG);
	buffer_append_byte(out, '[');
	buffer_append(out, entries.data, entries.len);
	buffer_append_byte(out, ']');
}

/* ---- the metadata log ---- */

static int64_t
previous_versions(MetadataEditor *editor)
{
	static const char key[] = "write.metadata.previous-versions-max";
	const char *text = edit_property_after(editor, key);
	char	   *end;
	long long	count;

	if (text == NULL)
		return PREVIOUS_VERSIONS;
	count = strtoll(text, &end, 10);
	if (*text == '\0' || *end != '\0')
		lake_throw(LAKE_ERROR_INVALID,
				   "table property \"%s\" is not an integer: \"%s\"", key,
				   text);
	return count < 1 ? 1 : count;
}

void
edit_metadata_log(MetadataEditor *editor, const char *base_location)
{
	LakeBytes	old = editor->old[EDIT_METADATA_LOG];
	LakeBuffer *out;
	LakeBytes	element;
	JsonScan	scan;
	int64_t		count = 0;
	int64_t		excess;

	if (base_location == NULL)
		return;
	if (old.len > 0)
	{
		json_scan_begin(&scan, old);
		while (json_scan_next(&scan, &element))
			count++;
	}
	excess = count + 1 - previous_versions(editor);
	out = edit_begin(editor, EDIT_METADATA_LOG);
	buffer_append_byte(out, '[');
	if (old.len > 0)
	{
		json_scan_begin(&scan, old);
		while (json_scan_next(&scan, &element))
		{
			if (excess-- > 0)
				continue;
			buffer_append(out, element.data, element.len);
			buffer_append_byte(out, ',');
		}
	}
	buffer_printf(out, "{\"timestamp-ms\":%lld,\"metadata-file\":",
				  (long long) editor->base_updated_ms);
	json_append_string(out, base_location);
	buffer_append_text(out, "}]");
}

/*
 * Snapshots of a metadata file: new ones come last, and others go, with what is
 * known of them elsewhere in the file.
 *
 * Whoever is left keeps its bytes, also a parent's id that leads nowhere now:
 * readers take it for the end of the history.
 *
 * Iceberg spec, "Snapshots", "Table Statistics"; reference, 1.4 and 10.1.
 */
#include "base/bytes.h"
#include "base/json.h"
#include "base/json_scan.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/update/metadata_edit.h"
#include "iceberg/update/metadata_snapshots.h"
#include "iceberg/update/metadata_writer.h"

/* ---- those that come ---- */

static void
append_summary(LakeBuffer *out, const NewSnapshot *snapshot)
{
	buffer_append_text(out, "\"summary\":{\"operation\":");
	json_append_string(out, snapshot->operation);
	for (int i = 0; i < snapshot->summary_count; i++)
	{
		buffer_append_byte(out, ',');
		json_append_string(out, snapshot->summary[2 * i]);
		buffer_append_byte(out, ':');
		json_append_string(out, snapshot->summary[2 * i + 1]);
	}
	buffer_append_byte(out, '}');
}

static void
append_snapshot(const MetadataEditor *editor, LakeBuffer *out,
				const NewSnapshot *snapshot)
{
	buffer_append_byte(out, '{');
	if (editor->format_version >= 2)
		buffer_printf(out, "\"sequence-number\":%lld,",
					  (long long) snapshot->sequence_number);
	buffer_printf(out, "\"snapshot-id\":%lld,", (long long) snapshot->id);
	if (snapshot->parent_id != -1)
		buffer_printf(out, "\"parent-snapshot-id\":%lld,",
					  (long long) snapshot->parent_id);
	buffer_printf(out, "\"timestamp-ms\":%lld,",
				  (long long) snapshot->timestamp_ms);
	append_summary(out, snapshot);
	buffer_append_text(out, ",\"manifest-list\":");
	json_append_string(out, snapshot->manifest_list);
	buffer_printf(out, ",\"schema-id\":%d", (int) snapshot->schema_id);
	if (editor->format_version >= 3)
		buffer_printf(out, ",\"first-row-id\":%lld,\"added-rows\":%lld",
					  (long long) snapshot->first_row_id,
					  (long long) snapshot->added_rows);
	buffer_append_byte(out, '}');
}

/* numbers that count over all snapshots; out has those before */
static void
add_snapshots(MetadataEditor *editor, LakeBuffer *out)
{
	const MetadataUpdate *update = editor->update;
	int64_t		sequence = edit_old_integer(editor, EDIT_LAST_SEQUENCE_NUMBER,
											0);
	int64_t		row_id = edit_old_integer(editor, EDIT_NEXT_ROW_ID, 0);

	for (int i = 0; i < update->snapshot_count; i++)
	{
		const NewSnapshot *snapshot = &update->snapshots[i];

		if (out->len > 1)
			buffer_append_byte(out, ',');
		append_snapshot(editor, out, snapshot);
		if (editor->format_version >= 2 &&
			snapshot->sequence_number <= sequence)
			lake_throw(LAKE_ERROR_INTERNAL,
					   "snapshot %lld has sequence number %lld, not above %lld",
					   (long long) snapshot->id,
					   (long long) snapshot->sequence_number,
					   (long long) sequence);
		sequence = snapshot->sequence_number;
		/* readers add added-rows to the old value: gaps would be lost */
		if (editor->format_version >= 3 && snapshot->first_row_id != row_id)
			lake_throw(LAKE_ERROR_INTERNAL,
					   "snapshot %lld has first-row-id %lld instead of %lld",
					   (long long) snapshot->id,
					   (long long) snapshot->first_row_id,
					   (long long) row_id);
		row_id += snapshot->added_rows;
	}
	if (editor->format_version >= 2)
		buffer_printf(edit_begin(editor, EDIT_LAST_SEQUENCE_NUMBER), "%lld",
					  (long long) sequence);
	if (editor->format_version >= 3)
		buffer_printf(edit_begin(editor, EDIT_NEXT_ROW_ID), "%lld",
					  (long long) row_id);
}

/* ---- those that go ---- */

bool
edit_removes_snapshot(const MetadataEditor *editor, int64_t id)
{
	return snapshot_ids_have(&editor->removed, id);
}

bool
edit_keeps_snapshot(const MetadataEditor *editor, int64_t id)
{
	return snapshot_ids_have(&editor->kept, id);
}

/*
 * An array of objects without those of snapshots that go; what does not say
 * which snapshot it is of stays.
 */
static void
remove_elements(MetadataEditor *editor, EditKey key)
{
	LakeBytes	old = editor->old[key];
	LakeBuffer *out;
	JsonScan	scan;
	LakeBytes	element;
	bool		is_changed = false;

	if (old.len == 0)
		return;
	out = edit_begin(editor, key);
	buffer_append_byte(out, '[');
	json_scan_begin(&scan, old);
	while (json_scan_next(&scan, &element))
	{
		LakeBytes	member;
		int64_t		id;

		lake_check_interrupts();
		if (element.data[0] == '{' &&
			json_scan_member(element, "snapshot-id", &member) &&
			snapshot_parse_id(member, &id) &&
			edit_removes_snapshot(editor, id))
		{
			is_changed = true;
			continue;
		}
		if (out->len > 1)
			buffer_append_byte(out, ',');
		buffer_append(out, element.data, element.len);
	}
	buffer_append_byte(out, ']');
	editor->is_edited[key] = is_changed;
}

/* ---- all of them ---- */

/* those of the base that are left, behind an open bracket */
static void
copy_snapshots(MetadataEditor *editor, LakeBuffer *out)
{
	bool		removes = editor->update->removed_count > 0;
	JsonScan	scan;
	LakeBytes	element;

	buffer_append_byte(out, '[');
	if (editor->old[EDIT_SNAPSHOTS].len == 0)
		return;
	json_scan_begin(&scan, editor->old[EDIT_SNAPSHOTS]);
	while (json_scan_next(&scan, &element))
	{
		if (removes)
		{
			int64_t		id;

			lake_check_interrupts();
			snapshot_scan(element, &id, NULL);
			if (edit_removes_snapshot(editor, id))
				continue;
			buffer_append(&editor->kept, &id, sizeof id);
		}
		if (out->len > 1)
			buffer_append_byte(out, ',');
		buffer_append(out, element.data, element.len);
	}
}

void
edit_snapshots(MetadataEditor *editor)
{
	const MetadataUpdate *update = editor->update;
	LakeBuffer *out;

	buffer_init(&editor->removed, editor->arena);
	buffer_init(&editor->kept, editor->arena);
	if (update->snapshot_count == 0 && update->removed_count == 0)
		return;
	buffer_append(&editor->removed, update->removed,
				  (size_t) update->removed_count * sizeof *update->removed);
	snapshot_ids_sort(&editor->removed);
	out = edit_begin(editor, EDIT_SNAPSHOTS);
	copy_snapshots(editor, out);
	if (update->snapshot_count > 0)
		add_snapshots(editor, out);
	buffer_append_byte(out, ']');
	for (int i = 0; i < update->snapshot_count; i++)
		buffer_append(&editor->kept, &update->snapshots[i].id,
					  sizeof(int64_t));
	snapshot_ids_sort(&editor->kept);
	if (update->removed_count > 0)
	{
		remove_elements(editor, EDIT_STATISTICS);
		remove_elements(editor, EDIT_PARTITION_STATISTICS);
	}
}

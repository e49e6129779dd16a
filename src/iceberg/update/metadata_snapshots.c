/*
 * Applying updates to the snapshots, refs and snapshot log of table metadata.
 *
 * The updates are collected first, so that the large arrays are not copied
 * once for each of them.
 *
 * Iceberg spec, "Snapshots", "Snapshot References" and "Table Metadata Fields".
 */
#include <string.h>

#include "base/bytes.h"
#include "base/json.h"
#include "base/json_scan.h"
#include "base/json_writer.h"
#include "base/text.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/update/metadata_snapshots.h"
#include "runtime/array.h"
#include "table/history.h"

typedef struct SnapshotEditor
{
	LakeArena  *arena;
	SplicedObject *metadata;
	SplicedObject *refs;		/* NULL until open_refs() is called */
	LAKE_ARRAY(LakeJson *) added;		/* new snapshots */
	LakeBuffer	removed;		/* of int64_t: snapshot ids */
	int64_t		base_main_id;	/* main before the updates; -1 if none */
	const TableUpdate *main;	/* the last update of main, or NULL */
	bool		main_moved;		/* did main ever leave base_main_id? */
	bool		is_replaced;	/* has main been removed? */
} SnapshotEditor;

static SplicedObject *
open_refs(SnapshotEditor *editor)
{
	if (editor->refs != NULL)
		return editor->refs;
	editor->refs = splice_open(editor->arena, splice_get(editor->metadata, "refs"));

	/* Old writers record main only as current-snapshot-id. */
	if (editor->base_main_id != -1 && splice_get(editor->refs, "main").len == 0)
	{
		LakeBytes	id = splice_get(editor->metadata, "current-snapshot-id");
		LakeJson   *ref = json_new_object(editor->arena);

		json_add(ref, "snapshot-id", json_parse(editor->arena, id, "snapshot id"));
		json_add_string(ref, "type", "branch");
		splice_set(editor->refs, "main", ref);
	}
	return editor->refs;
}

static void
set_ref(SnapshotEditor *editor, const TableUpdate *update)
{
	LakeJson   *json = json_new_object(editor->arena);

	snapshot_ref_to_json(json, update->ref);
	splice_set(open_refs(editor), update->ref->name, json);
	if (strcmp(update->ref->name, "main") == 0)
	{
		editor->main = update;
		editor->main_moved |= update->ref->snapshot_id != editor->base_main_id;
	}
}

/* A client removes main in order to replace the table. */
static void
remove_ref(SnapshotEditor *editor, const char *name)
{
	splice_remove(open_refs(editor), name);
	if (strcmp(name, "main") != 0)
		return;
	editor->main = NULL;
	editor->is_replaced = true;
	splice_remove(editor->metadata, "current-snapshot-id");
}

static void
add_snapshot(SnapshotEditor *editor, LakeJson *snapshot)
{
	SplicedObject *metadata = editor->metadata;
	long long	id = json_get_int64(snapshot, "snapshot-id");
	int64_t		number;

	if (json_find_int64(snapshot, "sequence-number", &number))
	{
		int64_t		last = splice_get_int(metadata, "last-sequence-number", 0);

		if (number <= last && !editor->is_replaced)
			lake_throw(LAKE_ERROR_INTERNAL,
					   "snapshot %lld has sequence number %lld, not above %lld",
					   id, (long long) number, (long long) last);
		splice_set_int(metadata, "last-sequence-number", number > last ? number : last);
	}
	if (json_find_int64(snapshot, "first-row-id", &number))
	{
		int64_t		next = splice_get_int(metadata, "next-row-id", 0);

		if (number < next)
			lake_throw(LAKE_ERROR_INTERNAL,
					   "snapshot %lld has first-row-id %lld, below %lld",
					   id, (long long) number, (long long) next);
		splice_set_int(metadata, "next-row-id",
					   number + json_get_int64(snapshot, "added-rows"));
	}
	lake_array_append(&editor->added, snapshot);
}

/*
 * Records where main ends up.  Readers never saw its intermediate positions, so
 * the log gets one entry, or none if main has returned to where it started.
 */
static void
finish_main(SnapshotEditor *editor)
{
	LakeJson  **added = editor->added.items;
	int64_t		id = editor->main->ref->snapshot_id;
	int64_t		since_ms = editor->main->timestamp_ms;
	LakeJson   *entry;

	splice_set_int(editor->metadata, "current-snapshot-id", id);
	if (editor->main_moved && id == editor->base_main_id)
		return;
	for (size_t i = 0; i < editor->added.count; i++)
	{
		if (json_get_int64(added[i], "snapshot-id") == id)
			since_ms = json_get_int64(added[i], "timestamp-ms");
	}
	if (since_ms < editor->main->number)
		since_ms = editor->main->number;
	entry = json_new_object(editor->arena);
	json_add_int(entry, "timestamp-ms", since_ms);
	json_add_int(entry, "snapshot-id", id);
	splice_append(editor->metadata, "snapshot-log", &entry, 1);
}

/* ---- removing snapshots ---- */

/* Returns false unless text is an object with a valid "snapshot-id". */
static bool
find_snapshot_id(LakeBytes text, int64_t *id)
{
	LakeBytes	member;

	lake_check_interrupts();
	return text.len > 0 && text.data[0] == '{' &&
		json_scan_member(text, "snapshot-id", &member) &&
		snapshot_parse_id(member, id);
}

/*
 * Deletes the elements of an array that belong to removed snapshots.  The ids of
 * the others are appended to kept_ids, unless that is NULL.
 */
static void
remove_elements(SnapshotEditor *editor, const char *name, LakeBuffer *kept_ids)
{
	size_t		count;
	size_t		kept = 0;
	LakeBytes  *elements = splice_get_elements(editor->metadata, name, &count);

	for (size_t i = 0; i < count; i++)
	{
		int64_t		id;

		if (find_snapshot_id(elements[i], &id))
		{
			if (snapshot_ids_contain(&editor->removed, id))
				continue;
			if (kept_ids != NULL)
				buffer_append(kept_ids, &id, sizeof id);
		}
		elements[kept++] = elements[i];
	}
	if (kept < count)
		splice_set_elements(editor->metadata, name, elements, kept);
}

/*
 * Deletes the log up to the last entry whose snapshot no longer exists.  With a
 * gap, time travel would return a snapshot that was not current at that time.
 */
static void
truncate_log(SplicedObject *metadata, const LakeBuffer *kept_ids)
{
	size_t		count;
	LakeBytes  *log = splice_get_elements(metadata, "snapshot-log", &count);

	for (size_t i = count; i > 0; i--)
	{
		int64_t		id;

		if (find_snapshot_id(log[i - 1], &id) && !snapshot_ids_contain(kept_ids, id))
		{
			splice_set_elements(metadata, "snapshot-log", log + i, count - i);
			return;
		}
	}
}

/* Parent ids are left dangling; readers treat that as the end of the history. */
static void
remove_snapshots(SnapshotEditor *editor)
{
	LakeBuffer	kept_ids;

	buffer_init(&kept_ids, editor->arena);
	snapshot_ids_sort(&editor->removed);
	remove_elements(editor, "snapshots", &kept_ids);
	remove_elements(editor, "statistics", NULL);
	remove_elements(editor, "partition-statistics", NULL);
	snapshot_ids_sort(&kept_ids);
	truncate_log(editor->metadata, &kept_ids);
	for (SplicedMember *ref = open_refs(editor)->first; ref != NULL; ref = ref->next)
	{
		int64_t		id;

		if (find_snapshot_id(ref->value, &id) && snapshot_ids_contain(&editor->removed, id))
			ref->value.len = 0;
	}
}

/* Some readers take the last element for the newest snapshot, so this one comes first. */
static void
reinstate_snapshot(SnapshotEditor *editor, const char *json)
{
	int64_t    *removed = (void *) editor->removed.data;
	int64_t		id;
	size_t		count;
	const LakeBytes *old;
	LakeBytes  *new;

	/* The same transaction may have removed it. */
	snapshot_scan(text_as_bytes(json), &id, NULL);
	for (size_t i = 0; i < editor->removed.len / sizeof id; i++)
	{
		if (removed[i] != id)
			continue;
		removed[i] = -1;
		return;
	}
	old = splice_get_elements(editor->metadata, "snapshots", &count);
	new = lake_alloc_array(editor->arena, count + 1, sizeof *new);
	new[0] = text_as_bytes(json);
	for (size_t i = 0; i < count; i++)
		new[i + 1] = old[i];
	splice_set_elements(editor->metadata, "snapshots", new, count + 1);
}

void
metadata_update_snapshots(SplicedObject *metadata, const TableUpdate *updates,
						  size_t count)
{
	SnapshotEditor editor = {.arena = metadata->arena, .metadata = metadata};
	LakeBytes	current = splice_get(metadata, "current-snapshot-id");

	lake_array_init(&editor.added, editor.arena);
	buffer_init(&editor.removed, editor.arena);
	if (current.len == 0 || !snapshot_parse_id(current, &editor.base_main_id))
		editor.base_main_id = -1;
	for (size_t i = 0; i < count; i++)
	{
		const TableUpdate *update = &updates[i];

		if (update->action == UPDATE_ADD_SNAPSHOT)
			add_snapshot(&editor, update->json);
		else if (update->action == UPDATE_REMOVE_SNAPSHOTS)
			buffer_append(&editor.removed, update->ids,
						  (size_t) update->count * sizeof *update->ids);
		else if (update->action == UPDATE_REINSTATE_SNAPSHOT)
			reinstate_snapshot(&editor, update->text);
		else if (update->action == UPDATE_SET_SNAPSHOT_REF)
			set_ref(&editor, update);
		else if (update->action == UPDATE_REMOVE_SNAPSHOT_REF)
			remove_ref(&editor, update->text);
	}
	if (editor.added.count > 0)
		splice_append(metadata, "snapshots", editor.added.items,
					  editor.added.count);
	if (editor.main != NULL)
		finish_main(&editor);
	if (editor.removed.len > 0)
		remove_snapshots(&editor);
	if (editor.refs != NULL)
		splice_set_text(metadata, "refs", splice_text(editor.arena, editor.refs));
}

/*
 * Deriving an earlier version of table metadata from a later one.
 *
 * Most commits append snapshots, all with one timestamp (update_stamp.c), and advance branches
 * to them.  We undo every commit as if it were of that kind; the fingerprint tells whether it
 * was.  The last sequence number and the next row id stay ahead, as after a rollback.
 */
#include <string.h>

#include "base/hash.h"
#include "base/text.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/update/metadata_rewind.h"
#include "iceberg/update/metadata_snapshots.h"

typedef struct Rewind
{
	size_t		snapshot_count; /* that remain */
	int64_t		updated_ms;
	int64_t		excess;			/* commits for which no snapshot was left */
	SnapshotRef *refs;			/* at -1 if they had no snapshot yet */
	size_t		ref_count;
} Rewind;

static Rewind
undo_commits(LakeArena *arena, const LakeTable *table, int64_t commits)
{
	const IcebergTable *iceberg = iceberg_table(table);
	Rewind		state = {.updated_ms = iceberg->last_updated_ms, .excess = commits};
	const SnapshotRef *refs = iceberg_refs(arena, table, &state.ref_count);
	size_t		count = iceberg->snapshot_count;

	state.refs = lake_alloc_array(arena, state.ref_count, sizeof *refs);
	for (size_t i = 0; i < state.ref_count; i++)
		state.refs[i] = refs[i];
	for (; commits > 0 && count > 0; count--)
	{
		const LakeSnapshot *last = iceberg_find_snapshot(arena, table,
														 iceberg->snapshot_texts[count - 1].id);
		int64_t		before_ms = last->timestamp_ms > 0 ? last->timestamp_ms - 1 : 0;

		if (count == iceberg->snapshot_count || before_ms != state.updated_ms)
		{
			if (state.excess == 0)
				break;
			state.excess--;
			state.updated_ms = before_ms;
		}
		for (size_t i = 0; i < state.ref_count; i++)
		{
			if (state.refs[i].snapshot_id == last->id)
				state.refs[i].snapshot_id = last->parent_id;
		}
	}
	state.snapshot_count = count;
	return state;
}

static uint64_t
hash_string(const char *text, uint64_t seed)
{
	return text == NULL ? seed : hash_xxh64(text, strlen(text), seed);
}

/* Backups contain fingerprints, so a change here would keep them from being repaired. */
uint32_t
metadata_fingerprint(LakeArena *arena, const LakeTable *table, int64_t commits)
{
	static const char *const members[] = {
		"format-version", "table-uuid", "location", "current-schema-id", "schemas",
		"default-spec-id", "partition-specs", "default-sort-order-id", "sort-orders"
	};
	const IcebergTable *iceberg = iceberg_table(table);
	Rewind		state = undo_commits(arena, table, commits);
	uint64_t	hash = (uint64_t) state.excess;

	/*
	 * A history that was abandoned by a restore may have expired other
	 * snapshots.
	 */
	for (size_t i = 0; i < state.snapshot_count; i++)
		hash = hash_xxh64(&iceberg->snapshot_texts[i].id, sizeof(int64_t), hash);
	for (size_t i = 0; i < sizeof members / sizeof *members; i++)
	{
		LakeBytes	text = splice_peek(iceberg->members, members[i]);

		if (text.len > 0)
			hash = hash_xxh64(text.data, text.len, hash);
	}
	for (const SnapshotRef *ref = state.refs; ref < state.refs + state.ref_count; ref++)
	{
		const int64_t fields[] = {
			ref->snapshot_id, ref->is_tag, ref->max_ref_age_ms, ref->max_snapshot_age_ms,
			ref->min_snapshots_to_keep
		};

		if (ref->snapshot_id != -1)
			hash = hash_xxh64(fields, sizeof fields, hash_string(ref->name, hash));
	}

	/* Other engines reorder the properties. */
	for (int i = 0; i < iceberg->property_count; i++)
		hash += hash_string(iceberg->properties[i].value,
							hash_string(iceberg->properties[i].key, 0));
	return (uint32_t) hash;
}

LakeBytes
metadata_rewind(LakeArena *arena, const LakeTable *table, int64_t commits)
{
	const IcebergTable *iceberg = iceberg_table(table);
	Rewind		state = undo_commits(arena, table, commits);
	SplicedObject *metadata = splice_copy(arena, iceberg->members);
	TableUpdate *updates = lake_alloc_array(arena, state.ref_count + 1, sizeof *updates);
	size_t		count = 0;
	size_t		length;
	LakeBytes  *log_texts = splice_get_elements(metadata, "snapshot-log", &length);
	const SnapshotLogEntry *log = iceberg_snapshot_log(arena, table, &length);
	LakeBuffer	undone;

	buffer_init(&undone, arena);
	for (size_t i = state.snapshot_count; i < iceberg->snapshot_count; i++)
		buffer_append(&undone, &iceberg->snapshot_texts[i].id, sizeof(int64_t));
	snapshot_ids_sort(&undone);
	for (const SnapshotRef *ref = state.refs; ref < state.refs + state.ref_count; ref++)
		updates[count++] = ref->snapshot_id == -1 ?
			(TableUpdate) {.action = UPDATE_REMOVE_SNAPSHOT_REF, .text = ref->name} :
			(TableUpdate) {.action = UPDATE_SET_SNAPSHOT_REF, .ref = ref};
	updates[count].action = UPDATE_REMOVE_SNAPSHOTS;
	updates[count].count = (int) (undone.len / sizeof(int64_t));
	updates[count++].ids = (const int64_t *) undone.data;
	metadata_update_snapshots(metadata, updates, count);

	/* That has cut off the start of the log, as for an expiration. */
	while (length > 0 && snapshot_ids_contain(&undone, log[length - 1].snapshot_id))
		length--;
	splice_set_elements(metadata, "snapshot-log", log_texts, length);
	splice_set_text(metadata, "metadata-log", text_as_bytes("[]"));
	splice_set_int(metadata, "last-updated-ms", state.updated_ms);
	return splice_text(arena, metadata);
}

/*
 * Resolution of snapshot IDs, timestamps, branches and tags to table
 * versions.
 *
 * A timestamp selects the snapshot that was current on the main branch at
 * that time, according to the snapshot log.  That can be a snapshot that was
 * later rolled back, but never one that was only staged or on another branch.
 * Clock skew between writers can leave the log's timestamps out of order.
 * A time in a gap of the log selects nothing; see log_gap.c.  A time inside
 * another engine's commit selects the version before that commit.
 *
 * See Iceberg spec, "Snapshot References" and "Point in Time Reads".
 */
#include <stdckdint.h>
#include <string.h>

#include "base/bytes.h"
#include "base/name_match.h"
#include "base/text.h"
#include "iceberg/metadata/empty_period.h"
#include "iceberg/metadata/resolve.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/snapshot_bond.h"
#include "iceberg/metadata/table_history.h"
#include "table/lineage/commit_bounds.h"
#include "table/lineage/lineage.h"
#include "table/segment.h"
#include "types/type.h"
#include "types/value.h"

/*
 * The hint for an unknown ref lists all refs if there are at most this many.
 */
#define REFS_SHOWN	5

/* Maximum edit distance for suggesting a similar ref name. */
#define REF_MAX_EDITS	3

static const LakeType time_type = {.kind = LAKE_TIMESTAMPTZ};

/*
 * Formats a Unix time for a message, as a plain number if it would overflow.
 */
static const char *
time_text(LakeArena *arena, int64_t milliseconds)
{
	LakeValue	value = {.is_null = false};

	if (ckd_mul(&value.i, milliseconds, 1000))
		return lake_printf(arena, "%lld ms", (long long) milliseconds);
	return lake_value_text(arena, &time_type, &value);
}

static const LakeSchema *
find_schema(const LakeTable *table, int32_t id)
{
	lake_check_interrupts();
	for (int i = 0; i < table->schema_count; i++)
	{
		if (table->schemas[i]->id == id)
			return table->schemas[i];
	}
	return NULL;
}

/*
 * Pair a snapshot with the schema it was written with, if that is recorded.
 */
static LakeVersion
fixed_version(const LakeTable *table, const LakeSnapshot *snapshot)
{
	LakeVersion version = {snapshot, table->schema, false};

	if (snapshot->schema_id == -1)
		return version;
	version.schema = find_schema(table, snapshot->schema_id);
	if (version.schema == NULL)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "snapshot %lld has schema id %d, which does not exist", (long long) snapshot->id,
				   snapshot->schema_id);
	return version;
}

/* ---- snapshot ids ---- */

static uint64_t
distance(int64_t a, int64_t b)
{
	return a > b ? (uint64_t) a - (uint64_t) b : (uint64_t) b - (uint64_t) a;
}

static const char *
snapshot_text(LakeArena *arena, int64_t id, int64_t timestamp_ms)
{
	return lake_printf(arena, "%lld (%s)", (long long) id,
					   time_text(arena, timestamp_ms));
}

/* Does the metadata have every snapshot ever made?  Each has taken one sequence number. */
static bool
has_all_snapshots(const LakeTable *table)
{
	const IcebergTable *iceberg = iceberg_table(table);

	return table->format_version > 1 &&
		iceberg->last_sequence_number == (int64_t) iceberg->snapshot_count;
}

/* Does a remaining snapshot, a segment or the snapshot log show that a snapshot once existed? */
static bool
has_existed(LakeArena *arena, const LakeTable *table, SegmentList segments, int64_t id)
{
	const SnapshotIndex *index = iceberg_index_snapshots(arena, table);
	size_t		count;
	const SnapshotLogEntry *log = iceberg_snapshot_log(arena, table, &count);
	bool		found = false;

	for (size_t i = 0; i < index->count; i++)
		found |= index->snapshots[i].has_parent && index->snapshots[i].parent_id == id;
	for (size_t i = 0; i < segments.count; i++)
		found |= segments.items[i].count > 0 && segments.items[i].last.has_parent &&
			segments.items[i].last.parent_id == id;
	for (size_t i = 0; i < count; i++)
		found |= log[i].snapshot_id == id;
	return found;
}

/* Returns the first entry after a time whose snapshot is in the metadata or segment, or NULL. */
static const SnapshotLogEntry *
next_usable_entry(LakeArena *arena, const LakeTable *file, int64_t time_ms)
{
	size_t		count;
	const SnapshotLogEntry *log = iceberg_snapshot_log(arena, file, &count);
	const SnapshotLogEntry *timeline = timeline_from_log(arena, log, &count);

	for (size_t i = 0; i < count; i++)
	{
		if (timeline[i].timestamp_ms > time_ms &&
			snapshot_find_text(file, timeline[i].snapshot_id).len > 0)
			return &timeline[i];
	}
	return NULL;
}

/* Returns a sentence that says where the history begins. */
static const char *
describe_start(LakeArena *arena, const LakeTable *table, SegmentList segments)
{
	const HistorySegment *segment = segments_find_time(segments, INT64_MIN);
	const SnapshotLogEntry *entry = next_usable_entry(arena, table, INT64_MIN);

	if (segments.has_lost_pages)
		return "The index of the older history is missing or damaged; see lake.table_health.";
	if (segment == NULL && entry == NULL)
		return "The table's history is empty.";
	return lake_printf(arena, "The oldest usable time is %s.",
					   time_text(arena, segment != NULL ? segment->log_from_ms :
								 entry->timestamp_ms));
}

/* Returns a hint with the numerically nearest ID, in case of a typo. */
static const char *
suggest_snapshot(LakeArena *arena, const LakeTable *table, int64_t id)
{
	const SnapshotIndex *index = iceberg_index_snapshots(arena, table);
	const SnapshotInfo *nearest = index->snapshots;
	const char *text;

	if (index->count == 0)
		return "The table has no snapshots.";
	for (size_t i = 1; i < index->count; i++)
	{
		if (distance(index->snapshots[i].id, id) < distance(nearest->id, id))
			nearest = &index->snapshots[i];
	}
	text = snapshot_text(arena, nearest->id, nearest->timestamp_ms);
	if (index->count == 1)
		return lake_printf(arena, "The table's only snapshot is %s.", text);
	return lake_printf(arena, "The nearest of its %zu snapshots is %s; lake.snapshots lists them.",
					   index->count, text);
}

/* IDs are random, so in a table that has lost snapshots, most could be either. */
[[noreturn]] static void
throw_no_snapshot(LakeArena *arena, const LakeTable *table, SegmentList segments, int64_t id)
{
	if (has_existed(arena, table, segments, id))
		lake_throw_hint(LAKE_ERROR_UNDEFINED, describe_start(arena, table, segments),
						"snapshot %lld has expired", (long long) id);
	if (has_all_snapshots(table) || iceberg_table(table)->snapshot_count == 0)
		lake_throw_hint(LAKE_ERROR_UNDEFINED, suggest_snapshot(arena, table, id),
						"snapshot %lld does not exist", (long long) id);
	lake_throw_hint(LAKE_ERROR_UNDEFINED,
					lake_printf(arena, "%s %s", describe_start(arena, table, segments),
								segments.count > 0 ? "lake.snapshots lists the snapshots." :
								suggest_snapshot(arena, table, id)),
					"snapshot %lld does not exist, or has expired", (long long) id);
}

void
resolve_throw_no_snapshot(LakeArena *arena, const LakeTable *table, int64_t id)
{
	throw_no_snapshot(arena, table, (SegmentList) {0}, id);
}

static const LakeSnapshot *
find_snapshot(LakeArena *arena, const LakeTable *table, ObjectStore *store, int64_t id)
{
	return store == NULL ? iceberg_find_snapshot(arena, table, id) :
		table_find_snapshot(arena, table, store, id);
}

static LakeVersion
resolve_snapshot(LakeArena *arena, const LakeTable *table, ObjectStore *store, int64_t id)
{
	const LakeSnapshot *snapshot = find_snapshot(arena, table, store, id);

	if (snapshot == NULL)
		throw_no_snapshot(arena, table, table_segments(arena, table, store, INT64_MIN), id);
	return fixed_version(table, snapshot);
}

/* ---- timestamps ---- */

/* Is a time before the first snapshot of a history that is known to begin there? */
static bool
precedes_history(LakeArena *arena, const LakeTable *file, int64_t first_id, int64_t time_ms)
{
	size_t		length;
	const SnapshotInfo *const *lineage =
	snapshot_index_lineage(arena, iceberg_index_snapshots(arena, file), first_id, &length);
	const SnapshotInfo *root =
		snapshot_info_read(arena, snapshot_find_text(file, lineage[length - 1]->id));

	return snapshot_starts_empty(root) && time_ms < root->timestamp_ms;
}

/* Returns a hint for a time without a version.  file is the result of find_log(). */
static const char *
suggest_time(LakeArena *arena, const LakeTable *table, ObjectStore *store, const LakeTable *file,
			 int64_t time_ms)
{
	SegmentList segments = table_segments(arena, table, store, INT64_MIN);
	const HistorySegment *segment = segments_find_time(segments, INT64_MIN);
	const SnapshotLogEntry *next = next_usable_entry(arena, file, time_ms);
	const SnapshotLogEntry *first = next_usable_entry(arena, file, INT64_MIN);
	const LakeSnapshot *current = table->current_snapshot;

	/* Another engine's expiration can leave a gap. */
	if (next != NULL && (next->timestamp_ms != first->timestamp_ms ||
						 (segment != NULL && segment->log_from_ms <= time_ms)))
		return lake_printf(arena, "The next usable time is %s.",
						   time_text(arena, next->timestamp_ms));
	if (segment == NULL && first == NULL && current != NULL)
		return lake_printf(arena, "The table has no recorded history. Its current snapshot is %s.",
						   snapshot_text(arena, current->id, current->timestamp_ms));
	return describe_start(arena, table, segments);
}

/*
 * Reports a time that precedes the snapshot log.  Once that has been cut, nothing shows when the
 * table was created.
 */
[[noreturn]] static void
throw_no_time(LakeArena *arena, const LakeTable *table, ObjectStore *store, const LakeTable *file,
			  int64_t time_ms)
{
	const SnapshotLogEntry *first = next_usable_entry(arena, file, INT64_MIN);
	const char *hint = suggest_time(arena, table, store, file, time_ms);

	if (first == NULL || has_all_snapshots(table) ||
		precedes_history(arena, file, first->snapshot_id, time_ms))
		lake_throw_hint(LAKE_ERROR_UNDEFINED, hint, "the table had no snapshot at %s",
						time_text(arena, time_ms));
	lake_throw_hint(LAKE_ERROR_UNDEFINED, hint, "the table's history as of %s has expired",
					time_text(arena, time_ms));
}

/* Returns the segment or the metadata whose log covers a time, or else begins next. */
static const LakeTable *
find_log(LakeArena *arena, const LakeTable *table, ObjectStore *store, int64_t time_ms)
{
	const HistorySegment *segment =
		segments_find_time(table_segments(arena, table, store, time_ms), time_ms);

	return segment == NULL ? table : segment_open(arena, table, store, segment);
}

/*
 * Returns the entry that follows one of a file's log, or NULL if there is none, or if it has
 * expired.  The last entry of a segment is followed by the first of the next file.
 */
static const SnapshotLogEntry *
find_next_entry(LakeArena *arena, const LakeTable *table, ObjectStore *store,
				const SnapshotLogEntry *log, size_t count, const SnapshotLogEntry *entry)
{
	const HistorySegment *segment;

	for (size_t i = count - 1; i > 0 && log[i].timestamp_ms != entry->timestamp_ms; i--)
	{
		if (log[i - 1].timestamp_ms == entry->timestamp_ms)
			return &log[i];
	}
	segment = segments_find_time(table_segments(arena, table, store, entry->timestamp_ms),
								 entry->timestamp_ms);
	if (segment == NULL)
		return NULL;
	log = iceberg_snapshot_log(arena, find_log(arena, table, store, segment->log_until_ms), &count);
	return count > 0 && log[0].timestamp_ms == segment->log_until_ms ? &log[0] : NULL;
}

/* Returns the version that the log has for a time, and sets *since_ms to the time of its entry. */
static LakeVersion
resolve_in_log(LakeArena *arena, const LakeTable *table, ObjectStore *store, int64_t time_ms,
			   int64_t *since_ms)
{
	const LakeTable *file = find_log(arena, table, store, time_ms);
	size_t		count;
	const SnapshotLogEntry *log = iceberg_snapshot_log(arena, file, &count);
	size_t		length = count;
	const SnapshotLogEntry *timeline = timeline_from_log(arena, log, &length);
	const SnapshotLogEntry *found = timeline_entry_at(timeline, length, time_ms);
	const SnapshotLogEntry *next;
	const LakeSnapshot *snapshot;

	if (found == NULL && empty_period_contains(arena, table, store, time_ms))
		return (LakeVersion) {NULL, table->schema, false};
	if (found == NULL)
		throw_no_time(arena, table, store, file, time_ms);
	snapshot = find_snapshot(arena, table, store, found->snapshot_id);

	/* Most writers remove such an entry from the log. */
	if (snapshot == NULL)
		lake_throw_hint(LAKE_ERROR_UNDEFINED, suggest_time(arena, table, store, file, time_ms),
						"snapshot %lld, which was current at %s, has expired",
						(long long) found->snapshot_id, time_text(arena, time_ms));

	/*
	 * An entry is reliable at its own time, which hints can therefore
	 * suggest.
	 */
	next = time_ms == found->timestamp_ms ? NULL :
		find_next_entry(arena, table, store, log, count, found);
	if (next != NULL && table_log_has_gap(arena, table, store, found, next))
		lake_throw_hint(LAKE_ERROR_UNDEFINED,
						lake_printf(arena, "The next usable time is %s.",
									time_text(arena, next->timestamp_ms)),
						"the table's history as of %s has expired", time_text(arena, time_ms));
	*since_ms = found->timestamp_ms;
	return fixed_version(table, snapshot);
}

/*
 * Might a snapshot have entered the log in the middle of a commit?  Only PyIceberg logs those.  If
 * main was moved to the snapshot later, it has really had that version.
 */
static bool
may_be_incomplete(const LakeSnapshot *snapshot, int64_t since_ms)
{
	SnapshotInfo info = {
		.id = snapshot->id,
		.manifest_list = ((const IcebergSnapshot *) snapshot)->manifest_list
	};

	return snapshot->timestamp_ms == since_ms && snapshot_pyiceberg_uuid(&info) != NULL;
}

static LakeVersion
resolve_time(LakeArena *arena, const LakeTable *table, ObjectStore *store, int64_t time_us)
{
	/* Round down, including for times before 1970. */
	int64_t		time_ms = time_us / 1000 - (time_us % 1000 < 0);
	int64_t		since_ms = 0;
	LakeVersion version = resolve_in_log(arena, table, store, time_ms, &since_ms);
	CommitFinder finder;
	CommitBounds bounds;

	if (version.snapshot == NULL || !may_be_incomplete(version.snapshot, since_ms))
		return version;
	finder = commit_finder(lake_arena_create(arena, "lake commits"), table, store);
	if (commit_spans_time(&finder, version.snapshot->id, time_ms, &bounds) &&
		bounds.first->timestamp_ms > INT64_MIN)
		version = resolve_in_log(arena, table, store, bounds.first->timestamp_ms - 1, &since_ms);
	lake_arena_destroy(finder.arena);
	return version;
}

/* ---- refs ---- */

/* Returns the ref name most similar to name, or NULL if none is close. */
static const char *
similar_ref(const SnapshotRef *refs, size_t count, const char *name)
{
	NearestName nearest = {.wanted = name, .max_edits = REF_MAX_EDITS};

	for (size_t i = 0; i < count; i++)
		nearest_name_consider(&nearest, refs[i].name);
	return nearest.best;
}

static const char *
list_refs(LakeArena *arena, const SnapshotRef *refs, size_t count)
{
	LakeBuffer	text;

	buffer_init(&text, arena);
	buffer_append_text(&text, "The table has ");
	for (size_t i = 0; i < count; i++)
		buffer_printf(&text, "%s\"%s\"", i == 0 ? "" : ", ", refs[i].name);
	buffer_append(&text, ".", sizeof ".");
	return (const char *) text.data;
}

[[noreturn]] static void
throw_no_ref(LakeArena *arena, const LakeTable *table, const SnapshotRef *refs,
			 size_t count, const char *name)
{
	LakeBytes	digits = text_as_bytes(name);
	const char *similar = similar_ref(refs, count, name);
	const char *hint;
	int64_t		id;

	if (count == 0)
		hint = "The table has no branches or tags.";
	else if (snapshot_parse_id(digits, &id) &&
			 iceberg_find_snapshot(arena, table, id) != NULL)
		hint = "This is a snapshot ID, not the name of a branch or tag.";
	else if (count <= REFS_SHOWN)
		hint = list_refs(arena, refs, count);
	else if (similar != NULL)
		hint = lake_printf(arena, "Perhaps you meant \"%s\"; lake.refs lists "
						   "all %zu.", similar, count);
	else
		hint = lake_printf(arena, "Use lake.refs to list the table's %zu branches and tags.",
						   count);
	lake_throw_hint(LAKE_ERROR_UNDEFINED, hint,
					"branch or tag \"%s\" does not exist", name);
}

static LakeVersion
resolve_ref(LakeArena *arena, const LakeTable *table, const char *name)
{
	LakeVersion version = {NULL, table->schema, true};
	size_t		count;
	const SnapshotRef *refs = iceberg_refs(arena, table, &count);

	for (size_t i = 0; i < count; i++)
	{
		if (strcmp(refs[i].name, name) != 0)
			continue;
		if (refs[i].is_tag)
			return resolve_snapshot(arena, table, NULL, refs[i].snapshot_id);
		/* A branch is always read with the table's current schema. */
		version.snapshot = iceberg_find_snapshot(arena, table,
												 refs[i].snapshot_id);
		if (version.snapshot == NULL)
			resolve_throw_no_snapshot(arena, table, refs[i].snapshot_id);
		return version;
	}
	/* The main branch exists implicitly in a table without snapshots. */
	if (strcmp(name, "main") != 0)
		throw_no_ref(arena, table, refs, count, name);
	return version;
}

LakeVersion
iceberg_resolve(LakeArena *arena, const LakeTable *table, ObjectStore *store,
				const LakeSelector *selector)
{
	LakeVersion version = {table->current_snapshot, table->schema, true};

	switch (selector->kind)
	{
		case LAKE_SELECT_SNAPSHOT:
			return resolve_snapshot(arena, table, store, selector->snapshot_id);
		case LAKE_SELECT_TIME:
			return resolve_time(arena, table, store, selector->time_us);
		case LAKE_SELECT_REF:
			return resolve_ref(arena, table, selector->ref);
		case LAKE_SELECT_CURRENT:
			break;
	}
	return version;
}

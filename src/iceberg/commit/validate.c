/*
 * Conflicts: what others have committed since the changes' base that the
 * statements behind them should have seen.
 *
 * Two kinds of evidence.  Data files that came or went are looked for in the
 * manifests of each snapshot in between, since a compaction may have replaced
 * them by now; its own files are no news and are passed over.  Deletes
 * (conflict_deletes.c) are looked for among those of the head, whose sequence
 * numbers say that they are new.
 *
 * Rows are not read to find out whether a file has some that matter: a false
 * conflict costs a retry, a missed one an update.
 *
 * Reference, 6.2-6.4 and 6.8; decisions, 6.1.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/bytes_map.h"
#include "base/json_scan.h"
#include "compute/transform.h"
#include "iceberg/commit/commit_state.h"
#include "iceberg/commit/conflict_filter.h"
#include "iceberg/commit/validate.h"
#include "iceberg/commit/validate_deletes.h"
#include "iceberg/manifest/manifest_entries.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/manifest/manifest_reader.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/table_history.h"
#include "iceberg/scan/scan_plan.h"
#include "table/changes.h"
#include "table/format.h"
#include "types/type.h"

#include <stdlib.h>

/* ---- the snapshots in between ---- */

static bool
has_operation(const LakeSnapshot *snapshot, const char *operation)
{
	return snapshot->operation != NULL &&
		strcmp(snapshot->operation, operation) == 0;
}

/* parses those snapshots whose place in the index is marked, in a single walk */
static void
parse_snapshots(ConflictCheck *check, const SnapshotIndex *index,
				const int *places)
{
	JsonScan	scan;
	LakeBytes	text;

	json_scan_begin(&scan, iceberg_table(check->head)->snapshots);
	while (json_scan_next(&scan, &text))
	{
		const SnapshotInfo *info;
		int64_t		id;
		int			place;

		lake_check_interrupts();
		snapshot_scan(text, &id, NULL);
		info = snapshot_index_find(index, id);
		place = places[info - index->snapshots];
		if (place > 0)
			check->snapshots[check->snapshot_count - place] =
				&snapshot_parse(check->scratch, text, id)->snapshot;
	}
}

/*
 * Collects the branch's head and its ancestors as far as the base, but for the
 * transaction's own.  False: the history between the two is not known, or there
 * is none.
 */
static bool
collect_snapshots(ConflictCheck *check)
{
	const SnapshotIndex *index =
		iceberg_index_snapshots(check->scratch, check->head);
	int64_t		id = check->commit->parent->id;

	/* counted from the head, which is 1; own ones are -1 */
	int		   *places = lake_alloc_array(check->scratch, index->count,
										  sizeof *places);

	while (id != check->base.snapshot_id)
	{
		const SnapshotInfo *info = id == -1 ? NULL :
			snapshot_index_find(index, id);

		/* a place that is taken is a circle of parents */
		if (info == NULL || places[info - index->snapshots] != 0)
			return false;
		places[info - index->snapshots] =
			commit_is_own(check->commit, id) ? -1 : ++check->snapshot_count;
		id = info->has_parent ? info->parent_id : -1;
	}
	check->snapshots = lake_alloc_array(check->scratch,
										(size_t) check->snapshot_count,
										sizeof *check->snapshots);
	parse_snapshots(check, index, places);
	return true;
}

static const Conflict *
check_history(const ConflictCheck *check)
{
	long long	base = (long long) check->base.snapshot_id;
	const char *branch = check->commit->options->branch;

	if (check->commit->parent == NULL)
		return conflict_make(check->arena, CONFLICT_HISTORY,
							 "The table has no snapshot any more; this "
							 "transaction has read snapshot %lld.",
							 base);
	if (base == -1)
		return conflict_make(check->arena, CONFLICT_HISTORY,
							 "This transaction has read the table when it "
							 "was empty, and the snapshots since then are "
							 "not all known.");
	return conflict_make(check->arena, CONFLICT_HISTORY,
						 "Snapshot %lld, which this transaction has "
						 "read, is not known as an ancestor of %s %lld.",
						 base, branch == NULL ? "the table's current snapshot" :
						 lake_printf(check->scratch, "branch \"%s\", which is "
									 "at snapshot", branch),
						 (long long) check->commit->parent->id);
}

static bool
is_serializable(const ChangeRead *read)
{
	return read->isolation == CHANGE_SERIALIZABLE;
}

/* ---- data files that came ---- */

static const Conflict *
find_added_in(const ConflictCheck *check, const ManifestFile *manifest,
			  const LakeSnapshot *snapshot, const BytesMap *referenced)
{
	LakeArena  *arena = lake_arena_create(check->scratch, "added data files");
	const BoundsColumn *columns = (const void *) check->columns.data;
	ManifestReader *reader =
		manifest_reader_open(arena, arena, check->head, check->store, manifest,
						 columns,
						 (int) (check->columns.len / sizeof *columns));
	const Conflict *conflict = NULL;
	ManifestEntry entry;

	while (conflict == NULL && manifest_reader_next(reader, &entry))
	{
		const ChangeRead *read;

		lake_check_interrupts();
		/* others were there before and are carried over; -1: who knows */
		if (entry.content != CONTENT_DATA ||
			(entry.snapshot_id != snapshot->id && entry.snapshot_id != -1))
			continue;
		/* Our position deletes would also hit the rows of the new entry. */
		if (entry.snapshot_id == snapshot->id &&
			bytes_map_find(referenced, entry.path) != NULL)
		{
			conflict = conflict_make(check->arena, CONFLICT_ADDED_ROWS,
									 "A concurrent commit has added a data file "
									 "again whose rows this transaction changes.");
			break;
		}
		read = conflict_match(check, is_serializable, arena, reader, &entry);
		if (read != NULL)
			conflict = conflict_make(check->arena, CONFLICT_ADDED_ROWS,
									 "Data file \"%.*s\", added by a concurrent "
									 "commit, may have rows %s.",
									 (int) entry.path.len,
									 (const char *) entry.path.data,
									 conflict_filter_text(check, read));
	}
	lake_arena_destroy(arena);
	return conflict;
}

/* ---- data files that went ---- */

static const Conflict *
find_removed_in(const ConflictCheck *check, const ManifestFile *manifest,
				const BytesMap *referenced)
{
	static const LakePartitionSpec no_fields = {.id = -1};
	LakeArena  *arena = lake_arena_create(check->scratch, "removed data files");
	EntryIterator *walk = entry_iterator_open(arena, check->head, check->store,
											  manifest, &no_fields, false);
	const Conflict *conflict = NULL;
	const IcebergEntry *entry;

	while (conflict == NULL && (entry = entry_iterator_next(walk)) != NULL)
	{
		lake_check_interrupts();
		if (entry->status == STATUS_DELETED &&
			entry->content == CONTENT_DATA &&
			bytes_map_find(referenced, entry->path) != NULL)
			conflict = conflict_make(check->arena, CONFLICT_REMOVED_FILE,
									 "Data file \"%.*s\", of which this transaction "
									 "deletes or updates rows, has been removed by "
									 "a concurrent commit.",
									 (int) entry->path.len,
									 (const char *) entry->path.data);
	}
	lake_arena_destroy(arena);
	return conflict;
}

/* ---- one snapshot after the other ---- */

static void
map_referenced(const ConflictCheck *check, BytesMap *referenced)
{
	const ChangeSet *changes = check->changes;

	bytes_map_init(referenced, check->scratch);
	for (int i = 0; i < changes->referenced_count; i++)
	{
		const char *path = changes->referenced[i];
		LakeBytes	key = {(const uint8_t *) path, strlen(path)};

		if (bytes_map_find(referenced, key) == NULL)
			bytes_map_add(referenced, key, referenced);
	}
}

/*
 * An append removes nothing, a replacement adds no rows, a deletion none
 * either; what has another word for itself may do anything.
 */
static const Conflict *
check_snapshot(const ConflictCheck *check, const LakeSnapshot *snapshot,
			   bool is_any_serializable, const BytesMap *referenced)
{
	bool		looks_for_added =
		(is_any_serializable || referenced->count > 0) &&
		!has_operation(snapshot, "replace") &&
		!has_operation(snapshot, "delete");
	bool		looks_for_removed = referenced->count > 0 &&
		!has_operation(snapshot, "append");
	const ManifestFile *manifests;
	const Conflict *conflict = NULL;
	size_t		count;

	if (!looks_for_added && !looks_for_removed)
		return NULL;
	manifests = manifest_list_read(check->scratch, check->store, snapshot,
								   &count);
	for (size_t i = 0; i < count && conflict == NULL; i++)
	{
		const ManifestFile *manifest = &manifests[i];

		lake_check_interrupts();
		if (manifest->has_deletes ||
			(manifest->snapshot_id != snapshot->id &&
			 manifest->snapshot_id != -1))
			continue;
		if (looks_for_added && manifest->added_files != 0)
			conflict = find_added_in(check, manifest, snapshot, referenced);
		if (conflict == NULL && looks_for_removed &&
			manifest->deleted_files != 0)
			conflict = find_removed_in(check, manifest, referenced);
	}
	return conflict;
}

static const Conflict *
check_snapshots(const ConflictCheck *check)
{
	const ChangeSet *changes = check->changes;
	bool		is_any_serializable = false;
	const Conflict *conflict = NULL;
	BytesMap	referenced;

	for (int i = 0; i < changes->read_count; i++)
		is_any_serializable |= is_serializable(&changes->reads[i]);
	map_referenced(check, &referenced);
	for (int i = 0; i < check->snapshot_count && conflict == NULL; i++)
		conflict = check_snapshot(check, check->snapshots[i],
								  is_any_serializable, &referenced);
	return conflict;
}

const Conflict *
conflict_find(const LakeCommit *commit)
{
	const ChangeSet *changes = commit->changes;
	ConflictCheck check = {.commit = commit, .arena = commit->arena,
		.store = commit->options->store, .head = commit->head,
	.changes = changes};
	const Conflict *conflict;

	/* who has read nothing depends on nothing */
	if (changes->read_count == 0 && changes->referenced_count == 0)
		return NULL;
	check.base = commit_seen_base(commit);
	if (check.base.snapshot_id == commit_base(commit, commit->parent).snapshot_id)
		return NULL;
	check.scratch = lake_arena_create(commit->arena, "conflict check");
	buffer_init(&check.columns, check.scratch);
	for (int i = 0; i < changes->read_count; i++)
	{
		if (changes->reads[i].filter != NULL)
			plan_collect_columns(&check.columns, changes->reads[i].filter);
	}
	if (commit->parent == NULL || !collect_snapshots(&check))
		conflict = check_history(&check);
	else
	{
		conflict = check_snapshots(&check);
		if (conflict == NULL && check.head->format_version > 1)
			conflict = conflict_find_deletes(&check);
	}
	lake_arena_destroy(check.scratch);
	return conflict;
}

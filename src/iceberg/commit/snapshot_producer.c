/*
 * Producing the snapshot of a commit.
 *
 * After checking for conflicts, we combine the manifests of the new files
 * with the parent's manifests, filter out removed files, merge small
 * manifests, and write the manifest list.
 *
 * Iceberg spec, "Snapshots" and "Manifest Lists".
 */
#include "base/bytes.h"
#include "compute/transform.h"
#include "iceberg/commit/dv_merge.h"
#include "iceberg/commit/manifest_filter.h"
#include "iceberg/commit/manifest_merge.h"
#include "iceberg/commit/new_manifests.h"
#include "iceberg/commit/picked_manifests.h"
#include "iceberg/commit/snapshot_producer.h"
#include "iceberg/commit/summary.h"
#include "iceberg/commit/validate.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/manifest/manifest_list_writer.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/partition_spec.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/table_directories.h"
#include "iceberg/metadata/table_history.h"
#include "iceberg/update/table_update.h"
#include "io/location.h"
#include "runtime/assertion.h"
#include "table/format.h"
#include "table/history.h"

int64_t
commit_time(const LakeCommit *commit)
{
	int64_t		time = lake_now_ms();
	int64_t		last = iceberg_table(commit->head)->last_updated_ms;

	if (commit->parent != NULL && commit->parent->timestamp_ms > last)
		last = commit->parent->timestamp_ms;
	if (time > last)
		return time;
	return last < INT64_MAX ? last + 1 : last;
}

/* Returns the sequence number for a new snapshot, which is always 0 in format version 1. */
static int64_t
next_sequence_number(const LakeTable *head)
{
	int64_t		last = iceberg_table(head)->last_sequence_number;

	if (head->format_version == 1)
		return 0;
	if (last < 0 || last == INT64_MAX)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "the table's last sequence number is %lld",
				   (long long) last);
	return last + 1;
}

/* ---- checking the new files against the head ---- */

/* Do two partition specs have the same fields and transforms?  Names and types may differ. */
static bool
is_same_spec(const LakePartitionSpec *a, const LakePartitionSpec *b)
{
	if (a->field_count != b->field_count)
		return false;
	for (int i = 0; i < a->field_count; i++)
	{
		const PartitionField *x = &a->fields[i];
		const PartitionField *y = &b->fields[i];

		if (x->field_id != y->field_id || x->source_id != y->source_id ||
			x->transform.kind != y->transform.kind ||
			x->transform.parameter != y->transform.parameter)
			return false;
	}
	return true;
}

/*
 * Checks that the head's format version and partition specs allow a new file.  Returns a conflict
 * if a concurrent change can be the reason why they do not, and throws otherwise.
 */
static const Conflict *
check_file(const LakeCommit *commit, const WrittenFile *file)
{
	const LakePartitionSpec *spec = iceberg_find_spec(commit->head,
													  file->spec->id);

	if (commit->format_version == 1 && file->kind != WRITTEN_DATA)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "Iceberg format version 1 does not support delete files such as \"%s\"",
				   file->path);
	if (commit->format_version == 2 && file->kind == WRITTEN_DELETION_VECTOR)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "Iceberg format version 2 does not support deletion vectors such as \"%s\"",
				   file->path);
	if (commit->format_version > 2 && file->kind == WRITTEN_POSITION_DELETES)
		return conflict_make(commit->arena, CONFLICT_TABLE,
							 "The table has been upgraded to format version "
							 "%d, which does not allow new position delete files such "
							 "as \"%s\".",
							 commit->format_version,
							 file->path);
	if (spec == NULL || !is_same_spec(spec, file->spec))
		return conflict_make(commit->arena, CONFLICT_TABLE,
							 "Partition spec %d, which was used to write file \"%s\", no longer exists in the table.",
							 file->spec->id,
							 file->path);
	return NULL;
}

/*
 * Checks all new files, and the caller's own condition, against the head.  Returns a conflict or
 * NULL.
 */
static const Conflict *
check_files(const LakeCommit *commit)
{
	const ChangeSet *changes = commit->changes;
	const Conflict *conflict = NULL;

	for (int i = 0; i < changes->added_count && conflict == NULL; i++)
		conflict = check_file(commit, changes->added[i]);
	if (conflict == NULL && changes->condition != NULL)
	{
		const char *text = changes->condition->find_conflict(changes->condition, commit->scratch,
															 commit->options->store, commit->head);

		if (text != NULL)
			conflict = conflict_make(commit->arena, CONFLICT_TABLE, "%s", text);
	}
	return conflict;
}

/* ---- the manifest list ---- */

/*
 * Counts the manifests for the summary, and marks our own as used by this attempt, so that they are
 * not discarded.
 */
static ManifestCounts
count_manifests(LakeCommit *commit, const CommitManifest *manifests,
				size_t count)
{
	ManifestCounts counts = {.replaced = commit->rewrite_counts.rewritten};

	for (size_t i = 0; i < count; i++)
	{
		lake_assert(manifests[i].own != NULL ? manifests[i].own->manifest != NULL :
					manifests[i].source != NULL);
		if (manifests[i].own == NULL)
			counts.kept++;
		else
		{
			counts.created++;
			counts.replaced += manifests[i].replaced;
			manifests[i].own->attempt = commit->attempt;
		}
	}
	return counts;
}

/*
 * Fills rows with the snapshot's manifests, data before deletes. Returns a
 * conflict or NULL.
 */
static const Conflict *
collect_manifests(LakeCommit *commit, LakeBuffer *rows)
{
	const LakeSnapshot *parent = commit->parent;
	const ManifestFile *manifests = NULL;
	size_t		count = 0;
	const Conflict *conflict;
	LakeBuffer	contents[2];

	if (parent != NULL)
		manifests = manifest_list_read(commit->scratch,
									   commit->options->store, parent, &count);
	for (int i = 0; i < 2; i++)
	{
		buffer_init(&contents[i], commit->scratch);
		own_manifests_add_files(commit, i == 1, &contents[i]);
		if (i == 0)
			cherrypick_add_manifests(commit, &contents[i]);
		removal_apply(commit, manifests, count, i == 1, &contents[i]);
	}
	conflict = removal_conflict(commit);
	if (conflict != NULL)
		return conflict;
	for (int i = 0; i < 2; i++)
	{
		manifest_merge_apply(commit, &contents[i]);
		buffer_append(rows, contents[i].data, contents[i].len);
	}
	return NULL;
}

/* Writes the manifest list, and returns the next unassigned row id. */
static int64_t
write_list(LakeCommit *commit, const NewSnapshot *snapshot,
		   const CommitManifest *manifests, size_t count)
{
	const CommitOptions *options = commit->options;
	ListedManifest *rows = lake_alloc_array(commit->scratch, count,
											sizeof *rows);
	ManifestListHeader header = {
		.format_version = commit->format_version,
		.snapshot_id = snapshot->id,
		.parent_id = snapshot->parent_id,
		.sequence_number = snapshot->sequence_number,
		.first_row_id = snapshot->first_row_id,
	};

	for (size_t i = 0; i < count; i++)
	{
		if (manifests[i].own != NULL)
			rows[i].added = manifests[i].own->manifest;
		else
			rows[i].old = manifests[i].source;
	}
	return manifest_list_write(commit->scratch, options->store,
							   snapshot->manifest_list, &header, rows, count,
							   commit->codec, commit->level);
}

/* Returns the location for this attempt's manifest list, in the commit's arena. */
static const char *
list_location(LakeCommit *commit)
{
	const char *name = lake_printf(commit->scratch, "snap-%lld-%d-%s.avro",
								   (long long) commit->snapshot_id,
								   commit->attempt,
								   commit->options->file_prefix);

	return location_join(commit->arena,
						 metadata_directory(commit->scratch, commit->head),
						 name);
}

/* Records a new snapshot for later attempts and later commits of the chain. */
static void
remember_snapshot(LakeCommit *commit, const NewSnapshot *snapshot)
{
	CommitBase	base = commit_base(commit, commit->parent);

	base.own_number = snapshot->sequence_number;
	lake_array_append(&commit->bases, base);
	if (!snapshot_ids_contain(commit->chain_ids, snapshot->id))
	{
		buffer_append(commit->chain_ids, &snapshot->id, sizeof snapshot->id);
		snapshot_ids_sort(commit->chain_ids);
	}
}

/* Writes the manifest list and adds the snapshot to the commit's updates. */
static void
write_snapshot(LakeCommit *commit, const LakeBuffer *rows, const char *operation)
{
	const LakeTable *head = commit->head;
	NewSnapshot *snapshot = lake_alloc(commit->scratch, sizeof *snapshot);
	const SnapshotInfo *parent = commit->parent == NULL ? NULL :
		snapshot_info_read(commit->scratch,
					   snapshot_find_text(head, commit->parent->id));
	const CommitManifest *manifests = (const void *) rows->data;
	size_t		count = rows->len / sizeof *manifests;
	ManifestCounts counts = count_manifests(commit, manifests, count);
	int64_t		limit = iceberg_property_int64(head,
											   "write.summary.partition-limit",
											   0, 0);

	/* An attempt builds one snapshot, and has discarded the previous list. */
	lake_assert(commit->manifest_list == NULL);
	lake_assert(commit->format_version == head->format_version);
	snapshot->id = commit->snapshot_id;
	snapshot->parent_id = parent == NULL ? -1 : parent->id;
	snapshot->sequence_number = next_sequence_number(head);
	snapshot->timestamp_ms = commit_time(commit);
	snapshot->operation = operation;
	/* Even if the partitions were empty, a cherry-pick must not just append. */
	if (commit->changes != NULL && commit->changes->intent.replaces_partitions)
		snapshot->operation = "overwrite";
	snapshot->summary = summary_pairs(commit->summary, parent, limit, &counts,
									  commit->pairs, commit->pair_count,
									  &snapshot->summary_count);
	snapshot->schema_id = head->schema->id;
	snapshot->first_row_id = head->next_row_id;
	snapshot->manifest_list = list_location(commit);
	commit->manifest_list = snapshot->manifest_list;
	snapshot->added_rows = write_list(commit, snapshot, manifests, count) -
		snapshot->first_row_id;
	lake_assert((snapshot->sequence_number > 0) == (head->format_version > 1));
	lake_assert(commit->parent == NULL || snapshot->timestamp_ms >= commit->parent->timestamp_ms);
	updates_add_snapshot(commit->updates, head, snapshot);
	remember_snapshot(commit, snapshot);
}

void
commit_snapshot_build_empty(LakeCommit *commit)
{
	LakeBuffer	rows;

	buffer_init(&rows, commit->scratch);
	write_snapshot(commit, &rows, summary_operation(commit->summary));
}

void
commit_snapshot_build_replace(LakeCommit *commit, const LakeBuffer *rows)
{
	write_snapshot(commit, rows, "replace");
}

/* ---- building a snapshot from changes ---- */

/*
 * Adopts a rebased change set. If it differs, the manifests written so far
 * cannot be reused.
 */
static void
set_changes(LakeCommit *commit, const ChangeSet *changes)
{
	if (changes == commit->changes)
		return;
	own_manifests_discard(commit, -1);
	commit->changes = changes;
	commit->removal = removal_create(commit->arena, changes);
	commit->added[0] = NULL;
	commit->added[1] = NULL;
}

/*
 * Lets a compaction adapt its changes to the parent snapshot, and discards the files that it no
 * longer needs.  Those of a copied commit stay, because the original uses them.  Returns a conflict
 * or NULL.
 */
static const Conflict *
rebase_rewrite(LakeCommit *commit)
{
	const ChangeSet *old = commit->changes;
	RewriteBase base = {
		.store = commit->options->store,
		.table = commit->head,
		.snapshot = commit->parent,
		.file_prefix = lake_printf(commit->scratch, "%s-%d", commit->options->file_prefix,
								   commit->attempt)
	};

	set_changes(commit, old->rewrite->rebase(commit->arena, old, &base));
	if (commit->original == NULL)
		dv_discard_unused(base.store->uncommitted, old, commit->changes);
	return check_files(commit);
}

/*
 * Validates the changes against concurrent commits, and merges our deletion vectors with theirs.
 * Returns a conflict or NULL.
 */
static const Conflict *
rebase_rows(LakeCommit *commit)
{
	const Conflict *conflict = check_files(commit);

	/* conflict_find() assumes that our own snapshots are as they were read. */
	if ((commit->changes->removed_count > 0 || commit->changes->referenced_count > 0) &&
		commit->seen_revisions != commit_rewrite_revisions(commit))
		return conflict_make(commit->arena, CONFLICT_DELETED_ROWS,
							 "A concurrent commit has changed files that this transaction compacted before it deleted or updated rows.");
	if (conflict == NULL)
		conflict = conflict_find(commit);
	if (conflict == NULL)
		set_changes(commit, dv_rebase(commit));
	return conflict;
}

const Conflict *
commit_snapshot_build(LakeCommit *commit)
{
	LakeBuffer	rows;
	const Conflict *conflict = commit->changes->rewrite != NULL ?
		rebase_rewrite(commit) : rebase_rows(commit);

	if (conflict != NULL)
		return conflict;
	for (int i = 0; i < commit->changes->added_count; i++)
		summary_add_file(commit->summary, commit->changes->added[i]);
	buffer_init(&rows, commit->scratch);
	conflict = collect_manifests(commit, &rows);
	if (conflict == NULL &&
		(!summary_is_empty(commit->summary) || commit->changes->intent.summary_count > 0))
		write_snapshot(commit, &rows, commit->changes->rewrite != NULL ? "replace" :
					   summary_operation(commit->summary));
	return conflict;
}

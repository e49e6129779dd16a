/*
 * Rewriting a table's manifests without changing its files.
 *
 * Manifests with the same partition spec and content form a group.  Its live
 * entries are sorted by partition and written to manifests of the target size,
 * so that scans can skip most of them.  The entries become EXISTING, and record
 * the snapshot ids, sequence numbers and row ids that they used to inherit.
 *
 * A later attempt reuses a group's result if the head still has all its inputs,
 * and keeps any manifests that were added meanwhile.  Otherwise it rewrites the
 * group as it is in the head.
 *
 * Iceberg spec, "Sequence Number Inheritance" and "First Row ID Inheritance".
 */
#include <string.h>

#include "base/bytes.h"
#include "base/bytes_map.h"
#include "iceberg/commit/manifest_filter.h"
#include "iceberg/commit/manifest_rewrite.h"
#include "iceberg/commit/new_manifests.h"
#include "iceberg/commit/snapshot_producer.h"
#include "iceberg/manifest/entry_sorter.h"
#include "iceberg/metadata/partition_spec.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/update/table_update.h"
#include "io/file_window.h"
#include "io/location.h"
#include "runtime/assertion.h"
#include "table/file_name.h"

/* A rewrite is not recommended unless it combines this many manifests. */
#define MIN_SURPLUS_MANIFESTS 32

typedef struct ManifestGroup
{
	const LakePartitionSpec *spec;	/* NULL if we cannot write the spec */
	size_t		count;
	const ManifestFile *manifests;
} ManifestGroup;

/* The result of rewriting a group, which is kept across attempts. */
struct RewrittenGroup
{
	RewrittenGroup *next;
	BytesMap	inputs;			/* set of commit_source_key() */
	bool		has_duplicates; /* was an input listed twice? */
	LakeBuffer	outputs;		/* of CommitManifest */
};

/* ---- planning ---- */

static int64_t
target_bytes(const LakeTable *table)
{
	return iceberg_property_int64(table, "commit.manifest.target-size-bytes", 1,
								  8388608);
}

/* Collects the manifests that belong with all[0], and marks them as taken. */
static ManifestGroup
collect_group(LakeArena *arena, const LakeTable *table, const ManifestFile *all,
			  bool *is_taken, size_t count)
{
	ManifestGroup group = {.spec = iceberg_find_spec(table, all->spec_id)};
	LakeBuffer	members;

	lake_check_interrupts();
	buffer_init(&members, arena);
	for (size_t i = 0; i < count; i++)
	{
		if (all[i].spec_id != all->spec_id || all[i].has_deletes != all->has_deletes)
			continue;
		buffer_append(&members, &all[i], sizeof all[i]);
		is_taken[i] = true;
		group.count++;
	}
	group.manifests = (const void *) members.data;
	if (group.spec != NULL && partition_spec_find_unwritable(group.spec) != NULL)
		group.spec = NULL;
	return group;
}

/* Returns the *group_count groups of the current snapshot, in arena. */
static const ManifestGroup *
read_groups(LakeArena *arena, ObjectStore *store, const LakeTable *table,
			size_t *group_count)
{
	size_t		count = 0;
	const ManifestFile *all = table->current_snapshot == NULL ? NULL :
		manifest_list_read(arena, store, table->current_snapshot, &count);
	ManifestGroup *groups = lake_alloc_array(arena, count + 1, sizeof *groups);
	bool	   *is_taken = lake_alloc_array(arena, count + 1, sizeof *is_taken);

	*group_count = 0;
	for (size_t i = 0; i < count; i++)
	{
		if (!is_taken[i])
			groups[(*group_count)++] = collect_group(arena, table, all + i,
													 is_taken + i, count - i);
	}
	return groups;
}

/*
 * Does a manifest with a sequence number below "before" have values of removed files?  Their
 * entries, and the manifest's summary, still have the partition values.  In another engine's
 * manifest, the entries also have the bounds of the columns.
 */
static bool
lists_removed_partitions(const ManifestGroup *group, int64_t before)
{
	for (size_t i = 0; group->spec != NULL && i < group->count; i++)
	{
		const ManifestFile *manifest = &group->manifests[i];
		bool		is_ours = strstr(location_name(manifest->path), LAKE_FILE_PREFIX) != NULL;

		if (manifest->deleted_files > 0 && manifest->sequence_number < before &&
			(group->spec->field_count > 0 || !is_ours))
			return true;
	}
	return false;
}

bool
iceberg_lists_removed_partitions(LakeArena *arena, ObjectStore *store, const LakeTable *table,
								 int64_t before)
{
	size_t		count;
	const ManifestGroup *groups = read_groups(arena, store, table, &count);

	for (size_t i = 0; i < count; i++)
	{
		if (lists_removed_partitions(&groups[i], before))
			return true;
	}
	return false;
}

/*
 * Is a group worth rewriting?  One with a single manifest is rewritten only to split that, or to
 * leave out removed files.
 */
static bool
should_rewrite(const ManifestGroup *group, int64_t target)
{
	return group->spec != NULL &&
		(group->count > 1 || group->manifests->deleted_files > 0 ||
		 (group->manifests->live_files > 1 && group->manifests->length / 2 > target));
}

/*
 * Recommends a rewrite if it would eliminate enough small manifests.  It leaves at most one in each
 * group.  It also copies the large manifests, so those must not outnumber the eliminated ones.
 */
bool
iceberg_needs_manifest_rewrite(LakeArena *arena, ObjectStore *store,
							   const LakeTable *table)
{
	size_t		count;
	const ManifestGroup *groups = read_groups(arena, store, table, &count);
	int64_t		target = target_bytes(table);
	size_t		surplus = 0;
	size_t		large = 0;

	for (const ManifestGroup *group = groups; group < groups + count; group++)
	{
		size_t		small = 0;

		if (!should_rewrite(group, target))
			continue;
		for (size_t i = 0; i < group->count; i++)
			small += group->manifests[i].length < target / 2;
		surplus += small > 0 ? small - 1 : 0;
		large += group->count - small;
	}
	return surplus >= MIN_SURPLUS_MANIFESTS && surplus >= large;
}

/* ---- rewriting a group ---- */

/* Returns a sorter, in arena, with the *count live entries of the group. */
static EntrySorter *
read_entries(LakeCommit *commit, LakeArena *arena, const ManifestGroup *group, int64_t *count)
{
	ObjectStore *store = commit->options->store;
	EntrySorter *sorter = entry_sorter_create(arena, group->spec,
											  commit->options->history->sort_memory);
	FileWindow *window = file_window_create(arena, store, group->manifests->path);
	LakeArena  *file = lake_arena_create(arena, "manifest");
	LakeArena  *values = lake_arena_create(arena, "partition");

	*count = 0;
	for (size_t i = 0; i < group->count; i++)
		file_window_add(window, group->manifests[i].path, group->manifests[i].length);
	for (size_t i = 0; i < group->count; i++)
	{
		const ManifestFile *manifest = &group->manifests[i];
		const IcebergEntry *entry;
		EntryIterator *iter;
		int64_t		live = 0;

		file_window_advance(window, manifest->path);
		iter = entry_iterator_open(file, commit->head, store, manifest, group->spec, true);
		while ((entry = entry_iterator_next(iter)) != NULL)
		{
			lake_check_interrupts();
			if (entry->status == STATUS_DELETED)
				continue;
			entry_sorter_add(sorter, entry, entry_iterator_partition(iter, values));
			lake_arena_reset(values);
			live++;
		}
		/* The new manifests would permanently hide the loss of entries. */
		if (live < manifest->live_files)
			lake_throw(LAKE_ERROR_CORRUPT,
					   "manifest \"%s\" has %lld live entries, but the manifest list expects %lld",
					   manifest->path, (long long) live, (long long) manifest->live_files);
		*count += live;
		lake_arena_reset(file);
	}
	file_window_destroy(window);
	return sorter;
}

static LakeBytes
source_key(LakeArena *arena, const ManifestFile *manifest)
{
	LakeBuffer	key;

	buffer_init(&key, arena);
	commit_source_key(manifest, &key);
	return (LakeBytes) {key.data, key.len};
}

/* Is the manifest one of those that were rewritten to produce the result? */
static bool
is_input(LakeCommit *commit, const RewrittenGroup *result, const ManifestFile *manifest)
{
	return bytes_map_find(&result->inputs, source_key(commit->scratch, manifest)) != NULL;
}

/*
 * Writes the live entries of a group to new manifests of the target size, in partition order.
 * Returns the result, which is also kept in commit->rewritten for later attempts.
 */
static const RewrittenGroup *
rewrite_group(LakeCommit *commit, const ManifestGroup *group)
{
	RewrittenGroup *result = lake_alloc(commit->arena, sizeof *result);
	LakeArena  *arena = lake_arena_create(commit->scratch, "manifest rewrite");
	int64_t		unwritten;
	EntrySorter *sorter = read_entries(commit, arena, group, &unwritten);
	uint64_t	target = (uint64_t) target_bytes(commit->head);
	const LakeValue *partition = NULL;
	const IcebergEntry *entry = entry_sorter_next(sorter, &partition);

	buffer_init(&result->outputs, commit->arena);
	while (entry != NULL)
	{
		CommitManifest row = {.own = own_manifest_create(commit)};
		ManifestWriter *writer = own_manifest_begin(commit, row.own, group->spec,
													group->manifests->has_deletes);

		do
		{
			manifest_writer_add_existing(writer, entry, partition, STATUS_EXISTING);
			unwritten--;
			entry = entry_sorter_next(sorter, &partition);
		} while (entry != NULL && manifest_writer_size(writer) < target);
		own_manifest_finish(row.own, writer);
		buffer_append(&result->outputs, &row, sizeof row);
	}
	lake_assert(unwritten == 0);
	lake_arena_destroy(arena);
	bytes_map_init(&result->inputs, commit->arena);
	for (size_t i = 0; i < group->count; i++)
	{
		/* A result that contains a manifest twice is not reusable. */
		if (is_input(commit, result, &group->manifests[i]))
			result->has_duplicates = true;
		else
			bytes_map_add(&result->inputs,
						  source_key(commit->arena, &group->manifests[i]), result);
	}
	result->next = commit->rewritten;
	commit->rewritten = result;
	return result;
}

/* ---- building the snapshot ---- */

/* Returns an earlier result whose inputs are all in the group, or NULL. */
static const RewrittenGroup *
find_result(LakeCommit *commit, const ManifestGroup *group)
{
	lake_check_interrupts();
	for (const RewrittenGroup *result = commit->rewritten; result != NULL;
		 result = result->next)
	{
		const CommitManifest *first = (const void *) result->outputs.data;
		size_t		found = 0;

		/* A result's files are discarded together. */
		if (result->has_duplicates || (first != NULL && first->own->manifest == NULL))
			continue;
		for (size_t i = 0; i < group->count; i++)
			found += is_input(commit, result, &group->manifests[i]);
		if (found == result->inputs.count)
			return result;
	}
	return NULL;
}

/*
 * Appends a group's manifests to rows, after rewriting them if that is worthwhile, and updates
 * rewrite_counts.  If an earlier result is reused, the manifests that it does not cover are kept.
 */
static void
add_group(LakeCommit *commit, const ManifestGroup *group, LakeBuffer *rows)
{
	const RewrittenGroup *result = find_result(commit, group);

	if (result == NULL && should_rewrite(group, target_bytes(commit->head)))
		result = rewrite_group(commit, group);
	for (size_t i = 0; i < group->count; i++)
	{
		CommitManifest row = {.source = &group->manifests[i]};

		if (result != NULL && is_input(commit, result, row.source))
			commit->rewrite_counts.rewritten++;
		else
			buffer_append(rows, &row, sizeof row);
	}
	if (result == NULL)
		return;
	buffer_append(rows, result->outputs.data, result->outputs.len);
	commit->rewrite_counts.added += (int32_t) (result->outputs.len / sizeof(CommitManifest));
}

void
manifest_rewrite_update(LakeCommit *commit)
{
	size_t		count;
	const ManifestGroup *groups = read_groups(commit->scratch, commit->options->store,
											  commit->head, &count);
	LakeBuffer	rows;

	commit->rewrite_counts = (RewrittenManifests) {0};
	buffer_init(&rows, commit->scratch);
	for (size_t i = 0; i < count; i++)
		add_group(commit, &groups[i], &rows);

	/*
	 * With nothing to rewrite, only the first attempt can omit the snapshot.
	 * After that, the transaction may refer to it.
	 */
	if (commit->rewrite_counts.rewritten == 0 && commit->attempt == 1)
		return;
	updates_require_ref(commit->updates, "main",
						commit->parent == NULL ? -1 : commit->parent->id);
	commit_snapshot_build_replace(commit, &rows);
	updates_move_branch(commit->updates, commit->head, "main", commit->snapshot_id);
	commit->result_id = commit->snapshot_id;
}

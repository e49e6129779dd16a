/*
 * Writing manifests for the data files of a cherry-picked snapshot.
 */
#include "iceberg/commit/manifest_filter.h"
#include "iceberg/commit/new_manifests.h"
#include "iceberg/commit/picked_manifests.h"
#include "iceberg/commit/summary.h"
#include "iceberg/manifest/manifest_entries.h"

void
cherrypick_copy(LakeCommit *commit, const ManifestFile *source,
				ManifestWriter *writer)
{
	LakeArena  *arena = lake_arena_create(commit->scratch, "manifest copy");
	LakeArena  *values = lake_arena_create(arena, "partition");
	EntryIterator *iter = entry_iterator_open(arena, commit->head,
											  commit->options->store, source,
											  commit_source_spec(commit, source),
											  true);
	const IcebergEntry *entry;

	while ((entry = entry_iterator_next(iter)) != NULL)
	{
		lake_check_interrupts();
		if (entry->status != STATUS_ADDED || entry->content != CONTENT_DATA ||
			entry->snapshot_id != commit->pick->snapshot_id)
			continue;
		manifest_writer_add_existing(writer, entry,
									 entry_iterator_partition(iter, values),
									 STATUS_ADDED);
		lake_arena_reset(values);
	}
	lake_arena_destroy(arena);
}

void
cherrypick_add_manifests(LakeCommit *commit, LakeBuffer *rows)
{
	CherryPick *pick = commit->pick;
	OwnManifest *const *manifests;

	if (pick == NULL)
		return;
	manifests = pick->manifests.items;
	for (size_t i = 0; i < pick->manifests.count; i++)
	{
		OwnManifest *own = manifests[i];
		CommitManifest row = {.own = own};

		if (own->manifest == NULL)
		{
			ManifestWriter *writer;

			if (own->arena == NULL)
				own->arena = lake_arena_create(commit->arena, "new manifest");
			writer = own_manifest_begin(commit, own,
										commit_source_spec(commit,
														   own->picked),
										false);
			cherrypick_copy(commit, own->picked, writer);
			own_manifest_finish(own, writer);
		}
		buffer_append(rows, &row, sizeof row);
	}
	summary_merge(commit->summary, pick->summary);
}

/*
 * Listing the manifest entries of a snapshot, one at a time.
 */
#include "iceberg/inspect/file_listing.h"
#include "iceberg/inspect/partition_type.h"
#include "iceberg/manifest/manifest_entries.h"
#include "iceberg/manifest/manifest_list.h"

/* FileListing.position */
typedef struct ManifestPosition
{
	const LakePartitionSpec *type;
	const ManifestFile *manifests;
	size_t		count;
	size_t		next;			/* the manifest to open next */
	FileWindow *window;
	EntryIterator *entries;		/* in manifest_arena; or NULL */
	LakeArena  *manifest_arena;
	LakeArena  *entry_arena;
} ManifestPosition;

static bool
is_wanted(const ManifestFile *manifest, const FileListing *listing)
{
	return manifest->has_deletes ? listing->wants_deletes : listing->wants_data;
}

static ManifestPosition *
begin_listing(LakeArena *arena, const LakeTable *table, ObjectStore *store,
			  const LakeSnapshot *snapshot, const FileListing *listing)
{
	ManifestPosition *at = lake_alloc(arena, sizeof *at);

	at->type = iceberg_partition_type(arena, table);
	at->manifests = manifest_list_read(arena, store, snapshot, &at->count);
	at->window = manifest_window_create(arena, store, at->manifests, at->count);
	at->manifest_arena = lake_arena_create(arena, "lake manifest");
	at->entry_arena = lake_arena_create(arena, "lake manifest entry");
	for (size_t i = 0; i < at->count; i++)
	{
		if (is_wanted(&at->manifests[i], listing))
			file_window_add(at->window, at->manifests[i].path, at->manifests[i].length);
	}
	return at;
}

/* Returns the next entry of the wanted manifests, or NULL. */
static const IcebergEntry *
next_entry(ManifestPosition *at, const LakeTable *table, ObjectStore *store,
		   const FileListing *listing)
{
	for (;;)
	{
		const IcebergEntry *entry = at->entries == NULL ? NULL : entry_iterator_next(at->entries);
		const ManifestFile *manifest;

		lake_check_interrupts();
		if (entry != NULL || at->next == at->count)
			return entry;
		manifest = &at->manifests[at->next++];
		at->entries = NULL;
		lake_arena_reset(at->manifest_arena);
		file_window_advance(at->window, manifest->path);
		if (is_wanted(manifest, listing))
			at->entries = entry_iterator_open(at->manifest_arena, table, store, manifest,
											  at->type, true);
	}
}

void
iceberg_list_files(LakeArena *arena, const LakeTable *table, ObjectStore *store,
				   const LakeSnapshot *snapshot, FileListing *listing)
{
	ManifestPosition *at = listing->position != NULL ? listing->position :
		begin_listing(arena, table, store, snapshot, listing);
	const IcebergEntry *entry = next_entry(at, table, store, listing);

	listing->position = entry == NULL ? NULL : at;
	lake_arena_reset(at->entry_arena);
	if (entry == NULL)
		file_window_destroy(at->window);
	else if (entry->status != STATUS_DELETED || listing->wants_removed)
		listing->visit(listing, entry, entry_iterator_spec_id(at->entries), at->type,
					   entry_iterator_partition(at->entries, at->entry_arena));
}

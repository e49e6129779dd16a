/*
 * Listing the directory of a Hudi timeline.
 *
 * Each write leaves three files there, and a local listing needs a system call for the size and
 * time of each.  From table version 8, those matter only for the completed file, so the other two
 * are just noted by name.  A statement also needs the listing several times, so the last one is
 * cached with the version of the directory.
 */
#include <string.h>

#include "base/cache.h"
#include "hudi/hudi_listing.h"
#include "runtime/array.h"

#define INSTANT_DIGITS 17

static const char listing_kind[] = "Hudi timeline";

/* The name of a "requested" or "inflight" file of a plain write */
typedef struct EarlyState
{
	char		name[INSTANT_DIGITS + sizeof ".deltacommit.requested"];
} EarlyState;

typedef LAKE_ARRAY(EarlyState)
EarlyStates;

/* Implements OmittedFiles.contains. */
static bool
omit_early_state(void *arg, const char *name)
{
	static const char *const suffixes[] = {
		".inflight", ".commit.requested", ".deltacommit.inflight", ".deltacommit.requested"
	};
	EarlyStates *states = arg;

	if (strspn(name, "0123456789") != INSTANT_DIGITS)
		return false;
	for (size_t i = 0; i < sizeof suffixes / sizeof suffixes[0]; i++)
	{
		EarlyState	state = {0};

		if (strcmp(name + INSTANT_DIGITS, suffixes[i]) != 0)
			continue;
		memcpy(state.name, name, strlen(name));
		lake_array_append(states, state);
		return true;
	}
	return false;
}

static void
list_files(LakeArena *arena, ObjectStore *store, const char *directory, const OmittedFiles *omitted,
		   HudiListing *listing)
{
	LakeListEntry *entries = NULL;

	if (!lake_store_list_with(store, arena, directory, (ListOptions) {.omitted = omitted},
							  &entries, &listing->count))
		listing->count = 0;
	listing->entries = entries;
	listing->timeline = hudi_timeline_create(arena, entries, listing->count);
}

/* Adds the omitted files whose writes are not complete. */
static void
add_pending_writes(LakeArena *arena, const EarlyStates *states, HudiListing *listing)
{
	LAKE_ARRAY(LakeListEntry) entries = {.arena = arena};

	for (size_t i = 0; i < states->count; i++)
	{
		const char *name = states->items[i].name;

		if (hudi_timeline_find(listing->timeline, hudi_instant_parse(name, INSTANT_DIGITS)) == NULL)
			lake_array_append(&entries, (LakeListEntry) {.name = lake_strdup(arena, name)});
	}
	if (entries.count == 0)
		return;
	for (size_t i = 0; i < listing->count; i++)
		lake_array_append(&entries, listing->entries[i]);
	listing->entries = entries.items;
	listing->count = entries.count;
	listing->timeline = hudi_timeline_create(arena, entries.items, entries.count);
}

/* A commit without a completion time takes its time from the files of its earlier states. */
static bool
needs_early_states(const HudiTimeline *timeline)
{
	for (int i = 0; i < timeline->commit_count; i++)
	{
		if (strchr(timeline->commits[i]->file_name, '_') == NULL)
			return true;
	}
	return false;
}

static HudiListing *
list_timeline(LakeArena *arena, ObjectStore *store, const char *directory, const HudiConfig *config)
{
	HudiListing *listing = lake_alloc(arena, sizeof *listing);
	EarlyStates states = {.arena = lake_arena_create(arena, "Hudi early states")};
	const OmittedFiles omitted = {omit_early_state, &states};

	list_files(arena, store, directory, config->has_completion_times ? &omitted : NULL, listing);
	if (states.count > 0 && needs_early_states(listing->timeline))
		list_files(arena, store, directory, NULL, listing);
	else
		add_pending_writes(arena, &states, listing);
	lake_arena_destroy(states.arena);
	return listing;
}

/*
 * Returns the version under which a listing of a canonical path is cached, or 0.  It does not last
 * beyond the statement, because a directory's version does not change with the size of a file.
 */
static uint64_t
cached_version(ObjectStore *store, const char *path)
{
	uint64_t	version = lake_store_directory_version(store, path);

	return version == 0 ? 0 : version ^ (uint64_t) store->current_statement();
}

const HudiListing *
hudi_listing_get(LakeArena *holder, ObjectStore *store, const char *location,
				 const HudiConfig *config, bool may_reuse)
{
	const char *directory = location_join(holder, location, config->timeline_path);
	const char *path = NULL;
	uint64_t	version = 0;
	HudiListing *listing = NULL;
	LakeArena  *entry;

	if (store->cache != NULL && store->current_statement != NULL &&
		lake_store_maps_to_local(store, holder, directory))
	{
		path = lake_store_canonical(store, holder, directory);
		version = cached_version(store, path);
	}
	if (may_reuse && version != 0)
		listing = cache_find(store->cache, holder, listing_kind, path, version);
	if (listing != NULL)
		return listing;
	entry = lake_arena_create(holder, "lake Hudi timeline");
	listing = list_timeline(entry, store, directory, config);
	if (version != 0 && listing->timeline->commit_count >= HUDI_LONG_TIMELINE)
		cache_add(store->cache, holder, listing_kind, path, version, entry, listing);
	return listing;
}

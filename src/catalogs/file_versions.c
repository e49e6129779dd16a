/*
 * Finding the newest metadata file in a table's metadata directory.
 *
 * Iceberg's HadoopCatalog starts at version-hint.text and advances while the next
 * version exists.  That is not reliable.  A delayed writer can set the hint back,
 * and old versions are not deleted in order, so the search can end at a version
 * that was superseded long ago.  We therefore list the directory.
 *
 * Iceberg spec, "File System Tables".
 */
#include <string.h>

#include "base/cache.h"
#include "base/json_scan.h"
#include "catalogs/file_identity.h"
#include "catalogs/file_versions.h"
#include "iceberg/metadata/metadata.h"
#include "io/backend.h"
#include "io/file.h"
#include "io/location.h"
#include "io/store.h"
#include "table/metadata_name.h"

/* A version hint is only a number or a file name. */
#define MAX_HINT_BYTES 1024

static const char cache_kind[] = "newest metadata file";

/* A metadata file in a listing */
typedef struct Candidate
{
	const char *name;			/* file name, or NULL if there is no such file */
	MetadataName parsed;
	int64_t		last_updated;	/* 0 if not read yet */
} Candidate;

/* One listing of a metadata directory */
typedef struct VersionListing
{
	LakeArena  *arena;
	ObjectStore *store;
	const char *directory;
	LakeListEntry *entries;
	size_t		count;
	int64_t		hint;			/* read after the entries; -1 if there is none */
	Candidate	hinted;			/* v<hint> */
	Candidate	versioned;		/* the highest v<N> */
	Candidate	unversioned;	/* the highest <N>-<anything> */
} VersionListing;

static bool
file_exists(ObjectStore *store, LakeArena *arena, const char *location)
{
	LakeArena  *scratch = lake_arena_create(arena, "metadata probe");
	bool		exists = lake_file_find(store, scratch, location) != NULL;

	lake_arena_destroy(scratch);
	return exists;
}

const char *
metadata_find_version(LakeArena *arena, ObjectStore *store,
					  const char *directory, int64_t number)
{
	for (size_t i = 0; i < METADATA_SUFFIX_COUNT; i++)
	{
		char	   *name = lake_printf(arena, "v%lld%s", (long long) number,
									   metadata_suffixes[i]);
		char	   *location = location_join(arena, directory, name);

		if (file_exists(store, arena, location))
			return location;
	}
	return NULL;
}

/* Return the number in the version hint, or -1 if it is missing or not a number. */
static int64_t
read_hint(LakeArena *arena, ObjectStore *store, const char *directory)
{
	static const char blanks[] = " \t\r\n";
	LakeArena  *scratch = lake_arena_create(arena, "version hint");
	InputFile  *file = lake_file_find(store, scratch,
									  location_join(scratch, directory, VERSION_HINT_NAME));
	int64_t		hint = -1;

	if (file != NULL && file->size > 0 && file->size <= MAX_HINT_BYTES)
	{
		LakeBytes	bytes = lake_file_read_all(file, scratch, MAX_HINT_BYTES);
		const char *text = lake_strndup(scratch, (const char *) bytes.data, bytes.len);
		const char *start = text + strspn(text, blanks);
		size_t		digits;
		int64_t		number = parse_version_digits(start, &digits);

		if (digits > 0 && start[digits + strspn(start + digits, blanks)] == '\0')
			hint = number;
	}
	lake_arena_destroy(scratch);
	return hint;
}

/* Return a metadata file's last-updated-ms, or INT64_MIN if it has none. */
static int64_t
read_last_updated(LakeArena *arena, ObjectStore *store, const char *location)
{
	LakeArena  *scratch = lake_arena_create(arena, "metadata file");
	int64_t		result = INT64_MIN;
	LakeBytes	value;

	if (json_scan_member(iceberg_read_metadata_text(scratch, store, location),
						 "last-updated-ms", &value))
		json_scan_int64(value, &result);
	lake_arena_destroy(scratch);
	return result;
}

static int
suffix_rank(const char *name)
{
	int			rank = 0;

	while (rank < METADATA_SUFFIX_COUNT && strcmp(strchr(name, '.'), metadata_suffixes[rank]) != 0)
		rank++;
	return rank;
}

/* Is b newer than a?  Used when their numbers do not determine the order. */
static bool
is_newer(const VersionListing *listing, Candidate *a, Candidate *b)
{
	Candidate  *both[] = {a, b};

	/* Agree with HadoopCatalog, which tries the suffixes in a fixed order. */
	if (a->parsed.is_versioned && b->parsed.is_versioned)
		return suffix_rank(b->name) < suffix_rank(a->name);
	for (int i = 0; i < 2; i++)
	{
		if (both[i]->last_updated == 0)
			both[i]->last_updated =
				read_last_updated(listing->arena, listing->store,
								  location_join(listing->arena, listing->directory,
												both[i]->name));
	}
	if (a->last_updated != b->last_updated)
		return b->last_updated > a->last_updated;
	if (a->parsed.is_versioned != b->parsed.is_versioned)
		return b->parsed.is_versioned;
	return strcmp(b->name, a->name) > 0;
}

static bool
is_version_name(const char *name)
{
	MetadataName parsed;

	return metadata_name_parse(name, &parsed);
}

/* List the metadata files whose names begin with prefix, and then read the hint. */
static VersionListing
list_once(LakeArena *arena, ObjectStore *store, const char *directory, const char *prefix)
{
	VersionListing listing = {.arena = arena, .store = store, .directory = directory};

	if (!lake_store_list_matching(store, arena, directory, prefix, is_version_name,
								  &listing.entries, &listing.count))
		listing.count = 0;
	listing.hint = read_hint(arena, store, directory);
	for (size_t i = 0; i < listing.count; i++)
	{
		Candidate	file = {.name = listing.entries[i].name};
		Candidate  *highest;

		lake_check_interrupts();
		if (listing.entries[i].is_directory || !metadata_name_parse(file.name, &file.parsed))
			continue;
		if (file.parsed.is_versioned && file.parsed.number == listing.hint)
			listing.hinted = file;
		highest = file.parsed.is_versioned ? &listing.versioned : &listing.unversioned;
		if (highest->name == NULL || file.parsed.number > highest->parsed.number ||
			(file.parsed.number == highest->parsed.number && is_newer(&listing, highest, &file)))
			*highest = file;
	}
	return listing;
}

/*
 * A listing is not atomic.  If it is slow enough, it can miss both the versions that
 * are deleted meanwhile and those that replace them.  So if the hint is ahead of it,
 * list again.  Accept the new listing if it has caught up with the earlier hint.  Also
 * accept it if the hint has not advanced, because the hint is then simply wrong.
 */
static VersionListing
list_versions(LakeArena *arena, ObjectStore *store, const char *directory, const char *prefix)
{
	int64_t		earlier_hint = -1;

	for (;;)
	{
		LakeArena  *attempt = lake_arena_create(arena, "metadata listing");
		VersionListing listing = list_once(attempt, store, directory, prefix);
		int64_t		required = earlier_hint >= 0 ? earlier_hint : listing.hint;

		if (listing.hint <= earlier_hint ||
			(listing.versioned.name != NULL && listing.versioned.parsed.number >= required))
			return listing;
		earlier_hint = listing.hint;
		lake_arena_destroy(attempt);
	}
}

/* Remove the files that are numbered lower than the hint from a listing. */
static void
forget_below_hint(VersionListing *listing)
{
	size_t		kept = 0;

	for (size_t i = 0; i < listing->count; i++)
	{
		MetadataName parsed;

		if (metadata_name_parse(listing->entries[i].name, &parsed) && parsed.number >= listing->hint)
			listing->entries[kept++] = listing->entries[i];
	}
	listing->count = kept;
}

/* Return the name of the newest file, or NULL.  Throws CORRUPT for several tables. */
static const char *
choose_newest(VersionListing *listing)
{
	const char *name = listing->unversioned.name;

	/* Only the writers of v<N> files maintain the hint. */
	if (name == NULL || listing->hinted.name != NULL ||
		(listing->versioned.name != NULL &&
		 is_newer(listing, &listing->unversioned, &listing->versioned)))
		name = listing->versioned.name;
	if (name == NULL)
		return NULL;

	/*
	 * Numbers below a valid hint do not matter, even while it lags behind.
	 * Otherwise a commit could make a readable table unreadable.
	 */
	if (listing->unversioned.name == NULL && listing->hinted.name != NULL)
		forget_below_hint(listing);
	if (listing->hinted.name != NULL)
		metadata_check_same_table(listing->arena, listing->store, listing->directory,
								  listing->hinted.name, name);
	metadata_check_one_table(listing->arena, listing->store, listing->directory,
							 listing->entries, listing->count, name);
	return name;
}

/*
 * Is a cached result still right?  Network and FUSE file systems may not show that a
 * directory has changed, so HadoopCatalog's search must agree with the cache.
 */
static bool
is_still_newest(LakeArena *arena, ObjectStore *store, const char *directory, const char *name)
{
	MetadataName parsed;

	return metadata_name_parse(name, &parsed) &&
		read_hint(arena, store, directory) == parsed.number &&
		metadata_find_version(arena, store, directory, parsed.number + 1) == NULL &&
		file_exists(store, arena, location_join(arena, directory, name));
}

static bool
is_cacheable(const VersionListing *listing)
{
	/* An empty file can be filled without changing the directory. */
	for (size_t i = 0; i < listing->count; i++)
	{
		if (listing->entries[i].size == 0)
			return false;
	}
	return listing->hinted.name != NULL;
}

const char *
metadata_find_newest(LakeArena *arena, ObjectStore *store, const char *directory)
{
	LakeArena  *scratch = lake_arena_create(arena, "metadata directory");
	const char *path = lake_store_canonical(store, scratch, directory);
	uint64_t	version = store->cache == NULL ? 0 : lake_store_directory_version(store, path);
	const char *name = version == 0 ? NULL :
		cache_find(store->cache, scratch, cache_kind, path, version);
	const char *location;

	if (name == NULL || !is_still_newest(scratch, store, directory, name))
	{
		VersionListing listing = list_versions(scratch, store, directory, "");

		name = choose_newest(&listing);
		if (version != 0 && is_cacheable(&listing))
		{
			LakeArena  *entry = lake_arena_create(scratch, cache_kind);

			cache_add(store->cache, scratch, cache_kind, path, version, entry,
					  lake_strdup(entry, name));
		}
	}
	location = name == NULL ? NULL : location_join(arena, directory, name);
	lake_arena_destroy(scratch);
	return location;
}

const char *
metadata_refresh_newest(LakeArena *arena, ObjectStore *store, const char *directory)
{
	LakeArena  *scratch = lake_arena_create(arena, "metadata directory");
	VersionListing listing = list_versions(scratch, store, directory, "v");
	const char *location = listing.versioned.name != NULL && listing.hint >= 0 ?
		location_join(arena, directory, choose_newest(&listing)) :
		metadata_find_newest(arena, store, directory);

	lake_arena_destroy(scratch);
	return location;
}

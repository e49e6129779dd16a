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
#include "base/sort.h"
#include "catalogs/file_versions.h"
#include "iceberg/metadata/metadata.h"
#include "io/backend.h"
#include "io/file.h"
#include "io/location.h"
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

/* ---- directories with the files of several tables ---- */

/*
 * A catalog that drops a table without purging it leaves the files behind,
 * and a new table of the same name restarts the numbering.  The highest
 * number may then belong to the dropped table.  Reading every file for every
 * query would be too slow, so we read only those that do not fit into a
 * single history.
 */

/* How many breaks in the numbering are examined, starting at the highest. */
#define MAX_BREAKS 4

typedef struct NumberedFile
{
	const LakeListEntry *entry;
	MetadataName name;
} NumberedFile;

typedef struct IdentityCheck
{
	LakeArena  *arena;
	ObjectStore *store;
	const char *directory;
	const char *newest;			/* file name */
	const char *uuid;			/* of that file; NULL until it is read */
} IdentityCheck;

/*
 * Returns the table UUID in a file, or "" if it has none or has been deleted.
 */
static const char *
read_uuid(const IdentityCheck *check, const char *name)
{
	static const char key[] = "table-uuid";
	LakeArena  *scratch = lake_arena_create(check->arena, "metadata file");
	const char *location = location_join(scratch, check->directory, name);
	LakeBytes	text = iceberg_find_metadata_text(scratch, check->store, location);
	const char *uuid = "";
	LakeBytes	value;

	if (text.len > 0 && json_scan_member(text, key, &value) && !json_scan_is_null(value))
		uuid = lake_strndup(check->arena, (const char *) value.data, value.len);
	lake_arena_destroy(scratch);
	return uuid;
}

/* Throws CORRUPT if the file's table UUID differs from the newest file's. */
static void
check_file(IdentityCheck *check, const char *name)
{
	const char *uuid;

	if (strcmp(name, check->newest) == 0)
		return;
	if (check->uuid == NULL)
		check->uuid = read_uuid(check, check->newest);
	uuid = read_uuid(check, name);
	if (uuid[0] != '\0' && check->uuid[0] != '\0' &&
		strcmp(uuid, check->uuid) != 0)
		lake_throw_hint(LAKE_ERROR_CORRUPT,
						"If the table was dropped and recreated, delete the old table's metadata files, or use the option metadata_location.",
						"cannot identify the current table in \"%s\": \"%s\" and \"%s\" have different table UUIDs",
						check->directory, check->newest, name);
}

/*
 * Throws CORRUPT if the two named files of a directory have different UUIDs.
 */
static void
metadata_check_same_table(LakeArena *arena, ObjectStore *store,
						  const char *directory, const char *older,
						  const char *newest)
{
	IdentityCheck check = {arena, store, directory, newest, NULL};

	check_file(&check, older);
}

/* Sorts by naming scheme, then by descending number. */
static int
compare_files(const void *left, const void *right)
{
	const NumberedFile *a = left;
	const NumberedFile *b = right;

	if (a->name.is_versioned != b->name.is_versioned)
		return a->name.is_versioned ? -1 : 1;
	if (a->name.number != b->name.number)
		return a->name.number > b->name.number ? -1 : 1;
	return strcmp(a->entry->name, b->entry->name);
}

/*
 * Throws CORRUPT if the listing of a metadata directory shows files of a table
 * other than the one that the file named "newest" describes.
 */
static void
metadata_check_one_table(LakeArena *arena, ObjectStore *store,
						 const char *directory, const LakeListEntry *entries,
						 size_t entry_count, const char *newest)
{
	LakeArena  *scratch = lake_arena_create(arena, "table identity");
	IdentityCheck check = {scratch, store, directory, newest, NULL};
	NumberedFile *files = lake_alloc_array(scratch, entry_count, sizeof *files);
	const NumberedFile *last_written = files;
	size_t		count = 0;
	int			breaks = 0;

	for (size_t i = 0; i < entry_count; i++)
	{
		if (!entries[i].is_directory && entries[i].size > 0 &&
			metadata_name_parse(entries[i].name, &files[count].name))
			files[count++].entry = &entries[i];
	}
	lake_sort(files, count, sizeof *files, compare_files);
	for (size_t i = 1; i < count; i++)
	{
		const NumberedFile *file = &files[i];
		const NumberedFile *above = &files[i - 1];

		if (file->entry->modified_ms > last_written->entry->modified_ms)
			last_written = file;
		if (file->name.is_versioned != above->name.is_versioned ||
			(file->name.number != above->name.number - 1 &&
			 breaks++ < MAX_BREAKS))
		{
			check_file(&check, above->entry->name);
			check_file(&check, file->entry->name);
		}
	}
	if (count > 0)
		check_file(&check, last_written->entry->name);
	lake_arena_destroy(scratch);
}

/* ---- versions ---- */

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

/* Returns the number in the version hint, or -1 if it is missing or not a number. */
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

/* Returns a metadata file's last-updated-ms, or INT64_MIN if it has none. */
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

/* Lists the metadata files whose names begin with prefix, and then reads the hint. */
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

/* Removes the files that are numbered lower than the hint from a listing. */
static void
forget_below_hint(VersionListing *listing)
{
	size_t		kept = 0;

	for (size_t i = 0; i < listing->count; i++)
	{
		MetadataName parsed;

		if (metadata_name_parse(listing->entries[i].name, &parsed) &&
			parsed.number >= listing->hint)
			listing->entries[kept++] = listing->entries[i];
	}
	listing->count = kept;
}

/* Returns the name of the newest file, or NULL.  Throws CORRUPT for several tables. */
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

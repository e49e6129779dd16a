/*
 * Finding the commits and checkpoints of a Delta table.
 *
 * Versions in file names are padded with zeros, so a listing is in version order
 * and can start at the last checkpoint.  If a service cannot start a listing at a name, we list
 * the prefixes from there on.  Log compaction files are optional, and are not used.
 */
#include <stdlib.h>
#include <string.h>

#include "base/cache.h"
#include "base/hash.h"
#include "base/sort.h"
#include "base/text.h"
#include "delta/log/log_action.h"
#include "delta/log/log_listing.h"
#include "io/file.h"
#include "io/location.h"
#include "io/object_version.h"
#include "runtime/array.h"

#define VERSION_DIGITS 20
#define PART_DIGITS 10
#define CHECKPOINT ".checkpoint."

/* The version is the first member of _last_checkpoint, which can be large. */
#define HINT_BYTES 256

/* A statement can run for hours, so it uses a listing only for this long. */
#define REUSE_MS	5000

/* An older listing may be far behind _last_checkpoint, and is not used as a starting point. */
#define RESUME_MS	600000

/* The fewest versions that list_by_prefix() asks for at once, as a number of digits */
#define MIN_OPEN_DIGITS 2

/* How often list_from_hint() follows a checkpoint before it lists the whole log */
#define MAX_HINTS	3

/* The store limits each listing, and this limits all those of list_by_prefix() together. */
#define MAX_LISTED_BYTES ((size_t) 256 << 20)

/* The last result of list_and_keep() for a remote table, in the store's cache */
typedef struct RecentListing
{
	LakeArena  *arena;
	LogListing	listing;
	int64_t		statement;
	int64_t		listed_ms;
	bool		is_after_ignored;	/* see ListOptions */
	bool		lacks_etags;	/* did the service omit them? */
	uint64_t	successor_hash; /* see log_note_commit(); or 0 */
} RecentListing;

static const char recent_kind[] = "Delta log listing";

char *
log_file_location(LakeArena *arena, const char *table_location, const char *name)
{
	return lake_printf(arena, "%s/" DELTA_LOG_DIRECTORY "/%s", table_location, name);
}

char *
log_commit_location(LakeArena *arena, const char *table_location, int64_t version)
{
	return lake_printf(arena, "%s/" DELTA_LOG_DIRECTORY "/%020lld.json", table_location,
					   (long long) version);
}

char *
log_staged_location(LakeArena *arena, const char *table_location, const char *name)
{
	return lake_printf(arena, "%s/" DELTA_LOG_DIRECTORY "/" DELTA_STAGED_DIRECTORY "/%s",
					   table_location, name);
}

/* The protocol prefers the file that the catalog names, even if it has been published. */
char *
log_commit_file(LakeArena *arena, const DeltaLog *log, int64_t version)
{
	const RatifiedCommits *ratified = log->ratified;

	if (ratified == NULL || version < ratified_first_staged(ratified) || version > ratified->latest)
		return log_commit_location(arena, log->location, version);
	return log_staged_location(arena, log->location,
							   ratified->staged[version - ratified_first_staged(ratified)]);
}

/* Parses exactly this many digits, followed by a dot.  Returns -1 on failure. */
static int64_t
parse_number(const char *text, size_t digits)
{
	long long	number;

	if (strspn(text, "0123456789") != digits || text[digits] != '.')
		return -1;
	number = strtoll(text, NULL, 10);
	return number > DELTA_MAX_VERSION ? -1 : number;
}

int64_t
log_name_version(const char *name)
{
	return parse_number(name, VERSION_DIGITS);
}

/* ---- listing ---- */

/*
 * Returns the number of parts of the checkpoint whose first file has this name
 * after ".checkpoint.", or 0 if it is not such a file.
 */
static int64_t
count_parts(const char *rest)
{
	const char *dot = strchr(rest, '.');

	if (strcmp(rest, "parquet") == 0)
		return 1;
	if (dot != NULL && (strcmp(dot, ".parquet") == 0 || strcmp(dot, ".json") == 0))
		return 1;				/* named by a UUID */
	if (parse_number(rest, PART_DIGITS) == 1 && parse_number(dot + 1, PART_DIGITS) > 0 &&
		strcmp(dot + 1 + PART_DIGITS, ".parquet") == 0)
		return parse_number(dot + 1, PART_DIGITS);
	return 0;
}

static int
compare_name(const void *name, const void *entry)
{
	return strcmp(name, ((const LakeListEntry *) entry)->name);
}

/* Fills in the checkpoint that starts with the first of count files, if it is complete. */
static bool
find_parts(LakeArena *arena, const char *table_location, const LakeListEntry *entries,
		   size_t count, LogCheckpoint *checkpoint)
{
	int64_t		parts = count_parts(entries->name + VERSION_DIGITS + strlen(CHECKPOINT));

	if (parts == 0 || (uint64_t) parts > count)
		return false;
	checkpoint->part_count = (int) parts;
	checkpoint->parts = lake_alloc_array(arena, (size_t) parts, sizeof *checkpoint->parts);
	for (int i = 0; i < parts; i++)
	{
		const LakeListEntry *part = i == 0 ? entries :
			bsearch(lake_printf(arena, "%.20s" CHECKPOINT "%010d.%010d.parquet", entries->name,
							i + 1, (int) parts), entries, count, sizeof *entries, compare_name);

		/* A writer that fails can leave an empty file behind. */
		if (part == NULL || part->size == 0)
		{
			lake_free(arena, checkpoint->parts);
			return false;
		}
		checkpoint->size = (i == 0 ? 0 : checkpoint->size) + (double) part->size;
		checkpoint->parts[i] = log_file_location(arena, table_location, part->name);
	}
	return true;
}

/*
 * Lists the log in blocks of versions that share a prefix, starting with the block of "first".
 * A block without its last version is taken for the end; see list_from_hint().  The blocks grow, in
 * case the end is far away.
 */
static LakeListEntry *
list_by_prefix(LakeArena *arena, ObjectStore *store, const char *log, int64_t first, size_t *total)
{
	LAKE_ARRAY(LakeListEntry) files = {.arena = arena};
	char	   *prefix = lake_printf(arena, "%020lld", (long long) first);
	size_t		len = VERSION_DIGITS - MIN_OPEN_DIGITS;
	size_t		bytes = 0;

	for (;;)
	{
		LakeListEntry *entries;
		size_t		count;
		int64_t		last = -1;

		prefix[len] = '\0';
		if (!lake_store_list_matching(store, arena, log, prefix, NULL, &entries, &count))
			break;
		for (size_t i = 0; i < count; i++)
		{
			bytes += sizeof entries[i] + strlen(entries[i].name);
			if (files.count == LAKE_MAX_LIST_ENTRIES || bytes > MAX_LISTED_BYTES)
				lake_throw(LAKE_ERROR_LIMIT, "listing of \"%s\" is too large", log);
			lake_array_append(&files, entries[i]);
			if (log_name_version(entries[i].name) > last)
				last = log_name_version(entries[i].name);
		}
		prefix = lake_printf(arena, "%020lld", (long long) last + 1);
		if (last < 0 || strspn(prefix + len, "0") != VERSION_DIGITS - len)
			break;
		while (prefix[len - 1] == '0')
			len--;
	}
	*total = files.count;
	return files.items;
}

/*
 * Returns the files of version "first" and later ones, and possibly some earlier ones.
 * *is_after_ignored tells what is known about the service, and is updated.
 */
static LakeListEntry *
list_files(LakeArena *arena, ObjectStore *store, const char *table_location, int64_t first,
		   bool *is_after_ignored, size_t *count)
{
	const char *log = location_join(arena, table_location, DELTA_LOG_DIRECTORY);
	ListOptions options = {
		.after = first == 0 ? NULL : lake_printf(arena, "%020lld", (long long) first),
		.is_after_ignored = is_after_ignored
	};
	LakeListEntry *entries = NULL;

	if ((first == 0 || !*is_after_ignored) &&
		!lake_store_list_with(store, arena, log, options, &entries, count))
		*count = 0;
	if (first > 0 && *is_after_ignored)
		return list_by_prefix(arena, store, log, first, count);
	return entries;
}

/* Finds the commits and checkpoints among the result of list_files(). */
static LogListing
list_from(LakeArena *arena, ObjectStore *store, const char *table_location, int64_t first,
		  bool *is_after_ignored)
{
	size_t		count;
	LakeListEntry *entries = list_files(arena, store, table_location, first, is_after_ignored,
										&count);
	LAKE_ARRAY(LogCommit) commits;
	LAKE_ARRAY(LogCheckpoint) checkpoints;
	int64_t		last_checkpoint = -1;

	lake_array_init(&commits, arena);
	lake_array_init(&checkpoints, arena);
	for (size_t i = 0; i < count; i++)
	{
		const char *name = entries[i].name;
		LogCommit	commit = {
			log_name_version(name), entries[i].modified_ms, (int64_t) entries[i].size
		};
		LogCheckpoint checkpoint = {.version = commit.version, .modified_ms = commit.modified_ms};

		lake_check_interrupts();
		if (commit.version < 0 || entries[i].is_directory)
			continue;
		if (strcmp(name + VERSION_DIGITS, ".json") == 0)
			lake_array_append(&commits, commit);
		else if (strncmp(name + VERSION_DIGITS, CHECKPOINT, strlen(CHECKPOINT)) == 0 &&
				 commit.version != last_checkpoint &&
				 find_parts(arena, table_location, entries + i, count - i, &checkpoint))
		{
			lake_array_append(&checkpoints, checkpoint);
			last_checkpoint = commit.version;
		}
	}
	return (LogListing)
	{
		commits.count, commits.items,
			checkpoints.count, checkpoints.items, count, entries
	};
}

/* The file may be half written, so it is searched rather than parsed. */
int64_t
log_read_hint(LakeArena *parent, ObjectStore *store, const char *table_location)
{
	static const char key[] = "\"version\":";
	LakeArena  *arena = lake_arena_create(parent, "Delta checkpoint hint");
	InputFile  *file = lake_file_find(store, arena,
									  log_file_location(arena, table_location, "_last_checkpoint"));
	char		text[HINT_BYTES + 1] = {0};
	const char *found;
	long long	version;

	if (file != NULL)
		lake_file_read(file, 0, file->size < HINT_BYTES ? (size_t) file->size : HINT_BYTES, text);
	lake_arena_destroy(arena);
	found = strstr(text, key);
	version = found == NULL ? 0 : strtoll(found + strlen(key), NULL, 10);
	return version < 0 || version > DELTA_MAX_VERSION ? 0 : version;
}

static int64_t
latest_checkpoint(const LogListing *listing)
{
	const LogCheckpoint *checkpoint = log_find_checkpoint(listing, DELTA_MAX_VERSION);

	return checkpoint == NULL ? -1 : checkpoint->version;
}

static int64_t
latest_version(const LogListing *listing)
{
	int64_t		commit = listing->commit_count == 0 ? -1 :
		listing->commits[listing->commit_count - 1].version;

	return commit > latest_checkpoint(listing) ? commit : latest_checkpoint(listing);
}

/*
 * Lists the log from the checkpoint "hint" if that is enough for a version, and otherwise in full.
 *
 * Cleanup deletes files in any order, and list_by_prefix() takes such a gap for the end.  Cleanup
 * never passes the version in _last_checkpoint, so a listing that reaches it has no gap after it.
 */
static LogListing
list_from_hint(LakeArena *arena, ObjectStore *store, const char *table_location, int64_t version,
			   int64_t hint, bool *is_after_ignored)
{
	for (int tries = 0; tries < MAX_HINTS && hint > 0 && hint <= version; tries++)
	{
		LogListing	listing = list_from(arena, store, table_location, hint, is_after_ignored);
		const LogCheckpoint *checkpoint = log_find_checkpoint(&listing, version);

		if (checkpoint == NULL || checkpoint->version < hint)
			break;
		if (!*is_after_ignored)
			return listing;
		if (log_find_commit(&listing, hint) == NULL)
			break;
		hint = log_read_hint(arena, store, table_location);
		if (hint > 0 && hint <= latest_version(&listing))
			return listing;
	}
	return list_from(arena, store, table_location, 0, is_after_ignored);
}

/* ---- reusing a listing ---- */

/* Identifies a log and the credentials for it.  Returns 0 if its listings are not kept. */
static uint64_t
identify_log(LakeArena *arena, ObjectStore *store, const char *table_location)
{
	const char *log = location_join(arena, table_location, DELTA_LOG_DIRECTORY);

	return store->cache == NULL || store->current_statement == NULL ||
		!lake_store_is_remote(store, arena, log) ? 0 : lake_store_identify(store, arena, log);
}

static RecentListing *
find_recent(LakeArena *holder, ObjectStore *store, const char *table_location, uint64_t max_age_ms)
{
	uint64_t	identity = identify_log(holder, store, table_location);
	RecentListing *recent = identity == 0 ? NULL :
		cache_find(store->cache, holder, recent_kind, table_location, identity);

	return recent != NULL && (uint64_t) (lake_now_ms() - recent->listed_ms) < max_age_ms ?
		recent : NULL;
}

static RecentListing *
find_current(LakeArena *holder, ObjectStore *store, const char *table_location)
{
	RecentListing *recent = find_recent(holder, store, table_location, REUSE_MS);

	return recent != NULL && recent->statement == store->current_statement() ? recent : NULL;
}

/* Like list_from_hint(), but lets the statement reuse the result. */
static LogListing
list_and_keep(LakeArena *holder, ObjectStore *store, const char *table_location, int64_t version,
			  int64_t hint)
{
	uint64_t	identity = identify_log(holder, store, table_location);
	LakeArena  *entry = lake_arena_create(holder, recent_kind);
	RecentListing *recent = lake_alloc(entry, sizeof *recent);
	const RecentListing *previous = find_recent(holder, store, table_location, RESUME_MS);

	recent->arena = entry;
	recent->is_after_ignored = previous != NULL && previous->is_after_ignored;
	recent->listing = list_from_hint(entry, store, table_location, version, hint,
									 &recent->is_after_ignored);
	if (identity != 0)
	{
		recent->lacks_etags = recent->listing.file_count > 0 &&
			recent->listing.files[0].etag == NULL;
		recent->statement = store->current_statement();
		recent->listed_ms = lake_now_ms();
		cache_add(store->cache, holder, recent_kind, table_location, identity, entry, recent);
	}
	return recent->listing;
}

/* Lists the end of the log.  This always reaches the store.  previous can be NULL. */
static LogListing
list_latest(LakeArena *holder, ObjectStore *store, const char *table_location,
			const RecentListing *previous)
{
	return list_and_keep(holder, store, table_location, DELTA_MAX_VERSION,
						 previous != NULL ? latest_checkpoint(&previous->listing) :
						 log_read_hint(holder, store, table_location));
}

/* Makes a listing end with the commits that the catalog has ratified, if there is one. */
static LogListing
apply_ratified(LakeArena *arena, LogListing listing, const RatifiedCommits *ratified)
{
	LAKE_ARRAY(LogCommit) commits = {.arena = arena};
	LogCommit	staged = {0};

	if (ratified == NULL)
		return listing;
	staged.version = ratified_first_staged(ratified);
	for (size_t i = 0; i < listing.commit_count && listing.commits[i].version < staged.version; i++)
		lake_array_append(&commits, listing.commits[i]);
	for (; staged.version <= ratified->latest; staged.version++)
		lake_array_append(&commits, staged);
	listing.commits = commits.items;
	listing.commit_count = commits.count;
	while (listing.checkpoint_count > 0 &&
		   listing.checkpoints[listing.checkpoint_count - 1].version > ratified->latest)
		listing.checkpoint_count--;
	return listing;
}

LogListing
log_list_all(LakeArena *arena, ObjectStore *store, const DeltaLog *log)
{
	return apply_ratified(arena, list_and_keep(arena, store, log->location, DELTA_MAX_VERSION, 0),
						  log->ratified);
}

bool
log_has_start(const LogListing *listing, int64_t version)
{
	return log_find_checkpoint(listing, version) != NULL || log_find_commit(listing, 0) != NULL;
}

LogListing
log_list_for(LakeArena *arena, ObjectStore *store, const DeltaLog *log, int64_t version)
{
	const RecentListing *current = find_current(arena, store, log->location);
	int64_t		published = version;
	LogListing	listing;

	if (log->ratified != NULL && version >= ratified_first_staged(log->ratified))
		published = ratified_first_staged(log->ratified) - 1;
	if (current != NULL && published <= latest_version(&current->listing) &&
		log_has_start(&current->listing, version))
		listing = current->listing;
	else
		listing = list_and_keep(arena, store, log->location, version,
								log_read_hint(arena, store, log->location));
	return apply_ratified(arena, listing, log->ratified);
}

/* Returns the statement's listing of the log that a file belongs to, or NULL. */
static RecentListing *
listing_of(LakeArena *holder, ObjectStore *store, const char *location)
{
	return log_name_version(location_name(location)) < 0 ? NULL :
		find_current(holder, store, location_parent(holder, location_parent(holder, location)));
}

static LakeListEntry *
find_entry(const RecentListing *recent, const char *location)
{
	return recent == NULL || recent->listing.file_count == 0 ? NULL :
		bsearch(location_name(location), recent->listing.files, recent->listing.file_count,
				sizeof(LakeListEntry), compare_name);
}

static LakeListEntry *
declare_file(ObjectStore *store, const RecentListing *current, const char *location)
{
	LakeListEntry *file = find_entry(current, location);
	ObjectVersion version = {.location = location};

	if (file != NULL)
		version = (ObjectVersion) {location, (int64_t) file->size, file->etag};

	/*
	 * A store can outlive the statement, so withdraw an earlier declaration.
	 * The planner's must stay, to find a recent version in the cache.  That
	 * is safe, since a store that defers its checks has returned no rows.
	 */
	if (file != NULL || (!store->defers_checks && object_version_find(store, location) != NULL))
		object_versions_declare(store, &version, 1);
	return file;
}

void
log_declare_file(LakeArena *arena, ObjectStore *store, const char *location)
{
	(void) declare_file(store, listing_of(arena, store, location), location);
}

InputFile *
log_find_file(LakeArena *arena, ObjectStore *store, const char *location)
{
	log_declare_file(arena, store, location);
	return lake_file_find_cached(store, arena, location);
}

const LakeListEntry *
log_recall_commit(LakeArena *arena, ObjectStore *store, const char *location)
{
	const RecentListing *current = listing_of(arena, store, location);
	LakeListEntry *file = declare_file(store, current, location);
	LakeFileStatus status;

	if (file == NULL || file->etag != NULL)
		return file;
	if (!lake_file_find_status(store, arena, location, &status))
		return NULL;
	file->etag = text_copy_or_null(current->arena, status.etag);
	file->size = status.size;
	return declare_file(store, current, location);
}

/* A table that is recreated reuses the names of its commits. */
static const char *
version_token(LakeArena *arena, const LogListing *listing, int64_t version)
{
	const LogCommit *commit = log_find_commit(listing, version);

	return commit == NULL ? NULL : lake_printf(arena, "%lld", (long long) commit->modified_ms);
}

/* ---- listings without ETags ---- */

bool
log_confirm_head(LakeArena *arena, ObjectStore *store, TableHandle *handle)
{
	const RecentListing *current = listing_of(arena, store, handle->location);
	int64_t		version = log_name_version(location_name(handle->location));
	const LakeListEntry *file = declare_file(store, current, handle->location);
	LakeFileStatus status;

	if (file == NULL || file->etag == NULL || !current->lacks_etags ||
		latest_version(&current->listing) != version ||
		!lake_file_find_status(store, arena, handle->location, &status) ||
		status.version != object_version_hash(file->etag, file->size))
		return false;
	handle->token = version_token(arena, &current->listing, version);
	return true;
}

static uint64_t
hash_commit(LakeBytes contents)
{
	return hash_xxh64(contents.data, contents.len, 0) | 1;
}

void
log_note_commit(LakeArena *arena, ObjectStore *store, const char *location, LakeBytes contents)
{
	RecentListing *current = listing_of(arena, store, location);

	if (current != NULL && current->lacks_etags &&
		log_name_version(location_name(location)) == latest_version(&current->listing) + 1)
		current->successor_hash = hash_commit(contents);
}

/*
 * If the head is the commit that we made on top of the previous listing, its parent keeps the
 * ETag that we fetched then.  A size and a time alone would not do: a table can be recreated
 * within a second.  Our commit files are unique, since they name their transaction.
 */
static void
inherit_parent_etag(LakeArena *arena, ObjectStore *store, const char *table_location,
					const RecentListing *previous, const char *head)
{
	int64_t		version = latest_version(&previous->listing);
	const char *parent = log_commit_location(arena, table_location, version);
	const RecentListing *current = listing_of(arena, store, head);
	const LakeListEntry *old = find_entry(previous, parent);
	LakeListEntry *new = find_entry(current, parent);
	InputFile  *file;

	if (old == NULL || new == NULL || new->etag != NULL || new->size != old->size ||
		new->modified_ms != old->modified_ms ||
		strcmp(head, log_commit_location(arena, table_location, version + 1)) != 0 ||
		!lake_file_is_cached(store, arena, head))
		return;
	file = lake_file_find_cached(store, arena, head);
	if (file != NULL && hash_commit(lake_file_read_all(file, arena, DELTA_MAX_COMMIT_BYTES)) ==
		previous->successor_hash)
		new->etag = text_copy_or_null(current->arena, old->etag);
}

/* ---- prefetching ---- */

FileWindow *
log_prefetch_commits(LakeArena *arena, ObjectStore *store, const DeltaLog *log,
					 int64_t first, int64_t last)
{
	FileWindow *window = file_window_create(arena, store, log->location);
	int			step = first <= last ? 1 : -1;

	for (int64_t version = first; window != NULL && version != last + step; version += step)
	{
		const char *location = log_commit_file(arena, log, version);

		log_declare_file(arena, store, location);
		file_window_add(window, location, LAKE_SIZE_UNKNOWN);
	}
	file_window_start(window);
	return window;
}

/* ---- searching a listing ---- */

const LogCheckpoint *
log_find_checkpoint(const LogListing *listing, int64_t version)
{
	for (size_t i = listing->checkpoint_count; i > 0; i--)
	{
		if (listing->checkpoints[i - 1].version <= version)
			return &listing->checkpoints[i - 1];
	}
	return NULL;
}

static int
compare_version(const void *key, const void *commit)
{
	return compare_int64(key, &((const LogCommit *) commit)->version);
}

const LogCommit *
log_find_commit(const LogListing *listing, int64_t version)
{
	return listing->commit_count == 0 ? NULL :
		bsearch(&version, listing->commits, listing->commit_count, sizeof(LogCommit),
				compare_version);
}

const char *
log_version_location(LakeArena *arena, const LogListing *listing, const char *table_location,
					 int64_t version)
{
	const LogCheckpoint *checkpoint = log_find_checkpoint(listing, version);

	if (log_find_commit(listing, version) != NULL)
		return log_commit_location(arena, table_location, version);
	return checkpoint != NULL && checkpoint->version == version ?
		lake_strdup(arena, checkpoint->parts[0]) : NULL;
}

bool
delta_locate(LakeArena *arena, ObjectStore *store, const char *location, TableHandle *handle)
{
	LakeArena  *scratch = lake_arena_create(arena, "Delta log listing");
	char	   *root = lake_strdup(scratch, location);
	const RecentListing *previous;
	LogListing	listing;
	int64_t		latest;

	for (size_t len = strlen(root); len > 0 && root[len - 1] == '/'; len--)
		root[len - 1] = '\0';
	previous = find_recent(scratch, store, root, RESUME_MS);
	listing = list_latest(scratch, store, root, previous);
	latest = latest_version(&listing);
	handle->location = log_version_location(arena, &listing, root, latest);
	handle->token = version_token(arena, &listing, latest);
	if (handle->location != NULL && log_recall_commit(scratch, store, handle->location) != NULL &&
		previous != NULL && previous->successor_hash != 0)
		inherit_parent_etag(scratch, store, root, previous, handle->location);
	lake_arena_destroy(scratch);
	return handle->location != NULL;
}

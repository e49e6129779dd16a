/*
 * Routing of locations to storage backends, and operations on names: canonical
 * paths, listing and deletion.
 */
#include <openssl/sha.h>
#include <limits.h>
#include <string.h>

#include "base/bits.h"
#include "base/bytes.h"
#include "base/sort.h"
#include "base/text.h"
#include "io/location.h"
#include "io/store.h"
#include "runtime/array.h"

/* Ends a listing whose server keeps returning page tokens. */
#define MAX_LIST_PAGES 10000
#define MAX_LIST_NAMES_MB 256

/* Not every service sorts its listings, but so many names are not in order by chance. */
#define MIN_SORTED_PAGE 100

ObjectStore *
object_store_create(LakeArena *arena, const LakePathRules *rules,
					const StoreScheme *schemes)
{
	ObjectStore *store = lake_alloc(arena, sizeof *store);

	store->arena = arena;
	store->rules = rules;
	store->schemes = schemes;
	return store;
}

void
lake_store_allow(ObjectStore *store, const char *location)
{
	LakePathRules *rules = lake_alloc(store->arena, sizeof *rules);

	*rules = *store->rules;
	path_rules_allow(store->arena, rules, location);
	store->rules = rules;
}

void
lake_store_remember_files(ObjectStore *store)
{
	BytesMap   *files;

	if (store->known_files != NULL)
		return;
	files = lake_alloc(store->arena, sizeof *files);
	bytes_map_init(files, store->arena);
	store->known_files = files;
}

/* ---- routing ---- */

static const StoreScheme *
find_scheme(const ObjectStore *store, const char *location)
{
	for (const StoreScheme *entry = store->schemes; entry->scheme != NULL; entry++)
	{
		if (location_has_scheme(location, entry->scheme))
			return entry;
	}
	return NULL;
}

static const StoreScheme *
require_scheme(const ObjectStore *store, const char *location)
{
	const StoreScheme *scheme = find_scheme(store, location);

	if (scheme == NULL)
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"If the files are also in a local directory, use path_map to map the location to it.",
						"scheme \"%.*s\" of location \"%s\" is not supported",
						(int) strcspn(location, ":"), location, location);
	return scheme;
}

/* Returns the backend for a path, creating it on first use. */
static StoreBackend *
get_backend(ObjectStore *store, const char *path)
{
	const StoreScheme *scheme;
	StoreBackend *backend;
	const char *root;

	for (backend = store->backends; backend != NULL; backend = backend->next)
	{
		if (path_is_below(path, backend->root))
			return backend;
	}
	scheme = require_scheme(store, path);
	root = location_root(store->arena, path);
	backend = scheme->ops->connect(store->arena, root, scheme->options);
	backend->ops = scheme->ops;
	backend->dialect = scheme->dialect;
	backend->store = store;
	backend->root = root;
	backend->next = store->backends;
	store->backends = backend;
	return backend;
}

/*
 * Removes the candidates outside the store's limit, and throws DENIED if none remains.  A link
 * can lead into the limit.  The backend rejects one that leads out of it.
 */
static void
apply_limit(ObjectStore *store, LakeArena *arena, PathCandidates *candidates, PathAccess access)
{
	int			count = 0;

	for (int i = 0; i < candidates->count; i++)
	{
		char	   *path = candidates->paths[i];

		if (path_limit_allows(store->limit, path, access) ||
			path_limit_allows(store->limit, lake_store_real_path(store, arena, path), access))
			candidates->paths[count++] = path;
	}
	if (count == 0)
		lake_throw_hint(LAKE_ERROR_DENIED,
						"The table can use only its own directory.  The server's owner can add others with lake.set_properties() or lake.add_files(), and a superuser with lake.allow_directory().",
						"location \"%s\" is outside the allowed directories of the table",
						candidates->paths[0]);
	candidates->count = count;
}

static StoreBackend *
resolve_mapped(ObjectStore *store, LakeArena *arena, const char *location,
			   const char *mapped, PathCandidates *candidates)
{
	/* Report this first, since allowing the location would not help. */
	(void) require_scheme(store, mapped);
	path_rules_check(arena, store->rules, location, mapped, candidates);
	apply_limit(store, arena, candidates, PATH_READ);
	return get_backend(store, candidates->paths[0]);
}

/*
 * Returns the backend for a path that may be canonical.  Where there are links,
 * it need not begin with an allowed prefix, and the backend checks it instead.
 */
static StoreBackend *
resolve_real_path(ObjectStore *store, LakeArena *arena, const char **path)
{
	if (require_scheme(store, *path)->ops->real_path == NULL)
	{
		PathCandidates candidates;

		path_rules_check(arena, store->rules, *path, *path, &candidates);
		apply_limit(store, arena, &candidates, PATH_READ);
		*path = candidates.paths[0];
	}
	return get_backend(store, *path);
}

StoreBackend *
lake_store_resolve(ObjectStore *store, LakeArena *arena, const char *location,
				   PathCandidates *candidates)
{
	return resolve_mapped(store, arena, location,
						  path_rules_map(arena, store->rules, location),
						  candidates);
}

StoreBackend *
lake_store_resolve_write(ObjectStore *store, LakeArena *arena, const char *location,
						 PathCandidates *candidates)
{
	StoreBackend *backend = lake_store_resolve(store, arena, location, candidates);

	apply_limit(store, arena, candidates, PATH_WRITE);
	return backend;
}

bool
lake_store_is_remote(ObjectStore *store, LakeArena *arena, const char *location)
{
	const char *mapped = path_rules_map(arena, store->rules, location);

	return !location_has_scheme(mapped, "file") && find_scheme(store, mapped) != NULL;
}

uint64_t
lake_store_identify(ObjectStore *store, LakeArena *arena, const char *location)
{
	PathCandidates candidates;
	const char *scope = lake_store_resolve(store, arena, location, &candidates)->cache_scope;
	const char *text = lake_printf(arena, "%s\n%s", candidates.paths[0], scope ? scope : "");
	unsigned char digest[SHA256_DIGEST_LENGTH];

	/*
	 * A role that could choose a collision would get the cache entries of
	 * another server.
	 */
	return bits_load_u64le(SHA256((const unsigned char *) text, strlen(text), digest));
}

bool
lake_store_owns(ObjectStore *store, LakeArena *arena, const char *location)
{
	PathCandidates candidates;

	(void) lake_store_resolve(store, arena, location, &candidates);
	for (int i = 0; i < candidates.count; i++)
	{
		const char *path = lake_store_real_path(store, arena, candidates.paths[i]);

		if (!path_limit_allows(store->limit, path, PATH_WRITE))
			return false;
	}
	return true;
}

const char *
lake_store_new_path(ObjectStore *store, LakeArena *arena, const char *location)
{
	PathCandidates candidates;

	(void) lake_store_resolve(store, arena, location, &candidates);
	return candidates.paths[0];
}

const char *
lake_store_path(ObjectStore *store, LakeArena *arena, const char *location)
{
	PathCandidates candidates;
	StoreBackend *backend = lake_store_resolve(store, arena, location, &candidates);
	LakeFileStatus status;

	if (candidates.count > 1 &&
		!backend->ops->stat(backend, arena, candidates.paths[0], &status) &&
		backend->ops->stat(backend, arena, candidates.paths[1], &status))
		return candidates.paths[1];
	return candidates.paths[0];
}

/* ---- canonical paths ---- */

static char *
find_real_path(ObjectStore *store, LakeArena *arena, const char *path)
{
	const StoreScheme *scheme = find_scheme(store, path);

	if (scheme == NULL || scheme->ops->real_path == NULL)
		return NULL;
	return scheme->ops->real_path(arena, path);
}

char *
lake_store_real_path(ObjectStore *store, LakeArena *arena, const char *path)
{
	char	   *existing = lake_strdup(arena, path);

	if (path[0] != '/')
		return location_normalize(arena, path);
	while (existing[0] == '/' && strlen(existing) < PATH_MAX)
	{
		const char *real = find_real_path(store, arena, existing);

		if (real != NULL)
			return lake_printf(arena, "%s%s", real, path + strlen(existing));
		*strrchr(existing, '/') = '\0';
	}
	return lake_strdup(arena, path);
}

char *
lake_store_canonical(ObjectStore *store, LakeArena *arena, const char *location)
{
	const char *mapped = path_rules_map(arena, store->rules, location);
	const char *path = location_normalize(arena, mapped);

	/* As when opening a file, the decoded name is the second choice. */
	if (strchr(path, '%') != NULL && find_real_path(store, arena, path) == NULL)
	{
		char	   *real = find_real_path(store, arena,
										  text_percent_decode(arena, path));

		if (real != NULL)
			return real;
	}
	return lake_store_real_path(store, arena, path);
}

bool
lake_store_maps_to_local(const ObjectStore *store, LakeArena *arena,
						 const char *location)
{
	return location_has_scheme(path_rules_map(arena, store->rules, location), "file");
}

bool
lake_store_allows(ObjectStore *store, LakeArena *arena, const char *path)
{
	for (int i = 0; i < store->rules->allowed_count; i++)
	{
		if (path_is_below(path, lake_store_real_path(store, arena,
													 store->rules->allowed[i])))
			return path_limit_allows(store->limit, path, PATH_READ);
	}
	return false;
}

char *
lake_store_trusted_path(ObjectStore *store, LakeArena *arena, const char *path)
{
	const LakePathRules *rules = store->rules;
	size_t		count = (size_t) rules->allowed_count;
	const char *top = location_parent(arena, path);

	while (top[0] != '\0' && !names_contain(rules->allowed, count, top) &&
		   !names_contain(rules->allowed, count, location_parent(arena, top)))
		top = location_parent(arena, top);
	return lake_printf(arena, "%s%s", lake_store_real_path(store, arena, top), path + strlen(top));
}

/* ---- shares ---- */

static PathShare *
find_share(ObjectStore *store, LakeArena *arena, const char *path)
{
	if (!path_limit_allows(store->limit, path, PATH_READ))
		path = lake_store_trusted_path(store, arena, path);
	return path_limit_find_share(store->limit, path);
}

[[noreturn]] static void
reject_alias(const char *path)
{
	lake_throw(LAKE_ERROR_DENIED,
			   "\"%s\" resolves to a path outside the allowed directories of the table", path);
}

PathShare *
lake_store_find_share(ObjectStore *store, LakeArena *arena, const char *location)
{
	PathCandidates candidates;
	PathShare  *share;

	if (path_limit_share_count(store->limit) == 0)
		return NULL;
	(void) lake_store_resolve(store, arena, location, &candidates);
	share = find_share(store, arena, candidates.paths[0]);

	/* Percent-decoding must not lead into a share, nor out of it. */
	for (int i = 1; i < candidates.count; i++)
	{
		if (find_share(store, arena, candidates.paths[i]) != share)
			reject_alias(location);
	}
	return share;
}

void
lake_store_check_link(ObjectStore *store, const char *path, const char *real)
{
	const PathShare *share;
	LakeArena  *scratch;

	if (strcmp(path, real) == 0 || (share = path_limit_find_share(store->limit, real)) == NULL)
		return;
	scratch = lake_arena_create(store->arena, "lake file path");
	if (find_share(store, scratch, path) != share)
		reject_alias(path);
	lake_arena_destroy(scratch);
}

/* ---- directories ---- */

COMPARE_BY_STRING(compare_entries, LakeListEntry, name);

/*
 * Object keys can have these components, for example in directory markers.
 * Joining one to its directory would name something else.
 */
static bool
is_special_name(const char *name)
{
	return name[0] == '\0' || strcmp(name, ".") == 0 || strcmp(name, "..") == 0;
}

typedef struct Listing
{
	LAKE_ARRAY(LakeListEntry) entries;
	size_t		name_bytes;
} Listing;

static void
add_entries(Listing *listing, const ListRequest *request, const ListPage *page, const char *path)
{
	for (size_t i = 0; i < page->count; i++)
	{
		LakeListEntry entry = page->entries[i];

		if (is_special_name(entry.name) ||
			(request->after != NULL && strcmp(entry.name, request->after) <= 0) ||
			(request->filter != NULL && !request->filter(entry.name)) ||
			list_request_omits(request, &entry, entry.name))
			continue;
		listing->name_bytes += strlen(entry.name);
		if (listing->name_bytes >> 20 >= MAX_LIST_NAMES_MB)
			lake_throw(LAKE_ERROR_LIMIT, "listing of \"%s\" is larger than %d MB",
					   path, MAX_LIST_NAMES_MB);
		entry.name = lake_strdup(listing->entries.arena, entry.name);
		entry.etag = text_copy_or_null(listing->entries.arena, entry.etag);
		lake_array_append(&listing->entries, entry);
	}
}

/* Returns the name after which to continue, if a page ends among unwanted names; or else NULL. */
static const char *
find_shortcut(LakeArena *arena, const ListPage *page, const char *const *skipped)
{
	if (skipped == NULL || page->next_token == NULL || page->count < MIN_SORTED_PAGE)
		return NULL;
	for (size_t i = 1; i < page->count; i++)
	{
		if (strcmp(page->entries[i - 1].name, page->entries[i].name) > 0)
			return NULL;
	}
	for (; *skipped != NULL; skipped++)
	{
		const char *last = page->entries[page->count - 1].name;
		const char *after = lake_printf(arena, "%s~", *skipped);

		if (strcmp(last, *skipped) >= 0 && strcmp(last, after) < 0)
			return after;
	}
	return NULL;
}

static bool
list_directory(StoreBackend *backend, LakeArena *arena, const char *path, ListOptions options,
			   LakeListEntry **entries, size_t *count)
{
	ListRequest request = {
		lake_printf(arena, "%s/%s", path, options.prefix == NULL ? "" : options.prefix), true, NULL,
		options.filter, options.after, options.omitted, options.is_after_ignored != NULL
	};
	LakeArena  *scratch = lake_arena_create(arena, "lake listing");
	Listing		listing = {.entries.arena = arena};
	bool		exists = false;

	for (int pages = 1;; pages++)
	{
		ListPage	page = backend->ops->list(backend, scratch, &request);
		bool		ignores_after = request.after != NULL && page.count > 0 &&
			strcmp(page.entries[0].name, request.after) < 0;
		const char *shortcut;

		lake_check_interrupts();
		exists |= page.directory_exists || page.count > 0;
		add_entries(&listing, &request, &page, path);
		if (listing.entries.count > LAKE_MAX_LIST_ENTRIES || pages > MAX_LIST_PAGES)
			lake_throw(LAKE_ERROR_LIMIT,
					   "listing of \"%s\" has more than %d entries or %d pages",
					   path, LAKE_MAX_LIST_ENTRIES, MAX_LIST_PAGES);
		if (ignores_after && options.is_after_ignored != NULL)
		{
			*options.is_after_ignored = true;
			break;
		}
		if (page.next_token == NULL || pages == options.max_pages)
			break;

		/*
		 * A service that ignores "after" has started over, and would do so
		 * again.
		 */
		if (ignores_after)
			options.skipped = NULL;
		shortcut = find_shortcut(arena, &page, options.skipped);
		request.page_token = shortcut != NULL ? NULL : lake_strdup(arena, page.next_token);
		if (shortcut != NULL)
			request.after = shortcut;
		lake_arena_reset(scratch);
	}
	lake_arena_destroy(scratch);
	*entries = listing.entries.items;
	*count = listing.entries.count;
	lake_sort(*entries, *count, sizeof **entries, compare_entries);
	return exists;
}

bool
lake_store_list_with(ObjectStore *store, LakeArena *arena, const char *location,
					 ListOptions options, LakeListEntry **entries, size_t *count)
{
	PathCandidates candidates;
	StoreBackend *backend = lake_store_resolve(store, arena, location, &candidates);

	for (int i = 0; i < candidates.count; i++)
	{
		if (list_directory(backend, arena, candidates.paths[i], options, entries, count))
			return true;
	}
	return false;
}

bool
lake_store_list(ObjectStore *store, LakeArena *arena, const char *location,
				LakeListEntry **entries, size_t *count)
{
	return lake_store_list_matching(store, arena, location, "", NULL, entries, count);
}

bool
lake_store_list_matching(ObjectStore *store, LakeArena *arena,
						 const char *location, const char *prefix, LakeNameFilter filter,
						 LakeListEntry **entries, size_t *count)
{
	return lake_store_list_with(store, arena, location,
								(ListOptions) {.prefix = prefix, .filter = filter}, entries, count);
}

bool
lake_store_list_path(ObjectStore *store, LakeArena *arena, const char *path,
					 LakeListEntry **entries, size_t *count)
{
	StoreBackend *backend = resolve_real_path(store, arena, &path);

	return list_directory(backend, arena, path, (ListOptions) {0}, entries, count);
}

uint64_t
lake_store_directory_version(ObjectStore *store, const char *path)
{
	const ObjectStoreOps *ops = require_scheme(store, path)->ops;

	return ops->directory_version == NULL ? 0 : ops->directory_version(path);
}

void
lake_store_check_writable(ObjectStore *store, LakeArena *arena,
						  const char *directory)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake directory check");
	PathCandidates candidates;
	StoreBackend *backend = lake_store_resolve_write(store, scratch, directory, &candidates);

	if (backend->ops->check_writable != NULL)
		backend->ops->check_writable(backend, scratch, candidates.paths[0]);
	lake_arena_destroy(scratch);
}

/* ---- replacing and deleting files ---- */

void
lake_store_check_conditional_put(ObjectStore *store, LakeArena *arena,
								 const char *location, LakeBytes bytes)
{
	PathCandidates candidates;
	StoreBackend *backend = lake_store_resolve_write(store, arena, location, &candidates);

	if (backend->ops->check_put != NULL)
		backend->ops->check_put(backend, arena, candidates.paths[0], bytes);
}

bool
lake_store_is_put_checked(ObjectStore *store, LakeArena *arena, const char *location)
{
	PathCandidates candidates;
	StoreBackend *backend = lake_store_resolve(store, arena, location, &candidates);

	return backend->ops->check_put == NULL || backend->ops->is_put_checked(backend);
}

bool
lake_store_try_overwrite(ObjectStore *store, LakeArena *arena,
						 const char *location, LakeBytes bytes)
{
	PathCandidates candidates;
	StoreBackend *backend = lake_store_resolve_write(store, arena, location, &candidates);
	StoreError	error;

	store->counters.bytes_written += bytes.len;
	return backend->ops->put(backend, candidates.paths[0], bytes, false,
							 &error) == PUT_OK;
}

PutResult
lake_store_put_if_absent(ObjectStore *store, LakeArena *arena, const char *location,
						 LakeBytes bytes, StoreError *error)
{
	PathCandidates candidates;
	StoreBackend *backend = lake_store_resolve_write(store, arena, location, &candidates);

	store->counters.bytes_written += bytes.len;
	return backend->ops->put(backend, candidates.paths[0], bytes, true, error);
}

bool
lake_store_can_replace(ObjectStore *store, LakeArena *arena, const char *location)
{
	PathCandidates candidates;
	StoreBackend *backend = lake_store_resolve(store, arena, location, &candidates);

	return backend->ops->replace != NULL &&
		(backend->ops->can_replace == NULL || backend->ops->can_replace(backend));
}

PutResult
lake_store_replace(ObjectStore *store, LakeArena *arena, const char *location,
				   LakeBytes expected, LakeBytes bytes, StoreError *error)
{
	PathCandidates candidates;
	StoreBackend *backend = lake_store_resolve_write(store, arena, location, &candidates);

	store->counters.bytes_written += bytes.len;
	return backend->ops->replace(backend, candidates.paths[0], expected, bytes, error);
}

void
lake_store_remove_directory(ObjectStore *store, LakeArena *arena, const char *path)
{
	PathCandidates candidates;
	StoreBackend *backend = resolve_mapped(store, arena, path, path, &candidates);

	if (backend->ops->remove_directory != NULL)
		backend->ops->remove_directory(backend, candidates.paths[0]);
}

bool
lake_store_has_old(ObjectStore *store, LakeArena *arena, const char *path,
				   int64_t written_until)
{
	StoreBackend *backend = resolve_real_path(store, arena, &path);
	LakeFileStatus status;

	return backend->ops->stat(backend, arena, path, &status) &&
		status.modified_ms <= written_until;
}

/* To an object store, a request to delete an empty key can mean the bucket. */
static void
require_file_name(const char *path)
{
	const char *name = location_name(path);

	if (name[strspn(name, ".")] == '\0')
		lake_throw(LAKE_ERROR_INTERNAL, "refusing to delete \"%s\", which is not a file", path);
}

void
lake_store_remove_old(ObjectStore *store, LakeArena *arena, const char *path,
					  int64_t written_until)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake remove");
	PathCandidates candidates;
	StoreBackend *backend = resolve_mapped(store, scratch, path, path, &candidates);
	const char *resolved = candidates.paths[0];
	LakeFileStatus status;
	StoreError	error;
	bool		is_newer = written_until != INT64_MAX &&
		backend->ops->stat(backend, scratch, resolved, &status) &&
		status.modified_ms > written_until;

	require_file_name(path);
	if (!is_newer && backend->ops->remove(backend, &resolved, 1, &error) > 0)
		store_error_throw(&error);
	lake_arena_destroy(scratch);
}

void
lake_store_remove(ObjectStore *store, LakeArena *arena, const char *path)
{
	lake_store_remove_old(store, arena, path, INT64_MAX);
}

void
lake_store_remove_all(ObjectStore *store, LakeArena *arena,
					  const char *const *paths, size_t count)
{
	const char **resolved = lake_alloc_array(arena, count, sizeof *resolved);
	StoreBackend **backends = lake_alloc_array(arena, count, sizeof *backends);
	StoreError	error;

	for (size_t i = 0; i < count; i++)
	{
		PathCandidates candidates;

		require_file_name(paths[i]);
		backends[i] = resolve_mapped(store, arena, paths[i], paths[i], &candidates);
		resolved[i] = candidates.paths[0];
	}
	for (size_t first = 0, end = 0; first < count; first = end)
	{
		StoreBackend *backend = backends[first];

		while (end < count && backends[end] == backend)
			end++;
		if (backend->ops->remove(backend, resolved + first, end - first, &error) > 0)
			store_error_throw(&error);
	}
}

bool
lake_store_try_remove(ObjectStore *store, const char *path)
{
	StoreBackend *backend = get_backend(store, path);
	StoreError	error;

	return backend->ops->remove(backend, &path, 1, &error) == 0;
}

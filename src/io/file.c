/*
 * Reading files, and caching what was parsed from them.
 *
 * This layer resolves locations, checks that reads lie within the file, and
 * builds cache keys.  The storage backends perform the actual I/O.
 */
#include <string.h>

#include "base/cache.h"
#include "base/text.h"
#include "io/cache_access.h"
#include "io/cached_file.h"
#include "io/file.h"
#include "io/object_version.h"
#include "io/prefetch.h"
#include "io/uncommitted_files.h"

/* How many requests lake_files_find_missing() has in progress */
#define PROBES_AHEAD 64

typedef struct ResolvedFile
{
	StoreBackend *backend;
	PathCandidates candidates;
	FileKind	kind;
	bool		is_uncommitted;
	bool		has_unique_name;
	const char *etag;			/* of the declared version, or NULL */
	int64_t		size;			/* of that version */
} ResolvedFile;

typedef struct BatchRead
{
	ReadRange	prefetched;		/* the first part of the requested range */
	ReadRange	range;			/* the rest */
	void	   *started;		/* the backend's batch, or NULL */
	int			index;			/* within that batch */
	bool		is_done;
} BatchRead;

struct ReadBatch
{
	int			count;
	BatchRead  *reads;
};

static bool needs_stat(const ResolvedFile *file);
static bool make_cache_key(const ResolvedFile *file, LakeArena *arena, LakeFileStatus *key);

/* ---- opening ---- */

/* Finds a location's backend and paths, preferring an uncommitted file. */
static ResolvedFile
resolve_as(ObjectStore *store, LakeArena *arena, const char *location, FileKind kind)
{
	const char *own_path = store->uncommitted == NULL ? NULL :
		uncommitted_path(store->uncommitted, location);
	const ObjectVersion *version = object_version_find(store, location);
	ResolvedFile file = {.kind = kind, .is_uncommitted = own_path != NULL};

	file.backend = lake_store_resolve(store, arena, location, &file.candidates);
	if (own_path != NULL && path_is_below(own_path, file.backend->root))
	{
		file.candidates.count = 1;
		file.candidates.paths[0] = lake_strdup(arena, own_path);
	}
	if (version != NULL)
	{
		file.etag = version->etag;
		file.size = version->size;
	}
	else if (!file.backend->ops->is_local)
		file.has_unique_name = object_is_identified_by_name(store, location, kind);
	return file;
}

/* For metadata, and for requests that bypass the caches, which then prove no access to data */
static ResolvedFile
resolve_file(ObjectStore *store, LakeArena *arena, const char *location)
{
	return resolve_as(store, arena, location, FILE_METADATA);
}

/*
 * Can a file be opened without finding out which candidate exists?  In a bucket
 * that would cost a request for each file in a directory such as "city=S%C3%A3o",
 * so keys from manifests are taken literally, as Iceberg's S3FileIO does.
 */
static bool
can_trust_size(const ResolvedFile *file, int64_t size)
{
	return size > 0 && (file->candidates.count == 1 || file->backend->root[0] != '\0');
}

/* Opens the first candidate that exists, and moves its path to the front. */
static InputFile *
open_direct(ResolvedFile *resolved, LakeArena *arena, const char *location, int64_t size)
{
	StoreBackend *backend = resolved->backend;

	for (int i = 0; i < resolved->candidates.count; i++)
	{
		char	   *path = resolved->candidates.paths[i];

		/* A request that was sent ahead may have fetched another version. */
		InputFile  *file = resolved->etag != NULL && size != LAKE_SIZE_UNKNOWN ?
			backend->ops->open(backend, arena, path, size) :
			prefetch_open(backend, arena, path, size);

		if (file == NULL)
			continue;
		file->backend = backend;
		file->kind = resolved->kind;
		file->location = lake_strdup(arena, location);
		if (size == LAKE_SIZE_UNKNOWN && !resolved->is_uncommitted)
			cache_access_note_read(backend, path, file->kind, file->requested_ms);
		resolved->candidates.paths[0] = path;
		return file;
	}
	return NULL;
}

/* Without a proof of access, fetching the file takes no longer than obtaining one. */
static int64_t
cached_size(const ResolvedFile *file, LakeArena *arena)
{
	const char *path = file->candidates.paths[0];

	if ((!file->has_unique_name && file->etag == NULL) ||
		(!file->is_uncommitted && !cache_access_is_proven(file->backend, path, file->kind)))
		return LAKE_SIZE_UNKNOWN;
	return cached_file_size(arena, file->backend, path, file->kind, file->etag);
}

static InputFile *
open_cached(ObjectStore *store, LakeArena *arena, const char *location, int64_t size, FileKind kind)
{
	ResolvedFile resolved = resolve_as(store, arena, location, kind);
	InputFile  *file;

	if (!can_trust_size(&resolved, size))
		size = cached_size(&resolved, arena);
	file = open_direct(&resolved, arena, location, size);

	/* The cache would not remember the encoding. */
	if (file == NULL || file->is_gzip_encoded)
		return file;
	if (size == LAKE_SIZE_UNKNOWN && resolved.etag != NULL &&
		file->version != object_version_hash(resolved.etag, (uint64_t) resolved.size))
		return file;
	file->etag = resolved.etag;
	file->is_immutable = !needs_stat(&resolved);

	/* Reading a file that awaits its upload must not put it into the cache. */
	if (resolved.is_uncommitted ? cached_size(&resolved, arena) < 0 : !file->is_immutable)
		return file;
	if (size == LAKE_SIZE_UNKNOWN)
		cache_access_share(resolved.backend, resolved.candidates.paths[0], kind,
						   file->requested_ms);
	return cached_file_open(arena, file, resolved.candidates.paths[0], size == LAKE_SIZE_UNKNOWN);
}

InputFile *
lake_file_find_cached(ObjectStore *store, LakeArena *arena, const char *location)
{
	return open_cached(store, arena, location, LAKE_SIZE_UNKNOWN, FILE_METADATA);
}

InputFile *
lake_file_cache_rest(LakeArena *arena, InputFile *file)
{
	ResolvedFile resolved;

	if (file->is_immutable || file->seen_etag[0] == '\0' ||
		cache_access_disk(file->backend) == NULL)
		return file;
	resolved = resolve_file(file->backend->store, arena, file->location);
	if (resolved.is_uncommitted)
		return file;
	file->etag = file->seen_etag;
	return cached_file_open(arena, file, resolved.candidates.paths[0], false);
}

bool
lake_file_is_cached(ObjectStore *store, LakeArena *arena, const char *location)
{
	ResolvedFile resolved;

	if (!lake_store_allows(store, arena, lake_store_canonical(store, arena, location)))
		return false;
	resolved = resolve_file(store, arena, location);
	return cached_size(&resolved, arena) != LAKE_SIZE_UNKNOWN;
}

InputFile *
lake_file_open_ahead(ObjectStore *store, LakeArena *arena, const char *location,
					 int64_t size, FileKind kind)
{
	ResolvedFile resolved = resolve_file(store, arena, location);

	if (!can_trust_size(&resolved, size) || resolved.is_uncommitted ||
		resolved.backend->ops->read_start == NULL)
		return NULL;
	return open_cached(store, arena, location, size, kind);
}

void
lake_file_find_ahead(ObjectStore *store, LakeArena *arena, const char *location)
{
	ResolvedFile resolved;

	/* Leave the error for a forbidden location to its reader. */
	if (!lake_store_allows(store, arena, lake_store_canonical(store, arena, location)))
		return;
	resolved = resolve_file(store, arena, location);
	if (!resolved.is_uncommitted)
		prefetch_start_open(resolved.backend, arena, resolved.candidates.paths[0],
							LAKE_OPEN_AHEAD_SIZE);
}

InputFile *
lake_file_find(ObjectStore *store, LakeArena *arena, const char *location)
{
	ResolvedFile resolved = resolve_file(store, arena, location);

	return open_direct(&resolved, arena, location, LAKE_SIZE_UNKNOWN);
}

[[noreturn]] static void
throw_missing(ObjectStore *store, LakeArena *arena, const char *location, const char *what)
{
	store_throw_missing(resolve_file(store, arena, location).backend, what, location);
}

InputFile *
lake_file_open_sized(ObjectStore *store, LakeArena *arena, const char *location,
					 int64_t size, FileKind kind, const char *what)
{
	InputFile  *file = open_cached(store, arena, location, size, kind);

	if (file == NULL)
		throw_missing(store, arena, location, what);
	return file;
}

InputFile *
lake_file_open_deferred(ObjectStore *store, LakeArena *arena, const char *location,
						FileKind kind, const char *what, LakeFileStatus *key)
{
	ResolvedFile resolved = resolve_as(store, arena, location, kind);
	InputFile  *file;

	if (resolved.backend->ops->open_deferred == NULL)
		return NULL;
	if (!make_cache_key(&resolved, arena, key))
		throw_missing(store, arena, location, what);
	file = resolved.backend->ops->open_deferred(resolved.backend, arena, key);
	file->kind = kind;
	file->location = lake_strdup(arena, location);
	return file;
}

InputFile *
lake_file_open(ObjectStore *store, LakeArena *arena, const char *location,
			   const char *what)
{
	const ObjectVersion *listed = object_version_find(store, location);
	InputFile  *file = listed != NULL && listed->etag != NULL ?
		open_cached(store, arena, location, listed->size, FILE_DATA) :
		lake_file_find(store, arena, location);

	if (file == NULL)
		throw_missing(store, arena, location, what);
	return file;
}

InputFile *
lake_file_open_stream(ObjectStore *store, LakeArena *arena, const char *location)
{
	const ObjectVersion *listed = object_version_find(store, location);
	bool		is_listed = listed != NULL && listed->etag != NULL;
	InputFile  *file = is_listed ?
		open_cached(store, arena, location, LAKE_SIZE_UNKNOWN, FILE_DATA) :
		lake_file_find(store, arena, location);

	if (file == NULL)
		throw_missing(store, arena, location, "file");

	/*
	 * The response had another ETag than the listing.  A conditional read
	 * finds out why.
	 */
	if (is_listed && file->etag == NULL && !file->is_gzip_encoded)
		return lake_file_open(store, arena, location, "file");
	file->accepts_gzip = file->is_gzip_encoded;
	return file;
}

static bool
stat_file(const ResolvedFile *file, LakeArena *arena, LakeFileStatus *status)
{
	*status = (LakeFileStatus) {0};
	for (int i = 0; i < file->candidates.count; i++)
	{
		if (!file->backend->ops->stat(file->backend, arena, file->candidates.paths[i], status))
			continue;
		if (!file->is_uncommitted)
			cache_access_note_read(file->backend, file->candidates.paths[i], file->kind,
								   status->requested_ms);
		return true;
	}
	return false;
}

bool
lake_file_find_status(ObjectStore *store, LakeArena *arena, const char *location,
					  LakeFileStatus *status)
{
	ResolvedFile file = resolve_file(store, arena, location);

	return stat_file(&file, arena, status);
}

void
lake_file_stat(ObjectStore *store, LakeArena *arena, const char *location,
			   const char *what, LakeFileStatus *status)
{
	if (!lake_file_find_status(store, arena, location, status))
		throw_missing(store, arena, location, what);
}

const char *
lake_files_find_missing(ObjectStore *store, LakeArena *arena, const char *const *locations,
						size_t count)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake file probes");
	LakeArena  *probes[PROBES_AHEAD];
	const char *missing = NULL;

	for (size_t done = 0, started = 0; done < count && missing == NULL; done++)
	{
		lake_check_interrupts();
		for (; started < count && started < done + PROBES_AHEAD; started++)
		{
			LakeArena  *probe = lake_arena_create(scratch, "lake file probe");
			ResolvedFile file = resolve_file(store, probe, locations[started]);

			probes[started % PROBES_AHEAD] = probe;
			if (!file.is_uncommitted)
				prefetch_start_open(file.backend, probe, file.candidates.paths[0], 1);
		}
		if (lake_file_find(store, probes[done % PROBES_AHEAD], locations[done]) == NULL)
			missing = locations[done];
		lake_arena_destroy(probes[done % PROBES_AHEAD]);
	}
	lake_arena_destroy(scratch);
	return missing;
}

/* ---- caching ---- */

/*
 * A name such as v1.metadata.json is reused when a table is recreated, and a
 * transaction can rewrite its own files, so those are always verified.
 */
static bool
needs_stat(const ResolvedFile *file)
{
	return file->backend->ops->is_local ||
		file->backend->cache_scope == NULL || file->is_uncommitted ||
		(!file->has_unique_name && file->etag == NULL);
}

/*
 * Like stat_file(), but uses and extends the store's known files.  Remote files are left out,
 * because their stat also checks the credentials.
 */
static bool
stat_unless_known(const ResolvedFile *file, LakeArena *arena, LakeFileStatus *status)
{
	BytesMap   *files = file->backend->store->known_files;
	const char *path = file->candidates.paths[0];
	LakeFileStatus *known;

	if (files == NULL || !file->backend->ops->is_local || file->is_uncommitted)
		return stat_file(file, arena, status);
	known = bytes_map_find(files, text_as_bytes(path));
	if (known == NULL)
	{
		if (!stat_file(file, arena, status))
			return false;
		known = lake_alloc(files->arena, sizeof *known);
		*known = *status;
		known->path = lake_strdup(files->arena, status->path);
		bytes_map_add(files, text_as_bytes(lake_strdup(files->arena, path)), known);
	}
	*status = *known;
	return true;
}

/* Returns false if the key needs a stat and the file does not exist. */
static bool
make_cache_key(const ResolvedFile *file, LakeArena *arena, LakeFileStatus *key)
{
	const ObjectStore *store = file->backend->store;
	const char *scope = file->backend->cache_scope;
	LakeBytes	region;

	memset(key, 0, sizeof *key);
	key->path = file->candidates.paths[0];
	if (file->etag != NULL)
		key->version = object_version_hash(file->etag, (uint64_t) file->size);
	if (needs_stat(file) && !stat_unless_known(file, arena, key))
		return false;
	if (scope == NULL)
		return true;
	region = cache_access_region(store, key->path);
	key->path = lake_printf(arena, "%s %zu:%s%zu:%.*s%s",
							object_version_tag(store, key->path, file->kind, file->etag),
							strlen(scope), scope, region.len, (int) region.len, region.data,
							key->path);
	return true;
}

void
lake_file_cache_key(ObjectStore *store, LakeArena *arena, const char *location,
					FileKind kind, const char *what, LakeFileStatus *key)
{
	ResolvedFile file = resolve_as(store, arena, location, kind);

	if (!make_cache_key(&file, arena, key))
		throw_missing(store, arena, location, what);
}

void *
lake_file_cache_peek(ObjectStore *store, LakeArena *holder, const char *location,
					 FileKind kind, const char *what)
{
	ResolvedFile file = resolve_as(store, holder, location, kind);
	LakeFileStatus key;

	if (store->cache == NULL || needs_stat(&file))
		return NULL;
	lake_file_cache_key(store, holder, location, kind, what, &key);
	return cache_find(store->cache, holder, what, key.path, key.version);
}

void
lake_file_check_access(ObjectStore *store, LakeArena *arena, const char *location,
					   FileKind kind, const char *what)
{
	ResolvedFile file = resolve_as(store, arena, location, kind);

	for (int i = 0; i < file.candidates.count; i++)
	{
		if (cache_access_check(file.backend, file.candidates.paths[i], kind))
			return;
	}
	if (what != NULL)
		throw_missing(store, arena, location, what);
}

void *
lake_file_cache_lookup(ObjectStore *store, LakeArena *holder, const char *location,
					   const char *what, LakeFileStatus *key)
{
	void	   *value;

	if (store->cache == NULL)
		return NULL;
	lake_file_cache_key(store, holder, location, FILE_METADATA, what, key);
	value = cache_find(store->cache, holder, what, key->path,
					   key->version);

	/* A key that has an identity comes from a stat, which has checked access. */
	if (value != NULL && key->identity == 0)
		lake_file_check_access(store, holder, location, FILE_METADATA, what);
	store->counters.cache_hits += value != NULL;
	return value;
}

void
lake_file_cache_insert(ObjectStore *store, LakeArena *holder, const char *what,
					   const LakeFileStatus *key, LakeArena *entry, void *value)
{
	if (store->cache == NULL)
		lake_arena_adopt(holder, entry);
	else
		cache_add(store->cache, holder, what, key->path, key->version,
				  entry, value);
}

void
lake_file_cache_written(ObjectStore *store, LakeArena *holder, const char *location,
						const char *what, LakeArena *entry, void *value)
{
	ResolvedFile file = resolve_file(store, holder, location);
	LakeFileStatus key;

	/* Use the key that later transactions will look for. */
	file.is_uncommitted = false;
	lake_arena_adopt(holder, entry);
	if (make_cache_key(&file, holder, &key))
		lake_file_cache_insert(store, holder, what, &key, entry, value);
}

/* ---- reading ---- */

static void
check_range(const ReadRange *range)
{
	const InputFile *file = range->file;

	if (range->offset > file->size || range->len > file->size - range->offset)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "file \"%s\" of %llu bytes is too short for a read at offset %llu of %zu bytes",
				   file->location, (unsigned long long) file->size,
				   (unsigned long long) range->offset, range->len);
}

/* Removes the first len bytes from a range, and returns them. */
static ReadRange
take_prefix(ReadRange *range, size_t len)
{
	ReadRange	prefix = {range->file, range->offset, len, range->dst};

	if (len > 0)
		range->dst = (char *) range->dst + len;
	range->offset += len;
	range->len -= len;
	return prefix;
}

void
lake_file_read(InputFile *file, uint64_t offset, size_t len, void *dst)
{
	ReadRange	range = {file, offset, len, dst};

	check_range(&range);
	(void) take_prefix(&range, prefetch_read(&range));
	if (range.len == 0)
		return;
	file->backend->ops->read(&range);
	file->backend->store->counters.bytes_read += range.len;
}

LakeBytes
lake_file_read_all(InputFile *file, LakeArena *arena, size_t limit)
{
	LakeBytes	bytes;
	uint8_t    *data;

	if (file->size > limit)
		lake_throw(LAKE_ERROR_LIMIT,
				   "file \"%s\" of %llu bytes is larger than the limit of %zu",
				   file->location, (unsigned long long) file->size, limit);
	data = lake_alloc_raw(arena, (size_t) file->size + 1);
	lake_file_read(file, 0, (size_t) file->size, data);
	bytes.data = data;
	bytes.len = (size_t) file->size;
	return bytes;
}

bool
lake_file_can_prefetch(const InputFile *file)
{
	return file->backend->ops->read_start != NULL;
}

static bool
is_pending_in(const BatchRead *read, const StoreBackend *backend)
{
	return read->range.len > 0 && read->range.file->backend == backend;
}

/* Passes one backend all of its ranges together, so that it can coalesce them. */
static void
start_reads(LakeArena *arena, ReadBatch *batch, StoreBackend *backend)
{
	ReadRange  *ranges = lake_alloc_array(arena, (size_t) batch->count,
										  sizeof *ranges);
	int			count = 0;
	void	   *started;

	for (int i = 0; i < batch->count; i++)
	{
		BatchRead  *read = &batch->reads[i];

		if (!is_pending_in(read, backend))
			continue;
		read->index = count;
		ranges[count++] = read->range;
		backend->store->counters.bytes_read += read->range.len;
	}
	started = backend->ops->read_start(backend, arena, ranges, count);
	for (int i = 0; i < batch->count; i++)
	{
		if (is_pending_in(&batch->reads[i], backend))
			batch->reads[i].started = started;
	}
}

ReadBatch *
lake_read_start(LakeArena *arena, const ReadRange *ranges, int count)
{
	ReadBatch  *batch = lake_alloc(arena, sizeof *batch);

	batch->count = count;
	batch->reads = lake_alloc_array(arena, (size_t) count, sizeof *batch->reads);
	for (int i = 0; i < count; i++)
	{
		check_range(&ranges[i]);
		batch->reads[i].range = ranges[i];
		batch->reads[i].prefetched = take_prefix(&batch->reads[i].range,
												 prefetch_covered(&ranges[i]));
	}
	for (int i = 0; i < count; i++)
	{
		if (batch->reads[i].range.len > 0 && batch->reads[i].started == NULL &&
			lake_file_can_prefetch(ranges[i].file))
			start_reads(arena, batch, ranges[i].file->backend);
	}
	return batch;
}

void
lake_read_wait(ReadBatch *batch, int index)
{
	BatchRead  *read = &batch->reads[index];
	const ReadRange *range = &read->range;

	if (read->is_done)
		return;
	lake_file_read(range->file, read->prefetched.offset, read->prefetched.len,
				   read->prefetched.dst);
	if (read->started != NULL)
		range->file->backend->ops->read_wait(read->started, read->index);
	else
		lake_file_read(range->file, range->offset, range->len, range->dst);
	read->is_done = true;
}

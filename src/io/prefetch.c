/*
 * The prefetched ranges of a store.
 *
 * Prefetches form a circular list with an empty head.  Every member, including
 * the head, unlinks itself when its arena is reset, so the store and its
 * prefetches can be freed in any order.
 */
#include <string.h>

#include "io/prefetch.h"

typedef struct Prefetch
{
	struct Prefetch *prev;
	struct Prefetch *next;
	const char *location;
	uint64_t	file_size;
	int			count;
	ReadRange  *ranges;
	bool	   *is_filled;		/* per range */
	void	   *batch;			/* the backend's handle */
	void	   *opening;		/* or that of open_start; location is a path */
} Prefetch;

static void
unlink_prefetch(void *arg)
{
	Prefetch   *prefetch = arg;

	prefetch->prev->next = prefetch->next;
	prefetch->next->prev = prefetch->prev;
}

static Prefetch *
create_prefetch(LakeArena *arena)
{
	Prefetch   *prefetch = lake_alloc(arena, sizeof *prefetch);

	prefetch->prev = prefetch->next = prefetch;
	lake_defer(arena, unlink_prefetch, prefetch);
	return prefetch;
}

static void
link_prefetch(ObjectStore *store, Prefetch *prefetch)
{
	if (store->prefetches == NULL)
		store->prefetches = create_prefetch(store->arena);
	prefetch->next = store->prefetches;
	prefetch->prev = store->prefetches->prev;
	prefetch->prev->next = prefetch;
	prefetch->next->prev = prefetch;
}

/* Finds the oldest prefetch with a range that contains offset, or NULL. */
static Prefetch *
find_prefetch(const InputFile *file, uint64_t offset, int *index)
{
	Prefetch   *head = file->backend->store->prefetches;

	if (head == NULL)
		return NULL;
	for (Prefetch *prefetch = head->next; prefetch != head; prefetch = prefetch->next)
	{
		if (prefetch->file_size != file->size ||
			strcmp(prefetch->location, file->location) != 0)
			continue;
		for (*index = 0; *index < prefetch->count; ++*index)
		{
			const ReadRange *range = &prefetch->ranges[*index];

			if (offset >= range->offset && offset - range->offset < range->len)
				return prefetch;
		}
	}
	return NULL;
}

/* Measures, and optionally copy, the prefetched bytes at the start of a range. */
static size_t
visit_covered(const ReadRange *range, bool copy)
{
	size_t		done = 0;
	Prefetch   *prefetch;
	int			index;

	while (done < range->len &&
		   (prefetch = find_prefetch(range->file, range->offset + done, &index)) != NULL)
	{
		const ReadRange *source = &prefetch->ranges[index];
		size_t		skip = (size_t) (range->offset + done - source->offset);
		size_t		len = source->len - skip;

		if (len > range->len - done)
			len = range->len - done;
		if (copy)
		{
			if (!prefetch->is_filled[index])
				source->file->backend->ops->read_wait(prefetch->batch, index);
			prefetch->is_filled[index] = true;
			if (range->file->seen_etag[0] == '\0' && source->file->seen_etag[0] != '\0')
				strcpy(range->file->seen_etag, source->file->seen_etag);
			memcpy((char *) range->dst + done, (char *) source->dst + skip, len);
		}
		done += len;
	}
	return done;
}

size_t
prefetch_covered(const ReadRange *range)
{
	return visit_covered(range, false);
}

size_t
prefetch_read(const ReadRange *range)
{
	return visit_covered(range, true);
}

static bool
needs_fetch(const ReadRange *range)
{
	const InputFile *file = range->file;
	const ObjectStoreOps *ops = file->backend->ops;

	return range->offset <= file->size && range->len <= file->size - range->offset &&
		prefetch_covered(range) < range->len &&
		(ops->is_cached == NULL || !ops->is_cached(range));
}

void
prefetch_start(LakeArena *arena, const ReadRange *ranges, int count)
{
	Prefetch   *prefetch = create_prefetch(arena);
	StoreBackend *backend = NULL;

	prefetch->ranges = lake_alloc_array(arena, (size_t) count, sizeof *ranges);
	prefetch->is_filled = lake_alloc_array(arena, (size_t) count, sizeof(bool));
	for (int i = 0; i < count; i++)
	{
		ReadRange	range = ranges[i];

		if (!needs_fetch(&range))
			continue;
		range.dst = lake_alloc_raw(arena, range.len);
		prefetch->ranges[prefetch->count++] = range;
		backend = range.file->backend;
		backend->store->counters.bytes_read += range.len;
	}
	if (backend == NULL)
		return;
	prefetch->location = lake_strdup(arena, ranges[0].file->location);
	prefetch->file_size = ranges[0].file->size;
	prefetch->batch = backend->ops->read_start(backend, arena, prefetch->ranges,
											   prefetch->count);
	link_prefetch(backend->store, prefetch);
}

void
prefetch_start_open(StoreBackend *backend, LakeArena *arena, const char *path, size_t len)
{
	Prefetch   *prefetch;

	if (backend->ops->open_start == NULL)
		return;
	prefetch = create_prefetch(arena);
	prefetch->location = path;
	prefetch->opening = backend->ops->open_start(backend, arena, path, len);
	link_prefetch(backend->store, prefetch);
}

InputFile *
prefetch_open(StoreBackend *backend, LakeArena *arena, const char *path, int64_t size)
{
	Prefetch   *head = backend->store->prefetches;

	if (head == NULL)
		return backend->ops->open(backend, arena, path, size);
	for (Prefetch *at = head->next; at != head; at = at->next)
	{
		InputFile  *file;

		if (at->opening == NULL || strcmp(at->location, path) != 0)
			continue;
		file = backend->ops->open_wait(at->opening, arena);
		if (file != NULL && (size == LAKE_SIZE_UNKNOWN || file->size == (uint64_t) size))
			return file;
	}
	return backend->ops->open(backend, arena, path, size);
}

void
prefetch_poll(ObjectStore *store)
{
	if (store->prefetches == NULL || store->prefetches->next == store->prefetches)
		return;
	for (StoreBackend *backend = store->backends; backend != NULL; backend = backend->next)
	{
		if (backend->ops->poll != NULL)
			backend->ops->poll();
	}
}

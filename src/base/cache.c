/*
 * LRU cache of values parsed from files.
 *
 * Entries are linked into a chained hash table, for lookup by path, and a list
 * ordered by last use, for eviction.  A pin is a cleanup callback on the
 * holder's arena, so it is also released after an error.
 *
 * Under plain LRU, a repeated scan of more files than fit would evict each entry
 * just before it is needed.  We therefore remember when evicted entries were last
 * used.  If one returns, and every cached entry has been used since then, it is
 * needed less often than they are and becomes the next victim.  This is the rule
 * of LIRS (Jiang and Zhang, 2002).
 *
 * An entry that alone exceeds the limit is destroyed when its last pin is released.
 * Evicting others could not make room for it, so it does not count.
 *
 * A busy table would fill the cache with versions that nobody reads again, so a
 * new version evicts those that it supersedes, even below the limit.
 *
 * Insertion does everything that can throw before it links the entry.  An
 * error therefore leaves the cached entries unchanged and the new entry's
 * arena still owned by the caller.
 */
#include <string.h>

#include "base/cache.h"
#include "base/hash.h"

#define FIRST_BUCKETS	64
#define EVICTED_SLOTS	16384
#define LABEL_BUCKETS	1024

/* Superseded versions that stay cached; the next one is built from the latest. */
#define KEPT_VERSIONS	2

/* Only the versions declared last are searched for those.  The rest are left to the size limit. */
#define SEARCHED_VERSIONS 200

typedef struct CacheEntry CacheEntry;

/* These lists spare each commit a search of the whole cache. */
typedef enum EntryList
{
	LIST_VERSIONS,				/* the most recently declared comes first */
	LIST_LABEL,					/* a bucket of LakeCache.labels */
	ENTRY_LISTS
} EntryList;

struct CacheEntry
{
	CacheEntry *chain;			/* next entry in the hash bucket */
	CacheEntry *newer;			/* NULL for the most recently used entry */
	CacheEntry *older;
	CacheEntry *next[ENTRY_LISTS];
	CacheEntry **link[ENTRY_LISTS]; /* what points here; NULL if not listed */
	LakeCache  *cache;
	LakeArena  *arena;			/* owns the value, the path and this struct */
	const char *kind;
	const char *path;
	uint64_t	hash;			/* hash of path */
	uint64_t	version;
	void	   *value;
	size_t		bytes;			/* size of arena when last measured */
	size_t		pin_count;
	LakeArena  *holder;			/* see cache_holder_for(); or NULL */
	uint64_t	used_at;		/* LakeCache.clock at the last use */
	uint64_t	rank;			/* the same, unless linked as the oldest */
	uint64_t	label;			/* shared by a version and its parts; or 0 */
	CacheSupersedes supersedes; /* NULL unless the value is a version */
	bool		is_oversized;	/* did it exceed the limit when measured? */
	bool		is_replaced;	/* removed from the hash table; destroy when
								 * the last pin is released */
};

/* What is remembered of an evicted entry, until another takes its slot */
typedef struct Evicted
{
	uint64_t	hash;
	uint64_t	used_at;
} Evicted;

struct LakeCache
{
	LakeArena  *arena;
	size_t		limit;
	size_t		oversized_bytes;	/* included in statistics.bytes */
	size_t		bucket_count;	/* a power of two */
	CacheEntry **buckets;
	CacheEntry *newest;
	CacheEntry *oldest;
	CacheEntry *last_pinned;	/* it and all older ones are pinned; or NULL */
	CacheEntry *versions;
	CacheEntry *labels[LABEL_BUCKETS];
	uint64_t	clock;			/* counts the uses of entries */
	Evicted    *evicted;		/* NULL until the cache is first full */
	CacheStatistics statistics;
};

/*
 * One pin, allocated in the holder's arena.  entry is NULL until set_pin().
 */
typedef struct CachePin
{
	CacheEntry *entry;
} CachePin;

LakeCache *
cache_create(LakeArena *arena)
{
	LakeCache  *cache = lake_alloc(arena, sizeof *cache);

	/* After this call, cache_set_limit() allocates nothing and cannot throw. */
	lake_arena_exempt(arena, 0);
	cache->arena = arena;
	cache->limit = SIZE_MAX;
	cache->bucket_count = FIRST_BUCKETS;
	cache->buckets = lake_alloc_array(arena, FIRST_BUCKETS,
									  sizeof *cache->buckets);
	return cache;
}

/* ---- LRU list and hash table ---- */

static void
link_newest(LakeCache *cache, CacheEntry *entry)
{
	entry->used_at = entry->rank = ++cache->clock;
	entry->newer = NULL;
	entry->older = cache->newest;
	if (cache->newest != NULL)
		cache->newest->newer = entry;
	else
		cache->oldest = entry;
	cache->newest = entry;
}

/* Links a new entry as the newest, or as the oldest if it is too rarely used. */
static void
link_added(LakeCache *cache, CacheEntry *entry)
{
	const Evicted *slot = cache->evicted == NULL ? NULL :
		&cache->evicted[entry->hash % EVICTED_SLOTS];
	CacheEntry *oldest = cache->oldest;

	if (slot == NULL || slot->hash != entry->hash || oldest == NULL || slot->used_at > oldest->rank)
	{
		link_newest(cache, entry);
		return;
	}
	entry->used_at = ++cache->clock;
	entry->rank = oldest->rank;
	entry->newer = oldest;
	cache->oldest = oldest->older = entry;
}

/* Removes an entry from the LRU list. */
static void
unlink_lru(LakeCache *cache, CacheEntry *entry)
{
	if (cache->last_pinned == entry)
		cache->last_pinned = entry->older;
	if (entry->newer != NULL)
		entry->newer->older = entry->older;
	else
		cache->newest = entry->older;
	if (entry->older != NULL)
		entry->older->newer = entry->newer;
	else
		cache->oldest = entry->newer;
}

static void
unlink_list(CacheEntry *entry, EntryList list)
{
	if (entry->link[list] == NULL)
		return;
	*entry->link[list] = entry->next[list];
	if (entry->next[list] != NULL)
		entry->next[list]->link[list] = entry->link[list];
	entry->link[list] = NULL;
}

/* Adds or moves an entry to the head of a list. */
static void
link_list(CacheEntry **head, CacheEntry *entry, EntryList list)
{
	unlink_list(entry, list);
	entry->next[list] = *head;
	if (*head != NULL)
		(*head)->link[list] = &entry->next[list];
	entry->link[list] = head;
	*head = entry;
}

static CacheEntry **
bucket_of(const LakeCache *cache, uint64_t hash)
{
	return &cache->buckets[hash & (cache->bucket_count - 1)];
}

static void
unlink_bucket(LakeCache *cache, CacheEntry *entry)
{
	CacheEntry **link = bucket_of(cache, entry->hash);

	while (*link != entry)
		link = &(*link)->chain;
	*link = entry->chain;
}

static void
link_bucket(LakeCache *cache, CacheEntry *entry)
{
	CacheEntry **bucket = bucket_of(cache, entry->hash);

	entry->chain = *bucket;
	*bucket = entry;
}

/* Doubles the hash table once it has as many entries as buckets.  Can throw. */
static void
grow(LakeCache *cache)
{
	CacheEntry **old = cache->buckets;
	CacheEntry **fresh;

	if (cache->statistics.entries < cache->bucket_count)
		return;
	fresh = lake_alloc_array(cache->arena, cache->bucket_count * 2,
							 sizeof *fresh);
	cache->buckets = fresh;
	cache->bucket_count *= 2;
	for (CacheEntry *entry = cache->newest; entry != NULL;
		 entry = entry->older)
	{
		if (!entry->is_replaced)
			link_bucket(cache, entry);
	}
	lake_free(cache->arena, old);
}

static CacheEntry *
find(const LakeCache *cache, const char *kind, const char *path,
	 uint64_t hash)
{
	CacheEntry *entry = *bucket_of(cache, hash);

	while (entry != NULL &&
		   (entry->hash != hash || strcmp(entry->path, path) != 0 ||
			strcmp(entry->kind, kind) != 0))
		entry = entry->chain;
	return entry;
}

/* ---- eviction ---- */

static void
count_bytes(LakeCache *cache, CacheEntry *entry)
{
	entry->is_oversized = entry->bytes > cache->limit && entry->pin_count > 0;
	cache->statistics.bytes += entry->bytes;
	cache->oversized_bytes += entry->is_oversized ? entry->bytes : 0;
}

static void
uncount_bytes(LakeCache *cache, const CacheEntry *entry)
{
	cache->statistics.bytes -= entry->bytes;
	cache->oversized_bytes -= entry->is_oversized ? entry->bytes : 0;
}

static void
destroy(LakeCache *cache, CacheEntry *entry)
{
	unlink_lru(cache, entry);
	unlink_list(entry, LIST_VERSIONS);
	unlink_list(entry, LIST_LABEL);
	if (!entry->is_replaced)
		unlink_bucket(cache, entry);
	cache->statistics.entries--;
	uncount_bytes(cache, entry);
	lake_arena_destroy(entry->arena);
}

/*
 * Evicts unpinned entries, oldest first, while the cache exceeds its limit.  A transaction on many
 * tables pins thousands of entries, so it skips those that it has passed before.
 */
static void
trim(LakeCache *cache)
{
	CacheEntry *entry = cache->last_pinned != NULL ? cache->last_pinned->newer : cache->oldest;

	while (entry != NULL && cache->statistics.bytes - cache->oversized_bytes > cache->limit)
	{
		CacheEntry *newer = entry->newer;

		if (entry->pin_count == 0)
		{
			if (cache->evicted != NULL)
				cache->evicted[entry->hash % EVICTED_SLOTS] = (Evicted) {entry->hash,
																		 entry->used_at};
			destroy(cache, entry);
		}
		else
			cache->last_pinned = entry;
		entry = newer;
	}
}

void
cache_set_limit(LakeCache *cache, size_t bytes)
{
	lake_arena_exempt(cache->arena, bytes);
	cache->limit = bytes;
	trim(cache);
}

/*
 * Retires a superseded entry.  If it is pinned, hide it from lookups and let
 * release() destroy it later.
 */
static void
replace(LakeCache *cache, CacheEntry *entry)
{
	if (entry->pin_count == 0)
	{
		destroy(cache, entry);
		return;
	}
	unlink_bucket(cache, entry);
	entry->is_replaced = true;
}

/* Eviction frees the entries that are not pinned. */
void
cache_invalidate(LakeCache *cache)
{
	for (CacheEntry *entry = cache->newest; entry != NULL; entry = entry->older)
	{
		if (!entry->is_replaced)
			unlink_bucket(cache, entry);
		entry->is_replaced = true;
	}
}

/* ---- pinning ---- */

/* Arena cleanup callback that releases the pin in a CachePin. */
static void
release(void *arg)
{
	CacheEntry *entry = ((CachePin *) arg)->entry;
	LakeCache  *cache;

	if (entry == NULL)
		return;
	cache = entry->cache;
	/* This releases other pins, so do it while ours still prevents eviction. */
	if (entry->pin_count == 1 && entry->holder != NULL)
	{
		lake_arena_destroy(entry->holder);
		entry->holder = NULL;
	}
	entry->pin_count--;
	/* Ranks never decrease from the oldest entry to the newest. */
	if (entry->pin_count == 0 && cache->last_pinned != NULL &&
		entry->rank <= cache->last_pinned->rank)
		cache->last_pinned = NULL;
	if (entry->pin_count == 0 && (entry->is_replaced || entry->is_oversized))
		destroy(cache, entry);
	else
		trim(cache);
}

/*
 * Allocates and registers an unused pin.  This can throw, so it is separate from
 * set_pin(), which cannot.
 */
static CachePin *
prepare_pin(LakeArena *holder)
{
	CachePin   *pin = lake_alloc(holder, sizeof *pin);

	lake_defer(holder, release, pin);
	return pin;
}

static void
set_pin(CachePin *pin, CacheEntry *entry)
{
	pin->entry = entry;
	entry->pin_count++;
}

/* ---- lookup and insertion ---- */

void *
cache_find(LakeCache *cache, LakeArena *holder, const char *kind,
		   const char *path, uint64_t version)
{
	uint64_t	hash = hash_xxh64(path, strlen(path), 0);
	CacheEntry *entry = find(cache, kind, path, hash);

	if (entry == NULL || entry->version != version)
		return NULL;
	set_pin(prepare_pin(holder), entry);
	unlink_lru(cache, entry);
	link_newest(cache, entry);
	return entry->value;
}

void *
cache_search(LakeCache *cache, LakeArena *holder, const char *kind,
			 bool (*matches) (const void *value, const void *arg), const void *arg)
{
	CachePin   *pin = prepare_pin(holder);

	for (CacheEntry *entry = cache->newest; entry != NULL; entry = entry->older)
	{
		if (strcmp(entry->kind, kind) == 0 && matches(entry->value, arg))
		{
			set_pin(pin, entry);
			return entry->value;
		}
	}
	return NULL;
}

void
cache_add(LakeCache *cache, LakeArena *holder, const char *kind,
		  const char *path, uint64_t version, LakeArena *arena, void *value)
{
	CacheEntry *entry = lake_alloc(arena, sizeof *entry);
	CachePin   *pin;
	CacheEntry *older;

	entry->cache = cache;
	entry->arena = arena;
	entry->kind = kind;
	entry->path = lake_strdup(arena, path);
	entry->hash = hash_xxh64(path, strlen(path), 0);
	entry->version = version;
	entry->value = value;
	pin = prepare_pin(holder);
	grow(cache);
	entry->bytes = lake_arena_size(arena);
	if (cache->evicted == NULL && cache->statistics.bytes + entry->bytes > cache->limit)
		cache->evicted = lake_alloc_array(cache->arena, EVICTED_SLOTS, sizeof *cache->evicted);
	/* Nothing below can throw. */
	older = find(cache, kind, path, entry->hash);
	if (older != NULL)
		replace(cache, older);
	lake_arena_adopt(cache->arena, arena);
	link_bucket(cache, entry);
	link_added(cache, entry);
	cache->statistics.entries++;
	set_pin(pin, entry);
	count_bytes(cache, entry);
	trim(cache);
}

/* The value was probably used recently, so this searches from the newest end. */
static CacheEntry *
find_value(const LakeCache *cache, const void *value)
{
	CacheEntry *newer = cache->newest;

	/* An entry that has just been added can be at either end. */
	for (CacheEntry *older = cache->oldest; older != NULL; older = older->newer)
	{
		if (newer->value == value)
			return newer;
		if (older->value == value)
			return older;
		newer = newer->older;
	}
	return NULL;
}

void
cache_measure(LakeCache *cache, const void *value)
{
	CacheEntry *entry = find_value(cache, value);

	if (entry == NULL)
		return;
	uncount_bytes(cache, entry);
	entry->bytes = lake_arena_size(entry->arena);
	count_bytes(cache, entry);
	trim(cache);
}

LakeArena *
cache_holder_for(LakeCache *cache, const void *value)
{
	CacheEntry *entry = find_value(cache, value);

	if (entry == NULL)
		return NULL;
	if (entry->holder == NULL)
		entry->holder = lake_arena_create(entry->arena, "dependent cache entries");
	return entry->holder;
}

/* ---- superseded versions ---- */

static CacheEntry **
label_bucket(LakeCache *cache, uint64_t label)
{
	return &cache->labels[hash_xxh64(&label, sizeof label, 0) % LABEL_BUCKETS];
}

static void
set_label(LakeCache *cache, CacheEntry *entry, uint64_t label)
{
	entry->label = label;
	if (label != 0)
		link_list(label_bucket(cache, label), entry, LIST_LABEL);
}

void
cache_label_part(LakeCache *cache, const void *value, uint64_t label)
{
	CacheEntry *entry = cache == NULL ? NULL : find_value(cache, value);

	if (entry != NULL)
		set_label(cache, entry, label);
}

/* Does a version, or else a part, have this label? */
static bool
has_label(LakeCache *cache, uint64_t label, bool is_version)
{
	for (CacheEntry *entry = *label_bucket(cache, label); entry != NULL && label != 0;
		 entry = entry->next[LIST_LABEL])
	{
		if (entry->label == label && (entry->supersedes != NULL) == is_version)
			return true;
	}
	return false;
}

/* Destroys an unpinned version, and its unpinned parts unless another version shares them. */
static void
destroy_version(LakeCache *cache, CacheEntry *version)
{
	uint64_t	label = version->label;

	destroy(cache, version);
	if (label == 0 || has_label(cache, label, true))
		return;
	for (CacheEntry *entry = *label_bucket(cache, label), *next; entry != NULL; entry = next)
	{
		next = entry->next[LIST_LABEL];
		if (entry->label == label && entry->pin_count == 0)
			destroy(cache, entry);
	}
}

/*
 * Returns an unpinned version that "latest" makes unnecessary, or NULL.  Parts are
 * loaded on demand and built from earlier ones, so one version that has them is kept.
 */
static CacheEntry *
find_superseded(LakeCache *cache, const CacheEntry *latest)
{
	int			count = 0;
	bool		keeps_parts = false;
	CacheEntry *entry = cache->versions;

	for (int i = 0; entry != NULL && i < SEARCHED_VERSIONS; i++, entry = entry->next[LIST_VERSIONS])
	{
		if (entry == latest || entry->supersedes != latest->supersedes ||
			!latest->supersedes(latest->value, entry->value))
			continue;
		count++;
		if (!keeps_parts && has_label(cache, entry->label, false))
			keeps_parts = true;
		else if (count > KEPT_VERSIONS && entry->pin_count == 0)
			return entry;
	}
	return NULL;
}

void
cache_label_version(LakeCache *cache, const void *value, uint64_t label,
					CacheSupersedes supersedes)
{
	CacheEntry *latest = cache == NULL ? NULL : find_value(cache, value);
	CacheEntry *superseded;

	if (latest == NULL)
		return;
	link_list(&cache->versions, latest, LIST_VERSIONS);
	if (latest->supersedes != NULL)
		return;
	set_label(cache, latest, label);
	latest->supersedes = supersedes;
	while ((superseded = find_superseded(cache, latest)) != NULL)
		destroy_version(cache, superseded);
}

size_t
cache_limit(const LakeCache *cache)
{
	return cache->limit;
}

CacheStatistics
cache_statistics(const LakeCache *cache)
{
	return cache->statistics;
}

/*
 * Session-level cache of the directories that each table writes to.
 *
 * Without it, maintaining each of N tables would read N * N metadata files.
 */
#include "postgres.h"

#include "utils/hsearch.h"
#include "utils/inval.h"
#include "utils/memutils.h"
#include "utils/syscache.h"

#include "base/hash.h"
#include "io/location.h"
#include "pg/cleanup/directory_cache.h"
#include "pg/cleanup/known_tables.h"

/* Every table version adds an entry, so the cache is reset at this size. */
#define MAX_BYTES		(32 * 1024 * 1024)

typedef struct CacheEntry
{
	uint64		hash;			/* hash of table key and metadata location */
	List	   *directories;	/* union over all path_maps used to read it */
} CacheEntry;

static MemoryContext cache_context = NULL;
static HTAB * cache = NULL;

/*
 * Syscache callback: discards the cache, since a server's path_map may have
 * changed.  The memory is freed on the next insertion.
 */
static void
invalidate(Datum arg, int cache_id, uint32 hash)
{
	cache = NULL;
}

static uint64
table_version_hash(const KnownTable *table)
{
	return hash_xxh64(table->metadata_location, strlen(table->metadata_location),
					  hash_xxh64(table->key, strlen(table->key), 0));
}

/* Creates an empty cache, freeing the previous one. */
static void
create_cache(void)
{
	HASHCTL		control = {.keysize = sizeof(uint64), .entrysize = sizeof(CacheEntry)};

	if (cache_context == NULL)
	{
		cache_context = AllocSetContextCreate(TopMemoryContext, "lake directories",
											  ALLOCSET_DEFAULT_SIZES);
		CacheRegisterSyscacheCallback(FOREIGNSERVEROID, invalidate, 0);
	}
	cache = NULL;
	MemoryContextReset(cache_context);
	control.hcxt = cache_context;
	cache = hash_create("lake directories", 256, &control,
						HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
}

void
directory_cache_add(const KnownTable *table)
{
	uint64		hash = table_version_hash(table);
	MemoryContext caller;
	CacheEntry *entry;
	ListCell   *cell;
	bool		found;

	if (cache == NULL || MemoryContextMemAllocated(cache_context, true) > MAX_BYTES)
		create_cache();
	entry = hash_search(cache, &hash, HASH_ENTER, &found);
	if (!found)
		entry->directories = NIL;
	foreach(cell, table->directories)
	{
		if (list_member(entry->directories, makeString(lfirst(cell))))
			continue;
		caller = MemoryContextSwitchTo(cache_context);
		entry->directories = lappend(entry->directories,
									 makeString(pstrdup(lfirst(cell))));
		MemoryContextSwitchTo(caller);
	}
}

bool
directory_cache_is_disjoint(const KnownTable *other, const KnownTable *table)
{
	uint64		hash = table_version_hash(other);
	const CacheEntry *entry = cache == NULL ? NULL :
		hash_search(cache, &hash, HASH_FIND, NULL);
	ListCell   *cell;
	ListCell   *own;

	if (entry == NULL)
		return false;
	foreach(cell, entry->directories)
	{
		foreach(own, table->directories)
		{
			if (path_is_below(lfirst(own), strVal(lfirst(cell))) ||
				path_is_below(strVal(lfirst(cell)), lfirst(own)))
				return false;
		}
	}
	return true;
}

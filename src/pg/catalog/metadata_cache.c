/*
 * The session's cache of parsed metadata files, manifest lists and manifests.
 *
 * These files are immutable, so all readers of a path can share one entry.
 * However, a table that is dropped and recreated may reuse file names, so
 * each lookup checks the file's status (see lake_file_cache_lookup).  That
 * also verifies that the caller may access the path.
 */
#include "postgres.h"

#include <limits.h>

#include "access/xlog.h"
#include "utils/guc.h"
#include "utils/memutils.h"

#include "base/cache.h"
#include "pg/catalog/confinement.h"
#include "pg/catalog/lost_metadata.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/catalog/upload_batch.h"
#include "pg/util/runtime_pg.h"

/* Created on first use, in a child of TopMemoryContext */
static LakeCache *cache = NULL;
static int	limit_kb = 65536;

static void
assign_limit(int kilobytes, void *extra)
{
	if (cache != NULL)
		cache_set_limit(cache, (Size) kilobytes * 1024);
}

void
metadata_cache_init(void)
{
	DefineCustomIntVariable("lakefdw.metadata_cache",
							"Sets the maximum memory used to cache parsed metadata and manifests in this session.",
							"Entries that a query is using are kept even if they exceed the limit.",
							&limit_kb, limit_kb, 0, MAX_KILOBYTES,
							PGC_USERSET, GUC_UNIT_KB, NULL, assign_limit, NULL);
}

LakeCache *
metadata_cache(void)
{
	if (cache == NULL)
	{
		MemoryContext context = AllocSetContextCreate(TopMemoryContext,
													  "lake metadata cache",
													  ALLOCSET_SMALL_SIZES);

		cache = cache_create(lake_arena_of(context));
		assign_limit(limit_kb, NULL);
	}
	return cache;
}

const LakeTable *
metadata_cache_open(ObjectStore *store, const TableHandle *handle,
					MemoryContext holder)
{
	const LakeTable *table;

	upload_batch_prepare_read(handle->location);
	confinement_apply(store, location_parent(lake_current_arena(), handle->location));
	if (RecoveryInProgress())
		table = lost_metadata_open(lake_arena_of(holder), store, handle);
	else
		table = format_open_cached(lake_arena_of(holder), store, handle);
	format_evict_superseded(metadata_cache(), table);
	return table;
}

void
metadata_cache_add_written(ObjectStore *store, LakeTable *table)
{
	format_cache_written(lake_current_arena(), store, table);
}

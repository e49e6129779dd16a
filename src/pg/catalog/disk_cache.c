/*
 * The location and settings of the disk cache.
 */
#include "postgres.h"

#include <limits.h>

#include "storage/fd.h"
#include "utils/guc.h"

#include "pg/catalog/disk_cache.h"

/*
 * Base backups skip any name that starts with "pgsql_tmp", and pg_rewind skips
 * such files in subdirectories.  The server deletes temporary files only within
 * tablespaces, so the cache survives a restart.  pg_checksums and pg_upgrade do
 * not look at this directory.
 */
#define CACHE_DIRECTORY	"pgsql_tmp_lakefdw"
#define CACHE_PATH		CACHE_DIRECTORY "/pgsql_tmp.cache"

static BlockCache cache;
static int	cache_size_mb = 1024;
static bool enable_cache = true;

/* Keep files that are already open from writing beyond a new limit. */
static void
assign_cache_size(int megabytes, void *extra)
{
	block_cache_close(&cache);
}

void
disk_cache_init(void)
{
	DefineCustomIntVariable("lakefdw.cache_size",
							"Sets the maximum disk space used to cache files from object stores.",
							"The cache is shared by all sessions. Zero disables it.",
							&cache_size_mb, cache_size_mb, 0, INT_MAX,
							PGC_SIGHUP, GUC_UNIT_MB, NULL, assign_cache_size, NULL);
	DefineCustomBoolVariable("lakefdw.enable_cache",
							 "Enables use of the disk cache for files from object stores.",
							 NULL, &enable_cache, enable_cache,
							 PGC_USERSET, 0, NULL, NULL, NULL);
}

BlockCache *
disk_cache_open(void)
{
	if (!enable_cache)
		return NULL;
	if (!cache.is_open && cache_size_mb > 0)
		(void) MakePGDirectory(CACHE_DIRECTORY);
	if (!block_cache_open(&cache, CACHE_PATH, (uint64) cache_size_mb << 20))
		return NULL;
	return &cache;
}

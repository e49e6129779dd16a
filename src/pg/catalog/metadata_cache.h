/*
 * The session's cache of parsed metadata files, manifest lists and manifests.
 */
#ifndef LAKE_METADATA_CACHE_H
#define LAKE_METADATA_CACHE_H

#include "io/store.h"
#include "table/format.h"
#include "table/handle.h"

/* Returns the cache, creating it on first use.  It lasts for the session. */
extern struct LakeCache *metadata_cache(void);

/*
 * Defines lakefdw.metadata_cache; call before guc_define() reserves the
 * prefix.
 */
extern void metadata_cache_init(void);

/*
 * Returns the parsed metadata of a version, valid until holder is reset.
 * Unless the handle has inline metadata, this checks that the store may read
 * the file, even on a cache hit, and throws MISSING if it is gone.
 */
extern const LakeTable *metadata_cache_open(ObjectStore *store,
											const TableHandle *handle,
											MemoryContext holder);

/*
 * Takes over a version that this transaction has written and synced, so that the
 * next commit need not read and parse it.  The caller must not use it afterwards.
 */
extern void metadata_cache_add_written(ObjectStore *store, LakeTable *table);

#endif							/* LAKE_METADATA_CACHE_H */

/*
 * The session's cache of what was parsed from metadata files, manifest lists
 * and manifests, and the setting that limits it.
 */
#ifndef LAKE_METADATA_CACHE_H
#define LAKE_METADATA_CACHE_H

#include "io/store.h"
#include "table/format.h"
#include "table/handle.h"

/* the session's; every store of tables has it */
extern struct LakeCache *metadata_cache(void);

/* Defines lakefdw.metadata_cache; call before guc_define() reserves the prefix. */
extern void metadata_cache_init(void);

/*
 * Return the parsed metadata of a version, valid until holder is reset.  Unless
 * the handle has inline metadata, this checks that the store may read the file,
 * even on a cache hit, and throws MISSING if it is gone.
 */
extern const LakeTable *metadata_cache_open(ObjectStore *store,
											const TableHandle *handle,
											MemoryContext holder);

#endif							/* LAKE_METADATA_CACHE_H */

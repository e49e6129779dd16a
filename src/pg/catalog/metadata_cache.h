/*
 * The session's cache of what was parsed from metadata files, manifest lists
 * and manifests, and the setting that limits it.
 */
#ifndef LAKE_METADATA_CACHE_H
#define LAKE_METADATA_CACHE_H

#include "io/store.h"
#include "table/format.h"

/* the session's; every store of tables has it */
extern struct LakeCache *metadata_cache(void);

/* Defines lakefdw.metadata_cache; call before guc_define() reserves the prefix. */
extern void metadata_cache_init(void);

/*
 * The table that a metadata file describes, parsed now or before.  Valid until
 * the holder is reset.  Checks the path in any case; throws MISSING.
 */
extern const LakeTable *metadata_cache_open(ObjectStore *store,
											const char *location,
											MemoryContext holder);

#endif							/* LAKE_METADATA_CACHE_H */

/*
 * The cluster's disk cache of remote files.
 */
#ifndef LAKE_DISK_CACHE_H
#define LAKE_DISK_CACHE_H

#include "io/cache/block_cache.h"

/* Defines lakefdw.cache_size and lakefdw.enable_cache. */
extern void disk_cache_init(void);

/* Implements ObjectStore.disk_cache. */
extern BlockCache *disk_cache_open(void);

#endif							/* LAKE_DISK_CACHE_H */

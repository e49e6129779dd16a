/*
 * The cluster's disk cache of remote files.
 */
#ifndef LAKE_DISK_CACHE_H
#define LAKE_DISK_CACHE_H

#include "io/backend.h"

/* Defines lakefdw.cache_size and lakefdw.enable_cache. */
extern void disk_cache_init(void);

/* Implements ObjectStore.wrap_immutable.  Returns file if there is no cache. */
extern InputFile *disk_cache_wrap(LakeArena *arena, InputFile *file, const char *path);

#endif							/* LAKE_DISK_CACHE_H */

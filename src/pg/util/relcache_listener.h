/*
 * Telling our caches about invalidations of the relation cache.
 */
#ifndef LAKE_RELCACHE_LISTENER_H
#define LAKE_RELCACHE_LISTENER_H

#include "utils/inval.h"

/* Like CacheRegisterRelcacheCallback(), with the argument 0. */
extern void relcache_listen(RelcacheCallbackFunction listener);

#endif							/* LAKE_RELCACHE_LISTENER_H */

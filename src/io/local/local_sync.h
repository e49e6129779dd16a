/*
 * Giving local files their final names, atomically and durably.
 */
#ifndef LAKE_LOCAL_SYNC_H
#define LAKE_LOCAL_SYNC_H

#include "io/backend.h"

/* These implement the ObjectStoreOps members of the same names. */
extern void local_sync(StoreBackend *backend, OutputFile **outputs, size_t count);
extern PutResult local_put(StoreBackend *backend, const char *path,
						   LakeBytes bytes, bool if_absent, StoreError *error);

#endif							/* LAKE_LOCAL_SYNC_H */

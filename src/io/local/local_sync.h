/*
 * Installing local files under their final names, atomically and durably.
 */
#ifndef LAKE_LOCAL_SYNC_H
#define LAKE_LOCAL_SYNC_H

#include "io/backend.h"

/*
 * Implements ObjectStoreOps.sync.  Throws IO if a final name already exists.
 * After any error, the final names created by this call are removed.
 */
extern void local_sync(StoreBackend *backend, OutputFile **outputs, size_t count);

/*
 * Implements ObjectStoreOps.put, creating missing directories.  Never throws.
 * Returns PUT_UNKNOWN if the file may exist but is not known to be durable.
 */
extern PutResult local_put(StoreBackend *backend, const char *path,
						   LakeBytes bytes, bool if_absent, StoreError *error);

/* Implements ObjectStoreOps.replace.  Never throws. */
extern PutResult local_replace(StoreBackend *backend, const char *path, LakeBytes expected,
							   LakeBytes bytes, StoreError *error);

#endif							/* LAKE_LOCAL_SYNC_H */

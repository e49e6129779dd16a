/*
 * The storage backend for the local file system.
 */
#ifndef LAKE_LOCAL_STORE_H
#define LAKE_LOCAL_STORE_H

#include "io/store.h"

/* Operations for plain paths and the "file" scheme. */
extern const ObjectStoreOps local_store_ops;

/* Creates a store in arena that serves only local files.  rules is borrowed. */
extern ObjectStore *local_store_create(LakeArena *arena,
									   const LakePathRules *rules);

#endif							/* LAKE_LOCAL_STORE_H */

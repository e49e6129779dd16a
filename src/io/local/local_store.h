/*
 * The storage backend for the local file system.
 */
#ifndef LAKE_LOCAL_STORE_H
#define LAKE_LOCAL_STORE_H

#include "io/store.h"

/* Operations for plain paths and the "file" scheme. */
extern const ObjectStoreOps local_store_ops;

#endif							/* LAKE_LOCAL_STORE_H */

/*
 * Deletion of objects.  Private to this folder.
 */
#ifndef LAKE_REMOTE_REMOVE_H
#define LAKE_REMOTE_REMOVE_H

#include "io/backend.h"

/* The remove operation of ObjectStoreOps. */
extern size_t remote_remove(StoreBackend *backend, const char *const *paths,
							size_t count, StoreError *error);

#endif							/* LAKE_REMOTE_REMOVE_H */

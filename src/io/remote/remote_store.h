/*
 * The storage backend for all services that are reached over HTTP.
 *
 * To add a service, implement RemoteDialect and register it as
 * {"scheme", &remote_store_ops, options, &dialect}, where options points to
 * RemoteOptions.
 */
#ifndef LAKE_REMOTE_STORE_H
#define LAKE_REMOTE_STORE_H

#include "io/backend.h"
#include "io/remote/remote_options.h"

extern const ObjectStoreOps remote_store_ops;

#endif							/* LAKE_REMOTE_STORE_H */

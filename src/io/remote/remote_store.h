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

/*
 * Sets a function that identifies the host's current statement, for the whole
 * process.  It must not throw.  A request proves access to a file only within the
 * statement that sent it.
 */
extern void remote_store_set_statement_source(int64_t (*source) (void));

#endif							/* LAKE_REMOTE_STORE_H */

/*
 * Local files that get their names.
 */
#ifndef LAKE_LOCAL_PUBLISH_H
#define LAKE_LOCAL_PUBLISH_H

#include "io/store.h"

extern void local_publish(ObjectStore *store, OutputFile *const *outputs,
						  size_t count);
extern bool local_link(ObjectStore *store, const char *path, const char *name,
					   bool *is_named);
extern bool local_replace(ObjectStore *store, const char *path,
						  const char *name);

/* Flushes a directory to disk.  An unreadable one is an error if must_open. */
extern void local_sync_directory(const char *directory, bool must_open);

#endif							/* LAKE_LOCAL_PUBLISH_H */

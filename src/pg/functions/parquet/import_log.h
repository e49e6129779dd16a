/*
 * The table properties that remember which files lake.add_files() has added.
 */
#ifndef LAKE_IMPORT_LOG_H
#define LAKE_IMPORT_LOG_H

#include "table/format.h"

/* Sets pair to the key and value, in arena, of a property that lists the added files. */
extern void import_log_property(LakeArena *arena, ObjectStore *store,
								const ChangeSet *changes, KeyValue *pair);

/*
 * Returns the location of an added file that a property of the table lists, and sets
 * *key to that property.  Returns NULL if there is none.  Allocates in arena.
 */
extern const char *import_log_find(LakeArena *arena, ObjectStore *store, const LakeTable *table,
								   const ChangeSet *changes, const char **key);

#endif							/* LAKE_IMPORT_LOG_H */

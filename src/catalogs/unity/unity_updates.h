/*
 * Describing the changes of a Delta commit to Unity Catalog.
 */
#ifndef LAKE_UNITY_UPDATES_H
#define LAKE_UNITY_UPDATES_H

#include "delta/write/delta_updates.h"

/* Returns a DeltaUpdateTableRequest without updates, owned by arena. */
extern LakeJson *unity_request_create(LakeArena *arena, const char *table_id);

/* Adds an update to a request, and returns it so that the caller can add its members. */
extern LakeJson *unity_request_add(LakeJson *request, const char *action);

/*
 * Adds the updates that keep the catalog's copy of the columns, properties and protocol equal to
 * the log.  base is the definition that the commit changes.  arena is for temporary memory.
 */
extern void unity_request_describe(LakeArena *arena, LakeJson *request,
								   const DeltaDefinition *base, const DeltaUpdates *updates);

/* Returns the definition after a commit, which is base itself or else in arena. */
extern const DeltaDefinition *unity_new_definition(LakeArena *arena, const DeltaDefinition *base,
												   const DeltaUpdates *updates);

#endif							/* LAKE_UNITY_UPDATES_H */

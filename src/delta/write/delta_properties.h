/*
 * Changing the properties of a Delta table, and adding the features that they need.
 */
#ifndef LAKE_DELTA_PROPERTIES_H
#define LAKE_DELTA_PROPERTIES_H

#include "delta/write/delta_updates.h"

/* These implement the PropertyOps members correct_name, check_value and check_changes. */
extern const char *delta_correct_property_name(const char *key);
extern void delta_check_property(LakeArena *arena, const char *key, const char *value);
extern void delta_check_property_changes(LakeArena *arena, ObjectStore *store,
										 const LakeTable *table,
										 int count, const KeyValue *changes);

/* Returns a protocol, in arena, that has the needed features too, or no data if old has them. */
extern LakeBytes delta_upgrade_protocol(LakeArena *arena, const DeltaProtocol *old,
										const Properties *needed);

/*
 * Sets the metadata and protocol of the updates for count changes of properties, and returns
 * the resulting definition in their arena.  Throws UNSUPPORTED if a change cannot take effect.
 * The caller must check the table's rows against new constraints.
 */
extern const DeltaDefinition *delta_set_properties(DeltaUpdates *updates,
												   const DeltaDefinition *definition, int count,
												   const KeyValue *changes);

#endif							/* LAKE_DELTA_PROPERTIES_H */

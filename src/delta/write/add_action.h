/*
 * Describing a new data file in a Delta commit.
 *
 * Delta protocol, "Partition Value Serialization" and "Per-file Statistics".
 */
#ifndef LAKE_ADD_ACTION_H
#define LAKE_ADD_ACTION_H

#include "delta/log/delta_definition.h"
#include "delta/log/log_action.h"
#include "table/changes.h"

/*
 * WriteOptions.check_partition.  Throws INVALID for an empty string, and DATETIME
 * for a year that other engines cannot parse.
 */
extern void partition_value_check(const PartitionField *field, const LakeValue *value);

/* Checks a partition value and returns its text, in arena, or NULL for NULL. */
extern const char *partition_value_text(LakeArena *arena, const PartitionField *field,
										const LakeValue *value);

/* Returns the action that adds a file, in arena, without its time and row ids. */
extern DeltaAction add_action_create(LakeArena *arena, const DeltaDefinition *definition,
									 const char *table_location, const WrittenFile *file);

/* Returns the lines of a commit, in arena, for changes->feed.  Delta protocol, "Add CDC File". */
extern LakeBytes feed_actions_create(LakeArena *arena, const DeltaDefinition *definition,
									 const char *table_location, const ChangeSet *changes);

/* Returns an array, in arena, that says for each column whether files get statistics for it. */
extern const bool *indexed_columns(LakeArena *arena, const DeltaDefinition *definition);

#endif							/* LAKE_ADD_ACTION_H */

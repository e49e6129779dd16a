/*
 * The types of the members stats_parsed and partitionValues_parsed of a checkpoint.
 *
 * Delta protocol, "Checkpoint Schema" and "Per-file Statistics".
 */
#ifndef LAKE_PARSED_STATS_H
#define LAKE_PARSED_STATS_H

#include "delta/log/delta_definition.h"

/* Returns a struct type, in arena, with the members that a file's statistics have in JSON. */
extern const LakeType *parsed_stats_type(LakeArena *arena, const DeltaDefinition *definition);

/* Returns a struct type with a member for each partition field, or NULL if there is none. */
extern const LakeType *parsed_partition_type(LakeArena *arena, const DeltaDefinition *definition);

#endif							/* LAKE_PARSED_STATS_H */

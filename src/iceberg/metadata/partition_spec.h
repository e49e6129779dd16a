/*
 * Partition specs from their JSON, bound to the table's schemas, and back.
 */
#ifndef LAKE_PARTITION_SPEC_H
#define LAKE_PARTITION_SPEC_H

#include "base/json.h"
#include "compute/transform.h"
#include "table/format.h"

extern const LakePartitionSpec *iceberg_find_spec(const LakeTable *table,
												  int32_t spec_id);

/*
 * A spec from its JSON array of fields.  Types are those of the table's
 * current schema; of a dropped column, those of the newest schema that has it.
 */
extern void partition_spec_parse(LakeArena *arena, LakeJson *fields,
								 int32_t id, const LakeTable *table,
								 LakePartitionSpec *spec);

/* the member "partition-specs" */
extern LakePartitionSpec *partition_specs_parse(LakeArena *arena,
												LakeJson *specs,
												const LakeTable *table,
												int *count);

/* Returns the JSON array of a spec's fields, in arena.  Iceberg spec, Appendix C. */
extern LakeJson *partition_spec_to_json(LakeArena *arena,
										const LakePartitionSpec *spec);

#endif							/* LAKE_PARTITION_SPEC_H */

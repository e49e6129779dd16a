/*
 * Conversion of partition specs to and from JSON (Iceberg spec, Appendix C).
 */
#ifndef LAKE_PARTITION_SPEC_H
#define LAKE_PARTITION_SPEC_H

#include "base/json.h"
#include "compute/transform.h"
#include "table/format.h"

/* Returns the spec with this ID, owned by the table, or NULL if none. */
extern const LakePartitionSpec *iceberg_find_spec(const LakeTable *table,
												  int32_t spec_id);

/*
 * Parses a JSON array of partition fields into *spec, allocating in arena.
 * Types are borrowed from the table's current schema.  If a source column was
 * dropped, the result type is derived from the newest schema that has it.
 * Throws CORRUPT or LIMIT.
 */
extern void partition_spec_parse(LakeArena *arena, LakeJson *fields,
								 int32_t id, const LakeTable *table,
								 LakePartitionSpec *spec);

/*
 * Parses the "partition-specs" member of table metadata into an array of
 * *count specs in arena.  Throws CORRUPT or LIMIT.
 */
extern LakePartitionSpec *partition_specs_parse(LakeArena *arena,
												LakeJson *specs,
												const LakeTable *table,
												int *count);

/* Returns the JSON array of a spec's fields, allocated in arena. */
extern LakeJson *partition_spec_to_json(LakeArena *arena,
										const LakePartitionSpec *spec);

#endif							/* LAKE_PARTITION_SPEC_H */

/*
 * Construction of Avro schemas for manifests and manifest lists (Iceberg
 * spec, Appendix A).
 */
#ifndef LAKE_MANIFEST_SCHEMA_H
#define LAKE_MANIFEST_SCHEMA_H

#include "base/json.h"
#include "compute/transform.h"

/* Returns an empty record type, allocated in arena. */
extern LakeJson *avro_schema_record(LakeArena *arena, const char *name);

/*
 * Adds a field to record, which owns the result.  name must be a valid Avro
 * name.  An optional field becomes a union of null and type, in that order.
 */
extern LakeJson *avro_schema_field(LakeJson *record, const char *name, int32_t id,
								   LakeJson *type, bool is_optional);

/* Returns the Avro type for an Iceberg list, allocated in arena. */
extern LakeJson *avro_schema_list(LakeArena *arena, int32_t element_id,
								  LakeJson *element);

/* Returns the type for a map with int keys, an array of pairs, in arena. */
extern LakeJson *avro_schema_int_map(LakeArena *arena, int32_t key_id,
									 int32_t value_id, LakeJson *value);

/*
 * Returns the record type for a spec's partition tuples, allocated in arena.
 * Throws UNSUPPORTED if one of its fields cannot be written.
 */
extern LakeJson *avro_schema_partition(LakeArena *arena,
									   const LakePartitionSpec *spec);

/* Returns the size in bytes of the Avro fixed type that stores a decimal. */
extern size_t avro_decimal_size(int precision);

#endif							/* LAKE_MANIFEST_SCHEMA_H */

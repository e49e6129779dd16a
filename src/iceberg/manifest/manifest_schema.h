/*
 * Avro schemas as Iceberg has them written: field ids everywhere, optional
 * values as unions with null first, and the types of partition values.
 */
#ifndef LAKE_MANIFEST_SCHEMA_H
#define LAKE_MANIFEST_SCHEMA_H

#include "base/json.h"
#include "compute/transform.h"

/* Returns a record type without fields, in arena. */
extern LakeJson *avro_schema_record(LakeArena *arena, const char *name);

/* Adds a field to a record and returns it.  name must be a valid Avro name. */
extern LakeJson *avro_schema_field(LakeJson *record, const char *name, int32_t id,
								   LakeJson *type, bool is_optional);

/* Returns the type of an Iceberg list, in arena. */
extern LakeJson *avro_schema_list(LakeArena *arena, int32_t element_id,
								  LakeJson *element);

/* Returns the type of a map with int keys, in arena: an array of pairs. */
extern LakeJson *avro_schema_int_map(LakeArena *arena, int32_t key_id,
									 int32_t value_id, LakeJson *value);

/* the record type of a spec's tuples; throws UNSUPPORTED, naming the field */
extern LakeJson *avro_schema_partition(LakeArena *arena,
										 const LakePartitionSpec *spec);

/* bytes of a decimal in it */
extern size_t avro_decimal_size(int precision);

#endif							/* LAKE_MANIFEST_SCHEMA_H */

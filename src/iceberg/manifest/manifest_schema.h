/*
 * Avro schemas as Iceberg has them written: field ids everywhere, optional
 * values as unions with null first, and the types of partition values.
 */
#ifndef LAKE_MANIFEST_SCHEMA_H
#define LAKE_MANIFEST_SCHEMA_H

#include "base/bytes.h"
#include "compute/transform.h"

/*
 * Appends a record's field, with a comma behind another one.  type is JSON.
 * Names that Avro does not take are replaced as Java does.
 */
extern void avro_schema_field(LakeBuffer *schema, const char *name,
							  int32_t id, const char *type,
							  bool is_optional);

/* the record type of a spec's tuples; throws UNSUPPORTED, naming the field */
extern const char *avro_schema_partition(LakeArena *arena,
										 const LakePartitionSpec *spec);

/* bytes of a decimal in it */
extern size_t avro_decimal_size(int precision);

#endif							/* LAKE_MANIFEST_SCHEMA_H */

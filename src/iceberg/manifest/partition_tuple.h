/*
 * Conversion of partition values to and from Avro, and to comparison keys.
 */
#ifndef LAKE_PARTITION_TUPLE_H
#define LAKE_PARTITION_TUPLE_H

#include "avro/avro.h"
#include "avro/avro_writer.h"
#include "base/bytes.h"
#include "compute/transform.h"
#include "types/value.h"

/*
 * Appends a key for the value in slot, which may be NULL.  For one field, keys
 * are equal if and only if the values are.  Throws CORRUPT for a list.
 */
extern void partition_value_key(const PartitionField *field,
								const AvroSlot *slot, LakeBuffer *key);

/*
 * Converts slot to the field's result type, copying any bytes into arena.  The
 * value is NULL if slot is NULL or the type is unknown.  Throws CORRUPT if
 * the value is not valid for the type.
 */
extern void partition_value_read(LakeArena *arena, const PartitionField *field,
								 const AvroSlot *slot, LakeValue *value);

/*
 * Writes a value with the type that avro_schema_partition() declares for the
 * field.  Throws OUT_OF_RANGE if a decimal exceeds its precision.
 */
extern void partition_value_write(AvroWriter *avro,
								  const PartitionField *field,
								  const LakeValue *value);

#endif							/* LAKE_PARTITION_TUPLE_H */

/*
 * Values of partition tuples: as they come out of Avro and go into it, as typed
 * scalars, and as bytes that tell partitions apart.
 */
#ifndef LAKE_PARTITION_TUPLE_H
#define LAKE_PARTITION_TUPLE_H

#include "avro/avro.h"
#include "avro/avro_writer.h"
#include "base/bytes.h"
#include "compute/transform.h"
#include "types/value.h"

/* appends bytes that are equal exactly for equal values of the field */
extern void partition_value_key(const PartitionField *field,
								const AvroSlot *slot, LakeBuffer *key);

/* bytes are copied to arena; CORRUPT when the slot is no such value */
extern void partition_value_read(LakeArena *arena, const PartitionField *field,
								 const AvroSlot *slot, LakeValue *value);

/* as avro_schema_partition has the field */
extern void partition_value_write(AvroWriter *avro,
								  const PartitionField *field,
								  const LakeValue *value);

#endif							/* LAKE_PARTITION_TUPLE_H */

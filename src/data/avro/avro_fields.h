/*
 * Describes an Avro schema as the equivalent Parquet fields, so that one
 * implementation of column mapping and type promotion serves both formats.
 */
#ifndef LAKE_AVRO_FIELDS_H
#define LAKE_AVRO_FIELDS_H

#include "avro/avro_schema.h"
#include "parquet/format/parquet.h"

/*
 * Returns a struct, in arena, with one child per field of record, whose names it
 * borrows.  Some may have a parquet_unsupported_type().  Throws UNSUPPORTED for an
 * invalid precision or scale.  Iceberg spec, Appendix A, "Avro".
 */
extern const ParquetField *avro_fields_describe(LakeArena *arena, const AvroNode *record);

#endif							/* LAKE_AVRO_FIELDS_H */

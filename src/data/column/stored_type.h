/*
 * The lake types of Parquet fields, for files whose types no table schema dictates.
 */
#ifndef LAKE_STORED_TYPE_H
#define LAKE_STORED_TYPE_H

#include "parquet/format/parquet.h"
#include "types/type.h"

/* Returns the type, without its fields, that represents a Parquet field best. */
extern LakeType stored_type_of(const ParquetField *field);

/*
 * Likewise for an inferred column.  Its timestamps are in microseconds, and it can be an interval
 * or have a spatial type, whose parameters are borrowed.
 */
extern LakeType stored_type_of_column(const ParquetField *field);

/*
 * Can every value of type "from" be read as type "to"?  Of nested types, this
 * compares only the kind.
 */
extern bool stored_type_fits(const LakeType *from, const LakeType *to);

#endif							/* LAKE_STORED_TYPE_H */

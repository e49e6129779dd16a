/*
 * The Arrow schema that Arrow's libraries store in a Parquet footer.
 */
#ifndef LAKE_ARROW_SCHEMA_H
#define LAKE_ARROW_SCHEMA_H

#include "parquet/format/parquet.h"

#define ARROW_SCHEMA_KEY "ARROW:schema"

/*
 * Sets duration_unit in those fields, at any depth, that a serialized Arrow schema declares as
 * durations.  Parts of it that are malformed, or describe other fields, are ignored.  Does not
 * allocate, and takes time in proportion to the Parquet schema.
 */
extern void arrow_schema_apply(LakeBytes message, ParquetField *const *fields, int count);

#endif							/* LAKE_ARROW_SCHEMA_H */

/*
 * Building the normalized field tree, with definition and repetition levels,
 * from the footer's depth-first list of schema elements.
 */
#ifndef LAKE_PARQUET_SCHEMA_H
#define LAKE_PARQUET_SCHEMA_H

#include "base/bytes.h"
#include "parquet/format/parquet.h"
#include "parquet/format/thrift.h"
#include "types/vector.h"

/* Returns the vector layout of a primitive type; see ParquetField.layout. */
extern VectorLayout parquet_layout(ParquetPhysical physical, int logical,
								   int32_t precision);

/*
 * Returns the name of a primitive field's type if no table type can hold its values,
 * as for LakeType.name.  Otherwise returns NULL.
 */
extern const char *parquet_unsupported_type(const ParquetField *field);

/*
 * Parses the footer's schema list and sets the schema members of *file,
 * allocating in arena.  Throws CORRUPT for an invalid schema, UNSUPPORTED for
 * an unknown physical type, and LIMIT if the schema is too large or too deep.
 */
extern void parquet_schema_read(LakeArena *arena, ByteCursor *cursor,
								const ThriftField *field, ParquetFile *file);

#endif							/* LAKE_PARQUET_SCHEMA_H */

/*
 * Validation of a Parquet writer's schema, and its serialization as the
 * footer's flat list of SchemaElements.
 */
#ifndef LAKE_SCHEMA_WRITER_H
#define LAKE_SCHEMA_WRITER_H

#include "parquet/format/parquet.h"
#include "parquet/format/thrift_writer.h"

/*
 * Checks that a field and its descendants can be written; depth is 1 for a
 * top-level field. Throws UNSUPPORTED for an empty struct or excessive decimal
 * precision, LIMIT beyond PARQUET_MAX_NESTING, INTERNAL for a malformed field,
 * and the errors of parquet_element_check.
 */
extern void schema_check(const ParquetField *field, int depth);

/*
 * Writes count top-level fields, which must have passed schema_check, as Thrift
 * field "id": a depth-first list of SchemaElements, starting with the root.
 */
extern void schema_write(ThriftOutput *output, int32_t id,
						 const ParquetField *const *fields, int count);

/*
 * Returns a child's name in the file: "element" in a list, "key" or "value" in
 * a map, and its own name in a struct. The string is not copied.
 */
extern const char *schema_child_name(const ParquetField *field, int child);

#endif							/* LAKE_SCHEMA_WRITER_H */

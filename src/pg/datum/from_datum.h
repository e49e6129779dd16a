/*
 * Building the writer of a column, recursively for arrays and composite types.
 */
#ifndef LAKE_FROM_DATUM_H
#define LAKE_FROM_DATUM_H

#include "pg/datum/datum_writer.h"
#include "types/type.h"

/*
 * Returns a lake type without the struct fields, at any depth, that a PostgreSQL
 * type does not declare.  Parts that lack nothing are shared with type; the rest
 * is allocated in the current memory context.  Returns NULL if the key or value
 * of a map is not declared.
 */
extern const LakeType *row_writer_declared_type(const LakeType *type,
												Oid type_oid);

/*
 * Creates a writer from a PostgreSQL type to a lake type, in the current
 * memory context.  type must outlive the writer; name is copied for use in
 * messages.  Raises an error if the conversion is not supported.
 */
extern DatumWriter *datum_writer_create(const LakeType *type, bool required,
										Oid type_oid, int32 typmod,
										const char *name);

#endif							/* LAKE_FROM_DATUM_H */

/*
 * Arrays to lists and maps, composites to structs: the reverse of
 * convert_nested.c.
 */
#ifndef LAKE_FROM_DATUM_H
#define LAKE_FROM_DATUM_H

#include "pg/datum/datum_writer.h"
#include "types/type.h"

extern void datum_writer_init_array(DatumWriter *writer, Oid array_oid,
									int32 typmod);
extern void datum_writer_init_composite(DatumWriter *writer, Oid row_oid);

/*
 * Returns a lake type without the struct fields, at any depth, that a PostgreSQL
 * type does not declare.  Parts that lack nothing are shared with type; the rest
 * is allocated in the current memory context.  Returns NULL if the key or value
 * of a map is not declared.
 */
extern const LakeType *row_writer_declared_type(const LakeType *type,
												Oid type_oid);

#endif							/* LAKE_FROM_DATUM_H */

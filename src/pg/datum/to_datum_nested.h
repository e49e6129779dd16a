/*
 * Lists and maps as arrays, structs as composites.
 */
#ifndef LAKE_TO_DATUM_NESTED_H
#define LAKE_TO_DATUM_NESTED_H

#include "pg/datum/converter.h"
#include "types/type.h"

/* for a list or map shown as the array type, which is readable */
extern void converter_init_array(ColumnConverter *converter,
								 MemoryContext context, Oid array_oid,
								 int32 typmod);

/* for a struct, or an entry of a map, shown as the composite type */
extern void converter_init_row(ColumnConverter *converter,
							   MemoryContext context, Oid row_oid);

/* the field of a struct that an attribute of that name shows; -1: none */
extern int	struct_field_index(const LakeType *type, const char *attribute);
extern _Noreturn void struct_throw_no_field(const LakeType *type,
											const char *column_name, Oid row_oid,
											const char *attribute);

#endif							/* LAKE_TO_DATUM_NESTED_H */

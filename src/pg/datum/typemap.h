/*
 * Lake types and the PostgreSQL types that may show them (decisions 3.5).
 */
#ifndef LAKE_TYPEMAP_H
#define LAKE_TYPEMAP_H

#include "types/type.h"

/*
 * The type that IMPORT gives a field: its name with modifiers for a column
 * definition ("numeric(9,2)", "bigint[]", "jsonb"), NULL when the lake type is
 * not supported (geometry, geography, unknown, and what has one of them inside).
 */
extern const char *typemap_declaration(LakeArena *arena,
									   const LakeType *type);

/*
 * May a column of this PostgreSQL type show the field?  The map's own type or
 * one of the listed exact widenings and checked narrowings (decisions 3.5); a
 * list as an array, a struct as a composite type, a map as an array of those,
 * whose attributes are looked at when a converter is made.
 */
extern bool typemap_is_readable(const LakeType *type, Oid type_oid,
								int32 typmod);

/*
 * May a column of this PostgreSQL type be written to the field?  The map's own
 * type, exact widenings and narrowings that row_writer_append checks; nested
 * ones as arrays, composites and jsonb.
 */
extern bool typemap_is_writable(const LakeType *type, Oid type_oid,
								int32 typmod);

/* the first field that cannot be written at all, whatever shows it, or NULL */
extern const LakeField *typemap_find_unwritable(const LakeSchema *schema);

/*
 * The lake type for a column of a table that is created; in arena.  Throws
 * 0A000, naming column and cure, for types without an exact counterpart
 * (numeric without precision, interval, ...).
 */
extern const LakeType *typemap_lake_type(LakeArena *arena, Oid type_oid,
										 int32 typmod,
										 const char *column_name);

/* a scalar type's own PostgreSQL type and modifier; InvalidOid: none */
extern Oid	typemap_scalar(const LakeType *type, int32 *typmod);

/* of a true array type; InvalidOid: it is none */
extern Oid	typemap_element_oid(Oid array_oid);

/* what a list has in the elements of an array with so many dimensions */
extern const LakeType *typemap_array_element(const LakeType *list,
											 Oid element_oid,
											 int *dimensions);

/* the field of a struct that an attribute of that name shows; -1: none */
extern int	struct_field_index(const LakeType *type, const char *attribute);

extern _Noreturn void struct_throw_no_field(const LakeType *type,
											const char *column_name, Oid row_oid,
											const char *attribute);

#endif							/* LAKE_TYPEMAP_H */

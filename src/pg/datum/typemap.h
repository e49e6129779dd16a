/*
 * Mapping between lake types and PostgreSQL types.
 *
 * Lake types follow "Schemas and Data Types" in the Iceberg specification.
 */
#ifndef LAKE_TYPEMAP_H
#define LAKE_TYPEMAP_H

#include "nodes/pg_list.h"

#include "types/type.h"

/*
 * Returns the default PostgreSQL type as written in a column definition, such
 * as "numeric(9,2)", "bigint[]" or "jsonb".  The string is constant or
 * allocated in arena.  Returns NULL for unknown, for oversized decimals, and
 * unless lake_type_is_supported().
 */
extern const char *typemap_declaration(LakeArena *arena,
									   const LakeType *type);

/* Returns that type, whatever search_path is, and sets *typmod; or returns InvalidOid. */
extern Oid	typemap_default_type(const LakeType *type, int32 *typmod);

/*
 * Can the lake type be read as this PostgreSQL type, and written from it?
 *
 * A scalar can be read as its default type, or through an exact widening or
 * checked narrowing conversion.  A list can be read as an array, a struct as
 * a composite type, a map as an array of composites, and all three as jsonb.
 * The attributes of composite types are checked later, when the converter is
 * created.  See also extension_type.h.
 */
extern bool typemap_is_readable(const LakeType *type, Oid type_oid,
								int32 typmod);

/* Returns the first column whose lake type can never be written, or NULL. */
extern const LakeField *typemap_find_unwritable(const LakeSchema *schema);

/*
 * Returns the lake type for a column of a new table, allocated in arena.
 * dimensions is the declared number of array dimensions, or 0.  A type without
 * an exact counterpart becomes a string, with a notice if it is numeric and
 * column_name is not empty.  Raises an error if the type cannot be stored.
 */
extern const LakeType *typemap_lake_type(LakeArena *arena, Oid type_oid,
										 int32 typmod, int dimensions,
										 const char *column_name);

/*
 * Is this a lake string that holds the text form of the given base type?  Such
 * strings must never be compared in place of the values; see text_form.c.
 */
extern bool typemap_uses_text_form(const LakeType *type, Oid base);

/* Returns the OIDs of a type and of all types that it is built from. */
extern List *typemap_contained_types(Oid type_oid);

/* Can a string hold the text form of this type? */
extern bool typemap_has_text_form(Oid type_oid);

/* Is the type a domain with constraints? */
extern bool typemap_has_constraints(Oid type_oid);

/* Raises an error if the type contains a pseudo-type or one that accepts no input. */
extern void typemap_check_storable(Oid type_oid, const char *column_name);

/* Returns a scalar's default type, or InvalidOid, and sets *typmod. */
extern Oid	typemap_scalar(const LakeType *type, int32 *typmod);

/* Returns the scale of the decimal that stores a numeric of this typmod, or -1 if none does. */
extern int	typemap_decimal_scale(int32 typmod);

/* Returns the element type of a true array type, otherwise InvalidOid. */
extern Oid	typemap_element_oid(Oid array_oid);

/*
 * For a list read as an array of element_oid, return the lake type of the
 * elements and set *dimensions.  Nested lists become further dimensions,
 * unless element_oid is jsonb or a domain over an array.
 */
extern const LakeType *typemap_array_element(const LakeType *list,
											 Oid element_oid,
											 int *dimensions);

/*
 * Returns the index of the struct field that matches an attribute name, or -1.
 * If there is no exact match, a name without uppercase letters matches
 * case-insensitively, provided that the match is unique.
 */
extern int	struct_field_index(const LakeType *type, const char *attribute);

/* Reports that an attribute of type row_oid matches no field of the struct. */
[[noreturn]] extern void struct_throw_no_field(const LakeType *type,
											   const char *column_name, Oid row_oid,
											   const char *attribute);

#endif							/* LAKE_TYPEMAP_H */

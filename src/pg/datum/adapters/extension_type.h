/*
 * The types of pgvector and PostGIS, which have counterparts among the lake types.
 */
#ifndef LAKE_EXTENSION_TYPE_H
#define LAKE_EXTENSION_TYPE_H

#include "types/type.h"

typedef enum ExtensionType
{
	EXTENSION_NONE,
	EXTENSION_VECTOR,
	EXTENSION_HALFVEC,
	EXTENSION_GEOMETRY,
	EXTENSION_GEOGRAPHY
} ExtensionType;

/* Tells which of those types a base type is. */
extern ExtensionType extension_type_of(Oid base);

/* Is the lake type a list of floats or doubles, and the base type vector or halfvec? */
extern bool extension_type_is_embedding(const LakeType *type, Oid base);

/* Are both the lake type and the base type a geometry or geography? */
extern bool extension_type_is_spatial(const LakeType *type, Oid base);

/*
 * Returns the lake type for a new column of such a type, or of a domain over one, in the current
 * memory context.  Returns NULL for a column that typemap_lake_type() decides about.
 * allows_spatial tells whether the table or file can have geometries.
 */
extern const LakeType *extension_type_storage(Oid type_oid, int32 typmod, bool allows_spatial);

#endif							/* LAKE_EXTENSION_TYPE_H */

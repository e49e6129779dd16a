/*
 * Conversion between the lake's geometries and geographies, and PostGIS's.
 */
#ifndef LAKE_SPATIAL_FORM_H
#define LAKE_SPATIAL_FORM_H

#include "types/row_buffer.h"

typedef struct SpatialForm SpatialForm;

/*
 * Prepares conversions for a pair of types for which extension_type_is_spatial() holds, in the
 * current memory context.  name is the column's, and is borrowed.  Raises 0A000 if the lake type's
 * CRS has no known SRID.
 */
extern SpatialForm *spatial_form_create(const LakeType *type, Oid base, const char *name);

/* Returns a stored value as text for the input function.  It is valid until the next call. */
extern LakeBytes spatial_to_text(SpatialForm *form, LakeBytes value);

/* Appends a value.  Raises 22023 unless it has the column's SRID. */
extern void spatial_put(SpatialForm *form, Datum datum, VectorBuilder *out);

/* Appends a geometry.  Raises 22P03 unless it is in ISO's WKB, which other engines expect. */
extern void spatial_put_wkb(const char *name, LakeBytes value, VectorBuilder *out);

#endif							/* LAKE_SPATIAL_FORM_H */

/*
 * Conversion between the lake's geometries and geographies, and PostGIS's.
 */
#ifndef LAKE_SPATIAL_FORM_H
#define LAKE_SPATIAL_FORM_H

#include "pg/datum/converter.h"
#include "pg/datum/datum_writer.h"

/*
 * Sets up the conversion to a base type for which extension_type_is_spatial() holds, in the current
 * memory context.  Raises 0A000 if the lake type's CRS has no known SRID.
 */
extern void converter_init_spatial(ColumnConverter *converter, Oid base, int32 typmod);

/* Sets up the inverse of converter_init_spatial().  base can also be bytea, for plain WKB. */
extern void datum_writer_init_spatial(DatumWriter *writer, Oid base);

/* Appends a geometry.  Raises 22P03 unless it is in ISO's WKB, which other engines expect. */
extern void spatial_put_wkb(const char *name, LakeBytes value, VectorBuilder *out);

#endif							/* LAKE_SPATIAL_FORM_H */

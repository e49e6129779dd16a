/*
 * The coordinate reference systems (CRS) and the encoding of geometries and geographies.
 *
 * Iceberg spec, "CRS" and "Appendix G"; Parquet format, Geospatial.md.
 */
#ifndef LAKE_SPATIAL_H
#define LAKE_SPATIAL_H

#include "base/bytes.h"

#define SRID_UNKNOWN	0
#define SRID_WGS84		4326
#define SRID_MAX		998999	/* PostGIS reserves higher numbers */

/* The CRS of values whose CRS is not known */
#define CRS_UNKNOWN		"srid:0"

/* How the edges of a geography run; numbered like Parquet's EdgeInterpolationAlgorithm */
typedef enum SpatialEdges
{
	EDGES_SPHERICAL,
	EDGES_VINCENTY,
	EDGES_THOMAS,
	EDGES_ANDOYER,
	EDGES_KARNEY,
	EDGES_UNRECOGNIZED
} SpatialEdges;

typedef struct SpatialReference
{
	LakeBytes	crs;			/* empty for the default, OGC:CRS84 */
	SpatialEdges edges;
} SpatialReference;

/* Parses LakeType.geo_parameters, which may be NULL, and from which the result borrows. */
extern SpatialReference spatial_parse(const char *parameters);

/* The inverse of spatial_parse().  The result is in arena, or NULL for the defaults. */
extern const char *spatial_format(LakeArena *arena, SpatialReference reference);

/* Returns the number that PostGIS has for a CRS, or -1 if its name does not tell. */
extern int32_t spatial_srid(SpatialReference reference);

/* Do two values of LakeType.geo_parameters mean the same? */
extern bool spatial_parameters_equal(const char *a, const char *b);

/* What wkb_to_iso() finds out about a value */
typedef struct WkbFacts
{
	int32_t		srid;			/* SRID_UNKNOWN unless the value has one */
	bool		leaves_globe;	/* is a point no longitude and latitude? */
} WkbFacts;

/*
 * Appends a geometry to out in ISO's well-known binary form (WKB).  The input can also be in
 * PostGIS's extended form.  Returns false if the input is malformed.
 */
extern bool wkb_to_iso(LakeBytes wkb, LakeBuffer *out, WkbFacts *facts);

/* Appends the result of wkb_to_iso() to out, with an SRID as in the extended form. */
extern void wkb_add_srid(LakeBytes iso, int32_t srid, LakeBuffer *out);

#endif							/* LAKE_SPATIAL_H */

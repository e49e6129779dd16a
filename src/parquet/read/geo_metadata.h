/*
 * The reference systems of a Parquet file's geometries.
 */
#ifndef LAKE_GEO_METADATA_H
#define LAKE_GEO_METADATA_H

#include "parquet/format/file_metadata.h"

/*
 * Annotates the columns that GeoParquet's metadata describes, unless they have an annotation
 * already, and replaces PROJJSON by its identifier.  Malformed metadata is ignored.  Allocates
 * in arena.
 */
extern void geo_metadata_apply(LakeArena *arena, ParquetFile *file);

#endif							/* LAKE_GEO_METADATA_H */

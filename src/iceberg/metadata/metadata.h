/*
 * metadata.json: one walk over the top-level members, then only what a query
 * needs is parsed.
 */
#ifndef LAKE_METADATA_H
#define LAKE_METADATA_H

#include "io/store.h"
#include "table/format.h"

/*
 * The text of a metadata file, decompressed if it is gzip; in arena.  Throws
 * MISSING, CORRUPT, LIMIT.
 */
extern LakeBytes iceberg_read_metadata_text(LakeArena *arena,
											ObjectStore *store,
											const char *location);

/* Reads a metadata file into arena.  The caller sets LakeTable.format. */
extern LakeTable *iceberg_metadata_read(LakeArena *arena, ObjectStore *store,
										const char *metadata_location);

/*
 * Parses uncompressed table metadata into arena.  The result points into json,
 * and its format is not set.  Throws CORRUPT, UNSUPPORTED or LIMIT.
 */
extern LakeTable *iceberg_metadata_parse(LakeArena *arena, LakeBytes json,
										 const char *metadata_location);

#endif							/* LAKE_METADATA_H */

/*
 * Reading and parsing of table metadata files (Iceberg spec, "Table
 * Metadata").
 */
#ifndef LAKE_METADATA_H
#define LAKE_METADATA_H

#include "base/json_splice.h"
#include "io/store.h"
#include "table/format.h"

/*
 * Reads the text of a metadata file into arena, decompressing it if it is
 * gzipped.  Throws MISSING, CORRUPT or LIMIT.
 */
extern LakeBytes iceberg_read_metadata_text(LakeArena *arena,
											ObjectStore *store,
											const char *location);

/* Like iceberg_read_metadata_text(), but return no bytes if the file is absent. */
extern LakeBytes iceberg_find_metadata_text(LakeArena *arena, ObjectStore *store,
											const char *location);

/*
 * Reads and parses a metadata file into arena.  The caller must set the
 * result's format.  similar is NULL or any Iceberg table; what the file has in common
 * with it is not decoded again.  Throws MISSING, CORRUPT, UNSUPPORTED or LIMIT.
 */
extern LakeTable *iceberg_metadata_read(LakeArena *arena, ObjectStore *store,
										const char *metadata_location, const LakeTable *similar);

/*
 * Parses uncompressed table metadata into arena.  The result points into json,
 * and its format is not set.  Throws CORRUPT, UNSUPPORTED or LIMIT.
 */
extern LakeTable *iceberg_metadata_parse(LakeArena *arena, LakeBytes json,
										 const char *metadata_location);

/*
 * Like iceberg_metadata_parse(), for the result of splice_finish() or splice_share().
 * The table points into members, and has no metadata_location.  If base is not
 * NULL, the snapshots must begin with the unchanged text of base's; only those
 * that follow are then scanned.
 */
extern struct IcebergTable *iceberg_metadata_finish(LakeArena *arena,
													const SplicedObject *members,
													const LakeTable *base);

#endif							/* LAKE_METADATA_H */

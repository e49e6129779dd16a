/*
 * Applying requirements and updates to table metadata, in memory.
 */
#ifndef LAKE_METADATA_WRITER_H
#define LAKE_METADATA_WRITER_H

#include "table/changes.h"
#include "table/cleanup.h"
#include "table/format.h"

/*
 * Returns the JSON text of base with the updates applied, in arena.  base is
 * NULL if the updates create the table.  The result is one new version, however
 * many commits the updates come from.  Throws INTERNAL if base does not meet the
 * requirements, and INVALID for a malformed write.metadata property.
 */
extern LakeBytes metadata_apply(LakeArena *arena, const LakeTable *base,
								const TableUpdates *updates);

/* TableFormat.encode: like metadata_apply, but ready to be stored as a file. */
extern EncodedMetadata metadata_encode(LakeArena *arena, const LakeTable *base,
									   const TableUpdates *updates, bool may_compress);

/*
 * The value of write.metadata.previous-versions-max that leaves trimming the metadata log to us.
 * Our commits keep 10 versions, and those of other engines can add 10,000 before they drop any.
 * An engine deletes the files that it drops, even if a transaction or a backup still needs them.
 */
#define HOSTED_VERSIONS_PROPERTY {"write.metadata.previous-versions-max", "10010"}

/* Implements CleanupOps.log_limit. */
extern size_t metadata_log_limit(LakeArena *arena, const LakeTable *base,
								 const TableUpdates *updates);

#endif							/* LAKE_METADATA_WRITER_H */

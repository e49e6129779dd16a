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

#define PROPERTY_LOG_LIMIT "write.metadata.previous-versions-max"

/*
 * In the hosted catalog, old metadata files are left to us.  Another engine would delete files that
 * transactions and backups still need.  It must not shorten the log either, because only the files
 * that our commits drop enter the deletion queue.  So its limit is high, and we have our own.
 */
#define HOSTED_LOG_LIMIT "10000"
#define HOSTED_PREVIOUS_VERSIONS "10"

/* The initializers of the KeyValues that override the defaults in the hosted catalog */
#define HOSTED_PROPERTIES \
	{"write.metadata.delete-after-commit.enabled", NULL}, \
	{PROPERTY_LOG_LIMIT, HOSTED_LOG_LIMIT}, \
	{PROPERTY_PREVIOUS_VERSIONS, HOSTED_PREVIOUS_VERSIONS}

/* Is the table's metadata log left to us, through PROPERTY_PREVIOUS_VERSIONS? */
extern bool metadata_has_own_limit(const LakeTable *table);

/* Implements CleanupOps.deletes_old_metadata. */
extern bool metadata_deletes_old(const LakeTable *table);

/* Implements CleanupOps.log_limit. */
extern size_t metadata_log_limit(LakeArena *arena, const LakeTable *base,
								 const TableUpdates *updates);

#endif							/* LAKE_METADATA_WRITER_H */

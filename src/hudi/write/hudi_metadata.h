/*
 * Maintains Hudi's metadata table, through which other engines list and skip files.
 */
#ifndef LAKE_HUDI_METADATA_H
#define LAKE_HUDI_METADATA_H

#include "hudi/write/hudi_instant.h"

/*
 * Throws UNSUPPORTED, naming the partition, if the metadata table has a partition that we
 * cannot maintain or that is still being built.  Reads no files.
 */
extern void hudi_metadata_check(const HudiTable *table);

/*
 * Sets write->columns, in arena, to the metrics that hudi_metadata_commit() needs for each
 * base and log file.  write->schema must be set.
 */
extern void hudi_metadata_request_metrics(LakeArena *arena, WriteOptions *write);

/*
 * Commits the files of updates to the metadata table, if head has one, with the same instant.
 * completed is the completion time for that commit.  Readers ignore it until the instant
 * completes in the table itself.
 *
 * The caller must hold the lock, and head must have the current hoodie.properties.  The new
 * files are durable and are not uncommitted files, so once the first one may exist, only
 * Hudi's rollback can remove the instant.  Uses arena for temporary memory.  Throws like
 * hudi_metadata_check(), and CORRUPT if the metadata table is invalid.
 */
extern void hudi_metadata_commit(LakeArena *arena, ObjectStore *store, const HudiTable *head,
								 const HudiUpdates *updates, int64_t completed);

#endif							/* LAKE_HUDI_METADATA_H */

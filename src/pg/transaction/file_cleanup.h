/*
 * Adding the metadata files that a commit supersedes to lake.deletion_queue.
 */
#ifndef LAKE_FILE_CLEANUP_H
#define LAKE_FILE_CLEANUP_H

#include "pg/relation/relation.h"
#include "table/catalog.h"

/*
 * Queues the metadata files that a prepared commit supersedes, if the table's
 * properties ask for their deletion.  The commit must have a metadata file.
 */
extern void file_cleanup_queue_metadata(const LakeRelation *relation,
										const TableCommit *commit);

#endif							/* LAKE_FILE_CLEANUP_H */

/*
 * Files that a transaction makes superfluous, which go into lake.deletion_queue
 * with it (decisions 6.6).
 */
#ifndef LAKE_FILE_CLEANUP_H
#define LAKE_FILE_CLEANUP_H

#include "pg/relation/relation.h"
#include "table/catalog.h"
#include "table/cleanup.h"

/*
 * Queues the files, which are those of snapshots that history_change_add has let
 * expire, to be removed.  What the table needs again by the time of the commit
 * stays.  Relation and files must live in the current memory context, and that
 * as long as the (sub)transaction.
 */
extern void file_cleanup_queue(const LakeRelation *relation,
							   UnreachableFiles *files);

/*
 * Takes back what file_cleanup_queue has queued of the table's files if the version,
 * which has been published and will be committed, needs them.
 */
extern void file_cleanup_recheck(const LakeRelation *relation,
								 const TableCommit *commit);

/*
 * Queues the metadata files that the table's log has in the former version and
 * not in the next one, where its properties say so.
 */
extern void file_cleanup_queue_metadata(const LakeRelation *relation,
										const char *previous, const char *next);

#endif							/* LAKE_FILE_CLEANUP_H */

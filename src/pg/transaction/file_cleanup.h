/*
 * Adding the files that a transaction makes obsolete to lake.deletion_queue.
 */
#ifndef LAKE_FILE_CLEANUP_H
#define LAKE_FILE_CLEANUP_H

#include "pg/relation/relation.h"
#include "table/catalog.h"
#include "table/cleanup.h"

/*
 * Queues the files of snapshots that history_change_add() has expired, and
 * remembers them for file_cleanup_recheck().  relation and files must be in
 * the current memory context, which must last until the transaction ends or
 * the subtransaction rolls back.
 */
extern void file_cleanup_queue(const LakeRelation *relation,
							   UnreachableFiles *files);

/*
 * Removes from the queue those files passed to file_cleanup_queue() that the
 * commit's resulting version needs.  The commit must be prepared and synced.
 */
extern void file_cleanup_recheck(const LakeRelation *relation,
								 const TableCommit *commit);

/*
 * Like file_cleanup_recheck(), for the version that a successful commit has
 * produced.  A REST catalog may have applied the commit on top of another one.
 * If that version cannot be read, no files are queued, with a warning.
 */
extern void file_cleanup_recheck_committed(const LakeRelation *relation,
										   const TableCommit *commit);

/*
 * Queues the metadata files that a prepared commit supersedes, if the table's
 * properties ask for their deletion.  The commit must have a metadata file.
 */
extern void file_cleanup_queue_metadata(const LakeRelation *relation,
										const TableCommit *commit);

#endif							/* LAKE_FILE_CLEANUP_H */

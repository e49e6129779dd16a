/*
 * Writing the net effect of a table's log to data and delete files.
 */
#ifndef LAKE_PENDING_CHANGES_H
#define LAKE_PENDING_CHANGES_H

#include "pg/pending/pending_table.h"
#include "table/changes.h"

/* Sets the read filters of changes from the log; the array is in arena. */
extern void pending_describe_reads(const PendingTable *table, LakeArena *arena,
								   ChangeSet *changes);

/*
 * Writes the log's files, without syncing them, and returns the ChangeSet in
 * the log's memory context, or NULL if the log has no net effect.  Throws
 * 40001 if a deleted row turns out to have been changed concurrently.
 */
extern const ChangeSet *pending_changes(PendingTable *table);

/*
 * Applies updates to the committed version that base has open and writes the
 * result as an uncommitted metadata file, from which later commands of the
 * transaction read.  Returns its location, in the current memory context.
 */
extern const char *pending_write_version(const LakeRelation *base,
										 const TableUpdates *updates);

#endif							/* LAKE_PENDING_CHANGES_H */

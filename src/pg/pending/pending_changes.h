/*
 * What is left of a table's log at commit: the net effect, as files.
 */
#ifndef LAKE_PENDING_CHANGES_H
#define LAKE_PENDING_CHANGES_H

#include "pg/pending/pending_table.h"
#include "table/changes.h"

/* Sets the read filters of changes from the log; the array is in arena. */
extern void pending_describe_reads(const PendingTable *table, LakeArena *arena,
								   ChangeSet *changes);

/* writes the files and returns what they change; NULL: nothing at all */
extern const ChangeSet *pending_changes(PendingTable *table);

#endif							/* LAKE_PENDING_CHANGES_H */

/*
 * The layout of pending rows, and the check that ties them to one table.
 */
#ifndef LAKE_PENDING_LAYOUT_H
#define LAKE_PENDING_LAYOUT_H

#include "pg/pending/pending_table.h"
#include "pg/relation/relation.h"
#include "table/format.h"

/*
 * Throws 40001 unless the pending changes fit this version of the table.
 * Scans and writes need the same UUID, format version and schema.  A commit
 * passes as_files, because data files also survive an upgrade and compatible
 * schema evolution.
 */
extern void pending_check_table(const PendingTable *table, const LakeTable *lake,
								bool as_files);

/*
 * Throws 40001 if a statement would begin to change rows of an outdated
 * version.
 */
extern void pending_check_version(PendingTable *table,
								  const LakeRelation *relation, PendingUse use);

/* Throws 55006 if the log has ended, so that further changes would be lost. */
extern void pending_check_unsealed(const PendingTable *table);

/* Forgets everything that a log without rows has derived from the schema. */
extern void pending_reset_layout(PendingTable *table);

/*
 * Resets the layout if the log has moved to another schema or format version.
 */
extern void pending_follow_layout(PendingTable *table);

/* Counts a running writer for as long as the current memory context lives. */
extern void pending_hold_writer(PendingTable *table, PendingUse use);

#endif							/* LAKE_PENDING_LAYOUT_H */

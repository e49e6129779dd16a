/*
 * The layout of pending rows, and the check that ties them to one table.
 */
#ifndef LAKE_PENDING_LAYOUT_H
#define LAKE_PENDING_LAYOUT_H

#include "pg/pending/pending_table.h"
#include "pg/relation/relation.h"
#include "table/format.h"

/* Does this log (not its chain) hold added or deleted rows? */
extern bool staged_has_rows(const StagedTable *table);

/* Is the log independent of any table, for example after a rollback? */
extern bool staged_is_blank(const StagedTable *table);

/*
 * Throws 40001 unless the pending changes fit this version of the table.  Scans
 * and writes need the same UUID, format version and schema.  A commit passes
 * as_files, because data files also survive an upgrade and compatible schema
 * evolution.
 */
extern void staged_check_table(const StagedTable *table, const LakeTable *lake,
							   bool as_files);

/* Throws 40001 if a statement would begin to change rows of an outdated version. */
extern void staged_check_version(StagedTable *table,
								 const LakeRelation *relation, StagedUse use);

/* Throws 55006 if the log has ended, so that further changes would be lost. */
extern void staged_check_unsealed(const StagedTable *table);

/* Forgets everything that a log without rows has derived from the schema. */
extern void staged_reset_layout(StagedTable *table);

/* Resets the layout if the log has moved to another schema or format version. */
extern void staged_follow_layout(StagedTable *table);

/* Counts a running writer for as long as the current memory context lives. */
extern void staged_hold_writer(StagedTable *table, StagedUse use);

#endif							/* LAKE_PENDING_LAYOUT_H */

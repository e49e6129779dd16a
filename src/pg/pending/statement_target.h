/*
 * The rows of a lake table that a running statement has updated or deleted.
 */
#ifndef LAKE_STATEMENT_TARGET_H
#define LAKE_STATEMENT_TARGET_H

#include "nodes/execnodes.h"

#include "pg/pending/pending_table.h"
#include "pg/relation/relation.h"
#include "table/task.h"

/* The rows of one lake table that a statement has updated or deleted. */
typedef struct StatementTarget StatementTarget;

/*
 * Returns the target that all plan nodes of the statement share for this
 * table.  It is freed with the executor state.
 */
extern StatementTarget *statement_target(EState *estate, PendingTable *table);

/* Returns true if the statement itself has updated or deleted the row. */
extern bool statement_has_deleted(const StatementTarget *target,
								  RowNumber number);

/*
 * Deletes a row for an UPDATE or DELETE.  Returns false if the statement has
 * already done so.  Raises 27000, as for a heap table, if a command nested in
 * the statement has updated or deleted the row.
 */
extern bool statement_delete_row(StatementTarget *target, RowNumber number,
								 CmdType operation);

/*
 * Deletes all rows of a file whose row count is known, and adds the number of
 * live ones to *rows.  Returns false without deleting anything if nested
 * commands make it necessary to call statement_delete_row for each row.
 */
extern bool statement_delete_file(StatementTarget *target,
								  const ScanTask *task, uint64 *rows);

/*
 * Returns the log in which an UPDATE or DELETE numbers the relation's rows.
 * Throws 55006 if a change of history or a write to another branch has ended
 * the log that the statement began with, because the next one describes other
 * rows.
 */
extern PendingTable *statement_target_log(EState *estate,
										  const LakeRelation *relation);

#endif							/* LAKE_STATEMENT_TARGET_H */

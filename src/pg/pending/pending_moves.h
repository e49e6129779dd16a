/*
 * Keeping a transaction's changes valid across concurrent compactions.
 */
#ifndef LAKE_PENDING_MOVES_H
#define LAKE_PENDING_MOVES_H

#include "pg/pending/pending_table.h"

/*
 * Forwards the log's deleted rows to the files into which compactions between
 * its base and onto have copied them.  Returns true if it forwarded any; the log
 * must then be rebased.  Throws 40001 if another commit had deleted such a row,
 * or if its copy is ambiguous.
 */
extern bool pending_follow_moves(PendingTable *table, const LakeRelation *onto);

/*
 * Throws 40001 if a rollback to a savepoint has restored only some of several equal
 * rows that were forwarded, because we cannot tell which copies to delete.
 */
extern void pending_validate_moves(const PendingTable *table);

/*
 * Has head been compacted or had snapshots expired since the version "seen", while
 * the schema and the rows of that version's branch have stayed the same?
 */
extern bool pending_is_only_maintained(const LakeRelation *seen, const LakeTable *head);

/*
 * Is it certain that no commit between the version "seen" and head has updated or deleted a
 * row of that version's branch that matches filter?
 */
extern bool pending_keeps_rows(const LakeRelation *seen, const LakeTable *head,
							   const Predicate *filter);

#endif							/* LAKE_PENDING_MOVES_H */

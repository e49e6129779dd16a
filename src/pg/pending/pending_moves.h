/*
 * Keeping a transaction's changes valid across concurrent compactions.
 */
#ifndef LAKE_PENDING_MOVES_H
#define LAKE_PENDING_MOVES_H

#include "pg/pending/pending_table.h"

/*
 * Forwards the log's deleted rows to the files into which compactions between
 * its base and onto have copied them.  Returns true if it forwarded any; the log
 * must then be rebased.  Throws 40001 if another commit had deleted such a row.
 */
extern bool pending_follow_moves(PendingTable *table, const LakeRelation *onto);

/*
 * Has head been compacted or had snapshots expired since the version "seen", while
 * the schema and the rows of that version's branch have stayed the same?
 */
extern bool pending_is_only_maintained(const LakeRelation *seen, const LakeTable *head);

#endif							/* LAKE_PENDING_MOVES_H */

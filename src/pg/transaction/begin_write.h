/*
 * Preparing a table's log for a statement: checking that the table can be
 * written, creating the log, and choosing its version and branch.
 */
#ifndef LAKE_BEGIN_WRITE_H
#define LAKE_BEGIN_WRITE_H

#include "pg/pending/pending_table.h"
#include "pg/relation/relation.h"

/*
 * Begins to change a table: checks that the transaction and the version may be
 * written to (25006), that the table's properties can be honoured (0A000), and
 * pins the log for all uses but PENDING_INSERT, so that later statements rebase it.
 * relation has been opened under the statement's snapshot.
 */
extern PendingTable *pending_begin(const LakeRelation *relation, PendingUse use);

#endif							/* LAKE_BEGIN_WRITE_H */

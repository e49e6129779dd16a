/*
 * Preparing a table's log for a statement: checking that the table can be
 * written, creating the log, and choosing its version and branch.
 */
#ifndef LAKE_BEGIN_WRITE_H
#define LAKE_BEGIN_WRITE_H

#include "pg/pending/pending_table.h"
#include "pg/relation/relation.h"

/*
 * Returns the table's log for a statement, creating it if necessary.  The log
 * belongs to the transaction.  relation must have been opened under the
 * statement's snapshot.  Every use but PENDING_INSERT pins the log, so that
 * later statements rebase it.
 *
 * Raises an error if the table cannot be written: for example, 25006 for an
 * old version, 0A000 for unsupported table properties, or 40001 for a
 * conflict.
 */
extern PendingTable *pending_begin(const LakeRelation *relation, PendingUse use);

/*
 * Like pending_begin() with PENDING_DELETE, for a caller that ends the log at once.  A column that
 * cannot be written is then an error only if rows have to be copied.
 */
extern PendingTable *pending_begin_removal(const LakeRelation *relation);

/*
 * Raises the error of pending_begin() for a foreign table that its options make
 * read-only, without reading the lake table.
 */
extern void pending_reject_read_only(Oid relid);

#endif							/* LAKE_BEGIN_WRITE_H */

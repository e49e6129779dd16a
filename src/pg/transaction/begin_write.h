/*
 * Preparing a table's log for a statement: checking that the table can be
 * written, creating the log, and choosing its version and branch.
 */
#ifndef LAKE_BEGIN_WRITE_H
#define LAKE_BEGIN_WRITE_H

#include "io/store.h"
#include "pg/pending/pending_table.h"
#include "pg/relation/relation.h"
#include "table/changes.h"

/*
 * Begins to change a table: checks that the transaction and the version may be
 * written to (25006), that the table's properties can be honoured (0A000), and
 * pins the log for all uses but PENDING_INSERT, so that later statements rebase it.
 * relation has been opened under the statement's snapshot.
 */
extern PendingTable *pending_begin(const LakeRelation *relation, PendingUse use);

/* what files are written by; the base's */
extern const WriteOptions *pending_write_options(const PendingTable *table);

/* for files, and to read those that are not published */
extern ObjectStore *pending_store(PendingTable *table);

/* Do pending changes depend on the version that they were made on? */
extern bool pending_is_pinned(const LakeRelation *relation);

/*
 * A log for the table, pinned to the relation's version; former NULL: its first
 * one.  The caller puts it into its place.
 */
extern PendingTable *pending_create(const LakeRelation *relation,
									PendingTable *previous);

#endif							/* LAKE_BEGIN_WRITE_H */

/*
 * Checking that new rows have unique primary keys.
 *
 * The checks raise 23505.  They do nothing unless the foreign table has a key that is enforced.
 */
#ifndef LAKE_KEY_CHECK_H
#define LAKE_KEY_CHECK_H

#include "pg/pending/pending_table.h"
#include "pg/relation/relation.h"

/* The rows that a running statement adds to a log */
typedef struct KeyCheck KeyCheck;

/*
 * Marks the beginning of a statement's rows.  Returns NULL if they need no check, or else
 * a result in the current memory context, which borrows relation.
 */
extern KeyCheck *key_check_begin(const LakeRelation *relation, PendingTable *table);

/* Locks and checks the keys of the rows added since then.  Also raises 40001 and 40P01. */
extern void key_check_finish(const KeyCheck *check);

/* Checks all rows of a locked foreign table as the active snapshot sees them. */
extern void key_check_table(Oid relid);

/*
 * Checks the files that a transaction's last commit has added to a branch.  "relation" is
 * the table as it was before that commit.
 */
extern void key_check_commit(const LakeRelation *relation, const char *branch);

#endif							/* LAKE_KEY_CHECK_H */

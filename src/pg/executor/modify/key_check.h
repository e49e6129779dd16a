/*
 * Checking that new rows have unique primary keys.
 *
 * The checks raise 23505.  Those of new rows do nothing unless the table enforces a key.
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

/* Checks all rows that the active snapshot sees in a locked foreign table, which has a key. */
extern void key_check_table(Oid relid);

/*
 * Checks the rows that a relation's snapshot has and "before", which may be NULL, lacks.  Unless
 * is_move is set, they are in the files that the transaction's last commit has added.
 */
extern void key_check_gained(const LakeRelation *after, const LakeSnapshot *before, bool is_move);

#endif							/* LAKE_KEY_CHECK_H */

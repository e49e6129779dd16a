/*
 * Filling the newer columns of rows that return to a branch.
 */
#ifndef LAKE_REFILL_H
#define LAKE_REFILL_H

#include "pg/relation/relation.h"

/*
 * Returns the ids of the fields of the current schema that ADD COLUMN has filled, but that the rows
 * of a retained snapshot may lack.  The set is in the current memory context.
 */
extern Bitmapset *refill_find_fields(const LakeRelation *relation, int64 snapshot_id);

/* Could filling those fields evaluate a generated column or a volatile default? */
extern bool refill_runs_code(const LakeRelation *relation, int64 snapshot_id);

/*
 * Adds a commit to the transaction that gives a branch's rows the values of those fields, if their
 * files lack them.  Returns its snapshot id, or -1 if no row needs that.  Raises the errors of the
 * columns' expressions.  The caller must validate the rows.
 *
 * previous is the head that main had before, or NULL.  In a table with a key, a row keeps the
 * value that a volatile default has given it in the history of that snapshot.
 */
extern int64 refill_branch(Oid relid, const char *branch, const Bitmapset *field_ids,
						   const LakeSnapshot *previous);

#endif							/* LAKE_REFILL_H */

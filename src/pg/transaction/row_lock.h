/*
 * Locking the rows of a table that has a primary key.
 */
#ifndef LAKE_ROW_LOCK_H
#define LAKE_ROW_LOCK_H

#include "pg/relation/primary_key.h"

typedef struct RowLockMode
{
	bool		is_shared;		/* FOR SHARE or FOR KEY SHARE? */
	bool		nowait;			/* raise 55P03 instead of waiting? */
	bool		needs_all;		/* does the statement need each matching row? */
} RowLockMode;

/* Do writers of this relation lock its rows? */
extern bool row_lock_applies(const LakeRelation *relation);

/*
 * Locks the keys of new rows, if row_lock_applies() and there is room for them all.  keys
 * is NULL if there are too many to list.
 */
extern void row_lock_new_keys(const LakeRelation *relation, const UniqueKeys *keys);

/* Locks keys whose rows may be changed, or else the table, if row_lock_applies(). */
extern void row_lock_keys(const LakeRelation *relation, const UniqueKeys *keys);

/*
 * Locks the rows that match *filter, which is normalized or NULL for all, in a relation with
 * columns for which row_lock_applies().  *filter may be replaced by one that matches only the
 * locked rows, in the current memory context.
 *
 * In READ COMMITTED, the snapshot then reads the version that the locks guard.  Returns true
 * if that is a newer one, so that the relation must be opened again.  Higher levels raise 40001
 * if a needed row is known to have changed.
 */
extern bool row_lock_matching(const LakeRelation *relation, Snapshot snapshot,
							  const Predicate **filter, RowLockMode mode);

#endif							/* LAKE_ROW_LOCK_H */

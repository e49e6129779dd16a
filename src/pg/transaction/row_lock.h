/*
 * Locking the rows of a table that has a primary key.
 */
#ifndef LAKE_ROW_LOCK_H
#define LAKE_ROW_LOCK_H

#include "pg/relation/primary_key.h"
#include "pg/transaction/key_lock.h"

typedef struct RowLockMode
{
	KeyLockMode strength;
	bool		nowait;			/* raise 55P03 instead of waiting? */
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

/* Waits for those who may be changing the rows with these keys, if row_lock_applies(). */
extern void row_lock_await_writers(const LakeRelation *relation, const UniqueKeys *keys);

/*
 * Reduces a filter, which is normalized or NULL, to the whole keys that it spells out.  The result
 * is in the current memory context, or NULL if there are none or too many to lock.
 */
extern const Predicate *row_lock_named_keys(const LakeRelation *relation, const Predicate *filter);

/*
 * Locks the rows that match *filter, which is normalized or NULL for all, in a relation with
 * columns for which row_lock_applies().  *filter may be replaced by one that matches only the
 * locked rows, in the current memory context.  Returns false if the transaction had all
 * the locks already.
 */
extern bool row_lock_matching(const LakeRelation *relation, const Predicate **filter,
							  RowLockMode mode);

/*
 * Locks all rows of those in a list of LakeRelations for which row_lock_applies(), without causing
 * a deadlock with their writers.  If that keeps failing, it leaves some of the tables unlocked.
 */
extern void row_lock_tables(List *relations);

#endif							/* LAKE_ROW_LOCK_H */

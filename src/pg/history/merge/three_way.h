/*
 * A three-way merge of rows, for cherry-picks and for merges of branches.
 */
#ifndef LAKE_THREE_WAY_H
#define LAKE_THREE_WAY_H

#include "data/conflict/pick_plan.h"
#include "pg/history/merge/row_change.h"

/* The result of three_way_merge() */
typedef struct ThreeWayMerge
{
	RowChange  *change;
	const LakeSnapshot *base;	/* of the last pair; NULL for the empty table */
	RowConflicts conflicts;
	RowSet	   *settled;		/* current rows with the id of a changed row */
	bool		may_duplicate;	/* can the resolution leave two versions? */
	int64		present;		/* incoming rows that are there already */
	const LakeField *lost_field;	/* a field in change->unseen that updated
									 * rows may lose */

	/*
	 * Row ids relate only the versions that UPDATE makes.  A side that has
	 * deleted a row and inserted others may have reloaded it.  These are
	 * false unless rows are identified by id.
	 */
	bool		source_inserts;
	bool		current_reloads;	/* deletes a changed row, and inserts */
	bool		both_delete;	/* the same row */
} ThreeWayMerge;

/* The versions before and after some commits.  Either is NULL for the empty table. */
typedef struct VersionPair
{
	const LakeSnapshot *base;
	const LakeSnapshot *source;
} VersionPair;

/*
 * Fills an empty change with the differences of count > 0 pairs, oldest first, and resolves the
 * conflicts.  Rows are identified by the table's key, or else by row id as far as that is trusted,
 * or else not at all; see conflicts.key.  Writes nothing, and allocates in the current memory
 * context.
 */
extern ThreeWayMerge three_way_merge(RowChange *change, const VersionPair *pairs, int count,
									 RowIdTrust row_ids, ConflictAction action);

/* Have both sides deleted a row that one of them may have inserted again, under a new id? */
extern bool three_way_hides_conflict(const ThreeWayMerge *merge);

/*
 * Would the statements that made the changes find other rows in the current version than in the
 * base, in a way that keys and row ids do not show?
 *
 * reads has count values of SUMMARY_READS.  Sets *filter to a normalized predicate for the
 * new rows that they would find, or to NULL for all.  Throws CORRUPT if a value is malformed.
 */
extern bool three_way_violates_reads(const ThreeWayMerge *merge, const char *const *reads,
									 size_t count, const Predicate **filter);

#endif							/* LAKE_THREE_WAY_H */

/*
 * The information that the planner passes to the executor in a ForeignScan.
 */
#ifndef LAKE_PLAN_PRIVATE_H
#define LAKE_PLAN_PRIVATE_H

#include "nodes/plannodes.h"

/*
 * Indexes of the items in ForeignScan.fdw_private.  An Integer node has only
 * 32 bits, so it must not be used for a value such as a snapshot ID.
 */
typedef enum LakePrivate
{
	/*
	 * Integer list of the attributes to return, in the order of
	 * fdw_scan_tlist if there is one.
	 */
	LAKE_PRIVATE_ATTNUMS,

	/*
	 * OID list.  If the first element of fdw_exprs is a selector, this has
	 * the function that the scan replaces.  For a changelog join, it has
	 * lake.changes and the foreign table.  Otherwise it is NIL.
	 */
	LAKE_PRIVATE_SELECTOR,

	/*
	 * Integer list, for the target of an UPDATE or DELETE: the CmdType,
	 * whether the pushed-down quals alone select the rows, and whether a
	 * subquery is volatile.  A direct DELETE appends canSetTag.  NIL for
	 * other scans.
	 */
	LAKE_PRIVATE_TARGET,

	/*
	 * Integer list of column numbers in the outer plan of a changelog join:
	 * first the column with the ChangePart, then one for each zero in
	 * LAKE_PRIVATE_ATTNUMS.  NIL for other scans.
	 */
	LAKE_PRIVATE_FEED,

	/*
	 * Integer list of the security level of each plan qual, or NIL for all
	 * zeros.
	 */
	LAKE_PRIVATE_LEVELS,

	/*
	 * NIL unless a view or a policy may hide rows from the user.  Otherwise
	 * an integer list: whether the pushed-down quals exclude all such rows.
	 */
	LAKE_PRIVATE_BARRIER,

	/* Integer list of the attributes that are fetched but never read. */
	LAKE_PRIVATE_UNUSED,

	/*
	 * Integer list of the attributes that are each a key, and so have Bloom
	 * filters.
	 */
	LAKE_PRIVATE_KEYS,

	/* Not NIL if the query is expected to fetch all rows of the scan. */
	LAKE_PRIVATE_READS_ALL,

	/* Integer list with the scan's TableNeed, or NIL for NEED_CERTAIN. */
	LAKE_PRIVATE_NEED,

	/* For ReplicaScanHooks.begin, or NIL if only the lake table is read. */
	LAKE_PRIVATE_REPLICA,

	/*
	 * Integer list with the number of widened quals at the end of fdw_exprs,
	 * or NIL.
	 */
	LAKE_PRIVATE_WIDENED,
	LAKE_PRIVATE_LENGTH
} LakePrivate;

/* Builds fdw_private from its first four members; the others are NIL. */
extern List *plan_private(List *attnums, List *selector, List *target,
						  List *outer_columns);

/* Gives a scan copies of some of its plan quals, by whose widened forms it skips data. */
extern void plan_private_add_widened(ForeignScan *scan, const List *quals);

/* Is the element of fdw_exprs with this index such a qual? */
extern bool plan_private_is_widened(const ForeignScan *scan, int index);

#endif							/* LAKE_PLAN_PRIVATE_H */

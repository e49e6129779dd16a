/*
 * The information that the planner passes to the executor in a ForeignScan.
 */
#ifndef LAKE_PLAN_PRIVATE_H
#define LAKE_PLAN_PRIVATE_H

#include "nodes/pg_list.h"

/* ForeignScan.fdw_private; 64-bit values never go in as Integer */
typedef enum LakePrivate
{
	/*
	 * IntList: attributes to return, in the order of fdw_scan_tlist if there
	 * is one
	 */
	LAKE_PRIVATE_ATTNUMS,

	/*
	 * OidList: lake.at, if the first of fdw_exprs is its selector; with
	 * LAKE_PRIVATE_FEED lake.changes and the table; NIL otherwise
	 */
	LAKE_PRIVATE_SELECTOR,

	/*
	 * IntList: of a scan whose rows are updated or deleted the command, and
	 * whether the pushed quals are all that decides on them; NIL otherwise
	 */
	LAKE_PRIVATE_TARGET,

	/*
	 * IntList: of a scan that takes parts of lake.changes from the rows of
	 * its outer plan the number of their column, then those of the columns
	 * that stand where LAKE_PRIVATE_ATTNUMS has a 0; NIL otherwise
	 */
	LAKE_PRIVATE_FEED,

	/* IntList: the security level of each of the plan's quals; NIL: all 0 */
	LAKE_PRIVATE_LEVELS,

	/* IntList: attributes that are fetched, but whose values nothing reads */
	LAKE_PRIVATE_UNUSED,
	LAKE_PRIVATE_LENGTH
} LakePrivate;

/* Builds fdw_private from its first four members; the others are NIL. */
extern List *plan_private(List *attnums, List *selector, List *target,
						  List *feed);

#endif							/* LAKE_PLAN_PRIVATE_H */

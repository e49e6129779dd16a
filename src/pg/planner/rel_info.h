/*
 * Planner state of a lake table, and the properties that all its paths share.
 */
#ifndef LAKE_REL_INFO_H
#define LAKE_REL_INFO_H

#include "access/htup.h"
#include "nodes/pathnodes.h"

#include "pg/relation/relation.h"
#include "table/format.h"

/* RelOptInfo.fdw_private of a lake table */
typedef struct LakePlan
{
	LakeRelation *relation;		/* under the newest pin, or lake.at's if that
								 * can be told while planning */
	Expr	   *selector;		/* lake.at's; NULL: none */
	Oid			selector_function;	/* lake.at */
	bool		reads_changes;	/* the selector is a part of lake.changes */
	const LakeSnapshot *before; /* from which on changes are read; NULL:
								 * unknown, or an empty table */
	List	   *pushed;			/* RestrictInfos, security order */
	List	   *local;			/* RestrictInfos, the rest */
	Bitmapset  *attnums;		/* that the scan must return, offset by
								 * FirstLowInvalidHeapAttributeNumber */
	bool		hides_values;	/* estimates must not use bounds or partition
								 * values: the user may not see all rows */
	/* cost.c's */
	double		table_rows;		/* of the snapshot */
	double		planned_rows;	/* of files that constants do not prune */
	double		planned_files;
	double		planned_bytes;	/* size of those files */
	bool		knows_files;	/* the planned ones come from the manifests */
	bool		counts_rows;	/* every planned file's rows are known, and no
								 * delete applies */
	double		read_bytes;		/* of the columns that the scan reads */
	Cost		read_cost;		/* files to vectors, without tuples */
	/* statistics.c's */
	Bitmapset  *summarised;		/* attributes that were asked for */
	HeapTuple  *statistics;		/* by attnum - 1, NULL: none; or all NULL */
} LakePlan;

/* does the scan decide the qual, or will it under its parameters' values? */
extern bool plan_is_pushable(RelOptInfo *baserel, RestrictInfo *info);

/* for a path whose node may be executed by any process, as a whole */
extern void plan_set_parallel_safety(ForeignPath *path, const LakePlan *plan);

extern bool lakeIsForeignScanParallelSafe(PlannerInfo *root, RelOptInfo *rel,
										  RangeTblEntry *rte);

/* Does this wrapper plan the relation?  Its fdw_private may still be NULL. */
extern bool plan_is_lake_rel(const RelOptInfo *rel);

#endif							/* LAKE_REL_INFO_H */

/*
 * The outer rows of a scan that executes the join of lake.changes.
 */
#ifndef LAKE_CHANGELOG_INPUT_H
#define LAKE_CHANGELOG_INPUT_H

#include "pg/executor/scan/scan_state.h"
#include "pg/relation/relation.h"

/*
 * The rows of the node below, each with a part for the scan to read, and columns
 * to be shown beside those of the table.
 */
typedef struct ScanFeed
{
	PlanState  *outer;
	TupleTableSlot *row;		/* NULL: none yet, or no more */
	Oid			relid;			/* the foreign table */
	int			part;			/* the part's column */
	int			count;
	int		   *attributes;		/* of the scan's rows, by index, ascending */
	int		   *columns;		/* of the outer rows, that they show */
} ScanFeed;

/* columns: LAKE_PRIVATE_FEED; attnums: LAKE_PRIVATE_ATTNUMS */
extern void scan_feed_begin(LakeScan *scan, Oid relid, const List *columns,
							const List *attnums);

/* the next row, whose part scan_open takes then; false after the last */
extern bool scan_feed_next(LakeScan *scan);

extern void scan_feed_rewind(ScanFeed *feed);

extern Datum scan_feed_part(const ScanFeed *feed, bool *is_null);

/* sets those of a slot's first natts attributes that are not valid yet */
extern void scan_feed_fill(const ScanFeed *feed, TupleTableSlot *slot,
						   int natts);

/* the relation as the quals of the plan see it, whose varno is INDEX_VAR */
extern const LakeRelation *scan_feed_relation(const LakeScan *scan);

#endif							/* LAKE_CHANGELOG_INPUT_H */

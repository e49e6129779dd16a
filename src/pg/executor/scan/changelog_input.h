/*
 * Reading the outer plan of a changelog join.
 */
#ifndef LAKE_CHANGELOG_INPUT_H
#define LAKE_CHANGELOG_INPUT_H

#include "pg/executor/scan/scan_state.h"
#include "pg/relation/relation.h"

/*
 * Each outer row supplies a ChangePart for the scan to read, and the values
 * of columns such as _change_type to return with every row of that part.
 */
typedef struct ScanFeed
{
	PlanState  *outer;
	TupleTableSlot *row;		/* current outer row, or NULL */
	Oid			relid;			/* the foreign table */
	int			part;			/* outer column number of the ChangePart */
	int			count;
	int		   *attributes;		/* ascending indexes in the scan slot */
	int		   *columns;		/* corresponding indexes in the outer row */
} ScanFeed;

/*
 * Sets up scan->feed in the current memory context. columns and attnums are
 * the plan's LAKE_PRIVATE_FEED and LAKE_PRIVATE_ATTNUMS.
 */
extern void scan_feed_begin(LakeScan *scan, Oid relid, const List *columns,
							const List *attnums);

/*
 * Fetches the next outer row, whose part takes effect at the next
 * scan_open().  Returns false at the end.
 */
extern bool scan_feed_next(LakeScan *scan);

/* Discards the current outer row. The executor rescans the outer plan. */
extern void scan_feed_rewind(ScanFeed *feed);

/* Returns the ChangePart in the current outer row, without copying it. */
extern Datum scan_feed_part(const ScanFeed *feed, bool *is_null);

/*
 * Copies the outer columns into those of the slot's first natts attributes
 * that are not yet valid.  The values still belong to the outer row.
 */
extern void scan_feed_fill(const ScanFeed *feed, TupleTableSlot *slot,
						   int natts);

/*
 * Returns a palloc'd shallow copy of the relation with its columns in scan
 * tuple order, to match the INDEX_VAR references in the plan's quals.
 */
extern const LakeRelation *scan_feed_relation(const LakeScan *scan);

#endif							/* LAKE_CHANGELOG_INPUT_H */

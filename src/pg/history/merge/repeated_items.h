/*
 * Finding items that both sides of a merge have added to a table without a key.
 */
#ifndef LAKE_REPEATED_ITEMS_H
#define LAKE_REPEATED_ITEMS_H

#include "pg/history/merge/three_way.h"

/* What is known about incoming statements that have recorded no conditions, in order of risk */
typedef enum UnknownReads
{
	UNKNOWN_READS_NONE,			/* there are no such statements */
	UNKNOWN_READS_INSERT,		/* they have only added rows, as an upsert can */
	UNKNOWN_READS_REPLACE		/* they have also removed rows */
} UnknownReads;

/* Classifies one commit.  Only other engines record no conditions. */
extern UnknownReads repeated_items_classify(const SnapshotInfo *info);

/*
 * Would a merge add a second version of an item that the current side has gained?  The result is
 * false if the table has a key.  Allocates in the current memory context.
 */
extern bool repeated_items_exist(const ThreeWayMerge *merge, UnknownReads reads);

#endif							/* LAKE_REPEATED_ITEMS_H */

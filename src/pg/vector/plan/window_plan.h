/*
 * The information that the planner passes to a window node.
 *
 * The scan tuple has the input columns, followed by the window functions.  For each of
 * those, the node has a list of expressions with its arguments.  An aggregate's FILTER
 * has become part of them, as a condition without which they are NULL.
 */
#ifndef LAKE_WINDOW_PLAN_H
#define LAKE_WINDOW_PLAN_H

#include "pg/vector/plan/sort_plan.h"

#define VECTOR_WINDOW_NAME	"LakeVectorWindow"

/* Indexes of the items in custom_private */
typedef enum WindowPrivate
{
	WINDOW_PRIVATE_KEYS = VECTOR_PRIVATE_MODE,	/* as for a sort */
	WINDOW_PRIVATE_PARTITION_KEYS,	/* Integer: how many of them */
	WINDOW_PRIVATE_FRAME,		/* integer list of WindowFrameItems */
	WINDOW_PRIVATE_FUNCTIONS,	/* for each, a list of WindowCallItems */
	WINDOW_PRIVATE_RANGES		/* for the start and the end, a list of
								 * WindowRangeItems, or NIL */
} WindowPrivate;

/* Where a frame starts or ends */
typedef enum FrameEdge
{
	FRAME_EDGE_PARTITION,
	FRAME_EDGE_PEERS,
	FRAME_EDGE_ROW,				/* at an offset from the current row */
	FRAME_EDGE_RANGE			/* at an offset PRECEDING its sort key */
} FrameEdge;

typedef enum WindowRangeItem
{
	WINDOW_RANGE_OFFSET,		/* a Const that is not NULL */
	WINDOW_RANGE_FUNCTION		/* OID list: the in_range support function */
} WindowRangeItem;

/* The offsets are those of the first and the last row of the frame. */
typedef enum WindowFrameItem
{
	WINDOW_FRAME_START,
	WINDOW_FRAME_START_OFFSET,
	WINDOW_FRAME_END,
	WINDOW_FRAME_END_OFFSET
} WindowFrameItem;

typedef enum WindowKind
{
	WINDOW_ROW_NUMBER,
	WINDOW_RANK,
	WINDOW_DENSE_RANK,
	WINDOW_PERCENT_RANK,
	WINDOW_CUME_DIST,
	WINDOW_NTILE,				/* the parameter is the number of buckets */
	WINDOW_LEAD,				/* the parameter is negative for lag */

	/* The following use the frame. */
	WINDOW_NTH_VALUE,			/* the parameter is 1 for first_value */
	WINDOW_LAST_VALUE,

	/* Aggregates with kernels, most of them only for numbers */
	WINDOW_COUNT,
	WINDOW_SUM,
	WINDOW_AVG,
	WINDOW_MIN,
	WINDOW_MAX,
	WINDOW_OTHER_AGGREGATE
} WindowKind;

typedef enum WindowCallItem
{
	WINDOW_CALL_KIND,			/* Integer */
	WINDOW_CALL_PARAMETER,		/* Integer */
	WINDOW_CALL_FUNCTION,		/* a WindowFunc without arguments */
	WINDOW_CALL_AGGREGATE		/* OID list: state type and inverse function */
} WindowCallItem;

#endif							/* LAKE_WINDOW_PLAN_H */

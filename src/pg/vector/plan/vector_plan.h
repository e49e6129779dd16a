/*
 * The information that the planner passes to the executor in the CustomScan of
 * a vector node.
 *
 * custom_scan_tlist starts with the columns of the node's inputs, in order.
 * All expressions of the node refer to that list.
 */
#ifndef LAKE_VECTOR_PLAN_H
#define LAKE_VECTOR_PLAN_H

#include "nodes/primnodes.h"

/* The name of every node that delivers batches starts with this. */
#define VECTOR_NAME_PREFIX	"LakeVector"

#define VECTOR_AGG_NAME		"LakeVectorAgg"
#define VECTOR_CTE_NAME		"LakeVectorCteScan"
#define VECTOR_JOIN_NAME	"LakeVectorHashJoin"
#define VECTOR_UNNEST_NAME	"LakeVectorUnnest"
#define VECTOR_WRITE_NAME	"LakeWrite"
#define VECTOR_EXPORT_NAME	"LakeExport"

/*
 * Returns the bytes that a join or sort may fill before it spills, given those
 * that its setting allows.  Spilling needs buffers of its own, of up to 16 MB,
 * so at a small limit it would cost much time and save little memory.  The
 * result is at most 16 MB more, and the same from 24 MB on.  A limit below 1
 * MB is meant to force spilling, and is kept too.
 */
static inline Size
vector_spill_threshold(Size limit)
{
	return limit < (1 << 20) ? limit : Max(limit, Min(limit, (Size) 8 << 20) * 3);
}

/* Indexes of the items in custom_private */
typedef enum VectorPrivate
{
	/* Boolean: is every subplan of the statement free of volatile functions? */
	VECTOR_PRIVATE_STABLE_SUBPLANS,

	/*
	 * Integer: for an aggregation, whether it has GROUP BY; that can be so
	 * even though all keys are redundant.
	 */
	VECTOR_PRIVATE_MODE,

	/* For an aggregation: the zero-based input column of each key */
	VECTOR_PRIVATE_KEY_COLUMNS,

	/* For an aggregation: OID list of the equality operator of each key */
	VECTOR_PRIVATE_KEY_OPERATORS,

	/* Boolean, for an aggregation: are the arguments partial states? */
	VECTOR_PRIVATE_COMBINES,

	/*
	 * For an aggregation: if the Integer is not 0, only that many groups are
	 * needed, which come first by the list of SortGroupClauses.
	 */
	VECTOR_PRIVATE_BOUND,
	VECTOR_PRIVATE_BOUND_CLAUSES
} VectorPrivate;

/* Indexes of the lists in custom_exprs */
typedef enum VectorExprs
{
	/*
	 * The quals on the scan tuple.  As the plan's own quals, EXPLAIN would
	 * show them without table names.
	 */
	VECTOR_EXPRS_QUALS,

	/* The expressions that are specific to the kind of node; see below */
	VECTOR_EXPRS_OTHERS,

	/* For an aggregation: the expression of each of the bound's clauses */
	VECTOR_EXPRS_BOUND_KEYS
} VectorExprs;

/*
 * The inputs of a join are the probe side and the build side, in that order,
 * and "left" refers to the former.  Its expressions are three lists: the hash
 * clauses, the other join quals, and the search conditions that those imply.
 *
 * The search conditions are either one or two inequalities, or a list of equalities
 * for each arm of an OR, which can use IS NOT DISTINCT FROM.  Like the hash clauses,
 * they have the probe side on the left.  Or else they are one "x = ANY (column)", with the
 * array on either side.
 */
typedef enum VectorJoinType
{
	VECTOR_JOIN_INNER,
	VECTOR_JOIN_LEFT,
	VECTOR_JOIN_RIGHT,
	VECTOR_JOIN_FULL,
	VECTOR_JOIN_SEMI,
	VECTOR_JOIN_ANTI,
	VECTOR_JOIN_RIGHT_SEMI,
	VECTOR_JOIN_RIGHT_ANTI
} VectorJoinType;

/* The items of a join's custom_private, from VECTOR_PRIVATE_MODE on */
typedef enum JoinPrivate
{
	JOIN_PRIVATE_TYPE = VECTOR_PRIVATE_MODE,	/* Integer */

	/*
	 * Boolean: should a parallel join exchange its probe rows even if its
	 * table fits in memory?
	 */
	JOIN_PRIVATE_HAS_FEW_PROBES
} JoinPrivate;

/* The items of an unnest's custom_private, from VECTOR_PRIVATE_MODE on */
typedef enum UnnestPrivate
{
	UNNEST_PRIVATE_FUNCTION = VECTOR_PRIVATE_MODE,	/* Integer: OID of the
													 * built-in function */

	/*
	 * For each column after the input's, an integer: the attribute number of
	 * a composite element, 0 for the whole element, or UNNEST_ORDINALITY.
	 */
	UNNEST_PRIVATE_OUTPUTS
} UnnestPrivate;

#define UNNEST_ORDINALITY (-1)

/* The items of a write's custom_private, from VECTOR_PRIVATE_MODE on; all are Integers. */
typedef enum WritePrivate
{
	WRITE_PRIVATE_TARGET = VECTOR_PRIVATE_MODE, /* range table index */
	WRITE_PRIVATE_READS_BATCHES,
	WRITE_PRIVATE_SETS_TAG		/* do its rows count in es_processed? */
} WritePrivate;

/* Likewise for an export.  Its custom_scan_tlist has the names and types of the file's columns. */
typedef enum ExportPrivate
{
	EXPORT_PRIVATE_CODEC = VECTOR_PRIVATE_MODE,
	EXPORT_PRIVATE_ENCODERS		/* processes that share lakefdw.write_memory */
} ExportPrivate;

/*
 * The input columns of an aggregation are followed by its Aggrefs.  For each,
 * it has two lists of expressions: the arguments, and the FILTER condition if any.
 */
typedef enum AggregateKind
{
	AGGREGATE_COUNT,
	AGGREGATE_INTEGER_SUM,		/* also avg */
	AGGREGATE_WIDE_SUM,			/* of bigints; also avg */
	AGGREGATE_DECIMAL_SUM,		/* also avg */
	AGGREGATE_FLOAT_SUM,
	AGGREGATE_DOUBLE_SUM,
	AGGREGATE_INTEGER_MIN,		/* also of Booleans, dates and times */
	AGGREGATE_INTEGER_MAX,
	AGGREGATE_DECIMAL_MIN,
	AGGREGATE_DECIMAL_MAX,
	AGGREGATE_DOUBLE_MIN,		/* also of floats */
	AGGREGATE_DOUBLE_MAX,
	AGGREGATE_INTEGER_MOMENTS,	/* variance and standard deviation */
	AGGREGATE_DECIMAL_MOMENTS,
	AGGREGATE_DOUBLE_MOMENTS,	/* also of floats; also avg */
	AGGREGATE_REGRESSION,		/* also correlation and covariance */
	AGGREGATE_OTHER				/* has no kernel; uses its transition function */
} AggregateKind;

/* Returns the kind of state that an aggregate function needs. */
extern AggregateKind vector_aggregate_kind(Oid function);

/*
 * If the aggregate is an integer sum, and its argument adds a constant to a column or subtracts
 * one, returns that column and sets *addend; otherwise returns NULL.  sum(x + c) is computed as
 * sum(x) + c * count(x), so sums that differ only in c share one state.
 */
extern Node *vector_sum_split_addend(const Aggref *aggref, const Node *argument, int64 *addend);

/* How an aggregate is computed from the collected rows of a group */
typedef enum CollectKind
{
	COLLECT_NONE,				/* it needs no such rows, or is not supported */
	COLLECT_PERCENTILE,			/* with constant and valid fractions */
	COLLECT_MODE,
	COLLECT_TRANSITION			/* passes them to its transition function */
} CollectKind;

extern CollectKind vector_collect_kind(const Aggref *aggref);

/*
 * Expression mutator that turns window functions into ordinary calls.  Their FILTER conditions
 * are appended to the List to which "filters" points, unless it is NULL.
 */
extern Node *vector_plan_remove_windows(Node *node, void *filters);

#endif							/* LAKE_VECTOR_PLAN_H */

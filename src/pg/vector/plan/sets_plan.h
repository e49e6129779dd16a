/*
 * The information that the planner passes to the nodes for grouping sets.
 *
 * A grouping sets node executes its children in order, and calls each a step.  The first
 * reads the query's input.  Each of the others is an aggregation over a rows node, which
 * returns the saved output of an earlier step.  A step that computes a grouping set has
 * the set's keys as its first columns and the aggregates as its last.  Any columns between
 * them are partial states.  The scan tuple has all keys, the aggregates and the GROUPING() calls.
 */
#ifndef LAKE_SETS_PLAN_H
#define LAKE_SETS_PLAN_H

#include "pg/vector/plan/vector_plan.h"

#define VECTOR_SETS_NAME	"LakeVectorGroupingSets"
#define VECTOR_ROWS_NAME	"LakeVectorSavedRows"

/* Indexes of the items in custom_private of a grouping sets node */
typedef enum SetsPrivate
{
	SETS_PRIVATE_KEY_COUNT = VECTOR_PRIVATE_MODE,	/* Integer */
	SETS_PRIVATE_AGGREGATE_COUNT,	/* Integer */
	SETS_PRIVATE_STEPS			/* a list of SetsStepItems for each child */
} SetsPrivate;

typedef enum SetsStepItem
{
	SETS_STEP_INPUT,			/* Integer: the step that it reads, or -1 */
	SETS_STEP_IS_SET,			/* Boolean: are its rows returned? */
	SETS_STEP_KEYS,				/* integer list: the attribute of each key */
	SETS_STEP_GROUPINGS			/* integer list: the result of each GROUPING() */
} SetsStepItem;

#endif							/* LAKE_SETS_PLAN_H */

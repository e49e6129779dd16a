/*
 * The states of aggregate functions, and their results.
 */
#ifndef LAKE_ACCUMULATOR_H
#define LAKE_ACCUMULATOR_H

#include "kernel/record_array.h"
#include "pg/executor/agg/transition.h"
#include "pg/executor/expr/vector_type.h"
#include "pg/pushdown/vector_plan.h"

/* One state in each group's record.  sum(x) and avg(x) can share it. */
typedef struct Accumulator
{
	AggregateKind kind;
	Size		offset;			/* in the state of a record */
	Size		size;
	Transition *transition;		/* for AGGREGATE_OTHER */
} Accumulator;

/* Initializes the accumulator of aggref, with its state at offset. */
extern void accumulator_init(Accumulator *accumulator, const Aggref *aggref, Size offset);

/*
 * Adds count rows to their groups.  groups has the state of each row's record,
 * and args has arg_count columns.  States allocate their values in context.
 */
extern void accumulator_add(const Accumulator *accumulator, uint8 *const *groups,
							const WordColumn *args, int arg_count, uint32 count,
							MemoryContext context);

/*
 * Returns the results of aggref, which has the given type, for count groups from
 * number "first" on.  They are palloc'd or belong to the states.
 */
extern WordColumn accumulator_finish(const Accumulator *accumulator, const Aggref *aggref,
									 const VectorType *type, const RecordArray *groups,
									 uint32 first, uint32 count, MemoryContext context);

#endif							/* LAKE_ACCUMULATOR_H */

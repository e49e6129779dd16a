/*
 * The state of a vector aggregation node.
 */
#ifndef LAKE_AGG_STATE_H
#define LAKE_AGG_STATE_H

#include "kernel/group_table.h"
#include "pg/executor/agg/accumulator.h"
#include "pg/executor/expr/expr_node.h"
#include "pg/executor/vector/vector_node.h"

/* The pairs of a group number and a value that a DISTINCT aggregate has seen */
typedef struct DistinctSet
{
	const WordType *types[2];
	MemoryContext context;		/* for the table */
	GroupTable *table;
	HashSpill  *spill;			/* pairs that did not fit; NULL if none */
} DistinctSet;

/* An accumulator and the rows that it receives */
typedef struct AggInput
{
	Accumulator accumulator;
	const List *exprs;			/* the plan's arguments and filter */
	List	   *args;			/* compiled */
	const WordType **arg_types;
	List	   *filter;			/* compiled; NIL if there is none */
	DistinctSet *distinct;		/* NULL without DISTINCT */
} AggInput;

/* An Aggref of the scan tuple */
typedef struct AggOutput
{
	const Aggref *aggref;
	const AggInput *input;
	VectorType *type;
	WordColumn	results;		/* for this batch; values is NULL until needed */
} AggOutput;

typedef struct VectorAgg
{
	VectorNode	node;
	BatchSource *input;
	int			input_width;
	const WordType **input_types;
	bool		is_grouped;
	ExprScope  *scope;
	List	   *inputs;			/* AggInputs */
	int			distinct_count; /* those with DISTINCT */
	AggOutput  *outputs;

	/*
	 * A group's record has the keys, and then other columns that are
	 * returned.
	 */
	int			key_count;
	int			stored_count;
	int		   *stored_columns; /* the input column of each */
	const WordType **stored_types;
	int		   *stored_index;	/* by input column; -1 if it is not stored */
	Size		state_size;

	/*
	 * A run ends at a rescan.  It has one pass, plus one per spilled
	 * partition.
	 */
	MemoryContext run_context;
	HashSpill  *spill;			/* input rows of absent groups; NULL if none */
	BatchSource *spilled;		/* reads them */
	MemoryContext pass_context; /* holds the groups; a child of run_context */
	MemoryContext value_context;	/* for the values of states */
	GroupTable *groups;			/* NULL before the first pass */
	bool		is_done;
	BatchReader reader;			/* of input or spilled */

	/* The groups of the current output batch */
	uint32		first_group;
	uint32		group_count;
} VectorAgg;

#endif							/* LAKE_AGG_STATE_H */

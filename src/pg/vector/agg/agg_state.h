/*
 * The state of a vector aggregation node.
 */
#ifndef LAKE_AGG_STATE_H
#define LAKE_AGG_STATE_H

#include "kernel/group_table.h"
#include "kernel/key_filter.h"
#include "pg/vector/agg/accumulator.h"
#include "pg/vector/agg/collector.h"
#include "pg/vector/expr/expr_node.h"
#include "pg/vector/node/exchange.h"

/* The pairs of a value and a group number that a DISTINCT aggregate has seen */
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
	int			arg_count;
	const WordType **arg_types;
	bool		takes_wide;		/* can its argument be a DecimalOperand? */

	/* These are compiled, unless an earlier input has the same ones. */
	List	   *args;
	List	   *filter;			/* NIL if there is none */
	int			same_args;		/* index of one with that filter too, or -1 */
	int			same_filter;

	/* The range of the outputs' addends, which includes 0 */
	int64		min_addend;
	int64		max_addend;
	int			exchange_key;	/* in whose partitions it is computed */
	DistinctSet *distinct;		/* NULL without DISTINCT */
	Collector  *collector;		/* if set, it replaces the accumulator and the
								 * set */

	/* If it is aggregated before an exchange; see agg_local.c */
	StateTransfer *transfer;	/* NULL otherwise */
	int			state_column;	/* the first that it has in an extended row */
} AggInput;

/* An Aggref of the scan tuple */
typedef struct AggOutput
{
	AggregateResult result;
	AggInput   *input;
	WordColumn	results;		/* for this batch; values is NULL until needed */
	int			collected;		/* its index in the input's collector */
} AggOutput;

/* What the node is reading */
typedef enum AggStage
{
	AGG_STAGE_ROWS,				/* input rows, for the groups of a pass */
	AGG_STAGE_STATES,			/* extended rows, likewise */
	AGG_STAGE_LOCAL				/* input rows, before the exchange */
} AggStage;

/* See agg_local.c. */
typedef struct LocalAgg LocalAgg;

/* See count_bound.c. */
typedef struct CountBound CountBound;

typedef struct VectorAgg
{
	VectorNode	node;
	BatchSource *input;
	int			input_width;
	int			extended_width; /* with the columns of local states */
	const WordType **input_types;	/* of all those */
	bool		is_grouped;
	bool		combines;		/* are the arguments partial states? */
	ExprScope  *scope;
	List	   *inputs;			/* AggInputs */
	int			distinct_count; /* those with DISTINCT */
	int			collector_count;
	AggOutput  *outputs;

	/* "output" is all_groups, or else applies HAVING and top_groups to it. */
	BatchSource all_groups;
	BatchSource *output;
	VectorExpr *top_groups;		/* NULL without ORDER BY and LIMIT */
	uint32		enough_groups;	/* if any groups will do; otherwise 0 */
	KeyFilter **key_filters;	/* by key, once there are enough groups */
	CountBound *count_bound;	/* NULL unless top_groups goes by a count */
	const uint8 *is_needed;		/* for the next rows of the pass; NULL if all */
	uint64		rows_skipped;	/* by those flags, for EXPLAIN ANALYZE */

	/* If the node is parallel-aware */
	Exchange   *exchange;		/* NULL otherwise */
	LocalAgg   *local;			/* NULL if the states cannot be combined */
	AggStage	stage;
	bool		divides_values; /* of DISTINCT aggregates, rather than groups? */
	int			pass_key;		/* of the claimed partition; -1 for all inputs */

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
	 * A run ends at a rescan.  It has one pass, plus one per spilled or
	 * claimed partition.
	 */
	MemoryContext run_context;
	HashSpill  *spills[2];		/* the rows of absent groups, by stage; NULL
								 * if none */
	BatchSource *spilled[2];	/* read them */
	MemoryContext pass_context; /* holds the groups; a child of run_context */
	MemoryContext value_context;	/* for the values of states */
	GroupTable *groups;			/* NULL before the first pass */
	bool		is_done;
	double		expected_rows;	/* of this pass */
	double		rows_read;
	BatchReader reader;			/* of input or spilled */

	/* The groups of the current output batch */
	uint32		first_group;
	uint32		group_count;
} VectorAgg;

/* Does an aggregate get the rows of the current pass? */
static inline bool
agg_input_is_active(const VectorAgg *agg, const AggInput *input)
{
	if (agg->stage == AGG_STAGE_LOCAL)
		return input->transfer != NULL;
	return agg->pass_key < 0 || agg->pass_key == input->exchange_key;
}

#endif							/* LAKE_AGG_STATE_H */

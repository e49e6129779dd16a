/*
 * The arguments of a vector aggregation's aggregates.
 */
#ifndef LAKE_AGG_INPUT_H
#define LAKE_AGG_INPUT_H

#include "pg/vector/agg/agg_state.h"

/* What a batch contributes to an AggInput */
typedef struct Arguments
{
	const uint32 *positions;	/* of the batch's rows that pass its filter */
	uint32		count;
	WordColumn *columns;
	DecimalOperand decimals;	/* replaces them if its "wide" is set */
} Arguments;

/* Creates agg->inputs and agg->outputs, of which there are output_count. */
extern void agg_input_set_up(VectorAgg *agg, int output_count);

/*
 * Evaluates the filters and arguments for count rows of a source, in the attempt of the
 * node's reader.  stored has the node's stored columns for those rows, or is NULL.
 * Returns a palloc'd array with an element for each of agg->inputs.
 */
extern Arguments *agg_input_fetch(VectorAgg *agg, BatchSource *source, const uint32 *rows,
								  uint32 count, const WordColumn *stored);

#endif							/* LAKE_AGG_INPUT_H */

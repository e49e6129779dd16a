/*
 * Producing the rows of a vector hash join.
 */
#ifndef LAKE_JOIN_OUTPUT_H
#define LAKE_JOIN_OUTPUT_H

#include "pg/vector/expr/batch_source.h"

/* The "next" callback of a VectorJoin's source. */
extern uint32 join_output_next(BatchSource *source, uint32 limit, bool may_stop);

/* Its "fetch" callback. */
extern WordColumn join_output_fetch(BatchSource *source, int column, const uint32 *rows,
									uint32 count, BatchAttempt *attempt);

#endif							/* LAKE_JOIN_OUTPUT_H */

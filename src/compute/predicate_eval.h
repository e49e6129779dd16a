/*
 * Exact evaluation of predicates on column vectors.
 */
#ifndef LAKE_PREDICATE_EVAL_H
#define LAKE_PREDICATE_EVAL_H

#include "compute/predicate.h"
#include "types/vector.h"

/*
 * Evaluates a predicate on column vectors. It calls the VectorLoader at most
 * once per column and batch, and only if rows remain to be tested on that
 * column.
 */
typedef struct PredicateEvaluator PredicateEvaluator;

typedef const LakeVector *(*VectorLoader) (void *arg, int32_t field_id);

/*
 * Creates an evaluator in arena. The predicate must be normalized and must
 * outlive the evaluator. arg is passed to load.
 */
extern PredicateEvaluator *predicate_evaluator_create(LakeArena *arena,
													  const Predicate *predicate,
													  VectorLoader load,
													  void *arg);

/*
 * Filters selection in place and returns the number of matching rows. selection
 * holds in_count ascending row numbers below BATCH_MAX_ROWS. Each call starts
 * a new batch. Loaded vectors must have the layout that batch.h defines for
 * their type.
 */
extern uint32_t predicate_evaluate(PredicateEvaluator *evaluator,
								   uint32_t *selection, uint32_t in_count);

#endif							/* LAKE_PREDICATE_EVAL_H */

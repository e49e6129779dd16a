/*
 * Widened conditions on char(n), whose stored values can have any number of trailing spaces.
 */
#ifndef LAKE_PADDED_RANGE_H
#define LAKE_PADDED_RANGE_H

#include "pg/pushdown/push_scope.h"

/* Can a condition with this operator exclude any range of strings? */
extern bool padded_range_supports(PredicateOp op);

/*
 * Returns a predicate, in scope->arena, that accepts at least the strings that satisfy "field op
 * value" bytewise, after any trailing spaces have been removed or added.  The value is a string
 * that is not null.  Returns NULL if nothing can be excluded.
 */
extern Predicate *padded_range_predicate(const PushScope *scope, PredicateOp op,
										 const LakeField *field, Oid type_oid, Datum value);

#endif							/* LAKE_PADDED_RANGE_H */

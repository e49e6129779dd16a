/*
 * Evaluation of predicates on column statistics, to skip partitions, files
 * and row groups that cannot contain a matching row.
 */
#ifndef LAKE_PREDICATE_BOUNDS_H
#define LAKE_PREDICATE_BOUNDS_H

#include "compute/predicate.h"
#include "types/type.h"
#include "types/value.h"

/*
 * Statistics of a column in a manifest, file, row group or page. The bounds
 * exclude NULL and NaN. Unknown members only make pruning less effective.
 */
typedef struct LakeBounds
{
	int64_t		value_count;	/* NULLs and NaNs included; -1 unknown */
	int64_t		null_count;		/* -1 unknown */
	int64_t		nan_count;		/* -1 unknown; 0 for types without NaN */
	bool		has_lower;
	bool		has_upper;
	LakeValue	lower;			/* of the leaf's type */
	LakeValue	upper;
} LakeBounds;

/*
 * Callback that fills *bounds for a field, with values of the given type.
 * Returns false if there are no statistics.
 */
typedef bool (*BoundsLookup) (void *arg, int32_t field_id,
							  const LakeType *type, LakeBounds *bounds);

/*
 * Returns false only if the bounds prove that no row satisfies the normalized
 * predicate. arg is passed to lookup. NaN and signed zeros compare as in
 * PostgreSQL. Inverted bounds and NaN bounds are ignored.
 */
extern bool predicate_may_match(const Predicate *predicate,
								BoundsLookup lookup, void *arg);

/*
 * Like predicate_may_match(), but also test EQ and IN literals with may_have,
 * for example against a bloom filter. Both callbacks receive arg.
 */
extern bool predicate_may_match_values(const Predicate *predicate,
									   BoundsLookup lookup,
									   ValueLookup may_have, void *arg);

#endif							/* LAKE_PREDICATE_BOUNDS_H */

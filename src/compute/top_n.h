/*
 * The running threshold of ORDER BY ... LIMIT, min and max.
 *
 * A TopN remembers the first N values, in sort order, of those that it has been
 * given.  Once it has N, the last of them is a threshold: rows and files that
 * sort after it cannot contribute to the result.  Values compare as in
 * lake_value_compare().
 */
#ifndef LAKE_TOP_N_H
#define LAKE_TOP_N_H

#include "compute/predicate_bounds.h"
#include "types/type.h"
#include "types/value.h"
#include "types/vector.h"

/* A greater limit would take much memory, and rarely exclude much. */
#define TOP_N_MAX_LIMIT 65536

typedef struct TopNOrder
{
	const LakeType *type;		/* a type that has an ordering */
	bool		descending;
	bool		nulls_first;
} TopNOrder;

/* The value that sorts first among those that a file, row group or page may have. */
typedef struct TopNBest
{
	int			index;			/* the caller's number for it */
	bool		is_known;
	LakeValue	value;			/* may be NULL; bytes are borrowed */
} TopNBest;

typedef struct TopN TopN;

/* Derives *best from bounds, leaving its index unchanged. */
extern void top_n_best(const TopNOrder *order, const LakeBounds *bounds, TopNBest *best);

/* Returns a negative result if a sorts first, and a positive one if b does.  Unknown is first. */
extern int	top_n_compare(const TopNOrder *order, const TopNBest *a, const TopNBest *b);

/* Sorts by top_n_compare(), and then by index. */
extern void top_n_sort(const TopNOrder *order, TopNBest *items, int count);

/*
 * Creates a TopN in arena, borrowing the type.  limit is at most
 * TOP_N_MAX_LIMIT, and 0 means that everything qualifies.  If keeps_ties is set,
 * values equal to the threshold still qualify, as they must if there are further
 * sort keys.
 */
extern TopN *top_n_create(LakeArena *arena, const TopNOrder *order, uint32_t limit,
						  bool keeps_ties);

/* Returns the order, which the TopN owns. */
extern const TopNOrder *top_n_order(const TopN *top);

/* Returns the limit, which is 0 if everything qualifies. */
extern uint32_t top_n_limit(const TopN *top);

/* Forgets all values, and sets a new limit.  0 means that everything qualifies. */
extern void top_n_reset(TopN *top, uint32_t limit);

/*
 * Declares that all values have been added, so that the rows can be read again without counting
 * twice.  Further values are ignored until top_n_reset().
 */
extern void top_n_finish(TopN *top);

/* Has top_n_finish() been called? */
extern bool top_n_is_final(const TopN *top);

/* Adds the value of one row, copying its bytes. */
extern void top_n_add(TopN *top, const LakeValue *value);

/* Adds count selected rows of a vector. */
extern void top_n_add_rows(TopN *top, const LakeVector *vector, const uint32_t *selection,
						   uint32_t count);

/*
 * Returns the threshold, valid until the next change, or NULL if there are
 * fewer values than the limit.  With a limit of 1, this is the first value.
 */
extern const LakeValue *top_n_threshold(const TopN *top);

/* Returns false if no row can qualify. */
extern bool top_n_may_qualify(const TopN *top, const TopNBest *best);

/*
 * Removes the rows that do not qualify from a selection of at most
 * BATCH_MAX_ROWS rows, and returns the number of remaining ones.
 */
extern uint32_t top_n_filter(TopN *top, const LakeVector *vector, uint32_t *selection,
							 uint32_t count);

#endif							/* LAKE_TOP_N_H */

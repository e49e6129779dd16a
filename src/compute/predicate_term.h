/*
 * Filter loops that compare a column with literals, generated for each
 * operator and vector layout.
 */
#ifndef LAKE_PREDICATE_TERM_H
#define LAKE_PREDICATE_TERM_H

#include "base/key_set.h"
#include "compute/predicate.h"
#include "compute/predicate_like.h"
#include "types/vector.h"

/* A comparison prepared for arrays of values in one vector layout. */
typedef struct PredicateTerm PredicateTerm;

/*
 * Filter selection in place and return the number of rows whose value passes.
 * The caller must have removed the NULL rows.
 */
typedef uint32_t (*TermFilter) (const PredicateTerm *term, const void *values,
								uint32_t *selection, uint32_t count);

struct PredicateTerm
{
	TermFilter	filter;
	/* The literal, widened. The layout determines which member is used. */
	int64_t		i;
	double		d;
	LakeInt128	decimal;
	LakeBytes	bytes;
	/* IN lists: the bytes of the widened literals, excluding NaN. */
	KeySet	   *set;
	size_t		max_len;		/* of those */
	bool		has_nan;
	bool		is_negated;		/* NOT IN, NOT LIKE */

	/*
	 * With a set, bit (hash & span) is set for each member.  A dense integer
	 * list needs no set: bit n tells whether it contains i + n.
	 */
	uint64_t   *bits;
	uint64_t	span;			/* the highest bit */
	const LikePattern *like;
	const CaseFolding *folding; /* NULL unless the operator is ILIKE */
};

/*
 * Prepares term for a normalized leaf other than IS [NOT] NULL and for vectors
 * of the given layout. Allocates in arena and borrows from leaf. Throws
 * INTERNAL if the type is not comparable.
 */
extern void predicate_term_init(PredicateTerm *term, LakeArena *arena,
								const Predicate *leaf, VectorLayout layout);

#endif							/* LAKE_PREDICATE_TERM_H */

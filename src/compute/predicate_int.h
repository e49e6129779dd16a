/*
 * Internal declarations for predicates: compiled LIKE patterns and vectorized
 * comparisons.
 */
#ifndef LAKE_PREDICATE_INT_H
#define LAKE_PREDICATE_INT_H

#include "compute/predicate.h"

/*
 * A LIKE pattern is split into pieces at its % signs. A string matches if it
 * starts with the first piece, ends with the last, and contains the others in
 * order between them. Taking the leftmost match of each piece is always
 * sufficient, so no backtracking is needed.
 */
typedef struct LikePiece
{
	const uint8_t *bytes;		/* escapes resolved */
	const uint8_t *any;			/* per byte, 1 for a _; NULL if there is none */
	size_t		len;
} LikePiece;

typedef struct LikePattern
{
	int			count;			/* >= 1; 1 = no % sign */
	LikePiece  *pieces;
	size_t		min_length;		/* minimum length of a match, in bytes */
} LikePattern;

/*
 * Compile a UTF-8 pattern into arena, copying its bytes. Backslash is the
 * escape character; a trailing backslash matches itself.
 */
extern LikePattern *like_compile(LakeArena *arena, LakeBytes pattern);

/* Test whether the whole UTF-8 string matches, case-sensitively. */
extern bool like_matches(const LikePattern *pattern, LakeBytes text);

/* Return the bytes before the first wildcard, borrowed from the pattern. */
extern LakeBytes like_prefix(const LikePattern *pattern);

/* Is the pattern a literal prefix followed only by %? */
extern bool like_is_prefix(const LikePattern *pattern);

/*
 * Return prefix with its special characters escaped and % appended, in arena.
 */
extern LakeBytes like_from_prefix(LakeArena *arena, LakeBytes prefix);

/*
 * Return the index of the first value of a normalized leaf that is >= value,
 * or value_count if there is none.
 */
extern int	predicate_lower_value(const Predicate *leaf,
								  const LakeValue *value);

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
	/* IN lists: a sorted array of widened literals, excluding NaN. */
	uint32_t	count;
	const void *list;
	bool		has_nan;
	bool		is_negated;		/* NOT IN, NOT LIKE */
	/* Narrow integer lists: bit n is set if the list contains i + n. */
	const uint64_t *bits;
	uint64_t	span;			/* highest - lowest value */
	const LikePattern *like;
};

/*
 * Prepare term for a normalized leaf other than IS [NOT] NULL and for vectors
 * of the given layout. Allocates in arena and borrows from leaf. Throws
 * INTERNAL if the type is not comparable.
 */
extern void predicate_term_init(PredicateTerm *term, LakeArena *arena,
								const Predicate *leaf, VectorLayout layout);

#endif							/* LAKE_PREDICATE_INT_H */

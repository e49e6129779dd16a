/*
 * LIKE matching on UTF-8 strings.
 */
#ifndef LAKE_PREDICATE_LIKE_H
#define LAKE_PREDICATE_LIKE_H

#include "compute/predicate.h"
#include "runtime/runtime.h"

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
	const uint8_t *ignored;		/* per byte, the bits that may differ */
	size_t		len;
} LikePiece;

typedef struct LikePattern
{
	int			count;			/* >= 1; 1 = no % sign */
	LikePiece  *pieces;
	size_t		min_length;		/* minimum length of a match, in bytes */
} LikePattern;

/*
 * Compiles a UTF-8 pattern into arena, copying its bytes. Backslash is the
 * escape character; a trailing backslash matches itself. If ignore_case is
 * set, the letters a to z also match A to Z.
 */
extern LikePattern *like_compile(LakeArena *arena, LakeBytes pattern, bool ignore_case);

/* Tests whether the whole UTF-8 string matches. */
extern bool like_matches(const LikePattern *pattern, LakeBytes text);

/* Evaluates ILIKE, for a lower-case pattern that was compiled with ignore_case. */
extern bool like_matches_folded(const LikePattern *pattern, const CaseFolding *folding,
								LakeBytes text);

/* Returns the bytes before the first wildcard, borrowed from the pattern. */
extern LakeBytes like_prefix(const LikePattern *pattern);

/* Is the pattern a literal prefix followed only by %? */
extern bool like_is_prefix(const LikePattern *pattern);

/*
 * Returns prefix with its special characters escaped and % appended, in arena.
 */
extern LakeBytes like_from_prefix(LakeArena *arena, LakeBytes prefix);

#endif							/* LAKE_PREDICATE_LIKE_H */

/*
 * Predicates pushed down by the planner. They are evaluated on column bounds
 * to skip data, and exactly, on column vectors, to filter rows.
 *
 * A row matches if the predicate is true in SQL's three-valued logic.
 * Normalization removes NOT. Every leaf except IS NULL can then return false
 * for a NULL input, so evaluation needs only two-valued logic.
 */
#ifndef LAKE_PREDICATE_H
#define LAKE_PREDICATE_H

#include "types/type.h"
#include "types/value.h"

typedef enum PredicateOp
{
	PREDICATE_TRUE,
	PREDICATE_FALSE,			/* also a comparison with NULL */
	PREDICATE_AND,				/* any number of children */
	PREDICATE_OR,
	PREDICATE_NOT,				/* one child; removed by normalization */
	/* Leaf operators, which test one field. */
	PREDICATE_IS_NULL,
	PREDICATE_NOT_NULL,
	PREDICATE_EQ,
	PREDICATE_NE,
	PREDICATE_LT,
	PREDICATE_LE,
	PREDICATE_GT,
	PREDICATE_GE,
	PREDICATE_IN,				/* no NULL values after normalization */
	PREDICATE_NOT_IN,			/* normalized to FALSE if a value is NULL */
	PREDICATE_LIKE,				/* values[0] is the pattern, with backslash as
								 * the escape character */
	PREDICATE_NOT_LIKE,
	PREDICATE_ILIKE,			/* the pattern is in lower case */
	PREDICATE_NOT_ILIKE
} PredicateOp;

struct LikePattern;

/* How ILIKE treats strings that are not ASCII. */
typedef struct CaseFolding
{
	/* Returns like_matches() for the text in lower case. */
	bool		(*matches) (uint32_t collation, const struct LikePattern *pattern,
							LakeBytes text);
	uint32_t	collation;		/* passed to matches */
} CaseFolding;

typedef struct Predicate Predicate;
struct Predicate
{
	PredicateOp op;
	int			child_count;
	Predicate **children;
	/* Used by leaves only. */
	int32_t		field_id;		/* a primitive field outside lists and maps */
	const LakeType *type;		/* type of the field and of the values */
	int			value_count;
	LakeValue  *values;
	CaseFolding folding;		/* the creator of a [NOT] ILIKE leaf sets it */
	/* set by predicate_normalize */
	const struct LikePattern *like; /* compiled pattern of LIKE or ILIKE */
};

/* Creates a TRUE or FALSE node in arena. */
extern Predicate *predicate_constant(LakeArena *arena, bool value);

/* Creates an AND, OR or NOT node in arena. The children array is borrowed. */
extern Predicate *predicate_combine(LakeArena *arena, PredicateOp op,
									Predicate **children, int count);

/*
 * Creates a leaf in arena that tests field against count literals. The values
 * array is copied; the bytes it points to and the field's type are borrowed.
 */
extern Predicate *predicate_leaf(LakeArena *arena, PredicateOp op,
								 const LakeField *field,
								 const LakeValue *values, int count);

/*
 * Returns a normalized copy in arena: NOT is pushed into the leaves, AND and
 * OR are flattened, constants are folded, IN lists are sorted and
 * deduplicated, and LIKE patterns are compiled. Only the
 * types are borrowed. Throws LIMIT if the tree is too deep.  Contradictory terms
 * are kept; DELETE relies on that to find files that match only in part.
 */
extern Predicate *predicate_normalize(LakeArena *arena,
									  const Predicate *predicate);

/* Counts the leaves, excluding TRUE and FALSE nodes. */
extern int	predicate_leaf_count(const Predicate *predicate);

/*
 * Returns a normalized predicate, in arena, that matches the rows that fail
 * the given normalized predicate or have a NULL in one of its columns. If
 * predicate_may_match() returns false for the result, every row satisfies the
 * original predicate.
 */
extern Predicate *predicate_complement(LakeArena *arena,
									   const Predicate *predicate);

/*
 * Returns a normalized deep copy in arena, including the types of the leaves.
 */
extern Predicate *predicate_copy(LakeArena *arena, const Predicate *predicate);

/*
 * Formats a predicate for EXPLAIN, in arena: "(a >= 3 AND b IN ('x', 'y'))".
 * Long lists are abbreviated. Fields are shown by ID if schema is NULL or
 * does not contain them.
 */
extern const char *predicate_text(LakeArena *arena, const Predicate *predicate,
								  const LakeSchema *schema);

/*
 * Callback that tests one literal of an EQ or IN leaf. Returns false only if
 * no row has that value in the leaf's field.
 */
typedef bool (*ValueLookup) (void *arg, const Predicate *leaf,
							 const LakeValue *value);

/*
 * Returns the index of the first value of a normalized leaf that is >= value,
 * or value_count if there is none.
 */
extern int	predicate_lower_value(const Predicate *leaf,
								  const LakeValue *value);

#endif							/* LAKE_PREDICATE_H */

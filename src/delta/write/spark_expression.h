/*
 * The subset of Spark SQL in which we can evaluate CHECK constraints and invariants.
 */
#ifndef LAKE_SPARK_EXPRESSION_H
#define LAKE_SPARK_EXPRESSION_H

#include "compute/predicate_like.h"

typedef enum SparkOp
{
	SPARK_LITERAL,
	SPARK_COLUMN,
	SPARK_AND,
	SPARK_OR,
	SPARK_NOT,
	SPARK_IS_NULL,
	SPARK_COMPARE,				/* the first argument with any of the others */
	SPARK_LIKE,
	SPARK_LENGTH,
	SPARK_ADD,
	SPARK_SUBTRACT,
	SPARK_MULTIPLY,
	SPARK_REMAINDER
} SparkOp;

/* The outcomes for which a comparison is true */
#define SPARK_LESS 1u
#define SPARK_EQUAL 2u
#define SPARK_GREATER 4u

typedef struct SparkExpr
{
	SparkOp		op;
	LakeType	type;
	int			depth;
	int			count;
	struct SparkExpr **args;
	int			column;			/* SPARK_COLUMN: its index in the schema */
	unsigned	outcomes;		/* SPARK_COMPARE */
	const LikePattern *pattern; /* SPARK_LIKE */
	LakeValue	value;			/* SPARK_LITERAL; integers are held as
								 * decimals */
} SparkExpr;

/* Is it an integer or a decimal? */
static inline bool
spark_is_exact(const LakeType *type)
{
	return type->kind == LAKE_INT || type->kind == LAKE_LONG || type->kind == LAKE_DECIMAL;
}

/* Returns the width of an integer type. */
static inline int
spark_integer_bits(const LakeType *type)
{
	return type->kind == LAKE_LONG ? 64 : type->limit != 0 ? type->limit : 32;
}

/*
 * Parses a condition on the columns of schema, into arena.  If it is invalid or outside of
 * the subset, returns NULL and sets *problem to a phrase that names the reason.
 */
extern const SparkExpr *spark_parse(LakeArena *arena, const LakeSchema *schema, const char *text,
									const char **problem);

#endif							/* LAKE_SPARK_EXPRESSION_H */

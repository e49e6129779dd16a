/*
 * Translating the predicate of an overwrite, as delta-rs records it in operationParameters.
 *
 * It is in DataFusion's SQL, whose simple comparisons are the same as Spark's.  Those are enough
 * for the usual reload of a partition or of a range of ids.
 */
#include <string.h>

#include "delta/write/overwrite_filter.h"
#include "delta/write/spark_expression.h"

/* Converts a literal to the type of a field.  Returns false if it is not one, or does not fit. */
static bool
convert_literal(const SparkExpr *node, const LakeField *field, LakeValue *value)
{
	LakeTypeKind kind = field->type->kind;

	if (node->op != SPARK_LITERAL || node->value.is_null)
		return false;
	if (node->type.kind == LAKE_INT || node->type.kind == LAKE_LONG)
	{
		*value = (LakeValue) {.i = (int64_t) node->value.decimal};
		return kind == LAKE_LONG || (kind == LAKE_INT && node->type.kind == LAKE_INT);
	}
	*value = node->value;
	return kind == node->type.kind && (kind == LAKE_STRING || kind == LAKE_DATE);
}

/* Translates the comparison of a column with one literal, or with a list of them. */
static Predicate *
translate_comparison(LakeArena *arena, const LakeSchema *schema, const SparkExpr *node)
{
	static const PredicateOp operators[] = {
		[0] = PREDICATE_TRUE,
		[SPARK_LESS] = PREDICATE_LT,
		[SPARK_EQUAL] = PREDICATE_IN,
		[SPARK_GREATER] = PREDICATE_GT,
		[SPARK_LESS | SPARK_EQUAL] = PREDICATE_LE,
		[SPARK_GREATER | SPARK_EQUAL] = PREDICATE_GE,
		[SPARK_LESS | SPARK_GREATER] = PREDICATE_NE,
		[SPARK_LESS | SPARK_EQUAL | SPARK_GREATER] = PREDICATE_TRUE
	};
	PredicateOp op = operators[node->outcomes];
	int			count = node->count - 1;
	LakeValue  *values = lake_alloc_array(arena, (size_t) node->count, sizeof *values);
	const LakeField *field;

	if (node->args[0]->op != SPARK_COLUMN || op == PREDICATE_TRUE ||
		(count > 1 && op != PREDICATE_IN))
		return predicate_constant(arena, true);
	field = &schema->fields[node->args[0]->column];
	for (int i = 0; i < count; i++)
	{
		if (!convert_literal(node->args[i + 1], field, &values[i]))
			return predicate_constant(arena, true);
	}
	return predicate_leaf(arena, op, field, values, count);
}

/* The parser has limited the depth of the recursion. */
static Predicate *
translate(LakeArena *arena, const LakeSchema *schema, const SparkExpr *node)
{
	Predicate **children;

	if (node->op == SPARK_COMPARE)
		return translate_comparison(arena, schema, node);
	if (node->op != SPARK_AND && node->op != SPARK_OR)
		return predicate_constant(arena, true);
	children = lake_alloc_array(arena, (size_t) node->count, sizeof(Predicate *));
	for (int i = 0; i < node->count; i++)
		children[i] = translate(arena, schema, node->args[i]);
	return predicate_combine(arena, node->op == SPARK_AND ? PREDICATE_AND : PREDICATE_OR, children,
							 node->count);
}

const Predicate *
overwrite_filter_parse(LakeArena *arena, const LakeSchema *schema, const char *text)
{
	const char *problem = NULL;
	const SparkExpr *node = NULL;

	/* The two dialects differ in double quotes, and in escapes. */
	if (strpbrk(text, "\"\\") == NULL && strstr(text, "''") == NULL)
		node = spark_parse(arena, schema, text, &problem);
	if (node == NULL)
		return predicate_constant(arena, true);
	return predicate_normalize(arena, translate(arena, schema, node));
}

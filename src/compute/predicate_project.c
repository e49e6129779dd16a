/*
 * Inclusive projection of row predicates onto partition tuples, for partition
 * pruning. Iceberg spec, "Scan Planning".
 *
 * An order-preserving transform f (truncate or a time transform) turns x <= v
 * into f(x) <= f(v). For discrete types, x < v is first rewritten as x <= v -
 * 1, which excludes the partition that starts at v. Identity preserves every
 * operator, and bucket preserves only equality. A leaf that cannot be
 * projected becomes TRUE.
 */
#include <stdckdint.h>

#include "base/decimal.h"
#include "base/text.h"
#include "compute/predicate_like.h"
#include "compute/predicate_project.h"
#include "types/type.h"
#include "types/value.h"

/* Arguments for projecting one leaf onto one partition field. */
typedef struct Projection
{
	LakeArena  *arena;
	const Predicate *leaf;
	const PartitionField *field;
} Projection;

static Predicate *
partition_leaf(const Projection *projection, PredicateOp op,
			   const LakeValue *values, int count)
{
	LakeField	field = {
		.id = projection->field->field_id,
		.type = projection->field->result_type
	};

	return predicate_leaf(projection->arena, op, &field, values, count);
}

static Predicate *
project_to_true(const Projection *projection)
{
	return predicate_constant(projection->arena, true);
}

static void
apply(const Projection *projection, const LakeValue *value, LakeValue *result)
{
	transform_apply(&projection->field->transform, projection->leaf->type,
					value, result);
}

/*
 * Builds a leaf from the transformed literals. If widen is set, also include n
 * + 1 for each negative result n; see project_time().
 */
static Predicate *
project_values(const Projection *projection, PredicateOp op, bool widen)
{
	const Predicate *leaf = projection->leaf;
	size_t		capacity = (size_t) leaf->value_count * 2;
	LakeValue  *values = lake_alloc_array(projection->arena, capacity,
										  sizeof(LakeValue));
	int			count = 0;

	for (int i = 0; i < leaf->value_count; i++)
	{
		LakeValue  *value = &values[count++];

		apply(projection, &leaf->values[i], value);
		if (widen && value->i < 0)
		{
			values[count] = *value;
			values[count++].i++;
		}
	}
	return partition_leaf(projection, op, values, count);
}

static Predicate *
project_identity(const Projection *projection)
{
	const Predicate *leaf = projection->leaf;
	Predicate  *result = partition_leaf(projection, leaf->op, leaf->values,
										leaf->value_count);

	result->folding = leaf->folding;
	return result;
}

static Predicate *
project_bucket(const Projection *projection)
{
	PredicateOp op = projection->leaf->op;

	if (op != PREDICATE_EQ && op != PREDICATE_IN)
		return project_to_true(projection);
	return project_values(projection, PREDICATE_IN, false);
}

/*
 * Adds step times the type's smallest unit to value. Returns false on
 * overflow.
 */
static bool
adjacent_value(const LakeType *type, const LakeValue *value, int step,
			   LakeValue *result)
{
	*result = *value;
	if (type->kind == LAKE_DECIMAL)
	{
		result->decimal += step;
		return decimal_fits(result->decimal, DECIMAL_MAX_PRECISION);
	}
	if (ckd_add(&result->i, value->i, step))
		return false;
	return (type->kind != LAKE_INT && type->kind != LAKE_DATE) ||
		result->i == (int32_t) result->i;
}

/*
 * Converts the literal of a <, <=, > or >= leaf to an inclusive limit, not yet
 * transformed. Returns false on overflow.
 */
static bool
ordered_value(const Projection *projection, LakeValue *value, bool *is_upper)
{
	const Predicate *leaf = projection->leaf;
	int			step = leaf->op == PREDICATE_LT ? -1 :
		leaf->op == PREDICATE_GT ? 1 : 0;

	*is_upper = leaf->op == PREDICATE_LT || leaf->op == PREDICATE_LE;
	return adjacent_value(leaf->type, &leaf->values[0], step, value);
}

static bool
is_ordering(PredicateOp op)
{
	return op == PREDICATE_LT || op == PREDICATE_LE || op == PREDICATE_GT ||
		op == PREDICATE_GE;
}

/*
 * Projects through year, month, day or hour. Iceberg's Java library before
 * 0.11 rounded times before 1970 toward zero, so stored partition values may
 * be one too high. Negative upper limits and equality values are widened to
 * allow for that.
 */
static Predicate *
project_time(const Projection *projection)
{
	const Predicate *leaf = projection->leaf;
	bool		is_exact = leaf->type->kind == LAKE_DATE &&
		projection->field->transform.kind == TRANSFORM_DAY;
	LakeValue	value;
	LakeValue	result;
	bool		is_upper;

	if (leaf->op == PREDICATE_EQ || leaf->op == PREDICATE_IN)
		return project_values(projection, PREDICATE_IN, !is_exact);
	if (!is_ordering(leaf->op) ||
		!ordered_value(projection, &value, &is_upper))
		return project_to_true(projection);
	apply(projection, &value, &result);
	if (is_upper && !is_exact && result.i < 0)
		result.i++;
	return partition_leaf(projection,
						  is_upper ? PREDICATE_LE : PREDICATE_GE, &result, 1);
}

/*
 * Is value so close to the type's minimum that truncate may wrap around? We
 * do not know what writers other than Java store in that case.
 */
static bool
wraps(const Projection *projection, const LakeValue *value)
{
	int64_t		width = projection->field->transform.parameter;
	LakeTypeKind kind = projection->leaf->type->kind;

	if (kind == LAKE_INT || (kind == LAKE_LONG && projection->field->source_was_promoted))
		return value->i < INT32_MIN + width;
	return kind == LAKE_LONG && value->i < INT64_MIN + width;
}

/* Matches the partition values that wrapped while a long column was an int. */
static Predicate *
wrapped_as_int(const Projection *projection)
{
	Predicate **limits = lake_alloc_array(projection->arena, 2, sizeof *limits);
	LakeValue	low = {.i = INT32_MAX - projection->field->transform.parameter};
	LakeValue	high = {.i = INT32_MAX};

	limits[0] = partition_leaf(projection, PREDICATE_GT, &low, 1);
	limits[1] = partition_leaf(projection, PREDICATE_LE, &high, 1);
	return predicate_combine(projection->arena, PREDICATE_AND, limits, 2);
}

/*
 * Extends an upper limit to match the highest partition values too, because
 * the lowest integers can wrap around to them.
 */
static Predicate *
or_wrapped(const Projection *projection, Predicate *predicate)
{
	Predicate **children;
	int64_t		width = projection->field->transform.parameter;
	LakeValue	wrapped = {0};

	if (projection->leaf->type->kind == LAKE_DECIMAL)
		return predicate;
	wrapped.i = (projection->leaf->type->kind == LAKE_INT ? INT32_MAX :
				 INT64_MAX) - width;
	children = lake_alloc_array(projection->arena, 3, sizeof *children);
	children[0] = predicate;
	children[1] = partition_leaf(projection, PREDICATE_GT, &wrapped, 1);
	children[2] = projection->field->source_was_promoted ?
		wrapped_as_int(projection) :
		predicate_constant(projection->arena, false);
	return predicate_combine(projection->arena, PREDICATE_OR, children, 3);
}

static Predicate *
project_truncated_number(const Projection *projection)
{
	const Predicate *leaf = projection->leaf;
	LakeValue	value;
	LakeValue	result;
	bool		is_upper;

	/* the values of a list are sorted: the first one is the lowest */
	if (leaf->value_count > 0 && wraps(projection, &leaf->values[0]))
		return project_to_true(projection);
	if (leaf->op == PREDICATE_EQ || leaf->op == PREDICATE_IN)
		return project_values(projection, PREDICATE_IN, false);
	if (!is_ordering(leaf->op) ||
		!ordered_value(projection, &value, &is_upper) ||
		wraps(projection, &value))
		return project_to_true(projection);
	apply(projection, &value, &result);
	if (!is_upper)
		return partition_leaf(projection, PREDICATE_GE, &result, 1);
	return or_wrapped(projection,
					  partition_leaf(projection, PREDICATE_LE, &result, 1));
}

/* Projects [NOT] LIKE through truncate, using the pattern's literal prefix. */
static Predicate *
project_truncated_like(const Projection *projection)
{
	size_t		width = (size_t) projection->field->transform.parameter;
	bool		is_like = projection->leaf->op == PREDICATE_LIKE;
	const LikePattern *pattern = projection->leaf->like;
	LakeValue	prefix = {.bytes = like_prefix(pattern)};
	size_t		kept = text_prefix(prefix.bytes, width);

	if (prefix.bytes.len == 0 || (!is_like && !like_is_prefix(pattern)))
		return project_to_true(projection);
	/* A prefix longer than the width determines the partition value. */
	if (kept < prefix.bytes.len)
	{
		prefix.bytes.len = kept;
		return is_like ? partition_leaf(projection, PREDICATE_EQ, &prefix, 1) :
			project_to_true(projection);
	}
	if (text_prefix(prefix.bytes, width - 1) < prefix.bytes.len)
		return partition_leaf(projection,
							  is_like ? PREDICATE_EQ : PREDICATE_NE,
							  &prefix, 1);
	prefix.bytes = like_from_prefix(projection->arena, prefix.bytes);
	return partition_leaf(projection, projection->leaf->op, &prefix, 1);
}

static Predicate *
project_truncated_bytes(const Projection *projection)
{
	const Predicate *leaf = projection->leaf;

	switch (leaf->op)
	{
		case PREDICATE_EQ:
		case PREDICATE_IN:
			return project_values(projection, PREDICATE_IN, false);
		case PREDICATE_LT:
		case PREDICATE_LE:
			return project_values(projection, PREDICATE_LE, false);
		case PREDICATE_GT:
		case PREDICATE_GE:
			return project_values(projection, PREDICATE_GE, false);
		case PREDICATE_LIKE:
		case PREDICATE_NOT_LIKE:
			return project_truncated_like(projection);
		default:
			return project_to_true(projection);
	}
}

/*
 * Can the leaf's literals be used as values of the partition source type? The
 * column may have been promoted since the schema that the query uses.
 */
static bool
is_same_source(const LakeType *leaf, const LakeType *source)
{
	if (leaf->kind == LAKE_DECIMAL)
		return source->kind == LAKE_DECIMAL && leaf->scale == source->scale;
	return leaf->kind == source->kind ||
		(leaf->kind == LAKE_INT && source->kind == LAKE_LONG) ||
		(leaf->kind == LAKE_FLOAT && source->kind == LAKE_DOUBLE);
}

static Predicate *
project_field(const Projection *projection)
{
	const Predicate *leaf = projection->leaf;
	const PartitionField *field = projection->field;
	bool		is_bytes = value_form(leaf->type) == VALUE_BYTES;

	if (field->source_type == NULL || field->result_type == NULL ||
		field->transform.kind == TRANSFORM_VOID ||
		field->transform.kind == TRANSFORM_UNKNOWN ||
		!is_same_source(leaf->type, field->source_type))
		return project_to_true(projection);
	/* The remaining transforms return NULL exactly when the input is NULL. */
	if (leaf->op == PREDICATE_IS_NULL || leaf->op == PREDICATE_NOT_NULL)
		return partition_leaf(projection, leaf->op, NULL, 0);
	switch (field->transform.kind)
	{
		case TRANSFORM_IDENTITY:
			return project_identity(projection);
		case TRANSFORM_BUCKET:

			/*
			 * A date and the timestamp of its midnight hash differently.  The
			 * spec forbids that promotion, but it must not hide rows.
			 */
			if (field->source_was_promoted &&
				field->source_type->kind != LAKE_LONG)
				return project_to_true(projection);
			return project_bucket(projection);
		case TRANSFORM_TRUNCATE:
			return is_bytes ? project_truncated_bytes(projection) :
				project_truncated_number(projection);
		default:
			return project_time(projection);
	}
}

/* AND together the projections onto all partition fields of the column. */
static Predicate *
project_leaf(LakeArena *arena, const Predicate *leaf,
			 const LakePartitionSpec *spec)
{
	Predicate **children = lake_alloc_array(arena, (size_t) spec->field_count,
											sizeof *children);
	int			count = 0;

	for (int i = 0; i < spec->field_count; i++)
	{
		Projection	projection = {
			.arena = arena, .leaf = leaf, .field = &spec->fields[i]
		};

		if (spec->fields[i].source_id == leaf->field_id)
			children[count++] = project_field(&projection);
	}
	return predicate_combine(arena, PREDICATE_AND, children, count);
}

static Predicate *
project(LakeArena *arena, const Predicate *predicate,
		const LakePartitionSpec *spec)
{
	Predicate **children;

	switch (predicate->op)
	{
		case PREDICATE_TRUE:
		case PREDICATE_FALSE:
			return predicate_constant(arena, predicate->op == PREDICATE_TRUE);
		case PREDICATE_NOT:
			lake_throw(LAKE_ERROR_INTERNAL,
					   "cannot project a predicate that is not normalized");
		case PREDICATE_AND:
		case PREDICATE_OR:
			children = lake_alloc_array(arena, (size_t) predicate->child_count,
										sizeof *children);
			for (int i = 0; i < predicate->child_count; i++)
				children[i] = project(arena, predicate->children[i], spec);
			return predicate_combine(arena, predicate->op, children,
									 predicate->child_count);
		default:
			return project_leaf(arena, predicate, spec);
	}
}

Predicate *
predicate_project(LakeArena *arena, const Predicate *predicate,
				  const LakePartitionSpec *spec)
{
	return predicate_normalize(arena, project(arena, predicate, spec));
}

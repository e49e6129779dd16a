/*
 * Evaluation of predicates on column statistics, to skip partitions, files
 * and row groups that cannot contain a matching row.
 *
 * The rules follow PostgreSQL and so differ from Iceberg's own evaluators.
 * NaN is greater than every number and satisfies >, >= and <>, although the
 * bounds exclude it. -0.0 equals 0.0, and NULL satisfies no comparison.
 * Missing, inverted or NaN bounds never exclude a row.
 */
#include <math.h>
#include <string.h>

#include "compute/predicate_bounds.h"
#include "compute/predicate_like.h"

/* The caller's sources of column statistics. */
typedef struct StatisticsSource
{
	BoundsLookup lookup;
	ValueLookup may_have;		/* NULL if single values cannot be tested */
	void	   *arg;
} StatisticsSource;

/* The bounds of a column and the facts derived from them. */
typedef struct KnownBounds
{
	LakeBounds	bounds;
	bool		is_all_null;
	bool		has_no_nan;		/* known to contain no NaN */
	bool		is_all_nan;		/* every value that is not NULL is NaN */
	bool		has_other;		/* may have values that are not NaN */
	bool		is_one_value;	/* all values but NaN equal bounds.lower */
} KnownBounds;

/* Discards unreliable bounds and computes the derived flags. */
static void
validate_bounds(const LakeType *type, KnownBounds *known)
{
	LakeBounds *bounds = &known->bounds;
	bool		is_float = value_form(type) == VALUE_FLOAT;
	bool		has_counts = bounds->value_count >= 0 &&
		bounds->null_count >= 0;

	if (is_float && ((bounds->has_lower && isnan(bounds->lower.d)) ||
					 (bounds->has_upper && isnan(bounds->upper.d))))
		bounds->has_lower = bounds->has_upper = false;
	if (bounds->has_lower && bounds->has_upper &&
		lake_value_compare(type, &bounds->lower, &bounds->upper) > 0)
		bounds->has_lower = bounds->has_upper = false;

	known->is_all_null = has_counts &&
		bounds->null_count == bounds->value_count;
	known->has_no_nan = !is_float || bounds->nan_count == 0;
	known->is_all_nan = is_float && has_counts && bounds->nan_count > 0 &&
		bounds->value_count - bounds->null_count == bounds->nan_count;
	known->has_other = !known->is_all_null && !known->is_all_nan;
	known->is_one_value = bounds->has_lower && bounds->has_upper &&
		lake_value_compare(type, &bounds->lower, &bounds->upper) == 0;
}

static bool
lower_is_above(const Predicate *leaf, const KnownBounds *known,
			   const LakeValue *value, bool or_equal)
{
	return known->bounds.has_lower &&
		lake_value_compare(leaf->type, &known->bounds.lower, value) >=
		(or_equal ? 0 : 1);
}

static bool
upper_is_below(const Predicate *leaf, const KnownBounds *known,
			   const LakeValue *value, bool or_equal)
{
	return known->bounds.has_upper &&
		lake_value_compare(leaf->type, &known->bounds.upper, value) <=
		(or_equal ? 0 : -1);
}

/* Tests a comparison with the literal NaN, which is the greatest value. */
static bool
may_match_nan(PredicateOp op, const KnownBounds *known)
{
	switch (op)
	{
		case PREDICATE_EQ:
		case PREDICATE_GE:
			return !known->has_no_nan;
		case PREDICATE_NE:
		case PREDICATE_LT:
			return known->has_other;
		case PREDICATE_GT:
			return false;
		default:
			return true;
	}
}

static bool
may_have(const StatisticsSource *source, const Predicate *leaf,
		 const LakeValue *value)
{
	return source->may_have == NULL ||
		source->may_have(source->arg, leaf, value);
}

static bool
may_match_comparison(const Predicate *leaf, const KnownBounds *known,
					 const StatisticsSource *source)
{
	const LakeValue *value = &leaf->values[0];

	if (value_form(leaf->type) == VALUE_FLOAT && isnan(value->d))
		return may_match_nan(leaf->op, known);
	switch (leaf->op)
	{
		case PREDICATE_EQ:
			return known->has_other &&
				!lower_is_above(leaf, known, value, false) &&
				!upper_is_below(leaf, known, value, false) &&
				may_have(source, leaf, value);
		case PREDICATE_LT:
			return known->has_other &&
				!lower_is_above(leaf, known, value, true);
		case PREDICATE_LE:
			return known->has_other &&
				!lower_is_above(leaf, known, value, false);
		case PREDICATE_GT:
			return !known->has_no_nan ||
				!upper_is_below(leaf, known, value, true);
		case PREDICATE_GE:
			return !known->has_no_nan ||
				!upper_is_below(leaf, known, value, false);
		case PREDICATE_NE:
			return !known->has_no_nan || !known->is_one_value ||
				lake_value_compare(leaf->type, &known->bounds.lower,
								   value) != 0;
		default:
			return true;
	}
}

/* Lists are sorted, so NaN can only be the last value. */
static bool
list_has_nan(const Predicate *leaf)
{
	return value_form(leaf->type) == VALUE_FLOAT &&
		isnan(leaf->values[leaf->value_count - 1].d);
}

static bool
may_match_in(const Predicate *leaf, const KnownBounds *known,
			 const StatisticsSource *source)
{
	bool		has_nan = list_has_nan(leaf);
	int			count = leaf->value_count - has_nan;
	int			first = 0;

	if (has_nan && !known->has_no_nan)
		return true;
	if (!known->has_other)
		return false;
	if (known->bounds.has_lower)
		first = predicate_lower_value(leaf, &known->bounds.lower);
	for (int i = first; i < count; i++)
	{
		if (upper_is_below(leaf, known, &leaf->values[i], false))
			return false;
		if (may_have(source, leaf, &leaf->values[i]))
			return true;
	}
	return false;
}

static bool
may_match_not_in(const Predicate *leaf, const KnownBounds *known)
{
	const LakeValue *only = &known->bounds.lower;
	int			found;

	if (!known->is_one_value ||
		(!known->has_no_nan && !list_has_nan(leaf)))
		return true;
	found = predicate_lower_value(leaf, only);
	return found == leaf->value_count ||
		lake_value_compare(leaf->type, &leaf->values[found], only) != 0;
}

static bool
starts_with(LakeBytes text, LakeBytes prefix)
{
	return text.len >= prefix.len &&
		(prefix.len == 0 || memcmp(text.data, prefix.data, prefix.len) == 0);
}

/*
 * Tests whether the bounds overlap the range of strings that start with the
 * pattern's literal prefix.
 */
static bool
may_match_like(const Predicate *leaf, const KnownBounds *known)
{
	LakeValue	prefix = {.bytes = like_prefix(leaf->like)};

	return !upper_is_below(leaf, known, &prefix, false) &&
		(!lower_is_above(leaf, known, &prefix, false) ||
		 starts_with(known->bounds.lower.bytes, prefix.bytes));
}

static bool
may_match_not_like(const Predicate *leaf, const KnownBounds *known)
{
	LakeBytes	prefix = like_prefix(leaf->like);

	if (known->is_one_value)
		return !like_matches(leaf->like, known->bounds.lower.bytes);
	/* If both bounds start with the prefix, so does every value. */
	return !like_is_prefix(leaf->like) || !known->bounds.has_lower ||
		!known->bounds.has_upper ||
		!starts_with(known->bounds.lower.bytes, prefix) ||
		!starts_with(known->bounds.upper.bytes, prefix);
}

static bool
leaf_may_match(const Predicate *leaf, const StatisticsSource *source)
{
	KnownBounds known;

	memset(&known, 0, sizeof known);
	if (!source->lookup(source->arg, leaf->field_id, leaf->type,
						&known.bounds))
		return true;
	validate_bounds(leaf->type, &known);
	if (leaf->op == PREDICATE_IS_NULL)
		return known.bounds.null_count != 0;
	if (known.is_all_null)
		return false;
	switch (leaf->op)
	{
		case PREDICATE_NOT_NULL:
			return true;
		case PREDICATE_IN:
			return may_match_in(leaf, &known, source);
		case PREDICATE_NOT_IN:
			return may_match_not_in(leaf, &known);
		case PREDICATE_LIKE:
			return may_match_like(leaf, &known);
		case PREDICATE_NOT_LIKE:
			return may_match_not_like(leaf, &known);
		case PREDICATE_ILIKE:
		case PREDICATE_NOT_ILIKE:
			return !known.is_one_value || (leaf->op == PREDICATE_ILIKE) ==
				like_matches_folded(leaf->like, &leaf->folding, known.bounds.lower.bytes);
		default:
			return may_match_comparison(leaf, &known, source);
	}
}

static bool
may_match(const Predicate *predicate, const StatisticsSource *source)
{
	switch (predicate->op)
	{
		case PREDICATE_TRUE:
			return true;
		case PREDICATE_FALSE:
			return false;
		case PREDICATE_AND:
			for (int i = 0; i < predicate->child_count; i++)
			{
				if (!may_match(predicate->children[i], source))
					return false;
			}
			return true;
		case PREDICATE_OR:
			for (int i = 0; i < predicate->child_count; i++)
			{
				if (may_match(predicate->children[i], source))
					return true;
			}
			return false;
		case PREDICATE_NOT:
			return true;
		default:
			return leaf_may_match(predicate, source);
	}
}

bool
predicate_may_match_values(const Predicate *predicate, BoundsLookup lookup,
						   ValueLookup may_have_value, void *arg)
{
	const StatisticsSource source = {lookup, may_have_value, arg};

	return may_match(predicate, &source);
}

bool
predicate_may_match(const Predicate *predicate, BoundsLookup lookup,
					void *arg)
{
	return predicate_may_match_values(predicate, lookup, NULL, arg);
}

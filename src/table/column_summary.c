/*
 * Estimation of a column's null fraction, distinct count and quantiles.
 *
 * The only inputs are each file's counts and bounds.  We assume that a file's
 * values are uniformly distributed between its bounds.  The sum of these
 * distributions is a density that changes only at a bound, so one sweep over
 * the sorted bounds finds the quantiles.
 */
#include <float.h>
#include <math.h>

#include "base/bytes.h"
#include "base/decimal.h"
#include "base/sort.h"
#include "runtime/array.h"
#include "table/column_summary.h"
#include "types/value.h"

/* Matches PostgreSQL's DEFAULT_NUM_DISTINCT. */
#define FEW_DISTINCT 200

/* The bounds of one file and the number of rows between them. */
typedef struct SummaryRange
{
	double		lower;
	double		upper;
	double		rows;
} SummaryRange;

/* A point where the density changes, or where all of a file's rows lie. */
typedef struct SummaryEdge
{
	double		at;
	double		density;		/* change in rows per unit at this point */
	double		rows;			/* rows with exactly this value */
} SummaryEdge;

struct ColumnSummary
{
	LakeArena  *arena;
	const LakeType *type;
	LAKE_ARRAY(SummaryRange) ranges;	/* numbers only */
	bool		has_bounds;		/* min and max are set */
	LakeValue	min;
	LakeValue	max;
	double		rows;			/* rows in all files */
	double		counted_rows;	/* rows in files with a null count */
	double		null_rows;
	double		known_rows;		/* non-NULL rows in files with usable bounds */
	double		unknown_rows;	/* non-NULL rows in the other files */
};

/*
 * Is the type stored as an integer, so that bounds limit the distinct count?
 */
static bool
is_discrete(const LakeType *type)
{
	return type->kind == LAKE_DECIMAL ||
		(value_form(type) == VALUE_INTEGER && type->kind != LAKE_BOOLEAN);
}

/*
 * Is the type likely to fill its range densely? Fractional decimals and times
 * usually take only a few of their possible values.
 */
static bool
is_integer(const LakeType *type)
{
	return type->kind == LAKE_INT || type->kind == LAKE_LONG ||
		type->kind == LAKE_DATE ||
		(type->kind == LAKE_DECIMAL && type->scale == 0);
}

static bool
is_number(const LakeType *type)
{
	return is_discrete(type) || value_form(type) == VALUE_FLOAT;
}

/* Converts a value to a double for interpolation; decimals stay unscaled. */
static double
value_to_double(const LakeType *type, const LakeValue *value)
{
	double		limit;

	if (type->kind == LAKE_DECIMAL)
		return (double) value->decimal;
	if (value_form(type) != VALUE_FLOAT)
		return (double) value->i;
	/* Clamp, so that the difference between two values is finite. */
	limit = type->kind == LAKE_FLOAT ? FLT_MAX / 4 : DBL_MAX / 4;
	return fmax(fmin(value->d, limit), -limit);
}

ColumnSummary *
column_summary_create(LakeArena *arena, const LakeType *type)
{
	ColumnSummary *summary = lake_alloc(arena, sizeof *summary);

	summary->arena = arena;
	summary->type = type;
	lake_array_init(&summary->ranges, arena);
	return summary;
}

/* ---- accumulating files ---- */

/* Copies a value, duplicating string data into arena. */
static LakeValue
copy_value(LakeArena *arena, const LakeType *type, const LakeValue *value)
{
	LakeValue	copy = *value;

	if (type->kind == LAKE_STRING)
		copy.bytes = bytes_copy(arena, value->bytes);
	return copy;
}

/* We need both bounds, in order, and they must be strings or in-range numbers. */
static bool
are_usable(const LakeType *type, const LakeBounds *bounds)
{
	if (!bounds->has_lower || !bounds->has_upper ||
		(value_form(type) != VALUE_NONE &&
		 lake_value_compare(type, &bounds->lower, &bounds->upper) > 0))
		return false;
	if (type->kind == LAKE_DECIMAL)
		return decimal_fits(bounds->lower.decimal, type->precision) &&
			decimal_fits(bounds->upper.decimal, type->precision);
	return is_number(type) || type->kind == LAKE_STRING;
}

static void
add_range(ColumnSummary *summary, const LakeBounds *bounds, double rows)
{
	const LakeType *type = summary->type;
	SummaryRange range;

	if (!summary->has_bounds ||
		lake_value_compare(type, &bounds->lower, &summary->min) < 0)
		summary->min = copy_value(summary->arena, type, &bounds->lower);
	if (!summary->has_bounds ||
		lake_value_compare(type, &bounds->upper, &summary->max) > 0)
		summary->max = copy_value(summary->arena, type, &bounds->upper);
	summary->has_bounds = true;
	summary->known_rows += rows;
	if (!is_number(type))
		return;
	range.lower = value_to_double(type, &bounds->lower);
	range.upper = value_to_double(type, &bounds->upper);
	range.rows = rows;
	lake_array_append(&summary->ranges, range);
}

void
column_summary_add(ColumnSummary *summary, int64_t rows,
				   const LakeBounds *bounds)
{
	double		count = rows < 0 ? 0 : (double) rows;
	double		absent = 0;

	if (bounds != NULL && bounds->value_count >= 0)
		count = (double) bounds->value_count;
	summary->rows += count;
	if (bounds != NULL && bounds->null_count >= 0)
	{
		absent = (double) bounds->null_count;
		summary->counted_rows += count;
		summary->null_rows += absent;
		if (bounds->nan_count > 0)
			absent += (double) bounds->nan_count;
	}
	if (count - absent <= 0)
		return;
	if (bounds != NULL && are_usable(summary->type, bounds))
		add_range(summary, bounds, count - absent);
	else
		summary->unknown_rows += count - absent;
}

/* ---- distinct values ---- */

COMPARE_BY_NUMBER(compare_ranges, SummaryRange, lower);

/*
 * Estimates the number of distinct values, or returns 0 if unknown.
 *
 * A group of overlapping ranges has no more distinct values than its width or
 * its row count.  If the ranges are much wider than the row count, the column
 * could be a unique key or a foreign key, so we compromise on a tenth of the
 * rows.
 */
static double
estimate_distinct(ColumnSummary *summary, bool *is_guessed)
{
	const LakeType *type = summary->type;
	SummaryRange *ranges = summary->ranges.items;
	size_t		count = summary->ranges.count;
	double		total_width = 0;
	double		distinct = 0;

	if (type->kind == LAKE_BOOLEAN)
		return 2;
	if (!is_discrete(type) || count == 0)
		return 0;
	lake_sort(ranges, count, sizeof *ranges, compare_ranges);
	for (size_t i = 0; i < count;)
	{
		double		lower = ranges[i].lower;
		double		upper = ranges[i].upper;
		double		rows = 0;

		for (; i < count && ranges[i].lower <= upper; i++)
		{
			upper = fmax(upper, ranges[i].upper);
			rows += ranges[i].rows;
		}
		total_width += upper - lower + 1;
		distinct += fmin(upper - lower + 1, rows);
	}
	if (!is_integer(type))
		return distinct <= FEW_DISTINCT ? distinct : 0;
	if (total_width <= summary->known_rows * 4)
		return distinct;
	*is_guessed = true;
	return fmax(summary->known_rows / 10, 1);
}

/* ---- quantiles ---- */

COMPARE_BY_NUMBER(compare_edges, SummaryEdge, at);

/* Converts the files' ranges to a sorted array of edges. */
static SummaryEdge *
create_edges(ColumnSummary *summary, size_t *edge_count)
{
	const SummaryRange *ranges = summary->ranges.items;
	size_t		count = summary->ranges.count;
	SummaryEdge *edges = lake_alloc_array(summary->arena, count * 2,
										  sizeof *edges);
	size_t		n = 0;

	for (size_t i = 0; i < count; i++)
	{
		double		width = ranges[i].upper - ranges[i].lower;
		double		density = ranges[i].rows / width;

		if (width <= 0 || !isfinite(density))
			edges[n++] = (SummaryEdge) {ranges[i].lower, 0, ranges[i].rows};
		else
		{
			edges[n++] = (SummaryEdge) {ranges[i].lower, density, 0};
			edges[n++] = (SummaryEdge) {ranges[i].upper, -density, 0};
		}
	}
	lake_sort(edges, n, sizeof *edges, compare_edges);
	*edge_count = n;
	return edges;
}

/* Computes count (at least 2) quantiles, evenly spaced by row count. */
static void
find_quantiles(ColumnSummary *summary, double *quantiles, int count)
{
	size_t		edge_count;
	const SummaryEdge *edges = create_edges(summary, &edge_count);
	double		at = edges[0].at;
	double		density = 0;
	double		passed = 0;
	int			next = 0;

	for (size_t i = 0; i < edge_count; i++)
	{
		const SummaryEdge *edge = &edges[i];
		double		rows = density * (edge->at - at);

		for (; next < count; next++)
		{
			double		wanted = summary->known_rows * next / (count - 1);

			if (wanted <= passed + rows && density > 0)
				quantiles[next] = fmin(at + fmax(wanted - passed, 0) / density,
									   edge->at);
			else if (wanted <= passed + rows + edge->rows)
				quantiles[next] = edge->at;
			else
				break;
		}
		passed += rows + edge->rows;
		at = edge->at;
		density += edge->density;
	}
	for (; next < count; next++)
		quantiles[next] = at;
}

/* Converts a quantile to the column's type, clamped to its overall bounds. */
static LakeValue
value_from_double(const ColumnSummary *summary, double quantile)
{
	const LakeType *type = summary->type;
	LakeValue	value = {0};

	if (quantile <= value_to_double(type, &summary->min))
		return summary->min;
	if (quantile >= value_to_double(type, &summary->max))
		return summary->max;
	if (type->kind == LAKE_DECIMAL)
		value.decimal = (LakeInt128) quantile;
	else if (value_form(type) == VALUE_FLOAT)
		value.d = quantile;
	else
		value.i = (int64_t) quantile;
	return value;
}

static void
store_value(void *values, VectorLayout layout, int i, const LakeType *type,
			const LakeValue *value)
{
	switch (layout)
	{
		case VECTOR_I32:
			((int32_t *) values)[i] = (int32_t) value->i;
			break;
		case VECTOR_I64:
			((int64_t *) values)[i] = type->kind == LAKE_DECIMAL ?
				(int64_t) value->decimal : value->i;
			break;
		case VECTOR_I128:
			((LakeInt128 *) values)[i] = value->decimal;
			break;
		case VECTOR_F32:
			((float *) values)[i] = (float) value->d;
			break;
		case VECTOR_F64:
			((double *) values)[i] = value->d;
			break;
		default:
			((LakeBytes *) values)[i] = value->bytes;
	}
}

/* Builds the vector for ColumnEstimate.quantiles in arena. */
static void
make_quantiles(ColumnSummary *summary, LakeArena *arena, LakeVector *vector)
{
	const LakeType *type = summary->type;
	double		numbers[COLUMN_SUMMARY_QUANTILES];
	void	   *values;
	int			count = is_number(type) ? COLUMN_SUMMARY_QUANTILES : 2;

	if (lake_value_compare(type, &summary->min, &summary->max) == 0)
		count = 1;
	else if (is_number(type))
		find_quantiles(summary, numbers, count);
	vector->layout = lake_type_layout(type);
	values = lake_alloc_array(arena, (size_t) count,
							  vector_layout_width(vector->layout));
	for (int i = 0; i < count; i++)
	{
		LakeValue	value = i == 0 ? summary->min : summary->max;

		if (i > 0 && i < count - 1)
			value = value_from_double(summary, numbers[i]);
		value = copy_value(arena, type, &value);
		store_value(values, vector->layout, i, type, &value);
	}
	vector->count = (uint32_t) count;
	vector->values = values;
}

void
column_summary_finish(ColumnSummary *summary, LakeArena *arena,
					  ColumnEstimate *estimate)
{
	*estimate = (ColumnEstimate) {.null_fraction = -1};
	if (summary->counted_rows > 0 &&
		summary->counted_rows * 2 >= summary->rows)
		estimate->null_fraction = fmin(summary->null_rows /
									   summary->counted_rows, 1);

	/*
	 * Extrapolate from the files with bounds only if they hold at least half
	 * of the values.
	 */
	if (summary->unknown_rows > summary->known_rows)
		return;
	estimate->distinct = estimate_distinct(summary, &estimate->is_distinct_guessed);
	if (!summary->has_bounds)
		return;
	make_quantiles(summary, arena, &estimate->quantiles);
	if (estimate->quantiles.count == 1)
		estimate->distinct = 1;
}

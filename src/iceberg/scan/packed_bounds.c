/*
 * Compact storage of one column's bounds across many files, for fast pruning.
 *
 * We also store merged bounds for each block of files.  If those rule out a
 * predicate, the whole block is skipped, which is very effective when the
 * table is clustered by the column.  Merging must be conservative, so that
 * packed_bounds_match() agrees with calling predicate_may_match() on each
 * file.
 *
 * Pruning depends on only four facts about the value, null and NaN counts, so
 * it uses flags instead.  Flags are also safe to merge, whereas sums could
 * overflow or conceal a file with inconsistent counts.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/bytes_pool.h"
#include "iceberg/scan/packed_bounds.h"
#include "types/value.h"

#include <stddef.h>

typedef enum BoundsFact
{
	FACT_ALL_NULL = 1,			/* value and null counts are known, and equal */
	FACT_NO_NULL = 2,			/* the null count is 0 */
	FACT_NO_NAN = 4,
	FACT_ALL_NAN = 8,			/* has NaNs and no other non-null values */
	FACT_LOWER = 16,			/* the bound is known */
	FACT_UPPER = 32
} BoundsFact;

struct PackedBounds
{
	int32_t		field_id;
	LakeType	type;
	size_t		value_size;		/* bytes per bound; 0 if not stored */
	size_t		count;			/* number of files */
	BytesPool	pool;			/* storage for string and binary bounds */
	/* These three hold one element per file, followed by one per block. */
	LakeBuffer	facts;			/* uint8_t masks of BoundsFact */
	LakeBuffer	lower;			/* value_size bytes of a LakeValue each */
	LakeBuffer	upper;
	LakeBuffer	counts;			/* one PackedCounts per file, unless dropped */
	LakeBuffer	block_counts;	/* their sums for each block */
};

/* Counts for estimates, stored as floats to save memory; -1 if unknown. */
typedef struct PackedCounts
{
	float		values;
	float		nulls;
} PackedCounts;

/* ---- one set of bounds ---- */

static size_t
value_size(const LakeType *type)
{
	switch (type->kind)
	{
		case LAKE_BOOLEAN:
		case LAKE_INT:
		case LAKE_LONG:
		case LAKE_FLOAT:
		case LAKE_DOUBLE:
		case LAKE_DATE:
		case LAKE_TIME:
		case LAKE_TIMESTAMP:
		case LAKE_TIMESTAMPTZ:
		case LAKE_TIMESTAMP_NS:
		case LAKE_TIMESTAMPTZ_NS:
			return sizeof(int64_t);
		case LAKE_DECIMAL:
			return sizeof(LakeInt128);
		case LAKE_STRING:
		case LAKE_UUID:
		case LAKE_FIXED:
		case LAKE_BINARY:
			return sizeof(LakeBytes);
		default:
			return 0;
	}
}

static uint8_t
facts_of(const LakeBounds *bounds)
{
	bool		has_counts = bounds->value_count >= 0 &&
		bounds->null_count >= 0;
	int			facts = 0;

	if (has_counts && bounds->null_count == bounds->value_count)
		facts |= FACT_ALL_NULL;
	if (bounds->null_count == 0)
		facts |= FACT_NO_NULL;
	if (bounds->nan_count == 0)
		facts |= FACT_NO_NAN;
	if (has_counts && bounds->nan_count > 0 &&
		bounds->value_count - bounds->null_count == bounds->nan_count)
		facts |= FACT_ALL_NAN;
	return (uint8_t) facts;
}

/* Synthesizes counts that imply the given facts. */
static void
set_counts(LakeBounds *bounds, uint8_t facts)
{
	bounds->value_count = -1;
	bounds->null_count = (facts & FACT_NO_NULL) != 0 ? 0 : -1;
	bounds->nan_count = (facts & FACT_NO_NAN) != 0 ? 0 : -1;
	if ((facts & (FACT_ALL_NULL | FACT_ALL_NAN)) == 0)
		return;
	bounds->null_count = (facts & FACT_NO_NULL) == 0;
	bounds->value_count = bounds->null_count;
	if ((facts & FACT_ALL_NAN) != 0)
	{
		bounds->nan_count = 1;
		bounds->value_count++;
	}
}

/*
 * Returns the address of a LakeValue's union.  We avoid &value->i because
 * callers also copy the larger decimal and bytes members through it.
 */
static void *
value_bits(LakeValue *value)
{
	return (char *) value + offsetof(LakeValue, i);
}

static void
get_value(const PackedBounds *packed, const LakeBuffer *values, size_t i,
		  LakeValue *value)
{
	value->is_null = false;
	/* This is a hot path; constant sizes let the compiler inline memcpy(). */
	if (packed->value_size == sizeof(int64_t))
		memcpy(value_bits(value), values->data + i * sizeof(int64_t),
			   sizeof(int64_t));
	else
		memcpy(value_bits(value), values->data + i * sizeof(LakeInt128),
			   sizeof(LakeInt128));
}

static void
get_bounds(const PackedBounds *packed, size_t i, LakeBounds *bounds)
{
	uint8_t		facts = packed->facts.data[i];

	set_counts(bounds, facts);
	bounds->has_lower = (facts & FACT_LOWER) != 0;
	bounds->has_upper = (facts & FACT_UPPER) != 0;
	if (bounds->has_lower)
		get_value(packed, &packed->lower, i, &bounds->lower);
	if (bounds->has_upper)
		get_value(packed, &packed->upper, i, &bounds->upper);
}

/* ---- building ---- */

PackedBounds *
packed_bounds_create(LakeArena *arena, int32_t field_id, const LakeType *type)
{
	PackedBounds *packed = lake_alloc(arena, sizeof *packed);

	packed->field_id = field_id;
	packed->type = *type;
	packed->value_size = value_size(type);
	bytes_pool_init(&packed->pool, arena);
	buffer_init(&packed->facts, arena);
	buffer_init(&packed->lower, arena);
	buffer_init(&packed->upper, arena);
	buffer_init(&packed->counts, arena);
	buffer_init(&packed->block_counts, arena);
	return packed;
}

/* Appends an element.  Each bound is read only if facts marks it as known. */
static void
append(PackedBounds *packed, int facts, LakeValue *lower, LakeValue *upper)
{
	LakeValue	none;

	memset(&none, 0, sizeof none);
	buffer_append_byte(&packed->facts, (uint8_t) facts);
	buffer_append(&packed->lower,
				  value_bits((facts & FACT_LOWER) != 0 ? lower : &none),
				  packed->value_size);
	buffer_append(&packed->upper,
				  value_bits((facts & FACT_UPPER) != 0 ? upper : &none),
				  packed->value_size);
}

void
packed_bounds_add(PackedBounds *packed, const LakeBounds *bounds)
{
	const PackedCounts counts = {
		(float) bounds->value_count, (float) bounds->null_count
	};
	LakeValue	lower = bounds->lower;
	LakeValue	upper = bounds->upper;
	int			facts = facts_of(bounds);

	if (packed->value_size > 0)
	{
		facts |= bounds->has_lower ? FACT_LOWER : 0;
		facts |= bounds->has_upper ? FACT_UPPER : 0;
	}
	if (lake_type_has_bytes(&packed->type))
	{
		if (bounds->has_lower)
			lower.bytes = bytes_pool_copy(&packed->pool, lower.bytes);
		if (bounds->has_upper)
			upper.bytes = bytes_pool_copy(&packed->pool, upper.bytes);
	}
	append(packed, facts, &lower, &upper);
	buffer_append(&packed->counts, &counts, sizeof counts);
}

/* Updates a running maximum (sign is 1) or minimum (sign is -1). */
static void
widen(const PackedBounds *packed, LakeValue *extreme, const LakeValue *value,
	  int sign, bool is_first)
{
	if (is_first ||
		lake_value_compare(&packed->type, value, extreme) * sign > 0)
		*extreme = *value;
}

/*
 * Appends the merged bounds of files first to end - 1.  A file that contains
 * only NULLs has no bounds, but does not invalidate the block's, because no
 * comparison can match its rows.
 */
static void
append_block(PackedBounds *packed, size_t first, size_t end)
{
	int			facts = FACT_NO_NULL | FACT_NO_NAN | FACT_LOWER | FACT_UPPER;
	size_t		with_values = 0;	/* files that are not all NULL */
	size_t		with_nans_only = 0;
	LakeBounds	merged;

	memset(&merged, 0, sizeof merged);
	for (size_t i = first; i < end; i++)
	{
		int			known = packed->facts.data[i];
		LakeBounds	bounds;

		if ((known & FACT_ALL_NULL) != 0)
		{
			facts &= known | FACT_LOWER | FACT_UPPER;
			continue;
		}
		facts &= known;
		get_bounds(packed, i, &bounds);
		/* A bound is unknown for the block once any file lacks it. */
		if ((facts & FACT_LOWER) != 0)
			widen(packed, &merged.lower, &bounds.lower, -1, with_values == 0);
		if ((facts & FACT_UPPER) != 0)
			widen(packed, &merged.upper, &bounds.upper, 1, with_values == 0);
		with_values++;
		with_nans_only += (known & FACT_ALL_NAN) != 0;
	}
	if (with_values == 0)
		facts = (facts & (FACT_NO_NULL | FACT_NO_NAN)) | FACT_ALL_NULL;
	else if (with_nans_only == with_values)
		facts |= FACT_ALL_NAN;
	append(packed, facts, &merged.lower, &merged.upper);
}

static void
append_block_counts(PackedBounds *packed, size_t first, size_t end)
{
	const PackedCounts *counts = (const void *) packed->counts.data;
	PackedCounts sum = {0, 0};

	for (size_t i = first; i < end; i++)
	{
		sum.values = sum.values < 0 || counts[i].values < 0 ? -1 : sum.values + counts[i].values;
		sum.nulls = sum.nulls < 0 || counts[i].nulls < 0 ? -1 : sum.nulls + counts[i].nulls;
	}
	buffer_append(&packed->block_counts, &sum, sizeof sum);
}

void
packed_bounds_finish(PackedBounds *packed)
{
	packed->count = packed->facts.len;
	for (size_t first = 0; first < packed->count; first += PACKED_BLOCK)
	{
		size_t		end = first + PACKED_BLOCK < packed->count ?
			first + PACKED_BLOCK : packed->count;

		append_block(packed, first, end);
		append_block_counts(packed, first, end);
	}
	buffer_trim(&packed->facts);
	buffer_trim(&packed->lower);
	buffer_trim(&packed->upper);
	buffer_trim(&packed->counts);
}

void
packed_bounds_drop_counts(PackedBounds *packed)
{
	lake_free(packed->counts.arena, packed->counts.data);
	buffer_init(&packed->counts, packed->counts.arena);
}

/* Clamps the count, since rounding to float can push it past INT64_MAX. */
static int64_t
unpack_count(float count)
{
	return count >= (float) INT64_MAX ? INT64_MAX : (int64_t) count;
}

static void
get_with_counts(const PackedBounds *packed, size_t i, const PackedCounts *counts,
				LakeBounds *bounds)
{
	uint8_t		facts = packed->facts.data[i];

	get_bounds(packed, i, bounds);
	bounds->value_count = unpack_count(counts->values);
	bounds->null_count = unpack_count(counts->nulls);
	bounds->nan_count = (facts & FACT_NO_NAN) != 0 ? 0 : -1;
	if ((facts & FACT_ALL_NAN) != 0)
		bounds->nan_count = bounds->value_count - bounds->null_count;
}

void
packed_bounds_get(const PackedBounds *packed, size_t i, LakeBounds *bounds)
{
	const PackedCounts *counts = (const void *) packed->counts.data;

	get_with_counts(packed, i, &counts[i], bounds);
}

void
packed_bounds_get_block(const PackedBounds *packed, size_t block, LakeBounds *bounds)
{
	const PackedCounts *counts = (const void *) packed->block_counts.data;

	get_with_counts(packed, packed->count + block, &counts[block], bounds);
}

void
packed_bounds_get_facts(const PackedBounds *packed, size_t i, LakeBounds *bounds)
{
	get_bounds(packed, i, bounds);
}

bool
packed_bounds_is_for_column(const PackedBounds *packed, int32_t field_id,
							const LakeType *type)
{
	return packed->field_id == field_id &&
		packed->type.kind == type->kind &&
		packed->type.precision == type->precision &&
		packed->type.scale == type->scale &&
		packed->type.length == type->length;
}

/* ---- pruning ---- */

/* The block or file whose bounds lookup_bounds() returns. */
typedef struct PackedCursor
{
	const PackedBounds *const *columns;
	int			column_count;
	size_t		block;			/* used if is_block; otherwise file is used */
	bool		is_block;
	size_t		file;
} PackedCursor;

static const PackedBounds *
find_column(const PackedCursor *cursor, int32_t field_id, const LakeType *type)
{
	for (int i = 0; i < cursor->column_count; i++)
	{
		if (cursor->columns[i]->field_id == field_id &&
			cursor->columns[i]->type.kind == type->kind)
			return cursor->columns[i];
	}
	return NULL;
}

static bool
lookup_bounds(void *arg, int32_t field_id, const LakeType *type, LakeBounds *bounds)
{
	const PackedCursor *cursor = arg;
	const PackedBounds *packed = find_column(cursor, field_id, type);

	if (packed == NULL)
		return false;
	get_bounds(packed, cursor->is_block ? packed->count + cursor->block :
			   cursor->file, bounds);
	return true;
}

/*
 * Converts a comparison on an integer-valued type to the inclusive range *low
 * to *high, for the fast path.  Returns false if that is not possible.
 */
static bool
find_range(const Predicate *leaf, int64_t *low, int64_t *high)
{
	int64_t		value;

	if (leaf->type->kind == LAKE_FLOAT || leaf->type->kind == LAKE_DOUBLE ||
		value_size(leaf->type) != sizeof(int64_t) || leaf->value_count != 1)
		return false;
	value = leaf->values[0].i;
	*low = INT64_MIN;
	*high = INT64_MAX;
	switch (leaf->op)
	{
		case PREDICATE_EQ:
			*low = *high = value;
			return true;
		case PREDICATE_LE:
			*high = value;
			return true;
		case PREDICATE_GE:
			*low = value;
			return true;
		case PREDICATE_LT:
			*high = value - (value != INT64_MIN);
			return value != INT64_MIN;
		case PREDICATE_GT:
			*low = value + (value != INT64_MAX);
			return value != INT64_MAX;
		default:
			return false;
	}
}

/* Returns the subset of files that may have a value between low and high. */
static uint64_t
match_range(const PackedBounds *packed, int64_t low, int64_t high,
			size_t block, uint64_t files)
{
	size_t		first = block * PACKED_BLOCK;
	const uint8_t *facts = packed->facts.data + first;
	const int64_t *lower = (const int64_t *) (const void *)
	packed->lower.data + first;
	const int64_t *upper = (const int64_t *) (const void *)
	packed->upper.data + first;
	uint64_t	matches = 0;

	for (uint64_t left = files; left != 0; left &= left - 1)
	{
		int			i = __builtin_ctzll(left);
		bool		is_out = (facts[i] & FACT_ALL_NULL) != 0 ||
			((facts[i] & FACT_LOWER) != 0 && lower[i] > high) ||
			((facts[i] & FACT_UPPER) != 0 && upper[i] < low);

		matches |= (uint64_t) !is_out << i;
	}
	return matches;
}

static uint64_t
match_leaf(const Predicate *leaf, PackedCursor *cursor, uint64_t files)
{
	const PackedBounds *packed = find_column(cursor, leaf->field_id,
											 leaf->type);
	uint64_t	matches = 0;
	int64_t		low;
	int64_t		high;

	if (packed == NULL)
		return files;
	if (find_range(leaf, &low, &high))
		return match_range(packed, low, high, cursor->block, files);
	cursor->is_block = false;
	for (uint64_t left = files; left != 0; left &= left - 1)
	{
		int			i = __builtin_ctzll(left);

		cursor->file = cursor->block * PACKED_BLOCK + (size_t) i;
		matches |= (uint64_t) predicate_may_match(leaf, lookup_bounds, cursor) << i;
	}
	return matches;
}

static uint64_t
match_files(const Predicate *predicate, PackedCursor *cursor, uint64_t files)
{
	uint64_t	matches = 0;

	switch (predicate->op)
	{
		case PREDICATE_TRUE:
		case PREDICATE_NOT:
			return files;
		case PREDICATE_FALSE:
			return 0;
		case PREDICATE_AND:
			for (int i = 0; i < predicate->child_count && files != 0; i++)
				files = match_files(predicate->children[i], cursor, files);
			return files;
		case PREDICATE_OR:
			for (int i = 0; i < predicate->child_count; i++)
				matches |= match_files(predicate->children[i], cursor,
									   files & ~matches);
			return matches;
		default:
			return match_leaf(predicate, cursor, files);
	}
}

uint64_t
packed_bounds_match(const Predicate *predicate,
					const PackedBounds *const *columns, int column_count,
					size_t block, uint64_t files)
{
	PackedCursor cursor = {
		.columns = columns,
		.column_count = column_count,
		.block = block,
		.is_block = true
	};

	if (!predicate_may_match(predicate, lookup_bounds, &cursor))
		return 0;
	return match_files(predicate, &cursor, files);
}

/*
 * The ranks that percentile_cont and percentile_disc need, and their results.
 * The order of the arithmetic follows orderedsetaggs.c, so that it rounds alike.
 */
#include "postgres.h"

#include <math.h>

#include "catalog/pg_type.h"
#include "utils/array.h"
#include "utils/fmgroids.h"
#include "utils/fmgrprotos.h"
#include "utils/lsyscache.h"

#include "pg/util/compat.h"
#include "pg/vector/agg/percentile.h"

typedef struct Call
{
	bool		is_discrete;
	const double *fractions;
	int			count;
	ArrayType  *array;			/* of the fractions; NULL for a single one */
	Oid			element_type;	/* of the result */
	char		alignment;
} Call;

void
percentiles_add(Percentiles *self, const Aggref *aggref)
{
	Call	   *call = palloc0(sizeof *call);
	const Const *fractions = linitial_node(Const, aggref->aggdirectargs);
	int16		length;
	bool		by_value;

	call->is_discrete = aggref->aggfnoid == F_PERCENTILE_DISC_FLOAT8_ANYELEMENT ||
		aggref->aggfnoid == F_PERCENTILE_DISC__FLOAT8_ANYELEMENT;
	call->count = 1;
	if (fractions->consttype == FLOAT8OID)
		call->fractions = memcpy(palloc(sizeof(double)), &fractions->constvalue, sizeof(double));
	else
	{
		call->array = DatumGetArrayTypeP(fractions->constvalue);
		call->fractions = (const double *) ARR_DATA_PTR(call->array);
		call->count = ArrayGetNItems(ARR_NDIM(call->array), ARR_DIMS(call->array));
		call->element_type = get_element_type(aggref->aggtype);
		get_typlenbyvalalign(call->element_type, &length, &by_value, &call->alignment);
	}
	self->calls = lappend(self->calls, call);
	self->rank_count += call->count * (call->is_discrete ? 1 : 2);
	self->ranks = palloc(self->rank_count * sizeof *self->ranks);
	self->values = palloc(self->rank_count * sizeof *self->values);
}

/* Returns the zero-based rank of a percentile, which can lie between two values. */
static double
position_of(const Call *call, int index, uint64 count)
{
	double		fraction = call->fractions[index];

	return call->is_discrete ? Max(ceil(fraction * count), 1) - 1 : fraction * (count - 1);
}

static int
compare_ranks(const void *a, const void *b)
{
	return (*(const uint64 *) a > *(const uint64 *) b) -
		(*(const uint64 *) a < *(const uint64 *) b);
}

void
percentiles_begin(Percentiles *self, uint64 count)
{
	uint64	   *rank = self->ranks;

	self->count = count;
	foreach_ptr(const Call, call, self->calls)
	{
		for (int i = 0; i < call->count; i++)
		{
			*rank++ = floor(position_of(call, i, count));
			if (!call->is_discrete)
				*rank++ = ceil(position_of(call, i, count));
		}
	}
	qsort(self->ranks, self->rank_count, sizeof *rank, compare_ranks);
}

static Datum
value_at(const Percentiles *self, uint64 rank, const VectorType *type)
{
	const uint64 *found = bsearch(&rank, self->ranks, self->rank_count, sizeof rank, compare_ranks);

	return vector_type_datum(type, self->values[found - self->ranks]);
}

static Datum
interpolate(const Percentiles *self, double position, const VectorType *type)
{
	double		part = position - floor(position);
	Datum		low = value_at(self, floor(position), type);
	Datum		high;

	if (part == 0)
		return low;
	high = value_at(self, ceil(position), type);
	if (type->kind == DATUM_DOUBLE)
		return Float8GetDatum(DatumGetFloat8(low) +
							  part * (DatumGetFloat8(high) - DatumGetFloat8(low)));
	high = DirectFunctionCall2(interval_mi, high, low);
	return DirectFunctionCall2(interval_pl,
							   DirectFunctionCall2(interval_mul, high, Float8GetDatum(part)), low);
}

Datum
percentiles_result(const Percentiles *self, int index, const VectorType *type)
{
	const Call *call = list_nth(self->calls, index);
	Datum	   *results = palloc(call->count * sizeof *results);

	for (int i = 0; i < call->count; i++)
		results[i] = interpolate(self, position_of(call, i, self->count), type);
	if (call->array == NULL)
		return results[0];
	return PointerGetDatum(construct_md_array(results, NULL, ARR_NDIM(call->array),
											  ARR_DIMS(call->array), ARR_LBOUND(call->array),
											  call->element_type, type->length, type->by_value,
											  call->alignment));
}

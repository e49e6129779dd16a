/*
 * Conversion between lists of numbers and pgvector's types.
 *
 * Values are built in the layout that heap tables store, which therefore cannot change.  The types'
 * casts and receive functions make a call for each element, and would take longer than the rest of
 * a search for the nearest rows.  The checks are those of the input functions, except that nothing
 * is rounded.
 */
#include "postgres.h"

#include <math.h>

#include "utils/builtins.h"

#include "pg/datum/adapters/embedding.h"
#include "pg/datum/adapters/extension_type.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

#define MAX_DIMENSIONS	16000
#define LANES			4

#define FLOAT_EXPONENT	UINT32_C(0x7F800000)
#define HALF_EXPONENT	0x7C00
#define HALF_SIGN		0x8000
/* How many more bits a float's fraction has, and the ratio of the two exponent biases */
#define HALF_SHIFT		13
#define HALF_SCALE		0x1p112f

/* A vector or halfvec */
typedef struct Embedding
{
	int32		header;
	int16		dimensions;
	int16		unused;			/* always 0 */
	char		elements[];		/* floats of 32 or 16 bits */
} Embedding;

struct EmbeddingForm
{
	const char *name;
	Oid			base;
	int32		typmod;			/* the number of dimensions, or -1 */
	bool		is_half;
	bool		is_double;		/* are the list's elements? */
};

EmbeddingForm *
embedding_form_create(const LakeType *type, Oid base, int32 typmod, const char *name)
{
	EmbeddingForm *form = palloc(sizeof *form);

	*form = (EmbeddingForm) {name, base, typmod};
	form->is_half = extension_type_of(base) == EXTENSION_HALFVEC;
	form->is_double = type->fields[0].type->kind == LAKE_DOUBLE;
	return form;
}

/* ---- elements ---- */

static inline uint32
float_bits(float value)
{
	uint32		bits;

	memcpy(&bits, &value, sizeof bits);
	return bits;
}

/* The argument must be finite. */
static inline float
half_to_float(uint16 half)
{
	uint32		bits = (uint32) (half & HALF_SIGN) << 16 |
		(uint32) (half & ~HALF_SIGN) << HALF_SHIFT;
	float		value;

	memcpy(&value, &bits, sizeof value);
	return value * HALF_SCALE;
}

/* Stores a number with half precision, and returns whether that is finite and exact. */
static inline bool
store_half(float value, uint16 *half)
{
	uint32		bits = float_bits(value / HALF_SCALE);

	*half = (bits >> 16 & HALF_SIGN) | (bits >> HALF_SHIFT & (HALF_SIGN - 1));
	return ((*half & HALF_EXPONENT) != HALF_EXPONENT) & (half_to_float(*half) == value);
}

/* Adds one to the exponent.  That sets the top bit only for an infinity or a NaN. */
static inline uint32
exponent_carry(float value)
{
	return (float_bits(value) & FLOAT_EXPONENT) + (UINT32_C(1) << 23);
}

/* Copies floats, and returns whether all are finite. */
static bool
store_floats(const float *restrict values, int count, float *restrict out)
{
	uint32		carries[LANES] = {0};
	uint32		any = 0;
	int			i = 0;

	memcpy(out, values, count * sizeof *values);

	/* The compiler vectorizes only a loop of a fixed length. */
	for (; i + LANES <= count; i += LANES)
	{
		for (int k = 0; k < LANES; k++)
			carries[k] |= exponent_carry(values[i + k]);
	}
	for (; i < count; i++)
		any |= exponent_carry(values[i]);
	for (int k = 0; k < LANES; k++)
		any |= carries[k];
	return any >> 31 == 0;
}

/* ---- reading ---- */

[[noreturn]] static void
throw_bad_list(const EmbeddingForm *form, int sqlstate, const char *detail)
{
	ereport(ERROR,
			errcode(sqlstate),
			errmsg("a list in column \"%s\" cannot be represented in type %s",
				   form->name, format_type_with_typemod(form->base, form->typmod)),
			errdetail_internal("%s", detail),
			errhint("Declare the column as %s, and cast its values.",
					form->is_double ? "double precision[]" : "real[]"));
}

/* Stores one element of any encoding, or reports why it does not fit. */
static void
store_element(const EmbeddingForm *form, const LakeVector *elements, uint32 row,
			  Embedding *out, int index)
{
	double		value;
	bool		is_exact;

	if (vector_is_null(elements, row))
		throw_bad_list(form, ERRCODE_NULL_VALUE_NOT_ALLOWED, "It has a null element.");
	value = elements->layout == VECTOR_F32 ? *(const float *) vector_value(elements, row) :
		*(const double *) vector_value(elements, row);
	if (!isfinite(value))
		throw_bad_list(form, ERRCODE_DATA_EXCEPTION, "It has an infinite element or a NaN.");
	is_exact = (float) value == value;
	if (form->is_half)
		is_exact &= store_half((float) value, (uint16 *) out->elements + index);
	else
		((float *) out->elements)[index] = (float) value;
	if (!is_exact)
		throw_bad_list(form, ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE,
					   "An element would have to be rounded.");
}

/* Stores plain floats without a branch for each.  Returns false for anything else. */
static bool
try_store_all(const EmbeddingForm *form, const LakeVector *elements, uint32 first,
			  Embedding *out)
{
	int			count = out->dimensions;
	const float *values;
	bool		fits = true;

	if (elements->layout != VECTOR_F32 || elements->dict != NULL ||
		(elements->nulls != NULL && memchr(elements->nulls + first, 1, count) != NULL))
		return false;
	values = (const float *) elements->values + first;
	if (!form->is_half)
		return store_floats(values, count, (float *) out->elements);
	for (int i = 0; i < count; i++)
		fits &= store_half(values[i], (uint16 *) out->elements + i);
	return fits;
}

Datum
embedding_from_list(const EmbeddingForm *form, const LakeVector *list, uint32 row,
					MemoryContext context)
{
	uint32		first = list->offsets[row];
	uint32		count = list->offsets[row + 1] - first;
	Size		size = sizeof(Embedding) + count * (form->is_half ? sizeof(uint16) : sizeof(float));
	Embedding  *out;

	if (count == 0 || count > MAX_DIMENSIONS || (form->typmod >= 0 && count != form->typmod))
		throw_bad_list(form, ERRCODE_DATA_EXCEPTION, "It has the wrong number of elements.");
	out = MemoryContextAlloc(context, size);
	*out = (Embedding) {.dimensions = (int16) count};
	SET_VARSIZE(out, size);
	if (!try_store_all(form, list->children[0], first, out))
	{
		for (uint32 i = 0; i < count; i++)
			store_element(form, list->children[0], first + i, out, (int) i);
	}
	return PointerGetDatum(out);
}

/* ---- writing ---- */

void
embedding_put(const EmbeddingForm *form, Datum datum, VectorBuilder *out)
{
	const Embedding *embedding = (const Embedding *) PG_DETOAST_DATUM(datum);
	VectorBuilder *elements = vector_child(out, 0);

	vector_append_list(out, (uint32) embedding->dimensions);
	for (int i = 0; i < embedding->dimensions; i++)
	{
		float		value = form->is_half ?
			half_to_float(((const uint16 *) embedding->elements)[i]) :
			((const float *) embedding->elements)[i];

		if (form->is_double)
			vector_append_f64(elements, value);
		else
			vector_append_f32(elements, value);
	}
}

/*
 * Taking apart a column of arrays.
 */
#include "postgres.h"

#include "access/tupmacs.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/typcache.h"

#include "pg/datum/jsonb_elements.h"
#include "pg/vector/expr/array_elements.h"

/* The memory that an element of a jsonb value takes, apart from its contents */
#define ELEMENT_BYTES 64

void
array_cursor_init(ArrayCursor *cursor, Oid element_type)
{
	cursor->type = vector_type_create(element_type);
	cursor->alignment = lookup_type_cache(element_type, 0)->typalign;
}

static void
open_array(ArrayCursor *cursor, ArrayType *array)
{
	cursor->position = cursor->length = 0;
	if (array == NULL)
		return;
	cursor->length = ArrayGetNItems(ARR_NDIM(array), ARR_DIMS(array));
	cursor->data = ARR_DATA_PTR(array);
	cursor->bitmap = ARR_NULLBITMAP(array);
}

void
array_cursor_open(ArrayCursor *cursor, const WordColumn *column, uint32 row, BatchAttempt *attempt)
{
	ArrayType  *array = word_is_null(column, row) ? NULL : DatumGetArrayTypeP(column->values[row]);

	if (array != NULL && array != word_to_pointer(column->values[row]))
		batch_attempt_charge(attempt, VARSIZE(array));
	open_array(cursor, array);
}

/* Stores elements that are passed by value and adjacent.  The compiler specializes this loop. */
static pg_attribute_always_inline const char *
read_dense(const char *data, int width, Datum *values, bool *nulls, uint32 count)
{
	for (uint32 i = 0; i < count; i++)
		values[i] = fetch_att(data + (Size) i * width, true, width);
	memset(nulls, false, count);
	return data + (Size) count * width;
}

void
array_cursor_read(ArrayCursor *cursor, Datum *values, bool *nulls, uint32 count)
{
	const VectorType *type = cursor->type;
	uint32		stored = Min(count, cursor->length - cursor->position);
	bool		is_dense = stored > 0 && cursor->bitmap == NULL && type->by_value;

	if (is_dense && type->length == sizeof(int32) && cursor->alignment == TYPALIGN_INT)
		cursor->data = read_dense(cursor->data, sizeof(int32), values, nulls, stored);
	else if (is_dense && type->length == sizeof(int64))
		cursor->data = read_dense(cursor->data, sizeof(int64), values, nulls, stored);
	else
	{
		for (uint32 i = 0, index = cursor->position; i < stored; i++, index++)
		{
			const char *data = cursor->data;

			CHECK_FOR_INTERRUPTS();
			nulls[i] = cursor->bitmap != NULL && !(cursor->bitmap[index / 8] & (1 << index % 8));
			if (nulls[i])
				continue;
			values[i] = fetch_att(data, type->by_value, type->length);
			data = att_addlength_pointer(data, type->length, data);
			cursor->data = (const char *) att_align_nominal(data, cursor->alignment);
		}
	}
	memset(nulls + stored, true, count - stored);
	cursor->position += stored;
}

ElementList
array_elements(const VectorType *type, const WordColumn *column, uint32 count,
			   BatchAttempt *attempt)
{
	ArrayCursor cursor = {type, lookup_type_cache(type->base, 0)->typalign};
	ArrayType **arrays = palloc0(count * sizeof *arrays);
	uint32		total = 0;
	uint32	   *rows;
	Datum	   *values;
	bool	   *nulls;

	for (uint32 i = 0; i < count && !attempt->is_abandoned; i++)
	{
		Size		length;

		if (word_is_null(column, i))
			continue;
		arrays[i] = DatumGetArrayTypeP(column->values[i]);
		length = ArrayGetNItems(ARR_NDIM(arrays[i]), ARR_DIMS(arrays[i]));
		batch_attempt_charge(attempt, VARSIZE(arrays[i]) + length * 2 * sizeof(Datum));
		total += length;
	}
	if (attempt->is_abandoned)
		return (ElementList) {0};
	rows = palloc(total * sizeof *rows);
	values = palloc(total * sizeof *values);
	nulls = palloc(total);
	total = 0;
	for (uint32 i = 0; i < count; i++)
	{
		CHECK_FOR_INTERRUPTS();
		open_array(&cursor, arrays[i]);
		array_cursor_read(&cursor, values + total, nulls + total, cursor.length);
		for (uint32 left = cursor.length; left > 0; left--)
			rows[total++] = i;
	}
	return (ElementList) {total, rows, vector_type_column(type, values, nulls, total)};
}

/* A value for which a function raises an error */
typedef struct Rejection
{
	Oid			function;
	const Jsonb *value;
} Rejection;

static void
reject_value(void *arg)
{
	const Rejection *rejection = arg;

	jsonb_elements_reject(rejection->function, rejection->value);
}

ElementList
array_elements_of_jsonb(Oid function, const VectorType *type, const WordColumn *column,
						uint32 count, BatchAttempt *attempt)
{
	Jsonb	  **containers = palloc0_array(Jsonb *, count);
	uint32		total = 0;
	uint32	   *rows;
	Datum	   *values;
	bool	   *nulls;

	for (uint32 i = 0; i < count && !attempt->is_abandoned; i++)
	{
		int			length;

		if (word_is_null(column, i))
			continue;
		containers[i] = DatumGetJsonbP(column->values[i]);
		length = jsonb_elements_count(function, containers[i]);
		if (length < 0)
			batch_attempt_call(attempt, reject_value, &(Rejection) {function, containers[i]});
		else
			batch_attempt_charge(attempt, VARSIZE(containers[i]) + (Size) length * ELEMENT_BYTES);
		total += length;
	}
	if (attempt->is_abandoned)
		return (ElementList) {0};
	rows = palloc_array(uint32, total);
	values = palloc_array(Datum, total);
	nulls = palloc(total);
	total = 0;
	for (uint32 i = 0; i < count; i++)
	{
		if (containers[i] == NULL)
			continue;
		jsonb_elements_get(function, containers[i], values + total, nulls + total);
		for (int left = jsonb_elements_count(function, containers[i]); left > 0; left--)
			rows[total++] = i;
	}
	return (ElementList) {total, rows, vector_type_column(type, values, nulls, total)};
}

uint64
array_elements_count(const WordColumn *column, uint32 count)
{
	uint64		total = 0;

	for (uint32 i = 0; i < count; i++)
	{
		ArrayType  *array;

		if (word_is_null(column, i))
			continue;
		CHECK_FOR_INTERRUPTS();
		array = DatumGetArrayTypeP(column->values[i]);
		total += ArrayGetNItems(ARR_NDIM(array), ARR_DIMS(array));
		if (array != word_to_pointer(column->values[i]))
			pfree(array);
	}
	return total;
}

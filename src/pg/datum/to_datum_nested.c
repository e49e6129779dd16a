/*
 * Conversion of lists and maps to arrays, and of structs to composite types.
 *
 * A batch is processed one child vector at a time: the elements of all its
 * lists, or one field of all its structs, are converted together, and the
 * arrays or tuples are assembled afterwards.  A map is treated as a list of
 * (key, value) structs.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_type.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

#include "pg/datum/converter.h"
#include "pg/datum/to_datum_nested.h"
#include "types/type.h"
#include "types/vector.h"

/* Dimensions and element range of one row's array */
typedef struct ArrayShape
{
	int			lengths[MAXDIM];
	/* The elements are rows [first, end) of the innermost vector. */
	uint32		first;
	uint32		end;
} ArrayShape;

/* ---- arrays ---- */

static pg_noinline void
throw_shape(const ColumnConverter *converter, const char *detail)
{
	ereport(ERROR,
			(errcode(ERRCODE_ARRAY_SUBSCRIPT_ERROR),
			 errmsg("cannot convert nested list in column \"%s\" to a multidimensional array",
					converter->column_name),
			 errdetail("%s", detail),
			 errhint("Declare the column as jsonb.")));
}

/*
 * Return the length of the inner lists [first, end).  To form an array
 * dimension, they must be non-null, nonempty and equally long.
 */
static uint32
common_length(const ColumnConverter *converter, const LakeVector *lists,
			  uint32 first, uint32 end)
{
	const uint32 *offsets = lists->offsets;
	uint32		length = offsets[first + 1] - offsets[first];

	for (uint32 i = first; i < end; i++)
	{
		if (vector_is_null(lists, i))
			throw_shape(converter, "An inner list is NULL.");
		if (offsets[i + 1] - offsets[i] != length)
			throw_shape(converter,
						psprintf("Its inner lists have %u and %u elements.",
								 length, offsets[i + 1] - offsets[i]));
	}
	if (length == 0)
		throw_shape(converter, "Its inner lists are empty.");
	return length;
}

/* Compute the array shape of one non-null row. */
static void
find_shape(const ColumnConverter *converter, const LakeVector *vector,
		   uint32 row, ArrayShape *shape)
{
	shape->first = vector->offsets[row];
	shape->end = vector->offsets[row + 1];
	shape->lengths[0] = (int) (shape->end - shape->first);
	for (int i = 1; i < converter->array->dimensions; i++)
	{
		if (shape->first == shape->end)
			break;
		vector = vector->children[0];
		shape->lengths[i] = (int) common_length(converter, vector,
												shape->first, shape->end);
		shape->first = vector->offsets[shape->first];
		shape->end = vector->offsets[shape->end];
	}
}

/*
 * Return the vector that holds the array elements.  For a map, this is a
 * struct vector of keys and values, which is built in *entries.
 */
static const LakeVector *
element_vector(const ColumnConverter *converter, const LakeVector *vector,
			   LakeVector *entries)
{
	if (converter->type->kind != LAKE_MAP)
	{
		for (int i = 0; i < converter->array->dimensions; i++)
			vector = vector->children[0];
		return vector;
	}
	if (vector->child_count != 2)
		elog(ERROR, "map of column \"%s\" has %u vectors",
			 converter->column_name, vector->child_count);
	if (vector->children[0]->nulls != NULL &&
		memchr(vector->children[0]->nulls, 1,
			   vector->children[0]->count) != NULL)
		lake_throw(LAKE_ERROR_CORRUPT, "map has a NULL key");
	memset(entries, 0, sizeof *entries);
	entries->layout = VECTOR_STRUCT;
	entries->count = vector->children[0]->count;
	entries->child_count = vector->child_count;
	entries->children = vector->children;
	return entries;
}

/*
 * Compute the shapes of the selected rows, until their elements' Datums
 * exhaust the memory budget.  Returns the number of rows processed.
 */
static uint32
find_shapes(const ColumnConverter *converter, const LakeVector *vector,
			const uint32 *selection, uint32 count, const bool *nulls,
			ArrayShape *shapes, Size *element_count)
{
	*element_count = 0;
	for (uint32 i = 0; i < count; i++)
	{
		if (*element_count * sizeof(Datum) >= converter->budget && i > 0)
			return i;
		CHECK_FOR_INTERRUPTS();
		shapes[i].first = shapes[i].end = 0;
		if (!nulls[i])
			find_shape(converter, vector, selection[i], &shapes[i]);
		*element_count += shapes[i].end - shapes[i].first;
	}
	return count;
}

/* Build an array from converted elements. */
static Datum
make_array(const ArrayConverter *array, ArrayShape *shape, Datum *values,
		   bool *nulls)
{
	int			lower_bounds[MAXDIM];

	if (shape->first == shape->end)
		return PointerGetDatum(construct_empty_array(array->element_oid));
	for (int i = 0; i < array->dimensions; i++)
		lower_bounds[i] = 1;
	return PointerGetDatum(construct_md_array(values, nulls,
											  array->dimensions,
											  shape->lengths, lower_bounds,
											  array->element_oid,
											  array->element_len,
											  array->element_by_value,
											  array->element_align));
}

void
convert_array_rows(ColumnConverter *converter, const LakeVector *vector,
				   const uint32 *selection, uint32 count, MemoryContext context,
				   Datum *values, const bool *nulls)
{
	const ArrayConverter *array = converter->array;
	MemoryContext caller = MemoryContextSwitchTo(context);
	ArrayShape *shapes = palloc_extended(count * sizeof *shapes,
										 MCXT_ALLOC_HUGE);
	LakeVector	entries;
	const LakeVector *source = element_vector(converter, vector, &entries);
	Size		element_count;
	uint32	   *elements;
	Datum	   *element_values;
	bool	   *element_nulls;
	Size		n = 0;

	count = find_shapes(converter, vector, selection, count, nulls, shapes,
						&element_count);
	elements = palloc_extended(element_count * sizeof *elements,
							   MCXT_ALLOC_HUGE);
	element_values = palloc_extended(element_count * sizeof(Datum),
									 MCXT_ALLOC_HUGE);
	element_nulls = palloc_extended(element_count, MCXT_ALLOC_HUGE);
	for (uint32 i = 0; i < count; i++)
	{
		for (uint32 element = shapes[i].first; element < shapes[i].end;
			 element++)
			elements[n++] = element;
	}
	for (Size i = 0; i < element_count;)
		i += converter_convert(array->element, source, elements + i,
							   (uint32) Min(element_count - i, PG_UINT32_MAX),
							   MaxAllocHugeSize, context, element_values + i,
							   element_nulls + i);
	for (uint32 i = 0; i < count; i++)
	{
		values[i] = 0;
		if (!nulls[i])
			values[i] = make_array(array, &shapes[i], element_values,
								   element_nulls);
		element_values += shapes[i].end - shapes[i].first;
		element_nulls += shapes[i].end - shapes[i].first;
		if (!converter_charge_row(converter, values[i], i))
			break;
	}
	MemoryContextSwitchTo(caller);
}

/* ---- composites ---- */

/*
 * Convert the attributes of the non-null rows listed in present, dividing the
 * memory budget among them.  Returns the number of complete rows.
 */
static uint32
convert_attributes(ColumnConverter *converter, const LakeVector *vector,
				   const uint32 *present, uint32 count, MemoryContext context)
{
	RowConverter *row = converter->row;

	for (int i = 0; i < row->attribute_count && count > 0; i++)
	{
		RowAttribute *attribute = &row->attributes[i];

		attribute->values = palloc_extended(count * sizeof(Datum),
											MCXT_ALLOC_HUGE);
		attribute->nulls = palloc_extended(count, MCXT_ALLOC_HUGE);
		count = column_converter_convert(attribute->converter,
										 vector->children[attribute->field],
										 present, count,
										 converter->budget / row->attribute_count,
										 context, attribute->values,
										 attribute->nulls);
	}
	return count;
}

/* Build a composite Datum from the converted attributes at index. */
static Datum
make_row(const RowConverter *row, uint32 index)
{
	HeapTuple	tuple;

	for (int i = 0; i < row->attribute_count; i++)
	{
		const RowAttribute *attribute = &row->attributes[i];

		row->values[attribute->attribute] = attribute->values[index];
		row->nulls[attribute->attribute] = attribute->nulls[index];
	}
	tuple = heap_form_tuple(row->desc, row->values, row->nulls);
	return HeapTupleGetDatum(tuple);
}

void
convert_composite_rows(ColumnConverter *converter, const LakeVector *vector,
					   const uint32 *selection, uint32 count, MemoryContext context,
					   Datum *values, const bool *nulls)
{
	MemoryContext caller = MemoryContextSwitchTo(context);
	uint32	   *present = palloc_extended(count * sizeof *present,
										  MCXT_ALLOC_HUGE);
	uint32		present_count = 0;
	uint32		next = 0;

	for (uint32 i = 0; i < count; i++)
	{
		if (!nulls[i])
			present[present_count++] = selection[i];
	}
	present_count = convert_attributes(converter, vector, present,
									   present_count, context);
	for (uint32 i = 0; i < count; i++)
	{
		values[i] = 0;
		if (!nulls[i])
		{
			if (next == present_count)
				break;
			values[i] = make_row(converter->row, next++);
		}
		if (!converter_charge_row(converter, values[i], i))
			break;
	}
	MemoryContextSwitchTo(caller);
}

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

#include "base/long_copy.h"
#include "pg/datum/to_datum_nested.h"
#include "pg/util/runtime_pg.h"

/* Limits on the elements that are converted between two checks for interrupts */
#define STEP_ELEMENTS	65536
#define STEP_BYTES		((Size) 8 << 20)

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
			errcode(ERRCODE_ARRAY_SUBSCRIPT_ERROR),
			errmsg("cannot convert nested list in column \"%s\" to a multidimensional array",
				   converter->column_name),
			errdetail("%s", detail),
			errhint("Declare the column as jsonb."));
}

/*
 * Returns the length of the inner lists [first, end).  To form an array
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
		CHECK_FOR_INTERRUPTS();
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

/* Computes the array shape of one non-null row. */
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
 * Returns the vector that holds the array elements.  For a map, this is a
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
 * Computes the shapes of the selected rows, until their elements' Datums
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

/* Returns the bytes that an array needs for its non-null elements. */
static Size
elements_size(const ArrayConverter *array, const Datum *values, const bool *nulls,
			  uint32 count, bool *has_nulls)
{
	Size		size = 0;

	for (uint32 i = 0; i < count; i++)
	{
		CHECK_FOR_INTERRUPTS();
		if (nulls[i])
			*has_nulls = true;
		else
			size = att_align_nominal(att_addlength_datum(size, array->element_len, values[i]),
									 array->element_align);
	}
	return size;
}

/* Are the elements of an array few, passed by value, never NULL and without padding? */
static bool
is_dense(const ArrayConverter *array, const bool *nulls, uint32 count)
{
	return array->element_by_value && count <= STEP_ELEMENTS &&
		(array->element_len == sizeof(int64) ||
		 (array->element_len == sizeof(int32) && array->element_align == TYPALIGN_INT)) &&
		memchr(nulls, true, count) == NULL;
}

static void
store_dense(const ArrayConverter *array, const Datum *values, uint32 count, void *out)
{
	if (array->element_len == sizeof(int64))
	{
		memcpy(out, values, count * sizeof(int64));
		return;
	}
	for (uint32 i = 0; i < count; i++)
		((int32 *) out)[i] = DatumGetInt32(values[i]);
}

/*
 * Builds an array from converted elements.  construct_md_array() would neither
 * observe the memory budget nor check for interrupts.
 */
static Datum
make_array(const ArrayConverter *array, const ArrayShape *shape, const Datum *values,
		   const bool *nulls)
{
	uint32		count = shape->end - shape->first;
	bool		has_nulls = false;
	bool		dense = is_dense(array, nulls, count);
	Size		size = dense ? (Size) count * array->element_len :
		elements_size(array, values, nulls, count, &has_nulls);
	Size		offset = has_nulls ? ARR_OVERHEAD_WITHNULLS(array->dimensions, (Size) count) :
		ARR_OVERHEAD_NONULLS(array->dimensions);
	ArrayType  *result;
	uint8	   *bitmap;

	if (count == 0)
		return PointerGetDatum(construct_empty_array(array->element_oid));
	result = lake_alloc(lake_current_arena(), offset + size);
	if (count > MaxArraySize || !AllocSizeIsValid(offset + size))
		lake_throw(LAKE_ERROR_LIMIT, "array size exceeds the maximum allowed");
	SET_VARSIZE(result, offset + size);
	result->ndim = array->dimensions;
	result->dataoffset = has_nulls ? (int32) offset : 0;
	result->elemtype = array->element_oid;
	for (int i = 0; i < array->dimensions; i++)
	{
		ARR_DIMS(result)[i] = shape->lengths[i];
		ARR_LBOUND(result)[i] = 1;
	}
	if (dense)
	{
		store_dense(array, values, count, ARR_DATA_PTR(result));
		return PointerGetDatum(result);
	}
	bitmap = ARR_NULLBITMAP(result);
	for (uint32 i = 0; i < count; i++)
	{
		char	   *out = (char *) result + offset;

		CHECK_FOR_INTERRUPTS();
		if (nulls[i])
			continue;
		if (bitmap != NULL)
			bitmap[i / 8] |= 1 << (i % 8);
		size = att_addlength_datum(0, array->element_len, values[i]);
		if (array->element_by_value)
			store_att_byval(out, values[i], array->element_len);
		else
			long_copy(out, DatumGetPointer(values[i]), size);
		offset += att_align_nominal(size, array->element_align);
	}
	return PointerGetDatum(result);
}

void
convert_array_rows(ColumnConverter *converter, const LakeVector *vector,
				   const uint32 *selection, uint32 count, MemoryContext context,
				   Datum *values, const bool *nulls)
{
	const ArrayConverter *array = converter->array;
	MemoryContext caller = MemoryContextSwitchTo(context);
	ArrayShape *shapes = lake_alloc_raw(lake_arena_of(context), count * sizeof *shapes);
	LakeVector	entries;
	const LakeVector *source = element_vector(converter, vector, &entries);
	Size		element_count;
	uint32	   *elements;
	Datum	   *element_values;
	bool	   *element_nulls;
	Size		n = 0;

	count = find_shapes(converter, vector, selection, count, nulls, shapes,
						&element_count);
	elements = lake_alloc_raw(lake_arena_of(context), element_count * sizeof *elements);
	element_values = lake_alloc_raw(lake_arena_of(context), element_count * sizeof(Datum));
	element_nulls = lake_alloc_raw(lake_arena_of(context), element_count);
	for (uint32 i = 0; i < count; i++)
	{
		for (uint32 element = shapes[i].first; element < shapes[i].end;)
		{
			CHECK_FOR_INTERRUPTS();
			for (uint32 left = Min(shapes[i].end - element, STEP_ELEMENTS); left > 0; left--)
				elements[n++] = element++;
		}
	}
	for (Size i = 0; i < element_count;)
	{
		uint32		step = (uint32) Min(element_count - i, STEP_ELEMENTS);

		/* Not every converter announces its small allocations. */
		lake_arena_expect(lake_arena_of(context), step * sizeof(Datum) * 4);
		i += converter_convert(array->element, source, elements + i, step, STEP_BYTES,
							   context, element_values + i, element_nulls + i);
	}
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
 * Converts the attributes of the non-null rows listed in present, dividing the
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

		attribute->values = lake_alloc_raw(lake_arena_of(context), count * sizeof(Datum));
		attribute->nulls = lake_alloc_raw(lake_arena_of(context), count);
		count = column_converter_convert(attribute->converter,
										 vector->children[attribute->field],
										 present, count,
										 converter->budget / row->attribute_count,
										 context, attribute->values,
										 attribute->nulls);
	}
	return count;
}

/* Builds a composite Datum from the converted attributes at index. */
static Datum
make_row(const RowConverter *row, uint32 index)
{
	Size		size = HEAPTUPLESIZE + SizeofHeapTupleHeader;
	HeapTuple	tuple;

	for (int i = 0; i < row->attribute_count; i++)
	{
		const RowAttribute *attribute = &row->attributes[i];

		row->values[attribute->attribute] = attribute->values[index];
		row->nulls[attribute->attribute] = attribute->nulls[index];
		if (!attribute->nulls[index])
			size = att_addlength_datum(size, TupleDescAttr(row->desc, attribute->attribute)->attlen,
									   attribute->values[index]);
	}
	lake_arena_expect(lake_current_arena(), size);
	tuple = heap_form_tuple(row->desc, row->values, row->nulls);
	return HeapTupleGetDatum(tuple);
}

void
convert_composite_rows(ColumnConverter *converter, const LakeVector *vector,
					   const uint32 *selection, uint32 count, MemoryContext context,
					   Datum *values, const bool *nulls)
{
	MemoryContext caller = MemoryContextSwitchTo(context);
	uint32	   *present = lake_alloc_raw(lake_arena_of(context), count * sizeof *present);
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

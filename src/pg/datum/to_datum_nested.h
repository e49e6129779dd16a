/*
 * Conversion of lists and maps to arrays, and of structs to composite types.
 */
#ifndef LAKE_TO_DATUM_NESTED_H
#define LAKE_TO_DATUM_NESTED_H

#include "access/tupdesc.h"

#include "pg/datum/converter.h"
#include "types/type.h"
#include "types/vector.h"

struct ArrayConverter
{
	ColumnConverter *element;
	LakeType	entry;			/* for a map, the (key, value) struct */
	int			dimensions;
	Oid			element_oid;
	int16		element_len;
	bool		element_by_value;
	char		element_align;
};

typedef struct RowAttribute
{
	int			attribute;		/* index in the tuple */
	int			field;			/* index in the struct */
	ColumnConverter *converter;
	/* Converted values of the current batch */
	Datum	   *values;
	bool	   *nulls;
} RowAttribute;

struct RowConverter
{
	TupleDesc	desc;
	int			attribute_count;
	RowAttribute *attributes;
	/* Workspace for one row; dropped attributes stay NULL */
	Datum	   *values;
	bool	   *nulls;
};

/* The ConvertRows function for lists and maps; it uses converter->array. */
extern void convert_array_rows(ColumnConverter *converter, const LakeVector *vector,
							   const uint32 *selection, uint32 count, MemoryContext context,
							   Datum *values, const bool *nulls);

/* The ConvertRows function for structs; it uses converter->row. */
extern void convert_composite_rows(ColumnConverter *converter, const LakeVector *vector,
								   const uint32 *selection, uint32 count, MemoryContext context,
								   Datum *values, const bool *nulls);

#endif							/* LAKE_TO_DATUM_NESTED_H */

/*
 * Transforming decoded values into vector form: converting decimals and
 * half-precision floats, looking up dictionary codes, and inserting slots for
 * NULLs.
 */
#ifndef LAKE_COLUMN_VALUES_H
#define LAKE_COLUMN_VALUES_H

#include "parquet/format/parquet.h"
#include "types/vector.h"

/*
 * Accumulates the values of one vector.  It holds dictionary codes as long as
 * every contributing page is dictionary-encoded, and values otherwise.
 */
typedef struct DecodedValues
{
	bool		empty;			/* nothing has been added yet */
	const LakeDictionary *dict; /* non-NULL if holding codes */
	uint32_t   *codes;
	size_t		codes_capacity; /* bytes */
	uint8_t    *values;
	size_t		values_capacity;
} DecodedValues;

/*
 * Converts count byte arrays of a DECIMAL or FLOAT16 field into the caller's
 * array out, in the field's layout.  Throws CORRUPT if a decimal does not fit
 * that layout.
 */
extern void values_convert(const ParquetField *field, const LakeBytes *raw,
						   void *out, uint32_t count);

/* Returns true if the field's decoded values need values_convert(). */
extern bool values_need_conversion(const ParquetField *field);

/*
 * Expands values in place to leave gaps for NULLs.  slots has count slots of
 * width bytes (1, 4, 8 or 16), of which the first "dense" hold values.  These
 * move to the slots where nulls[i] is 0; the others, where it is 1, are zeroed.
 */
extern void values_spread(void *slots, size_t width, const uint8_t *nulls,
						  uint32_t count, uint32_t dense);

/*
 * Stores the dictionary values for count validated codes in out.  Byte arrays
 * still point into the dictionary.  An empty dictionary yields zeros.
 */
extern void values_look_up(const LakeDictionary *dict, const uint32_t *codes,
						   void *out, uint32_t count);

#endif							/* LAKE_COLUMN_VALUES_H */

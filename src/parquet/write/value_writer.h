/*
 * Value conversions for the Parquet writer: gathering values from input
 * vectors, buffering them for a page, and PLAIN-encoding them as their
 * physical type. writer_state.h describes the three forms.
 */
#ifndef LAKE_VALUE_WRITER_H
#define LAKE_VALUE_WRITER_H

#include "base/bytes.h"
#include "parquet/format/parquet.h"
#include "types/vector.h"

/* types for accessing the bit pattern of either an integer or a float */
typedef uint32_t Bits32 __attribute__((may_alias));
typedef uint64_t Bits64 __attribute__((may_alias));

typedef enum ValueKind
{
	KIND_1,						/* booleans */
	KIND_4,						/* 4 bytes: integers, floats */
	KIND_8,
	KIND_16,					/* wide decimals */
	KIND_BYTES,					/* length-prefixed byte arrays */
	KIND_FIXED					/* fixed-length byte arrays */
} ValueKind;

/* Returns how a leaf's values are buffered. Throws INTERNAL if not a leaf. */
extern ValueKind value_kind(const ParquetField *field);

/*
 * Appends count buffered numbers or booleans in the PLAIN encoding of the
 * field's physical type (Encodings.md, "Plain"). Throws INTERNAL for
 * VECTOR_BYTES, whose buffered values are already encoded.
 */
extern void values_encode(const ParquetField *field, const void *values,
						  size_t count, LakeBuffer *out);

/*
 * Returns the size of a PLAIN value in bytes. For KIND_BYTES this covers only
 * the length prefix; for booleans and BYTE_ARRAY decimals it is an upper
 * bound.
 */
extern size_t value_plain_width(const ParquetField *field);

/*
 * Returns a dense array of count non-NULL values of a primitive vector,
 * resolving its dictionary if it has one. rows lists their indexes; if it is
 * NULL, they are consecutive from "first". The result points into the vector
 * or into scratch, which is overwritten.
 */
extern const void *values_gather(const LakeVector *vector,
								 const uint32_t *rows, uint32_t first,
								 uint32_t count, LakeBuffer *scratch);

/*
 * Appends count gathered values in buffered form. Throws LIMIT if
 * variable-length values total more than PARQUET_MAX_PAGE_BYTES.
 */
extern void values_append(const ParquetField *field, ValueKind kind,
						  const void *values, uint32_t count, LakeBuffer *out);

#endif							/* LAKE_VALUE_WRITER_H */

/*
 * Definitions shared by the decoders for the contents of a Parquet page:
 * levels, dictionary codes and values.  Private to src/parquet.
 *
 * The caller allocates each decoder.  A decoder borrows the page's bytes,
 * which must remain valid and unchanged while the decoder, or any byte array
 * it returned, is in use.  Output arrays belong to the caller and must hold
 * count elements.  All decoders check counts and lengths against the input,
 * and throw CORRUPT if it is truncated or malformed.
 *
 * Parquet format: Encodings.md.
 */
#ifndef LAKE_ENCODING_H
#define LAKE_ENCODING_H

#include "runtime/runtime.h"

/*
 * Number of readable bytes required after the end of every decoder input,
 * because bit unpacking loads whole words.  Their contents never affect the
 * result, but should be zeroed to keep memory checkers quiet.
 */
#define PARQUET_PAGE_SLACK 64

/* The values match enum Encoding in parquet.thrift. */
typedef enum ParquetEncoding
{
	PARQUET_ENCODING_PLAIN = 0,
	PARQUET_ENCODING_PLAIN_DICTIONARY = 2,
	PARQUET_ENCODING_RLE = 3,
	PARQUET_ENCODING_BIT_PACKED = 4,
	PARQUET_ENCODING_DELTA_BINARY_PACKED = 5,
	PARQUET_ENCODING_DELTA_LENGTH_BYTE_ARRAY = 6,
	PARQUET_ENCODING_DELTA_BYTE_ARRAY = 7,
	PARQUET_ENCODING_RLE_DICTIONARY = 8,
	PARQUET_ENCODING_BYTE_STREAM_SPLIT = 9
} ParquetEncoding;

/* Returns an encoding's name as a static string, or NULL if it is unknown. */
extern const char *parquet_encoding_name(int32_t encoding);

/* Wraps len bytes at data in a LakeBytes, without copying them. */
static inline LakeBytes
encoding_bytes(const uint8_t *data, size_t len)
{
	LakeBytes	bytes;

	bytes.data = data;
	bytes.len = len;
	return bytes;
}

/*
 * Throws CORRUPT for truncated input; missing is the number of values that
 * were still expected.
 */
[[noreturn]] extern void encoding_throw_short(ParquetEncoding encoding,
											  uint64_t missing);

#endif							/* LAKE_ENCODING_H */

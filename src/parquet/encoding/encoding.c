/*
 * Names of the Parquet encodings, and error reporting for their decoders.
 */
#include "parquet/encoding/encoding.h"

#include <inttypes.h>

#define COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

static const char *const encoding_names[] = {
	[PARQUET_ENCODING_PLAIN] = "PLAIN",
	[PARQUET_ENCODING_PLAIN_DICTIONARY] = "PLAIN_DICTIONARY",
	[PARQUET_ENCODING_RLE] = "RLE",
	[PARQUET_ENCODING_BIT_PACKED] = "BIT_PACKED",
	[PARQUET_ENCODING_DELTA_BINARY_PACKED] = "DELTA_BINARY_PACKED",
	[PARQUET_ENCODING_DELTA_LENGTH_BYTE_ARRAY] = "DELTA_LENGTH_BYTE_ARRAY",
	[PARQUET_ENCODING_DELTA_BYTE_ARRAY] = "DELTA_BYTE_ARRAY",
	[PARQUET_ENCODING_RLE_DICTIONARY] = "RLE_DICTIONARY",
	[PARQUET_ENCODING_BYTE_STREAM_SPLIT] = "BYTE_STREAM_SPLIT",
};

const char *
parquet_encoding_name(int32_t encoding)
{
	if (encoding < 0 || (size_t) encoding >= COUNT_OF(encoding_names))
		return NULL;
	return encoding_names[encoding];
}

void
encoding_throw_short(ParquetEncoding encoding, uint64_t missing)
{
	lake_throw(LAKE_ERROR_CORRUPT,
			   "%s data is truncated: expected %" PRIu64 " more values",
			   parquet_encoding_name((int32_t) encoding), missing);
}

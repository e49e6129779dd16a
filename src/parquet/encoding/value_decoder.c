/*
 * Dispatch for value decoders.  Selects the implementation for an encoding
 * and physical type, and keeps reads within the page's value count.
 *
 * Parquet format: Encodings.md.
 */
#include <string.h>

#include "parquet/encoding/encoding.h"
#include "parquet/encoding/encoding_delta.h"
#include "parquet/encoding/encoding_plain.h"
#include "parquet/encoding/encoding_split.h"
#include "parquet/encoding/value_decoder.h"

/* values skipped between checks for interrupts */
#define SKIP_STEP 65536

static const struct
{
	const char *name;
	uint32_t	width;			/* bytes per value; 0 for byte arrays */
}			physical_types[] =

{
	[PARQUET_BOOLEAN] = {"BOOLEAN", 1},
	[PARQUET_INT32] = {"INT32", 4},
	[PARQUET_INT64] = {"INT64", 8},
	[PARQUET_INT96] = {"INT96", 12},
	[PARQUET_FLOAT] = {"FLOAT", 4},
	[PARQUET_DOUBLE] = {"DOUBLE", 8},
	[PARQUET_BYTE_ARRAY] = {"BYTE_ARRAY", 0},
	[PARQUET_FIXED_LEN_BYTE_ARRAY] = {"FIXED_LEN_BYTE_ARRAY", 0},
};

static const struct
{
	ParquetEncoding encoding;
	ParquetPhysical physical;
	const ValueDecoderOps *ops;
}			decoders[] =

{
	{PARQUET_ENCODING_PLAIN, PARQUET_BOOLEAN, &plain_bool_ops},
	{PARQUET_ENCODING_PLAIN, PARQUET_INT32, &plain_fixed_ops},
	{PARQUET_ENCODING_PLAIN, PARQUET_INT64, &plain_fixed_ops},
	{PARQUET_ENCODING_PLAIN, PARQUET_INT96, &plain_flba_ops},
	{PARQUET_ENCODING_PLAIN, PARQUET_FLOAT, &plain_fixed_ops},
	{PARQUET_ENCODING_PLAIN, PARQUET_DOUBLE, &plain_fixed_ops},
	{PARQUET_ENCODING_PLAIN, PARQUET_BYTE_ARRAY, &plain_bytes_ops},
	{PARQUET_ENCODING_PLAIN, PARQUET_FIXED_LEN_BYTE_ARRAY, &plain_flba_ops},

	{PARQUET_ENCODING_RLE, PARQUET_BOOLEAN, &rle_bool_ops},

	{PARQUET_ENCODING_DELTA_BINARY_PACKED, PARQUET_INT32, &delta_i32_ops},
	{PARQUET_ENCODING_DELTA_BINARY_PACKED, PARQUET_INT64, &delta_i64_ops},
	{PARQUET_ENCODING_DELTA_LENGTH_BYTE_ARRAY, PARQUET_BYTE_ARRAY,
	&delta_length_ops},
	{PARQUET_ENCODING_DELTA_BYTE_ARRAY, PARQUET_BYTE_ARRAY, &delta_bytes_ops},
	{PARQUET_ENCODING_DELTA_BYTE_ARRAY, PARQUET_FIXED_LEN_BYTE_ARRAY,
	&delta_bytes_ops},

	{PARQUET_ENCODING_BYTE_STREAM_SPLIT, PARQUET_INT32, &split_fixed_ops},
	{PARQUET_ENCODING_BYTE_STREAM_SPLIT, PARQUET_INT64, &split_fixed_ops},
	{PARQUET_ENCODING_BYTE_STREAM_SPLIT, PARQUET_FLOAT, &split_fixed_ops},
	{PARQUET_ENCODING_BYTE_STREAM_SPLIT, PARQUET_DOUBLE, &split_fixed_ops},
	{PARQUET_ENCODING_BYTE_STREAM_SPLIT, PARQUET_FIXED_LEN_BYTE_ARRAY,
	&split_flba_ops},
};

static const ValueDecoderOps *
find_ops(int32_t encoding, ParquetPhysical physical)
{
	for (size_t i = 0; i < sizeof decoders / sizeof decoders[0]; i++)
	{
		if ((int32_t) decoders[i].encoding == encoding &&
			decoders[i].physical == physical)
			return decoders[i].ops;
	}
	if (parquet_encoding_name(encoding) == NULL)
		lake_throw(LAKE_ERROR_UNSUPPORTED, "unrecognized Parquet encoding %d",
				   (int) encoding);
	lake_throw(LAKE_ERROR_UNSUPPORTED,
			   "encoding %s is not supported for %s values",
			   parquet_encoding_name(encoding), physical_types[physical].name);
}

void
value_decoder_init(ValueDecoder *decoder, LakeArena *arena, int32_t encoding,
				   ParquetPhysical physical, int32_t type_length,
				   LakeBytes data, uint64_t value_count)
{
	memset(decoder, 0, sizeof *decoder);
	decoder->ops = find_ops(encoding, physical);
	decoder->arena = arena;
	decoder->encoding = (ParquetEncoding) encoding;
	decoder->physical = physical;
	decoder->width = physical_types[physical].width;
	if (physical == PARQUET_FIXED_LEN_BYTE_ARRAY)
	{
		if (type_length < 0)
			lake_throw(LAKE_ERROR_CORRUPT,
					   "invalid FIXED_LEN_BYTE_ARRAY length %d",
					   (int) type_length);
		decoder->width = (uint32_t) type_length;
	}
	decoder->left = value_count;
	decoder->ops->init(decoder, data);
}

/* Deducts count from the remaining values; throws CORRUPT if too few remain. */
static void
take_values(ValueDecoder *decoder, uint64_t count)
{
	if (count > decoder->left)
		encoding_throw_short(decoder->encoding, count - decoder->left);
	decoder->left -= count;
}

void
value_decoder_read(ValueDecoder *decoder, void *out, uint32_t count)
{
	take_values(decoder, count);
	if (count > 0)
		decoder->ops->read(decoder, out, count);
}

void
value_decoder_skip(ValueDecoder *decoder, uint64_t count)
{
	take_values(decoder, count);
	while (count > 0)
	{
		uint64_t	n = count < SKIP_STEP ? count : SKIP_STEP;

		lake_check_interrupts();
		decoder->ops->skip(decoder, n);
		count -= n;
	}
}

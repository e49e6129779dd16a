/*
 * Decoding of a page's values, for all encodings that use no dictionary.
 */
#ifndef LAKE_VALUE_DECODER_H
#define LAKE_VALUE_DECODER_H

#include "parquet/encoding/decoder_state.h"
#include "parquet/format/parquet.h"

/*
 * Starts decoding data, the values section of a page.  value_count is an upper
 * bound and may include NULLs.  type_length is the size in bytes of a
 * FIXED_LEN_BYTE_ARRAY.  arena holds any reconstructed byte arrays.
 *
 * Throws UNSUPPORTED if the encoding is unknown, is not defined for the
 * physical type, or is a dictionary encoding (use CodeDecoder for those).
 */
extern void value_decoder_init(ValueDecoder *decoder, LakeArena *arena,
							   int32_t encoding, ParquetPhysical physical,
							   int32_t type_length, LakeBytes data,
							   uint64_t value_count);

/*
 * Decodes the next count values into out, leaving no slots for NULLs.  The
 * element type is uint8_t (0 or 1) for BOOLEAN; int32_t, int64_t, float or
 * double for numbers; and LakeBytes for byte arrays and INT96.
 *
 * LakeBytes results point into the page or the decoder's arena, which must
 * not be reset while the decoder or its results are in use.  Throws LIMIT if
 * DELTA_BYTE_ARRAY reconstructs more than PARQUET_MAX_PAGE_BYTES for a page.
 */
extern void value_decoder_read(ValueDecoder *decoder, void *out,
							   uint32_t count);

/* Skips the next count non-NULL values. */
extern void value_decoder_skip(ValueDecoder *decoder, uint64_t count);

#endif							/* LAKE_VALUE_DECODER_H */

/*
 * Decoders for DELTA_BINARY_PACKED integers, and for DELTA_LENGTH_BYTE_ARRAY
 * and DELTA_BYTE_ARRAY, which store their lengths in that encoding.
 */
#ifndef LAKE_ENCODING_DELTA_H
#define LAKE_ENCODING_DELTA_H

#include "parquet/encoding/decoder_state.h"

/*
 * Parses the DELTA_BINARY_PACKED header at the start of data.  Empty data is
 * accepted as a sequence of no values.
 */
extern void delta_init(DeltaDecoder *decoder, LakeBytes data);

/* Decodes the next count values as 64-bit integers. */
extern void delta_read_i64(DeltaDecoder *decoder, int64_t *out, size_t count);

/* Decodes the next count values, keeping the low 32 bits of each. */
extern void delta_read_i32(DeltaDecoder *decoder, int32_t *out, size_t count);

/* Skips count values, still accumulating their deltas. */
extern void delta_skip(DeltaDecoder *decoder, uint64_t count);

/*
 * Returns a pointer just past the last block, without advancing the decoder.
 * Call this before reading any values.
 */
extern const uint8_t *delta_find_end(const DeltaDecoder *decoder);

/* Value decoders for the three delta encodings */
extern const ValueDecoderOps delta_i32_ops;
extern const ValueDecoderOps delta_i64_ops;
extern const ValueDecoderOps delta_length_ops;
extern const ValueDecoderOps delta_bytes_ops;

#endif							/* LAKE_ENCODING_DELTA_H */

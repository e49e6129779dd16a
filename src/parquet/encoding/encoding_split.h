/*
 * Decoder for BYTE_STREAM_SPLIT, in which stream k holds byte k of every
 * value and the streams are concatenated.
 */
#ifndef LAKE_ENCODING_SPLIT_H
#define LAKE_ENCODING_SPLIT_H

#include "parquet/encoding/decoder_state.h"

/* Decoders for numbers and for fixed-length byte arrays */
extern const ValueDecoderOps split_fixed_ops;
extern const ValueDecoderOps split_flba_ops;

#endif							/* LAKE_ENCODING_SPLIT_H */

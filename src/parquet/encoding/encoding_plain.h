/*
 * Decoders for PLAIN values of every physical type, and for RLE booleans.
 */
#ifndef LAKE_ENCODING_PLAIN_H
#define LAKE_ENCODING_PLAIN_H

#include "parquet/encoding/decoder_state.h"

/* Implementations from which value_decoder_init() chooses */
extern const ValueDecoderOps plain_bool_ops;
extern const ValueDecoderOps plain_fixed_ops;	/* numbers */
extern const ValueDecoderOps plain_flba_ops;	/* also used for INT96 */
extern const ValueDecoderOps plain_bytes_ops;
extern const ValueDecoderOps rle_bool_ops;

#endif							/* LAKE_ENCODING_PLAIN_H */

/*
 * Decoder for the codes (dictionary indexes) in dictionary-encoded pages.
 */
#ifndef LAKE_ENCODING_DICT_H
#define LAKE_ENCODING_DICT_H

#include "parquet/encoding/hybrid.h"

typedef struct CodeDecoder
{
	HybridDecoder hybrid;
	uint32_t	dict_count;
} CodeDecoder;

/*
 * Starts decoding the codes (dictionary indexes) of an RLE_DICTIONARY or
 * PLAIN_DICTIONARY page, for a dictionary of dict_count entries.  data holds
 * a bit-width byte followed by hybrid runs; it may be empty if the page has
 * no values.
 */
extern void codes_init(CodeDecoder *decoder, LakeBytes data,
					   uint32_t dict_count);

/*
 * Decodes count codes into out.  Throws CORRUPT unless all are less than
 * dict_count.
 */
extern void codes_read(CodeDecoder *decoder, uint32_t *out, size_t count);

/* Skips count codes without checking their range. */
extern void codes_skip(CodeDecoder *decoder, uint64_t count);

#endif							/* LAKE_ENCODING_DICT_H */

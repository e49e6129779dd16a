/*
 * The decoder of Snappy's elements.
 */
#ifndef LAKE_SNAPPY_DECODER_H
#define LAKE_SNAPPY_DECODER_H

#include "codec/codec_int.h"

/*
 * Decodes the elements of a raw block, which follow its uncompressed size (format_description.txt
 * of Snappy, section 2).  Returns true if they are valid and fill the output exactly.  Whatever
 * the input, nothing outside the block's two buffers is accessed.  Checks for interrupts.
 */
extern bool snappy_decode_elements(BlockDecoder *block);

#endif							/* LAKE_SNAPPY_DECODER_H */

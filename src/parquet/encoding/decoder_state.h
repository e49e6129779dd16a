/*
 * The state of a value decoder, and the operations that each encoding
 * implements on it.  Callers use value_decoder.h.
 */
#ifndef LAKE_DECODER_STATE_H
#define LAKE_DECODER_STATE_H

#include "base/bytes.h"
#include "parquet/encoding/encoding.h"
#include "parquet/encoding/hybrid.h"
#include "parquet/format/parquet.h"

/*
 * Streaming decoder for DELTA_BINARY_PACKED.  Sums wrap around at 64 bits;
 * 32-bit values are the low half of the sum.
 */
typedef struct DeltaDecoder
{
	ByteCursor	cursor;			/* next block or miniblock */
	uint64_t	left;			/* values remaining */
	bool		at_first;		/* next value is the one in the header */
	uint64_t	value;			/* last value returned */
	uint64_t	min_delta;		/* minimum delta of the current block */
	uint32_t	mini_count;		/* miniblocks per block */
	uint32_t	mini_values;	/* values per miniblock, a multiple of 8 */
	const uint8_t *widths;		/* bit widths of the block's miniblocks */
	uint32_t	mini_next;		/* index of the next miniblock */
	/* the current miniblock */
	const uint8_t *mini;		/* first byte */
	int			mini_width;
	uint32_t	mini_at;		/* index of the next value */
	uint32_t	mini_left;		/* values remaining */
} DeltaDecoder;

typedef struct ValueDecoder ValueDecoder;

typedef struct ValueDecoderOps
{
	void		(*init) (ValueDecoder *decoder, LakeBytes data);
	void		(*read) (ValueDecoder *decoder, void *out, uint32_t count);
	void		(*skip) (ValueDecoder *decoder, uint64_t count);
} ValueDecoderOps;

struct ValueDecoder
{
	const ValueDecoderOps *ops;
	LakeArena  *arena;			/* holds reconstructed byte arrays */
	ParquetEncoding encoding;
	ParquetPhysical physical;
	uint32_t	width;			/* bytes per value, 0 for BYTE_ARRAY */
	uint64_t	left;			/* upper bound on values remaining */
	ByteCursor	cursor;			/* PLAIN; suffixes or contents of DELTA_* */
	uint32_t	bit;			/* PLAIN BOOLEAN: next bit in current byte */
	HybridDecoder hybrid;		/* RLE */
	DeltaDecoder lengths;		/* DELTA_*: values, or (suffix) lengths */
	/* DELTA_BYTE_ARRAY */
	DeltaDecoder prefixes;
	LakeBytes	previous;		/* last value; in page, arena or scratch */
	LakeBuffer	scratch;		/* the previous value, when it was skipped */
	uint64_t	copied;			/* bytes reconstructed for this page */
	/* BYTE_STREAM_SPLIT */
	uint64_t	stride;			/* length of each stream, in values */
	uint64_t	at;				/* next value's index */
};

#endif							/* LAKE_DECODER_STATE_H */

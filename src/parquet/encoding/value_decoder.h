/*
 * Types shared by the modules of this folder.
 */
#ifndef LAKE_VALUE_DECODER_H
#define LAKE_VALUE_DECODER_H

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
	size_t		mini_size;		/* unused */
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

/*
 * Start decoding data, the values section of a page.  value_count is an upper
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
 * Decode the next count values into out, leaving no slots for NULLs.  The
 * element type is uint8_t (0 or 1) for BOOLEAN; int32_t, int64_t, float or
 * double for numbers; and LakeBytes for byte arrays and INT96.
 *
 * LakeBytes results point into the page or the decoder's arena, which must
 * not be reset while the decoder or its results are in use.  Throws LIMIT if
 * DELTA_BYTE_ARRAY reconstructs more than PARQUET_MAX_PAGE_BYTES for a page.
 */
extern void value_decoder_read(ValueDecoder *decoder, void *out,
							   uint32_t count);

/* Skip the next count non-NULL values. */
extern void value_decoder_skip(ValueDecoder *decoder, uint64_t count);

#endif							/* LAKE_VALUE_DECODER_H */

/*
 * Decoders for the contents of a Parquet page: levels, dictionary codes and
 * values.  Private to this directory.
 *
 * The caller allocates each decoder.  A decoder borrows the page's bytes,
 * which must remain valid and unchanged while the decoder, or any byte array
 * it returned, is in use.  Output arrays belong to the caller and must hold
 * count elements.  All decoders check counts and lengths against the input,
 * and throw CORRUPT if it is truncated or malformed.
 *
 * Parquet format: Encodings.md.
 */
#ifndef LAKE_PARQUET_ENCODING_H
#define LAKE_PARQUET_ENCODING_H

#include "runtime/runtime.h"
#include "base/bytes.h"
#include "parquet/format/parquet.h"

/*
 * Number of readable bytes required after the end of every decoder input,
 * because bit unpacking loads whole words.  Their contents never affect the
 * result, but should be zeroed to keep memory checkers quiet.
 */
#define PARQUET_PAGE_SLACK 64

/* The values match enum Encoding in parquet.thrift. */
typedef enum ParquetEncoding
{
	PARQUET_ENCODING_PLAIN = 0,
	PARQUET_ENCODING_PLAIN_DICTIONARY = 2,
	PARQUET_ENCODING_RLE = 3,
	PARQUET_ENCODING_BIT_PACKED = 4,
	PARQUET_ENCODING_DELTA_BINARY_PACKED = 5,
	PARQUET_ENCODING_DELTA_LENGTH_BYTE_ARRAY = 6,
	PARQUET_ENCODING_DELTA_BYTE_ARRAY = 7,
	PARQUET_ENCODING_RLE_DICTIONARY = 8,
	PARQUET_ENCODING_BYTE_STREAM_SPLIT = 9
} ParquetEncoding;

/* Return an encoding's name as a static string, or NULL if it is unknown. */
extern const char *parquet_encoding_name(int32_t encoding);

/* Wrap len bytes at data in a LakeBytes, without copying them. */
static inline LakeBytes
encoding_bytes(const uint8_t *data, size_t len)
{
	LakeBytes	bytes;

	bytes.data = data;
	bytes.len = len;
	return bytes;
}

/* ---- bit unpacking ---- */

/*
 * Unpack count values of width bits (0..32, least significant bit first) into
 * out.  The caller must check that data is long enough.  Reads at most
 * PARQUET_PAGE_SLACK bytes past the last value.
 */
extern void unpack_u32(const uint8_t *data, int width, uint32_t *out,
					   size_t count);

/*
 * Unpack count values of width bits (0..64) into 64-bit words.  The input
 * must meet the requirements of unpack_u32().
 */
extern void unpack_u64(const uint8_t *data, int width, uint64_t *out,
					   size_t count);

/*
 * Expand count bits of data, starting at bit number first, into one byte (0
 * or 1) each.  flip is 1 to invert the results, otherwise 0.
 */
extern void unpack_bools(const uint8_t *data, uint64_t first, uint8_t flip,
						 uint8_t *out, size_t count);

/* ---- RLE / bit-packed hybrid ---- */

typedef struct HybridDecoder
{
	const uint8_t *pos;			/* next run header */
	const uint8_t *end;
	int			width;			/* bits per value */
	/* the current run */
	uint64_t	run_left;		/* values remaining */
	bool		packed;			/* if false, run_value repeats */
	uint32_t	run_value;
	uint32_t	packed_next;	/* next value's index in *packed_group */
	const uint8_t *packed_group;	/* 8 values, width bytes */
} HybridDecoder;

/*
 * Start decoding values of width bits (0..32); data has no length prefix.
 * With width 0, the decoder returns any number of zeros and ignores data,
 * since some writers emit no bytes.  A truncated bit-packed run yields the
 * complete values it contains.
 */
extern void hybrid_init(HybridDecoder *decoder, LakeBytes data, int width);

/* Decode the next count values into out. */
extern void hybrid_read(HybridDecoder *decoder, uint32_t *out, size_t count);

/*
 * Decode the next count values of a 1-bit stream into one byte (0 or 1) each.
 * flip is 1 to invert the results, otherwise 0.
 */
extern void hybrid_read_bools(HybridDecoder *decoder, uint8_t flip,
							  uint8_t *out, size_t count);

/* Skip count values without unpacking them. */
extern void hybrid_skip(HybridDecoder *decoder, uint64_t count);

/*
 * If the next value is in an RLE run, store it in *value and return the
 * remaining length of the run.  Return 0 in a bit-packed run or at the end of
 * the input.  No values are consumed.
 */
extern uint64_t hybrid_peek_run(HybridDecoder *decoder, uint32_t *value);

/* ---- repetition and definition levels ---- */

typedef struct LevelDecoder
{
	uint16_t	max_level;
	bool		legacy;			/* BIT_PACKED, most significant bit first */
	bool		low_first;		/* Impala's reversed BIT_PACKED order; the
								 * caller sets this after initialization */
	HybridDecoder hybrid;
	/* BIT_PACKED state */
	const uint8_t *data;
	uint64_t	bit;			/* offset of the next bit */
	uint64_t	bit_count;
} LevelDecoder;

/*
 * Start decoding the levels of a v2 data page (RLE, no length prefix).  If
 * max_level is 0, all levels are 0 and data is ignored.
 */
extern void levels_init(LevelDecoder *decoder, LakeBytes data,
						uint16_t max_level);

/*
 * Start decoding the count levels of a v1 data page, and advance the page
 * cursor past them.  Throws CORRUPT unless encoding is RLE (with a 4-byte
 * length prefix) or BIT_PACKED.  If max_level is 0, no levels are stored, so
 * encoding is ignored and the cursor does not move.
 */
extern void levels_init_v1(LevelDecoder *decoder, ByteCursor *page,
						   int32_t encoding, uint16_t max_level,
						   uint32_t count);

/* Decode count levels into out. Throws CORRUPT if one exceeds max_level. */
extern void levels_read(LevelDecoder *decoder, uint16_t *out, size_t count);

/*
 * Decode count definition levels into a NULL map: 1 where the level is below
 * max_level, otherwise 0.  Returns the number of non-NULL values.
 */
extern size_t levels_read_nulls(LevelDecoder *decoder, uint8_t *nulls,
								size_t count);

/* Skip count levels and return how many of them equal max_level. */
extern uint64_t levels_skip(LevelDecoder *decoder, uint64_t count);

/*
 * If the next level is in an RLE run, store it in *level and return the
 * remaining length of the run; otherwise return 0.  No levels are consumed.
 */
extern uint64_t levels_peek_run(LevelDecoder *decoder, uint16_t *level);

/*
 * Return true if the next count levels lie in one RLE run of max_level, which
 * proves that no value is NULL.  A false result proves nothing.  No levels
 * are consumed.
 */
extern bool levels_all_max(LevelDecoder *decoder, uint64_t count);

/* ---- dictionary codes ---- */

typedef struct CodeDecoder
{
	HybridDecoder hybrid;
	uint32_t	dict_count;
} CodeDecoder;

/*
 * Start decoding the codes (dictionary indexes) of an RLE_DICTIONARY or
 * PLAIN_DICTIONARY page, for a dictionary of dict_count entries.  data holds
 * a bit-width byte followed by hybrid runs; it may be empty if the page has
 * no values.
 */
extern void codes_init(CodeDecoder *decoder, LakeBytes data,
					   uint32_t dict_count);

/*
 * Decode count codes into out.  Throws CORRUPT unless all are less than
 * dict_count.
 */
extern void codes_read(CodeDecoder *decoder, uint32_t *out, size_t count);

/* Skip count codes without checking their range. */
extern void codes_skip(CodeDecoder *decoder, uint64_t count);

/* ---- values ---- */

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

/*
 * Parse the DELTA_BINARY_PACKED header at the start of data.  Empty data is
 * accepted as a sequence of no values.
 */
extern void delta_init(DeltaDecoder *decoder, LakeBytes data);

/* Decode the next count values as 64-bit integers. */
extern void delta_read_i64(DeltaDecoder *decoder, int64_t *out, size_t count);

/* Decode the next count values, keeping the low 32 bits of each. */
extern void delta_read_i32(DeltaDecoder *decoder, int32_t *out, size_t count);

/* Skip count values, still accumulating their deltas. */
extern void delta_skip(DeltaDecoder *decoder, uint64_t count);

/*
 * Return a pointer just past the last block, without advancing the decoder.
 * Call this before reading any values.
 */
extern const uint8_t *delta_find_end(const DeltaDecoder *decoder);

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

/* Implementations from which value_decoder_init() chooses */
extern const ValueDecoderOps plain_bool_ops;
extern const ValueDecoderOps plain_fixed_ops;	/* numbers */
extern const ValueDecoderOps plain_flba_ops;	/* also used for INT96 */
extern const ValueDecoderOps plain_bytes_ops;
extern const ValueDecoderOps rle_bool_ops;
extern const ValueDecoderOps delta_i32_ops;
extern const ValueDecoderOps delta_i64_ops;
extern const ValueDecoderOps delta_length_ops;
extern const ValueDecoderOps delta_bytes_ops;
extern const ValueDecoderOps split_fixed_ops;
extern const ValueDecoderOps split_flba_ops;

/*
 * Throw CORRUPT for truncated input; missing is the number of values that
 * were still expected.
 */
extern _Noreturn void encoding_throw_short(ParquetEncoding encoding,
										   uint64_t missing);

#endif							/* LAKE_PARQUET_ENCODING_H */

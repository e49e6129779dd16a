/*
 * Decoders for repetition and definition levels.
 */
#ifndef LAKE_LEVEL_H
#define LAKE_LEVEL_H

#include "base/bytes.h"
#include "parquet/encoding/hybrid.h"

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
 * Starts decoding the levels of a v2 data page (RLE, no length prefix).  If
 * max_level is 0, all levels are 0 and data is ignored.
 */
extern void levels_init(LevelDecoder *decoder, LakeBytes data,
						uint16_t max_level);

/*
 * Starts decoding the count levels of a v1 data page, and advances the page
 * cursor past them.  Throws CORRUPT unless encoding is RLE (with a 4-byte
 * length prefix) or BIT_PACKED.  If max_level is 0, no levels are stored, so
 * encoding is ignored and the cursor does not move.
 */
extern void levels_init_v1(LevelDecoder *decoder, ByteCursor *page,
						   int32_t encoding, uint16_t max_level,
						   uint32_t count);

/* Decodes count levels into out. Throws CORRUPT if one exceeds max_level. */
extern void levels_read(LevelDecoder *decoder, uint16_t *out, size_t count);

/*
 * Decodes count definition levels into a NULL map: 1 where the level is below
 * max_level, otherwise 0.  Returns the number of non-NULL values.
 */
extern size_t levels_read_nulls(LevelDecoder *decoder, uint8_t *nulls,
								size_t count);

/* Skips count levels and returns how many of them equal max_level. */
extern uint64_t levels_skip(LevelDecoder *decoder, uint64_t count);

/*
 * If the next level is in an RLE run, store it in *level and return the
 * remaining length of the run; otherwise return 0.  No levels are consumed.
 */
extern uint64_t levels_peek_run(LevelDecoder *decoder, uint16_t *level);

/*
 * Returns true if the next count levels lie in one RLE run of max_level, which
 * proves that no value is NULL.  A false result proves nothing.  No levels
 * are consumed.
 */
extern bool levels_all_max(LevelDecoder *decoder, uint64_t count);

#endif							/* LAKE_LEVEL_H */

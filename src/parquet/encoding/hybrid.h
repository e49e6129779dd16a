/*
 * Decoder for the RLE / bit-packed hybrid encoding, used for dictionary
 * codes, levels and booleans.
 */
#ifndef LAKE_HYBRID_H
#define LAKE_HYBRID_H

#include "runtime/runtime.h"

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
 * Starts decoding values of width bits (0..32); data has no length prefix.
 * With width 0, the decoder returns any number of zeros and ignores data,
 * since some writers emit no bytes.  A truncated bit-packed run yields the
 * complete values it contains.
 */
extern void hybrid_init(HybridDecoder *decoder, LakeBytes data, int width);

/* Decodes the next count values into out. */
extern void hybrid_read(HybridDecoder *decoder, uint32_t *out, size_t count);

/*
 * Decodes the next count values of a 1-bit stream into one byte (0 or 1) each.
 * flip is 1 to invert the results, otherwise 0.
 */
extern void hybrid_read_bools(HybridDecoder *decoder, uint8_t flip,
							  uint8_t *out, size_t count);

/* Skips count values without unpacking them. */
extern void hybrid_skip(HybridDecoder *decoder, uint64_t count);

/*
 * If the next value is in an RLE run, store it in *value and return the
 * remaining length of the run.  Returns 0 in a bit-packed run or at the end of
 * the input.  No values are consumed.
 */
extern uint64_t hybrid_peek_run(HybridDecoder *decoder, uint32_t *value);

#endif							/* LAKE_HYBRID_H */

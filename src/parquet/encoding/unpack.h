/*
 * Unpacking bit-packed values (fixed width, least significant bit first) into
 * arrays of integers.
 */
#ifndef LAKE_UNPACK_H
#define LAKE_UNPACK_H

#include "runtime/runtime.h"

/*
 * Unpacks count values of width bits (0..32, least significant bit first) into
 * out.  The caller must check that data is long enough.  Reads at most
 * PARQUET_PAGE_SLACK bytes past the last value.
 */
extern void unpack_u32(const uint8_t *data, int width, uint32_t *out,
					   size_t count);

/*
 * Unpacks count values of width bits (0..64) into 64-bit words.  The input
 * must meet the requirements of unpack_u32().
 */
extern void unpack_u64(const uint8_t *data, int width, uint64_t *out,
					   size_t count);

/*
 * Expands count bits of data, starting at bit number first, into one byte (0
 * or 1) each.  flip is 1 to invert the results, otherwise 0.
 */
extern void unpack_bools(const uint8_t *data, uint64_t first, uint8_t flip,
						 uint8_t *out, size_t count);

#endif							/* LAKE_UNPACK_H */

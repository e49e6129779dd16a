/*
 * Unaligned loads and integer helpers for decoding binary formats.
 *
 * The loads assume a little-endian machine and do not check bounds.
 */
#ifndef LAKE_BITS_H
#define LAKE_BITS_H

#include <stdint.h>
#include <string.h>

/* Loads a little-endian 32-bit integer. */
static inline uint32_t
bits_load_u32le(const uint8_t *data)
{
	uint32_t	value;

	memcpy(&value, data, sizeof value);
	return value;
}

/* Loads a little-endian 64-bit integer. */
static inline uint64_t
bits_load_u64le(const uint8_t *data)
{
	uint64_t	value;

	memcpy(&value, data, sizeof value);
	return value;
}

/* Loads a big-endian 32-bit integer. */
static inline uint32_t
bits_load_u32be(const uint8_t *data)
{
	return __builtin_bswap32(bits_load_u32le(data));
}

/* Decodes a zigzag-encoded integer: 0, 1, 2, 3 become 0, -1, 1, -2. */
static inline int64_t
bits_zigzag(uint64_t value)
{
	return (int64_t) (value >> 1) ^ -(int64_t) (value & 1);
}

/* Returns the number of bits needed to represent the values 0 to max. */
static inline int
bits_width(uint32_t max)
{
	return max == 0 ? 0 : 32 - __builtin_clz(max);
}

/* Divides, rounding toward minus infinity.  divisor must be positive. */
static inline int64_t
bits_floor_div(int64_t value, int64_t divisor)
{
	int64_t		quotient = value / divisor;

	return quotient - (value % divisor < 0);
}

/* Stores a big-endian integer at any alignment. */
static inline void
bits_store_u32be(uint8_t *out, uint32_t value)
{
	value = __builtin_bswap32(value);
	memcpy(out, &value, sizeof value);
}

#endif							/* LAKE_BITS_H */

/*
 * An implementation of Murmur3, and wrappers for libxxhash and for
 * libdeflate's CRC-32.
 */
#include <libdeflate.h>

/* Most keys are so short that a call into the shared library is noticeable. */
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "base/bits.h"
#include "base/hash.h"

static uint32_t
rotate32(uint32_t value, int by)
{
	return (value << by) | (value >> (32 - by));
}

static uint32_t
murmur3_scramble(uint32_t block)
{
	return rotate32(block * 0xcc9e2d51u, 15) * 0x1b873593u;
}

int32_t
hash_murmur3(const void *data, size_t len, uint32_t seed)
{
	const uint8_t *pos = data;
	uint32_t	hash = seed;
	uint32_t	tail = 0;

	for (size_t blocks = len / 4; blocks > 0; blocks--, pos += 4)
	{
		hash ^= murmur3_scramble(bits_load_u32le(pos));
		hash = rotate32(hash, 13) * 5 + 0xe6546b64u;
	}
	for (size_t i = len % 4; i > 0; i--)
		tail = tail << 8 | pos[i - 1];
	hash ^= murmur3_scramble(tail);

	/* Murmur3 uses only the low 32 bits of the length. */
	hash ^= (uint32_t) len;
	hash = (hash ^ hash >> 16) * 0x85ebca6bu;
	hash = (hash ^ hash >> 13) * 0xc2b2ae35u;
	return (int32_t) (hash ^ hash >> 16);
}

__attribute__((flatten))
uint64_t
hash_xxh64(const void *data, size_t len, uint64_t seed)
{
	return XXH64(data, len, seed);
}

__attribute__((flatten))
uint64_t
hash_xxh3(const void *data, size_t len)
{
	return XXH3_64bits(data, len);
}

uint32_t
hash_crc32(uint32_t crc, const void *data, size_t len)
{
	/* Empty input may be NULL, for which libdeflate returns 0, not crc. */
	return len == 0 ? crc : libdeflate_crc32(crc, data, len);
}

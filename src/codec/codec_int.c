/*
 * Output buffer management and error reporting for the library wrappers.
 */
#include "base/long_copy.h"
#include "codec/codec_int.h"
#include "runtime/interrupts.h"

void
codec_throw_limit(size_t limit)
{
	lake_throw(LAKE_ERROR_LIMIT,
			   "compressed data expands to more than %zu bytes", limit);
}

void
codec_throw_no_state(const char *library)
{
	lake_throw(LAKE_ERROR_NO_MEMORY,
			   "out of memory in %s", library);
}

size_t
codec_reserve_output(LakeBuffer *dst, size_t start, size_t limit)
{
	size_t		produced = dst->len - start;
	size_t		left = limit - produced;
	size_t		available = dst->capacity - dst->len;
	size_t		most = left < CODEC_CHUNK_MAX ? left : CODEC_CHUNK_MAX;

	if (left == 0)
		codec_throw_limit(limit);
	if (available == 0)
	{
		available = produced < 65536 ? 65536 : produced;
		buffer_reserve(dst, available < most ? available : most);
		available = dst->capacity - dst->len;
	}
	return available < most ? available : most;
}

bool
codec_block_integer(BlockDecoder *block, size_t size, size_t *value)
{
	lake_poll_interrupts();
	if (size > (size_t) (block->src_end - block->src))
		return false;
	*value = 0;
	for (size_t i = 0; i < size; i++)
		*value |= (size_t) *block->src++ << (8 * i);
	return true;
}

bool
codec_block_literal(BlockDecoder *block, size_t len)
{
	if (len > (size_t) (block->src_end - block->src) || len > block->dst_size - block->produced)
		return false;
	lake_check_long_value(len);
	long_copy(block->dst + block->produced, block->src, len);
	block->src += len;
	block->produced += len;
	return true;
}

bool
codec_block_match(BlockDecoder *block, size_t distance, size_t len)
{
	if (distance == 0 || distance > block->produced || len > block->dst_size - block->produced)
		return false;
	lake_check_long_value(len);

	/* Each copy doubles the repeated bytes that the next one can take. */
	for (const uint8_t *from = block->dst + block->produced - distance; len > 0; distance *= 2)
	{
		size_t		step = len < distance ? len : distance;

		long_copy(block->dst + block->produced, from, step);
		block->produced += step;
		len -= step;
	}
	return true;
}

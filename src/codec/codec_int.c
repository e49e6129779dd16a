/*
 * Output buffer management and error reporting for the library wrappers.
 */
#include "codec/codec_int.h"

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

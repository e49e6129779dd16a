/*
 * Output buffer management and error reporting for the library wrappers.
 */
#include <string.h>
#include <strings.h>

#include "base/bytes.h"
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
			   "out of memory while initializing %s", library);
}

size_t
codec_make_room(LakeBuffer *dst, size_t start, size_t limit)
{
	size_t		produced = dst->len - start;
	size_t		left = limit - produced;
	size_t		room = dst->capacity - dst->len;
	size_t		most = left < CODEC_PIECE_MAX ? left : CODEC_PIECE_MAX;

	if (left == 0)
		codec_throw_limit(limit);
	if (room == 0)
	{
		room = produced < 65536 ? 65536 : produced;
		buffer_reserve(dst, room < most ? room : most);
		room = dst->capacity - dst->len;
	}
	return room < most ? room : most;
}

/*
 * Growable byte buffers, and varint decoding for bounds-checked cursors.
 *
 * Buffers grow by doubling, so appending takes amortized constant time per
 * byte.
 */
#include <stdarg.h>
#include <stdckdint.h>
#include <stdio.h>
#include <string.h>

#include "base/bits.h"
#include "base/bytes.h"
#include "base/long_copy.h"

void
buffer_init(LakeBuffer *buffer, LakeArena *arena)
{
	buffer->arena = arena;
	buffer->data = NULL;
	buffer->len = 0;
	buffer->capacity = 0;
}

void
buffer_reserve(LakeBuffer *buffer, size_t size)
{
	size_t		needed;
	size_t		capacity = buffer->capacity < 64 ? 64 : buffer->capacity;

	if (ckd_add(&needed, buffer->len, size))
		lake_throw(LAKE_ERROR_NO_MEMORY,
				   "out of memory while adding %zu bytes to a buffer", size);
	if (needed <= buffer->capacity)
		return;
	while (capacity < needed)
		capacity = capacity > SIZE_MAX / 2 ? needed : capacity * 2;
	buffer->data = lake_realloc(buffer->arena, buffer->data, buffer->capacity,
								capacity);
	buffer->capacity = capacity;
}

void
buffer_trim(LakeBuffer *buffer)
{
	if (buffer->len == 0 || buffer->len == buffer->capacity)
		return;
	buffer->data = lake_realloc(buffer->arena, buffer->data, buffer->capacity,
								buffer->len);
	buffer->capacity = buffer->len;
}

void
buffer_append(LakeBuffer *buffer, const void *data, size_t size)
{
	if (size == 0)
		return;
	if (size > buffer->capacity - buffer->len)
	{
		buffer_reserve(buffer, size);
		long_copy(buffer->data + buffer->len, data, size);
	}
	else
		memcpy(buffer->data + buffer->len, data, size);
	buffer->len += size;
}

void
buffer_append_byte(LakeBuffer *buffer, uint8_t byte)
{
	buffer_append(buffer, &byte, 1);
}

void
buffer_append_text(LakeBuffer *buffer, const char *text)
{
	buffer_append(buffer, text, strlen(text));
}

void
buffer_printf(LakeBuffer *buffer, const char *fmt,...)
{
	va_list		args;
	int			len;

	va_start(args, fmt);
	len = vsnprintf(NULL, 0, fmt, args);
	va_end(args);
	if (len < 0)
		lake_throw(LAKE_ERROR_INTERNAL, "could not format string \"%s\"", fmt);
	buffer_reserve(buffer, (size_t) len + 1);
	va_start(args, fmt);
	vsnprintf((char *) buffer->data + buffer->len, (size_t) len + 1, fmt,
			  args);
	va_end(args);
	buffer->len += (size_t) len;
}

void
cursor_throw_truncated(const ByteCursor *cursor)
{
	lake_throw(LAKE_ERROR_CORRUPT, "%s is truncated", cursor->what);
}

uint64_t
cursor_varint(ByteCursor *cursor)
{
	uint64_t	result = 0;

	for (int shift = 0; shift < 70; shift += 7)
	{
		uint8_t		byte = cursor_u8(cursor);

		if (shift == 63 && byte > 1)
			break;
		result |= (uint64_t) (byte & 0x7f) << shift;
		if ((byte & 0x80) == 0)
			return result;
	}
	lake_throw(LAKE_ERROR_CORRUPT, "%s has a variable-length integer of more than 64 bits",
			   cursor->what);
}

int64_t
cursor_zigzag(ByteCursor *cursor)
{
	return bits_zigzag(cursor_varint(cursor));
}

void
buffer_append_varint(LakeBuffer *out, uint64_t value)
{
	uint8_t    *pos;

	buffer_reserve(out, 10);	/* 64 bits, at 7 per byte */
	pos = out->data + out->len;
	for (; value >= 0x80; value >>= 7)
		*pos++ = (uint8_t) (value | 0x80);
	*pos++ = (uint8_t) value;
	out->len = (size_t) (pos - out->data);
}

char *
buffer_cstring(LakeBuffer *buffer)
{
	buffer_reserve(buffer, 1);
	buffer->data[buffer->len] = '\0';
	return (char *) buffer->data;
}

void
buffer_append_big_endian(LakeBuffer *out, uint64_t value, size_t width)
{
	value = __builtin_bswap64(value);
	buffer_append(out, (const uint8_t *) &value + sizeof value - width, width);
}

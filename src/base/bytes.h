/*
 * Growable output buffers and bounds-checked input cursors.
 *
 * Any call that grows or trims a buffer can move its data.  The contents are
 * not NUL-terminated.  Every cursor read advances the cursor, and throws
 * CORRUPT if too few bytes remain.
 */
#ifndef LAKE_BYTES_H
#define LAKE_BYTES_H

#include <string.h>

#include "runtime/runtime.h"

typedef struct LakeBuffer
{
	LakeArena  *arena;			/* owns data */
	uint8_t    *data;
	size_t		len;
	size_t		capacity;
} LakeBuffer;

/* Initializes an empty buffer that will allocate its data in arena. */
extern void buffer_init(LakeBuffer *buffer, LakeArena *arena);

/*
 * Ensures capacity for size more bytes, without changing len.  Throws NO_MEMORY
 * on failure.
 */
extern void buffer_reserve(LakeBuffer *buffer, size_t size);

/* Shrinks the allocation to len bytes.  Does nothing to an empty buffer. */
extern void buffer_trim(LakeBuffer *buffer);

/* Appends size bytes.  data must not point into the buffer. */
extern void buffer_append(LakeBuffer *buffer, const void *data, size_t size);

/* Appends one byte. */
extern void buffer_append_byte(LakeBuffer *buffer, uint8_t byte);

/* Appends a string without its terminating NUL. */
extern void buffer_append_text(LakeBuffer *buffer, const char *text);

/* Returns the contents as a C string.  Its NUL is not counted in len. */
extern char *buffer_cstring(LakeBuffer *buffer);

/* Appends printf-formatted text. */
extern void buffer_printf(LakeBuffer *buffer, const char *fmt,...)
			__attribute__((format(printf, 2, 3)));

/* A read position in a byte string that the caller owns. */
typedef struct ByteCursor
{
	const uint8_t *pos;
	const uint8_t *end;
	const char *what;
} ByteCursor;

/* Throws CORRUPT to report that the cursor's input is truncated. */
[[noreturn]] extern void cursor_throw_truncated(const ByteCursor *cursor);

/*
 * Starts reading len bytes at data.  "what" names the input in error messages,
 * for example "Parquet footer".  Neither is copied.
 */
static inline void
cursor_init(ByteCursor *cursor, const void *data, size_t len, const char *what)
{
	cursor->pos = data;
	cursor->end = cursor->pos + len;
	cursor->what = what;
}

/* Returns the number of unread bytes. */
static inline size_t
cursor_left(const ByteCursor *cursor)
{
	return (size_t) (cursor->end - cursor->pos);
}

/* Consumes len bytes and returns their address within the input. */
static inline const uint8_t *
cursor_take(ByteCursor *cursor, uint64_t len)
{
	const uint8_t *start = cursor->pos;

	if (len > cursor_left(cursor))
		cursor_throw_truncated(cursor);
	cursor->pos += len;
	return start;
}

/* Reads one byte. */
static inline uint8_t
cursor_u8(ByteCursor *cursor)
{
	return *cursor_take(cursor, 1);
}

/* Reads a little-endian 32-bit integer. */
static inline uint32_t
cursor_u32le(ByteCursor *cursor)
{
	uint32_t	value;

	memcpy(&value, cursor_take(cursor, sizeof value), sizeof value);
	return value;
}

/* Reads a little-endian 64-bit integer. */
static inline uint64_t
cursor_u64le(ByteCursor *cursor)
{
	uint64_t	value;

	memcpy(&value, cursor_take(cursor, sizeof value), sizeof value);
	return value;
}

/* Reads an unsigned LEB128 varint.  Throws CORRUPT if it exceeds 64 bits. */
extern uint64_t cursor_varint(ByteCursor *cursor);

/*
 * Reads a zigzag-encoded signed varint, as used by Avro and the Thrift compact
 * protocol.  Throws CORRUPT if it exceeds 64 bits.
 */
extern int64_t cursor_zigzag(ByteCursor *cursor);

/* Appends an unsigned LEB128 varint. */
extern void buffer_append_varint(LakeBuffer *out, uint64_t value);

/* Appends the lowest width (1 to 8) bytes of value, in big-endian order. */
extern void buffer_append_big_endian(LakeBuffer *out, uint64_t value, size_t width);

/* Copies bytes into arena.  The copy's data is never NULL, and a NUL follows it. */
static inline LakeBytes
bytes_copy(LakeArena *arena, LakeBytes bytes)
{
	bytes.data = (const uint8_t *) lake_strndup(arena, (const char *) bytes.data, bytes.len);
	return bytes;
}

#endif							/* LAKE_BYTES_H */

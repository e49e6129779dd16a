/*
 * Decoding and encoding JSON strings without building a tree.
 *
 * Table metadata can have millions of entries, so they are read with the scanner
 * of json_scan.h and written directly to a buffer.
 */
#ifndef LAKE_JSON_TOKEN_H
#define LAKE_JSON_TOKEN_H

#include "base/bytes.h"

/* Is a scanned key or value exactly this text? */
static inline bool
token_is(LakeBytes token, const char *text)
{
	return token.len == strlen(text) && memcmp(token.data, text, token.len) == 0;
}

static inline bool
token_is_string(LakeBytes token)
{
	return token.len >= 2 && token.data[0] == '"';
}

/*
 * Decodes the escapes in the text between a string's quotes.  The result is the
 * argument if there are none, and otherwise in arena.  Throws CORRUPT.
 */
extern LakeBytes token_unescape(LakeArena *arena, LakeBytes text);

/* token_unescape() for a scanned value.  Throws CORRUPT, naming what, for other types. */
extern LakeBytes token_string(LakeArena *arena, LakeBytes token, const char *what);

/* Like token_string(), but returns a copy in arena and also rejects NUL characters. */
extern char *token_cstring(LakeArena *arena, LakeBytes token, const char *what);

/* token_cstring() for a key that the scanner has returned, without its quotes. */
static inline char *
token_key(LakeArena *arena, LakeBytes key, const char *what)
{
	return token_cstring(arena, (LakeBytes) {key.data - 1, key.len + 2}, what);
}

/* Returns a scanned integer.  Throws CORRUPT, naming what, for other types. */
extern int64_t token_int64(LakeBytes token, const char *what);

/* Appends text as a JSON string, with quotes. */
extern void buffer_append_quoted(LakeBuffer *out, LakeBytes text);

#endif							/* LAKE_JSON_TOKEN_H */

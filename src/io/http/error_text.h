/*
 * Explanations from the error responses of web services.  Results are
 * allocated in arena.
 */
#ifndef LAKE_ERROR_TEXT_H
#define LAKE_ERROR_TEXT_H

#include "runtime/runtime.h"

/*
 * Returns the explanation in {"error": {"message": ...}} or in an OAuth2 error
 * (RFC 6749, section 5.2), or NULL if body is neither.
 */
extern const char *error_text_from_json(LakeArena *arena, LakeBytes body);

/*
 * Returns the start of text's first line, for use in a message.  Services can
 * echo parts of the request, so words are omitted if they contain secret, or
 * could be other secrets or object keys, which contain partition values.  Both
 * arguments may be NULL.  Returns NULL unless text is valid UTF-8.
 */
extern const char *error_text_sanitize(LakeArena *arena, const char *text,
									   const char *secret);

/* Overwrites each occurrence of secret, which may be NULL, with asterisks. */
extern void error_text_mask(char *text, const char *secret);

#endif							/* LAKE_ERROR_TEXT_H */

/*
 * Finding the records of a JSON file, in constant memory.
 *
 * A file is a sequence of JSON values (RFC 8259), with any white space between them.  Each is a
 * record, except that an outer array stands for its elements.
 */
#ifndef LAKE_JSON_STREAM_H
#define LAKE_JSON_STREAM_H

#include "runtime/runtime.h"

typedef enum JsonPlace
{
	JSON_AT_TOP,
	JSON_AFTER_BRACKET,			/* this and the next two are in an outer array */
	JSON_AFTER_COMMA,
	JSON_AFTER_ELEMENT
} JsonPlace;

/* Zero it to begin.  Another process can continue with a copy, unless error is set. */
typedef struct JsonStream
{
	uint64_t	newlines;		/* consumed so far */
	uint64_t	line;			/* where the last record or the error begins */
	uint64_t	depth;			/* brackets that the record has left open */
	const char *error;			/* a static sentence, or NULL */

	/* Private */
	JsonPlace	place;
	uint8_t		first;			/* byte of the unfinished record, or 0 */
	bool		in_string;
	bool		is_escaped;
	bool		has_bare_elements;	/* was an element not an object? */
} JsonStream;

/*
 * Consumes *input up to the end of the next record and returns true, or returns false after all of
 * it or at an error.  *piece is set to the consumed bytes that belong to the record.
 *
 * Only the text between records is validated, so the caller must parse each of them.  No byte of a
 * multibyte character may look like an ASCII one.
 */
extern bool json_stream_next(JsonStream *stream, LakeBytes *input, LakeBytes *piece);

/* Reports the end of the file, which can set error.  Returns true if that ends a record. */
extern bool json_stream_finish(JsonStream *stream);

#endif							/* LAKE_JSON_STREAM_H */

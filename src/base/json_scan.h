/*
 * A JSON scanner that finds the boundaries of values without parsing them.
 */
#ifndef LAKE_JSON_SCAN_H
#define LAKE_JSON_SCAN_H

#include "runtime/runtime.h"

/*
 * Nesting beyond JSON_MAX_DEPTH makes both the scanner and the parser throw
 * CORRUPT.  Each nested struct in a schema takes three levels; see
 * LAKE_MAX_TYPE_DEPTH.
 */
#define JSON_MAX_DEPTH	640

/*
 * The scanner allocates nothing.  The keys and values that it returns point
 * into the input text and exclude surrounding white space.
 */

/*
 * Sets *value to the member named key (ASCII) of the object in text, or returns
 * false if there is none.  The last duplicate key wins, as in json-c.  Throws
 * CORRUPT if text is malformed or is not an object.
 */
extern bool json_scan_member(LakeBytes text, const char *key,
							 LakeBytes *value);

/* Iterator over the elements of an array or the members of an object. */
typedef struct JsonScan
{
	const uint8_t *pos;
	const uint8_t *end;
	bool		first;
} JsonScan;

/* Starts iterating over an array.  Throws CORRUPT if text is not an array. */
extern void json_scan_begin(JsonScan *scan, LakeBytes text);

/*
 * Sets *element to the text of the next element, or returns false at the end of
 * the array.  Throws CORRUPT on malformed input.
 */
extern bool json_scan_next(JsonScan *scan, LakeBytes *element);

/* Starts iterating over an object.  Throws CORRUPT if text is not an object. */
extern void json_scan_begin_object(JsonScan *scan, LakeBytes text);

/*
 * Fetches the next member, or returns false at the end of the object.  *key is
 * the text between the quotes, with escapes not decoded.  Throws CORRUPT on
 * malformed input.
 */
extern bool json_scan_next_member(JsonScan *scan, LakeBytes *key,
								  LakeBytes *value);

/* Returns true if a scanned value is the literal null. */
extern bool json_scan_is_null(LakeBytes value);

/*
 * Converts a scanned value to an integer.  Returns false unless it is an
 * integer literal within the range of int64_t.
 */
extern bool json_scan_int64(LakeBytes value, int64_t *result);

/* Is this byte white space in JSON? */
static inline bool
json_is_space(uint8_t c)
{
	return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

#endif							/* LAKE_JSON_SCAN_H */

/*
 * Shortcuts for the input functions on which COPY spends most of its time.
 */
#ifndef LAKE_FAST_INPUT_H
#define LAKE_FAST_INPUT_H

#include "fmgr.h"

/* Which numbers with a point mean in a file what they mean to the server */
typedef enum PlainPoints
{
	POINTS_NONE,
	POINTS_UNLESS_THOUSANDS,	/* those without three decimal places */
	POINTS_ALL
} PlainPoints;

/*
 * Sets *value as the type's input function would, and returns true, if text has the plainest
 * spelling of a valid value.  Otherwise returns false.
 */
typedef bool (*FastParser) (const char *text, int32 typmod, PlainPoints points, Datum *value);

/* Returns the parser that can replace an input function, or NULL. */
extern FastParser fast_input_parser(Oid function);

/* Makes a type's input function faster, if we know how.  Its results and errors stay the same. */
extern void fast_input_install(FmgrInfo *function);

/*
 * Is this a valid date, timestamp or timestamptz in ISO 8601, with just the
 * parts that the type has?
 */
extern bool fast_input_is_iso(const char *text, Oid type);

#endif							/* LAKE_FAST_INPUT_H */

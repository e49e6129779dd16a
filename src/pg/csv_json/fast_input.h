/*
 * Shortcuts for the input functions on which COPY spends most of its time.
 */
#ifndef LAKE_FAST_INPUT_H
#define LAKE_FAST_INPUT_H

#include "fmgr.h"

/* Makes a type's input function faster, if we know how.  Its results and errors stay the same. */
extern void fast_input_install(FmgrInfo *function);

/*
 * Is this a valid date, timestamp or timestamptz in ISO 8601, with just the
 * parts that the type has?
 */
extern bool fast_input_is_iso(const char *text, Oid type);

#endif							/* LAKE_FAST_INPUT_H */

/*
 * A shortcut for the lines of CSV that have no quotes, other than around whole fields.
 */
#ifndef LAKE_FAST_LINE_H
#define LAKE_FAST_LINE_H

#include "commands/copy.h"

/*
 * Does what NextCopyFromRawFields() would, and returns true, if the next line is a plain one with
 * width fields.  They are then in raw_fields.  Otherwise consumes nothing and returns false.  The
 * COPY must not have the option DEFAULT.
 */
extern bool fast_line_read(CopyFromState copy, int width);

#endif							/* LAKE_FAST_LINE_H */

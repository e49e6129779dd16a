/*
 * Conversion of scalar column vectors to Datums.
 */
#ifndef LAKE_TO_DATUM_SCALAR_H
#define LAKE_TO_DATUM_SCALAR_H

#include "pg/datum/converter.h"

/* Throws ENCODING unless text is valid UTF-8 and contains no NUL. */
extern void text_check(LakeBytes text);

/*
 * Sets up the conversion of converter->type to the PostgreSQL base type.  The
 * pair must satisfy typemap_is_readable().  context owns the dictionary
 * cache.
 */
extern void converter_init_scalar(ColumnConverter *converter,
								  MemoryContext context, Oid base);

#endif							/* LAKE_TO_DATUM_SCALAR_H */

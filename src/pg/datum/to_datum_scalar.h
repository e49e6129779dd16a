/*
 * Conversion of scalar column vectors to Datums.
 */
#ifndef LAKE_TO_DATUM_SCALAR_H
#define LAKE_TO_DATUM_SCALAR_H

#include "pg/datum/converter.h"

/* Throws ENCODING unless text is valid UTF-8 and contains no NUL. */
extern void text_check(LakeBytes text);

/* A MakeDatum function that validates a string and converts it to the database encoding. */
extern Datum text_make(const ColumnConverter *converter, const void *value);

/*
 * Sets up the conversion of converter->type to the PostgreSQL base type.  The
 * pair must satisfy typemap_is_readable().  context owns the dictionary
 * cache.
 */
extern void converter_init_scalar(ColumnConverter *converter,
								  MemoryContext context, Oid base);

/* A ConvertRows function that calls converter->make for one row at a time. */
extern void converter_make_rows(ColumnConverter *converter, const LakeVector *vector,
								const uint32 *selection, uint32 count, MemoryContext context,
								Datum *values, const bool *nulls);

#endif							/* LAKE_TO_DATUM_SCALAR_H */

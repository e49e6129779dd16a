/*
 * Scalars of column vectors to Datums.
 */
#ifndef LAKE_TO_DATUM_SCALAR_H
#define LAKE_TO_DATUM_SCALAR_H

#include "pg/datum/converter.h"

/* throws 22021 unless text is valid UTF-8 without NUL */
extern void text_check(LakeBytes text);

/* for a scalar type shown as the base type, which is readable */
extern void converter_init_scalar(ColumnConverter *converter,
								  MemoryContext context, Oid base);

#endif							/* LAKE_TO_DATUM_SCALAR_H */

/*
 * Scalars of column vectors to Datums.
 */
#ifndef LAKE_TO_DATUM_SCALAR_H
#define LAKE_TO_DATUM_SCALAR_H

#include "pg/datum/converter.h"
#include "types/vector.h"

/* throws 22021 unless text is valid UTF-8 without NUL */
extern void text_check(LakeBytes text);

/* for a scalar type shown as the base type, which is readable */
extern void converter_init_scalar(ColumnConverter *converter,
								  MemoryContext context, Oid base);

/* the rows of a dictionary vector, where there is a maker of Datums */
extern void converter_dictionary_rows(ColumnConverter *converter,
									  const LakeVector *vector,
									  const uint32 *selection, uint32 count,
									  Datum *values, const bool *nulls);

#endif							/* LAKE_TO_DATUM_SCALAR_H */

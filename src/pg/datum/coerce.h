/*
 * Enforcement of type modifiers on values being read.
 */
#ifndef LAKE_COERCE_H
#define LAKE_COERCE_H

#include "types/type.h"

/* State for applying a column's type modifier */
typedef struct Coercion Coercion;

/*
 * Creates, in context, the coercion for reading a lake type as the given base
 * type and modifier.  Returns NULL if no coercion is needed.
 */
extern Coercion *coercion_create(MemoryContext context, const LakeType *type,
								 Oid base, int32 typmod);

/*
 * Coerces count values in place, allocating new Datums in context.  Raises an
 * error if a value would have to be rounded or truncated.
 */
extern void coercion_apply(const Coercion *coercion, Datum *values,
						   const bool *nulls, uint32 count,
						   MemoryContext context);

/*
 * Is this the coercion of a time or timestamp, and would it accept all of these values?  A NULL
 * must be given as 0.  The result can be false for an infinity.
 */
extern bool coercion_passes_times(const Coercion *coercion, const Datum *values, uint32 count);

#endif							/* LAKE_COERCE_H */

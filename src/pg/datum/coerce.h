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

#endif							/* LAKE_COERCE_H */

/*
 * Modifiers and domains of columns: checked narrowings (decisions 3.5).
 */
#ifndef LAKE_COERCE_H
#define LAKE_COERCE_H

#include "types/type.h"

/* what a column's declared modifier asks of values that are there already */
typedef struct Coercion Coercion;

/* NULL when every value of the lake type satisfies the modifier */
extern Coercion *coercion_create(MemoryContext context, const LakeType *type,
								 Oid base, int32 typmod);

/* replaces values by coerced ones, in context; throws 22001, 22003, 22008 */
extern void coercion_apply(const Coercion *coercion, Datum *values,
						   const bool *nulls, uint32 count,
						   MemoryContext context);

typedef struct DomainCheck DomainCheck;

extern DomainCheck *domain_check_create(MemoryContext context, Oid domain);

/* throws 23502 and 23514 as the domain says */
extern void domain_check_apply(DomainCheck *check, const Datum *values,
							   const bool *nulls, uint32 count);

#endif							/* LAKE_COERCE_H */

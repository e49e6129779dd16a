/*
 * Nested values as jsonb.
 */
#ifndef LAKE_TO_JSONB_H
#define LAKE_TO_JSONB_H

#include "pg/datum/converter.h"
#include "types/type.h"
#include "types/vector.h"

/* throws 0A000 when some part of the type cannot be shown */
extern JsonConverter *json_converter_create(MemoryContext context,
											const LakeType *type);

/* the jsonb of a row that is not NULL, in context */
extern Datum json_converter_make(JsonConverter *converter,
								 const LakeVector *vector, uint32 row,
								 MemoryContext context);

#endif							/* LAKE_TO_JSONB_H */

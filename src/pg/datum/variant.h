/*
 * The variant binary encoding as jsonb.
 */
#ifndef LAKE_VARIANT_H
#define LAKE_VARIANT_H

#include "utils/jsonb.h"

#include "runtime/runtime.h"

/*
 * Adds a value of the Parquet variant encoding to a jsonb under construction,
 * in the current memory context; token (WJB_VALUE, WJB_ELEM) says as what.
 * Where nothing is under construction (*state NULL) the whole value is
 * returned.  Borrows from the bytes.  Throws CORRUPT for bytes that break the
 * encoding.
 */
extern JsonbValue *variant_push(JsonbParseState **state,
								JsonbIteratorToken token, LakeBytes metadata,
								LakeBytes value);

#endif							/* LAKE_VARIANT_H */

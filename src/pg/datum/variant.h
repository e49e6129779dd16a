/*
 * Decoding of variant values to jsonb.
 */
#ifndef LAKE_VARIANT_H
#define LAKE_VARIANT_H

#include "utils/jsonb.h"

#include "runtime/runtime.h"

/*
 * Decodes a variant (Parquet's VariantEncoding.md) and adds it to the jsonb
 * under construction as token, which is WJB_VALUE or WJB_ELEM.  If *state is
 * NULL, the complete value is returned instead.
 *
 * The result is allocated in the current memory context and can point into
 * the input.  Throws CORRUPT for malformed input, UNSUPPORTED for an unknown
 * version or type, and LIMIT for excessive nesting.
 */
extern JsonbValue *variant_push(JsonbParseState **state,
								JsonbIteratorToken token, LakeBytes metadata,
								LakeBytes value);

#endif							/* LAKE_VARIANT_H */

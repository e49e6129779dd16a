/*
 * Encoding of jsonb values as variants.
 */
#ifndef LAKE_VARIANT_FROM_JSONB_H
#define LAKE_VARIANT_FROM_JSONB_H

#include "utils/jsonb.h"

#include "types/row_buffer.h"

/*
 * Appends a scalar or a jbvBinary container to a vector of variants, using the
 * current memory context as workspace.  Raises an error that names the column
 * if the value would not be read back unchanged.
 */
extern void variant_from_jsonb(const char *column, const JsonbValue *json, VectorBuilder *out);

#endif							/* LAKE_VARIANT_FROM_JSONB_H */

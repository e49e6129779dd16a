/*
 * Conversion between a row of vectors and a contiguous byte string.
 */
#ifndef LAKE_PACKED_ROW_H
#define LAKE_PACKED_ROW_H

#include "base/bytes.h"
#include "types/row_buffer.h"
#include "types/vector.h"

/* The single byte of a null value */
#define PACKED_NULL UINT8_MAX

/* Appends one row of count columns to out. */
extern void row_pack(LakeBuffer *out, const LakeVector *const *columns, int count,
					 uint32_t row);

/*
 * Appends a copy of a packed row to a buffer with the same columns.  The bytes
 * are not validated, so they must come from row_pack() in this server.
 */
extern void row_unpack(RowBuffer *rows, const uint8_t *packed);

/* Returns the end of a value.  A packed row is the concatenation of its values. */
extern const uint8_t *packed_value_end(const uint8_t *value);

#endif							/* LAKE_PACKED_ROW_H */

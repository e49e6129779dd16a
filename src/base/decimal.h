/*
 * Conversion of decimals to and from bytes and text.
 *
 * A decimal is an unscaled 128-bit integer whose scale is stored separately:
 * 1.50 at scale 2 is 150.  These functions neither allocate nor throw.
 */
#ifndef LAKE_DECIMAL_H
#define LAKE_DECIMAL_H

#include "runtime/runtime.h"

#define DECIMAL_MAX_PRECISION 38

/*
 * Decodes len bytes of big-endian two's complement.  Empty input means zero.
 * Returns false if the value does not fit in 128 bits.
 */
extern bool decimal_from_bytes(const uint8_t *data, size_t len,
							   LakeInt128 *result);

/*
 * Encodes value as big-endian two's complement of minimal length, as required
 * for bucket hashes and column bounds (Iceberg specification, Appendixes B and
 * D).  Returns the length, from 1 to 16 bytes.
 */
extern size_t decimal_to_bytes(LakeInt128 value, uint8_t bytes[16]);

/* Returns 10^exponent.  exponent must be between 0 and 38. */
extern LakeInt128 decimal_power10(int exponent);

/* Returns true if value has at most precision (0 to 38) digits. */
extern bool decimal_fits(LakeInt128 value, int precision);

/*
 * Formats value with exactly scale (0 to 38) fractional digits.  out must hold
 * 48 bytes.  Returns the length, excluding the terminating NUL.
 */
extern size_t decimal_format(LakeInt128 value, int scale, char *out);

/*
 * Parses len bytes of digits, with an optional sign, decimal point and
 * exponent, into an unscaled value of the given scale.  Returns false if the
 * text is malformed or the result would need rounding or more than 38 digits.
 */
extern bool decimal_parse(const char *text, size_t len, int scale,
						  LakeInt128 *result);

#endif							/* LAKE_DECIMAL_H */

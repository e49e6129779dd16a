/*
 * Fast conversion between scaled integers and numeric Datums.
 */
#ifndef LAKE_NUMERIC_BUILD_H
#define LAKE_NUMERIC_BUILD_H

#include "utils/numeric.h"

#include "pg/datum/value_from_datum.h"

/* Buffer sizes for the functions below, rounded up to a multiple of 8 */
#define NUMERIC_BUILD64_SIZE	24
#define NUMERIC_BUILD128_SIZE	32

/*
 * Writes value / 10^scale, where 0 <= scale <= 38, to dst as a numeric with a
 * four-byte varlena header.  Returns its size in bytes.
 */
extern size_t numeric_build64(void *dst, int64 value, int scale);

/* Like numeric_build64(), for a 128-bit unscaled value. */
extern size_t numeric_build128(void *dst, LakeInt128 value, int scale);

/*
 * Sets *value to floor(numeric * 10^scale) and returns VALUE_EXACT or
 * VALUE_BETWEEN.  On overflow (beyond about 10^38) and for infinities, return
 * VALUE_BELOW or VALUE_ABOVE instead.  NaN counts as VALUE_ABOVE.
 */
extern ValueFit numeric_to_scaled(Numeric numeric, int scale,
								  LakeInt128 *value);

/*
 * Fast path of numeric_to_scaled() for exact results of at most 18 digits.
 * The numeric can have a short varlena header.  A false result does not prove
 * that the value does not fit; fall back to numeric_to_scaled().
 */
extern bool numeric_to_scaled64(const struct varlena *numeric, int scale,
								int64 *value);

/*
 * Sets *scale to a numeric's display scale, and *value to numeric * 10^scale.  Returns false if
 * it is not finite, or might have more than 36 digits.  It can have a short varlena header.
 */
extern bool numeric_unpack(const struct varlena *numeric, LakeInt128 *value, int *scale);

/*
 * Returns the number of fractional digits that a numeric is displayed with, or -1
 * for NaN and the infinities.  The numeric can have a short varlena header.
 */
extern int	numeric_display_scale(const struct varlena *numeric);

#endif							/* LAKE_NUMERIC_BUILD_H */

/*
 * Scaled integers to numeric Datums and back, without numeric.c's arithmetic.
 */
#ifndef LAKE_NUMERIC_BUILD_H
#define LAKE_NUMERIC_BUILD_H

#include "utils/numeric.h"

#include "pg/datum/value_from_datum.h"

/* room for any numeric that is built from 64 or 128 bits, 8-byte aligned */
#define NUMERIC_BUILD64_SIZE	24
#define NUMERIC_BUILD128_SIZE	32

/*
 * Writes value / 10^scale, 0 <= scale <= 38, as a numeric with a four-byte
 * header to dst; returns its size.
 */
extern size_t numeric_build64(void *dst, int64 value, int scale);
extern size_t numeric_build128(void *dst, LakeInt128 value, int scale);

/*
 * floor(numeric * 10^scale), and whether that is exact.  BELOW and ABOVE are
 * beyond 10^38; NaN and infinity are ABOVE.
 */
extern ValueFit numeric_to_scaled(Numeric numeric, int scale,
								  LakeInt128 *value);

/*
 * The same for a numeric with any header that is exact and has at most 18
 * digits then; false for every other one, and maybe for some of those.
 */
extern bool numeric_to_scaled64(const struct varlena *numeric, int scale,
								int64 *value);

#endif							/* LAKE_NUMERIC_BUILD_H */

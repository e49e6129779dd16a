/*
 * Copying byte strings that are usually short.
 */
#ifndef LAKE_SHORT_COPY_H
#define LAKE_SHORT_COPY_H

#include <stdint.h>
#include <string.h>

/* Copies from unit to 4 * unit bytes with four moves, which may overlap. */
static inline void
short_copy_units(uint8_t *to, const uint8_t *from, size_t len, size_t unit)
{
	size_t		second = len / (2 * unit) * unit;
	size_t		last = len - unit;

	memcpy(to, from, unit);
	memcpy(to + second, from + second, unit);
	memcpy(to + last - second, from + last - second, unit);
	memcpy(to + last, from + last, unit);
}

/*
 * Like memcpy, but with fewer branches on the length, which the CPU cannot predict
 * for the values of a column.  The pointers may be NULL if len is 0.
 */
static inline void
short_copy(uint8_t *to, const uint8_t *from, size_t len)
{
	if (len > 64)
		memcpy(to, from, len);
	else if (len > 16)
		short_copy_units(to, from, len, 16);
	else if (len >= 4)
		short_copy_units(to, from, len, 4);
	else if (len > 0)
	{
		to[0] = from[0];
		to[len / 2] = from[len / 2];
		to[len - 1] = from[len - 1];
	}
}

#endif							/* LAKE_SHORT_COPY_H */

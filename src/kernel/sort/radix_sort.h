/*
 * Sorting 64-bit integers without comparing them.
 */
#ifndef LAKE_RADIX_SORT_H
#define LAKE_RADIX_SORT_H

#include "runtime/runtime.h"

/* Checks for interrupts now and then, in a loop over a large array. */
static inline void
radix_poll(uint32_t index)
{
	if (__builtin_expect((uint16_t) index == UINT16_MAX, 0))
		lake_check_interrupts();
}

/* Returns the number of bits that an unsigned value needs. */
static inline int
radix_width(uint64_t value)
{
	return value == 0 ? 0 : 64 - __builtin_clzll(value);
}

/*
 * Sorts count items stably, in ascending order.  The lowest payload_bits bits of an
 * item, fewer than 64, are not compared.  scratch must have room for count items.
 */
extern void radix_sort(uint64_t *items, uint64_t *scratch, uint32_t count, int payload_bits);

#endif							/* LAKE_RADIX_SORT_H */

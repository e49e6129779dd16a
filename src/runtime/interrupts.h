/*
 * A check for interrupts that is cheap enough for inner loops.
 */
#ifndef LAKE_INTERRUPTS_H
#define LAKE_INTERRUPTS_H

#include "runtime/runtime.h"

/*
 * Calls lake_check_interrupts() on every 256th call in this source file.  Unlike
 * a test of the loop's own counter, this also works for many short loops.
 */
static inline void
lake_poll_interrupts(void)
{
	static uint8_t countdown;

	if (__builtin_expect(--countdown == 0, 0))
		lake_check_interrupts();
}

/* A batch of values of this many bytes is processed within milliseconds. */
#define LAKE_SHORT_VALUE 4096

/*
 * Calls lake_check_interrupts() before hashing, comparing or copying a value of len
 * bytes, if it is long.  A dictionary can repeat such a value in every row.
 */
static inline void
lake_check_long_value(size_t len)
{
	if (__builtin_expect(len > LAKE_SHORT_VALUE, 0))
		lake_check_interrupts();
}

#endif							/* LAKE_INTERRUPTS_H */

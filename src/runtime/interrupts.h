/*
 * A check for interrupts that is cheap enough for inner loops.
 */
#ifndef LAKE_INTERRUPTS_H
#define LAKE_INTERRUPTS_H

#include "runtime/runtime.h"

/*
 * Call lake_check_interrupts() on every 256th call in this source file.  Unlike
 * a test of the loop's own counter, this also works for many short loops.
 */
static inline void
lake_poll_interrupts(void)
{
	static uint8_t countdown;

	if (__builtin_expect(--countdown == 0, 0))
		lake_check_interrupts();
}

#endif							/* LAKE_INTERRUPTS_H */

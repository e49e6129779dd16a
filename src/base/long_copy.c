/*
 * An interruptible memcpy().  With page faults, a copy can take seconds per gigabyte.
 */
#include <string.h>

#include "base/long_copy.h"
#include "runtime/runtime.h"

#define STEP_BYTES ((size_t) 4 << 20)

void
long_copy(void *dst, const void *src, size_t size)
{
	size_t		done = 0;

	for (; size - done > STEP_BYTES; done += STEP_BYTES)
	{
		memcpy((char *) dst + done, (const char *) src + done, STEP_BYTES);
		lake_check_interrupts();
	}
	memcpy((char *) dst + done, (const char *) src + done, size - done);
}

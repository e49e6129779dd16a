/*
 * Copying of byte strings that can have hundreds of megabytes.
 */
#ifndef LAKE_LONG_COPY_H
#define LAKE_LONG_COPY_H

#include <stddef.h>

/* Like memcpy(), but checks for interrupts after every few megabytes. */
extern void long_copy(void *dst, const void *src, size_t size);

#endif							/* LAKE_LONG_COPY_H */

/*
 * Random bytes and UUIDs from the operating system's generator.
 */
#ifndef LAKE_RANDOM_H
#define LAKE_RANDOM_H

#include "runtime/runtime.h"

/* Fills dst with size random bytes.  Throws IO if the system call fails. */
extern void random_fill(void *dst, size_t size);

/*
 * Writes a random UUID (RFC 4122, version 4) to out as NUL-terminated text.
 * Throws IO if random bytes are unavailable.
 */
extern void random_uuid(char out[37]);

#endif							/* LAKE_RANDOM_H */

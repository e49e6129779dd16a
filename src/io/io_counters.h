/*
 * Statistics about access to storage and remote catalogs.
 */
#ifndef LAKE_IO_COUNTERS_H
#define LAKE_IO_COUNTERS_H

#include "runtime/runtime.h"

typedef struct IoCounters
{
	/* File contents; maintained by the store, not by its backends. */
	uint64_t	bytes_read;
	uint64_t	bytes_written;
	uint64_t	cache_hits;		/* files that did not have to be read */

	/* Maintained by the HTTP client, or by a backend that does not use it. */
	uint64_t	requests;		/* including retries */
	uint64_t	retries;
	uint64_t	bytes_received; /* in HTTP bodies, including failed attempts */
	uint64_t	bytes_sent;
	uint64_t	wait_us;		/* waiting for responses and between attempts */
} IoCounters;

#endif							/* LAKE_IO_COUNTERS_H */

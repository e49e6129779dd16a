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

/* Adds each counter of add to that of sum. */
static inline void
io_counters_add(IoCounters *sum, const IoCounters *add)
{
	sum->bytes_read += add->bytes_read;
	sum->bytes_written += add->bytes_written;
	sum->cache_hits += add->cache_hits;
	sum->requests += add->requests;
	sum->retries += add->retries;
	sum->bytes_received += add->bytes_received;
	sum->bytes_sent += add->bytes_sent;
	sum->wait_us += add->wait_us;
}

#endif							/* LAKE_IO_COUNTERS_H */

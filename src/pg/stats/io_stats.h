/*
 * Per-server I/O statistics, as shown by lake.stat_io.
 */
#ifndef LAKE_IO_STATS_H
#define LAKE_IO_STATS_H

#include "io/io_counters.h"

typedef struct IoStatsEntry
{
	Oid			database;
	Oid			server;
	IoCounters	counters;
} IoStatsEntry;

/* Requests shared memory and a lock.  Called from shmem_request_hook. */
extern void io_stats_request_memory(void);

/* Creates or attaches to the shared state.  Called from shmem_startup_hook. */
extern void io_stats_attach_memory(void);

/* Do the statistics cover all processes, rather than only this one? */
extern bool io_stats_are_shared(void);

/* Adds to the statistics of a server.  Never raises an error. */
extern void io_stats_add(Oid server_oid, const IoCounters *counters);

/*
 * Calls io_stats_add() when the current memory context, which must own
 * counters, is reset.
 */
extern void io_stats_track(Oid server_oid, const IoCounters *counters);

/* Returns a palloc'd copy of the entries of all databases. */
extern IoStatsEntry *io_stats_list(int *count);

/* Restarts the following count.  A client's statement does so when it first uses a store. */
extern void io_stats_begin_statement(void);

/* Returns how long this process has waited for remote services in the current statement. */
extern uint64 io_stats_statement_wait_us(void);

#endif							/* LAKE_IO_STATS_H */

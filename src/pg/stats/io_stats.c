/*
 * Per-server I/O statistics, as shown by lake.stat_io.
 *
 * They are cluster-wide if the library is in shared_preload_libraries, and
 * otherwise local to the session.  A store is counted when its memory is freed,
 * which includes failed statements, so counting must not allocate.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "storage/lwlock.h"
#include "storage/shmem.h"

#include "io/http/http.h"
#include "pg/stats/io_stats.h"

/* Beyond this number, the least recently used server is forgotten. */
#define MAX_SERVERS		256

#define TRANCHE_NAME	"lakefdw I/O counters"

typedef struct IoStats
{
	LWLock	   *lock;			/* NULL unless shared */
	int			count;
	IoStatsEntry entries[MAX_SERVERS];	/* most recently used first */
} IoStats;

typedef struct TrackedStore
{
	MemoryContextCallback callback;
	Oid			server;
	const IoCounters *counters;
} TrackedStore;

static IoStats local_stats;
static IoStats *stats = &local_stats;

/* The latest statement that has used a store, and http_total_wait_us at its start */
static TimestampTz statement_start;
static uint64 wait_before_us;

void
io_stats_request_memory(void)
{
	RequestAddinShmemSpace(sizeof *stats);
	RequestNamedLWLockTranche(TRANCHE_NAME, 1);
}

void
io_stats_attach_memory(void)
{
	bool		found;

	LWLockAcquire(AddinShmemInitLock, LW_EXCLUSIVE);
	stats = ShmemInitStruct(TRANCHE_NAME, sizeof *stats, &found);
	if (!found)
	{
		stats->lock = &GetNamedLWLockTranche(TRANCHE_NAME)->lock;
		stats->count = 0;
	}
	LWLockRelease(AddinShmemInitLock);
}

bool
io_stats_are_shared(void)
{
	return stats->lock != NULL;
}

/* Finds or creates a server's entry, and moves it to the front. */
static IoStatsEntry *
use_entry(Oid server_oid)
{
	IoStatsEntry *entries = stats->entries;
	IoStatsEntry entry = {MyDatabaseId, server_oid};
	int			i = 0;

	while (i < stats->count &&
		   (entries[i].server != server_oid || entries[i].database != MyDatabaseId))
		i++;
	if (i < stats->count)
		entry = entries[i];
	else if (i < MAX_SERVERS)
		stats->count++;
	else
		i--;
	memmove(entries + 1, entries, i * sizeof *entries);
	entries[0] = entry;
	return entries;
}

void
io_stats_add(Oid server_oid, const IoCounters *counters)
{
	static const IoCounters zero;

	if (memcmp(counters, &zero, sizeof zero) == 0)
		return;
	if (stats->lock != NULL)
		LWLockAcquire(stats->lock, LW_EXCLUSIVE);
	io_counters_add(&use_entry(server_oid)->counters, counters);
	if (stats->lock != NULL)
		LWLockRelease(stats->lock);
}

/* Memory context reset callback. */
static void
count_store(void *arg)
{
	const TrackedStore *tracked = arg;

	io_stats_add(tracked->server, tracked->counters);
}

void
io_stats_begin_statement(void)
{
	statement_start = GetCurrentStatementStartTimestamp();
	wait_before_us = http_total_wait_us;
}

uint64
io_stats_statement_wait_us(void)
{
	return statement_start == GetCurrentStatementStartTimestamp() ?
		http_total_wait_us - wait_before_us : 0;
}

void
io_stats_track(Oid server_oid, const IoCounters *counters)
{
	TrackedStore *tracked = palloc(sizeof *tracked);

	if (statement_start != GetCurrentStatementStartTimestamp())
		io_stats_begin_statement();
	*tracked = (TrackedStore) {{count_store, tracked}, server_oid, counters};
	MemoryContextRegisterResetCallback(CurrentMemoryContext, &tracked->callback);
}

IoStatsEntry *
io_stats_list(int *count)
{
	IoStatsEntry *copy = palloc(sizeof stats->entries);

	if (stats->lock != NULL)
		LWLockAcquire(stats->lock, LW_SHARED);
	*count = stats->count;
	memcpy(copy, stats->entries, stats->count * sizeof *copy);
	if (stats->lock != NULL)
		LWLockRelease(stats->lock);
	return copy;
}

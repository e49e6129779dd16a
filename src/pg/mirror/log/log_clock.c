/*
 * The clock that orders the transactions in a history.
 *
 * Changes are undone in the reverse order of their times.  So a transaction must get a later time
 * than any other whose rows it has changed, even if the system's clock has stepped back.  Shared
 * memory therefore has the latest time that was given out.  After a restart or a failover, the
 * first writer of each database raises it to the latest time that is stored there.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "port/atomics.h"
#include "storage/lwlock.h"
#include "storage/shmem.h"

#include "pg/mirror/log/heap_log.h"
#include "pg/mirror/log/kept_history.h"
#include "pg/mirror/log/log_clock.h"

typedef struct LogClock
{
	pg_atomic_uint64 latest;

	/* Databases that have been searched.  A collision repeats a search. */
	pg_atomic_uint32 searched[251];
} LogClock;

static LogClock private_clock;
static LogClock *the_clock = &private_clock;

void
log_clock_request_memory(void)
{
	RequestAddinShmemSpace(sizeof(LogClock));
}

void
log_clock_attach_memory(void)
{
	bool		found;

	LWLockAcquire(AddinShmemInitLock, LW_EXCLUSIVE);
	the_clock = ShmemInitStruct("lakefdw history clock", sizeof(LogClock), &found);
	if (!found)
	{
		pg_atomic_init_u64(&the_clock->latest, 0);
		for (int i = 0; i < lengthof(the_clock->searched); i++)
			pg_atomic_init_u32(&the_clock->searched[i], InvalidOid);
	}
	LWLockRelease(AddinShmemInitLock);
}

bool
log_clock_is_shared(void)
{
	return the_clock != &private_clock;
}

static void
advance(TimestampTz time)
{
	uint64		latest = pg_atomic_read_u64(&the_clock->latest);

	while (time > (TimestampTz) latest)
	{
		if (pg_atomic_compare_exchange_u64(&the_clock->latest, &latest, time))
			break;
	}
}

TimestampTz
log_clock_read(void)
{
	static bool is_searched = false;

	if (unlikely(!is_searched))
	{
		pg_atomic_uint32 *slot = &the_clock->searched[MyDatabaseId % lengthof(the_clock->searched)];

		/* Entries move from the heap to the lake, so search in that order. */
		if (pg_atomic_read_u32(slot) != MyDatabaseId)
		{
			advance(heap_log_latest_time());
			advance(history_progress_latest());
			(void) pg_atomic_exchange_u32(slot, MyDatabaseId);
		}
		pg_read_barrier();
		is_searched = true;
	}
	return pg_atomic_read_u64(&the_clock->latest);
}

TimestampTz
log_clock_take(TimestampTz wanted, TimestampTz floor)
{
	TimestampTz time = Max(wanted, floor + 1);

	advance(time);
	return time;
}

/*
 * The requests to start workers for the WorkerTask, in shared memory.
 *
 * The launcher cannot look into a database, and starting a worker for each of them at every
 * interval would be wasteful.  So a worker that finds work asks for the next visit, and the
 * command that creates work asks for the first.  A request that is lost, as after a restore, is
 * made again by the maintenance worker.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "storage/latch.h"
#include "storage/lwlock.h"
#include "storage/shmem.h"
#include "utils/timestamp.h"

#include "pg/maintenance/worker_schedule.h"

#define MAX_VISITS		4096

#define TRANCHE_NAME	"lakefdw worker schedule"

typedef struct WorkerSchedule
{
	LWLock	   *lock;
	Latch	   *launcher;		/* NULL until it has started */
	int			count;
	WorkerVisit visits[MAX_VISITS];
} WorkerSchedule;

static WorkerSchedule *schedule = NULL;
static bool adds_at_commit = false;

void
worker_schedule_request_memory(void)
{
	RequestAddinShmemSpace(sizeof *schedule);
	RequestNamedLWLockTranche(TRANCHE_NAME, 1);
}

void
worker_schedule_attach_memory(void)
{
	bool		found;

	LWLockAcquire(AddinShmemInitLock, LW_EXCLUSIVE);
	schedule = ShmemInitStruct(TRANCHE_NAME, sizeof *schedule, &found);
	if (!found)
		*schedule = (WorkerSchedule) {&GetNamedLWLockTranche(TRANCHE_NAME)->lock};
	LWLockRelease(AddinShmemInitLock);
}

void
worker_schedule_add(WorkerVisit visit, bool replaces)
{
	int			i = 0;

	if (schedule == NULL)
		return;
	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	while (i < schedule->count && (schedule->visits[i].database != visit.database ||
								   schedule->visits[i].owner != visit.owner ||
								   schedule->visits[i].is_slow != visit.is_slow))
		i++;
	if (i < schedule->count ? replaces : i < MAX_VISITS)
	{
		schedule->visits[i] = visit;
		schedule->count = Max(schedule->count, i + 1);
		if (schedule->launcher != NULL)
			SetLatch(schedule->launcher);
	}
	LWLockRelease(schedule->lock);
}

static void
end_transaction(XactEvent event, void *arg)
{
	if (event != XACT_EVENT_COMMIT && event != XACT_EVENT_ABORT)
		return;
	if (adds_at_commit && event == XACT_EVENT_COMMIT)
		worker_schedule_add((WorkerVisit) {MyDatabaseId, .due_at = GetCurrentTimestamp()}, false);
	adds_at_commit = false;
}

void
worker_schedule_add_at_commit(void)
{
	static bool has_callback = false;

	if (!has_callback)
		RegisterXactCallback(end_transaction, NULL);
	has_callback = adds_at_commit = true;
}

WorkerVisit
worker_schedule_take(bool (*can_start) (const WorkerVisit *visit))
{
	WorkerVisit result = {.due_at = DT_NOEND};
	WorkerVisit *first = &result;

	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	schedule->launcher = MyLatch;
	for (int i = 0; i < schedule->count; i++)
	{
		if (schedule->visits[i].due_at < first->due_at && can_start(&schedule->visits[i]))
			first = &schedule->visits[i];
	}
	result.due_at = first->due_at;
	if (result.due_at <= GetCurrentTimestamp())
	{
		result = *first;
		*first = schedule->visits[--schedule->count];
	}
	LWLockRelease(schedule->lock);
	return result;
}

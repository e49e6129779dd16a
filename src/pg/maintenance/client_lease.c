/*
 * Keeping background compaction from failing the commits of REST clients.
 *
 * A client's commit requires main to be where the client last saw it, and many clients do not
 * retry.  We cannot know when one is writing, so each load or commit by a role that may write
 * takes a lease, during which the worker adds no snapshot.  The table is still compacted:
 *
 * 1. The client's next commit does a bounded part of the deferred work.  That moment is safe,
 *    since the response has the resulting version.
 * 2. Loads alone renew a lease for a limited time, after which the worker gets a turn.
 * 3. Many other commits since the last load end the lease.  A client that only reads therefore
 *    does not delay the compaction of a table that SQL keeps writing.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "storage/lwlock.h"
#include "storage/shmem.h"
#include "utils/timestamp.h"

#include "pg/config/guc.h"
#include "pg/maintenance/client_lease.h"
#include "pg/stats/commit_stats.h"

#define MAX_LEASES		4096

/* In naptimes: a lease, its limit with renewals, and the worker's turn after that */
#define LEASE_NAPS		60
#define RENEWED_NAPS	240
#define TURN_NAPS		40

/*
 * The commits of others that a lease outlasts.  DuckDB uses the snapshot from the
 * start of its transaction, so a lease that began only with its load could come too late.
 */
#define OUTLASTED_COMMITS 10

#define TRANCHE_NAME	"lakefdw client leases"

typedef struct ClientLease
{
	Oid			database;
	uint64		table;			/* hash of the lake table's key */
	TimestampTz since;			/* the last commit, or else the first load */
	TimestampTz until;
	int64		sequence_number;	/* of the snapshot that the client has */
	bool		has_deferred;
} ClientLease;

static ClientLease *leases = NULL;
static LWLock *lock;

void
client_lease_request_memory(void)
{
	RequestAddinShmemSpace(MAX_LEASES * sizeof *leases);
	RequestNamedLWLockTranche(TRANCHE_NAME, 1);
}

void
client_lease_attach_memory(void)
{
	bool		found;

	LWLockAcquire(AddinShmemInitLock, LW_EXCLUSIVE);
	leases = ShmemInitStruct(TRANCHE_NAME, MAX_LEASES * sizeof *leases, &found);
	if (!found)
		memset(leases, 0, MAX_LEASES * sizeof *leases);
	lock = &GetNamedLWLockTranche(TRANCHE_NAME)->lock;
	LWLockRelease(AddinShmemInitLock);
}

/* Locks the leases and returns the table's.  If it has none, it takes over the oldest. */
static ClientLease *
lock_lease(const LakeRelation *relation)
{
	uint64		table = commit_stats_table(relation->key);
	ClientLease *oldest = leases;

	LWLockAcquire(lock, LW_EXCLUSIVE);
	for (ClientLease *lease = leases; lease < leases + MAX_LEASES; lease++)
	{
		if (lease->database == MyDatabaseId && lease->table == table)
			return lease;
		if (lease->until < oldest->until)
			oldest = lease;
	}
	*oldest = (ClientLease) {MyDatabaseId, table};
	return oldest;
}

static TimestampTz
add_naps(TimestampTz time, int64 count)
{
	return TimestampTzPlusMilliseconds(time, count * lake_maintenance_naptime_ms);
}

static int64
head_sequence_number(const LakeRelation *relation)
{
	const LakeSnapshot *head = relation->table->current_snapshot;

	return head == NULL ? 0 : Max(head->sequence_number, 0);
}

bool
client_lease_renew(const LakeRelation *relation, bool is_commit)
{
	TimestampTz now = GetCurrentTimestamp();
	ClientLease *lease;
	bool		has_deferred;

	if (leases == NULL)
		return false;
	lease = lock_lease(relation);
	has_deferred = lease->has_deferred;
	if (is_commit || now > add_naps(lease->until, TURN_NAPS))
	{
		lease->since = now;
		lease->has_deferred = false;
	}
	lease->sequence_number = head_sequence_number(relation);
	lease->until = Min(add_naps(now, LEASE_NAPS), add_naps(lease->since, RENEWED_NAPS));
	LWLockRelease(lock);
	return has_deferred;
}

bool
client_lease_defers(const LakeRelation *relation)
{
	ClientLease *lease;
	bool		is_held;

	if (leases == NULL)
		return false;
	lease = lock_lease(relation);
	is_held = GetCurrentTimestamp() < lease->until &&
		head_sequence_number(relation) - lease->sequence_number <= OUTLASTED_COMMITS;
	lease->has_deferred = is_held;
	LWLockRelease(lock);
	return is_held;
}
